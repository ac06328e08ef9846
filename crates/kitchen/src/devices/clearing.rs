//! Clears lanes that contain unexpected objects, and detects missing pizzas. Also runs self-tests on devices before they return to service.

use crate::device::{LaneState, Recovery, Standing};
use crate::ids::{DeviceId, InstructionId, Lane};
use crate::outbox::{Op, Params};
use crate::pizza::{Custody, DiscardReason, Pizza, PizzaState, Place};
use crate::report::{AttemptId, Content, Job};
use crate::{Action, Condition, Device, DeviceKind, Kitchen, Life, Mode};

impl Kitchen {
    /// Remakes a pizza if its device no longer reports holding it.
    pub(crate) fn remake_missing_pizzas(&mut self) {
        use PizzaState as S;
        for id in self.ids_in(&[S::Prepped, S::Loading, S::Baked, S::Unloaded]) {
            let Some(place) = self.pizzas.get(&id).and_then(Pizza::place) else { continue };
            let Some(device) = self.devices.get(&place.device) else { continue };
            let speaks = device.life == Life::Live && device.fence == self.epoch();
            let missing = |l: &LaneState| l.busy.is_empty() && l.content != Some(Content::Pizza(id));
            if speaks && device.lanes.get(&place.lane).is_some_and(missing) {
                self.discard(id, DiscardReason::Lost, true);
            }
        }
    }

    /// Clears lanes that have unexpected contents. Pizzas that the kitchen no longer tracks are thrown away, and an incident is raised for
    /// each unknown object. A report from an earlier tenure is ignored, because a robot may have picked up the object since the report was
    /// sent.
    pub(crate) fn clear_lanes(&mut self) {
        let mut finds: Vec<(Place, Content, bool)> = Vec::new();
        let is_ours = |d: &&Device| matches!(d.standing, Standing::Adopted | Standing::Draining);
        let epoch = self.epoch();
        for device in self.devices.values().filter(is_ours).filter(|d| d.fence == epoch) {
            for (lane, state) in &device.lanes {
                let Some(content) = state.content else { continue };
                // A pizza on a belt is out of reach until its bake has ended.
                let is_travelling = device.facts.conveyor.is_some() && !state.busy.is_empty();
                if self.is_unused(state, content)
                    && !is_travelling
                    && state.blocked.is_none()
                    && self.is_foreign(content, &device.id, *lane)
                {
                    let may = self.may_begin(device)
                        || (device.may_continue(self.epoch()) && !self.holds.covers_zone(&device.facts.zone));
                    finds.push((Place { device: device.id.clone(), lane: *lane }, content, may));
                }
            }
        }
        for (place, content, may_begin) in finds {
            self.clear_lane(place, content, may_begin);
        }
    }

    /// Returns true if no attempt is using the lane. Since rules version 3, the bake of a discarded pizza is ignored here, so that a robot
    /// can take that pizza out before the bake has finished.
    fn is_unused(&self, lane: &LaneState, content: Content) -> bool {
        let is_its_bake = |a: &AttemptId| a.task.job == Job::Bake && content == Content::Pizza(a.task.pizza);
        lane.busy.is_empty() || (self.has_safe_food_rules() && lane.busy.iter().all(is_its_bake))
    }

    fn is_foreign(&self, content: Content, device: &DeviceId, lane: Lane) -> bool {
        let Content::Pizza(id) = content else { return true };
        let Some(pizza) = self.pizzas.get(&id) else { return true };
        let here = |p: &Place| p.device == *device && p.lane == lane;
        let expected = match &pizza.custody {
            Custody::On(place) => here(place),
            Custody::Between(from, to) => here(from) || here(to),
            Custody::Unknown => true,
            Custody::None | Custody::Counter => false,
        };
        !expected && !pizza.oven.as_ref().is_some_and(here)
    }

    fn clear_lane(&mut self, place: Place, content: Content, may_begin: bool) {
        let gone = match content {
            Content::Pizza(id) if !self.pizzas.contains(&id) => id,
            Content::Pizza(_) | Content::Unknown => return self.ask_to_clear(place),
        };
        // If two devices report the same pizza, one report is stale. Don't start a second discard attempt until the first one has ended.
        if self.attempts.ids_of(gone).iter().any(|attempt| attempt.task.job == Job::Discard) {
            return;
        }
        if self.devices.get(&place.device).is_some_and(|d| d.facts.can(Action::Bake)) {
            self.request_removal(gone, &place);
        }
        let Some(device) = self.devices.get(&place.device) else { return };
        if device.recovery == Recovery::Clearing && device.facts.kind != DeviceKind::Oven {
            return self.ask_to_clear(place);
        }
        let ms = self.recipes.values().next().map_or(8_000, |r| r.transfer_ms);
        if device.facts.can(Action::Discard) {
            if may_begin {
                let start = self.start(Job::Discard, vec![place], Params { ms, ..Params::default() });
                self.open_attempt(gone, start);
            }
            return;
        }
        let gripper = |d: &Device| {
            let able = self.may_begin(d) && d.facts.can(Action::Unload) && d.facts.can(Action::Discard);
            let lane = able.then(|| d.free_lane()).flatten()?;
            Some(Place { device: d.id.clone(), lane })
        };
        let gripper = self
            .devices
            .values()
            .find_map(gripper)
            .filter(|_| self.is_reachable(&place, ms) && !self.is_off_limits(&place));
        if let Some(gripper) = gripper {
            let params = Params { ms, oven: Some(place.clone()), ..Params::default() };
            let start = self.start(Job::Discard, vec![gripper, place], params);
            self.open_attempt(gone, start);
        }
    }

    /// Starts a self-test on each device that is returning to service, once all its lanes are clear.
    pub(crate) fn test_returned_devices(&mut self) {
        let epoch = self.epoch();
        let cleared = |d: &&Device| {
            d.recovery == Recovery::Clearing
                && d.quarantine.is_none()
                && d.life == Life::Live
                && d.fence == epoch
                && d.mode == Mode::Automatic
                && matches!(d.condition, Condition::Idle | Condition::Execute)
                && !d.held
                && !d.estop
                && d.standing == Standing::Adopted
                && !self.holds.covers_zone(&d.facts.zone)
                && d.lanes.values().all(LaneState::is_free)
        };
        let ids: Vec<DeviceId> = self.devices.values().filter(cleared).map(|d| d.id.clone()).collect();
        for id in ids {
            let instruction = self.instruct(&id, Op::SelfTest, self.settings().start_within_ms);
            let device = self.devices.get_mut(&id).expect("it was looked up above");
            device.recovery = Recovery::SelfTest(instruction);
        }
    }

    /// Returns a device to service after a successful self-test. At first, the device is given only a single trial task.
    pub(crate) fn self_test_passed(&mut self, id: &DeviceId, instruction: InstructionId) {
        let Some(device) = self.devices.get_mut(id) else { return };
        if device.recovery == Recovery::SelfTest(instruction) {
            device.recovery = Recovery::Trial;
            self.device_changed(id, "it passed its self-test, and gets a trial task");
        }
    }
}
