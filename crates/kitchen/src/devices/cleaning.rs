//! Has robots and ovens cleaned after a set time in use.
//!
//! The time counts from the first task after the last cleaning, because residue ages whether or not the device works. One device at a time
//! is drained before staff are asked. The last working device of a stage is not drained, because that would stop the line.

use serde::{Deserialize, Serialize};

use super::device::LaneState;
use super::health::discipline;
use crate::message::{Denial, DeviceReason, Ending};
use crate::orders::food_safety;
use crate::orders::order::RemakeRequest;
use crate::{
    Action, Decision, Device, DeviceId, DeviceKind, Kitchen, Millis, PizzaState, Question, Refusal, Reply, Standing,
    orders, people, schedule,
};

/// The state of a device that has been used since its last cleaning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cleaning {
    /// Kitchen time and wall-clock time of the first task.
    used: (Millis, u64),
    pub phase: Phase,
    /// ID of the incident that asks for the cleaning.
    pub incident: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    InUse,
    /// No pizza is loaded for this after-oven robot. It still helps to unload the pizzas that were loaded before `since`.
    HandingOver {
        since: Millis,
    },
    /// The device gets no new work.
    Drained,
}

impl Device {
    pub(crate) fn cleaning_phase(&self) -> Phase {
        self.cleaning.map_or(Phase::InUse, |cleaning| cleaning.phase)
    }
}

/// Returns the time in use after which the device must be cleaned, or None if there is none.
fn find_limit_ms(kitchen: &Kitchen, device: &Device) -> Option<Millis> {
    let limit_ms = match device.facts.kind {
        DeviceKind::BeforeOven | DeviceKind::AfterOven | DeviceKind::Both => kitchen.settings().robot_cleaning_ms,
        DeviceKind::Oven => kitchen.settings().oven_cleaning_ms,
        DeviceKind::Camera | DeviceKind::Human => 0,
    };
    (limit_ms > 0 && device.standing != Standing::Retired).then_some(limit_ms)
}

/// Returns the time until a device must be cleaned, which is 0 once it is due. None if it is clean, or needs no cleaning.
pub(crate) fn measure_until_cleaning(kitchen: &Kitchen, device: &Device) -> Option<Millis> {
    let (at, wall) = device.cleaning?.used;
    Some(find_limit_ms(kitchen, device)?.saturating_sub(orders::measure_age(kitchen, at, wall)))
}

/// Starts the time in use, unless it is running.
pub(crate) fn note_use(kitchen: &mut Kitchen, id: &DeviceId) {
    if kitchen
        .devices
        .get(id)
        .is_some_and(|device| device.cleaning.is_none() && find_limit_ms(kitchen, device).is_some())
    {
        let cleaning = Cleaning { used: (kitchen.now(), kitchen.wall()), phase: Phase::InUse, incident: None };
        store_cleaning(kitchen, id, Some(cleaning));
        schedule::replan_in(kitchen, 0);
    }
}

/// Moves each device that is due one step towards its cleaning, and sets a timer for the next one.
pub(crate) fn review_cleaning(kitchen: &mut Kitchen) {
    let mut used: Vec<_> =
        kitchen.devices.values().filter_map(|device| Some((device.cleaning?.used, device.id.clone()))).collect();
    used.sort_unstable();
    for (_, id) in used {
        let device = kitchen.devices.get(&id).expect("it was just listed");
        let cleaning = device.cleaning.expect("it was just listed");
        match measure_until_cleaning(kitchen, device) {
            Some(0) => advance_cleaning(kitchen, &id, cleaning),
            left_ms => {
                // The setting may have been raised or removed since the device fell due.
                cleaning
                    .incident
                    .into_iter()
                    .for_each(|incident| people::close_incident(kitchen, incident, Ending::NotDue));
                store_cleaning(
                    kitchen,
                    &id,
                    left_ms.map(|_| Cleaning { phase: Phase::InUse, incident: None, ..cleaning }),
                );
                left_ms.into_iter().for_each(|ms| schedule::replan_in(kitchen, ms));
            }
        }
    }
}

