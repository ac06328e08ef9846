//! Tests devices that break one rule each. The report must flag that rule. It may flag other rules only if the same flaw necessarily breaks
//! them too.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use brigade_conform::{Error, Hand, Hands};
use brigade_device_sim::sim::{Place, Record, World};
use brigade_mqtt::broker::testing::AnyBroker;
use brigade_protocol::{DeviceId, DeviceKind};

use crate::broken::{DEVICE, FlawedDevice};
use crate::flaws::Flaw;
use crate::support::{failures, judge, judge_signed, reasons, try_to_judge};

/// Test cases. Each consists of a flaw, the kind of device, the rule that the flaw breaks, and other rules that the flaw may also break.
const CASES: [(Flaw, DeviceKind, &str, &[&str]); 88] = [
    (Flaw::WrongClientId, DeviceKind::Camera, "C2", &[]),
    (Flaw::NoWill, DeviceKind::Camera, "R1.1", &[]),
    (Flaw::WillWithWrongN, DeviceKind::Camera, "M4", &[]),
    (Flaw::OmitsFactsAfterConnecting, DeviceKind::Camera, "R1.2", &[]),
    (Flaw::IgnoresMessagesWithUnknownFields, DeviceKind::Camera, "C7", &[]),
    (Flaw::StateNotRetained, DeviceKind::Camera, "T2", &[]),
    (Flaw::StateWithQos0, DeviceKind::Camera, "T2", &[]),
    (Flaw::ObeysRetainedMessages, DeviceKind::Camera, "R2.2", &[]),
    (Flaw::IgnoresBootOfInstructions, DeviceKind::Camera, "R2.3", &[]),
    (Flaw::IgnoresEpochOfInstructions, DeviceKind::Camera, "R2.4", &[]),
    (Flaw::RemembersStaleIds, DeviceKind::Camera, "R2.5", &[]),
    (Flaw::IgnoresRepeatedInstructions, DeviceKind::Camera, "R2.6", &[]),
    (Flaw::ObeysOutdatedHolds, DeviceKind::Camera, "R2.8", &[]),
    (Flaw::RunsTasksCancelledBeforeArrival, DeviceKind::Camera, "R2.9", &[]),
    // R6.1 may also fail, because a task that has already ended is run a second time.
    (Flaw::RunsAttemptsTwice, DeviceKind::Camera, "R3.1", &["R6.1"]),
    (Flaw::RunsRejectedAttempts, DeviceKind::Camera, "R3.2", &[]),
    // A device that forgets IDs immediately also fails the ten-second retention check.
    (Flaw::ForgetsAcknowledgedAttempts, DeviceKind::Camera, "R3.3", &["R7.2"]),
    (Flaw::ForgetsAfterFiveSeconds, DeviceKind::Camera, "R7.2", &[]),
    // A device that starts tasks without a lease also breaks every rule about waiting tasks.
    (
        Flaw::StartsWithoutLease,
        DeviceKind::BeforeOven,
        "R4.1",
        &[
            "R1.3", "R2.2", "R2.6", "R4.2", "R4.3", "R4.4", "R4.5", "R4.6", "R4.9", "R4.10", "R7.3", "R8.3", "R10.2",
            "H1", "M16",
        ],
    ),
    (Flaw::TakesAnyLease, DeviceKind::BeforeOven, "R4.1", &[]),
    (Flaw::CountsLeaseFromReceipt, DeviceKind::Camera, "R4.2", &[]),
    (Flaw::IgnoresBootOfLeases, DeviceKind::Camera, "R4.3", &[]),
    // R4.9 may also fail, because the device accepts a delayed lease from a deposed controller.
    (Flaw::IgnoresEpochOfLeases, DeviceKind::Camera, "R4.4", &["R4.9"]),
    // R4.2 may also fail, because the device counts a late lease from its latest heartbeat.
    (Flaw::AcceptsOutdatedLeases, DeviceKind::Camera, "R4.5", &["R4.2"]),
    (Flaw::KeepsOmittedInstructions, DeviceKind::Camera, "R4.6", &[]),
    (Flaw::NoHeartbeatForTasks, DeviceKind::Camera, "R4.7", &[]),
    (Flaw::NoHeartbeatForEpochs, DeviceKind::Camera, "R4.8", &[]),
    (Flaw::KeepsLeasesOfLowerEpochs, DeviceKind::Camera, "R4.9", &[]),
    (Flaw::NeverExpiresTasks, DeviceKind::Camera, "R4.10", &[]),
    // With this flaw, a task that should wait for its lane to become free runs in another lane instead.
    (Flaw::AcceptsTwoTasksInOneLane, DeviceKind::Camera, "R5.4", &["R5.5", "R7.4"]),
    (Flaw::AcceptsUnknownInstructions, DeviceKind::Camera, "R5.11", &[]),
    // Forgotten tasks are never reported as ended, and no longer count towards the task limit.
    (Flaw::ForgetsEndedTasks, DeviceKind::Camera, "R7.1", &["R3.1", "R4.10", "R7.3"]),
    (Flaw::StopsTasksWhenDisconnected, DeviceKind::Camera, "R8.1", &[]),
    (Flaw::NeverStartsOrphanedTasks, DeviceKind::Camera, "R8.2", &[]),
    (Flaw::StartsOrphanedTasksLate, DeviceKind::Camera, "R8.3", &[]),
    (Flaw::NeverSwitchesBroker, DeviceKind::Camera, "R8.4", &[]),
    (Flaw::CountsAdditionalHeartbeats, DeviceKind::Camera, "R8.5", &[]),
    // A device without a watchdog also fails to limit how long a task stays on hold.
    (Flaw::NoWatchdog, DeviceKind::Camera, "R9.1", &["R9.3"]),
    (Flaw::CancelsUncancellableTasks, DeviceKind::AfterOven, "R10.3", &[]),
    (Flaw::ObeysOtherZones, DeviceKind::Camera, "H2", &[]),
    (Flaw::ConstantRev, DeviceKind::Camera, "M7", &[]),
    (Flaw::OldRevInHeartbeats, DeviceKind::Camera, "M12", &[]),
    (Flaw::UnroundedProgress, DeviceKind::Camera, "M10", &[]),
    // R4.10 may also fail, because the device reports a task as running after it has expired.
    (Flaw::TasksMoveBackward, DeviceKind::Camera, "R6.1", &["R4.10"]),
    (Flaw::ReusesBootId, DeviceKind::Camera, "R2.10", &[]),
    (Flaw::OmitsPizzaId, DeviceKind::Oven, "O1", &[]),
    (Flaw::OmitsPizzaId, DeviceKind::BeforeOven, "G1", &[]),
    // If the slot already holds a pizza, the device assumes that the pizza belongs to the new task, and accepts the task.
    (Flaw::TreatsOccupiedSlotAsLoaded, DeviceKind::Oven, "O3", &["R5.6"]),
    (Flaw::RemembersPizzaAfterReboot, DeviceKind::Oven, "O2", &[]),
    (Flaw::RemembersPizzaAfterReboot, DeviceKind::BeforeOven, "G2", &[]),
    (Flaw::WatchdogStopsBakes, DeviceKind::Oven, "R9.4", &[]),
    // A device that never reports OVERDUE also fails to report it after a power cut.
    (Flaw::NeverReportsOverdue, DeviceKind::Oven, "R9.5", &["R9.7"]),
    (Flaw::NotOverdueAfterReboot, DeviceKind::Oven, "R9.7", &[]),
    (Flaw::RejectsUnusualIds, DeviceKind::Camera, "C5", &[]),
    (Flaw::IgnoresZoneCommands, DeviceKind::Camera, "T1", &["H2", "H4", "H5", "R2.1", "R2.8"]),
    (Flaw::IgnoresEpochOfDownMessages, DeviceKind::Camera, "R2.1", &[]),
    // This flaw also affects resent instructions, because they keep their original, lower IDs.
    (Flaw::RequiresAscendingIds, DeviceKind::Camera, "R2.7", &["R2.6", "R2.8"]),
    (Flaw::RejectsDelayedTasks, DeviceKind::Camera, "R5.5", &["R7.4"]),
    (Flaw::IgnoresFactsRequestWhileHeld, DeviceKind::Camera, "R5.8", &[]),
    (Flaw::WrongDefaultForStartTime, DeviceKind::Camera, "M16", &[]),
    (Flaw::IgnoresHoldByLease, DeviceKind::Camera, "H3", &["T1", "H5"]),
    (Flaw::LeaseNeverEndsZoneHold, DeviceKind::Camera, "H4", &[]),
    (Flaw::ZoneResumeKeepsLeaseHold, DeviceKind::Camera, "H5", &[]),
    // The device only pretends to be on hold, and still accepts tasks. It also does not check the boot ID, epoch or ordering of hold
    // instructions.
    (Flaw::PretendsToBeHeld, DeviceKind::Camera, "H1", &["R2.3", "R2.4", "R2.8", "R5.2", "R5.7", "R8.3"]),
    (Flaw::MovesDuringHold, DeviceKind::BeforeOven, "H6", &[]),
    (Flaw::HoldPausesWatchdog, DeviceKind::Camera, "R9.3", &[]),
    (Flaw::IgnoresCancellation, DeviceKind::BeforeOven, "R10.1", &[]),
    // The R7.3 check also fails, because it waits for eight tasks to be reported as cancelled.
    (Flaw::ReportsCancelledAsExpired, DeviceKind::AfterOven, "R10.2", &["R7.3"]),
    (Flaw::IgnoresNewHeartbeatInterval, DeviceKind::Camera, "R5.10", &[]),
    (Flaw::ReportsUnsupportedAsInvalid, DeviceKind::Camera, "R5.1", &["R5.7", "R13.1"]),
    (Flaw::ReportsHeldAsBusy, DeviceKind::Camera, "R5.2", &["R5.7"]),
    (Flaw::ReportsInvalidAsUnsupported, DeviceKind::Camera, "R5.3", &["R5.7"]),
    (Flaw::ReportsOccupiedAsInvalid, DeviceKind::BeforeOven, "R5.6", &[]),
    (Flaw::ChecksModeFirst, DeviceKind::Camera, "R5.7", &[]),
    (Flaw::AcceptsSettingsWhileBusy, DeviceKind::Camera, "R5.9", &[]),
    (Flaw::AcceptsNinthUnacknowledgedTask, DeviceKind::Camera, "R7.3", &[]),
    (Flaw::AcceptsNinthActiveTask, DeviceKind::Camera, "R7.4", &[]),
    (Flaw::ReportsFewResults, DeviceKind::Camera, "M9", &[]),
    (Flaw::AlwaysIdle, DeviceKind::Camera, "M8", &[]),
    (Flaw::ConstantUptime, DeviceKind::Camera, "M13", &[]),
    // This flaw also delays the heartbeats that the device must send immediately.
    (Flaw::SlowHeartbeats, DeviceKind::Camera, "M14", &["R4.7", "R4.8", "R5.10"]),
    // M7 may also fail, because the device adds the results of state requests to its state message without incrementing `rev`.
    (Flaw::ReportsResultsOfStateRequests, DeviceKind::Camera, "M17", &["M7"]),
    // If the connection counter `n` decreases, new connections can't be distinguished from old ones.
    (Flaw::DecreasesN, DeviceKind::Camera, "M2", &["R1.1", "R8.4"]),
    // The boot ID in the birth message differs from the one in heartbeats, so a reboot can't be recognised either.
    (Flaw::WrongBootInConn, DeviceKind::Camera, "M1", &["M3", "R1.4", "R2.10", "R8.4"]),
    (Flaw::FactsOutOfBounds, DeviceKind::Camera, "M5", &[]),
    (Flaw::MovesAfterReboot, DeviceKind::Camera, "R1.4", &["R9.2", "R10.1"]),
    (Flaw::AcceptsAnyBakeDuration, DeviceKind::Oven, "R9.8", &[]),
    (Flaw::IgnoresHeatOff, DeviceKind::Oven, "R9.9", &[]),
];

