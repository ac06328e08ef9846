//! A kitchen's replicated log: openraft, with a RocksDB database for storage and HTTP between the replicas.
//!
//! Other layers use `RaftNode` to start a replica, propose commands, read the kitchen's state and watch for changes.
//! Only this crate uses openraft and RocksDB. It applies commands without interpreting them, with two exceptions: it
//! fills in the fields of `TakeCharge`, and it rejects a `RaiseRules` command for a rules version that this program
//! does not support.
//!
//! Write path: `propose` → `group` → openraft → `log_store` (written) → `writer` (synced) → a majority of replicas →
//! `state_machine` (applied in one batch) → reply.
//!
//! Startup: `open` → `identity` → `store` → `install` (completes an interrupted installation) → openraft → `server`.

mod archive;
pub mod backup;
mod clock;
mod codec;
mod contact;
mod crash;
mod disks;
mod error;
mod events;
mod fatal;
mod group;
mod identity;
mod install;
mod last_resort;
mod lead;
mod log_store;
mod maintenance;
mod manifest;
mod members;
mod network;
mod node;
mod observer;
mod open;
mod options;
mod peer_rules;
mod propose;
mod quorum;
mod replica;
mod scrub;
pub mod server;
mod shelf;
mod sideline;
mod snapshot;
mod snapshot_file;
mod space;
mod state_machine;
mod status;
mod store;
mod tail;
mod types;
mod wire;
mod writer;

#[cfg(test)]
mod decoders;
#[cfg(test)]
mod figures;
#[cfg(test)]
mod suite;

pub use archive::ArchiveRow;
pub use clock::{Anchor, ReplicatedClock, Stamp};
pub use contact::PeerClocks;
pub use error::{Error, EventsError, MemberError, MissingResource, ProposeError, ReadError, TransferError};
pub use events::RING_INDICES;
pub use fatal::EXIT_CODE;
pub use identity::{Error as IdentityError, Identity, VoteSeen};
pub use node::RaftNode;
pub use observer::{Digest, Observer};
pub use options::Options;
pub use propose::Proposed;
pub use sideline::Sideline;
pub use space::Space;
pub use status::{LeaderInfo, Role, Status};
pub use types::{Observed, Peer};
pub use wire::Refused;

/// Generates mutated input for the decoder tests. Shared with tests/decoders.
#[cfg(test)]
#[path = "../../../tests/support/mutation.rs"]
mod mutation;
