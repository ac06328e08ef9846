//! Describes the food that no robot can take out of the ovens. This is the loudest alarm of a kitchen that is under control.

use brigade_api::Message;
use brigade_kitchen::{Action, Clearance, Kitchen, Millis};

use super::question::{join, name_pizza_or, name_place};
use super::reach::apply_clearance;

/// The time left is rounded down to this step, because screen readers read every change of the headline aloud.
const STEP_S: u64 = 10;

/// The ovens that no robot can unload.
#[derive(Clone, Debug)]
pub(super) struct Unattended {
    pub ovens: Vec<String>,
    /// The next pizza that will be lost. None if all are spoiled already, in which case questions ask for their removal.
    pub next: Option<Loss>,
    /// The least that applies to any of the ovens.
    pub clearance: Clearance,
    /// False if ending a hold would be enough for the robots to unload, or while a card tells staff to keep away until they claim it.
    pub needs_hands: bool,
    /// A robot that should unload these ovens, and its own words about its failure.
    pub complaint: Option<(String, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Loss {
    pub left_ms: Millis,
    pub is_on_belt: bool,
    pub pizza: String,
    pub place: String,
}

impl Unattended {
    pub(crate) fn find(kitchen: &Kitchen, now: Millis) -> Option<Self> {
        let ovens = kitchen.list_unattended_ovens(now);
        let losses = ovens.iter().filter_map(|found| {
            let is_on_belt = kitchen.device(&found.oven)?.facts.conveyor.is_some();
            let (pizza, slot) = found.next.as_ref()?;
            let place = if is_on_belt { found.oven.to_string() } else { name_place(slot, kitchen) };
            let pizza = name_pizza_or(*pizza, kitchen, || None);
            Some(Loss { left_ms: found.spoils_at?.saturating_sub(now), is_on_belt, pizza, place })
        });
        let has_unloader = kitchen.devices().any(|robot| {
            robot.facts.can(Action::Unload)
                && robot.is_up()
                && !kitchen.has_stopped_robot(&robot.id)
                && robot.lanes.values().any(|lane| lane.blocked.is_none())
        });
        let complaint = kitchen
            .devices()
            .filter(|robot| !robot.complaint.is_empty())
            .find(|robot| ovens.iter().any(|found| robot.facts.can_at(Action::Unload, &found.oven)));
        let clearances = ovens.iter().map(|found| kitchen.find_clearance(&found.oven));
        Some(Self {
            // The robots' own buttons also do the job of a hold, but not the reverse.
            clearance: clearances.max_by_key(|it| (*it == Clearance::NeedsStop, it.clone()))?,
            next: losses.min(),
            complaint: complaint.map(|robot| (robot.id.to_string(), robot.complaint.clone())),
            ovens: ovens.iter().map(|found| found.oven.to_string()).collect(),
            needs_hands: !kitchen.incidents().any(|incident| incident.needs_claim())
                && (!has_unloader
                    || ovens.iter().any(|found| kitchen.has_stopped_robot(&found.oven))
                    || !kitchen.held_zones().contains("")),
        })
    }

    /// Returns the cause, in the robot's words too if it gave any.
    pub(crate) fn describe(&self) -> impl Iterator<Item = Message> {
        let quote = |(robot, words): &(String, String)| {
            Message::new("headline.said").with("speaker", robot).with("words", words)
        };
        [Message::new("headline.unattended").with("ovens", join(&self.ovens))]
            .into_iter()
            .chain(self.complaint.as_ref().map(quote))
    }

    pub(crate) fn describe_time_left(&self) -> Option<Message> {
        let Loss { left_ms, is_on_belt, pizza, place } = self.next.clone()?;
        let left_s = left_ms / 1_000;
        let left_s = if left_s < STEP_S { left_s } else { left_s - left_s % STEP_S };
        let key = if is_on_belt { "headline.falls_in" } else { "headline.burns_in" };
        let left = format!("{}:{:02}", left_s / 60, left_s % 60);
        Some(Message::new(key).with("variant", "named").with("left", left).with("pizza", pizza).with("place", place))
    }

    /// Returns the instruction to save the pizzas by hand, if any can be saved.
    pub(crate) fn ask_for_rescue(&self) -> Vec<Message> {
        let ovens = join(&self.ovens);
        match &self.clearance {
            _ if self.next.is_none() || !self.needs_hands => Vec::new(),
            Clearance::NeedsStop => {
                vec![Message::new("headline.stop_robots"), Message::new("headline.empty_ovens").with("ovens", ovens)]
            }
            clearance => vec![apply_clearance(Message::new("headline.rescue").with("ovens", &ovens), clearance, ovens)],
        }
    }
}
