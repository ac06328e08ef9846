//! Defines the stations where a person can stand in for a device, including each station's actions and failure reasons. Also specifies
//! whether an action leaves the pizza in the person's hands.

use brigade_protocol::{Action, ActionFacts, CancelClass, DeviceKind, Facts, HEARTBEAT_MS, Id, Millis, ORPHAN_MS};

/// Part of the line at which a person works.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Station {
    /// Makes pizzas and puts them into ovens.
    BeforeOven,
    /// Takes pizzas out of ovens, slices and packs them.
    AfterOven,
    /// Inspects pizzas.
    Inspection,
    /// Makes pizzas, which an arm then takes to the ovens.
    Prep,
    /// Takes pizzas from a topping line to the ovens.
    Loading,
    /// Does the work of both `loading` and `after-oven`.
    Oven,
}

/// A reason that the person can choose when a task fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
pub(crate) struct Reason {
    /// Code in the device protocol.
    pub code: &'static str,
    /// Label of the button.
    pub text: &'static str,
    /// True if this failure leaves the person empty-handed. Otherwise they keep any pizza they were holding.
    #[serde(skip)]
    pub empties: bool,
}

/// The pizza is on the floor.
const DROPPED: Reason = Reason { code: "DROPPED", text: "I dropped it", empties: true };
/// The pizza is still there, but can't be used.
const SPOILT: Reason = Reason { code: "SPOILT", text: "It is ruined", empties: false };
/// The pizza was not made, because something needed to make it is missing.
const MISSING: Reason = Reason { code: "MISSING", text: "Something is missing", empties: true };
/// The destination is occupied.
const BLOCKED: Reason = Reason { code: "BLOCKED", text: "The way is blocked", empties: false };
/// There is no pizza to pick up.
const NOTHING_THERE: Reason = Reason { code: "NOTHING_THERE", text: "No pizza there", empties: true };

impl Station {
    /// Returns the actions that are possible at this station.
    fn actions(self) -> &'static [Action] {
        match self {
            Self::BeforeOven => &[Action::Prep, Action::Load, Action::Discard],
            Self::AfterOven => &[Action::Unload, Action::Finish, Action::Shelve, Action::Discard],
            Self::Inspection => &[Action::Inspect],
            Self::Prep => &[Action::Prep, Action::Discard],
            Self::Loading => &[Action::Unload, Action::Load, Action::Discard],
            Self::Oven => &[Action::Unload, Action::Load, Action::Finish, Action::Shelve, Action::Discard],
        }
    }

    /// Returns the `Facts` message, which describes this station to the kitchen.
    pub fn facts(self, zone: Option<Id>) -> Facts {
        Facts {
            kind: DeviceKind::Human,
            model: Some("person with a tablet".to_owned()),
            fw: env!("CARGO_PKG_VERSION").to_owned(),
            proto: 1,
            zone,
            lanes: vec![0],
            actions: self.actions().iter().map(|action| facts_of(*action)).collect(),
            hb_ms: HEARTBEAT_MS,
            orphan_ms: ORPHAN_MS,
            stages: Vec::new(),
            conveyor: None,
            layout: Default::default(),
            controller_keys: Vec::new(),
        }
    }
}

/// Returns the description of an action for the `Facts` message. The durations are estimates, which are used until the actual durations are
/// known. Only prep and inspection tasks can be cancelled once they have started.
fn facts_of(action: Action) -> ActionFacts {
    let (typ_ms, cancel): (Millis, _) = match action {
        Action::Prep => (90_000, CancelClass::Always),
        Action::Finish => (60_000, CancelClass::UntilStart),
        Action::Load | Action::Unload | Action::Shelve | Action::Discard => (15_000, CancelClass::UntilStart),
        Action::Inspect => (10_000, CancelClass::Always),
        Action::Bake => (210_000, CancelClass::Never),
    };
    ActionFacts { name: action.into(), idem: action == Action::Inspect, cancel, typ_ms, max_ms: 3 * typ_ms }
}

/// Returns the possible failure reasons for an action.
pub(crate) fn reasons(action: Action) -> &'static [Reason] {
    match action {
        Action::Prep => &[SPOILT, DROPPED, MISSING],
        Action::Load | Action::Shelve => &[BLOCKED, DROPPED],
        Action::Unload => &[NOTHING_THERE, BLOCKED, DROPPED],
        Action::Finish => &[SPOILT, DROPPED],
        Action::Discard => &[NOTHING_THERE, BLOCKED],
        Action::Inspect => &[NOTHING_THERE],
        Action::Bake => &[],
    }
}

/// Returns whether the person is holding the pizza after a successful action, or None if the action does not change what they hold.
pub(crate) fn holds_after(action: Action) -> Option<bool> {
    match action {
        Action::Prep | Action::Unload => Some(true),
        Action::Load | Action::Finish | Action::Shelve | Action::Discard => Some(false),
        Action::Inspect | Action::Bake => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_station_action_has_failure_reason() {
        for station in <Station as clap::ValueEnum>::value_variants() {
            for action in station.actions() {
                assert!(!reasons(*action).is_empty(), "{station:?}: {action}");
            }
        }
    }

    #[test]
    fn every_station_has_valid_facts() {
        use brigade_protocol::Message;
        for station in <Station as clap::ValueEnum>::value_variants() {
            let said = Message::from(station.facts(Some("line-a".parse().unwrap())));
            assert_eq!(Message::decode(said.leaf(), &said.encode()).unwrap(), said);
        }
    }
}
