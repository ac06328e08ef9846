//! Asks staff to refill ingredients, and hands back any backend orders that can't be made.
//!
//! A refill incident closes automatically once the ingredient is refilled. If a person closes the incident before then, it is raised again
//! only when its urgency changes.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::demand::amount_of;
use super::stock;
use crate::dish::{Amounts, RESERVE_AHEAD_MS};
use crate::ids::IngredientId;
use crate::message::{Ending, OrderReason};
use crate::schedule::LOOK_AHEAD;
use crate::state::table::{Table, owns_rows};
use crate::{DeviceId, Kitchen, Millis, OrderId, OrderStatus, Question, orders, people, schedule};

/// Default warning level, in portions. A robot uses this many portions in about five minutes.
const LOW_PORTIONS: u64 = 5;

/// A request to refill an ingredient.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Refill {
    pub ingredient: IngredientId,
    /// Device whose hopper must be refilled. None if the request is for the kitchen's overall stock.
    pub device: Option<DeviceId>,
    pub urgency: Urgency,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Urgency {
    /// The amount is below the warning level.
    Low,
    /// There is not enough for another pizza.
    Out,
    /// There is not enough for the accepted orders.
    Short,
}

/// A refill request that has already been raised.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Warning {
    incident: u64,
    since: Millis,
}

/// The refill requests that have been raised.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Refills {
    rows: Table<Refill, Warning>,
}

owns_rows!(Refills, Refill, Warning);

impl Refills {
    /// Removes all requests. Used when restoring from a backup.
    pub(crate) fn clear(&mut self) {
        self.rows.clear();
    }
}

impl Refill {
    pub(crate) fn describe(&self) -> String {
        let id = &self.ingredient;
        let problem = match (&self.device, self.urgency) {
            (Some(device), Urgency::Low) => format!("{device} is running out of {id}"),
            (Some(device), Urgency::Out | Urgency::Short) => format!("{device} has run out of {id}"),
            (None, Urgency::Low) => format!("The kitchen is running out of {id}"),
            (None, Urgency::Out) => format!("The kitchen has no {id} left for new orders"),
            (None, Urgency::Short) => format!("The kitchen lacks {id} for accepted orders"),
        };
        let remedy = if self.device.is_some() { "Refill its hopper" } else { "Refill it, or enter a delivery" };
        format!("{problem}. {remedy}. To dismiss this message, choose `resolved`")
    }
}

pub(crate) fn review_stock(kitchen: &mut Kitchen) {
    if kitchen.refills.is_empty() && kitchen.stock.is_empty() && kitchen.devices.values().all(|d| d.hoppers.is_empty())
    {
        return;
    }
    return_unsupplied_orders(kitchen);
    let due = list_due_refills(kitchen);
    for refill in kitchen.refills.keys().filter(|refill| !due.contains(refill)).cloned().collect::<Vec<_>>() {
        let warning = kitchen.refills.rows.remove(&refill).expect("it was listed above");
        people::close_incident(kitchen, warning.incident, Ending::LevelChanged);
    }
    for refill in due {
        if !kitchen.refills.contains(&refill) {
            let incident = people::raise_incident(kitchen, Question::Refill(refill.clone()), None);
            kitchen.refills.rows.insert(refill, Warning { incident, since: kitchen.now() });
        }
    }
    if let Some(at) = list_shortages(kitchen).map(|(_, at)| at).filter(|at| *at > kitchen.now()).min() {
        schedule::replan_in(kitchen, at - kitchen.now());
    }
}

/// Returns the ingredients that have a stock count or a hopper.
pub(super) fn list_tracked(kitchen: &Kitchen) -> BTreeSet<&IngredientId> {
    kitchen.stock.keys().chain(stock::list_prep_devices(kitchen).flat_map(|device| device.hoppers.keys())).collect()
}

/// Returns the unreserved amount of each ingredient that has a stock count or a hopper.
pub(crate) fn list_free_stock(kitchen: &Kitchen) -> Amounts {
    let reserved = stock::sum_reserved(kitchen);
    let find_free = |id| stock::find_level(kitchen, id).unwrap_or(0).saturating_sub(amount_of(&reserved, id));
    list_tracked(kitchen).into_iter().map(|id| (id.clone(), find_free(id))).collect()
}

/// Returns an ingredient's portion size: the largest amount used by any recipe or option on the menu.
pub(super) fn find_portion(kitchen: &Kitchen, id: &IngredientId) -> u64 {
    amount_of(kitchen.recipes.portions(), id)
}

