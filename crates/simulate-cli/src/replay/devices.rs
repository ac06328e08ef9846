//! Derives a line layout from a kitchen's list of devices.

use serde::Deserialize;
use serde::de::IgnoredAny;

use brigade_kitchen::Conveyor;
use brigade_simulate::LinePlan;

/// Response to `GET /v1/devices`.
#[derive(Deserialize)]
pub(crate) struct Devices {
    items: Vec<Device>,
}

#[derive(Deserialize)]
struct Device {
    kind: String,
    standing: String,
    lanes: Vec<IgnoredAny>,
    conveyor: Option<Conveyor>,
    layout: Option<IgnoredAny>,
}

impl Devices {
    /// Returns the line layout, without cameras. Returns None if a stage has no devices or the ovens are not all identical, because a
    /// layout can't describe such a line.
    pub(crate) fn to_line(&self) -> Option<LinePlan> {
        let list = |kind: &'static str| {
            self.items.iter().filter(move |d| d.kind == kind && !["PENDING", "RETIRED"].contains(&d.standing.as_str()))
        };
        let count = |kind| u32::try_from(list(kind).count()).ok().filter(|count| *count > 0);
        let is_plain = count("robot.both").is_none() && self.items.iter().all(|device| device.layout.is_none());
        let oven = list("oven").next().filter(|_| is_plain)?;
        let are_alike =
            list("oven").all(|other| (other.lanes.len(), other.conveyor) == (oven.lanes.len(), oven.conveyor));
        Some(LinePlan {
            before: count("robot.before_oven")?,
            ovens: count("oven").filter(|_| are_alike)?,
            slots_per_oven: u32::try_from(oven.lanes.len()).ok().filter(|slots| (1..=16).contains(slots))?,
            conveyor: oven.conveyor,
            after: count("robot.after_oven")?,
            cameras: 0,
            floor: None,
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn to_line_counts_adopted_devices_and_requires_identical_ovens() {
        let line = |standing: &str, slots: usize| {
            let device = |kind, standing, lanes| json!({"kind": kind, "standing": standing, "lanes": vec![0; lanes]});
            let (prep, finish) = (device("robot.before_oven", "ADOPTED", 1), device("robot.after_oven", "DRAINING", 1));
            let items = [prep, finish, device("oven", "ADOPTED", 2), device("oven", standing, slots)];
            serde_json::from_value::<Devices>(json!({ "items": items })).unwrap().to_line().map(|line| line.to_string())
        };
        assert_eq!(line("MAINTENANCE", 2).as_deref(), Some("1/2x2/1"));
        assert_eq!(line("RETIRED", 1).as_deref(), Some("1/1x2/1"));
        assert_eq!(line("ADOPTED", 1), None);
    }
}
