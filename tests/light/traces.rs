//! Tests the traces that a collector receives from a real kitchen.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use brigade_controller::node::traces::trace_id;
use brigade_testkit::process;
use process::{Kitchen, wait_for};
use serde_json::Value;

/// A trace collector that stores all received requests.
struct Collector {
    url: String,
    received: Arc<Mutex<Vec<Value>>>,
    _runtime: tokio::runtime::Runtime,
}

impl Collector {
    fn start() -> Self {
        let received = Arc::new(Mutex::new(Vec::new()));
        let requests = received.clone();
        let store = move |body: axum::Json<Value>| async move {
            requests.lock().unwrap().push(body.0);
            axum::Json(serde_json::json!({}))
        };
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.expect("the runtime can be created");
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).expect("loopback has free ports");
        let url = format!("http://{}", listener.local_addr().expect("a bound listener has an address"));
        let router = axum::Router::new().route("/v1/traces", axum::routing::post(store));
        runtime.spawn(async move { axum::serve(listener, router).await });
        Self { url, received, _runtime: runtime }
    }

    /// Returns the received spans by service name.
    fn spans(&self) -> BTreeMap<String, Vec<Value>> {
        let received = self.received.lock().unwrap();
        let resources =
            received.iter().flat_map(|request| request["resourceSpans"].as_array().expect("the value is a list"));
        let mut spans: BTreeMap<String, Vec<Value>> = BTreeMap::new();
        for resource in resources {
            let name = &resource["resource"]["attributes"][0];
            assert_eq!(name["key"], "service.name");
            let service = name["value"]["stringValue"].as_str().expect("the value is a string").to_owned();
            let own = resource["scopeSpans"][0]["spans"].as_array().expect("the value is a list").iter().cloned();
            spans.entry(service).or_default().extend(own);
        }
        spans
    }
}

fn nanos(span: &Value, key: &str) -> u128 {
    span[key].as_str().expect("64-bit numbers are strings").parse().expect("the value is a number")
}

#[test]
fn completed_order_emits_one_trace_covering_all_devices() {
    let collector = Collector::start();
    let traces = format!("[traces]\nendpoint = {:?}\n", collector.url);
    let kitchen = Kitchen::open_with(|node| node.more += &traces).with_devices();
    kitchen.order("first");
    kitchen.wait_until_ready("first");
    let spans = wait_for("a trace to arrive", || Some(collector.spans()).filter(|spans| !spans.is_empty()));

    let (ours, devices) = (&spans["brigade-controller"], &spans["brigade-device"]);
    let all: Vec<&Value> = ours.iter().chain(devices).collect();
    assert!(all.iter().all(|span| span["traceId"] == trace_id("k1", "first").as_str()));
    let by_id: BTreeMap<&str, &Value> =
        all.iter().map(|span| (span["spanId"].as_str().expect("the value is a string"), *span)).collect();
    assert_eq!(by_id.len(), all.len(), "span IDs must be unique");
    let roots: Vec<&&Value> = all.iter().filter(|span| span["parentSpanId"] == "").collect();
    assert!(roots.len() == 1 && roots[0]["name"] == "order", "{roots:?}");
    for span in all.iter().filter(|span| span["parentSpanId"] != "") {
        let parent = by_id[span["parentSpanId"].as_str().expect("the value is a string")];
        let (from, to) = (nanos(span, "startTimeUnixNano"), nanos(span, "endTimeUnixNano"));
        let (outer_from, outer_to) = (nanos(parent, "startTimeUnixNano"), nanos(parent, "endTimeUnixNano"));
        assert!(outer_from <= from && from <= to && to <= outer_to, "{span} is not within its parent {parent}");
    }
    let names: BTreeSet<&str> = ours.iter().map(|span| span["name"].as_str().expect("the value is a string")).collect();
    for job in ["order", "pizza", "prep", "load", "bake", "unload", "finish"] {
        assert!(names.contains(job), "there is no span for {job}: {names:?}");
    }
    assert!(devices.iter().any(|span| span["name"].as_str().is_some_and(|name| name.starts_with("bake on oven"))));
    assert!(all.iter().all(|span| span["status"]["code"] == 1), "every span must have the status OK");
}

#[test]
fn unreachable_collector_does_not_affect_orders() {
    let traces = format!("[traces]\nendpoint = \"http://{}\"\n", process::free_address());
    let kitchen = Kitchen::open_with(|node| node.more += &traces).with_devices();
    kitchen.order("first");
    kitchen.wait_until_ready("first");
    wait_for("a trace to be counted as lost", || {
        let Value::String(page) = kitchen.get("/metrics").body else { return None };
        page.contains("brigade_traces_total{result=\"lost\"} 1").then_some(())
    });
}
