//! Runs the steps of a trial on one machine, and prints its requests, answers and times.

use std::cell::Cell as Variable;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::Args;
use super::exclusion::TRIALS;
use super::step::{Step, build_task};
use crate::Cell;
use crate::cell::Setup;
use crate::driver::{Driver, Transcript};
use crate::lock::lock_device;
use crate::panel::Panel;
use crate::readiness::Readiness;
use crate::worker::Worker;
use crate::world::World;
use brigade_device::{DeviceEvent, End};
use brigade_net::tls::Dialer;
use brigade_protocol::{Action, DeviceKind, Facts, Lane, TaskStart};

/// Time that a machine gets to become ready for a step.
const READY_TIMEOUT: Duration = Duration::from_secs(15);
/// Time that a reader has for the last lines of the transcript.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

pub(super) struct Bench<'a> {
    pub panel: Arc<Panel>,
    driver: Driver,
    world: World,
    transcript: Transcript,
    /// Cancelled by Ctrl-C. From then on, a failing `stop` or `heat_off` is left to the sentinel.
    stop: &'a CancellationToken,
    /// Cancelled by Ctrl-C, and by an emergency stop.
    interruption: &'a CancellationToken,
    tasks: Variable<u32>,
    /// True from the start of a bake until `heat_off` has been confirmed.
    is_heating: Variable<bool>,
}

impl<'a> Bench<'a> {
    /// `index` is the device's position in the cell.
    pub(crate) async fn open(
        cell: &Cell,
        index: usize,
        setup: &Setup,
        facts: Facts,
        state_dir: &Path,
        stop: &'a CancellationToken,
        interruption: &'a CancellationToken,
    ) -> Result<Self> {
        let id = &cell.line.devices[index].id;
        let dir = state_dir.join(TRIALS).join(id.as_str());
        let lock = stop.run_until_cancelled(lock_device(id, &dir)).await.ok_or_else(|| anyhow!("interrupted"))??;
        let panel = Arc::new(Panel::new(id.clone(), facts, cell.declarations[index], dir));
        let transcript = Transcript::start()?;
        let driver = Driver::new(&cell.machines[index], lock, panel.clone(), &setup.variables)?;
        let driver = driver.with_transcript(transcript.clone());
        if panel.facts.kind == DeviceKind::Oven {
            driver.start_sentinel()?;
        }
        let (world, _) = World::create_link(cell, &panel, &Dialer::plain());
        Ok(Self { panel, driver, world, transcript, stop, interruption, tasks: 0.into(), is_heating: false.into() })
    }

    /// Runs the machine's program during `work`. A robot gets `stop` before and after it.
    pub(crate) async fn operate(&self, work: impl Future<Output = Result<()>>) -> Result<()> {
        let ended = CancellationToken::new();
        let work = async {
            let _guard = ended.drop_guard_ref();
            self.stop_at_start().await?;
            let result = work.await;
            if self.panel.is_robot() {
                self.create_worker(self.panel.facts.lanes[0]).secure_machine().await?;
            }
            if !self.is_heating.get() {
                self.driver.confirm_shutdown()?;
            }
            result
        };
        let watch_switch = ended.run_until_cancelled(async {
            let _ = self.panel.estop_reports.subscribe().wait_for(|count| *count > 0).await;
            self.interruption.cancel();
        });
        let (result, ..) = tokio::join!(work, self.driver.watch_machine(&ended), watch_switch);
        let _ = timeout(FLUSH_TIMEOUT, self.transcript.flush_lines()).await;
        if self.has_seen_emergency_stop() { result.context("the emergency stop has ended the trial") } else { result }
    }

    /// Returns the step's duration, or fails if the step did not do what it should. `usual` is the duration of the whole action.
    pub(crate) async fn run_step(&self, step: &Step, args: &Args, usual: Option<Duration>) -> Result<Duration> {
        let needs_permission = !matches!(step, Step::Stop | Step::HeatOff(_));
        if needs_permission {
            self.wait_until_ready().await?;
        }
        let began = Instant::now();
        let first_lane = self.panel.facts.lanes[0];
        let create_task =
            |act, place| build_task(act, place, args, &self.panel.facts, self.tasks.replace(self.tasks.get() + 1) + 1);
        let outcome = match step {
            Step::Stop => self.create_worker(first_lane).secure_machine().await.map(|()| Ok(String::new()))?,
            Step::HeatOff(slot) => self.create_worker(*slot).secure_machine().await.map(|()| Ok(String::new()))?,
            Step::Selftest => {
                let answer = self.create_worker(first_lane).run_selftest().await?;
                answer.map(|_| String::new()).map_err(|failure| failure.to_string())
            }
            Step::Task(act, place) => match self.run_task(create_task(act, place.as_ref()), self.interruption).await? {
                End::Finished { code, .. } => Ok(if code.is_empty() { code } else { format!(" with {code}") }),
                End::Failed { code, detail } => Err(format!("{code} ({detail})")),
                End::Cancelled => Err("it was interrupted, and the machine has confirmed its stop".to_owned()),
            },
            Step::Interruption(act, place) => {
                let delay = usual.unwrap_or(Duration::from_millis(args.ms)) / 2;
                return self.interrupt_task(create_task(act, Some(place)), delay).await;
            }
        };
        let took = began.elapsed();
        let verdict =
            outcome.map_err(|why| anyhow!("the action did not finish, after {:.1} s: {why}", took.as_secs_f64()))?;
        ensure!(!(needs_permission && self.has_seen_emergency_stop()), "it was reported during the action");
        self.flush_transcript().await?;
        println!("Done{verdict} in {:.1} s", took.as_secs_f64());
        Ok(took)
    }

