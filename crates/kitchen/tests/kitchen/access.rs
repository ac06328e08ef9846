//! Tests adding, using and revoking access tokens. Administrators must not be able to lock themselves out.

use brigade_kitchen::people::access::{LIFE_MS_MAX, TOKENS_MAX};
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Command, Entry, Event, Kitchen, NewToken, Refusal, Reply, Role, TokenHash, TokenId};

use crate::line::Line;

fn id(text: &str) -> TokenId {
    text.parse().expect("a valid ID")
}

fn hash(n: usize) -> TokenHash {
    format!("{n:064x}").try_into().expect("64 digits")
}

/// Returns a token that never expires. Its ID and hash are derived from `n`.
fn token(name: &str, role: Role, n: usize) -> NewToken {
    NewToken { id: id(&format!("t{n}")), name: name.to_owned(), role, hash: hash(n), life_ms: None }
}

fn add(line: &mut Line, new: NewToken) -> Reply {
    line.request(Command::AddToken { new, first: false, actor: "root".to_owned() })
}

fn revoke(line: &mut Line, token: &str, even_last: bool) -> Reply {
    line.request(Command::RevokeToken { token: id(token), even_last, actor: "root".to_owned() })
}

#[test]
fn adding_and_revoking_tokens_emits_events() {
    let mut line = Line::bare();
    assert_eq!(add(&mut line, token("ann", Role::Operator, 1)), Reply::Done);
    let kept = line.kitchen().token(&id("t1")).expect("the token exists").clone();
    assert_eq!((kept.new.name.as_str(), kept.added_by.as_str(), kept.used_hour), ("ann", "root", None));
    let added = |e: &Event| matches!(e, Event::TokenAdded { name, actor, .. } if name == "ann" && actor == "root");
    assert!(line.events.iter().any(added));
    assert_eq!(revoke(&mut line, "t1", false), Reply::Done);
    assert!(line.kitchen().token(&id("t1")).is_none());
    assert!(line.events.iter().any(|e| matches!(e, Event::TokenRevoked { name, .. } if name == "ann")));
    assert!(matches!(revoke(&mut line, "t1", false), Reply::Refused(Refusal::UnknownToken { .. })));
    line.assert_sound();
}

#[test]
fn retried_add_token_keeps_original_hash() {
    let mut line = Line::bare();
    add(&mut line, token("ann", Role::Operator, 1));
    let again = NewToken { hash: hash(7), ..token("ann", Role::Operator, 1) };
    assert_eq!(add(&mut line, again), Reply::Unchanged);
    assert_eq!(line.kitchen().token(&id("t1")).expect("the token exists").new.hash, hash(1));
    let other = token("ann", Role::Admin, 1);
    assert!(matches!(add(&mut line, other), Reply::Refused(Refusal::TokenKeyReused { .. })));
    let twin = NewToken { id: id("t2"), ..token("bob", Role::Viewer, 1) };
    assert!(matches!(add(&mut line, twin), Reply::Refused(Refusal::Invalid { .. })), "duplicate token hash");
    line.assert_sound();
}

#[test]
fn last_permanent_admin_token_cannot_be_revoked() {
    let mut line = Line::bare();
    add(&mut line, token("root", Role::Admin, 1));
    add(&mut line, NewToken { life_ms: Some(60_000), ..token("temp", Role::Admin, 2) });
    add(&mut line, token("ann", Role::Operator, 3));
    let last = revoke(&mut line, "t1", false);
    assert!(matches!(last, Reply::Refused(Refusal::LastAdmin { .. })), "expiring tokens do not count: {last:?}");
    assert_eq!(revoke(&mut line, "t2", false), Reply::Done);
    assert_eq!(revoke(&mut line, "t3", false), Reply::Done);
    add(&mut line, token("second", Role::Admin, 4));
    assert_eq!(revoke(&mut line, "t1", false), Reply::Done);
    // With `even_last`, the last admin token can be revoked too. This is meant for kitchens that have another admin token in their
    // configuration.
    assert_eq!(revoke(&mut line, "t4", true), Reply::Done);
    assert!(!line.kitchen().has_lasting_admin());
    line.assert_sound();
}

#[test]
fn initial_admin_token_is_added_only_once() {
    let mut line = Line::bare();
    let mut first =
        |n| line.request(Command::AddToken { new: token("admin", Role::Admin, n), first: true, actor: String::new() });
    assert_eq!((first(1), first(2)), (Reply::Done, Reply::Unchanged));
    assert_eq!(line.kitchen().tokens().count(), 1);
}

