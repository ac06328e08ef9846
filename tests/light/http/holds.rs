//! Tests that only the owner can lift a hold or end maintenance. Other users need an override, which is audited.

use brigade_controller::leader::dispatch::zones_due;
use brigade_controller::leader::memory::Memory;
use brigade_kitchen::{Command, DeviceKind, Facts};
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::ctl::ctl;
use crate::http::remake::{announce_devices, facts};
use crate::http::site::{Site, User};
use crate::http::support::Kitchen;

/// All the ways to stop work. Each tuple contains the resource's URL path, the action and the zone.
const STOPS: [(&str, &str, Option<&str>); 4] = [
    ("/v1/devices/a1", "hold", None),
    ("/v1/devices/b1", "maintenance", None),
    ("/v1/kitchen", "hold", None),
    ("/v1/kitchen", "hold", Some("north")),
];

fn in_zone(zone: Option<&str>, mut body: Value) -> Value {
    if let Some(zone) = zone {
        body["zone"] = zone.into();
    }
    body
}

fn is_stopped(view: &Value) -> bool {
    view["held"] == true || view["standing"] == "MAINTENANCE" || view["held_zones"][0].is_string()
}

async fn open_with_two_operators() -> (Site, User, User) {
    let site = Site::open().await;
    let (ann, bob) = (site.add_user("ann", "operator").await, site.add_user("bob", "operator").await);
    move_robot(&site, "north").await;
    (site, ann, bob)
}

