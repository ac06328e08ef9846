//! Ends a connection to a broker that has stopped acknowledging this node's packets. `link` reads every connection through it.
//!
//! Messages from devices prove too little, because they keep arriving for a while after only the other direction has failed.

use std::time::Duration;

use tokio::time::{Interval, MissedTickBehavior, interval};

use brigade_host::clock::boottime_ms;
use brigade_kitchen::Millis;
use brigade_mqtt::{Client, Error, Event, Qos, Remedy, Silence};
use brigade_protocol::{Id, Leaf, controller_filters};

const CHECK_EVERY: Duration = Duration::from_millis(200);
/// Time without an acknowledgement until the broker is probed.
const PROBE_AFTER_MS: Millis = 600;
/// Time that the broker has for the probe. It covers two lost packets. The time that it took to connect is added.
const PROBE_MS: Millis = 900;
/// In a flood, an acknowledgement waits behind the other packets. This many between two checks count as one, because TCP
/// would not keep delivering them without hearing from this side.
const FLOOD_PACKETS: u64 = 100;
/// Time for connecting and subscribing. The library has no timeout for the second.
const SUBSCRIBE_MS: Millis = 3_000;
const SILENCE: &str = "the broker does not respond";

/// Returns true if `Probes` has ended the connection.
pub(super) fn is_silence(error: &Error) -> bool {
    matches!(error, Error::Ended { why } if why == SILENCE)
}

pub(super) struct Probes {
    /// The subscription that a probe repeats. Heartbeats are not retained, so none arrives twice.
    filter: String,
    checks: Interval,
    dialled_at: Millis,
    /// Set once the connection is subscribed.
    silence: Option<Silence>,
    /// Number of packets at the last check, and number of checks that have found a flood.
    received: u64,
    floods: u64,
}

impl Probes {
    pub(crate) fn new(kitchen: &Id) -> Self {
        let filter = controller_filters(kitchen).into_iter().find(|filter| filter.ends_with(Leaf::Hb.as_str()));
        let filter = filter.expect("a controller subscribes to heartbeats");
        let mut checks = interval(CHECK_EVERY);
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Self { filter, checks, dialled_at: boottime_ms(), silence: None, received: 0, floods: 0 }
    }

    /// Returns the connection's next event. That is `Event::Ended` if the broker is silent.
    pub(crate) async fn wait_for_event(&mut self, client: &mut Client) -> Option<Event> {
        loop {
            tokio::select! {
                // Time that this node needs for its own backlog does not count against the broker.
                biased;
                event = client.events.next() => {
                    if matches!(event, Some(Event::Subscribed)) {
                        let now = boottime_ms();
                        self.silence = Some(Silence::new(now, PROBE_AFTER_MS, PROBE_MS + now - self.dialled_at));
                    }
                    return event;
                }
                _ = self.checks.tick() => if self.is_dead(client, boottime_ms()) {
                    return Some(Event::Ended(Error::Ended { why: SILENCE.to_owned() }));
                },
            }
        }
    }

    fn is_dead(&mut self, Client { publisher, .. }: &Client, now: Millis) -> bool {
        let Some(silence) = &mut self.silence else { return now > self.dialled_at + SUBSCRIBE_MS };
        let before = std::mem::replace(&mut self.received, publisher.count_received());
        self.floods += u64::from(self.received - before >= FLOOD_PACKETS);
        let remedy = silence.check(now, publisher.count_acknowledged() + self.floods);
        silence.expect_response();
        if remedy == Some(Remedy::Probe) {
            // If the queue is full, the messages in it need acknowledgements too.
            let _ = publisher.repeat_subscription(&self.filter, Qos::AtLeastOnce);
        }
        remedy == Some(Remedy::Switch)
    }
}
