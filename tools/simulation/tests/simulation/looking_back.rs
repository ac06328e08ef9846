//! Cooks whole days, and compares the kitchen's report with the devices' own records.

use std::collections::BTreeMap;
use std::time::Instant;

use brigade_api::kitchen::report::KitchenReport;
use brigade_device_sim::line::Line;
use brigade_device_sim::sim::Grip;
use brigade_history::DeviceFact;
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Action, Command, Directive, Kitchen, Millis, NewOrder};
use brigade_report::{Period, Replay, build_report, build_timeline};
use brigade_simulate::arrivals::{Rate, at_rate};
use brigade_simulate::order_file::{Options, OrderFile};
use brigade_simulate::plan::Arrival;
use brigade_web::calendar::Calendar;

use crate::agenda::Event;
use crate::failures::person::choose_step;
use crate::people::Placed;
use crate::raft::Purpose;
use crate::run::Simulation;
use crate::storm::Fault;

const MINUTE: Millis = 60_000;
/// The orders arrive for eight hours. Like the recipes, they are sped up.
const SERVICE_MS: Millis = 8 * 60 * MINUTE;
/// The script, and with it the cook, acts this often.
const STEP_MS: Millis = 2_000;

struct Day {
    sim: Simulation,
    facts: Vec<DeviceFact>,
}

impl Day {
    fn open(seed: u64) -> Self {
        let line = Line::built_in("demo".parse().unwrap(), vec!["mqtt://127.0.0.1:1883".to_owned()]);
        let mut sim = Simulation::scripted(seed, false, &line, crate::bodies::WayOut::Home);
        sim.run_until(5_000);
        Self { sim, facts: Vec::new() }
    }

    /// Cooks until all orders are closed. `script` is called after each step.
    fn cook(mut self, arrivals: &[Arrival], mut script: impl FnMut(&mut Simulation)) -> Self {
        let sim = &mut self.sim;
        let limit = arrivals.last().unwrap().at / sim.speed + 60 * MINUTE;
        while sim.orders.len() < arrivals.len() || !is_idle(sim) {
            while let Some(arrival) = arrivals.get(sim.orders.len()).filter(|it| it.at / sim.speed <= sim.now) {
                let (n, items) = (sim.orders.len(), arrival.items.iter().cloned().map(Into::into).collect());
                sim.orders
                    .push(Placed { new: NewOrder::new(format!("o{n}").parse().unwrap(), items), acknowledged: false });
                sim.place(n);
            }
            sim.run_until(sim.now + STEP_MS);
            self.facts.extend(sim.facts.replace(Vec::new()).unwrap());
            assert!(sim.failure.is_none() && sim.now < limit, "{:?} at {} ms", sim.failure, sim.now);
            if let Some(node) = sim.in_charge() {
                for command in
                    choose_step(sim).into_iter().chain(release_devices(sim.read_kitchen())).collect::<Vec<_>>()
                {
                    sim.propose(node, command, None, Purpose::Other);
                }
                script(sim);
            }
        }
        self
    }

    fn source(&self) -> (&Kitchen, &InMemory) {
        let node = &self.sim.nodes[self.sim.in_charge().unwrap()];
        (&node.kitchen, &node.archive)
    }

    /// The simulation begins at 22:13 UTC.
    fn period(&self) -> Period {
        Period::ending_with("today", 1, Calendar::new("UTC", "22:00").unwrap(), self.sim.true_wall()).unwrap()
    }

    fn report(&self) -> KitchenReport {
        build_report(&self.source(), &self.period()).unwrap()
    }

    /// Counts the facts of each device that has any. A discard belongs to no pizza of an order, so reports have no such step.
    fn count(&self, event: &str) -> BTreeMap<&str, u64> {
        let is_discard =
            |fact: &DeviceFact| event == "finished" && fact.task.as_ref().is_some_and(|task| task.contains("discard"));
        let mut counts = BTreeMap::new();
        for fact in self.facts.iter().filter(|fact| fact.event == event && !is_discard(fact)) {
            *counts.entry(fact.device.as_str()).or_default() += 1;
        }
        counts
    }
}

fn is_idle(sim: &Simulation) -> bool {
    sim.orders.iter().all(|order| order.acknowledged)
        && sim.in_charge().is_some()
        && sim.read_kitchen().orders().next().is_none()
}

fn release_devices(kitchen: &Kitchen) -> Vec<Command> {
    let release = |device| Command::DirectDevice { device, directive: Directive::Release, actor: "cook".to_owned() };
    kitchen.devices().filter(|device| device.quarantine.is_some()).map(|device| release(device.id.clone())).collect()
}

fn draw_orders(seed: u64) -> Vec<Arrival> {
    at_rate(&built_in_menu(), Rate { pizzas_per_hour: 30.0, span_ms: SERVICE_MS, peak: 1.8, items_max: 3 }, seed)
}

