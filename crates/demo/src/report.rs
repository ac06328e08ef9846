//! Result of the demo, as readable text or as one JSON object.

use serde::Serialize;
use serde_json::Value;

use brigade_kitchen::Recipe;
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::schedule::limit::{Line, lower_bound};
use brigade_simulate::Floor;

use super::damage::Damage;
use super::tally::{LostOrder, Tally, name_lost};
use crate::local::{Placed, Record};

const CLOSED: [&str; 5] = ["READY", "COLLECTED", "CANCELLED", "FAILED", "RETURNED"];

/// Result of a demo.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Report {
    /// Orders that a replica accepted.
    pub accepted: usize,
    /// Accepted orders whose final status is READY or COLLECTED.
    pub completed: usize,
    /// Accepted orders whose final status is FAILED or RETURNED.
    pub failed: usize,
    /// Accepted orders whose final status is CANCELLED.
    pub cancelled: usize,
    /// Number of pizzas packed for the completed orders. Excludes pizzas that were burnt, dropped or rejected.
    pub pizzas_delivered: usize,
    /// Number of remakes started.
    pub remade: usize,
    /// Burnt pizzas, according to the devices' record.
    pub burnt: usize,
    /// Those of them that were in an oven while the visitor had taken away the majority of the nodes, or a robot.
    pub burnt_in_outages: usize,
    /// Number of times an attempt was executed twice or a pizza was delivered twice, according to the devices' record.
    pub made_twice: usize,
    /// Number of collisions. A collision occurs when a device tries to put something in an occupied place.
    pub invariants_broken: usize,
    /// Number of lost orders. An accepted order is lost if it never reached a final status. A ready order is lost if one of its pizzas was
    /// never packed by a device.
    pub lost: usize,
    pub lost_orders: Vec<LostOrder>,
    /// Number of pizzas in ready orders that a device recorded as burnt, dropped or rejected.
    pub unfit_handed_out: usize,
    /// Number of times the leader was killed.
    pub failovers: usize,
    /// Duration of each failover, in milliseconds. It is measured from when the leader is killed until the first device obeys a new
    /// leader.
    pub failover_ms: Vec<u64>,
    #[serde(flatten)]
    pub damage: Damage,
    /// Seconds from the first order to the last packed pizza.
    pub makespan_s: f64,
    /// Lower bound on the makespan of any schedule, in seconds. 0 for a replayed day.
    pub lower_bound_s: f64,
    /// Lower bound divided by makespan.
    pub efficiency: f64,
}

impl Report {
    /// Creates the report. The inputs are the orders that the demo placed, the kitchen's full order list, the devices' record, and the
    /// times at which the leader was killed.
    pub(crate) fn new(
        placed: &[Placed],
        orders: &[Value],
        record: &Record,
        kills: &[u64],
        began_ms: u64,
        bound_ms: u64,
    ) -> Self {
        let ids: Vec<String> = placed.iter().map(|order| order.id.clone()).collect();
        let tally = Tally::count(orders, record, &ids);
        let own: Vec<&Value> = orders.iter().filter(|order| ids.iter().any(|id| order["id"] == **id)).collect();
        let ended =
            |words: &[&str]| own.iter().filter(|order| words.iter().any(|word| order["status"] == *word)).count();
        let is_open = |order: &&&Value| !CLOSED.iter().any(|word| order["status"] == *word);
        let abandon = |order: &&Value| LostOrder::in_status(order["id"].as_str().unwrap_or_default(), order, "");
        let lost_orders: Vec<_> =
            tally.lost_orders.iter().cloned().chain(own.iter().filter(is_open).map(abandon)).collect();
        let makespan_ms = record.last_packed_ms().unwrap_or(began_ms).saturating_sub(began_ms);

        Self {
            accepted: placed.len(),
            completed: ended(&["READY", "COLLECTED"]),
            failed: ended(&["FAILED", "RETURNED"]),
            cancelled: ended(&["CANCELLED"]),
            pizzas_delivered: tally.count_delivered(&ids),
            remade: record.remade(),
            burnt: tally.burnt,
            burnt_in_outages: 0,
            made_twice: tally.made_twice,
            invariants_broken: record.collisions(),
            lost: lost_orders.len(),
            lost_orders,
            unfit_handed_out: tally.unfit_handed_out,
            failovers: kills.len(),
            failover_ms: record.failovers_ms(kills),
            damage: Damage::default(),
            makespan_s: makespan_ms as f64 / 1_000.0,
            lower_bound_s: bound_ms as f64 / 1_000.0,
            efficiency: if makespan_ms == 0 { 0.0 } else { bound_ms as f64 / makespan_ms as f64 },
        }
    }

