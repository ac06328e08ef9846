//! Clears data that no longer matters, so that equivalent states become equal. Otherwise, there would be too many states to check. Clearing
//! data must never hide a violation. The comments below explain why each reduction is safe.

use super::bus::{Cmd, Lease, Message, Op, Report};
use super::controller::Controller;
use super::device::{Device, TaskState};
use super::guards::{Bounds, Guards};
use super::kitchen::Kitchen;
use super::state::{ATTEMPTS, Span, State};

impl State {
    /// Once the outcome of the first attempt is known, clears the data that is no longer needed.
    pub fn forget_decided_data(&mut self, guards: &Guards, bounds: &Bounds) {
        let first = self.kitchen.attempts[0];
        let is_over = first.is_some_and(|a| a.is_over());
        let leader = self.leader_mut();
        // The last attempt never becomes UNKNOWN, so it does not matter whether a lease has listed it. The same is true of the first
        // attempt once it has ended.
        leader.named[ATTEMPTS - 1] = None;
        if is_over {
            leader.named[0] = None;
            (leader.judged, leader.overdue, leader.withheld) = ([None; 2], [None; 2], [false; 2]);
        }
        // The time at which the first attempt is proven to have ended is calculated from the last lease that listed the attempt. If that
        // lease was granted during this tenure, the tenure's start time no longer matters.
        let is_named = leader.named[0].is_some();
        if is_over || is_named {
            self.kitchen.since = Span::MAX;
        }
        // Once the last attempt has been opened, no more attempts are opened and no more reports are recorded.
        for device in self.kitchen.devices.iter_mut().filter(|_| self.kitchen.attempts[ATTEMPTS - 1].is_some()) {
            (device.is_lost, device.rev) = (false, 0);
        }
        self.forget_former_leaders(guards, bounds);
    }

    /// Resets a deposed leader once every device would reject its messages.
    fn forget_former_leaders(&mut self, guards: &Guards, bounds: &Bounds) {
        let (epoch, devices) = (self.kitchen.epoch, self.devices);
        let may_listen =
            |device: u8| devices[usize::from(device)].fence < epoch || self.record.reboots < bounds.reboots;
        for controller in self.controllers.iter_mut().filter(|_| guards.epoch_check && guards.commit_first) {
            let Some(view) = controller.view else { continue };
            if !view.attempts.iter().flatten().any(|a| may_listen(a.device)) {
                *controller = Controller::default();
            }
        }
    }

    /// Removes messages that their receivers would ignore from now on.
    pub fn forget_irrelevant_messages(&mut self, guards: &Guards, bounds: &Bounds) {
        let (devices, kitchen) = (self.devices, self.kitchen);
        self.bus.0.retain(|message| match message {
            Message::Cmd(cmd) => cmd.matters(&devices[usize::from(cmd.device)], guards),
            Message::Lease(lease) => lease.matters(&devices[usize::from(lease.device)], guards, bounds.lease),
            Message::Report(report) => report.matters(&kitchen),
        });
    }
}

impl Cmd {
    fn matters(&self, device: &Device, guards: &Guards) -> bool {
        // Keep instructions addressed to a different boot ID, because a reachability property checks for them. Drop any other instruction
        // that would have no effect on a task. Such an instruction could still tell the device about a new epoch, but dropping it is safe
        // because the device can learn the epoch in other ways.
        let is_for_it = self.boot == device.boot || !guards.boot_check;
        let is_new = match (self.op, device.tasks[self.attempt].state) {
            (_, TaskState::Missing) | (Op::Cancel, TaskState::Waiting | TaskState::Running) => true,
            (Op::Start, _) | (Op::Cancel, _) => false,
        };
        !is_for_it || is_new
    }
}

impl Lease {
    fn matters(&self, device: &Device, guards: &Guards, span: Span) -> bool {
        let is_for_it = self.boot == device.boot || !guards.boot_check;
        let is_stale = self.epoch < device.fence && guards.epoch_check;
        let is_behind = device.answered.is_some_and(|answered| self.sent > answered);
        let is_over = guards.lease_from_sending && self.sent >= span;
        is_for_it && !is_stale && !is_behind && !is_over
    }
}

impl Report {
    /// Returns true if the report can still change the kitchen's state. Reports have no effect once the last attempt has been opened,
    /// because the only event that still matters is the start of that attempt.
    fn matters(&self, kitchen: &Kitchen) -> bool {
        let known = kitchen.devices[usize::from(self.device)];
        let is_news = self.boot > known.boot || (self.boot == known.boot && self.rev >= known.rev);
        let works = kitchen.attempts[0].is_some_and(|a| a.device == self.device && !a.is_over());
        let is_asked = works || known.is_lost || self.boot > known.boot;
        is_news && is_asked && kitchen.attempts[ATTEMPTS - 1].is_none()
    }
}
