//! Executes a lane's tasks one at a time. If a robot's task does not succeed, its end is reported only after the machine has stopped.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::driver::{Driver, Listener};
use super::handover::Handover;
use super::message::{Answer, Failure, Message, Request, SELFTEST_MS};
use super::panel::{Panel, Problem};
use super::reading::warn_once;
use super::world::World;
use super::{Error, belt, retreat};
use brigade_device::{DeviceEvent, End};
use brigade_line_file::ForeignAction;
use brigade_protocol::{Action, DeviceKind, Lane, Millis, TaskStart, Verdict};

pub(super) const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// Grace period after a bake's expected end. The kitchen waits this long, plus 1% of the baking time, and then assumes that the bake has
/// ended.
const CONFIRM_MS: Millis = 2_000;
const CANCELLED: &str = "CANCELLED";
const OVERDUE: &str = "OVERDUE";
const UNCONFIRMED: &str = "UNCONFIRMED";
const WATCHDOG: &str = "WATCHDOG";

pub(super) struct Worker<'a> {
    pub(super) lane: Lane,
    pub(super) panel: &'a Arc<Panel>,
    pub(super) driver: &'a Driver,
    /// Ovens that list this robot in `filled_by` or `emptied_by`.
    pub(super) ovens: &'a [Arc<Panel>],
    pub(super) world: &'a World,
    pub(super) shutdown: &'a CancellationToken,
}

pub(super) enum Work {
    Task { task: Box<TaskStart>, started_at: Instant, cancel: CancellationToken },
    HeatOff,
    Selftest,
}

