//! A TCP listener with a connection limit, used by the HTTP server and the embedded broker.
//!
//! A new connection never has to wait for an old one to time out. At the limit, the listener closes an existing connection to make room. It
//! picks the client (`Owner`) with the most connections, then that client's busiest address, and then the oldest connection from that
//! address. A client that hoards connections therefore loses its own connections first, even if it shares its address with other clients.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_util::sync::CancellationToken;

/// Weight of a silent connection. The listener uses these weights to find the client with the most connections. A connection is silent
/// until it has completed a request or a login; after that, its weight is 1.
///
/// Always evicting silent connections first would not work: every new connection starts out silent, and needs time for its handshake.
const SILENT_WEIGHT: usize = 8;

/// Length of the kernel's queue of new connections. If the queue overflows, a client has to wait a second before it retries.
const BACKLOG: u32 = 4_096;

/// A listener that limits the number of open connections.
#[derive(Debug)]
pub struct Listener {
    socket: TcpListener,
    permits: Arc<Semaphore>,
    table: Arc<Mutex<Table>>,
    accepted: u64,
}

/// The client that a connection is counted against.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Owner {
    /// Any client that has not completed a request or a login.
    Silent,
    /// Any client that has sent a request without identifying itself.
    Anonymous,
    /// An authenticated client.
    Named(String),
}

/// Binds a socket that can queue a burst of new connections.
pub fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

impl Listener {
    pub fn new(socket: TcpListener, connections_max: usize) -> Self {
        Self { socket, permits: Arc::new(Semaphore::new(connections_max)), table: Arc::default(), accepted: 0 }
    }

    /// Accepts the next connection. The caller must serve it with `Permit::run`.
    pub async fn accept(&mut self) -> (TcpStream, Permit) {
        let (stream, address) = self.accept_stream().await;
        // Nagle's algorithm could delay each message by up to 40 ms. These calls fail only if the connection is already broken.
        let _ = stream.set_nodelay(true);
        let _ = crate::silence::limit_silence(&stream);
        if self.permits.available_permits() == 0 {
            self.table.lock().evict_connection();
        }
        let permit = self.permits.clone().acquire_owned().await.expect("the semaphore is never closed");
        self.accepted += 1;
        let (slot, evicted) =
            (Slot { table: self.table.clone(), number: self.accepted, address }, CancellationToken::new());
        self.table.lock().insert(&slot, Owner::Silent, evicted.clone());
        (stream, Permit { _permit: permit, slot, evicted })
    }

    async fn accept_stream(&self) -> (TcpStream, SocketAddr) {
        loop {
            match self.socket.accept().await {
                Ok(accepted) => return accepted,
                // The process has run out of file descriptors, or the client has already disconnected.
                Err(error) => tracing::warn!(%error, "Failed to accept a connection: {error}"),
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}

/// A permit for one open connection.
#[derive(Debug)]
pub struct Permit {
    _permit: OwnedSemaphorePermit,
    slot: Slot,
    evicted: CancellationToken,
}

impl Permit {
    pub fn slot(&self) -> Slot {
        self.slot.clone()
    }

    /// Runs `connection`. If the listener evicts the connection to make room, drops it and returns None.
    pub async fn run<T>(self, connection: impl Future<Output = T>) -> Option<T> {
        self.evicted.run_until_cancelled(connection).await
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.slot.table.lock().remove(&self.slot);
    }
}

/// A handle used to tell the listener which client owns a connection.
#[derive(Clone, Debug)]
pub struct Slot {
    table: Arc<Mutex<Table>>,
    number: u64,
    address: SocketAddr,
}

impl Slot {
    /// Returns the client's address.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Counts the connection against `owner`. Once a connection has a named owner, that owner never changes.
    pub fn assign_owner(&self, owner: Owner) {
        let mut table = self.table.lock();
        let is_new = table.owners.get(&self.number).is_some_and(|old| *old != owner && !matches!(old, Owner::Named(_)));
        if is_new && let Some(evicted) = table.remove(self) {
            table.insert(self, owner, evicted);
        }
    }
}

/// The open connections, numbered in the order in which they were accepted. `groups` never contains an empty map.
#[derive(Debug, Default)]
struct Table {
    owners: BTreeMap<u64, Owner>,
    groups: BTreeMap<Owner, BTreeMap<IpAddr, BTreeMap<u64, CancellationToken>>>,
}

impl Table {
    fn insert(&mut self, slot: &Slot, owner: Owner, evicted: CancellationToken) {
        self.owners.insert(slot.number, owner.clone());
        self.groups.entry(owner).or_default().entry(slot.address.ip()).or_default().insert(slot.number, evicted);
    }

    fn remove(&mut self, slot: &Slot) -> Option<CancellationToken> {
        let owner = self.owners.remove(&slot.number)?;
        let addresses = self.groups.get_mut(&owner)?;
        let connections = addresses.get_mut(&slot.address.ip())?;
        let evicted = connections.remove(&slot.number);
        if connections.is_empty() {
            addresses.remove(&slot.address.ip());
        }
        if addresses.is_empty() {
            self.groups.remove(&owner);
        }
        evicted
    }

    fn evict_connection(&self) {
        let largest = self.groups.iter().min_by_key(|(owner, addresses)| {
            let weight = if **owner == Owner::Silent { SILENT_WEIGHT } else { 1 };
            Reverse(weight * addresses.values().map(BTreeMap::len).sum::<usize>())
        });
        let addresses = largest.into_iter().flat_map(|(_, addresses)| addresses.values());
        let busiest = addresses.min_by_key(|open| (Reverse(open.len()), open.keys().next().copied()));
        if let Some(oldest) = busiest.and_then(|open| open.values().next()) {
            oldest.cancel();
        }
    }
}
