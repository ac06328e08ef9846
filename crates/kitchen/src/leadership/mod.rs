//! Tracks which cluster and which node control the kitchen.

pub mod cluster;
pub mod in_charge;
