//! Opens attempts: assigns their numbers, occupies their lanes, and puts their instructions into the outbox.

use super::attempt::{Attempt, AttemptState};
use super::outbox::{After, Instruction, Op, Params, Task};
use crate::event::Event;
use crate::ids::{DeviceId, InstructionId, Millis, PizzaId};
use crate::menu::Details;
use crate::orders::pizza::Place;
use crate::report::{AttemptId, Job, TaskId};
use crate::work::Purpose;
use crate::{Action, Item, Kitchen, devices, menu};

/// Parameters of an attempt that is about to be opened.
pub(crate) struct Start {
    pub job: Job,
    pub device: DeviceId,
    /// Lanes that the attempt may touch. The first is on the device that executes the job. If the job moves a pizza between two lanes, the
    /// other lane is listed too.
    pub touches: Vec<Place>,
    pub params: Params,
    pub has_watchdog: bool,
    pub after: Option<After>,
    pub start_within_ms: Millis,
}

/// Returns the usual parameters for an attempt: it has a watchdog, and starts as soon as it has a lease.
pub(crate) fn build_start(kitchen: &Kitchen, job: Job, touches: Vec<Place>, params: Params) -> Start {
    Start {
        job,
        device: touches[0].device.clone(),
        touches,
        params,
        has_watchdog: true,
        after: None,
        start_within_ms: kitchen.settings().start_within_ms,
    }
}

/// Opens an attempt: occupies its lanes and puts its instruction into the outbox.
pub(crate) fn open_attempt(kitchen: &mut Kitchen, pizza: PizzaId, start: Start) -> AttemptId {
    devices::note_use(kitchen, &start.device);
    let task = TaskId { pizza, job: start.job };
    let id = AttemptId { task, number: next_number(kitchen, task) };
    let max_ms = start.has_watchdog.then(|| match Purpose::of(task) {
        Purpose::Home => super::stopped::homing::find_limit_ms(kitchen, &start.device, start.params.ms),
        Purpose::Step(_) | Purpose::Discard => watchdog_ms(kitchen, &start.device, start.job.action(), start.params.ms),
    });
    let params = Params { details: menu::find_details(kitchen, pizza, start.job.action()), ..start.params.clone() };
    let task = Task {
        attempt: id,
        action: start.job.action(),
        lane: start.touches[0].lane,
        params: describe_cargo(kitchen, pizza, &start, params),
        start_within_ms: start.start_within_ms,
        max_ms: max_ms.unwrap_or(0),
        after: start.after,
    };
    let instruction = instruct(kitchen, &start.device, Op::Start(task), start.start_within_ms);
    let attempt = Attempt {
        id,
        device: start.device.clone(),
        touches: start.touches,
        state: AttemptState::Planned,
        instruction,
        epoch: kitchen.epoch(),
        opened_at: kitchen.now(),
        started_at: None,
        typ_ms: start.params.ms,
        max_ms,
        has_after: start.after.is_some(),
        due_at: Some(kitchen.now() + start.start_within_ms + kitchen.settings().stuck_grace_ms),
        proof_at: None,
        cancel: None,
        temp_dc: None,
        window_ms: start.params.window_ms,
        times: None,
        was_held: false,
        held: None,
        photo: None,
        is_on_counter: false,
    };
    kitchen.devices.occupy_lanes(&attempt);
    kitchen.attempts.insert(attempt);
    kitchen.event(Event::AttemptOpened { attempt: id, device: start.device, instruction });
    id
}

/// Returns the watchdog timeout for an action: twice the expected time plus two seconds. The result is at least the maximum duration
/// that the device declares.
pub(crate) fn watchdog_ms(kitchen: &Kitchen, device: &DeviceId, action: Action, ms: Millis) -> Millis {
    let by_pace = 2 * devices::expected_ms(kitchen, device, action, ms).max(ms) + 2_000;
    by_pace.max(kitchen.devices.declared_ms(device, action).1)
}

/// The tasks that need no pizza in the state share one counter.
fn next_number(kitchen: &mut Kitchen, task: TaskId) -> u32 {
    match Purpose::of(task) {
        Purpose::Step(job) => kitchen.pizzas.count_attempt(task.pizza, job).expect("a step's pizza is in the state"),
        Purpose::Discard | Purpose::Home => {
            kitchen.attempts.discards += 1;
            kitchen.attempts.discards
        }
    }
}

/// Queues an instruction in the outbox, tagged with the device's current boot ID.
pub(crate) fn instruct(kitchen: &mut Kitchen, device: &DeviceId, op: Op, ttl_ms: Millis) -> InstructionId {
    let id = kitchen.next_instruction();
    let boot = kitchen.devices.get(device).and_then(|d| d.boot).unwrap_or(0);
    let created_at = kitchen.now();
    kitchen.outbox.insert(Instruction { id, device: device.clone(), boot, created_at, ttl_ms, op });
    id
}

/// Tells a robot what it carries, so that it can choose its grip and its speed.
///
/// Adds the recipe, the size and the recipe's parameters to a transfer. The guest's notes don't concern a transfer, and the kitchen no
/// longer knows a pizza that it has discarded. A person sees the whole ticket instead.
fn describe_cargo(kitchen: &Kitchen, id: PizzaId, start: &Start, params: Params) -> Params {
    let is_transfer = matches!(start.job.action(), Action::Load | Action::Unload | Action::Shelve)
        && kitchen.devices.get(&start.device).is_some_and(|device| device.facts.kind.is_robot());
    let Some(pizza) = kitchen.pizzas.get(&id).filter(|_| is_transfer) else {
        return params;
    };
    let item = Item { size: pizza.item().size, ..pizza.recipe.clone().into() };
    let recipe_params = kitchen.recipes.get(&pizza.recipe).map(|recipe| recipe.params.clone()).unwrap_or_default();
    let has_details = item.size.is_some() || !recipe_params.is_empty();
    Params {
        recipe: Some(pizza.recipe.to_string()),
        details: has_details.then(|| Box::new(Details { item, order_note: String::new(), recipe_params })),
        ..params
    }
}
