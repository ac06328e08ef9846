//! The parts of rules G1 and R13.2 that reach into an oven. They run only if the user names a slot that is safe to use.

use std::str::FromStr;

use super::super::bench::Bench;
use super::super::{Stop, expect};
use brigade_protocol::{Act, Action, DeviceId, Hold, Id, Lane, Millis, TaskStart, TaskState};

/// Planned duration of a transfer. An arm that scales its speed must not hurry into an oven.
const TRANSFER_MS: Millis = 4_000;

/// An oven's slot, written as `oven1/0`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Slot {
    pub oven: DeviceId,
    pub slot: Lane,
}

impl FromStr for Slot {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = |(oven, slot): (&str, &str)| Some(Self { oven: oven.parse().ok()?, slot: slot.parse().ok()? });
        text.split_once('/').and_then(parse).ok_or("expected an oven and a slot, such as oven1/0")
    }
}

impl Bench {
    /// Returns true if this run moves the robot into an oven.
    pub(super) fn has_transfers(&self) -> bool {
        self.transfer_slot.is_some() && (self.offers(Action::Load) || self.offers(Action::Unload))
    }

    /// Checks the gripper's contents after each transfer that the robot has. The slot is empty afterwards.
    pub(super) async fn check_transfers(&mut self) -> Result<(), Stop> {
        if self.offers(Action::Load) {
            let load = self.prepare_transfer(Action::Load).await?;
            self.finish_task(&load).await?;
            self.expect_gripper(None, "load").await?;
        }
        if self.offers(Action::Unload) {
            let unload = match self.offers(Action::Load) {
                true => self.create_transfer(Action::Unload.into()),
                false => self.prepare_transfer(Action::Unload).await?,
            };
            self.finish_task(&unload).await?;
            self.expect_gripper(Some(&unload.pizza), "unload").await
        } else {
            let discard = self.create_transfer(Action::Discard.into());
            self.finish_task(&discard).await
        }
    }

    /// Stops a transfer halfway with its watchdog, and sends the robot home from there. The slot is empty afterwards.
    pub(super) async fn check_home_from_slot(&mut self) -> Result<(), Stop> {
        let action = if self.offers(Action::Load) { Action::Load } else { Action::Unload };
        let transfer = TaskStart { max_ms: Some(TRANSFER_MS / 2), ..self.prepare_transfer(action).await? };
        self.run_task(&transfer).await?;
        self.wait_for_end(&transfer.attempt).await?;
        self.expect_standstill("the transfer's end").await?;
        let home = self.create_transfer(Act::home());
        self.finish_task(&home).await?;
        self.expect_standstill("FINISHED").await?;
        let gripper = self.task_of(Action::Discard, TRANSFER_MS);
        self.finish_task(&gripper).await?;
        let slot = self.create_transfer(Action::Discard.into());
        self.run_task(&slot).await?;
        // The pizza may not have reached the slot, so this discard may fail.
        self.wait_for_end(&slot.attempt).await.map(drop)
    }

    fn offers(&self, action: Action) -> bool {
        self.facts().action(action).is_some()
    }

    fn create_transfer(&mut self, act: Act) -> TaskStart {
        let mut task = TaskStart { act, ..self.task_of(Action::Discard, TRANSFER_MS) };
        task.params.oven = self.transfer_slot.as_ref().map(|it| it.oven.clone());
        task.params.slot = self.transfer_slot.as_ref().map(|it| it.slot);
        task
    }

    /// Puts a pizza where the transfer begins, and returns the transfer.
    async fn prepare_transfer(&mut self, action: Action) -> Result<TaskStart, Stop> {
        let mut transfer = self.create_transfer(action.into());
        if action == Action::Load {
            let prep = self.task_of(Action::Prep, super::super::work::SHORT_MS);
            self.finish_task(&prep).await?;
            transfer.pizza = prep.pizza;
        } else {
            self.perform_manual_step(|hands| &mut hands.load, "load").await?;
        }
        Ok(transfer)
    }

    async fn finish_task(&mut self, task: &TaskStart) -> Result<(), Stop> {
        self.run_task(task).await?;
        let state = self.wait_for_end(&task.attempt).await?;
        let code = self.line(&task.attempt).map(|line| format!("{} {}", line.code, line.detail)).unwrap_or_default();
        expect(state == TaskState::Finished, || {
            (format!("`{}` to be FINISHED", task.act.as_str()), format!("{state:?} {code}"))
        })?;
        self.acknowledge(&task.attempt).await
    }

    async fn expect_gripper(&mut self, pizza: Option<&Id>, action: &str) -> Result<(), Stop> {
        let wanted = Vec::from_iter(pizza.map(|pizza| Hold { lane: self.lane(), pizza: Some(pizza.clone()) }));
        let expected = format!("the gripper to hold {} after `{action}`", pizza.map_or("nothing", Id::as_str));
        self.wait_for(&expected, self.limit_ms(), |seen| (seen.state.as_ref()?.holds == wanted).then_some(())).await
    }
}
