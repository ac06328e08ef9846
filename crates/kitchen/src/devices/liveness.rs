//! Tracks device liveness, and recovers work from devices that are lost, stuck or rebooted.
//!
//! If a device is lost in the middle of a task, the attempt becomes UNKNOWN, not failed. The device may have started the task
//! even if it never reported the start. `work::doubt` explains what counts as proof that an attempt has ended.

use std::collections::BTreeMap;

use crate::attempt::{Attempt, Outcome};
use crate::command::{Life, Reply};
use crate::device::Recovery;
use crate::ids::{DeviceId, InstructionId, Millis, PizzaId};
use crate::incident::Question;
use crate::pizza::{DiscardReason, Input, PizzaState};
use crate::refusal::Refusal;
use crate::report::Job;
use crate::{Device, Kitchen, Standing};

impl Kitchen {
    /// Records the monitor's assessment of a device's heartbeats.
    pub(crate) fn judge_device(
        &mut self,
        id: &DeviceId,
        life: Life,
        named: &BTreeMap<InstructionId, Millis>,
    ) -> Result<Reply, Refusal> {
        let Some(device) = self.devices.get(id) else {
            return Err(Refusal::UnknownDevice { device: id.clone() });
        };
        let before = device.life;
        let changes = match (before, life) {
            (Life::Live | Life::Suspect, Life::Lost | Life::Stuck) => true,
            (Life::Live, Life::Suspect) | (Life::Suspect, Life::Live) => true,
            // A lost or stuck device becomes live again only when it sends a report, which also contains the state of its tasks.
            (Life::Lost | Life::Stuck, _) | (Life::Live, Life::Live) | (Life::Suspect, Life::Suspect) => false,
        };
        if !changes {
            return Ok(Reply::Unchanged);
        }
        match life {
            Life::Live | Life::Suspect => {
                self.devices.get_mut(id).expect("it was looked up above").life = life;
                let why = if life == Life::Live { "its heartbeats have resumed" } else { "it missed heartbeats" };
                self.device_changed(id, why);
            }
            Life::Lost => self.device_lost(id, named),
            Life::Stuck => self.device_stuck(id, Some(named)),
        }
        Ok(Reply::Done)
    }

    fn device_lost(&mut self, id: &DeviceId, named: &BTreeMap<InstructionId, Millis>) {
        let device = self.devices.get_mut(id).expect("the caller looked it up");
        device.life = Life::Lost;
        let was_working = device.lanes.values().any(|l| !l.busy.is_empty());
        self.device_changed(id, "no heartbeats on any broker");
        self.mark_attempts_unknown(id, Some(named));
        self.remake_held_pizzas(id);
        if was_working {
            self.device_failed(id, "lost in the middle of a task", None);
        }
    }

    /// Handles a device that sends heartbeats but makes no progress. Its work is cancelled, and it receives no new work until it has passed
    /// a self-test.
    ///
    /// See `mark_attempts_unknown` for the meaning of the `named` parameter.
    pub(crate) fn device_stuck(&mut self, id: &DeviceId, named: Option<&BTreeMap<InstructionId, Millis>>) {
        let Some(device) = self.devices.get_mut(id) else { return };
        device.life = Life::Stuck;
        self.mark_attempts_unknown(id, named);
        self.remake_held_pizzas(id);
        self.device_failed(id, "stuck", None);
        if self.devices.get(id).is_some_and(|d| d.quarantine.is_none()) {
            self.quarantine(id, "its task is making no progress");
        }
        for attempt in self.attempts.ids_on(id) {
            self.request_cancel(attempt);
            self.mark_hung_load_unknown(attempt.task.pizza);
        }
    }

    /// Handles a robot that got stuck while loading this pizza. Marks the pizza's location as unknown, so that the kitchen does not wait
    /// forever for a device to report the pizza. Does nothing if an oven has an open bake attempt for the pizza.
    pub(crate) fn mark_hung_load_unknown(&mut self, id: PizzaId) {
        let loading = self.pizzas.get(&id).is_some_and(|p| p.state == PizzaState::Loading);
        let hangs = |a: &Attempt| self.devices.get(&a.device).is_some_and(|d| d.quarantine.is_some());
        let in_doubt = self.attempts.latest(id, Job::Load).is_some_and(|a| a.started_at.is_some() && hangs(a));
        if loading && in_doubt && self.attempts.latest(id, Job::Bake).is_none() {
            self.mark_location_unknown(id);
        }
    }

    /// Remakes the pizzas that a robot was making or holding when it was lost, got stuck or rebooted. If the robot was loading a pizza, the
    /// oven's report determines whether the pizza arrived. Pizzas that are already baking are normally not remade: the kitchen times their
    /// bakes with its own clock.
    pub(super) fn remake_held_pizzas(&mut self, id: &DeviceId) {
        let touched: Vec<PizzaId> =
            self.pizzas.active().keys().copied().filter(|p| self.is_lost_with(*p, id)).collect();
        for pizza in touched {
            self.discard(pizza, DiscardReason::Lost, true);
        }
    }

    fn is_lost_with(&self, id: PizzaId, device: &DeviceId) -> bool {
        let Some(pizza) = self.pizzas.get(&id) else { return false };
        if pizza.place().is_none_or(|p| p.device != *device) {
            return false;
        }
        match pizza.state {
            PizzaState::Prepping | PizzaState::Prepped | PizzaState::Unloaded | PizzaState::Finishing => true,
            PizzaState::Loading => self.attempts.latest(id, Job::Load).is_none(),
            // The oven will no longer report the end of the bake, so the kitchen must time the bake itself. If the elapsed baking time is
            // unknown, the pizza must be remade.
            PizzaState::Baking => pizza.unmeasured,
            PizzaState::Queued
            | PizzaState::Baked
            | PizzaState::Unloading
            | PizzaState::Shelved
            | PizzaState::Finished
            | PizzaState::Packed
            | PizzaState::Uncertain => false,
        }
    }

