//! Lists, at each restore, the orders that fall under "What stays lost" in docs/operate/backend-recovery.md. All others must end right.

use std::collections::{BTreeMap, BTreeSet};

use brigade_backend::store::OrderRow;

use crate::site::Site;
use crate::story::{Restore, Story, Trouble};

type Rows = BTreeMap<String, OrderRow>;
type Arrivals = BTreeMap<(String, usize), u64>;

#[derive(Default)]
pub struct Losses {
    /// The backend forgot news about these orders before a kitchen had received it.
    pub undelivered: BTreeSet<String>,
    /// A kitchen with these orders was cut off when the backend was restored.
    pub cut_off: BTreeSet<String>,
    /// These orders were open when their kitchen was restored, so it makes them from the beginning.
    pub restarted: BTreeSet<String>,
    /// Both the backend and the kitchen have forgotten something about these orders.
    pub forgotten_twice: BTreeSet<String>,
    pub forgotten_by_kitchen: BTreeSet<String>,
    /// The orders of which the backend has forgotten something, each with the time of the last such restore.
    pub forgotten_by_backend: BTreeMap<String, u64>,
}

impl Losses {
    /// `rows` are the backend's orders just before the restore.
    pub fn note_backend_restore(
        &mut self,
        story: &Story,
        restore: &Restore,
        sites: &[Site],
        rows: &Rows,
        arrivals: &Arrivals,
    ) {
        for order in story.orders.iter().filter(|order| order.placed_at < restore.at) {
            let (id, row) = (&order.id, rows.get(&order.id));
            let was_cut = |site: &Site| {
                arrivals.contains_key(&(id.clone(), site.index))
                    && story.has_trouble(site.index, Trouble::Cut, restore.at)
            };
            let has_asked = order.afterthoughts.iter().any(|(at, _)| (restore.backed_up_at..restore.at).contains(at));
            let is_undelivered = match row {
                Some(row) => row.changed_wall >= restore.backed_up_at && !is_delivered(row, sites),
                None => has_asked,
            };
            self.undelivered.extend(is_undelivered.then(|| id.clone()));
            self.cut_off.extend(sites.iter().any(was_cut).then(|| id.clone()));
            // An earlier restore may have replaced the row since this backup was taken. `changed_wall` does not show that.
            let was_replaced = self.forgotten_by_backend.get(id).is_some_and(|at| *at >= restore.backed_up_at);
            if was_replaced || has_changed_since(row, restore) {
                self.forgotten_by_backend.insert(id.clone(), restore.at);
                self.forgotten_twice.extend(self.forgotten_by_kitchen.get(id).cloned());
            }
        }
    }

    pub fn note_kitchen_restore(&mut self, restore: &Restore, site: &Site, rows: &Rows, arrivals: &Arrivals) {
        for (id, _) in arrivals.keys().filter(|(_, shop)| *shop == site.index) {
            let is_unreported = self.forgotten_by_backend.get(id).is_some_and(|at| site.called_at < *at);
            let is_open = rows.get(id).is_none_or(|row| row.standing.state.is_open());
            self.restarted.extend(is_open.then(|| id.clone()));
            if is_open || site.holds(id) || has_changed_since(rows.get(id), restore) {
                self.forgotten_by_kitchen.insert(id.clone());
                self.forgotten_twice.extend(is_unreported.then(|| id.clone()));
            }
        }
    }
}

fn has_changed_since(row: Option<&OrderRow>, restore: &Restore) -> bool {
    row.is_none_or(|row| row.changed_wall >= restore.backed_up_at)
}

/// Returns true if the kitchens have received all that the backend knows about the order.
fn is_delivered(row: &OrderRow, sites: &[Site]) -> bool {
    let is_withdrawn = row.standing.cancel_requested || row.standing.kitchen.is_none();
    let is_informed = |site: &Site| {
        let is_owner = row.standing.kitchen.as_ref().is_none_or(|kitchen| kitchen.as_str() == site.shop().id);
        is_owner && site.has_received(row) && site.called_at >= row.changed_wall
    };
    sites.iter().any(is_informed)
        && row.returned_by.as_ref().is_none_or(|_| row.standing.kitchen.is_some())
        && !(is_withdrawn && sites.iter().any(|site| site.holds(row.id.as_str())))
}
