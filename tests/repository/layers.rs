//! Tests architecture rules that the compiler can't enforce: certain external libraries may be used only by the listed packages, and the state
//! machine must be deterministic. The layers themselves are enforced by the dependencies between the crates (docs/develop/architecture.md).

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

/// External libraries, and the only packages that may depend on them.
const LIBRARIES: &[(&str, &[&str])] = &[
    ("openraft", &["crates/replica"]),
    ("rocksdb", &["crates/replica"]),
    ("rumqttc", &["crates/mqtt"]),
    ("mqtt5", &["crates/mqtt"]),
    ("pbkdf2", &["crates/mqtt"]),
    ("sqlx", &["crates/backend", "tools/bench"]),
    ("geo", &["crates/backend"]),
    ("geojson", &["crates/backend"]),
    ("rustls", &["crates/net"]),
    ("ring", &["crates/backend", "crates/protocol"]),
    ("rstar", &["crates/backend"]),
    ("rcgen", &["crates/net"]),
    ("time", &["crates/net"]),
    ("hyper", &["crates/web", "crates/replica", "tools/bench"]),
    ("rust-embed", &["crates/web"]),
    ("calamine", &["crates/menu", "tools/simulation"]),
    ("rust_xlsxwriter", &["crates/menu"]),
    ("plotters", &["tools/bench"]),
    ("smoltcp", &["tools/machines"]),
    ("ratatui", &["crates/ctl"]),
    ("if-addrs", &["crates/net"]),
    ("mdns-sd", &["crates/net"]),
    ("sd-notify", &["crates/host"]),
    ("tracing-appender", &["crates/host"]),
    (
        "flate2",
        &[
            ".",
            "crates/api",
            "crates/backend",
            "crates/kitchen",
            "crates/setup",
            "crates/web",
            "tools/bench",
            "tools/simulation",
        ],
    ),
];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Collects all Rust files in a directory tree.
fn sources(dir: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(dir).expect("the directory is readable") {
        let path = entry.expect("the directory is readable").path();
        if path.is_dir() {
            sources(&path, found);
        } else if path.extension().is_some_and(|e| e == "rs") {
            found.push(path);
        }
    }
}

/// Returns the directory and manifest of every package.
fn packages() -> Vec<(String, String)> {
    let names = ["crates", "tools"].into_iter().flat_map(|folder| {
        let entries = fs::read_dir(root().join(folder)).expect("the folder is readable");
        entries.map(move |entry| {
            format!("{folder}/{}", entry.expect("the folder is readable").file_name().to_string_lossy())
        })
    });
    let manifest = |folder: String| {
        let text = fs::read_to_string(root().join(&folder).join("Cargo.toml")).expect("a package has a manifest");
        (folder, text)
    };
    names.chain([".".to_owned()]).map(manifest).collect()
}

#[test]
fn external_libraries_are_used_only_by_listed_packages() {
    for (folder, manifest) in packages() {
        for (library, places) in LIBRARIES {
            let is_dependency =
                |line: &str| line.split(['.', ' ']).next() == Some(*library) && line.contains("workspace");
            let is_used = manifest.lines().any(is_dependency);
            assert!(
                !is_used || places.contains(&folder.as_str()),
                "{folder} depends on {library}, which only {places:?} may use"
            );
        }
    }
}

/// Only the `replica` and `backend` crates may use a database. Firmware that does not depend on those two crates can therefore be built
/// without a database library.
#[test]
fn device_library_depends_on_no_database() {
    let allowed = ["device", "host", "mqtt", "net", "protocol", "types"];
    for name in allowed {
        let text = fs::read_to_string(root().join(format!("crates/{name}/Cargo.toml"))).expect("the crate exists");
        let manifest: toml::Table = text.parse().expect("the manifest is valid");
        let dependencies = manifest["dependencies"].as_table().expect("the crate has dependencies");
        let mut own = dependencies.keys().filter_map(|key| key.strip_prefix("brigade-"));
        assert_eq!(own.find(|other| !allowed.contains(other)), None, "dependency of {name}");
    }
}

