//! A simulated robot, oven or camera. The machine moves pizzas in the simulated world, and its fault injection settings determine which
//! delays and failures occur.

use std::collections::BTreeMap;
use std::sync::Arc;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::Faults;
use super::faults::{FaultHandle, stops_belt};
use super::mishaps::{Grip, Sensors};
use super::world::{ImpossibleMove, Place, World};
use brigade_device::session::{Notice, Session};
use brigade_device::{Device, DeviceEvent, End, Status};
use brigade_history::DeviceFact;
use brigade_protocol::{
    ARM_CLEAR, Action, Attempt, Condition, DeviceId, Facts, Hold, Id, Lane, Millis, TaskStart, Verdict,
};

/// Sensor polling interval, in milliseconds.
const SENSE_MS: Millis = 20;
/// Temperature of a cold oven, in degrees Celsius.
const ROOM_C: i32 = 21;
/// Temperature of an oven that is hot again.
const HOT_C: i32 = 320;
/// Maximum number of entries in `Machine::epochs`.
const EPOCHS_MAX: usize = 1_024;

/// Configuration of a simulated machine.
#[derive(Clone, Debug)]
pub struct MachineOptions {
    pub id: DeviceId,
    /// Identity and capabilities of the machine.
    pub facts: Facts,
    /// Boot ID included in recorded events. The runtime uses the same ID.
    pub boot: u64,
    /// Fault injection settings.
    pub knobs: FaultHandle,
    /// Seed for the machine's random behaviour.
    pub seed: u64,
}

/// A simulated machine.
pub struct Machine {
    name: Id,
    options: MachineOptions,
    world: Arc<World>,
    chance: StdRng,
    motions: Vec<Motion>,
    /// Pizzas that the machine remembers holding. A reboot clears this memory. The sensors then show only which lanes are occupied.
    known: BTreeMap<Lane, Id>,
    sensors: Sensors,
    events: Vec<DeviceEvent>,
    is_held: bool,
    /// True once an oven has been cold. It then keeps reporting its temperature, because the kitchen would miss it.
    has_thermometer: bool,
    polled_at: Millis,
    /// When the latest lease arrived.
    answered_at: Option<Millis>,
    /// For each attempt, the epoch of the instruction that requested it. The epoch is included in recorded events.
    epochs: BTreeMap<Attempt, u64>,
}

/// A task in progress.
struct Motion {
    order: TaskStart,
    /// `home` moves like a discard, but handles no pizza.
    action: Action,
    /// Total duration, in microseconds.
    total_us: u64,
    /// Time already spent on the task, in microseconds.
    done_us: u64,
    /// For load and unload tasks: true once the pizza has moved between the gripper and the slot, which happens halfway through the task.
    is_handed_over: bool,
}

impl Machine {
    /// Creates a machine that has just been powered up. Any pizzas that it held before losing power are still in its lanes.
    pub fn new(options: MachineOptions, world: Arc<World>) -> Self {
        let name = Id::from(options.id.clone());
        world.install(&name, &options.facts);
        if options.knobs.retreats() {
            world.withdraw_arm(&name);
        }
        let chance = StdRng::seed_from_u64(options.seed ^ options.boot);
        let (known, epochs, events, motions) = (BTreeMap::new(), BTreeMap::new(), Vec::new(), Vec::new());
        let sensors = Sensors::new(world.occupied(&name));
        let machine = Self {
            name,
            options,
            world,
            chance,
            motions,
            known,
            sensors,
            events,
            is_held: false,
            has_thermometer: false,
            polled_at: 0,
            answered_at: None,
            epochs,
        };
        machine.record("booted", None, |_| {});
        machine
    }

    fn place(&self, lane: Lane) -> Place {
        Place::new(self.name.clone(), lane)
    }

    fn record(&self, event: &str, order: Option<&TaskStart>, fill: impl FnOnce(&mut DeviceFact)) {
        let mut entry = DeviceFact::new(&self.name, event);
        entry.boot = Some(format!("{:016x}", self.options.boot));
        if let Some(order) = order {
            entry.pizza = (!order.act.is_home()).then(|| order.pizza.to_string());
            entry.task = Some(order.attempt.id.to_string());
            entry.att = Some(order.attempt.att);
            entry.epoch = self.epochs.get(&order.attempt).copied();
        }
        fill(&mut entry);
        self.world.record().write(entry);
    }

