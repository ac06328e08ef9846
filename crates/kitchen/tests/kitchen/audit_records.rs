//! The audit record that one log entry leaves.

use brigade_kitchen::command::Act;
use brigade_kitchen::people::audit::number_of;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{AuditContext, AuditOutcome, AuditRecord, Command, Entry, Kitchen};

#[test]
fn entry_without_api_request_is_not_audited() {
    let entry = Entry { at: 5, wall: 9, epoch: None, asked: None, command: Command::Drain { draining: true } };
    let rows = Kitchen::default().apply(7, &entry, &InMemory::new()).archive;
    assert!(rows.iter().all(|row| brigade_kitchen::people::audit::number_of(&row.key).is_none()));
}

#[test]
fn audit_record_contains_action_and_outcome() {
    let mut kitchen = Kitchen::default();
    let token = || "t1".parse().unwrap();
    let note = |refused: Option<&str>| {
        let act = Act::Join { node: 4, peer: "k4:7300".into() };
        Command::NoteAct { act, refused: refused.map(str::to_owned) }
    };
    let hold = || Command::HoldZone { zone: String::new(), held: true, actor: "ann".into() };
    let cases = [
        (hold(), "hold_kitchen kitchen", AuditOutcome::Done, ""),
        (hold(), "hold_kitchen kitchen", AuditOutcome::Unchanged, ""),
        (
            Command::RevokeToken { token: token(), even_last: false, actor: "ann".into() },
            "revoke_token tokens/t1",
            AuditOutcome::Refused,
            "there is no token t1: see /v1/tokens",
        ),
        (note(None), "join_cluster cluster node 4 at k4:7300", AuditOutcome::Begun, ""),
        (note(Some("too slow")), "join_cluster cluster node 4 at k4:7300", AuditOutcome::Refused, "too slow"),
    ];
    for (n, (command, named, outcome, refusal)) in (1..).zip(cases) {
        let asked = Some(AuditContext { actor: "ann".into(), reason: "smoke".into(), ..AuditContext::default() });
        let entry = Entry { at: 5, wall: 9, epoch: None, asked: asked.clone(), command };
        let applied = kitchen.apply(n, &entry, &InMemory::new());
        let row = applied.archive.iter().find(|row| number_of(&row.key) == Some(n)).expect("it was recorded");
        let record = AuditRecord::read(row.value.as_ref().unwrap()).unwrap();
        let what = [&*record.action, &record.object, &record.detail].join(" ");
        assert_eq!((what.trim(), record.outcome, &*record.refusal), (named, outcome, refusal));
        assert_eq!((record.index, record.wall, Some(record.asked)), (n, 9, asked));
    }
}
