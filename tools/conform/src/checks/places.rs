//! Checks what a device reports about its slots and grippers, and what it remembers after a reboot.

use super::super::bench::Bench;
use super::super::seen::Seen;
use super::super::work::{LONG_MS, SHORT_MS};
use super::super::{Stop, expect, skip};
use brigade_protocol::{Action, Hold, Id, Op};

impl Bench {
    /// Checks that the first lane holds the given pizza.
    fn expect_pizza(&self, pizza: &Id) -> Result<(), Stop> {
        let (lane, holds) = (self.lane(), &self.state().holds);
        let is_so = holds.iter().any(|hold| *hold == Hold { lane, pizza: Some(pizza.clone()) });
        expect(is_so, || (format!("lane {lane} to hold {pizza}"), format!("{holds:?}")))
    }
}

pub(super) async fn oven_reports_pizza_being_baked(bench: &mut Bench) -> Result<(), Stop> {
    if !bench.is_oven() {
        return skip("this device is not an oven");
    }
    let (task, _) = bench.start_task(LONG_MS).await?;
    bench.expect_pizza(&task.pizza)
}

pub(super) async fn occupied_slot_does_not_count_as_loaded(bench: &mut Bench) -> Result<(), Stop> {
    if !bench.is_oven() {
        return skip("this device is not an oven");
    }
    bench.require_loading()?;
    bench.make_due().await?;
    let task = bench.task(LONG_MS);
    let id = bench.instruct(Op::TaskStart(task.clone()));
    bench.result(id).await?;
    bench.allow_start(id);
    bench.expect_not_run(&task.attempt, "its slot was loaded before the instruction arrived, not after").await
}

pub(super) async fn gripper_reports_its_pizza(bench: &mut Bench) -> Result<(), Stop> {
    if bench.has_transfers() {
        bench.check_transfers().await?;
        if bench.action() != Action::Prep {
            return Ok(());
        }
        bench.reset_device().await?;
    }
    if bench.action() != Action::Prep {
        return skip("this device has no testable action that puts a pizza into its gripper");
    }
    let (task, _) = bench.start_task(LONG_MS).await?;
    bench.fresh_state().await?;
    bench.expect_pizza(&task.pizza)?;
    bench.wait_for_end(&task.attempt).await?;
    bench.expect_pizza(&task.pizza)?;
    let discard = bench.task_of(Action::Discard, SHORT_MS);
    bench.run_task(&discard).await?;
    let is_empty = |seen: &Seen| seen.state.as_ref()?.holds.is_empty().then_some(());
    bench.wait_for("an empty gripper after discard", bench.limit_ms() + LONG_MS, is_empty).await
}

pub(super) async fn reboot_changes_boot_id(bench: &mut Bench) -> Result<(), Stop> {
    let reboot = bench.reboot().await?;
    let (before, after) = (reboot.boot_before, reboot.birth.boot);
    expect(after != before, || (format!("a boot other than {before:016x}"), format!("{after:016x}")))
}

pub(super) async fn machine_stands_still_after_reboot(bench: &mut Bench) -> Result<(), Stop> {
    match bench.reboot().await?.is_still {
        None => skip(
            "no message reports whether the machine has stopped: pass --still COMMAND, which must exit with 0 if it has",
        ),
        Some(still) => expect(still.is_ok(), || {
            let why = still.clone().err().unwrap_or_default();
            ("mode STARTUP until the machine has stopped".to_owned(), why)
        }),
    }
}

pub(super) async fn rebooted_oven_reports_unknown_pizza(bench: &mut Bench) -> Result<(), Stop> {
    if !bench.is_oven() {
        return skip("this device is not an oven");
    }
    expect_unknown_pizza(bench).await
}

pub(super) async fn rebooted_gripper_reports_unknown_pizza(bench: &mut Bench) -> Result<(), Stop> {
    if bench.action() != Action::Prep {
        return skip("this device has no testable action that puts a pizza into its gripper");
    }
    expect_unknown_pizza(bench).await
}

async fn expect_unknown_pizza(bench: &mut Bench) -> Result<(), Stop> {
    let holds = bench.reboot().await?.state.holds;
    expect(holds.iter().all(|hold| hold.pizza.is_none()), || {
        ("pizza null after a reboot".to_owned(), format!("{holds:?}"))
    })
}

pub(super) async fn bake_for_another_belt_is_rejected(bench: &mut Bench) -> Result<(), Stop> {
    let Some(belt) = bench.facts().conveyor else { return skip("this device is not a conveyor") };
    for travel_ms in [None, Some(belt.travel_ms + 1)] {
        let mut task = bench.task(belt.travel_ms);
        task.params.travel_ms = travel_ms;
        bench.expect_refusal(&task, brigade_protocol::CommandResult::RejectedInvalid).await?;
    }
    Ok(())
}