    /// Returns true if nothing was lost, burnt or made twice, and there were no collisions. A pizza that a jam or an outage caught in
    /// an oven may burn.
    pub(crate) fn is_good(&self) -> bool {
        let needless = self.burnt.saturating_sub(self.damage.burnt_in_jams + self.burnt_in_outages)
            + self.damage.loaded_during_jams;
        self.lost + self.unfit_handed_out + self.made_twice + needless + self.invariants_broken == 0
    }

    pub(crate) fn describe_faults(&self) -> String {
        let Self { lost, made_twice, burnt, invariants_broken, .. } = self;
        let (names, unfit) = (name_lost(&self.lost_orders), self.unfit_handed_out);
        let spoilt = format!("{burnt} burnt, {unfit} unfit handed out");
        let loaded = match self.damage.loaded_during_jams {
            0 => String::new(),
            count => format!(", {count} loaded during a jam"),
        };
        format!("{lost} orders lost{names}, {made_twice} made twice, {spoilt}, {invariants_broken} collisions{loaded}")
    }

    /// Prints a summary to standard error, or one JSON line to standard output.
    pub(crate) fn print(&self, json: bool) {
        if json {
            println!("{}", serde_json::to_string(self).expect("a report can be written as JSON"));
            return;
        }
        eprint!("{self}");
    }
}

impl std::fmt::Display for Report {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (accepted, completed, failed, cancelled) = (self.accepted, self.completed, self.failed, self.cancelled);
        writeln!(f)?;
        writeln!(f, "  orders   {accepted} accepted, {completed} completed, {failed} failed, {cancelled} cancelled")?;
        writeln!(f, "  pizzas   {} delivered, {} remade", self.pizzas_delivered, self.remade)?;
        let (time, bound, share) = (self.makespan_s, self.lower_bound_s, 100.0 * self.efficiency);
        // The run can beat the lower bound if more devices join during the run, or if devices work faster than the recipes specify.
        match time >= bound && bound > 0.0 {
            true => writeln!(
                f,
                "  time     {time:.1} s; no schedule can take less than {bound:.1} s (efficiency {share:.0}%)"
            )?,
            false => writeln!(f, "  time     {time:.1} s")?,
        }
        if self.failovers > 0 {
            let spans: Vec<String> = self.failover_ms.iter().map(|ms| format!("{:.2}", *ms as f64 / 1_000.0)).collect();
            writeln!(f, "  leaders  {} killed; another node took over in {} s", self.failovers, spans.join(", "))?;
        }
        let Damage { jams, burnt_in_jams, loaded_during_jams } = self.damage;
        if jams > 0 {
            writeln!(
                f,
                "  robots   {jams} jammed; {burnt_in_jams} pizzas burnt that were in an oven, {loaded_during_jams} more were loaded"
            )?;
        }
        if self.burnt_in_outages > 0 {
            writeln!(
                f,
                "  outage   {} pizzas burnt while you had stopped too many nodes, or a robot",
                self.burnt_in_outages
            )?;
        }
        match self.is_good() {
            true if self.burnt > 0 => {
                writeln!(f, "  result   nothing lost, nothing made twice, nothing burnt handed out")
            }
            true => writeln!(f, "  result   nothing lost, nothing made twice, nothing burnt"),
            false => writeln!(f, "  result   WRONG: {}", self.describe_faults()),
        }
    }
}

/// Returns the least time in which the line could make the ordered pizzas, at the demo's speed.
pub(crate) fn compute_bound_ms(placed: &[Placed], line: Line, floor: Option<Floor>, speed: u64) -> u64 {
    let mut menu = built_in_menu();
    floor.iter().for_each(|floor| floor.assign_programs(&mut menu));
    let named = |name: &String| menu.iter().find(|r| r.id.as_str() == name).cloned();
    let pizzas: Vec<Recipe> = placed.iter().flat_map(|order| &order.items).filter_map(named).collect();
    let layout = floor.filter(|floor| floor.devices.iter().any(|device| device.facts.declares_layout()));
    let bound =
        layout.map(|floor| floor.measure_workload(&pizzas).lower_bound()).or_else(|| lower_bound(&pizzas, line));
    bound.map_or(0, |(ms, _)| ms / speed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn report_omits_efficiency_if_run_beats_lower_bound() {
        let report = Report { makespan_s: 154.1, lower_bound_s: 169.0, efficiency: 1.1, ..Report::default() };
        assert!(report.to_string().contains("154.1 s\n"), "{report}");
    }
}