/// The adapter runs beside a machine, often on a small computer, and learns about the kitchen only through the device protocol.
#[test]
fn adapter_builds_without_kitchen_or_database() {
    assert_builds_without("brigade-adapter", &["brigade-kitchen", "rocksdb", "openraft", "sqlx", "mqtt5"]);
}

#[test]
fn client_builds_without_database() {
    assert_builds_without("brigade-ctl", &["rocksdb", "openraft", "sqlx"]);
}

#[test]
fn product_builds_without_its_simulator() {
    for name in ["adapter", "tablet", "controller", "backend", "ctl", "setup"] {
        assert_builds_without(&format!("brigade-{name}"), &["brigade-device-sim"]);
    }
}

fn assert_builds_without(package: &str, unwanted: &[&str]) {
    let crates = list_crates(&["--edges", "normal,build", "--package", package]);
    let found = crates.iter().find(|line| line.split(' ').next().is_some_and(|name| unwanted.contains(&name)));
    assert_eq!(found, None, "dependency of {package}");
}

/// Anything longer than a list of options and the start of a process belongs in a crate.
#[test]
fn program_has_one_file_for_each_process() {
    let mut paths = Vec::new();
    sources(&root().join("src"), &mut paths);
    for path in paths {
        let depth = path.strip_prefix(root()).expect("the file is in the repository").iter().count();
        assert!(depth <= 3, "{} is a part of a program; move it to a crate", path.display());
    }
}

#[test]
fn controller_api_layers_use_only_lower_layers() {
    let http = root().join("crates/controller/src/http");
    let mut paths = Vec::new();
    sources(&http, &mut paths);
    for path in paths.iter().filter(|path| !path.starts_with(http.join("routes")) && **path != http.join("mod.rs")) {
        let text = fs::read_to_string(path).expect("the source file is readable");
        let is_middleware = path.starts_with(http.join("middleware"));
        for layer in ["routes"].into_iter().chain((!is_middleware).then_some("middleware")) {
            let parent = if path.parent() == Some(&http) { "super" } else { "super::super" };
            let is_used = ["http", parent].iter().any(|prefix| text.contains(&format!("{prefix}::{layer}")));
            assert!(!is_used, "{} uses the layer `{layer}` above it", path.display());
        }
    }
}

#[test]
fn controller_modules_use_only_earlier_ones() {
    let (source, order) =
        (root().join("crates/controller/src"), ["config", "headline", "leader", "enrolment", "upkeep", "http", "node"]);
    let mut paths = Vec::new();
    sources(&source, &mut paths);
    for path in paths {
        let module = path.strip_prefix(&source).ok().and_then(|inner| Path::new(inner.iter().next()?).file_stem());
        // The small modules that are not listed must use none of these.
        let allowed = order.iter().position(|name| module == Some(name.as_ref())).map_or(0, |position| position + 1);
        let text = fs::read_to_string(&path).expect("the source file is readable");
        let later = order[allowed..].iter().find(|later| text.contains(&format!("crate::{later}::")));
        assert_eq!(later, None, "{} uses a module that comes after its own", path.display());
    }
}

/// An HTTP client created without the dialer could trust the wrong certificates, or panic because no cryptography provider is installed.
#[test]
fn only_dialer_creates_http_clients() {
    let mut paths = Vec::new();
    ["src", "crates", "tests", "benches"].iter().for_each(|dir| sources(&root().join(dir), &mut paths));
    for path in
        paths.iter().filter(|path| !path.ends_with("tls/dialer.rs") && !path.ends_with("tests/repository/layers.rs"))
    {
        let text = fs::read_to_string(path).expect("the source file is readable");
        for call in ["reqwest::Client::new(", "reqwest::Client::builder(", "reqwest::get("] {
            assert!(!text.contains(call), "{} contains `{call}…)`; use tls::Dialer instead", path.display());
        }
    }
}

