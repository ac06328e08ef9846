//! Tests that `.` and `..` are refused as IDs. Earlier releases allowed these IDs, so the tests also check that existing objects with such
//! an ID can still be removed.

use std::path::Path;

use brigade::cli::Cli;
use brigade_controller::config::Config;
use brigade_controller::http::access::{Options, hash};
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::{Command, DeviceKind, Epoch, Rules};
use brigade_protocol::Topic;
use clap::Parser;
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::audit::body;
use crate::http::ctl::ctl;
use crate::http::remake::facts;
use crate::http::support::{Kitchen, client, send};

#[test]
fn dot_ids_are_rejected_in_cli_arguments_configuration_and_topics() {
    let commands =
        ["ctl devices unenrol", "ctl devices enrol --kind camera --config c", "certs issue --config c --service"];
    for (id, is_valid) in [(".", false), ("..", false), ("a..b", true)] {
        for command in commands {
            let line = format!("brigade {command} {id}");
            assert_eq!(Cli::try_parse_from(line.split(' ')).is_ok(), is_valid, "{line}");
        }
        let config =
            include_str!("../../../cluster/node1.toml").replace("\nkitchen = ", &format!("\nkitchen = {id:?} # "));
        assert_eq!(Config::parse(Path::new("node.toml"), &config).is_ok(), is_valid, "{id}");
        assert_eq!(Topic::parse(&format!("brigade/v1/k1/{id}/facts")).is_ok(), is_valid, "{id}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn api_and_backend_exchange_reject_dot_ids() {
    let kitchen = Kitchen::open(1).await;
    for (version, id) in [(1, "."), (2, "..")] {
        for path in ["/v1/orders", "/v1/tokens"] {
            let request = client().post(kitchen.url(1, path)).header("idempotency-key", id);
            send(request.json(&body("POST", path, &Value::Null))).await.problem(400, "bad-id");
        }
        kitchen.put(&format!("/v1/orders/~{id}"), json!({ "items": ["margherita"] })).await.problem(400, "bad-id");
        let order =
            json!({ "order": id, "assignment": 1, "items": ["margherita"], "priority": 0, "promise_ms": 60_000 });
        let recipe = body("PUT", "/v1/recipes/{id}", &Value::Null);
        let configuration =
            json!({ "version": version, "recipes": { id: recipe }, "settings": { "shelves": { id: 1 } } });
        let answer = json!({ "v": 1, "as_of": 0, "lease_ms": 1, "acknowledged": 0, "assignments": [order], "configuration": configuration });
        kitchen.put("/v1/backend/exchange", answer).await;
        let report = kitchen.get("/v1/backend/exchange").await.text;
        assert!(report.contains("not a valid ID"), "{report}");
        let records = kitchen.get("/v1/audit?limit=3").await.expect(StatusCode::OK);
        assert!(records["items"].as_array().unwrap().iter().all(|r| r["outcome"] == "refused"), "{records}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_objects_with_dot_ids_can_be_removed() {
    let kitchen = Kitchen::without_menu(1).await;
    let token = json!({ "id": "zz", "name": "eve", "role": "viewer", "hash": hash("secret") });
    let log = json!([
        { "put_recipe": { "recipe": built_in_menu()[0] } },
        { "add_token": { "new": token, "first": false, "actor": "eve" } },
        { "place_order": { "id": "zz", "items": ["margherita"], "priority": 0 } },
        { "record_facts": { "device": "zz", "boot": 1, "facts": facts(DeviceKind::Camera) } },
    ]);
    for command in serde_json::from_value::<Vec<Command>>(log).unwrap() {
        kitchen.members[&1].node.propose(command, Some(Epoch(0))).await.unwrap();
    }
    let kitchen = kitchen.restore_as_old(Rules(3), Options::open()).await;
    for [object, action] in [["tokens", "revoke"], ["orders", "cancel"], ["devices", "retire"]] {
        ctl(&kitchen.url(1, ""), &[object, action, "..", "--yes"]).await.unwrap();
    }
    assert_eq!(kitchen.get("/v1/tokens").await.expect(StatusCode::OK)["items"], json!([]));
    assert_eq!(kitchen.get("/v1/orders").await.expect(StatusCode::OK)["items"][0]["status"], "CANCELLED");
}
