//! Benchmarks the main backend with kitchens that behave like real ones, and make 15 orders an hour each.
//!
//! The backend instances, the kitchens and the guests are separate processes on this machine. They compete for its cores with the database.

mod chain;
mod database;
pub mod kitchens;
pub mod lists;
pub mod office;
pub mod overload;
mod recording;

use std::time::Duration;

use anyhow::{Context, Result};
use serde::Serialize;
use tokio::process::Child;
use tokio::time::Instant;

use super::process::{cpu_ms, resident_mib};
use super::{Args, Distribution};
use chain::{Chain, Offered, SHOP, STARTS_PER_S, draw_order};

const ORDERS_PER_S: f64 = 15.0 / 3_600.0;
const WARM_UP: Duration = Duration::from_secs(10);
const WARM_UPS_MAX: u32 = 18;
/// The measurement lasts this many times `--span`.
const SPANS: u32 = 12;
const QUOTES: u32 = 3_000;

#[derive(Debug, Serialize)]
pub struct Figures {
    sizes: Vec<Size>,
}

/// Results for one size of the chain. A figure per order is the total of the period, divided by the orders that were accepted in it.
#[derive(Debug, Serialize)]
struct Size {
    database: &'static str,
    kitchens: u32,
    instances: usize,
    orders_per_s: f64,
    orders_refused: u64,
    /// Orders that the kitchens finished per second. In a steady state, this is close to `orders_per_s`.
    ready_per_s: f64,
    accepted_ms: Distribution,
    exchanges_per_order: f64,
    exchanges_refused_or_failed: u64,
    statements_per_order: Option<f64>,
    /// CPU time per order of the instances, the database server and the kitchens, in milliseconds.
    cpu_ms_per_order: [f64; 3],
    /// CPU time of one single-row insert with pgbench.
    insert_cpu_ms: Option<f64>,
    /// CPU time of instances and database for one quote.
    quote_cpu_ms: f64,
    /// Resident memory of each instance.
    resident_mib: Vec<f64>,
}

pub async fn measure(args: &Args) -> Result<Figures> {
    let mut sizes = Vec::new();
    for kitchens in &args.kitchens {
        sizes.push(measure_size(args, *kitchens).await?);
    }
    Ok(Figures { sizes })
}

async fn measure_size(args: &Args, kitchens: u32) -> Result<Size> {
    let mut chain = Chain::open(args.database.as_deref(), kitchens).await?;
    let insert_cpu_ms = chain.database.measure_insert_ms()?;
    chain.start_kitchens(kitchens, 1)?;
    for started in (0..kitchens).step_by(STARTS_PER_S as usize) {
        chain.offer(started.max(1), f64::from(started) * ORDERS_PER_S, Duration::from_secs(1)).await.detach_all();
    }
    let (per_s, span) = (f64::from(kitchens) * ORDERS_PER_S, Duration::from_secs(args.span) * SPANS);
    warm_up(&mut chain, kitchens, per_s).await?;

    let (before, statements, cpu) = (chain.count().await?, chain.database.count_statements(), measure_cpu_ms(&chain)?);
    let offered = Offered::of(chain.offer(kitchens, per_s, span).await).await;
    let (cpu_after, after, statements_after) =
        (measure_cpu_ms(&chain)?, chain.count().await?, chain.database.count_statements());
    let resident_mib =
        chain.instances.iter().map(|(child, _)| resident_mib(find_pid(child)?)).collect::<Result<_>>()?;
    let orders = offered.accepted_ms.len() as f64;
    Ok(Size {
        database: chain.database.name(),
        kitchens,
        instances: chain.instances.len(),
        orders_per_s: orders / span.as_secs_f64(),
        orders_refused: offered.refused,
        ready_per_s: (after.ready - before.ready) as f64 / span.as_secs_f64(),
        accepted_ms: Distribution::of(offered.accepted_ms),
        exchanges_per_order: (after.exchanges - before.exchanges) as f64 / orders,
        exchanges_refused_or_failed: after.refused + after.failed - before.refused - before.failed,
        statements_per_order: statements_after.zip(statements).map(|(after, before)| (after - before) / orders),
        cpu_ms_per_order: [0, 1, 2].map(|part| (cpu_after[part] - cpu[part]) / orders),
        insert_cpu_ms,
        quote_cpu_ms: measure_quote_ms(&mut chain, kitchens).await?,
        resident_mib,
    })
}

/// Waits until the backend has worked off the orders with which the kitchens began. A chain that is too large never gets there.
async fn warm_up(chain: &mut Chain, kitchens: u32, per_s: f64) -> Result<()> {
    for _ in 0..WARM_UPS_MAX {
        let before = chain.count().await?;
        chain.offer(kitchens, per_s, WARM_UP).await.detach_all();
        let after = chain.count().await?;
        if after.refused + after.failed == before.refused + before.failed {
            break;
        }
    }
    Ok(())
}

fn find_pid(child: &Child) -> Result<u32> {
    child.id().context("a process has exited")
}

fn measure_cpu_ms(chain: &Chain) -> Result<[f64; 3]> {
    let instances = chain.instances.iter().map(|(child, _)| cpu_ms(find_pid(child)?)).sum::<Result<f64>>()?;
    let loads = chain.loads.iter().map(|child| cpu_ms(find_pid(child)?)).sum::<Result<f64>>()?;
    Ok([instances, chain.database.measure_cpu_ms()?, loads])
}

/// Stops the kitchens, and asks for quotes while they still count as reachable.
async fn measure_quote_ms(chain: &mut Chain, kitchens: u32) -> Result<f64> {
    super::process::end(std::mem::take(&mut chain.loads)).await?;
    tokio::time::sleep_until(Instant::now() + Duration::from_secs(3)).await;
    let before = measure_cpu_ms(chain)?;
    for _ in 0..QUOTES {
        let request = chain.http.post(chain.url("/v1/quotes")).bearer_auth(SHOP).json(&draw_order(kitchens));
        request.send().await?.error_for_status()?.bytes().await?;
    }
    Ok((measure_cpu_ms(chain)?.iter().sum::<f64>() - before.iter().sum::<f64>()) / f64::from(QUOTES))
}

impl Figures {
    pub fn print(&self) {
        for s in &self.sizes {
            let [backend, database, load] = s.cpu_ms_per_order;
            println!(
                "backend on {} with {} kitchens, {} instances of {:.0?} MiB",
                s.database, s.kitchens, s.instances, s.resident_mib
            );
            println!(
                "  orders: {:.1}/s accepted, {} refused, {:.1}/s ready",
                s.orders_per_s, s.orders_refused, s.ready_per_s
            );
            println!("  accepted within: p50 {:.1} ms, p99 {:.1} ms", s.accepted_ms.p50, s.accepted_ms.p99);
            println!(
                "  exchanges: {:.1} per order, {} refused or failed",
                s.exchanges_per_order, s.exchanges_refused_or_failed
            );
            println!("  CPU per order: backend {backend:.2} ms, database {database:.2} ms, kitchens {load:.2} ms");
            if let Some(insert_ms) = s.insert_cpu_ms {
                println!(
                    "  backend and database: {:.1} single-row inserts of {insert_ms:.3} ms",
                    (backend + database) / insert_ms
                );
            }
            s.statements_per_order
                .iter()
                .for_each(|statements| println!("  SQL statements per order: {statements:.1}"));
            println!("  CPU per quote: {:.3} ms", s.quote_cpu_ms);
        }
    }
}
