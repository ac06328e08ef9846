//! The three stages of a production line, each of which can be expanded with more devices. This module also compares two lines stage by
//! stage.

use serde::Serialize;

use crate::LinePlan;
use brigade_kitchen::Recipe;
use brigade_kitchen::schedule::limit::Bottleneck;

/// Maximum number of devices per stage. Matches the limit in `LinePlan::from_str`.
const DEVICES_MAX: u32 = 200;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Stage {
    Prep,
    Oven,
    Finish,
}

impl Stage {
    pub const ALL: [Self; 3] = [Self::Prep, Self::Oven, Self::Finish];

    /// Returns the name of one device at this stage.
    pub fn noun(self) -> &'static str {
        match self {
            Self::Prep => "prep robot",
            Self::Oven => "oven",
            Self::Finish => "finishing robot",
        }
    }

    /// Returns the number of devices that `line` has at this stage.
    pub fn count(self, line: LinePlan) -> u32 {
        match self {
            Self::Prep => line.before,
            Self::Oven => line.ovens,
            Self::Finish => line.after,
        }
    }

    /// Returns `line` with one more device at this stage.
    pub fn grow(self, line: LinePlan) -> LinePlan {
        match self {
            Self::Prep => LinePlan { before: line.before + 1, ..line },
            Self::Oven => LinePlan { ovens: line.ovens + 1, ..line },
            Self::Finish => LinePlan { after: line.after + 1, ..line },
        }
    }

    /// Returns how many devices of this stage must be bought to upgrade from `owned` to `line`. If the oven type differs, all ovens must be
    /// replaced.
    pub(crate) fn count_new(self, owned: Option<LinePlan>, line: LinePlan) -> u32 {
        let owned = owned.filter(|owned| self != Self::Oven || have_same_oven_type(*owned, line));
        self.count(line).saturating_sub(owned.map_or(0, |owned| self.count(owned)))
    }
}

fn have_same_oven_type(a: LinePlan, b: LinePlan) -> bool {
    (a.slots_per_oven, a.conveyor) == (b.slots_per_oven, b.conveyor)
}

/// Returns the stages at which `line` has more devices than `owned`. Returns an empty list if the two lines differ in any other way.
pub(crate) fn list_grown_stages(owned: LinePlan, line: LinePlan) -> Vec<Stage> {
    let keeps_all = Stage::ALL.iter().all(|stage| stage.count(line) >= stage.count(owned));
    let only_grows = keeps_all
        && owned.floor.or(line.floor).is_none()
        && have_same_oven_type(owned, line)
        && owned.cameras == line.cameras;
    Stage::ALL.into_iter().filter(|stage| only_grows && stage.count(line) > stage.count(owned)).collect()
}

/// Adds the minimum number of devices that `line` needs to reach a theoretical throughput of `pizzas_per_hour`. Returns None if a stage
/// would need too many devices, or if the line comes from a file.
pub fn grow_to_rate(mut line: LinePlan, menu: &[Recipe], pizzas_per_hour: f64) -> Option<LinePlan> {
    loop {
        let rate = line.steady_rate(menu)?;
        if rate.milli_per_hour as f64 >= pizzas_per_hour * 1_000.0 {
            return Some(line);
        }
        let stage = match rate.bottleneck {
            Bottleneck::Prep => Stage::Prep,
            Bottleneck::Bake | Bottleneck::LongestJob => Stage::Oven,
            Bottleneck::Finish => Stage::Finish,
        };
        line = (stage.count(line) < DEVICES_MAX && line.floor.is_none()).then(|| stage.grow(line))?;
    }
}

/// A line, as written to JSON.
#[derive(Clone, Debug, Serialize)]
pub struct Layout {
    #[serde(skip)]
    pub plan: LinePlan,
    /// The layout as text, such as 2/4/2.
    pub name: String,
    prep: u32,
    oven: u32,
    finish: u32,
}

impl From<LinePlan> for Layout {
    fn from(plan: LinePlan) -> Self {
        Self { plan, name: plan.to_string(), prep: plan.before, oven: plan.ovens, finish: plan.after }
    }
}
