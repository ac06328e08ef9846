//! Answers one question on every node: are the devices obeying a current controller? `node.rs` starts this task.
//!
//! A device accepts leases only from the newest epoch, and confirms them in its heartbeats. A node that hears no confirmation itself, such
//! as a witness, asks the others. The answer must never affect votes or leases.

pub(crate) mod contact;
mod desertion;
pub(super) mod hearsay;
pub(super) mod neglect;
pub(super) mod receipts;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use desertion::Desertion;
use hearsay::Peers;
use receipts::Leased;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;
use tracing::{info, warn};

use brigade_host::clock::boottime_ms;
use brigade_host::task;
use brigade_kitchen::{Command, Device, Kitchen, Life, Millis, Standing, StandstillWatch};
use brigade_net::tls::Dialer;
use brigade_replica::RaftNode;

use super::Status;
use super::liveness::heartbeats::HeartbeatRecorder;
use crate::headline::Control;

const CHECK_EVERY: Duration = Duration::from_millis(200);

/// A device confirms a lease with its next heartbeat, so the newest known lease is normally up to two intervals old. It counts for this
/// much longer, which covers a failover.
const SPARE_MS: Millis = 1_500;

/// Shorter heartbeat intervals are rounded up to this one, because the limits must still cover a failover.
const HEARTBEAT_MS_MIN: Millis = 1_000;

/// Number of attempts to record a standstill, one a second. Reports count a repeated record once.
const RECORD_ATTEMPTS: usize = 5;

/// Keeps `Status::control` up to date until this future is dropped, and records each standstill that this node ends.
pub(crate) async fn follow(
    node: RaftNode,
    dialer: Dialer,
    recorder: Arc<HeartbeatRecorder>,
    status: Arc<watch::Sender<Status>>,
) {
    let mut peers = Peers::new(dialer);
    let mut evidence = Evidence::default();
    let mut records = JoinSet::new();
    let mut pizzas = StandstillWatch::default();
    let mut desertion = Desertion::default();
    loop {
        let now = boottime_ms();
        let tenure = {
            let status = status.borrow();
            // A leader task that hangs never says that its tenure has ended.
            (status.in_charge && node.is_leading()).then_some(status.tenures)
        };
        evidence.note_tenure(tenure, now);
        evidence.note_devices(node.with_kitchen(find_quickest_heartbeat_ms), now);
        let mut receipts = recorder.lock_receipts().take();
        node.with_kitchen(|kitchen| receipts.retain(|leased| kitchen.device(&leased.device).is_some_and(is_own)));
        peers.collect(now).into_iter().for_each(|at| evidence.note_hearsay(at));
        let mut ended: Vec<_> = receipts.iter().filter_map(|leased| evidence.note_lease(leased)).collect();
        let suspected = find_neglect(&node, &recorder, now);
        let is_urgent = evidence.is_overdue(0, now) || suspected.or(evidence.neglected_since).is_some();
        if evidence.heartbeat_ms.is_some() {
            peers.ask(&node, is_urgent, now);
        }
        ended.extend(evidence.note_neglect(if node.is_leading() { suspected } else { peers.find_neglect() }, now));
        for standstill in ended {
            records.spawn(record_standstill(node.clone(), standstill));
        }
        while records.try_join_next().is_some() {}
        recorder.lock_receipts().obeyed_at = evidence.obeyed_at;
        recorder.lock_receipts().neglected_since = evidence.neglected_since;
        let control = conclude(&node, &evidence, now).unwrap_or_else(|| peers.find_cause(&node, recorder.report()));
        status.send_if_modified(|status| status.set_control(control, now));
        watch_brokers(&node, &recorder, &mut desertion, control, now);
        watch_pizzas(&node, &mut pizzas, control, &status).await;
        task::pause(CHECK_EVERY).await;
    }
}

/// Adds the brokers to this node's diagnosis. Devices also leave a healthy broker if the leader fails them.
fn watch_brokers(
    node: &RaftNode,
    recorder: &HeartbeatRecorder,
    desertion: &mut Desertion,
    control: Control,
    now: Millis,
) {
    if control == Control::Unknown || contact::is_deposed(node) || !node.list_stalls().is_empty() {
        desertion.excuse();
    }
    desertion.note_epoch(node.with_kitchen(Kitchen::epoch), now);
    let (urls, subscribed_at): (Vec<_>, Vec<_>) = recorder.list_brokers().into_iter().unzip();
    let deserted = desertion.observe(&recorder.pulses(), &subscribed_at, now);
    let unreached = urls.iter().zip(&subscribed_at).filter(|(_, at)| at.is_none());
    node.update_diagnosis(|diagnosis| {
        diagnosis.unreached_brokers = unreached.map(|(url, _)| url.clone()).collect();
        diagnosis.deserted_brokers = deserted.into_iter().filter_map(|link| urls.get(link).cloned()).collect();
    });
}

