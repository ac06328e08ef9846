//! Tests `brigade simulate` against a running kitchen.

use serde_json::Value;

use super::process::{Kitchen, brigade, run};

#[test]
fn replay_uses_kitchen_time_zone_and_preserves_order_sequence() {
    let kitchen = Kitchen::open_with(|node| node.more += "[site]\ntime_zone = \"Asia/Tokyo\"\n");
    let placed = kitchen.put("/v1/orders/a", r#"{"items": ["funghi", "funghi"]}"#);
    let simulate = |more: &[&str]| {
        let ended = run(brigade(&[&["simulate", "--json", "--replay", &kitchen.api()], more].concat()));
        assert_eq!(ended.code(), 0, "{}", ended.stderr);
        (serde_json::from_str::<Value>(&ended.stdout).unwrap(), ended.stderr)
    };
    let placed_ms = brigade_api::parse_rfc3339(placed.body["placed_at"].as_str().unwrap()).unwrap();
    kitchen.order("b");
    let (all, stderr) = simulate(&[]);
    assert!(stderr.contains("To override it, use --line"), "a kitchen without devices has no line: {stderr}");
    assert_eq!([0, 1].map(|n| all["runs"][0]["order_results"][n]["pizzas"].as_u64()), [Some(2), Some(1)]);
    let local = brigade_api::rfc3339(placed_ms + 9 * 3_600_000);
    let (day, _) = simulate(&["--day", &local[..10]]);
    let about = day["about"]["orders"].as_str().unwrap();
    assert!(about.ends_with(&format!("{} from {} (Asia/Tokyo)", &local[..10], &local[11..16])), "{about}");
}

#[test]
fn menu_spreadsheet_gives_recipes_and_sides_are_left_out() {
    let dir = tempfile::tempdir().unwrap();
    let (menu, orders) = (dir.path().join("menu.csv"), dir.path().join("orders.csv"));
    std::fs::write(&menu, "Name;Kind;Price;Bake\nPizza Roma;pizza;9,50;3 min\nCola;side;2,50;\n").unwrap();
    std::fs::write(&orders, "Order,Time,Item\n1,2026-07-03 19:00,Pizza Roma\n1,2026-07-03 19:00,Cola\n").unwrap();
    let ended =
        run(brigade(&["simulate", "--json", "--menu", menu.to_str().unwrap(), "--orders", orders.to_str().unwrap()]));
    assert_eq!(ended.code(), 0, "{}", ended.stderr);
    let report: Value = serde_json::from_str(&ended.stdout).unwrap();
    assert_eq!(report["runs"][0]["order_results"][0]["pizzas"], 1);
}

#[test]
fn ready_made_lines_make_every_pizza_once_and_stay_above_their_bounds() {
    let ended = run(brigade(&["simulate", "--json", "--at-once", "12", "--line", "one-arm,topping-line,two-cells"]));
    let report: Value = serde_json::from_str(&ended.stdout).expect(&ended.stderr);
    for outcome in [0, 1, 2].map(|n| &report["runs"][n]) {
        assert_eq!((outcome["packed"].as_u64(), outcome["remade"].as_u64()), (Some(12), Some(0)), "{outcome}");
        // The bound counts no changeovers, so it is loose for two cells.
        assert!((1.0..2.0).contains(&outcome["makespan_by_bound"].as_f64().unwrap()), "{outcome}");
    }
}

#[test]
fn line_that_cannot_make_a_pizza_is_refused_with_the_reason() {
    let file = tempfile::NamedTempFile::new().unwrap();
    for (from, to, reason) in [
        (r#""shelve", "#, "", "no device finishes the pizzas that arm unloads"),
        (r#"["pass"]"#, r#"["pas"]"#, "cook reaches pas, which is neither"),
        (r#""robot.both","#, r#""robot.both", reach = ["oven1", "pass"],"#, "no complete path through oven2"),
    ] {
        std::fs::write(&file, brigade_device_sim::line::READY_MADE[0].1.replace(from, to)).unwrap();
        for command in ["simulate", "demo"] {
            let ended = run(brigade(&[command, "--line", file.path().to_str().unwrap()]));
            assert!(ended.code() != 0 && ended.stderr.contains(reason), "{command}: {}", ended.stderr);
        }
    }
}

#[test]
fn report_on_day_of_export_has_its_hours_and_prices() {
    let dir = tempfile::tempdir().unwrap();
    let (orders, workbook) = (dir.path().join("orders.csv"), dir.path().join("day.xlsx"));
    let rows = "Order;Time;Item;Qty;Gross Sales\n1;2026-06-26 19:00;Funghi;1;10,00 €\n\
                2;2026-07-03 18:10;Funghi;2;21,01 €\n2;2026-07-03 18:10;Funghi;1;8,50 €\n3;2026-07-03 23:59;Funghi;1;n/a\n";
    std::fs::write(&orders, rows).unwrap();
    let [orders, file] = [&orders, &workbook].map(|path| path.to_str().unwrap());
    let ended = run(brigade(&["simulate", "--report", "--line", "1/1/1", "--orders", orders, "--xlsx", file]));
    assert_eq!(ended.code(), 0, "{}", ended.stderr);
    let lead = "2 orders became ready, worth 29.51 EUR.\nA week earlier, it was 1 order, worth 10.00 EUR.\n";
    assert!(ended.stdout.starts_with(lead), "{}", ended.stdout);
    for part in ["2026-07-03T18:00", "2026-07-04T00:00", "without 1 item that had no price"] {
        assert!(ended.stdout.contains(part), "{part}: {}", ended.stdout);
    }
    assert!(ended.stderr.contains("such as \"n/a\"") && brigade_menu::is_workbook(&std::fs::read(workbook).unwrap()));
}
