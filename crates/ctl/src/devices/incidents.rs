//! `brigade ctl incidents`: lists and resolves incidents.

use clap::Subcommand;
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::Items;
use brigade_api::kitchen::incident::IncidentView;

use crate::output::table::table;
use crate::{Failure, Out, Session, span, text};

#[derive(Clone, Debug, Subcommand)]
pub enum Incidents {
    /// List unresolved incidents.
    List {
        /// Include resolved incidents.
        #[arg(long)]
        all: bool,
    },
    /// Say that you will reach in, in a guarded cell.
    Claim {
        /// Incident ID.
        id: u64,
    },
    /// Resolve an incident.
    Decide {
        /// Incident ID.
        id: u64,
        /// Decision: pizza-gone, on-device, lane-clear, good, bad, retry, give-up, take-over or resolved.
        ///
        /// For a holding limit or an allergy: hand-out, remake or write-off. For a cleaning: cleaned. For a precaution: keep or remove.
        decision: String,
        /// Location of the pizza, such as robot1/0. Use with `on-device`.
        #[arg(long, value_parser = place, value_name = "DEVICE/LANE")]
        place: Option<Value>,
    },
}

impl Default for Incidents {
    fn default() -> Self {
        Self::List { all: false }
    }
}

fn place(text: &str) -> Result<Value, String> {
    let parts = text.rsplit_once('/').and_then(|(device, lane)| Some((device, lane.parse::<u8>().ok()?)));
    let (device, lane) = parts.ok_or_else(|| "give a device and its lane, such as robot1/0".to_owned())?;
    Ok(json!({ "device": device, "lane": lane }))
}

pub async fn run(session: &Session, incidents: Incidents, out: Out<'_>) -> Result<(), Failure> {
    match incidents {
        Incidents::List { all } => {
            let answer = session.client.get(if all { "/v1/incidents" } else { "/v1/incidents?open=true" }).await?;
            session.print(out, &answer, |all: &Items<IncidentView>| list(&all.items))
        }
        Incidents::Claim { id } => {
            let body = json!({ "actor": session.said.actor(), "reason": session.said.reason });
            let answer = session.client.send(Method::POST, &format!("/v1/incidents/{id}/claim"), body).await?;
            session.print(out, &answer, |answer| list(std::slice::from_ref(answer)))
        }
        Incidents::Decide { id, decision, place } => {
            let (actor, reason) = (session.said.actor(), &session.said.reason);
            if reason.trim().is_empty() {
                return Err(Failure::NoReason);
            }
            let mut body = json!({ "decision": decision.replace('-', "_"), "reason": reason, "actor": actor });
            if let Some(place) = place {
                body["place"] = place;
            }
            let answer = session.client.send(Method::POST, &format!("/v1/incidents/{id}/decision"), body).await?;
            session.print(out, &answer, |answer| list(std::slice::from_ref(answer)))
        }
    }
}

fn list(incidents: &[IncidentView]) -> String {
    let row = |i: &IncidentView| {
        let answer = match &i.answer {
            Some(answer) => format!("{} ({})", text(&answer.decision), text(&answer.actor)),
            None => "open".to_owned(),
        };
        [text(i.id), span(i.raised_ago_ms), answer, span(i.decides_itself_in_ms), text(&i.question)]
    };
    table(["ID", "AGE", "DECISION", "AUTOMATIC IN", "QUESTION"], incidents.iter().map(row))
}
