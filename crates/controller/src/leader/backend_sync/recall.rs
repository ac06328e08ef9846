//! Lists the kitchen's backend orders for a backend whose database has lost changes. The list is read in pages, and nothing is stored.

use std::collections::BTreeMap;
use std::io;

use brigade_kitchen::orders::order::{archive_key, archive_number_key, number_of};
use brigade_kitchen::{ArchivedOrder, Order, OrderId, OrderStatus};
use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeRequest, Progress};
use brigade_protocol::guests::{OrderAllergy, OrderHandover};
use brigade_protocol::recall::{RECALLED_MAX, Recall, RecallPage, RecalledOrder};
use brigade_replica::RaftNode;
use brigade_types::sale::Sale;

use super::request::{find_held, progress};
use crate::leader::Status;
use crate::names::to_backend_id;

/// Maximum size of a page. It shares a request of 2 MiB with outcomes, log lines and a report.
const PAGE_BYTES_MAX: usize = 256 << 10;
/// Orders that were closed longer ago than this are not listed: seven days.
const AGE_MS_MAX: u64 = 7 * 86_400_000;

/// Orders by number.
type Found = BTreeMap<u64, (RecalledOrder, Extras)>;

/// The facts about recalled orders that travel beside them.
#[derive(Default, serde::Serialize)]
struct Extras {
    allergies: Vec<OrderAllergy>,
    handovers: Vec<OrderHandover>,
    erased: Vec<Id>,
}

pub(crate) struct Recalled {
    page: RecallPage,
    extras: Extras,
}

impl Recalled {
    pub(crate) fn add_to(self, request: &mut ExchangeRequest) {
        request.recalled = Some(self.page);
        if let Some(allergies) = &mut request.allergies {
            allergies.extend(self.extras.allergies);
        }
        request.handovers = Some(self.extras.handovers);
        request.erased.get_or_insert_default().extend(self.extras.erased);
    }
}

/// A kitchen's open and closed orders: those of a replica, or of a simulated kitchen.
pub trait OrderRecords {
    fn list_open(&self) -> Vec<Order>;
    /// Returns up to `limit` rows of the archive's index by number whose keys are below `before`, highest first.
    fn list_rows_back(&self, before: &[u8], limit: usize) -> io::Result<Vec<(Vec<u8>, Vec<u8>)>>;
    fn read_row(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>>;
}

impl OrderRecords for RaftNode {
    fn list_open(&self) -> Vec<Order> {
        self.with_kitchen(|kitchen| kitchen.orders().cloned().collect())
    }

    fn list_rows_back(&self, before: &[u8], limit: usize) -> io::Result<Vec<(Vec<u8>, Vec<u8>)>> {
        self.archive_page_back(Some(before), limit)
    }

    fn read_row(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        self.archive_get(key)
    }
}

pub(crate) fn find_pending(status: &Status) -> Option<Recall> {
    status.backend.as_ref()?.recall
}

/// Returns the page that the backend has asked for. If the archive can't be read, the backend asks again.
pub(crate) async fn answer(node: &RaftNode, recall: Option<Recall>) -> Option<Recalled> {
    let (node, recall, wall) = (node.clone(), recall?, brigade_host::clock::wall_ms());
    let page = tokio::task::spawn_blocking(move || read_recalled(&node, recall, wall)).await.ok()?;
    page.inspect_err(|error| tracing::warn!(%error, "Failed to list the orders for the backend: {error}")).ok()
}

/// `wall` is the present time, in milliseconds since 1970.
pub fn read_page(records: &impl OrderRecords, recall: Recall, wall: u64) -> io::Result<RecallPage> {
    read_recalled(records, recall, wall).map(|recalled| recalled.page)
}

fn read_recalled(records: &impl OrderRecords, recall: Recall, wall: u64) -> io::Result<Recalled> {
    // Open orders come first. An order that is closed in between is then found twice, instead of not at all.
    let mut found: Found = records.list_open().iter().filter_map(describe).collect();
    let mut next = add_closed(records, recall, wall, &mut found)?;
    found.retain(|number, _| (next.unwrap_or(0)..recall.before).contains(number));
    let (mut orders, mut bytes) = (Vec::new(), 0);
    let mut extras = Extras::default();
    for (number, (order, own)) in found.into_iter().rev() {
        if orders.len() == RECALLED_MAX || bytes > PAGE_BYTES_MAX {
            next = Some(number + 1);
            break;
        }
        bytes += serde_json::to_vec(&(&order, &own))?.len();
        orders.push(order);
        extras.allergies.extend(own.allergies);
        extras.handovers.extend(own.handovers);
        extras.erased.extend(own.erased);
    }
    Ok(Recalled { page: RecallPage { recall, orders, next }, extras })
}

/// Adds one page of archived orders. Returns the lowest number that was read, unless no older order is wanted.
fn add_closed(records: &impl OrderRecords, recall: Recall, wall: u64, found: &mut Found) -> io::Result<Option<u64>> {
    let oldest_wall = wall.saturating_sub(AGE_MS_MAX);
    let rows = records.list_rows_back(&archive_number_key(recall.before), RECALLED_MAX)?;
    let wanted = |(key, id): (Vec<u8>, Vec<u8>)| Some((number_of(&key).filter(|number| *number > recall.after)?, id));
    let rows: Vec<(u64, Vec<u8>)> = rows.into_iter().map_while(wanted).collect();
    let mut has_recent = false;
    for (_, id) in &rows {
        let order = read_archived(records, id)?.filter(|order| order.ended_wall >= Some(oldest_wall));
        has_recent |= order.is_some();
        found.extend(order.as_ref().and_then(describe));
    }
    Ok(rows.last().filter(|_| has_recent && rows.len() == RECALLED_MAX).map(|(number, _)| *number))
}

fn read_archived(records: &impl OrderRecords, id: &[u8]) -> io::Result<Option<Order>> {
    let id = OrderId::try_from(String::from_utf8_lossy(id).into_owned()).map_err(io::Error::other)?;
    let decode = |row: Vec<u8>| brigade_kitchen::state::rows::decode(&row).map_err(io::Error::other);
    Ok(records.read_row(&archive_key(&id))?.map(decode).transpose()?.map(|archived: ArchivedOrder| archived.order))
}

fn describe(order: &Order) -> Option<(u64, (RecalledOrder, Extras))> {
    let assignment = order.assignment?;
    let is_starting = order.status == OrderStatus::Accepted && assignment.cleared;
    let recalled = RecalledOrder {
        order: to_backend_id(&order.id),
        assignment: assignment.number,
        receipt: order.receipt.clone(),
        status: if is_starting { Progress::Starting } else { progress(order.status) },
        revoked: order.was_revoked(),
        reason: order.reason.as_deref().map(brigade_kitchen::render_text),
        items: order.list_items(),
        details: order.describe_details(order.placed_at),
        priority: order.priority,
        answered: order.changes.answered,
        sale: Sale::new(&order.prices, Some(order.daily_number).filter(|number| *number > 0)),
    };
    let extras = Extras {
        allergies: OrderAllergy::collect([(find_held(order)?, order.allergy.clone())]),
        handovers: Vec::from_iter(OrderHandover::of(&recalled.order, &order.handover)),
        erased: Vec::from_iter(order.is_erased.then(|| recalled.order.clone())),
    };
    Some((order.number, (recalled, extras)))
}
