//! Tests reporting bad pizzas over HTTP and on the command line. The kitchen has three devices, which do nothing but report that they are
//! idle.

use brigade_kitchen::devices::device::actions_of;
use brigade_kitchen::{ActionFact, Command, Condition, DeviceId, DeviceKind, Facts, Mode, Report};
use brigade_replica::RaftNode;
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::support::Kitchen;

pub fn facts(kind: DeviceKind) -> Facts {
    let action = |action: &_| ActionFact { action: *action, typ_ms: 60_000, max_ms: 600_000 };
    Facts {
        kind,
        model: String::new(),
        firmware: "1".to_owned(),
        protocol: 1,
        zone: String::new(),
        lanes: vec![0],
        actions: actions_of(kind).iter().map(action).collect(),
        stages: Vec::new(),
        conveyor: None,
        layout: Default::default(),
        heartbeat_ms: 1_000,
        home: None,
        aborts_transfers: false,
        orphan_ms: 0,
    }
}

/// Makes the node take charge, and registers a before-oven robot, an oven and an after-oven robot.
pub async fn announce_devices(node: &RaftNode) {
    let (epoch, _) = node.take_charge(1).await.unwrap();
    let propose = async |command| drop(node.propose(command, Some(epoch)).await.unwrap());
    let settings = node.with_kitchen(|kitchen| {
        brigade_kitchen::Settings { guarded_cell: true, ..kitchen.settings().clone() }.under(kitchen.rules())
    });
    propose(Command::Configure { settings }).await;
    for (id, kind) in [("b1", DeviceKind::BeforeOven), ("oven1", DeviceKind::Oven), ("a1", DeviceKind::AfterOven)] {
        let device: DeviceId = id.parse().unwrap();
        let (mode, condition) = (Mode::Automatic, Condition::Idle);
        propose(Command::RecordFacts { device: device.clone(), boot: 7, facts: facts(kind) }).await;
        let report = Report {
            boot: 7,
            rev: 1,
            mode,
            condition,
            estop: false,
            fence: epoch,
            holds: vec![],
            tasks: vec![],
            results: vec![],
            errors: vec![],
            overdue: vec![],
            hoppers: Default::default(),
            chamber_c: None,
        };
        propose(Command::RecordReport { device, report }).await;
    }
}

/// Places an order for one pizza, and checks that the pizza is being prepared. Returns the pizza's URL path.
async fn start_pizza(kitchen: &Kitchen) -> String {
    let order = kitchen.order("a").await;
    assert_eq!(order["pizzas"][0]["state"], "PREPPING", "{order}");
    format!("/v1/pizzas/{}", order["pizzas"][0]["id"].as_str().unwrap())
}

fn report(reason: &str) -> Value {
    json!({ "actor": "ann", "reason": reason })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pizza_reported_as_bad_is_remade_once() {
    let kitchen = Kitchen::open(1).await;
    announce_devices(&kitchen.members[&1].node).await;
    let bad = start_pizza(&kitchen).await;
    let remade = kitchen.post(&format!("{bad}/remake"), report("wrong topping")).await.expect(StatusCode::OK);
    assert!(remade["id"].as_str().unwrap().ends_with(".0.1"), "{remade}");
    let again = kitchen.post(&format!("{bad}/remake"), report("wrong topping")).await.expect(StatusCode::OK);
    assert_eq!(again["id"], remade["id"]);
    let bad = kitchen.get(&bad).await.expect(StatusCode::OK);
    assert_eq!((&bad["state"], &bad["discarded"]), (&json!("DISCARDED"), &json!("JUDGED_BAD")));
    assert_eq!(bad["word"], json!({ "actor": "ann", "reason": "wrong topping" }));
    let order = kitchen.get("/v1/orders/a").await.expect(StatusCode::OK);
    assert_eq!((&order["status"], &order["pizzas"][0]["id"]), (&json!("IN_PROGRESS"), &remade["id"]));
    assert_eq!(order["discarded"].as_array().unwrap().len(), 1);
    // The replacement pizza can't be remade, because it has not been started yet. It stays queued until the robot confirms that it has
    // stopped working on the bad pizza.
    let waiting = kitchen.post(&format!("/v1/pizzas/{}/remake", remade["id"].as_str().unwrap()), report("too")).await;
    assert_eq!(waiting.problem(409, "nothing-to-remake")["state"], "QUEUED");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn remake_requires_pizza_actor_and_reason() {
    let kitchen = Kitchen::open(1).await;
    announce_devices(&kitchen.members[&1].node).await;
    let bad = format!("{}/remake", start_pizza(&kitchen).await);
    for body in [json!({}), json!({ "actor": "ann" }), json!({ "actor": " ", "reason": "x" }), report(" ")] {
        kitchen.post(&bad, body).await.problem(422, "invalid");
    }
    kitchen.post(&bad, report(&"x".repeat(201))).await.problem(422, "invalid");
    kitchen.post("/v1/pizzas/999.0.0/remake", report("x")).await.problem(404, "unknown-pizza");
    kitchen.post("/v1/pizzas/nonsense/remake", report("x")).await.problem(400, "bad-id");
    kitchen.post("/v1/orders/a/cancellation", json!({})).await.expect(StatusCode::OK);
    kitchen.post(&bad, report("x")).await.problem(409, "nothing-to-remake");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bad_pizza_can_be_remade_from_command_line() {
    let kitchen = Kitchen::open(1).await;
    announce_devices(&kitchen.members[&1].node).await;
    let bad = start_pizza(&kitchen).await;
    let pizza = bad.rsplit('/').next().unwrap();
    let api = &kitchen.members[&1].api;
    let shown =
        crate::http::ctl::ctl(api, &["orders", "remake", pizza, "--yes", "--reason", "fell down"]).await.unwrap();
    assert!(shown.starts_with("PIZZA") && shown.contains(".0.1"), "{shown}");
    let bad = kitchen.get(&bad).await.expect(StatusCode::OK);
    assert_eq!(bad["word"], json!({ "actor": "ctl", "reason": "fell down" }));
}
