//! `brigade-bench bare-replica`: one replica of a bare Raft log.
//!
//! The replica consists of one HTTP route and a `RaftNode` that runs on RocksDB with the kitchen's usual settings. A PUT appends a no-op
//! log entry, and the response is sent once that entry has been applied. There is no kitchen, broker, node in charge or API middleware.

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::{Context, Result};
use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::put;
use axum::serve::ListenerExt;
use tokio::net::TcpListener;

use brigade_host::shutdown;
use brigade_kitchen::Command;
use brigade_replica::{Options, Peer, RaftNode, server};
use brigade_web::{Limits, serve};

/// Path of the HTTP route.
pub const PATH: &str = "/entry";

/// Arguments of `bare-replica`.
#[derive(clap::Args, Clone, Debug)]
pub struct Args {
    /// Node ID, starting at 1
    #[arg(long)]
    node: u64,
    /// Peer addresses of all nodes
    #[arg(long, value_delimiter = ',')]
    peers: Vec<SocketAddr>,
    /// Listen address for client requests
    #[arg(long)]
    listen: SocketAddr,
    /// Directory for the log
    #[arg(long)]
    data_dir: PathBuf,
}

/// Runs the replica until SIGTERM.
pub async fn run(args: Args) -> Result<()> {
    let stop = shutdown::on_signals()?;
    let own = args.peers.get(args.node as usize - 1).context("--node must be the number of one of the peers")?;
    let peers = args.peers.iter().map(|peer| Peer { peer: peer.to_string(), api: String::new() });
    let options = Options::new("bare", args.node, args.data_dir, (1..).zip(peers).collect());
    let (peer_listener, listener) = (TcpListener::bind(own).await?, TcpListener::bind(args.listen).await?);
    let node = RaftNode::start(options).await?;
    let peer_server = tokio::spawn(serve(
        peer_listener,
        server::router(node.clone(), stop.clone()),
        Limits::for_peers(),
        stop.clone(),
    ));
    node.bootstrap().await?;
    let router = Router::new().route(PATH, put(write)).with_state(node.clone());
    let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
    let clients = axum::serve(listener, router).with_graceful_shutdown(stop.clone().cancelled_owned());
    clients.await?;
    peer_server.await??;
    node.shutdown().await;
    Ok(())
}

/// Appends an entry that is effectively a no-op. Every entry puts the same unused zone on hold, so only the first request changes any
/// state.
async fn write(State(node): State<RaftNode>, body: String) -> StatusCode {
    let command = Command::HoldZone { zone: "bench".to_owned(), held: true, actor: body };
    match node.propose(command, None).await {
        Ok(_) => StatusCode::CREATED,
        Err(_) => StatusCode::SERVICE_UNAVAILABLE,
    }
}
