//! Invariant 1: a pizza is in at most one place, and a slot holds at most one pizza.

use std::collections::BTreeMap;

use super::Violation;
use crate::{DeviceFact, Fact, Fault, History};

/// A device's gripper (which has no slot number) or an oven slot.
type Place = (String, Option<u8>);

#[derive(Default)]
struct World {
    /// Location of each pizza, with the line number of the history record that reported this location.
    places: BTreeMap<String, (Place, usize)>,
}

/// Tracks every pizza through grippers and slots.
pub(super) fn one_custodian(history: &History) -> Result<(), Violation> {
    let mut world = World::default();
    for numbered in history.all() {
        match &numbered.fact {
            Fact::Device(fact) => world.check_fact(numbered.line, fact)?,
            Fact::Fault(fact) if fact.fault == Fault::PowerCut => world = World::default(),
            Fact::Fault(_) | Fact::Client(_) | Fact::Replica(_) | Fact::Broker(_) | Fact::Backend(_) => {}
        }
    }
    Ok(())
}

impl World {
    fn check_fact(&mut self, line: usize, fact: &DeviceFact) -> Result<(), Violation> {
        let Some(pizza) = &fact.pizza else { return Ok(()) };
        let gripper = (fact.device.clone(), None);
        let slot = fact.oven.clone().map(|oven| (oven, fact.slot));
        match (fact.event.as_str(), slot) {
            ("started", _) if fact.op.as_deref() == Some("prep") => self.add_pizza(line, pizza, gripper),
            ("placed", Some(slot)) => self.move_pizza(line, pizza, &gripper, slot),
            // The record of a preparation does not name the station's lane.
            ("picked", Some((station, _))) if fact.task.as_ref().is_some_and(|task| task.ends_with("-pick")) => {
                self.move_pizza(line, pizza, &(station, None), gripper)
            }
            ("picked", Some(slot)) => self.move_pizza(line, pizza, &slot, gripper),
            ("shelved", Some(slot)) => self.move_pizza(line, pizza, &gripper, slot),
            ("packed" | "discarded" | "cleared" | "dropped", _) => {
                self.places.remove(pizza);
                Ok(())
            }
            // The simulator blocked the move. A real robot would have put one pizza on top of another.
            ("failed", _) if fact.code.as_deref() == Some("BLOCKED") => {
                let why = format!("{} was told to put pizza {pizza} into an occupied place", fact.device);
                Err(Violation::new(why, [line]))
            }
            _ => Ok(()),
        }
    }

    fn add_pizza(&mut self, line: usize, pizza: &str, at: Place) -> Result<(), Violation> {
        match self.places.insert(pizza.to_owned(), (at, line)) {
            Some((before, since)) => {
                let why = format!("pizza {pizza} was started again while it was in {}", name(&before));
                Err(Violation::new(why, [since, line]))
            }
            None => Ok(()),
        }
    }

    fn move_pizza(&mut self, line: usize, pizza: &str, from: &Place, to: Place) -> Result<(), Violation> {
        let there = self.places.iter().find(|(other, (place, _))| *place == to && *other != pizza);
        if let Some((other, (_, since))) = there.filter(|_| to.1.is_some()) {
            let why = format!("pizza {pizza} was put into {}, which held {other}", name(&to));
            return Err(Violation::new(why, [*since, line]));
        }
        let before = self.places.insert(pizza.to_owned(), (to, line));
        match before.filter(|(before, _)| before != from) {
            Some((before, since)) => {
                let why = format!("pizza {pizza} was taken from {}, but it was in {}", name(from), name(&before));
                Err(Violation::new(why, [since, line]))
            }
            None => Ok(()),
        }
    }
}

fn name((device, slot): &Place) -> String {
    slot.map_or_else(|| device.clone(), |slot| format!("{device} slot {slot}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{did, fault, history, in_slot};

    fn made(t_ms: u64, pizza: &str) -> Fact {
        Fact::Device(DeviceFact { op: Some("prep".to_owned()), ..did(t_ms, "robot1", "started", pizza) })
    }

    fn placed(t_ms: u64, pizza: &str) -> Fact {
        in_slot(did(t_ms, "robot1", "placed", pizza), "oven1", 0)
    }

    fn picked(t_ms: u64, pizza: &str) -> Fact {
        in_slot(did(t_ms, "robot3", "picked", pizza), "oven1", 0)
    }

    #[test]
    fn pizza_passed_between_devices_is_allowed() {
        let packed = Fact::Device(did(4, "robot3", "packed", "1.0.0"));
        let two =
            [made(1, "1.0.0"), placed(2, "1.0.0"), picked(3, "1.0.0"), packed, made(5, "1.1.0"), placed(6, "1.1.0")];
        assert_eq!(one_custodian(&history(two)), Ok(()));
    }

    #[test]
    fn second_pizza_in_slot_is_detected() {
        let found = one_custodian(&history([placed(1, "1.0.0"), placed(2, "1.1.0")])).unwrap_err();
        assert_eq!(found.lines, vec![1, 2], "{}", found.why);
        let blocked = DeviceFact { code: Some("BLOCKED".to_owned()), ..did(1, "robot1", "failed", "1.1.0") };
        assert!(one_custodian(&history([Fact::Device(blocked)])).is_err());
    }

    #[test]
    fn pizza_in_two_places_is_detected() {
        assert!(one_custodian(&history([made(1, "1.0.0"), made(2, "1.0.0")])).is_err());
        assert!(one_custodian(&history([made(1, "1.0.0"), picked(2, "1.0.0")])).is_err());
    }

    #[test]
    fn power_cut_resets_pizza_locations() {
        let cut = [placed(1, "1.0.0"), fault(2, Fault::PowerCut), placed(3, "1.1.0")];
        assert_eq!(one_custodian(&history(cut)), Ok(()));
    }
}
