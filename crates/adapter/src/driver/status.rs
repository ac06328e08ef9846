//! Polls a machine's sensors and switches, with the status command or `GET /status`.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use super::{Driver, Form, Listener, limit_time};
use crate::message::{Failure, Request};
use crate::panel::Problem;
use brigade_protocol::DeviceKind;

const INTERVAL: Duration = Duration::from_millis(200);
/// Number of consecutive failures after which the device is stopped. A single lost request should not interrupt the kitchen.
const FAILURES_MAX: u64 = 3;

impl Driver {
    /// Polls the machine's status in an endless loop. This function returns only if the machine does not support status requests.
    pub(super) async fn poll_status(&self) {
        let (mut failures, mut has_status) = (0, false);
        loop {
            match limit_time(self.read_status(has_status)).await.flatten() {
                Ok(false) => return self.confirm_without_status().await,
                Ok(true) => {
                    (failures, has_status) = (0, true);
                    self.panel.confirm_status();
                }
                Err(_) if failures + 1 < FAILURES_MAX => failures += 1,
                Err(failure) => self.panel.report_problem(Problem::Status, &failure),
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// Marks the machine as ready without requesting its status. Used for machines that don't support status requests.
    ///
    /// If the machine is an oven with a `--lines` program, this function first waits for a message from the program. Ovens are never sent a
    /// `stop` request, so that message is the only evidence that the program is running. Without this check, a pizza could be unloaded on a
    /// timer without ever having been baked.
    async fn confirm_without_status(&self) {
        if matches!(self.form, Form::Lines(_)) && self.panel.facts.kind == DeviceKind::Oven {
            tracing::info!(
                r#"Device {} will be ready once its program prints a status, such as {{"mode": "AUTOMATIC"}}"#,
                self.panel.id
            );
            let _ = self.panel.has_spoken.subscribe().wait_for(|has_spoken| *has_spoken).await;
        }
        self.panel.confirm_status();
    }

    /// Requests the machine's status and applies it. Returns false if the machine does not support status requests. If `is_expected` is
    /// set, a missing status is an error instead.
    async fn read_status(&self, is_expected: bool) -> Result<bool, Failure> {
        let is_received = Arc::new(AtomicBool::new(false));
        let (panel, flag, version) = (self.panel.clone(), is_received.clone(), self.panel.lanes.lock().version());
        let stops = panel.position.count_stops();
        let listener: Listener = Arc::new(move |message| {
            flag.store(true, Ordering::Relaxed);
            panel.apply_polled_status(message, version).map(|()| panel.position.note_status(message, stops))
        });
        let request = Request::for_control(&self.panel.id, "status", self.panel.facts.lanes[0]);
        let is_offered = match (&self.status_command, &self.form) {
            (Some(command), _) => self.run_command(command, &request, &listener).await.map(|_| true)?,
            (None, Form::Http(http)) => http.get_status(&listener).await?,
            (None, Form::Exec(_) | Form::Lines(_) | Form::Timer) => false,
        };
        if (is_offered || is_expected) && !is_received.load(Ordering::Relaxed) {
            return Err(Failure::bad_output("the machine sent no status message"));
        }
        Ok(is_offered)
    }
}
