//! `brigade ctl status`: shows the kitchen's status.

use brigade_api::fields::Extensible::Known;
use brigade_api::kitchen::headline::Headline;
use brigade_api::kitchen::status::{BackendProblem, CapacityView, KitchenView};

use crate::devices::holds;
use crate::output::table::pairs;
use crate::{Failure, Out, Session, chain, span, text};

pub async fn run(session: &Session, out: Out<'_>) -> Result<(), Failure> {
    let answer = match session.client.get("/v1/kitchen").await {
        Err(failure) if failure.lacks_route() && !session.client.is_relayed() => {
            return chain::show_status(session, out).await;
        }
        answer => answer?,
    };
    // The headline is optional: shop tokens are not allowed to read it.
    let headline = session.client.get_as("/v1/headline").await.map(|headline: Headline| text(headline.text) + "\n\n");
    session.print(out, &answer, |kitchen| headline.unwrap_or_default() + &show(kitchen))
}

/// Formats the kitchen's name, together with its title if it has one.
pub(crate) fn describe_name(k: &KitchenView) -> String {
    match !k.title.is_empty() && k.title != k.kitchen {
        true => format!("{} ({})", text(&k.title), text(&k.kitchen)),
        false => text(&k.kitchen),
    }
}

/// Formats the throughput, for example `31.0 of 64.0 pizzas per hour (48%); bottleneck: ovens, one more adds 25%`.
fn rate(k: &KitchenView) -> String {
    let Some(rate) = &k.rate else { return "a stage has no available device".to_owned() };
    format!(
        "{:.1} of {:.1} pizzas per hour ({:.0}%); bottleneck: {}, one more adds {:.0}%",
        rate.pizzas_per_hour,
        rate.limit_per_hour,
        rate.efficiency_percent,
        text(&rate.bottleneck),
        rate.one_more_gives_percent
    )
}

/// Formats the state of the connection to the main backend, for example
/// `its orders can be started for another 4m 30s; 0 outcomes to deliver`.
fn backend(k: &KitchenView) -> String {
    let waiting = format!("{} outcomes to deliver", k.feed_waiting);
    let state = match (&k.backend_problem, k.backend.as_ref().map(|backend| backend.lease_left_ms)) {
        (Some(Known(BackendProblem::Rejected)), _) => {
            "it rejects this kitchen: check backend.token, and read the leader's log".to_owned()
        }
        (Some(Known(BackendProblem::LeaseExpired)), _) => {
            "no contact for too long, so its orders can't be started".to_owned()
        }
        (Some(_), _) => "no contact, so no orders arrive".to_owned(),
        (None, None) => return "-".to_owned(),
        (None, Some(0)) => "no order to start".to_owned(),
        (None, Some(ms)) => format!("its orders can be started for another {}", span(ms)),
    };
    format!("{state}; {waiting}")
}

fn show(k: &KitchenView) -> String {
    let CapacityView { prep, bake, finish, inspect } = k.capacity;
    let stages = [("prep", prep), ("bake", bake), ("finish", finish), ("inspect", inspect)];
    let capacity = stages.map(|(name, stage)| format!("{name} {}/{}", stage.up, stage.of)).join(", ");
    let in_charge = match k.in_charge {
        Some(c) => format!("node {}, epoch {}, for {}", c.node, c.epoch, span(c.since_ms)),
        None => "no node".to_owned(),
    };
    let limit = match &k.limit {
        Some(limit) => format!(
            "{} queued pizzas will take at least {} (limited by {})",
            limit.queued_pizzas,
            span(limit.lower_bound_ms),
            text(&limit.bounded_by)
        ),
        None => "a stage has no available device".to_owned(),
    };
    let states = k.pizzas.iter().map(|(state, count)| format!("{count} {state}"));
    let states = states.collect::<Vec<_>>().join(", ");
    pairs(&[
        ("kitchen", describe_name(k)),
        ("status", text(&k.status)),
        ("capacity", capacity),
        ("cluster ID", text(&k.cluster_id)),
        ("in charge", in_charge),
        ("orders", count_orders(k)),
        ("pizzas", format!("{} open{}", k.open_pizzas, if states.is_empty() { states } else { format!(": {states}") })),
        ("limit", limit),
        ("rate", rate(k)),
        ("backend", backend(k)),
        ("held", holds::describe_zones(k)),
        ("day starts", format!("{} {}", text(&k.day_starts_at), text(&k.time_zone))),
        ("draining", text(k.draining)),
        ("incidents", format!("{} open", k.open_incidents)),
    ])
}

fn count_orders(kitchen: &KitchenView) -> String {
    let later = Some(kitchen.scheduled_orders).filter(|count| *count > 0);
    format!("{} open{}", kitchen.open_orders, later.map_or(String::new(), |count| format!(", {count} for later")))
}
