//! Reads a real kitchen's orders, either from a file or from a replica (one page at a time). The file uses the same format as the kitchen's
//! API.

mod calendar;
mod devices;
mod recording;
mod replica;

use anyhow::{Context, Result, anyhow, bail};
use jiff::civil::Time;
use jiff::tz::TimeZone;
use serde::Deserialize;

use brigade_api::Timestamp;
use brigade_kitchen::Recipe;
use brigade_simulate::order_file::decode_text;
use brigade_simulate::plan::Arrival;

use super::Args;
use super::menu::Menu;
use calendar::Calendar;
pub use calendar::{Day, parse_zone};
pub use recording::{Recording, Replayed};
pub use replica::Unreachable;

const FORMAT: &str =
    "the file must contain responses to GET /v1/orders?status=all: {\"items\": […]} (for CSV, use --orders)";

/// Page of orders, as returned by `GET /v1/orders`.
#[derive(Deserialize)]
struct Page {
    items: Vec<Order>,
    next: Option<String>,
}

/// The order fields that the simulation needs.
#[derive(Clone, Deserialize)]
struct Order {
    id: String,
    #[serde(default)]
    status: String,
    #[serde(default)]
    priority: i8,
    items: Vec<brigade_kitchen::Item>,
    #[serde(default)]
    lines: Vec<brigade_api::kitchen::order::LineView>,
    placed_at: String,
    promised_at: Option<String>,
    ready_at: Option<String>,
}

impl Order {
    /// Sides are listed last, and take no time on the line.
    fn count_pizzas(&self) -> usize {
        self.items.len().saturating_sub(self.lines.iter().filter(|line| line.side).count())
    }

    /// Returns the promised time for a scheduled order. For any other order, returns the time at which it was placed.
    fn find_due_time(&self) -> &str {
        self.ready_at.as_ref().and(self.promised_at.as_deref()).unwrap_or(&self.placed_at)
    }

    fn parse_time(&self, text: &str) -> Result<u64> {
        parse_instant(text).ok_or_else(|| anyhow!("order {}: {text:?} is not a valid UTC timestamp", self.id))
    }
}

/// Reads orders from a file or a replica, and returns them with a menu. `named` is the menu chosen by the user. If it is None, orders from
/// a replica use that kitchen's menu, and orders from a file use the built-in menu.
pub async fn read(from: &str, named: Option<Menu>, args: &Args) -> Result<(Menu, Recording)> {
    if from.starts_with("http://") || from.starts_with("https://") {
        return replica::read(from, named, args).await;
    }
    let bytes = brigade_host::input::read_bytes(from, super::orders::FILE_BYTES_MAX)
        .with_context(|| format!("can't read orders from {from}"))?;
    let (text, _) = decode_text(&bytes).with_context(|| format!("the orders {from}"))?;
    let orders = from_json(&text).with_context(|| format!("the orders {from}"))?;
    let calendar = Calendar { zone: args.time_zone.clone().unwrap_or(TimeZone::UTC), day_start: Time::midnight() };
    Ok((named.unwrap_or(Menu::BuiltIn), Recording::new(orders, calendar, None)?))
}

/// Parses a sequence of pages in the API's format.
fn from_json(text: &str) -> Result<Vec<Order>> {
    let mut orders = Vec::new();
    let mut next = None;
    for page in serde_json::Deserializer::from_str(text).into_iter::<Page>() {
        let page = page.context(FORMAT)?;
        orders.extend(page.items);
        next = page.next;
    }
    if let Some(next) = next {
        eprintln!("brigade: the file is incomplete: orders after cursor {next} are missing");
    }
    Ok(orders)
}

/// Converts orders to arrivals, with times relative to the first order. Skips cancelled orders, because it is unknown which of their pizzas
/// were made.
fn arrivals(orders: Vec<Order>, menu: &[Recipe]) -> Result<Vec<Arrival>> {
    let mut arrivals = Vec::new();
    for mut order in orders.into_iter().filter(|o| o.status != "CANCELLED" && o.count_pizzas() > 0) {
        order.items.truncate(order.count_pizzas());
        let unknown = order.items.iter().find(|item| menu.iter().all(|r| r.id != item.recipe));
        if let Some(item) = unknown {
            bail!("order {} contains {item}, which is not on the menu: use a --menu that contains it", order.id);
        }
        let wall = |text: &str| order.parse_time(text);
        let placed = wall(&order.placed_at)?;
        let promised = order.promised_at.as_deref().map(wall).transpose()?;
        let promise_ms = promised.map(|at| at.saturating_sub(placed)).filter(|ms| *ms > 0);
        arrivals.push(Arrival {
            at: placed,
            items: brigade_kitchen::item::list_recipes(&order.items),
            promise_ms,
            priority: order.priority,
            is_for_later: order.ready_at.is_some(),
        });
    }
    arrivals.sort_by_key(|a| a.at);
    let first = arrivals.first().map_or(0, |a| a.at);
    arrivals.iter_mut().for_each(|a| a.at -= first);
    Ok(arrivals)
}

/// Parses a time with a zone, such as `2026-07-28T12:34:56.789Z`, into milliseconds since 1970.
fn parse_instant(text: &str) -> Option<u64> {
    Timestamp::try_from(text.to_owned()).ok().map(|time| time.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use brigade_kitchen::recipe::built_in_menu;

    #[test]
    fn parse_instant_accepts_only_valid_times_with_a_zone() {
        assert_eq!(parse_instant("1970-01-01T00:00:00.000Z"), Some(0));
        assert_eq!(parse_instant("2000-02-29T00:00:00Z"), Some(951_782_400_000));
        assert_eq!(parse_instant("2026-07-28T12:34:56.789Z"), Some(1_785_242_096_789));
        for text in ["", "2026-07-28", "2026-07-28T12:34:56.789", "2026-13-28T12:34:56Z", "2026-07-28T24:00:00Z"] {
            assert_eq!(parse_instant(text), None, "{text}");
        }
    }

    #[test]
    fn arrivals_start_at_first_order_and_skip_cancelled_orders() {
        let text = r#"
            {"items": [{"id": "b", "number": 9, "status": "READY", "priority": 3, "items": ["funghi", "diavola"],
              "placed_at": "2026-07-28T12:01:00.500Z", "promised_at": "2026-07-28T12:21:00.500Z"}], "next": "9"}
            {"items": [{"id": "c", "status": "CANCELLED", "items": ["gone"], "placed_at": "2026-07-28T11:00:00Z"},
              {"id": "a", "status": "READY", "items": ["funghi"], "placed_at": "2026-07-28T12:00:00.000Z"}], "next": null}"#;
        let arrivals = arrivals(from_json(text).unwrap(), &built_in_menu()).unwrap();
        assert_eq!(arrivals.iter().map(|a| a.at).collect::<Vec<_>>(), [0, 60_500]);
        assert_eq!((arrivals[0].promise_ms, arrivals[0].priority), (None, 0));
        assert_eq!((arrivals[1].promise_ms, arrivals[1].priority, arrivals[1].items.len()), (Some(1_200_000), 3, 2));
    }

    #[test]
    fn unusable_orders_are_rejected_with_hint() {
        let order =
            r#"{"items": [{"id": "a", "items": ["hawaii"], "placed_at": "2026-07-28T12:00:00Z"}], "next": null}"#;
        let wrong = arrivals(from_json(order).unwrap(), &built_in_menu()).unwrap_err();
        assert!(wrong.to_string().contains("hawaii, which is not on the menu: use a --menu"), "{wrong}");
        assert!(from_json("nonsense").is_err_and(|e| e.to_string().contains("GET /v1/orders")));
    }
}
