//! Input for a simulation: a line of devices, a menu, orders, failures, and the site's settings.

use brigade_kitchen::schedule::limit;
use brigade_kitchen::schedule::limit::SteadyRate;
use brigade_kitchen::{Conveyor, DeviceKind, Millis, Recipe, RecipeId, Rules, Settings};

/// Number of devices of each kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinePlan {
    /// Number of before-oven robots.
    pub before: u32,
    pub ovens: u32,
    /// Slots in each oven.
    pub slots_per_oven: u32,
    /// Belt parameters, if the ovens are conveyors.
    pub conveyor: Option<Conveyor>,
    /// Number of after-oven robots.
    pub after: u32,
    pub cameras: u32,
    /// The single devices, if the line comes from a file. The other fields then only summarize them.
    pub floor: Option<&'static crate::Floor>,
}

impl LinePlan {
    /// Returns the highest rate that the line can sustain with these pizzas.
    pub fn steady_rate(&self, pizzas: &[Recipe]) -> Option<SteadyRate> {
        self.find_steady_rate(pizzas.iter())
    }

    pub(super) fn find_steady_rate<'a>(&self, pizzas: impl Iterator<Item = &'a Recipe>) -> Option<SteadyRate> {
        if let Some(floor) = self.floor {
            let on_belt = |recipe: &Recipe| Recipe {
                bake_ms: self.conveyor.map_or(recipe.bake_ms, |belt| belt.travel_ms),
                ..recipe.clone()
            };
            return floor.measure_workload(&pizzas.map(on_belt).collect::<Vec<_>>()).steady_rate();
        }
        let line = |slots| limit::Line { before: self.before, slots, after: self.after };
        let Some(belt) = self.conveyor else {
            return limit::steady_rate(&pizzas.collect(), line(self.ovens * self.slots_per_oven));
        };
        // Model the conveyor's entry as a single oven slot. Each pizza occupies that slot for `spacing_ms` plus one transfer time.
        // `limit::steady_rate` assumes that a slot is occupied for the baking time plus two transfer times, so set the baking time to
        // `spacing_ms` minus one transfer time.
        let at_entry = |r: &Recipe| Recipe { bake_ms: belt.spacing_ms.saturating_sub(r.transfer_ms), ..r.clone() };
        let mut mix = limit::Mix::default();
        pizzas.for_each(|recipe| mix.extend([&at_entry(recipe)]));
        limit::steady_rate(&mix, line(self.ovens))
    }

    /// Returns (ID prefix, kind, device count, lanes per device) for each kind of device. Devices of each kind are numbered from 1.
    pub fn devices(&self) -> [(&'static str, DeviceKind, u32, u32); 4] {
        [
            ("b", DeviceKind::BeforeOven, self.before, 1),
            ("oven", DeviceKind::Oven, self.ovens, self.slots_per_oven),
            ("a", DeviceKind::AfterOven, self.after, 1),
            ("camera", DeviceKind::Camera, self.cameras, 1),
        ]
    }
}

impl std::fmt::Display for LinePlan {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if let Some(floor) = self.floor {
            return f.write_str(&floor.name);
        }
        write!(f, "{}/{}", self.before, self.ovens)?;
        if let Some(belt) = self.conveyor {
            write!(f, "c{}:{}:{}", belt.travel_ms / 1_000, belt.spacing_ms / 1_000, belt.exit_ms / 1_000)?;
        } else if self.slots_per_oven != 1 {
            write!(f, "x{}", self.slots_per_oven)?;
        }
        write!(f, "/{}", self.after)?;
        if self.cameras > 0 {
            write!(f, "/{}", self.cameras)?;
        }
        Ok(())
    }
}

/// Reason why a plan can't be simulated.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct BadPlan(pub String);

impl std::str::FromStr for LinePlan {
    type Err = BadPlan;

    /// Parses `2/4/2`, `2/4x2/2` (ovens with two slots), `2/1c150:45:30/2` (a conveyor) or `2/4/2/3` (three cameras).
    fn from_str(text: &str) -> Result<Self, BadPlan> {
        let bad = || {
            let use_this = "use before/ovens/after, as in 2/4/2. Add x2 for ovens with two slots (2/4x2/2), and /3 for three cameras (2/4/2/3)";
            BadPlan(format!("{text:?} is not a line layout: {use_this}"))
        };
        let parts: Vec<&str> = text.split('/').collect();
        let [before, ovens, after, rest @ ..] = parts.as_slice() else { return Err(bad()) };
        let (ovens, slots, conveyor) = match (ovens.split_once('c'), ovens.split_once('x')) {
            (Some((ovens, times)), _) => (ovens, "1", Some(parse_conveyor(times)?)),
            (None, Some((ovens, slots))) => (ovens, slots, None),
            (None, None) => (*ovens, "1", None),
        };
        let number = |text: &str| match text.trim().parse::<u32>() {
            Ok(count @ ..=200) => Ok(count),
            Ok(count) => Err(BadPlan(format!("{count} is too many: the limit for each number of a line is 200"))),
            Err(_) => Err(bad()),
        };
        let cameras = match rest {
            [] => 0,
            [cameras] => number(cameras)?,
            _ => return Err(bad()),
        };
        let line = Self {
            before: number(before)?,
            ovens: number(ovens)?,
            // A belt needs two more slots, for the pizzas at its entry and exit.
            slots_per_oven: conveyor.map_or(number(slots)?, |belt| (belt.count_places() + 2).min(16)),
            conveyor,
            after: number(after)?,
            cameras,
            floor: None,
        };
        if line.before == 0 || line.ovens == 0 || line.after == 0 || !(1..=16).contains(&line.slots_per_oven) {
            return Err(BadPlan(format!(
                "line {text} can't make pizzas: it needs a robot before the ovens, an oven with 1 to 16 slots, and a robot after the ovens"
            )));
        }
        Ok(line)
    }
}

