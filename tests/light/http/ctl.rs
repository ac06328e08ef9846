//! Tests `brigade ctl` against a running API.

use brigade::cli::ctl::{Command, Failure, execute};
use clap::Parser;
use serde_json::Value;

use crate::http::support::Kitchen;

#[derive(Parser)]
struct Program {
    #[command(flatten)]
    ctl: Command,
}

/// Runs a command, and returns its output.
pub async fn ctl(api: &str, words: &[&str]) -> Result<String, Failure> {
    let line = ["ctl", "--api", api].into_iter().chain(words.iter().copied());
    let mut out = vec![];
    execute(Program::try_parse_from(line).unwrap().ctl, &mut out).await?;
    Ok(String::from_utf8(out).unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn order_can_be_placed_listed_shown_and_cancelled() {
    let kitchen = Kitchen::open(1).await;
    let api = kitchen.members[&1].api.clone();
    let placed = ctl(&api, &["orders", "place", "margherita", "funghi", "--id", "t7"]).await.unwrap();
    assert!(placed.contains("ACCEPTED (new)"), "{placed}");
    let listed = ctl(&api, &["orders", "list"]).await.unwrap();
    assert!(listed.starts_with("ORDER  NUMBER  STATUS"), "{listed}");
    assert!(listed.lines().nth(1).unwrap().starts_with("t7"), "{listed}");
    let shown = ctl(&api, &["orders", "show", "t7"]).await.unwrap();
    assert!(shown.contains("QUEUED"), "{shown}");
    let cancelled = ctl(&api, &["--json", "orders", "cancel", "t7", "--yes", "--reason", "guest left"]).await.unwrap();
    let cancelled: Value = serde_json::from_str(&cancelled).unwrap();
    assert_eq!((&cancelled["status"], &cancelled["reason"]), (&"CANCELLED".into(), &"guest left".into()));
    // Without `--id`, each command uses a new random ID, so this creates two orders.
    for _ in 0..2 {
        ctl(&api, &["orders", "place", "diavola"]).await.unwrap();
    }
    let listed: Value = serde_json::from_str(&ctl(&api, &["orders", "list", "--json"]).await.unwrap()).unwrap();
    assert_eq!(listed["items"].as_array().unwrap().len(), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn audit_log_shows_actor_and_reason() {
    let kitchen = Kitchen::open(1).await;
    let api = kitchen.members[&1].api.clone();
    let menu = ctl(&api, &["audit", "--limit", "0"]).await.unwrap().lines().count() - 1;
    assert!(menu >= 3, "creating the menu must be recorded");
    for id in ["a", "b"] {
        let words = ["orders", "place", "diavola", "--id", id, "--actor", "ann", "--reason", "by phone"];
        ctl(&api, &words).await.unwrap();
    }
    ctl(&api, &["orders", "cancel", "a", "--yes"]).await.unwrap();
    let shown = ctl(&api, &["audit", "--limit", "3"]).await.unwrap();
    let rows: Vec<Vec<&str>> = shown.lines().map(|line| line.split_whitespace().skip(1).collect()).collect();
    assert_eq!(rows[0][..2], ["ACTOR", "ROLE"], "{shown}");
    assert_eq!(
        rows[1][..5],
        ["ann", "none", "place_order", "orders/a", "done"],
        "the latest record must be last: {shown}"
    );
    assert_eq!(rows[1][5..].join(" "), "diavola; by phone");
    assert_eq!(rows[3][..5], ["ctl", "none", "cancel_order", "orders/a", "done"], "{shown}");
    let by_ann = ctl(&api, &["--json", "audit", "--by", "ann", "--object", "orders/b"]).await.unwrap();
    let by_ann: Value = serde_json::from_str(&by_ann).unwrap();
    assert_eq!(by_ann["items"].as_array().unwrap().len(), 1, "{by_ann}");
    let undecided = ctl(&api, &["incidents", "decide", "7", "good"]).await.unwrap_err();
    assert_eq!((undecided.exit_code(), undecided.to_string().contains("--reason")), (2, true), "{undecided}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn read_only_commands_show_kitchen_and_cluster_status() {
    let kitchen = Kitchen::open(1).await;
    kitchen.order("a").await;
    let api = kitchen.members[&1].api.clone();
    let status = ctl(&api, &["status"]).await.unwrap();
    assert!(status.contains("OUT_OF_ORDER(prep, bake, finish)"), "{status}");
    assert!(ctl(&api, &["devices", "list"]).await.unwrap().starts_with("DEVICE"));
    assert!(ctl(&api, &["incidents", "list"]).await.unwrap().starts_with("ID"));
    let cluster = ctl(&api, &["cluster", "status"]).await.unwrap();
    assert!(cluster.contains("leader") && cluster.contains("NODE"), "{cluster}");
    let events = ctl(&api, &["events", "--after", "0"]).await.unwrap();
    assert!(events.contains("order_accepted") && events.contains("order=a"), "{events}");
    let events = ctl(&api, &["--json", "events"]).await.unwrap();
    assert!(events.lines().all(|line| serde_json::from_str::<Value>(line).is_ok()), "{events}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exit_code_distinguishes_refusal_from_unreachable_api() {
    let kitchen = Kitchen::open(1).await;
    let api = kitchen.members[&1].api.clone();
    let refused = ctl(&api, &["orders", "show", "nobody"]).await.unwrap_err();
    assert_eq!(refused.exit_code(), 1);
    assert!(refused.to_string().contains("brigade ctl orders list"), "{refused}");
    let refused = ctl(&api, &["devices", "hold", "../../etc"]).await.unwrap_err();
    assert!(matches!(&refused, Failure::Refused(r) if r.word == "bad-id"), "{refused}");
    let words = ["incidents", "decide", "7", "on-device", "--place", "robot1/0", "--reason", "I see it"];
    let refused = ctl(&api, &words).await.unwrap_err();
    assert!(matches!(&refused, Failure::Refused(r) if r.word == "unknown-incident"), "{refused}");
    // Nothing listens on this address, so the client must try the next URL, if there is one.
    let dead = dead_url();
    let unreachable = ctl(&dead, &["status"]).await.unwrap_err();
    assert_eq!(unreachable.exit_code(), 3);
    assert!(unreachable.to_string().contains("BRIGADE_API"), "{unreachable}");
    assert!(ctl(&format!("{dead},{api}"), &["status"]).await.is_ok());
    assert!(ctl(&format!("{dead},{api}"), &["orders", "place", "margherita"]).await.is_ok());
}

/// Returns a URL that refuses connections.
fn dead_url() -> String {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    format!("http://{}", listener.local_addr().unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn command_group_without_subcommand_defaults_to_list() {
    let kitchen = Kitchen::open(1).await;
    kitchen.order("t7").await;
    let lists = [
        ("orders", "t7"),
        ("devices", "DEVICE"),
        ("menu", "SIZES"),
        ("ingredients", "INGREDIENT"),
        ("recipes", "WINDOW"),
        ("settings", "failures_max"),
        ("incidents", "QUESTION"),
        ("food-safety", "hash"),
        ("cluster", "NODE"),
        ("tokens", "TOKEN"),
        ("webhooks", "WEBHOOK"),
    ];
    for (noun, expected) in lists {
        let listed = ctl(&kitchen.members[&1].api, &[noun]).await.unwrap();
        assert!(listed.contains(expected), "{noun}: {listed}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn explain_accepts_ids_of_open_and_closed_orders_and_pizzas() {
    let kitchen = Kitchen::open(1).await;
    let run = async |line: &str| ctl(&kitchen.members[&1].api, &line.split(' ').collect::<Vec<_>>()).await;
    let order: Value = serde_json::from_str(&run("orders place funghi diavola --id t7 --json").await.unwrap()).unwrap();
    let pizzas = [0, 1].map(|n| order["pizzas"][n]["id"].as_str().unwrap());
    let list_ids = |table: String| -> Vec<String> {
        table.lines().skip(1).map(|line| line.split(' ').next().unwrap().to_owned()).collect()
    };
    assert_eq!(list_ids(run("explain t7").await.unwrap()), ["t7", pizzas[0], pizzas[1]]);
    run("orders cancel t7 --yes").await.unwrap();
    assert!(run("explain t7").await.unwrap().contains("the order is CANCELLED"));
    assert!(run(&format!("explain {}", pizzas[0])).await.unwrap().contains("the pizza of order t7"));
    for id in ["nobody", "999.0.0", "../orders"] {
        assert!(matches!(run(&format!("explain {id}")).await, Err(Failure::UnknownId { .. })), "{id}");
    }
}
