//! Places, cancels and closes orders, and records that they have been collected.

use crate::assignment::Assignment;
use crate::command::{NewOrder, PROMISE_MS_MAX, Reply, Source};
use crate::event::Event;
use crate::feed::News;
use crate::ids::{Millis, OrderId};
use crate::order::{ArchivedOrder, Order, OrderStatus, archive_key, archive_number_key};
use crate::pizza::{DiscardReason, Pizza, PizzaState};
use crate::refusal::Refusal;
use crate::rows::{Archive, Row, decode, encode};
use crate::{Kitchen, PizzaId};

impl Kitchen {
    pub(crate) fn place_order(
        &mut self,
        new: &NewOrder,
        placed_by: Option<String>,
        archive: &dyn Archive,
    ) -> Result<Reply, Refusal> {
        if let Some(known) = self.known_order(&new.id, archive) {
            return self.check_retry(&known, new).map(|()| Reply::Placed { number: known.number, created: false });
        }
        self.admit(new)?;
        self.add_order(new, None, placed_by.clone());
        if let Some(reason) = self.take_early_cancellation(&new.id, placed_by) {
            self.cancel_order(&new.id, &reason, archive)?;
        }
        Ok(Reply::Placed { number: self.index(), created: true })
    }

    /// Adds an order and its pizzas to the state.
    pub(crate) fn add_order(&mut self, new: &NewOrder, assignment: Option<Assignment>, placed_by: Option<String>) {
        let now = self.now();
        let mut order = self.new_order(new, assignment, placed_by);
        order.quoted_p95_at = self.sample_quote(&order);
        let mut pizzas = Vec::with_capacity(new.items.len());
        for (n, item) in new.items.iter().enumerate() {
            let id = PizzaId { order: order.number, item: n as u16, generation: 0 };
            let work_ms = self.recipes.get(&item.recipe).map_or(0, crate::Recipe::work_ms);
            order.pizzas.push(id);
            pizzas.push(Pizza::new(id, &order, item.clone(), work_ms, now));
        }
        let count = pizzas.len() as u32;
        self.event(Event::OrderAccepted { order: order.id.clone(), pizzas: count, source: order.source });
        self.report_order_status(&order);
        if order.is_scheduled {
            self.orders.review_at = Some(now);
        }
        // Insert the order first, because indexing a pizza requires the `Waiting` state of its order.
        self.orders.insert(order);
        for pizza in pizzas {
            self.add_pizza(pizza);
        }
    }

    fn new_order(&self, new: &NewOrder, assignment: Option<Assignment>, placed_by: Option<String>) -> Order {
        let now = self.now();
        Order {
            id: new.id.clone(),
            number: self.index(),
            source: if assignment.is_some() { Source::Backend } else { Source::Local },
            placed_by,
            assignment,
            items: new.items.clone(),
            note: new.note.clone(),
            priority: new.priority,
            promise_ms: new.promise_ms,
            status: OrderStatus::Accepted,
            pizzas: Vec::with_capacity(new.items.len()),
            placed_at: now,
            placed_wall: self.wall(),
            promised_at: now + self.compute_due_in_ms(new),
            quoted_p95_at: None,
            ended_at: None,
            ended_wall: None,
            reason: None,
            discarded: Vec::new(),
            ticket: new.ticket.clone(),
            // If this time came from the backend, it has not been validated against the kitchen's clock. Clamp it to prevent overflow in
            // later arithmetic.
            ready_wall: new.ready_wall.map(|wall| wall.min(u64::MAX / 2)),
            is_scheduled: new.ready_wall.is_some(),
            changes: Default::default(),
            collected: None,
        }
    }

    /// Starts or ends draining. A draining kitchen accepts no new orders.
    pub(crate) fn drain(&mut self, draining: bool) -> Result<Reply, Refusal> {
        if self.orders.is_draining == draining && self.rules() >= crate::Rules::OWNED_HOLDS {
            return Ok(Reply::Unchanged);
        }
        self.orders.is_draining = draining;
        Ok(Reply::Done)
    }

    /// Checks that the kitchen can accept this order.
    pub(crate) fn admit(&self, new: &NewOrder) -> Result<(), Refusal> {
        self.check_new_id(new.id.as_str())?;
        self.check_item_count(&new.items)?;
        new.ticket.check().map_err(|what| Refusal::Invalid { what })?;
        if new.promise_ms.is_some_and(|ms| ms > PROMISE_MS_MAX) && new.ready_wall.is_none() {
            return Err(Refusal::Invalid { what: format!("promise_ms must not exceed one day: {PROMISE_MS_MAX}") });
        }
        crate::item::check_note(&new.note).map_err(|what| Refusal::Invalid { what })?;
        self.admit_items(&new.items, &[], new.ready_wall.map_or(0, |_| self.compute_due_in_ms(new)))?;
        if self.orders.is_draining {
            return Err(Refusal::Draining);
        }
        if let Some(ready_wall) = new.ready_wall {
            return self.admit_for_later(new, ready_wall);
        }
        self.check_open_pizzas(new.items.len())?;
        self.admit_in_time(new)
    }

