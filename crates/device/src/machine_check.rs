//! Finds out whether a silent broker's machine is gone. A device need not wait for such a broker as long as for a busy one.

use std::pin::Pin;
use std::time::Duration;

use brigade_mqtt::{Options, Publisher};
use brigade_net::presence::is_machine_gone;
use brigade_protocol::Millis;

/// Time allowed for a round trip on a local network.
const STEP_MS: Millis = 25;
/// Connecting to a broker and subscribing takes at least this many round trips.
const CONNECT_TRIPS: Millis = 3;

/// The check that follows the latest probe of the broker, while it runs.
#[derive(Default)]
pub(crate) struct MachineCheck(Option<Pin<Box<dyn Future<Output = bool> + Send>>>);

impl MachineCheck {
    /// Call this when the broker is probed. `connect_ms` is the time that it took to connect, so that a distant broker gets more.
    pub(crate) fn begin(publisher: &Publisher, broker: &str, others: &[String], connect_ms: Millis) -> Self {
        let Some(suspect) = find_address(broker) else { return Self::default() };
        let others = others.iter().filter(|url| *url != broker).filter_map(|url| find_address(url)).collect();
        let step = Duration::from_millis(STEP_MS.max(connect_ms / CONNECT_TRIPS));
        let publisher = publisher.clone();
        let received = publisher.count_received();
        Self(Some(Box::pin(async move {
            let is_silent = || publisher.count_received() == received;
            // Most probes are answered, and a broker may log each connection attempt.
            tokio::time::sleep(step).await;
            is_silent() && is_machine_gone(&suspect, others, step).await && is_silent()
        })))
    }

    /// Completes only if the machine is gone. The check continues if this future is dropped.
    pub(crate) async fn wait_for_loss(&mut self) {
        let is_gone = match &mut self.0 {
            Some(check) => check.await,
            None => false,
        };
        self.0 = None;
        if !is_gone {
            std::future::pending::<()>().await;
        }
    }
}

fn find_address(url: &str) -> Option<String> {
    Options::new(url, "").address().ok().map(|(host, port)| format!("{host}:{port}"))
}
