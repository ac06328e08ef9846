//! A network link that can be cut, silenced, or led to another server. Data sent while it is cut is delivered once it is repaired.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// A link to a server.
pub struct Link {
    /// URL for HTTP clients.
    pub url: String,
    pub port: u16,
    state: watch::Sender<State>,
}

#[derive(Clone)]
struct State {
    server: String,
    is_open: bool,
    /// Connections from an earlier era carry nothing, but are not closed.
    era: u64,
    /// A connection hangs once its client sends more than this at once.
    bytes_max: usize,
}

impl Link {
    /// Creates a link to the server at the given URL or address.
    pub async fn to(server: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
        let port = listener.local_addr().expect("a bound listener has an address").port();
        let (state, watched) =
            watch::channel(State { server: server.to_owned(), is_open: true, era: 0, bytes_max: usize::MAX });
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(connect(client, watched.clone()));
            }
        });
        Self { url: format!("http://127.0.0.1:{port}"), port, state }
    }

    /// Cuts the link in both directions.
    pub fn cut(&self) {
        self.state.send_modify(|state| state.is_open = false);
    }

    pub fn repair(&self) {
        self.state.send_modify(|state| state.is_open = true);
    }

    /// Makes the existing connections drop everything for good, without either side being told. New connections work.
    pub fn silence(&self) {
        self.state.send_modify(|state| state.era += 1);
    }

    /// Makes a connection hang once its client sends a larger packet, as a wrong MTU does.
    pub fn limit_packets(&self, bytes_max: usize) {
        self.state.send_modify(|state| state.bytes_max = bytes_max);
    }

    /// Leads new connections to another server.
    pub fn redirect(&self, server: &str) {
        self.state.send_modify(|state| server.clone_into(&mut state.server));
    }
}

async fn connect(client: TcpStream, mut state: watch::Receiver<State>) {
    let Ok(State { server, era, .. }) = state.wait_for(|state| state.is_open).await.map(|state| state.clone()) else {
        return;
    };
    let Ok(server) = TcpStream::connect(server.trim_start_matches("http://")).await else { return };
    let _ = (client.set_nodelay(true), server.set_nodelay(true));
    let ((client_in, client_out), (server_in, server_out)) = (client.into_split(), server.into_split());
    tokio::select! {
        () = forward(client_in, server_out, state.clone(), era, true) => {}
        () = forward(server_in, client_out, state, era, false) => {}
    }
}

async fn forward(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    mut state: watch::Receiver<State>,
    era: u64,
    is_limited: bool,
) {
    let mut bytes = vec![0; 64 * 1024];
    loop {
        let count = from.read(&mut bytes).await.unwrap_or(0);
        if is_limited && count > state.borrow().bytes_max {
            std::future::pending::<()>().await;
        }
        let is_open = state.wait_for(|state| state.is_open && state.era == era).await.is_ok();
        if !is_open || count == 0 || to.write_all(&bytes[..count]).await.is_err() {
            return;
        }
    }
}