/// robot1 slows down by 40% in the course of the day. robot3 drops a pizza every hour. The leader is killed once, while orders are open.
fn cook_bad_day(seed: u64) -> Day {
    let (mut drops, mut is_killed) = (0, false);
    Day::open(seed).cook(&draw_orders(seed), |sim| {
        let percent = (100 * sim.now * sim.speed / SERVICE_MS).min(100);
        let knobs = |id: &str| sim.devices.iter().find(|device| device.id.as_str() == id).unwrap().knobs.clone();
        knobs("robot1").change(|faults| faults.slow_pct = 100 + 40 * percent as u32 / 100);
        if percent / 12 > drops {
            drops += 1;
            knobs("robot3").jam_next(Action::Finish, Grip::Empty);
        }
        if percent >= 55 && !is_killed && sim.read_kitchen().attempts().next().is_some() {
            let leader = sim.in_charge().unwrap();
            sim.crash(leader, false);
            sim.agenda.at(sim.now + 10_000, Event::Repaired(Fault::Dead(leader)));
            is_killed = true;
        }
    })
}

#[test]
fn report_names_slowing_robot_and_dropping_robot_and_agrees_with_devices() {
    for seed in 1..=3 {
        let day = cook_bad_day(seed);
        let report = day.report();
        let findings: Vec<_> = report.findings.iter().map(|it| (it.device.as_str(), it.kind.as_str())).collect();
        assert_eq!(findings, [("robot1", "slower"), ("robot3", "fails_more")], "seed {seed}: {report:#?}");
        let column = |read: fn(&brigade_api::kitchen::report::DeviceFigures) -> Option<u64>| -> BTreeMap<&str, u64> {
            report
                .devices
                .iter()
                .map(|it| (it.id.as_str(), read(it).unwrap()))
                .filter(|(_, count)| *count > 0)
                .collect()
        };
        assert_eq!(column(|it| Some(it.steps)), day.count("finished"), "seed {seed}");
        assert_eq!(column(|it| it.failures), day.count("failed"), "seed {seed}");
        assert_eq!(column(|it| it.wasted_pizzas), day.count("dropped"), "seed {seed}");
        let (totals, meta) = (&report.totals, day.source().0.meta());
        assert_eq!((totals.orders, totals.pizzas), (day.sim.orders.len() as u64, day.count("packed").values().sum()));
        let spoilt = ["dropped", "discarded"].map(|event| day.count(event).values().sum::<u64>());
        assert_eq!(totals.wasted_pizzas, spoilt[0] + spoilt[1], "seed {seed}: {:?}", report.waste);
        assert_eq!(
            (meta.packed, meta.discarded, meta.promises[1]),
            (totals.pizzas, totals.wasted_pizzas, totals.late_orders)
        );
        let failovers: Vec<_> =
            report.interruptions.iter().flatten().filter(|it| it.kind == "failover" && it.orders > 0).collect();
        assert!(
            matches!(failovers[..], [it] if it.duration_ms < Some(10_000) && it.wasted_pizzas == 0),
            "seed {seed}: {failovers:?}"
        );

        let mishap = report.mishaps.iter().find(|it| it.device.is_some()).unwrap();
        let timeline =
            build_timeline(&day.source(), &mishap.order.parse().unwrap(), day.sim.true_wall()).unwrap().unwrap();
        let failure = timeline.items.iter().find(|entry| entry.is_failure).unwrap();
        assert!(failure.device.as_deref() == Some("robot3") && failure.text.contains("JAMMED"), "{timeline:#?}");
    }
}

#[test]
fn good_day_blames_no_device_and_its_replay_is_close() {
    let day = Day::open(4).cook(&draw_orders(4), |_| {});
    let report = day.report();
    assert_eq!((report.findings, report.waste), (Vec::new(), Vec::new()));
    let replay = Replay::prepare(&day.source(), &day.period()).unwrap().run();
    assert!(replay.deviation_permille.unwrap().abs() <= 100, "{replay:#?}");
}

#[test]
#[ignore = "measures, and needs an export in DAY_FILE: make bench-report"]
fn busiest_day_of_export_is_reported_and_replayed() {
    let bytes = std::fs::read(std::env::var("DAY_FILE").unwrap()).unwrap();
    let file = OrderFile::parse(&bytes, &built_in_menu(), &Options::default()).unwrap();
    let count_pizzas =
        |orders: &[brigade_simulate::order_file::Order]| orders.iter().map(|it| it.arrival.items.len()).sum::<usize>();
    let (date, _) = file.list_days().into_iter().max_by_key(|(_, orders)| count_pizzas(orders)).unwrap();
    let mut day = Day::open(1);
    for recipe in &file.added {
        let recipe = recipe.clone().sped_up(day.sim.speed);
        day.sim.propose(day.sim.in_charge().unwrap(), Command::PutRecipe { recipe }, None, Purpose::Other);
    }
    day.sim.run_until(10_000);
    let day = day.cook(&file.select_arrivals(Some(date)).0, |_| {});
    let began = Instant::now();
    let totals = day.report().totals;
    println!("{date}: {} orders and {} pizzas, reported in {:?}", totals.orders, totals.pizzas, began.elapsed());
    let began = Instant::now();
    let replay = Replay::prepare(&day.source(), &day.period()).unwrap().run();
    let deviation = replay.deviation_permille.unwrap();
    println!(
        "{} replays in {:?}; the unchanged one is off by {deviation} per mille",
        replay.variants.len() + 1,
        began.elapsed()
    );
    assert!(deviation.abs() <= 100, "{replay:#?}");
}
