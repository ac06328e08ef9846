//! Starts one PostgreSQL server for a whole test run, and creates a database for each test.
//!
//! `cargo test` runs a program's tests in one process, which owns the server. Nextest gives each test its own process. There, the first
//! test that needs the server starts it, and leaves its address in a file. Server and file last until nextest ends.

use std::fs::File;
use std::io::Write;
use std::os::unix::process::{CommandExt, parent_id};
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use crate::postgres_server::Server;

/// Waits for the end of process `$1`, and then removes the file `$2`.
const KEEPER: &str = r#"tail --pid "$1" --follow /dev/null; rm -f "$2""#;

static SHARED: LazyLock<Option<Server>> = LazyLock::new(|| match std::env::var("NEXTEST_RUN_ID") {
    Ok(run) => find_or_start(&run),
    Err(_) => Server::start(""),
});

/// Creates a database and returns its URL. Returns None if PostgreSQL is not installed; panics instead if BRIGADE_NEEDS_POSTGRES is set.
pub fn fresh() -> Option<String> {
    Some(create_database()?.url())
}

/// Like `fresh`, but returns a handle that can query, dump and restore the database. The handle can't stop the server.
pub fn create_database() -> Option<Server> {
    let server = SHARED.as_ref()?;
    // A transaction ID is unique among all processes that use the server.
    let name = format!("t{}", server.query("SELECT txid_current()"));
    server.query(&format!("CREATE DATABASE {name}"));
    Server::attach(&server.dir, server.port, &name)
}

fn find_or_start(run: &str) -> Option<Server> {
    // If nextest is killed while the server starts, this process gets another parent.
    let runner = parent_id().to_string();
    let path = std::env::temp_dir().join(format!("brigade-postgres-{run}"));
    let mut file = File::options().read(true).append(true).create(true).open(&path).expect("the directory is writable");
    file.lock().expect("the file can be locked");
    let address = std::io::read_to_string(&file).expect("the file is readable");
    if let Some((port, dir)) = address.split_once(' ') {
        return Server::attach(dir.as_ref(), port.parse().expect("the file starts with a port"), "postgres");
    }
    let mut server = Server::start("")?;
    let mut keeper = Command::new("sh");
    keeper.args(["-c", KEEPER, "sh", &runner]).arg(&path).process_group(0);
    keeper.stdin(Stdio::null()).stdout(server.take_lifeline()).stderr(Stdio::null());
    #[expect(clippy::zombie_processes, reason = "the keeper must outlive this process")]
    keeper.spawn().expect("a shell can be started");
    write!(file, "{} {}", server.port, server.dir.display()).expect("the file is writable");
    Some(server)
}
