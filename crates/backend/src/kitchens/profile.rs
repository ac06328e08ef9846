//! The facts that head office records about a kitchen besides its registration.

use std::collections::BTreeSet;

use brigade_protocol::Id;

use super::area::Area;

/// A kitchen's delivery area and groups.
#[derive(Clone, Debug, Default)]
pub(crate) struct Profile {
    pub area: Option<Area>,
    pub groups: BTreeSet<Id>,
}
