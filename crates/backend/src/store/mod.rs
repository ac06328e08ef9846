//! The database: SQLite or PostgreSQL, accessed with the same driver and the same statements. Only this module uses sqlx.
//!
//! Every write is a job that runs inside a transaction (`Store::write`). Two mechanisms keep multiple backend instances consistent:
//! compare-and-set on revision numbers, and a lock on the kitchen's row. This module makes no decisions about orders.

mod audit;
mod changes;
mod claims;
mod configurations;
mod deliveries;
mod early_cancellations;
mod error;
mod escalations;
mod file;
mod history;
mod kitchens;
mod logs;
mod migrations;
mod orders;
mod profiles;
mod rollouts;
mod tallies;
mod tokens;
mod webhooks;
mod writer;

use futures::future::BoxFuture;
use sqlx::any::{AnyPoolOptions, AnyRow};
use sqlx::{AnyConnection, AnyPool, Executor, Row};

use super::options::Options;

pub use audit::{AuditEntry, AuditFilter, AuditRow, add_audit};
pub use changes::{REVOCATION, prune_changes};
pub use claims::{Claim, claim, renew_claims};
pub use configurations::{StoredConfiguration, put_configuration};
pub use deliveries::{expire_deliveries, prune_deliveries, redeliver};
pub use early_cancellations::{add_early_cancellation, find_early_cancellation};
pub use error::Error;
pub use escalations::{Escalation, acknowledge, add_escalation};
pub use history::HistoryRow;
pub use kitchens::{
    Beat, KitchenRow, Mode, Registration, increment_beat, lock_at_beat, put_kitchen, retire_kitchen, save_kitchen,
};
pub use logs::{LogFilter, StoredLine, add_logs, prune_logs};
pub use orders::{
    Change, NewOrder, OrderFilter, OrderRow, amend_order, change_order, insert_order, list_open_orders, lock_order,
    order_in,
};
pub use tokens::{Holder, Role, TokenRow, add_token, record_use, remove_token, remove_tokens, take_token, token_in};
pub use webhooks::{put_webhook, remove_webhook};

pub(crate) use configurations::{
    configuration_in, group_scope, lock_configurations, raise_group_version, write_configuration,
};
pub(crate) use escalations::{EscalationFilter, IMPORTS, add_import_escalation};
pub(crate) use kitchens::{kitchen_in, lock_kitchen, rename_kitchen};
pub(crate) use orders::{note_import, save_failure, save_returns};
pub(crate) use profiles::{put_area, put_groups};
pub(crate) use rollouts::{list_unfinished_rollouts, put_rollout, rollout_in};
pub(crate) use tallies::{Tally, add_tally, prune_tallies};

/// A connection inside a transaction.
pub type Connection = AnyConnection;

/// The database. Clones share its connections.
#[derive(Clone)]
pub struct Store {
    read: AnyPool,
    write: Write,
}

#[derive(Clone)]
enum Write {
    /// A single writer task that commits several jobs in one transaction. Grouping pays off because the fsync takes longer than all the
    /// statements combined.
    Grouped(writer::Writer),
    /// A connection pool. PostgreSQL has its own group commit.
    Pool(AnyPool),
}

impl Store {
    /// Opens the database and migrates its schema.
    pub async fn open(options: &Options) -> Result<Self, Error> {
        sqlx::any::install_default_drivers();
        if options.is_postgres() {
            let pool = AnyPoolOptions::new().max_connections(options.connections);
            let pool = pool.connect(&options.database).await.map_err(Error::open)?;
            migrations::migrate(&pool, "BIGSERIAL PRIMARY KEY").await?;
            return Ok(Self { read: pool.clone(), write: Write::Pool(pool) });
        }
        let url = with_mode(&options.database);
        file::make_private(&url).map_err(Error::open)?;
        let one = sqlite_pool(1).connect(&url).await.map_err(Error::open)?;
        if let Some(schema) = migrations::find_outdated_schema(&one).await? {
            file::back_up(&one, &url, schema).await?;
        }
        migrations::migrate(&one, "INTEGER PRIMARY KEY AUTOINCREMENT").await?;
        let read = sqlite_pool(4).connect(&url).await.map_err(Error::open)?;
        Ok(Self { read, write: Write::Grouped(writer::Writer::start(one)) })
    }

