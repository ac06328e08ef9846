//! `brigade ctl status`: shows the kitchen's status.

use serde_json::Value;

use super::table::pairs;
use super::{Failure, Out, Session, holds, span, text};

pub async fn run(session: &Session, out: Out<'_>) -> Result<(), Failure> {
    let answer = session.client.get("/v1/kitchen").await?;
    // The headline is optional: shop tokens are not allowed to read it, and earlier releases don't provide it.
    let headline = session.client.get("/v1/headline").await.map(|headline| text(&headline, "/text") + "\n\n");
    session.print(out, &answer, |kitchen| headline.unwrap_or_default() + &show(kitchen))
}

/// Formats the kitchen's name, together with its title if it has one.
pub(super) fn describe_name(k: &Value) -> String {
    match k["title"].is_string() && k["title"] != k["kitchen"] {
        true => format!("{} ({})", text(k, "/title"), text(k, "/kitchen")),
        false => text(k, "/kitchen"),
    }
}

/// Formats the throughput, for example `31.0 of 64.0 pizzas per hour (48%); bottleneck: ovens, one more adds 25%`.
fn rate(k: &Value) -> String {
    let figure = |name: &str| k["rate"][name].as_f64().unwrap_or(0.0);
    match k["rate"].is_object() {
        true => format!(
            "{:.1} of {:.1} pizzas per hour ({:.0}%); bottleneck: {}, one more adds {:.0}%",
            figure("pizzas_per_hour"),
            figure("limit_per_hour"),
            figure("efficiency_percent"),
            text(k, "/rate/bottleneck"),
            figure("one_more_gives_percent")
        ),
        false => "a stage has no available device".to_owned(),
    }
}

/// Formats the state of the connection to the main backend, for example
/// `its orders can be started for another 4m 30s; 0 outcomes to deliver`.
fn backend(k: &Value) -> String {
    let waiting = format!("{} outcomes to deliver", k["feed_waiting"]);
    let state = match (k["backend_problem"].as_str(), k["backend"]["lease_left_ms"].as_u64()) {
        (Some("rejected"), _) => "it rejects this kitchen: check backend.token, and read the leader's log".to_owned(),
        (Some("lease_expired"), _) => "no contact for too long, so its orders can't be started".to_owned(),
        (Some(_), _) => "no contact, so no orders arrive".to_owned(),
        (None, None) => return "-".to_owned(),
        (None, Some(0)) => "no order to start".to_owned(),
        (None, Some(_)) => format!("its orders can be started for another {}", span(k, "/backend/lease_left_ms")),
    };
    format!("{state}; {waiting}")
}

fn show(k: &Value) -> String {
    let stage = |name: &str| {
        format!("{}/{}", text(k, &format!("/capacity/{name}/up")), text(k, &format!("/capacity/{name}/of")))
    };
    let capacity = ["prep", "bake", "finish", "inspect"].map(|name| format!("{name} {}", stage(name))).join(", ");
    let in_charge = match k["in_charge"].is_object() {
        true => format!(
            "node {}, epoch {}, for {}",
            k["in_charge"]["node"],
            k["in_charge"]["epoch"],
            span(k, "/in_charge/since_ms")
        ),
        false => "no node".to_owned(),
    };
    let limit = match k["limit"].is_object() {
        true => format!(
            "{} queued pizzas will take at least {} (limited by {})",
            k["limit"]["queued_pizzas"],
            span(k, "/limit/lower_bound_ms"),
            text(k, "/limit/bounded_by")
        ),
        false => "a stage has no available device".to_owned(),
    };
    let states = k["pizzas"].as_object().into_iter().flatten().map(|(state, count)| format!("{count} {state}"));
    let states = states.collect::<Vec<_>>().join(", ");
    pairs(&[
        ("kitchen", describe_name(k)),
        ("status", text(k, "/status")),
        ("capacity", capacity),
        ("cluster ID", text(k, "/cluster_id")),
        ("in charge", in_charge),
        ("orders", count_orders(k)),
        (
            "pizzas",
            format!("{} open{}", k["open_pizzas"], if states.is_empty() { states } else { format!(": {states}") }),
        ),
        ("limit", limit),
        ("rate", rate(k)),
        ("backend", backend(k)),
        ("held", holds::describe_zones(k)),
        ("day starts", format!("{} {}", text(k, "/day_starts_at"), text(k, "/time_zone"))),
        ("draining", text(k, "/draining")),
        ("incidents", format!("{} open", k["open_incidents"])),
    ])
}

fn count_orders(kitchen: &Value) -> String {
    let later = kitchen["scheduled_orders"].as_u64().filter(|count| *count > 0);
    format!("{} open{}", kitchen["open_orders"], later.map_or(String::new(), |count| format!(", {count} for later")))
}
