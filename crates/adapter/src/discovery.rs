//! Discovers a kitchen's name from the retained announcement that its leader publishes. Works only if the brokers require no credentials.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout_at};

use super::Error;
use brigade_mqtt::{Client, Event, Options, Qos};
use brigade_net::tls::Dialer;
use brigade_protocol::{Id, Topic};

/// How long to wait for retained messages. MQTT does not indicate when all of them have been sent.
const LISTENING_TIME: Duration = Duration::from_millis(500);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Waits until a broker is reachable. Returns the name of the kitchen that uses it, or None if no controller has used the broker.
pub(crate) async fn discover_kitchen(brokers: &[String]) -> Result<Option<Id>, Error> {
    let dialer =
        Dialer::for_urls(brokers.iter().map(String::as_str), None).map_err(|error| Error::Config(error.to_string()))?;
    for broker in brokers.iter().cycle() {
        match list_kitchens(broker, &dialer).await {
            Ok(names) if names.is_empty() => {
                tracing::warn!(
                    "{broker} has announced no kitchen, so the default name is used. On RabbitMQ, always set --kitchen"
                );
                return Ok(None);
            }
            Ok(mut names) if names.len() <= 1 => return Ok(names.pop_first()),
            Ok(names) => {
                return Err(Error::Config(format!(
                    "{broker} serves the kitchens {names:?}: choose one with --kitchen"
                )));
            }
            Err(error) => tracing::warn!(
                "The adapter can't use {broker}: {error}. Check --broker, or use --file in a closed kitchen"
            ),
        }
        sleep(RETRY_INTERVAL).await;
    }
    Ok(None)
}

async fn list_kitchens(broker: &str, dialer: &Dialer) -> Result<BTreeSet<Id>, brigade_mqtt::Error> {
    let mut client = subscribe(broker, dialer, "brigade/v1/+/ctl/leader".to_owned())?;
    let (mut names, mut deadline) = (BTreeSet::new(), None);
    loop {
        let event = match deadline {
            Some(deadline) => timeout_at(deadline, client.events.next()).await.unwrap_or(None),
            None => client.events.next().await,
        };
        match event {
            Some(Event::Connected { .. }) => {}
            Some(Event::Subscribed) => deadline = Some(Instant::now() + LISTENING_TIME),
            Some(Event::Message(message)) => names.extend(Topic::parse(message.topic()).ok().map(|(name, _)| name)),
            Some(Event::Ended(error)) => return Err(error),
            None => return Ok(names),
        }
    }
}

/// Connects without credentials.
pub(super) fn subscribe(broker: &str, dialer: &Dialer, filter: String) -> Result<Client, brigade_mqtt::Error> {
    let mut options = Options::new(broker, format!("adapter.{:08x}", rand::random::<u32>()));
    options.dialer = dialer.clone();
    options.subscriptions = vec![(filter, Qos::AtMostOnce)];
    Client::connect(options)
}
