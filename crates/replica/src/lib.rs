//! A kitchen's replicated log: openraft, with a RocksDB database for storage and HTTP between the replicas.
//!
//! Other layers use `RaftNode` to start a replica, propose commands, read the kitchen's state and watch for changes.
//! Only this crate uses openraft and RocksDB. It applies commands without interpreting them, with two exceptions: it fills in the fields
//! of `TakeCharge`, and it never applies an entry under a rules version that this program lacks (see `conversion`).
//!
//! Write path: `propose` → `group` → openraft → `log_store` (written) → `writer` (synced) → a majority of replicas →
//! `state_machine` (applied in one batch) → reply.
//!
//! Startup: `open` → `identity` → `store` → `install` (completes an interrupted installation) → openraft → `server`.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

pub mod backup;
mod clock;
mod codec;
mod contact;
mod conversion;
mod elections;
mod error;
mod fatal;
mod group;
mod membership;
mod node;
mod observer;
mod options;
mod progress;
mod propose;
mod replica;
mod snapshot;
mod status;
mod storage;
mod stretch;
mod transport;
mod types;

#[cfg(test)]
mod decoders;

pub use clock::{Anchor, ReplicatedClock, Stamp};
pub use contact::{Diagnosis, PeerClocks, REMOVED, is_removed};
pub use conversion::{check_data, read_conversion_index};
pub use error::{Error, EventsError, MemberError, MissingResource, ProposeError, ReadError, TransferError};
pub use fatal::EXIT_CODE;
pub use membership::sideline::Sideline;
pub use node::RaftNode;
pub use observer::{Digest, Observer};
pub use options::Options;
pub use progress::{Stage, Stall};
pub use propose::Proposed;
pub use status::{LeaderInfo, Role, Status};
pub use storage::archive::ArchiveRow;
pub use storage::identity::{Error as IdentityError, Identity, VoteSeen};
pub use storage::space::Space;
pub use transport::server;
pub use transport::wire::FROM_HEADER;
pub use transport::wire::Refused;
pub use types::{Observed, Peer};
