//! The backend's orders: their state machine, the choice of a kitchen, and the requests that place, change and cancel them.

pub(crate) mod adopting;
pub mod amendment;
mod capacity;
pub(crate) mod changes;
mod choosing;
pub(crate) mod confirming;
pub mod explain;
pub mod forecast;
pub mod identity;
pub(crate) mod importing;
pub mod later;
pub(crate) mod menu;
mod merging;
pub mod new_order;
pub mod offers;
pub mod order;
pub mod placing;
mod reassigning;
pub(crate) mod receipt;
pub(crate) mod refusals;
pub(crate) mod returns;
pub mod routing;
mod serving;
