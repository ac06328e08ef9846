//! Ends a demo together with the processes that it has started.

use rustix::process::{Pid, Signal, kill_process};

use crate::demo::process::{Process, wait_for};

/// Stops the demo with SIGTERM when dropped. After SIGKILL, its devices would run on, and call ports that later tests use.
pub struct RunningDemo(pub Process);

impl Drop for RunningDemo {
    fn drop(&mut self) {
        let _ = kill_process(Pid::from_raw(self.0.id().cast_signed()).unwrap(), Signal::TERM);
        wait_for("the demo to exit", || (!self.0.is_running()).then_some(()));
    }
}
