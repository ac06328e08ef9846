//! Tests reports on kitchens from the planner's simulation. tools/simulation has the day with real device sessions and a failover.

use std::cell::Cell;
use std::io;

use brigade_api::kitchen::report::KitchenReport;
use brigade_kitchen::dish::Price;
use brigade_kitchen::hours::{Hours, Period as Opening};
use brigade_kitchen::orders::status_index::status_key;
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::state::rows;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Command, Decision, DeviceKind, Kitchen, Meta, OrderStatus, PizzaState, Recipe, Rules};
use brigade_report::{Period, Replay, Source, build_report, build_timeline, find_by_number, write_csv};
use brigade_simulate::arrivals::{Rate, at_rate};
use brigade_simulate::plan::Arrival;
use brigade_simulate::{Plan, SteppedKitchen};
use brigade_web::calendar::Calendar;

const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;
/// 2027-01-04, 00:00 UTC.
const START: u64 = 20_822 * DAY;

/// A kitchen that is cooking, and the time since its opening.
struct Run<'a> {
    site: SteppedKitchen<'a>,
    now: u64,
}

impl<'a> Run<'a> {
    fn until(plan: &'a Plan, now: u64) -> Self {
        Self { site: SteppedKitchen::open(plan, START), now }.go_on(now)
    }

    fn go_on(mut self, now: u64) -> Self {
        self.site.run_until(now);
        Self { now, ..self }
    }

    fn source(&self) -> (&Kitchen, &InMemory) {
        (self.site.kitchen(), self.site.archive())
    }

    fn period(&self, day: &str) -> Period {
        Period::ending_with(day, 1, self.calendar(), START + self.now).unwrap()
    }

    fn calendar(&self) -> Calendar {
        Calendar::new("UTC", "00:00").unwrap().with_starts(self.site.kitchen().day_starts().cloned())
    }

    /// Opens the kitchen for these hours on every day.
    fn put_hours(&mut self, periods: &[(u16, u16)]) {
        let day = periods.iter().map(|(opens, closes)| Opening { opens: opens * 60, closes: closes * 60 }).collect();
        self.site.apply(Command::PutHours { hours: Some(Hours { week: vec![day; 7], ..Hours::default() }) });
    }

    fn switch(mut self, at: u64, is_on: bool) -> Self {
        self = self.go_on(at);
        [DeviceKind::BeforeOven, DeviceKind::Oven, DeviceKind::AfterOven]
            .into_iter()
            .for_each(|kind| self.site.set_power(kind, is_on));
        self
    }

    fn take_charge(&mut self, node: u64, gap_measured: bool) {
        self.site.apply(Command::TakeCharge { node, incarnation: 1, gap_measured, kitchen: String::new() });
    }

    fn report(&self, day: &str) -> KitchenReport {
        build_report(&self.source(), &self.period(day)).unwrap()
    }

    /// Hands an order out, although it is past its holding limit.
    fn hand_out_late(&mut self, id: &str) {
        self.site.apply(Command::CollectOrder { order: id.parse().unwrap() });
        let incident = self.site.kitchen().incidents().find(|own| own.answer.is_none()).expect("staff are asked").id;
        let (actor, reason) = ("ann".to_owned(), "it was kept hot".to_owned());
        self.site.apply(Command::DecideIncident { incident, decision: Decision::HandOut, actor, reason });
    }

    /// Removes what these rules did not store, and upgrades the kitchen from there. The journal dates from version 9, and the rest from 10.
    fn upgrade_from(&mut self, rules: Rules) {
        let lacks = |key: &[u8], of_journal: &[u8], of_figures: &[u8]| {
            of_figures.contains(&key[0]) || (rules < Rules(9) && of_journal.contains(&key[0]))
        };
        self.site.rewrite(|kitchen, archive| {
            let mut state =
                InMemory::from_iter(kitchen.rows().into_iter().filter(|(key, _)| !lacks(key, b"JAW", b"G")));
            state.insert(rows::meta_key(), rows::encode(&Meta { rules, ..kitchen.meta() }));
            *kitchen = Kitchen::from_rows(state).unwrap();
            archive.retain(|key, _| !lacks(key, b"jv", b"hs"));
        });
        self.site.apply(Command::RaiseRules { to: Rules::NEWEST });
    }

