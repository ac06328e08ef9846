//! Forecasts when the accepted orders will use up each ingredient. `apply` does not depend on this module.

use std::collections::BTreeMap;

use super::demand::amount_of;
use super::{refills, stock};
use crate::ids::IngredientId;
use crate::schedule::queue_key;
use crate::{DeviceId, Kitchen, Millis, Pizza, schedule};

/// Current and forecast stock of an ingredient.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outlook {
    pub id: IngredientId,
    /// None if the ingredient is unlimited.
    pub level: Option<u64>,
    pub hoppers: BTreeMap<DeviceId, u64>,
    pub reserved: u64,
    pub low: u64,
    /// Time until less than one portion is left. None if at least one portion will remain after all accepted orders are made, or if the
    /// line is stopped.
    pub runs_out_in_ms: Option<Millis>,
    /// Like `runs_out_in_ms`, but for the total amount in the hoppers.
    pub hoppers_empty_in_ms: Option<Millis>,
}

/// Returns a forecast for every ingredient that is used in a recipe, has a stock count, or is reported by a device.
pub(crate) fn forecast_stock(kitchen: &Kitchen) -> Vec<Outlook> {
    let mut ids = refills::list_tracked(kitchen);
    ids.extend(kitchen.recipes.portions().keys());
    let (reserved, starts) = (stock::sum_reserved(kitchen), estimate_starts(kitchen));
    let forecast = |id: &IngredientId| {
        let hoppers: BTreeMap<_, _> =
            stock::list_hoppers(kitchen, id).map(|(device, level)| (device.id.clone(), level)).collect();
        let (level, portion) = (stock::find_level(kitchen, id), refills::find_portion(kitchen, id));
        let find_end = |level| find_end(id, level, portion, &starts);
        Outlook {
            id: id.clone(),
            level,
            reserved: amount_of(&reserved, id),
            low: refills::find_low_level(kitchen, id, portion),
            runs_out_in_ms: level.and_then(find_end),
            hoppers_empty_in_ms: hoppers.values().copied().reduce(|a, b| a + b).and_then(find_end),
            hoppers,
        }
    };
    ids.into_iter().map(forecast).collect()
}

/// Estimates the time until each pizza's preparation starts, assuming that the line runs at its maximum steady-state rate.
fn estimate_starts(kitchen: &Kitchen) -> Vec<(Millis, &Pizza)> {
    let mut starts: Vec<_> = stock::list_preparations(kitchen).map(|pizza| (0, pizza)).collect();
    let Some(rate) = schedule::current_limit(kitchen) else { return starts };
    let mut queued: Vec<_> = kitchen.pizzas.values().filter(|pizza| pizza.is_in_queue()).collect();
    queued.sort_by_key(|pizza| queue_key(pizza));
    starts.extend((1..).map(|n| n * 3_600_000_000 / rate.milli_per_hour).zip(queued));
    let scheduled = kitchen.pizzas.values().filter(|pizza| pizza.is_scheduled);
    let work_ms = |pizza: &crate::Pizza| kitchen.recipes.for_pizza(pizza).map_or(0, crate::Recipe::work_ms);
    starts.extend(scheduled.map(|pizza| (pizza.promised_at.saturating_sub(kitchen.now() + work_ms(pizza)), pizza)));
    starts.sort_by_key(|(in_ms, _)| *in_ms);
    starts
}

fn find_end(id: &IngredientId, level: u64, portion: u64, starts: &[(Millis, &Pizza)]) -> Option<Millis> {
    let mut needed = portion;
    let uses = starts.iter().map(|(in_ms, pizza)| (*in_ms, amount_of(&pizza.uses, id)));
    [(0, 0)].into_iter().chain(uses).find_map(|(in_ms, amount)| {
        needed += amount;
        (needed > level).then_some(in_ms)
    })
}
