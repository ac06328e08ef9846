//! Records that a READY order has been handed out. An order that is in doubt must never be handed out.

use super::announcing::announce_order;
use crate::message::{Denial, Ending};
use crate::orders::archive::status_index;
use crate::orders::counter::{self, holding};
use crate::orders::doubts;
use crate::orders::order::archive_key;
use crate::state::rows::{Row, encode};
use crate::{Archive, ArchivedOrder, Kitchen, OrderId, OrderStatus, Refusal, Reply};

pub(crate) fn collect_order(kitchen: &mut Kitchen, id: &OrderId, archive: &dyn Archive) -> Result<Reply, Denial> {
    if let Some(order) = kitchen.orders.get(id) {
        let not_ready = Refusal::NotReady { order: id.clone(), status: order.status.as_str().to_owned() };
        // The doubt tells the caller more than the status does.
        if let Some(waiting) = kitchen.waiting_orders.get(id).and_then(|()| counter::copy_waiting(kitchen, id, archive))
        {
            doubts::check_hand_out(kitchen, &waiting)?;
        }
        return Err(not_ready.into());
    }
    let Some(mut archived) = counter::find_closed(kitchen, id, archive) else {
        return Err(Refusal::UnknownOrder { order: id.clone() }.into());
    };
    match archived.order.status {
        OrderStatus::Collected => return Ok(Reply::Unchanged),
        OrderStatus::Ready => {}
        status => return Err(Refusal::NotReady { order: id.clone(), status: status.as_str().to_owned() }.into()),
    }
    kitchen.update_allergens(&mut archived);
    doubts::check_hand_out(kitchen, &archived)?;
    counter::late_hand_outs::record_hand_out(kitchen, &archived);
    mark_collected(kitchen, archived);
    Ok(Reply::Done)
}

/// Records a hand-out that a restore has lost. It has happened, so no doubt can prevent it.
pub(crate) fn repeat_hand_out(kitchen: &mut Kitchen, id: &OrderId, assignment: u64, archive: &dyn Archive) {
    let ready = counter::find_ready(kitchen, id, archive);
    if let Some(ready) = ready.filter(|ready| ready.order.assignment.is_some_and(|own| own.number == assignment)) {
        mark_collected(kitchen, ready);
    }
}

fn mark_collected(kitchen: &mut Kitchen, mut archived: ArchivedOrder) {
    let id = &archived.order.id.clone();
    archived.order.status = OrderStatus::Collected;
    status_index::move_order(kitchen, &archived.order, Some(OrderStatus::Ready));
    archived.order.collected = Some((kitchen.now(), kitchen.wall()));
    kitchen.scratch.archive.push(Row { key: archive_key(id), value: Some(encode(&archived)) });
    archived.order.pizzas.iter().for_each(|pizza| holding::forget_pizza(kitchen, id, *pizza, Ending::OrderClosed));
    announce_order(kitchen, &archived.order);
}