impl Worker<'_> {
    pub(super) async fn serve_lane(self, mut queue: mpsc::Receiver<Work>) -> Result<(), Error> {
        let mut needs_stop = self.panel.needs_stop.subscribe();
        loop {
            tokio::select! {
                biased;
                Some(work) = queue.recv() => match work {
                    Work::Task { task, started_at, cancel } => self.run_task(*task, started_at, &cancel).await?,
                    Work::HeatOff => self.secure_machine().await?,
                    Work::Selftest => {
                        let answer = self.run_selftest().await?;
                        *self.panel.selftest_outcome.lock() = Some(answer.is_ok());
                    }
                },
                () = self.shutdown.cancelled() => break,
                () = async { drop(needs_stop.wait_for(|needs_stop| *needs_stop).await) } => self.secure_machine().await?,
            }
        }
        let is_occupied = self.panel.read_status().holds.iter().any(|hold| hold.lane == self.lane);
        if self.panel.is_robot() || is_occupied { self.secure_machine().await } else { Ok(()) }
    }

    /// Like a task, a self-test that fails is reported only after the robot has stopped.
    pub(super) async fn run_selftest(&self) -> Result<Answer, Error> {
        let id = &self.panel.id;
        info!("Device {id} is starting its self-test");
        self.panel.position.note_motion();
        let panel = self.panel.clone();
        let listener: Listener = Arc::new(move |message| panel.apply_status(message));
        let request = Request::for_selftest(id, self.lane);
        let mut holds = self.panel.is_held.subscribe();
        let answer = tokio::select! {
            biased;
            () = self.shutdown.cancelled() => Err(Failure::new(CANCELLED, "stopped on request")),
            () = async { drop(holds.wait_for(|is_held| *is_held).await) } => Err(Failure::new(CANCELLED, "the device is on hold")),
            failure = self.wait_for_emergency_stop() => Err(failure),
            () = sleep(Duration::from_millis(SELFTEST_MS)) => Err(Failure::new(WATCHDOG, format!("no answer within {SELFTEST_MS} ms"))),
            answer = self.driver.send_request(&request, &listener) => answer,
        };
        match &answer {
            Ok(_) => info!("Device {id} has passed its self-test"),
            Err(failure) => {
                warn!("Device {id} has failed its self-test: {failure}");
                self.driver.abandon_action().await;
                if self.panel.is_robot() {
                    self.secure_machine().await?;
                }
            }
        }
        Ok(answer)
    }

    pub(super) async fn run_task(
        &self,
        task: TaskStart,
        started_at: Instant,
        cancel: &CancellationToken,
    ) -> Result<(), Error> {
        let handover = Arc::new(Handover::new(task, self.panel.clone(), self.ovens, self.world.clone()));
        let answer = tokio::select! {
            biased;
            () = cancel.cancelled() => Err(Failure::new(CANCELLED, "stopped on request")),
            failure = self.wait_for_emergency_stop() => Err(failure),
            failure = wait_for_deadline(&handover, started_at) => Err(failure),
            () = self.panel.stopping.notified() => Err(Failure::new(CANCELLED, "the line was stopped")),
            failure = belt::wait_for_standstill(self.panel) => Err(failure),
            answer = self.perform_action(&handover) => answer,
        };
        match answer {
            Ok(message) => self.report_end(&handover, self.finish_task(&handover, &message)),
            Err(failure) => self.abort_task(&handover, failure).await?,
        }
        Ok(())
    }

    /// Many arms resume their motion when the emergency stop is released, unless they got `stop`. Never returns for another kind of device.
    async fn wait_for_emergency_stop(&self) -> Failure {
        if !self.panel.is_robot() {
            return std::future::pending().await;
        }
        let mut reports = self.panel.estop_reports.subscribe();
        if !self.panel.read_status().estop {
            let _ = reports.changed().await;
        }
        // With another code, the kitchen would count a failure of the robot.
        Failure::new(CANCELLED, "its emergency stop was pressed")
    }

    fn report_end(&self, handover: &Handover, end: End) {
        handover.release_destination();
        self.panel.events.lock().push(DeviceEvent::Ended { attempt: handover.task.attempt.clone(), end });
    }

    async fn perform_action(&self, handover: &Arc<Handover>) -> Answer {
        // Time spent waiting for an earlier `heat_off` does not count as baking.
        let started_at = Instant::now();
        let request = Request::for_task(&self.panel.id, &handover.task);
        info!("Device {} is starting {}", self.panel.id, describe_task(&handover.task));
        handover.reserve_destination().await.map_err(|error| Failure::new("STATE_DIR", error.to_string()))?;
        if *self.panel.needs_stop.borrow() {
            return Err(Failure::unreachable("the program has failed"));
        }
        if handover.action == Action::Bake {
            let params = &handover.task.params;
            let heat_ms = params.ms.unwrap_or(0).saturating_add(params.window_ms.unwrap_or(0));
            self.driver.extend_heat(Duration::from_millis(heat_ms)).map_err(Failure::unreachable)?;
        }
        let message = self.driver.send_request(&request, &self.create_listener(handover.clone())).await?;
        if handover.action == Action::Bake {
            sleep_until(started_at + Duration::from_millis(handover.task.params.ms.unwrap_or(0))).await;
        }
        if handover.task.act.is_home() { retreat::require_clear(message) } else { Ok(message) }
    }

    fn create_listener(&self, handover: Arc<Handover>) -> Listener {
        let panel = self.panel.clone();
        Arc::new(move |message| {
            if message.moved == Some(true) {
                handover.record_move();
            }
            if let Some(pct) = message.pct {
                panel
                    .events
                    .lock()
                    .push(DeviceEvent::Progress { attempt: handover.task.attempt.clone(), pct: pct as u8 });
            }
            panel.apply_status(message)
        })
    }

    fn finish_task(&self, handover: &Handover, message: &Message) -> End {
        info!("Device {} finished {}", self.panel.id, describe_task(&handover.task));
        handover.record_success();
        belt::record_arrival(self.panel, self.lane);
        if handover.action == Action::Inspect && message.verdict.is_none() {
            warn_once(&self.panel.id, "ended an inspection without a verdict, which counts as UNSURE");
        }
        let attempt = handover.task.attempt.clone();
        self.panel
            .events
            .lock()
            .extend(message.photo.clone().map(|photo| DeviceEvent::Photographed { attempt, photo }));
        let code = match (handover.action == Action::Inspect).then(|| message.verdict.unwrap_or(Verdict::Unsure)) {
            Some(Verdict::Pass) => "PASS",
            Some(Verdict::Unsure) => "UNSURE",
            Some(Verdict::Fail) => {
                self.world.report_action(ForeignAction::Rejected, &handover.task);
                "FAIL"
            }
            None => "",
        };
        End::Finished { code: code.to_owned(), temp_dc: message.temp_dc.map(|dc| dc.round() as i32) }
    }

    async fn abort_task(&self, handover: &Handover, failure: Failure) -> Result<(), Error> {
        warn!("Device {} did not finish {}: {failure}", self.panel.id, describe_task(&handover.task));
        if handover.action == Action::Bake {
            return self.abort_bake(handover, failure).await;
        }
        self.driver.abandon_action().await;
        // Restart a camera's program after a timeout, because the program may have hung. A camera receives no stop request after a failed
        // task, so a hang would otherwise go unnoticed.
        if handover.action == Action::Inspect && failure.code == WATCHDOG {
            self.driver.restart_program().await;
        }
        self.secure_machine().await?;
        if handover.task.params.slot.is_some() && !self.shutdown.is_cancelled() {
            self.panel.position.await_reading().await;
        }
        handover.record_failure(&failure);
        self.report_end(handover, describe_end(failure));
        Ok(())
    }

    /// Aborts a bake. The failure is reported before the heat is switched off. Otherwise, a `heat_off` request that kept failing would
    /// delay the report, and the kitchen could serve the pizza in the meantime.
    async fn abort_bake(&self, handover: &Handover, failure: Failure) -> Result<(), Error> {
        if failure.code == OVERDUE {
            self.panel.lanes.lock().mark_overdue(self.lane);
        }
        self.report_end(handover, describe_end(failure));
        self.secure_machine().await
    }

    /// Stops a robot, or switches off the heat in an oven slot. Retries until it succeeds or the adapter shuts down.
    pub(super) async fn secure_machine(&self) -> Result<(), Error> {
        let (verb, problem) = match self.panel.facts.kind {
            DeviceKind::BeforeOven | DeviceKind::AfterOven | DeviceKind::Both => ("stop", Problem::Stop),
            DeviceKind::Oven => ("heat_off", Problem::HeatOff(self.lane)),
            DeviceKind::Camera | DeviceKind::Human => return Ok(()),
        };
        if self.panel.is_robot() {
            self.panel.stopping.notify_waiters();
        }
        let began = Instant::now();
        let response = loop {
            match self.driver.send_control(verb, self.lane).await {
                Ok(response) => break response,
                Err(failure) => self.panel.report_problem(problem, &failure),
            }
            if self.shutdown.is_cancelled() {
                return Err(Error::NotStopped(self.panel.id.clone()));
            }
            sleep(RETRY_INTERVAL).await;
        };
        let (id, ms) = (&self.panel.id, began.elapsed().as_millis());
        match self.panel.is_robot() {
            true => info!("Device {id} has confirmed `stop` after {ms} ms"),
            false => info!("Device {id} has confirmed `heat_off` for slot {} after {ms} ms", self.lane),
        }
        self.panel.position.note_stop(&response);
        self.panel.clear_problem(problem);
        self.panel.needs_stop.send_replace(false);
        Ok(())
    }
}

