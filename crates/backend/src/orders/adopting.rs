//! Takes an order back into the database from a kitchen's account of it, after the database has lost changes.
//!
//! The database may have no row, an outdated one, or a new one from a shop that has sent the order again. Work that has begun always wins
//! over work that has not.

use brigade_protocol::exchange::Held;
use brigade_protocol::recall::RecalledOrder;
use brigade_protocol::{Id, item};
use brigade_types::ticket::{Ticket, are_same_items};
use brigade_web::Timestamp;

use super::new_order::{NewOrder, PROMISE_MS};
use super::order::{Standing, State, state_of};
use super::receipt::Origin;
use crate::input::make_printable;
use crate::store::{self, Change, Connection, Error, OrderRow};
use crate::{Backend, PlaceError};

#[derive(Default)]
pub(crate) struct Adoption {
    pub is_changed: bool,
    /// True if the database lacked an assignment that was really made.
    pub was_forgotten: bool,
}

/// `origin` is the content of a valid receipt. Without one, a forgotten assignment counts only if `is_believed` is true.
pub(crate) async fn adopt(
    connection: &mut Connection,
    kitchen: &Id,
    recalled: &RecalledOrder,
    origin: Option<Origin>,
    is_believed: bool,
    wall: u64,
) -> Result<Adoption, Error> {
    let held = Held { order: recalled.order.clone(), assignment: recalled.assignment };
    let is_known = store::knows_assignment(connection, kitchen, &held).await?;
    if !is_valid(recalled) || !(is_known || is_believed || origin.is_some()) {
        return Ok(Adoption::default());
    }
    let claimed = describe_standing(kitchen, recalled);
    let is_changed = match store::lock_order(connection, &recalled.order).await? {
        None => insert(connection, kitchen, recalled, origin, claimed, wall).await.map(|()| true)?,
        Some(row) if origin.as_ref().is_some_and(|origin| !row.client.is_empty() && origin.owner != row.client) => {
            false
        }
        Some(row) if is_known => {
            let is_current =
                row.standing.kitchen.as_ref() == Some(kitchen) && row.standing.assignment == held.assignment;
            let next = Some(claimed).filter(|claimed| is_ahead(claimed, &row.standing));
            is_current && update(connection, kitchen, recalled, row, next, wall).await?
        }
        Some(row) if outranks(&claimed, origin.as_ref(), &row) => {
            update(connection, kitchen, recalled, row, Some(claimed), wall).await?
        }
        Some(row) => report_duplicate(connection, &claimed, &row, wall).await.map(|()| false)?,
    };
    metrics::counter!("brigade_backend_orders_adopted_total").increment(u64::from(is_changed));
    Ok(Adoption { is_changed, was_forgotten: !is_known })
}

fn is_valid(RecalledOrder { items, details, assignment, answered, .. }: &RecalledOrder) -> bool {
    item::check_order(items, &details.note).and(details.ticket.check()).is_ok()
        && [*assignment, *answered].iter().all(|number| *number <= u64::from(u32::MAX))
}

fn describe_standing(kitchen: &Id, recalled: &RecalledOrder) -> Standing {
    let (state, kitchen) = match state_of(recalled.status) {
        // The order was cancelled, or has moved. If it has moved, the new kitchen's higher assignment replaces this.
        _ if recalled.revoked => (State::Cancelled, None),
        None => (State::Waiting, None),
        Some(state) => (state, Some(kitchen.clone())),
    };
    Standing { state, kitchen, assignment: recalled.assignment, cancel_requested: false }
}

/// Compares two accounts of the same assignment.
fn is_ahead(claimed: &Standing, stored: &Standing) -> bool {
    match stored.state.is_open() {
        true => claimed.kitchen.is_none() || claimed.state > stored.state,
        false => (stored.state, claimed.state) == (State::Ready, State::Collected),
    }
}

fn has_begun(standing: &Standing) -> bool {
    standing.kitchen.is_some() && standing.state >= State::Starting
}

/// Returns true if a forgotten assignment replaces the stored one.
fn outranks(claimed: &Standing, origin: Option<&Origin>, row: &OrderRow) -> bool {
    let stored = &row.standing;
    let is_later =
        claimed.assignment > stored.assignment && origin.is_none_or(|origin| origin.placed_wall == row.placed_wall);
    match (has_begun(claimed), has_begun(stored)) {
        (true, false) => true,
        (false, false) => is_later && !stored.cancel_requested,
        // A kitchen can still return an order that it has only announced.
        (_, true) => is_later && origin.is_some() && stored.state == State::Starting,
    }
}

