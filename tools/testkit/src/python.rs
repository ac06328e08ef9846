//! Runs `robot.py`, which was written using only the documentation in docs/, as a third-party robot would be.

use std::process::{Child, Command, Stdio};

/// A robot process that is killed on drop.
pub struct Robot(Child);

impl Drop for Robot {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Robot {
    pub fn start(broker: &str, kitchen: &str, id: &str) -> Self {
        let script = crate::repository().join("tests/python/client/robot.py");
        let mut command = Command::new(interpreter());
        command.arg(script).args([broker, kitchen, id]).stdin(Stdio::null());
        Self(command.spawn().expect("Python can be started"))
    }
}

/// Returns a Python interpreter that has paho-mqtt installed. `make test` installs the package for Debian's Python, which may not be the
/// first one in PATH.
fn interpreter() -> &'static str {
    let has_paho = |python: &&str| {
        let tried = Command::new(python).args(["-c", "import paho.mqtt.client"]).stderr(Stdio::null()).status();
        tried.is_ok_and(|status| status.success())
    };
    ["/usr/bin/python3", "python3"].into_iter().find(has_paho).expect("python3-paho-mqtt is installed by `make test`")
}
