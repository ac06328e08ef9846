//! Invitations, and the access that they grant.

use brigade_kitchen::enrolment::{EnrolmentRefusal, INVITATIONS_MAX};
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Command, Entry, Kitchen, Refusal, Reply, Role};
use serde_json::{Value, json};

const LIFE_MS: u64 = 60_000;

#[derive(Default)]
struct Site {
    kitchen: Kitchen,
    wall: u64,
}

fn hash(n: u64) -> String {
    format!("{n:064x}")
}

fn refused(why: EnrolmentRefusal) -> Reply {
    Reply::Refused(Refusal::Enrolment { why })
}

fn describe_node(host: &str, heartbeat_ms: u64, is_witness: bool) -> Value {
    let timers = json!({ "heartbeat_ms": heartbeat_ms, "election_min_ms": 3 * heartbeat_ms, "election_max_ms": 6 * heartbeat_ms });
    let (token, broker) = (hash(heartbeat_ms), (!is_witness).then(|| format!("mqtts://{host}")));
    json!({ "node": { "node_min": 2, "peer": host, "api": host, "broker": broker, "password": "", "token": token, "timers": timers } })
}

fn describe_devices(machine: u64, names: &[&str]) -> Value {
    let passwords: serde_json::Map<_, _> = names.iter().map(|name| ((*name).to_owned(), json!("$7$"))).collect();
    json!({ "devices": { "machine": hash(machine), "passwords": passwords } })
}

impl Site {
    fn change(&mut self, change: Value) -> Reply {
        let command = Command::ChangeEnrolment(serde_json::from_value(change).unwrap());
        let entry = Entry { at: self.wall, wall: self.wall, epoch: None, asked: None, command };
        self.kitchen.apply(self.kitchen.index() + 1, &entry, &InMemory::new()).reply
    }

    fn invite(&mut self, id: &str, purpose: Value, uses_max: u32) -> Reply {
        self.change(json!({ "invite": { "id": id, "hash": hash(0), "purpose": purpose, "uses_max": uses_max, "life_ms": LIFE_MS } }))
    }

    fn redeem(&mut self, id: &str, claim: u64, newcomer: Value) -> Reply {
        self.change(json!({ "redeem": { "invitation": id, "claim": hash(claim), "newcomer": newcomer } }))
    }

    fn list_nodes(&self) -> Vec<u64> {
        self.kitchen.enrolment().members().map(|member| member.node).collect()
    }

    fn list_devices(&self) -> Vec<&str> {
        self.kitchen.enrolment().pairings().map(|(id, _)| id.as_str()).collect()
    }
}

#[test]
fn invitation_counts_each_claim_once_and_ends() {
    let mut site = Site::default();
    for id in ["counted", "revoked", "expired"] {
        site.invite(id, json!("devices"), 1);
    }
    assert_eq!(site.redeem("counted", 1, describe_devices(1, &["a"])), Reply::Done);
    assert_eq!(site.redeem("counted", 2, describe_devices(2, &["b"])), refused(EnrolmentRefusal::UsedUp));
    site.change(json!({ "revoke_invitation": { "invitation": "revoked" } }));
    assert_eq!(site.redeem("revoked", 2, describe_devices(2, &["b"])), refused(EnrolmentRefusal::Revoked));
    site.wall = LIFE_MS;
    assert_eq!(site.redeem("expired", 2, describe_devices(2, &["b"])), refused(EnrolmentRefusal::Expired));
    assert_eq!(
        site.redeem("counted", 1, describe_devices(1, &["a"])),
        Reply::Unchanged,
        "a retry outlives the invitation"
    );
    assert_eq!(site.list_devices(), ["a"]);
}

#[test]
fn device_code_admits_no_node() {
    let mut site = Site::default();
    site.invite("i", json!("devices"), 1);
    let wrong = refused(EnrolmentRefusal::WrongPurpose { purpose: "a device".to_owned() });
    assert_eq!(site.redeem("i", 1, describe_node("box", 50, false)), wrong);
    assert!(site.list_nodes().is_empty() && site.kitchen.tokens().next().is_none());
}

