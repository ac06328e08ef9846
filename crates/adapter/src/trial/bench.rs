//! Runs the steps of a trial on one machine, and prints its requests, answers and times.

use std::cell::Cell as Counter;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, anyhow, bail, ensure};
use serde_json::Value;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::Args;
use super::exclusion::TRIALS;
use super::step::{Step, build_task};
use crate::Cell;
use crate::cell::Setup;
use crate::driver::Driver;
use crate::lock::lock_device;
use crate::panel::Panel;
use crate::readiness::Readiness;
use crate::worker::Worker;
use crate::world::World;
use brigade_device::{DeviceEvent, End};
use brigade_net::tls::Dialer;
use brigade_protocol::{Action, Facts, Lane, TaskStart};

/// Time that a machine gets to become ready for a step.
const READY_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

pub(super) struct Bench<'a> {
    pub panel: Arc<Panel>,
    driver: Driver,
    world: World,
    /// Cancelled by Ctrl-C.
    stop: &'a CancellationToken,
    tasks: Counter<u32>,
}

impl<'a> Bench<'a> {
    /// `index` is the device's position in the cell.
    pub async fn open(
        cell: &Cell,
        index: usize,
        setup: &Setup,
        facts: Facts,
        state_dir: &Path,
        stop: &'a CancellationToken,
    ) -> Result<Self> {
        let id = &cell.line.devices[index].id;
        let dir = state_dir.join(TRIALS).join(id.as_str());
        let lock = stop.run_until_cancelled(lock_device(id, &dir)).await.ok_or_else(|| anyhow!("interrupted"))??;
        let panel = Arc::new(Panel::new(id.clone(), facts, setup.declarations[index], dir));
        let driver = Driver::new(&cell.machines[index], lock, panel.clone(), &setup.variables)?;
        let (world, _) = World::create_link(cell, &panel, &Dialer::plain());
        Ok(Self { panel, driver: driver.with_transcript(print_message), world, stop, tasks: Counter::new(0) })
    }

    /// Runs the machine's program during `work`. A robot gets `stop` before and after it.
    pub async fn operate(&self, work: impl Future<Output = Result<()>>) -> Result<()> {
        let ended = CancellationToken::new();
        let work = async {
            let _guard = ended.drop_guard_ref();
            self.stop_at_start().await?;
            let result = work.await;
            if self.panel.is_robot() {
                self.create_worker(self.panel.facts.lanes[0]).secure_machine().await?;
            }
            self.driver.confirm_shutdown();
            result
        };
        tokio::join!(work, self.driver.watch_machine(&ended)).0
    }

    /// Returns the step's duration, or fails if the step did not do what it should. `usual` is the duration of the whole action.
    pub async fn run_step(&self, step: &Step, args: &Args, usual: Option<Duration>) -> Result<Duration> {
        if !matches!(step, Step::Stop | Step::HeatOff(_)) {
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
            Step::Task(act, place) => match self.run_task(create_task(act, place.as_ref()), self.stop).await? {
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
        println!("Done{verdict} in {:.1} s", took.as_secs_f64());
        if let Step::Task(act, Some(place)) = step
            && act.known() == Some(Action::Bake)
        {
            self.create_worker(place.slot).secure_machine().await?;
        }
        Ok(took)
    }

    /// Returns the time from the interruption to the machine's confirmation.
    async fn interrupt_task(&self, task: TaskStart, delay: Duration) -> Result<Duration> {
        let cancel = self.stop.child_token();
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
        ensure!(!self.stop.is_cancelled(), "it was interrupted, and the machine has confirmed its stop");
        match end {
            End::Cancelled => println!("Stopped {:.1} s after the request", cancel_at.elapsed().as_secs_f64()),
            End::Finished { .. } => {
                println!("The action was too quick to be interrupted, so `stop` was not tried in motion")
            }
            End::Failed { code, detail } => bail!("the action failed before its interruption: {code} ({detail})"),
        }
        Ok(cancel_at.elapsed())
    }

    async fn run_task(&self, task: TaskStart, cancel: &CancellationToken) -> Result<End> {
        self.panel.position.note_motion();
        self.create_worker(task.lane).run_task(task, Instant::now(), cancel).await?;
        let ended = std::mem::take(&mut *self.panel.events.lock()).into_iter().find_map(|event| match event {
            DeviceEvent::Ended { end, .. } => Some(end),
            DeviceEvent::Progress { .. } | DeviceEvent::Seen(_) | DeviceEvent::Photographed { .. } => None,
        });
        Ok(ended.expect("a worker reports the end of each task"))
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
            ensure!(!self.stop.is_cancelled(), "interrupted");
            // Asked first, so that a status that arrives in between does not end the trial with an outdated reason.
            let needs_person = self.needs_person();
            match Readiness::of_machine(&self.panel) {
                Readiness::Ready => return Ok(()),
                Readiness::Waiting(_) if Instant::now() < deadline && !needs_person => sleep(POLL_INTERVAL).await,
                Readiness::Waiting(why) | Readiness::Failing(why) => bail!("{} is not ready: {why}", self.panel.id),
            }
        }
    }

    /// A motion must not begin at the moment in which a person releases the emergency stop.
    fn needs_person(&self) -> bool {
        let status = self.panel.read_status();
        status.estop || status.mode != brigade_protocol::Mode::Startup
    }

    fn create_worker(&self, lane: Lane) -> Worker<'_> {
        Worker { lane, panel: &self.panel, driver: &self.driver, ovens: &[], world: &self.world, shutdown: self.stop }
    }
}

fn print_message(arrow: &str, mut message: Value) {
    message.as_object_mut().into_iter().for_each(|fields| fields.retain(|_, value| !value.is_null()));
    if message.as_object().is_some_and(|fields| !fields.is_empty()) {
        println!("{arrow} {message}");
    }
}
