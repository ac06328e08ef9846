//! The optional facts that place a device in its line. They are shared by the kitchen, the device protocol and line files.

use serde::{Deserialize, Serialize};

use crate::ids::ProgramId;
use crate::{Action, Conveyor, DeviceId, DeviceKind, Lane, Millis};

/// These limits keep a `facts` message within its maximum size.
const PROGRAMS_MAX: usize = 32;
const REACH_MAX: usize = 64;
/// Four hours, which is also the longest duration in a recipe.
const TIME_MS_MAX: Millis = 4 * 3_600_000;

/// A device's part in the layout of its line. By default, an oven bakes everything, and a robot reaches everything.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Layout {
    /// Programs that an oven can run, one at a time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub programs: Option<Vec<ProgramId>>,
    /// Time that an oven needs to change its program, in milliseconds.
    #[serde(default, skip_serializing_if = "is_default")]
    pub changeover_ms: u64,
    /// Ovens, shelves and stations that a robot or a person reaches.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reach: Option<Vec<DeviceId>>,
    /// Minimum time between two pizzas on a topping line, in milliseconds. Pizzas leave the line in the order in which they started.
    #[serde(default, skip_serializing_if = "is_default")]
    pub interval_ms: u64,
    /// Number of rows on a conveyor oven. A lane's row is the remainder of its number divided by `rows`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rows: Option<u8>,
    /// Shortest time from the start of a load until its pizza touches the belt, in milliseconds. This time overlaps the belt's spacing.
    #[serde(default, skip_serializing_if = "is_default")]
    pub overlap_ms: u64,
}

/// The reason why a device can't have its layout. The text follows the device's ID. The kitchen stores the names of the variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum LayoutFlaw {
    #[error("has invalid programs: only an oven has them, and lists 1 to {PROGRAMS_MAX}")]
    Programs,
    #[error("has an invalid changeover_ms: it needs several programs, and is at most {TIME_MS_MAX}")]
    Changeover,
    #[error("has an invalid reach: only a device that loads or unloads has one, and lists 1 to {REACH_MAX} places")]
    Reach,
    #[error(
        "has an invalid interval_ms: only a topping line has one, which prepares but does not load; use at most {TIME_MS_MAX}"
    )]
    Interval,
    #[error("has invalid rows: only a conveyor oven has them, and each row needs a lane")]
    Rows,
    #[error("has an invalid overlap_ms: only a conveyor oven has one, which is at most half of spacing_ms")]
    Overlap,
    #[error("is one arm, so it has one lane: make each arm a separate device")]
    ArmLanes,
    #[error("prepares and unloads, so it must also load")]
    MissingLoad,
}

impl Layout {
    /// Returns true if the device declares none of these facts.
    #[inline]
    pub fn is_plain(&self) -> bool {
        is_default(self)
    }

    pub fn reaches(&self, place: &DeviceId) -> bool {
        self.reach.as_ref().is_none_or(|places| places.contains(place))
    }

    #[inline]
    pub fn has_program(&self, name: &str) -> bool {
        self.programs.as_ref().is_none_or(|programs| programs.iter().any(|program| program.as_str() == name))
    }

    pub fn has_several_programs(&self) -> bool {
        self.programs.as_ref().is_some_and(|programs| programs.len() > 1)
    }

    pub fn count_rows(&self) -> u8 {
        self.rows.unwrap_or(1).max(1)
    }

    pub fn find_row(&self, lane: Lane) -> u8 {
        lane % self.count_rows()
    }

    /// Checks the layout against the device's other facts. `can` tells whether the device has an action.
    pub fn validate(
        &self,
        kind: DeviceKind,
        lanes: &[Lane],
        belt: Option<Conveyor>,
        can: impl Fn(Action) -> bool,
    ) -> Result<(), LayoutFlaw> {
        let is_station = can(Action::Prep) && !can(Action::Load);
        let moves = can(Action::Load) || can(Action::Unload);
        let fits_list =
            |count: Option<usize>, applies, max| count.is_none_or(|count| applies && (1..=max).contains(&count));
        let fits_time = |ms, applies| ms == 0 || (applies && ms <= TIME_MS_MAX);
        let has_lane = |row| lanes.iter().any(|lane| self.find_row(*lane) == row);
        let checks = [
            (
                fits_list(self.programs.as_ref().map(Vec::len), kind == DeviceKind::Oven, PROGRAMS_MAX),
                LayoutFlaw::Programs,
            ),
            (fits_time(self.changeover_ms, self.has_several_programs()), LayoutFlaw::Changeover),
            (fits_list(self.reach.as_ref().map(Vec::len), moves, REACH_MAX), LayoutFlaw::Reach),
            (fits_time(self.interval_ms, is_station), LayoutFlaw::Interval),
            (self.rows.is_none_or(|rows| belt.is_some() && rows > 0 && (0..rows).all(has_lane)), LayoutFlaw::Rows),
            (self.overlap_ms <= belt.map_or(0, |belt| belt.spacing_ms / 2), LayoutFlaw::Overlap),
            (kind != DeviceKind::Both || lanes.len() == 1, LayoutFlaw::ArmLanes),
            (kind != DeviceKind::Both || !(is_station && moves), LayoutFlaw::MissingLoad),
        ];
        checks.into_iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, flaw)| Err(flaw))
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
