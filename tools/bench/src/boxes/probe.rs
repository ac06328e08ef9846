//! Paired devices that only record when they are put on hold. They use the same library as `brigade robot`.

use std::sync::Arc;
use std::time::Instant;

use anyhow::Result;
use parking_lot::Mutex;
use serde_json::json;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::kitchen::{Kitchen, wait_for};
use brigade_adapter::pairing::Pairing;
use brigade_device::runtime::{Options, Runtime};
use brigade_device::{Device, DeviceEvent, Session, Status};
use brigade_net::tls::Dialer;
use brigade_protocol::{Attempt, DeviceId, Facts, Lane, Millis, TaskStart};

/// Four for each broker.
const DEVICES: usize = 12;

#[derive(Default)]
struct Seen {
    /// True if a controller has answered a heartbeat.
    is_answered: bool,
    held_at: Option<Instant>,
}

struct Probe {
    hb_ms: Millis,
    seen: Arc<Mutex<Seen>>,
}

impl Device for Probe {
    fn facts(&self) -> Facts {
        let inspect = json!({ "name": "inspect", "cancel": "ALWAYS", "typ_ms": 20, "max_ms": 1_000 });
        let facts = json!({ "kind": "camera", "fw": "probe", "proto": 1, "lanes": [0], "hb_ms": self.hb_ms, "actions": [inspect] });
        serde_json::from_value(facts).expect("the facts are valid")
    }

    fn status(&mut self, _: Millis) -> Status {
        Status::default()
    }

    fn hold(&mut self, _: Millis, is_held: bool) {
        self.seen.lock().held_at = is_held.then(Instant::now);
    }

    fn on_step(&mut self, _: Millis, session: &Session) {
        self.seen.lock().is_answered = session.answered_at().is_some();
    }

    // The kitchen has no orders, so there are no tasks.
    fn start(&mut self, _: Millis, _: &TaskStart) {}
    fn stop(&mut self, _: Millis, _: &Attempt) {}
    fn on_overdue(&mut self, _: Millis, _: Lane) {}
    fn poll(&mut self, _: Millis) -> Vec<DeviceEvent> {
        Vec::new()
    }
}

#[derive(Default)]
pub(crate) struct Probes {
    seen: Vec<Arc<Mutex<Seen>>>,
    tasks: JoinSet<Probe>,
    stop: CancellationToken,
}

impl Probes {
    pub async fn pair(kitchen: &Kitchen) -> Result<Pairing> {
        let devices: Result<Vec<DeviceId>, _> = (0..DEVICES).map(|n| format!("probe{n}").parse()).collect();
        Pairing::establish(&kitchen.invite("device").await?.parse()?, &devices?, kitchen.dir.path()).await
    }

    pub fn start(Pairing { grant, ca }: &Pairing) -> Result<Self> {
        let mut probes = Self::default();
        for (n, (device, password)) in grant.passwords.iter().enumerate() {
            let mut options = Options::new(grant.kitchen.parse()?, device.parse()?, grant.brokers.clone());
            options.brokers.rotate_left(n % grant.brokers.len());
            options.controller_keys = grant.controller_keys.iter().map(|key| key.parse()).collect::<Result<_, _>>()?;
            (options.password, options.dialer) = (Some(password.clone()), Dialer::trusting(ca)?);
            let probe = Probe { hb_ms: grant.hb_ms, seen: Arc::default() };
            probes.seen.push(probe.seen.clone());
            probes.tasks.spawn(Runtime::new(probe, options).run(probes.stop.clone()));
        }
        Ok(probes)
    }

    /// Returns true if every device has a controller, and none is on hold.
    pub fn are_free(&self) -> bool {
        self.seen.iter().map(|seen| seen.lock()).all(|seen| seen.is_answered && seen.held_at.is_none())
    }

    pub fn count_free(&self) -> usize {
        self.seen.iter().filter(|seen| seen.lock().held_at.is_none()).count()
    }

    pub async fn wait_until_free(&self) -> Result<()> {
        wait_for("the devices to connect", async || self.are_free().then_some(())).await
    }

    /// Waits until every device is on hold, and returns the time at which the last one obeyed.
    pub async fn wait_for_hold(&self) -> Result<Instant> {
        let list_holds = || self.seen.iter().map(|seen| seen.lock().held_at).collect::<Option<Vec<_>>>();
        wait_for("the devices to obey", async || list_holds()?.into_iter().max()).await
    }

    pub async fn stop(self) {
        self.stop.cancel();
        self.tasks.join_all().await;
    }
}
