//! Firmware for a vision sensor. The sensor's GPIO pin reads 1 if the pizza is good. Usage: camera mqtt://HOST:PORT PIN_FILE

use brigade_device::protocol::{Attempt, Facts, Lane, Millis, TaskStart};
use brigade_device::{Device, DeviceEvent, End, Status, runtime};

/// Path of the GPIO pin's file, and the results that the library has not yet collected.
pub struct Camera(pub std::path::PathBuf, pub Vec<DeviceEvent>);

impl Device for Camera {
    fn facts(&self) -> Facts {
        let facts = r#"{"kind": "camera", "fw": "1.0", "proto": 1, "lanes": [0],
            "actions": [{"name": "inspect", "cancel": "ALWAYS", "typ_ms": 20, "max_ms": 1000}]}"#;
        serde_json::from_str(facts).expect("the facts are valid")
    }
    fn status(&mut self, _: Millis) -> Status {
        Status::default()
    }
    /// Inspects the pizza. The library has already checked the epoch and the lease.
    fn start(&mut self, _: Millis, task: &TaskStart) {
        let code = std::fs::read(&self.0).map_or("UNSURE", |pin| if pin.starts_with(b"1") { "PASS" } else { "FAIL" });
        let end = End::Finished { code: code.to_owned(), temp_dc: None };
        self.1.push(DeviceEvent::Ended { attempt: task.attempt.clone(), end });
    }
    fn stop(&mut self, _: Millis, _: &Attempt) {} // An inspection ends immediately.
    fn hold(&mut self, _: Millis, _: bool) {}
    fn on_overdue(&mut self, _: Millis, _: Lane) {} // Only for ovens.
    /// Called at least every 20 ms.
    fn poll(&mut self, _: Millis) -> Vec<DeviceEvent> {
        std::mem::take(&mut self.1)
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let argument = |n| std::env::args().nth(n).ok_or("usage: camera mqtt://HOST:PORT PIN_FILE");
    let options = runtime::Options::new("k1".parse()?, "camera1".parse()?, vec![argument(1)?]);
    runtime::Runtime::new(Camera(argument(2)?.into(), vec![]), options)
        .run(brigade_device::shutdown::on_signals()?)
        .await;
    Ok(())
}
