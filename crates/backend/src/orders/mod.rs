//! The backend's orders: their state machine, the choice of a kitchen, and the requests that place, change and cancel them.

pub(crate) mod adopting;
pub(crate) mod allergy;
pub(crate) mod amendment;
mod capacity;
pub(crate) mod changes;
mod choosing;
pub(crate) mod confirming;
pub mod explain;
pub mod forecast;
pub mod identity;
pub(crate) mod importing;
pub(crate) mod late_edits;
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
mod reimporting;
pub(crate) mod returns;
pub mod routing;
mod sales;
mod serving;

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::core::Core;
use crate::kitchens::details::DetailLoader;
use crate::kitchens::directory::Directory;
use crate::signals::ChangeSignals;

/// Places, edits, cancels and reassigns orders.
pub struct Orders {
    pub(crate) core: Arc<Core>,
    pub(crate) routing: Arc<Routing>,
    pub(crate) signals: ChangeSignals,
}

/// Chooses kitchens, and makes quotes, forecasts and menus. It stores nothing.
pub struct Routing {
    pub(crate) core: Arc<Core>,
    pub(crate) directory: Arc<Mutex<Directory>>,
    pub(crate) details: DetailLoader,
}

impl Routing {
    pub(crate) fn directory(&self) -> MutexGuard<'_, Directory> {
        self.directory.lock()
    }

    /// Brings the details of allergens in the directory up to date.
    pub(crate) async fn load_details(&self) {
        Box::pin(self.details.load_details(&self.core, &self.directory)).await;
    }
}
