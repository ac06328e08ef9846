//! Summarizes the kitchen's state as one sentence and a severity level. The web pages, tablets, `brigade ctl`, `/readyz` and the metrics
//! all show this headline.
//!
//! `findings` lists what is wrong, and the most severe finding takes precedence.
//! The headline is available without a quorum, because it must be able to report the loss of quorum.
//!
//! Only this module decides when staff must empty the ovens by hand. Clients recognize that decision by the messages
//! `headline.stop_robots`, `headline.rescue` and `headline.look`.

pub(crate) mod allergies;
pub(crate) mod contact;
mod control;
mod defects;
mod findings;
mod nodes;
mod observer;
mod ovens;
pub(crate) mod question;
pub(crate) mod reach;
pub(crate) mod setup;
#[cfg(test)]
mod tests;

use serde_json::json;

use brigade_api::Message;
use brigade_api::kitchen::status::BackendProblem;
use brigade_kitchen::status::KitchenState;
use brigade_kitchen::{
    Action, Device, Hindrance, Hold, HoldTarget, Kitchen, LongWait, Millis, Order, OrderStatus, Question, Standing,
    Urgency,
};
use brigade_protocol::health::KitchenProblem;
use brigade_web::webhook::Severity;

use crate::forecasts::Forecasts;
use crate::site::SiteConfig;

use contact::Elsewhere;
use findings::Finding;
use ovens::Unattended;
use question::{describe_question_at, join, name_order};

pub(crate) use brigade_api::kitchen::headline::{Headline, Level};

pub(crate) use control::Control;
pub(crate) use control::Evidence;
pub(crate) use observer::{Observer, ReplicaFacts};

/// Maximum total size of the headline messages that are sent to a tablet, in bytes. They are sent as part of a lease message, which is
/// limited to 4,096 bytes.
const TABLET_BYTES_MAX: usize = 2_000;

/// Maximum number of orders whose forecasts are examined, both for the next order to be ready and for a delayed order.
const NEXT_ORDERS: usize = 4;

/// The steps that every pizza needs. If several steps are stalled, the headline reports the one that comes first in this list.
const STAGES: [Action; 3] = [Action::Finish, Action::Bake, Action::Prep];

/// Everything that the headline depends on.
#[derive(Clone, Debug, Default)]
struct Facts {
    replica: ReplicaFacts,
    /// Applies only while the replica is cut off.
    elsewhere: Elsewhere,
    has_controller: bool,
    /// True if this cluster leaves the devices to another one.
    has_yielded: bool,
    /// True if the devices send nothing, or confirm no lease.
    are_devices_silent: bool,
    ovens_in_use: Vec<String>,
    unattended: Option<Unattended>,
    /// Steps for which no device is available.
    stalled: Vec<Action>,
    /// True if the kitchen is out of order. In a layout, that can happen even though each step has a device.
    is_out_of_order: bool,
    awaits_all_clear: bool,
    /// True if an oven is too cold for every recipe.
    is_preheating: bool,
    /// True if the menu has dishes, but no oven can bake any of them.
    is_menu_unbakeable: bool,
    /// Kitchen-wide holds, or None if the kitchen is not on hold. An empty list means that an emergency stop has put the kitchen on hold.
    holds: Option<Vec<Hold>>,
    /// The robots on hold that have not confirmed that they stand still.
    stopping: Vec<String>,
    /// The questions that no other sentence may hide.
    vital_questions: Vec<Message>,
    /// The most urgent open incident.
    question: Option<Message>,
    /// All open incidents. Only the list of problems needs them.
    questions: Vec<Message>,
    /// True if a person must reach into the line to answer the most urgent one.
    is_question_manual: bool,
    /// Says how long it has waited, once staff must be reminded.
    reminder: Option<Message>,
    /// True if it has stopped a device for so long that it is an alarm.
    is_question_overdue: bool,
    /// Devices that belong to the kitchen, but are not being assigned work.
    devices_out: Vec<String>,
    /// True if the kitchen was made by `brigade init`, and has too few nodes to survive a failure.
    lacks_spare: bool,
    /// True if such a kitchen is still being set up.
    is_new: bool,
    /// True if such a kitchen has no dishes.
    is_menu_empty: bool,
    /// True if each stalled stage has a device that is carrying out a task, such as throwing a pizza away.
    is_clearing: bool,
    is_draining: bool,
    /// Says why no labels are printed.
    printer: Option<Message>,
    /// Names the next opening of a closed kitchen. None while it is open or has something to cook.
    closure: Option<Message>,
    backend_problem: Option<BackendProblem>,
    /// Says what a due order has long been waiting for.
    long_wait: Option<Message>,
    /// Names of the orders that are late.
    late_orders: Vec<String>,
    /// Name of an order that is not late yet, but is forecast to be.
    delayed_order: Option<String>,
    /// Local time at which the next order is expected to be ready.
    next_order: Option<String>,
}

