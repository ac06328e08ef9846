//! Finishes a test: waits until all orders are closed, reads each order one last time, and checks the whole history.

use std::time::{Duration, Instant};

use brigade_check_history::{Answer, Ask, History, Judgement, Need, calls, judge};

use super::person::decide_incidents;
use super::{PATIENCE, TestKitchen};

/// The result of a test.
pub struct Verdict {
    /// All recorded facts.
    pub history: History,
    /// The result for each invariant.
    pub judgements: Vec<Judgement>,
}

impl Verdict {
    /// Describes all violated invariants.
    pub fn violations(&self) -> Vec<String> {
        let why = |j: &Judgement| Some(format!("{}: {:?}", j.invariant, j.violation.as_ref()?));
        self.judgements.iter().filter_map(why).collect()
    }

    /// Returns the number of pizzas that burnt because they stayed in a hot oven longer than their recipe allows.
    pub fn burnt(&self) -> usize {
        self.history.devices().filter(|(_, fact)| fact.event == "burnt").count()
    }
}

impl TestKitchen {
    /// Ends the test and checks the history. Asserts that no invariant was violated, no pizza burnt, and the required events occurred.
    pub fn finish_and_verify(mut self, needs: &[Need]) -> Verdict {
        let verdict = self.finish();
        let dir = self.site.dir().display();
        assert_eq!(verdict.violations(), Vec::<String>::new(), "the test's files are in {dir}");
        assert_eq!(verdict.burnt(), 0, "the test's files are in {dir}");
        let missing: Vec<String> =
            needs.iter().filter(|need| !need.is_met(&verdict.history)).map(ToString::to_string).collect();
        assert!(missing.is_empty(), "these required events did not occur: {missing:?}; the test's files are in {dir}");
        verdict
    }

    /// Prevents the directory that contains the history and logs from being deleted. Returns its path.
    pub fn keep(&mut self) -> &std::path::Path {
        self.site.cluster.keep()
    }

    /// Waits until all orders are closed, reads each order one last time, and checks the history.
    pub fn finish(&mut self) -> Verdict {
        self.wait_until_orders_are_closed();
        let history = self.history();
        let mut orders: Vec<&str> = calls(&history).iter().map(|call| call.ask.order()).collect();
        orders.sort_unstable();
        orders.dedup();
        for (n, order) in orders.iter().enumerate() {
            let show = || Ask::Show { order: (*order).to_owned(), stale: false };
            self.wait_until("a replica returns the order", |d| {
                !matches!(d.call(1 + n as u64 % 3, show()), Answer::NotApplied { .. } | Answer::Unknown { .. })
            });
        }
        let history = self.history();
        let judgements = judge(&history);
        Verdict { history, judgements }
    }

    fn wait_until_orders_are_closed(&mut self) {
        let limit = Instant::now() + 2 * PATIENCE;
        loop {
            self.restart_failed_controllers();
            self.decide_incidents();
            let have_stopped = self.guests.as_ref().is_none_or(super::Guests::have_stopped);
            let open = self.get("/v1/kitchen").and_then(|kitchen| kitchen["open_orders"].as_u64());
            if have_stopped && open == Some(0) {
                return;
            }
            assert!(
                Instant::now() < limit,
                "timed out waiting for all orders to be closed (open orders: {open:?}, all guests stopped: {have_stopped})"
            );
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    /// Reads the history that has been recorded so far.
    pub fn history(&self) -> History {
        let text = std::fs::read_to_string(self.site.history()).expect("the history exists");
        // Ignore the last line if it is incomplete.
        let whole = text.rfind('\n').map_or("", |end| &text[..=end]);
        History::read(whole).expect("the history contains only valid facts")
    }

    /// Returns true if a device has recorded a fact that satisfies the condition.
    pub fn has_fact(&self, matches: impl Fn(&brigade_check_history::DeviceFact) -> bool) -> bool {
        self.history().devices().any(|(_, fact)| matches(fact))
    }

    /// Waits until the first pizza is being baked.
    pub fn wait_until_baking(&self) {
        self.wait_until("baking begins", |d| d.has_fact(|f| f.event == "started" && f.op.as_deref() == Some("bake")));
    }

    /// Tells the simulated person to resolve all open incidents.
    pub fn decide_incidents(&self) {
        self.runtime.block_on(decide_incidents(&self.api, &self.site.own_broker_urls(), || self.history()));
    }
}
