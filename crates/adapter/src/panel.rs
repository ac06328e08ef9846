//! The last known state of one machine. Workers and drivers update it, and the session reads it.

use std::collections::BTreeMap;
use std::path::PathBuf;

use parking_lot::Mutex;
use tokio::sync::watch;

use super::declarations::Declarations;
use super::lanes::{Content, Lanes, Source};
use super::message::{Failure, Message};
use super::retreat::Position;
use brigade_device::{DeviceEvent, Status};
use brigade_protocol::{ARM_CLEAR, Action, Condition, DeviceId, Facts, Fault, Hold, Lane, Level, Mode, TaskStart};

pub(super) struct Panel {
    pub(super) id: DeviceId,
    pub(super) facts: Facts,
    /// The device's state directory.
    pub(super) dir: PathBuf,
    pub(super) lanes: Mutex<Lanes>,
    /// The pizzas that are being prepared. Their lanes are treated as occupied, even if no sensor detects the pizzas yet.
    pub(super) preparing: Mutex<Vec<Hold>>,
    /// Signals that a robot is being stopped. On a topping line, that ends the tasks of all lanes.
    pub(super) stopping: tokio::sync::Notify,
    /// The program to which an oven must change, until its machine has confirmed that.
    pub(super) program: watch::Sender<Option<brigade_protocol::ProgramId>>,
    /// Queue of events, which the session drains every 20 ms. The queue needs no limit of its own, because the amount of output accepted
    /// from a program is already limited.
    pub(super) events: Mutex<Vec<DeviceEvent>>,
    pub(super) is_held: watch::Sender<bool>,
    /// The number of messages that have reported an emergency stop. Unlike the status, it also shows one that was released at once.
    pub(super) estop_reports: watch::Sender<u64>,
    /// True while a robot may still be executing a request that an earlier process sent to it.
    pub(super) needs_stop: watch::Sender<bool>,
    /// True once the machine has sent any message.
    pub(super) has_spoken: watch::Sender<bool>,
    pub(super) position: Position,
    pub(super) has_selftest: bool,
    /// Whether the last self-test has passed, until the session has been told.
    pub(super) selftest_outcome: Mutex<Option<bool>>,
    pub(super) contact: Mutex<Contact>,
    state: Mutex<State>,
}

/// The session's last view of the kitchen.
#[derive(Clone, Copy, Default)]
pub(super) struct Contact {
    /// True while leases arrive.
    pub(super) is_answered: bool,
    /// True while the device has a task, or a result that the kitchen has not acknowledged.
    pub(super) has_tasks: bool,
}

#[derive(Default)]
struct State {
    reported: Status,
    has_status: bool,
    is_paused: bool,
    problems: BTreeMap<Problem, Fault>,
}

/// A reason why the device can't work.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Problem {
    Program,
    Status,
    Stop,
    HeatOff(Lane),
    SetProgram,
}

impl Panel {
    pub(super) fn new(id: DeviceId, facts: Facts, declared: Declarations, dir: PathBuf) -> Self {
        let lanes = Mutex::new(Lanes::read_files(&dir, &facts.lanes));
        let (preparing, stopping, program, events, is_held, needs_stop, has_spoken, state) = Default::default();
        let panel = Self {
            id,
            facts,
            dir,
            lanes,
            preparing,
            stopping,
            program,
            events,
            is_held,
            estop_reports: watch::Sender::default(),
            needs_stop,
            has_spoken,
            position: Position::new(declared),
            has_selftest: declared.selftest,
            selftest_outcome: Mutex::default(),
            contact: Mutex::default(),
            state,
        };
        panel.require_stop();
        panel
    }

    pub(super) fn is_robot(&self) -> bool {
        self.facts.kind.is_robot()
    }

    pub(super) fn require_stop(&self) {
        self.needs_stop.send_replace(self.is_robot());
    }

    /// Notes that the machine is about to carry out a task.
    pub(super) fn note_start(&self, task: &TaskStart) {
        self.position.note_motion();
        if task.act.known() == Some(Action::Prep) {
            self.preparing.lock().push(Hold { lane: task.lane, pizza: Some(task.pizza.clone()) });
        }
    }

    /// Empties a lane at the kitchen's word, unless a sensor knows better.
    pub(super) fn confirm_empty(&self, lane: Lane) {
        let mut lanes = self.lanes.lock();
        if lanes.source == Source::Memory {
            tracing::info!("Device {} received confirmation that lane {lane} is empty", self.id);
            lanes.set_content(lane, Content::Empty);
        }
    }

    /// Puts the machine on hold, or releases the hold. Each time a hold begins, the machine must confirm again that it has paused.
    pub(super) fn set_hold(&self, is_held: bool) {
        self.state.lock().is_paused = false;
        self.is_held.send_replace(is_held);
    }

    pub(super) fn is_paused(&self) -> bool {
        self.state.lock().is_paused
    }