pub(crate) fn build_headline(
    kitchen: &Kitchen,
    now: Millis,
    replica: ReplicaFacts,
    forecasts: &Forecasts,
    site: &SiteConfig,
) -> Headline {
    build_headline_with_neighbours(kitchen, now, (replica, Elsewhere::Unknown), forecasts, site)
}

/// Like `build_headline`, for a replica that has asked the others.
pub(crate) fn build_headline_with_neighbours(
    kitchen: &Kitchen,
    now: Millis,
    (replica, elsewhere): (ReplicaFacts, Elsewhere),
    forecasts: &Forecasts,
    site: &SiteConfig,
) -> Headline {
    let next_at = find_next_order(forecasts, kitchen, now);
    let mut facts = gather_facts(kitchen, now, (replica, elsewhere), forecasts, site);
    facts.next_order = next_at.map(|wall| site.format_time(wall));
    let mut headline = facts.into_headline();
    headline.next_order_at = next_at.filter(|_| headline.level == Level::Ok).map(brigade_api::rfc3339);
    headline
}

/// Returns the headline in the form that a tablet shows. If it is too long, the last messages are omitted.
pub(crate) fn shorten_for_tablet(mut headline: Headline) -> brigade_protocol::Headline {
    while json!(headline.messages).to_string().len() > TABLET_BYTES_MAX {
        headline.messages.pop();
    }
    json!({ "level": headline.level, "messages": headline.messages, "next_order_at": headline.next_order_at })
}

/// Returns the problems behind the headline, and the causes that this replica can't judge at present.
pub(crate) fn list_problems(
    kitchen: &Kitchen,
    now: Millis,
    known: (ReplicaFacts, Elsewhere),
    forecasts: &Forecasts,
    site: &SiteConfig,
) -> (Vec<KitchenProblem>, &'static [&'static str]) {
    gather_facts(kitchen, now, known, forecasts, site).into_problems(kitchen)
}

fn gather_facts(
    kitchen: &Kitchen,
    now: Millis,
    (replica, elsewhere): (ReplicaFacts, Elsewhere),
    forecasts: &Forecasts,
    site: &SiteConfig,
) -> Facts {
    let mut facts = Facts { elsewhere, ..Facts::of(kitchen, now, replica) };
    facts.delayed_order = find_delayed_order(forecasts, kitchen, now);
    let wall = kitchen.wall().saturating_add(now.saturating_sub(kitchen.now()));
    if is_closed(kitchen, wall) && facts.ovens_in_use.is_empty() {
        facts.close(describe_closure(kitchen, wall, site));
    }
    facts
}

/// Returns the headline that a replica shows when it has no quorum. This headline contains no kitchen data.
pub(crate) fn describe_isolation(replica: ReplicaFacts, elsewhere: Elsewhere) -> Headline {
    Facts { replica, elsewhere, ..Facts::default() }.into_headline()
}

