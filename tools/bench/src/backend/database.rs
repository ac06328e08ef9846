//! A new database for one run, and what a PostgreSQL server on this machine has spent on it.

use std::process::Command;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

/// Dropping this deletes the data.
pub(super) struct Database {
    pub url: String,
    /// The server's URL, and the schema of this run.
    postgres: Option<(String, String)>,
    dir: TempDir,
}

impl Database {
    pub fn create(server: Option<&str>) -> Result<Self> {
        let dir = tempfile::tempdir()?;
        let Some(server) = server else {
            return Ok(Self {
                url: format!("sqlite://{}", dir.path().join("bench.db").display()),
                postgres: None,
                dir,
            });
        };
        ensure!(
            !brigade_backend::contains_password(server),
            "--database contains a password, which other users can see: set PGPASSWORD instead"
        );
        let schema = format!("bench_{:x}", rand::random::<u32>());
        let url = format!("{server}{}options[search_path]={schema}", if server.contains('?') { '&' } else { '?' });
        let database = Self { url, postgres: Some((server.to_owned(), schema.clone())), dir };
        database.query(&format!("CREATE SCHEMA {schema}"))?;
        Ok(database)
    }

    pub fn name(&self) -> &'static str {
        if self.postgres.is_some() { "PostgreSQL" } else { "SQLite" }
    }

    fn query(&self, sql: &str) -> Result<String> {
        let (server, _) = self.postgres.as_ref().context("this is not PostgreSQL")?;
        let done = Command::new("psql").args(["-XAtqc", sql, server]).output().context("run psql")?;
        ensure!(done.status.success(), "{sql}: {}", String::from_utf8_lossy(&done.stderr));
        Ok(String::from_utf8_lossy(&done.stdout).trim().to_owned())
    }

    /// Returns the number of statements so far, including BEGIN and COMMIT. None unless the server has loaded pg_stat_statements.
    pub fn count_statements(&self) -> Option<f64> {
        self.query("CREATE EXTENSION IF NOT EXISTS pg_stat_statements; SELECT SUM(calls) FROM pg_stat_statements")
            .ok()?
            .parse()
            .ok()
    }

    /// Returns the CPU time of the server's processes so far, in milliseconds, including those that have ended.
    pub fn measure_cpu_ms(&self) -> Result<f64> {
        if self.postgres.is_none() {
            return Ok(0.0);
        }
        let server: u32 = self.query("SELECT split_part(pg_read_file('postmaster.pid'), E'\\n', 1)")?.parse()?;
        let processes = std::fs::read_dir("/proc")?
            .flatten()
            .filter_map(|entry| read_times(entry.file_name().to_str()?.parse().ok()?));
        Ok(processes
            .filter(|times| times.pid == server || times.parent == server)
            .map(|times| times.own_ms + times.children_ms)
            .sum())
    }

    /// Returns the CPU time of the server and of pgbench for one single-row insert, in milliseconds.
    pub fn measure_insert_ms(&self) -> Result<Option<f64>> {
        const INSERTS: u32 = 10_000;
        let Some((server, schema)) = &self.postgres else { return Ok(None) };
        self.query(&format!("CREATE TABLE {schema}.baseline (id BIGSERIAL PRIMARY KEY, body TEXT)"))?;
        let script = self.dir.path().join("insert.sql");
        std::fs::write(&script, format!("INSERT INTO {schema}.baseline (body) VALUES ('margherita');"))?;
        let clients_ms = || read_times(std::process::id()).map_or(0.0, |times| times.children_ms);
        let (server_ms, before_ms) = (self.measure_cpu_ms()?, clients_ms());
        let done =
            Command::new("pgbench").args(["-n", "-t", &INSERTS.to_string(), "-f"]).arg(script).arg(server).output()?;
        ensure!(done.status.success(), "pgbench: {}", String::from_utf8_lossy(&done.stderr));
        Ok(Some((clients_ms() - before_ms + self.measure_cpu_ms()? - server_ms) / f64::from(INSERTS)))
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        if let Some((_, schema)) = &self.postgres {
            drop(self.query(&format!("DROP SCHEMA {schema} CASCADE")));
        }
    }
}

struct Times {
    pid: u32,
    parent: u32,
    own_ms: f64,
    /// Time of the children that have ended.
    children_ms: f64,
}

fn read_times(pid: u32) -> Option<Times> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let fields: Vec<f64> =
        stat.rsplit(')').next()?.split_whitespace().map(|field| field.parse().unwrap_or(0.0)).collect();
    let ms = |first: usize| Some((fields.get(first)? + fields.get(first + 1)?) * 10.0);
    Some(Times { pid, parent: *fields.get(1)? as u32, own_ms: ms(11)?, children_ms: ms(13)? })
}