/// Starts a device with the given flaw. Returns callbacks that perform the test steps that normally need a person.
fn power_up(flaw: Flaw, kind: DeviceKind, kitchen: &str, broker: &str) -> Hands {
    let world = Arc::new(World::new(Record::in_memory()));
    let start = {
        let (kitchen, broker, world) = (kitchen.to_owned(), broker.to_owned(), world.clone());
        move || tokio::spawn(FlawedDevice::new(flaw, kind, &kitchen, &broker, world.clone()).run())
    };
    let running = Arc::new(Mutex::new(start()));
    let slot = Place::new(DEVICE.parse::<DeviceId>().unwrap(), 0);
    let (full, empty) = ((world.clone(), slot.clone()), (world, slot));
    Hands {
        power_cycle: Hand::Call(Box::new(move || {
            let mut running = running.lock().unwrap();
            running.abort();
            *running = start();
            Ok(())
        })),
        load: Hand::Call(Box::new(move || {
            let (world, slot) = &full;
            world.put(slot.clone(), "something".parse().unwrap()).map_err(|mishap| format!("{mishap:?}"))
        })),
        clear: Hand::Call(Box::new(move || {
            let (world, slot) = &empty;
            world.take_away(slot).map(drop).ok_or("the slot was already empty".to_owned())
        })),
        still: Hand::Call(Box::new(move || match flaw {
            Flaw::MovesAfterReboot => Err("the arm is still completing its last movement".to_owned()),
            _ => Ok(()),
        })),
    }
}

