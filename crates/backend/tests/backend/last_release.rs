//! Runs an instance of the last release beside a new one on one PostgreSQL database, as during an upgrade.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use brigade_backend::Options;
use brigade_protocol::exchange::LogLine;
use reqwest::Method;
use serde_json::{Value, json};

use super::allergies::{ORDER, avoid, declare, list_kept};
use super::kitchen::FakeKitchen;
use super::support::{Instance, Kind, Line, column, create_database, plain, wait_for};

const ROOT: &str = "the-root-token-of-both-instances-in-this-test";

struct OldInstance(Child, String);

impl OldInstance {
    fn start(database: &str) -> Self {
        let mut command =
            Command::new(std::env::var_os("OLD_PROGRAM").expect("OLD_PROGRAM names the last release's program"));
        command.args(["backend", "--listen", "127.0.0.1:0", "--database", database]).stdout(Stdio::piped());
        command.env("BRIGADE_BACKEND_OPERATOR_TOKEN", ROOT).env("BRIGADE_BACKEND_REQUESTS_PER_S", "1000000");
        let (mut old, mut line) = (Self(command.spawn().unwrap(), String::new()), String::new());
        BufReader::new(old.0.stdout.take().unwrap()).read_line(&mut line).unwrap();
        old.1 = line.trim().strip_prefix("listens at ").expect("the old instance starts").to_owned();
        old
    }
}

impl Drop for OldInstance {
    fn drop(&mut self) {
        drop(self.0.kill().and_then(|()| self.0.wait()));
    }
}

async fn call(url: &str, method: Method, path: &str, body: Value) -> Value {
    let request = plain().request(method.clone(), format!("{url}{path}")).bearer_auth(ROOT);
    let response = if body.is_null() { request } else { request.json(&body) }.send().await.unwrap();
    let (status, body) = (response.status(), response.json().await.unwrap());
    assert!(status.is_success(), "{method} {url}{path}: {body}");
    body
}

/// Places an order at one instance, and cooks it with exchanges that alternate between both. Each exchange has a log line.
async fn cook(line: &mut Line, urls: [&str; 2], order: &str, logged: &mut u64) {
    let path = format!("/v1/orders/{order}");
    call(urls[0], Method::PUT, &path, json!({ "items": ["margherita"] })).await;
    for url in urls.iter().cycle().take(100) {
        *logged += 1;
        line.kitchen.logs.push(LogLine { index: *logged, order: Some(order.to_owned()), ..LogLine::default() });
        line.url = (*url).to_owned();
        line.turn(0).await;
        line.kitchen.work();
        if call(urls[1], Method::GET, &path, Value::Null).await["status"] == "READY" {
            return;
        }
    }
    panic!("order {order} did not become ready");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the last release's program; `make long-upgrade` builds it"]
async fn old_and_new_instance_share_database() {
    let options = create_database(Kind::Postgres, "".as_ref()).await.expect("PostgreSQL is installed");
    let old = OldInstance::start(&options.database);
    let token = call(&old.1, Method::PUT, "/v1/kitchens/k1", json!({})).await["token"].as_str().unwrap().to_owned();
    let (mut line, mut logged) =
        (Line { kitchen: FakeKitchen::new("k1"), token, url: old.1.clone(), http: plain() }, 0);
    line.turn(0).await;
    cook(&mut line, [&old.1, &old.1], "before", &mut logged).await;

    let new = Instance::start(Options { operator_token: Some(ROOT.to_owned()), ..options }).await;
    for number in 0..10 {
        let urls = if number % 2 == 0 { [&*old.1, &new.url] } else { [&*new.url, &old.1] };
        cook(&mut line, urls, &format!("n{number}"), &mut logged).await;
    }
    assert_eq!(line.kitchen.started.len(), 11);
    for path in ["/v1/logs?limit=1000", "/v1/logs?order=n3", "/v1/orders/n3/history"] {
        assert_eq!(call(&old.1, Method::GET, path, Value::Null).await, new.get(path).await, "{path}");
    }
    assert_eq!(column(&new.get("/v1/logs?limit=1000").await, "order").len() as u64, logged);

    new.place("edited").await;
    for (url, note) in [(&new.url, "thin"), (&old.1, "thick"), (&new.url, "crisp")] {
        call(url, Method::PATCH, "/v1/orders/edited", json!({ "note": note })).await;
    }
    line.turn(0).await;
    wait_for("the last edit", async || {
        let changes = line.send(&line.kitchen.request(), 0).await.changes;
        changes.first().and_then(|change| change.details.as_ref()).is_some_and(|details| details.note == "crisp")
    })
    .await;
    check_allergy(&old, &new, &mut line).await;
}

/// The old instance must pass an order on with the allergy that the new one has stored, and keep it through an edit.
async fn check_allergy(old: &OldInstance, new: &Instance, line: &mut Line) {
    line.url.clone_from(&new.url);
    declare(line, &["milk"]).await;
    assert_eq!(new.route("o1", &avoid("nuts")).await, "k1");
    line.url.clone_from(&old.1);
    line.kitchen.work();
    line.turn(0).await;
    assert_eq!(list_kept(line), ["nuts"]);
    call(&old.1, Method::PATCH, ORDER, json!({ "note": "thin" })).await;
    assert_eq!(new.get(ORDER).await["allergy"]["avoid"], json!(["nuts"]));
}
