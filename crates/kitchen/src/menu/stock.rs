//! Tracks the level of each ingredient. Staff count the kitchen's total stock, and each prepared pizza reduces that count by the amount
//! that it uses. Devices report their hopper levels. An ingredient that has no stock count and is not in any hopper is treated as
//! unlimited.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::demand::{add_amounts, amount_of};
use crate::dish::{AMOUNT_MAX, Amounts, RESERVE_AHEAD_MS};
use crate::ids::{DeliveryId, IngredientId};
use crate::message::{Denial, Violation};
use crate::state::table::{Table, owns_rows};
use crate::{Action, Device, Kitchen, Life, Pizza, PizzaId, PizzaState, Refusal, Standing};

/// Number of recent deliveries to remember for each ingredient, so that retries can be detected.
const DELIVERIES_MAX: usize = 32;
/// Maximum length of a unit's name, in characters.
const UNIT_MAX: usize = 16;

/// The counted stock of an ingredient.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Stock {
    /// Amount in the whole kitchen, including the hoppers.
    pub level: u64,
    /// A warning is raised when the unreserved amount falls below this level.
    pub low: Option<u64>,
    deliveries: VecDeque<(DeliveryId, u64)>,
    /// Name of the unit, such as `g`. It is only displayed.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub unit: String,
}

/// The ingredients that staff have counted.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Inventory {
    rows: Table<IngredientId, Stock>,
}

owns_rows!(Inventory, IngredientId, Stock);

impl Inventory {
    /// Records a stock count. Returns true if the count is new or has changed.
    pub(super) fn count(&mut self, id: &IngredientId, level: u64, low: Option<u64>) -> Result<bool, Denial> {
        if level.max(low.unwrap_or(0)) > AMOUNT_MAX {
            return Err(Violation::StockLevel { max: AMOUNT_MAX }.into());
        }
        let before = self.rows.get(id).cloned().unwrap_or_default();
        let stock = Stock { level, low: low.or(before.low), ..before };
        let is_changed = self.rows.get(id) != Some(&stock);
        self.rows.insert(id.clone(), stock);
        Ok(is_changed)
    }

    /// Like `count`, but the level may stay, and the unit may change. Returns the level if anything has changed.
    pub(super) fn recount(&mut self, count: &super::Count) -> Result<Option<u64>, Denial> {
        let (id, before) = (&count.ingredient, self.rows.get(&count.ingredient).cloned());
        let level = count.level.or(before.as_ref().map(|stock| stock.level));
        let level = level.ok_or_else(|| Violation::NotCounted { ingredient: id.clone() })?;
        if count
            .unit
            .as_ref()
            .is_some_and(|unit| unit.chars().count() > UNIT_MAX || unit.contains(crate::text::is_control))
        {
            return Err(Violation::Unit { max: UNIT_MAX }.into());
        }
        self.count(id, level, count.low)?;
        if let (Some(unit), Some(stock)) = (&count.unit, self.rows.get_mut(id)) {
            stock.unit.clone_from(unit);
        }
        Ok((self.rows.get(id) != before.as_ref()).then_some(level))
    }

    /// Adds a delivery to `level`, which is the amount in the kitchen before the delivery. Returns false if it has already been added.
    pub(super) fn add_delivery(
        &mut self,
        id: &IngredientId,
        delivery: &DeliveryId,
        amount: u64,
        level: Option<u64>,
    ) -> Result<bool, Denial> {
        let mut stock = self.rows.get(id).cloned().unwrap_or_default();
        if let Some((_, known)) = stock.deliveries.iter().find(|(known, _)| known == delivery) {
            return if *known == amount {
                Ok(false)
            } else {
                Err(Refusal::DeliveryKeyReused { delivery: delivery.clone() }.into())
            };
        }
        stock.level = level.unwrap_or(0).saturating_add(amount);
        if amount == 0 || stock.level > AMOUNT_MAX {
            return Err(Violation::DeliveryAmount { amount, max: AMOUNT_MAX }.into());
        }
        stock.deliveries.push_front((delivery.clone(), amount));
        stock.deliveries.truncate(DELIVERIES_MAX);
        self.rows.insert(id.clone(), stock);
        Ok(true)
    }

    /// Stops counting an ingredient. Returns false if it was not counted.
    pub(super) fn forget(&mut self, id: &IngredientId) -> bool {
        self.rows.remove(id).is_some()
    }

