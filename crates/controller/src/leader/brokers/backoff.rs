//! Delays reconnects to a broker. Used by `link`.
//!
//! If two nodes use the same client ID, the broker disconnects one whenever the other connects. The node whose cluster controls the devices
//! has priority and reconnects immediately. The other node waits longer after each disconnect.

use std::time::{Duration, Instant};

use tokio::time::sleep;

const PAUSE_MIN: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(500);

/// Maximum reconnect delay when the broker repeatedly accepts and then closes the connection. Applies only if this node's cluster does not
/// control the devices.
const ABSENCE_MAX: Duration = Duration::from_secs(300);

/// A connection that lasts this long is considered stable. If a higher-priority node were using the same client ID, the broker would have
/// closed the connection by then.
const STABLE: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(super) struct Backoff {
    pause: Duration,
    absence: Duration,
}

impl Backoff {
    /// Waits until the next connection attempt is due. The `lasted` parameter is the duration of the last connection, or None if the broker
    /// did not accept that connection.
    pub(in crate::leader) async fn wait(&mut self, lasted: Option<Duration>, has_priority: impl Fn() -> bool) {
        match lasted {
            Some(lasted) if lasted >= STABLE => *self = Self::default(),
            Some(_) => self.wait_for_priority_or_timeout(has_priority).await,
            None => {}
        }
        self.pause = (2 * self.pause).clamp(PAUSE_MIN, PAUSE_MAX);
        sleep(self.pause).await;
    }

    async fn wait_for_priority_or_timeout(&mut self, has_priority: impl Fn() -> bool) {
        self.absence = (4 * self.absence).clamp(PAUSE_MAX, ABSENCE_MAX);
        let began = Instant::now();
        while !has_priority() && began.elapsed() < self.absence {
            sleep(PAUSE_MAX / 5).await;
        }
    }
}
