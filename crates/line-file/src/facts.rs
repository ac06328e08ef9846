//! Capabilities of each kind of simulated device, with typical durations.

use brigade_protocol::{Action, ActionFacts, CancelClass, Conveyor, DeviceKind, Facts, Lane, Millis};

use crate::{DeviceLine, Line};

/// Returns the facts for a kind of device. `speed_pct` is the simulation speed: 100 is real time, and 200 halves the typical durations.
pub fn facts_of(kind: DeviceKind, lanes: Vec<Lane>, speed_pct: u32, hb_ms: Millis) -> Facts {
    use CancelClass::{Always, Never, UntilStart};
    let action = |name: Action, cancel, real_ms: Millis| {
        let typ_ms = (real_ms * 100 / u64::from(speed_pct.max(1))).max(1);
        ActionFacts {
            name: name.into(),
            idem: name == Action::Inspect,
            cancel,
            typ_ms,
            max_ms: (typ_ms * 3).max(2_000),
        }
    };
    let actions = match kind {
        DeviceKind::BeforeOven => vec![
            action(Action::Prep, Always, 60_000),
            action(Action::Load, UntilStart, 8_000),
            action(Action::Discard, UntilStart, 5_000),
        ],
        DeviceKind::Human | DeviceKind::Both => vec![
            action(Action::Prep, Always, 60_000),
            action(Action::Load, UntilStart, 8_000),
            action(Action::Unload, UntilStart, 8_000),
            action(Action::Finish, UntilStart, 45_000),
            action(Action::Shelve, UntilStart, 5_000),
            action(Action::Discard, UntilStart, 5_000),
        ],
        DeviceKind::AfterOven => vec![
            action(Action::Unload, UntilStart, 8_000),
            action(Action::Finish, UntilStart, 45_000),
            action(Action::Shelve, UntilStart, 5_000),
            action(Action::Discard, UntilStart, 5_000),
        ],
        DeviceKind::Oven => vec![action(Action::Bake, Never, 210_000)],
        DeviceKind::Camera => vec![action(Action::Inspect, Always, 1_000)],
    };
    Facts { model: Some("simulated".to_owned()), lanes, actions, hb_ms, ..Facts::new(kind, env!("CARGO_PKG_VERSION")) }
}

impl Line {
    /// Returns the facts that a device of this line announces.
    pub fn describe_device(&self, device: &DeviceLine) -> Facts {
        let mut facts = facts_of(device.kind, device.lanes.clone(), self.speed_pct, self.hb_ms);
        facts.actions.retain(|action| action.name.known().is_some_and(|action| device.can(action)));
        let orphan_ms = self.orphan_ms.unwrap_or(facts.orphan_ms);
        let scale = |ms: Millis| (ms * 100 / u64::from(self.speed_pct.max(1))).max(1);
        let conveyor = device.conveyor.map(|belt| Conveyor {
            travel_ms: scale(belt.travel_ms),
            spacing_ms: scale(belt.spacing_ms),
            exit_ms: scale(belt.exit_ms),
        });
        let mut layout = device.describe_layout();
        for ms in [&mut layout.changeover_ms, &mut layout.interval_ms].into_iter().filter(|ms| **ms > 0) {
            *ms = scale(*ms);
        }
        layout.overlap_ms = layout.overlap_ms * 100 / u64::from(self.speed_pct.max(1));
        Facts { zone: device.zone.clone(), conveyor, layout, stages: device.stages.clone(), orphan_ms, ..facts }
    }
}

/// Gives a simulated robot the action `home`, which takes as long as its quickest transfer. Other devices stay as they are.
pub fn declare_home(facts: Facts) -> Facts {
    let transfers =
        [Action::Load, Action::Unload, Action::Shelve].into_iter().filter_map(|action| facts.action(action));
    match transfers.map(|it| (it.typ_ms, it.max_ms)).min().filter(|_| facts.kind.is_robot()) {
        Some((typ_ms, max_ms)) => facts.with_home(typ_ms, max_ms),
        None => facts,
    }
}
