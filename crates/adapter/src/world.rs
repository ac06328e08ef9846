//! Lets real and simulated devices exchange pizzas. When a real robot moves a pizza, this module reports the move to the simulation. The
//! module also reads an oven's contents from the simulation.
//!
//! The topics used for this are not part of the device protocol, and their messages are not signed. These messages must have no effect
//! unless `Cell::is_simulated` is set.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio::time::{Instant, interval, sleep, sleep_until, timeout_at};

use super::Cell;
use super::discovery::subscribe;
use super::lanes::{Content, Source};
use super::panel::Panel;
use brigade_line_file::{ForeignAction, ForeignFact};
use brigade_mqtt::{Event, Publication, Qos};
use brigade_net::tls::Dialer;
use brigade_protocol::{DeviceKind, Id, Lane, TaskStart};

/// Capacity of the report queue, which is large enough to ride out a broker outage. If no simulation is running, the queue fills up and
/// further reports are dropped.
const QUEUE_MAX: usize = 64;
const LOOK_INTERVAL: Duration = Duration::from_millis(100);
/// The adapter leaves a broker after this long without an answer. The broker's node may be frozen, and the simulated oven must not miss a pizza.
const SILENCE: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub(super) struct World {
    device: Id,
    facts: mpsc::Sender<ForeignFact>,
}

/// The connection to the simulated world.
pub(super) struct Link<'a> {
    cell: &'a Cell,
    panel: &'a Panel,
    dialer: &'a Dialer,
    world: World,
    queue: mpsc::Receiver<ForeignFact>,
    /// The message has an ID, because a frozen broker may still deliver it after it has been sent again.
    unacknowledged: Option<Value>,
}

impl World {
    pub(super) fn create_link<'a>(cell: &'a Cell, panel: &'a Panel, dialer: &'a Dialer) -> (Self, Link<'a>) {
        let (facts, queue) = mpsc::channel(QUEUE_MAX);
        let world = Self { device: panel.id.clone().into(), facts };
        (world.clone(), Link { cell, panel, dialer, world, queue, unacknowledged: None })
    }

    /// Returns a world that hears nothing.
    pub(super) fn detach(panel: &Panel) -> Self {
        Self { device: panel.id.clone().into(), facts: mpsc::channel(1).0 }
    }

    pub(super) fn report_action(&self, deed: ForeignAction, task: &TaskStart) {
        let _ = self.facts.try_send(ForeignFact {
            oven: task.params.oven.clone().map(Id::from).or_else(|| task.params.shelf.clone()),
            slot: task.params.slot,
            pizza: Some(task.pizza.clone()),
            task: Some(task.attempt.id.clone()),
            att: Some(task.attempt.att),
            act: task.act.as_str().parse().ok(),
            ..self.create_fact(deed, task.lane)
        });
    }

    pub(super) fn empty_gripper(&self, lane: Lane) {
        let _ = self.facts.try_send(self.create_fact(ForeignAction::Discarded, lane));
    }

    fn create_fact(&self, ev: ForeignAction, lane: Lane) -> ForeignFact {
        let (oven, slot, pizza, task, att, act, epoch) = Default::default();
        ForeignFact { ev, device: self.device.clone(), lane, oven, slot, pizza, task, att, act, epoch }
    }
}

impl Link<'_> {
    pub(super) async fn follow_world(mut self) {
        let cell = self.cell;
        for broker in cell.line.brokers.iter().cycle().take_while(|_| cell.is_simulated) {
            self.use_broker(broker).await;
            sleep(LOOK_INTERVAL).await;
        }
    }

    /// Exchanges messages with the simulation through one broker, until the connection fails.
    async fn use_broker(&mut self, broker: &str) -> Option<()> {
        let kitchen = self.cell.line.kitchen.clone();
        let topic = |leaf: &str| format!("brigade-sim/v1/{kitchen}/{leaf}");
        let mut client = subscribe(broker, self.dialer, topic("places")).ok()?;
        let (mut looks, mut has_world) = (interval(LOOK_INTERVAL), false);
        let mut deadline = Instant::now() + SILENCE;
        loop {
            tokio::select! {
                () = sleep_until(deadline) => return None,
                _ = looks.tick() => drop(client.publisher.publish(Publication::new(topic("look"), "{}", Qos::AtMostOnce))),
                fact = self.queue.recv(), if self.unacknowledged.is_none() => self.unacknowledged = fact.map(write_message),
                event = client.events.next() => if let Event::Message(message) = event? {
                    self.apply_places(&serde_json::from_slice(message.payload()).ok()?);
                    has_world = true;
                    deadline = Instant::now() + SILENCE;
                },
            }
            if let Some(fact) = self.unacknowledged.as_ref().filter(|_| has_world) {
                let publication = Publication::new(topic("world"), fact.to_string(), Qos::AtLeastOnce);
                timeout_at(deadline, client.publisher.publish_acknowledged(publication)).await.ok()?.ok()?;
                self.unacknowledged = None;
            }
        }
    }

    fn apply_places(&self, places: &BTreeMap<Id, Vec<Lane>>) {
        let mut lanes = self.panel.lanes.lock();
        if self.panel.facts.kind == DeviceKind::Oven {
            lanes.apply_reading(Source::Simulation, places.get(&self.world.device).map_or(&[], Vec::as_slice));
        }
        // Clear blocked lanes automatically, because a simulated pizza can't be removed by hand.
        for lane in lanes.list_blocked() {
            tracing::info!("Device {} discarded the simulated pizza in lane {lane}", self.panel.id);
            lanes.set_content(lane, Content::Empty);
            self.world.empty_gripper(lane);
        }
    }
}

fn write_message(fact: ForeignFact) -> Value {
    let mut message = json!(fact);
    message["id"] = rand::random::<u64>().into();
    message
}
