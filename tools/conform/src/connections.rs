//! Opens broker connections for the test bench itself, for additional clients, and for clients that impersonate the device.

use super::bench::Bench;
use super::{Error, Options, Stop};
use brigade_mqtt::{self as mqtt, Client, Event, Qos};
use brigade_protocol::{DeviceId, Id, Leaf, Topic};

impl Bench {
    /// Connects another client to the same broker.
    pub(super) async fn another(&self, filters: &[(String, Qos)]) -> Result<Client, Stop> {
        Ok(another_client(&self.options, filters).await?)
    }
}

/// Returns the bench's subscriptions. They all use QoS 1, because a subscription with a lower QoS would hide the QoS at which the device
/// published each message.
pub(super) fn filters(options: &Options) -> Vec<(String, Qos)> {
    let own = |leaf: Leaf| Topic::Device(options.device.clone(), leaf).name(&options.kitchen);
    let leaves = Leaf::FROM_DEVICE.into_iter().chain([Leaf::Lease]).map(own);
    leaves.chain([Topic::Leader.name(&options.kitchen)]).map(|filter| (filter, Qos::AtLeastOnce)).collect()
}

/// Connects with a new, unique client ID.
pub(super) async fn another_client(options: &Options, filters: &[(String, Qos)]) -> Result<Client, Error> {
    let user = options.credentials.as_ref().map_or(options.kitchen.as_str(), |(user, _)| user);
    let client_id = format!("{user}:conform.{:08x}", rand::random::<u32>());
    connect_as(options, client_id, filters).await
}

/// Connects with the given client ID, and waits until the connection and its subscriptions are established.
pub(super) async fn connect_as(options: &Options, id: String, filters: &[(String, Qos)]) -> Result<Client, Error> {
    let mut mqtt = mqtt::Options::new(options.broker.clone(), id);
    mqtt.credentials = options.credentials.clone();
    mqtt.dialer = options.dialer.clone();
    mqtt.subscriptions = filters.to_vec();
    let mut client = Client::connect(mqtt).map_err(Error::Broker)?;
    loop {
        match client.events.next().await {
            Some(Event::Connected { .. }) if filters.is_empty() => return Ok(client),
            Some(Event::Subscribed) => return Ok(client),
            Some(Event::Ended(error)) => return Err(Error::Broker(error)),
            None => return Err(Error::Broker(mqtt::Error::Ended { why: "closed".to_owned() })),
            Some(Event::Connected { .. } | Event::Message(_)) => {}
        }
    }
}

/// Returns the client ID that a device must use.
pub(super) fn client_id(kitchen: &Id, device: &DeviceId) -> String {
    format!("{kitchen}.{device}")
}
