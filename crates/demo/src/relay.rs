//! Carries the traffic between the demo's nodes, so that a visitor can cut a node off without privileges.
//!
//! A cut link holds its data back and closes nothing, like a pulled cable.

use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;
use std::sync::OnceLock;

use anyhow::{Context, Result};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

use brigade_replica::FROM_HEADER;

use crate::local::Site;

/// The relays of a kitchen. They end when this is dropped.
#[derive(Default)]
pub(super) struct Relays {
    cut: watch::Sender<BTreeSet<u64>>,
    tasks: JoinSet<()>,
}

impl Relays {
    pub(crate) async fn start(site: &Site) -> Result<Self> {
        let mut relays = Self::default();
        for (node, public, own) in site.list_relays() {
            let listener = TcpListener::bind(public).await.with_context(|| format!("can't listen on {public}"))?;
            relays.tasks.spawn(accept(listener, node, own, relays.cut.subscribe()));
        }
        Ok(relays)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.tasks.is_empty()
    }

    pub(crate) fn set_cut(&self, node: u64, is_cut: bool) {
        self.cut.send_if_modified(|cut| if is_cut { cut.insert(node) } else { cut.remove(&node) });
    }
}

async fn accept(listener: TcpListener, node: u64, own: SocketAddr, cut: watch::Receiver<BTreeSet<u64>>) {
    let mut connections = JoinSet::new();
    loop {
        if let Ok((client, _)) = listener.accept().await {
            connections.spawn(carry(client, node, own, cut.clone()));
        }
        while connections.try_join_next().is_some() {}
    }
}

/// Closes the connection at once if the node is dead, because that is how the others learn of its death.
async fn carry(
    mut client: TcpStream,
    node: u64,
    own: SocketAddr,
    cut: watch::Receiver<BTreeSet<u64>>,
) -> io::Result<()> {
    let mut server = TcpStream::connect(own).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let ((requests, to_client), (responses, to_server)) = (client.split(), server.split());
    let sender = OnceLock::new();
    tokio::select! {
        ended = pass(requests, to_server, (node, &sender), cut.clone()) => ended,
        ended = pass(responses, to_client, (node, &sender), cut) => ended,
    }
}

async fn pass(
    mut from: ReadHalf<'_>,
    mut to: WriteHalf<'_>,
    (node, sender): (u64, &OnceLock<u64>),
    mut cut: watch::Receiver<BTreeSet<u64>>,
) -> io::Result<()> {
    let mut bytes = vec![0; 16 * 1024];
    loop {
        let count = from.read(&mut bytes).await?;
        // The request that opens a connection for later use names no sender.
        let sender = sender.get().or_else(|| find_sender(&bytes[..count]).map(|found| sender.get_or_init(|| found)));
        let is_open = |cut: &BTreeSet<u64>| !cut.contains(&node) && sender.is_none_or(|sender| !cut.contains(sender));
        if cut.wait_for(is_open).await.is_err() || count == 0 {
            return Ok(());
        }
        to.write_all(&bytes[..count]).await?;
    }
}

/// Returns the node that the head of an HTTP request names as its sender.
fn find_sender(head: &[u8]) -> Option<u64> {
    let head = String::from_utf8_lossy(head);
    let (_, value) = head
        .lines()
        .filter_map(|line| line.split_once(':'))
        .find(|(name, _)| name.eq_ignore_ascii_case(FROM_HEADER))?;
    value.trim().parse().ok()
}
