//! Measures the backend's lists with a history of 10,000 orders, and again with ten times as many.

use anyhow::Result;
use serde::Serialize;
use sqlx::AssertSqlSafe;
use tokio::time::Instant;

use brigade_backend::Options;
use brigade_backend::store::Store;

use super::chain::{Chain, OPERATOR, SHOP};
use crate::{Args, Distribution};

const HISTORIES: [u32; 2] = [10_000, 100_000];
const REQUESTS: [(&str, &str); 15] = [
    (OPERATOR, "/v1/orders"),
    (SHOP, "/v1/orders"),
    (SHOP, "/v1/orders?status=open"),
    (OPERATOR, "/v1/orders?kitchen=k3"),
    (OPERATOR, "/v1/orders?status=ended"),
    (OPERATOR, "/v1/orders?cursor=100000-o"),
    (OPERATOR, "/v1/audit?object=orders/o77"),
    (OPERATOR, "/v1/audit?actor=ann"),
    (OPERATOR, "/v1/audit?to=1970-01-01T00:02:00Z"),
    (OPERATOR, "/v1/logs?device=oven9"),
    (OPERATOR, "/v1/logs?device=oven1"),
    (OPERATOR, "/v1/logs?order=o77"),
    (OPERATOR, "/v1/logs?kitchen=k3&latest=true"),
    (OPERATOR, "/v1/escalations"),
    (OPERATOR, "/metrics"),
];

#[derive(Debug, Serialize)]
pub struct Figures {
    database: &'static str,
    /// For each history, the median time of each request in milliseconds.
    medians_ms: Vec<Vec<f64>>,
}

pub async fn measure(args: &Args) -> Result<Figures> {
    let chain = Chain::open(args.database.as_deref(), 20).await?;
    let store = Store::open(&Options {
        database: chain.database.url.clone(),
        database_timeout_ms: 60_000,
        ..Options::default()
    })
    .await?;
    let mut medians_ms = Vec::new();
    for (from, to) in [0].into_iter().chain(HISTORIES).zip(HISTORIES) {
        let sql = AssertSqlSafe(write_history(from, to));
        store.write(move |c| Box::pin(async move { Ok(sqlx::raw_sql(sql).execute(c).await?) })).await?;
        // A running backend merges its counts every minute.
        let options = Options { database: chain.database.url.clone(), ..Options::default() };
        brigade_backend::Backend::open(options, Default::default()).await?.housekeeping.prune().await?;
        let mut medians = Vec::new();
        for (token, path) in REQUESTS {
            medians.push(time_request(&chain, token, path).await?);
        }
        medians_ms.push(medians);
    }
    Ok(Figures { database: chain.database.name(), medians_ms })
}

fn count_up(from: u32, to: u32) -> String {
    format!("WITH RECURSIVE n (i) AS (SELECT {from} UNION ALL SELECT i + 1 FROM n WHERE i + 1 < {to})")
}

/// Returns the SQL that adds one closed order per second.
pub(super) fn write_orders(from: u32, to: u32) -> String {
    let numbers = count_up(from, to);
    format!(
        "{numbers} INSERT INTO orders (id, body, client, pizzas, state, kitchen, assignment, cancel_requested, reason, returned_by, revision, \
         placed_wall, changed_wall) SELECT 'o' || i, '{{\"items\":[\"funghi\"]}}', CASE WHEN i % 3 = 0 THEN 'other' ELSE 'shop' END, 1, \
         CASE WHEN i % 7 = 0 THEN 'CANCELLED' ELSE 'COLLECTED' END, 'k' || (i % 20), 1, 0, '', '', 6, i * 1000, i * 1000 FROM n"
    )
}

/// Returns the SQL that adds one order, audit record and log line per second, and an acknowledged escalation for every tenth.
fn write_history(from: u32, to: u32) -> String {
    let numbers = count_up(from, to);
    let orders = write_orders(from, to);
    let now = brigade_host::clock::wall_ms();
    format!(
        "{orders}; \
         {numbers} INSERT INTO audit (wall, name, actor, role, action, object, detail, reason, refusal) \
         SELECT i * 1000, 'shop', 'shop', 'client', 'place_order', 'orders/o' || i, '', '', '' FROM n; \
         {numbers} INSERT INTO log_batches \
         SELECT i + 1, 'k' || (i % 20), {now}, '[[1,1,\"pizza_changed\",\"o' || i || '\",\"oven' || (i % 4) || '\",\"\"]]' FROM n; \
         {numbers} INSERT INTO log_subjects SELECT i + 1, 'o/o' || i, 'k' || (i % 20) FROM n \
         UNION ALL SELECT i + 1, 'd/oven' || (i % 4), 'k' || (i % 20) FROM n; \
         {numbers} INSERT INTO escalations (kitchen, device, failures, within_ms, wall, acknowledged_by, acknowledged_wall) \
         SELECT 'k' || (i / 10 % 20), 'oven1', 3, 1, i, 'ann', i FROM n WHERE i % 10 = 0; \
         ANALYZE orders; ANALYZE audit; ANALYZE log_batches; ANALYZE log_subjects; ANALYZE escalations"
    )
}

async fn time_request(chain: &Chain, token: &str, path: &str) -> Result<f64> {
    let mut took_ms = Vec::new();
    for _ in 0..100 {
        let began = Instant::now();
        chain.http.get(chain.url(path)).bearer_auth(token).send().await?.error_for_status()?.bytes().await?;
        took_ms.push(began.elapsed().as_secs_f64() * 1_000.0);
    }
    Ok(Distribution::of(took_ms).p50)
}

impl Figures {
    pub fn print(&self) {
        println!("lists on {}: median in ms with {} and {} past orders", self.database, HISTORIES[0], HISTORIES[1]);
        for (n, (token, path)) in REQUESTS.iter().enumerate() {
            let (short, long) = (self.medians_ms[0][n], self.medians_ms[1][n]);
            println!(
                "  {short:6.2} {long:6.2}  {:4.1} times  {path} ({})",
                long / short,
                token.trim_start_matches("bench-")
            );
        }
    }
}
