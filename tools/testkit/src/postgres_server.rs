//! Runs real PostgreSQL servers, standbys and PgBouncer on loopback.
//!
//! A server always stops when its value is dropped or this process ends, even if the process is killed: a shell reads from a pipe that this
//! process holds open, and stops the server when the pipe closes.

use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};

use brigade_net::loopback::Claim;

use crate::patience::wait_for;

/// Runs `$1` to fill a new directory, and then the server `$2` in it.
const SUPERVISOR: &str = r#"
    set -e
    dir=$(mktemp -d /tmp/brigade-pg-XXXXXX)
    cd "$dir"
    eval "$1" >log 2>&1
    eval "exec $2" >>log 2>&1 &
    server=$!
    # If the test has been interrupted meanwhile, only the subshell gets SIGPIPE.
    (echo "$dir") || true
    cat >/dev/null
    # A server ignores the signal until it has set its handlers.
    while kill -QUIT $server; do sleep 0.05; done
    wait $server || true
    rm -rf "$dir"
"#;

/// Fsync is off, because these tests don't cover power cuts.
const POSTGRES: &str = "postgres -D data -k \"$dir\" -c listen_addresses=127.0.0.1 -c fsync=off -c max_connections=400";
const INITDB: &str = "initdb -D data -A trust -U postgres --no-sync";

/// A server with the user and the database `postgres`, and no password.
pub struct Server {
    pub dir: PathBuf,
    pub port: u16,
    programs: PathBuf,
    /// The database that client programs use.
    database: String,
    /// None if another value or process stops the server.
    shell: Option<Child>,
    _claim: Option<Claim>,
}

impl Server {
    /// Starts a server with further options, such as `-c ssl=off`. Returns None if PostgreSQL is not installed; panics instead if
    /// BRIGADE_NEEDS_POSTGRES is set.
    pub fn start(options: &str) -> Option<Self> {
        Some(Self::run(find_programs()?, INITDB, &format!("{POSTGRES} -p $PORT {options}")))
    }

    /// Starts a server that accepts only TLS over TCP. The texts are PEM.
    pub fn start_with_tls(certificate: &str, key: &str) -> Option<Self> {
        let prepare = format!(
            "{INITDB}; umask 077; echo '{certificate}' >data/server.crt; echo '{key}' >data/server.key; \
             printf 'local all all trust\\nhostssl all all all trust\\n' >data/pg_hba.conf"
        );
        Some(Self::run(find_programs()?, &prepare, &format!("{POSTGRES} -p $PORT -c ssl=on")))
    }

    /// Starts a standby that replicates from the server at this port.
    pub fn start_standby(&self, port: u16) -> Self {
        let copy = format!("pg_basebackup -D data -h 127.0.0.1 -p {port} -U postgres -R -c fast --no-sync");
        Self::run(self.programs.clone(), &copy, &format!("{POSTGRES} -p $PORT"))
    }

    /// Starts PgBouncer in transaction mode, with fewer server connections than a backend has clients.
    pub fn start_pooler(&self, program: &Path) -> Self {
        let settings = format!(
            "[databases]\npostgres = host=127.0.0.1 port={} user=postgres\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = $PORT\n\
             unix_socket_dir = $dir\nauth_type = any\npool_mode = transaction\ndefault_pool_size = 3\n\
             max_prepared_statements = 200\nignore_startup_parameters = extra_float_digits",
            self.port
        );
        Self::run(
            self.programs.clone(),
            &format!("echo \"{settings}\" >pooler.ini"),
            &format!("'{}' pooler.ini", program.display()),
        )
    }

