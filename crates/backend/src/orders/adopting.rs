//! Takes an order back into the database from a kitchen's account of it, after the database has lost changes.
//!
//! The database may have no row, an outdated one, or a new one from a shop that has sent the order again. Work that has begun always wins
//! over work that has not.

use brigade_api::Timestamp;
use brigade_protocol::exchange::Held;
use brigade_protocol::recall::RecalledOrder;
use brigade_protocol::{Id, item};
use brigade_types::ticket::{OrderDetails, Ticket, are_same_items};

use super::Orders;
use super::merging::{merge_content, read_details};
use super::new_order::{NewOrder, PROMISE_MS};
use super::order::{Standing, State, state_of};
use super::placing::apply_early_cancellation;
use super::receipt::Origin;
use super::refusals::PlaceError;
use crate::input::{REASON_MAX, make_printable};
use crate::store::{self, Change, Connection, Error, OrderRow};

/// Highest number of a change request that a kitchen may report. Every JSON parser reads it exactly.
const ANSWERED_MAX: u64 = 1 << 53;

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
    let claims_start = is_believed && is_cooked(&claimed);
    let stored = store::lock_order(connection, &recalled.order).await?;
    let is_resent = match &stored {
        Some(row) => is_resent(connection, row, origin.as_ref()).await?,
        None => false,
    };
    let first_placed_wall = origin.as_ref().filter(|_| is_resent).map(|origin| origin.placed_wall);
    let is_changed = match stored {
        None => insert(connection, kitchen, recalled, origin, claimed, wall).await.map(|()| true)?,
        Some(row) if origin.as_ref().is_some_and(|origin| !row.client.is_empty() && origin.owner != row.client) => {
            false
        }
        Some(row) if is_known && is_current(&row.standing, kitchen, recalled) => {
            let next = Some(claimed).filter(|claimed| is_ahead(claimed, &row.standing));
            update(connection, kitchen, recalled, first_placed_wall, row, next, wall).await?
        }
        // The backend has withdrawn this assignment. That stands, unless the database had forgotten that the kitchen was cooking.
        Some(_) if is_known && (!claims_start || store::knows_start(connection, kitchen, &held).await?) => false,
        Some(row) if outranks(&claimed, origin.as_ref(), &row, is_resent) => {
            update(connection, kitchen, recalled, first_placed_wall, row, Some(claimed), wall).await?
        }
        Some(row) => report_duplicate(connection, &claimed, &row, wall).await.map(|()| false)?,
    };
    metrics::counter!("brigade_backend_orders_adopted_total").increment(u64::from(is_changed));
    Ok(Adoption { is_changed, was_forgotten: !is_known })
}

