//! Paginated listing of open and archived orders. Pages are sorted by order number. An order keeps its number when it is closed, so pages neither
//! skip nor repeat orders.

use axum::extract::State;
use serde::Deserialize;
use std::collections::BTreeMap;
use utoipa::{IntoParams, ToSchema};

use brigade_kitchen::{ArchivedOrder, Kitchen, Millis, Order, OrderId};
use brigade_web::page_limit;
use brigade_web::search::Search;

use super::index::{Index, list_numbers};
use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::http::views::order::{OrderPage, OrderView, StatusFilter, describe_with_forecast};
use crate::http::views::words::StatusFilterWord;

/// Maximum number of orders per page.
const PAGE_MAX: usize = 500;
/// Maximum number of archived orders scanned per request, including those that don't match the filter. A page may therefore be short even
/// if more pages follow.
const SCANNED_MAX: usize = 2_000;

/// Query parameters, such as `?status=open&limit=50&cursor=…&order=newest`.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListQuery {
    /// Return only orders with this status. Default: all orders.
    #[serde(default)]
    #[param(value_type = Option<StatusFilterWord>, inline)]
    status: Option<String>,
    /// Return only orders with this number, ID or reference, or with these words in the guest's name or phone number. A viewer
    /// can't search by the last two.
    #[serde(default)]
    #[param(max_length = 100)]
    search: Option<String>,
    /// Maximum number of orders to return. Default: 50.
    #[serde(default)]
    #[param(minimum = 1, maximum = 500)]
    limit: Option<usize>,
    /// Value of `next` from the previous page. Default: return the first page.
    #[serde(default)]
    cursor: Option<u64>,
    /// Sort order. Default: newest first.
    #[serde(default)]
    #[param(inline)]
    order: Direction,
    /// Whether the response must be up to date. Default: `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: Consistency,
}

/// Sort order of a list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum Direction {
    /// Newest order first.
    #[default]
    Newest,
    /// Oldest order first.
    Oldest,
}

/// Parsed query parameters.
#[derive(Clone)]
struct Page {
    filter: StatusFilter,
    search: Search,
    limit: usize,
    cursor: Option<u64>,
    direction: Direction,
}

/// The orders that match the filter, keyed by number. `scanned_upto` is the last order number scanned, or None if the scan reached the end
/// of the archive.
struct Found {
    orders: BTreeMap<u64, OrderView>,
    scanned_upto: Option<u64>,
}

/// `GET /v1/orders`: lists open and closed orders, one page at a time.
///
/// A page may have fewer orders than `limit`, or none, even if more orders follow. Continue until `next` is null.
#[utoipa::path(
    get,
    path = "/v1/orders",
    operation_id = "list_orders",
    tag = "orders",
    params(ListQuery),
    responses((status = 200, body = OrderPage)),
    extensions(("x-problems" = json!([Kind::Storage]))),
)]
pub(crate) async fn list(
    State(api): State<Api>,
    caller: Caller,
    Query(query): Query<ListQuery>,
) -> Result<Answer<OrderPage>, Problem> {
    let filter = query.status.as_deref().map_or(Ok(StatusFilter::All), str::parse);
    let filter = filter.map_err(|e| Problem::new(Kind::BadQuery, e))?;
    let limit = page_limit(query.limit, 50, PAGE_MAX)?;
    let search = Search::parse(query.search.as_deref()).map_err(|why| Problem::new(Kind::BadQuery, why))?;
    let search = if caller.sees_guests() { search } else { search.without_guests() };
    let page = Page { filter, search, limit, cursor: query.cursor, direction: query.order };
    // Read the open orders before the archive. That way, an order that is closed between the two reads is found twice rather than missed.
    let open = api.read(query.consistency, |kitchen, now| page.open(&api, &caller, kitchen, now)).await?;
    if filter.is_open_only() {
        return Ok(open.map(|orders| page.build_page(Found { orders, scanned_upto: None })).show_to(&caller));
    }
    api.wait_until_written(open.index).await?;
    let (reader, scan, asker) = (api.clone(), page.clone(), caller.clone());
    let closed =
        tokio::task::spawn_blocking(move || scan.closed(&reader, &asker)).await.map_err(Problem::storage)??;
    Ok(open
        .map(|mut orders| {
            orders.extend(closed.orders);
            page.build_page(Found { orders, scanned_upto: closed.scanned_upto })
        })
        .show_to(&caller))
}

