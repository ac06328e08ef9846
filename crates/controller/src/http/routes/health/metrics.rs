//! Metrics in Prometheus' text format. Most of them are computed from the kitchen's state on each scrape. Process-level counters come from the
//! metrics recorder.

use std::collections::BTreeMap;
use std::fmt::{Display, Write};

use axum::extract::State;
use axum::http::header;
use axum::response::IntoResponse;
use strum::VariantArray;

use brigade_kitchen::Kitchen;
use brigade_replica::Stage;

use crate::headline::{Headline, Level};
use crate::http::state::Api;
use crate::http::state::observation::is_under_control;
use crate::http::views::cluster::ClusterView;

/// `GET /metrics`: returns metrics in Prometheus' text format.
#[utoipa::path(
    get,
    path = "/metrics",
    operation_id = "show_metrics",
    tag = "monitoring",
    responses((status = 200, body = String, content_type = "text/plain")),
)]
pub(crate) async fn metrics(State(api): State<Api>) -> impl IntoResponse {
    let mut page = Page::default();
    page.add_kitchen(&api.node().kitchen());
    page.add_devices(&api.node().kitchen());
    page.add_cluster(&crate::http::routes::cluster::show(State(api.clone())).await.body, api.node().is_leading());
    page.add_headline(&super::headline::show(State(api.clone())).await.body);
    let help = "1 if the devices obey a current controller, or the kitchen is closed and has one.";
    page.gauge("brigade_under_control", help, is_under_control(&api).await.into());
    let is_suspect = api.node().clock_warning().is_some();
    page.gauge("brigade_clock_suspect", "1 if this replica's wall clock may be wrong.", is_suspect.into());
    let describe =
        |stage: &Stage| (labels(&[("stage", stage.as_str())]), api.node().measure_wait(*stage).as_secs_f64());
    let waits = Stage::VARIANTS.iter().map(describe);
    page.add(
        "brigade_work_wait_seconds",
        "gauge",
        "Time for which this replica's oldest work has waited, by stage.",
        waits,
    );
    if let Some(more) = &api.sources().more_metrics {
        page.0.push_str(&more());
    }
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], page.0)
}

/// Buffer for the response body.
#[derive(Default)]
pub(crate) struct Page(String);

impl Page {
    /// Adds a metric and its samples. Each sample consists of a label set and a value.
    pub(crate) fn add<V: Display>(
        &mut self,
        name: &str,
        kind: &str,
        help: &str,
        samples: impl IntoIterator<Item = (String, V)>,
    ) {
        // Writing to a String can't fail.
        let _ = writeln!(self.0, "# HELP {name} {help}\n# TYPE {name} {kind}");
        for (labels, value) in samples {
            let _ = writeln!(self.0, "{name}{labels} {value}");
        }
    }

    fn counter(&mut self, name: &str, help: &str, value: u64) {
        self.add(name, "counter", help, [(String::new(), value)]);
    }

    fn gauge(&mut self, name: &str, help: &str, value: u64) {
        self.add(name, "gauge", help, [(String::new(), value)]);
    }

    /// Adds a duration metric, converting from milliseconds to seconds, Prometheus' base unit.
    fn seconds(&mut self, name: &str, help: &str, ms: u64) {
        let _ = writeln!(self.0, "# HELP {name} {help}\n# TYPE {name} gauge\n{name} {}.{:03}", ms / 1_000, ms % 1_000);
    }

    fn add_headline(&mut self, headline: &Headline) {
        // At level 0 (OK), the headline's text includes a time of day. Using that text as a label would create a new time series every
        // minute.
        let text = if headline.level == Level::Ok { "" } else { &headline.text };
        let help = "Level of the kitchen's headline: 0 ok, 1 warning, 2 alarm.";
        self.add("brigade_headline_level", "gauge", help, [(labels(&[("text", text)]), headline.level as u64)]);
    }

