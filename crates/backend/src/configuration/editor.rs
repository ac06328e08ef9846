//! The part of the backend that changes the chain's configuration. Its methods are in `checking`, `menu`, `progress` and `steps`.

use std::sync::Arc;

use crate::core::Core;
use crate::kitchens::Kitchens;

/// Checks, previews and rolls out recipes and settings.
pub(crate) struct Configurations {
    pub core: Arc<Core>,
    pub kitchens: Arc<Kitchens>,
}
