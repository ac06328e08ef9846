//! Records the devices' heartbeats on all brokers, and the leases sent in response.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use brigade_mqtt::{Client, Event, Message, Options, Qos};
use brigade_protocol::{DeviceId, Epoch, Heartbeat, Leaf, Lease, Topic, decode};
use tokio::runtime::Runtime;

/// Time to wait before reconnecting to a broker.
const RECONNECT_DELAY: Duration = Duration::from_millis(50);

/// Identifies a heartbeat: device, boot ID and sequence number.
type Beat = (DeviceId, u64, u64);

/// Recorded heartbeats and leases.
#[derive(Default)]
pub struct Recorded {
    beats: BTreeMap<Beat, Instant>,
    leases: Vec<(Beat, Epoch)>,
}

impl Recorded {
    /// Returns the number of leases with the given epoch.
    pub fn leases_with(&self, epoch: Epoch) -> usize {
        self.leases.iter().filter(|(_, under)| *under == epoch).count()
    }

    /// Returns the heartbeats that arrived after `moment` and still received a lease from the given epoch.
    pub fn late_leases_with(&self, epoch: Epoch, moment: Instant) -> Vec<&Beat> {
        let is_late = |beat: &Beat| self.beats.get(beat).is_some_and(|at| *at > moment);
        self.leases.iter().filter(|(beat, under)| *under == epoch && is_late(beat)).map(|(beat, _)| beat).collect()
    }

    /// Returns the number of heartbeats received after `moment`.
    pub fn heartbeats_after(&self, moment: Instant) -> usize {
        self.beats.values().filter(|at| **at > moment).count()
    }
}

/// Records messages until dropped.
pub struct MessageRecorder {
    recorded: Arc<Mutex<Recorded>>,
    _runtime: Runtime,
}

impl MessageRecorder {
    pub fn start(brokers: &[String], kitchen: &str) -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let (runtime, recorded) = (runtime.expect("the runtime can be created"), Arc::default());
        for url in brokers {
            runtime.spawn(listen(url.clone(), kitchen.to_owned(), Arc::clone(&recorded)));
        }
        Self { recorded, _runtime: runtime }
    }

    pub fn recorded(&self) -> MutexGuard<'_, Recorded> {
        self.recorded.lock().unwrap()
    }
}

async fn listen(url: String, kitchen: String, recorded: Arc<Mutex<Recorded>>) {
    loop {
        let mut options = Options::new(&url, "ear");
        let filter = |leaf: &str| (format!("brigade/v1/{kitchen}/+/{leaf}"), Qos::AtMostOnce);
        options.subscriptions = ["hb", "lease"].map(filter).to_vec();
        let mut client = Client::connect(options).expect("the URL is valid");
        while let Some(event) = client.events.next().await {
            if let Event::Message(message) = event {
                note(&message, &recorded);
            }
        }
        tokio::time::sleep(RECONNECT_DELAY).await;
    }
}

fn note(message: &Message, recorded: &Mutex<Recorded>) {
    let Ok((_, Topic::Device(device, leaf))) = Topic::parse(message.topic()) else { return };
    let mut recorded = recorded.lock().unwrap();
    if leaf == Leaf::Hb
        && let Ok(beat) = decode::<Heartbeat>(message.payload())
    {
        recorded.beats.entry((device, beat.boot, beat.seq)).or_insert_with(Instant::now);
    } else if leaf == Leaf::Lease
        && let Ok(lease) = decode::<Lease>(message.payload())
    {
        recorded.leases.push(((device, lease.boot, lease.seq), lease.epoch));
    }
}