/// Returns the backend problem to report, if any. `observed` is what the node in charge has seen. An expired lease alone is not reported,
/// because the lease is renewed only while an order is waiting.
pub(crate) fn find_backend_problem(
    kitchen: &Kitchen,
    now: Millis,
    observed: Option<BackendProblem>,
) -> Option<BackendProblem> {
    let are_orders_blocked = kitchen.meta().backend.lease_until <= now && kitchen.orders().any(Order::is_returnable);
    let blocked = are_orders_blocked.then_some(BackendProblem::LeaseExpired);
    observed.filter(|problem| *problem == BackendProblem::Rejected).or(blocked).or(observed)
}

pub(crate) fn describe_backend_problem(problem: BackendProblem) -> Message {
    Message::new(match problem {
        BackendProblem::Rejected => "headline.backend_rejected",
        BackendProblem::Silent => "headline.backend_silent",
        BackendProblem::LeaseExpired => "headline.backend",
    })
}

/// Returns true if the kitchen is outside its opening hours, and has nothing to cook. Its devices may then be switched off.
pub(crate) fn is_closed(kitchen: &Kitchen, wall: u64) -> bool {
    !kitchen.is_open_at(wall) && kitchen.active_orders().next().is_none()
}

fn describe_long_wait(kitchen: &Kitchen, wait: &LongWait) -> Option<Message> {
    let order = name_order(kitchen.order(&wait.order)?);
    Some(Message::new("headline.order_waits").with("variant", <&str>::from(wait.hindrance)).with("order", order))
}

fn describe_printer(fault: brigade_kitchen::orders::printing::PrinterFault) -> Message {
    Message::new("headline.printer").with("variant", json!(fault).as_str().unwrap_or_default())
}

fn describe_closure(kitchen: &Kitchen, wall: u64, site: &SiteConfig) -> Message {
    let Some(opening) = kitchen.hours().and_then(|hours| hours.find_opening(wall)) else {
        return Message::new("headline.closed");
    };
    let date = site.to_local(opening.opens_wall).date();
    let message = match date == site.to_local(wall).date() {
        true => Message::new("headline.closed_today"),
        false => Message::new("headline.closed_until").with("date", date),
    };
    message.with("opens", site.format_time(opening.opens_wall))
}

fn endangers_guest(question: &Question) -> bool {
    matches!(question, Question::AllergyConflict { .. } | Question::AllergenServed { .. })
}

fn is_working(device: &Device, kitchen: &Kitchen) -> bool {
    kitchen.is_available(device) && !kitchen.is_held(&device.id)
}

fn is_stalled(kitchen: &Kitchen, action: Action) -> bool {
    !kitchen.devices().any(|device| is_working(device, kitchen) && device.facts.can(action))
}

