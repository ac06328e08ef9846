//! Reserves loopback addresses for processes that have not started yet. Used by demos, benchmarks and tests.
//!
//! It is not enough to check that a port is free, because another process may take it before the intended process does. Ports are therefore
//! reserved in blocks. To reserve a block, a process listens on the block's first port for as long as it needs the addresses. All blocks
//! are below the ephemeral port range.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};

/// Lowest port to try.
const PORT_MIN: u16 = 10_000;

/// Number of ports in a block, including the first one, which marks the block as reserved.
const BLOCK: u16 = 16;

/// Maximum number of blocks to try. A block is skipped if it is already reserved or one of its ports is in use.
const TRIES: u32 = 1_000;

/// Reserved addresses. Dropping the claim releases them.
#[derive(Debug)]
pub struct Claim {
    addresses: Vec<SocketAddr>,
    _held: TcpListener,
}

impl Claim {
    /// Reserves `count` addresses, at most 15.
    pub fn of(count: usize) -> io::Result<Self> {
        let blocks = PORT_MIN / BLOCK..lowest_outgoing_port().unwrap_or(32_768).max(PORT_MIN + BLOCK) / BLOCK;
        let found = (0..TRIES).find_map(|_| Self::block(rand::random_range(blocks.clone()) * BLOCK, count));
        found.ok_or_else(|| io::Error::new(io::ErrorKind::AddrInUse, "no free loopback ports found"))
    }

    /// Reserves one address for the lifetime of the process.
    pub fn reserve_permanently() -> io::Result<SocketAddr> {
        let claim = Self::of(1)?;
        let address = claim.addresses[0];
        std::mem::forget(claim);
        Ok(address)
    }

    /// Returns the reserved addresses.
    pub fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    /// Reserves the block that starts at port `first`. Returns None unless that port and the next `count` ports are free.
    fn block(first: u16, count: usize) -> Option<Self> {
        let listen = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok();
        let held = listen(first)?;
        let addresses = (first + 1..first + BLOCK).take(count).map(|port| listen(port)?.local_addr().ok());
        let addresses: Vec<SocketAddr> = addresses.collect::<Option<_>>()?;
        assert_eq!(addresses.len(), count, "a block has {} addresses", BLOCK - 1);
        Some(Self { addresses, _held: held })
    }
}

/// Returns the start of the ephemeral port range.
fn lowest_outgoing_port() -> Option<u16> {
    let range = std::fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range").ok()?;
    range.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn claims_never_share_addresses() {
        let claims: Vec<Claim> = (0..200).map(|_| Claim::of(9).unwrap()).collect();
        let all: BTreeSet<&SocketAddr> = claims.iter().flat_map(|claim| claim.addresses()).collect();
        assert_eq!(all.len(), 200 * 9);
    }

    #[test]
    fn process_can_listen_on_claimed_addresses() {
        let claim = Claim::of(2).unwrap();
        let listeners: Vec<_> = claim.addresses().iter().map(|address| TcpListener::bind(address).unwrap()).collect();
        assert_eq!(listeners.len(), 2);
    }

    #[test]
    fn claimed_block_cannot_be_claimed_again() {
        let claim = Claim::of(1).unwrap();
        let first = claim.addresses()[0].port() - 1;
        assert!(Claim::block(first, 1).is_none());
        drop(claim);
    }
}