    fn cancel(&mut self, id: &str) {
        self.site.apply(Command::CancelOrder { order: id.parse().unwrap(), reason: "the guest left".to_owned() });
    }
}

fn priced(recipe: Recipe, amount: u32) -> Recipe {
    Recipe { price: Some(Price { amount, currency: "EUR".to_owned() }), ..recipe }
}

/// Returns a plan with an order of two pizzas at each of these times. Each pizza costs 9 euros.
fn plan_orders(times: impl IntoIterator<Item = u64>) -> Plan {
    let mut plan = Plan::new("1/2/1".parse().unwrap(), vec![priced(built_in_menu().remove(0), 900)]);
    let items = vec![plan.menu[0].id.clone(); 2];
    let arrive = |at| Arrival { at, items: items.clone(), promise_ms: None, priority: 0, is_for_later: false };
    plan.arrivals = times.into_iter().map(arrive).collect();
    plan
}

/// Returns three orders for each day, at 12:00, 13:00 and 14:00.
fn plan_days(days: u64) -> Plan {
    plan_orders((0..days).flat_map(|day| (12..15).map(move |hour| day * DAY + hour * HOUR)))
}

#[test]
fn business_day_decides_where_order_counts() {
    let plan = plan_orders([20 * HOUR, DAY + HOUR, DAY + 6 * HOUR]);
    let run = Run::until(&plan, DAY + 12 * HOUR);
    let period =
        Period::ending_with("today", 2, Calendar::new("Europe/Rome", "04:00").unwrap(), START + run.now).unwrap();
    let report = build_report(&run.source(), &period).unwrap();
    let days: Vec<_> = report.days.iter().map(|it| (it.time.as_str(), it.orders, it.pizzas)).collect();
    assert_eq!(days, [("2027-01-04", 2, 4), ("2027-01-05", 1, 2)]);
    let hours: Vec<_> = report.hours.iter().map(|it| it.time.as_str()).collect();
    assert_eq!(hours, ["2027-01-04T21:00", "2027-01-05T02:00", "2027-01-05T07:00"]);
}

#[test]
fn value_keeps_prices_of_its_day() {
    let plan = plan_days(2);
    let mut run = Run::until(&plan, DAY);
    run.site.apply(Command::PutRecipe { recipe: priced(plan.menu[0].clone(), 1_000) });
    let run = run.go_on(DAY + 20 * HOUR);
    assert_eq!(["yesterday", "today"].map(|day| run.report(day).totals.value), [Some(5_400), Some(6_000)]);
}

#[test]
fn sale_keeps_price_at_which_it_was_ordered() {
    let plan = plan_orders([HOUR]);
    let mut run = Run::until(&plan, HOUR + 1_000);
    run.site.apply(Command::PutRecipe { recipe: priced(plan.menu[0].clone(), 1_500) });
    assert_eq!(run.go_on(2 * HOUR).report("today").totals.value, Some(1_800));
}

#[test]
fn new_night_hours_end_day_after_closing_and_leave_earlier_days_alone() {
    let plan = plan_orders([20 * HOUR, DAY + HOUR, DAY + 20 * HOUR, 2 * DAY + HOUR, 2 * DAY + 20 * HOUR]);
    let mut run = Run::until(&plan, DAY + 12 * HOUR);
    run.put_hours(&[(17, 26)]);
    let run = run.go_on(2 * DAY + 22 * HOUR);
    assert_eq!(["2027-01-04", "2027-01-05", "2027-01-06"].map(|day| run.report(day).totals.orders), [1, 3, 1]);
    // None of these orders was handed out, so each keeps its number.
    let found = [1, 2, 3, 4, 5].map(|number| find_by_number(&run.source(), &run.period("today"), number).unwrap());
    assert_eq!(found, [0, 1, 2, 3, 4].map(|n| vec![format!("order-{n}").parse().unwrap()]));
}

