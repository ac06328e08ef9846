//! Moves a paired machine to a newly installed program. A restart stops the robots and makes an oven forget its pizzas, so it waits for a
//! pause in the work.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use tracing::info;

use super::panel::Panel;
use brigade_host::program::Program;
use brigade_protocol::Mode;

const CHECK_EVERY: Duration = Duration::from_millis(200);
/// A shorter gap between two tasks is part of the work.
const PAUSE: Duration = Duration::from_secs(30);
/// Interval between trials of a new program that does not start.
const RETRY_EVERY: Duration = Duration::from_secs(10);

pub(super) struct Upgrade {
    program: Program,
    is_due: AtomicBool,
}

impl Upgrade {
    pub(crate) fn of_this_process() -> io::Result<Self> {
        Ok(Self { program: Program::of_this_process()?, is_due: AtomicBool::new(false) })
    }

    /// Cancels `shutdown` once there is a new program that runs, and all devices have a pause.
    pub(crate) async fn shut_down_in_pause(&self, panels: &[&Panel], shutdown: &CancellationToken) {
        let mut pause_at = Instant::now();
        let mut is_installed = false;
        let mut trial_at = Instant::now();
        loop {
            sleep(CHECK_EVERY).await;
            if self.program.find_replacement().is_none() {
                is_installed = false;
            } else if !is_installed && Instant::now() >= trial_at {
                is_installed = self.program.try_out(&["--version".as_ref()]).await.is_ok();
                trial_at = Instant::now() + RETRY_EVERY;
                if is_installed {
                    info!("A new program is installed, so the adapter restarts at the next pause");
                }
            }
            // No await follows this check, so no task can begin before the shutdown.
            if !panels.iter().all(|panel| is_at_rest(panel)) {
                pause_at = Instant::now() + PAUSE;
            } else if is_installed && Instant::now() >= pause_at && !shutdown.is_cancelled() {
                self.is_due.store(true, Ordering::Relaxed);
                return shutdown.cancel();
            }
        }
    }

    /// Replaces this process with the new program, if that was the reason for the shutdown.
    pub(crate) fn restart_if_due(&self) -> io::Result<()> {
        if !self.is_due.load(Ordering::Relaxed) {
            return Ok(());
        }
        info!("The adapter is restarting with the new program");
        brigade_host::task::disarm_watchdog();
        Err(self.program.start_instead(std::env::args_os().skip(1)))
    }
}

/// The `stop` of a restart may move an arm, and staff may be reaching in during a hold or in manual mode.
fn is_at_rest(panel: &Panel) -> bool {
    let status = panel.read_status();
    let is_handled = *panel.is_held.borrow() || !matches!(status.mode, Mode::Automatic | Mode::Startup) || status.estop;
    !is_handled && !panel.contact.lock().has_tasks && status.holds.is_empty()
}