    pub(super) fn check_item_count(&self, items: &[crate::Item]) -> Result<(), Refusal> {
        let most = self.settings().pizzas_per_order_max;
        if items.is_empty() || items.len() as u32 > most {
            let what = format!("an order must have 1 to {most} pizzas, this one has {}", items.len());
            return Err(Refusal::Invalid { what });
        }
        Ok(())
    }

    pub(super) fn check_open_pizzas(&self, more: usize) -> Result<(), Refusal> {
        let (open, max) = (self.pizzas.open, self.settings().open_pizzas_max);
        if open + more as u32 > max { Err(Refusal::CapacityExceeded { open, max }) } else { Ok(()) }
    }

    /// Refuses an order that would be ready much later than promised. The refusal contains the estimated completion time.
    fn admit_in_time(&self, new: &NewOrder) -> Result<(), Refusal> {
        let promise_ms = new.promise_ms.unwrap_or(self.settings().promise_ms);
        match self.ready_by_rate(&crate::item::list_recipes(&new.items)) {
            Some(ready_in_ms) if ready_in_ms > promise_ms + self.settings().admit_late_ms => {
                Err(Refusal::TooMuchAhead { ready_in_ms, promise_ms })
            }
            _ => Ok(()),
        }
    }

    pub(super) fn known_order(&self, id: &OrderId, archive: &dyn Archive) -> Option<Order> {
        self.orders.get(id).cloned().or_else(|| archived_order(archive, id).map(|a| a.order))
    }

    pub(crate) fn cancel_order(&mut self, id: &OrderId, reason: &str, archive: &dyn Archive) -> Result<Reply, Refusal> {
        let Some(order) = self.orders.get(id) else {
            return match archived_order(archive, id).map(|a| a.order.status) {
                None => Err(Refusal::UnknownOrder { order: id.clone() }),
                Some(OrderStatus::Cancelled) => Ok(Reply::Unchanged),
                Some(status) => Err(Refusal::PointOfNoReturn { order: id.clone(), status: status.as_str().to_owned() }),
            };
        };
        for pizza in order.pizzas.clone() {
            if self.pizzas.get(&pizza).is_some_and(|p| p.state != PizzaState::Packed) {
                self.discard(pizza, DiscardReason::Cancelled, false);
            }
        }
        let reason: String = reason.chars().take(200).collect();
        self.end_order(id, OrderStatus::Cancelled, Some(reason));
        Ok(Reply::Done)
    }

    pub(crate) fn collect_order(&mut self, id: &OrderId, archive: &dyn Archive) -> Result<Reply, Refusal> {
        if let Some(order) = self.orders.get(id) {
            return Err(Refusal::NotReady { order: id.clone(), status: order.status.as_str().to_owned() });
        }
        let Some(mut archived) = archived_order(archive, id) else {
            return Err(Refusal::UnknownOrder { order: id.clone() });
        };
        match archived.order.status {
            OrderStatus::Collected => return Ok(Reply::Unchanged),
            OrderStatus::Ready => {}
            status => return Err(Refusal::NotReady { order: id.clone(), status: status.as_str().to_owned() }),
        }
        archived.order.status = OrderStatus::Collected;
        archived.order.collected = (self.rules() >= crate::Rules::ORDER_CHANGES).then_some((self.now(), self.wall()));
        self.scratch.archive.push(Row { key: archive_key(id), value: Some(encode(&archived)) });
        self.announce_order(&archived.order);
        Ok(Reply::Done)
    }

    /// Closes an order as FAILED, after an operator has given it up.
    pub(crate) fn fail_order(&mut self, order: &OrderId) {
        let Some(pizzas) = self.orders.get(order).map(|o| o.pizzas.clone()) else { return };
        for pizza in pizzas {
            if self.pizzas.get(&pizza).is_some_and(|p| p.state != PizzaState::Packed) {
                self.discard(pizza, DiscardReason::Cancelled, false);
            }
        }
        self.end_order(order, OrderStatus::Failed, Some("it fails on different devices".to_owned()));
    }

    /// Closes an order that will not be made here.
    pub(crate) fn abandon_order(&mut self, id: &OrderId, end: OrderStatus, why: &str) {
        for pizza in self.orders.get(id).map(|o| o.pizzas.clone()).unwrap_or_default() {
            self.discard(pizza, DiscardReason::Cancelled, false);
        }
        self.end_order(id, end, Some(why.to_owned()));
    }

