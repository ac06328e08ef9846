//! Tests the command line: compares the help text of every command with a golden file, and runs `brigade ctl` against a running controller.
//!
//! `UPDATE_GOLDEN=1 cargo test --workspace --test light cli::` updates the golden files.

mod backend;
mod input_files;
mod simulate;
mod supervision;
mod tools;
mod upkeep;

use std::path::PathBuf;

use brigade_testkit::process;
use process::{Ended, Kitchen, Node, Process, brigade, free_address, run, wait_for};
use serde_json::Value;

/// Every command and subcommand.
const COMMANDS: [&str; 168] = [
    "",
    "controller",
    "backend",
    "backend token",
    "backend tokens",
    "backend revoke",
    "backend keep",
    "backend shop",
    "backend register",
    "backend backup",
    "backend restore",
    "robot",
    "device",
    "human",
    "broker",
    "demo",
    "simulate",
    "certs",
    "certs issue",
    "certs revoke",
    "certs show",
    "completions",
    "health",
    "ctl",
    "ctl status",
    "ctl hold",
    "ctl resume",
    "ctl orders",
    "ctl orders list",
    "ctl orders find",
    "ctl orders erase",
    "ctl orders show",
    "ctl orders timeline",
    "ctl orders received",
    "ctl orders place",
    "ctl orders cancel",
    "ctl orders edit",
    "ctl config",
    "ctl config show",
    "ctl config set",
    "ctl config unset",
    "ctl hours",
    "ctl hours show",
    "ctl hours set",
    "ctl hours unset",
    "ctl hours last-order",
    "ctl hours put",
    "ctl hours remove",
    "ctl orders collect",
    "ctl orders remake",
    "ctl orders write-off",
    "ctl orders add",
    "ctl orders change",
    "ctl orders cancel-pizza",
    "ctl orders uncollect",
    "ctl report",
    "ctl quote",
    "ctl explain",
    "ctl devices",
    "ctl devices list",
    "ctl devices show",
    "ctl devices adopt",
    "ctl devices drain",
    "ctl devices hold",
    "ctl devices heat-off",
    "ctl devices resume",
    "ctl devices maintenance",
    "ctl devices release",
    "ctl devices cleaned",
    "ctl devices retire",
    "ctl devices enrol",
    "ctl devices unenrol",
    "ctl recipes",
    "ctl recipes list",
    "ctl recipes show",
    "ctl recipes put",
    "ctl recipes remove",
    "ctl menu",
    "ctl menu show",
    "ctl menu sold-out",
    "ctl menu available",
    "ctl menu import",
    "ctl menu export",
    "ctl menu confirm",
    "ctl ingredients",
    "ctl ingredients list",
    "ctl ingredients deliver",
    "ctl ingredients count",
    "ctl ingredients forget",
    "ctl settings",
    "ctl settings show",
    "ctl settings put",
    "ctl incidents",
    "ctl incidents list",
    "ctl incidents claim",
    "ctl incidents decide",
    "ctl food-safety",
    "ctl food-safety export",
    "ctl food-safety verify",
    "ctl food-safety workbook",
    "ctl events",
    "ctl drain",
    "ctl undrain",
    "ctl cluster",
    "ctl cluster status",
    "ctl cluster join",
    "ctl cluster leave",
    "ctl cluster replace",
    "ctl cluster address",
    "ctl cluster maintenance",
    "ctl cluster transfer",
    "ctl audit",
    "ctl certs",
    "ctl tokens",
    "ctl tokens list",
    "ctl tokens add",
    "ctl tokens revoke",
    "ctl tokens keep",
    "ctl label",
    "ctl upgrade",
    "ctl upgrade status",
    "ctl upgrade check",
    "ctl upgrade restarts",
    "ctl upgrade turn",
    "ctl upgrade finish",
    "ctl webhooks",
    "ctl webhooks list",
    "ctl webhooks put",
    "ctl webhooks remove",
    "ctl webhooks test",
    "ctl webhooks deliveries",
    "ctl webhooks redeliver",
    "ctl imports",
    "ctl imports list",
    "ctl imports show",
    "ctl imports retry",
    "ctl imports remove",
    "ctl imports erase",
    "ctl backup",
    "ctl verify",
    "ctl restore",
    "ctl debug-bundle",
    "ctl top",
    "init",
    "join",
    "reconnect",
    "rotate-keys",
    "recovery-sheet",
    "reset",
    "doctor",
    "backend init",
    "backend invite",
    "ctl devices remove",
    "ctl invite",
    "ctl invite node",
    "ctl invite device",
    "ctl invite firmware",
    "ctl invite person",
    "ctl invitations",
    "ctl invitations list",
    "ctl invitations revoke",
    "ctl backend",
    "ctl backend show",
    "ctl backend connect",
    "ctl backend disconnect",
    "help",
    "ctl help",
    "nonsense",
];