async fn move_robot(site: &Site, zone: &str) {
    let facts = Facts { zone: zone.to_owned(), ..facts(DeviceKind::AfterOven) };
    site.apply(Command::RecordFacts { device: "a1".parse().unwrap(), boot: 7, facts }).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn overriding_hold_requires_owner_name_and_reason() {
    let (site, ann, bob) = open_with_two_operators().await;
    for (object, stop, zone) in STOPS {
        let (stop, resume) = (format!("{object}/{stop}"), format!("{object}/resume"));
        let held = ann.post(&stop, in_zone(zone, json!({ "reason": "cleaning" }))).await.expect(StatusCode::OK);
        assert_eq!([&held["holds"][0]["owner"], &held["holds"][0]["reason"]], ["ann", "cleaning"]);
        let attempts = [
            json!({}),
            json!({ "actor": "ann", "reason": "hurry" }),
            json!({ "override": ["ann"], "reason": " " }),
            json!({ "override": ["ann"], "reason": "\u{200d}" }),
            json!({ "override": ["eve"], "reason": "hurry" }),
        ];
        for (user, body) in attempts.iter().flat_map(|body| [(&bob, body), (&site.root, body)]) {
            let refused = user.post(&resume, in_zone(zone, body.clone())).await.problem(409, "held-by-other");
            assert_eq!(refused["owners"], json!(["ann"]));
        }
        assert!(is_stopped(&bob.read(object).await));
        let body = in_zone(zone, json!({ "override": ["ann"], "reason": "Ann left" }));
        assert!(!is_stopped(&bob.post(&resume, body).await.expect(StatusCode::OK)));
        let record = &bob.read("/v1/audit").await["items"][0];
        assert_eq!([&record["actor"], &record["overrides"][0], &record["reason"]], ["bob", "ann", "Ann left"]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shared_hold_lasts_until_last_owner_resumes() {
    let (_site, ann, bob) = open_with_two_operators().await;
    for (object, stop, zone) in STOPS {
        for (first, last) in [(&ann, &bob), (&bob, &ann)] {
            let steps = [(&ann, stop, true), (&bob, stop, true), (first, "resume", true), (last, "resume", false)];
            for (user, action, expected) in steps {
                let view = user.post(&format!("{object}/{action}"), in_zone(zone, json!({}))).await;
                assert_eq!(is_stopped(&view.expect(StatusCode::OK)), expected, "{object}/{action}");
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn signing_hold_replaces_only_hold_that_it_names() {
    let (_site, ann, bob) = open_with_two_operators().await;
    let hold = async |user: &User, body| {
        let view = user.post("/v1/kitchen/hold", body).await.expect(StatusCode::OK);
        let describe =
            |hold: &Value| format!("{}/{}", hold["owner"].as_str().unwrap(), hold["reason"].as_str().unwrap());
        Vec::from_iter(view["holds"].as_array().unwrap().iter().map(describe))
    };
    hold(&ann, json!({ "actor": "screen 1" })).await;
    hold(&ann, json!({ "actor": "screen 2" })).await;
    assert_eq!(
        hold(&bob, json!({ "override": ["ann: screen 1"] })).await,
        ["ann: screen 1/", "ann: screen 2/", "bob/"]
    );
    let signed = json!({ "actor": "ann", "reason": "noise", "override": ["ann: screen 1"] });
    assert_eq!(hold(&ann, signed).await, ["ann: screen 2/", "bob/", "ann/noise"]);
    hold(&bob, json!({ "reason": "smoke" })).await;
    assert_eq!(hold(&bob, json!({})).await, ["ann: screen 2/", "bob/smoke", "ann/noise"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn other_directives_do_not_lift_hold_or_maintenance() {
    let (_site, ann, bob) = open_with_two_operators().await;
    for (device, stop, _) in &STOPS[..2] {
        ann.post(&format!("{device}/{stop}"), json!({})).await.expect(StatusCode::OK);
        for action in ["drain", "adopt", "release", "retire", "hold", "maintenance", "retire", "resume", "resume"] {
            bob.post(&format!("{device}/{action}"), json!({})).await;
            let view = bob.read(device).await;
            assert!(is_stopped(&view) && view["holds"][0]["owner"] == "ann", "{action}: {view}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn resume_message_for_zone_is_not_sent_while_another_hold_applies() {
    let (site, ann, bob) = open_with_two_operators().await;
    let mut memory = Memory::default();
    let mut count_messages = || site.node().with_kitchen(|k| zones_due(k, &mut memory, k.epoch()).len());
    for (kept, ended) in [("north", ""), ("", "north")] {
        let steps =
            [(&ann, "hold", kept, 1), (&bob, "hold", ended, 1), (&bob, "resume", ended, 0), (&ann, "resume", kept, 1)];
        for (user, action, zone, messages) in steps {
            user.post(&format!("/v1/kitchen/{action}"), json!({ "zone": zone })).await.expect(StatusCode::OK);
            assert_eq!(count_messages(), messages, "{action} {zone:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn device_that_leaves_held_zone_stays_held() {
    let (site, ann, bob) = open_with_two_operators().await;
    ann.post("/v1/kitchen/hold", json!({ "zone": "north" })).await.expect(StatusCode::OK);
    move_robot(&site, "south").await;
    assert!(is_stopped(&bob.read("/v1/devices/a1").await));
    bob.post("/v1/devices/a1/resume", json!({})).await.problem(409, "held-by-other");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ctl_shows_hold_owner_and_can_override_hold() {
    let kitchen = Kitchen::open(1).await;
    announce_devices(&kitchen.members[&1].node).await;
    let run = async |line: String| ctl(&kitchen.url(1, ""), &line.split(' ').collect::<Vec<_>>()).await;
    for (hold, show, resume) in [("hold", "status", "resume"), ("devices hold a1", "devices list", "devices resume a1")]
    {
        assert!(run(format!("{hold} --actor anna")).await.unwrap().contains("not lock-out/tag-out"));
        assert!(run(show.to_owned()).await.unwrap().contains("anna"));
        assert!(run(resume.to_owned()).await.unwrap_err().to_string().contains("--override"));
        assert!(!run(format!("{resume} --override anna --reason gone")).await.unwrap().contains("anna"));
        assert!(run("audit --limit 1".to_owned()).await.unwrap().contains("gone; overrides \"anna\""));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hold_on_misspelt_zone_is_refused() {
    let (_site, ann, _) = open_with_two_operators().await;
    ann.post("/v1/kitchen/hold", json!({ "zone": "nroth" })).await.problem(422, "invalid");
}
