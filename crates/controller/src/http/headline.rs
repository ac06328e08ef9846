//! Sums up the kitchen in one sentence and one level. Pages, `brigade ctl`, `/readyz` and the metrics all show this headline.
//!
//! The worst condition wins. The headline needs no majority, because it must be able to report the loss of the majority.

#[cfg(test)]
mod tests;

use axum::extract::State;
use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::{Action, Device, Hold, HoldTarget, Kitchen, Millis, OrderStatus, Standing};
use brigade_web::Message;

use super::Api;
use super::answer::Answer;
use super::views::question::{join, word_question};
use super::views::time::wall_ms_of;

/// Only the oldest orders in progress are considered for the time of the next one.
const NEXT_ORDERS: usize = 4;

/// The steps that every pizza needs, most urgent first.
const STAGES: [Action; 3] = [Action::Finish, Action::Bake, Action::Prep];

/// The state of the kitchen, for people.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Headline {
    pub level: Level,
    /// The headline in English. Times are in the site's time zone.
    pub text: String,
    /// The parts of `text`, for other languages.
    pub messages: Vec<Message>,
    /// Expected completion of the next order (RFC 3339, UTC). Present only if the headline mentions it.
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
    /// Steps for which no device is available. Unlike the kitchen's status, this takes holds on zones into account.
    stalled: Vec<Action>,
    /// Holds on the whole kitchen. The list is empty if an emergency stop has caused the hold.
    holds: Option<Vec<Hold>>,
    /// The oldest open incident.
    question: Option<Message>,
    /// Devices that belong to the kitchen, but get no work.
    devices_out: Vec<String>,
    is_draining: bool,
    is_disk_low: bool,
    has_lost_backend: bool,
    late_orders: usize,
    /// Local time at which the next order is expected.
    next_order: Option<String>,
}

/// `GET /v1/headline`: sums up the kitchen in one sentence.
///
/// This replica answers from its own state, even without a majority. If it reports an alarm, ask the other replicas too: it may be the
/// only one that is cut off.
#[utoipa::path(
    get,
    path = "/v1/headline",
    operation_id = "show_headline",
    tag = "kitchen",
    responses((status = 200, body = Headline)),
)]
pub async fn show(State(api): State<Api>) -> Answer<Headline> {
    read(&api, super::health::cut_off(&api).await.is_some())
}

pub fn read(api: &Api, is_cut_off: bool) -> Answer<Headline> {
    let is_disk_low = api.node().space().is_low();
    api.read_now(|kitchen, now| {
        let next_at = find_next_order(api, kitchen, now);
        let mut facts = Facts { is_disk_low, ..Facts::of(kitchen, now) };
        facts.has_controller &= !is_cut_off;
        facts.next_order = next_at.map(|wall| api.sources().cluster.site.format_time(wall));
        let mut headline = facts.sum_up();
        headline.next_order_at = next_at.filter(|_| headline.level == Level::Ok).map(brigade_web::rfc3339);
        headline
    })
}

/// Returns the headline for a replica without a majority. It reveals nothing about the kitchen.
pub fn without_controller() -> Headline {
    Facts::default().sum_up()
}

fn find_next_order(api: &Api, kitchen: &Kitchen, now: Millis) -> Option<u64> {
    let mut orders: Vec<_> = kitchen.active_orders().filter(|order| order.status == OrderStatus::InProgress).collect();
    orders.sort_unstable_by_key(|order| order.number);
    orders.truncate(NEXT_ORDERS);
    let at = api.0.forecasts.list(&orders, kitchen, now).into_iter().flatten().map(|times| times.p50_at).min()?;
    Some(wall_ms_of(at.max(now), kitchen))
}