    pub(super) fn apply_status(&self, message: &Message) -> Result<(), Failure> {
        let stops = self.position.count_stops();
        let version = self.lanes.lock().version();
        self.apply_polled_status(message, version).map(|()| self.position.note_status(message, stops))
    }

    /// Applies a status obtained by polling the machine. `version` is the version of the lane state at the time of the poll. If the lanes
    /// have changed since then, the reported occupancy is ignored.
    pub(super) fn apply_polled_status(&self, message: &Message, version: u64) -> Result<(), Failure> {
        self.apply_switches(message);
        self.has_spoken.send_replace(true);
        let Some(occupied) = &message.occupied else { return Ok(()) };
        if let Some(lane) = occupied.iter().find(|lane| !self.facts.lanes.contains(lane)) {
            return Err(Failure::bad_output(format!(
                "occupied lists {lane}, but the lanes are {:?}",
                self.facts.lanes
            )));
        }
        let mut lanes = self.lanes.lock();
        if lanes.version() == version {
            lanes.apply_reading(Source::Sensor, occupied);
        }
        Ok(())
    }

    fn apply_switches(&self, message: &Message) {
        let State { reported, is_paused, .. } = &mut *self.state.lock();
        *is_paused = message.paused.unwrap_or(*is_paused);
        reported.mode = message.mode.unwrap_or(reported.mode);
        reported.estop = message.estop.unwrap_or(reported.estop);
        if message.estop == Some(true) {
            self.estop_reports.send_modify(|count| *count += 1);
        }
        if let Some(is_stopped) = message.stopped.filter(|_| !self.is_robot()) {
            reported.condition = is_stopped.then_some(Condition::Stopped);
        }
        if let Some(hoppers) = &message.hoppers {
            reported.hoppers = brigade_protocol::read_hoppers(hoppers);
        }
        reported.telem = message.telem.clone().or(reported.telem.take());
    }

    /// Marks the machine's status as known. Called when the status has been read, or if the machine does not report a status at all.
    pub(super) fn confirm_status(&self) {
        self.state.lock().has_status = true;
        self.clear_problem(Problem::Status);
    }

    pub(super) fn report_problem(&self, problem: Problem, failure: &Failure) {
        let (code, remedy) = match problem {
            Problem::Program => ("PROGRAM_FAILED", "its program runs"),
            Problem::Status => ("STATUS_FAILED", "its status can be read"),
            Problem::SetProgram => ("SET_PROGRAM_FAILED", "`set_program` succeeds"),
            Problem::Stop => ("STOP_FAILED", "`stop` succeeds"),
            Problem::HeatOff(_) => ("HEAT_OFF_FAILED", "`heat_off` succeeds"),
        };
        let fault = Fault { code: code.to_owned(), lvl: Level::Critical, task: None, detail: failure.to_string() };
        if self.state.lock().problems.insert(problem, fault.clone()) != Some(fault) {
            tracing::error!("Device {} will not accept work until {remedy}: {failure}", self.id);
        }
    }

    /// Returns the first reason why the device can't work.
    pub(super) fn find_fault(&self) -> Option<Fault> {
        self.state.lock().problems.values().next().cloned()
    }

    pub(super) fn has_problem(&self, problem: Problem) -> bool {
        self.state.lock().problems.contains_key(&problem)
    }

    pub(super) fn clear_problem(&self, problem: Problem) {
        if let Some(fault) = self.state.lock().problems.remove(&problem) {
            tracing::info!("Device {} has recovered from {}", self.id, fault.code);
        }
    }

    pub(super) fn read_status(&self) -> Status {
        let mut holds = self.preparing.lock().clone();
        holds.extend(self.lanes.lock().list_holds());
        holds.sort_by_key(|hold| hold.lane);
        holds.dedup_by_key(|hold| hold.lane);
        let overdue = self.lanes.lock().list_overdue();
        let state = self.state.lock();
        let is_starting = *self.needs_stop.borrow() || !state.has_status;
        let mut telem = state.reported.telem.clone();
        // Only the adapter knows whether a reading is newer than the last motion.
        telem.iter_mut().for_each(|telem| drop(telem.remove(ARM_CLEAR)));
        let reading = self.position.read_clear().filter(|is_clear| !is_clear || state.problems.is_empty());
        if let Some(is_clear) = reading.filter(|_| self.is_robot() && !is_starting) {
            telem.get_or_insert_default().insert(ARM_CLEAR.to_owned(), is_clear.into());
        }
        Status {
            telem,
            mode: if is_starting { Mode::Startup } else { state.reported.mode },
            condition: (!state.problems.is_empty()).then_some(Condition::Stopped).or(state.reported.condition),
            errors: state.problems.values().cloned().chain(overdue).collect(),
            holds,
            ..state.reported.clone()
        }
    }
}
