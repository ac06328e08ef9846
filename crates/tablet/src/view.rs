//! JSON view model for the tablet page. Times are relative to now, so clock skew on the tablet is harmless.

use serde::Serialize;
use serde_json::{Value, json};

use super::desk::{Desk, Light, Presence};
use super::station::{Reason, Station, reasons};
use brigade_api::Message;
use brigade_protocol::item::Choice;
use brigade_protocol::{Action, Millis, Params, TaskStart, TaskState};

/// The device's identity and station.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Identity {
    pub device: String,
    pub kitchen: String,
    pub station: &'static str,
}

/// All data shown on the page.
#[derive(Debug, Serialize)]
pub(crate) struct View {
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
    /// The kitchen's headline. Null while no controller is responding.
    headline: Option<brigade_protocol::Headline>,
    /// True while the device is on hold.
    held: bool,
    /// Pizza in the person's hands.
    hands: Option<String>,
    /// Result of the last task.
    last: Option<Message>,
    task: Option<TaskView>,
}

/// The current task, which is either in progress or waiting for the person to start it.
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
    /// The pizza in the form that `page/ticket.js` draws.
    ticket: Value,
    /// False until the kitchen's ticket has arrived. `ticket` then has only IDs, no allergens, and the start of a long note.
    is_ticket_whole: bool,
    from: Option<Message>,
    to: Option<Message>,
    state: TaskState,
    /// Time until the task expires or is aborted by the watchdog, in milliseconds.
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
    pub(crate) fn of(change: u64, desk: Desk, identity: Identity, now: Millis) -> Self {
        let task = desk.activity.task().map(|task| {
            let (order, ends) = (&task.order, task.ends_at.map(|at| at.saturating_sub(now)));
            let ticket = desk.tickets.find(order.pizza.as_str()).cloned();
            TaskView::of(order, ticket, task.state, ends, desk.activity.is_stopping())
        });
        Self {
            change,
            identity,
            works: desk.presence.accepts_work(),
            unanswered: desk.presence == Presence::Unresponsive,
            light: desk.light,
            headline: desk.headline,
            held: desk.is_held,
            hands: desk.hands.map(|pizza| pizza.to_string()),
            last: desk.last,
            task,
        }
    }
}

impl TaskView {
    fn of(order: &TaskStart, ticket: Option<Value>, state: TaskState, ends_in_ms: Option<Millis>, stops: bool) -> Self {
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
            is_ticket_whole: ticket.is_some(),
            ticket: ticket.unwrap_or_else(|| describe_instruction(&order.params)),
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

/// Returns as much of a ticket as an instruction has. A kitchen before release 0.4.0 sends no more.
fn describe_instruction(params: &Params) -> Value {
    let describe = |choice: &Choice| json!({ "title": choice.id, "quantity": choice.quantity, "part": choice.part });
    let choices: Vec<Value> = params.options.iter().map(describe).collect();
    let dish = |recipe| json!({ "title": recipe, "size": params.size, "choices": choices, "note": params.note });
    json!({ "dishes": params.recipe.iter().map(dish).collect::<Vec<_>>(), "note": params.order_note })
}

/// Returns the pizza's source and destination. For an inspection, returns the station and the stage to inspect.
fn endpoints(order: &TaskStart, action: Option<Action>) -> (Option<Message>, Option<Message>) {
    let params = &order.params;
    let fixed = |place: &str| Some(Message::new(&format!("desk.place.{place}")));
    let named = |name: String| match params.slot {
        Some(slot) => Message::new("desk.place.slot").with("name", name).with("slot", slot),
        None => Message::new("desk.place.named").with("name", name),
    };
    let oven = params.oven.as_ref().map(|oven| named(oven.to_string()));
    match action {
        Some(Action::Prep) => (fixed("dough"), fixed("hands")),
        Some(Action::Load) => (fixed("hands"), oven),
        Some(Action::Unload) => (oven, fixed("hands")),
        Some(Action::Finish) => (fixed("hands"), fixed("counter")),
        Some(Action::Shelve) => {
            (fixed("hands"), params.shelf.as_ref().map(|shelf| named(shelf.to_string())).or(fixed("shelf")))
        }
        Some(Action::Discard) => (oven.or(fixed("hands")), fixed("bin")),
        Some(Action::Inspect) => {
            let stage = params.stage.as_ref().map(|stage| Message::new("desk.place.check").with("stage", stage));
            (params.station.as_ref().map(|station| named(station.to_string())), stage)
        }
        Some(Action::Bake) | None => (None, None),
    }
}

impl Station {
    /// Returns the station's name, as used by the page.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}
