//! Handlers for editing an order, changing its items, cancelling one pizza, and undoing a collection.

use axum::extract::State;

use brigade_api::allergy::{Avoided, check_fields};
use brigade_api::kitchen::placing::{ContactBody, EditBody, ItemsBody, choose_time};
use brigade_kitchen::allergens::Allergy;
use brigade_kitchen::handover::Handover;
use brigade_kitchen::{AuditContext, Command, Contact, Edit, OrderChange, OrderId, PizzaId, Previous, Ticket, Timing};
use brigade_protocol::Id as IdText;

use super::check_items;
use super::pizzas::find_order_id;
use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Existing, Id, Json, MaybeJson, PizzaPath};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::routes::menu::allergies::sign_consent;
use crate::http::state::Api;
use crate::http::views::order::{OrderView, describe_open_order};

/// `PATCH /v1/orders/{id}`: edits the time, the note, the guest or the items of an order, or adds an allergy.
///
/// The time can be edited until the first pizza is started, and the note, the guest and the allergy until the hand-out. If any part is
/// refused, nothing changes.
#[utoipa::path(
    patch,
    path = "/v1/orders/{id}",
    operation_id = "edit_order",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client.")),
    request_body = EditBody,
    responses((status = 200, body = OrderView, description = "The order now matches the request.")),
    extensions(("x-problems" = json!([
        Kind::UnknownOrder, Kind::OrderState, Kind::UnknownRecipe, Kind::UnknownOption, Kind::SoldOut, Kind::KitchenClosed, Kind::RulesTooOld,
        Kind::CapacityExceeded, Kind::KitchenDraining, Kind::TimeLimit, Kind::Storage, Kind::AllergenConflict,
    ]))),
)]
pub(crate) async fn edit(
    State(api): State<Api>,
    requester: Requester,
    Id(Existing(id)): Id<Existing<OrderId>>,
    Json(body): Json<EditBody>,
) -> Result<Answer<OrderView>, Problem> {
    let EditBody { items, note, ready_at, avoid_by_item, accepted_conflicts: shown_conflicts, staff_note, .. } = body;
    check_fields(items.as_deref(), &avoid_by_item, &shown_conflicts, staff_note.as_deref())
        .map_err(|why| Problem::new(Kind::Invalid, why))?;
    let ready_at = choose_time(ready_at, body.asap).map_err(|why| Problem::new(Kind::Invalid, why))?;
    let words = body.avoid_allergens.list_words(&avoid_by_item);
    let avoid_by_item = Avoided::list_allergens(&avoid_by_item);
    let mut allergy = Allergy::new(body.avoid_allergens.allergens);
    allergy.unread = words;
    allergy.staff_notes.extend(staff_note);
    let new_note = note.as_deref().unwrap_or_default();
    brigade_kitchen::item::check_note(new_note).map_err(|why| Problem::new(Kind::Invalid, why))?;
    items.as_deref().map_or(Ok(()), |items| check_items(items, new_note))?;
    let is_written = Allergy::default().read_notes(note.as_deref().unwrap_or_default(), &[]);
    let is_mixed =
        (is_written || !allergy.is_empty() || !avoid_by_item.is_empty()) && (items.is_some() || ready_at.is_some());
    let time = ready_at.map(|time| Timing { ready_wall: time.map(|time| time.0), promise_ms: None });
    let mut asked = requester.context_from_headers()?;
    if !allergy.avoid.is_empty() && items.is_none() {
        // The audit log outlasts the order, so it does not name the guest's allergens.
        asked.change = "allergy added".to_owned();
    }
    let consent = (body.accept_allergen_conflicts || !shown_conflicts.is_empty()).then(|| sign_consent(&asked));
    let contact = body.contact.map(read_contact).transpose()?.map(Box::new);
    let previous = match body.previous {
        Some(seen) => {
            seen.items.as_deref().map_or(Ok(()), |items| check_items(items, ""))?;
            let contact = read_contact(seen.contact.unwrap_or_default())?;
            Some(Box::new(Previous { items: seen.items, note: seen.note, contact }))
        }
        None => None,
    };
    let edit =
        Edit { items, note, ticket: None, time, allergy, consent, shown_conflicts, avoid_by_item, contact, previous };
    change(&api, asked, id, OrderChange::Edit(edit)).await.map_err(|problem| problem.warn_of_lost_allergy(is_mixed))
}