#[test]
fn token_use_is_recorded_once_per_hour() {
    let mut line = Line::bare();
    add(&mut line, token("ann", Role::Viewer, 1));
    let mut note = |hour| line.request(Command::NoteTokenUse { token: id("t1"), hour });
    assert_eq!((note(500), note(500), note(499)), (Reply::Done, Reply::Unchanged, Reply::Unchanged));
    assert_eq!(note(501), Reply::Done);
    let gone = line.request(Command::NoteTokenUse { token: id("t2"), hour: 501 });
    assert!(matches!(gone, Reply::Refused(Refusal::UnknownToken { .. })));
    assert_eq!(line.kitchen().token(&id("t1")).expect("the token exists").used_hour, Some(501));
    line.assert_sound();
}

#[test]
fn add_token_validates_input_and_enforces_limit() {
    let mut line = Line::bare();
    for name in ["", "ann: bob", "ann\nbob", "ann bob", &"x".repeat(49)] {
        let refused = add(&mut line, token(name, Role::Viewer, 1));
        assert!(matches!(refused, Reply::Refused(Refusal::Invalid { .. })), "{name:?}");
    }
    for life_ms in [0, 999, LIFE_MS_MAX + 1] {
        let refused = add(&mut line, NewToken { life_ms: Some(life_ms), ..token("ann", Role::Viewer, 1) });
        assert!(matches!(refused, Reply::Refused(Refusal::Invalid { .. })), "{life_ms}");
    }
    for n in 0..TOKENS_MAX {
        assert_eq!(add(&mut line, token("zoë", Role::Viewer, n)), Reply::Done);
    }
    assert!(matches!(add(&mut line, token("ann", Role::Viewer, TOKENS_MAX)), Reply::Refused(Refusal::Invalid { .. })));
    line.assert_sound();
}

#[test]
fn debug_output_omits_token_hash() {
    let new = token("ann", Role::Viewer, 0xabcdef);
    let command = Command::AddToken { new, first: false, actor: "root".to_owned() };
    let mut line = Line::bare();
    line.request(command.clone());
    let shown = format!("{command:?} {:?} {:?}", line.kitchen(), line.events);
    assert!(shown.contains("ann") && !shown.contains("abcdef"), "{shown}");
}

#[test]
fn data_directory_without_tokens_can_be_opened() {
    let mut rows = Line::bare().kitchen().rows();
    rows.retain(|(key, _)| key[0] != b't');
    let mut kitchen = Kitchen::from_rows(rows).expect("the kitchen can read its own rows");
    assert_eq!(kitchen.tokens().count(), 0);
    let command = Command::AddToken { new: token("ann", Role::Admin, 1), first: true, actor: "root".to_owned() };
    let wall = 1_785_242_096_789;
    let applied = kitchen.apply(9, &Entry { at: 5_000, wall, epoch: None, asked: None, command }, &InMemory::new());
    assert_eq!(applied.reply, Reply::Done);
    let again = Kitchen::from_rows(kitchen.rows()).expect("the kitchen can read its own rows");
    assert_eq!(again.token(&id("t1")).map(|t| t.added_wall), Some(wall));
    assert_eq!(again, kitchen);
}

#[test]
fn restored_token_is_suspended_until_it_is_added_again() {
    let mut line = Line::bare();
    (1..=2).for_each(|n| drop(add(&mut line, token("ann", Role::Admin, n))));
    crate::doubts::restore(&mut line);
    let list_suspended = |line: &Line| Vec::from_iter(line.kitchen().tokens().map(|token| token.is_suspended));
    assert_eq!(list_suspended(&line), [true, true]);
    assert_eq!(add(&mut line, token("ann", Role::Admin, 2)), Reply::Done);
    assert_eq!(list_suspended(&line), [true, false]);
    assert_eq!(revoke(&mut line, "t1", false), Reply::Done);
}

#[test]
fn revocation_ends_unused_links_for_and_by_owner() {
    let mut line = Line::bare();
    add(&mut line, token("ann", Role::Operator, 1));
    for (link, by, person) in
        [("second", "root", "ann"), ("friend", "ann: at the till", "bob"), ("other", "root", "cleo")]
    {
        line.call_as(by, Role::Admin);
        let purpose = serde_json::json!({ "person": { "name": person, "role": "operator", "is_root": false } });
        let new =
            serde_json::json!({ "id": link, "hash": hash(0), "purpose": purpose, "uses_max": 1, "life_ms": 60_000 });
        crate::allergies::ask(&mut line, serde_json::json!({ "change_enrolment": { "invite": new } }));
    }
    revoke(&mut line, "t1", false);
    let open = line.kitchen().enrolment().invitations().filter(|link| link.check_open(line.kitchen().wall()).is_ok());
    assert_eq!(Vec::from_iter(open.map(|link| link.new.id.as_str())), ["other"]);
}
