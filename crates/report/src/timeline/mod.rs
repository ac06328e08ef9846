//! Builds the timeline of an order from its pizzas' attempts and the journal's notes of that time.

mod consent;
mod decisions;
mod entry;
mod pizzas;
mod waits;

use std::ops::Range;

use brigade_api::Message;
use brigade_api::kitchen::timeline::OrderTimeline;
use brigade_kitchen::journal::Note;
use brigade_kitchen::orders::order::archive_key;
use brigade_kitchen::{
    ArchivedOrder, Attempt, Incident, Kitchen, Millis, Order, OrderId, OrderStatus, Pizza, render_text,
};

use crate::history::closed::find_wall;
use crate::history::journal::{Notes, States};
use crate::report::{Break, list_breaks};
use crate::spans::overlap;
use crate::{Error, Source};
use entry::Entry;

/// An order, and what the kitchen's state has about it.
struct Subject {
    order: Order,
    pizzas: Vec<Pizza>,
    attempts: Vec<Attempt>,
    open_incidents: Vec<Incident>,
    /// The same moment in kitchen time and in wall-clock time.
    anchor: (Millis, u64),
}

/// The journal while the order was open.
struct Context {
    /// From the order's arrival until it was closed, or until now.
    span: Range<u64>,
    notes: Notes,
    states: States,
    breaks: Vec<Break>,
}

/// Returns None for an unknown order. `now` is the present wall-clock time.
pub fn build_timeline(source: &dyn Source, id: &OrderId, now: u64) -> Result<Option<OrderTimeline>, Error> {
    Subject::read(source, id)?.map(|subject| describe_subject(source, &subject, now)).transpose()
}

/// Like `build_timeline`, for a reader who may not see the guest.
pub fn build_timeline_without_guest(
    source: &dyn Source,
    id: &OrderId,
    now: u64,
) -> Result<Option<OrderTimeline>, Error> {
    let Some(subject) = Subject::read(source, id)? else { return Ok(None) };
    let ArchivedOrder { mut order, pizzas } =
        ArchivedOrder { order: subject.order, pizzas: subject.pizzas }.without_guest();
    order.is_erased = true;
    describe_subject(source, &Subject { order, pizzas, ..subject }, now).map(Some)
}

fn describe_subject(source: &dyn Source, subject: &Subject, now: u64) -> Result<OrderTimeline, Error> {
    let (order, context) = (&subject.order, Context::read(source, &subject.order, now)?);
    let questions = decisions::list_questions(subject, &context);
    let mut entries = vec![describe_arrival(order)];
    entries.extend(pizzas::list_entries(source, subject, &context, &questions));
    entries.extend(source.read_kitchen(|kitchen| consent::list_entries(order, kitchen)));
    // The journal loses its reasons a moment after the erasure.
    entries.extend(questions.iter().map(|asked| asked.describe(!order.is_erased)));
    entries.extend(context.list_changes(order).chain(context.list_breaks(subject)).chain(list_endings(order)));
    entries.sort_by_key(|entry| entry.wall);
    let since = source.read_kitchen(Kitchen::journal_since);
    Ok(build!(OrderTimeline {
        order: order.id.to_string(),
        daily_number: Some(order.daily_number).filter(|number| *number > 0),
        status: order.status.as_str().to_owned(),
        is_complete: since.is_some_and(|since| since <= order.placed_wall),
        items: entries.into_iter().map(Entry::finish).collect(),
    }))
}

impl Subject {
    fn read(source: &dyn Source, id: &OrderId) -> Result<Option<Self>, Error> {
        if let Some(open) = source.read_kitchen(|kitchen| Some(Self::of_open(kitchen.order(id)?, kitchen))) {
            return Ok(Some(open));
        }
        let Some(bytes) = source.read_row(&archive_key(id))? else { return Ok(None) };
        let ArchivedOrder { order, pizzas } = ArchivedOrder::read(&bytes).map_err(Error::Row)?;
        let open_incidents = source.read_kitchen(|kitchen| list_open_incidents(&order, kitchen));
        let anchor = order.ended_at.zip(order.ended_wall).unwrap_or((order.placed_at, order.placed_wall));
        Ok(Some(Self { order, pizzas, attempts: Vec::new(), open_incidents, anchor }))
    }