fn golden(name: &str) -> PathBuf {
    let name = if name.is_empty() { "brigade".to_owned() } else { name.replace(' ', "-") };
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden/cli").join(format!("{name}.txt"))
}

/// Returns the combined stdout and stderr of `command --help`.
fn help(command: &str) -> String {
    let words: Vec<&str> = command.split_whitespace().chain(["--help"]).collect();
    let words = if command.ends_with("help") || command == "nonsense" { &words[..words.len() - 1] } else { &words[..] };
    let ended = run(brigade(words));
    let lines = ended.stdout.lines().chain(ended.stderr.lines()).map(str::trim_end);
    lines.map(|line| format!("{line}\n")).collect()
}

#[test]
fn every_help_text_matches_golden_file() {
    let is_update = std::env::var_os("UPDATE_GOLDEN").is_some();
    for command in COMMANDS {
        let (path, text) = (golden(command), help(command));
        if is_update {
            std::fs::write(&path, &text).expect("tests/golden/cli is writable");
        }
        let on_file = std::fs::read_to_string(&path).unwrap_or_default();
        assert_eq!(
            on_file, text,
            "`brigade {command} --help` has changed. If this is intended, update the golden file with UPDATE_GOLDEN=1"
        );
    }
}

#[test]
fn every_subcommand_has_golden_file() {
    for command in COMMANDS.into_iter().filter(|c| !c.ends_with("help")) {
        let text = help(command);
        let lists = text.split("\nCommands").skip(1);
        for line in lists.flat_map(|list| list.lines().skip(1).take_while(|line| line.starts_with("  "))) {
            let Some(name) = line.split_whitespace().next().filter(|_| !line.starts_with("   ")) else { continue };
            let full = format!("{command} {name}");
            assert!(name == "help" || COMMANDS.contains(&full.trim()), "{full:?} has no golden file");
        }
    }
}

fn ctl(api: &str, words: &[&str]) -> Ended {
    let args: Vec<&str> = ["ctl", "--api", api].into_iter().chain(words.iter().copied()).collect();
    run(brigade(&args))
}

#[test]
fn read_only_commands_print_tables_and_json() {
    let mut kitchen = Kitchen::open().with_devices();
    let api = kitchen.api();
    for id in ["a", "b"] {
        let placed = ctl(&api, &["orders", "place", "margherita", "funghi", "--id", id]);
        assert_eq!(placed.code(), 0, "{}", placed.stderr);
    }
    kitchen.wait_until_ready("a");
    let views: [(&[&str], &[&str]); 11] = [
        (&["status"], &["NORMAL", "node 1", "prep 2/2"]),
        (&["orders", "list", "--status", "all"], &["ORDER", "STATUS", "READY"]),
        (&["orders", "show", "a"], &["margherita", "PACKED", "OUTCOME", "robot"]),
        (&["quote", "margherita"], &["median", "ready in", "pizzas ahead"]),
        (&["explain"], &["REASON", "oven4", "robot"]),
        (&["explain", "oven1"], &["oven1", "nothing-waits"]),
        (&["devices", "list"], &["DEVICE", "oven4", "IDLE"]),
        (&["devices", "show", "oven1"], &["LANE", "firmware"]),
        (&["incidents", "list"], &["QUESTION"]),
        (&["events"], &["order_accepted", "order=a"]),
        (&["cluster", "status"], &["leader", "BROKER", "true"]),
    ];
    for (words, expected) in views {
        let shown = ctl(&api, words);
        assert_eq!((shown.code(), shown.stderr.as_str()), (0, ""), "{words:?}");
        for word in expected {
            assert!(shown.stdout.contains(word), "{word:?} in {words:?}:\n{}", shown.stdout);
        }
        let json = ctl(&api, &[&["--json"], words].concat());
        let is_json = |text: &str| serde_json::from_str::<Value>(text).is_ok();
        let by_line = !json.stdout.is_empty() && json.stdout.lines().all(is_json);
        assert!(is_json(&json.stdout) || by_line, "{words:?}:\n{}", json.stdout);
    }
    kitchen.assert_well();
}

