//! A machine's TCP stack. It outlives a killed process, as a kernel does, but not a power cut.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::Duration;

use smoltcp::iface::{Config, Interface, SocketHandle, SocketSet};
use smoltcp::phy::{ChecksumCapabilities, Device, DeviceCapabilities, Medium, RxToken, TxToken};
use smoltcp::socket::tcp::{Socket, SocketBuffer, State};
use smoltcp::time::Instant;
use smoltcp::wire::{HardwareAddress, IpCidr};

use crate::connection::Connection;
use crate::network::Packet;

/// smoltcp retransmits after at least 1 s, and Linux after 200 ms. The stack's clock therefore runs five times as fast.
const CLOCK_FACTOR: u32 = 5;
/// Linux repeats the first packet of a connection only after a second.
const SYN_PAUSE: Duration = Duration::from_secs(1);
const BUFFER_BYTES: usize = 60 * 1024;
/// Outgoing connections get this port or a higher one.
pub(crate) const FIRST_PORT: u16 = 32_768;

pub(crate) struct Stack {
    interface: Interface,
    queues: Queues,
    sockets: SocketSet<'static>,
    connections: BTreeMap<SocketHandle, Connection>,
    /// When each port last sent the first packet of a connection.
    syn_sent_at: BTreeMap<u16, Duration>,
    last_port: u16,
    /// Directory with a socket file for each listener.
    dir: PathBuf,
    /// When a timer expires or a packet has arrived.
    pub due_at: Option<Duration>,
}

impl Stack {
    pub fn new(address: Ipv4Addr, dir: &Path, seed: u64) -> Self {
        let (mut config, mut queues) = (Config::new(HardwareAddress::Ip), Queues::default());
        config.random_seed = seed;
        let mut interface = Interface::new(config, &mut queues, Instant::ZERO);
        interface.update_ip_addrs(|addresses| addresses.extend([IpCidr::new(address.into(), 24)]));
        let (sockets, last_port) = (SocketSet::new(Vec::new()), seed as u16);
        let (connections, syn_sent_at) = Default::default();
        Self { interface, queues, sockets, connections, syn_sent_at, last_port, dir: dir.to_owned(), due_at: None }
    }

    pub fn connect(&mut self, process: UnixStream, remote: SocketAddrV4) -> io::Result<()> {
        self.last_port = self.last_port.wrapping_add(1) | FIRST_PORT;
        let mut socket = create_socket();
        socket.connect(self.interface.context(), remote, self.last_port).map_err(io::Error::other)?;
        self.connections.insert(self.sockets.add(socket), Connection::new(process, true)?);
        Ok(())
    }

    pub fn receive(&mut self, now: Duration, packet: Packet) -> io::Result<()> {
        if packet.is_syn() && !self.is_known(packet.source()) {
            self.accept(packet.source(), packet.destination())?;
        }
        self.queues.incoming.push_back(packet);
        self.interface.poll_ingress_single(convert_time(now), &mut self.queues, &mut self.sockets);
        self.due_at = Some(now);
        Ok(())
    }

    /// Must be called after the process has run or ended.
    pub fn expect_output(&mut self, now: Duration) {
        self.connections.values_mut().for_each(|connection| connection.may_have_output = true);
        self.due_at = Some(now);
    }

    /// Moves all data that can move. Returns the packets to send, and whether the process has news.
    pub fn advance(&mut self, now: Duration) -> (Vec<Packet>, bool) {
        let mut has_news = false;
        for (handle, connection) in &mut self.connections {
            has_news |= connection.transfer(self.sockets.get_mut(*handle));
        }
        self.interface.poll(convert_time(now), &mut self.queues, &mut self.sockets);
        has_news |= self.remove_ended();
        let due_at = self.interface.poll_at(convert_time(now), &self.sockets);
        self.due_at = due_at.map(|at| Duration::from_micros(at.total_micros() as u64 / u64::from(CLOCK_FACTOR) + 1));
        let mut packets = std::mem::take(&mut self.queues.outgoing);
        packets.retain(|packet| !packet.is_syn() || self.admit_syn(now, packet.source().port()));
        (packets, has_news)
    }

    fn is_known(&self, remote: SocketAddrV4) -> bool {
        let find_remote = |handle: &SocketHandle| self.sockets.get::<Socket>(*handle).remote_endpoint();
        self.connections.keys().any(|handle| find_remote(handle) == Some(remote.into()))
    }

    /// If no process listens, no socket is created, and smoltcp refuses the connection.
    fn accept(&mut self, remote: SocketAddrV4, local: SocketAddrV4) -> io::Result<()> {
        let Ok(mut process) = UnixStream::connect(self.dir.join(local.to_string())) else { return Ok(()) };
        process.write_all(&[&remote.ip().octets()[..], &remote.port().to_be_bytes()].concat())?;
        let mut socket = create_socket();
        socket.listen(local.port()).map_err(io::Error::other)?;
        self.connections.insert(self.sockets.add(socket), Connection::new(process, false)?);
        Ok(())
    }

    fn admit_syn(&mut self, now: Duration, port: u16) -> bool {
        let is_due = self.syn_sent_at.get(&port).is_none_or(|at| now >= *at + SYN_PAUSE);
        if is_due {
            self.syn_sent_at.insert(port, now);
        }
        is_due
    }

    /// Returns true if a connection has ended. A socket returns to listening if it is reset during the handshake.
    fn remove_ended(&mut self) -> bool {
        let before = self.connections.len();
        self.connections.retain(|handle, _| {
            let state = self.sockets.get::<Socket>(*handle).state();
            let has_ended = matches!(state, State::Closed | State::TimeWait | State::Listen);
            if has_ended {
                self.sockets.remove(*handle);
            }
            !has_ended
        });
        self.connections.len() < before
    }
}

fn create_socket() -> Socket<'static> {
    let mut socket = Socket::new(SocketBuffer::new(vec![0; BUFFER_BYTES]), SocketBuffer::new(vec![0; BUFFER_BYTES]));
    socket.set_nagle_enabled(false);
    socket.set_ack_delay(None);
    socket
}

fn convert_time(now: Duration) -> Instant {
    Instant::from_micros((now * CLOCK_FACTOR).as_micros() as i64)
}

/// The network card.
#[derive(Default)]
struct Queues {
    incoming: VecDeque<Packet>,
    outgoing: Vec<Packet>,
}

struct Outgoing<'a>(&'a mut Vec<Packet>);

impl Device for Queues {
    type RxToken<'a> = Packet;
    type TxToken<'a> = Outgoing<'a>;

    fn receive(&mut self, _: Instant) -> Option<(Packet, Outgoing<'_>)> {
        Some((self.incoming.pop_front()?, Outgoing(&mut self.outgoing)))
    }

    fn transmit(&mut self, _: Instant) -> Option<Outgoing<'_>> {
        Some(Outgoing(&mut self.outgoing))
    }

    fn capabilities(&self) -> DeviceCapabilities {
        let mut capabilities = DeviceCapabilities::default();
        (capabilities.medium, capabilities.max_transmission_unit) = (Medium::Ip, 1_500);
        capabilities.checksum = ChecksumCapabilities::ignored();
        capabilities
    }
}

impl RxToken for Packet {
    fn consume<R, F: FnOnce(&[u8]) -> R>(self, read: F) -> R {
        read(&self.0)
    }
}

impl TxToken for Outgoing<'_> {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, length: usize, write: F) -> R {
        let mut bytes = vec![0; length];
        let result = write(&mut bytes);
        self.0.push(Packet(bytes));
        result
    }
}
