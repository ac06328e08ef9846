//! A closed order, reduced to the facts that reports and replays need.

use std::ops::Range;

use brigade_kitchen::dish::Price;
use brigade_kitchen::ids::OptionId;
use brigade_kitchen::journal::Note;
use brigade_kitchen::orders::is_late;
use brigade_kitchen::orders::order::DiscardedPizza;
use brigade_kitchen::orders::pizza::PastAttempt;
use brigade_kitchen::{
    ArchivedOrder, DeviceId, DiscardReason, Item, Job, Millis, Order, OrderId, OrderStatus, PizzaId, PizzaState,
    RecipeId, render_text,
};

pub(crate) struct Closed {
    pub id: OrderId,
    pub daily_number: Option<u32>,
    pub status: OrderStatus,
    /// Why the order failed or was cancelled.
    pub reason: Option<String>,
    pub priority: i8,
    pub is_for_later: bool,
    pub placed_wall: u64,
    pub promised_wall: u64,
    pub closing: Closing,
    /// The pizzas, followed by the sides. They have no notes.
    pub items: Vec<Item>,
    /// Number of the items that are pizzas.
    pub pizzas: usize,
    pub packed: u64,
    pub steps: Vec<Step>,
}

/// The first closing of an order. Head office and the metrics count the same one.
pub(crate) struct Closing {
    pub wall: u64,
    /// None unless the order became ready.
    pub late_ms: Option<i64>,
    /// None if the kitchen did not record prices.
    pub prices: Option<Vec<(Item, Price)>>,
}

/// An attempt that started.
pub(crate) struct Step {
    pub device: DeviceId,
    pub job: Job,
    pub dish: Dish,
    pub recipe_version: u32,
    pub span: Range<u64>,
    /// Time from the instruction to the start.
    pub lag_ms: Millis,
    pub has_succeeded: bool,
    /// True if it succeeded, and its times are exact.
    pub is_measured: bool,
}

/// A recipe and a size, which together determine a pizza's times.
pub(crate) type Dish = (RecipeId, Option<OptionId>);

/// A discarded pizza that had been started.
pub(crate) struct Waste {
    pub order: OrderId,
    pub daily_number: Option<u32>,
    /// The time that decides its day. It differs from `wall` only if the journal lacks the pizza.
    pub counted_wall: u64,
    pub pizza: PizzaId,
    pub recipe: Option<RecipeId>,
    pub reason: DiscardReason,
    pub wall: u64,
    pub cause: Cause,
    pub words: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    Device(DeviceId),
    NoDevice,
    Unknown,
}

impl Closed {
    pub(crate) fn new(ArchivedOrder { order, pizzas }: &ArchivedOrder, closing: Closing) -> Self {
        let discarded = order.discarded.iter().map(|pizza| (pizza.pizza, pizza.recipe_version, &pizza.history));
        let all = discarded.chain(pizzas.iter().map(|pizza| (pizza.id, pizza.recipe_version, &pizza.history)));
        let steps =
            all.flat_map(|(id, version, past)| past.iter().filter_map(move |past| Step::new(order, id, version, past)));
        Self {
            id: order.id.clone(),
            daily_number: Some(order.daily_number).filter(|number| *number > 0),
            status: order.status,
            reason: order.reason.as_deref().map(render_text),
            priority: order.priority,
            is_for_later: order.ready_wall.is_some(),
            placed_wall: order.placed_wall,
            promised_wall: order.promised_wall(),
            closing,
            items: order.list_items().into_iter().map(|item| Item { note: String::new(), ..item }).collect(),
            pizzas: order.items.len(),
            packed: pizzas.iter().filter(|pizza| pizza.state == PizzaState::Packed).count() as u64,
            steps: steps.collect(),
        }
    }

    pub(crate) fn is_ready(&self) -> bool {
        self.closing.late_ms.is_some()
    }

    /// Returns the lateness of an order that broke its promise.
    pub(crate) fn find_delay_ms(&self) -> Option<u64> {
        self.closing.late_ms.filter(|ms| is_late(*ms, self.is_for_later)).map(i64::unsigned_abs)
    }

