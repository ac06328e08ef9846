//! Summarizes the kitchen's state as one sentence and a severity level. The web pages, tablets, `brigade ctl`, `/readyz` and the metrics
//! all show this headline.
//!
//! The most severe condition takes precedence. The headline is available without a quorum, because it must be able to report the loss of
//! quorum.

pub mod question;
#[cfg(test)]
mod tests;

use serde::Serialize;
use serde_json::json;
use utoipa::ToSchema;

use brigade_kitchen::{Action, Device, Hold, HoldTarget, Kitchen, Millis, OrderStatus, Standing};
use brigade_replica::RaftNode;
use brigade_web::Message;

use crate::config::SiteConfig;
use crate::forecasts::Forecasts;

use question::{describe_question, find_most_urgent, join, name_order};

/// Maximum total size of the headline messages that are sent to a tablet, in bytes. They are sent as part of a lease message, which is
/// limited to 4,096 bytes.
const TABLET_BYTES_MAX: usize = 2_000;

/// Maximum number of orders whose forecasts are examined, both for the next order to be ready and for a delayed order.
const NEXT_ORDERS: usize = 4;

/// The steps that every pizza needs. If several steps are stalled, the headline reports the one that comes first in this list.
const STAGES: [Action; 3] = [Action::Finish, Action::Bake, Action::Prep];

/// A human-readable summary of the kitchen's state.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Headline {
    pub level: Level,
    /// The headline in English. Times are in the site's time zone.
    pub text: String,
    /// The messages that make up `text`, for translation into other languages.
    pub messages: Vec<Message>,
    /// Time when the next order is expected to be ready (RFC 3339, UTC). Present only if the headline mentions this time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_order_at: Option<String>,
    /// Ovens that contain a pizza or are being loaded. They must be emptied by hand if control is lost.
    pub ovens_in_use: Vec<String>,
}

/// Severity of a headline. `warning` means that the kitchen is cooking, but needs attention. `alarm` means that it has stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Level {
    Ok,
    Warning,
    Alarm,
}

/// Everything that the headline depends on.
#[derive(Clone, Debug, Default)]
struct Facts {
    has_controller: bool,
    are_devices_silent: bool,
    ovens_in_use: Vec<String>,
    /// Steps for which no device is available. Unlike the kitchen's status, this list takes zone holds into account.
    stalled: Vec<Action>,
    /// Kitchen-wide holds, or None if the kitchen is not on hold. An empty list means that an emergency stop has put the kitchen on hold.
    holds: Option<Vec<Hold>>,
    /// The most urgent open incident.
    question: Option<Message>,
    /// Devices that belong to the kitchen, but are not being assigned work.
    devices_out: Vec<String>,
    is_draining: bool,
    is_disk_low: bool,
    is_replica_missing: bool,
    has_lost_backend: bool,
    /// Names of the orders that are late.
    late_orders: Vec<String>,
    /// Name of an order that is not late yet, but is forecast to be.
    delayed_order: Option<String>,
    /// Local time at which the next order is expected to be ready.
    next_order: Option<String>,
}

/// The replica-specific inputs to the headline.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaFacts {
    is_cut_off: bool,
    is_disk_low: bool,
    is_member_missing: bool,
}

impl ReplicaFacts {
    pub fn of(node: &RaftNode, is_cut_off: bool) -> Self {
        Self { is_cut_off, is_disk_low: node.space().is_low(), is_member_missing: node.is_member_missing() }
    }
}

impl Headline {
    pub fn of(kitchen: &Kitchen, now: Millis, replica: ReplicaFacts, forecasts: &Forecasts, site: &SiteConfig) -> Self {
        let next_at = find_next_order(forecasts, kitchen, now);
        let mut facts = Facts::of(kitchen, now);
        (facts.is_disk_low, facts.is_replica_missing) = (replica.is_disk_low, replica.is_member_missing);
        facts.has_controller &= !replica.is_cut_off;
        facts.delayed_order = find_delayed_order(forecasts, kitchen, now);
        facts.next_order = next_at.map(|wall| site.format_time(wall));
        let mut headline = facts.into_headline();
        headline.next_order_at = next_at.filter(|_| headline.level == Level::Ok).map(brigade_web::rfc3339);
        headline
    }

