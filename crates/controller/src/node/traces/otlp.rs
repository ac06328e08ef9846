//! Converts spans to the OTLP 1 JSON format (`ExportTraceServiceRequest` in opentelemetry-proto). IDs are encoded in hexadecimal, and
//! 64-bit numbers as strings.

use serde_json::{Value, json};

use brigade_kitchen::NodeId;

use super::spans::{Scope, Span};

/// Returns an OTLP status: 1 is OK, 2 is an error.
fn status(good: bool) -> Value {
    json!({ "code": if good { 1 } else { 2 } })
}

fn attribute((key, value): (&str, &str)) -> Value {
    json!({ "key": key, "value": { "stringValue": value } })
}

fn nanos(ms: u64) -> String {
    (u128::from(ms) * 1_000_000).to_string()
}

fn span(span: &Span) -> Value {
    let event = |(at_ms, name): &(u64, String)| json!({ "timeUnixNano": nanos(*at_ms), "name": name });
    json!({
        "traceId": span.trace,
        "spanId": span.id,
        "parentSpanId": span.parent,
        "name": span.name,
        // Controller spans are INTERNAL (1). Device spans are CONSUMER (5), because a message triggers the work.
        "kind": if span.scope == Scope::Kitchen { 1 } else { 5 },
        "startTimeUnixNano": nanos(span.start_ms),
        "endTimeUnixNano": nanos(span.end_ms.max(span.start_ms)),
        "attributes": span.attributes.iter().map(|(key, value)| attribute((key, value))).collect::<Vec<_>>(),
        "events": span.events.iter().map(event).collect::<Vec<_>>(),
        "status": status(span.good),
    })
}

/// Returns the request body for a collector. Controllers and devices appear as separate services.
pub(crate) fn document(kitchen: &str, node: NodeId, spans: &[Span]) -> Value {
    let node = node.to_string();
    let of = |scope: Scope, service: &str| {
        let own: Vec<Value> = spans.iter().filter(|s| s.scope == scope).map(span).collect();
        let resource = [("service.name", service), ("service.namespace", kitchen), ("service.instance.id", &node)];
        json!({
            "resource": { "attributes": resource.map(attribute) },
            "scopeSpans": [{ "scope": { "name": "brigade", "version": env!("CARGO_PKG_VERSION") }, "spans": own }],
        })
    };
    json!({ "resourceSpans": [of(Scope::Kitchen, "brigade-controller"), of(Scope::Device, "brigade-device")] })
}