    /// Returns the time from arrival to ready. None for an order for later.
    pub(crate) fn find_ready_ms(&self) -> Option<Millis> {
        (self.is_ready() && !self.is_for_later).then(|| self.closing.wall.saturating_sub(self.placed_wall))
    }

    /// Returns the time in which the order was open. For an order for later, that begins with its first step.
    pub(crate) fn find_span(&self) -> Option<Range<u64>> {
        let first_step = || self.steps.iter().map(|step| step.span.start).min();
        Some(if self.is_for_later { first_step()? } else { self.placed_wall }..self.closing.wall)
    }

    pub(crate) fn find_price(&self, item: &Item) -> Option<&Price> {
        self.closing.prices.as_ref()?.iter().find(|(priced, _)| priced == item).map(|(_, price)| price)
    }
}

impl Closing {
    /// Describes the closing of an order from before the journal.
    pub(crate) fn of_older(order: &Order) -> Self {
        let was_ready = matches!(order.status, OrderStatus::Ready | OrderStatus::Collected);
        let late_ms = order.ended_at.filter(|_| was_ready).map(|at| order.measure_lateness(at));
        Self { wall: order.ended_wall.unwrap_or(order.placed_wall), late_ms, prices: None }
    }
}

impl Step {
    fn new(order: &Order, pizza: PizzaId, recipe_version: u32, past: &PastAttempt) -> Option<Self> {
        let (item, started_at) = (order.find_item(pizza)?, past.started_at?);
        let end = find_wall(order, past.ended_at, past.ended_wall);
        Some(Self {
            device: past.device.clone(),
            job: past.job,
            dish: (item.recipe.clone(), item.size.clone()),
            recipe_version,
            span: end.saturating_sub(past.ended_at.saturating_sub(started_at))..end,
            lag_ms: started_at.saturating_sub(past.opened_at),
            has_succeeded: past.has_succeeded(),
            is_measured: past.has_succeeded() && !past.is_estimated,
        })
    }

    pub(crate) fn duration_ms(&self) -> Millis {
        self.span.end - self.span.start
    }
}

impl Waste {
    pub(crate) fn new(order: &Order, pizza: &DiscardedPizza) -> Self {
        let wall = find_wall(order, pizza.at, pizza.wall);
        Self {
            order: order.id.clone(),
            daily_number: Some(order.daily_number).filter(|number| *number > 0),
            counted_wall: wall,
            pizza: pizza.pizza,
            recipe: order.find_item(pizza.pizza).map(|item| item.recipe.clone()),
            reason: pizza.reason,
            wall,
            cause: Cause::Unknown,
            words: pizza.word.as_ref().map(|word| format!("{}: {}", word.actor, word.reason)),
        }
    }

    pub(crate) fn list_all(order: &Order) -> impl Iterator<Item = Self> {
        order.discarded.iter().filter(|pizza| pizza.state != PizzaState::Queued).map(|pizza| Self::new(order, pizza))
    }

    /// Takes the cause and the device's words from the notes about the order.
    pub(crate) fn explain(&mut self, notes: &[&Note]) {
        for note in notes {
            match note {
                Note::Wasted { pizza, device, .. } if *pizza == self.pizza => {
                    self.cause = device.clone().map_or(Cause::NoDevice, Cause::Device);
                }
                Note::Said { attempt, words, .. } if attempt.task.pizza == self.pizza => {
                    self.words = Some(words.clone())
                }
                _ => {}
            }
        }
    }
}

impl Cause {
    pub(crate) fn name_device(&self) -> Option<String> {
        if let Self::Device(device) = self { Some(device.to_string()) } else { None }
    }
}

/// Returns a recorded wall-clock time. The first release recorded 0, so the time is then derived from the order's arrival.
pub(crate) fn find_wall(order: &Order, at: Millis, recorded_wall: u64) -> u64 {
    if recorded_wall > 0 { recorded_wall } else { order.placed_wall.saturating_add(at.saturating_sub(order.placed_at)) }
}