#[test]
fn exit_code_distinguishes_refusal_usage_error_and_unreachable_api() {
    let kitchen = Kitchen::open();
    let refused = ctl(&kitchen.api(), &["orders", "show", "none"]);
    assert_eq!(refused.code(), 1);
    assert!(refused.stderr.contains("Hint: brigade ctl orders list"), "{}", refused.stderr);
    assert_eq!(ctl(&kitchen.api(), &["orders", "frobnicate"]).code(), 2);
    for words in [&["status"][..], &["orders", "place", "margherita"], &["events"]] {
        let nobody = ctl(&free_address(), words);
        assert_eq!(nobody.code(), 3, "{words:?}: {}", nobody.stderr);
        assert!(nobody.stderr.contains("--api URL"), "{}", nobody.stderr);
        assert!(!nobody.stderr.contains("Error"), "{}", nobody.stderr);
    }
    let with_tls = ctl(&kitchen.api().replace("http:", "https:"), &["status"]);
    assert!(with_tls.stderr.contains("write http:// instead"), "{}", with_tls.stderr);
    let both = format!("{},{}", free_address(), kitchen.api());
    assert_eq!(ctl(&both, &["status"]).code(), 0, "ctl must try the next replica");
}

#[test]
fn times_are_the_kitchens_in_arguments_and_tables_and_utc_in_json() {
    let kitchen = Kitchen::open_with(|node| node.more += "[site]\ntime_zone = \"Asia/Tokyo\"\n");
    let show = |words: &[&str]| {
        let mut command = brigade(&[&["ctl", "--api", &kitchen.api(), "menu"], words].concat());
        command.env("TZ", "America/Chicago");
        run(command)
    };
    let day = brigade_api::rfc3339(brigade_host::clock::wall_ms() + 3 * 86_400_000)[..10].to_owned();
    let until = format!("{day}T10:04:00.000Z");
    // A new kitchen may reject this command until it has raised its rules version.
    let mark = || show(&["sold-out", "recipe", "funghi", "--until", &until, "--json"]).stdout;
    wait_for("the end time to appear in the JSON output", || mark().contains(&until).then_some(()));
    let shown = show(&[]);
    assert!(shown.stdout.contains(&format!("until {day}T19:04 ")), "{}", shown.stdout);
    assert!(shown.stderr.contains("Times are in Asia/Tokyo"), "{}", shown.stderr);
    for (typed, utc) in
        [(format!("{day}T19:05"), format!("{day}T10:05:00")), ("19:06".to_owned(), "T10:06:00".to_owned())]
    {
        let marked = show(&["sold-out", "recipe", "funghi", "--until", &typed, "--json"]);
        assert!(marked.stdout.contains(&utc), "{typed}: {}{}", marked.stdout, marked.stderr);
    }
}

#[test]
fn destructive_commands_without_terminal_need_yes() {
    let commands = [
        "orders cancel a",
        "orders cancel-pizza 1.0.0",
        "orders remake 1.0.0 --reason burnt",
        "devices retire a",
        "recipes remove a",
        "ingredients forget a",
        "tokens revoke a",
        "webhooks remove a",
        "cluster leave --node 2",
    ];
    // Nothing listens on this address, so exit code 3 (unreachable) proves that a command tried to send its request.
    let nobody = free_address();
    for command in commands {
        let words = Vec::from_iter(command.split(' '));
        let refused = ctl(&nobody, &words);
        assert!(refused.code() == 2 && refused.stderr.contains("add --yes"), "{command}: {}", refused.stderr);
        assert_eq!(ctl(&nobody, &[&words[..], &["--yes"]].concat()).code(), 3, "{command}");
    }
    for words in [&["devices", "heat-off", "oven1"][..], &["hold"]] {
        assert_eq!(ctl(&nobody, words).code(), 3, "{words:?}");
    }
}

#[test]
fn health_exit_code_distinguishes_readiness_from_liveness() {
    let kitchen = Kitchen::open();
    let health = |words: &[&str]| run(brigade(&[&["health"], words].concat()));
    let url = kitchen.api();
    let well = health(&[&url]);
    assert_eq!((well.code(), well.stdout.as_str(), well.stderr.as_str()), (0, "", ""));
    assert_eq!(health(&[&kitchen.node.api]).code(), 0, "the scheme is optional");
    let nobody = health(&[&format!("http://{}", free_address())]);
    assert!(nobody.code() == 1 && nobody.stderr.contains("readyz"), "{}", nobody.stderr);
    // Two of the three nodes never start. The third one is alive, but not ready to process requests.
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let node = Node::new(dir.path().join("data"));
    let others = [2, 3].map(|id| format!("{{ id = {id}, peer = {:?}, api = {:?} }}, ", free_address(), free_address()));
    let config = dir.path().join("node.toml");
    let text = node.text().replace("nodes = [", &format!("nodes = [{}", others.concat()));
    std::fs::write(&config, text).expect("the directory is writable");
    let start = brigade(&["controller", "--config", &config.to_string_lossy()]);
    let _alone = Process::start(start, &dir.path().join("log"));
    let url = format!("http://{}", node.api);
    wait_for("the node to be alive", || (health(&[&url, "--live"]).code() == 0).then_some(()));
    let not_ready = health(&[&url]);
    assert!(not_ready.code() == 1 && not_ready.stderr.contains("503"), "{}", not_ready.stderr);
}