/// The last resort. Time without control does not count, because it has an alarm of its own. Nor does time without the leader's entries,
/// because the pizzas then advance unseen.
async fn watch_pizzas(node: &RaftNode, watch: &mut StandstillWatch, control: Control, status: &watch::Sender<Status>) {
    if !matches!(control, Control::Obeyed | Control::Unobserved) || contact::find_long_silence(node).await.is_some() {
        *watch = StandstillWatch::default();
    }
    let now = node.now();
    let waited_ms = node.with_kitchen(|kitchen| watch.observe(kitchen, now));
    let long_wait = node.with_kitchen(|kitchen| watch.find_long_wait(kitchen, now));
    status.send_if_modified(|status| std::mem::replace(&mut status.long_wait, long_wait.clone()) != long_wait);
    let is_stuck = waited_ms.is_some();
    if status.send_if_modified(|status| std::mem::replace(&mut status.is_cooking_stuck, is_stuck) != is_stuck) {
        match waited_ms {
            Some(ms) => warn!("Orders are waiting, but no pizza has advanced for {} s", ms / 1_000),
            None => info!("No order waits in vain any more"),
        }
    }
}

fn is_own(device: &Device) -> bool {
    device.standing != Standing::Retired && device.uncontrolled.is_none()
}

fn list_switched_on(kitchen: &Kitchen) -> impl Iterator<Item = &Device> {
    kitchen.devices().filter(|device| is_own(device) && device.life != Life::Lost)
}

fn find_neglect(node: &RaftNode, recorder: &HeartbeatRecorder, now: Millis) -> Option<Millis> {
    let kitchen = node.kitchen();
    let devices: Vec<&Device> = list_switched_on(&kitchen).collect();
    let receipts = recorder.lock_receipts();
    receipts.waits.find_starved_stage(&devices, now).or(receipts.unconfirmed_since)
}

/// Returns None if no device is expected to send heartbeats.
pub(super) fn find_quickest_heartbeat_ms(kitchen: &Kitchen) -> Option<Millis> {
    list_switched_on(kitchen).map(|device| device.facts.heartbeat_ms.max(HEARTBEAT_MS_MIN)).min()
}

/// Returns None if devices should have confirmed a lease, and none has.
fn conclude(node: &RaftNode, evidence: &Evidence, now: Millis) -> Option<Control> {
    let kitchen = node.kitchen();
    if kitchen.devices().all(|device| device.standing == Standing::Retired) {
        Some(Control::Unobserved)
    } else if evidence.heartbeat_ms.is_none() {
        Some(Control::DevicesOff)
    } else if evidence.is_overdue(SPARE_MS, now) {
        None
    } else if evidence.was_partial {
        Some(Control::Unanswered)
    } else {
        Some(Control::Obeyed)
    }
}

async fn record_standstill(node: RaftNode, span: Range<Millis>) {
    let duration_ms = span.end - span.start;
    info!(duration_ms, "The devices had no lease for {duration_ms} ms");
    for _ in 0..RECORD_ATTEMPTS {
        let epoch = node.with_kitchen(Kitchen::epoch);
        let command = Command::NoteStandstill { ended_ms_ago: boottime_ms().saturating_sub(span.end), duration_ms };
        if node.propose(command, Some(epoch)).await.is_ok() {
            return;
        }
        sleep(Duration::from_secs(1)).await;
    }
}

/// The leases that are known to have arrived. All times are in milliseconds (CLOCK_BOOTTIME).
#[derive(Default)]
struct Evidence {
    obeyed_at: Option<Millis>,
    /// The shortest heartbeat interval of the devices that are switched on.
    heartbeat_ms: Option<Millis>,
    /// The latest check at which no device was switched on. The first one needs time for its first lease.
    idle_at: Option<Millis>,
    /// The number of this node's current tenure, and the check before its start.
    tenure: Option<(u64, Millis)>,
    checked_at: Millis,
    /// Start of a standstill that `neglect` has found.
    neglected_since: Option<Millis>,
    /// True if all leases were missing during it, so that `note_lease` measures it.
    is_total: bool,
    /// True if other devices had leases during it, so that it is more than an ordinary failover.
    was_partial: bool,
}

