//! Encodes and decodes versioned JSON payloads, enforcing a size limit per message type.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::{AllCmd, Cmd, Conn, Error, Facts, Heartbeat, Leader, Leaf, Lease, Observation, State, VERSION};
use brigade_types::{Epoch, InstructionId};

/// A payload type, with its topic and size limit.
pub trait Payload: Serialize + DeserializeOwned {
    /// Last part of the topic on which the payload is sent.
    const LEAF: Leaf;
    /// Maximum size that a receiver accepts, in bytes.
    const BYTES_MAX: usize;
    /// Whether the payload has a `v` field. Heartbeats and leases omit it to save space, because they are sent every
    /// second.
    const VERSIONED: bool = true;
}

macro_rules! payloads {
    ($($payload:ident: $leaf:ident, $bytes_max:literal $(, $versioned:literal)?;)*) => {
        $(impl Payload for $payload {
            const LEAF: Leaf = Leaf::$leaf;
            const BYTES_MAX: usize = $bytes_max;
            $(const VERSIONED: bool = $versioned;)?
        })*

        /// A message of any type.
        #[derive(Clone, Debug, PartialEq)]
        #[allow(clippy::large_enum_variant, reason = "messages are handled one at a time")]
        pub enum Message {
            $(#[doc = concat!("A `", stringify!($leaf), "`.")] $payload($payload),)*
        }

        impl Message {
            /// Decodes a message. `leaf` is the last part of the topic on which it was received.
            pub fn decode(leaf: Leaf, bytes: &[u8]) -> Result<Self, Error> {
                match leaf {
                    $(Leaf::$leaf => decode::<$payload>(bytes).map(Self::$payload),)*
                }
            }

            /// Encodes the message as JSON.
            pub fn encode(&self) -> Vec<u8> {
                match self {
                    $(Self::$payload(payload) => encode(payload),)*
                }
            }

            /// Returns the last part of the topic on which the message is sent.
            pub fn leaf(&self) -> Leaf {
                match self {
                    $(Self::$payload(_) => Leaf::$leaf,)*
                }
            }
        }

        $(impl From<$payload> for Message {
            fn from(payload: $payload) -> Self {
                Self::$payload(payload)
            }
        })*
    };
}

payloads! {
    Conn: Conn, 512;
    Facts: Facts, 16_384;
    State: State, 16_384;
    Heartbeat: Hb, 512, false;
    Observation: Obs, 4_096;
    Lease: Lease, 4_096, false;
    Cmd: Cmd, 4_096;
    AllCmd: AllCmd, 4_096;
    Leader: Leader, 4_096;
}

impl Message {
    /// Returns the epoch of a message from a controller, or None for a message from a device.
    pub fn epoch(&self) -> Option<Epoch> {
        match self {
            Self::Lease(Lease { epoch, .. })
            | Self::Cmd(Cmd { epoch, .. })
            | Self::AllCmd(AllCmd { epoch, .. })
            | Self::Leader(Leader { epoch, .. }) => Some(*epoch),
            Self::Conn(_) | Self::Facts(_) | Self::State(_) | Self::Heartbeat(_) | Self::Observation(_) => None,
        }
    }
}

#[derive(Serialize)]
struct Versioned<'a, P> {
    v: u8,
    #[serde(flatten)]
    payload: &'a P,
}

#[derive(Deserialize)]
struct VersionOnly {
    v: u64,
}

/// Encodes a payload as JSON, with `v` if its type is versioned.
pub fn encode<P: Payload>(payload: &P) -> Vec<u8> {
    let bytes =
        if P::VERSIONED { serde_json::to_vec(&Versioned { v: VERSION, payload }) } else { serde_json::to_vec(payload) };
    bytes.expect("payloads have string keys, and their serializers never fail")
}

/// Decodes a payload. Never panics, even if the input is malformed.
pub fn decode<P: Payload>(bytes: &[u8]) -> Result<P, Error> {
    let leaf = P::LEAF;
    if bytes.len() > P::BYTES_MAX {
        return Err(Error::TooLarge { leaf, bytes: bytes.len(), bytes_max: P::BYTES_MAX });
    }
    let form = |error: serde_json::Error| Error::Form { leaf, why: error.to_string() };
    if P::VERSIONED {
        let VersionOnly { v: version } = serde_json::from_slice(bytes).map_err(form)?;
        if version != u64::from(VERSION) {
            return Err(Error::Version { leaf, version });
        }
    }
    serde_json::from_slice(bytes).map_err(form)
}

/// Extracts the instruction ID from a `cmd` that can't be decoded. A device needs this ID to report REJECTED_INVALID.
pub fn instruction_id_of(bytes: &[u8]) -> Option<InstructionId> {
    #[derive(Deserialize)]
    struct IdOnly {
        id: InstructionId,
    }
    if bytes.len() > Cmd::BYTES_MAX {
        return None;
    }
    serde_json::from_slice(bytes).ok().map(|IdOnly { id }| id)
}
