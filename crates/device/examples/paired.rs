use std::path::PathBuf;

use brigade_adapter::pairing::{find_state_dir, run_paired};
use brigade_device::protocol::{Action, Attempt, CancelClass, DeviceKind, Facts, Lane, Millis, TaskStart};
use brigade_device::{Device, DeviceEvent, End, Status, shutdown};

/// A vision sensor whose GPIO pin reads 1 if the pizza is good.
pub struct Camera {
    pub pin: PathBuf,
    pub events: Vec<DeviceEvent>,
}

impl Device for Camera {
    fn facts(&self) -> Facts {
        Facts::new(DeviceKind::Camera, "1.0").with_action(Action::Inspect, CancelClass::Always, 20, 1_000)
    }

    fn status(&mut self, _: Millis) -> Status {
        Status::default()
    }

    // The library has already checked the signature, the epoch and the lease.
    fn start(&mut self, _: Millis, task: &TaskStart) {
        let verdict = match std::fs::read(&self.pin).as_deref() {
            Ok([b'1', ..]) => "PASS",
            Ok([b'0', ..]) => "FAIL",
            _ => "UNSURE",
        };
        let end = End::Finished { code: verdict.to_owned(), temp_dc: None };
        self.events.push(DeviceEvent::Ended { attempt: task.attempt.clone(), end });
    }

    fn poll(&mut self, _: Millis) -> Vec<DeviceEvent> {
        std::mem::take(&mut self.events)
    }

    // An inspection ends at once, and only ovens have overdue pizzas.
    fn stop(&mut self, _: Millis, _: &Attempt) {}
    fn hold(&mut self, _: Millis, _: bool) {}
    fn on_overdue(&mut self, _: Millis, _: Lane) {}
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let argument = |n| std::env::args().nth(n).ok_or("usage: paired CODE PIN_FILE");
    let camera = Camera { pin: argument(2)?.into(), events: Vec::new() };
    let state_dir = find_state_dir().ok_or("this user has no home directory")?;
    Ok(run_paired(camera, "camera1".parse()?, &argument(1)?, &state_dir, &shutdown::on_signals()?).await?)
}
