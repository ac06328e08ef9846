//! Forecasts when the accepted orders will use up each ingredient. `apply` does not depend on this module.

use std::collections::BTreeMap;

use super::demand::amount_of;
use crate::ids::IngredientId;
use crate::schedule::queue_key;
use crate::{DeviceId, Kitchen, Millis, Pizza, Recipe};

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

impl Kitchen {
    /// Returns a forecast for every ingredient that is used in a recipe, has a stock count, or is reported by a device.
    pub fn forecast_stock(&self) -> Vec<Outlook> {
        let mut ids = self.list_tracked();
        ids.extend(self.recipes().flat_map(Recipe::list_portions).flat_map(BTreeMap::keys));
        let (reserved, starts) = (self.sum_reserved(), self.estimate_starts());
        let forecast = |id: &IngredientId| {
            let hoppers: BTreeMap<_, _> =
                self.list_hoppers(id).map(|(device, level)| (device.id.clone(), level)).collect();
            let (level, portion) = (self.find_level(id), self.find_portion(id));
            let find_end = |level| find_end(id, level, portion, &starts);
            Outlook {
                id: id.clone(),
                level,
                reserved: amount_of(&reserved, id),
                low: self.find_low_level(id, portion),
                runs_out_in_ms: level.and_then(find_end),
                hoppers_empty_in_ms: hoppers.values().copied().reduce(|a, b| a + b).and_then(find_end),
                hoppers,
            }
        };
        ids.into_iter().map(forecast).collect()
    }

    /// Estimates the time until each pizza's preparation starts, assuming that the line runs at its maximum steady-state rate.
    fn estimate_starts(&self) -> Vec<(Millis, &Pizza)> {
        let mut starts: Vec<_> = self.list_preparations().map(|pizza| (0, pizza)).collect();
        let Some(rate) = self.current_limit() else { return starts };
        let mut queued: Vec<_> = self.pizzas.values().filter(|pizza| pizza.is_in_queue()).collect();
        queued.sort_by_key(|pizza| queue_key(pizza));
        starts.extend((1..).map(|n| n * 3_600_000_000 / rate.milli_per_hour).zip(queued));
        let scheduled = self.pizzas.values().filter(|pizza| pizza.is_scheduled);
        let work_ms = |pizza: &crate::Pizza| self.recipes.get(&pizza.recipe).map_or(0, crate::Recipe::work_ms);
        starts.extend(scheduled.map(|pizza| (pizza.promised_at.saturating_sub(self.now() + work_ms(pizza)), pizza)));
        starts.sort_by_key(|(in_ms, _)| *in_ms);
        starts
    }
}

fn find_end(id: &IngredientId, level: u64, portion: u64, starts: &[(Millis, &Pizza)]) -> Option<Millis> {
    let mut needed = portion;
    let uses = starts.iter().map(|(in_ms, pizza)| (*in_ms, amount_of(&pizza.uses, id)));
    [(0, 0)].into_iter().chain(uses).find_map(|(in_ms, amount)| {
        needed += amount;
        (needed > level).then_some(in_ms)
    })
}
