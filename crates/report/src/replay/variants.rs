//! The line of a day, and the same line with one device added or removed.

use std::ops::Range;

use brigade_kitchen::{DeviceId, DeviceKind, Millis, Settings};
use brigade_simulate::Floor;
use brigade_simulate::measured::MeasuredDevice;

/// The devices that worked on the day.
pub(super) struct Line {
    /// Devices that do the same work. In each group, the one with the most steps comes first.
    pub groups: Vec<Vec<MeasuredDevice>>,
    /// The times in which no device was available, as during a hold. One more device would not have worked then either.
    pub standstills: Vec<Range<Millis>>,
}

pub(super) struct Variant {
    pub kind: DeviceKind,
    /// The device that was copied or removed.
    pub device: DeviceId,
    pub change: i8,
    pub devices: Vec<MeasuredDevice>,
}

impl Line {
    pub(crate) fn list_devices(&self) -> Vec<MeasuredDevice> {
        self.groups.concat()
    }

    pub(crate) fn can_cook(&self, settings: &Settings) -> bool {
        can_cook(&self.list_devices(), settings)
    }

    /// Copies the busiest device of each group, and removes the least busy one. A group never loses its last device, nor a stage its last camera.
    pub(crate) fn list_variants(&self, settings: &Settings) -> impl Iterator<Item = Variant> {
        let of_group = |group: &Vec<MeasuredDevice>| {
            let has_twin = |it: &&MeasuredDevice| {
                group.iter().any(|other| other.id != it.id && other.facts.stages == it.facts.stages)
            };
            [
                group.first().map(|model| self.add_copy(model)),
                group.iter().rfind(has_twin).map(|spare| self.remove(spare)),
            ]
        };
        self.groups.iter().flat_map(of_group).flatten().filter(|variant| can_cook(&variant.devices, settings))
    }

    fn add_copy(&self, model: &MeasuredDevice) -> Variant {
        let mut devices = self.list_devices();
        let names = (1..).filter_map(|n| format!("added{n}").parse::<DeviceId>().ok());
        let mut copy = model.clone();
        copy.id = names.into_iter().find(|id| devices.iter().all(|it| it.id != *id)).expect("the names never run out");
        copy.downtimes.clone_from(&self.standstills);
        for reach in devices.iter_mut().filter_map(|device| device.facts.layout.reach.as_mut()) {
            reach.extend(reach.contains(&model.id).then(|| copy.id.clone()));
        }
        devices.push(copy);
        Variant { kind: model.facts.kind, device: model.id.clone(), change: 1, devices }
    }

    fn remove(&self, spare: &MeasuredDevice) -> Variant {
        let devices = self.list_devices().into_iter().filter(|device| device.id != spare.id).collect();
        Variant { kind: spare.facts.kind, device: spare.id.clone(), change: -1, devices }
    }
}

impl Variant {
    /// Gives an added oven the door of the oven that it copies.
    pub(crate) fn adapt_settings(&self, settings: &Settings) -> Settings {
        let mut settings = settings.clone();
        for ovens in [&mut settings.one_door_ovens, &mut settings.multi_door_ovens] {
            let copy = self.devices.last().filter(|_| self.change > 0 && ovens.contains(&self.device));
            ovens.extend(copy.map(|oven| oven.id.clone()));
        }
        settings
    }
}

/// A real robot may reach a place that is not part of the replay, which a line file would not allow.
fn can_cook(devices: &[MeasuredDevice], settings: &Settings) -> bool {
    let exists = |place: &DeviceId| settings.shelves.contains_key(place) || devices.iter().any(|it| it.id == *place);
    let describe = |device: &MeasuredDevice| {
        let mut facts = device.facts.clone();
        facts.layout.reach.iter_mut().for_each(|reach| reach.retain(exists));
        (device.id.clone(), facts)
    };
    Floor::new(String::new(), devices.iter().map(describe), settings.shelves.clone()).check().is_ok()
}
