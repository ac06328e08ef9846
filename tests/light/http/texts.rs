//! Tests that the API rejects control characters, and that `brigade ctl` escapes any that come from devices or old records.

use brigade_kitchen::{AuditContext, Command, DeviceKind, Epoch, Facts};
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::audit::body;
use crate::http::ctl::ctl;
use crate::http::remake::facts;
use crate::http::support::{Kitchen, client, send};

const CONTROLS: [char; 10] =
    ['\n', '\r', '\0', '\u{1b}', '\u{7f}', '\u{85}', '\u{9b}', '\u{2028}', '\u{202e}', '\u{2066}'];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn api_refuses_control_characters() {
    let kitchen = Kitchen::without_menu(1).await;
    let fields = [
        ("/v1/kitchen/drain", "reason"),
        ("/v1/kitchen/drain", "actor"),
        ("/v1/kitchen/hold", "zone"),
        ("/v1/kitchen/resume", "zone"),
        ("/v1/incidents/{id}/decision", "reason"),
        ("/v1/cluster/join", "peer"),
        ("/v1/cluster/replace", "api"),
        ("/v1/recipes/{id}", "title"),
        ("/v1/recipes/{id}", "oven_program"),
    ];
    for ((route, field), control) in fields.into_iter().flat_map(|field| CONTROLS.map(|control| (field, control))) {
        if matches!(field, "reason" | "actor" | "title") && (control.is_whitespace() || !control.is_control()) {
            continue;
        }
        let (path, mut sent) = (route.replace("{id}", "7"), body("POST", route, &Value::Null));
        sent[field] = format!("a{control}b").into();
        let answer =
            if path.contains("recipes") { kitchen.put(&path, sent).await } else { kitchen.post(&path, sent).await };
        answer.problem(422, "invalid");
    }
    // A header that is not UTF-8 is read as Latin-1.
    for header in [b"a\x9bb".as_slice(), "a\u{9b}b".as_bytes()] {
        send(client().post(kitchen.url(1, "/v1/kitchen/drain")).header("brigade-reason", header))
            .await
            .problem(422, "invalid");
    }
    assert_eq!(kitchen.get("/v1/audit").await.expect(StatusCode::OK)["items"], json!([]));
    kitchen.post("/v1/kitchen/drain", json!({ "actor": "Jürgen", "reason": "ניקוי 🍕" })).await.expect(StatusCode::OK);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reason_with_line_breaks_is_recorded_as_one_line() {
    let kitchen = Kitchen::without_menu(1).await;
    kitchen
        .post("/v1/kitchen/drain", json!({ "reason": "oven 1\r\nrattles\nand\tsmokes" }))
        .await
        .expect(StatusCode::OK);
    let audit = kitchen.get("/v1/audit").await;
    assert_eq!(audit.expect(StatusCode::OK)["items"][0]["reason"], "oven 1 rattles and smokes");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ctl_escapes_stored_control_characters() {
    let kitchen = Kitchen::without_menu(1).await;
    let (node, api) = (&kitchen.members[&1].node, kitchen.url(1, ""));
    let evil = format!("x\nforged{}", String::from_iter(CONTROLS));
    let asked = AuditContext { actor: evil.clone(), reason: evil.clone(), ..AuditContext::default() };
    let facts = Facts { model: evil.clone(), zone: evil.clone(), ..facts(DeviceKind::Camera) };
    let log = json!([
        { "record_facts": { "device": "c1", "boot": 1, "facts": facts } },
        { "direct_device": { "device": "c1", "directive": "hold", "actor": evil } },
        { "hold_zone": { "zone": evil, "held": true, "actor": evil } },
    ]);
    for command in serde_json::from_value::<Vec<Command>>(log).unwrap() {
        node.propose_for(asked.clone(), command, Some(Epoch(0))).await.unwrap();
    }
    for line in ["audit", "events", "status", "devices list", "devices show c1", "explain c1", "devices resume c1"] {
        for format in [None, Some("--json")] {
            let words: Vec<&str> = line.split(' ').chain(format).collect();
            let shown = ctl(&api, &words).await.unwrap_or_else(|failure| failure.to_string());
            assert!(shown.contains("forged"), "{line}: {shown}");
            assert!(!shown.contains("\nforged") && !shown.contains(&CONTROLS[1..]), "{line}: {shown:?}");
        }
    }
    let records: Value = serde_json::from_str(&ctl(&api, &["audit", "--json"]).await.unwrap()).unwrap();
    assert_eq!(records["items"][0]["reason"], evil, "escaping must not change the meaning of JSON");
}