fn advance_cleaning(kitchen: &mut Kitchen, id: &DeviceId, cleaning: Cleaning) {
    let Some(device) = kitchen.devices.get(id).filter(|_| cleaning.incident.is_none()) else { return };
    let is_other_drained =
        kitchen.devices.values().any(|other| other.id != *id && other.cleaning_phase() != Phase::InUse);
    let (phase, asks) = match cleaning.phase {
        // The stand-in may be the device that is being cleaned.
        Phase::InUse if is_other_drained => return,
        _ if !has_stand_in(kitchen, device) => (Phase::InUse, true),
        Phase::InUse if device.facts.can(Action::Unload) => (Phase::HandingOver { since: kitchen.now() }, false),
        Phase::HandingOver { since } if has_pizza_in_oven(kitchen, since) => return,
        Phase::InUse | Phase::HandingOver { .. } => (Phase::Drained, false),
        Phase::Drained if device.lanes.values().all(LaneState::is_free) => (Phase::Drained, true),
        Phase::Drained => return,
    };
    let question = Question::Cleaning { device: id.clone(), is_drained: phase == Phase::Drained };
    let incident = asks.then(|| people::raise_incident(kitchen, question, None));
    store_cleaning(kitchen, id, Some(Cleaning { phase, incident, ..cleaning }));
    schedule::replan_in(kitchen, 0);
}

fn has_stand_in(kitchen: &Kitchen, device: &Device) -> bool {
    let mut steps = [Action::Prep, Action::Bake, Action::Finish].into_iter().filter(|action| device.facts.can(*action));
    let works = |other: &Device| other.id != device.id && kitchen.is_available(other) && !kitchen.is_held(&other.id);
    let counts = |other: &Device| kitchen.is_available(other) || (other.id == device.id && other.is_up());
    if let Some((all, others)) = super::find_paths(kitchen, counts).zip(super::find_paths(kitchen, works)) {
        // Every other oven must keep a path, or its pizzas would burn.
        let needed = all.list_ovens().iter().filter(|oven| oven.id != device.id).count();
        return others.list_ovens().len() >= needed.max(1);
    }
    steps.all(|action| kitchen.devices.values().any(|other| works(other) && other.facts.can(action)))
}

/// Returns true if an oven has, or is about to get, a pizza whose slot was reserved before this kitchen time.
fn has_pizza_in_oven(kitchen: &Kitchen, before: Millis) -> bool {
    kitchen.pizzas.list_active().any(|pizza| {
        let load = pizza.history.iter().rfind(|past| past.job == crate::Job::Load);
        let loaded_at = load.map_or(pizza.since, |load| load.opened_at);
        matches!(pizza.state, PizzaState::Loading | PizzaState::Baking | PizzaState::Baked) && loaded_at <= before
    })
}

fn store_cleaning(kitchen: &mut Kitchen, id: &DeviceId, cleaning: Option<Cleaning>) {
    let Some(before) = kitchen.devices.get(id).filter(|device| device.cleaning != cleaning).map(Device::cleaning_phase)
    else {
        return;
    };
    kitchen.devices.get_mut(id).expect("it was looked up above").cleaning = cleaning;
    match (before, cleaning.map_or(Phase::InUse, |cleaning| cleaning.phase)) {
        (Phase::InUse | Phase::HandingOver { .. }, Phase::Drained) => {
            discipline::announce_change(kitchen, id, DeviceReason::CleaningDue)
        }
        (Phase::Drained, Phase::InUse) => discipline::announce_change(kitchen, id, DeviceReason::CleaningOver),
        _ => {}
    }
}

/// Records that a person has cleaned a device, whether or not it was due.
pub(crate) fn confirm_cleaning(kitchen: &mut Kitchen, id: &DeviceId, word: &RemakeRequest) -> Result<Reply, Denial> {
    let device = kitchen.devices.get(id).cloned().ok_or_else(|| Refusal::UnknownDevice { device: id.clone() })?;
    food_safety::record_cleaning(kitchen, &device, word, measure_until_cleaning(kitchen, &device) == Some(0));
    if let Some(incident) = device.cleaning.and_then(|cleaning| cleaning.incident) {
        people::record_answer(kitchen, incident, Ending::Decided(Decision::Cleaned), &word.actor, &word.reason);
    }
    store_cleaning(kitchen, id, None);
    Ok(Reply::Done)
}
