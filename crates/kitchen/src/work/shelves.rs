//! Tracks pizzas on shelves. An after-oven robot puts its pizza on a shelf if another pizza would burn in the time needed to finish this
//! one.
//!
//! Shelves are defined in the `shelves` setting. They have slots but no sensors, so the kitchen infers their contents from the robots'
//! reports. If a robot is lost or a pizza is discarded, a person is asked to clear the affected slot. The slot is not used until it has
//! been cleared.

use super::attempt::{Attempt, Outcome};
use super::stopped::homing::postpone_clearing;
use crate::ids::PizzaId;
use crate::orders::pizza::{Custody, DiscardReason, Input, Pizza, Place};
use crate::people::incident::Question;
use crate::report::Job;
use crate::schedule::access;
use crate::{Kitchen, orders, people};

/// Returns true if the place is on a shelf rather than on a device.
pub(crate) fn is_on_shelf(kitchen: &Kitchen, place: &Place) -> bool {
    kitchen.settings().shelves.contains_key(&place.device)
}

/// Returns the shelf slots that are free.
pub(crate) fn free_shelf_slots(kitchen: &Kitchen) -> Vec<Place> {
    list_shelf_slots(kitchen).filter(|slot| is_shelf_slot_free(kitchen, slot)).collect()
}

pub(crate) fn list_shelf_slots(kitchen: &Kitchen) -> impl Iterator<Item = Place> {
    kitchen
        .settings()
        .shelves
        .iter()
        .flat_map(|(shelf, slots)| (0..*slots).map(|lane| Place { device: shelf.clone(), lane }))
}

pub(crate) fn is_shelf_slot_free(kitchen: &Kitchen, slot: &Place) -> bool {
    !kitchen.pizzas.list_active().any(|p| p.place() == Some(slot))
        && !kitchen.attempts.values().any(|a| a.touches[1..].contains(slot))
        && !is_shelf_slot_blocked(kitchen, slot)
        && !access::is_taken(kitchen, slot)
}

/// Returns true if a person has been asked to clear the slot, or to get a robot out of it.
pub(crate) fn is_shelf_slot_blocked(kitchen: &Kitchen, slot: &Place) -> bool {
    kitchen.incidents.open().any(|i| matches!(&i.question, Question::ClearLane { place } if place == slot))
        || access::stays_taken(kitchen, slot)
}

pub(super) fn after_shelve(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let (id, shelf) = (attempt.id.task.pizza, attempt.touches[1].clone());
    match outcome {
        Outcome::Succeeded(_) => {
            if orders::apply_pizza_input(kitchen, id, Input::Shelved) {
                kitchen.pizzas.set_custody(id, Custody::On(shelf));
            }
        }
        // The robot still holds the pizza. It will finish the pizza, or try again to put it on a shelf.
        Outcome::NotStarted(_) => {}
        Outcome::Failed(_) | Outcome::Vanished(_) => {
            orders::discard(kitchen, id, DiscardReason::Dropped, true);
            if !postpone_clearing(kitchen, &shelf) {
                people::ask_to_clear(kitchen, shelf);
            }
        }
    }
}

pub(super) fn after_fetch(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let (id, gripper) = (attempt.id.task.pizza, attempt.lane().clone());
    match outcome {
        Outcome::Succeeded(_) => {
            if orders::apply_pizza_input(kitchen, id, Input::Fetched) {
                kitchen.pizzas.set_custody(id, Custody::On(gripper));
            }
        }
        Outcome::NotStarted(_) => {}
        // The pizza could be on the shelf, in the gripper or on the floor. `discard` asks a person to clear the shelf.
        Outcome::Failed(_) | Outcome::Vanished(_) => orders::discard(kitchen, id, DiscardReason::Dropped, true),
    }
}

/// Handles a pizza that was discarded while a robot was putting it on a shelf, or fetching it. If the pizza may be on the shelf now, a
/// person is asked to clear the slot.
pub(super) fn ask_about_discarded_on_shelf(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let was_put_down = matches!(outcome, Outcome::Succeeded(_) | Outcome::Failed(_) | Outcome::Vanished(_));
    let was_left = attempt.id.task.job == Job::Fetch && !matches!(outcome, Outcome::Succeeded(_));
    if (was_left || (attempt.id.task.job == Job::Shelve && was_put_down))
        && !kitchen.pizzas.contains(&attempt.id.task.pizza)
        && !postpone_clearing(kitchen, &attempt.touches[1])
    {
        people::raise_once(kitchen, Question::ClearLane { place: attempt.touches[1].clone() });
    }
}

/// Asks an operator to remove a discarded pizza from its shelf, because robots do not clear shelves. However, a robot that is already
/// fetching the pizza may get to it first, so the question waits for that robot.
pub(crate) fn ask_about_shelf_of(kitchen: &mut Kitchen, pizza: &Pizza) {
    let is_fetched = kitchen.attempts.latest(pizza.id, Job::Fetch).is_some();
    if let Some(place) = pizza.place().filter(|p| is_on_shelf(kitchen, p) && !is_fetched).cloned()
        && !postpone_clearing(kitchen, &place)
    {
        people::raise_once(kitchen, Question::ClearLane { place });
    }
}

/// Returns the shelved pizzas that are not being fetched, oldest first.
pub(crate) fn shelved(kitchen: &Kitchen) -> Vec<PizzaId> {
    let mut shelved: Vec<&Pizza> =
        kitchen.pizzas.list_active().filter(|p| p.state == crate::PizzaState::Shelved).collect();
    shelved.retain(|p| kitchen.attempts.latest(p.id, Job::Fetch).is_none());
    shelved.sort_by_key(|p| (p.since, p.id));
    shelved.into_iter().map(|p| p.id).collect()
}
