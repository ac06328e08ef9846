//! Sorts the devices that worked in a period into groups that do the same work.

use std::collections::BTreeMap;

use brigade_kitchen::{Action, DeviceId, DeviceKind, Facts};

use super::History;
use crate::Source;

/// Devices of one kind with the same actions. A topping line and a loader have the same kind, but are different groups.
pub(crate) struct Group {
    pub kind: DeviceKind,
    /// The device with the most steps comes first.
    pub devices: Vec<(DeviceId, Facts)>,
}

impl Group {
    pub(crate) fn includes(&self, id: &DeviceId) -> bool {
        self.devices.iter().any(|(own, _)| own == id)
    }
}

/// Returns the groups in the order in which they handle a pizza. The facts are those of today.
pub(crate) fn list_groups(source: &dyn Source, history: &History) -> Vec<Group> {
    let mut steps: BTreeMap<&DeviceId, usize> = BTreeMap::new();
    history.list_steps().for_each(|step| *steps.entry(&step.device).or_default() += 1);
    let mut known: Vec<_> = source.read_kitchen(|kitchen| {
        steps.keys().filter_map(|id| Some(((*id).clone(), kitchen.device(id)?.facts.clone()))).collect()
    });
    known.sort_by_key(|(id, _)| std::cmp::Reverse(steps[id]));
    let mut groups: BTreeMap<_, Group> = BTreeMap::new();
    for (id, facts) in known {
        let actions = [Action::Prep, Action::Load, Action::Unload, Action::Finish].map(|action| !facts.can(action));
        let key = (DeviceKind::ALL.iter().position(|kind| *kind == facts.kind), actions);
        groups.entry(key).or_insert_with(|| Group { kind: facts.kind, devices: Vec::new() }).devices.push((id, facts));
    }
    groups.into_values().collect()
}
