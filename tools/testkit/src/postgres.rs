//! Starts one PostgreSQL server for this test binary, with its own directory and Unix socket, and creates a database for each test.
//!
//! The server always stops when this process ends, even if the process is killed: a shell reads from a pipe that this process holds open,
//! and stops the server when the pipe closes.

use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{LazyLock, Mutex};
use std::time::{Duration, Instant};

/// Shell script that runs the server; `$1` is the directory of the PostgreSQL programs. fsync is off, because these tests don't cover
/// power cuts.
const SCRIPT: &str = r#"
    set -e
    dir=$(mktemp -d /tmp/brigade-pg-XXXXXX)
    "$1/initdb" -D "$dir/data" -A trust -U postgres --no-sync >/dev/null
    "$1/postgres" -D "$dir/data" -k "$dir" -c listen_addresses= -c fsync=off -c max_connections=400 >"$dir/log" 2>&1 &
    server=$!
    echo "$dir"
    cat >/dev/null
    kill -INT $server
    wait $server || true
    rm -rf "$dir"
"#;

struct Cluster {
    programs: PathBuf,
    dir: String,
    /// Closing this pipe stops the server.
    _pipe: Mutex<(Child, ChildStdin)>,
}

static CLUSTER: LazyLock<Option<Cluster>> =
    LazyLock::new(|| programs().map(|programs| start(programs).expect("PostgreSQL can be started")));
static NEXT: AtomicU32 = AtomicU32::new(1);

/// Creates a database and returns its URL. Returns None if PostgreSQL is not installed; panics instead if BRIGADE_NEEDS_POSTGRES is set.
pub fn fresh() -> Option<String> {
    let Some(cluster) = &*CLUSTER else {
        assert!(
            std::env::var_os("BRIGADE_NEEDS_POSTGRES").is_none(),
            "PostgreSQL is not installed: run make test, which installs it"
        );
        eprintln!("Skipped a test, because PostgreSQL is not installed");
        return None;
    };
    let name = format!("t{}", NEXT.fetch_add(1, Ordering::Relaxed));
    let until = Instant::now() + Duration::from_secs(60);
    loop {
        let create = Command::new(cluster.programs.join("createdb"));
        let done =
            { create }.args(["-h", &cluster.dir, "-U", "postgres", &name]).output().expect("createdb can be run");
        if done.status.success() {
            return Some(format!("postgres:///{name}?host={}&user=postgres", cluster.dir));
        }
        assert!(Instant::now() < until, "can't create a database: {}", String::from_utf8_lossy(&done.stderr));
        std::thread::yield_now();
    }
}

fn programs() -> Option<PathBuf> {
    let versions = std::fs::read_dir("/usr/lib/postgresql").ok()?;
    let mut found: Vec<PathBuf> = versions.filter_map(|entry| Some(entry.ok()?.path().join("bin"))).collect();
    found.retain(|bin| bin.join("initdb").exists());
    found.sort();
    found.pop()
}

fn start(programs: PathBuf) -> std::io::Result<Cluster> {
    // PostgreSQL refuses to run as root.
    let is_root = rustix::process::geteuid().is_root();
    let mut command = if is_root { Command::new("runuser") } else { Command::new("sh") };
    if is_root {
        command.args(["-u", "postgres", "--", "sh"]);
    }
    command.args(["-c", SCRIPT, "sh"]).arg(&programs).current_dir("/tmp");
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
    let pipe = child.stdin.take().expect("the command sets up this pipe");
    let mut dir = String::new();
    BufReader::new(child.stdout.take().expect("the command sets up this pipe")).read_line(&mut dir)?;
    Ok(Cluster { programs, dir: dir.trim().to_owned(), _pipe: Mutex::new((child, pipe)) })
}