    /// Closes an order as READY if all its pizzas are packed.
    pub(super) fn end_order_if_ready(&mut self, id: &OrderId) {
        let Some(order) = self.orders.get(id) else { return };
        let packed = |p: &PizzaId| self.pizzas.get(p).is_some_and(|p| p.state == PizzaState::Packed);
        if order.pizzas.iter().all(packed) {
            self.end_order(id, OrderStatus::Ready, None);
        }
    }

    /// Closes an order, and moves the order and its pizzas to the archive. This is the only place where orders are closed.
    pub(crate) fn end_order(&mut self, id: &OrderId, status: OrderStatus, reason: Option<String>) {
        let Some(mut order) = self.orders.remove(id) else { return };
        order.status = status;
        order.reason = reason;
        order.is_scheduled = false;
        order.ended_at = Some(self.now());
        order.ended_wall = Some(self.wall());
        let mut pizzas: Vec<Pizza> = order.pizzas.iter().filter_map(|p| self.take_pizza(*p)).collect();
        if self.has_safe_food_rules() {
            pizzas.iter_mut().for_each(|pizza| self.record_and_cancel_attempts(pizza));
        }
        let slot = match status {
            OrderStatus::Cancelled => 1,
            OrderStatus::Failed => 2,
            OrderStatus::Returned => 3,
            OrderStatus::Ready | OrderStatus::Collected | OrderStatus::Accepted | OrderStatus::InProgress => 0,
        };
        self.orders.ended[slot] += 1;
        if status == OrderStatus::Ready {
            let tolerance_ms = order.ready_wall.map_or(0, |_| super::later::LATE_MS_MAX);
            self.orders.promises[usize::from(self.now() > order.promised_at + tolerance_ms)] += 1;
            self.outlook.calibrate(&order, self.now());
        }
        self.announce_order(&order);
        let number_key = archive_number_key(order.number);
        self.scratch.archive.push(Row { key: number_key, value: Some(id.as_str().as_bytes().to_vec()) });
        self.postpone_deletion(&order);
        let archived = ArchivedOrder { order, pizzas };
        self.record_pizzas(&archived);
        self.scratch.archive.push(Row { key: archive_key(id), value: Some(encode(&archived)) });
    }

    /// Cancels the pizza's open attempts and adds them to its history. For example, a bake may still be open if the kitchen's own timer
    /// marked the pizza as baked before the oven reported that the bake had ended.
    fn record_and_cancel_attempts(&mut self, pizza: &mut Pizza) {
        self.record_overtaken(pizza);
        for attempt in self.attempts.ids_of(pizza.id) {
            self.request_cancel(attempt);
        }
    }

    /// Returns the time at which `return_orders` should be called. Returns None if the kitchen is not out of order, or has no orders to
    /// hand back to the backend.
    pub(crate) fn return_due_at(&self) -> Option<Millis> {
        let since = self.status.out_of_order_since()?;
        self.orders.values().any(|o| self.should_return(o)).then(|| since + self.settings().return_after_ms)
    }

    /// Hands unstarted backend orders back to the backend, so that other kitchens can make them. Local orders are unaffected.
    pub(crate) fn return_orders(&mut self) {
        let orders: Vec<OrderId> =
            self.orders.values().filter(|o| self.should_return(o)).map(|o| o.id.clone()).collect();
        let why = format!("the kitchen is {}", self.status().text());
        for id in orders {
            self.abandon_order(&id, OrderStatus::Returned, &why);
        }
    }

    /// Marks an order as started.
    pub(super) fn begin_order(&mut self, id: &OrderId) {
        if self.orders.get(id).is_some_and(|o| o.status == OrderStatus::Accepted) {
            let order = self.orders.get_mut(id).expect("it was looked up above");
            order.status = OrderStatus::InProgress;
            let order = order.clone();
            self.announce_order(&order);
        }
    }

    pub(super) fn announce_order(&mut self, order: &Order) {
        self.event(Event::OrderChanged { order: order.id.clone(), status: order.status });
        self.report_order_status(order);
    }

    /// Reports the order's status to the webhooks, and to the backend if the order came from there.
    fn report_order_status(&mut self, order: &Order) {
        self.webhooks.queue_deliveries(order, self.wall());
        let Some(assignment) = order.assignment else { return };
        let (order, status, reason) = (order.id.clone(), order.status, order.reason.clone());
        self.feed.push(News::Order { order, assignment: assignment.number, status, reason }, &self.clock);
    }
}

/// Reads an order from the archive. Panics if the row can't be decoded: only this module writes such rows.
pub fn archived_order(archive: &dyn Archive, id: &OrderId) -> Option<ArchivedOrder> {
    let bytes = archive.get(&archive_key(id))?;
    Some(decode(&bytes).expect("archived orders can be decoded"))
}