    /// Advances all motions to `now`. Bakes continue even if the machine is on hold or its emergency stop is pressed. A stuck or frozen
    /// machine makes no progress at all.
    fn advance(&mut self, now: Millis, faults: &Faults) {
        let passed_us = now.saturating_sub(self.polled_at) * 1_000;
        self.polled_at = now;
        let hangs = faults.stuck || faults.frozen;
        for motion in &mut self.motions {
            let is_bake = motion.action == Action::Bake;
            let moves = !hangs && (is_bake || !(self.is_held || faults.estop));
            let slow_pct = if is_bake { 100 } else { u64::from(faults.slow_pct.max(1)) };
            motion.done_us += if moves { passed_us * 100 / slow_pct } else { 0 };
        }
    }

    /// Applies a motion's effects to the simulated world. Effects occur at the motion's midpoint and at its end. Returns the result once
    /// the motion has ended.
    fn act(&mut self, motion: &mut Motion, faults: &Faults) -> Option<End> {
        if self.options.facts.conveyor.is_some() {
            return self.follow_belt(motion, faults);
        }
        if motion.order.act.is_home() {
            return (motion.done_us >= motion.total_us).then(|| End::Finished { code: String::new(), temp_dc: None });
        }
        let is_half_way = motion.done_us * 2 >= motion.total_us;
        if is_half_way && faults.fail && motion.action != Action::Bake {
            return Some(failed("JAMMED"));
        }
        let is_untouched = is_half_way && (!motion.is_handed_over || motion.action == Action::Bake);
        if let Some(grip) = is_untouched.then(|| self.options.knobs.take_jam(motion.action)).flatten() {
            return Some(self.jam(motion, grip));
        }
        if is_half_way && !motion.is_handed_over && self.has_approached(motion) {
            motion.is_handed_over = true;
            if let Err(mishap) = self.hand_over(&motion.order, motion.action) {
                return Some(failed(mishap.code()));
            }
        }
        (motion.done_us >= motion.total_us).then(|| self.complete(&motion.order, motion.action, faults))
    }

    /// Ends a motion halfway through, and leaves the gripper in the given state.
    fn jam(&mut self, motion: &Motion, grip: Grip) -> End {
        let (order, gripper) = (&motion.order, self.place(motion.order.lane));
        let takes = matches!(motion.action, Action::Unload | Action::Discard) && grip != Grip::Empty;
        if takes && let Err(mishap) = self.hand_over(order, Action::Unload) {
            return failed(mishap.code());
        }
        match grip {
            Grip::Full => {}
            Grip::Unknown => drop(self.known.remove(&order.lane)),
            Grip::Empty => {
                if let Some(pizza) = self.world.take_away(&gripper) {
                    self.record("dropped", Some(order), |entry| entry.pizza = Some(pizza.to_string()));
                }
            }
        }
        failed("JAMMED")
    }

    /// Returns false while a load is within the `overlap_ms` of its oven.
    fn has_approached(&self, motion: &Motion) -> bool {
        let slot = slot_of(&motion.order).filter(|_| motion.action == Action::Load);
        slot.is_none_or(|slot| motion.done_us >= motion.total_us.min(1_000 * self.world.find_approach_ms(&slot.device)))
    }

    /// Returns the result of a bake on a conveyor, once the pizza has reached the exit or the belt has stopped.
    fn follow_belt(&mut self, bake: &mut Motion, faults: &Faults) -> Option<End> {
        if stops_belt(faults) || self.options.knobs.take_jam(Action::Bake).is_some() {
            return Some(failed("JAMMED"));
        }
        // A robot may have taken the pizza from the exit since the last poll.
        let left_ms = self.world.distance_to_exit(&self.place(bake.order.lane)).unwrap_or(0);
        bake.done_us = bake.total_us.saturating_sub(left_ms * 1_000);
        (left_ms == 0).then(|| self.complete(&bake.order, bake.action, faults))
    }

    /// Moves the pizza between gripper and slot, halfway through a load or unload.
    fn hand_over(&mut self, order: &TaskStart, action: Action) -> Result<(), ImpossibleMove> {
        let Some(slot) = slot_of(order) else { return Ok(()) };
        let gripper = self.place(order.lane);
        let (from, to, event) = match action {
            Action::Load => (gripper, slot.clone(), "placed"),
            Action::Unload => (slot.clone(), gripper, "picked"),
            Action::Prep | Action::Bake | Action::Finish | Action::Discard | Action::Shelve | Action::Inspect => {
                return Ok(());
            }
        };
        let pizza = self.world.carry(&from, to)?;
        match action {
            Action::Load => drop(self.known.remove(&order.lane)),
            // A conveyor may deliver a different pizza from the one requested. The robot can't tell the difference, so it assumes that it
            // is holding the requested pizza.
            _ if self.world.has_belt(&slot.device) => drop(self.known.insert(order.lane, order.pizza.clone())),
            _ => drop(self.known.insert(order.lane, pizza.clone())),
        }
        self.record(event, Some(order), |entry| {
            entry.pizza = Some(pizza.to_string());
            entry.oven = Some(slot.device.to_string());
            entry.slot = Some(slot.lane);
        });
        Ok(())
    }

