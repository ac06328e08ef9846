//! Tests event streams and long polling. A client must be able to resume from the point where it left off.

use std::time::Duration;

use reqwest::StatusCode;
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::http::support::{Kitchen, client};

/// A stream of server-sent events.
pub struct Stream {
    answer: reqwest::Response,
    text: String,
}

impl Stream {
    pub async fn open(url: String, last: Option<u64>) -> Self {
        let request = client().get(url).header("accept", "text/event-stream");
        let request = if let Some(last) = last { request.header("last-event-id", last) } else { request };
        let answer = request.send().await.unwrap();
        assert_eq!(answer.status(), StatusCode::OK);
        assert_eq!(answer.headers()["content-type"], "text/event-stream");
        Self { answer, text: String::new() }
    }

    /// Returns the ID and content of the next message that contains events.
    pub async fn next(&mut self) -> (u64, Value) {
        loop {
            if let Some((message, rest)) = self.text.split_once("\n\n") {
                let (message, rest) = (message.to_owned(), rest.to_owned());
                self.text = rest;
                let field = |name: &str| message.lines().find_map(|l| l.strip_prefix(name).map(str::trim_start));
                let data = field("data:").expect("every message has data");
                if field("event:") != Some("position") {
                    return (field("id:").unwrap().parse().unwrap(), serde_json::from_str(data).unwrap());
                }
                continue;
            }
            let chunk = timeout(Duration::from_secs(20), self.answer.chunk())
                .await
                .expect("a message arrives within the time limit");
            self.text += std::str::from_utf8(&chunk.unwrap().expect("the stream is open")).unwrap();
        }
    }

    /// Reads messages until one reports that `order` was accepted, and returns them.
    pub async fn until_accepted(&mut self, order: &str) -> Vec<(u64, Value)> {
        let mut all = vec![];
        loop {
            let message = self.next().await;
            let accepted = reports_acceptance(&message.1, order);
            all.push(message);
            if accepted {
                return all;
            }
        }
    }
}