    /// Returns the time from the interruption to the machine's confirmation.
    async fn interrupt_task(&self, task: TaskStart, delay: Duration) -> Result<Duration> {
        let cancel = self.interruption.child_token();
        let cancel_at = Instant::now() + delay;
        let timer = async {
            tokio::time::sleep_until(cancel_at).await;
            cancel.cancel();
            std::future::pending().await
        };
        let end = tokio::select! {
            end = self.run_task(task, &cancel) => end?,
            never = timer => never,
        };
        let took = cancel_at.elapsed();
        ensure!(!self.is_interrupted(), "it was interrupted, and the machine has confirmed its stop");
        self.flush_transcript().await?;
        match end {
            End::Cancelled => println!("Stopped {:.1} s after the request", took.as_secs_f64()),
            End::Finished { .. } => {
                println!("The action was too quick to be interrupted, so `stop` was not tried in motion")
            }
            End::Failed { code, detail } => bail!("the action failed before its interruption: {code} ({detail})"),
        }
        Ok(took)
    }

    /// Returns once the machine is at rest. After a bake, its heat is off.
    async fn run_task(&self, task: TaskStart, cancel: &CancellationToken) -> Result<End> {
        self.panel.position.note_motion();
        let worker = self.create_worker(task.lane);
        if task.act.known() == Some(Action::Bake) {
            self.driver.arm_sentinel()?;
            self.is_heating.set(true);
        }
        worker.run_task(task, Instant::now(), cancel).await?;
        let ended = std::mem::take(&mut *self.panel.events.lock()).into_iter().find_map(|event| match event {
            DeviceEvent::Ended { end, .. } => Some(end),
            DeviceEvent::Progress { .. } | DeviceEvent::Seen(_) | DeviceEvent::Photographed { .. } => None,
        });
        let end = ended.expect("a worker reports the end of each task");
        // After any other end, the worker has switched the heat off.
        if self.is_heating.get() && matches!(end, End::Finished { .. }) {
            worker.secure_machine().await?;
        }
        self.is_heating.set(false);
        Ok(end)
    }

    async fn flush_transcript(&self) -> Result<()> {
        self.stop.run_until_cancelled(self.transcript.flush_lines()).await.context("interrupted")
    }

    fn has_seen_emergency_stop(&self) -> bool {
        *self.panel.estop_reports.borrow() > 0
    }

    /// The token lags behind an emergency stop by one turn of the task.
    fn is_interrupted(&self) -> bool {
        self.interruption.is_cancelled() || self.has_seen_emergency_stop()
    }

    /// In service, a failing `stop` is repeated without end. Nothing has moved yet, so a trial gives up at once.
    async fn stop_at_start(&self) -> Result<()> {
        if !self.panel.is_robot() {
            return Ok(());
        }
        let fault = async {
            loop {
                sleep(POLL_INTERVAL).await;
                if let Readiness::Failing(why) = Readiness::of_machine(&self.panel) {
                    return why;
                }
            }
        };
        let worker = self.create_worker(self.panel.facts.lanes[0]);
        tokio::select! {
            stopped = worker.secure_machine() => Ok(stopped?),
            why = fault => bail!("{} is not ready: {why}", self.panel.id),
        }
    }

    async fn wait_until_ready(&self) -> Result<()> {
        let deadline = Instant::now() + READY_TIMEOUT;
        loop {
            ensure!(!self.is_interrupted(), "interrupted");
            // Asked first, so that a status that arrives in between does not end the trial with an outdated reason.
            let needs_person = self.needs_person();
            match Readiness::of_machine(&self.panel) {
                Readiness::Ready => return Ok(()),
                Readiness::Waiting(_) if Instant::now() < deadline && !needs_person => sleep(POLL_INTERVAL).await,
                Readiness::Waiting(why) | Readiness::Failing(why) => bail!("{} is not ready: {why}", self.panel.id),
            }
        }
    }

    /// A motion must not begin at the moment in which a person returns the machine to automatic mode.
    fn needs_person(&self) -> bool {
        self.panel.read_status().mode != brigade_protocol::Mode::Startup
    }

    fn create_worker(&self, lane: Lane) -> Worker<'_> {
        Worker { lane, panel: &self.panel, driver: &self.driver, ovens: &[], world: &self.world, shutdown: self.stop }
    }
}
