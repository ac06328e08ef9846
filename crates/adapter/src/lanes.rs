//! Tracks the contents of a device's gripper or slots. Each lane that may be occupied is recorded in a file, so that no pizza is forgotten
//! after a restart.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use brigade_protocol::{Fault, Hold, Id, Lane, Level};

/// Time that a sensor may need to detect a pizza after a task has put it into a lane. The kitchen allows the same.
const SETTLE_TIME: Duration = Duration::from_secs(3);

pub(super) struct Lanes {
    places: BTreeMap<Lane, Place>,
    pub(super) source: Source,
    /// Incremented whenever a pizza is handed over. Used to detect stale sensor readings. A reading is stale if it was requested before the
    /// latest handover.
    version: u64,
}

/// The source of information about which lanes are occupied. Later variants take precedence over earlier ones.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub(super) enum Source {
    Memory,
    Sensor,
    Simulation,
}

#[derive(Clone, PartialEq)]
pub(super) enum Content {
    Empty,
    Pizza(Id),
    /// An unidentified object. If a pending bake task is waiting for a pizza in this oven slot, the session assumes that the object is that
    /// pizza.
    Object,
    /// A transfer has failed, so a person must check the lane.
    Uncertain,
}

struct Place {
    content: Content,
    /// The pizza that a running task is about to put in this lane.
    expected: Option<Id>,
    /// The pizza that a task has put in this lane, and when. A late sensor first reports the lane as empty.
    arrived: Option<(Id, Instant)>,
    /// Time at which the pizza will fall off the end of the conveyor.
    falls_at: Option<Instant>,
    is_overdue: bool,
    file: PathBuf,
    has_file: bool,
}

impl Lanes {
    pub(super) fn read_files(dir: &Path, lanes: &[Lane]) -> Self {
        let create = |lane: &Lane| {
            let file = dir.join(format!("occupied-{lane}"));
            (
                *lane,
                Place {
                    content: Content::Empty,
                    expected: None,
                    arrived: None,
                    falls_at: None,
                    is_overdue: false,
                    file,
                    has_file: false,
                },
            )
        };
        let mut lanes = Self { places: lanes.iter().map(create).collect(), source: Source::Memory, version: 0 };
        lanes.follow_files();
        lanes
    }

    /// Updates the lanes to match any lane files that a person has created or deleted by hand.
    pub(super) fn follow_files(&mut self) {
        for place in self.places.values_mut().filter(|_| self.source == Source::Memory) {
            if place.file.try_exists().is_ok_and(|exists| exists != place.has_file) {
                place.has_file = !place.has_file;
                place.store_content(if place.has_file { Content::Object } else { Content::Empty });
            }
        }
    }

    pub(super) fn schedule_fall(&mut self, lane: Lane, at: Instant) {
        if let Some(place) = self.places.get_mut(&lane).filter(|_| self.source == Source::Memory) {
            place.falls_at = Some(at);
        }
    }

    pub(super) fn remove_fallen_pizzas(&mut self) {
        let fallen = self.places.values_mut().filter(|place| place.falls_at.is_some_and(|at| at <= Instant::now()));
        fallen.for_each(|place| place.store_content(Content::Empty));
    }

    /// Marks a slot as overdue. Called when a bake is still running although the pizza should already have been taken out. The session
    /// can't detect this case itself, because it checks the unloading window only after a bake has finished.
    pub(super) fn mark_overdue(&mut self, lane: Lane) {
        if let Some(place) = self.places.get_mut(&lane) {
            place.is_overdue = place.content != Content::Empty;
        }
    }

    pub(super) fn list_overdue(&self) -> Vec<Fault> {
        let describe = |(lane, _)| {
            let detail = format!("slot {lane} was not emptied in time");
            Fault { code: "OVERDUE".to_owned(), lvl: Level::Critical, task: None, detail }
        };
        self.places.iter().filter(|(_, place)| place.is_overdue).map(describe).collect()
    }

    pub(super) fn version(&self) -> u64 {
        self.version
    }

    pub(super) fn expect_pizza(&mut self, lane: Lane, pizza: Option<Id>) -> io::Result<()> {
        let Some(place) = self.places.get_mut(&lane) else { return Ok(()) };
        place.expected = pizza;
        place.update_file()
    }

    pub(super) fn set_content(&mut self, lane: Lane, content: Content) {
        self.version += 1;
        if let Some(place) = self.places.get_mut(&lane) {
            place.arrived =
                if let Content::Pizza(pizza) = &content { Some((pizza.clone(), Instant::now())) } else { None };
            place.store_content(content);
        }
    }

    pub(super) fn apply_reading(&mut self, source: Source, occupied: &[Lane]) {
        if source < self.source {
            return;
        }
        self.source = source;
        for (lane, place) in &mut self.places {
            if !occupied.contains(lane) {
                place.store_content(Content::Empty);
            } else if place.content == Content::Empty {
                let arrived =
                    place.arrived.clone().filter(|(_, at)| at.elapsed() < SETTLE_TIME).map(|(pizza, _)| pizza);
                place.store_content(place.expected.clone().or(arrived).map_or(Content::Object, Content::Pizza));
            }
        }
    }

    pub(super) fn list_holds(&self) -> Vec<Hold> {
        let describe = |(&lane, place): (&Lane, &Place)| match &place.content {
            Content::Empty => None,
            Content::Pizza(pizza) => Some(Hold { lane, pizza: Some(pizza.clone()) }),
            Content::Object => Some(Hold { lane, pizza: None }),
            // Report an ID that matches no pizza. Otherwise, the session could mistake the lane's contents for the expected pizza and start
            // a pending bake.
            Content::Uncertain => Some(Hold { lane, pizza: "uncertain".parse().ok() }),
        };
        self.places.iter().filter_map(describe).collect()
    }

    /// Returns the lanes that stay occupied until a person clears them.
    pub(super) fn list_blocked(&self) -> Vec<Lane> {
        let is_blocked = |place: &Place| {
            self.source == Source::Memory && matches!(place.content, Content::Object | Content::Uncertain)
        };
        self.places.iter().filter(|(_, place)| is_blocked(place)).map(|(lane, _)| *lane).collect()
    }
}

impl Place {
    fn store_content(&mut self, content: Content) {
        self.is_overdue &= content != Content::Empty;
        (self.content, self.falls_at) = (content, None);
        if let Err(error) = self.update_file() {
            tracing::warn!("The adapter can't update {}: {error}", self.file.display());
        }
    }

    fn update_file(&mut self) -> io::Result<()> {
        let needs_file = self.content != Content::Empty || self.expected.is_some();
        if needs_file && !self.has_file {
            File::create(&self.file)?;
        } else if !needs_file && self.has_file && self.file.exists() {
            fs::remove_file(&self.file)?;
        }
        self.has_file = needs_file;
        Ok(())
    }
}