    fn run(programs: PathBuf, prepare: &str, serve: &str) -> Self {
        let claim = Claim::of(1).expect("loopback has free ports");
        let port = claim.addresses()[0].port();
        // PostgreSQL refuses to run as root.
        let mut command = Command::new(if rustix::process::geteuid().is_root() { "runuser" } else { "env" });
        if rustix::process::geteuid().is_root() {
            command.args(["-u", "postgres", "--", "env"]);
        }
        command.arg(format!("PATH={}:/usr/bin:/bin", programs.display())).arg(format!("PORT={port}"));
        command.args(["sh", "-c", SUPERVISOR, "sh", prepare, serve]).current_dir("/tmp");
        // The server may outlive this test. Nextest waits for a test's output to close, and kills its process group after a timeout.
        command.stderr(Stdio::null()).process_group(0);
        let mut shell = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("a shell can be started");
        let mut dir = String::new();
        BufReader::new(shell.stdout.take().expect("the pipe is set up"))
            .read_line(&mut dir)
            .expect("the shell can be read");
        assert!(!dir.is_empty(), "the server's directory could not be prepared: see /tmp/brigade-pg-*/log");
        let server = Self {
            dir: dir.trim().into(),
            port,
            programs,
            database: "postgres".to_owned(),
            shell: Some(shell),
            _claim: Some(claim),
        };
        wait_for("the database server", || {
            server.command("psql").args(["-c", "SELECT 1"]).output().ok().filter(|done| done.status.success())
        });
        server
    }

    /// Returns a handle for a database on a running server. Dropping it stops nothing.
    pub(crate) fn attach(dir: &Path, port: u16, database: &str) -> Option<Self> {
        let programs = find_programs()?;
        Some(Self { dir: dir.to_owned(), port, programs, database: database.to_owned(), shell: None, _claim: None })
    }

    /// Returns the pipe that keeps the server running. The server then stops when that pipe closes, instead of on drop.
    pub(crate) fn take_lifeline(&mut self) -> ChildStdin {
        self.shell.take().and_then(|shell| shell.stdin).expect("this value has started the server")
    }

    /// Returns the URL of the database, through the server's Unix socket.
    pub fn url(&self) -> String {
        format!("postgres:///{}?host={}&port={}&user=postgres", self.database, self.dir.display(), self.port)
    }

    pub fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// Returns a command for one of PostgreSQL's client programs, which connects to this server.
    pub fn command(&self, program: &str) -> Command {
        let mut command = Command::new(self.programs.join(program));
        command
            .env("PGHOST", &self.dir)
            .env("PGPORT", self.port.to_string())
            .env("PGUSER", "postgres")
            .env("PGDATABASE", &self.database);
        command
    }

    /// Runs a client program, and returns its output.
    pub fn call(&self, program: &str, arguments: &[&str]) -> String {
        let done = self.command(program).args(arguments).output().expect("the program can be started");
        assert!(done.status.success(), "{program} {arguments:?}: {}", String::from_utf8_lossy(&done.stderr));
        String::from_utf8_lossy(&done.stdout).trim().to_owned()
    }

    pub fn query(&self, sql: &str) -> String {
        self.call("psql", &["-XAtc", sql])
    }

    /// Backs up the database as docs/operate/backend-recovery.md describes.
    pub fn dump(&self, file: &Path) {
        self.call("pg_dump", &["--format=custom", "--file", &file.to_string_lossy()]);
    }

    /// Restores a backup while backends are running. A deadlock with one of them changes nothing, and is retried.
    pub fn restore(&self, file: &Path) {
        let arguments = ["--clean", "--if-exists", "--single-transaction", "--dbname", &self.database];
        wait_for("pg_restore", || {
            self.command("pg_restore").args(arguments).arg(file).status().ok().filter(|status| status.success())
        });
    }

    /// Stops the server at once, as a crash would.
    pub fn stop(&mut self) {
        if let Some(mut shell) = self.shell.take() {
            drop(shell.stdin.take());
            let _ = shell.wait();
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Returns the URL of the database on a server, or behind a link, at this port.
pub fn url_at(port: u16) -> String {
    format!("postgres://postgres@127.0.0.1:{port}/postgres")
}

fn find_programs() -> Option<PathBuf> {
    let versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let found = versions.map(|entry| entry.path().join("bin")).filter(|bin| bin.join("initdb").exists()).max();
    if found.is_none() {
        assert!(
            std::env::var_os("BRIGADE_NEEDS_POSTGRES").is_none(),
            "PostgreSQL is not installed: run make test, which installs it"
        );
        eprintln!("Skipped a test, because PostgreSQL is not installed");
    }
    found
}
