//! Simulates a plan that covers several days. Each day starts with an empty kitchen, so the days can run in parallel.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::SignedDuration;
use jiff::civil::Date;

use brigade_kitchen::Millis;

use super::batch::{Cancelled, Watch, run_each};
use super::merge::merge_days;
use super::plan::Arrival;
use super::time_of_day::DAY_MS;
use super::{Outcome, Plan};

/// Position of a run in the calendar. Day `n` of the run has the orders that arrive from `n` times 24 hours on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Calendar {
    /// Date of day 0, if known.
    pub first_day: Option<Date>,
    /// Time from the midnight that begins day 0 to the start of the run.
    pub start_ms: Millis,
}

impl Calendar {
    /// Returns the business day of a time in the run.
    pub(crate) fn find_date(&self, at: Millis) -> Option<Date> {
        Some(self.first_day?.saturating_add(SignedDuration::from_hours((at / DAY_MS * 24) as i64)))
    }

    /// Returns the plan for the day that includes `at`, and the time of that day's first order. The plan starts with that order.
    pub fn plan_day(&self, plan: &Plan, at: Millis) -> Option<(Plan, Millis)> {
        let day = split_days(plan).find(|day| day[0].at / DAY_MS == at / DAY_MS)?;
        Some((self.cut_out(&strip_orders(plan), day), day[0].at))
    }

    /// The seed depends on the date, so that days differ, and a day has the same result with and without the other days.
    fn cut_out(&self, plan: &Plan, day: &[Arrival]) -> Plan {
        let number = |date: Date| date.year() as u64 * 366 + date.day_of_year() as u64;
        let ordered: BTreeSet<_> = day.iter().flat_map(|arrival| &arrival.items).collect();
        Plan {
            arrivals: day.iter().map(|arrival| Arrival { at: arrival.at - day[0].at, ..arrival.clone() }).collect(),
            menu: plan.menu.iter().filter(|recipe| ordered.contains(&recipe.id)).cloned().collect(),
            seed: plan.seed ^ (self.find_date(day[0].at).map_or(0, number) << 32),
            omits_idle_entries: true,
            ..plan.clone()
        }
    }
}

/// Like `batch::run_all`, but simulates each day separately. An outcome has tasks only if its plan covers a single day.
pub fn run_days(plans: &[Plan], calendar: Calendar, watch: Watch) -> Result<Vec<(Outcome, Duration)>, Cancelled> {
    let bare: Vec<Plan> = plans.iter().map(strip_orders).collect();
    let days: Vec<(usize, &[Arrival])> =
        plans.iter().enumerate().flat_map(|(n, plan)| split_days(plan).map(move |day| (n, day))).collect();
    let plan_day = |n: usize| calendar.cut_out(&bare[days[n].0], days[n].1);
    let (total, keeps_tasks) = (plans.iter().map(Plan::count_pizzas).sum(), days.len() == plans.len());
    let mut results = run_each(days.len(), total, &plan_day, keeps_tasks, watch)?.into_iter();
    let merge = |plan: &Plan| {
        let (own, took): (Vec<_>, Vec<Duration>) =
            split_days(plan).zip(&mut results).map(|(day, (outcome, took))| ((day[0].at, outcome), took)).unzip();
        (merge_days(plan, own), took.iter().sum())
    };
    Ok(plans.iter().map(merge).collect())
}

fn split_days(plan: &Plan) -> impl Iterator<Item = &[Arrival]> {
    plan.arrivals.chunk_by(|a, b| a.at / DAY_MS == b.at / DAY_MS)
}

fn strip_orders(plan: &Plan) -> Plan {
    Plan { arrivals: Vec::new(), ..plan.clone() }
}
