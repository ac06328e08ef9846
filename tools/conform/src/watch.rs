//! Validates every message from the device, regardless of the rule under test. Checks the format, `rev` and task state transitions.

use std::collections::{BTreeMap, BTreeSet};

use brigade_mqtt as mqtt;
use brigade_protocol::{
    Attempt, Condition, Conn, ConnState, Error, Facts, Heartbeat, Leaf, Message, Millis, State, TaskState,
};

/// Maximum `typ_ms` and `max_ms` that a device may declare for an action: four hours.
const ACTION_MS_MAX: Millis = 4 * 3_600_000;
/// Maximum `orphan_ms` that a device may declare.
const ORPHAN_MS_MAX: Millis = 600_000;
/// Allowed range for the heartbeat interval that a device declares.
const HEARTBEAT_MS: std::ops::RangeInclusive<Millis> = 20..=60_000;

/// The device's latest messages, and the first violation of each rule.
#[derive(Debug, Default)]
pub(super) struct Watch {
    last: Option<State>,
    conn: Option<Conn>,
    beat: Option<Heartbeat>,
    acknowledged: BTreeSet<Attempt>,
    /// True if the connection has dropped since the last state message, so messages may have been missed.
    is_gap: bool,
    /// The `rev` before and after an unexplained jump. It breaks M7 only if a heartbeat arrives before the next `conn` message, because a
    /// reconnecting device may deliver a queued state ahead of its birth message.
    rev_jump: Option<(u64, u64)>,
    violations: BTreeMap<&'static str, (String, String)>,
}

impl Watch {
    /// If this rule has been violated, returns the expected behaviour and the actual behaviour.
    pub(super) fn violation(&self, rule: &str) -> Option<&(String, String)> {
        self.violations.get(rule)
    }

    /// Returns all violations as text.
    pub(super) fn all(&self) -> impl Iterator<Item = String> {
        self.violations.iter().map(|(rule, (expected, came))| format!("{rule}: expected {expected}, received {came}"))
    }

    /// Records that the bench has acknowledged an attempt. The device may then remove that attempt from its task list.
    pub(super) fn acknowledged(&mut self, attempt: &Attempt) {
        self.acknowledged.insert(attempt.clone());
    }

    /// Checks a message from the device.
    pub(super) fn check_message(&mut self, leaf: Leaf, message: &mqtt::Message, decoded: &Result<Message, Error>) {
        if !message.is_retained() {
            let (qos, shown) = (u8::from(message.wants_ack()), String::from_utf8_lossy(message.payload()));
            self.check_rule(qos == leaf.qos(), "T2", || {
                (format!("{leaf} with QoS {}", leaf.qos()), format!("QoS {qos}: {shown}"))
            });
        } else if !leaf.retain() {
            self.check_rule(false, "T2", || (format!("{leaf} not retained"), "it was retained".to_owned()));
        }
        match decoded {
            Err(error) => self.record_malformed(leaf, error),
            Ok(Message::State(state)) if !message.is_retained() => self.check_state(state),
            Ok(Message::Facts(facts)) => self.check_facts(facts),
            Ok(Message::Conn(conn)) if !message.is_retained() => self.check_conn(conn),
            Ok(Message::Heartbeat(beat)) => self.check_heartbeat(beat),
            Ok(_) => {}
        }
    }

    fn check_rule(&mut self, is_kept: bool, rule: &'static str, violation: impl FnOnce() -> (String, String)) {
        if !is_kept && !self.violations.contains_key(rule) {
            self.violations.insert(rule, violation());
        }
    }

    fn record_malformed(&mut self, leaf: Leaf, error: &Error) {
        let of_form = match leaf {
            Leaf::Conn => "M1",
            Leaf::Facts => "M5",
            Leaf::State => "M6",
            Leaf::Hb => "M11",
            Leaf::Obs | Leaf::Lease | Leaf::Cmd | Leaf::AllCmd | Leaf::Leader => "C6",
        };
        let rule = match error {
            Error::TooLarge { .. } | Error::Topic { .. } => "C6",
            Error::Version { .. } => "C8",
            Error::Form { why, .. } if brigade_types::error_text::find_missing_field(why) == Some("v") => "C8",
            Error::Form { .. } => of_form,
        };
        self.check_rule(false, rule, || (format!("a valid {leaf} message"), error.to_string()));
    }

    fn check_facts(&mut self, facts: &Facts) {
        let of_actions = facts.actions.iter().all(|a| a.typ_ms <= ACTION_MS_MAX && a.max_ms <= ACTION_MS_MAX);
        let is_fine = facts.proto == brigade_protocol::VERSION
            && HEARTBEAT_MS.contains(&facts.hb_ms)
            && facts.orphan_ms <= ORPHAN_MS_MAX
            && !facts.lanes.is_empty()
            && facts
                .layout
                .validate(facts.kind, &facts.lanes, facts.conveyor, |action| facts.action(action).is_some())
                .is_ok()
            && of_actions;
        self.check_rule(is_fine, "M5", || ("facts within their bounds".to_owned(), format!("{facts:?}")));
    }

    fn check_conn(&mut self, conn: &Conn) {
        (self.is_gap, self.rev_jump) = (true, None);
        // Ignore will messages here, because the will from an old connection may arrive after the birth message of a new one. The contents
        // of will messages are validated by the check for rule M4.
        if conn.st != ConnState::Online {
            return;
        }
        let before = self.conn.replace(conn.clone()).filter(|before| before.boot == conn.boot);
        let of_birth = before.map_or(0, |before| before.n);
        let is_fine = conn.n >= of_birth.max(1);
        self.check_rule(is_fine, "M2", || (format!("n of at least {}", of_birth.max(1)), format!("{}", conn.n)));
    }

