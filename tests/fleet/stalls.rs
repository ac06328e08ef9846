//! Attends to kitchens whose orders take long, and says what they are waiting for.

use std::time::Duration;

use tokio::sync::Mutex;

use crate::fleet::harness::Kitchen;

/// At the fleet's speed, a busy machine can spoil a step so that only a person can help. The cook comes after this time.
pub const COOK_AWAY: Duration = Duration::from_secs(30);

impl Kitchen {
    pub async fn send_cook(&mut self) {
        self.cook.work(&self.client, &Mutex::new(&mut self.processes)).await.expect("the devices are running");
    }

    /// Returns the kitchen's own account, which tells a stalled kitchen from a backend that has missed an outcome.
    pub async fn describe_stall(&self, order: &str) -> String {
        let mut lines = Vec::new();
        for path in [&format!("/v1/orders/{order}"), "/v1/incidents", "/v1/kitchen"] {
            lines.push(format!("{} {path}: {}", self.name, self.client.get(path).await.unwrap_or_default()));
        }
        lines.join("\n")
    }
}
