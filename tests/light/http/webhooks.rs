//! Tests the kitchen's webhooks: which targets are allowed, how secrets are handled, and delivery after the leader is killed.

use std::time::{Duration, Instant};

use brigade_kitchen::webhooks::{Delivery, Secret, SendResult, Webhook};
use brigade_testkit::cluster::Cluster;
use brigade_testkit::process;
use brigade_testkit::receiver;
use brigade_web::webhook::{Job, Options, Sender, sign_message};
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::ctl::ctl;
use crate::http::site::Site;
use process::{PATIENCE, brigade, free_address};
use receiver::{Receiver, STALL, allow_loopback, list_statuses};

#[test]
fn signature_matches_reference_implementation() {
    // Computed with the Python package standardwebhooks 1.4.2.
    let expected = "v1,YuYnnp/1GEVGsY2H756/+Mw+n53qRfjgjyYx0oi9jgk=";
    assert_eq!(sign_message(&Secret([7; 32]), "msg_1", 1_800_000_000, r#"{"a":"ü"}"#), expected);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn internal_target_is_refused_in_any_address_format() {
    let site = Site::open().await;
    let hosts = "127.0.0.1 127.1 0 2130706433 0x7f000001 0177.0.0.1 127.0.0.1. %31%32%37.0.0.1 １２７。０。０。１ localhost LOCALHOST:7400 \
        10.0.0.1 172.31.0.1 192.168.1.1 169.254.169.254 100.100.100.200 168.63.129.16 224.0.0.1 255.255.255.255 \
        [::] [::1] [::ffff:127.0.0.1] [::ffff:a00:1] [::127.0.0.1] [::ffff:0:a00:1] [64:ff9b::a00:1] [64:ff9b:1::1] [2002:a00:1::] \
        [2001::1] [fd00:ec2::254] [fe80::1] [fe80::1%25eth0] [fec0::1] [ff02::1] 192.0.43.8@127.0.0.1 127.0.0.1\\@192.0.43.8 a:b@192.0.43.8";
    let others =
        ["file:///etc/passwd".into(), "gopher://192.0.43.8".into(), format!("http://192.0.43.8/{}", "a".repeat(1_000))];
    for url in hosts.split(' ').map(|host| format!("http://{host}/")).chain(others) {
        site.root.ask("PUT", "/v1/webhooks/w", json!({ "url": url })).await.problem(422, "webhook-target");
    }
    assert_eq!(site.root.read("/v1/webhooks").await["items"], json!([]));
    for host in ["127.0.0.1", "172.32.0.1", "[2001:500:88:200::8]", "[64:ff9b::192.0.43.8]"] {
        allow_loopback().check_target(&format!("https://{host}/")).await.unwrap();
    }
    allow_loopback().check_target("http://127.0.0.2/").await.unwrap_err();
}

async fn send_once(options: Options, url: &str) -> SendResult {
    let webhook = Webhook { id: "w".into(), url: url.into(), shop: None, secret: Secret([7; 32]) };
    Sender::new(options)
        .unwrap()
        .send_to_endpoint(&Job { webhook, delivery: Delivery::default() }, &Default::default())
        .await
        .0
}

/// Simulates DNS rebinding: a host name was accepted when the webhook was registered, but now resolves to an internal address.
#[tokio::test]
async fn sender_rechecks_address_and_does_not_follow_redirects() {
    let receiver = Receiver::start(307).await;
    let named = receiver.url.replace("127.0.0.1", "localhost");
    for url in [&receiver.url, &named] {
        let refused = send_once(Options::default(), url).await;
        assert!(refused.text.contains("is an internal address"), "{refused:?}");
    }
    let redirected = send_once(allow_loopback(), &named).await;
    assert!(!redirected.is_delivered && redirected.text.starts_with("307"), "{redirected:?}");
    assert_eq!(receiver.wait_until(|_| true).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn secret_is_shown_once_and_shop_webhook_covers_only_its_own_orders() {
    let site = Site::open().await;
    let (admin, shop) = (site.add_user("ann", "admin").await, site.add_user("web", "shop").await);
    // This replica does not send webhooks, so the URL is never contacted.
    let body = json!({ "url": "https://192.0.43.8/private-path", "shop": "web" });
    let added = site.root.ask("PUT", "/v1/webhooks/w", body.clone()).await.expect(StatusCode::CREATED);
    assert!(added["secret"].is_string());
    assert_eq!(site.root.ask("PUT", "/v1/webhooks/w", body).await.expect(StatusCode::OK)["secret"], Value::Null);
    assert_eq!(admin.read("/v1/webhooks").await["items"][0]["secret"], Value::Null);
    assert!(!admin.read("/v1/audit").await.to_string().contains("private-path"));
    let backup = admin.ask("GET", "/v1/cluster/backup", Value::Null).await;
    assert!(backup.status == StatusCode::OK && !backup.text.contains("private-path"));
    admin.ask("GET", "/v1/cluster/recovery-key", Value::Null).await.problem(403, "forbidden");

    for (user, path) in [(&shop, "/v1/orders/own"), (&admin, "/v1/orders/other")] {
        user.ask("PUT", path, json!({ "items": ["margherita"] })).await.expect(StatusCode::CREATED);
    }
    let notice = admin.read("/v1/webhooks/w/deliveries").await["items"][0]["message"]["data"].take();
    assert_eq!([&notice["id"], &notice["display_number"]], ["own", "1"]);
    assert_eq!(admin.read("/v1/webhooks/w/deliveries?order=other").await["items"], json!([]));
    admin.post("/v1/webhooks/w/redelivery", json!({ "number": 99 })).await.problem(404, "unknown-delivery");
}

/// Starts three controllers, with environment variables that point to a non-existent proxy.
fn start_behind_proxy() -> Cluster {
    let mut kitchen = Cluster::describe("webhooks", 3);
    for node in kitchen.nodes.values_mut() {
        node.embedded_broker = Some(free_address());
        node.keys.insert("webhooks.allow", r#"["127.0.0.1"]"#.to_owned());
    }
    for id in [1, 2, 3] {
        let mut program = brigade(&[]);
        program.envs(["http_proxy", "HTTP_PROXY"].map(|name| (name, "http://127.0.0.1:1")));
        program.env_remove("no_proxy").env_remove("NO_PROXY");
        kitchen.configure(id);
        kitchen.node(id).start_with(program);
    }
    kitchen
}

/// Retries a command until its output has a value at `pointer`, and returns that value. Retries are needed because an election can
/// interrupt the command.
async fn insist(apis: &str, command: &str, pointer: &str) -> Value {
    let (words, limit) = (Vec::from_iter(command.split(' ').chain(["--json"])), Instant::now() + PATIENCE);
    loop {
        let output = ctl(apis, &words).await.map(|text| serde_json::from_str::<Value>(&text).unwrap());
        if let Some(value) = output.as_ref().ok().and_then(|json| json.pointer(pointer)).filter(|v| !v.is_null()) {
            return value.clone();
        }
        assert!(Instant::now() < limit, "{command}: {output:?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

#[test]
fn no_webhook_is_lost_if_leader_is_killed_after_commit() {
    let mut kitchen = start_behind_proxy();
    tokio::runtime::Runtime::new().unwrap().block_on(kill_leader_after_commit(&mut kitchen));
}

async fn kill_leader_after_commit(kitchen: &mut Cluster) {
    let receiver = Receiver::start(STALL).await;
    let apis = Vec::from_iter(kitchen.nodes.values().map(|node| node.addresses.api.as_str())).join(",");
    let secret = insist(&apis, &format!("webhooks put w {} --rotate-secret", receiver.url), "/secret").await;
    let orders = ["o1", "o2", "o3"];
    for order in orders {
        insist(&apis, &format!("orders place margherita --id {order}"), "").await;
        insist(&apis, &format!("orders cancel {order} --yes"), "").await;
    }
    // Each order now has two webhook messages: the first is in flight, and the second is committed but has never been sent.
    receiver.wait_until(|all| orders.iter().all(|order| list_statuses(all, order) == ["ACCEPTED"])).await;
    let leader = insist(&apis, "cluster status", "/leader").await.as_u64().unwrap();
    kitchen.kill(leader);

    receiver.respond_with(204);
    insist(&apis, "webhooks deliveries w --state delivered", "/items/5").await;
    let all = receiver.wait_until(|_| true).await;
    assert!(orders.iter().all(|order| list_statuses(&all, order) == ["ACCEPTED", "CANCELLED"]), "{all:#?}");
    assert!(all.iter().all(|request| request.is_signed_with(&secret)));

    insist(&apis, "webhooks redeliver w 1", "").await;
    receiver.wait_until(|more| more[all.len()..].iter().any(|request| request.read_data("sequence") == 1)).await;
}
