//! Tells the owner when the headline turns amber or red, and when it clears, and sends the heartbeat.
//!
//! The leader sends these messages. A node that has lost the majority sends its own alarm, because no leader may be left to do it.

use std::time::Duration;

use axum::extract::State;

use brigade_net::clock::boottime_ms;
use brigade_web::webhook::alerts::{ALERTS, Alert, HEARTBEAT, Outbox, Receiver, describe_failures};
use brigade_web::webhook::api::{WebhookView, Webhooks};
use brigade_web::webhook::{Damper, Sender};

use crate::headline::Level;
use crate::http::answer::Answer;
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::http::state::observation::{cut_off, is_under_control, observe};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const HEARTBEAT_MS: u64 = 60_000;
/// How long the headline must be red before anyone is told, in milliseconds. A failover takes less.
const ALARM_MS: u64 = 15_000;
/// The same for amber. A node's restart takes less.
const WARNING_MS: u64 = 30_000;
/// How long a follower waits before it assumes that the leader has sent a change. If it leads by then, it sends the change itself.
const FOLLOWER_MS: u64 = 10_000;

/// `POST /v1/alerts/test`: sends a test message to each webhook for alerts, and returns these webhooks.
///
/// The request fails if there is no such webhook, or if a receiver does not take the message.
#[utoipa::path(
    post,
    path = "/v1/alerts/test",
    operation_id = "test_alerts",
    tag = "webhooks",
    responses((status = 200, body = Webhooks)),
    extensions(("x-problems" = json!([Kind::UnknownWebhook, Kind::WebhookTarget]))),
)]
pub async fn test(State(api): State<Api>) -> Result<Answer<Webhooks>, Problem> {
    let receivers = list_receivers(&api, ALERTS);
    if receivers.is_empty() {
        let detail = "no webhook receives alerts: add one with `brigade ctl webhooks put ID URL --alerts`";
        return Err(Problem::new(Kind::UnknownWebhook, detail));
    }
    let sender = Sender::new(api.sources().webhooks.clone()).map_err(Problem::storage)?;
    let failed = Alert::test(&api.sources().cluster.kitchen).send(&sender, receivers.clone()).await;
    describe_failures(&failed).map_or(Ok(()), |why| Err(Problem::new(Kind::WebhookTarget, why)))?;
    let items =
        receivers.iter().map(|(webhook, endpoint)| WebhookView::of(webhook, [0; 3], None).with_endpoint(endpoint));
    Ok(api.read_now(|_, _| Webhooks { items: items.collect() }))
}

/// Runs until the API stops.
pub(in crate::http) async fn follow(api: Api) {
    // The node has already refused to start with unusable options.
    let Ok(sender) = Sender::new(api.sources().webhooks.clone()) else { return };
    let both = async { tokio::join!(send_alerts(&api, &sender), send_heartbeats(&api, &sender)) };
    api.sources().stop.run_until_cancelled(both).await;
}

async fn send_alerts(api: &Api, sender: &Sender) {
    let (mut watch, mut outbox) = (Watch::default(), Outbox::default());
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let receivers = list_receivers(api, ALERTS);
        if receivers.is_empty() {
            watch = Watch::default();
            continue;
        }
        let is_cut_off = cut_off(api).await.is_some();
        let headline = super::headline::read(api, observe(api, is_cut_off)).body;
        let role = if is_cut_off {
            Role::CutOff
        } else if api.node().is_leading() {
            Role::Leader
        } else {
            Role::Follower
        };
        if let Some((kind, text)) = watch.observe((headline.level, &headline.text), role, boottime_ms()) {
            outbox.replace(Alert::new(kind, &api.sources().cluster.kitchen, &text), receivers.clone());
        }
        outbox.send_if_due(sender, &receivers, boottime_ms()).await;
    }
}

async fn send_heartbeats(api: &Api, sender: &Sender) {
    let (mut due_ms, mut reported) = (0, None);
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let receivers = list_receivers(api, HEARTBEAT);
        if !receivers.is_empty() && boottime_ms() >= due_ms && api.node().is_leading() && is_under_control(api).await {
            due_ms = boottime_ms() + HEARTBEAT_MS;
            let alert = Alert::new("kitchen.heartbeat", &api.sources().cluster.kitchen, "The kitchen has a leader.");
            let earlier = std::mem::replace(&mut reported, describe_failures(&alert.send(sender, receivers).await));
            reported
                .iter()
                .filter(|_| earlier != reported)
                .for_each(|why| tracing::warn!("No heartbeat was sent, because {why}"));
        }
    }
}

