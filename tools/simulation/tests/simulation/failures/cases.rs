//! Lists the cases: every line, device, action and kind of failure.

use std::fmt;
use std::sync::Arc;

use brigade_device_sim::line::{DeviceLine, Line};
use brigade_device_sim::sim::Grip;
use brigade_kitchen::{Action, DeviceKind, Millis};

use crate::bodies::WayOut;

/// A way in which the protocol lets a device fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    /// One task fails.
    Jams(Grip),
    /// Every task fails.
    KeepsFailing,
    /// Tasks make no progress until the watchdog ends them.
    Hangs,
    Refuses,
    Silent,
    /// The power is off for a moment.
    Restarts,
    Manual,
}

impl Failure {
    /// Returns true if the device still reports itself as healthy, so that only a task reveals the failure.
    pub fn is_hidden(self) -> bool {
        matches!(self, Self::KeepsFailing | Self::Hangs | Self::Refuses)
    }
}

/// A failure that begins when a device starts an action, once an oven has a pizza.
#[derive(Clone, Copy, Debug)]
pub struct Breakdown {
    pub device: usize,
    pub action: Action,
    pub failure: Failure,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Staff {
    Absent,
    Slow,
}

pub struct Case {
    pub name: &'static str,
    pub line: Arc<Line>,
    pub breakdowns: Vec<Breakdown>,
    pub staff: Staff,
    pub way_out: WayOut,
    /// Delay of every sensor.
    pub lag_ms: Millis,
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}, {:?} staff, way out {:?}, lag {} ms", self.name, self.staff, self.way_out, self.lag_ms)?;
        let mut write =
            |b: &Breakdown| write!(f, ", {} {:?} at {}", self.line.devices[b.device].id, b.failure, b.action);
        self.breakdowns.iter().try_for_each(&mut write)
    }
}

pub fn list_lines() -> Vec<(&'static str, Arc<Line>)> {
    let default = Line::built_in("demo".parse().unwrap(), vec!["mqtt://127.0.0.1:1883".to_owned()]);
    let mut single = default.clone();
    single.devices.retain(|device| !["robot2", "robot4"].contains(&device.id.as_str()));
    let conveyor = Line::parse(include_str!("../../../../../crates/line-file/lines/conveyor.toml")).unwrap();
    let ready_made = ["one-arm", "topping-line", "two-cells"].map(|name| (name, Line::load(name.as_ref()).unwrap()));
    let lines = [("default", default), ("single", single), ("conveyor", conveyor)].into_iter().chain(ready_made);
    lines.map(|(name, line)| (name, Arc::new(line))).collect()
}

/// Returns the failures of one device. It can't shelve in a line without a shelf.
pub fn list_breakdowns(line: &Line, device: usize) -> Vec<Breakdown> {
    use Action::{Bake, Discard, Finish, Inspect, Load, Prep, Shelve, Unload};
    use Failure::{Hangs, Jams, KeepsFailing, Manual, Refuses, Restarts, Silent};
    let it = &line.devices[device];
    let mut failures = vec![Jams(Grip::Full), Hangs, Refuses, Silent, Restarts, Manual];
    match it.kind {
        DeviceKind::Oven => {}
        DeviceKind::Camera => failures.push(KeepsFailing),
        _ => failures.extend([KeepsFailing, Jams(Grip::Empty), Jams(Grip::Unknown)]),
    }
    let actions = [Prep, Load, Bake, Unload, Shelve, Finish, Discard, Inspect].into_iter();
    let actions = actions.filter(|action| it.can(*action) && (*action != Shelve || !line.shelves.is_empty()));
    actions.flat_map(|action| failures.iter().map(move |&failure| Breakdown { device, action, failure })).collect()
}

/// Returns true if both devices work on the same side of the ovens, or both are ovens.
fn share_side(first: &DeviceLine, second: &DeviceLine) -> bool {
    let sides: [&[Action]; 3] = [&[Action::Prep, Action::Load], &[Action::Bake], &[Action::Unload]];
    sides.iter().any(|side| [first, second].iter().all(|device| side.iter().any(|action| device.can(*action))))
}

fn combine(list: impl Fn(&Line) -> Vec<Vec<Breakdown>>) -> Vec<Case> {
    let mut cases = Vec::new();
    for (name, line) in list_lines() {
        for breakdowns in list(&line) {
            let stops_transfer = |it: &Breakdown| {
                line.devices[it.device].kind.is_robot()
                    && matches!(it.action, Action::Load | Action::Unload | Action::Shelve)
            };
            let ways =
                [WayOut::Person].into_iter().chain(breakdowns.iter().any(stops_transfer).then_some(WayOut::Home));
            for way_out in ways {
                let create = |staff| Case {
                    name,
                    line: line.clone(),
                    breakdowns: breakdowns.clone(),
                    staff,
                    way_out,
                    lag_ms: 0,
                };
                cases.extend([Staff::Absent, Staff::Slow].map(create));
            }
        }
    }
    cases
}

pub fn list_singles() -> Vec<Case> {
    combine(|line| (0..line.devices.len()).flat_map(|device| list_breakdowns(line, device)).map(|b| vec![b]).collect())
}

pub fn list_pairs() -> Vec<Case> {
    combine(|line| {
        let all: Vec<Breakdown> = (0..line.devices.len()).flat_map(|device| list_breakdowns(line, device)).collect();
        let is_pair = |a: &Breakdown, b: &Breakdown| {
            a.device < b.device && share_side(&line.devices[a.device], &line.devices[b.device])
        };
        all.iter().flat_map(|a| all.iter().filter(move |b| is_pair(a, b)).map(move |b| vec![*a, *b])).collect()
    })
}

/// Returns cases without a failure, with a slow poll and with heavy debouncing.
pub fn list_late_sensors() -> Vec<Case> {
    let create = |(name, line): (&'static str, Arc<Line>)| {
        [200, 1_200, 2_500].map(|lag_ms| Case {
            name,
            line: line.clone(),
            breakdowns: Vec::new(),
            staff: Staff::Slow,
            way_out: WayOut::Person,
            lag_ms,
        })
    };
    list_lines().into_iter().flat_map(create).collect()
}
