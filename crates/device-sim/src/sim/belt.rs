//! Simulates the physics of a conveyor belt. Used by `World`. Distances are expressed as travel times, in milliseconds.
//!
//! A running belt keeps moving while the oven is on hold or disconnected. If the belt stops, a pizza that is left in the baking chamber
//! burns.

use std::collections::BTreeMap;

use brigade_protocol::{Conveyor, Lane, Layout, Millis};

#[derive(Debug)]
pub(super) struct Belt {
    conveyor: Conveyor,
    pub layout: Layout,
    pub is_running: bool,
    moved_at: Millis,
    riders: BTreeMap<Lane, Rider>,
}

#[derive(Debug, Default)]
struct Rider {
    /// Distance from the start of the belt.
    position: Millis,
    /// Time that the pizza has spent in the baking chamber while the belt was stopped.
    stood_ms: Millis,
}

impl Belt {
    /// Creates an empty, stopped belt.
    pub(crate) fn new(conveyor: Conveyor, layout: Layout) -> Self {
        Self { conveyor, layout, is_running: false, moved_at: 0, riders: BTreeMap::new() }
    }

    /// Places a pizza at the start of the belt. Returns false if the previous pizza is still in the way.
    pub(crate) fn enter(&mut self, lane: Lane) -> bool {
        let has_room = self.list_row(lane).all(|(_, rider)| rider.position >= self.conveyor.spacing_ms);
        if has_room {
            self.riders.insert(lane, Rider::default());
        }
        has_room
    }

    pub(crate) fn remove(&mut self, lane: Lane) {
        self.riders.remove(&lane);
    }

    /// Returns the lane of the pizza that a robot can pick up at the end of the row of lane `named`, if any.
    pub(crate) fn find_at_exit(&self, named: Lane) -> Option<Lane> {
        self.list_row(named).map(|(lane, _)| *lane).find(|lane| self.distance_to_exit(*lane) == Some(0))
    }

    fn list_row(&self, lane: Lane) -> impl Iterator<Item = (&Lane, &Rider)> {
        self.riders.iter().filter(move |(other, _)| self.layout.find_row(**other) == self.layout.find_row(lane))
    }

    pub(crate) fn distance_to_exit(&self, lane: Lane) -> Option<Millis> {
        Some(self.conveyor.travel_ms.saturating_sub(self.riders.get(&lane)?.position))
    }

    /// Advances to `now`. Returns the lanes whose pizzas have fallen off.
    pub(crate) fn advance(&mut self, now: Millis) -> Vec<Lane> {
        let passed_ms = now.saturating_sub(self.moved_at);
        self.moved_at += passed_ms;
        for rider in self.riders.values_mut() {
            if self.is_running {
                rider.position += passed_ms;
            } else if rider.position < self.conveyor.travel_ms {
                rider.stood_ms += passed_ms;
            }
        }
        let end = self.conveyor.travel_ms + self.conveyor.exit_ms;
        let fallen = self.riders.iter().filter(|(_, rider)| rider.position >= end).map(|(lane, _)| *lane).collect();
        self.riders.retain(|_, rider| rider.position < end);
        fallen
    }

    /// Returns the lanes whose pizzas have been stationary in the chamber for more than a third of their baking time.
    pub(crate) fn find_burnt(&self) -> impl Iterator<Item = Lane> {
        self.riders.iter().filter(|(_, rider)| rider.stood_ms > self.conveyor.travel_ms / 3).map(|(lane, _)| *lane)
    }
}