#[test]
fn cell_is_paired_whole_or_not_at_all() {
    let mut site = Site::default();
    site.invite("i", json!("devices"), 9);
    site.redeem("i", 1, describe_devices(1, &["oven"]));
    let taken = EnrolmentRefusal::DeviceTaken { device: "oven".parse().unwrap() };
    assert_eq!(site.redeem("i", 2, describe_devices(2, &["arm", "oven"])), refused(taken));
    for name in ["all", "ctl", "controller", "a:b"] {
        let reserved = EnrolmentRefusal::DeviceName { device: name.parse().unwrap() };
        assert_eq!(site.redeem("i", 2, describe_devices(2, &["arm", name])), refused(reserved));
    }
    assert_eq!(site.list_devices(), ["oven"]);
    assert_eq!(site.redeem("i", 3, describe_devices(1, &["arm", "oven"])), Reply::Done, "a cell can grow");
}

#[test]
fn removed_device_does_not_return_with_its_old_code() {
    let mut site = Site::default();
    site.invite("i", json!("devices"), 9);
    site.redeem("i", 1, describe_devices(1, &["arm"]));
    assert_eq!(site.change(json!({ "unpair": { "device": "arm" } })), Reply::Done);
    assert_eq!(site.redeem("i", 1, describe_devices(1, &["arm"])), refused(EnrolmentRefusal::UsedUp));
    assert!(site.list_devices().is_empty());
}

#[test]
fn nodes_get_new_ids_and_timers_only_grow() {
    let mut site = Site::default();
    site.invite("i", json!("node"), 9);
    site.redeem("i", 1, describe_node("slow", 200, true));
    site.redeem("i", 2, describe_node("fast", 50, false));
    site.redeem("i", 3, describe_node("fast", 100, false));
    assert_eq!(site.list_nodes(), [2, 4], "a new attempt from an address replaces the unfinished one");
    assert_eq!(site.kitchen.enrolment().timers().unwrap().heartbeat_ms, 200);
    let tokens: Vec<_> =
        site.kitchen.tokens().map(|token| (token.new.id.as_str(), token.new.role, token.is_root)).collect();
    assert_eq!(tokens, [("node-2", Role::Viewer, false), ("node-4", Role::Admin, true)]);
}

#[test]
fn person_gets_a_token_under_their_full_name() {
    let mut site = Site::default();
    let person = |name, role, is_root| json!({ "person": { "name": name, "role": role, "is_root": is_root } });
    assert_eq!(site.invite("i", person("ann: bob", "viewer", false), 1), refused(EnrolmentRefusal::Name { max: 48 }));
    assert_eq!(site.invite("i", person("ann", "viewer", true), 1), refused(EnrolmentRefusal::RootRole));
    site.invite("i", person("Anna D'Amico", "operator", false), 1);
    site.redeem("i", 1, json!({ "person": { "token": hash(7) } }));
    let token = site.kitchen.tokens().next().unwrap();
    assert_eq!((&*token.new.name, token.new.role, token.ends_wall()), ("Anna D'Amico", Role::Operator, None));
}

#[test]
fn ended_invitations_make_room_for_new_ones() {
    let mut site = Site::default();
    (0..INVITATIONS_MAX).for_each(|n| drop(site.invite(&format!("i{n}"), json!("node"), 1)));
    assert_eq!(
        site.invite("more", json!("node"), 1),
        refused(EnrolmentRefusal::TooManyInvitations { max: INVITATIONS_MAX })
    );
    site.wall = LIFE_MS;
    assert_eq!(site.invite("more", json!("node"), 1), Reply::Done);
    assert_eq!(site.kitchen.enrolment().invitations().count(), INVITATIONS_MAX);
}

#[test]
fn restore_ends_access_of_old_machines_but_keeps_backend() {
    let mut site = Site::default();
    site.invite("nodes", json!("node"), 2);
    site.invite("devices", json!("devices"), 2);
    site.redeem("nodes", 1, describe_node("box", 50, false));
    site.redeem("devices", 2, describe_devices(1, &["arm"]));
    site.change(json!({ "link_backend": { "urls": ["https://office"], "token": "t" } }));
    assert_eq!(Kitchen::from_rows(site.kitchen.rows()).unwrap().enrolment(), site.kitchen.enrolment());
    site.kitchen = site.kitchen.restored(2, 1_000).unwrap();
    assert!(site.list_nodes().is_empty() && site.list_devices().is_empty() && site.kitchen.tokens().next().is_none());
    assert!(site.kitchen.enrolment().invitations().next().is_none() && site.kitchen.enrolment().backend().is_some());
}
