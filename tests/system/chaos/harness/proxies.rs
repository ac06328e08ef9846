//! Runs a proxy in front of each server. Used when network namespaces are unavailable, or when a test must stall traffic without closing
//! connections.
//!
//! A proxy identifies a client by looking up the process that owns the source port. If a link is cut, the proxy buffers the link's data
//! until the link is restored.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use super::net::Party;

type Cuts = BTreeSet<(Party, Party)>;

/// The proxies of a kitchen.
pub struct Proxies {
    runtime: tokio::runtime::Runtime,
    cuts: watch::Sender<Cuts>,
    parties: Arc<Mutex<BTreeMap<u32, Party>>>,
}

impl Default for Proxies {
    fn default() -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
        let runtime = runtime.expect("the runtime can be created");
        Self { runtime, cuts: watch::Sender::default(), parties: Arc::default() }
    }
}

impl Proxies {
    /// Starts a proxy in front of a server. Returns the proxy's address.
    pub fn start_proxy(&self, server: Party, own: SocketAddr) -> SocketAddr {
        let listener = self.runtime.block_on(TcpListener::bind("127.0.0.1:0")).expect("loopback has free ports");
        let seen = listener.local_addr().expect("a bound listener has an address");
        let (parties, cuts) = (self.parties.clone(), self.cuts.subscribe());
        self.runtime.spawn(async move {
            while let Ok((client, from)) = listener.accept().await {
                let known = parties.lock().unwrap().clone();
                let cuts = cuts.clone();
                tokio::spawn(async move {
                    // Identify the client on a blocking thread, because scanning the processes' file descriptors can take longer than a
                    // heartbeat interval.
                    let looked = tokio::task::spawn_blocking(move || party_at(&known, from, seen)).await;
                    connect(client, own, looked.ok().flatten(), server, cuts).await;
                });
            }
        });
        seen
    }

    /// Records that the process `pid` belongs to the given `Party`.
    pub fn register_process(&self, party: Party, pid: u32) {
        let mut parties = self.parties.lock().unwrap();
        parties.retain(|_, other| *other != party);
        parties.insert(pid, party);
    }

    /// Cuts one direction of a link.
    pub fn cut(&self, from: Party, to: Party) {
        self.cuts.send_modify(|cuts| {
            cuts.insert((from, to));
        });
    }

    /// Repairs all links.
    pub fn heal(&self) {
        self.cuts.send_modify(Cuts::clear);
    }
}

/// Forwards data in both directions. Closes the connection if the client can't be identified, for example because
/// it has already disconnected.
async fn connect(client: TcpStream, own: SocketAddr, from: Option<Party>, to: Party, cuts: watch::Receiver<Cuts>) {
    let Some(from) = from else { return };
    let mut there = cuts.clone();
    if there.wait_for(|cuts| !cuts.contains(&(from, to))).await.is_err() {
        return;
    }
    let Ok(server) = TcpStream::connect(own).await else { return };
    let _ = (client.set_nodelay(true), server.set_nodelay(true));
    let ((client_reads, client_writes), (server_reads, server_writes)) = (client.into_split(), server.into_split());
    tokio::select! {
        () = pass(client_reads, server_writes, (from, to), there) => {}
        () = pass(server_reads, client_writes, (to, from), cuts) => {}
    }
}

/// Forwards data in one direction until either side disconnects. While the link is cut, stops reading and holds any buffered data.
async fn pass(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, link: (Party, Party), mut cuts: watch::Receiver<Cuts>) {
    let mut bytes = vec![0; 16 * 1024];
    while let Ok(count) = from.read(&mut bytes).await {
        if cuts.wait_for(|cuts| !cuts.contains(&link)).await.is_err() || count == 0 {
            return;
        }
        if to.write_all(&bytes[..count]).await.is_err() {
            return;
        }
    }
}

/// Returns the party whose process opened this connection.
fn party_at(known: &BTreeMap<u32, Party>, from: SocketAddr, to: SocketAddr) -> Option<Party> {
    for (pid, party) in known {
        match owns_connection(*pid, from, to) {
            Ok(true) => return Some(*party),
            Err(Errno::PERM | Errno::NOSYS) => return party_in_socket_table(known, from.port()),
            Ok(false) | Err(_) => {}
        }
    }
    None
}

/// Returns true if the process owns the connection from `from` to `to`. This requires inspecting the process's sockets, which may not be
/// permitted inside a container.
fn owns_connection(pid: u32, from: SocketAddr, to: SocketAddr) -> Result<bool, Errno> {
    let process = pidfd_open(Pid::from_raw(pid as i32).ok_or(Errno::SRCH)?, PidfdFlags::empty())?;
    let files = std::fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    for number in files.filter_map(|file| file.file_name().to_str()?.parse().ok()) {
        let socket = match pidfd_getfd(&process, number, PidfdGetfdFlags::empty()) {
            Err(Errno::BADF) => continue,
            copy => std::net::TcpStream::from(copy?),
        };
        if socket.local_addr().ok() == Some(from) && socket.peer_addr().ok() == Some(to) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Looks up a local port in the system-wide socket table. This is only a fallback, because the lookup can take longer than the Raft
/// heartbeat timeout.
fn party_in_socket_table(known: &BTreeMap<u32, Party>, port: u16) -> Option<Party> {
    let table = std::fs::read_to_string("/proc/net/tcp").ok()?;
    let end = format!(":{port:04X}");
    let is_its = |line: &&str| line.split_whitespace().nth(1).is_some_and(|local| local.ends_with(&end));
    let inodes = table.lines().filter(is_its).filter_map(|line| line.split_whitespace().nth(9));
    let sockets: Vec<PathBuf> = inodes.map(|inode| PathBuf::from(format!("socket:[{inode}]"))).collect();
    let has_one = |pid: u32| {
        let files = std::fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
        files.filter_map(|file| std::fs::read_link(file.path()).ok()).any(|to| sockets.contains(&to))
    };
    known.iter().find(|(pid, _)| has_one(**pid)).map(|(_, party)| *party)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn data_is_held_back_while_link_is_cut() {
        let proxies = Proxies::default();
        let me = Party::Devices;
        proxies.register_process(me, std::process::id());
        let echo = proxies.runtime.block_on(TcpListener::bind("127.0.0.1:0")).expect("a port is available");
        let seen = proxies.start_proxy(Party::Broker(1), echo.local_addr().expect("a bound listener has an address"));
        proxies.runtime.spawn(async move {
            while let Ok((mut stream, _)) = echo.accept().await {
                let (mut reads, mut writes) = stream.split();
                let _ = tokio::io::copy(&mut reads, &mut writes).await;
            }
        });
        proxies.runtime.block_on(async {
            let mut stream = TcpStream::connect(seen).await.expect("the proxy is listening");
            let mut byte = [0];
            stream.write_all(b"a").await.expect("the connection is open");
            stream.read_exact(&mut byte).await.expect("the echo arrives");
            for link in [(me, Party::Broker(1)), (Party::Broker(1), me)] {
                proxies.cut(link.0, link.1);
                stream.write_all(b"b").await.expect("the connection stays open");
                let held = tokio::time::timeout(Duration::from_millis(200), stream.read_exact(&mut byte)).await;
                assert!(held.is_err(), "data got through link {link:?} although it was cut");
                proxies.heal();
                stream.read_exact(&mut byte).await.expect("the data arrives after the repair");
            }
        });
    }
}