/// Parses `TRAVEL:SPACING:EXIT`, in seconds.
fn parse_conveyor(text: &str) -> Result<Conveyor, BadPlan> {
    let times: Vec<_> = text.split(':').map(|part| Some(Millis::from(part.parse::<u32>().ok()?) * 1_000)).collect();
    let [Some(travel_ms), Some(spacing_ms), Some(exit_ms)] = times[..] else {
        return Err(BadPlan(format!(
            "{text:?} is not a conveyor: use travel:spacing:exit in seconds, as in 150:45:30"
        )));
    };
    let belt = Conveyor { travel_ms, spacing_ms, exit_ms };
    belt.check().map(|()| belt).map_err(|why| BadPlan(format!("the line {why}")))
}

/// An order, with its time of arrival.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Arrival {
    /// Time of arrival, in milliseconds from the start.
    pub at: Millis,
    /// Recipe of each pizza.
    pub items: Vec<RecipeId>,
    /// Promised lead time, in milliseconds from the order's arrival. None means the site's default.
    pub promise_ms: Option<Millis>,
    /// Priority. Orders with a higher number go first.
    pub priority: i8,
    /// True if the order should be ready at its promised time, and not before.
    pub is_for_later: bool,
}

/// Device failure rates, repair time and inspection failure rate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Failures {
    /// Mean time between failures of one robot; 0 if robots never fail.
    pub robots_mtbf_ms: Millis,
    /// Mean time between failures of one oven; 0 if ovens never fail.
    pub ovens_mtbf_ms: Millis,
    /// Mean time to repair a device.
    pub mttr_ms: Millis,
    /// FAIL verdicts per thousand inspections.
    pub bad_permille: u64,
}

/// Input for one run.
#[derive(Clone, Debug)]
pub struct Plan {
    pub line: LinePlan,
    pub menu: Vec<Recipe>,
    /// Orders, sorted by arrival.
    pub arrivals: Vec<Arrival>,
    pub failures: Failures,
    /// The site's settings.
    pub settings: Settings,
    /// Maximum deviation of an action's duration from the planned duration, in thousandths.
    pub noise_permille: u64,
    /// If true, every bake is ended by a timer. Noise then affects only robots and cameras.
    pub has_timed_bakes: bool,
    /// If true, the run omits log entries that tell the kitchen nothing new: reports that only confirm an acknowledgement, and deadlines
    /// that no longer apply. That is faster. The scheduler draws its random numbers from the log index, so results differ as between seeds.
    pub omits_idle_entries: bool,
    /// Rules version of the kitchen. An older version can be used as a baseline.
    pub rules: Rules,
    /// One-way latency between the controller and a device.
    pub link_ms: Millis,
    /// How long a person takes to resolve an incident.
    pub person_ms: Millis,
    /// Seed for all random numbers.
    pub seed: u64,
}

impl Plan {
    /// Creates a plan without orders, noise or failures. If the ovens are conveyors, each recipe's baking time is set to the belt's travel
    /// time. Tell the user about that change, because a real kitchen refuses a recipe that differs by more than 5%.
    pub fn new(line: LinePlan, mut menu: Vec<Recipe>) -> Self {
        if let Some(belt) = line.conveyor {
            menu.iter_mut().for_each(|recipe| recipe.bake_ms = belt.travel_ms);
        }
        Self {
            line,
            menu,
            arrivals: Vec::new(),
            failures: Failures::default(),
            settings: Settings::default(),
            noise_permille: 0,
            has_timed_bakes: false,
            omits_idle_entries: false,
            rules: Rules::NEWEST,
            link_ms: 0,
            person_ms: 60_000,
            seed: 1,
        }
    }

    /// Returns the number of pizzas in all orders.
    pub fn count_pizzas(&self) -> u64 {
        self.arrivals.iter().map(|arrival| arrival.items.len() as u64).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_plan_round_trips_and_rejects_invalid_text() {
        for text in ["2/4/2", "2/4x2/2", "6/10/3/3"] {
            assert_eq!(text.parse::<LinePlan>().unwrap().to_string(), text);
        }
        for text in ["", "2/4", "0/4/2", "2/4x0/2", "2/4/2/1/1", "a/b/c", "2/900/2"] {
            assert!(text.parse::<LinePlan>().is_err(), "{text}");
        }
    }
}
