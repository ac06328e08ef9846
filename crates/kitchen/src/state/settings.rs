//! Stores the site's settings.

use std::sync::LazyLock;

use crate::table::{Table, owns_rows};
use crate::{Rules, Settings};

/// The row that holds the settings. It exists once the kitchen has been configured.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct StoredSettings {
    rows: Table<u8, Settings>,
}

owns_rows!(StoredSettings, u8, Settings);

impl StoredSettings {
    pub(crate) fn current(&self) -> &Settings {
        static DEFAULT: LazyLock<Settings> = LazyLock::new(|| Settings::default().under(Rules::FIRST));
        self.rows.get(&0).unwrap_or_else(|| &DEFAULT)
    }

    pub(crate) fn replace(&mut self, settings: Settings) {
        self.rows.insert(0, settings);
    }
}
