//! Exports orders as OpenTelemetry traces, which show how long each step of an order took. Traces are sent only if
//! `traces.endpoint` is set.
//!
//! The leader builds the trace from the order's archived record after the order has been closed. The record is
//! replicated, so the trace is complete even if replicas have failed in the meantime. The kitchen never waits for
//! traces. Traces are sent as OTLP in JSON over HTTP. The OpenTelemetry SDK is not used, because its contexts, samplers
//! and batches are meant for spans that are recorded while the work is in progress.
//!
//! Delivery is best effort. Traces that can't be delivered are counted and dropped.

mod otlp;
mod spans;

pub use crate::config::traces::Options;
pub use spans::trace_id;

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::sync::broadcast::error::RecvError;
use tokio_util::sync::CancellationToken;
use tracing::{debug, warn};

use brigade_kitchen::orders::order::archive_key;
use brigade_kitchen::state::rows::decode;
use brigade_kitchen::{ArchivedOrder, Event, OrderId};
use brigade_replica::RaftNode;

/// Timeout for a request to the collector.
const LIMIT: Duration = Duration::from_secs(5);

/// Exports a trace for each order that closes while this replica is the leader. Runs until `stop` is cancelled.
pub async fn follow(node: RaftNode, kitchen: String, options: Options, stop: CancellationToken) {
    let dialer = options.dialer().unwrap_or_default();
    let http = dialer.http().timeout(LIMIT).build().expect("the options of the HTTP client are valid");
    let url = format!("{}/v1/traces", options.endpoint.trim_end_matches('/'));
    let mut events = node.subscribe_events();
    loop {
        let observed = tokio::select! {
            () = stop.cancelled() => return,
            observed = events.recv() => observed,
        };
        let closed = match observed {
            Ok(observed) => closed_orders(&observed.events),
            Err(RecvError::Closed) => return,
            Err(RecvError::Lagged(entries)) => {
                warn!(
                    entries,
                    "Trace export fell behind and skipped {entries} log entries. Orders closed by those entries have no traces"
                );
                continue;
            }
        };
        for order in closed.into_iter().filter(|_| node.is_leading()) {
            let sent = send(&node, &kitchen, &http, &url, &order).await;
            let result = if sent.is_ok() { "sent" } else { "lost" };
            metrics::counter!("brigade_traces_total", "result" => result).increment(1);
            if let Err(why) = sent {
                debug!(order = %order, why, "Could not send the trace of order {order}: {why}");
            }
        }
    }
}

/// Returns the orders that were closed, according to `events`. Collection events are ignored, because an order is closed when it becomes
/// ready, before it is collected.
fn closed_orders(events: &[Event]) -> BTreeSet<OrderId> {
    let closed = |event: &Event| match event {
        Event::OrderChanged { order, status }
            if !status.is_open() && *status != brigade_kitchen::OrderStatus::Collected =>
        {
            Some(order.clone())
        }
        _ => None,
    };
    events.iter().filter_map(closed).collect()
}

async fn send(
    node: &RaftNode,
    kitchen: &str,
    http: &reqwest::Client,
    url: &str,
    order: &OrderId,
) -> Result<(), String> {
    let bytes = node.archive_get(&archive_key(order)).map_err(|error| error.to_string())?;
    let bytes = bytes.ok_or("the order is not in the archive")?;
    let archived: ArchivedOrder = decode(&bytes).map_err(|error| error.to_string())?;
    let body = otlp::document(kitchen, node.node_id(), &spans::of(kitchen, &archived));
    let response = http.post(url).json(&body).send().await.map_err(|error| error.to_string())?;
    if response.status().is_success() {
        Ok(())
    } else {
        Err(format!("the collector responded with {}", response.status()))
    }
}
