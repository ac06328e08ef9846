//! `brigade ctl hold` and `brigade ctl resume`: pause and resume a zone or the whole kitchen. This module also formats holds and their
//! owners for display.

use clap::Args;
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::kitchen::hold::{HoldView, OverrideBody, ZoneBody};
use brigade_api::kitchen::status::KitchenView;

use crate::output::table::pairs;
use crate::output::time::time;
use crate::{Failure, Out, Session, text};

/// Warning for commands that put devices on hold or into maintenance. The warning appears in the help text and in the output of those
/// commands.
pub const WARNING: &str = "Hold and maintenance are not lock-out/tag-out: isolate and lock a machine before you reach into it. \
    The emergency stop is hard-wired and independent of Brigade.";

#[derive(Clone, Debug, Args)]
pub struct Zone {
    /// Name of the zone. [default: the whole kitchen]
    #[arg(long)]
    zone: Option<String>,
}

#[derive(Clone, Debug, Args)]
pub struct Override {
    /// Override a hold or maintenance set by OWNER; requires --reason; repeatable.
    #[arg(long = "override", value_name = "OWNER")]
    owners: Vec<String>,
}

impl Override {
    /// Returns the request body.
    pub(crate) fn to_body(&self) -> Value {
        json!(OverrideBody { overrides: self.owners.clone(), ..OverrideBody::default() })
    }
}

pub async fn hold(session: &Session, zone: Zone, back_in_ms: Option<u64>, out: Out<'_>) -> Result<(), Failure> {
    send(session, "/v1/kitchen/hold", zone, ZoneBody { back_in_ms, ..ZoneBody::default() }, out).await
}

pub async fn resume(session: &Session, zone: Zone, owners: &Override, out: Out<'_>) -> Result<(), Failure> {
    send(session, "/v1/kitchen/resume", zone, ZoneBody { overrides: owners.owners.clone(), ..ZoneBody::default() }, out)
        .await
}

async fn send(session: &Session, path: &str, zone: Zone, body: ZoneBody, out: Out<'_>) -> Result<(), Failure> {
    let body = json!(ZoneBody { zone: zone.zone.unwrap_or_default(), ..body });
    let kitchen = session.client.send(Method::POST, path, body).await?;
    session.print(out, &kitchen, |k: &KitchenView| {
        pairs(&[("kitchen", text(&k.kitchen)), ("held", describe_zones(k))]) + warn_if_held(&k.holds)
    })
}

/// Returns a warning line if a person has put this device or kitchen on hold.
pub(crate) fn warn_if_held(holds: &[HoldView]) -> &'static str {
    if holds.is_empty() { "" } else { "This is not lock-out/tag-out. The emergency stop is hard-wired.\n" }
}

/// Formats a hold, for example `"tablet: ann" since 12:34:56 (cleaning)`.
pub fn describe(hold: &HoldView) -> String {
    format!("\"{}\" since {} ({})", text(&hold.owner), time(&hold.since), text(&hold.reason))
}

/// Formats the zones that are on hold, each with its owners.
pub(crate) fn describe_zones(kitchen: &KitchenView) -> String {
    let describe_zone = |zone: &String| {
        let name = if zone.is_empty() { "the whole kitchen".to_owned() } else { text(zone) };
        let owners: Vec<String> =
            kitchen.holds.iter().filter(|hold| hold.zone.as_ref() == Some(zone)).map(describe).collect();
        if owners.is_empty() { name } else { format!("{name} by {}", owners.join(" and ")) }
    };
    let stopping =
        (!kitchen.stopping.is_empty()).then(|| format!("Stopping: {} may still be moving", text(&kitchen.stopping)));
    let back = kitchen.back_at.as_ref().map(|at| format!("back at {}", time(at)));
    join(kitchen.held_zones.iter().map(describe_zone).chain(back).chain(stopping))
}

/// Joins strings with commas, or returns `-` if there are none.
pub fn join(texts: impl Iterator<Item = String>) -> String {
    texts.reduce(|all, next| format!("{all}, {next}")).unwrap_or_else(|| "-".to_owned())
}