/// Returns a task's ID, attempt and place, for the log.
fn describe_task(TaskStart { attempt, act, params, lane, .. }: &TaskStart) -> String {
    let name = params.oven.as_ref().map(ToString::to_string).or_else(|| params.shelf.as_ref().map(ToString::to_string));
    let place = match (name.zip(params.slot), &params.station) {
        (Some((name, slot)), _) => format!(", at {name} slot {slot}"),
        (None, Some(station)) => format!(", at {station}"),
        (None, None) if act.known() == Some(Action::Bake) => format!(", in slot {lane}"),
        (None, None) => String::new(),
    };
    format!("{}, attempt {}{place}", attempt.id, attempt.att)
}

fn describe_end(Failure { code, detail, .. }: Failure) -> End {
    if code == CANCELLED { End::Cancelled } else { End::Failed { code, detail } }
}

/// Implements the watchdog required by rule 9. For a bake, the watchdog fires at the earlier of two times: when the pizza would start to
/// burn, and when the kitchen would assume that the bake has succeeded.
async fn wait_for_deadline(handover: &Handover, started_at: Instant) -> Failure {
    let TaskStart { params, max_ms, .. } = &handover.task;
    let (bake_ms, window_ms) = (params.ms.unwrap_or(0), params.window_ms.unwrap_or(0));
    let confirm_ms = CONFIRM_MS + bake_ms / 100;
    let (code, ms) = match handover.action == Action::Bake {
        true if confirm_ms < window_ms => (UNCONFIRMED, bake_ms.saturating_add(confirm_ms)),
        true => (OVERDUE, bake_ms.saturating_add(window_ms)),
        false => (WATCHDOG, max_ms.unwrap_or(0)),
    };
    sleep(Duration::from_millis(ms).saturating_sub(started_at.elapsed())).await;
    Failure::new(code, format!("no answer within {ms} ms"))
}