impl Page {
    fn matches(&self, order: &Order) -> bool {
        let daily_number = Some(order.daily_number).filter(|number| *number > 0);
        self.filter.matches(order)
            && self.search.matches(order.id.as_str(), daily_number, &order.ticket, order.handover.phone.reveal())
    }

    fn is_after_cursor(&self, number: u64) -> bool {
        match self.direction {
            Direction::Newest => self.cursor.is_none_or(|cursor| number < cursor),
            Direction::Oldest => self.cursor.is_none_or(|cursor| number > cursor),
        }
    }

    fn open(&self, api: &Api, caller: &Caller, kitchen: &Kitchen, now: Millis) -> BTreeMap<u64, OrderView> {
        let mut orders: Vec<_> = kitchen
            .orders()
            .filter(|o| self.matches(o) && self.is_after_cursor(o.number) && caller.may_see(o))
            .collect();
        orders.sort_unstable_by_key(|order| order.number);
        if self.direction == Direction::Newest {
            orders.reverse();
        }
        orders.truncate(self.limit + 1);
        let forecasts = api.0.forecasts.list(&orders, kitchen, now);
        let view =
            |(order, forecast): (&Order, _)| (order.number, describe_with_forecast(order, kitchen, now, forecast));
        orders.into_iter().zip(forecasts).map(view).collect()
    }

    fn closed(&self, api: &Api, caller: &Caller) -> Result<Found, Problem> {
        let mut found = Found { orders: BTreeMap::new(), scanned_upto: None };
        let has_index = api.node().with_kitchen(Kitchen::has_status_index);
        let indexes = Index::choose(self.filter, has_index);
        let batch = (self.limit + 1).max(100);
        let mut scanned = 0;
        let mut cursor = self.cursor;
        while scanned < SCANNED_MAX {
            let rows = list_numbers(api, &indexes, cursor, self.direction == Direction::Newest, batch)?;
            for (number, id) in &rows {
                cursor = Some(*number);
                found.add(api, caller, *number, id, self)?;
                if found.orders.len() > self.limit {
                    return Ok(Found { scanned_upto: cursor, ..found });
                }
            }
            if rows.len() < batch {
                return Ok(found);
            }
            scanned += batch;
        }
        Ok(Found { scanned_upto: cursor, ..found })
    }

    fn build_page(&self, found: Found) -> OrderPage {
        let mut items = Vec::from_iter(found.orders);
        if self.direction == Direction::Newest {
            items.reverse();
        }
        // If the archive scan has not yet reached an open order's number, leave that order for a later page.
        let next_page = Self { cursor: found.scanned_upto, ..self.clone() };
        items.retain(|(number, _)| found.scanned_upto.is_none() || !next_page.is_after_cursor(*number));
        let more = items.len() > self.limit;
        items.truncate(self.limit);
        let last = items.last().map(|(number, _)| *number);
        // The cursor must not advance beyond the last archived order that was scanned, or the next page would skip orders.
        let next = if more { last } else { found.scanned_upto };
        OrderPage {
            items: items.into_iter().map(|(_, order)| order).collect(),
            next: next.map(|number| number.to_string()),
        }
    }
}

impl Found {
    fn add(&mut self, api: &Api, caller: &Caller, number: u64, id: &[u8], page: &Page) -> Result<(), Problem> {
        let id = std::str::from_utf8(id).ok().and_then(|id| OrderId::try_from(id.to_owned()).ok());
        let id =
            id.ok_or_else(|| Problem::storage(format!("the archive has an invalid order ID for number {number}")))?;
        // If an order was returned to the backend and then assigned to this kitchen again, it has a new number. Skip the entry for its old
        // number.
        let is_it = |a: &ArchivedOrder| a.order.number == number && page.matches(&a.order) && caller.may_see(&a.order);
        if let Some(archived) = api.archived(&id)?.filter(is_it) {
            self.orders.insert(number, api.describe_closed(&archived));
        }
        Ok(())
    }
}