    pub(crate) fn deduct(&mut self, uses: &Amounts) {
        for (ingredient, amount) in uses {
            if let Some(stock) = self.rows.get_mut(ingredient) {
                stock.level = stock.level.saturating_sub(*amount);
            }
        }
    }
}

/// Deducts a pizza's ingredients from the stock. Called when the preparation ends, whether it succeeded or failed.
pub(crate) fn consume_ingredients(kitchen: &mut Kitchen, id: PizzaId) {
    if let Some(pizza) = kitchen.pizzas.get(&id).filter(|pizza| pizza.state == PizzaState::Prepping) {
        kitchen.stock.deduct(&pizza.uses);
    }
}

/// Returns the devices whose hoppers count towards the ingredient levels.
pub(super) fn list_prep_devices(kitchen: &Kitchen) -> impl Iterator<Item = &Device> {
    kitchen
        .devices
        .values()
        .filter(|d| !matches!(d.standing, Standing::Pending | Standing::Retired) && d.facts.can(Action::Prep))
}

pub(super) fn list_hoppers<'a>(kitchen: &'a Kitchen, id: &IngredientId) -> impl Iterator<Item = (&'a Device, u64)> {
    list_prep_devices(kitchen).filter_map(move |device| Some((device, AMOUNT_MAX.min(*device.hoppers.get(id)?))))
}

/// Returns the total amount of an ingredient in the kitchen, or None if it is unknown. This is the counted stock or the sum of the
/// hopper levels, whichever is greater.
pub(crate) fn find_level(kitchen: &Kitchen, id: &IngredientId) -> Option<u64> {
    find_usable_level(kitchen, id, 0)
}

/// Returns the usable level of an ingredient. Hoppers that hold less than `portion` are excluded, because a pizza is prepared by a
/// single robot and can't draw on several hoppers.
pub(super) fn find_usable_level(kitchen: &Kitchen, id: &IngredientId, portion: u64) -> Option<u64> {
    let count = |(_, level): (&Device, u64)| if level < portion { 0 } else { level };
    // Ignore the hoppers of robots that are out of service. If all robots are out of service, count their hoppers anyway, so that
    // an outage is not mistaken for a shortage.
    let serves = |device: &Device| device.standing == Standing::Adopted && device.life != Life::Lost;
    let usable = list_hoppers(kitchen, id).filter(|(device, _)| serves(device)).map(count).reduce(u64::saturating_add);
    let in_hoppers = usable.or_else(|| list_hoppers(kitchen, id).map(count).reduce(u64::saturating_add));
    kitchen.stock.get(id).map(|stock| stock.level).max(in_hoppers)
}

/// Returns true if neither the counted stock nor any single hopper can supply `portion`.
pub(super) fn lacks_portion(kitchen: &Kitchen, id: &IngredientId, portion: u64) -> bool {
    find_usable_level(kitchen, id, portion).is_some_and(|level| level < portion)
}

/// Returns true if a queued pizza can't be made because the ingredient is split between several hoppers, none of which holds enough.
pub(super) fn is_split_across_hoppers(kitchen: &Kitchen, id: &IngredientId) -> bool {
    let due = kitchen.pizzas.demand().list().take_while(|(at, ..)| *at <= kitchen.now() + RESERVE_AHEAD_MS);
    list_hoppers(kitchen, id).count() > 1
        && due.map(|(.., uses)| amount_of(uses, id)).max().is_some_and(|portion| lacks_portion(kitchen, id, portion))
}

pub(crate) fn list_preparations(kitchen: &Kitchen) -> impl Iterator<Item = &Pizza> {
    kitchen.pizzas.list_active().filter(|pizza| pizza.state == PizzaState::Prepping)
}

/// Returns the ingredients that are reserved for queued pizzas, and for the sides of open orders.
pub(super) fn sum_queued(kitchen: &Kitchen) -> Amounts {
    let until = kitchen.now() + RESERVE_AHEAD_MS;
    let mut sum = kitchen.pizzas.demand().sum_until(until);
    let orders = kitchen.orders.list_with_sides().filter(|order| order.promised_at <= until);
    orders.flat_map(|order| &order.sides).for_each(|side| add_amounts(&mut sum, &side.uses));
    sum
}

/// Returns the ingredients that are reserved for pizzas that are queued or being prepared.
pub(crate) fn sum_reserved(kitchen: &Kitchen) -> Amounts {
    let mut sum = sum_queued(kitchen);
    list_preparations(kitchen).for_each(|pizza| add_amounts(&mut sum, &pizza.uses));
    sum
}
