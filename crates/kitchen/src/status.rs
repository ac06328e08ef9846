//! The kitchen's status: whether it can cook, and how many of its devices are up.

use serde::{Deserialize, Serialize};

use super::event::Event;
use super::settings::NMinusOne;
use super::state::meta::keeps_in_meta;
use super::{Action, Kitchen, Millis};
use crate::backend::feed::News;
use crate::{devices, journal, schedule};

/// Capacity of a stage: how many of its devices are up. For ovens and cameras, lanes are counted instead of devices.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Capacity {
    /// Number of devices or lanes that can work without a person, whether busy or idle.
    pub up: u32,
    /// Number of devices or lanes that belong to the kitchen.
    pub of: u32,
}

/// The kitchen's status as a single word.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum KitchenState {
    /// All devices are up.
    Normal,
    /// Some devices are down, but the kitchen can still cook.
    Degraded,
    /// The kitchen is finishing its open orders and accepts no new ones.
    Draining,
    /// A stage has no working device, so nothing can be cooked.
    #[default]
    OutOfOrder,
}

/// The kitchen's status. It is recomputed after every entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KitchenStatus {
    pub state: KitchenState,
    /// Before-oven robots.
    pub prep: Capacity,
    /// Oven slots.
    pub bake: Capacity,
    /// After-oven robots.
    pub finish: Capacity,
    /// Camera views.
    pub inspect: Capacity,
    /// True if only one robot can unload an oven, even though `n_minus_one` requires a spare. If the remaining robot is lost, the pizzas in
    /// the ovens will burn.
    #[serde(default)]
    pub without_spare: bool,
}

impl KitchenStatus {
    /// Returns the status, followed by any stages that are short of devices, for example `OUT_OF_ORDER(bake)` or `DEGRADED(prep 1/2)`.
    pub fn text(&self) -> String {
        let stages = [("prep", self.prep), ("bake", self.bake), ("finish", self.finish), ("inspect", self.inspect)];
        let list = |picked: Vec<String>, word: &str| {
            if picked.is_empty() { word.to_owned() } else { format!("{word}({})", picked.join(", ")) }
        };
        match self.state {
            KitchenState::Normal => "NORMAL".to_owned(),
            KitchenState::Draining => "DRAINING".to_owned(),
            KitchenState::OutOfOrder => {
                let dead = stages.iter().filter(|(name, c)| c.up == 0 && *name != "inspect");
                list(dead.map(|(name, _)| (*name).to_owned()).collect(), "OUT_OF_ORDER")
            }
            KitchenState::Degraded => {
                let short = stages.iter().filter(|(_, c)| c.up < c.of);
                let short = short.map(|(name, c)| format!("{name} {}/{}", c.up, c.of));
                let spare = self.without_spare.then(|| "n-1".to_owned());
                list(short.chain(spare).collect(), "DEGRADED")
            }
        }
    }
}

/// The status after the last entry.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct StoredStatus {
    current: KitchenStatus,
    out_of_order_since: Option<Millis>,
}

keeps_in_meta!(StoredStatus { current: status, out_of_order_since: out_of_order_since });

impl StoredStatus {
    pub(crate) fn current(&self) -> KitchenStatus {
        self.current
    }

    /// Returns the start of the current outage, or None while the kitchen can cook.
    pub(crate) fn out_of_order_since(&self) -> Option<Millis> {
        self.out_of_order_since
    }
}

pub(crate) fn refresh_status(kitchen: &mut Kitchen) {
    let available: Vec<bool> = kitchen.devices.values().map(|device| kitchen.is_available(device)).collect();
    let status = compute_status(kitchen, &available);
    journal::note_availability(kitchen, &available, status);
    if status == kitchen.status.current {
        return;
    }
    kitchen.status.current = status;
    if status.state == KitchenState::OutOfOrder {
        kitchen.status.out_of_order_since.get_or_insert(kitchen.now());
    } else {
        kitchen.status.out_of_order_since = None;
    }
    let status = status.text();
    kitchen.feed.push(News::Kitchen { status: status.clone() }, &kitchen.clock);
    kitchen.event(Event::KitchenChanged { status });
}

/// `available` has one value for each device.
fn compute_status(kitchen: &Kitchen, available: &[bool]) -> KitchenStatus {
    let mut status = KitchenStatus::default();
    let crew = devices::find_available_paths(kitchen).map(|paths| paths.gather_crew(paths.list_ovens()));
    for (device, is_available) in kitchen.devices.values().zip(available.iter().copied()) {
        let places = device
            .facts
            .conveyor
            .map_or(u32::MAX, |belt| belt.count_places() * u32::from(device.facts.layout.count_rows()));
        let lanes = places.min(device.lanes.len() as u32);
        // In a layout, a device helps only while it is on a complete path.
        let helps = crew.as_ref().map_or(is_available, |crew| crew.includes(&device.id));
        let can = |action| device.is_installed() && device.facts.can(action);
        let moves = |action| crew.is_some() && can(action);
        status.prep.count(can(Action::Prep) || moves(Action::Load), helps, 1);
        status.bake.count(can(Action::Bake), helps, lanes);
        if can(Action::Bake) && helps {
            // A conveyor has more lanes than places, so a row that is out of use takes away its share.
            status.bake.up -= devices::count_unusable_lanes(kitchen, device) * lanes / device.lanes.len().max(1) as u32;
        }
        status.finish.count(can(Action::Finish) || moves(Action::Shelve), helps, 1);
        status.inspect.count(can(Action::Inspect), is_available, lanes);
    }
    let lacks_spare = crew.map_or(status.finish.up == 1, |crew| crew.lacks_spare());
    status.without_spare = lacks_spare && kitchen.settings().n_minus_one != NMinusOne::Off;
    let must = [status.prep, status.bake, status.finish];
    let all = [status.prep, status.bake, status.finish, status.inspect];
    status.state = if must.iter().any(|c| c.up == 0) {
        KitchenState::OutOfOrder
    } else if kitchen.orders.is_draining() {
        KitchenState::Draining
    } else if status.without_spare || all.iter().any(|c| c.up < c.of) {
        KitchenState::Degraded
    } else {
        KitchenState::Normal
    };
    status
}

/// Returns true if devices are available to bake a newly started pizza and take it out of the oven.
pub(crate) fn can_bake_and_finish(kitchen: &Kitchen) -> bool {
    let up = |action| kitchen.devices.values().any(|d| d.facts.can(action) && kitchen.is_available(d));
    up(Action::Bake) && kitchen.devices.values().any(|d| schedule::may_take_exits(kitchen, d))
}

impl Capacity {
    fn count(&mut self, belongs: bool, is_up: bool, lanes: u32) {
        if belongs {
            self.of += lanes;
            self.up += if is_up { lanes } else { 0 };
        }
    }
}
