//! Copies the details of allergens from the kitchens' whole menus into the directory, when a request needs them.
//!
//! A report lists only whole allergens. Until the details are loaded, "may contain" therefore counts as "contains", and
//! a list with an unknown allergen as unconfirmed.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;

use brigade_kitchen::Recipe;
use brigade_menu::Menu;
use brigade_protocol::Millis;

use super::directory::Directory;
use crate::configuration::served::read_menu;
use crate::core::Core;
use crate::store::Error;

/// Maximum number of different menus that one request waits for.
const READS_MAX: usize = 20;
/// Pause before looking again for a menu that a kitchen has not sent, in milliseconds.
const PAUSE_MS: Millis = 1_000;

#[derive(Default)]
pub(crate) struct DetailLoader(tokio::sync::Mutex<Loaded>);

#[derive(Default)]
struct Loaded {
    /// By digest, because the kitchens of a chain share their menus.
    menus: BTreeMap<String, Weak<Menu>>,
    paused_until_ms: Millis,
}

impl DetailLoader {
    pub(crate) async fn load_details(&self, core: &Core, directory: &Mutex<Directory>) {
        let mut loaded = self.0.lock().await;
        if core.now().ms < loaded.paused_until_ms {
            return;
        }
        let result = loaded.read_missing(core, directory).await;
        if let Err(error) = &result {
            tracing::warn!(%error, "Failed to read the details of allergens: {}", error.explain());
        }
        if !result.unwrap_or(false) {
            loaded.paused_until_ms = core.now().ms + PAUSE_MS;
        }
    }
}

impl Loaded {
    /// Returns true if no menu is missing any more.
    async fn read_missing(&mut self, core: &Core, directory: &Mutex<Directory>) -> Result<bool, Error> {
        let missing = directory.lock().list_missing_details();
        if missing.is_empty() {
            return Ok(true);
        }
        self.menus.retain(|_, menu| menu.strong_count() > 0);
        let stamps = core.store().menu_stamps().await?;
        let mut reads = 0..READS_MAX;
        for (kitchen, revision) in missing {
            let Some(stamp) = stamps.get(&kitchen).filter(|stamp| stamp.revision == revision) else { continue };
            let mut menu = self.menus.get(&stamp.digest).and_then(Weak::upgrade);
            if menu.is_none() && reads.next().is_some() {
                let stored = read_menu(core.store(), &kitchen).await?.filter(|(_, stored)| *stored == revision);
                menu = stored
                    .map(|(all, _)| Arc::new(all.into_iter().filter(|(_, recipe)| has_details(recipe)).collect()));
            }
            if let Some(menu) = menu {
                self.menus.insert(stamp.digest.clone(), Arc::downgrade(&menu));
                directory.lock().put_details(&kitchen, revision, menu);
            }
        }
        Ok(directory.lock().list_missing_details().is_empty())
    }
}

fn has_details(recipe: &Recipe) -> bool {
    let is_incomplete = recipe.list_statements().any(|own| !own.unknown.is_empty());
    is_incomplete || !recipe.allergen_details.is_empty() || !recipe.option_allergen_details.is_empty()
}
