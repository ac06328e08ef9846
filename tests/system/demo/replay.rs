//! Tests `brigade demo --replay` with generated exports.

use std::path::Path;
use std::process::{Command, Stdio};

use brigade_simulate::chance::Chance;
use brigade_simulate::order_file::{Options, OrderFile};
use serde_json::Value;

use crate::demo::{SPEED, assert_all_delivered_once, run_demo};

#[test]
fn busiest_day_is_cooked_without_its_idle_hours_while_leader_is_killed() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("sales.csv").to_string_lossy().into_owned();
    let rows = "Sales\n\nDate;Time;Item;Size;Qty\n13.01.2026;12:00;Funghi;;1\n\
                14.01.2026;09:00;Thai Chicken;XL;2\n14.01.2026;23:00;Margherita;;1\n";
    std::fs::write(&file, rows).unwrap();
    // Without skipping, the 14 idle hours would far exceed the timeout.
    let (report, output) =
        run_demo(&["--replay", &file, "--day", "busiest", "--speed", SPEED, "--kill-leader-times", "1"]);
    assert_all_delivered_once(&report, 2, 3);
    assert_eq!((&report["failovers"], &report["unfit_handed_out"]), (&1.into(), &0.into()), "{report}");
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(said.contains("2026-01-14 has 2 orders with 3 pizzas") && said.contains("(Thai Chicken)"), "{said}");
}

/// Writes a quiet day, and a day with 266 pizzas that peaks at lunch and dinner. It has 32 dishes in four sizes, one row per pizza.
fn generate_export(path: &Path) {
    let hours = [11, 12, 12, 12, 13, 13, 14, 15, 16, 17, 17, 18, 18, 18, 19, 19, 19, 20, 21, 22];
    let (mut chance, mut text) = (Chance::new(1), "id,date,time,name,size\n0,2026-11-25,12:00:00,dish0,M\n".to_owned());
    let (mut order, mut time) = (0, String::new());
    for pizza in 0..266 {
        if pizza == 0 || chance.happens(425) {
            let hour = hours[chance.between(0, 19) as usize];
            (order, time) = (order + 1, format!("{hour}:{:02}:00", chance.between(0, 59)));
        }
        let size = ["S", "M", "L", "XL"][chance.between(0, 3) as usize];
        text += &format!("{order},2026-11-26,{time},dish{},{size}\n", chance.between(0, 31));
    }
    std::fs::write(path, text).unwrap();
}

/// Returns the number of orders and pizzas on the day with the most pizzas.
fn count_busiest_day(path: &Path) -> (usize, usize) {
    let menu = brigade_kitchen::recipe::built_in_menu();
    let file = OrderFile::parse(&std::fs::read(path).unwrap(), &menu, &Options::default()).unwrap();
    let days =
        file.list_days().into_iter().map(|(_, day)| (day.len(), day.iter().map(|o| o.arrival.items.len()).sum()));
    days.max_by_key(|(_, pizzas)| *pizzas).unwrap()
}

/// DAY_FILE is the path of a CSV export, and DAY_SPEED the speed-up factor. After each jam, the cook is away for five real minutes, or for
/// DAY_AWAY seconds.
#[test]
#[ignore = "cooks a whole day"]
fn whole_day_survives_ten_killed_leaders_and_unattended_jams() {
    let read = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
    let dir = tempfile::tempdir().unwrap();
    let generated = dir.path().join("sales.csv");
    generate_export(&generated);
    let file = read("DAY_FILE").map_or(generated, Into::into);
    let (orders, pizzas) = count_busiest_day(&file);
    let mut demo = Command::new(env!("CARGO_BIN_EXE_brigade"));
    demo.args(["demo", "--random-ports", "--exit", "--json", "--day", "busiest", "--kill-leader-times", "10"]);
    demo.args(["--timeout", "7200", "--speed", &read("DAY_SPEED").unwrap_or("30".into()), "--replay"]).arg(&file);
    demo.args(["--jam-robots-times", "2", "--cook-away", &read("DAY_AWAY").unwrap_or("300".into())]);
    let output = demo.stderr(Stdio::inherit()).output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).expect("the demo prints a report");
    println!("{report}");
    let counts = [("accepted", orders), ("completed", orders), ("pizzas_delivered", pizzas), ("failovers", 10)];
    let faults =
        ["lost", "made_twice", "unfit_handed_out", "invariants_broken", "loaded_during_jams"].map(|key| (key, 0));
    for (key, expected) in counts.into_iter().chain(faults) {
        assert_eq!(report[key], expected, "{key} in {report}");
    }
    assert!(report["jams"].as_u64() >= Some(2) && report["burnt"] == report["burnt_in_jams"], "{report}");
}