    fn add_kitchen(&mut self, kitchen: &Kitchen) {
        let meta = kitchen.meta();
        let ends = ["ready", "cancelled", "failed", "returned"].into_iter().zip(kitchen.count_endings());
        let ends = ends.map(|(end, count)| (labels(&[("status", end)]), count));
        self.add(
            "brigade_orders_total",
            "counter",
            "Closed orders, by status. A ready order that is written off also counts as failed.",
            ends,
        );
        self.gauge("brigade_orders_open", "Open orders.", kitchen.active_orders().count() as u64);
        let is_closed = crate::headline::is_closed(kitchen, brigade_host::clock::wall_ms());
        self.gauge(
            "brigade_closed",
            "1 while the kitchen is outside its opening hours and has nothing to cook.",
            is_closed.into(),
        );
        self.gauge("brigade_pizzas_open", "Pizzas not yet packed.", meta.open_pizzas.into());
        self.add("brigade_pizzas", "gauge", "Pizzas in open orders, by state.", by_state(kitchen));
        self.counter("brigade_pizzas_packed_total", "Pizzas packed.", meta.packed);
        self.counter("brigade_pizzas_discarded_total", "Pizzas that were started and discarded.", meta.discarded);
        let promises = ["kept", "broken"].into_iter().zip(meta.promises);
        let promises = promises.map(|(word, count)| (labels(&[("promise", word)]), count));
        self.add(
            "brigade_promises_total",
            "counter",
            "Ready orders, by whether they were ready by the promised time.",
            promises,
        );
        let menu = kitchen.recipes().collect();
        let plain =
            || brigade_kitchen::schedule::limit::steady_rate_with_belts(&menu, kitchen.line(), &kitchen.list_belts());
        let limit = kitchen
            .measure_workload(kitchen.recipes())
            .map_or_else(plain, |workload| workload.steady_rate())
            .map_or(0, |r| r.milli_per_hour / 1_000);
        self.gauge(
            "brigade_pizzas_per_hour",
            "Current production rate, measured over the last few pizzas.",
            kitchen.current_rate(meta.now) / 1_000,
        );
        self.gauge("brigade_pizzas_per_hour_limit", "Production rate that the line can sustain with this menu.", limit);
        self.add("brigade_devices", "gauge", "Devices, by kind and state.", by_kind(kitchen));
        let capacity = capacity(kitchen);
        self.add(
            "brigade_capacity_up",
            "gauge",
            "Available devices, oven slots and camera views, by stage.",
            capacity.clone().map(|c| c.0),
        );
        self.add(
            "brigade_capacity",
            "gauge",
            "Total devices, oven slots and camera views, by stage.",
            capacity.map(|c| c.1),
        );
        self.counter("brigade_incidents_total", "Incidents raised.", meta.incidents);
        let open = kitchen.incidents().filter(|i| i.answer.is_none()).count();
        self.gauge("brigade_incidents_open", "Incidents waiting for a person's decision.", open as u64);
        self.gauge(
            "brigade_instructions_open",
            "Instructions that devices have not reported on yet.",
            kitchen.outbox().count() as u64,
        );
        self.gauge(
            "brigade_feed_waiting",
            "Outcomes that the backend has not acknowledged yet.",
            kitchen.feed().count() as u64,
        );
        let dropped = meta.backend.dropped;
        self.counter(
            "brigade_feed_dropped_total",
            "Status changes and escalations dropped because too many were waiting for the backend.",
            dropped,
        );
        self.gauge("brigade_draining", "1 if the kitchen accepts no new orders.", meta.draining.into());
        self.gauge("brigade_epoch", "Current epoch.", kitchen.epoch().0);
    }

