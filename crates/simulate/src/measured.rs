//! Simulates a real kitchen's devices, with the times that were measured there. `brigade-report` uses it to replay a day.

use std::collections::BTreeMap;
use std::ops::Range;

use brigade_kitchen::{Action, Device, DeviceId, Facts, Millis, Standing};

use crate::machine::Machine;
use crate::result::OrderResult;
use crate::run::Simulation;
use crate::world::World;
use crate::{LinePlan, Plan};

/// A device as it behaved in a real kitchen.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MeasuredDevice {
    pub id: DeviceId,
    pub facts: Facts,
    /// Any other action takes the time in its recipe.
    pub timings: BTreeMap<Action, Timing>,
    /// The times, from the start of the run, in which the device takes no new work.
    pub downtimes: Vec<Range<Millis>>,
}

/// How long a device takes for an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Timing {
    /// Thousandths of the recipe's time.
    Pace(u64),
    Fixed(Millis),
}

impl Timing {
    pub(crate) fn apply(self, recipe_ms: Millis) -> Millis {
        match self {
            Self::Pace(permille) => recipe_ms * permille / 1_000,
            Self::Fixed(ms) => ms,
        }
    }
}

impl MeasuredDevice {
    pub fn new(id: DeviceId, facts: Facts) -> Self {
        Self { id, facts, timings: BTreeMap::new(), downtimes: Vec::new() }
    }

    fn to_machine(&self) -> Machine {
        let mut machine = Machine::like(&Device::new(self.id.clone(), self.facts.clone(), Standing::Adopted));
        machine.timings.clone_from(&self.timings);
        machine
    }
}

impl LinePlan {
    /// The line of a plan whose devices are given to `replay`.
    pub const EMPTY: Self =
        Self { before: 0, ovens: 0, slots_per_oven: 1, conveyor: None, after: 0, cameras: 0, floor: None };
}

/// Simulates a plan on these devices instead of the plan's line. Returns the result of each order that was accepted.
pub fn replay(plan: &Plan, devices: &[MeasuredDevice]) -> Vec<OrderResult> {
    let mut simulation = Simulation::new(plan, 0);
    simulation.world = World::with_machines(plan, devices.iter().map(MeasuredDevice::to_machine).collect());
    simulation.open();
    for (number, device) in devices.iter().enumerate() {
        device.downtimes.iter().for_each(|time| simulation.plan_downtime(number, time));
    }
    simulation.finish_orders()
}
