//! Workloads of the state machine, in virtual time. Each returns its number of repetitions.

use anyhow::{Result, ensure};

use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::state::rows;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Applied, Command, Entry, Event, Kitchen, NewOrder, Reply};
use brigade_simulate::arrivals::{Rate, at_once, at_rate};
use brigade_simulate::{Plan, SteppedKitchen, record_log, run};

use super::count_inside;

const HOUR_MS: u64 = 3_600_000;

/// Returns two hours on the default line, with a peak above its capacity.
fn plan_dinner() -> Result<Plan> {
    let plan = Plan::new("2/4/2".parse()?, built_in_menu());
    let rate = Rate { pizzas_per_hour: 40.0, span_ms: 2 * HOUR_MS, peak: 2.0, items_max: 4 };
    Ok(Plan { arrivals: at_rate(&plan.menu, rate, 1), noise_permille: 100, ..plan })
}

pub(super) fn simulate_dinner() -> Result<u64> {
    let plan = Plan { omits_idle_entries: true, ..plan_dinner()? };
    Ok(count_inside(|| run(&plan)).packed)
}

/// Counts either the entries that move a pizza, or the others.
pub(super) fn replay_dinner(counts_moves: bool) -> Result<u64> {
    let log = record_log(&plan_dinner()?);
    let moves = |applied: Applied| applied.events.iter().any(|event| matches!(event, Event::PizzaChanged { .. }));
    let counted: Vec<bool> = replay(&log, |_| false).map(|applied| moves(applied) == counts_moves).collect();
    replay(&log, |position| counted[position]).for_each(drop);
    Ok(counted.iter().copied().map(u64::from).sum())
}

fn replay(log: &[Entry], is_counted: impl Fn(usize) -> bool) -> impl Iterator<Item = Applied> {
    let mut kitchen = Kitchen::default();
    let mut archive = InMemory::default();
    log.iter().enumerate().map(move |(position, entry)| {
        let mut apply = || kitchen.apply(position as u64 + 1, entry, &archive);
        let applied = if is_counted(position) { count_inside(apply) } else { apply() };
        rows::write(&mut archive, &applied.archive);
        applied
    })
}

pub(super) fn queue_orders() -> Result<u64> {
    const ORDERS: u64 = 1_000;
    let mut plan = plan_dinner()?;
    plan.arrivals = at_once(&plan.menu, 200, None);
    plan.settings.admit_late_ms = 100 * HOUR_MS;
    plan.settings.open_pizzas_max = 10_000;
    let mut busy = SteppedKitchen::open(&plan, 0);
    busy.run_until(HOUR_MS / 6);
    let mut kitchen = busy.kitchen().clone();
    for number in 0..ORDERS {
        let order = NewOrder::new(format!("queued-{number}").parse()?, vec![plan.menu[0].id.clone().into()]);
        let command = Command::PlaceOrder(order);
        let entry = Entry { at: kitchen.now(), wall: kitchen.wall(), epoch: None, asked: None, command };
        let reply = count_inside(|| kitchen.apply(kitchen.index() + 1, &entry, busy.archive())).reply;
        ensure!(matches!(reply, Reply::Placed { created: true, .. }), "the order was refused: {reply:?}");
    }
    Ok(ORDERS)
}