async fn insert(
    connection: &mut Connection,
    kitchen: &Id,
    recalled: &RecalledOrder,
    origin: Option<Origin>,
    standing: Standing,
    wall: u64,
) -> Result<(), Error> {
    let unknown =
        || Origin { owner: String::new(), placed_wall: wall, promise_ms: PROMISE_MS, place: None, kitchen: None };
    let Origin { owner, placed_wall, promise_ms, place, kitchen: named } = origin.unwrap_or_else(unknown);
    let (items, note, display_number, guest_name, reference) = Default::default();
    let (priority, ready_at) = (recalled.priority, None);
    let body = NewOrder {
        items,
        note,
        priority,
        promise_ms,
        kitchen: named,
        place,
        ready_at,
        display_number,
        guest_name,
        reference,
    };
    let mut row = OrderRow::new(recalled.order.clone(), body, owner, standing, placed_wall);
    copy_content(&mut row, recalled);
    row.reason = find_reason(recalled).unwrap_or_default();
    row.returned_by = row.standing.kitchen.is_none().then(|| kitchen.clone());
    let added = store::add_order(connection, row, format!("recovered from {kitchen}"), None, wall).await?;
    added.map(drop).ok_or(Error::Contention)
}

/// Stores the kitchen's edits if the database has missed any, and then `next`. Returns true if anything has changed.
async fn update(
    connection: &mut Connection,
    kitchen: &Id,
    recalled: &RecalledOrder,
    mut row: OrderRow,
    next: Option<Standing>,
    wall: u64,
) -> Result<bool, Error> {
    let is_edited = recalled.answered >= row.amendment.number + u64::from(row.amendment.requested.is_none());
    if is_edited {
        row.amendment.placed.get_or_insert_with(|| row.body.items.clone());
        copy_content(&mut row, recalled);
        store::amend_order(connection, &mut row, format!("changes recovered from {kitchen}"), wall).await?;
    }
    let Some(mut standing) = next else { return Ok(is_edited) };
    standing.cancel_requested = row.standing.cancel_requested;
    if standing.cancel_requested && standing.state == State::Waiting {
        standing.state = State::Cancelled;
    }
    let (returned_by, reason) = (standing.kitchen.is_none().then(|| kitchen.clone()), find_reason(recalled));
    let reason = reason.or((!standing.cancel_requested).then(String::new));
    let change = Change { standing, what: format!("recovered from {kitchen}"), reason, returned_by, why: None };
    if row.failure.is_some() {
        store::save_failure(connection, &row.id, None, &row.returned_by).await?;
    }
    store::change_order(connection, &row, &change, wall).await
}

fn copy_content(row: &mut OrderRow, recalled: &RecalledOrder) {
    let (body, details) = (&mut row.body, &recalled.details);
    let Ticket { display_number, guest_name, reference } = details.ticket.clone();
    (body.display_number, body.guest_name, body.reference) = (display_number, guest_name, reference);
    (body.items, body.note) = (recalled.items.clone(), details.note.clone());
    body.ready_at = details
        .ready_wall
        .map(Timestamp)
        .filter(|time| brigade_web::parse_rfc3339(&brigade_web::rfc3339(time.0)) == Some(time.0));
    (row.amendment.number, row.amendment.requested, row.amendment.requested_details) = (recalled.answered, None, None);
}

fn find_reason(recalled: &RecalledOrder) -> Option<String> {
    recalled.reason.as_deref().map(|reason| make_printable(reason, crate::exchange::REASON_MAX))
}

async fn report_duplicate(
    connection: &mut Connection,
    claimed: &Standing,
    row: &OrderRow,
    wall: u64,
) -> Result<(), Error> {
    let both = claimed.kitchen.as_ref().zip(row.standing.kitchen.as_ref());
    let Some((first, second)) = both.filter(|_| has_begun(claimed) && has_begun(&row.standing)) else { return Ok(()) };
    let detail = format!(
        "Order {} was started in both {first} and {second}, because the database had lost it. Only {second} counts",
        row.id
    );
    tracing::error!(order.id = %row.id, "{detail}");
    store::add_own_escalation(connection, "database", &detail, wall).await
}

impl Backend {
    /// Gives an order that was adopted without a receipt to the shop that sends it again. Returns the order.
    pub(super) async fn claim_orphan(
        &self,
        row: OrderRow,
        body: &NewOrder,
        client: &str,
    ) -> Result<OrderRow, PlaceError> {
        if !row.client.is_empty() || !(row.body.items.is_empty() || are_same_items(&row.body.items, &body.items)) {
            return Ok(row);
        }
        let (id, body, client, wall) = (row.id.clone(), body.clone(), client.to_owned(), self.now().wall);
        self.store()
            .write(move |c| Box::pin(async move { store::claim_order(c, &id, &client, body, wall).await }))
            .await?;
        Ok(self.store().order(&row.id).await?.unwrap_or(row))
    }
}
