pub(super) mod exports;

use clap::Parser;
use serde_json::Value;

use super::menu::Menu;
use super::*;

#[derive(Parser)]
struct Wrapper {
    #[command(flatten)]
    args: Args,
}

pub(super) fn parsed(words: &[&str]) -> Result<Args, String> {
    let all = ["simulate"].iter().chain(words);
    Wrapper::try_parse_from(all).map(|w| w.args).map_err(|e| e.to_string())
}

fn reported(words: &[&str]) -> Report {
    let args = parsed(words).unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let scenario = runtime.block_on(scenario(&args)).unwrap();
    let mut report = Report::new(&args, &scenario);
    simulate_all(&args, &scenario, &mut report).unwrap();
    report
}

fn json(words: &[&str]) -> Value {
    serde_json::from_str(&reported(words).json()).unwrap()
}

#[test]
fn line_and_policy_arguments_are_deduplicated() {
    let args =
        parsed(&["--line", "2/4/2", "--line", "4/4/2", "--compare", "2/4/2,2/5/2", "--policy", "strict,off"]).unwrap();
    let lines: Vec<String> = args.lines_or(None).iter().map(ToString::to_string).collect();
    assert_eq!(lines, ["2/4/2", "4/4/2", "2/5/2"]);
    assert_eq!(args.policies(), [Policy::Strict, Policy::Off]);
}

#[test]
fn invalid_arguments_are_rejected_with_hint() {
    let wrong: [(&[&str], &str); 7] = [
        (&["--line", "2/4"], "use before/ovens/after, as in 2/4/2"),
        (&["--line", "0/4/2"], "it needs a robot before"),
        (&["--rate", "0.5"], "use a number from 1 to 100000"),
        (&["--noise", "lots"], "use a number from 0 to 90"),
        (&["--rate", "50", "--at-once", "9"], "cannot be used with"),
        (&["--at-once", "9", "--hours", "3"], "cannot be used with"),
        (&["--policy", "maybe"], "off, shelf, strict"),
    ];
    for (words, expected) in wrong {
        let said = parsed(words).unwrap_err();
        assert!(said.contains(expected), "{words:?}: {said}");
    }
}

#[test]
fn default_run_has_80_percent_load() {
    let all = json(&[]);
    let row = &all["rows"][0];
    assert_eq!((&row["line"], &row["policy"]), (&"2/4/2".into(), &"priced".into()));
    let (packed, limit) = (row["packed"].as_f64().unwrap(), row["limit_per_hour"].as_f64().unwrap());
    assert_eq!(all["runs"].as_array().unwrap().len(), 10);
    // The pizza count is averaged over ten runs, and this average has a standard deviation of five pizzas.
    assert!((packed - 1.6 * limit).abs() < 20.0, "{packed} pizzas at a limit of {limit} per hour");
    assert_eq!(row["burnt"], 0.0);
}

#[test]
fn table_has_row_for_each_line_and_policy() {
    let words =
        ["--compare", "3/4/2", "--policy", "strict,off", "--at-once", "12", "--seeds", "2", "--menu", "reference"];
    let text = reported(&words).text();
    let lines: Vec<&str> = text.lines().collect();
    assert_eq!(lines[0], "12 pizzas ordered at the start, reference menu; averaged over seeds 1 to 2");
    let rows: Vec<Vec<&str>> = lines[3..].iter().map(|l| l.split_whitespace().take(3).collect()).collect();
    let expected =
        [["2/4/2", "strict", "12"], ["2/4/2", "off", "12"], ["3/4/2", "strict", "12"], ["3/4/2", "off", "12"]];
    assert_eq!(rows, expected);
    assert!(lines[2].starts_with("LINE") && lines[3].contains(" min ") && lines[3].contains("one more +"), "{text}");
}

#[test]
fn results_are_determined_by_seed() {
    let words = ["--hours", "0.5", "--noise", "10", "--robots-mtbf-min", "20", "--seed"];
    let runs = |seed: &str| json(&[&words[..], &[seed]].concat())["runs"].take();
    assert_eq!(runs("7"), runs("7"));
    assert_ne!(runs("7"), runs("8"));
}