impl Evidence {
    fn note_tenure(&mut self, tenure: Option<u64>, now: Millis) {
        if self.tenure.map(|(number, _)| number) != tenure {
            self.tenure = tenure.map(|number| (number, self.checked_at));
        }
        self.checked_at = now;
    }

    fn note_devices(&mut self, heartbeat_ms: Option<Millis>, now: Millis) {
        self.heartbeat_ms = heartbeat_ms;
        if heartbeat_ms.is_none() {
            self.idle_at = Some(now);
        }
    }

    /// Records another node's evidence. The node in charge must hear of its own leases itself, or it would miss the end of a standstill.
    fn note_hearsay(&mut self, obeyed_at: Millis) {
        if self.tenure.is_none_or(|(_, since)| obeyed_at < since) {
            self.obeyed_at = self.obeyed_at.max(Some(obeyed_at));
        }
    }

    /// Returns the standstill that this lease has ended, if this node has granted it.
    fn note_lease(&mut self, leased: &Leased) -> Option<Range<Millis>> {
        let before = self.obeyed_at;
        self.obeyed_at = before.max(Some(leased.at));
        // A device that has just been switched on has not been waiting.
        let before = before.filter(|before| leased.booted_at <= *before)?;
        let (_, since) = self.tenure.filter(|(_, since)| *since <= leased.at)?;
        let heartbeat_ms = self.heartbeat_ms.unwrap_or(HEARTBEAT_MS_MIN);
        // Tolerate one lost heartbeat, unless the leader has changed. An inferred lease may be known only from an older report.
        let normal_ms = match (leased.is_inferred, before < since) {
            (true, _) => 2 * heartbeat_ms + SPARE_MS,
            (false, true) => 5 * heartbeat_ms / 4,
            (false, false) => 5 * heartbeat_ms / 2,
        };
        (leased.at > before + normal_ms).then_some(before..leased.at)
    }

    /// Returns the standstill that has just ended, if this node is in charge.
    fn note_neglect(&mut self, since: Option<Millis>, now: Millis) -> Option<Range<Millis>> {
        if since.is_some() {
            self.neglected_since = self.neglected_since.or(since);
            let is_total = self.is_overdue(SPARE_MS / 3, now);
            self.is_total |= is_total;
            self.was_partial |= !is_total;
            return None;
        }
        self.was_partial = false;
        let began = self.neglected_since.take()?;
        (!std::mem::take(&mut self.is_total) && self.tenure.is_some()).then_some(began..now)
    }

    /// Returns true if a device should have confirmed a lease more than `spare_ms` ago.
    fn is_overdue(&self, spare_ms: Millis, now: Millis) -> bool {
        let latest = self.obeyed_at.max(self.idle_at);
        self.heartbeat_ms.is_some_and(|heartbeat_ms| latest.is_none_or(|at| now > at + 2 * heartbeat_ms + spare_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lease(at: Millis) -> Leased {
        Leased { device: "oven1".parse().unwrap(), at, booted_at: 0, is_inferred: false }
    }

    fn take_charge_at(now: Millis) -> Evidence {
        let mut evidence = Evidence { heartbeat_ms: Some(1_000), checked_at: now, ..Evidence::default() };
        evidence.note_tenure(Some(1), now);
        evidence
    }

    #[test]
    fn standstill_runs_from_last_lease_to_next() {
        let mut evidence = take_charge_at(16_900);
        let leases = [9_000, 10_000, 17_000, 9_500, 18_000, 20_000, 25_000].map(lease);
        let standstills: Vec<_> = leases.iter().filter_map(|leased| evidence.note_lease(leased)).collect();
        assert_eq!(standstills, [10_000..17_000, 20_000..25_000]);
        assert_eq!(evidence.note_lease(&Leased { booted_at: 89_000, ..lease(90_000) }), None, "it was switched off");
    }

    #[test]
    fn partial_standstill_is_still_reported_when_it_becomes_total() {
        let mut evidence = take_charge_at(10_000);
        evidence.note_lease(&lease(10_000));
        let checks = [(Some(7_000), 10_500), (Some(7_000), 13_000), (None, 13_200), (Some(10_000), 13_400)];
        let reported = checks.map(|(since, now)| {
            evidence.note_neglect(since, now);
            evidence.was_partial
        });
        assert_eq!(reported, [true, true, false, false]);
    }

    #[test]
    fn evidence_is_missing_at_start_and_expires() {
        let mut evidence = take_charge_at(10_000);
        assert!(evidence.is_overdue(SPARE_MS, 10_000));
        evidence.note_lease(&lease(10_000));
        assert_eq!([13_500, 13_501].map(|now| evidence.is_overdue(SPARE_MS, now)), [false, true]);
    }
}
