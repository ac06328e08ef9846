//! Converts the backend's retention, and its requests to erase guests, into commands.

use brigade_kitchen::backend::feed::News;
use brigade_kitchen::orders::guests::GuestChange;
use brigade_kitchen::{Command, Kitchen, OrderId};
use brigade_protocol::exchange::ExchangeAnswer;
use brigade_replica::RaftNode;

use super::answer::order_id;
use crate::archive::read_closed_order;

/// Maximum number of erasures for one response. The backend repeats the others.
const ERASURES_MAX: usize = 20;

pub(super) async fn plan_guest_changes(node: &RaftNode, answer: &ExchangeAnswer) -> Vec<Command> {
    let mut changes = Vec::new();

    let keep_days = answer.guests_keep_days.unwrap_or(0);
    if node.with_kitchen(|kitchen| kitchen.guest_retention().chain_keep_days) != keep_days {
        changes.push(GuestChange::FollowChain { keep_days });
    }
    for order in answer.erasures.iter().flatten().filter_map(order_id).take(ERASURES_MAX) {
        let Ok(closed) = read_closed_order(node, &order).await else { continue };
        // A refusal would be proposed again with every response.
        let must_wait = node.with_kitchen(|kitchen| {
            let own = kitchen.order(&order).or(closed.as_ref().map(|closed| &closed.order));
            own.is_some_and(|own| own.assignment.is_some() && kitchen.needs_guest(own)) || is_confirmed(kitchen, &order)
        });
        changes.extend((!must_wait).then_some(GuestChange::EraseForBackend { order }));
    }
    changes.into_iter().map(Command::ChangeGuests).collect()
}

fn is_confirmed(kitchen: &Kitchen, id: &OrderId) -> bool {
    kitchen.feed().any(|outcome| matches!(&outcome.news, News::Erased { order, .. } if order == id))
}
