//! Keeps pizzas out of cold ovens, and fails a bake at the wrong temperature. `thermometer` handles an oven that stops
//! reporting its temperature.

use crate::devices::health::discipline;
use crate::dish::{BAKE_C_MAX, BAKE_C_MIN};
use crate::message::{DeviceReason, Ending, RecipeFlaw};
use crate::{Device, DeviceId, Job, Kitchen, Life, PizzaId, Question, Recipe, Standing, TaskReport, people, schedule};

/// A temperature that affects no recipe is recorded only once it has moved by this many degrees, so that a sensor can't flood the log.
const STEP_C: u32 = 10;

impl Recipe {
    /// Returns true if the recipe may be baked at this temperature, in degrees Celsius.
    pub(crate) fn bakes_at(&self, celsius: i32) -> bool {
        let range = self.bake_temp_c.unwrap_or_default();
        (range.min..=range.max).contains(&celsius)
    }

    pub(crate) fn check_temperatures(&self) -> Result<(), RecipeFlaw> {
        if self.bake_temp_c.is_none_or(|range| [0, range.min, range.max, BAKE_C_MAX].is_sorted()) {
            return Ok(());
        }
        Err(RecipeFlaw::Temperature { max: BAKE_C_MAX })
    }
}

/// Returns the failure code for a bake that its oven reports as finished, but at the wrong temperature.
pub(crate) fn find_temperature_fault(kitchen: &Kitchen, task: &TaskReport) -> Option<&'static str> {
    let is_bake = task.attempt.task.job == Job::Bake;
    let temp_dc = task.temp_dc.filter(|_| is_bake)?;
    let recipe = kitchen.pizzas.get(&task.attempt.task.pizza).and_then(|pizza| kitchen.recipes.get(&pizza.recipe));
    let range = recipe.and_then(|recipe| recipe.bake_temp_c).unwrap_or_default();
    let too_hot = || (temp_dc > 10 * range.max).then_some("TOO_HOT");
    (temp_dc < 10 * range.min).then_some("TOO_COLD").or_else(too_hot)
}

/// Returns true if the pizza's oven was plainly cold at its last report. This decides a bake for which no mean temperature is known. A
/// single reading says little about a whole bake, so a recipe's higher minimum does not apply.
pub(crate) fn is_in_cold_oven(kitchen: &Kitchen, id: PizzaId) -> bool {
    let Some(pizza) = kitchen.pizzas.get(&id) else { return false };
    let celsius = pizza.oven.as_ref().and_then(|slot| kitchen.devices.get(&slot.device)?.chamber_c);
    let range = kitchen.recipes.get(&pizza.recipe).and_then(|recipe| recipe.bake_temp_c).unwrap_or_default();
    celsius.is_some_and(|celsius| celsius < range.min.min(BAKE_C_MIN))
}

/// Returns the last temperature of the chamber in which a bake ran, in tenths of a degree Celsius.
pub(crate) fn find_chamber_dc(kitchen: &Kitchen, attempt: &crate::Attempt) -> Option<i32> {
    let is_bake = attempt.id.task.job == Job::Bake;
    kitchen.devices.get(&attempt.device).filter(|_| is_bake)?.chamber_c?.checked_mul(10)
}

/// Returns true if an oven's new temperature must be recorded, because it affects what the oven may bake or has moved far.
pub(crate) fn is_temperature_news(kitchen: &Kitchen, recorded_c: i32, new_c: i32) -> bool {
    let is_affected = |recipe: &Recipe| recipe.bakes_at(recorded_c) != recipe.bakes_at(new_c);
    recorded_c.abs_diff(new_c) >= STEP_C || kitchen.recipes.values().any(is_affected)
}

/// Marks the ovens that are too cold as preheating, and reports those that stay too cold.
pub(crate) fn review_temperatures(kitchen: &mut Kitchen) {
    let has_sensor = |oven: &&Device| oven.chamber_c.is_some() || oven.preheating_since.is_some();
    for id in kitchen.devices.values().filter(has_sensor).map(|oven| oven.id.clone()).collect::<Vec<_>>() {
        update_preheating(kitchen, &id);
        report_cold_oven(kitchen, &id);
    }
}

fn update_preheating(kitchen: &mut Kitchen, id: &DeviceId) {
    let Some(oven) = kitchen.devices.get(id) else { return };
    let is_cold = is_too_cold(kitchen, oven);
    if is_cold == oven.preheating_since.is_some() {
        return;
    }
    let since = is_cold.then_some(kitchen.now());
    kitchen.devices.get_mut(id).expect("it was looked up above").preheating_since = since;
    discipline::announce_change(kitchen, id, if is_cold { DeviceReason::TooCold } else { DeviceReason::Preheated });
}

/// Returns true if the oven is in service, and too cold for every recipe. An oven that is switched off or in maintenance is not preheating.
fn is_too_cold(kitchen: &Kitchen, oven: &Device) -> bool {
    let is_in_service = oven.standing == Standing::Adopted && oven.life != Life::Lost && !oven.awaits_all_clear;
    let is_needed = |recipe: &Recipe| {
        recipe.kind.is_pizza() && (!recipe.is_removed || kitchen.pizzas.list_of(&recipe.id).next().is_some())
    };
    let Some(celsius) = oven.chamber_c.filter(|_| is_in_service) else { return false };
    let is_warm_enough = |recipe: &&Recipe| celsius >= recipe.bake_temp_c.unwrap_or_default().min;
    kitchen.recipes.values().any(is_needed) && !kitchen.recipes.values().filter(is_warm_enough).any(is_needed)
}

fn report_cold_oven(kitchen: &mut Kitchen, id: &DeviceId) {
    let question = Question::ColdOven { device: id.clone() };
    let since = kitchen.devices.get(id).and_then(|oven| oven.preheating_since);
    let Some(report_at) = since.map(|since| since + kitchen.settings().preheat_ms) else {
        let open = kitchen.incidents.open().find(|incident| incident.question == question).map(|incident| incident.id);
        if let Some(incident) = open {
            people::close_incident(kitchen, incident, Ending::Preheated);
        }
        return;
    };
    match report_at.saturating_sub(kitchen.now()) {
        0 => people::raise_once(kitchen, question),
        left_ms => schedule::replan_in(kitchen, left_ms),
    }
}

/// Gives an oven another `preheat_ms` to heat up, after a person has attended to it.
pub(crate) fn restart_preheating(kitchen: &mut Kitchen, id: &DeviceId) {
    let now = kitchen.now();
    if let Some(since) = kitchen.devices.get_mut(id).and_then(|oven| oven.preheating_since.as_mut()) {
        *since = now;
    }
}