impl Facts {
    fn of(kitchen: &Kitchen, now: Millis) -> Self {
        let meta = kitchen.meta();
        let name = |is_wanted: &dyn Fn(&Device) -> bool| {
            kitchen.devices().filter(|device| is_wanted(device)).map(|device| device.id.to_string()).collect()
        };
        let works = |device: &Device| device.is_up() && !kitchen.is_held(&device.id);
        let belongs = |device: &Device| !matches!(device.standing, Standing::Pending | Standing::Retired);
        let question = kitchen.incidents().find(|incident| incident.answer.is_none());
        Self {
            has_controller: kitchen.in_charge().is_some() && !meta.cluster.has_yielded,
            are_devices_silent: kitchen.are_devices_silent(),
            ovens_in_use: name(&|d| d.facts.can(Action::Bake) && d.lanes.values().any(|lane| !lane.is_free())),
            stalled: STAGES
                .into_iter()
                .filter(|action| !kitchen.devices().any(|d| works(d) && d.facts.can(*action)))
                .collect(),
            holds: meta.held_zones.contains("").then(|| kitchen.holds_on(&HoldTarget::Zone(String::new())).to_vec()),
            question: question.map(|incident| word_question(&incident.question, kitchen)),
            devices_out: name(&|d| belongs(d) && !works(d)),
            is_draining: meta.draining,
            has_lost_backend: meta.backend.known && meta.backend.lease_until <= now,
            late_orders: kitchen.active_orders().filter(|order| order.promised_at < now).count(),
            ..Self::default()
        }
    }

    fn sum_up(self) -> Headline {
        let alarm = self.find_alarm().map(|messages| (Level::Alarm, messages));
        let warning = || self.find_warning().map(|messages| (Level::Warning, messages));
        let (level, messages) = alarm.or_else(warning).unwrap_or_else(|| (Level::Ok, vec![self.say_all_well()]));
        let text = messages.iter().map(Message::to_english).collect::<Vec<_>>().join(" ");
        Headline { level, text, messages, next_order_at: None, ovens_in_use: self.ovens_in_use }
    }

    fn find_alarm(&self) -> Option<Vec<Message>> {
        let ovens = (!self.ovens_in_use.is_empty())
            .then(|| Message::new("headline.empty_ovens").with("ovens", join(&self.ovens_in_use)));
        if !self.has_controller || self.are_devices_silent {
            let ovens = ovens.unwrap_or_else(|| Message::new("headline.check_ovens"));
            let cause = self.are_devices_silent.then(|| Message::new("headline.silent"));
            let messages = [Message::new("headline.nobody"), ovens, Message::new("headline.stop_robots")];
            return Some(messages.into_iter().chain(cause).collect());
        }
        if let Some(holds) = &self.holds {
            let risk = ovens.map(|message| Message { key: "headline.ovens_bake".to_owned(), ..message });
            let question = self.question.clone().filter(|_| holds.is_empty());
            return Some([say_held(holds)].into_iter().chain(question).chain(risk).collect());
        }
        let stage = self.stalled.first()?;
        let cause = Message::new(&format!("headline.no_{}", stage.as_str()));
        let ovens = ovens.filter(|_| *stage == Action::Finish);
        Some([cause].into_iter().chain(ovens).chain(self.question.clone()).collect())
    }

    fn find_warning(&self) -> Option<Vec<Message>> {
        let count = |key, count: usize| (count > 0).then(|| Message::new(key).with("count", count));
        let when = |holds: bool, key| holds.then(|| Message::new(key));
        let slower =
            count("headline.slower", self.devices_out.len()).map(|m| m.with("devices", join(&self.devices_out)));
        let warnings = [
            when(self.is_disk_low, "headline.disk"),
            slower,
            self.question.clone(),
            when(self.has_lost_backend, "headline.backend"),
            when(self.is_draining, "headline.draining"),
            count("headline.late", self.late_orders),
        ];
        Some(warnings.into_iter().flatten().take(2).collect::<Vec<_>>()).filter(|messages| !messages.is_empty())
    }

    fn say_all_well(&self) -> Message {
        match &self.next_order {
            Some(time) => Message::new("headline.ok_next").with("time", time),
            None => Message::new("headline.ok"),
        }
    }
}

fn say_held(holds: &[Hold]) -> Message {
    let owners = join(holds.iter().map(|hold| &hold.owner));
    match holds.iter().find(|hold| !hold.reason.is_empty()) {
        Some(hold) => Message::new("headline.held_for").with("owners", owners).with("reason", &hold.reason),
        None if holds.is_empty() => Message::new("headline.held"),
        None => Message::new("headline.held_by").with("owners", owners),
    }
}
