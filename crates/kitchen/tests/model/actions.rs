//! Defines the model, `Protocol`, and the actions enabled in each state. The checker explores every interleaving.

use stateright::{Model, Property};

use super::bus::{Lease, Message, Report};
use super::device::TaskState;
use super::guards::{Bounds, Guards};
use super::properties;
use super::state::{ATTEMPTS, BOTH, State};

/// The protocol model, parameterized by its guards and search bounds.
#[derive(Clone, Copy, Debug)]
pub struct Protocol {
    pub guards: Guards,
    pub bounds: Bounds,
}

/// An action that changes the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Time passes for all processes.
    Tick,
    /// The other node is elected, and its `TakeCharge` entry is applied.
    TakeCharge,
    /// The kitchen opens the next attempt on this device.
    Open { device: u8 },
    /// A deposed leader opens an attempt locally, but the entry is never committed. Only possible if the `commit_first` guard is disabled.
    OpenAlone { node: u8, device: u8 },
    /// Mirrors `request_cancel`: the attempt is overdue or no longer needed.
    RequestCancel { attempt: usize },
    /// A heartbeat passes the quorum-lease check.
    Admit { node: u8, device: u8 },
    /// The controller responds to a heartbeat that has passed the quorum-lease check, possibly after a pause.
    Answer { node: u8, device: u8 },
    /// Mirrors `judge_liveness`: the leader considers the device LOST, proposes `JudgeDevice`, and stops sending leases to the device.
    Judge { device: u8 },
    /// `JudgeDevice` is applied.
    JudgeDevice { device: u8 },
    /// `DeadlinesDue` is proposed with the current time, because an attempt on the device is overdue.
    ProposeDeadlines { device: u8 },
    /// `DeadlinesDue` is applied: the device is now considered stuck.
    DeadlinesDue { device: u8 },
    /// Enough time has passed to prove that an attempt has ended.
    Prove,
    /// A report is recorded in the log.
    RecordReport(Report),
    /// A device receives an instruction or a lease from the bus.
    Receive(Message),
    /// A device learns of a higher epoch, from `ctl/leader` or an instruction such as `state.get`.
    HearEpoch { device: u8, epoch: u8 },
    /// A device starts a task, if it is allowed to.
    Start { device: u8, attempt: usize },
    /// A task succeeds. If this does not happen, the watchdog stops the task.
    End { device: u8, attempt: usize },
    /// A waiting task expires.
    Expire { device: u8, attempt: usize },
    /// A device reboots.
    Reboot { device: u8 },
}

impl Model for Protocol {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::new()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        // Before the first attempt is opened, the passage of time has no effect.
        if state.kitchen.attempts[0].is_some() {
            actions.push(Action::Tick);
        }
        self.add_log_actions(state, actions);
        BOTH.into_iter().for_each(|node| self.add_controller_actions(state, node, actions));
        BOTH.into_iter().for_each(|device| self.add_device_actions(state, device, actions));
        self.add_bus_actions(state, actions);
    }

    fn next_state(&self, before: &State, action: Action) -> Option<State> {
        let mut state = before.clone();
        self.act(&mut state, action);
        self.report(before, &mut state);
        state.dispatch();
        state.forget_decided_data(&self.guards, &self.bounds);
        state.forget_irrelevant_messages(&self.guards, &self.bounds);
        (state != *before).then_some(state)
    }

    /// Returns false once the last attempt has ended, because nothing new can happen after that.
    fn within_boundary(&self, state: &State) -> bool {
        state.devices.iter().all(|device| !device.tasks[ATTEMPTS - 1].state.is_over())
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::all()
    }
}

