//! Compares each view of the kitchens' figures with the count in `books`.

use std::io::Cursor;

use calamine::{Data, Reader, Xlsx};
use jiff::ToSpan;

use brigade_api::Language;
use brigade_api::kitchen::report::KitchenReport;
use brigade_backend::kitchens::overview::OverviewQuery;
use brigade_report::{Period, build_report, write_csv, write_workbook};
use brigade_web::calendar::Calendar;

use crate::books::{Books, END, Figures, find_shift, sum_days};
use crate::chain::Chain;
use crate::site::Site;

/// The story has eight business days.
const DAYS: u32 = 8;

pub async fn compare_views(chain: &Chain<'_>, books: &Books) {
    let today = find_shift(END);
    for site in &chain.sites {
        let (shop, kitchen) = (site.index, site.line.kitchen());
        for day in today.series(-1.day()).take(DAYS as usize) {
            check_report(&read_report(site, &day.to_string(), 1), sum_days(books, shop, day, day));
        }
        let all = sum_days(books, shop, today - 7.days(), today);
        let report = read_report(site, "today", DAYS);
        check_report(&report, all);
        check_files(&report, books, shop);
        // The metrics and the statistics show these counters.
        let (meta, [ready, _, failed, _]) = (kitchen.meta(), kitchen.count_endings());
        assert_eq!(
            [ready, meta.packed, meta.discarded, failed, meta.promises[1]],
            [all.orders, all.pizzas, all.wasted, all.failed, all.late]
        );
    }
    for days in 1..=u64::from(DAYS) {
        let query = OverviewQuery { days: Some(days), ..OverviewQuery::default() };
        let compared = chain.backend.kitchens.list_overview(&query, usize::MAX, |_| true).await.unwrap();
        for site in &chain.sites {
            let it = sum_days(books, site.index, today - (days as i64 - 1).days(), today);
            let id = site.shop().id;
            let figures = compared.page.items.iter().find(|kitchen| kitchen.id == id).unwrap().figures.unwrap();
            let results = &compared.results[id];
            let cents = results.sales.as_ref().unwrap().get("EUR").copied().unwrap_or(0);
            assert_eq!(
                [figures.pizzas_packed, figures.pizzas_discarded, cents],
                [it.pizzas, it.wasted, it.cents],
                "{id}, {days} days"
            );
            assert_eq!(
                figures.punctual_permille,
                (1_000 * (it.orders - it.late) + it.orders / 2).checked_div(it.orders)
            );
            assert_eq!((&results.figures_since, &results.sales_since), (&None, &None));
        }
    }
}

fn read_report(site: &Site, last_day: &str, days: u32) -> KitchenReport {
    let kitchen = site.line.kitchen();
    let calendar = Calendar::new(site.shop().zone, "00:00").unwrap().with_starts(kitchen.day_starts().cloned());
    build_report(&(kitchen, site.line.archive()), &Period::ending_with(last_day, days, calendar, END).unwrap()).unwrap()
}

fn check_report(report: &KitchenReport, expected: Figures) {
    let (totals, interruptions) = (&report.totals, report.interruptions.as_ref().unwrap());
    let found = Figures {
        orders: totals.orders,
        pizzas: totals.pizzas,
        wasted: totals.wasted_pizzas,
        cents: totals.value.unwrap_or(0),
        failed: totals.failed_orders,
        late: totals.late_orders,
        failovers: interruptions.len() as u64,
    };
    assert_eq!(found, expected, "{} to {}: {interruptions:#?}", report.first_day, report.last_day);
    assert!(interruptions.iter().all(|it| it.kind == "failover" && it.wasted_pizzas == 0), "{interruptions:#?}");
    assert!(
        report.devices.iter().all(|device| device.down_ms < Some(60_000)),
        "closed time counts: {:#?}",
        report.devices
    );
    for volumes in [&report.days, &report.hours] {
        let add = |sum: [u64; 4], it: &brigade_api::kitchen::report::ReportVolume| {
            [sum[0] + it.orders, sum[1] + it.pizzas, sum[2] + it.wasted_pizzas, sum[3] + it.value.unwrap_or(0)]
        };
        assert_eq!(volumes.iter().fold([0; 4], add), [found.orders, found.pizzas, found.wasted, found.cents]);
    }
    assert_eq!(report.waste.iter().map(|cause| cause.pizzas).sum::<u64>(), found.wasted);
    assert_eq!(report.dishes.iter().filter_map(|dish| dish.value).sum::<u64>(), found.cents);
    assert_eq!(report.mishaps.len() as u64, found.wasted + found.failed);
}

fn check_files(report: &KitchenReport, books: &Books, shop: usize) {
    let days = find_shift(END).series(-1.day()).take(DAYS as usize).collect::<Vec<_>>();
    let expected: Vec<_> = days.into_iter().rev().map(|day| (day, sum_days(books, shop, day, day))).collect();
    let line = |(day, it): &(_, Figures)| {
        format!("{day},{},{},{},{}.{:02}", it.orders, it.pizzas, it.wasted, it.cents / 100, it.cents % 100)
    };
    let csv = write_csv(report, Some("days")).unwrap();
    assert_eq!(csv.lines().skip(1).collect::<Vec<_>>(), expected.iter().map(line).collect::<Vec<_>>());

    let mut workbook = Xlsx::new(Cursor::new(write_workbook(report, Language::De))).unwrap();
    let sheet = workbook.worksheet_range("Tage").unwrap();
    assert_eq!((sheet.height(), &sheet[(0, 4)]), (expected.len() + 1, &Data::String("Wert (EUR)".to_owned())));
    for (row, (day, it)) in sheet.rows().skip(1).zip(expected) {
        let serial = day.duration_since(jiff::civil::date(1899, 12, 30)).as_hours() / 24;
        assert!(matches!(&row[0], Data::DateTime(date) if date.as_f64() == serial as f64), "{row:?}");
        let numbers = [it.orders as f64, it.pizzas as f64, it.wasted as f64, it.cents as f64 / 100.0];
        assert_eq!(row[1..], numbers.map(Data::Float));
    }
}
