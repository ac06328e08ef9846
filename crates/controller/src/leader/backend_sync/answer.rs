//! Converts the backend's responses into commands for the log.
//!
//! `plan` reads the kitchen and returns the commands in the order in which they must be proposed. Configuration comes
//! first, because orders may refer to its recipes. Then come the lease, revocations and acknowledgements, and finally
//! new orders. Duplicates are omitted here, or ignored when the commands are applied.

use futures::future::join_all;

use brigade_kitchen::backend::assignment::{ConfigurationVersion, SinceBackup};
use brigade_kitchen::backend::feed::News;
use brigade_kitchen::text::escape_controls;
use brigade_kitchen::{AssignedOrder, AuditContext, BackendAnswer, Command, Epoch, Kitchen, Millis, OrderId, Reply};
use brigade_protocol::Id;
use brigade_protocol::exchange::{Assignment, Configuration, EXCHANGE_ITEMS_MAX, ExchangeAnswer, Held};
use brigade_protocol::guests::{OrderAllergy, OrderHandover};
use brigade_protocol::recall::RECEIPT_BYTES_MAX;
use brigade_replica::RaftNode;
use brigade_types::sale::Sale;

use super::changes::plan_change;
use super::request::wants_ready;

/// Commands to propose.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    /// Recipe and settings updates. Each item is a name, paired with either the command to propose or a parse error.
    pub configuration: Vec<(String, Result<Command, String>)>,
    /// Commands that bring back a READY order, or change an order's items. They come before `follow`, which may revoke an order, or allow it
    /// to start.
    pub changes: Vec<Command>,
    /// Everything else in the response, such as the lease and acknowledgements. None if nothing has changed.
    pub follow: Option<BackendAnswer>,
    /// Orders that the kitchen does not have yet.
    pub orders: Vec<AssignedOrder>,
}

/// Reason why a response was not applied.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The response's `as_of` timestamp is in the future.
    #[error("it answers a request sent at {as_of} ms, which is ahead of the kitchen's clock ({now} ms)")]
    FromTheFuture {
        /// Request timestamp echoed in the response.
        as_of: Millis,
        /// The kitchen's time.
        now: Millis,
    },
    /// An acknowledgement or version in the response is impossibly high.
    #[error("{what} is {said}, but the kitchen has only reached {known}: the answer was ignored")]
    Ahead {
        /// Name of the field.
        what: &'static str,
        /// Value in the response.
        said: u64,
        /// The highest number that the kitchen has sent or applied.
        known: u64,
    },
    /// A proposed log entry was not confirmed in time. It is proposed again after the next response from the backend.
    #[error("an entry was not confirmed: {0}")]
    Log(#[from] brigade_replica::ProposeError),
}

/// Limits on what the main backend may change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ChangeLimits {
    /// Safety margin for the assignment lease, in milliseconds. The kitchen stops starting backend orders this long before the lease
    /// expires.
    pub margin_ms: Millis,
    /// Whether the backend may change recipes and settings.
    pub accept_configuration: bool,
}

/// Applies a response from the backend. `epoch` is the epoch of the node in charge. The `asked` parameter identifies the requester in the
/// audit log.
pub(crate) async fn follow_answer(
    node: &RaftNode,
    epoch: Epoch,
    change_limits: ChangeLimits,
    asked: &AuditContext,
    mut answer: ExchangeAnswer,
) -> Result<(), Error> {
    let now = node.now();
    if answer.as_of > now {
        return Err(Error::FromTheFuture { as_of: answer.as_of, now });
    }
    node.with_kitchen(|kitchen| check(kitchen, &answer))?;
    super::twins::rename_twins(node, &mut answer).await;
    let mut plan = node.with_kitchen(|kitchen| plan(kitchen, &answer, change_limits.margin_ms));
    if !plan.configuration.is_empty() && !change_limits.accept_configuration {
        let why =
            "this kitchen does not accept it: set backend.accept_configuration with `brigade ctl config` to allow it"
                .to_owned();
        plan.configuration = vec![("configuration".to_owned(), Err(why))];
    }
    let mut refused = Vec::new();
    for (name, command) in plan.configuration {
        let said = match command {
            Ok(command) => match node.propose_for(asked.clone(), command, None).await?.reply {
                Reply::Refused(refusal) => Some(refusal.to_string()),
                Reply::Done | Reply::Unchanged | Reply::Placed { .. } | Reply::InCharge { .. } => None,
            },
            Err(why) => Some(why),
        };
        refused.extend(said.map(|why| format!("{name}: {why}")));
    }
    for change in plan.changes {
        let ready = if let Command::TakeAssignment(order) = &change { Some(order.id.clone()) } else { None };
        let reply = node.propose_for(asked.clone(), change, Some(epoch)).await?.reply;
        if let (Some(order), Reply::Refused(why)) = (ready, reply) {
            tracing::warn!(order.id = %order, "Order {order} was ready before the restore, but can't be brought back: {why}");
        }
    }
    if let Some(mut follow) = plan.follow {
        if let Some(followed) = &mut follow.configuration {
            followed.refused = (!refused.is_empty()).then(|| refused.join("; ").chars().take(500).collect());
        }
        node.propose_for(asked.clone(), Command::FollowBackend(follow), Some(epoch)).await?;
    }
    let take = |order| node.propose_for(asked.clone(), Command::TakeAssignment(order), Some(epoch));
    let orders = plan.orders.into_iter().map(take);
    for placed in join_all(orders).await {
        placed?;
    }
    for change in super::guests::plan_guest_changes(node, &answer).await {
        node.propose_for(asked.clone(), change, Some(epoch)).await?;
    }
    Ok(())
}

