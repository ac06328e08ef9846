//! Tracks pizzas on shelves. An after-oven robot puts its pizza on a shelf if another pizza would burn in the time needed to finish this
//! one.
//!
//! Shelves are defined in the `shelves` setting. They have slots but no sensors, so the kitchen infers their contents from the robots'
//! reports. If a robot is lost or a pizza is discarded, a person is asked to clear the affected slot. The slot is not used until it has
//! been cleared.

use crate::Kitchen;
use crate::attempt::{Attempt, Outcome};
use crate::ids::PizzaId;
use crate::incident::Question;
use crate::pizza::{Custody, DiscardReason, Input, Pizza, Place};
use crate::report::Job;

impl Kitchen {
    /// Returns true if the place is on a shelf rather than on a device.
    pub(crate) fn is_on_shelf(&self, place: &Place) -> bool {
        self.settings().shelves.contains_key(&place.device)
    }

    /// Returns the shelf slots that are free.
    pub(crate) fn free_shelf_slots(&self) -> Vec<Place> {
        let slots = self
            .settings()
            .shelves
            .iter()
            .flat_map(|(shelf, slots)| (0..*slots).map(|lane| Place { device: shelf.clone(), lane }));
        slots.filter(|slot| self.shelf_slot_is_free(slot)).collect()
    }

    fn shelf_slot_is_free(&self, slot: &Place) -> bool {
        let asked = |q: &Question| matches!(q, Question::ClearLane { place } if place == slot);
        !self.active_pizzas().any(|p| p.place() == Some(slot))
            && !self.attempts.values().any(|a| a.touches[1..].contains(slot))
            && !self.incidents.open().any(|i| asked(&i.question))
    }

    pub(super) fn after_shelve(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let (id, shelf) = (attempt.id.task.pizza, attempt.touches[1].clone());
        match outcome {
            Outcome::Succeeded(_) => {
                if self.apply_pizza_input(id, Input::Shelved) {
                    self.pizzas.set_custody(id, Custody::On(shelf));
                }
            }
            // The robot still holds the pizza. It will finish the pizza, or try again to put it on a shelf.
            Outcome::NotStarted(_) => {}
            Outcome::Failed(_) | Outcome::Vanished(_) => {
                self.discard(id, DiscardReason::Dropped, true);
                self.ask_to_clear(shelf);
            }
        }
    }

    pub(super) fn after_fetch(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let (id, gripper) = (attempt.id.task.pizza, attempt.lane().clone());
        match outcome {
            Outcome::Succeeded(_) => {
                if self.apply_pizza_input(id, Input::Fetched) {
                    self.pizzas.set_custody(id, Custody::On(gripper));
                }
            }
            Outcome::NotStarted(_) => {}
            // The pizza could be on the shelf, in the gripper or on the floor. `discard` asks a person to clear the shelf.
            Outcome::Failed(_) | Outcome::Vanished(_) => self.discard(id, DiscardReason::Dropped, true),
        }
    }

    /// Handles a pizza that was discarded while a robot was putting it on a shelf. The pizza may have reached the shelf anyway, so a person
    /// is asked to clear the slot.
    pub(super) fn ask_about_discarded_on_shelf(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let was_put_down = matches!(outcome, Outcome::Succeeded(_) | Outcome::Failed(_) | Outcome::Vanished(_));
        if attempt.id.task.job == Job::Shelve && was_put_down && !self.pizzas.contains(&attempt.id.task.pizza) {
            self.raise_once(Question::ClearLane { place: attempt.touches[1].clone() });
        }
    }

    /// Asks an operator to remove a discarded pizza from its shelf, because robots do not clear shelves. However, a robot that is already
    /// fetching the pizza may get to it first.
    pub(crate) fn ask_about_shelf_of(&mut self, pizza: &Pizza) {
        if let Some(place) = pizza.place().filter(|p| self.is_on_shelf(p)).cloned() {
            self.raise_once(Question::ClearLane { place });
        }
    }

    /// Returns the shelved pizzas that are not being fetched, oldest first.
    pub(crate) fn shelved(&self) -> Vec<PizzaId> {
        let mut shelved: Vec<&Pizza> = self.active_pizzas().filter(|p| p.state == crate::PizzaState::Shelved).collect();
        shelved.retain(|p| self.attempts.latest(p.id, Job::Fetch).is_none());
        shelved.sort_by_key(|p| (p.since, p.id));
        shelved.into_iter().map(|p| p.id).collect()
    }
}
