//! A child process that is killed at the end of the test.

use std::process::Child;

use rustix::io::retry_on_intr;
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};

/// A process that is killed (SIGKILL) on drop.
pub struct Running(pub Child);

impl Running {
    /// Returns once every thread has stopped. On a busy machine, some keep working for a while after the signal has been sent.
    pub fn suspend(&self) {
        self.signal(Signal::STOP);
        let changes = WaitIdOptions::STOPPED | WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        let _ = retry_on_intr(|| waitid(WaitId::Pid(Pid::from_child(&self.0)), changes));
    }

    pub fn signal(&self, signal: Signal) {
        let pid = Pid::from_raw(self.0.id() as i32).expect("the process ID is not 0");
        kill_process(pid, signal).expect("the process can receive signals");
    }

    /// Returns the exit code, or -1 if the process was terminated by a signal. Returns None if it is still running.
    pub fn exit_code(&mut self) -> Option<i32> {
        self.0.try_wait().expect("the child's status can be read").map(|status| status.code().unwrap_or(-1))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