fn list_receivers(api: &Api, topic: &str) -> Vec<Receiver> {
    api.node().with_kitchen(|kitchen| {
        let rows = kitchen.webhooks().values().filter(|row| row.webhook.shop.as_deref() == Some(topic));
        rows.map(|row| (row.webhook.clone(), row.endpoint.clone())).collect()
    })
}

#[derive(Clone, Copy, PartialEq)]
enum Role {
    Leader,
    Follower,
    CutOff,
}

/// The type of a message for each level of the headline, from good to bad.
const KINDS: [&str; 3] = ["kitchen.ok", "kitchen.warning", "kitchen.alarm"];

/// Decides which changes of the headline this node sends. Every node follows the headline, so that a new leader knows what has been sent.
#[derive(Default)]
struct Watch {
    warning: Damper,
    alarm: Damper,
    /// The level that the owner was last told of, as an index of `KINDS`.
    told: usize,
    /// When the owner's knowledge was last up to date.
    agreed_at: u64,
    /// True if this node has sent the last alarm without being the leader, which may know nothing of it.
    owes_update: bool,
}

impl Watch {
    /// Returns the type and the text of a message, if this node must send one.
    fn observe(&mut self, (level, text): (Level, &str), role: Role, now_ms: u64) -> Option<(&'static str, String)> {
        let seen = usize::from(level != Level::Ok) + usize::from(level == Level::Alarm);
        let is_warning = self.warning.observe(seen > 0, WARNING_MS, now_ms);
        let level = if self.alarm.observe(seen > 1, ALARM_MS, now_ms) { 2 } else { usize::from(is_warning) };
        let sends = role == Role::Leader || self.owes_update || (role == Role::CutOff && level == 2);
        if level == self.told || (!sends && now_ms >= self.agreed_at + FOLLOWER_MS) {
            (self.told, self.agreed_at) = (level, now_ms);
        }
        // After a fault, the message waits until the headline shows that level again, so that its text is current.
        (level != self.told && sends && level == seen).then(|| {
            (self.told, self.owes_update) = (level, role != Role::Leader && level > 0);
            (KINDS[level], text.to_owned())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the messages of one node, whose headline and role are given for each second.
    fn list_messages(at: impl Fn(u64) -> (Level, Role)) -> Vec<&'static str> {
        let mut watch = Watch::default();
        (0..600)
            .filter_map(|second| watch.observe((at(second).0, ""), at(second).1, second * 1_000))
            .map(|(kind, _)| kind)
            .collect()
    }

    fn fault(level: Level, second: u64) -> Level {
        if (100..200).contains(&second) { level } else { Level::Ok }
    }

    #[test]
    fn leader_sends_each_change_and_follower_none() {
        assert_eq!(list_messages(|s| (fault(Level::Warning, s), Role::Leader)), ["kitchen.warning", "kitchen.ok"]);
        assert_eq!(list_messages(|s| (fault(Level::Alarm, s), Role::Leader)), ["kitchen.alarm", "kitchen.ok"]);
        assert!(list_messages(|s| (fault(Level::Alarm, s), Role::Follower)).is_empty());
    }

    #[test]
    fn new_leader_sends_only_what_the_old_one_may_have_missed() {
        let leading_from =
            |from| list_messages(|s| (fault(Level::Alarm, s), if s < from { Role::Follower } else { Role::Leader }));
        assert_eq!(leading_from(118), ["kitchen.alarm", "kitchen.ok"]);
        assert_eq!(leading_from(150), ["kitchen.ok"]);
    }

    #[test]
    fn node_without_majority_sends_alarm_and_its_end() {
        let role = |second| if fault(Level::Alarm, second) == Level::Ok { Role::Follower } else { Role::CutOff };
        assert_eq!(list_messages(|s| (fault(Level::Alarm, s), role(s))), ["kitchen.alarm", "kitchen.ok"]);
        assert!(list_messages(|s| (fault(Level::Warning, s), role(s))).is_empty());
    }
}
