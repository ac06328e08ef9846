//! Keeps each receiver informed of the kitchen's problems, and sends the heartbeat.
//!
//! The leader sends these messages, and records each attempt in the log, so that the next leader continues. A node that has lost the
//! majority sends its own alarm, and then owes the messages that follow it, until the receiver knows what the log says.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use brigade_host::clock::boottime_ms;
use brigade_host::files;
use brigade_kitchen::webhooks::{AlertLog, WebhookRow};
use brigade_web::webhook::alerts::{ALERTS, Alert, Attempt, HEARTBEAT, Outbox, UPKEEP, convert_pause};
use brigade_web::webhook::{ProblemList, dispatch};

use crate::http::state::Api;
use crate::http::state::health::follow_problems;
use crate::http::state::observation::{cut_off, is_under_control, observe};
use crate::upkeep::Upkeep;
use crate::upkeep::alerts::{list_rows, record_attempt, to_receiver};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const HEARTBEAT_MS: u64 = 60_000;
/// A file in the data directory that exists while this node owes a message, so that a restart does not leave a phone on red.
const OWED: &str = "alert-owed";

/// Runs until the API stops.
pub(super) async fn follow(api: Api, upkeep: Arc<Upkeep>) {
    let outbox = Outbox::default();
    let sending = dispatch(outbox.clone(), upkeep.sender.clone());
    let mut alerting = Alerting::new(api.clone(), outbox);
    let checking = async {
        loop {
            brigade_host::task::pause(CHECK_INTERVAL).await;
            alerting.check().await;
        }
    };
    api.sources().stop.run_until_cancelled(async { tokio::join!(sending, checking) }).await;
}

#[derive(Clone, Copy, PartialEq)]
enum Role {
    Leader,
    Follower,
    CutOff,
}

struct Alerting {
    api: Api,
    outbox: Outbox,
    heartbeat_at: u64,
    /// The receivers to which this node owed a message when it stopped.
    owed: BTreeSet<String>,
    has_owed_file: bool,
}

impl Alerting {
    fn new(api: Api, outbox: Outbox) -> Self {
        let has_owed_file = locate_owed_file(&api).exists();
        let owed = list_rows(api.node()).into_iter().filter(|row| has_owed_file && !is_for_heartbeats(row));
        Self { owed: owed.map(|row| row.webhook.id).collect(), api, outbox, heartbeat_at: 0, has_owed_file }
    }

    async fn check(&mut self) {
        let role = match cut_off(&self.api).await {
            Some(_) => Role::CutOff,
            None if self.api.node().is_leading() => Role::Leader,
            None => Role::Follower,
        };
        let problems = follow_problems(&self.api, observe(&self.api, role == Role::CutOff));
        self.settle_attempts(role).await;
        let rows = list_rows(self.api.node());
        let convert = |row| convert_pause(to_receiver(row), self.api.node().now(), boottime_ms());
        self.outbox.follow_receivers(&rows.iter().map(convert).collect::<Vec<_>>(), boottime_ms());
        let (heartbeats, alerts): (Vec<_>, Vec<_>) = rows.into_iter().partition(is_for_heartbeats);
        self.report_cooking(&alerts, role, &problems);
        self.report_upkeep(&alerts, role, &problems);
        self.send_heartbeats(&heartbeats, role).await;
    }

    /// Leaves the attempts to the log, or forgets those that this node need not follow up.
    async fn settle_attempts(&mut self, role: Role) {
        let node = self.api.node();
        for attempt in self.outbox.list_attempts() {
            let id = &attempt.receiver.0.id;
            let stored = node.with_kitchen(|kitchen| kitchen.webhooks().find(id).map(|row| row.alerts.clone()));
            let stored = stored.unwrap_or_default();
            let is_heartbeat = attempt.notice.order == HEARTBEAT;
            let is_settled = match role {
                Role::Leader if !node.is_leading() => false,
                Role::Leader if is_heartbeat && !is_news(&attempt, &stored) => true,
                Role::Leader => record_attempt(node, &attempt, is_heartbeat).await,
                Role::Follower | Role::CutOff if attempt.notice.order != ALERTS => true,
                Role::Follower => {
                    attempt.result.is_delivered && stored.find_told(ALERTS) == Some(&attempt.notice.reference)
                }
                Role::CutOff => false,
            };
            self.owed.remove(id);
            if is_settled {
                self.outbox.forget_attempt(&attempt);
            }
        }
    }

