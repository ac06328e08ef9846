//! Builds the tables for the panes as rows of text.

use brigade_api::kitchen::cluster::{BrokerView, MemberView};
use brigade_api::kitchen::device::DeviceView;
use brigade_api::kitchen::incident::IncidentView;
use brigade_api::kitchen::order::OrderView;
use brigade_api::kitchen::pizza::PizzaView;
use brigade_api::parse_rfc3339;

use super::line;
use super::paint::Tone;
use super::screen::Screen;
use crate::{span, text};

/// A row's cells and its display style (`Tone`).
pub(crate) type Row = (Vec<String>, Tone);

/// A table in a pane.
pub(crate) struct Table {
    /// Names of the columns.
    pub head: Vec<&'static str>,
    /// Widths of the columns in characters. A column with width 0 fills the remaining space.
    pub widths: Vec<u16>,
    pub rows: Vec<Row>,
}

/// Formats a countdown, subtracting the time that has passed since the data was fetched.
pub(crate) fn remaining(screen: &Screen, ms: Option<i64>) -> String {
    span(ms.map(|ms| ms.saturating_sub(screen.age_ms)))
}

/// Formats an elapsed time, adding the time that has passed since the data was fetched.
fn elapsed(screen: &Screen, ms: Option<i64>) -> String {
    span(ms.map(|ms| ms.saturating_add(screen.age_ms)))
}

/// Returns the open orders, oldest first.
pub(crate) fn orders(screen: &Screen) -> Table {
    let row = |order: &OrderView| {
        let pizzas = &order.pizzas;
        let packed = pizzas.iter().filter(|pizza| pizza.state == "PACKED").count();
        let is_late = order.promised_in_ms.is_some_and(|ms| ms < screen.age_ms);
        let cells = [
            text(&order.id),
            text(&order.status),
            format!("{packed}/{}", pizzas.len()),
            elapsed(screen, age_ms(order)),
            remaining(screen, order.promised_in_ms),
            states(pizzas),
        ];
        (cells.to_vec(), if is_late { Tone::Bad } else { Tone::Plain })
    };
    Table {
        head: vec!["ORDER", "STATUS", "DONE", "AGE", "DUE IN", "PIZZAS"],
        widths: vec![14, 11, 4, 8, 8, 0],
        rows: screen.seen.orders.iter().map(row).collect(),
    }
}

/// Returns an order's age without using the local clock. The current time is computed as `promised_at - promised_in_ms`, and `placed_at` is
/// subtracted from it. This way, both times come from the clock of the replica that accepted the order.
fn age_ms(order: &OrderView) -> Option<i64> {
    let at = |time: &str| i64::try_from(parse_rfc3339(time)?).ok();
    Some(at(&order.promised_at)? - order.promised_in_ms? - at(&order.placed_at)?)
}

/// Counts pizzas by state, for example `2 QUEUED 1 BAKING`.
fn states(pizzas: &[PizzaView]) -> String {
    let mut counts: Vec<(String, usize)> = Vec::new();
    for state in pizzas.iter().map(|pizza| text(&pizza.state)) {
        match counts.iter_mut().find(|(known, _)| *known == state) {
            Some((_, count)) => *count += 1,
            None => counts.push((state, 1)),
        }
    }
    counts.iter().map(|(state, count)| format!("{count} {state}")).collect::<Vec<_>>().join(" ")
}

/// Returns all devices.
pub(crate) fn devices(screen: &Screen) -> Table {
    let row = |device: &DeviceView| {
        let work = device.lanes.iter().map(line::work).filter(|work| !work.is_empty()).collect::<Vec<_>>().join(", ");
        let done = format!("{}/{}", device.successes_total, device.failures_total);
        let cells = [
            text(&device.id),
            text(&device.kind).replace("robot.", ""),
            text(&device.state),
            work,
            done,
            text(&device.errors),
        ];
        (cells.to_vec(), line::tone(device))
    };
    Table {
        head: vec!["DEVICE", "KIND", "STATE", "WORK", "DONE/BAD", "ERRORS"],
        widths: vec![10, 11, 11, 0, 8, 10],
        rows: screen.seen.devices.iter().map(row).collect(),
    }
}

/// Returns the replicas and brokers, as seen by the replica that served the request.
pub(crate) fn cluster(screen: &Screen) -> Table {
    let cluster = &screen.seen.cluster;
    let member = |member: &MemberView| {
        let lag = member.lag;
        let tone = match (member.role.as_str(), lag) {
            ("leader", _) => Tone::Good,
            (_, Some(lag)) if lag > 1_000 => Tone::Warning,
            _ => Tone::Plain,
        };
        let name = format!("node {}", member.node);
        (vec![name, text(&member.role), text(member.lag), text(&member.api)], tone)
    };
    let broker = |(n, broker): (usize, &BrokerView)| {
        let is_up = broker.connected;
        let (word, tone) = if is_up { ("connected", Tone::Plain) } else { ("no connection", Tone::Bad) };
        (vec![format!("broker {}", n + 1), word.to_owned(), "-".to_owned(), text(&broker.url)], tone)
    };
    let members = cluster.members.iter().map(member);
    let brokers = cluster.tenure.brokers.iter().enumerate().map(broker);
    Table {
        head: vec!["NAME", "ROLE", "LAG", "ADDRESS"],
        widths: vec![9, 13, 6, 0],
        rows: members.chain(brokers).collect(),
    }
}

/// Returns the open incidents. If `with_details` is true, each incident gets a second line of text. That line shows its age, the possible
/// decisions, and the time until the kitchen decides automatically.
pub(crate) fn questions(screen: &Screen, with_details: bool) -> Vec<String> {
    let one = |incident: &IncidentView| {
        let question = format!("{:>3} {}", incident.id, text(&incident.question));
        let more = format!(
            "    open for {}; automatic answer in {}; options: {}",
            elapsed(screen, Some(incident.raised_ago_ms)),
            remaining(screen, incident.decides_itself_in_ms),
            text(&incident.decisions)
        );
        if with_details { vec![question, more] } else { vec![question] }
    };
    screen.seen.incidents.iter().flat_map(one).collect()
}
