//! Keeps the backend's order IDs apart from those of local orders. If both use an ID, the backend's order has `TWIN_SUFFIX` here.

use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeAnswer, TWIN_SUFFIX};
use brigade_replica::RaftNode;

use super::answer::order_id;
use crate::archive::read_closed_order;

/// Gives each order in an answer the ID that it has in this kitchen. `names::to_backend_id` reverses this.
pub(super) async fn rename_twins(node: &RaftNode, answer: &mut ExchangeAnswer) {
    if !node.with_kitchen(|kitchen| kitchen.rules().keeps_books()) {
        return;
    }
    for id in list_orders(answer) {
        let Ok(twin) = format!("{id}{TWIN_SUFFIX}").parse::<Id>() else { continue };
        let has_twin = match is_local(node, id).await {
            Some(is_local) => is_local,
            // The retention may have deleted the local order.
            None => is_local(node, &twin).await.is_some(),
        };
        if has_twin {
            *id = twin;
        }
    }
}

/// Returns None if the kitchen has no such order.
async fn is_local(node: &RaftNode, id: &Id) -> Option<bool> {
    let id = order_id(id)?;
    match node.with_kitchen(|kitchen| kitchen.order(&id).map(|order| order.assignment.is_none())) {
        None => Some(read_closed_order(node, &id).await.ok()??.order.assignment.is_none()),
        open => open,
    }
}

fn list_orders(answer: &mut ExchangeAnswer) -> Vec<&mut Id> {
    let mut ids = Vec::from_iter(answer.assignments.iter_mut().map(|it| &mut it.order));
    ids.extend(answer.revoked.iter_mut().map(|it| &mut it.order));
    ids.extend(answer.cancellations.iter_mut().map(|it| &mut it.order));
    ids.extend(answer.changes.iter_mut().map(|it| &mut it.order));
    ids.extend(answer.allergies.iter_mut().map(|it| &mut it.order));
    ids.extend(answer.handovers.iter_mut().flatten().map(|it| &mut it.order));
    ids.extend(answer.erasures.iter_mut().flatten());
    ids.extend(&mut answer.staying);
    if let Some(restored) = &mut answer.restored {
        ids.extend(restored.ready.iter_mut().map(|it| &mut it.assignment.order));
        ids.extend(restored.collected.iter_mut().map(|it| &mut it.order));
    }
    ids
}