pub fn reports_acceptance(entry: &Value, order: &str) -> bool {
    let events = entry["events"].as_array().unwrap();
    events.iter().any(|e| e["event"] == "order_accepted" && e["order"] == order)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn resumed_stream_contains_each_entry_once() {
    let kitchen = Kitchen::open(1).await;
    let mut stream = Stream::open(kitchen.url(1, "/v1/events?after=0"), None).await;
    for n in 0..3 {
        kitchen.order(&format!("o{n}")).await;
    }
    let first = stream.until_accepted("o1").await;
    drop(stream);
    for n in 3..6 {
        kitchen.order(&format!("o{n}")).await;
    }
    // The header takes precedence over the query, because a browser reuses the original URL when it reconnects.
    let last = first.last().unwrap().0;
    let mut stream = Stream::open(kitchen.url(1, "/v1/events?after=0"), Some(last)).await;
    kitchen.order("o6").await;
    let rest = stream.until_accepted("o6").await;
    let accepted =
        |entries: &[(u64, Value)], n| entries.iter().filter(|(_, e)| reports_acceptance(e, &format!("o{n}"))).count();
    for n in 0..7 {
        assert_eq!(accepted(&first, n) + accepted(&rest, n), 1, "o{n}");
    }
    let ids: Vec<u64> = first.iter().chain(&rest).map(|(id, _)| *id).collect();
    assert!(ids.is_sorted_by(|a, b| a < b), "{ids:?}");
    assert!(first.iter().chain(&rest).all(|(id, entry)| entry["index"] == *id));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stream_without_index_contains_only_new_entries() {
    let kitchen = Kitchen::open(1).await;
    kitchen.order("before").await;
    let mut stream = Stream::open(kitchen.url(1, "/v1/events"), None).await;
    kitchen.order("after").await;
    let seen = stream.until_accepted("after").await;
    assert!(!seen.iter().any(|(_, entry)| reports_acceptance(entry, "before")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn long_poll_waits_for_next_event() {
    let kitchen = Kitchen::open(1).await;
    let state = kitchen.get("/v1/kitchen").await;
    let index: u64 = state.header("brigade-index").parse().unwrap();
    let empty = kitchen.get(&format!("/v1/events?after={index}&wait=0")).await.expect(StatusCode::OK);
    assert_eq!(empty["items"], json!([]));
    let path = format!("/v1/events?after={}&wait=20", empty["next"]);
    let (page, _) = tokio::join!(kitchen.get(&path), kitchen.order("a"));
    let page = page.expect(StatusCode::OK);
    assert!(reports_acceptance(&page["items"][0], "a"), "{page}");
    assert!(page["items"][0]["at"].as_str().unwrap().ends_with('Z'));
    assert!(page["next"].as_u64().unwrap() >= page["items"][0]["index"].as_u64().unwrap());
    // No entries may be skipped when the page size is 1.
    let all = kitchen.get("/v1/events?after=0&wait=0&limit=1000").await.expect(StatusCode::OK);
    let (mut after, mut count) = (json!(0), 0);
    loop {
        let page = kitchen.get(&format!("/v1/events?after={after}&wait=0&limit=1")).await.expect(StatusCode::OK);
        if page["items"] == json!([]) {
            break;
        }
        (after, count) = (page["next"].clone(), count + 1);
    }
    assert_eq!(count, all["items"].as_array().unwrap().len());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn streams_from_different_indexes_contain_the_same_entries() {
    let kitchen = Kitchen::open(1).await;
    let (mut early, mut late) = (Stream::open(kitchen.url(1, "/v1/events?after=0"), None).await, vec![]);
    for n in 0..40 {
        kitchen.order(&format!("o{n}")).await;
        // Open another stream at the current index, while the earlier streams are still open.
        let from = early.next().await.0;
        late.push((from, Stream::open(kitchen.url(1, &format!("/v1/events?after={from}")), None).await));
    }
    let all = early.until_accepted("o39").await;
    for (from, mut stream) in late {
        let seen = stream.until_accepted("o39").await;
        let expected: Vec<_> = all.iter().filter(|(index, _)| *index > from).collect();
        // Compare only the entries that `all` covers. Older entries are missing from `all`, because the loop above already consumed them
        // from the `early` stream.
        let seen: Vec<_> = seen.iter().filter(|(index, _)| *index >= all[0].0).collect();
        assert_eq!(seen, expected, "wrong events in the stream starting after index {from}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn log_lines_can_be_filtered_and_paged() {
    let kitchen = Kitchen::open(1).await;
    for n in 0..5 {
        kitchen.order(&format!("o{n}")).await;
    }
    kitchen.post("/v1/orders/o3/cancellation", json!({})).await.expect(StatusCode::OK);
    let found = kitchen.get("/v1/logs?order=o3&event=order_changed").await.expect(StatusCode::OK);
    assert_eq!(found["items"].as_array().unwrap().len(), 1, "{found}");
    assert_eq!((&found["items"][0]["text"], &found["next"]), (&json!("status CANCELLED"), &json!(null)));
    assert_eq!(kitchen.get("/v1/logs?device=robot1").await.expect(StatusCode::OK)["items"], json!([]));
    let all = kitchen.get("/v1/logs?limit=1000").await.expect(StatusCode::OK);
    let (mut paged, mut after) = (vec![], json!(0));
    while !after.is_null() {
        let page = kitchen.get(&format!("/v1/logs?after={after}&limit=2")).await.expect(StatusCode::OK);
        paged.extend(page["items"].as_array().unwrap().clone());
        after = page["next"].clone();
    }
    assert_eq!(&paged, all["items"].as_array().unwrap());
    kitchen.get("/v1/logs?limit=0").await.problem(400, "bad-query");
    kitchen.get("/v1/logs?after=18446744073709551615").await.expect(StatusCode::OK);
    kitchen.get("/v1/events?wait=0&after=18446744073709551615").await.expect(StatusCode::OK);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_index_is_refused() {
    let kitchen = Kitchen::without_menu(1).await;
    let request = client().get(kitchen.url(1, "/v1/events")).header("last-event-id", "yesterday");
    crate::http::support::send(request).await.problem(400, "bad-query");
    kitchen.get("/v1/events?after=-1").await.problem(400, "bad-query");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn event_stream_reports_loss_of_majority() {
    let mut kitchen = Kitchen::open(3).await;
    let last = kitchen.follower().await;
    let mut stream = client().get(kitchen.url(last, "/v1/events")).send().await.unwrap();
    for other in (1..=3).filter(|id| *id != last) {
        kitchen.stop(other).await;
    }
    let mut text = String::new();
    while !text.contains("event: cut-off") {
        let chunk =
            timeout(Duration::from_secs(60), stream.chunk()).await.expect("the event arrives within the time limit");
        text += std::str::from_utf8(&chunk.unwrap().expect("the stream must not end without a reason")).unwrap();
    }
    kitchen.get("/v1/events?wait=0").await.problem(503, "no-leader");
    kitchen.get("/v1/events?wait=0&consistency=stale").await.expect(StatusCode::OK);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_can_be_filtered_by_kind_and_order() {
    let kitchen = Kitchen::open(1).await;
    for id in ["o1", "o2", "o3"] {
        kitchen.order(id).await;
    }
    kitchen.post("/v1/orders/o2/cancellation", json!({})).await.expect(StatusCode::OK);
    let mut stream = Stream::open(kitchen.url(1, "/v1/events?after=0&order=o2&event=order_changed"), None).await;
    let wanted = json!([{ "event": "order_changed", "order": "o2", "to": "CANCELLED" }]);
    assert_eq!(stream.next().await.1["events"], wanted);
    // The first pages contain no matching events, so the poll must skip them.
    let page = kitchen.get("/v1/events?after=0&wait=60&limit=1&order=o3").await.expect(StatusCode::OK);
    assert!(reports_acceptance(&page["items"][0], "o3"), "{page}");
    kitchen.get("/v1/events?event=order_ready").await.problem(400, "bad-query");
}
