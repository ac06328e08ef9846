//! The adapter's defaults and its memory of one machine, without its drivers and its clock. The simulation calls this module, so that its
//! devices know neither more nor less than a real one does, also after a restart.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use super::declarations::Declarations;
use super::facts::build_facts;
use super::handover::Handover;
use super::message::{Failure, Message};
use super::panel::Panel;
use super::world::World;
use super::{Error, Machine};
use brigade_device::{End, Status};
use brigade_line_file::{DeviceLine, Line};
use brigade_protocol::{Attempt, DeviceId, Facts, Lane, TaskStart};

/// A running adapter's knowledge of its machine.
#[non_exhaustive]
pub struct Logbook {
    panel: Arc<Panel>,
    tasks: BTreeMap<Attempt, Handover>,
}

impl Logbook {
    /// Returns the facts that the adapter announces for a device whose owner has set no times.
    pub fn describe_device(line: &Line, device: &DeviceLine, has_home: bool) -> Result<Facts, Error> {
        Declarations::with_home(has_home).declare(&device.id, build_facts(line, device, &Machine::default())?)
    }

    /// Starts with the files that an earlier adapter has left in `dir`. A robot is in STARTUP until `confirm_stop`.
    pub fn open(id: DeviceId, facts: Facts, dir: PathBuf) -> Self {
        let panel = Panel::new(id, facts, Declarations::default(), dir);
        panel.confirm_status();
        Self { panel: Arc::new(panel), tasks: BTreeMap::new() }
    }

    pub fn confirm_stop(&self) {
        self.panel.needs_stop.send_replace(false);
    }

    /// Applies a status of the machine. A reading is None if the machine lacks that sensor.
    pub fn apply_readings(&self, occupied: Option<Vec<Lane>>, clear: Option<bool>) {
        let applied = self.panel.apply_status(&Message { occupied, clear, ..Message::default() });
        applied.expect("a simulated machine reports only its own lanes");
    }

    pub fn begin_task(&mut self, task: &TaskStart) -> io::Result<()> {
        let handover = Handover::new(task.clone(), self.panel.clone(), &[], World::detach(&self.panel));
        self.panel.note_start(task);
        handover.mark_destination()?;
        self.tasks.insert(task.attempt.clone(), handover);
        Ok(())
    }

    pub fn end_task(&mut self, attempt: &Attempt, end: &End) {
        let Some(handover) = self.tasks.remove(attempt) else { return };
        match end {
            End::Finished { .. } => handover.record_success(),
            End::Failed { .. } | End::Cancelled => handover.record_failure(&Failure::new("FAILED", "")),
        }
        handover.release_destination();
    }

    pub fn confirm_empty(&self, lane: Lane) {
        self.panel.confirm_empty(lane);
    }

    pub fn read_status(&self) -> Status {
        self.panel.read_status()
    }
}
