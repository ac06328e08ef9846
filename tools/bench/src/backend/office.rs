//! Measures head office's commands in a chain of 1,000 kitchens, and the backend's memory during exports of up to a million orders.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde::Serialize;
use sqlx::AssertSqlSafe;
use tokio::process::Command;
use tokio::time::{Instant, sleep};

use brigade_backend::Options;
use brigade_backend::store::Store;

use super::chain::{Chain, OPERATOR, STARTS_PER_S};
use super::find_pid;
use super::lists::write_orders;
use crate::process::resident_mib;
use crate::{Args, Distribution};

const KITCHENS: u32 = 1_000;
const COMMANDS: [&str; 3] = ["status", "upgrade status", "upgrade check"];
const HISTORIES: [u32; 2] = [100_000, 1_000_000];

#[derive(Debug, Serialize)]
pub struct Figures {
    /// The median time of each command, in milliseconds.
    commands_ms: Vec<f64>,
    /// For each history, the export's seconds, and the backend's highest memory in MiB.
    exports: Vec<[f64; 2]>,
}

pub async fn measure(args: &Args) -> Result<Figures> {
    let mut chain = Chain::open(args.database.as_deref(), KITCHENS).await?;
    chain.start_kitchens(KITCHENS, 1)?;
    sleep(Duration::from_secs(u64::from(KITCHENS / STARTS_PER_S) + 10)).await;
    let mut commands_ms = Vec::new();
    for words in COMMANDS {
        commands_ms.push(time_command(&chain, words).await?);
    }
    crate::process::end(std::mem::take(&mut chain.loads)).await?;

    let chain = Chain::open(args.database.as_deref(), 20).await?;
    let options = Options { database: chain.database.url.clone(), database_timeout_ms: 600_000, ..Options::default() };
    let store = Store::open(&options).await?;
    let mut exports = Vec::new();
    for (from, to) in [0].into_iter().chain(HISTORIES).zip(HISTORIES) {
        let sql = AssertSqlSafe(write_orders(from, to));
        store.write(move |c| Box::pin(async move { Ok(sqlx::raw_sql(sql).execute(c).await?) })).await?;
        exports.push(measure_export(&chain, to).await?);
    }
    Ok(Figures { commands_ms, exports })
}

async fn time_command(chain: &Chain, words: &str) -> Result<f64> {
    let mut took_ms = Vec::new();
    for _ in 0..10 {
        let mut command = Command::new(crate::program()?);
        command.args(["ctl", "--api", &chain.url("")]).args(words.split(' ')).env("BRIGADE_TOKEN", OPERATOR);
        let began = Instant::now();
        let output = command.output().await?;
        took_ms.push(began.elapsed().as_secs_f64() * 1_000.0);
        let rows = output.stdout.iter().filter(|byte| **byte == b'\n').count();
        ensure!(rows > KITCHENS as usize, "`ctl {words}` lacks kitchens: {}", String::from_utf8_lossy(&output.stderr));
    }
    Ok(Distribution::of(took_ms).p50)
}

async fn measure_export(chain: &Chain, orders: u32) -> Result<[f64; 2]> {
    let pid = find_pid(&chain.instances[0].0)?;
    let began = Instant::now();
    let request = chain.http.get(chain.url("/v1/exports/orders")).bearer_auth(OPERATOR);
    let mut answer = request.timeout(Duration::from_secs(3_600)).send().await?.error_for_status()?;
    let mut lines = 0;
    let mut peak_mib: f64 = 0.0;
    while let Some(chunk) = answer.chunk().await? {
        lines += chunk.iter().filter(|byte| **byte == b'\n').count();
        peak_mib = peak_mib.max(resident_mib(pid)?);
    }
    ensure!(lines >= orders as usize, "the export has {lines} of {orders} orders");
    Ok([began.elapsed().as_secs_f64(), peak_mib])
}

impl Figures {
    pub fn print(&self) {
        for (words, ms) in COMMANDS.iter().zip(&self.commands_ms) {
            println!("ctl {words} with {KITCHENS} kitchens: {ms:.0} ms");
        }
        for (orders, [seconds, mib]) in HISTORIES.iter().zip(&self.exports) {
            println!("export of {orders} orders: {seconds:.1} s, at most {mib:.0} MiB");
        }
    }
}