impl Protocol {
    fn add_log_actions(&self, state: &State, actions: &mut Vec<Action>) {
        let kitchen = &state.kitchen;
        actions.extend(kitchen.openings().map(|device| Action::Open { device }));
        // Once the last attempt is open, the only question is whether it starts. There is no need to explore what happens after that,
        // because the same cases are already explored for the first attempt.
        let Some(first) = kitchen.attempts[0].filter(|_| kitchen.attempts[ATTEMPTS - 1].is_none()) else { return };
        if kitchen.epoch < self.bounds.tenures && (!first.is_over() || !self.guards.commit_first) {
            actions.push(Action::TakeCharge);
        }
        actions.extend(first.is_in_outbox().then_some(Action::RequestCancel { attempt: 0 }));
        actions.push(Action::Prove);
        for device in BOTH {
            let d = usize::from(device);
            let works = first.device == device && !first.is_over();
            match (state.leader().judged[d], state.leader().overdue[d]) {
                (Some(_), _) => actions.push(Action::JudgeDevice { device }),
                (None, Some(_)) => actions.push(Action::DeadlinesDue { device }),
                // Skip idle devices, because the loss of an idle device does not affect any checked property.
                (None, None) if works && !kitchen.devices[d].is_lost => {
                    actions.extend([Action::Judge { device }, Action::ProposeDeadlines { device }]);
                }
                (None, None) => {}
            }
        }
    }

    fn add_controller_actions(&self, state: &State, node: u8, actions: &mut Vec<Action>) {
        let controller = &state.controllers[usize::from(node)];
        if controller.epoch == 0 {
            return;
        }
        let view = controller.sees(&state.kitchen);
        if !self.guards.commit_first && controller.view.is_some() {
            actions.extend(view.openings().map(|device| Action::OpenAlone { node, device }));
        }
        for device in BOTH {
            let is_of_use = view.attempts.iter().flatten().any(|a| a.device == device && a.is_in_outbox());
            match controller.admitted[usize::from(device)] {
                Some(_) => actions.push(Action::Answer { node, device }),
                None if is_of_use && controller.quorum_holds(&self.guards, &self.bounds) => {
                    actions.push(Action::Admit { node, device });
                }
                None => {}
            }
        }
    }

    fn add_device_actions(&self, state: &State, device: u8, actions: &mut Vec<Action>) {
        let robot = &state.devices[usize::from(device)];
        for attempt in 0..ATTEMPTS {
            if robot.may_start(attempt, &self.guards, &self.bounds) {
                actions.push(Action::Start { device, attempt });
            }
            match robot.tasks[attempt].state {
                TaskState::Running => actions.push(Action::End { device, attempt }),
                TaskState::Waiting if attempt == 0 => actions.push(Action::Expire { device, attempt }),
                _ => {}
            }
        }
        // Don't explore reboots or new epochs for a device that has no pending messages or open tasks. These events have the same effect if
        // they happen later, so nothing is missed.
        let is_addressed = state.bus.iter().any(|m| m.is_for(device)) || robot.tasks.iter().any(|t| t.is_open());
        if is_addressed {
            let may_reboot =
                state.record.reboots < self.bounds.reboots && state.kitchen.attempts[ATTEMPTS - 1].is_none();
            actions.extend(may_reboot.then_some(Action::Reboot { device }));
            actions.extend((robot.fence + 1..=state.kitchen.epoch).map(|epoch| Action::HearEpoch { device, epoch }));
        }
    }

    fn add_bus_actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend(state.bus.iter().map(|message| match message {
            Message::Report(report) => Action::RecordReport(*report),
            Message::Cmd(_) | Message::Lease(_) => Action::Receive(*message),
        }));
    }

    /// Sends a report after every change to a device's tasks, and after every reboot.
    fn report(&self, before: &State, state: &mut State) {
        for device in BOTH {
            let (old, new) = (&before.devices[usize::from(device)], &state.devices[usize::from(device)]);
            if (old.boot, old.rev()) != (new.boot, new.rev()) {
                let report = Report { device, boot: new.boot, rev: new.rev(), tasks: new.report() };
                state.bus.send(Message::Report(report));
            }
        }
    }

    /// Answers a heartbeat that has passed the quorum-lease check.
    pub fn answer(&self, state: &mut State, node: u8, device: u8) {
        let controller = &mut state.controllers[usize::from(node)];
        let Some(sent) = controller.admitted[usize::from(device)].take() else { return };
        let boot = controller.sees(&state.kitchen).devices[usize::from(device)].boot;
        // A lease that lists no attempts has no effect, so it is not sent.
        if let Some(open) = controller.names(device, boot, &state.kitchen, &self.guards).filter(|open| *open > 0) {
            let lease = Lease { device, boot, epoch: controller.epoch, sent, open };
            state.bus.send(Message::Lease(lease));
        }
    }
}