/// Maximum number of devices tested in parallel. Testing more would slow down a busy machine and cause timing-sensitive checks to fail.
const PARALLEL_MAX: usize = 27;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes 4 minutes and may fail on a busy machine; `make long-conform` runs it"]
async fn report_lists_the_broken_rule_for_each_flawed_device() {
    let broker = AnyBroker::all().remove(0);
    let mut wrong = Vec::new();
    let chosen: Option<Vec<String>> =
        std::env::var("FLAW").ok().map(|names| names.split(',').map(str::to_owned).collect());
    let is_chosen = |flaw: Flaw| chosen.as_ref().is_none_or(|names| names.contains(&format!("{flaw:?}")));
    let cases: Vec<_> = CASES.iter().filter(|case| is_chosen(case.0)).collect();
    for some in cases.chunks(PARALLEL_MAX) {
        let judged = some.iter().map(|(flaw, kind, rule, also)| {
            let (kitchen, url) = (format!("{flaw:?}.{kind:?}"), broker.url());
            async move {
                let hands = power_up(*flaw, *kind, &kitchen, &url);
                let report = judge(&url, &kitchen, DEVICE, hands).await;
                let failed = report.failed();
                eprintln!("{flaw:?} {rule}: {failed:?}, {} skipped, {} ms", report.skipped().len(), report.took_ms);
                let is_fine = failed.contains(rule) && failed.iter().all(|id| id == rule || also.contains(id));
                (!is_fine).then(|| format!("{flaw:?} should break {rule}, but broke {failed:?}\n{}", failures(&report)))
            }
        });
        wrong.extend(futures::future::join_all(judged).await.into_iter().flatten());
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn conforming_device_has_no_failures() {
    let broker = AnyBroker::all().remove(0);
    let report =
        judge(&broker.url(), "none", DEVICE, power_up(Flaw::None, DeviceKind::Camera, "none", &broker.url())).await;
    assert!(report.failed().is_empty(), "{}", failures(&report));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn device_without_keys_accepts_signed_messages_but_fails_signature_rules() {
    let broker = AnyBroker::all().remove(0);
    let hands = power_up(Flaw::None, DeviceKind::Camera, "unsigned", &broker.url());
    let report = judge_signed(&broker.url(), "unsigned", DEVICE, hands, &["T1", "R12"]).await;
    assert_eq!(report.failed(), ["R12.1", "R12.2", "R12.3", "R12.4"], "{}", failures(&report));
}

/// On a busy machine, a failed check is repeated. The retry of C2 is skipped, because the first attempt couldn't cut the connection.
#[tokio::test]
async fn failure_on_busy_machine_is_reported_if_retry_is_skipped() {
    let broker = AnyBroker::all().remove(0);
    let hands = power_up(Flaw::WrongClientId, DeviceKind::Camera, "busy", &broker.url());
    tokio::spawn(block_runtime_repeatedly());
    let report = try_to_judge(&broker.url(), "busy", DEVICE, hands, &["C2"]).await.unwrap();
    assert_eq!(report.failed(), ["C2"], "{}", reasons(&report));
    assert!(failures(&report).contains("ms late"), "the timers were never late, so this run proves nothing");
}

/// Delays all timers of a single-threaded runtime, as a busy machine does.
async fn block_runtime_repeatedly() {
    let mut interval = tokio::time::interval(Duration::from_secs(2));
    loop {
        interval.tick().await;
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// A device can't be tested at all if its messages can't be decoded. The error must say which rule the messages violate.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn malformed_message_error_includes_rule_and_reason() {
    let broker = AnyBroker::all().remove(0);
    let unread = [
        (Flaw::NoErrorsField, "M6", "missing field `errors`"),
        (Flaw::OversizedFacts, "C6", "at most 16384 are allowed"),
        (Flaw::NoVersion, "C8", "`v`"),
    ];
    let judged = unread.map(|(flaw, rule, why)| {
        let (kitchen, url) = (format!("{flaw:?}"), broker.url());
        async move {
            let _hands = power_up(flaw, DeviceKind::Camera, &kitchen, &url);
            let error = try_to_judge(&url, &kitchen, DEVICE, Hands::default(), &[]).await.unwrap_err().to_string();
            assert!(error.contains(rule) && error.contains(why), "{flaw:?}: {error}");
        }
    });
    futures::future::join_all(judged).await;
}

/// The bench must not interfere with the controller of a working kitchen.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn run_stops_if_another_controller_is_active() {
    let broker = AnyBroker::all().remove(0);
    let _hands = power_up(Flaw::None, DeviceKind::Camera, "busy", &broker.url());
    let mut controller = crate::session_controller::Controller::connect(&broker.url(), &"busy".parse().unwrap()).await;
    controller.until_known(DEVICE).await;
    let judged = async { try_to_judge(&broker.url(), "busy", DEVICE, Hands::default(), &[]).await };
    let error = tokio::select! {
        judged = judged => judged.unwrap_err(),
        () = controller.until::<()>("nothing", |_| None) => unreachable!("this controller never stops"),
    };
    assert!(matches!(error, Error::Busy { .. }), "{error}");
}
