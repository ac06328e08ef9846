//! The question that the page sends, and its limits.

use serde::{Deserialize, Serialize};

use crate::simulate::LinePlan;
use crate::simulate::compare::{Prices, Stage};

use super::super::args::{DEMAND_PERCENT, without_duplicates};

/// Maximum number of devices at one stage. The work per pizza grows with the size of the line.
pub const DEVICES_MAX: u32 = 24;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WhatIf {
    /// Date, such as 2026-07-24. None selects the orders that the command line has chosen.
    pub day: Option<String>,
    pub demand_percent: u32,
    /// The existing line.
    today: Counts,
    /// The line to try.
    planned: Counts,
    #[serde(default)]
    pub prices: Prices,
}

/// Number of devices at each stage.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Counts {
    prep: u32,
    oven: u32,
    finish: u32,
}

impl Counts {
    pub fn of(line: LinePlan) -> Self {
        Self { prep: line.before, oven: line.ovens, finish: line.after }
    }

    pub fn is_valid(&self) -> bool {
        [self.prep, self.oven, self.finish].iter().all(|count| (1..=DEVICES_MAX).contains(count))
    }
}

impl WhatIf {
    pub fn check(&self) -> Result<(), String> {
        if !self.today.is_valid() || !self.planned.is_valid() {
            return Err(format!("use 1 to {DEVICES_MAX} devices at each stage"));
        }
        if !DEMAND_PERCENT.contains(&i64::from(self.demand_percent)) {
            return Err(format!("use a demand of {} to {}%", DEMAND_PERCENT.start(), DEMAND_PERCENT.end()));
        }
        self.prices.check().map(drop)
    }

    /// Returns the existing line, one more device at each stage, and the planned line. `template` gives the oven type and the cameras.
    pub fn list_lines(&self, template: LinePlan) -> Vec<LinePlan> {
        let build =
            |counts: Counts| LinePlan { before: counts.prep, ovens: counts.oven, after: counts.finish, ..template };
        let today = build(self.today);
        let grown = Stage::ALL.map(|stage| stage.grow(today));
        without_duplicates([today].iter().chain(&grown).chain(&[build(self.planned)]))
    }
}
