//! Connects a machine to the protocol session. This module passes tasks to the workers, and must never block on the machine.

use std::collections::BTreeMap;
use std::sync::Arc;

use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::facts::limit_motion_ms;
use super::panel::{Panel, Problem};
use super::worker::Work;
use brigade_device::{Device, DeviceEvent, End, Session, Status};
use brigade_host::files;
use brigade_protocol::{Attempt, Facts, Id, Lane, Millis, ProgramId, TaskStart};

/// Capacity of a lane's queue. A lane has at most one task; the extra room is for repeated `heat.off` instructions, which can safely be
/// dropped.
const QUEUE_MAX: usize = 8;
/// Number of heartbeat intervals that may pass without a lease before a warning is logged.
const SILENT_BEATS_MAX: Millis = 5;

pub(super) struct Adapter {
    panel: Arc<Panel>,
    kitchen: Id,
    shutdown: CancellationToken,
    queues: BTreeMap<Lane, mpsc::Sender<Work>>,
    latest_tasks: BTreeMap<Lane, (Attempt, CancellationToken)>,
    first_step_at: Option<Millis>,
    logged_contact: Option<bool>,
    logged_lanes: Vec<Lane>,
}

impl Adapter {
    pub(super) fn new(panel: Arc<Panel>, kitchen: Id, shutdown: CancellationToken) -> Self {
        let (queues, latest_tasks, logged_lanes) = Default::default();
        Self { panel, kitchen, shutdown, queues, latest_tasks, first_step_at: None, logged_contact: None, logged_lanes }
    }

    pub(super) fn open_queue(&mut self, lane: Lane) -> mpsc::Receiver<Work> {
        let (sender, queue) = mpsc::channel(QUEUE_MAX);
        self.queues.insert(lane, sender);
        queue
    }

    fn send_work(&self, lane: Lane, work: Work) -> bool {
        self.queues.get(&lane).is_some_and(|queue| queue.try_send(work).is_ok())
    }

    fn set_times(&self, mut task: TaskStart) -> TaskStart {
        if let Some(facts) = self.panel.facts.find_act(&task.act) {
            task.params.ms.get_or_insert(facts.typ_ms);
            let max_ms = task.max_ms.unwrap_or(facts.max_ms);
            task.max_ms = Some(limit_motion_ms(self.panel.facts.kind, facts.max_ms, max_ms));
        }
        task
    }

    /// Fails any bake that is queued behind a failing `heat_off` request, because the bake would never be sent to the oven. It is harmless
    /// to fail a task that has already ended, because the session ignores the failure.
    fn fail_blocked_bakes(&mut self) {
        let blocked = self.latest_tasks.extract_if(.., |lane, _| self.panel.has_problem(Problem::HeatOff(*lane)));
        for (_, (attempt, cancel)) in blocked {
            cancel.cancel();
            let end = End::Failed { code: "UNREACHABLE".to_owned(), detail: "`heat_off` has failed".to_owned() };
            self.panel.events.lock().push(DeviceEvent::Ended { attempt, end });
        }
    }

    fn log_contact(&mut self, now: Millis, session: &Session) {
        let since = session.answered_at().unwrap_or(*self.first_step_at.get_or_insert(now));
        let is_silent = now.saturating_sub(since) > SILENT_BEATS_MAX * session.heartbeat_ms();
        let contact = if is_silent { Some(false) } else { session.answered_at().map(|_| true) };
        self.panel.contact.lock().is_answered = contact == Some(true);
        let (id, kitchen) = (&self.panel.id, &self.kitchen);
        match contact.filter(|contact| self.logged_contact.replace(*contact) != Some(*contact)) {
            Some(true) => info!("Device {id} is connected to kitchen {kitchen}"),
            Some(false) => {
                let dots =
                    if format!("{id}{kitchen}").contains('.') { ". On RabbitMQ, IDs must have no dots" } else { "" };
                warn!(
                    "Device {id} is getting no response from kitchen {kitchen}: check the kitchen's name and brokers{dots}"
                )
            }
            None => {}
        }
    }

