//! The notes in the journal. The names of the variants and fields are stored, and must never change.

use serde::{Deserialize, Serialize};

use crate::dish::Price;
use crate::message::Ending;
use crate::orders::order::RemakeRequest;
use crate::state::clock::Clock;
use crate::{
    AttemptId, Command, Decision, DeviceId, Entry, Event, Incident, Item, Kitchen, NodeId, Order, OrderId, OrderStatus,
    PizzaId, Question, Reply, TaskReport, TaskState,
};

/// Maximum length of a device's words, in characters.
const WORDS_MAX: usize = 200;

/// Something that happened at the time of the note's row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Note {
    /// A node took charge.
    TookCharge {
        node: NodeId,
        /// Wall-clock time of the previous entry. The former leader may have worked for longer.
        last_wall: u64,
        /// True if all nodes had stopped.
        is_outage: bool,
        /// The node that was in charge before.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        predecessor: Option<NodeId>,
    },
    /// An order was closed for the first time.
    Closed {
        order: OrderId,
        number: u64,
        /// Negative if the order was early. None unless it became READY.
        late_ms: Option<i64>,
        /// The menu's price for each different item that has one. The items have no notes. Since rules version 10, the order has them.
        prices: Vec<(Item, Price)>,
    },
    /// An order's items, time or note were changed.
    Amended { order: OrderId, actor: String },
    /// A pizza that had been started was discarded. `device` is None if no device caused that.
    Wasted { order: OrderId, pizza: PizzaId, device: Option<DeviceId> },
    /// A failure was counted against a device.
    Failed { device: DeviceId },
    /// A device explained a failure or a rejection in its own words.
    Said { order: OrderId, attempt: AttemptId, words: String },
    /// A question about an order or a pizza was closed. `decision` is None if no person answered it.
    Answered { incident: Box<Incident>, decision: Option<Decision> },
    /// No device had a lease between these wall-clock times.
    Standstill { from_wall: u64, to_wall: u64 },
    /// A pizza was handed out after its holding limit, by this person's decision.
    HandedOutLate { order: OrderId, pizza: PizzaId, word: Option<RemakeRequest> },
}

impl Note {
    /// Decodes a row of `Series::Notes`.
    pub fn read(bytes: &[u8]) -> Result<Vec<Self>, String> {
        crate::state::rows::decode(bytes)
    }

    pub(super) fn of_event(
        event: &Event,
        entry: &Entry,
        (before, clock): (Clock, Clock),
        predecessor: Option<NodeId>,
    ) -> Option<Self> {
        match (event, &entry.command) {
            (Event::InCharge { node, .. }, Command::TakeCharge { gap_measured, .. }) => {
                // Kitchen time is exact, unlike the difference between two nodes' wall clocks.
                let measured_wall = clock.wall().saturating_sub(clock.now() - before.now());
                let last_wall = if *gap_measured { measured_wall } else { before.wall().min(clock.wall()) };
                Some(Self::TookCharge { node: *node, last_wall, is_outage: !gap_measured, predecessor })
            }
            (Event::DeviceFailed { device, .. }, _) => Some(Self::Failed { device: device.clone() }),
            (Event::OrderAmended { order, .. }, _) => {
                let actor = entry.asked.as_ref().map(|asked| asked.actor.clone()).unwrap_or_default();
                Some(Self::Amended { order: order.clone(), actor })
            }
            _ => None,
        }
    }
}

pub(super) fn add_note(kitchen: &mut Kitchen, note: Note) {
    kitchen.scratch.journal.notes.push(note);
}

pub(crate) fn note_standstill(kitchen: &mut Kitchen, ended_ms_ago: u64, duration_ms: u64) -> Reply {
    let to_wall = kitchen.wall().saturating_sub(ended_ms_ago);
    add_note(kitchen, Note::Standstill { from_wall: to_wall.saturating_sub(duration_ms), to_wall });
    Reply::Done
}

