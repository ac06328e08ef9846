//! Tests opening hours and the edits of orders, over HTTP and on the command line.

use brigade_api::hours::HoursBody;
use brigade_api::{parse_rfc3339, rfc3339};
use brigade_controller::config::SiteConfig;
use brigade_host::clock::wall_ms;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use crate::http::ctl::ctl;
use crate::http::support::{Kitchen, ask};

const PATH: &str = "/v1/kitchen/hours";

fn date_in(days: u64) -> String {
    rfc3339(wall_ms() + days * 86_400_000)[..10].to_owned()
}

#[test]
fn hours_follow_local_clock_across_midnight_and_daylight_saving_changes() {
    let at = |text: &str| parse_rfc3339(text).unwrap();
    let site = SiteConfig { time_zone: "Europe/Berlin".to_owned(), ..SiteConfig::default() };
    let body =
        json!({ "weekly": { "sat": ["18:00-04:00"], "sun": ["11:00-14:00"] }, "exceptions": { "2027-04-04": [] } });
    let zone = site.tabulate_zone(at("2027-01-01T00:00:00Z"));
    let hours = serde_json::from_value::<HoursBody>(body).unwrap().to_hours(zone).unwrap();
    for (time, opens, closes) in [
        ("2027-03-27T12:00:00Z", "2027-03-27T18:00:00+01:00", "2027-03-28T04:00:00+02:00"),
        ("2027-03-28T02:00:00Z", "2027-03-28T11:00:00+02:00", "2027-03-28T14:00:00+02:00"),
        // The night before a closed date still ends as usual.
        ("2027-04-04T01:00:00Z", "2027-04-03T18:00:00+02:00", "2027-04-04T04:00:00+02:00"),
        ("2027-04-04T03:00:00Z", "2027-04-10T18:00:00+02:00", "2027-04-11T04:00:00+02:00"),
        ("2027-10-31T02:30:00Z", "2027-10-30T18:00:00+02:00", "2027-10-31T04:00:00+01:00"),
    ] {
        let opening = hours.find_opening(at(time)).unwrap();
        assert_eq!((opening.opens_wall, opening.closes_wall), (at(opens), at(closes)), "{time}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn closed_kitchen_names_its_next_opening() {
    let kitchen = Kitchen::open(1).await;
    let (date, order) = (date_in(3), json!({ "items": ["funghi"] }));
    let opens_at = format!("{date}T11:00:00.000Z");
    let hours = json!({ "weekly": {}, "exceptions": { &date: ["11:00-22:00"] } });
    let view = kitchen.put(PATH, hours).await.expect(StatusCode::OK);
    assert_eq!(json!([view["open"], view["opens_at"], view["time_zone"]]), json!([false, opens_at, "UTC"]));
    assert_eq!(kitchen.put("/v1/orders/a", order.clone()).await.problem(409, "kitchen-closed")["opens_at"], opens_at);
    assert_eq!(kitchen.post("/v1/quotes", order).await.problem(409, "kitchen-closed")["opens_at"], opens_at);
    kitchen.put("/v1/orders/a", json!({ "items": ["funghi"], "ready_at": opens_at })).await.expect(StatusCode::CREATED);
    let quote = kitchen.post("/v1/quotes", json!({ "items": ["funghi"], "ready_at": opens_at })).await;
    assert!(quote.expect(StatusCode::OK)["ready_in_p50_ms"].as_u64() > Some(86_400_000));
    let view = kitchen.put(PATH, json!({ "weekly": {} })).await.expect(StatusCode::OK);
    assert_eq!(view["orders_outside"], json!(["a"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_hours_name_their_field_and_change_nothing() {
    let kitchen = Kitchen::without_menu(1).await;
    let weekly = |days: Value| json!({ "weekly": days });
    for (body, field) in [
        (weekly(json!({ "mon": ["11:00-15:00", "14:00-22:00"] })), "weekly.mon"),
        (weekly(json!({ "sun": ["18:00-02:00"], "mon": ["01:00-05:00"] })), "weekly.mon"),
        (weekly(json!({ "mon": ["11:00-25:00"] })), "weekly.mon"),
        (weekly(json!({ "mon": ["11:00-11:00"] })), "weekly.mon"),
        (weekly(json!({ "monday": [] })), "weekly.monday"),
        (json!({ "weekly": {}, "exceptions": { "2027-02-30": [] } }), "exceptions.2027-02-30"),
        (
            json!({ "weekly": { "fri": ["18:00-02:00"] }, "exceptions": { "2027-03-27": ["01:00-03:00"] } }),
            "exceptions.2027-03-27",
        ),
        (json!({ "weekly": {}, "last_order_ms": 86_400_000 }), "last_order_ms"),
    ] {
        assert_eq!(kitchen.put(PATH, body).await.problem(422, "invalid")["field"], field);
    }
    assert_eq!(kitchen.get(PATH).await.expect(StatusCode::OK)["hours"], Value::Null);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ctl_sets_hours_one_day_at_a_time() {
    let kitchen = Kitchen::without_menu(1).await;
    let run = async |line: &str| ctl(&kitchen.url(1, ""), &line.split(' ').collect::<Vec<_>>()).await.unwrap();
    for line in ["set mon-fri 11:00-14:30 17:00-22:00", "set sun closed", "set 2030-12-25 closed", "last-order 30"] {
        run(&format!("hours {line}")).await;
    }
    let hours = kitchen.get(PATH).await.expect(StatusCode::OK)["hours"].take();
    let days = json!([hours["weekly"]["wed"], hours["weekly"]["sat"], hours["weekly"]["sun"], hours["exceptions"]]);
    assert_eq!(days, json!([["11:00-14:30", "17:00-22:00"], ["00:00-24:00"], null, { "2030-12-25": [] }]));
    assert_eq!(hours["last_order_ms"], 1_800_000);
    assert!(run("hours remove").await.contains("always open"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn edit_changes_only_the_fields_that_it_names() {
    let kitchen = Kitchen::open(1).await;
    let (first, second) = (format!("{}T19:00:00.000Z", date_in(2)), format!("{}T20:00:00.000Z", date_in(2)));
    let placed = json!({ "items": ["funghi"], "ready_at": first, "note": "thin" });
    kitchen.put("/v1/orders/a", placed.clone()).await.expect(StatusCode::CREATED);
    let patch = async |body: Value| ask(Method::PATCH, kitchen.url(1, "/v1/orders/a"), Some(body)).await;
    let order = patch(json!({ "ready_at": second, "items": ["diavola"] })).await.expect(StatusCode::OK);
    assert_eq!(json!([order["ready_at"], order["note"], order["items"]]), json!([second, "thin", ["diavola"]]));
    patch(json!({ "ready_at": "2020-01-01T12:00:00Z", "note": "lost" })).await.problem(422, "invalid");
    assert_eq!(kitchen.put("/v1/orders/a", placed).await.expect(StatusCode::OK)["note"], "thin");
    ctl(&kitchen.url(1, ""), &["orders", "edit", "a", "--now", "--note", "crisp"]).await.unwrap();
    let order = kitchen.get("/v1/orders/a").await.expect(StatusCode::OK);
    assert_eq!(json!([order["scheduled"], order["note"]]), json!([false, "crisp"]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn outdated_hours_and_settings_are_refused_and_simultaneous_commands_lose_nothing() {
    let kitchen = Kitchen::open(1).await;
    let version = kitchen.get(PATH).await.expect(StatusCode::OK)["version"].as_str().unwrap().to_owned();
    let open_on = async |day: &str| {
        kitchen.put(&format!("{PATH}?version={version}"), json!({ "weekly": { day: ["11:00-22:00"] } })).await
    };
    for _ in 0..2 {
        open_on("mon").await.expect(StatusCode::OK);
    }
    open_on("tue").await.problem(412, "version-changed");

    let commands = ["tue", "wed", "thu", "fri"].map(|day| ["hours", "set", day, "12:00-20:00"]);
    let api = kitchen.url(1, "");
    futures::future::try_join_all(commands.iter().map(|words| ctl(&api, words))).await.unwrap();
    assert_eq!(kitchen.get(PATH).await.expect(StatusCode::OK)["hours"]["weekly"].as_object().unwrap().len(), 5);

    let read = kitchen.get("/v1/kitchen/settings").await;
    let path = format!("/v1/kitchen/settings?version={}", read.header("etag").trim_matches('"'));
    let mut settings = read.expect(StatusCode::OK);
    for (remakes, status) in [(7, StatusCode::OK), (7, StatusCode::OK), (8, StatusCode::PRECONDITION_FAILED)] {
        settings["remakes_max"] = json!(remakes);
        kitchen.put(&path, settings.clone()).await.expect(status);
    }
}
