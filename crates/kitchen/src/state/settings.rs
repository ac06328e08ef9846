//! Stores the site's settings.

use std::sync::LazyLock;

use super::table::{Table, owns_rows};
use crate::recipe::NMinusOne;
use crate::state::meta::keeps_in_meta;
use crate::{Millis, Reply, Settings};

/// The settings, and the limits that go with them. The row exists once the kitchen has been configured.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct StoredSettings {
    rows: Table<u8, Settings>,
    lease_ms_max: Millis,
    bake_ms_max: Option<Millis>,
}

owns_rows!(StoredSettings, u8, Settings);
keeps_in_meta!(StoredSettings { lease_ms_max: lease_ms_max, bake_ms_max: bake_ms_max });

impl StoredSettings {
    pub(crate) fn current(&self) -> &Settings {
        // A kitchen without the row has always had these values, so they are part of the rules.
        static UNCONFIGURED: LazyLock<Settings> = LazyLock::new(|| Settings {
            n_minus_one: NMinusOne::Strict,
            archive_orders_max: 0,
            food_safety_records_max: 0,
            ..Settings::default()
        });
        self.rows.get(&0).unwrap_or_else(|| &UNCONFIGURED)
    }

    pub(crate) fn replace(&mut self, settings: Settings) {
        self.lease_ms_max = self.longest_lease_ms();
        self.rows.insert(0, settings);
    }

    /// Returns the longest duration that has ever been configured for start leases. A device may still hold a lease of that length.
    pub(crate) fn longest_lease_ms(&self) -> Millis {
        self.lease_ms_max.max(self.current().lease_ms)
    }

    /// Returns the kitchen-wide ceiling on bake time (see `devices::ceiling`).
    pub(crate) fn bake_ms_max(&self) -> Option<Millis> {
        self.bake_ms_max
    }

    pub(crate) fn limit_bakes(&mut self, bake_ms_max: Millis) -> Reply {
        match self.bake_ms_max.replace(bake_ms_max) {
            Some(before) if before == bake_ms_max => Reply::Unchanged,
            Some(_) | None => Reply::Done,
        }
    }
}