#[test]
fn kitchen_can_be_registered_with_existing_token() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let path = |name: &str| dir.path().join(name).to_string_lossy().into_owned();
    let database = format!("sqlite://{}", path("b.db"));
    let register = |token: &str| {
        std::fs::write(path("token"), token).expect("the directory is writable");
        run(brigade(&["backend", "register", "k1", "--database", &database, "--token-file", &path("token")]))
    };
    for _ in 0..2 {
        let done = register("0123456789abcdef0123456789abcdef\n");
        assert_eq!((done.code(), done.stdout.as_str()), (0, ""), "{}", done.stderr);
    }
    for bad in ["", "short", "two words of more than thirty-two characters"] {
        let refused = register(bad);
        assert!(refused.code() == 1 && refused.stderr.contains("32 characters"), "{bad:?}: {}", refused.stderr);
    }
}

#[test]
fn food_safety_verification_detects_changed_records() {
    let mut kitchen = Kitchen::open().with_devices();
    let api = kitchen.api();
    for id in ["a", "b"] {
        ctl(&api, &["orders", "place", "margherita", "funghi", "--id", id]);
    }
    kitchen.wait_until_ready("a");
    kitchen.wait_until_ready("b");
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let file = dir.path().join("all.csv").to_string_lossy().into_owned();
    let exported = ctl(&api, &["food-safety", "export", "--from", "2020-01-01", "--out", &file]);
    assert_eq!((exported.code(), exported.stdout.as_str()), (0, format!("Exported 4 records to {file}\n").as_str()));
    let text = std::fs::read_to_string(&file).expect("the file exists");
    let on_screen = ctl(&api, &["food-safety", "export"]).stdout;
    assert_eq!(on_screen, text, "standard output and the file must have the same content");
    assert!(text.lines().nth(1).is_some_and(|l| l.contains(",PACKED,") && l.contains("C; ")), "{text}");
    let file_of = |query: &str| kitchen.get(&format!("/v1/food-safety?{query}")).body;
    assert_eq!(file_of("format=csv"), Value::from(text.as_str()), "the API must return the same file");
    assert_eq!(file_of("format=csv&to=2020-01-01"), Value::from(text.lines().next().map(|l| format!("{l}\r\n"))));
    let page = file_of("limit=1&cursor=1&from=2020-01-01T00:00:00Z");
    assert_eq!(
        (&page["items"][0]["seq"], &page["next"], &page["chain"]["records"]),
        (&"2".into(), &"2".into(), &4.into())
    );
    assert_eq!(page["items"][0]["line"], text.lines().nth(2).unwrap_or_default());
    assert_eq!(file_of("cursor=3")["next"], Value::Null, "the last page must not refer to a next page");
    for query in ["from=yesterday", "to=2026-02-30", "limit=0", "limit=many", "format=xml", "colour=red"] {
        assert_eq!(kitchen.get(&format!("/v1/food-safety?{query}")).problem(), "bad-query", "{query}");
    }
    let verify = |more: &[&str]| ctl(&api, &[&["food-safety", "verify", &file], more].concat());
    assert!(verify(&[]).stdout.starts_with("4 records, 1 to 4: the chain is intact."), "{}", verify(&[]).stderr);
    assert!(verify(&["--live"]).stdout.contains("the same records, and no newer"), "{}", verify(&["--live"]).stderr);
    let nobody = ctl(&free_address(), &["food-safety", "verify", &file]);
    assert_eq!(nobody.code(), 0, "verification must work without a kitchen: {}", nobody.stderr);
    let lines: Vec<&str> = text.split_inclusive("\r\n").collect();
    let put = |lines: &[&str]| std::fs::write(&file, lines.concat()).expect("the directory is writable");
    put(&[&lines[..2], &lines[3..]].concat());
    assert!(verify(&[]).stderr.contains("line 3: record 3 follows record 1"), "{}", verify(&[]).stderr);
    let changed = lines[2].replacen("PACKED", "BURNT!", 1);
    put(&[lines[0], lines[1], &changed, lines[3], lines[4]]);
    assert_eq!(verify(&[]).code(), 1);
    assert!(verify(&[]).stderr.contains("line 3: record 2 was changed"), "{}", verify(&[]).stderr);
    put(&lines[..4]);
    assert!(verify(&["--live"]).stdout.contains("the same records, and 1 more"), "{}", verify(&["--live"]).stderr);
    kitchen.assert_well();
}

#[test]
fn version_names_release_and_rules_version() {
    let expected =
        format!("brigade {} (rules version {})\n", env!("CARGO_PKG_VERSION"), brigade_kitchen::Rules::NEWEST);
    assert_eq!(run(brigade(&["--version"])).stdout, expected);
}
