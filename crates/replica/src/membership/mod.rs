//! The members of a cluster: who belongs to it, which of them may lead, and what each of them supports.

pub(crate) mod changes;
pub(crate) mod disks;
pub(crate) mod last_resort;
pub(crate) mod lead;
pub(crate) mod maintenance;
pub(crate) mod peer_rules;
pub(crate) mod quorum;
mod reserve;
pub(crate) mod sideline;
