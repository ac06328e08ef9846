//! Keeps the directory in step with the database.

use brigade_protocol::Id;

use super::Kitchens;
use super::profile::Profile;
use crate::store::{Error, KitchenRow};

/// If more rows than this, and more than half of all, are out of date, all kitchens are read at once.
const STALE_ROWS_MAX: usize = 200;

impl Kitchens {
    /// Reads the counters of all kitchens, and then the rows that have changed.
    pub(crate) async fn refresh(&self) -> Result<(), Error> {
        let beats = self.core.store().beats().await?;
        // Read the clock only after the query has finished: see `Watch::record_beat`.
        let stale = self.directory().record_beats(&beats, self.core.now());
        if stale.len() > STALE_ROWS_MAX.max(beats.len() / 2) {
            for (row, profile) in self.read_all_kitchens().await? {
                self.directory().put(row, Some(profile), self.core.now());
            }
        } else {
            for kitchen in stale {
                self.reload_kitchen(&kitchen).await?;
            }
        }
        self.refresh_totals().await
    }

    /// Reads the unconfirmed orders and the configuration versions. The cost does not depend on the number of kitchens.
    pub(crate) async fn refresh_totals(&self) -> Result<(), Error> {
        let unconfirmed = self.core.store().unconfirmed().await?;
        // This delivers an order whose notification was missed.
        for (kitchen, _) in unconfirmed.iter().filter(|(kitchen, _)| self.sessions.is_idle(kitchen)) {
            self.signals.signal_kitchen(kitchen.as_str());
        }
        self.directory().set_unconfirmed(unconfirmed);
        let newest = self.directory().newest_version();
        let versions = self.core.store().versions_from(newest + 1).await?;
        if self.directory().add_versions(versions) {
            self.signals.wake_all();
        }
        Ok(())
    }

    /// Replaces the directory with what the database has now, even if that is older.
    pub(crate) async fn reload_directory(&self) -> Result<(), Error> {
        let rows = self.read_all_kitchens().await?;
        self.directory().replace_all(rows, self.core.now());
        self.refresh().await
    }

    pub(crate) async fn reload_kitchen(&self, kitchen: &Id) -> Result<(), Error> {
        match self.core.store().kitchen(kitchen).await? {
            Some(row) => self.cache_kitchen(row).await?,
            None => self.directory().remove(kitchen),
        }
        Ok(())
    }

    /// Caches a kitchen's row, and reads its profile if that has changed.
    pub(crate) async fn cache_kitchen(&self, row: KitchenRow) -> Result<(), Error> {
        let (id, needs_profile) = (&row.registration.id, self.directory().needs_profile(&row));
        let profile = match needs_profile {
            true => Some(self.core.store().profiles(Some(id)).await?.remove(id).unwrap_or_default()),
            false => None,
        };
        self.directory().put(row, profile, self.core.now());
        Ok(())
    }

    async fn read_all_kitchens(&self) -> Result<Vec<(KitchenRow, Profile)>, Error> {
        let rows = self.core.store().kitchens().await?;
        let mut profiles = self.core.store().profiles(None).await?;
        let add_profile = |row: KitchenRow| {
            let profile = profiles.remove(&row.registration.id).unwrap_or_default();
            (row, profile)
        };
        Ok(rows.into_iter().map(add_profile).collect())
    }
}