    /// Applies the effects of a completed motion.
    fn complete(&mut self, order: &TaskStart, action: Action, faults: &Faults) -> End {
        let gripper = self.place(order.lane);
        let mut code = String::new();
        match action {
            Action::Prep | Action::Load | Action::Unload | Action::Bake => {}
            Action::Finish => self.leave(order, &gripper, "packed"),
            Action::Discard => self.leave(order, &slot_of(order).unwrap_or(gripper), "discarded"),
            Action::Shelve => match self.world.carry(&gripper, shelf_of(order)) {
                Ok(_) => {
                    self.known.remove(&order.lane);
                    let shelf = shelf_of(order);
                    self.record("shelved", Some(order), |entry| {
                        entry.oven = Some(shelf.device.to_string());
                        entry.slot = Some(shelf.lane);
                    });
                }
                Err(mishap) => return failed(mishap.code()),
            },
            Action::Inspect => code = verdict_text(self.judge(order, faults)).to_owned(),
        }
        let is_raw = action == Action::Bake && faults.cold;
        if is_raw {
            self.record("raw", Some(order), |_| {});
        }
        let temp_dc = (action == Action::Bake).then(|| if is_raw { 10 * ROOM_C } else { chamber_dc(order) });
        End::Finished { code, temp_dc }
    }

    fn leave(&mut self, order: &TaskStart, from: &Place, event: &str) {
        let gone = self.world.take_within_reach(from);
        if from.device == self.name {
            self.known.remove(&from.lane);
        }
        // Record the pizza that was actually there, even if the instruction specified a different one.
        if let Some(pizza) = gone {
            self.record(event, Some(order), |entry| entry.pizza = Some(pizza.to_string()));
        }
    }

    fn judge(&mut self, order: &TaskStart, faults: &Faults) -> Verdict {
        let roll: u8 = self.chance.random_range(0..100);
        let verdict = match roll {
            roll if roll < faults.wrong_verdict_pct => Verdict::Fail,
            roll if roll < faults.wrong_verdict_pct.saturating_add(faults.unsure_pct) => Verdict::Unsure,
            _ => Verdict::Pass,
        };
        if verdict == Verdict::Fail {
            self.record("rejected", Some(order), |_| {});
        }
        verdict
    }

    fn end(&mut self, motion: &Motion, end: End) {
        if matches!(end, End::Finished { .. }) || self.options.knobs.retreats() {
            self.world.arms.lock().leave(&self.place(motion.order.lane));
        }
        let (event, code) = match &end {
            End::Finished { code, .. } => ("finished", code.clone()),
            End::Failed { code, .. } => ("failed", code.clone()),
            End::Cancelled => ("cancelled", String::new()),
        };
        let code = (!code.is_empty()).then_some(code);
        self.record(event, Some(&motion.order), |entry| entry.code = code);
        self.events.push(DeviceEvent::Ended { attempt: motion.order.attempt.clone(), end });
    }

    /// Returns the number of milliseconds until any motion next reaches its midpoint or its end, or a late sensor shows a change. Assumes
    /// that the fault settings don't change.
    pub fn next_change_ms(&self) -> Option<Millis> {
        let faults = self.options.knobs.get();
        let left_us = |motion: &Motion| {
            let is_bake = motion.action == Action::Bake;
            let stands = faults.stuck || faults.frozen || ((self.is_held || faults.estop) && !is_bake);
            let half_us = motion.total_us.div_ceil(2);
            let is_first_half = motion.done_us < half_us && !motion.is_handed_over;
            let left_us = if is_first_half { half_us } else { motion.total_us }.saturating_sub(motion.done_us);
            let slow_pct = if is_bake { 100 } else { u64::from(faults.slow_pct.max(1)) };
            (!stands).then(|| (left_us * slow_pct).div_ceil(100_000))
        };
        let sensed_ms = self.sensors.next_change_at().map(|at| at.saturating_sub(self.polled_at));
        self.motions.iter().filter_map(left_us).chain(sensed_ms).min()
    }