/// Every task has a time limit, so this can't hide a stall for long.
fn is_clearing(kitchen: &Kitchen, action: Action) -> bool {
    kitchen.devices().any(|device| device.facts.can(action) && device.is_clearing_up() && !kitchen.is_held(&device.id))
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
    fn of(kitchen: &Kitchen, now: Millis, replica: ReplicaFacts) -> Self {
        let meta = kitchen.meta();
        let name = |is_wanted: &dyn Fn(&Device) -> bool| {
            kitchen.devices().filter(|device| is_wanted(device)).map(|device| device.id.to_string()).collect()
        };
        let belongs = |device: &Device| !matches!(device.standing, Standing::Pending | Standing::Retired);
        let open = kitchen.incidents().filter(|incident| incident.answer.is_none());
        let is_overdue = |incident| kitchen.measure_urgency(incident, now) == Urgency::Overdue;
        let incident =
            open.min_by_key(|it| (!is_overdue(*it), !it.question.blocks_device(), !endangers_guest(&it.question)));
        let unattended = Unattended::find(kitchen, now);
        let describe_first = |is_wanted: fn(&Question) -> bool| {
            let first = kitchen.incidents().find(|it| it.answer.is_none() && is_wanted(&it.question))?;
            Some(describe_question_at(&first.question, kitchen, now))
        };
        // A stopped arm may be the reason why no robot unloads the ovens.
        let arm = unattended.as_ref().and_then(|_| describe_first(|it| matches!(it, Question::RobotInTheWay { .. })));
        let all_clear = describe_first(|it| matches!(it, Question::AllClear { .. }));
        let waiting = incident.filter(|incident| kitchen.measure_urgency(incident, now) > Urgency::New);
        // An alarm about a guest is urgent from its start, and has not waited yet.
        let waiting = waiting.filter(|incident| now.saturating_sub(incident.raised_at) >= 60_000);
        let stalled: Vec<Action> = STAGES.into_iter().filter(|action| is_stalled(kitchen, *action)).collect();
        let nodes = kitchen.enrolment().members().filter(|member| !member.is_pending);
        let (nodes, boxes) =
            nodes.fold((0, 0), |(nodes, boxes), member| (nodes + 1, boxes + usize::from(!member.is_witness())));
        Self {
            printer: kitchen.print_queue().and_then(|queue| queue.fault).map(describe_printer),
            lacks_spare: nodes > 0 && (nodes < 3 || boxes < 2),
            is_new: nodes > 0 && setup::is_being_set_up(kitchen),
            is_menu_empty: nodes > 0 && kitchen.recipes().next().is_none(),
            has_controller: replica.has_controller(kitchen),
            has_yielded: meta.cluster.has_yielded,
            are_devices_silent: kitchen.are_devices_silent() || replica.control.is_standstill(),
            unattended,
            awaits_all_clear: all_clear.is_some(),
            stopping: kitchen.list_stopping_robots().map(ToString::to_string).collect(),
            vital_questions: [arm, describe_first(endangers_guest), all_clear].into_iter().flatten().collect(),
            is_out_of_order: kitchen.status().state == KitchenState::OutOfOrder,
            ovens_in_use: name(&|d| d.facts.can(Action::Bake) && d.lanes.values().any(|lane| !lane.is_free())),
            is_clearing: !stalled.is_empty() && stalled.iter().all(|action| is_clearing(kitchen, *action)),
            stalled,
            is_preheating: kitchen
                .devices()
                .any(|device| device.preheating_since.is_some() && device.quarantine.is_none()),
            is_menu_unbakeable: kitchen.recipes().next().is_some()
                && !kitchen.recipes().any(|r| kitchen.has_oven_for(r)),
            holds: meta.held_zones.contains("").then(|| kitchen.holds_on(&HoldTarget::Zone(String::new())).to_vec()),
            question: incident.map(|incident| describe_question_at(&incident.question, kitchen, now)),
            is_question_manual: incident.is_some_and(|incident| incident.question.find_station().is_some()),
            reminder: waiting.map(|i| Message::new("headline.unanswered").with("count", (now - i.raised_at) / 60_000)),
            is_question_overdue: incident.is_some_and(is_overdue),
            devices_out: name(&|d| belongs(d) && !is_working(d, kitchen)),
            is_draining: meta.draining,
            backend_problem: find_backend_problem(kitchen, now, replica.backend_problem),
            // An open question explains its own order.
            long_wait: (replica.long_wait.as_ref())
                .filter(|wait| wait.hindrance != Hindrance::Person || incident.is_none())
                .and_then(|wait| describe_long_wait(kitchen, wait)),
            late_orders: kitchen.active_orders().filter(|order| order.promised_at < now).map(name_order).collect(),
            replica,
            ..Self::default()
        }
    }

    /// Drops everything that only follows from switching the kitchen off for the night.
    fn close(&mut self, closure: Message) {
        self.closure = Some(closure);
        self.replica.control = Control::DevicesOff;
        self.printer = None;
        self.stalled.clear();
        self.is_clearing = false;
        self.devices_out.clear();
        (self.are_devices_silent, self.is_draining, self.is_out_of_order) = (false, false, false);
    }

    fn into_headline(self) -> Headline {
        let explain = |message| [message].into_iter().chain(self.replica.describe_stalls()).collect();
        let interruption = self.find_interruption().map(|message| (Level::Warning, explain(message)));
        let findings = self.list_findings();
        let is_alarm = findings.iter().any(|finding| finding.severity == Severity::Alarm);
        let alarm = || is_alarm.then(|| (Level::Alarm, self.describe_alarm()));
        let warning = || self.describe_warnings(findings).map(|messages| (Level::Warning, messages));
        let found = interruption.or_else(alarm).or_else(warning);
        let (level, mut messages) = found.unwrap_or_else(|| (Level::Ok, vec![self.describe_ok()]));
        if !self.is_uncontrolled() {
            // The sentence about a hold of the whole kitchen names these robots itself.
            messages.splice(..0, self.describe_stopping().filter(|_| self.holds.is_none()));
            let hidden = Vec::from_iter(self.vital_questions.iter().filter(|it| !messages.contains(it)).cloned());
            messages.extend(hidden);
        }
        // A cut-off replica does not know its leader's word.
        if level == Level::Alarm && !self.replica.is_cut_off {
            messages.extend(self.replica.describe_stuck_stage());
        }
        let text = messages.iter().map(Message::to_english).collect::<Vec<_>>().join(" ");
        Headline { level, text, messages, next_order_at: None, ovens_in_use: self.ovens_in_use }
    }

    fn describe_stopping(&self) -> Option<Message> {
        (!self.stopping.is_empty()).then(|| Message::new("headline.stopping").with("robots", join(&self.stopping)))
    }

    /// Reports a loss of control that may still end by itself, such as an election. Robots finish their tasks in the meantime.
    fn find_interruption(&self) -> Option<Message> {
        if let Elsewhere::Controlled { node, address } = &self.elsewhere
            && self.replica.is_cut_off
            && self.replica.is_control_lost
        {
            return Some(Message::new("headline.cut_off").with("node", node).with("address", address));
        }
        if self.replica.is_cut_off && self.replica.is_control_lost && self.replica.control == Control::Obeyed {
            let is_ending = self.elsewhere == Elsewhere::Uncontrolled;
            return Some(Message::new(if is_ending { "headline.switching" } else { "headline.cut_off_alone" }));
        }
        let key = if self.has_controller { "headline.waiting" } else { "headline.switching" };
        (self.is_uncontrolled() && !self.replica.is_control_lost).then(|| Message::new(key))
    }

    fn is_uncontrolled(&self) -> bool {
        !self.has_controller || self.are_devices_silent
    }

    /// Tells staff to empty the ovens of a kitchen without control. A robot may still be moving, so they must stop it first.
    fn ask_for_hands(&self) -> [Message; 2] {
        let ovens = match self.ovens_in_use.is_empty() {
            true => Message::new("headline.check_ovens"),
            false => Message::new("headline.empty_ovens").with("ovens", join(&self.ovens_in_use)),
        };
        [Message::new("headline.stop_robots"), ovens]
    }

    /// Puts the sentences of all alarms in the order in which staff must act.
    fn describe_alarm(&self) -> Vec<Message> {
        if self.is_uncontrolled() {
            return self.describe_lost_control();
        }
        let question = || self.question.iter().chain(&self.reminder).cloned();
        let time_left = self.unattended.iter().filter_map(Unattended::describe_time_left);
        let rescue = self.unattended.iter().filter(|_| self.replica.are_ovens_unattended);
        let rescue: Vec<Message> = rescue.flat_map(Unattended::ask_for_rescue).collect();
        let needs_rescue = !rescue.is_empty();
        // The action that saves food comes first. Other questions can wait until it is done, and have their own cards.
        let danger = rescue.into_iter().chain(time_left);
        if let Some(holds) = &self.holds {
            let hold = self.describe_stopping().unwrap_or_else(|| describe_holds(holds));
            if needs_rescue {
                return danger.chain([hold]).collect();
            }
            let ovens = Some(&self.ovens_in_use).filter(|ovens| !ovens.is_empty());
            let risk = ovens.map(|ovens| Message::new("headline.ovens_bake").with("ovens", join(ovens)));
            let question = question().filter(|_| holds.is_empty() || self.is_question_manual);
            return [hold].into_iter().chain(question).chain(risk).chain(danger).collect();
        }
        let food = self.unattended.iter().flat_map(Unattended::describe);
        if needs_rescue {
            return danger.chain(food).collect();
        }
        let stall = self.describe_stall().filter(|_| !self.is_new);
        let stuck = self.replica.is_cooking_stuck.then(|| Message::new("headline.no_progress"));
        food.chain(danger).chain(stall.or(stuck)).chain(question()).collect()
    }

    /// Says that the kitchen has no controller only if that is certain. Staff who obey would otherwise stop a working kitchen.
    fn describe_lost_control(&self) -> Vec<Message> {
        if self.replica.is_halted {
            let cause = [Message::new("headline.halted")].into_iter();
            return cause.chain(self.ask_for_hands()).chain(self.replica.describe_nodes()).collect();
        }
        if self.replica.is_cut_off && self.elsewhere == Elsewhere::Unknown {
            return ["headline.unsure", "headline.look"].map(Message::new).into();
        }
        if self.has_yielded {
            return [Message::new("headline.yielded")].into_iter().chain(self.question.clone()).collect();
        }
        if let Some(explanation) = self.replica.explain_standstill() {
            return [Message::new("headline.nobody")]
                .into_iter()
                .chain(explanation)
                .chain(self.ask_for_hands())
                .collect();
        }
        let is_silent = self.are_devices_silent && !self.replica.is_cut_off;
        let cause = Message::new(if is_silent { "headline.silent" } else { "headline.nobody" });
        let remedy = is_silent.then(|| Message::new("headline.network"));
        [cause].into_iter().chain(self.ask_for_hands()).chain(remedy).collect()
    }

    /// Returns the reason why the kitchen can't cook, if there is one.
    fn describe_stall(&self) -> Option<Message> {
        Some(match self.stalled.first() {
            Some(_) if self.awaits_all_clear && self.stalled != [Action::Bake] => Message::new("headline.no_all_clear"),
            Some(_) if self.is_clearing => return None,
            Some(_) if self.stalled == STAGES => Message::new("headline.no_device"),
            Some(Action::Bake) if self.is_preheating => Message::new("headline.preheating"),
            Some(stage) => Message::new(&format!("headline.no_{}", stage.as_str())),
            None if self.is_out_of_order => Message::new("headline.no_path"),
            None if self.is_menu_unbakeable => Message::new("headline.no_dish"),
            None => return None,
        })
    }

    /// Words the first two warnings, and all that are invisible.
    fn describe_warnings(&self, findings: Vec<Finding>) -> Option<Vec<Message>> {
        if self.replica.control == Control::Unknown {
            return Some([Message::new("headline.unconfirmed")].into_iter().chain(self.question.clone()).collect());
        }
        let (invisible, visible): (Vec<_>, Vec<_>) = findings.into_iter().partition(|finding| finding.is_invisible);
        let messages = visible.into_iter().take(2).chain(invisible).flat_map(|finding| finding.messages);
        Some(messages.collect::<Vec<_>>()).filter(|messages| !messages.is_empty())
    }

    fn describe_ok(&self) -> Message {
        match &self.next_order {
            Some(time) => Message::new("headline.ok_next").with("time", time),
            None => self.closure.clone().unwrap_or_else(|| Message::new("headline.ok")),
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
