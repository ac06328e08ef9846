//! Isolates shops from each other. A token with the role `shop` can see and change only the orders placed under its name.

use crate::message::Denial;
use crate::{Archive, AuditContext, Command, Entry, Kitchen, Order, Refusal, Role, Source};

impl Order {
    /// Returns true if this shop may see and change the order. Local orders from before rules version 4 have no owner. Every shop can
    /// access these orders, so that no shop loses access to its open orders during an upgrade.
    pub fn belongs_to(&self, shop: &str) -> bool {
        self.source == Source::Local && self.placed_by.as_deref().is_none_or(|owner| owner == shop)
    }
}

/// Returns the owner name for an order that is placed by this log entry.
pub(crate) fn find_order_owner(entry: &Entry) -> Option<String> {
    entry.asked.as_ref().and_then(AuditContext::token_name).map(str::to_owned)
}

/// Returns the caller's name if the caller is a shop.
pub(super) fn find_shop(entry: &Entry) -> Option<String> {
    let is_shop = entry.asked.as_ref().is_some_and(|caller| caller.role == Some(Role::Shop));
    find_order_owner(entry).filter(|_| is_shop)
}

/// Refuses a shop's command if it concerns another caller's order.
pub(crate) fn check_shop(kitchen: &Kitchen, entry: &Entry, archive: &dyn Archive) -> Result<(), Denial> {
    let Some(shop) = find_shop(entry) else { return Ok(()) };
    let is_foreign = |id| kitchen.orders.find_known(id, archive).is_some_and(|order| !order.belongs_to(&shop));
    match &entry.command {
        Command::PlaceOrder(new) if is_foreign(&new.id) => {
            Err(Refusal::IdempotencyKeyReused { order: new.id.clone() }.into())
        }
        Command::CancelOrder { order, .. } | Command::CollectOrder { order } | Command::ChangeOrder { order, .. }
            if is_foreign(order) =>
        {
            Err(Refusal::UnknownOrder { order: order.clone() }.into())
        }
        // The API accepts no other commands from shops.
        _ => Ok(()),
    }
}
