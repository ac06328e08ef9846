//! `brigade ctl events`: lists or follows events. The command uses polling, so if a replica fails, it can continue on another replica from
//! the same log index.

use std::time::Duration;

use clap::Args;
use serde_json::Value;

use brigade_api::kitchen::event::{EntryView, EventPage, EventView};
use brigade_api::kitchen::order::OrderView;

use crate::orders::names::resolve_order;
use crate::orders::{escape, path};
use crate::output::time::time;
use crate::time_argument::{TimeArgument, parse_limit, resolve_time};
use crate::{Failure, Out, Session, parse, raw_items, text};

#[derive(Clone, Debug, Args)]
pub struct Events {
    /// Follow new events until interrupted.
    #[arg(long, short)]
    follow: bool,
    /// Show only events after this log index; 0 shows all stored events. [default: 0, or the latest index with --follow]
    #[arg(long)]
    after: Option<u64>,
    /// Show only this order and its steps: an ID, 22 or 22@yesterday.
    #[arg(long)]
    order: Option<String>,
    /// Show only this device.
    #[arg(long, value_name = "ID")]
    device: Option<String>,
    /// Start at this business day or time: 2026-07-28 or 18:30.
    #[arg(long, value_parser = parse_limit)]
    from: Option<TimeArgument>,
    /// End before this business day or time.
    #[arg(long, value_parser = parse_limit)]
    to: Option<TimeArgument>,
}

impl Events {
    /// Returns the filters as part of a query string.
    async fn build_filter(&self, session: &Session) -> Result<String, Failure> {
        let order = match &self.order {
            Some(name) => Some(session.client.get_as::<OrderView>(&path(&resolve_order(session, name).await?)).await?),
            None => None,
        };
        let (id, number) = order.map(|order| (order.id, order.number.map(|number| number.to_string()))).unzip();
        let named = [
            ("order", &id),
            ("order_number", &number.flatten()),
            ("device", &self.device),
            ("from", &resolve_time(session, self.from.as_ref()).await?),
            ("to", &resolve_time(session, self.to.as_ref()).await?),
        ];
        Ok(named.into_iter().filter_map(|(name, value)| Some(format!("&{name}={}", escape(value.as_ref()?)))).collect())
    }
}

/// Maximum number of entries per poll.
const PAGE: usize = 500;
/// Long-poll timeout, in seconds.
const WAIT_S: u64 = 20;
/// Retry interval while no replica is reachable. Long enough for an election to finish.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

pub async fn run(session: &Session, events: Events, out: Out<'_>) -> Result<(), Failure> {
    let filter = events.build_filter(session).await?;
    let mut after = match events.after {
        Some(after) => after,
        None if events.follow && events.from.is_none() => latest_index(session).await?,
        None => 0,
    };
    // A filter can leave a page empty, so only the position shows the end.
    let end = if events.follow { u64::MAX } else { latest_index(session).await? };
    loop {
        let wait = if events.follow { WAIT_S } else { 0 };
        let path = format!("/v1/events?after={after}&limit={PAGE}&wait={wait}{filter}");
        let answer = match session.client.get(&path).await {
            Err(failure @ Failure::Unreachable { .. }) if events.follow => {
                eprintln!("brigade ctl: {failure}");
                tokio::time::sleep(RETRY_INTERVAL).await;
                continue;
            }
            // Older events have been deleted. Since `--after` was not given, resume from the oldest stored event.
            Err(Failure::Refused(refused)) if events.after.is_none() && refused.word == "events-gone" => {
                after = refused.problem["floor"].as_u64().unwrap_or(after + 1);
                continue;
            }
            answer => answer?,
        };
        let page: EventPage = parse(&answer)?;
        for (entry, json) in page.items.iter().zip(raw_items(&answer)) {
            print(session, out, entry, json)?;
        }
        out.flush()?;
        if !events.follow && (page.next >= end || page.next == after) {
            return Ok(());
        }
        after = page.next;
    }
}

/// Returns the log index of the latest event.
async fn latest_index(session: &Session) -> Result<u64, Failure> {
    Ok(session.client.get_as::<EventPage>("/v1/events?wait=0").await?.next)
}

/// Prints one line for each event or, with `--json`, one line for each log entry.
fn print(session: &Session, out: Out<'_>, entry: &EntryView, json: &Value) -> Result<(), Failure> {
    if session.json {
        return Ok(writeln!(out, "{}", text(json))?);
    }
    for (at, event) in entry.events.iter().enumerate() {
        writeln!(out, "{:>8}  {}  {}", entry.index, time(&entry.at), sentence(event, &json["events"][at]))?;
    }
    Ok(())
}

/// Formats the event's name and all fields of its JSON, even unknown ones. Free text comes last, because it contains spaces.
fn sentence(event: &EventView, json: &Value) -> String {
    let fields = json.as_object().into_iter().flatten().filter(|(name, _)| !matches!(name.as_str(), "event" | "text"));
    let fields = fields.map(|(name, value)| format!("{name}={}", text(value)));
    let remark = event.text.as_ref().map(|remark| format!("({})", text(remark)));
    std::iter::once(text(&event.event)).chain(fields).chain(remark).collect::<Vec<_>>().join(" ")
}
