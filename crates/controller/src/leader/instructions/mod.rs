//! Sends instructions, and the leases that allow a device to start them. Start with `dispatch`.

pub mod dispatch;
pub mod lease;
pub(super) mod tickets;
pub(super) mod waiting_beats;