#[test]
fn menu_file_is_loaded_and_validated() {
    let dir = tempfile::tempdir().unwrap();
    let (menu, orders, svg) = (dir.path().join("menu.toml"), dir.path().join("orders"), dir.path().join("run.svg"));
    let recipe = "[[menu.recipes]]\nid = \"tonno\"\ntitle = \"Tonno\"\nprep_ms = 50000\ntransfer_ms = 8000\nbake_ms = 200000\n\
                  window_ms = 40000\nstale_ms = 900000\nfinish_ms = 30000\noven_program = \"x\"\n";
    std::fs::write(&menu, recipe).unwrap();
    std::fs::write(&orders, "0 tonno,tonno\n60 tonno 900 5\n").unwrap();
    let path = |path: &std::path::Path| path.to_string_lossy().into_owned();
    let (menu, orders, svg) = (path(&menu), path(&orders), path(&svg));
    let all = json(&["--menu", &menu, "--orders", &orders, "--svg", &svg]);
    assert_eq!((&all["rows"][0]["packed"], &all["runs"][0]["orders"]), (&3.0.into(), &2.into()));
    assert!(std::fs::read_to_string(&svg).unwrap().contains("Line 2/4/2, N-1 policy priced, seed 1"));
    let wrong = |name: &str, text: &str| {
        std::fs::write(dir.path().join(name), text).unwrap();
        format!("{:#}", Menu::read(&path(&dir.path().join(name))).err().unwrap())
    };
    assert!(wrong("twice", &format!("{recipe}{recipe}")).contains("tonno is listed twice"));
    assert!(wrong("zero", &recipe.replace("200000", "0")).contains("bake_ms of recipe tonno is 0"));
    assert!(wrong("else", "x = 1").contains("[[menu.recipes]]"));
    assert!(
        format!("{:#}", Menu::read("no-such").err().unwrap()).contains("--menu must be built-in, reference or a file")
    );
}

#[test]
fn real_orders_can_be_replayed_on_another_line() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("orders.json");
    let order = |n: u32| {
        format!(
            r#"{{"id": "o{n}", "number": {n}, "status": "READY", "priority": 0, "items": ["funghi", "diavola"],
            "placed_at": "2026-07-28T12:0{n}:00.000Z", "promised_at": "2026-07-28T12:3{n}:00.000Z", "pizzas": []}}"#
        )
    };
    let orders: Vec<String> = (0..6).rev().map(order).collect();
    std::fs::write(&file, format!("{{\"items\": [{}], \"next\": null}}", orders.join(","))).unwrap();
    let all = json(&["--replay", &file.to_string_lossy(), "--line", "2/6/2"]);
    assert_eq!(all["about"]["orders"], "6 orders from a real kitchen");
    assert_eq!((&all["rows"][0]["line"], &all["rows"][0]["packed"]), (&"2/6/2".into(), &12.0.into()));
    let first = &all["runs"][0]["order_results"][0];
    assert_eq!((&first["placed_at"], &first["promised_at"]), (&0.into(), &1_800_000.into()));
}

#[test]
fn replay_fails_if_kitchen_is_unreachable() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let args = parsed(&["--replay", "http://127.0.0.1:1"]).unwrap();
    let error = runtime.block_on(scenario(&args)).err().unwrap();
    assert!(error.downcast_ref::<replay::Unreachable>().is_some(), "{error:#}");
}

/// Writes orders for a quiet Friday, a busy Friday and a quiet Saturday. Returns the path.
pub(super) fn write_recorded_days(dir: &Path) -> String {
    let order =
        |at: &str| serde_json::json!({ "id": at, "items": ["margherita"], "placed_at": format!("2020-07-{at}:00Z") });
    let mut orders: Vec<Value> = (10..26).map(|minute| order(&format!("24T17:{minute}"))).collect();
    orders.extend([order("17T17:00"), order("25T17:00")]);
    let mut for_later = order("20T09:00");
    (for_later["ready_at"], for_later["promised_at"]) = ("2020-07-24T19:00:00Z".into(), "2020-07-24T19:00:00Z".into());
    orders.push(for_later);
    let file = dir.join("days.json");
    std::fs::write(&file, serde_json::json!({ "items": orders }).to_string()).unwrap();
    file.to_string_lossy().into_owned()
}

fn failure(words: &[&str]) -> String {
    let args = parsed(words).unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let simulate = |scenario| simulate_all(&args, &scenario, &mut Report::new(&args, &scenario));
    format!("{:#}", runtime.block_on(scenario(&args)).and_then(simulate).unwrap_err())
}

