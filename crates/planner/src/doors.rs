//! Plans the use of the ovens that admit one arm at a time. A pizza needs such a door twice: for its load and for its unload.

use crate::capacity::Capacity;
use crate::exits::expect_services;
use crate::{Line, Ms};

/// The door that all slots of an oven share.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Door {
    pub oven: usize,
    /// Time at which the arm that is inside will have left. The value is 0 only if an arm can enter now.
    pub free_at: Ms,
}

impl Line {
    /// Gives an oven one door, which is taken until `free_at`. The oven's slots must have been added.
    pub fn add_door(&mut self, oven: usize, free_at: Ms) {
        self.doors.push(Door { oven, free_at });
        self.occupy_door(self.doors.len() - 1, free_at);
    }

    #[inline]
    pub(crate) fn find_door(&self, slot: usize) -> Option<usize> {
        self.doors.iter().position(|door| door.oven == self.slots[slot].oven)
    }

    pub(crate) fn occupy_door(&mut self, door: usize, until: Ms) {
        let door = &mut self.doors[door];
        door.free_at = until;
        for slot in self.slots.iter_mut().filter(|slot| slot.oven == door.oven) {
            slot.free_at = slot.free_at.max(until);
        }
    }
}

/// A load or an unload.
#[derive(Clone, Copy)]
pub(crate) struct Visit {
    pub at: Ms,
    pub ms: Ms,
}

/// The periods in which each door is in use.
#[derive(Clone)]
pub(crate) struct DoorBookings(Vec<Capacity>);

impl DoorBookings {
    /// Books the unloads of the pizzas that are in the ovens.
    pub(crate) fn new(line: &Line) -> Self {
        let mut doors = vec![Capacity::default(); line.doors.len()];
        if !doors.is_empty() {
            for (stay, service) in line.stays.iter().zip(expect_services(line, None)) {
                if let Some(door) = stay.slot.and_then(|slot| line.find_door(slot)) {
                    doors[door].reserve(service.from, service.unloaded_at);
                }
            }
        }
        Self(doors)
    }

    pub(crate) fn reset(&mut self, to: &Self) {
        self.0.iter_mut().zip(&to.0).for_each(|(own, other)| own.reset(other));
    }

    /// Returns the time by which a pizza's visits must at least be postponed. It is 0 only if the door is free for both.
    pub(crate) fn find_wait(&self, door: usize, visits: [Visit; 2]) -> Ms {
        let [load, unload] = visits.map(|visit| self.0[door].find_gap(1, visit.at, visit.ms) - visit.at);
        load.max(unload)
    }

    pub(crate) fn reserve(&mut self, door: usize, visits: [Visit; 2]) {
        for visit in visits {
            self.0[door].reserve(visit.at, visit.at + visit.ms);
        }
    }
}
