//! `brigade simulate --report`: cooks one day of an export on a simulated line, and prints the report that a real kitchen would have.

use std::io::Write;

use anyhow::{Context, Result, bail};
use jiff::ToSpan;
use jiff::civil::Date;
use jiff::tz::TimeZone;

use brigade_api::Language;
use brigade_kitchen::prices::NO_CURRENCY;
use brigade_kitchen::{Command, NewOrder, Reply};
use brigade_report::{Period, Replay, build_report, write_workbook};
use brigade_simulate::order_file::{Clock, Order};
use brigade_simulate::time_of_day::{DAY_MS, HOUR_MS};
use brigade_simulate::{Plan, SteppedKitchen};
use brigade_web::calendar::Calendar;

use super::args::Args;
use super::order_file::FileOrders;
use super::priced_menu::PricedMenu;
use super::scenario::Scenario;

/// The orders of the reported day, after those of the same weekday a week earlier.
struct Days {
    date: Date,
    orders: Vec<Order>,
    /// Added to an order's time, this gives its local time in milliseconds since 1970.
    origin_ms: u64,
    calendar: Calendar,
}

pub(crate) fn print_report(args: &Args, scenario: &Scenario) -> Result<()> {
    let file = scenario.orders.as_file().context("--report needs --orders FILE")?;
    let days = Days::select(file, args.time_zone.clone().unwrap_or(TimeZone::UTC))?;
    let plan = scenario.plan(args, scenario.lines[0], scenario.policies[0], args.seed)?;
    let menu = PricedMenu::build(&days.orders, &plan.menu, args.currency.as_deref())?;
    let plan = Plan { arrivals: Vec::new(), menu: menu.recipes.clone(), omits_idle_entries: true, ..plan };
    let end_wall = days.calendar.find_day_start(days.date + 1.day());
    let line = days.cook(&plan, &menu, end_wall)?;
    let source = (line.kitchen(), line.archive());
    let period = Period::ending_with(&days.date.to_string(), 1, days.calendar.clone(), end_wall)?;
    let mut report = build_report(&source, &period)?;
    if args.time_zone.is_none() {
        "the file's own time".clone_into(&mut report.time_zone);
    }
    let replay = Replay::prepare(&source, &period)?.run();
    let notes = [
        Some(format!("The day is simulated on the line {}.", plan.line)),
        menu.unread.map(|text| format!("Some prices can't be read, such as {text:?}. Their pizzas have no value.")),
        report
            .currency
            .is_none()
            .then(|| "No column has the price. If there is one, name it, as in --columns price=Amount, or total=Amount for the sum of a row.".to_owned()),
        (report.currency.as_deref() == Some(NO_CURRENCY))
            .then(|| "The prices name no currency. To add one, use --currency.".to_owned()),
        file.day.is_none().then(|| "The file has no dates, so the report has today's.".to_owned()),
        line.kitchen()
            .orders()
            .next()
            .map(|_| "The line did not finish all orders within the day. The report lacks those.".to_owned()),
    ];
    file.list_notes().into_iter().chain(notes.into_iter().flatten()).for_each(|note| eprintln!("{note}"));
    let text = match args.json {
        true => format!("{:#}\n", serde_json::json!({ "report": report, "replay": replay })),
        false => brigade_ctl::reports::report::describe(&report, Some(&replay)),
    };
    if let Some(path) = &args.xlsx {
        report.summary.extend(replay.advice);
        if args.time_zone.is_none() {
            report.time_zone.clear();
        }
        let language = if args.language.as_deref() == Some("de") { Language::De } else { Language::En };
        std::fs::write(path, write_workbook(&report, language))
            .with_context(|| format!("can't write {}", path.display()))?;
    }
    match std::io::stdout().write_all(text.as_bytes()) {
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => Ok(()),
        written => Ok(written?),
    }
}

impl Days {
    /// A file without dates is cooked as today's.
    fn select(file: &FileOrders, zone: TimeZone) -> Result<Self> {
        let date = file.day.unwrap_or_else(|| zone.to_datetime(jiff::Timestamp::now()).date());
        let midnight_ms = u64::try_from(TimeZone::UTC.to_timestamp(date.at(0, 0, 0, 0))?.as_millisecond())?;
        let earlier = file.day.map_or(&[][..], |day| file.file.select_orders(Some(day - 7.days())));
        let origin_ms = if matches!(file.file.clock, Clock::Dated { .. }) { 0 } else { midnight_ms };
        // The day begins with the hour of the first order, so that the last orders have time to finish within it.
        let firsts = [(earlier, 7 * DAY_MS), (file.list_orders(), 0)].into_iter();
        let starts =
            firsts.filter_map(|(orders, ms)| (origin_ms + orders.first()?.arrival.at + ms).checked_sub(midnight_ms));
        let start_hour = (starts.min().unwrap_or(0) / HOUR_MS).min(23);
        let calendar =
            Calendar { zone, day_start: jiff::civil::time(start_hour as i8, 0, 0, 0), ..Calendar::default() };
        Ok(Self { date, orders: [earlier, file.list_orders()].concat(), origin_ms, calendar })
    }

    fn cook<'a>(&self, plan: &'a Plan, menu: &PricedMenu, end_wall: u64) -> Result<SteppedKitchen<'a>> {
        let start_wall = self.find_wall(&self.orders[0])?.saturating_sub(HOUR_MS);
        let mut line = SteppedKitchen::open(plan, start_wall);
        for (n, (order, items)) in self.orders.iter().zip(&menu.orders).enumerate() {
            line.run_until(self.find_wall(order)?.saturating_sub(start_wall));
            let mut new = NewOrder::new(format!("order-{}", n + 1).parse()?, items.clone());
            new.priority = order.arrival.priority;
            new.promise_ms = order.arrival.promise_ms;
            if let Reply::Refused(why) = line.apply(Command::PlaceOrder(new)) {
                bail!("the simulated kitchen refused an order: {why}");
            }
        }
        line.run_until(end_wall.saturating_sub(start_wall));
        Ok(line)
    }

    fn find_wall(&self, order: &Order) -> Result<u64> {
        let local = TimeZone::UTC
            .to_datetime(jiff::Timestamp::from_millisecond(i64::try_from(self.origin_ms + order.arrival.at)?)?);
        Ok(u64::try_from(self.calendar.zone.to_timestamp(local)?.as_millisecond()).unwrap_or(0))
    }
}
