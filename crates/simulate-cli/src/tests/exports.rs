//! Simulates orders from a CSV export.

use super::*;

/// Writes three days. Friday has a rush at 19:10, and Saturday has the most pizzas. Returns the path.
pub(crate) fn write_export(dir: &Path) -> String {
    let rush = (0..4).map(|n| format!("2020-07-24,19:1{n},Hawaii,2\n"));
    let steady = (12..21).map(|hour| format!("2020-07-25,{hour}:00,funghi,1\n"));
    let rows: String = rush.chain(steady).collect();
    let file = dir.join("export.csv");
    std::fs::write(&file, format!("date,time,dish,quantity\n2020-07-01,11:30,funghi,1\n{rows}")).unwrap();
    file.to_string_lossy().into_owned()
}

#[test]
fn report_counts_orders_and_names_worst_day_and_hour() {
    let dir = tempfile::tempdir().unwrap();
    let (file, svg) = (write_export(dir.path()), dir.path().join("day.svg").to_string_lossy().into_owned());
    let report = reported(&["--orders", &file, "--line", "1/1/1", "--promise", "15", "--timeline", &svg]);
    let text = report.short_text();
    for part in [
        "Read 14 orders with 18 pizzas on 3 days, from 2020-07-01 to 2020-07-25.",
        "Worst day on 1/1/1: Friday 2020-07-24, 2 of 4 orders late (pizzas: 8,",
        "Worst hour on 1/1/1: Friday 2020-07-24 from 19:00, 2 of 4 orders late",
        "Not on the menu: 1 dish with 8 pizzas (Hawaii)",
    ] {
        assert!(text.contains(part), "{part:?} is not in {text}");
    }
    assert!(std::fs::read_to_string(svg).unwrap().contains("on the worst day, 2020-07-24"));
    let all: Value = serde_json::from_str(&report.json()).unwrap();
    assert_eq!((&all["about"]["read"]["orders"], &all["rows"][0]["worst_hour"]["hour"]), (&14.into(), &"19:00".into()));
    assert_eq!(report.comparison().lines[0].late_orders, 2.0 / 3.0, "savings are stated per day");
    assert!(report.comparison().lines[0].waits.iter().all(|(at, _)| *at < 9 * 3_600_000), "the chart covers one day");
}

#[test]
fn days_add_up_to_whole_file_and_exclude_nights() {
    let dir = tempfile::tempdir().unwrap();
    let words = ["--orders", &write_export(dir.path()), "--noise", "20", "--seeds", "1"];
    let run = |more: &[&str]| json(&[&words[..], more].concat())["runs"][0].take();
    let (whole, days) = (run(&[]), ["2020-07-01", "friday", "busiest"].map(|day| run(&["--day", day])));
    assert_eq!(days.each_ref().map(|day| day["packed"].as_u64().unwrap()), [1, 8, 9]);
    for figure in ["orders", "packed", "makespan_ms", "lower_bound_ms", "promises_kept"] {
        assert_eq!(whole[figure], days.iter().map(|day| day[figure].as_u64().unwrap()).sum::<u64>(), "{figure}");
    }
    assert!(whole["tasks"].is_null() && days[0]["tasks"].is_array());
    assert!(failure(&[&words[..], &["--day", "monday"]].concat()).ends_with("from 2020-07-01 to 2020-07-25"));
}

#[test]
fn worst_hour_of_list_without_dates_names_its_day() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "23:30 margherita\n0:40 diavola").unwrap();
    let text = reported(&["--orders", &file.path().to_string_lossy()]).short_text();
    assert!(text.contains("Worst hour on 2/4/2: day 2 from 00:00, 0 of 1 orders late"), "{text}");
}

#[test]
fn conveyor_that_changes_baking_times_is_reported() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("orders").to_string_lossy().into_owned();
    std::fs::write(&file, "0 funghi\n60 margherita,funghi\n90 funghi").unwrap();
    let report = reported(&["--orders", &file, "--line", "2/1c180:45:30/2"]);
    let note = "bakes every pizza for 180 s, instead of the time of 1 recipe (margherita 150 s). \
                Unless you change those that differ by more than 5%, a real kitchen refuses 1 of 3 orders";
    for text in [report.short_text(), report.text(), report.json(), report.describe_assumptions()] {
        assert!(text.contains(note), "{text}");
    }
    std::fs::write(&file, "0 funghi").unwrap();
    assert!(!reported(&["--orders", &file, "--line", "2/1c180:45:30/2"]).text().contains("changes the menu"));
}

#[test]
fn ambiguous_price_and_misplaced_options_are_rejected() {
    assert!(parsed(&["--price", "prep=30.000"]).unwrap_err().contains("write 30000"));
    assert!(parsed(&["--price", "prep=30000.50,late=0.125"]).is_ok());
    assert!(parsed(&["--day", "busiest"]).is_err() && parsed(&["--day", "busiest", "--rate", "5"]).is_err());
    assert!(failure(&["--date-order", "dmy"]).ends_with("add --orders FILE"));
}
