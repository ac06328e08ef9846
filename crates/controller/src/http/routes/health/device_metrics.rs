//! The metrics that name a device. They use the same counts as the report.

use brigade_kitchen::{Device, Kitchen, Standing};

use super::metrics::{Page, labels};

impl Page {
    pub(crate) fn add_devices(&mut self, kitchen: &Kitchen) {
        let devices =
            || kitchen.devices().filter(|device| !matches!(device.standing, Standing::Pending | Standing::Retired));
        let mut add = |name, kind, help, value: &dyn Fn(&Device) -> Option<u64>| {
            let name_device =
                |device: &Device| labels(&[("device", device.id.as_str()), ("kind", device.facts.kind.as_str())]);
            self.add(name, kind, help, devices().filter_map(|device| Some((name_device(device), value(device)?))));
        };
        let is_available = |device: &Device| Some(kitchen.is_available(device).into());
        add("brigade_device_available", "gauge", "1 if the device can work without a person.", &is_available);
        add("brigade_device_steps_total", "counter", "Steps that succeeded.", &|device| Some(device.successes_total));
        add("brigade_device_failures_total", "counter", "Failures of the device.", &|device| {
            Some(device.failures_total)
        });
        let count_waste = |device: &Device| Some(kitchen.count_waste_of(&device.id));
        add("brigade_device_wasted_pizzas_total", "counter", "Pizzas whose loss the device caused.", &count_waste);
        let paces = devices().flat_map(|device| {
            device.facts.actions.iter().filter_map(|fact| {
                let pace = kitchen.find_own_pace(&device.id, fact.action)?;
                Some((
                    labels(&[("device", device.id.as_str()), ("action", fact.action.as_str())]),
                    f64::from(pace.mean) / 1_000.0,
                ))
            })
        });
        self.add(
            "brigade_device_pace_ratio",
            "gauge",
            "Duration of the latest steps, divided by the time in their recipes.",
            paces,
        );
    }
}
