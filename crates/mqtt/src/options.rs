//! Defines connection options and outgoing messages.

use std::time::Duration;

use bytes::Bytes;

use brigade_net::tls::Dialer;

use super::Error;

/// Options for one connection.
#[derive(Clone, Debug)]
pub struct Options {
    /// `mqtt://host:port` (default port 1883), or `mqtts://host:port` (default port 8883).
    pub broker: String,
    /// TLS settings, for a broker that uses TLS.
    pub dialer: Dialer,
    /// Client ID. If a second client connects with the same ID, the broker disconnects the first one.
    pub client_id: String,
    /// User name and password, if the broker requires them.
    pub credentials: Option<(String, String)>,
    /// Will message, which the broker publishes if the connection ends without a DISCONNECT packet.
    pub will: Option<Publication>,
    /// Topic filters with their quality of service. The client subscribes to them as soon as it is connected.
    pub subscriptions: Vec<(String, Qos)>,
    /// Keep-alive interval, which the client uses to detect a dead connection. The broker disconnects a client that is silent for 1.5
    /// times this interval.
    pub keep_alive: Duration,
    pub connect_timeout: Duration,
    /// Makes the first packet large, so that the connection fails if its path loses large packets.
    pub tests_path: bool,
    /// State that the broker keeps for this client between connections.
    pub session: Session,
    /// How received messages are acknowledged.
    pub acks: Acks,
    /// Capacity of both the send queue and the event queue. If the send queue is full, publishing fails. If the event queue is full, the
    /// connection stops reading, so that a slow reader applies backpressure to the broker instead of using up memory.
    pub capacity: usize,
}

impl Options {
    /// Returns options with a clean session, automatic acknowledgements, a keep-alive of 10 s, a connect timeout of 3 s and a capacity of
    /// 1,024.
    pub fn new(broker: impl Into<String>, client_id: impl Into<String>) -> Self {
        Self {
            broker: broker.into(),
            dialer: Dialer::plain(),
            client_id: client_id.into(),
            credentials: None,
            will: None,
            subscriptions: Vec::new(),
            keep_alive: Duration::from_secs(10),
            connect_timeout: Duration::from_secs(3),
            tests_path: false,
            session: Session::Clean,
            acks: Acks::Automatic,
            capacity: 1_024,
        }
    }

    /// Returns the host and the port of the broker.
    pub fn address(&self) -> Result<(String, u16), Error> {
        let parse = || {
            let plain = self.broker.strip_prefix("mqtt://").map(|address| (address, 1883));
            let (address, port) = plain.or(self.broker.strip_prefix("mqtts://").map(|address| (address, 8883)))?;
            let address = address.trim_end_matches('/');
            let (host, port) = match address.rsplit_once(':') {
                Some((host, port)) => (host, port.parse().ok()?),
                None => (address, port),
            };
            (!host.is_empty()).then(|| (host.to_owned(), port))
        };
        parse().ok_or_else(|| Error::Address { url: self.broker.clone() })
    }

    /// Returns true if the broker uses TLS.
    pub(super) fn is_secure(&self) -> bool {
        self.broker.starts_with("mqtts://")
    }
}

/// Quality of service. Level 2 is not used, because it guarantees exactly-once delivery only to the broker, and not end to end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Qos {
    /// QoS 0.
    AtMostOnce,
    /// QoS 1.
    AtLeastOnce,
}

impl From<u8> for Qos {
    fn from(qos: u8) -> Self {
        if qos == 0 { Self::AtMostOnce } else { Self::AtLeastOnce }
    }
}

/// State that the broker keeps between connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Session {
    /// The broker keeps no state.
    Clean,
    /// The broker keeps subscriptions, and queues messages while the client is offline.
    Resume {
        /// How long the broker keeps the session after a disconnect.
        expiry: Duration,
    },
}

/// How QoS 1 messages are acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Acks {
    /// The client acknowledges messages as soon as they arrive.
    Automatic,
    /// The caller acknowledges each message with `Publisher::ack`, once the effect of the message is durable.
    Manual,
}

/// A message to publish.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Publication {
    pub topic: String,
    pub payload: Bytes,
    pub qos: Qos,
    /// Whether the broker keeps the message for later subscribers.
    pub retain: bool,
    /// Maximum time that brokers may keep the message before delivery, rounded up to seconds.
    pub expiry: Option<Duration>,
}

impl Publication {
    /// Creates a message that is not retained and does not expire.
    pub fn new(topic: impl Into<String>, payload: impl Into<Bytes>, qos: Qos) -> Self {
        Self { topic: topic.into(), payload: payload.into(), qos, retain: false, expiry: None }
    }

    /// Sets whether the broker keeps the message for later subscribers.
    pub fn retained(self, retain: bool) -> Self {
        Self { retain, ..self }
    }

    /// Sets the maximum time that brokers may keep the message before delivery.
    pub fn expiring(self, expiry: Duration) -> Self {
        Self { expiry: Some(expiry), ..self }
    }

    /// Returns the expiry in whole seconds. It is rounded up, because 0 would mean "drop immediately".
    pub(super) fn expiry_s(&self) -> Option<u32> {
        self.expiry.map(|expiry| u32::try_from(expiry.as_millis().div_ceil(1_000)).unwrap_or(u32::MAX).max(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn url_is_parsed_into_host_and_port() {
        let address = |url: &str| Options::new(url, "x").address();
        assert_eq!(address("mqtt://localhost:18830"), Ok(("localhost".to_owned(), 18830)));
        assert_eq!(address("mqtt://10.0.0.1"), Ok(("10.0.0.1".to_owned(), 1883)));
        assert_eq!(address("mqtts://10.0.0.1"), Ok(("10.0.0.1".to_owned(), 8883)));
        for url in ["", "localhost:1883", "mqtt://", "mqtt://:1", "mqtt://h:x", "http://h:1"] {
            assert!(address(url).is_err(), "{url}");
        }
    }

    #[test]
    fn expiry_is_rounded_up_to_seconds() {
        let publication = Publication::new("t", "x", Qos::AtMostOnce);
        assert_eq!(publication.clone().expiring(Duration::from_millis(1)).expiry_s(), Some(1));
        assert_eq!(publication.expiring(Duration::from_millis(1_001)).expiry_s(), Some(2));
    }
}