/// Maximum increase in the configuration version from one backend response to the next. If the kitchen accepted a version that was far too
/// high, it would treat all later configurations as outdated.
const VERSIONS_MAX: u64 = 10_000;

/// Maximum length of an assignment lease: one day. Leases are never shortened, so without this cap a single huge value would stay in effect
/// forever.
const LEASE_MS_MAX: Millis = 86_400_000;

/// Rejects a response if it acknowledges data that was never sent, or if its configuration version is impossibly high.
fn check(kitchen: &Kitchen, answer: &ExchangeAnswer) -> Result<(), Error> {
    let meta = kitchen.meta();
    let followed = meta.backend.configuration.version;
    let version = answer.configuration.as_ref().map_or(0, |configuration| configuration.version);
    let ahead = [
        ("acknowledged", answer.acknowledged, meta.feed_last, 0),
        ("logs_acknowledged", answer.logs_acknowledged.unwrap_or(0), meta.index, 0),
        ("configuration.version", version, followed, VERSIONS_MAX),
    ];
    match ahead.into_iter().find(|(_, said, known, more)| *said > known.saturating_add(*more)) {
        Some((what, said, known, _)) => Err(Error::Ahead { what, said, known }),
        None => Ok(()),
    }
}

/// Returns the commands needed to apply a backend response to this kitchen.
pub fn plan(kitchen: &Kitchen, answer: &ExchangeAnswer, margin_ms: Millis) -> Plan {
    let is_here = |order: &Id, assignment: u64| {
        order_id(order).and_then(|id| kitchen.order(&id)).is_some_and(|o| o.is_assigned(assignment))
    };
    // Returns true if the backend has not yet acknowledged one of the kitchen's updates about this assignment. In that case, the backend
    // may resend the order even though this kitchen has already closed or returned it.
    let has_pending_news = |order: &Id, number: u64| {
        let same = |news: &News| match news {
            News::Order { order: id, assignment, .. } => id.as_str() == order.as_str() && *assignment == number,
            News::Items { .. }
            | News::Starting { .. }
            | News::Kitchen { .. }
            | News::Escalation { .. }
            | News::Erased { .. } => false,
        };
        kitchen.feed().any(|o| same(&o.news))
    };
    let is_new = |order: &Id, number: u64| !is_here(order, number) && !has_pending_news(order, number);
    let assigned = answer.assignments.iter().filter(|a| is_new(&a.order, a.assignment));
    let orders: Vec<AssignedOrder> = assigned.filter_map(|a| convert_assignment(kitchen, answer, a)).collect();
    let restored = answer.restored.iter().filter(|_| wants_ready(kitchen));
    let ready = restored.flat_map(|restored| &restored.ready).filter_map(|ready| {
        let order = convert_assignment(kitchen, answer, &ready.assignment)?;
        Some(Command::TakeAssignment(AssignedOrder { ready_age_ms: Some(ready.age_ms), ..order }))
    });
    let configuration = answer.configuration.as_ref();
    let standing = kitchen.meta().backend;
    let configuration = configuration.filter(|c| c.version > standing.find_asked_version());
    let list_steps = |configuration: &Configuration| match configuration.version == standing.configuration.version {
        true => super::configuration::list_baseline_steps(kitchen, configuration),
        false => super::configuration::list_steps(kitchen, configuration),
    };
    // The change of a new order waits for the next response, because changes are proposed first.
    let changes =
        answer.changes.iter().filter(|change| orders.iter().all(|new| new.id.as_str() != change.order.as_str()));
    Plan {
        configuration: configuration.map(list_steps).unwrap_or_default(),
        changes: ready.chain(changes.filter_map(|change| plan_change(kitchen, change, &answer.allergies))).collect(),
        follow: follow(kitchen, answer, margin_ms, configuration, !orders.is_empty()),
        orders,
    }
}

