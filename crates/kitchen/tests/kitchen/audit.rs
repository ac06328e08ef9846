//! Tests that a flood of requests of one kind does not evict audit records of other kinds.

use brigade_kitchen::people::audit::{RECORDS_MAX, Section, number_of};
use brigade_kitchen::state::rows::{encode, meta_key};
use brigade_kitchen::{Act, AuditContext, Command, Entry, Epoch, Gate, Kitchen, Meta, NewOrder, Rules};

use crate::line::{Replica, quick};

fn request(replica: &mut Replica, command: Command) {
    let entry = Entry { at: 0, wall: 0, epoch: Some(Epoch(0)), asked: Some(AuditContext::default()), command };
    replica.apply(replica.kitchen.index() + 1, &entry);
}

/// Sets the counters directly, to avoid applying a million entries.
fn change_meta(replica: &mut Replica, change: impl FnOnce(&mut Meta)) {
    let mut meta = replica.kitchen.meta();
    change(&mut meta);
    replica.written.insert(meta_key(), encode(&meta));
    replica.kitchen = Kitchen::from_rows(replica.written.clone()).unwrap();
}

fn list_numbers(replica: &Replica) -> Vec<u64> {
    replica.archive.keys().filter_map(|key| number_of(key)).collect()
}

fn put_recipe(id: &str) -> Command {
    Command::PutRecipe { recipe: quick(id, Gate::None) }
}

/// Sends five requests: an order, a leadership transfer, a request that is refused, and two requests that change nothing.
fn flood(replica: &mut Replica, round: u32) {
    let (id, items) = (format!("o{round}").parse().unwrap(), vec!["plain".parse().unwrap()]);
    request(replica, Command::PlaceOrder(NewOrder::new(id, items)));
    request(replica, Command::NoteAct { act: Act::Transfer { to: Some(99) }, refused: None });
    request(replica, Command::CancelOrder { order: "unknown".parse().unwrap(), reason: String::new() });
    request(replica, Command::Drain { draining: false });
    request(replica, put_recipe("plain"));
}

#[test]
fn flood_does_not_evict_recipe_and_hold_records() {
    let mut replica = Replica::default();
    request(&mut replica, Command::RaiseRules { to: Rules::NEWEST });
    request(&mut replica, put_recipe("plain"));
    request(&mut replica, Command::HoldZone { zone: String::new(), held: true, actor: String::new() });
    flood(&mut replica, 0);
    change_meta(&mut replica, |meta| {
        meta.audited = RECORDS_MAX;
        for section in Section::ALL {
            meta.audit_sections[section as usize].records = section.records_max();
        }
    });
    (1..=10).for_each(|round| flood(&mut replica, round));
    let last_round = RECORDS_MAX + 46..=RECORDS_MAX + 50;
    assert_eq!(list_numbers(&replica), [1, 2].into_iter().chain(last_round).collect::<Vec<_>>());
}

#[test]
fn old_audit_records_are_evicted_by_recipe_changes_but_not_by_flood() {
    let mut replica = Replica::default();
    request(&mut replica, put_recipe("plain"));
    change_meta(&mut replica, |meta| (meta.rules, meta.audited) = (Rules(3), RECORDS_MAX));
    request(&mut replica, Command::RaiseRules { to: Rules::NEWEST });
    flood(&mut replica, 0);
    assert!(list_numbers(&replica).contains(&1));
    request(&mut replica, put_recipe("other"));
    assert!(!list_numbers(&replica).contains(&1));
}
