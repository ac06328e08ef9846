//! One request of a trial, and the task that a kitchen would send for it.

use std::fmt;

use anyhow::{Context, Result, bail, ensure};

use super::Args;
use crate::declarations::Declarations;
use crate::facts::limit_motion_ms;
use brigade_protocol::{Act, Action, Attempt, DeviceId, DeviceKind, Facts, Id, Lane, Millis, Params, TaskStart};

/// The time after a trial bake in which a kitchen would have it unloaded.
const WINDOW_MS: Millis = 30_000;

/// A slot of an oven or a shelf.
#[derive(Clone)]
pub(super) struct Place {
    pub name: DeviceId,
    pub slot: Lane,
}

#[derive(Clone)]
pub(super) enum Step {
    Task(Act, Option<Place>),
    /// A transfer that is stopped halfway.
    Interruption(Act, Place),
    Selftest,
    Stop,
    HeatOff(Lane),
}

impl Step {
    /// Returns the step for `--try NAME`.
    pub(crate) fn parse(
        name: &str,
        args: &Args,
        places: &[Place],
        facts: &Facts,
        declared: Declarations,
    ) -> Result<Self> {
        let find_place = || match places {
            [place] => Ok(place.clone()),
            _ => bail!("--try takes one place: choose it with --oven and --slot"),
        };
        let mut others = Vec::new();
        others.extend(facts.kind.is_robot().then_some("stop"));
        others.extend((facts.kind == DeviceKind::Oven).then_some("heat_off"));
        others.extend(declared.selftest.then_some("selftest"));
        let Some(act) = facts.actions.iter().map(|action| &action.name).find(|act| act.as_str() == name) else {
            ensure!(others.contains(&name) || !["home", "selftest"].contains(&name), "declare {name} with --{name}");
            let all: Vec<&str> =
                facts.actions.iter().map(|action| action.name.as_str()).chain(others.clone()).collect();
            ensure!(
                others.contains(&name),
                "this kind of device has no action {name:?}: choose one of {}",
                all.join(", ")
            );
            return Ok(match name {
                "stop" => Self::Stop,
                "heat_off" => Self::HeatOff(find_place()?.slot),
                _ => Self::Selftest,
            });
        };
        let has_place = !args.oven.is_empty() || !args.slot.is_empty();
        let place = match act.known() {
            Some(Action::Shelve) => Some(args.find_shelf().context("name the shelf with --shelf")?),
            Some(Action::Unload) | None if args.shelf.is_some() => args.find_shelf(),
            Some(Action::Load | Action::Unload | Action::Bake) => Some(find_place()?),
            Some(Action::Discard) | None if has_place => Some(find_place()?),
            Some(Action::Prep | Action::Finish | Action::Inspect | Action::Discard) | None => None,
        };
        Ok(Self::Task(act.clone(), place))
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Task(act, None) => write!(f, "{}{}", act.as_str(), describe_need(act)),
            Self::Task(act, Some(Place { name, slot })) => {
                write!(f, "{} at {name} slot {slot}{}", act.as_str(), describe_need(act))
            }
            Self::Interruption(act, Place { name, slot }) => {
                write!(f, "{} at {name} slot {slot}, and stop halfway{}", act.as_str(), describe_need(act))
            }
            Self::Selftest => f.write_str("selftest"),
            Self::Stop => f.write_str("stop"),
            Self::HeatOff(slot) => write!(f, "heat_off in slot {slot}"),
        }
    }
}

/// A kitchen checks these conditions. In a trial, a person must.
fn describe_need(act: &Act) -> &'static str {
    match act.known() {
        Some(Action::Prep) => " (needs an empty gripper)",
        Some(Action::Load | Action::Shelve) => " (needs a pizza in the gripper, and an empty slot)",
        Some(Action::Unload) => " (needs an empty gripper, and a pizza in the slot)",
        Some(Action::Finish) => " (needs a pizza in the gripper)",
        Some(Action::Bake) => " (heats the oven)",
        Some(Action::Discard | Action::Inspect) | None => "",
    }
}

/// `number` makes the task's ID unique.
pub(super) fn build_task(act: &Act, place: Option<&Place>, args: &Args, facts: &Facts, number: u32) -> TaskStart {
    let name = |text: &str| text.parse::<Id>().expect("the text has only letters, digits and hyphens");
    let mut params = Params { ms: Some(args.ms), ..Params::default() };
    let mut lane = facts.lanes[0];
    match (act.known(), place) {
        (Some(Action::Bake), Some(place)) => {
            lane = place.slot;
            params.window_ms = Some(WINDOW_MS);
        }
        (Some(Action::Inspect), _) => {
            params.station = "station".parse().ok();
            params.stage = Some(facts.stages.first().cloned().unwrap_or_else(|| name("bake")));
        }
        (Some(Action::Shelve) | None, Some(place)) if args.shelf.as_ref() == Some(&place.name) => {
            params.shelf = Some(place.name.clone().into());
            params.slot = Some(place.slot);
        }
        (_, place) => {
            params.oven = place.map(|place| place.name.clone());
            params.slot = place.map(|place| place.slot);
        }
    }
    if !matches!(act.known(), Some(Action::Discard | Action::Bake) | None) {
        params.recipe = Some(args.recipe.clone());
    }
    let declared_ms = facts.find_act(act).map_or(0, |action| action.max_ms);
    TaskStart {
        attempt: Attempt { id: name(&format!("trial{number}-{}", act.as_str())), att: 1 },
        pizza: name(if act.is_home() { "none" } else { "trial" }),
        act: act.clone(),
        lane,
        params,
        start_within_ms: None,
        max_ms: Some(limit_motion_ms(facts.kind, declared_ms, declared_ms)),
        after: None,
    }
}
