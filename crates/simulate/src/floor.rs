//! A line that is described device by device, as in a line file.

use std::collections::BTreeMap;

use brigade_kitchen::devices::paths::Paths;
use brigade_kitchen::schedule::limit::Workload;
use brigade_kitchen::{Action, Device, DeviceId, Facts, Lane, Recipe, Standing};

use crate::{BadPlan, LinePlan};

/// The devices and shelves of a line.
#[derive(Debug, PartialEq, Eq)]
pub struct Floor {
    pub name: String,
    pub devices: Vec<Device>,
    pub shelves: BTreeMap<DeviceId, Lane>,
    pub multi_door_ovens: Vec<DeviceId>,
}

impl Floor {
    pub fn new(
        name: String,
        devices: impl IntoIterator<Item = (DeviceId, Facts)>,
        shelves: BTreeMap<DeviceId, Lane>,
    ) -> Self {
        Self {
            name,
            devices: devices.into_iter().map(|(id, facts)| Device::new(id, facts, Standing::Adopted)).collect(),
            shelves,
            multi_door_ovens: Vec::new(),
        }
    }

    /// Adds the line's shelves and doors to a kitchen's settings.
    pub fn furnish(&self, settings: &mut brigade_kitchen::Settings) {
        settings.shelves.extend(self.shelves.clone());
        settings.multi_door_ovens.extend(self.multi_door_ovens.clone());
    }

    pub fn list_able(&self, action: Action) -> impl Iterator<Item = &Device> {
        self.devices.iter().filter(move |device| device.facts.can(action))
    }

    fn paths(&self) -> Paths<'_> {
        Paths { devices: self.devices.iter().collect(), shelves: &self.shelves }
    }

    pub fn measure_workload<'r>(&self, pizzas: impl IntoIterator<Item = &'r Recipe>) -> Workload {
        Workload::measure(&self.paths(), pizzas)
    }

    /// Refuses a line that can't make a pizza, or has a device that can never help.
    pub fn check(&self) -> Result<(), BadPlan> {
        let refuse = |why: String| BadPlan(format!("line {} {why}", self.name));
        let settings = brigade_kitchen::Settings { shelves: self.shelves.clone(), ..Default::default() };
        settings.check().map_err(|why| refuse(format!("is invalid: {why}")))?;
        if let Some(id) =
            self.multi_door_ovens.iter().find(|id| self.list_able(Action::Bake).all(|oven| oven.id != **id))
        {
            return Err(refuse(format!("lists {id} in multi_door_ovens, but has no such oven")));
        }
        for device in &self.devices {
            self.check_device(device).map_err(|why| refuse(format!("is invalid: {} {why}", device.id)))?;
        }
        let paths = self.paths();
        if let Some(gap) = paths.find_gap(|_| true) {
            return Err(refuse(format!("can't make pizzas: {gap}")));
        }
        let crew = paths.gather_crew(paths.list_ovens());
        match self.devices.iter().find(|device| !device.facts.can(Action::Inspect) && !crew.includes(&device.id)) {
            Some(idle) => Err(refuse(format!(
                "has no complete path through {}: check each reach, or remove that device",
                idle.id
            ))),
            None => Ok(()),
        }
    }

    fn check_device(&self, device: &Device) -> Result<(), String> {
        if self.shelves.contains_key(&device.id) {
            return Err("is both a device and a shelf".to_owned());
        }
        let exists =
            |place: &DeviceId| self.shelves.contains_key(place) || self.devices.iter().any(|other| other.id == *place);
        match device.facts.layout.reach.iter().flatten().find(|place| !exists(place)) {
            Some(place) => Err(format!("reaches {place}, which is neither a device nor a shelf")),
            None => device.facts.check(),
        }
    }

    /// Gives the recipes of a sample menu the ovens' programs in turn. Does nothing if no oven lists any.
    pub fn assign_programs(&self, menu: &mut [Recipe]) {
        let mut programs: Vec<_> = self.devices.iter().flat_map(|oven| &oven.facts.layout.programs).flatten().collect();
        programs.sort_unstable();
        programs.dedup();
        for (recipe, program) in menu.iter_mut().zip(programs.into_iter().cycle()) {
            recipe.oven_program = program.to_string();
        }
    }

    /// Returns the plan of this line. A `LinePlan` is `Copy`, so the floor stays in memory until the program ends.
    pub fn into_plan(self) -> Result<LinePlan, BadPlan> {
        self.check()?;
        let count = |action| self.list_able(action).count() as u32;
        let belts: Vec<_> = self.list_able(Action::Bake).map(|oven| oven.facts.conveyor).collect();
        Ok(LinePlan {
            before: count(Action::Prep),
            ovens: count(Action::Bake),
            slots_per_oven: 1,
            conveyor: belts[0].filter(|_| belts.iter().all(|belt| *belt == belts[0])),
            after: count(Action::Finish),
            cameras: count(Action::Inspect),
            floor: Some(Box::leak(Box::new(self))),
        })
    }
}