fn is_valid(RecalledOrder { items, details, assignment, answered, .. }: &RecalledOrder) -> bool {
    item::check_order(items, &details.note).and(details.ticket.check()).is_ok()
        && *assignment <= u64::from(u32::MAX)
        && *answered <= ANSWERED_MAX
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

fn is_current(stored: &Standing, kitchen: &Id, recalled: &RecalledOrder) -> bool {
    stored.is_assigned_to(kitchen, recalled.assignment)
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

/// Unlike `has_begun`, this leaves out cancelled and failed orders, because a kitchen can end an order without starting it.
fn is_cooked(standing: &Standing) -> bool {
    matches!(standing.state, State::Starting | State::InProgress | State::Ready | State::Collected)
}

/// Returns true if the row is from a shop that has sent a lost order again.
async fn is_resent(connection: &mut Connection, row: &OrderRow, origin: Option<&Origin>) -> Result<bool, Error> {
    let Some(origin) = origin.filter(|origin| origin.placed_wall != row.placed_wall) else { return Ok(false) };
    // The times decide only if the order was placed before the loss was noticed.
    Ok(store::is_last_recovery(connection, row.amendment.placed_after_recovery).await?
        || origin.placed_wall < row.placed_wall)
}

/// Returns true if a forgotten assignment replaces the stored one.
fn outranks(claimed: &Standing, origin: Option<&Origin>, row: &OrderRow, is_resent: bool) -> bool {
    let stored = &row.standing;
    let is_later =
        claimed.assignment > stored.assignment && origin.is_none_or(|origin| origin.placed_wall == row.placed_wall);
    match (has_begun(claimed), has_begun(stored)) {
        (true, false) => true,
        // The first order may have been edited or cancelled, which the one that was sent again does not show.
        (false, false) => (is_later || is_resent) && !stored.cancel_requested,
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
    let OrderDetails { note, ticket, ready_wall, .. } = read_details(recalled);
    let Ticket { display_number, guest_name, reference } = ticket;
    let (items, priority, ready_at) = (recalled.items.clone(), recalled.priority, ready_wall.map(Timestamp));
    let body = NewOrder {
        items,
        note,
        priority,
        promise_ms,
        kitchen: named,
        place,
        ready_at,
        display_number,
        guest_name: guest_name.reveal().to_owned(),
        reference,
        // The allergy and the handover are not part of the account. The same transaction adds them.
        avoid_allergens: Default::default(),
        accept_allergen_conflicts: false,
        avoid_by_item: Vec::new(),
        accepted_conflicts: Default::default(),
        destination: None,
        table: String::new(),
        phone: String::new(),
    };
    let mut row = OrderRow::new(recalled.order.clone(), body, owner, standing, placed_wall);
    row.amendment.number = recalled.answered;
    take_sale(&mut row, recalled, false);
    if recalled.answered > 0 {
        // The original is lost. The order must still count as edited, or a restored kitchen would not be sent its content again.
        (row.amendment.placed, row.amendment.placed_details) =
            (Some(row.body.items.clone()), Some(row.body.to_details(0)));
    }
    row.reason = find_reason(recalled).unwrap_or_default();
    row.returned_by = row.standing.kitchen.is_none().then(|| kitchen.clone());
    let added = store::add_order(connection, row, format!("recovered from {kitchen}"), None, wall).await?;
    apply_early_cancellation(connection, added.ok_or(Error::Contention)?, wall).await.map(drop)
}

/// Stores the kitchen's edits if the database has missed any, and then `next`. Returns true if anything has changed.
async fn update(
    connection: &mut Connection,
    kitchen: &Id,
    recalled: &RecalledOrder,
    first_placed_wall: Option<u64>,
    mut row: OrderRow,
    next: Option<Standing>,
    wall: u64,
) -> Result<bool, Error> {
    if let Some(placed_wall) = first_placed_wall {
        row.placed_wall = placed_wall;
        store::save_placed_wall(connection, &row).await?;
    }
    let stored = &row.standing;
    let is_current = is_current(stored, kitchen, recalled);
    // A kitchen that was itself restored may have an older version of an order that it has finished.
    let has_late_edit =
        row.has_pending_change() || (stored.state == State::Ready && recalled.answered > row.amendment.number);
    let is_final = is_current && !stored.state.is_open() && !has_late_edit;
    let is_confirmed = is_current && stored.state > State::Assigned;
    let is_edit_newer = store::is_last_recovery(connection, row.amendment.edited_in_recovery).await?;
    let is_edited = !is_final && merge_content(&mut row, recalled, is_confirmed, is_edit_newer);
    if is_edited {
        store::amend_order(connection, &mut row, format!("changes recovered from {kitchen}"), wall).await?;
    }
    let has_new_sale = take_sale(&mut row, recalled, first_placed_wall.is_some());
    if has_new_sale {
        store::save_amendment(connection, &row).await?;
    }
    let Some(mut standing) = next else { return Ok(is_edited || has_new_sale) };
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

/// Takes the order's number and its missing prices from the kitchen. An order that was sent again gets all its first prices back. Returns
/// true if anything has changed.
fn take_sale(row: &mut OrderRow, recalled: &RecalledOrder, is_resent: bool) -> bool {
    let (amendment, prices) = (&mut row.amendment, recalled.sale.list_prices(&row.body.items));
    let before = (amendment.daily_number, amendment.prices.clone());
    amendment.daily_number = recalled.sale.daily_number.map(|number| (recalled.assignment, number)).or(before.0);
    amendment.prices.retain(|(kept, _)| !is_resent || !prices.iter().any(|(sold, _)| sold.is_same_dish(kept)));
    amendment.keep_prices(&row.body.items, prices);
    (amendment.daily_number, &amendment.prices) != (before.0, &before.1)
}

fn find_reason(recalled: &RecalledOrder) -> Option<String> {
    recalled.reason.as_deref().map(|reason| make_printable(reason, REASON_MAX))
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

impl Orders {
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
        let (id, body, client, wall) = (row.id.clone(), body.clone(), client.to_owned(), self.core.now().wall);
        self.core.store().write(move |c| Box::pin(claim_in(c, id, client, body, wall))).await?;
        Ok(self.core.store().order(&row.id).await?.unwrap_or(row))
    }
}

async fn claim_in(connection: &mut Connection, id: Id, client: String, body: NewOrder, wall: u64) -> Result<(), Error> {
    store::claim_order(connection, &id, &client, body, wall).await?;
    let Some(row) = store::order_in(connection, &id).await? else { return Ok(()) };
    apply_early_cancellation(connection, row, wall).await.map(drop)
}