    /// Returns the headline in the form that a tablet shows. If it is too long, the last messages are omitted.
    pub fn shorten_for_tablet(mut self) -> brigade_protocol::Headline {
        while json!(self.messages).to_string().len() > TABLET_BYTES_MAX {
            self.messages.pop();
        }
        json!({ "level": self.level, "messages": self.messages, "next_order_at": self.next_order_at })
    }
}

/// Returns the headline that a replica shows when it has no quorum. This headline contains no kitchen data.
pub fn without_controller() -> Headline {
    Facts::default().into_headline()
}

fn find_next_order(forecasts: &Forecasts, kitchen: &Kitchen, now: Millis) -> Option<u64> {
    let mut orders: Vec<_> = kitchen.active_orders().filter(|order| order.status == OrderStatus::InProgress).collect();
    orders.sort_unstable_by_key(|order| order.number);
    orders.truncate(NEXT_ORDERS);
    let times = forecasts.list(&orders, kitchen, now).into_iter().flatten();
    times.map(|forecast| forecast.to_wall(kitchen, now).0).min()
}

/// Returns the name of an order that is forecast to miss its promise. Forecasts are costly, so only the orders due first are examined.
fn find_delayed_order(forecasts: &Forecasts, kitchen: &Kitchen, now: Millis) -> Option<String> {
    let mut orders: Vec<_> = kitchen.active_orders().filter(|order| order.promised_at >= now).collect();
    if orders.len() > NEXT_ORDERS {
        orders.select_nth_unstable_by_key(NEXT_ORDERS, |order| (order.promised_at, order.number));
        orders.truncate(NEXT_ORDERS);
    }
    // Orders for later are planned to be ready close to their time, so a forecast just after that time is normal.
    orders.retain(|order| order.ready_wall.is_none());
    let forecasts = orders.iter().zip(forecasts.list(&orders, kitchen, now));
    let delayed = forecasts.filter(|(order, forecast)| forecast.is_some_and(|f| f.p50_at > order.promised_at));
    delayed.min_by_key(|(order, _)| order.promised_at).map(|(order, _)| name_order(order))
}

impl Facts {
    fn of(kitchen: &Kitchen, now: Millis) -> Self {
        let meta = kitchen.meta();
        let name = |is_wanted: &dyn Fn(&Device) -> bool| {
            kitchen.devices().filter(|device| is_wanted(device)).map(|device| device.id.to_string()).collect()
        };
        let works = |device: &Device| device.is_up() && !kitchen.is_held(&device.id);
        let belongs = |device: &Device| !matches!(device.standing, Standing::Pending | Standing::Retired);
        let open = kitchen.incidents().filter(|incident| incident.answer.is_none());
        let question = find_most_urgent(open.map(|incident| &incident.question));
        Self {
            has_controller: kitchen.in_charge().is_some() && !meta.cluster.has_yielded,
            are_devices_silent: kitchen.are_devices_silent(),
            ovens_in_use: name(&|d| d.facts.can(Action::Bake) && d.lanes.values().any(|lane| !lane.is_free())),
            stalled: STAGES
                .into_iter()
                .filter(|action| !kitchen.devices().any(|d| works(d) && d.facts.can(*action)))
                .collect(),
            holds: meta.held_zones.contains("").then(|| kitchen.holds_on(&HoldTarget::Zone(String::new())).to_vec()),
            question: question.map(|question| describe_question(question, kitchen)),
            devices_out: name(&|d| belongs(d) && !works(d)),
            is_draining: meta.draining,
            has_lost_backend: meta.backend.known && meta.backend.lease_until <= now,
            late_orders: kitchen.active_orders().filter(|order| order.promised_at < now).map(name_order).collect(),
            ..Self::default()
        }
    }