#[test]
fn state_machine_does_not_use_clocks_randomness_or_floats() {
    let banned = [
        "SystemTime",
        "Instant",
        "rand::",
        "HashMap",
        "HashSet",
        "f32",
        "f64",
        "tokio",
        "tracing",
        "async fn",
        "std::fs",
        "std::net",
    ];
    let mut paths = Vec::new();
    ["crates/kitchen/src", "crates/planner/src", "crates/types/src"]
        .iter()
        .for_each(|dir| sources(&root().join(dir), &mut paths));
    for path in paths {
        let text = fs::read_to_string(&path).expect("the source file is readable");
        // A quoted name, as in an error's text, is not a use of the type.
        let text = text.replace(r#""f32" | "f64""#, "");
        let code: Vec<&str> = text.lines().filter(|l| !l.trim_start().starts_with("//")).collect();
        let found = banned.iter().find(|word| code.iter().any(|line| line.contains(**word)));
        assert_eq!(found, None, "{} must be deterministic", path.display());
    }
}

#[test]
fn tour_and_crate_docs_refer_to_existing_entry_points() {
    let entry_points = [
        ("crates/kitchen/src/phases.rs", "fn run_phases"),
        ("crates/kitchen/src/orders/pizza.rs", "pub fn advance"),
        ("crates/controller/src/leader/instructions/dispatch.rs", "pub fn due"),
        ("crates/controller/src/leader/tenure.rs", "pub async fn take_charge"),
    ];
    for page in ["docs/develop/architecture.md", "src/lib.rs"] {
        let text = fs::read_to_string(root().join(page)).expect("the page exists");
        for (file, _) in entry_points {
            assert!(text.contains(file), "{page} does not mention {file}");
        }
    }
    for (file, item) in entry_points {
        let text = fs::read_to_string(root().join(file)).unwrap_or_default();
        assert!(text.contains(item), "{file} does not contain `{item}`");
    }
}

/// Returns the operations in an OpenAPI document, keyed by method and path. Each value contains the operation ID and the JSON schemas of
/// the request and of the successful responses.
fn list_operations(file: &str) -> BTreeMap<String, [Value; 4]> {
    let text = fs::read_to_string(root().join("tests/golden").join(file)).expect("the description exists");
    let description: Value = serde_json::from_str(&text).expect("the description is JSON");
    let mut operations = BTreeMap::new();
    for (path, methods) in description["paths"].as_object().expect("the description has paths") {
        for (method, operation) in methods.as_object().expect("a path has methods") {
            let bodies = [&operation["requestBody"], &operation["responses"]["200"], &operation["responses"]["201"]];
            let [request, ok, created] =
                bodies.map(|body| body["content"]["application/json"]["schema"]["$ref"].clone());
            operations.insert(format!("{method} {path}"), [operation["operationId"].clone(), request, ok, created]);
        }
    }
    operations
}

#[test]
fn kitchen_and_backend_use_same_names_for_shared_routes() {
    let (kitchen, backend) = (list_operations("openapi.json"), list_operations("backend_openapi.json"));
    let shared: Vec<_> =
        kitchen.iter().filter_map(|(route, names)| Some((route, names, backend.get(route)?))).collect();
    assert!(shared.len() > 20);
    for (route, names, others) in shared {
        let agree = |(name, other): (&Value, &Value)| name == other || name.is_null() || other.is_null();
        assert!(names.iter().zip(others).all(agree), "{route}: {names:?} and {others:?}");
    }
}

/// Returns the packages that `cargo tree` lists, each with its features.
fn list_crates(arguments: &[&str]) -> BTreeSet<String> {
    let mut tree = Command::new(env!("CARGO"));
    tree.current_dir(root()).args(["tree", "--offline", "--prefix", "none", "--format", "{p} [{f}]"]);
    let output = tree.args(arguments).output().expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

/// Each crate must have the same features enabled in the program build as in the test build. Otherwise, that crate and all its dependents
/// are compiled twice.
#[test]
fn program_and_tests_use_same_features() {
    let (program, tests) = (list_crates(&["--edges", "normal,build"]), list_crates(&["--workspace"]));
    let different: Vec<_> = program.difference(&tests).collect();
    assert!(different.is_empty(), "the tests use extra crate features; enable them in Cargo.toml: {different:#?}");
}
