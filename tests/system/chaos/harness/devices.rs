//! The simulated devices. They run in a separate process, or in the test process if the test controls individual devices.

use std::process::Stdio;

use brigade_device_sim::line;
use brigade_device_sim::line::{Line, LineHandle};
use brigade_testkit::process::Process;
use tokio_util::sync::CancellationToken;

use super::net::Party;
use super::site::KITCHEN;
use super::{TestKitchen, program};

/// Where the devices run.
pub(super) enum Devices {
    Process {
        /// The process is killed when this value is dropped.
        _running: Process,
    },
    Here(Box<LineHandle>),
    Off,
}

/// Returns a line file for the demo's devices. `faults` maps device IDs to fault injection settings.
pub fn line_with(faults: &[(&str, &str)]) -> String {
    let kinds = [
        ("robot1", "robot.before_oven", ""),
        ("robot2", "robot.before_oven", ""),
        ("oven1", "oven", ""),
        ("oven2", "oven", ""),
        ("oven3", "oven", ""),
        ("robot3", "robot.after_oven", ""),
        ("robot4", "robot.after_oven", ""),
        ("camera1", "camera", "prep"),
        ("camera2", "camera", "bake"),
    ];
    let device = |(id, kind, stage): (&str, &str, &str)| {
        let stages = if stage.is_empty() { String::new() } else { format!("\"{stage}\"") };
        let broken = faults.iter().find(|(device, _)| *device == id).map_or("", |(_, faults)| faults);
        format!("[[device]]\nid = \"{id}\"\nkind = \"{kind}\"\nstages = [{stages}]\nfaults = {{ {broken} }}\n")
    };
    // A task with an `after` field may start up to `orphan_ms` after its lease has expired. To keep the tests short, use a lower
    // `orphan_ms` than a real site would.
    let head =
        format!("kitchen = \"{KITCHEN}\"\nbrokers = [\"mqtt://127.0.0.1:1\"]\nspeed_pct = 4000\norphan_ms = 3000\n");
    kinds.into_iter().fold(head, |text, kind| text + &device(kind))
}

impl TestKitchen {
    pub(super) fn start_devices(&mut self, here: bool, missing: &[&str]) {
        self.devices = if here { self.devices_here(missing) } else { self.devices_as_process() };
    }

    pub(super) fn devices_as_process(&self) -> Devices {
        let mut command = self.net.command(Party::Devices, &program());
        command.arg("device").arg("--line").arg(self.site.line()).arg("--record").arg(self.site.history());
        command.args(self.site.broker_urls().iter().flat_map(|url| ["--broker", url]));
        command.stdin(Stdio::null());
        let devices = Process::start(command, &self.site.dir().join("devices.log"));
        self.net.register_process(Party::Devices, devices.id());
        Devices::Process { _running: devices }
    }

    fn devices_here(&self, missing: &[&str]) -> Devices {
        let line = Line::load(&self.site.line()).expect("the line file is valid");
        let (brokers, record) = (self.site.broker_urls(), Some(self.site.history()));
        let _inside = self.runtime.enter();
        let handle = line::start(Line { brokers, record, ..line }, CancellationToken::new())
            .expect("the devices can be started");
        for device in missing {
            handle.kill(&device.parse().expect("the device ID is valid"));
        }
        Devices::Here(Box::new(handle))
    }

    /// Returns the devices. Panics if they run in a separate process.
    pub fn line(&self) -> &LineHandle {
        match &self.devices {
            Devices::Here(handle) => handle,
            Devices::Process { .. } | Devices::Off => panic!("the devices are not running in this process"),
        }
    }
}
