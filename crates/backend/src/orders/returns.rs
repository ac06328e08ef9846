//! Counts how often each kitchen has returned an order, so that no order goes back and forth for ever.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use brigade_protocol::Id;

/// A kitchen that has returned an order this often does not get it again.
const RETURNS_MAX: u32 = 3;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Returns(BTreeMap<Id, u32>);

impl Returns {
    pub(crate) const NONE: &'static Self = &Self(BTreeMap::new());

    /// Adds a return. `is_refusal` is true if the kitchen was working and still did not accept the order, so asking it again is pointless.
    pub(crate) fn with_return(&self, kitchen: &Id, is_refusal: bool) -> Self {
        let mut counts = self.0.clone();
        *counts.entry(kitchen.clone()).or_default() += if is_refusal { RETURNS_MAX } else { 1 };
        Self(counts)
    }

    pub(crate) fn excludes(&self, kitchen: &Id) -> bool {
        self.0.get(kitchen).is_some_and(|count| *count >= RETURNS_MAX)
    }
}