    fn duration_ms(&self, order: &TaskStart, action: Action) -> Millis {
        let typical = || self.options.facts.action(action).map_or(1_000, |facts| facts.typ_ms);
        order.params.ms.unwrap_or_else(typical)
    }
}

impl Device for Machine {
    fn facts(&self) -> Facts {
        self.options.facts.clone()
    }

    fn status(&mut self, now: Millis) -> Status {
        let occupied = self.world.occupied(&self.name);
        self.known.retain(|lane, _| occupied.contains(lane));
        let sensed = self.sensors.read(now, self.options.knobs.read_sensor_lag_ms(), &occupied);
        let holds = sensed.into_iter().map(|lane| Hold { lane, pizza: self.known.get(&lane).cloned() }).collect();
        let faults = self.options.knobs.get();
        let condition = (self.options.facts.conveyor.is_some() && stops_belt(&faults)).then_some(Condition::Stopped);
        self.has_thermometer |= faults.cold;
        let celsius = if faults.cold { ROOM_C } else { HOT_C };
        let telem =
            self.has_thermometer.then(|| [("ActualTemperature".to_owned(), celsius.into())].into_iter().collect());
        let read_position =
            || [(ARM_CLEAR.to_owned(), self.world.locate_arm(&self.name).is_none().into())].into_iter().collect();
        let says_clear = self.options.knobs.senses_position() && self.world.locate_arm(&self.name).is_none();
        let telem = telem.or_else(|| (says_clear || self.options.knobs.retreats()).then(read_position));
        let mode = self.options.knobs.read_mode();
        Status { mode, holds, condition, telem, estop: faults.estop, accepts: !faults.refuse, ..Status::default() }
    }

    fn start(&mut self, now: Millis, task: &TaskStart) {
        let Some(action) = task.act.known().or(task.act.is_home().then_some(Action::Discard)) else { return };
        if self.options.facts.kind.is_robot() && !task.act.is_home() {
            let target = if action == Action::Shelve { Some(shelf_of(task)) } else { slot_of(task) };
            self.world.arms.lock().start_motion(&self.place(task.lane), target, action == Action::Load);
        }
        let total_ms = self.duration_ms(task, action);
        self.polled_at = self.polled_at.max(now);
        let grace_ms = if task.after.is_some() { self.options.facts.orphan_ms } else { 0 };
        self.record("started", Some(task), |entry| {
            (entry.op, entry.at_ms, entry.grace_ms) = (Some(task.act.as_str().to_owned()), Some(now), Some(grace_ms));
        });
        let mut motion =
            Motion { order: task.clone(), action, total_us: total_ms * 1_000, done_us: 0, is_handed_over: false };
        if action == Action::Prep {
            match self.world.make(self.place(task.lane), task.pizza.clone()) {
                Ok(()) => drop(self.known.insert(task.lane, task.pizza.clone())),
                Err(mishap) => return self.end(&motion, failed(mishap.code())),
            }
        }
        if action == Action::Bake {
            motion.is_handed_over = true;
            let window_ms = task.params.window_ms.unwrap_or(Millis::MAX / 2);
            if self.options.facts.conveyor.is_none() {
                self.world.heat(self.place(task.lane), now + total_ms + window_ms);
            }
        }
        self.motions.push(motion);
    }

    fn stop(&mut self, _now: Millis, attempt: &Attempt) {
        if let Some(at) = self.motions.iter().position(|motion| motion.order.attempt == *attempt) {
            let motion = self.motions.remove(at);
            self.end(&motion, End::Cancelled);
        }
    }

    fn hold(&mut self, now: Millis, held: bool) {
        let faults = self.options.knobs.get();
        self.advance(now, &faults);
        self.is_held = held;
    }

    fn pauses_on_hold(&self) -> bool {
        true
    }

    fn on_overdue(&mut self, now: Millis, lane: Lane) {
        // The pizza is burnt by now, but it won't catch fire once the heat is off.
        self.world.pass_time(now);
        if !self.options.knobs.get().heat_stays_on {
            self.world.switch_off_heat(&self.place(lane));
        }
    }

    fn heat_off(&mut self, now: Millis, lane: Lane) {
        let bakes = |motion: &Motion| motion.action == Action::Bake && motion.order.lane == lane;
        let (ended, going_on) = std::mem::take(&mut self.motions).into_iter().partition(bakes);
        self.motions = going_on;
        for motion in ended {
            self.record("cancelled", Some(&motion.order), |_| {});
        }
        self.on_overdue(now, lane);
    }

