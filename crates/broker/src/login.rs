//! Forwards the first packet in each direction for `front`, to learn which user a connection belongs to. Only the broker decides
//! whether a login succeeds.

use std::io;
use std::net::SocketAddr;

use mqtt5::packet::{FixedHeader, Packet, PacketType};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;

use brigade_net::listener::{Owner, Slot};

/// Maximum size of a CONNECT packet, including its will message. This limits the memory that a client without a key can use.
const BODY_BYTES_MAX: u32 = 32 << 10;

/// Maximum size of a fixed header: the packet type, and up to four bytes for the length.
const HEADER_BYTES_MAX: usize = 5;

/// Forwards the client's CONNECT packet and the broker's response. Returns the connection to the broker.
pub(super) async fn forward_login(
    outside: &mut (impl AsyncRead + AsyncWrite + Unpin),
    slot: &Slot,
    broker: SocketAddr,
) -> io::Result<TcpStream> {
    let request = RawPacket::read(outside).await?;
    let mut inside = TcpStream::connect(broker).await?;
    inside.set_nodelay(true)?;
    inside.write_all(&request.bytes).await?;
    let response = RawPacket::read(&mut inside).await?;
    if response.accepts_login() {
        slot.assign_owner(request.read_user().map_or(Owner::Anonymous, Owner::Named));
    }
    outside.write_all(&response.bytes).await?;
    outside.flush().await?;
    Ok(inside)
}

/// A packet exactly as it was received.
struct RawPacket {
    header: FixedHeader,
    bytes: Vec<u8>,
    body_at: usize,
}

impl RawPacket {
    async fn read(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Self> {
        let mut bytes = stream.read_u16().await?.to_be_bytes().to_vec();
        // The highest bit of a length byte means that another one follows.
        while bytes[bytes.len() - 1] >= 0x80 && bytes.len() < HEADER_BYTES_MAX {
            bytes.push(stream.read_u8().await?);
        }
        let header = FixedHeader::decode(&mut bytes.as_slice()).map_err(io::Error::other)?;
        if header.remaining_length > BODY_BYTES_MAX {
            return Err(io::Error::other("the first packet is too large"));
        }
        let body_at = bytes.len();
        bytes.resize(body_at + header.remaining_length as usize, 0);
        stream.read_exact(&mut bytes[body_at..]).await?;
        Ok(Self { header, bytes, body_at })
    }

    /// In MQTT 3.1.1 and 5, the second byte of a CONNACK's body is the result, and 0 means success.
    fn accepts_login(&self) -> bool {
        self.header.packet_type == PacketType::ConnAck && self.bytes.get(self.body_at + 1) == Some(&0)
    }

    fn read_user(&self) -> Option<String> {
        let packet = Packet::decode_from_body(self.header.packet_type, &self.header, &mut &self.bytes[self.body_at..]);
        let Ok(Packet::Connect(connect)) = packet else { return None };
        connect.username
    }
}