    fn add_cluster(&mut self, cluster: &ClusterView, leads: bool) {
        let info = labels(&[("version", &cluster.version), ("kitchen", &cluster.kitchen)]);
        self.add("brigade_info", "gauge", "Program version and kitchen, as labels.", [(info, 1)]);
        self.gauge(
            "brigade_raft_applied_index",
            "Index of the last entry that this replica has applied.",
            cluster.log.applied,
        );
        self.gauge(
            "brigade_raft_committed_index",
            "Index of the last committed entry.",
            cluster.log.committed.unwrap_or(0),
        );
        self.gauge(
            "brigade_raft_last_log_index",
            "Index of the last entry in this replica's log.",
            cluster.log.last.unwrap_or(0),
        );
        self.gauge(
            "brigade_raft_snapshot_index",
            "Index of the last entry in this replica's snapshot.",
            cluster.log.snapshot.unwrap_or(0),
        );
        self.gauge("brigade_raft_term", "Current Raft term.", cluster.term);
        self.gauge("brigade_raft_is_leader", "1 if this replica considers itself the leader.", leads.into());
        self.gauge("brigade_raft_has_leader", "1 if a leader is known.", cluster.leader.is_some().into());
        let lags = cluster.members.iter().filter_map(|m| Some((labels(&[("node", &m.node.to_string())]), m.lag?)));
        self.add("brigade_raft_lag_entries", "gauge", "Log entries that the member has not stored yet.", lags);
        if let Some(age) = cluster.quorum_age_ms {
            self.seconds(
                "brigade_raft_quorum_age_seconds",
                "Time since a majority last acknowledged this leader.",
                age,
            );
        }
        let storage = &cluster.storage;
        self.gauge("brigade_storage_low", "1 if this replica's disk is too full for new orders.", storage.low.into());
        self.gauge("brigade_storage_free_bytes", "Free space on this replica's disk.", storage.free_bytes.unwrap_or(0));
        let tenure = &cluster.tenure;
        self.gauge("brigade_in_charge", "1 if this replica is in charge of the devices.", tenure.in_charge.into());
        self.counter("brigade_tenures_total", "Tenures started by this process.", tenure.tenures);
        let published = tenure.instructions_published;
        self.counter(
            "brigade_instructions_published_total",
            "Instructions published, including repetitions.",
            published,
        );
        self.counter(
            "brigade_leases_answered_total",
            "Number of start leases sent in response to heartbeats.",
            tenure.leases_answered,
        );
        self.counter("brigade_payloads_refused_total", "Invalid or excess MQTT payloads.", tenure.payloads_refused);
        let brokers = tenure.brokers.iter().map(|b| (labels(&[("broker", &b.url)]), u64::from(b.connected)));
        self.add(
            "brigade_broker_connected",
            "gauge",
            "1 if this replica is connected to the broker and subscribed.",
            brokers,
        );
    }
}

/// Counts pizzas by state. Every state has a sample, so that graphs show zeros instead of gaps.
fn by_state(kitchen: &Kitchen) -> Vec<(String, u64)> {
    let mut counts: BTreeMap<_, u64> = brigade_kitchen::PizzaState::ALL.into_iter().map(|s| (s, 0)).collect();
    for pizza in kitchen.pizzas().filter(|pizza| !pizza.is_scheduled) {
        *counts.entry(pizza.state).or_default() += 1;
    }
    counts.into_iter().map(|(state, count)| (labels(&[("state", &crate::http::views::word(&state))]), count)).collect()
}

fn by_kind(kitchen: &Kitchen) -> Vec<(String, u64)> {
    let mut counts: BTreeMap<_, u64> = BTreeMap::new();
    for device in kitchen.devices() {
        *counts.entry((device.facts.kind.as_str(), kitchen.name_device_state(device))).or_default() += 1;
    }
    counts.into_iter().map(|((kind, state), count)| (labels(&[("kind", kind), ("state", state)]), count)).collect()
}

type Sample = (String, u64);

fn capacity(kitchen: &Kitchen) -> impl Iterator<Item = (Sample, Sample)> + Clone {
    let status = kitchen.status();
    let stages = [("prep", status.prep), ("bake", status.bake), ("finish", status.finish), ("inspect", status.inspect)];
    let label = |stage| labels(&[("stage", stage)]);
    stages.into_iter().map(move |(stage, c)| ((label(stage), c.up.into()), (label(stage), c.of.into())))
}

pub(crate) fn labels(pairs: &[(&str, &str)]) -> String {
    let escape = |value: &str| value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
    let pairs: Vec<String> = pairs.iter().map(|(name, value)| format!("{name}=\"{}\"", escape(value))).collect();
    format!("{{{}}}", pairs.join(","))
}
