//! `brigade ctl audit`: lists audited requests, showing the actor, time, reason and outcome of each.

use std::time::Duration;

use clap::{Args, ValueEnum};
use serde_json::Value;

use brigade_api::kitchen::audit::{AuditPage, AuditView};

use crate::orders::escape;
use crate::orders::names::resolve_order;
use crate::output::table::table;
use crate::output::time::time;
use crate::time_argument::{TimeArgument, parse_limit, resolve_time};
use crate::{Failure, Out, Session, parse, raw_items, text};

/// Maximum number of records per request.
const PAGE: u64 = 500;
/// Polling interval for `--follow`.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Filters for audit records.
#[derive(Clone, Debug, Args)]
pub struct Audit {
    /// Filter by token name or full ACTOR value, such as "tablet: ann".
    #[arg(long, value_name = "ACTOR")]
    by: Option<String>,
    /// Show only this action: place_order, hold_device, …
    #[arg(long)]
    action: Option<String>,
    /// Show only requests for this object: orders/web-8f3a61c2, orders/22, devices/oven1, kitchen, …
    #[arg(long)]
    object: Option<String>,
    /// Show only requests with this outcome.
    #[arg(long, value_enum)]
    outcome: Option<Outcome>,
    /// Start at this business day or time: 2026-07-28 or 2026-07-28T12:34:56-06:00.
    #[arg(long, value_parser = parse_limit)]
    from: Option<TimeArgument>,
    /// End before this business day or time.
    #[arg(long, value_parser = parse_limit)]
    to: Option<TimeArgument>,
    /// Number of recent records to show; 0 shows all.
    #[arg(long, default_value_t = 50)]
    limit: u64,
    /// Follow new records until interrupted.
    #[arg(long, short)]
    follow: bool,
}

/// Outcome of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Outcome {
    /// The change was made
    Done,
    /// No change was needed
    Unchanged,
    /// A cluster change was started; a later failure is recorded separately
    Begun,
    /// The request was refused
    Refused,
}

impl Audit {
    /// Returns the filters as a query string, without the limit.
    async fn build_query(&self, session: &Session) -> Result<String, Failure> {
        let outcome = self.outcome.and_then(|o| o.to_possible_value()).map(|o| o.get_name().to_owned());
        let named = [
            ("actor", &self.by),
            ("action", &self.action),
            ("object", &self.object),
            ("outcome", &outcome),
            ("from", &resolve_time(session, self.from.as_ref()).await?),
            ("to", &resolve_time(session, self.to.as_ref()).await?),
        ];
        let said = named.into_iter().filter_map(|(name, value)| Some((name, value.as_ref()?)));
        Ok(said.map(|(name, value)| format!("&{name}={}", escape(value))).collect())
    }
}

pub async fn run(session: &Session, mut audit: Audit, out: Out<'_>) -> Result<(), Failure> {
    if let Some(name) = audit.object.as_ref().and_then(|object| object.strip_prefix("orders/")) {
        audit.object = Some(format!("orders/{}", resolve_order(session, name).await?));
    }
    let query = audit.build_query(session).await?;
    let mut records = latest(session, &query, if audit.limit == 0 { u64::MAX } else { audit.limit }, 0).await?;
    records.reverse();
    if !audit.follow {
        let answer = serde_json::json!({ "items": records });
        return session.print(out, &answer, list);
    }
    let mut known = 0;
    loop {
        for record in &records {
            print(session, out, record)?;
            known = parse::<AuditView>(record)?.number;
        }
        out.flush()?;
        tokio::time::sleep(POLL_INTERVAL).await;
        records = match latest(session, &query, u64::MAX, known).await {
            Err(failure @ Failure::Unreachable { .. }) => {
                eprintln!("brigade ctl: {failure}");
                Vec::new()
            }
            records => records?,
        };
        records.reverse();
    }
}

/// Returns up to `limit` records after sequence number `known`, newest first.
async fn latest(session: &Session, query: &str, limit: u64, known: u64) -> Result<Vec<Value>, Failure> {
    let (mut records, mut cursor) = (Vec::new(), String::new());
    loop {
        let left = limit.saturating_sub(records.len() as u64);
        let path = format!("/v1/audit?limit={}{cursor}{query}", left.clamp(1, PAGE));
        let answer = session.client.get(&path).await?;
        let page: AuditPage = parse(&answer)?;
        let new = page.items.iter().take_while(|record| record.number > known).count();
        let reached = new < page.items.len();
        records.extend(raw_items(&answer).iter().take(new).cloned());
        match page.next {
            Some(next) if !reached && next > known + 1 && (records.len() as u64) < limit => {
                cursor = format!("&cursor={next}");
            }
            _ => return Ok(records),
        }
    }
}

/// Prints a record as one line.
fn print(session: &Session, out: Out<'_>, record: &Value) -> Result<(), Failure> {
    if session.json {
        return Ok(writeln!(out, "{}", text(record))?);
    }
    Ok(writeln!(out, "{}", row(&parse(record)?).join("  ").trim_end())?)
}

fn list(page: &AuditPage) -> String {
    table(["TIME", "ACTOR", "ROLE", "ACTION", "OBJECT", "OUTCOME", "DETAILS"], page.items.iter().map(row))
}

fn row(record: &AuditView) -> [String; 7] {
    let said = [text(&record.detail), text(&record.reason), text(&record.refusal)];
    let mut said: Vec<String> = said.into_iter().filter(|part| part != "-").collect();
    said.extend(record.overrides.iter().map(|owner| format!("overrides \"{}\"", text(owner))));
    let role = record.role.as_deref().unwrap_or("none").to_owned();
    let [actor, action, object, outcome] = [&record.actor, &record.action, &record.object, &record.outcome].map(text);
    [time(&record.at), actor, role, action, object, outcome, said.join("; ")]
}
