//! Announces an order's new status to the counter, the event stream, the webhooks and the backend.

use crate::backend::feed::News;
use crate::orders::cooking::overdue;
use crate::orders::counter;
use crate::{Event, Kitchen, Order, OrderId, OrderStatus};

pub(in crate::orders) fn announce_order(kitchen: &mut Kitchen, order: &Order) {
    counter::note_status(kitchen, order);
    kitchen.scratch.allergies.request_review(order);
    kitchen.event(Event::OrderChanged { order: order.id.clone(), status: order.status });
    report_order_status(kitchen, order);
}

/// Reports the order's status to the webhooks, and to the backend if the order came from there.
pub(super) fn report_order_status(kitchen: &mut Kitchen, order: &Order) {
    kitchen.webhooks.queue_deliveries(order, kitchen.wall());
    let Some(assignment) = order.assignment else { return };
    let (daily_number, is_reopened) = (order.daily_number, order.reopened.is_some() && order.status.is_open());
    let (order, assignment, status, reason) = (order.id.clone(), assignment.number, order.status, order.reason.clone());
    kitchen.feed.push(News::Order { order, assignment, status, reason, daily_number, is_reopened }, &kitchen.clock);
}

/// Marks an order as started.
pub(in crate::orders) fn begin_order(kitchen: &mut Kitchen, id: &OrderId) {
    overdue::note_progress(kitchen, id);
    if kitchen.orders.get(id).is_some_and(|o| o.status == OrderStatus::Accepted) {
        let order = kitchen.orders.get_mut(id).expect("it was looked up above");
        order.status = OrderStatus::InProgress;
        let order = order.clone();
        announce_order(kitchen, &order);
    }
}