#[test]
fn closed_time_is_no_downtime_but_idle_open_time_is() {
    let plan = plan_orders([12 * HOUR, 18 * HOUR]);
    let mut run = Run::until(&plan, 0);
    run.put_hours(&[(11, 14), (17, 23)]);
    let mut run = run.switch(14 * HOUR + MINUTE, false).go_on(16 * HOUR + 50 * MINUTE);
    run.take_charge(2, false);
    run.take_charge(3, true);
    let mut run =
        run.switch(16 * HOUR + 55 * MINUTE, true).switch(21 * HOUR, false).switch(21 * HOUR + 10 * MINUTE, true);
    run.take_charge(3, true);
    let mut run = run.go_on(DAY + HOUR);
    run.put_hours(&[(6, 23)]);
    let report = run.report("yesterday");
    let minutes = |ms: Option<u64>| (ms.unwrap() + MINUTE / 2) / MINUTE;
    let interruptions: Vec<_> =
        report.interruptions.iter().flatten().map(|it| (it.kind.as_str(), minutes(it.duration_ms))).collect();
    assert_eq!(interruptions, [("stop", 10)]);
    assert!(report.devices.iter().all(|device| minutes(device.down_ms) == 10), "{:#?}", report.devices);
}

#[test]
fn waste_counts_once_among_outages_and_on_day_of_its_discard() {
    let plan = plan_orders([DAY - 4 * MINUTE; 6]);
    let mut run = Run::until(&plan, DAY - 4 * MINUTE);
    for n in 1..15 {
        run = run.go_on(DAY - 4 * MINUTE + n * 15_000);
        run.take_charge(1, false);
    }
    let run = run.go_on(DAY - 1);
    let discarded = run.site.kitchen().meta().discarded;
    let run = run.go_on(DAY + 2 * HOUR);
    let [yesterday, today] = ["yesterday", "today"].map(|day| run.report(day));
    assert!(discarded > 0 && today.totals.orders > 3, "the orders must span midnight: {discarded} {:?}", today.totals);
    let in_all = run.site.kitchen().meta().discarded;
    assert_eq!([yesterday.totals.wasted_pizzas, today.totals.wasted_pizzas], [discarded, in_all - discarded]);
    let both = build_report(&run.source(), &Period::ending_with("today", 2, run.calendar(), START + run.now).unwrap())
        .unwrap();
    assert!((1..=in_all).contains(&both.interruptions.iter().flatten().map(|it| it.wasted_pizzas).sum()), "{both:#?}");
}

#[test]
fn summary_compares_running_day_with_same_hours_of_last_week() {
    let plan = plan_days(8);
    let mut run = Run::until(&plan, 7 * DAY);
    run.site.apply(Command::PutRecipe { recipe: priced(plan.menu[0].clone(), 990) });
    let summary = run.go_on(7 * DAY + 13 * HOUR + 30 * MINUTE).report("today").summary;
    let expected = [
        "2 orders became ready, worth 39.60 EUR.",
        "By this time a week earlier, it was 2 orders, worth 36.00 EUR.",
        "Sales are up 10 %.",
        "No order was late or failed, and no pizza was wasted.",
    ];
    assert_eq!(summary.iter().map(|it| it.text.as_str()).collect::<Vec<_>>(), expected);
}

#[test]
fn status_index_gains_orders_from_before_upgrade() {
    let plan = plan_days(5);
    let mut run = Run::until(&plan, 12 * HOUR + 1_000);
    run.cancel("order-0");
    let mut run = run.go_on(4 * DAY);
    run.upgrade_from(Rules(9));
    assert!(!run.site.kitchen().has_status_index());
    let mut run = run.go_on(5 * DAY);
    run.hand_out_late("order-1");
    let count = |status| run.site.archive().range(status_key(status, 0)..status_key(status, u64::MAX)).count();
    assert!(run.site.kitchen().has_status_index());
    assert_eq!([OrderStatus::Cancelled, OrderStatus::Collected, OrderStatus::Ready].map(count), [1, 1, 13]);
}

#[test]
fn only_started_pizzas_are_waste_and_no_device_is_blamed_for_cancellation() {
    let plan = plan_orders([HOUR; 6]);
    let mut run = Run::until(&plan, HOUR + 10_000);
    let started = run.site.kitchen().pizzas().filter(|pizza| pizza.state != PizzaState::Queued).count();
    (0..6).for_each(|n| run.cancel(&format!("order-{n}")));
    let run = run.go_on(2 * HOUR);
    let report = run.report("today");
    assert_eq!((started, report.totals.cancelled_orders, report.totals.wasted_pizzas), (1, 6, 1));
    assert_eq!(run.site.kitchen().meta().discarded, 1, "head office and the metrics use this counter");
    assert_eq!((report.waste[0].is_cause_known, &report.waste[0].device), (true, &None));
}

