//! JSON view model for the tablet page. Times are relative to now, so clock skew on the tablet is harmless.

use serde::Serialize;

use super::desk::{Desk, Light, Presence};
use super::station::{Reason, Station, reasons};
use brigade_protocol::{Action, Millis, TaskStart, TaskState};

/// The device's identity and station.
#[derive(Clone, Debug, Serialize)]
pub struct Identity {
    pub device: String,
    pub kitchen: String,
    pub station: &'static str,
}

/// All data shown on the page.
#[derive(Debug, Serialize)]
pub struct View {
    /// Current revision. Pass it as `after` to wait for the next change.
    change: u64,
    #[serde(flatten)]
    identity: Identity,
    /// True if the person has chosen to accept work.
    works: bool,
    /// True if the person missed several tasks and must confirm that they are still available.
    unanswered: bool,
    /// Connection status.
    light: Light,
    /// True while the device is on hold.
    held: bool,
    /// Pizza in the person's hands.
    hands: Option<String>,
    /// Result of the last task.
    last: Option<String>,
    task: Option<TaskView>,
}

/// Task that is waiting for the person or in progress.
#[derive(Debug, Serialize)]
struct TaskView {
    task: String,
    att: u32,
    act: String,
    pizza: String,
    recipe: Option<String>,
    /// Size and options, as text.
    extras: String,
    /// The guest's notes for the pizza and for the order.
    notes: Vec<String>,
    from: String,
    to: String,
    state: TaskState,
    /// Time until the task expires or its watchdog ends it, in milliseconds.
    ends_in_ms: Option<Millis>,
    /// Expected duration of the task, in milliseconds.
    takes_ms: Option<Millis>,
    /// True if the person has been told to stop.
    stops: bool,
    /// Possible failure reasons.
    reasons: &'static [Reason],
}

impl View {
    /// Creates the page's data from the tablet's state.
    pub fn of(change: u64, desk: Desk, identity: Identity, now: Millis) -> Self {
        let task = desk.task.as_ref().map(|task| {
            let (order, ends) = (&task.order, task.ends_at.map(|at| at.saturating_sub(now)));
            TaskView::of(order, task.state, ends, desk.stops)
        });
        Self {
            change,
            identity,
            works: desk.presence.accepts_work(),
            unanswered: desk.presence == Presence::Unresponsive,
            light: desk.light,
            held: desk.is_held,
            hands: desk.hands.map(|pizza| pizza.to_string()),
            last: desk.last,
            task,
        }
    }
}

impl TaskView {
    fn of(order: &TaskStart, state: TaskState, ends_in_ms: Option<Millis>, stops: bool) -> Self {
        let action = order.act.known();
        let (from, to) = endpoints(order, action);
        Self {
            task: order.attempt.id.to_string(),
            att: order.attempt.att,
            act: order.act.as_str().to_owned(),
            pizza: order.pizza.to_string(),
            recipe: order.params.recipe.as_ref().map(ToString::to_string),
            extras: brigade_protocol::item::describe_extras(order.params.size.as_ref(), &order.params.options),
            notes: order.params.note.iter().chain(&order.params.order_note).cloned().collect(),
            from,
            to,
            state,
            ends_in_ms,
            takes_ms: order.params.ms,
            stops,
            reasons: action.map_or(&[], reasons),
        }
    }
}

/// Returns the pizza's source and destination. For an inspection, returns the station and the stage to inspect.
fn endpoints(order: &TaskStart, action: Option<Action>) -> (String, String) {
    let params = &order.params;
    let slot = params.slot.map_or(String::new(), |slot| format!(", slot {slot}"));
    let oven = params.oven.as_ref().map(|oven| format!("{oven}{slot}"));
    let hands = || "your hands".to_owned();
    match action {
        Some(Action::Prep) => ("dough".to_owned(), hands()),
        Some(Action::Load) => (hands(), oven.unwrap_or_default()),
        Some(Action::Unload) => (oven.unwrap_or_default(), hands()),
        Some(Action::Finish) => (hands(), "the counter".to_owned()),
        Some(Action::Shelve) => {
            let shelf = params.shelf.as_ref().map_or("the shelf".to_owned(), ToString::to_string);
            (hands(), format!("{shelf}{slot}"))
        }
        Some(Action::Discard) => (oven.unwrap_or_else(hands), "the bin".to_owned()),
        Some(Action::Inspect) => {
            let station = params.station.as_ref().map_or(String::new(), ToString::to_string);
            (station, params.stage.as_ref().map_or(String::new(), |stage| format!("check the {stage}")))
        }
        Some(Action::Bake) | None => (String::new(), String::new()),
    }
}

impl Station {
    /// Returns the station's name, as used by the page.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::BeforeOven => "before-oven",
            Self::AfterOven => "after-oven",
            Self::Inspection => "inspection",
        }
    }
}
