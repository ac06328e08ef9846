//! Advances simulated time. The devices work and report, and the harness acts as the leader: it sends instructions and leases, detects
//! silent devices, and processes deadlines.

use std::collections::BTreeSet;

use brigade_kitchen::{Command, DeviceId, Life, Millis, Op, PizzaState, Report};

use crate::line::Line;
use crate::model::ModelDevice;
use crate::world::World;

/// Time after which a silent device becomes suspect and gets no new work, in milliseconds.
const SUSPECT_MS: Millis = 3_000;
/// Time after which a silent device is considered lost, in milliseconds.
const LOST_MS: Millis = 5_000;

impl Line {
    /// Advances time until a condition is met.
    #[track_caller]
    pub fn until(&mut self, what: &str, holds: impl Fn(&Self) -> bool) {
        for _ in 0..2_000 {
            if holds(self) {
                return;
            }
            self.pass(100);
        }
        panic!("this never happened: {what}\n{}", self.tail(300));
    }

    /// Advances time until the first open pizza is in this state.
    #[track_caller]
    pub fn until_state(&mut self, state: PizzaState) {
        self.stop_at = Some(state);
        self.until(&format!("a pizza is {state:?}"), |l| l.state() == Some(state));
        self.stop_at = None;
    }

    pub fn is_stopped(&self) -> bool {
        self.stop_at.is_some() && self.stop_at == self.state()
    }

    /// Advances time by `ms`, or until a pizza reaches the state `stop_at`.
    pub fn pass(&mut self, ms: Millis) {
        let end = self.now + ms;
        self.tick();
        while self.now < end && !self.is_stopped() {
            self.now = self.next_moment().clamp(self.now + 1, end);
            self.tick();
        }
    }

    /// Advances time by `ms` during an outage: devices continue with their tasks, but nothing is reported, decided or recorded.
    pub fn outage(&mut self, ms: Millis) {
        let end = self.now + ms;
        while self.now < end {
            self.now = (self.now + 100).min(end);
            for device in self.devices.values_mut() {
                device.work(self.now, 0, &mut self.world);
            }
        }
        (self.worked_at, self.heard) = (self.now, self.devices.keys().map(|id| (id.clone(), self.now)).collect());
    }

    fn next_moment(&self) -> Millis {
        let busy = self.kitchen().attempts().next().is_some() || self.devices.values().any(|d| !d.is_connected());
        let beat = self.now + if busy { 1_000 } else { 20_000 };
        let moments = self.devices.values().filter_map(ModelDevice::next_moment);
        moments.chain(self.kitchen().next_deadline()).chain([beat]).min().expect("there is a heartbeat")
    }

    pub fn tick(&mut self) {
        self.judge_silence();
        if self.backend_answers {
            self.answer_for_backend();
        }
        let mut passed = self.now - self.worked_at;
        self.worked_at = self.now;
        for _ in 0..12 {
            let before = self.index;
            self.dispatch();
            for device in self.devices.values_mut() {
                device.work(self.now, passed, &mut self.world);
            }
            passed = 0;
            self.watch_slots();
            self.collect_reports();
            self.meet_deadlines();
            if self.index == before || self.is_stopped() {
                return;
            }
        }
    }

    /// Records a violation if two robots reach into the same slot at the same time.
    fn watch_slots(&mut self) {
        let mut reached = BTreeSet::new();
        for (id, device) in &self.devices {
            for slot in device.reaches_into(self.now) {
                if !reached.insert(slot.clone()) {
                    self.world.violations.push(format!("{id} and another robot reached into {slot} at the same time"));
                }
            }
        }
    }

    fn meet_deadlines(&mut self) {
        for _ in 0..20 {
            if self.kitchen().next_deadline().is_none_or(|at| at > self.now) {
                return;
            }
            self.tenure(Command::DeadlinesDue);
            if self.is_stopped() {
                return;
            }
        }
        self.fault(format!("a deadline is still due: {:?}", self.kitchen().next_deadline()));
    }