fn convert_assignment(kitchen: &Kitchen, answer: &ExchangeAnswer, a: &Assignment) -> Option<AssignedOrder> {
    let sale = || Sale::new(&a.sale.list_prices(&a.items), a.sale.daily_number);
    Some(AssignedOrder {
        allergy: OrderAllergy::find(&answer.allergies, &a.order, a.assignment),
        handover: OrderHandover::find(answer.handovers.as_deref(), &a.order),
        id: order_id(&a.order)?,
        assignment: a.assignment,
        items: a.items.clone(),
        note: a.note.clone(),
        priority: a.priority,
        promise_ms: a.promise_ms,
        ticket: a.ticket.clone(),
        ready_wall: a.ready_wall,
        is_restored: a.is_restored && kitchen.rules().settles_doubts(),
        late_ms: a.late_ms.unwrap_or(0),
        receipt: Some(a.receipt.clone()).filter(|receipt| receipt.len() <= RECEIPT_BYTES_MAX).unwrap_or_default(),
        sale: kitchen.rules().heals_with_backend().then(sale).unwrap_or_default(),
        ready_age_ms: None,
    })
}

/// Builds the update for the lease, acknowledgements, revocations and cancellations. Returns None if nothing would change, so that polling
/// the backend does not grow an idle kitchen's log.
fn follow(
    kitchen: &Kitchen,
    answer: &ExchangeAnswer,
    margin_ms: Millis,
    configuration: Option<&Configuration>,
    has_new: bool,
) -> Option<BackendAnswer> {
    let here = |held: &Held| {
        let id = order_id(&held.order)?;
        kitchen.order(&id).filter(|o| o.is_assigned(held.assignment)).map(|_| (id, held.assignment))
    };
    let cancelled = answer.cancellations.iter().filter_map(|c| {
        let (id, number) = here(&Held { order: c.order.clone(), assignment: c.assignment })?;
        Some((id, number, escape_controls(&c.reason).chars().take(200).collect()))
    });
    let standing = &kitchen.meta().backend;
    let can_stay = |id: &OrderId| kitchen.rules().keeps_orders_in_pause() && kitchen.order(id).is_some();
    let follow = BackendAnswer {
        staying: answer.staying.iter().filter_map(order_id).filter(can_stay).collect(),
        lease_until: answer.as_of + answer.lease_ms.min(LEASE_MS_MAX).saturating_sub(margin_ms),
        acknowledged: answer.acknowledged,
        logged: answer.logs_acknowledged.filter(|index| *index > standing.logged),
        revoked: answer.revoked.iter().filter_map(here).collect(),
        cancelled: cancelled.collect(),
        configuration: configuration.map(|c| ConfigurationVersion { version: c.version, refused: None }),
        since_backup: answer.restored.as_ref().filter(|_| wants_ready(kitchen)).map(|restored| {
            let collected =
                restored.collected.iter().filter_map(|held| Some((order_id(&held.order)?, held.assignment)));
            SinceBackup {
                collected: collected.take(EXCHANGE_ITEMS_MAX).collect(),
                highest_number: restored.highest_number,
            }
        }),
    };
    let waits = has_new || kitchen.orders().any(brigade_kitchen::Order::is_returnable);
    let renews = waits && follow.lease_until > standing.lease_until;
    let acknowledges = kitchen.feed().next().is_some_and(|o| o.number <= follow.acknowledged);
    let says = follow.logged.is_some() || follow.configuration.is_some() || follow.since_backup.is_some();
    let ends = !follow.revoked.is_empty() || !follow.cancelled.is_empty();
    (renews || acknowledges || says || ends || follow.staying != standing.staying || !standing.known).then_some(follow)
}

pub(super) fn order_id(id: &Id) -> Option<OrderId> {
    id.to_string().try_into().ok()
}