    fn poll(&mut self, now: Millis) -> Vec<DeviceEvent> {
        let faults = self.options.knobs.get();
        self.advance(now, &faults);
        self.world.pass_time(now);
        self.world.drive_belt(&self.name, !stops_belt(&faults));
        let mut going_on = Vec::new();
        for mut motion in std::mem::take(&mut self.motions) {
            match self.act(&mut motion, &faults) {
                Some(end) => self.end(&motion, end),
                None => {
                    let pct = u8::try_from(motion.done_us * 100 / motion.total_us.max(1)).unwrap_or(100).min(99);
                    self.events.push(DeviceEvent::Progress { attempt: motion.order.attempt.clone(), pct });
                    going_on.push(motion);
                }
            }
        }
        self.motions.append(&mut going_on);
        std::mem::take(&mut self.events)
    }

    fn next_poll(&self, now: Millis) -> Option<Millis> {
        let left_us = self.motions.iter().map(|motion| motion.total_us.saturating_sub(motion.done_us)).min();
        Some(now + left_us.map_or(SENSE_MS, |left_us| left_us.div_ceil(1_000)).clamp(1, SENSE_MS))
    }

    /// Leases arrive even while the kitchen is idle, so a record in memory leaves them out.
    fn on_step(&mut self, _now: Millis, session: &Session) {
        let is_new = std::mem::replace(&mut self.answered_at, session.answered_at()) != session.answered_at();
        if is_new && self.world.record().has_file() {
            self.note("answered", None, |entry| entry.epoch = Some(session.fence().0));
        }
    }

    fn on_notice(&mut self, _now: Millis, notice: &Notice) {
        match notice {
            Notice::Instructed { id, epoch, op, attempt } => {
                if let Some(attempt) = attempt.clone().filter(|_| op == "task.start") {
                    self.epochs.insert(attempt, epoch.0);
                    if self.epochs.len() > EPOCHS_MAX {
                        self.epochs.pop_first();
                    }
                }
                self.note("instructed", attempt.as_ref(), |entry| {
                    (entry.id, entry.op, entry.epoch) = (Some(id.to_string()), Some(op.clone()), Some(epoch.0));
                });
            }
            Notice::Refused { id, result, attempt } => self.note("refused", attempt.as_ref(), |entry| {
                (entry.id, entry.code) = (Some(id.to_string()), Some(format!("{result:?}")));
            }),
            Notice::Fenced { epoch } => self.note("fenced", None, |entry| entry.epoch = Some(epoch.0)),
            Notice::Leased { epoch, until, open } => self.note("leased", None, |entry| {
                entry.open = open.iter().map(ToString::to_string).collect();
                (entry.epoch, entry.until_ms) = (Some(epoch.0), Some(*until));
            }),
            Notice::Expired { attempt } => self.note("expired", Some(attempt), |_| {}),
        }
    }
}

impl Machine {
    fn note(&self, event: &str, attempt: Option<&Attempt>, fill: impl FnOnce(&mut DeviceFact)) {
        self.record(event, None, |entry| {
            entry.task = attempt.map(|attempt| attempt.id.to_string());
            entry.att = attempt.map(|attempt| attempt.att);
            fill(entry);
        });
    }
}

fn failed(code: &str) -> End {
    End::Failed { code: code.to_owned(), detail: String::new() }
}

fn verdict_text(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Pass => "PASS",
        Verdict::Fail => "FAIL",
        Verdict::Unsure => "UNSURE",
    }
}

/// Returns the simulated mean temperature of the oven chamber during a bake, in tenths of a degree Celsius. The range is 317.0 to 322.9 °C,
/// as in a stone oven. The value is derived from the attempt ID, so that runs with the same seed give the same results.
fn chamber_dc(order: &TaskStart) -> i32 {
    let spread: u32 = order.attempt.id.as_str().bytes().map(u32::from).sum::<u32>() + order.attempt.att;
    3_170 + i32::try_from(spread % 60).unwrap_or(0)
}

/// Returns the oven slot that an instruction specifies.
fn slot_of(order: &TaskStart) -> Option<Place> {
    Some(Place::new(order.params.oven.clone()?, order.params.slot?))
}

/// Returns the shelf slot that an instruction specifies. Defaults to slot 0 of the shelf named `shelf`.
fn shelf_of(order: &TaskStart) -> Place {
    let shelf = order.params.shelf.clone().or_else(|| "shelf".parse().ok());
    Place::new(shelf.expect("shelf is a valid ID"), order.params.slot.unwrap_or(0))
}