    /// Reports the problems that the headline shows.
    fn report_cooking(&mut self, rows: &[WebhookRow], role: Role, problems: &ProblemList) {
        let is_alone = role == Role::CutOff && problems.lasting.iter().any(|problem| problem.cause == "control");
        let unrecorded = self.outbox.list_attempts().into_iter().filter(|attempt| attempt.notice.order == ALERTS);
        let mut owed: BTreeSet<String> = unrecorded.map(|attempt| attempt.receiver.0.id).collect();
        owed.extend(rows.iter().map(|row| row.webhook.id.clone()).filter(|id| self.owed.contains(id)));
        for WebhookRow { webhook, alerts, .. } in rows {
            if !(role == Role::Leader || is_alone || owed.contains(&webhook.id)) {
                self.outbox.withdraw(&webhook.id, ALERTS);
                continue;
            }
            let mut stored = alerts.clone();
            if self.owed.contains(&webhook.id) {
                stored.doubt_topic(ALERTS);
            }
            self.outbox.report_problems(&webhook.id, ALERTS, &self.api.sources().cluster.kitchen, problems, &stored);
        }
        self.update_owed_file(!owed.is_empty());
    }

    /// A failing disk must not hold up an alarm, so nothing waits for the file.
    fn update_owed_file(&mut self, is_owed: bool) {
        if std::mem::replace(&mut self.has_owed_file, is_owed) != is_owed {
            let path = locate_owed_file(&self.api);
            tokio::task::spawn_blocking(move || match is_owed {
                true => files::replace(&path, "", files::PRIVATE),
                false => std::fs::remove_file(path),
            });
        }
    }

    fn report_upkeep(&self, rows: &[WebhookRow], role: Role, problems: &ProblemList) {
        for WebhookRow { webhook, alerts, .. } in rows {
            if role != Role::Leader {
                self.outbox.withdraw(&webhook.id, UPKEEP);
                continue;
            }
            // A receiver would hear of its own failure only when that has ended.
            let mut problems = problems.clone();
            problems.lasting.retain(|it| it.cause != "upkeep.receiver_fails" || it.subject != webhook.id);
            self.outbox.report_problems(&webhook.id, UPKEEP, &self.api.sources().cluster.kitchen, &problems, alerts);
        }
    }

    async fn send_heartbeats(&mut self, rows: &[WebhookRow], role: Role) {
        let beats = !rows.is_empty() && role == Role::Leader && is_under_control(&self.api).await;
        let is_due = beats && boottime_ms() >= self.heartbeat_at;
        for WebhookRow { webhook, .. } in rows {
            if is_due {
                let alert =
                    Alert::new("kitchen.heartbeat", &self.api.sources().cluster.kitchen, "The kitchen has a leader.");
                self.outbox.queue(&webhook.id, alert.reporting(HEARTBEAT, ""));
                self.heartbeat_at = boottime_ms() + HEARTBEAT_MS;
            } else if !beats {
                self.outbox.withdraw(&webhook.id, HEARTBEAT);
            }
        }
    }
}

fn is_for_heartbeats(row: &WebhookRow) -> bool {
    row.webhook.shop.as_deref() == Some(HEARTBEAT)
}

/// Only a change of the heartbeats' result is recorded, so that an idle kitchen writes nothing to its disks.
fn is_news(Attempt { result, retry, .. }: &Attempt, stored: &AlertLog) -> bool {
    match result.is_delivered {
        true => !stored.is_confirmed || stored.failures > 0,
        false => !stored.is_failing() || stored.failure != result.text || retry.is_gone || retry.after_ms > 0,
    }
}

fn locate_owed_file(api: &Api) -> PathBuf {
    api.node().options().data_dir.join(OWED)
}