    fn check_heartbeat(&mut self, beat: &Heartbeat) {
        if let Some((from, to)) = self.rev_jump.take() {
            self.check_rule(false, "M7", || (format!("rev {from} or {}", from + 1), format!("rev {to}")));
        }
        if let Some(before) = self.beat.replace(beat.clone()).filter(|before| before.boot == beat.boot) {
            let is_next = beat.seq > before.seq;
            self.check_rule(is_next, "M11", || (format!("s above {}", before.seq), beat.seq.to_string()));
            let is_later = beat.up_ms >= before.up_ms;
            self.check_rule(is_later, "M13", || {
                (format!("`up` to be at least {}", before.up_ms), beat.up_ms.to_string())
            });
        }
    }

    fn check_state(&mut self, state: &State) {
        let is_gap = std::mem::take(&mut self.is_gap);
        let runs = state.tasks.iter().any(|line| line.st == TaskState::Running);
        let is_fine = match state.cond {
            Condition::Execute => runs,
            Condition::Idle => !runs,
            Condition::Held | Condition::Suspended | Condition::Stopped | Condition::Aborted => true,
        };
        self.check_rule(is_fine, "M8", || ("EXECUTE if and only if a task is running".to_owned(), shown(state)));
        let mut lanes: Vec<_> = state.holds.iter().map(|hold| hold.lane).collect();
        lanes.dedup();
        self.check_rule(lanes.len() == state.holds.len(), "M8", || {
            ("at most one entry for each lane in holds".to_owned(), shown(state))
        });
        let is_step = state.tasks.iter().all(|line| line.pct.is_none_or(|pct| pct % 10 == 0 && pct <= 100));
        self.check_rule(is_step, "M10", || ("pct in steps of 10".to_owned(), shown(state)));
        if let Some(before) = self.last.replace(state.clone()).filter(|before| before.boot == state.boot) {
            self.check_state_change(&before, state, is_gap);
        }
    }

    fn check_state_change(&mut self, before: &State, state: &State, is_gap: bool) {
        let is_same = state.rev == before.rev;
        self.check_rule(!is_same || state == before, "M7", || {
            (format!("no state change while rev is {}: {}", before.rev, shown(before)), shown(state))
        });
        self.check_rule(state.rev >= before.rev, "M7", || {
            (format!("rev of at least {}", before.rev), format!("rev {}", state.rev))
        });
        if !is_gap && state.rev.saturating_sub(before.rev) > 1 {
            self.rev_jump.get_or_insert((before.rev, state.rev));
        }
        for was in &before.tasks {
            match state.tasks.iter().find(|line| line.attempt == was.attempt) {
                Some(is) => self.check_rule(is_forward(was.st, is.st), "R6.1", || {
                    (format!("{} to move forward from {:?}", was.attempt.id, was.st), format!("{:?}", is.st))
                }),
                None => {
                    let is_kept = self.acknowledged.contains(&was.attempt);
                    self.check_rule(is_kept, "R7.1", || {
                        (format!("{} in tasks until it is acknowledged", was.attempt.id), shown(state))
                    });
                }
            }
        }
    }
}

/// True if rule 6 allows this transition. Intermediate states may go unreported, so a short task can appear to jump from waiting to
/// ended.
fn is_forward(from: TaskState, to: TaskState) -> bool {
    match from {
        TaskState::Waiting => true,
        TaskState::Running | TaskState::Paused => to != TaskState::Waiting,
        TaskState::Finished | TaskState::Failed | TaskState::Cancelled | TaskState::Expired => from == to,
    }
}

fn shown(state: &State) -> String {
    serde_json::to_string(state).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    const BOOT: u64 = 7;

    fn watch_revs(revs: &[u64]) -> Watch {
        let mut watch = Watch::default();
        revs.iter().for_each(|rev| watch.check_state(&state(*rev)));
        watch
    }

    fn state(rev: u64) -> State {
        let state = json!({
            "boot": format!("{BOOT:016x}"), "rev": rev, "mode": "AUTOMATIC", "cond": "IDLE", "estop": false,
            "fence": { "epoch": 1 }, "holds": [], "tasks": [], "cmds": [], "errors": [],
        });
        from_value(state).unwrap()
    }

    fn breaks_m7_at_next_heartbeat(mut watch: Watch) -> bool {
        watch.check_heartbeat(&Heartbeat { boot: BOOT, seq: 1, rev: 1, up_ms: 0 });
        watch.violation("M7").is_some()
    }

    fn birth() -> Conn {
        Conn { boot: BOOT, n: 2, st: ConnState::Online }
    }

    #[test]
    fn skipped_rev_without_reconnect_breaks_m7() {
        assert!(breaks_m7_at_next_heartbeat(watch_revs(&[1, 3, 4])));
        assert!(!breaks_m7_at_next_heartbeat(watch_revs(&[1, 2, 2, 3])));
    }

    #[test]
    fn skipped_rev_after_birth_message_is_allowed() {
        let mut watch = watch_revs(&[1]);
        watch.check_conn(&birth());
        watch.check_state(&state(3));
        assert!(!breaks_m7_at_next_heartbeat(watch));
    }

    #[test]
    fn skipped_rev_just_before_birth_message_is_allowed() {
        let mut watch = watch_revs(&[1, 3]);
        watch.check_conn(&birth());
        assert!(!breaks_m7_at_next_heartbeat(watch));
    }

    #[test]
    fn lower_rev_breaks_m7_despite_reconnect() {
        let mut watch = watch_revs(&[3, 2]);
        watch.check_conn(&birth());
        assert!(breaks_m7_at_next_heartbeat(watch));
    }
}