pub(crate) fn note_late_hand_out(kitchen: &mut Kitchen, pizza: &crate::Pizza, word: Option<RemakeRequest>) {
    add_note(kitchen, Note::HandedOutLate { order: pizza.order.clone(), pizza: pizza.id, word });
}

pub(crate) fn note_closing(kitchen: &mut Kitchen, order: &Order) {
    let late_ms = (order.status == OrderStatus::Ready).then(|| order.measure_lateness(kitchen.now()));
    add_note(kitchen, Note::Closed { order: order.id.clone(), number: order.number, late_ms, prices: Vec::new() });
}

/// Keeps the explanation of a task that has failed, or has rejected its pizza.
pub(crate) fn note_words(kitchen: &mut Kitchen, task: &TaskReport) {
    let is_bad = task.state == TaskState::Failed || (task.state == TaskState::Finished && task.code == "FAIL");
    if is_bad
        && !task.detail.is_empty()
        && let Some(pizza) = kitchen.pizzas.get(&task.attempt.task.pizza)
    {
        let (order, words) = (pizza.order.clone(), task.detail.chars().take(WORDS_MAX).collect());
        add_note(kitchen, Note::Said { order, attempt: task.attempt, words });
    }
}

pub(crate) fn note_answer(kitchen: &mut Kitchen, id: u64, ending: &Ending) {
    // An erasure finds an answer's record in the audit log through this note.
    let names_orders = |incident: &&Incident| match incident.question {
        Question::AllergenAdded(_) => kitchen.rules().erases_traces(),
        ref other => other.find_concern() != (None, None),
    };
    let incident = kitchen.incidents.get(&id).filter(names_orders);
    if let Some(mut incident) = incident.cloned().map(Box::new) {
        // The journal outlasts the data about a guest.
        if let Question::AllergyUnread { words, .. } = &mut incident.question {
            words.clear();
        }
        let decision = if let Ending::Decided(decision) = ending { Some(decision.clone()) } else { None };
        add_note(kitchen, Note::Answered { incident, decision });
    }
}

impl Question {
    /// Returns true if the question is about this order, or about one of its pizzas.
    pub fn concerns(&self, order: &Order) -> bool {
        let (id, pizza) = self.find_concern();
        let had = |pizza: PizzaId| pizza.order == order.number || order.discarded.iter().any(|old| old.pizza == pizza);
        id == Some(&order.id) || pizza.is_some_and(had)
    }

    /// Returns the order and the pizza that the question names.
    pub fn find_concern(&self) -> (Option<&OrderId>, Option<PizzaId>) {
        match self {
            Self::ItemFails { order, pizza, .. } | Self::BakeUnconfirmed { order, pizza } => {
                (Some(order), Some(*pizza))
            }
            Self::OrderOverdue { order }
            | Self::HoldingLimit { order, .. }
            | Self::AllergyConflict { order, .. }
            | Self::AllergyUnread { order, .. }
            | Self::AllergenServed { order, .. } => (Some(order), None),
            Self::WhereIsPizza { pizza }
            | Self::JudgePizza { pizza, .. }
            | Self::RemoveFromCounter { pizza }
            | Self::SlotDisputed { pizza, .. }
            | Self::PizzaTakenOut { pizza, .. }
            | Self::RemoveFromOven { pizza, .. } => (None, Some(*pizza)),
            Self::ClearLane { .. }
            | Self::TwinDevices { .. }
            | Self::ObeysAnotherController { .. }
            | Self::DevicesUncontrolled { .. }
            | Self::AnotherCluster { .. }
            | Self::EmergencyStop { .. }
            | Self::PizzaFell { .. }
            | Self::Refill(_)
            | Self::RobotInTheWay { .. }
            | Self::ColdOven { .. }
            | Self::NoTemperature { .. }
            | Self::AllClear { .. }
            | Self::PrecautionKept(_)
            | Self::NoOven(_)
            | Self::Cleaning { .. }
            | Self::AllergenRemoved(_)
            | Self::AllergenAdded(_)
            | Self::MenuRestored { .. } => (None, None),
        }
    }
}
