//! The what-if request that the web page sends, and the limits on the request's values.

use serde::{Deserialize, Serialize};

use brigade_simulate::LinePlan;
use brigade_simulate::compare::{Prices, Stage};

use super::super::args::{DEMAND_PERCENT, without_duplicates};

/// Maximum number of devices per stage. The more devices the line has, the longer it takes to simulate each pizza.
pub(crate) const DEVICES_MAX: u32 = 24;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct WhatIf {
    /// Date, such as 2026-07-24. If None, the orders selected on the command line are used.
    pub day: Option<String>,
    pub demand_percent: u32,
    /// The existing line.
    today: Counts,
    /// The proposed line, to be compared with the existing one.
    planned: Counts,
    #[serde(default)]
    pub prices: Prices,
}

/// Number of devices at each stage.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Counts {
    prep: u32,
    oven: u32,
    finish: u32,
}

impl Counts {
    pub(crate) fn of(line: LinePlan) -> Self {
        Self { prep: line.before, oven: line.ovens, finish: line.after }
    }

    pub(crate) fn is_valid(&self) -> bool {
        [self.prep, self.oven, self.finish].iter().all(|count| (1..=DEVICES_MAX).contains(count))
    }
}

impl WhatIf {
    pub(crate) fn check(&self) -> Result<(), String> {
        if !self.today.is_valid() || !self.planned.is_valid() {
            return Err(format!("use 1 to {DEVICES_MAX} devices at each stage"));
        }
        if !DEMAND_PERCENT.contains(&i64::from(self.demand_percent)) {
            return Err(format!("demand must be from {}% to {}%", DEMAND_PERCENT.start(), DEMAND_PERCENT.end()));
        }
        self.prices.check().map(drop)
    }

    /// Returns the line layouts to compare: the existing layout, its variants, and the planned layout. Each variant adds one device to a
    /// different stage. The oven type and cameras are taken from `template`.
    pub(crate) fn list_lines(&self, template: LinePlan) -> Vec<LinePlan> {
        let build =
            |counts: Counts| LinePlan { before: counts.prep, ovens: counts.oven, after: counts.finish, ..template };
        let today = build(self.today);
        let grown = Stage::ALL.map(|stage| stage.grow(today));
        without_duplicates([today].iter().chain(&grown).chain(&[build(self.planned)]))
    }
}