pub(super) fn find_low_level(kitchen: &Kitchen, id: &IngredientId, portion: u64) -> u64 {
    kitchen.stock.get(id).and_then(|stock| stock.low).unwrap_or(LOW_PORTIONS * portion)
}

fn list_due_refills(kitchen: &Kitchen) -> Vec<Refill> {
    let (tracked, mut due) = (list_tracked(kitchen), Vec::new());
    if tracked.is_empty() {
        return due;
    }
    let (queued, reserved) = (stock::sum_queued(kitchen), stock::sum_reserved(kitchen));
    for id in tracked {
        let (level, portion) = (stock::find_level(kitchen, id).unwrap_or(0), find_portion(kitchen, id));
        // Compare the level only with the amount that queued pizzas need. Pizzas that are being prepared are left out, because their
        // ingredients may already have been deducted from the hopper levels.
        if level < amount_of(&queued, id) || stock::is_split_across_hoppers(kitchen, id) {
            due.push(Refill { ingredient: id.clone(), device: None, urgency: Urgency::Short });
        } else {
            let free = level.saturating_sub(amount_of(&reserved, id));
            due.extend(judge_level(kitchen, id, None, free, portion, find_low_level(kitchen, id, portion)));
        }
        for (device, level) in
            stock::list_hoppers(kitchen, id).filter(|(device, _)| device.standing == crate::Standing::Adopted)
        {
            let next = kitchen.pizzas.demand().list().take(LOOK_AHEAD).map(|(.., uses)| amount_of(uses, id));
            due.extend(judge_level(
                kitchen,
                id,
                Some(&device.id),
                level,
                next.fold(portion, u64::max),
                LOW_PORTIONS * portion,
            ));
        }
    }
    due
}

/// Returns a refill request if the level is too low. A warning clears only once the level is half a portion above the threshold, so
/// that sensor noise can't make the warning flap.
fn judge_level(
    kitchen: &Kitchen,
    id: &IngredientId,
    device: Option<&DeviceId>,
    level: u64,
    portion: u64,
    low: u64,
) -> Option<Refill> {
    [(Urgency::Out, portion), (Urgency::Low, low)].into_iter().find_map(|(urgency, limit)| {
        let refill = Refill { ingredient: id.clone(), device: device.cloned(), urgency };
        let margin = if kitchen.refills.contains(&refill) { portion / 2 } else { 0 };
        (level < limit + margin).then_some(refill)
    })
}

/// Returns each ingredient whose stock does not cover the accepted orders. Each is paired with the time at which the kitchen will start
/// returning the affected orders to the backend.
pub(super) fn list_shortages(kitchen: &Kitchen) -> impl Iterator<Item = (&IngredientId, Millis)> {
    let shortages = kitchen.refills.iter().filter(|(refill, _)| refill.urgency == Urgency::Short);
    shortages.map(|(refill, warning)| (&refill.ingredient, warning.since + kitchen.settings().return_after_ms))
}

fn return_unsupplied_orders(kitchen: &mut Kitchen) {
    let lasting: Vec<_> =
        list_shortages(kitchen).filter(|(_, at)| *at <= kitchen.now()).map(|(id, _)| id.clone()).collect();
    for id in lasting {
        while let Some(order) = find_order_to_return(kitchen, &id) {
            orders::abandon_order(
                kitchen,
                &order,
                OrderStatus::Returned,
                OrderReason::SoldOut { ingredient: id.clone() },
            );
        }
    }
}

/// Chooses an order to hand back when this ingredient is in short supply: the least urgent unstarted backend order that needs it.
fn find_order_to_return(kitchen: &Kitchen, id: &IngredientId) -> Option<OrderId> {
    let is_short = stock::find_level(kitchen, id)? < amount_of(&stock::sum_queued(kitchen), id);
    let pizzas = kitchen.pizzas.demand().list().rev();
    let pizzas = pizzas.filter(|(at, _, uses)| *at <= kitchen.now() + RESERVE_AHEAD_MS && uses.contains_key(id));
    let pizzas = pizzas.filter(|(.., uses)| is_short || stock::lacks_portion(kitchen, id, amount_of(uses, id)));
    let mut orders = pizzas.filter_map(|(_, pizza, _)| kitchen.orders.get(&kitchen.pizzas.get(&pizza)?.order));
    orders.find(|order| order.is_returnable()).map(|order| order.id.clone())
}