#[test]
fn day_before_upgrade_has_its_counts_and_marks_the_rest_as_unknown() {
    let plan = plan_days(3);
    let mut run = Run::until(&plan, DAY + 12 * HOUR + 30 * MINUTE);
    run.upgrade_from(Rules(8));
    let run = run.go_on(3 * DAY - 1);
    for (day, is_known) in [("2027-01-04", false), ("2027-01-05", false), ("2027-01-06", true)] {
        let report = run.report(day);
        let robot = &report.devices[0];
        assert_eq!((report.totals.orders, report.totals.pizzas, robot.steps), (3, 6, 12), "{day}");
        let figures = [report.totals.value, robot.down_ms, robot.waiting_ms, robot.failures, robot.wasted_pizzas];
        assert_eq!(
            (figures.map(|it| it.is_some()), report.interruptions.is_some()),
            ([is_known; 5], is_known),
            "{day}"
        );
        assert_eq!(write_csv(&report, Some("devices")).unwrap().contains("unknown"), !is_known);
    }
    let timeline = build_timeline(&run.source(), &"order-0".parse().unwrap(), START + run.now).unwrap().unwrap();
    assert!(!timeline.is_complete && timeline.items.iter().filter(|entry| entry.kind == "step").count() == 10);
}

#[test]
fn report_is_same_after_restore() {
    let plan = plan_days(1);
    let mut run = Run::until(&plan, DAY + HOUR);
    let (before, backup) = (run.report("yesterday"), run.site.back_up());
    run.site.restore(backup);
    assert_eq!((run.go_on(DAY + 2 * HOUR).report("yesterday"), before.totals.orders), (before.clone(), 3));
}

#[test]
fn broken_ovens_are_down_and_explain_wait() {
    let plan = plan_orders([HOUR, 2 * HOUR]);
    let mut run = Run::until(&plan, HOUR + 50 * MINUTE);
    run.site.set_power(DeviceKind::Oven, false);
    let mut run = run.go_on(2 * HOUR + 40 * MINUTE);
    run.site.set_power(DeviceKind::Oven, true);
    let run = run.go_on(4 * HOUR);
    let report = run.report("today");
    for device in &report.devices {
        let down_minutes = (device.down_ms.unwrap() + MINUTE / 2) / MINUTE;
        assert_eq!(down_minutes, if device.id.starts_with("oven") { 50 } else { 0 }, "{device:?}");
    }
    let [stop] = &report.interruptions.unwrap()[..] else { panic!("there was one stop") };
    assert_eq!((stop.text.as_str(), stop.orders, stop.late_orders), ("No oven could bake", 1, 1));
    let timeline = build_timeline(&run.source(), &"order-1".parse().unwrap(), START + run.now).unwrap().unwrap();
    let longest =
        timeline.items.iter().filter(|entry| entry.kind == "wait").max_by_key(|entry| entry.duration_ms).unwrap();
    assert_eq!((longest.messages[0].key.as_str(), longest.duration_ms.unwrap() / MINUTE), ("timeline.wait.stop", 40));
}

#[test]
fn number_names_another_order_on_each_day() {
    let plan = plan_days(2);
    let mut run = Run::until(&plan, 20 * HOUR);
    for n in 0..3 {
        run.hand_out_late(&format!("order-{n}"));
    }
    let run = run.go_on(DAY + 13 * HOUR + MINUTE);
    let find = |day, number| find_by_number(&run.source(), &run.period(day), number).unwrap();
    let found =
        [find("yesterday", 2), find("today", 2), find("today", 3)].map(|ids| ids.first().map(ToString::to_string));
    assert_eq!(found, [Some("order-1".to_owned()), Some("order-4".to_owned()), None]);
}

