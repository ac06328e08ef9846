//! Firmware for a single-slot oven. Its I/O pins are represented by the files `sensor` and `heater`. Each file contains 0 or 1, as in Linux
//! GPIO.
//!
//! Run the firmware in the directory that contains these files. Its argument is the URL of a broker that serves kitchen `k1`.

use std::{env, fs, path::PathBuf};

use brigade_device::protocol::{Attempt, Facts, Hold, Lane, Millis, TaskStart};
use brigade_device::runtime::{Options, Runtime};
use brigade_device::{Device, DeviceEvent, End, Status};

const FACTS: &str = r#"{"kind": "oven", "fw": "1.0", "proto": 1, "lanes": [0],
    "actions": [{"name": "bake", "cancel": "NEVER", "typ_ms": 150000, "max_ms": 600000}]}"#;

#[derive(Default)]
pub struct Oven {
    pub pins: PathBuf,
    /// The running bake, and the time at which it ends.
    pub bake: Option<(Attempt, Millis)>,
}

impl Device for Oven {
    fn facts(&self) -> Facts {
        serde_json::from_str(FACTS).expect("the facts are valid")
    }
    fn status(&mut self, _: Millis) -> Status {
        // Treat the slot as occupied if the sensor can't be read, so that no robot loads it.
        let is_empty = fs::read(self.pins.join("sensor")).is_ok_and(|level| level.starts_with(b"0"));
        Status { holds: if is_empty { vec![] } else { vec![Hold { lane: 0, pizza: None }] }, ..Status::default() }
    }
    /// Starts a bake. The library has already checked the epoch, the lease and the slot.
    fn start(&mut self, now: Millis, task: &TaskStart) {
        self.bake = Some((task.attempt.clone(), now + task.params.ms.unwrap_or(0)));
    }
    fn stop(&mut self, _: Millis, _: &Attempt) {} // A bake is never cancelled.
    fn hold(&mut self, _: Millis, _: bool) {} // Ovens keep heating.
    /// Stops heating when a pizza is overdue. The library also calls this method for a `heat.off` instruction.
    fn on_overdue(&mut self, _: Millis, _: Lane) {
        self.bake = None;
    }
    /// Called at least every 20 ms.
    fn poll(&mut self, now: Millis) -> Vec<DeviceEvent> {
        let ended = self.bake.take_if(|(_, ends_at)| now >= *ends_at);
        fs::write(self.pins.join("heater"), if self.bake.is_some() { "1" } else { "0" }).expect("the pin is writable");
        let end = End::Finished { code: String::new(), temp_dc: None };
        Vec::from_iter(ended.map(|(attempt, _)| DeviceEvent::Ended { attempt, end }))
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let broker = env::args().nth(1).ok_or("usage: oven mqtt://HOST:PORT")?;
    let options = Options::new("k1".parse()?, "oven1".parse()?, vec![broker]);
    Runtime::new(Oven::default(), options).run(brigade_device::shutdown::on_signals()?).await;
    Ok(fs::write("heater", "0")?)
}
