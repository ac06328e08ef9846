//! Stops or delays the packets of one service on a link, as a firewall does.

use std::time::Duration;

use smoltcp::phy::ChecksumCapabilities;
use smoltcp::wire::{IpProtocol, Ipv4Packet, Ipv4Repr, TCP_HEADER_LEN, TcpPacket};

use crate::network::Packet;
use crate::stack::FIRST_PORT;

/// The packets that a rule applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Port {
    Source(u16),
    Destination(u16),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Barrier {
    /// The packet is dropped.
    Silence,
    /// The packet is dropped, and its sender receives a reset.
    Refusal,
    /// The packet arrives this much later. Those of other services overtake it.
    Delay(Duration),
    /// A packet with more bytes than this is dropped, as with a wrong MTU.
    SizeLimit(usize),
}

impl Barrier {
    /// Returns false if a packet of this size passes as if there were no barrier.
    pub fn affects(self, bytes: usize) -> bool {
        match self {
            Self::Silence | Self::Refusal | Self::Delay(_) => true,
            Self::SizeLimit(bytes_max) => bytes > bytes_max,
        }
    }
}

impl Port {
    pub(crate) fn matches(self, packet: &Packet) -> bool {
        match self {
            Self::Source(port) => packet.source().port() == port,
            Self::Destination(port) => packet.destination().port() == port,
        }
    }
}

impl Packet {
    /// Returns the port of the listener, at whichever end of the connection it is.
    pub(crate) fn find_service(&self) -> Port {
        match self.source().port() {
            FIRST_PORT.. => Port::Destination(self.destination().port()),
            port => Port::Source(port),
        }
    }

    /// Returns the reset with which a closed port would answer this packet. A reset itself gets no answer.
    pub(crate) fn build_reset(&self) -> Option<Self> {
        let refused = Some(self.read_tcp()).filter(|refused| !refused.rst())?;
        let header = Ipv4Repr {
            src_addr: *self.destination().ip(),
            dst_addr: *self.source().ip(),
            next_header: IpProtocol::Tcp,
            payload_len: TCP_HEADER_LEN,
            hop_limit: 64,
        };
        let mut ip = Ipv4Packet::new_unchecked(vec![0; header.buffer_len() + TCP_HEADER_LEN]);
        header.emit(&mut ip, &ChecksumCapabilities::ignored());
        let mut reset = TcpPacket::new_unchecked(ip.payload_mut());
        reset.set_src_port(refused.dst_port());
        reset.set_dst_port(refused.src_port());
        reset.set_header_len(TCP_HEADER_LEN as u8);
        reset.set_rst(true);
        reset.set_seq_number(refused.ack_number());
        reset.set_ack(!refused.ack());
        reset.set_ack_number(refused.seq_number() + refused.segment_len());
        Some(Self(ip.into_inner()))
    }
}
