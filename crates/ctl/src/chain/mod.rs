//! The commands that give one row for each kitchen when they are run against the main backend.

pub(crate) mod report;
pub(crate) mod upgrades;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::json;

use brigade_api::Items;
use brigade_api::backend::health::KitchenHealthView;
use brigade_api::backend::overview::{KitchenSummary, OverviewPage};
use brigade_protocol::health::KitchenProblem;

use crate::output::table::table;
use crate::{Failure, Out, Session, text, time};

/// All that the backend knows about a kitchen's state.
#[derive(Serialize, Deserialize)]
pub(crate) struct Member {
    #[serde(flatten)]
    pub summary: KitchenSummary,
    pub health: KitchenHealthView,
}

impl Member {
    fn list_problems(&self) -> impl Iterator<Item = &KitchenProblem> {
        self.health.health.problems.iter().flatten()
    }

    /// Returns None while the kitchen is in contact.
    fn describe_silence(&self) -> Option<String> {
        let contact = match &self.summary.last_contact_at {
            Some(at) => format!("No contact since {}.", time(at)),
            None => "It has never made contact.".to_owned(),
        };
        let cause = self.health.poll_failure.as_ref().map(|why| format!(" {}", text(why))).unwrap_or_default();
        (!self.health.reachable).then_some(contact + &cause)
    }

    /// The headline has the newest problems, and the list the lasting ones.
    fn describe_problems(&self) -> String {
        let KitchenSummary { level, messages, open_escalations, configuration_rejected, .. } = &self.summary;
        let sentences = messages.iter().chain(self.list_problems().map(|problem| &problem.summary));
        // A problem stays in the list for a while after its end.
        let sentences = sentences.filter(|_| text(level) != "ok");
        let mut causes = Vec::from_iter(self.describe_silence());
        for sentence in sentences.filter(|_| self.health.reachable).map(|sentence| text(&sentence.text)) {
            if !causes.contains(&sentence) {
                causes.push(sentence);
            }
        }
        causes.extend((*open_escalations > 0).then(|| format!("Open escalations: {open_escalations}.")));
        causes.extend(configuration_rejected.then(|| "It has rejected the configuration.".to_owned()));
        if causes.is_empty() { "-".to_owned() } else { causes.join(" ") }
    }
}

/// Returns the kitchens that the token covers, sorted by name.
pub(crate) async fn list_members(session: &Session) -> Result<Vec<Member>, Failure> {
    let reports: Items<KitchenHealthView> = session.client.get_as("/v1/kitchen-problems").await?;
    let mut reports = BTreeMap::from_iter(reports.items.into_iter().map(|report| (report.kitchen.clone(), report)));
    let mut members = Vec::new();
    loop {
        let path = format!("/v1/overview?sort=name&limit=200&offset={}", members.len());
        let OverviewPage { items, total, .. } = session.client.get_as(&path).await?;
        let is_last = items.is_empty() || members.len() + items.len() >= total;
        for summary in items {
            members.push(Member { health: reports.remove(&summary.id).unwrap_or_default(), summary });
        }
        if is_last {
            return Ok(members);
        }
    }
}

pub(crate) async fn show_status(session: &Session, out: Out<'_>) -> Result<(), Failure> {
    let mut members = list_members(session).await?;
    members.sort_by_cached_key(|member| {
        Reverse(["warning", "alarm"].iter().position(|it| *it == text(&member.summary.level)))
    });
    session.print(out, &json!({ "items": members }), |members: &Items<Member>| {
        let row = |member: &Member| {
            let KitchenSummary { id, status, level, open_orders, .. } = &member.summary;
            [text(id), text(status), text(level), text(open_orders), member.describe_problems()]
        };
        table(["KITCHEN", "STATUS", "LEVEL", "ORDERS", "PROBLEMS"], members.items.iter().map(row))
    })
}