    fn into_headline(self) -> Headline {
        let alarm = self.find_alarm().map(|messages| (Level::Alarm, messages));
        let warning = || self.find_warning().map(|messages| (Level::Warning, messages));
        let (level, messages) = alarm.or_else(warning).unwrap_or_else(|| (Level::Ok, vec![self.describe_ok()]));
        let text = messages.iter().map(Message::to_english).collect::<Vec<_>>().join(" ");
        Headline { level, text, messages, next_order_at: None, ovens_in_use: self.ovens_in_use }
    }

    fn find_alarm(&self) -> Option<Vec<Message>> {
        let ovens = (!self.ovens_in_use.is_empty())
            .then(|| Message::new("headline.empty_ovens").with("ovens", join(&self.ovens_in_use)));
        if !self.has_controller || self.are_devices_silent {
            let ovens = ovens.unwrap_or_else(|| Message::new("headline.check_ovens"));
            let cause = Message::new(if self.are_devices_silent { "headline.silent" } else { "headline.nobody" });
            let remedy = self.are_devices_silent.then(|| Message::new("headline.network"));
            // A robot may still be moving, so people must stop it before they reach into an oven.
            let messages = [cause, Message::new("headline.stop_robots"), ovens];
            return Some(messages.into_iter().chain(remedy).collect());
        }
        if let Some(holds) = &self.holds {
            let risk = ovens.map(|message| Message { key: "headline.ovens_bake".to_owned(), ..message });
            let question = self.question.clone().filter(|_| holds.is_empty());
            return Some([describe_holds(holds)].into_iter().chain(question).chain(risk).collect());
        }
        let stage = self.stalled.first()?;
        let missing = if self.stalled == STAGES { "device" } else { stage.as_str() };
        let cause = Message::new(&format!("headline.no_{missing}"));
        let ovens = ovens.filter(|_| *stage == Action::Finish);
        Some([cause].into_iter().chain(ovens).chain(self.question.clone()).collect())
    }

    fn find_warning(&self) -> Option<Vec<Message>> {
        let count = |key, count: usize| (count > 0).then(|| Message::new(key).with("count", count));
        let when = |holds: bool, key| holds.then(|| Message::new(key));
        let slower =
            count("headline.slower", self.devices_out.len()).map(|m| m.with("devices", join(&self.devices_out)));
        let late = count("headline.late", self.late_orders.len()).map(|m| m.with("order", &self.late_orders[0]));
        let delayed =
            self.delayed_order.as_ref().map(|order| Message::new("headline.will_be_late").with("order", order));
        let warnings = [
            when(self.is_disk_low, "headline.disk"),
            self.question.clone(),
            slower,
            when(self.has_lost_backend, "headline.backend"),
            when(self.is_draining, "headline.draining"),
            late.or(delayed),
        ];
        // Always show the warning about a missing replica. The problem has no visible effect on cooking, so it would otherwise go
        // unnoticed.
        let messages = warnings.into_iter().flatten().take(2).chain(when(self.is_replica_missing, "headline.replica"));
        Some(messages.collect::<Vec<_>>()).filter(|messages| !messages.is_empty())
    }

    fn describe_ok(&self) -> Message {
        match &self.next_order {
            Some(time) => Message::new("headline.ok_next").with("time", time),
            None => Message::new("headline.ok"),
        }
    }
}

fn describe_holds(holds: &[Hold]) -> Message {
    let owners = join(holds.iter().map(|hold| &hold.owner));
    match holds.iter().find(|hold| !hold.reason.is_empty()) {
        Some(hold) => Message::new("headline.held_for").with("owners", owners).with("reason", &hold.reason),
        None if holds.is_empty() => Message::new("headline.held"),
        None => Message::new("headline.held_by").with("owners", owners),
    }
}
