//! Keeps pizzas out of an oven that has reported a temperature, and now reports none. Since rules version 12.

use crate::devices::health::discipline;
use crate::dish::BAKE_C_MIN;
use crate::message::{DeviceReason, Ending};
use crate::{Attempt, Device, DeviceId, Incident, Kitchen, Life, Millis, Mode, Question, Standing, people, schedule};

/// Time after which staff are asked, so that a sensor which misses a few readings bothers nobody.
const SILENCE_MS: Millis = 30_000;

/// Stores the temperature in an oven's report.
pub(in crate::devices) fn record_temperature(kitchen: &mut Kitchen, id: &DeviceId, celsius: Option<i32>) {
    let (now, is_missed) = (kitchen.now(), kitchen.rules().misses_temperatures());
    let Some(oven) = kitchen.devices.get_mut(id).filter(|device| device.facts.can(crate::Action::Bake)) else { return };
    let had_reading = std::mem::replace(&mut oven.chamber_c, celsius).is_some();
    if celsius.is_some() && oven.unmeasured_since.take().is_some() {
        discipline::announce_change(kitchen, id, DeviceReason::TemperatureReported);
    } else if celsius.is_none() && had_reading && is_missed {
        oven.unmeasured_since = Some(now);
        discipline::announce_change(kitchen, id, DeviceReason::TemperatureMissing);
    }
}

/// Returns true if an oven reports a good bake, but can't vouch for its heat. A late report may come from an oven that has cooled since.
pub(crate) fn is_heat_unknown(kitchen: &Kitchen, bake: &Attempt) -> bool {
    let Some(oven) = kitchen.devices.get(&bake.device).filter(|_| kitchen.rules().misses_temperatures()) else {
        return false;
    };
    let recipe = kitchen.pizzas.get(&bake.id.task.pizza).and_then(|pizza| kitchen.recipes.get(&pizza.recipe));
    let min_c = recipe.and_then(|recipe| recipe.bake_temp_c).unwrap_or_default().min.min(BAKE_C_MIN);
    oven.unmeasured_since.is_some() || (bake.temp_dc.is_none() && oven.chamber_c.is_some_and(|celsius| celsius < min_c))
}

/// Asks staff about each oven in service whose thermometer stays silent, and closes the questions about the others.
pub(crate) fn review_thermometers(kitchen: &mut Kitchen) {
    let find_ask_time = |oven: &Device| {
        let is_in_service =
            oven.standing == Standing::Adopted && oven.life != Life::Lost && oven.mode == Mode::Automatic;
        Some((oven.id.clone(), oven.unmeasured_since.filter(|_| is_in_service)? + SILENCE_MS))
    };
    let silent: Vec<(DeviceId, Millis)> = kitchen.devices.values().filter_map(find_ask_time).collect();
    let is_over = |incident: &&Incident| matches!(&incident.question, Question::NoTemperature { device } if silent.iter().all(|(id, _)| id != device));
    for incident in Vec::from_iter(kitchen.incidents.open().filter(is_over).map(|incident| incident.id)) {
        people::close_incident(kitchen, incident, Ending::TemperatureReported);
    }
    for (device, ask_at) in silent {
        match ask_at.saturating_sub(kitchen.now()) {
            0 => people::raise_once(kitchen, Question::NoTemperature { device }),
            left_ms => schedule::replan_in(kitchen, left_ms),
        }
    }
}

/// Lets an oven bake like one without a thermometer, until it reports a temperature again.
pub(crate) fn waive_thermometer(kitchen: &mut Kitchen, id: &DeviceId) {
    if kitchen.devices.get_mut(id).is_some_and(|oven| oven.unmeasured_since.take().is_some()) {
        discipline::announce_change(kitchen, id, DeviceReason::TemperatureWaived);
    }
}