#[test]
fn title_stays_text_in_csv() {
    let mut plan = plan_days(1);
    plan.menu[0].title = "=HYPERLINK(\"x\"), hot".to_owned();
    let report = Run::until(&plan, DAY).report("yesterday");
    let row = "margherita,\"'=HYPERLINK(\"\"x\"\"), hot\",6,54.00";
    assert_eq!(
        write_csv(&report, Some("dishes")).unwrap().lines().collect::<Vec<_>>(),
        ["recipe,title,count,value", row]
    );
    assert!(write_csv(&report, None).unwrap().contains(row) && write_csv(&report, Some("tips")).is_err());
}

/// Counts the rows that are read.
struct Counting<'a>((&'a Kitchen, &'a InMemory), Cell<usize>);

impl Source for Counting<'_> {
    fn read_row(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        self.1.set(self.1.get() + 1);
        self.0.read_row(key)
    }

    fn list_rows_after(&self, key: &[u8], limit: usize) -> io::Result<Vec<(Vec<u8>, Vec<u8>)>> {
        self.0.list_rows_after(key, limit).inspect(|rows| self.1.set(self.1.get() + rows.len().max(1)))
    }

    fn find_row_before(&self, key: &[u8]) -> io::Result<Option<(Vec<u8>, Vec<u8>)>> {
        self.1.set(self.1.get() + 1);
        self.0.find_row_before(key)
    }

    fn visit_kitchen(&self, read: &mut dyn FnMut(&Kitchen)) {
        self.0.visit_kitchen(read);
    }
}

#[test]
fn report_reads_about_as_many_rows_with_ten_times_the_history() {
    for is_upgraded in [true, false] {
        let [short, long] = [35, 350].map(|days| {
            let plan = Plan { omits_idle_entries: true, ..plan_days(days) };
            let mut run = Run::until(&plan, days * DAY);
            if is_upgraded {
                run.upgrade_from(Rules(8));
            }
            let source = Counting(run.source(), Cell::new(0));
            let report = build_report(&source, &run.period("yesterday")).unwrap();
            assert!(report.devices[0].step_times[0].earlier_medians_ms.iter().all(Option::is_some));
            source.1.get()
        });
        println!("upgraded {is_upgraded}: {short} rows, and {long} with ten times the history");
        assert!(2 * long <= 3 * short, "upgraded {is_upgraded}: {short} rows, then {long}");
    }
}

#[test]
fn replay_finds_that_oven_would_have_helped_and_robot_would_not() {
    let mut plan = Plan { noise_permille: 100, ..Plan::new("2/2/2".parse().unwrap(), built_in_menu()) };
    let pizzas_per_hour = 0.9 * plan.line.steady_rate(&plan.menu).unwrap().milli_per_hour as f64 / 1_000.0;
    plan.arrivals = at_rate(&plan.menu, Rate { pizzas_per_hour, span_ms: 4 * HOUR, peak: 1.6, items_max: 3 }, 1);
    let run = Run::until(&plan, 20 * HOUR);
    assert_eq!(run.report("today").bottleneck.unwrap().devices, ["oven1", "oven2"]);
    let replay = Replay::prepare(&run.source(), &run.period("today")).unwrap().run();
    assert!(replay.deviation_permille.unwrap().abs() <= 100, "{replay:#?}");
    let late_ms = |kind: DeviceKind, change| {
        replay
            .variants
            .iter()
            .find(|it| (it.kind.as_str(), it.change) == (kind.as_str(), change))
            .unwrap()
            .result
            .late_ms
    };
    let unchanged_ms = replay.unchanged.as_ref().unwrap().late_ms;
    assert!(
        late_ms(DeviceKind::Oven, 1) < unchanged_ms / 4 && late_ms(DeviceKind::Oven, -1) > 2 * unchanged_ms,
        "{replay:#?}"
    );
    assert!(late_ms(DeviceKind::BeforeOven, 1) > unchanged_ms / 2, "{replay:#?}");
}

#[test]
fn day_without_orders_cant_be_replayed() {
    let plan = plan_days(1);
    let run = Run::until(&plan, DAY + HOUR);
    let replay = Replay::prepare(&run.source(), &run.period("today")).unwrap().run();
    assert_eq!((replay.state.as_str(), replay.message.unwrap().key.as_str()), ("impossible", "replay.no_orders"));
}