    /// Runs the job inside a transaction, and returns once its changes are durable. If the job fails, its changes are rolled back.
    pub async fn write<T, F>(&self, job: F) -> Result<T, Error>
    where
        T: Send + 'static,
        F: for<'c> FnOnce(&'c mut AnyConnection) -> BoxFuture<'c, Result<T, Error>> + Send + 'static,
    {
        match &self.write {
            Write::Grouped(writer) => writer.write(job).await,
            Write::Pool(pool) => {
                let mut transaction = pool.begin().await?;
                let result = job(&mut transaction).await;
                if result.is_ok() {
                    transaction.commit().await?;
                } else {
                    // If the rollback fails, the connection is closed, which also aborts the transaction.
                    drop(transaction.rollback().await);
                }
                result
            }
        }
    }

    /// Returns a connection for reading, outside any transaction.
    pub(crate) async fn connect(&self) -> Result<sqlx::pool::PoolConnection<sqlx::Any>, Error> {
        Ok(self.read.acquire().await?)
    }

    /// Returns true if the database can serve reads and writes.
    pub async fn is_up(&self) -> bool {
        let reads = sqlx::query("SELECT 1 AS one").fetch_one(&self.read).await.is_ok();
        reads && self.write(|_| Box::pin(async { Ok(()) })).await.is_ok()
    }

    /// Returns how often to poll for changes made by other backend instances, as an interval in milliseconds. The interval is longer for
    /// SQLite, because a SQLite file is used by only one instance.
    pub fn poll_interval_ms(&self) -> u64 {
        match &self.write {
            Write::Grouped(_) => 1_000,
            Write::Pool(_) => 50,
        }
    }
}

fn sqlite_pool(connections: u32) -> AnyPoolOptions {
    // `synchronous = FULL` ensures that an acknowledged order survives a power cut. WAL mode lets readers proceed without waiting for the
    // writer.
    const PRAGMAS: &str = "PRAGMA busy_timeout = 10000; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;";
    AnyPoolOptions::new().max_connections(connections).after_connect(|connection, _| {
        Box::pin(async move {
            connection.execute(PRAGMAS).await?;
            Ok(())
        })
    })
}

fn with_mode(url: &str) -> String {
    if url.contains('?') { url.to_owned() } else { format!("{url}?mode=rwc") }
}

/// Reads a non-negative integer.
fn number(row: &AnyRow, column: &str) -> Result<u64, Error> {
    let value: i64 = row.try_get(column)?;
    u64::try_from(value).map_err(|_| Error::Content(format!("{column} is {value}")))
}

fn text(row: &AnyRow, column: &str) -> Result<String, Error> {
    Ok(row.try_get(column)?)
}

fn flag(row: &AnyRow, column: &str) -> Result<bool, Error> {
    Ok(row.try_get::<i64, _>(column)? != 0)
}

/// Converts a value to the database's signed integer type. Counters and timestamps never come near the limit.
fn int(value: u64) -> i64 {
    i64::try_from(value).unwrap_or(i64::MAX)
}

/// Parses a value that the database stores as JSON.
fn json<T: serde::de::DeserializeOwned>(text: &str, what: &str) -> Result<T, Error> {
    serde_json::from_str(text).map_err(|error| Error::Content(format!("{what}: {error}")))
}

fn to_json<T: serde::Serialize>(value: &T) -> String {
    serde_json::to_string(value).expect("all map keys are strings")
}

fn id(text: &str) -> Result<brigade_protocol::Id, Error> {
    text.to_owned().try_into().map_err(|error| Error::Content(format!("{error}")))
}

fn maybe_id(text: &str) -> Result<Option<brigade_protocol::Id>, Error> {
    if text.is_empty() { Ok(None) } else { id(text).map(Some) }
}