fn read_contact(ContactBody { guest_name, phone, destination, table }: ContactBody) -> Result<Contact, Problem> {
    let [own_table, own_phone] = [&table, &phone].map(|text| text.as_deref().unwrap_or_default());
    let handover = Handover::new(destination.flatten(), own_table, own_phone);
    let ticket = Ticket { guest_name: guest_name.clone().unwrap_or_default().into(), ..Ticket::default() };
    ticket.check().and_then(|()| handover.check()).map_err(|why| Problem::new(Kind::Invalid, why))?;
    Ok(Contact {
        guest_name: guest_name.map(|_| ticket.guest_name),
        destination: (destination.is_some() || table.is_some())
            .then(|| Handover::new(handover.destination, own_table, "")),
        phone: phone.is_some().then_some(handover.phone),
    })
}

/// `PUT /v1/orders/{id}/items`: adds, changes or removes items in an open order.
///
/// Pizzas for unchanged items are not affected. If the new list omits an item that has already been started, none of the changes are
/// applied.
#[utoipa::path(
    put,
    path = "/v1/orders/{id}/items",
    operation_id = "change_order",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client.")),
    request_body = ItemsBody,
    responses((status = 200, body = OrderView, description = "The order's items now match the request.")),
    extensions(("x-problems" = json!([
        Kind::UnknownOrder, Kind::OrderState, Kind::UnknownRecipe, Kind::UnknownOption, Kind::SoldOut,
        Kind::CapacityExceeded, Kind::KitchenDraining, Kind::TimeLimit, Kind::Storage, Kind::AllergenConflict,
    ]))),
)]
pub(crate) async fn replace_items(
    State(api): State<Api>,
    requester: Requester,
    Id(Existing(id)): Id<Existing<OrderId>>,
    Json(body): Json<ItemsBody>,
) -> Result<Answer<OrderView>, Problem> {
    let ItemsBody { items, previous_items: previous, actor, reason } = body;
    previous.iter().chain([&items]).try_for_each(|list| check_items(list, ""))?;
    change(&api, requester.audit_context(&Word { actor, reason })?, id, OrderChange::Items { items, previous }).await
}

/// `POST /v1/pizzas/{id}/cancellation`: removes one pizza from an open order.
///
/// A pizza that has been started is thrown away. Cancelling the last pizza cancels the order.
#[utoipa::path(
    post,
    path = "/v1/pizzas/{id}/cancellation",
    operation_id = "cancel_pizza",
    tag = "orders",
    params(PizzaPath),
    request_body = Option<Word>,
    responses((status = 200, body = OrderView, description = "The order without this pizza.")),
    extensions(("x-problems" = json!([
        Kind::UnknownPizza, Kind::OrderState, Kind::TimeLimit, Kind::Storage,
    ]))),
)]
pub(crate) async fn cancel_pizza(
    State(api): State<Api>,
    caller: Caller,
    requester: Requester,
    Id(pizza): Id<PizzaId>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<Answer<OrderView>, Problem> {
    let asked = requester.audit_context(&said)?;
    let id = find_order_id(&api, &caller, pizza).await?;
    change(&api, asked, id, OrderChange::CancelPizza { pizza }).await
}

/// `POST /v1/orders/{id}/collection/undo`: changes a collected order back to READY, up to 10 minutes after collection.
#[utoipa::path(
    post,
    path = "/v1/orders/{id}/collection/undo",
    operation_id = "undo_collection",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client.")),
    request_body = Option<Word>,
    responses((status = 200, body = OrderView, description = "The order is ready to be handed out.")),
    extensions(("x-problems" = json!([
        Kind::UnknownOrder, Kind::OrderState, Kind::TimeLimit, Kind::Storage,
    ]))),
)]
pub(crate) async fn undo_collection(
    State(api): State<Api>,
    requester: Requester,
    Id(Existing(id)): Id<Existing<OrderId>>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<Answer<OrderView>, Problem> {
    change(&api, requester.audit_context(&said)?, id, OrderChange::UndoCollection).await
}

async fn change(
    api: &Api,
    asked: AuditContext,
    id: OrderId,
    change: OrderChange,
) -> Result<Answer<OrderView>, Problem> {
    api.write(asked, Command::ChangeOrder { order: id.clone(), change }).await?;
    api.find_order_on_replica(&id, describe_open_order, |closed| api.describe_closed(closed)).await
}
