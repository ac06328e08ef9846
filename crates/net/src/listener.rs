//! Accepts a limited number of TCP connections. The HTTP server and the embedded broker use it.
//!
//! A new connection never waits for a timeout. If the listener is full, it closes another connection to make room. It picks the owner
//! with the most connections, then that owner's address with the most connections, and then the oldest connection. A client that
//! hoards connections therefore loses its own, even if it shares its address with other clients.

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

/// Weight of a silent connection, relative to all others. The weight is finite, because every new connection is silent at first and
/// needs time for its handshake.
const SILENT_WEIGHT: usize = 8;

/// Length of the kernel's queue of new connections. If the queue overflows, a client has to wait a second before it retries.
const BACKLOG: u32 = 4_096;

/// A listener with a limit on its open connections.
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
        // Nagle's algorithm could delay each message by up to 40 ms. This call fails only if the connection is already broken.
        let _ = stream.set_nodelay(true);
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

/// The right to keep one connection open.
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

    /// Runs `connection`. Drops it and returns None if the listener needs room.
    pub async fn run<T>(self, connection: impl Future<Output = T>) -> Option<T> {
        self.evicted.run_until_cancelled(connection).await
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.slot.table.lock().remove(&self.slot);
    }
}

/// A handle for telling the listener about a connection's owner.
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

    /// Counts the connection against `owner`. A connection keeps its first named owner.
    pub fn assign_owner(&self, owner: Owner) {
        let mut table = self.table.lock();
        let is_new = table.owners.get(&self.number).is_some_and(|old| *old != owner && !matches!(old, Owner::Named(_)));
        if is_new && let Some(evicted) = table.remove(self) {
            table.insert(self, owner, evicted);
        }
    }
}

/// The open connections, identified by ascending numbers. `groups` contains no empty maps.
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
