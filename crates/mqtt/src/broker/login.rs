//! Helper for the `front` module. Forwards the first packet in each direction, and inspects both packets to identify the connection's user.
//! Only the broker decides whether a login succeeds.

use std::io;
use std::net::SocketAddr;

use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;

use brigade_net::listener::{Owner, Slot};

use super::packet::RawPacket;

/// Maximum size of a CONNECT packet, including its will message. This limits the memory that an unauthenticated client can use.
const BODY_BYTES_MAX: u32 = 32 << 10;

/// Forwards the client's CONNECT packet and the broker's response. Returns the connection to the broker, and the client's MQTT version.
pub(super) async fn forward_login(
    outside: &mut (impl AsyncRead + AsyncWrite + Unpin),
    slot: &Slot,
    broker: SocketAddr,
) -> io::Result<(TcpStream, u8)> {
    let request = RawPacket::read(outside, BODY_BYTES_MAX).await?;
    let connect = request.decode_connect()?;
    let mut inside = TcpStream::connect(broker).await?;
    inside.set_nodelay(true)?;
    inside.write_all(&request.bytes).await?;
    let response = RawPacket::read(&mut inside, BODY_BYTES_MAX).await?;
    if response.accepts_login() {
        slot.assign_owner(connect.username.map_or(Owner::Anonymous, Owner::Named));
    }
    outside.write_all(&response.bytes).await?;
    outside.flush().await?;
    Ok((inside, connect.protocol_version))
}
