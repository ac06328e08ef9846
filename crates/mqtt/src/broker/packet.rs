//! Reads and checks the packets that `front` forwards. The MQTT library delivers some malformed messages to subscribers, which are then
//! forced to disconnect. Without these checks, one client could disconnect all the others.

use std::io;

use mqtt5::PropertyId;
use mqtt5::packet::connect::ConnectPacket;
use mqtt5::packet::{FixedHeader, Packet, PacketType};
use tokio::io::{AsyncRead, AsyncReadExt};

/// Maximum size of a fixed header: the packet type, and up to four bytes for the length.
const HEADER_BYTES_MAX: usize = 5;

/// Properties that a client may send in a PUBLISH packet (MQTT 5, section 3.3.2.3).
const PUBLISH_PROPERTIES: [PropertyId; 7] = [
    PropertyId::PayloadFormatIndicator,
    PropertyId::MessageExpiryInterval,
    PropertyId::TopicAlias,
    PropertyId::ResponseTopic,
    PropertyId::CorrelationData,
    PropertyId::UserProperty,
    PropertyId::ContentType,
];

/// A packet exactly as it was received.
pub(super) struct RawPacket {
    header: FixedHeader,
    pub(super) bytes: Vec<u8>,
    body_at: usize,
}

impl RawPacket {
    pub(super) async fn read(stream: &mut (impl AsyncRead + Unpin), body_bytes_max: u32) -> io::Result<Self> {
        let mut bytes = stream.read_u16().await?.to_be_bytes().to_vec();
        // The high bit of a length byte indicates that another length byte follows.
        while bytes[bytes.len() - 1] >= 0x80 && bytes.len() < HEADER_BYTES_MAX {
            bytes.push(stream.read_u8().await?);
        }
        let header = FixedHeader::decode(&mut bytes.as_slice()).map_err(io::Error::other)?;
        if header.remaining_length > body_bytes_max {
            return Err(io::Error::other("the packet is too large"));
        }
        let body_at = bytes.len();
        bytes.resize(body_at + header.remaining_length as usize, 0);
        stream.read_exact(&mut bytes[body_at..]).await?;
        Ok(Self { header, bytes, body_at })
    }

    /// Returns true if this CONNACK accepts the login. In MQTT 3.1.1 and 5, the second byte of the body is the result code, and 0 means
    /// success.
    pub(super) fn accepts_login(&self) -> bool {
        self.header.packet_type == PacketType::ConnAck && self.bytes.get(self.body_at + 1) == Some(&0)
    }

    /// Decodes a CONNECT packet. Fails if the topic of its will message is invalid.
    pub(super) fn decode_connect(&self) -> io::Result<Box<ConnectPacket>> {
        let packet = Packet::decode_from_body(self.header.packet_type, &self.header, &mut &self.bytes[self.body_at..]);
        let Packet::Connect(connect) = packet.map_err(io::Error::other)? else {
            return Err(io::Error::other("the first packet is not CONNECT"));
        };
        if let Some(will) = &connect.will {
            mqtt5::validate_topic_name(&will.topic).map_err(io::Error::other)?;
        }
        Ok(connect)
    }

    /// Fails if this is a PUBLISH packet with a property that belongs to another packet type.
    pub(super) fn check_properties(&self, version: u8) -> io::Result<()> {
        let mut body = &self.bytes[self.body_at..];
        let packet = Packet::decode_from_body_with_version(self.header.packet_type, &self.header, &mut body, version);
        // Packets that can't be decoded are passed through, because the broker rejects them itself.
        let Ok(Packet::Publish(publish)) = packet else { return Ok(()) };
        match publish.properties.iter().find(|(id, _)| !PUBLISH_PROPERTIES.contains(id)) {
            Some((id, _)) => Err(io::Error::other(format!("the property {id:?} is not allowed in PUBLISH"))),
            None => Ok(()),
        }
    }
}
