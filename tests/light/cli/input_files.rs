//! Tests files as editors save them, the messages for mistakes in them, and their limits.

use std::fs;
use std::process::Command;

use brigade_testkit::process::{Kitchen, Node, brigade, run};

const TOKEN: &str = "0123456789abcdef0123456789abcdef";

/// Returns a text as Notepad, PowerShell and an old Mac save it.
fn list_forms(text: &str) -> [Vec<u8>; 3] {
    let windows = format!("\u{feff}{}", text.replace('\n', " \r\n"));
    [
        windows.clone().into(),
        windows.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        text.replace('\n', "\r").into(),
    ]
}

#[test]
fn configuration_and_secrets_mean_the_same_in_every_form() {
    let dir = tempfile::tempdir().unwrap();
    let (path, secret) = (dir.path().join("node.toml"), dir.path().join("secret"));
    let text = format!(
        "kitchen = 'k1'\nnode = 1\ndata_dir = '/data'\nbrokers = ['mqtt://127.0.0.1']\n\
         nodes = [{{ id = 1, peer = '127.0.0.1:1', api = '127.0.0.1:2' }}]\nsite.day_starts_at = 04:00:00\n\
         access.admin_token_file = {secret:?}\nbroker_user.password_file = {secret:?}\n"
    );
    for (config, token) in list_forms(&text).into_iter().zip(list_forms(&format!("{TOKEN}\n"))) {
        fs::write(&path, config).and(fs::write(&secret, token)).unwrap();
        let config = brigade_controller::config::Config::load(&path).unwrap();
        assert_eq!(config.access_options().unwrap().admin, Some(brigade_controller::http::access::hash(TOKEN)));
        assert_eq!(config.leader_options().credentials.unwrap().1, TOKEN);
        assert_eq!(brigade::cli::ctl::token::find(Some(&secret), None).unwrap().unwrap(), TOKEN);
    }
}

#[test]
fn mistake_is_named_with_its_line_and_a_suggestion() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let node = Node::new("~/brigade".into()).text();
    for (command, text, expected) in [
        (
            "backend --check --config",
            &b"\nleese_ms = 1"[..],
            "line 2: the key \"leese_ms\" is unknown (did you mean \"lease_ms\"?)",
        ),
        ("backend --check --config", b"\n\n# caf\xe9", "line 3 is not valid UTF-8"),
        ("backend --check --config", "ca =\u{a0}'x'".as_bytes(), "invisible character, U+00A0"),
        ("robot --file", "[[device]]\nkind =\u{a0}\"oven\"".as_bytes(), "invisible character, U+00A0"),
        ("simulate --at-once 4 --menu", "[[menu.recipes]]\nid =\u{a0}'a'".as_bytes(), "invisible character, U+00A0"),
        ("backend --check --config", b"ca = '/no/such/file'", "/no/such/file"),
        ("controller --check --config", node.as_bytes(), "data_dir begins with ~"),
        ("robot --file", b"[[device]]\nexec = 'true'\n\n\n\n\n\n\n\n\nknid = 'oven'", "line 11"),
        (
            "simulate --at-once 4 --menu",
            b"[[menu.recipes]]\nid = 'a'\n[[menu.recipe]]\nid = 'b'",
            "\"menu.recipe\" is unknown",
        ),
    ] {
        fs::write(&file, text).unwrap();
        let ended = run(brigade(&command.split(' ').chain(file.path().to_str()).collect::<Vec<_>>()));
        assert!(ended.code() != 0 && ended.stderr.contains(expected), "{command}: {}", ended.stderr);
    }
}

#[test]
fn variable_is_named_as_it_was_written() {
    let dir = tempfile::tempdir().unwrap();
    let config = Node::new(dir.path().join("data")).write("node.toml");
    let mut controller = brigade(&["controller", "--check", "--config", config.to_str().unwrap()]);
    controller.env("BRIGADE_BACKEND_URLS", "x");
    assert!(run(controller).stdout.contains("did you mean BRIGADE_BACKEND__URLS?"));
    let mut backend = brigade(&["backend", "--check"]);
    backend.env("BRIGADE_BACKEND_LEASE_MS", "long");
    assert!(run(backend).stderr.contains("variable BRIGADE_BACKEND_LEASE_MS: "));
}

#[test]
fn recipe_file_is_read_in_every_form_and_errors_point_into_it() {
    let (kitchen, file) = (Kitchen::open(), tempfile::NamedTempFile::new().unwrap());
    let recipe = kitchen.ctl(&["--json", "recipes", "show", "funghi"]);
    let put = |id, bytes: &[u8]| {
        fs::write(&file, bytes).unwrap();
        crate::cli::ctl(&kitchen.api(), &["recipes", "put", id, file.path().to_str().unwrap()])
    };
    assert_eq!(list_forms(&recipe).map(|bytes| put("x", &bytes).code()), [0; 3]);
    assert!(put("Funghi", recipe.as_bytes()).stderr.contains("beside funghi"));

    let (line, number) = recipe.lines().zip(1..).find(|(line, _)| line.contains("\"bake_ms\"")).unwrap();
    let error = put("x", recipe.replace(line, r#""bake_ms": "90s","#).as_bytes()).stderr;
    assert!(
        error.contains("bake_ms: found string \"90s\"") && error.contains(&format!("(line {number})\n")),
        "{error}"
    );
    let twice = recipe.replacen('{', r#"{"allergens": ["nuts"], "allergens": ["milk"],"#, 1);
    assert!(put("x", twice.as_bytes()).stderr.contains("duplicate field `allergens`"));
}

#[test]
fn endless_input_is_refused_within_caps_on_memory_and_time() {
    for arguments in [
        "controller --config /dev/zero",
        "backend --config /dev/zero",
        "robot --file /dev/zero",
        "device --line /dev/zero",
        "simulate --orders /dev/zero",
        "simulate --replay /dev/zero",
        "simulate --menu /dev/zero",
        "simulate --rate 100000 --hours 168 --peak 20",
        "ctl --api 127.0.0.1:1 recipes put x /dev/zero",
        "ctl --api 127.0.0.1:1 food-safety verify /dev/zero",
        "ctl --api 127.0.0.1:1 --token-file /dev/zero status",
        "ctl --api https://127.0.0.1:1 --ca /dev/zero status",
    ] {
        let mut capped = Command::new("sh");
        capped.args([
            "-c",
            &format!("ulimit -v 3000000; ulimit -t 20; exec \"$0\" {arguments}"),
            env!("CARGO_BIN_EXE_brigade"),
        ]);
        capped.env("TOKIO_WORKER_THREADS", "2");
        let ended = run(capped);
        assert!(matches!(ended.code(), 1 | 2) && ended.stderr.contains("the limit"), "{arguments}: {}", ended.stderr);
    }
}
