//! The members of a cluster: who belongs to it, which of them may lead, and what each of them supports.

pub mod changes;
pub mod disks;
pub mod last_resort;
pub mod lead;
pub mod maintenance;
pub mod peer_rules;
pub mod quorum;
mod reserve;
pub mod sideline;