    fn judge_silence(&mut self) {
        let ids: Vec<DeviceId> = self.devices.keys().cloned().collect();
        for id in ids {
            if self.devices[&id].is_connected() {
                self.heard.insert(id.clone(), self.now);
            }
            let silent = self.now - self.heard.get(&id).copied().unwrap_or(self.now);
            let known = self.kitchen().device(&id).map(|d| d.life);
            let life = match known {
                Some(Life::Live) if silent >= LOST_MS => Life::Lost,
                Some(Life::Suspect) if silent >= LOST_MS => Life::Lost,
                Some(Life::Live) if silent >= SUSPECT_MS => Life::Suspect,
                Some(Life::Suspect) if silent == 0 => Life::Live,
                _ => continue,
            };
            self.judge(&id, life);
        }
    }

    /// Records whether a device is live, suspect, lost or stuck, as the leader's monitor does. The `JudgeDevice` command also includes the
    /// instructions that have been listed in leases during this tenure.
    pub fn judge(&mut self, id: &DeviceId, life: Life) {
        let named = self.named.get(id).cloned().unwrap_or_default();
        self.tenure(Command::JudgeDevice { device: id.clone(), life, named });
    }

    /// Sends leases to all connected devices. Also sends instructions to the devices that have confirmed the current epoch.
    fn dispatch(&mut self) {
        let epoch = self.main.kitchen.epoch();
        for (id, device) in self.devices.iter_mut().filter(|(_, d)| d.is_connected()) {
            let Some(known) = self.main.kitchen.device(id) else { continue };
            let is_reachable = known.fence == epoch && !matches!(known.life, Life::Lost);
            let mut open = BTreeSet::new();
            for instruction in self.main.kitchen.outbox().filter(|i| i.device == *id && is_reachable) {
                device.receive(instruction, epoch, self.now, &self.world);
                if matches!(instruction.op, Op::Start(_)) && !self.main.kitchen.is_held(id) {
                    open.insert(instruction.id);
                }
            }
            if known.life != Life::Lost {
                let named = self.named.entry(id.clone()).or_default();
                named.extend(open.iter().map(|i| (*i, self.now)));
            }
            device.lease(epoch, self.now, open);
        }
    }

    fn collect_reports(&mut self) {
        let ids: Vec<DeviceId> = self.devices.keys().cloned().collect();
        for id in ids {
            let device = self.devices.get_mut(&id).expect("just listed");
            if !device.is_connected() || device.faults.hung {
                continue;
            }
            if device.faults.mute > 0 {
                device.faults.mute -= 1;
                continue;
            }
            let repeats = device.faults.repeats;
            let report = device.report(&self.world);
            let known = self.kitchen().device(&id);
            let news = known.is_some_and(|d| {
                d.boot != Some(report.boot) || d.rev < report.rev || d.fence < report.fence || d.life != Life::Live
            });
            if news {
                self.record_report(&id, report, repeats);
            }
            if self.is_stopped() {
                return;
            }
        }
    }

    fn record_report(&mut self, id: &DeviceId, report: Report, repeats: bool) {
        let device = self.devices.get_mut(id).expect("the device exists");
        device.sent.push(report.clone());
        let late = device.sent.len().checked_sub(3).map(|n| device.sent[n].clone());
        self.tenure(Command::RecordReport { device: id.clone(), report: report.clone() });
        if repeats {
            self.tenure(Command::RecordReport { device: id.clone(), report });
            if let Some(late) = late {
                self.tenure(Command::RecordReport { device: id.clone(), report: late });
            }
        }
    }

    /// Delivers a report that carries an earlier boot ID. The kitchen can't tell whether the report was delayed or comes from another
    /// device with the same device ID.
    pub fn report_from_earlier_boot(&mut self, id: &str) {
        let device = self.device(id);
        let report = Report { boot: device.boot.saturating_sub(1), ..device.report(&World::default()) };
        let known = self.kitchen().device(&id.parse::<DeviceId>().expect("a valid ID"));
        if known.is_some_and(|d| d.former_boots.contains(&report.boot)) {
            self.tenure(Command::RecordReport { device: id.parse().expect("a valid ID"), report });
        }
    }

    /// Power-cycles a device. It comes back after `off_ms` with a new boot ID.
    pub fn reboot(&mut self, id: &str, off_ms: Millis) {
        self.device(id).power_off();
        self.pass(off_ms);
        self.power_on(id);
    }

    /// Switches a device on, with a new boot ID.
    pub fn power_on(&mut self, id: &str) {
        let boot = self.device(id).boot + 1;
        self.device(id).power_on(boot);
    }
}
