//! Starts and stops the devices of a cell.
//!
//! Everything runs in one Tokio task, so a session never sees a partly recorded handover.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::device::Adapter;
use super::driver::{Driver, Variables};
use super::facts::build_facts;
use super::lanes::Source;
use super::lock::lock_device;
use super::message::Request;
use super::panel::{Panel, Problem};
use super::upgrade::Upgrade;
use super::worker::{RETRY_INTERVAL, Worker};
use super::world::World;
use super::{Cell, Error, Machine, readiness, trial};
use brigade_device::runtime::{Options, Runtime};
use brigade_line_file::DeviceLine;
use brigade_net::tls::Dialer;
use brigade_protocol::DeviceKind;

const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Time allowed for a session to report that its last task has ended.
const LAST_REPORT: Duration = Duration::from_millis(100);

struct Member<'a> {
    device: &'a DeviceLine,
    machine: &'a Machine,
    panel: Arc<Panel>,
    driver: Driver,
}

/// The settings that are not in a cell file.
pub(super) struct Setup {
    pub variables: Variables,
    /// If set, the cell shuts down during a pause once its program has been replaced.
    pub upgrade: Option<Upgrade>,
}

/// Runs all devices until `shutdown` is cancelled, and then stops their machines.
pub(super) async fn run_cell(
    cell: &Cell,
    setup: &Setup,
    state_dir: &Path,
    shutdown: &CancellationToken,
) -> Result<(), Error> {
    cell.check()?;
    let dialer = Dialer::for_urls(cell.line.brokers.iter().map(String::as_str), cell.line.ca.as_deref());
    let dialer = dialer.map_err(|error| Error::Config(format!("ca: {error}")))?;
    let mut members = Vec::new();
    for ((device, machine), declared) in cell.devices().zip(&cell.declarations) {
        let dir = state_dir.join(cell.line.kitchen.as_str()).join(device.id.as_str());
        let Some(lock) = shutdown.run_until_cancelled(lock_device(&device.id, &dir)).await.transpose()? else {
            return Ok(());
        };
        trial::record_machine(machine, &dir);
        let facts = declared.declare(&device.id, build_facts(&cell.line, device, machine)?)?;
        let panel = Arc::new(Panel::new(device.id.clone(), facts, *declared, dir));
        let driver = Driver::new(machine, lock, panel.clone(), &setup.variables)?;
        driver.take_over_heat().map_err(Error::Shell)?;
        members.push(Member { device, machine, panel, driver });
    }
    let devices = members.iter().map(|member| member.run_device(cell, member.list_ovens(&members), &dialer, shutdown));
    let upgrade = async {
        if let Some(upgrade) = &setup.upgrade {
            upgrade
                .shut_down_in_pause(&members.iter().map(|member| &*member.panel).collect::<Vec<_>>(), shutdown)
                .await;
        }
        std::future::pending().await
    };
    tokio::select! {
        results = join_all(devices) => results.into_iter().collect(),
        never = upgrade => never,
        never = brigade_host::task::keep_turning() => never,
    }
}

impl Member<'_> {
    fn list_ovens(&self, members: &[Member<'_>]) -> Vec<Arc<Panel>> {
        let is_served = |oven: &Machine| oven.filled_by.iter().chain(&oven.emptied_by).any(|id| *id == self.device.id);
        members.iter().filter(|oven| is_served(oven.machine)).map(|oven| oven.panel.clone()).collect()
    }

    async fn run_device(
        &self,
        cell: &Cell,
        ovens: Vec<Arc<Panel>>,
        dialer: &Dialer,
        shutdown: &CancellationToken,
    ) -> Result<(), Error> {
        let (panel, driver, stopped) = (&self.panel, &self.driver, CancellationToken::new());
        let (world, link) = World::create_link(cell, panel, dialer);
        let mut adapter = Adapter::new(panel.clone(), cell.line.kitchen.clone(), shutdown.clone());
        let serve = |lane| {
            Worker { lane, panel, driver, ovens: &ovens, world: &world, shutdown }.serve_lane(adapter.open_queue(lane))
        };
        let workers = join_all(panel.facts.lanes.iter().copied().map(serve));
        let work = async {
            let result: Result<(), Error> = workers.await.into_iter().collect();
            sleep(LAST_REPORT).await;
            stopped.cancel();
            result.and_then(|()| driver.confirm_shutdown().map_err(Error::Shell))
        };
        let session = self.run_session(adapter, self.build_options(cell, dialer), &stopped);
        let changeovers = stopped.run_until_cancelled(change_programs(panel, driver));
        tokio::join!(
            work,
            changeovers,
            stopped.run_until_cancelled(readiness::follow(panel, self.machine, || self.lacks_reading())),
            driver.watch_machine(&stopped),
            stopped.run_until_cancelled(link.follow_world()),
            session
        )
        .0
    }

    fn build_options(&self, cell: &Cell, dialer: &Dialer) -> Options {
        Options {
            password: self.device.key.clone(),
            controller_keys: cell.line.controller_keys.clone(),
            dialer: dialer.clone(),
            ..Options::new(cell.line.kitchen.clone(), self.device.id.clone(), cell.line.brokers.clone())
        }
    }

    async fn run_session(&self, adapter: Adapter, options: Options, stop: &CancellationToken) {
        if stop.run_until_cancelled(self.wait_for_sensor()).await.is_some() {
            // Only the session switches off the heat of an overdue pizza, so the heat is leased only while the session runs.
            tokio::join!(
                Runtime::new(adapter, options).run(stop.clone()),
                stop.run_until_cancelled(self.driver.renew_heat())
            );
        }
    }

    fn lacks_reading(&self) -> bool {
        let needs_sensor = self.device.kind == DeviceKind::Oven && self.machine.filled_by.is_empty();
        needs_sensor && self.panel.lanes.lock().source == Source::Memory
    }

    /// Waits for an oven's first sensor reading, because its session must know at power-up which slots are occupied (rule R9.7).
    async fn wait_for_sensor(&self) {
        if self.lacks_reading() {
            let id = &self.device.id;
            tracing::info!(
                "Device {id} is waiting for its machine to report `occupied` before connecting. If the oven has no sensor, set `filled_by`"
            );
            while self.lacks_reading() {
                sleep(POLL_INTERVAL).await;
            }
        }
    }
}

/// Tells an oven's machine to change its program. The oven must accept no bake until the machine has confirmed the change.
///
/// Never returns. After a failure, the oven reports STOPPED, so its session and the kitchen start the changeover again.
async fn change_programs(panel: &Panel, driver: &Driver) {
    let mut wanted = panel.program.subscribe();
    while let Ok(Some(program)) = wanted.wait_for(Option::is_some).await.map(|program| program.clone()) {
        if let Err(failure) = driver.send_limited(&Request::for_program(&panel.id, &program)).await {
            panel.report_problem(Problem::SetProgram, &failure);
            tokio::time::sleep(RETRY_INTERVAL).await;
        } else {
            panel.clear_problem(Problem::SetProgram);
            panel.program.send_if_modified(|wanted| wanted.take_if(|wanted| *wanted == program).is_some());
        }
    }
}