#[test]
fn day_option_selects_orders_by_local_time() {
    let dir = tempfile::tempdir().unwrap();
    let file = write_recorded_days(dir.path());
    let all = json(&["--replay", &file, "--day", "friday", "--time-zone", "Europe/Rome"]);
    assert_eq!(all["about"]["orders"], "17 orders from a real kitchen on Friday 2020-07-24 from 19:00 (Europe/Rome)");
    let wait = all["comparison"]["lines"][0]["wait_minutes"]["max"].as_f64().unwrap();
    assert!(wait < 30.0, "the scheduled order was counted as a wait of {wait} minutes");
    assert!(failure(&["--replay", &file, "--day", "monday"]).ends_with("one of 2020-07-25, 2020-07-24, 2020-07-17"));
}

#[test]
fn comparison_includes_advice_result_ranges_and_chart_of_all_layouts() {
    let dir = tempfile::tempdir().unwrap();
    let svg = dir.path().join("lines.svg").to_string_lossy().into_owned();
    let words = "--line 1/1/1 --compare 1/1/2 1/2/1 --rate 30 --from 18:50 --until 19:50 --seeds 2 --svg";
    let report = reported(&words.split(' ').chain([svg.as_str()]).collect::<Vec<_>>());
    let all: Value = serde_json::from_str(&report.json()).unwrap();
    assert!(all["answer"].as_str().unwrap().starts_with("Buy the second oven: "), "{}", all["answer"]);
    let mut rates = [4, 5].map(|n| all["runs"][n]["pizzas_per_hour"].as_f64().unwrap());
    rates.sort_by(f64::total_cmp);
    let figure = &all["comparison"]["lines"][2]["pizzas_per_hour"];
    assert_eq!([&figure["min"], &figure["max"]].map(|end| end.as_f64().unwrap()), rates);
    assert!(report.short_text().contains("1/1/2  +1 finishing robot"), "{}", report.short_text());
    let svg = std::fs::read_to_string(svg).unwrap();
    assert_eq!((svg.matches("<polyline").count(), svg.matches("class=\"bar\"").count()), (3, 9));
    assert!(svg.contains(">Buy the second oven: ") && svg.contains(">19:00<"), "{svg}");
}

#[test]
fn reach_option_finds_smallest_line_or_explains_why_none_exists() {
    let words = ["--reach", "25", "--hours", "0.5", "--seeds", "1"];
    let answer = |more: &[&str]| reported(&[&words[..], more].concat()).comparison().headline();
    assert!(answer(&[]).starts_with("You need 1 prep robot, 2 ovens and 1 finishing robot to reach 25 pizzas an hour"));
    assert!(answer(&["--line", "2/1/1"]).starts_with("Buy the second oven to reach 25 pizzas an hour"));
    let impossible = failure(&["--reach", "5", "--seeds", "1", "--promise", "1"]);
    assert!(
        impossible.ends_with("has 0% of orders on time. Use a longer --promise or a lower --on-time"),
        "{impossible}"
    );
}

#[test]
fn reach_option_adds_devices_until_enough_orders_are_on_time() {
    let words = ["--reach", "15", "--seeds", "1", "--promise", "12"];
    let all = json(&[&words[..], &["--line", "1/1/1"]].concat());
    let [today, found] = [0, 1].map(|n| &all["rows"][n]);
    assert!(
        today["limit_per_hour"].as_f64().unwrap() > 15.0 && today["promises_kept_percent"].as_f64().unwrap() < 89.5
    );
    assert!(found["promises_kept_percent"].as_f64().unwrap() >= 89.5, "{found}");
}

#[test]
fn peak_at_option_concentrates_orders_in_given_period() {
    let words = ["--rate", "1", "--peak", "20", "--from", "23:00", "--until", "03:00", "--seeds", "1", "--peak-at"];
    let all = json(&[&words[..], &["23:00-00:00"]].concat());
    assert_eq!(all["about"]["orders"], "1 pizzas/h from 23:00 to 03:00, multiplied by 20 from 23:00 to 00:00");
    let orders = all["runs"][0]["order_results"].as_array().unwrap();
    assert!(2 * orders.iter().filter(|o| o["placed_at"].as_u64().unwrap() < 3_600_000).count() > orders.len());
    assert!(failure(&[&words[..], &["22:00-23:30"]].concat()).contains("outside the ordering period"));
}
