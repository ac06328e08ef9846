//! Sends the guests' requests to the backend, and records the responses.

use brigade_backend::store::{AuditEntry, Holder, OrderRow, Role};
use brigade_backend::{Backend, CancelError, OrderEdit, PlaceError};
use serde_json::{Value, from_value, json};

use crate::record::Record;
use crate::story::{Afterthought, Destination, GuestOrder};
use crate::towns::SHOPS;

/// Sends the request that this guest makes in this minute, if any. Returns the kitchen that it concerns.
pub async fn serve_guest(backend: &Backend, order: &GuestOrder, wall: u64, record: &mut Record) -> Option<String> {
    if order.placed_at == wall {
        let row = place(backend, order).await.map_err(|why| record.refusals.insert(order.id.clone(), why)).ok()?;
        return Some(row.standing.kitchen?.to_string());
    }
    let (_, thought) =
        order.afterthoughts.iter().find(|(at, _)| *at == wall && !record.refusals.contains_key(&order.id))?;
    let before = backend.store().order(&order.id.parse().unwrap()).await.unwrap();
    before.iter().for_each(|row| record.note_refused_edit(row, wall));
    if send_afterthought(backend, order, *thought, before.as_ref()).await {
        record.accepted.insert((order.id.clone(), wall));
    }
    let after = backend.store().order(&order.id.parse().unwrap()).await.unwrap();
    Some(before.or(after)?.standing.kitchen?.to_string())
}

/// Returns true if the backend accepts the request.
async fn send_afterthought(
    backend: &Backend,
    order: &GuestOrder,
    thought: Afterthought,
    row: Option<&OrderRow>,
) -> bool {
    let (pizzas, ready_wall) = match thought {
        Afterthought::Edit(_) | Afterthought::Resize(_) | Afterthought::Reschedule(_) => thought.list_changes(),
        Afterthought::Resend => return place(backend, order).await.is_ok(),
        Afterthought::Cancel => {
            let shop = Holder { role: Role::Client, name: "shop".to_owned() };
            let cancelled = backend.orders.cancel_for(&shop, &order.id.parse().unwrap(), AuditEntry::default()).await;
            // The backend promises to remember the cancellation of an order that it does not know.
            return matches!(cancelled, Ok(_) | Err(CancelError::Unknown(_)));
        }
    };
    let Some(row) = row else { return false };
    let items = pizzas.map(|pizzas| vec!["margherita".parse().unwrap(); pizzas]);
    backend
        .orders
        .edit_order(row, OrderEdit { items, ready_wall, ..OrderEdit::default() }, AuditEntry::default())
        .await
        .is_ok()
}

async fn place(backend: &Backend, order: &GuestOrder) -> Result<OrderRow, PlaceError> {
    let (id, body) = (order.id.parse().unwrap(), from_value(write_order(order)).unwrap());
    Ok(backend.orders.place(id, body, "shop", AuditEntry::default()).await?.0)
}

fn write_order(order: &GuestOrder) -> Value {
    let mut body = json!({ "items": vec!["margherita"; order.wish.pizzas], "ready_at": order.wish.ready_at.map(brigade_api::rfc3339) });
    match order.destination {
        Destination::Pickup(shop) => body["kitchen"] = SHOPS[shop].id.into(),
        Destination::Delivery(guest) => body["place"] = json!({ "lat": guest.lat, "lon": guest.lon }),
    }
    body
}
