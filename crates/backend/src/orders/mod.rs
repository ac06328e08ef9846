//! The backend's orders: their state machine, the choice of a kitchen, and the requests that place, change and cancel them.

pub mod amendment;
pub mod explain;
pub mod forecast;
pub mod identity;
pub mod later;
pub mod new_order;
pub mod offers;
pub mod order;
pub mod placing;
pub mod routing;
