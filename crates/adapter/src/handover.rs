//! Tracks where a pizza is during a robot's task. From this, the adapter infers whether the robot's gripper is occupied, and whether an
//! oven slot without a sensor is occupied. A lane that may contain a pizza must never be treated as empty.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::lanes::{Content, Source};
use super::message::Failure;
use super::panel::Panel;
use super::world::World;
use brigade_line_file::ForeignAction;
use brigade_protocol::{Action, Lane, TaskStart};

/// The effect of one task on the location of its pizza.
pub(super) struct Handover {
    pub(super) task: TaskStart,
    pub(super) action: Action,
    device: Arc<Panel>,
    /// The oven slot that the task uses. Set only if the oven's contents are inferred from this robot's tasks.
    slot: Option<(Arc<Panel>, Lane)>,
    world: World,
    is_complete: AtomicBool,
}

impl Handover {
    pub(super) fn new(task: TaskStart, device: Arc<Panel>, ovens: &[Arc<Panel>], world: World) -> Self {
        // `home` moves no pizza, like a discard whose pizza is already gone.
        let is_home = task.act.is_home();
        let action = task.act.known().or(is_home.then_some(Action::Discard)).expect("the session accepts no others");
        let oven = ovens.iter().find(|oven| Some(&oven.id) == task.params.oven.as_ref());
        let slot = oven.filter(|oven| oven.lanes.lock().source == Source::Memory).cloned().zip(task.params.slot);
        Self { task, action, device, slot, world, is_complete: AtomicBool::new(is_home) }
    }

    /// Durably records that the destination may be occupied. The machine must not move until this has succeeded.
    pub(super) async fn reserve_destination(&self) -> io::Result<()> {
        let Some(dir) = self.mark_destination()? else { return Ok(()) };
        tokio::task::spawn_blocking(move || brigade_host::files::sync_directory(&dir)).await?
    }

    /// Returns the directory in which a file has been created, if any.
    pub(super) fn mark_destination(&self) -> io::Result<Option<PathBuf>> {
        if self.task.act.is_home() {
            return Ok(None);
        }
        self.world.report_action(ForeignAction::Started, &self.task);
        let Some((panel, lane)) = self.find_destination() else { return Ok(None) };
        panel.lanes.lock().expect_pizza(lane, Some(self.task.pizza.clone()))?;
        if self.action == Action::Prep {
            self.set_gripper(self.name_pizza());
        }
        Ok(Some(panel.dir.clone()))
    }

    pub(super) fn release_destination(&self) {
        if let Some((panel, lane)) = self.find_destination() {
            // It is safe to ignore an error, because a leftover file only marks the lane as possibly occupied.
            let _ = panel.lanes.lock().expect_pizza(lane, None);
            panel.preparing.lock().retain(|hold| hold.lane != lane);
        }
    }

    fn empties_oven(&self) -> bool {
        self.action == Action::Discard && self.task.params.oven.is_some() && !self.task.act.is_home()
    }

    fn find_destination(&self) -> Option<(&Panel, Lane)> {
        match self.action {
            Action::Prep | Action::Unload => Some((&self.device, self.task.lane)),
            // On its way from an oven to the bin, the pizza is in the gripper.
            Action::Discard if self.empties_oven() => Some((&self.device, self.task.lane)),
            Action::Load => self.slot.as_ref().map(|(oven, lane)| (&**oven, *lane)),
            Action::Bake | Action::Finish | Action::Shelve | Action::Discard | Action::Inspect => None,
        }
    }

    pub(super) fn record_success(&self) {
        self.record_move();
        self.device.position.note_success();
    }

    /// Records that the pizza has reached its destination. Further calls have no effect.
    pub(super) fn record_move(&self) {
        if self.is_complete.swap(true, Ordering::Relaxed) {
            return;
        }
        let (gripper, slot, deed) = match self.action {
            Action::Prep => (Some(self.name_pizza()), None, ForeignAction::Finished),
            Action::Load => (Some(Content::Empty), Some(self.name_pizza()), ForeignAction::Placed),
            Action::Unload => (Some(self.name_pizza()), Some(Content::Empty), ForeignAction::Picked),
            Action::Finish => (Some(Content::Empty), None, ForeignAction::Packed),
            Action::Shelve => (Some(Content::Empty), None, ForeignAction::Placed),
            Action::Discard if self.empties_oven() => (None, Some(Content::Empty), ForeignAction::Discarded),
            Action::Discard => (Some(Content::Empty), None, ForeignAction::Discarded),
            Action::Bake | Action::Inspect => (None, None, ForeignAction::Finished),
        };
        slot.into_iter().for_each(|content| self.set_slot(content));
        gripper.into_iter().for_each(|content| self.set_gripper(content));
        self.world.report_action(deed, &self.task);
    }

    pub(super) fn record_failure(&self, failure: &Failure) {
        if !self.is_complete.load(Ordering::Relaxed) {
            self.record_interrupted_move(failure.holds);
        }
        let is_empty = self.device.lanes.lock().list_holds().iter().all(|hold| hold.lane != self.task.lane);
        match failure.holds.filter(|_| self.device.is_robot()) {
            Some(true) if is_empty => self.set_gripper(Content::Object),
            Some(false) => {
                self.set_gripper(Content::Empty);
                self.world.empty_gripper(self.task.lane);
            }
            Some(true) | None => {}
        }
    }

    fn record_interrupted_move(&self, holds: Option<bool>) {
        let is_transfer = matches!(self.action, Action::Load | Action::Unload);
        if is_transfer && holds != Some(true) {
            self.set_slot(Content::Uncertain);
        }
        if self.action == Action::Unload && holds == Some(true) {
            self.record_move();
        }
        // If the oven has a sensor, the sensor shows whether the pizza arrived during a load. From that, the kitchen can tell whether the
        // pizza is still in the gripper.
        let is_checked = self.action == Action::Load && self.slot.is_none();
        let has_sensor = self.device.lanes.lock().source != Source::Memory;
        if (is_transfer || self.empties_oven()) && holds.is_none() && !is_checked && !has_sensor {
            self.set_gripper(Content::Object);
        }
    }

    fn name_pizza(&self) -> Content {
        Content::Pizza(self.task.pizza.clone())
    }

    fn set_gripper(&self, content: Content) {
        self.device.lanes.lock().set_content(self.task.lane, content);
    }

    fn set_slot(&self, content: Content) {
        if let Some((oven, lane)) = &self.slot {
            oven.lanes.lock().set_content(*lane, content);
        }
    }
}