    fn of_open(order: &Order, kitchen: &Kitchen) -> Self {
        Self {
            order: order.clone(),
            pizzas: order.pizzas.iter().filter_map(|id| kitchen.pizza(*id)).cloned().collect(),
            attempts: kitchen.attempts().filter(|it| order.pizzas.contains(&it.id.task.pizza)).cloned().collect(),
            open_incidents: list_open_incidents(order, kitchen),
            anchor: (kitchen.now(), kitchen.wall()),
        }
    }

    /// Converts a kitchen time since the last outage.
    fn to_wall(&self, at: Millis) -> u64 {
        self.anchor.1.saturating_add(at).saturating_sub(self.anchor.0)
    }

    /// Returns the time from which the order was meant to be cooked.
    fn find_start(&self) -> u64 {
        let past =
            self.order.discarded.iter().map(|pizza| &pizza.history).chain(self.pizzas.iter().map(|p| &p.history));
        let starts = past.flatten().map(|it| {
            find_wall(&self.order, it.ended_at, it.ended_wall).saturating_sub(it.ended_at.saturating_sub(it.opened_at))
        });
        self.order.ready_wall.map_or(self.order.placed_wall, |ready_wall| starts.min().unwrap_or(ready_wall))
    }
}

fn list_open_incidents(order: &Order, kitchen: &Kitchen) -> Vec<Incident> {
    kitchen.incidents().filter(|it| it.answer.is_none() && it.question.concerns(order)).cloned().collect()
}

impl Context {
    fn read(source: &dyn Source, order: &Order, now: u64) -> Result<Self, Error> {
        let span = order.placed_wall..order.ended_wall.unwrap_or(now).max(order.placed_wall);
        // A decision about a ready order comes before its collection.
        let last = order.collected.map_or(span.end, |(_, wall)| wall.max(span.end));
        let notes = Notes::read(source, span.start..last.saturating_add(1))?;
        let states = States::read(source, span.clone())?;
        Ok(Self { breaks: list_breaks(&notes.iter().collect::<Vec<_>>(), &states), span, notes, states })
    }

    fn list_changes<'a>(&'a self, of: &'a Order) -> impl Iterator<Item = Entry> {
        self.notes.iter().filter_map(|(wall, note)| match note {
            Note::Amended { order, actor } if *order == of.id => {
                // A kitchen without tokens calls every caller "api".
                let key = if actor.is_empty() || actor == "api" { "timeline.changed" } else { "timeline.changed_by" };
                Some(Entry::new("order", wall, Message::new(key).with("actor", actor)))
            }
            _ => None,
        })
    }

    /// The nights before an order for later don't concern it.
    fn list_breaks(&self, subject: &Subject) -> impl Iterator<Item = Entry> {
        let cooking = subject.find_start()..self.span.end;
        let during = self.breaks.iter().filter(move |it| it.span.start < cooking.end && cooking.start <= it.span.end);
        during.map(|it| Entry::during("interruption", overlap(&it.span, &self.span), it.message.clone()))
    }
}

fn describe_arrival(order: &Order) -> Entry {
    let key = if order.ready_wall.is_some() { "timeline.placed_for_later" } else { "timeline.placed" };
    Entry::new("order", order.placed_wall, Message::new(key))
}

fn list_endings(order: &Order) -> impl Iterator<Item = Entry> {
    let status = if order.status == OrderStatus::Collected { OrderStatus::Ready } else { order.status };
    let describe =
        |wall, status: OrderStatus| Entry::new("order", wall, Message::new(&format!("order.{}", status.as_str())));
    let closed = order.ended_wall.map(|wall| {
        describe(wall, status).quoting(order.reason.as_deref().map(render_text)).failing(status == OrderStatus::Failed)
    });
    closed.into_iter().chain(order.collected.map(|(_, wall)| describe(wall, OrderStatus::Collected)))
}