    fn log_blocked_lanes(&mut self) {
        let (id, blocked) = (&self.panel.id, self.panel.lanes.lock().list_blocked());
        for lane in blocked.iter().filter(|lane| !self.logged_lanes.contains(lane)) {
            warn!(
                "Device {id} may have a pizza in lane {lane}: unless a robot discards it, empty the lane, then close the incident with `lane-clear`"
            );
        }
        self.logged_lanes = blocked;
    }
}

impl Device for Adapter {
    fn facts(&self) -> Facts {
        self.panel.facts.clone()
    }

    fn on_brokers(&mut self, brokers: &[String]) {
        let (path, text) = (self.panel.dir.join(super::pairing::BROKERS_FILE), brokers.join("\n"));
        // If this fails, the next start uses the brokers that it already knows.
        tokio::task::spawn_blocking(move || drop(files::replace(&path, text, files::PUBLIC)));
    }

    fn has_watchdog(&self) -> bool {
        true
    }

    fn status(&mut self, _now: Millis) -> Status {
        self.panel.lanes.lock().follow_files();
        self.panel.lanes.lock().remove_fallen_pizzas();
        let accepts = !self.shutdown.is_cancelled() && self.panel.program.borrow().is_none();
        Status { accepts, begins: (!accepts).then(Vec::new), ..self.panel.read_status() }
    }

    fn start(&mut self, _now: Millis, task: &TaskStart) {
        let (lane, attempt, cancel) = (task.lane, task.attempt.clone(), self.shutdown.child_token());
        self.latest_tasks.insert(lane, (attempt.clone(), cancel.clone()));
        let timed = Box::new(self.set_times(task.clone()));
        // If the adapter is still trying to stop the machine, fail the task instead of queuing it. Otherwise, the task's lease could expire
        // while the task is in the queue.
        if *self.panel.needs_stop.borrow()
            || !self.send_work(lane, Work::Task { task: timed, started_at: Instant::now(), cancel })
        {
            let end = End::Failed { code: "UNREACHABLE".to_owned(), detail: "the machine is not ready".to_owned() };
            self.panel.events.lock().push(DeviceEvent::Ended { attempt, end });
        } else {
            self.panel.note_start(task);
        }
    }

    fn stop(&mut self, _now: Millis, attempt: &Attempt) {
        self.latest_tasks.values().filter(|(latest, _)| latest == attempt).for_each(|(_, cancel)| cancel.cancel());
    }

    fn hold(&mut self, _now: Millis, held: bool) {
        self.panel.set_hold(held);
    }

    /// An arm whose `stop` retreats moves when its time limit ends, even during a hold. Staff must not be told that it stands still.
    fn pauses_on_hold(&self) -> bool {
        self.panel.is_paused() && !self.panel.position.stop_retreats
    }

    /// An arm whose `stop` retreats is left alone once it has paused, because a hand may be in its way.
    fn stop_for_hold(&mut self, now: Millis, attempt: &Attempt) {
        if !self.panel.is_paused() {
            self.stop(now, attempt);
        }
    }

    fn on_overdue(&mut self, _now: Millis, lane: Lane) {
        if let Some((_, cancel)) = self.latest_tasks.get(&lane) {
            cancel.cancel();
        }
        self.send_work(lane, Work::HeatOff);
    }

    fn set_program(&mut self, _now: Millis, program: &ProgramId) {
        self.panel.program.send_replace(Some(program.clone()));
    }

    fn reports_selftest(&self) -> bool {
        self.panel.has_selftest
    }

    fn selftest(&mut self, _now: Millis) {
        if self.panel.has_selftest && !self.send_work(self.panel.facts.lanes[0], Work::Selftest) {
            *self.panel.selftest_outcome.lock() = Some(false);
        }
    }

    fn poll_selftest(&mut self, _now: Millis) -> Option<bool> {
        self.panel.selftest_outcome.lock().take()
    }

    fn on_lane_cleared(&mut self, _now: Millis, lane: Lane) {
        self.panel.confirm_empty(lane);
    }

    fn poll(&mut self, _now: Millis) -> Vec<DeviceEvent> {
        self.fail_blocked_bakes();
        std::mem::take(&mut self.panel.events.lock())
    }

    fn on_step(&mut self, now: Millis, session: &Session) {
        self.log_contact(now, session);
        self.log_blocked_lanes();
        self.panel.contact.lock().has_tasks = !session.state().tasks.is_empty();
    }
}
