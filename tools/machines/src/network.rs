//! Carries IP packets between machines. Each direction between two machines is a link of its own, which keeps its packets in order.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use rand::RngExt;
use smoltcp::wire::{Ipv4Packet, TcpPacket};

use crate::firewall::{Barrier, Port};

/// The state of one direction between two machines. The default is a perfect link.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Link {
    /// A packet takes between one and one and a half times this long.
    pub delay: Duration,
    /// Share of the packets that are lost. 1,000 cuts the link.
    pub loss_permille: u32,
    /// A service whose packets are stopped or delayed.
    pub firewall: Option<(Port, Barrier)>,
    /// Larger packets are lost, as with a wrong MTU.
    pub bytes_max: Option<usize>,
}

/// Packets of one size that one machine has sent to another, whether or not they have arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Flow {
    pub from: Ipv4Addr,
    pub to: Ipv4Addr,
    /// The listener's port. It is the destination if the sender has opened the connection.
    pub port: Port,
    pub bytes: usize,
}

#[derive(Default)]
pub(crate) struct Network {
    /// Each link, and when its latest packet arrives.
    links: BTreeMap<(Ipv4Addr, Ipv4Addr), (Link, Duration)>,
    /// Packets by their time of arrival and their number.
    in_flight: BTreeMap<(Duration, u64), Packet>,
    /// Each flow, and when its latest packet was sent.
    flows: BTreeMap<Flow, Duration>,
    sent: u64,
    trace: DefaultHasher,
}

impl Network {
    pub fn set_link(&mut self, from: Ipv4Addr, to: Ipv4Addr, link: Link) {
        self.links.entry((from, to)).or_default().0 = link;
    }

    pub fn send(&mut self, now: Duration, packet: Packet, chance: &mut impl RngExt) {
        (now, &packet.0).hash(&mut self.trace);
        self.sent += 1;
        let (from, to) = (*packet.source().ip(), *packet.destination().ip());
        let bytes = packet.0.len();
        self.flows.insert(Flow { from, to, port: packet.find_service(), bytes }, now);
        let (link, arrives_at) = self.links.entry((from, to)).or_default();
        let rule = link.firewall.filter(|(port, barrier)| port.matches(&packet) && barrier.affects(bytes));
        let arrival = match rule.map(|(_, barrier)| barrier) {
            Some(Barrier::Silence | Barrier::SizeLimit(_)) => None,
            Some(Barrier::Refusal) => packet.build_reset().map(|reset| (now + link.delay, reset)),
            Some(Barrier::Delay(delay)) => Some((now + link.delay + delay, packet)),
            None if chance.random_ratio(link.loss_permille, 1_000) || link.bytes_max.is_some_and(|max| bytes > max) => {
                None
            }
            None => {
                *arrives_at = (now + link.delay * chance.random_range(100..=150) / 100).max(*arrives_at);
                Some((*arrives_at, packet))
            }
        };
        self.in_flight.extend(arrival.map(|(at, packet)| ((at, self.sent), packet)));
    }

    pub fn list_flows(&self, since: Duration) -> Vec<Flow> {
        self.flows.iter().filter(|(_, sent_at)| **sent_at >= since).map(|(flow, _)| *flow).collect()
    }

    pub fn find_next_arrival(&self) -> Option<Duration> {
        self.in_flight.keys().next().map(|(at, _)| *at)
    }

    pub fn take_arrived(&mut self, now: Duration) -> Option<Packet> {
        self.in_flight.first_entry().filter(|first| first.key().0 <= now).map(|first| first.remove())
    }

    pub fn digest_trace(&self) -> u64 {
        self.trace.finish()
    }
}

/// An IPv4 packet that contains a TCP segment.
pub(crate) struct Packet(pub Vec<u8>);

impl Packet {
    pub fn source(&self) -> SocketAddrV4 {
        SocketAddrV4::new(self.read_ip().src_addr(), self.read_tcp().src_port())
    }

    pub fn destination(&self) -> SocketAddrV4 {
        SocketAddrV4::new(self.read_ip().dst_addr(), self.read_tcp().dst_port())
    }

    /// Returns true for the first packet of a connection.
    pub fn is_syn(&self) -> bool {
        self.read_tcp().syn() && !self.read_tcp().ack()
    }

    fn read_ip(&self) -> Ipv4Packet<&[u8]> {
        Ipv4Packet::new_unchecked(&self.0)
    }

    pub fn read_tcp(&self) -> TcpPacket<&[u8]> {
        TcpPacket::new_unchecked(self.read_ip().payload())
    }
}
