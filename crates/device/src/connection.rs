//! One of a device's connections to its brokers. `runtime` has the one in use, and `standby` the spare one.

use brigade_mqtt::{self as mqtt, Client, Event};
use brigade_protocol::{Epoch, Leader, LeaderState, Millis, decode};

pub(crate) struct Connection {
    pub client: Client,
    pub url: String,
    /// The `n` of its will, and of its birth message.
    pub number: u64,
    pub dialled_at: Millis,
    /// None until the broker has granted the subscriptions.
    pub subscribed_at: Option<Millis>,
    /// The latest leader that has announced itself through this broker.
    pub epoch: Epoch,
}

impl Connection {
    pub(crate) fn dial(options: mqtt::Options, number: u64, now: Millis) -> Result<Self, mqtt::Error> {
        let url = options.broker.clone();
        Ok(Self {
            client: Client::connect(options)?,
            url,
            number,
            dialled_at: now,
            subscribed_at: None,
            epoch: Epoch(0),
        })
    }

    /// Handles a verified `ctl/leader` message. `fence` is the highest epoch that the session has accepted.
    pub(crate) fn note_announcement(&mut self, payload: &[u8], fence: Epoch) {
        if decode::<Leader>(payload).is_ok_and(|leader| leader.st == LeaderState::Up && leader.epoch == fence) {
            self.epoch = fence;
        }
    }
}

/// Waits for the next event. Never completes if there is no connection.
pub(crate) async fn wait_for_event(connection: &mut Option<Connection>) -> Option<Event> {
    match connection {
        Some(connection) => connection.client.events.next().await,
        None => std::future::pending().await,
    }
}
