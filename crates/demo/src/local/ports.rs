//! Chooses loopback addresses for a local kitchen. Tests run in parallel, so they must not request the fixed ports.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};

use brigade_net::loopback::Claim;

/// Ports that the README and the tutorials refer to.
const FIXED: Fixed = Fixed { apis: [7400, 7401, 7402], brokers: [7410, 7411, 7412], control: 7409 };

/// Fixed port of the demo's main backend.
pub(super) const BACKEND_PORT: u16 = 7420;

struct Fixed {
    apis: [u16; 3],
    brokers: [u16; 3],
    control: u16,
}

/// Reserved addresses for three replicas. Dropping the value releases them.
pub(super) struct Ports {
    pub peers: [SocketAddr; 3],
    /// Addresses on which the nodes listen if relays take `peers`.
    pub relayed: [SocketAddr; 3],
    pub apis: [SocketAddr; 3],
    pub brokers: [SocketAddr; 3],
    /// Socket for the demo's control API. When the socket is bound to its fixed port, it also acts as a lock: a second demo that can't bind
    /// this port will not use any of the other fixed ports either.
    pub control: TcpListener,
    _claim: Claim,
}

impl Ports {
    /// Reserves the fixed ports if `prefers_fixed` is true and all of them are free. Otherwise, reserves random ports.
    pub(crate) fn reserve(prefers_fixed: bool) -> io::Result<Self> {
        Self::reserve_preferring(prefers_fixed.then_some(&FIXED))
    }

    fn reserve_preferring(fixed: Option<&Fixed>) -> io::Result<Self> {
        let claim = Claim::of(13)?;
        let three = |first: usize| [0, 1, 2].map(|n| claim.addresses()[first + n]);
        let (apis, brokers, control) = match fixed.and_then(|fixed| Some((fixed, fixed.reserve()?))) {
            Some((fixed, control)) => (fixed.apis.map(on_loopback), fixed.brokers.map(on_loopback), control),
            None => (three(3), three(6), TcpListener::bind(claim.addresses()[9])?),
        };
        Ok(Self { peers: three(0), relayed: three(10), apis, brokers, control, _claim: claim })
    }

    pub(crate) fn are_fixed(&self) -> bool {
        self.apis[0].port() == FIXED.apis[0]
    }
}

impl Fixed {
    /// Returns the socket for the control API, or None if any port is in use.
    fn reserve(&self) -> Option<TcpListener> {
        let control = TcpListener::bind(on_loopback(self.control)).ok()?;
        self.apis.iter().chain(&self.brokers).all(|port| find_free(*port).is_some()).then_some(control)
    }
}

/// Returns the loopback address for this port, or None if the port is in use.
pub(super) fn find_free(port: u16) -> Option<SocketAddr> {
    TcpListener::bind(on_loopback(port)).ok()?.local_addr().ok()
}

fn on_loopback(port: u16) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reserves random ports that stand in for the fixed ports in tests. The real fixed ports may be in use by another program on this
    /// machine.
    fn claim_ports() -> (Claim, Fixed) {
        let claim = Claim::of(7).unwrap();
        let port = |n: usize| claim.addresses()[n].port();
        let fixed = Fixed { apis: [0, 1, 2].map(port), brokers: [3, 4, 5].map(port), control: port(6) };
        (claim, fixed)
    }

    #[test]
    fn only_first_of_two_demos_gets_fixed_ports() {
        let (_claim, fixed) = claim_ports();
        let [first, second] = [(); 2].map(|()| Ports::reserve_preferring(Some(&fixed)).unwrap());
        assert_eq!((first.apis, first.brokers), (fixed.apis.map(on_loopback), fixed.brokers.map(on_loopback)));
        assert_ne!(second.apis, first.apis);
    }

    #[test]
    fn random_ports_are_used_if_any_fixed_port_is_taken() {
        let (_claim, fixed) = claim_ports();
        let _other = TcpListener::bind(on_loopback(fixed.brokers[2])).unwrap();
        assert_ne!(Ports::reserve_preferring(Some(&fixed)).unwrap().apis, fixed.apis.map(on_loopback));
    }
}