    /// Handles a reboot after which the device reports STARTUP, meaning that its hardware may still be executing tasks from the previous
    /// boot. These tasks stay in doubt until the device is ready. Their pizzas are remade.
    pub(super) fn device_starts_up(&mut self, id: &DeviceId) {
        if let Some(device) = self.devices.get_mut(id) {
            device.starts_up = true;
            device.recovery = Recovery::Clearing;
        }
        self.mark_attempts_unknown(id, None);
        self.remake_held_pizzas(id);
        self.discard_baking_pizzas(id);
        for pizza in self.attempts.ids_on(id).into_iter().map(|attempt| attempt.task.pizza) {
            if self.pizzas.get(&pizza).is_some_and(|p| matches!(p.state, PizzaState::Loading | PizzaState::Unloading)) {
                self.discard(pizza, DiscardReason::Lost, true);
            }
        }
        self.device_changed(id, "it rebooted, and its machine may still move");
    }

    /// Handles a reboot. All tasks from the previous boot have ended, and the device's lanes must be cleared.
    pub(super) fn device_rebooted(&mut self, id: &DeviceId) {
        let attempts = self.attempts.ids_on(id);
        self.outbox.forget(id);
        if !attempts.is_empty() {
            self.device_failed(id, "rebooted in the middle of a task", None);
        }
        for attempt in attempts {
            self.end_attempt(attempt, &Outcome::Vanished("REBOOTED".to_owned()));
        }
        self.remake_held_pizzas(id);
        self.discard_baking_pizzas(id);
        if let Some(device) = self.devices.get_mut(id) {
            device.recovery = Recovery::Clearing;
            device.starts_up = false;
        }
        self.device_changed(id, "it rebooted");
    }

    /// Discards the pizzas in an oven that was off, because its temperature during that time is unknown.
    fn discard_baking_pizzas(&mut self, id: &DeviceId) {
        let inside = |p: &crate::Pizza| {
            matches!(p.state, PizzaState::Baking | PizzaState::Baked)
                && p.oven.as_ref().is_some_and(|o| o.device == *id)
        };
        let spoiled: Vec<PizzaId> = self.active_pizzas().filter(|p| inside(p)).map(|p| p.id).collect();
        for pizza in spoiled {
            self.discard(pizza, DiscardReason::BakeFailed, true);
        }
    }

    /// Discards burnt pizzas after an oven has reported OVERDUE. Used only before rules version 3; later versions use
    /// `discard_reported_overdue`.
    pub(super) fn discard_overdue(&mut self, id: &DeviceId) {
        let overdue = |p: &crate::Pizza| {
            p.state == PizzaState::Baked && p.oven.as_ref().is_some_and(|o| o.device == *id && self.slot_is_quiet(o))
        };
        let burnt: Vec<PizzaId> = self.active_pizzas().filter(|p| overdue(p)).map(|p| p.id).collect();
        for pizza in burnt {
            if self.pizzas.get(&pizza).and_then(|p| p.burn_at).is_some_and(|at| at <= self.now() + 1_000) {
                self.discard(pizza, DiscardReason::Burnt, true);
            }
        }
    }

    /// Returns true if a device is alive but has not yet reported to the node that is now in charge. Its reports to the previous node may
    /// be stale. Since rules version 3.
    pub fn has_yet_to_report(&self, id: &DeviceId) -> bool {
        let is_awaited = |d: &Device| d.fence < self.epoch() && matches!(d.life, Life::Live | Life::Suspect);
        self.has_safe_food_rules() && self.devices.get(id).is_some_and(is_awaited)
    }

    fn slot_is_quiet(&self, place: &crate::Place) -> bool {
        self.devices.lane(place).is_some_and(|l| l.busy.is_empty())
    }

    /// Marks a pizza's location as unknown and raises an incident. If the incident times out, the pizza is remade.
    pub(crate) fn mark_location_unknown(&mut self, id: PizzaId) {
        if !self.apply_pizza_input(id, Input::CustodyLost) {
            return;
        }
        let patience_ms = self.settings().uncertain_ms;
        let decides_itself_at = Some(self.now() + patience_ms);
        let incident = self.raise_incident(Question::WhereIsPizza { pizza: id }, decides_itself_at);
        self.pizzas.mark_missing(id, incident);
    }

    /// Terminates all work on a device that an operator has retired.
    pub(super) fn end_work_of_retired_device(&mut self, id: &DeviceId) {
        for attempt in self.attempts.ids_on(id) {
            self.end_attempt(attempt, &Outcome::Vanished("OPERATOR".to_owned()));
        }
        self.remake_held_pizzas(id);
        self.discard_baking_pizzas(id);
        let Some(device) = self.devices.get_mut(id) else { return };
        let blocked: Vec<u64> = device.lanes.values_mut().filter_map(|l| l.blocked.take()).collect();
        for lane in device.lanes.values_mut() {
            lane.content = None;
            lane.ride = None;
        }
        for incident in blocked {
            self.close_incident(incident, "the device is gone", "", "");
        }
    }

    /// Returns true if at least one device is suspect and none is live. This usually means that all brokers are down.
    pub fn are_devices_silent(&self) -> bool {
        let any_is = |life| self.devices.values().any(|d| d.life == life && d.standing != Standing::Retired);
        any_is(Life::Suspect) && !any_is(Life::Live)
    }

    pub fn device(&self, id: &DeviceId) -> Option<&Device> {
        self.devices.get(id)
    }
}
