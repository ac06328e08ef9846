//! The database: SQLite or PostgreSQL, accessed with the same driver and the same statements. Only this module uses sqlx.
//!
//! Every write is a job that runs inside a transaction (`Store::write`). Two mechanisms keep multiple backend instances consistent:
//! compare-and-set on revision numbers, and a lock on the kitchen's row. This module makes no decisions about orders.

pub(crate) mod access;
mod bulletins;
mod changes;
pub(crate) mod connection;
mod error;
mod kitchens;
pub(crate) mod menu;
mod migrations;
mod orders;
mod recovery;
pub(crate) mod reports;
mod retention;
mod selection;

use std::time::Duration;

use futures::future::BoxFuture;
use sqlx::any::{AnyPoolOptions, AnyRow};
use sqlx::{AnyConnection, AnyPool, Executor, Row};

use super::options::Options;
use connection::backlog::Backlog;
use connection::pool::Pool;
use connection::postgres::Postgres;

pub(crate) use access::audit::add_audit;
pub use access::audit::{AuditEntry, AuditFilter, AuditRow};
pub(crate) use access::deliveries::prune_deliveries;
pub use access::deliveries::{expire_deliveries, redeliver};
pub use access::tokens::{Holder, Role, TokenRow, add_token, record_use};
pub(crate) use access::tokens::{keep_token, pass_token, remove_token, remove_tokens, token_in};
pub use access::webhooks::{put_webhook, remove_webhook};
pub(crate) use changes::{REVOCATION, prune_changes};
pub use error::Error;
pub(crate) use kitchens::claims::renew_claims;
pub use kitchens::claims::{Claim, claim};
pub(crate) use kitchens::escalations::add_escalation;
pub use kitchens::escalations::{Escalation, acknowledge};
pub(crate) use kitchens::upgrades::{end_switch_order, order_switches};
pub use kitchens::{Beat, KitchenRow, Mode, Registration, increment_beat, lock_at_beat, put_kitchen, retire_kitchen};
pub(crate) use kitchens::{relayed, replace_report};
pub use menu::configurations::{StoredConfiguration, put_configuration};
pub(crate) use orders::early_cancellations::{add_early_cancellation, find_early_cancellation};
pub use orders::history::HistoryRow;
pub use orders::lists::OrderFilter;
pub use orders::{Change, NewOrder, OrderRow, change_order, insert_order};
pub(crate) use orders::{amend_order, list_open_orders, lock_order, order_in};
pub use recovery::backup::{BackupError, back_up, locate_backup_source, restore, restore_at};
pub(crate) use reports::logs::add_logs;
pub use reports::logs::{LogFilter, StoredLine};

pub(crate) use access::alerts::record_alert;
pub(crate) use bulletins::{add_bulletin, prune_bulletins};
pub(crate) use changes::{Anchor, CHANGES_MAX, Notification, RECOVERY, RELAY, UNHEARD, note_kitchen};
pub(crate) use kitchens::StoredReport;
pub(crate) use kitchens::escalations::{EscalationFilter, IMPORTS, add_own_escalation};
pub(crate) use kitchens::ledger::{Ledger, ReportRow, Silence, open_ledger, save_ledger, sight_kitchens};
pub(crate) use kitchens::profiles::{profiles_in, put_area, put_groups};
pub(crate) use kitchens::renewal::Renewal;
pub(crate) use kitchens::{kitchen_in, lock_kitchen, rename_kitchen};
pub(crate) use menu::configurations::{
    configuration_in, group_scope, lock_configurations, raise_group_version, write_configuration,
};
pub(crate) use menu::kitchen_menus::{MenuStamp, put_kitchen_menu};
pub(crate) use menu::rollouts::{list_unfinished_rollouts, put_rollout, rollout_in};
pub(crate) use orders::erasures::{
    Erasures, erase_on_request, list_past_kitchens, remember_erasure, remove_traces, save_erasures,
};
pub(crate) use orders::history::{knows_assignment, knows_start};
pub(crate) use orders::import_groups::{GroupRow, put_import_group, remove_import_group};
pub(crate) use orders::late_edits::{ActiveOrders, list_active_orders, list_edited_ready_orders};
pub(crate) use orders::refused_imports::{
    RefusedImport, delete_old_imports, keep_refused_import, remove_refused_import,
};
pub(crate) use orders::{
    add_order, change_own_order, claim_order, note_import, save_amendment, save_failure, save_placed_wall, save_returns,
};
pub(crate) use recovery::backup::{locate_database, verify_backup};
pub(crate) use recovery::backup_contents::{describe_file, read_sealed_machine};
pub(crate) use recovery::purge::{Erased, count_erasures, list_erased_spans, purge_file};
pub(crate) use recovery::{
    BackendState, HOLD_MS, Hold, SKEW_MS_MAX, begin_recovery, create_receipt_key, end_hold, find_open_recovery,
    hold_starts, is_last_recovery, raise_version_floor, read_hold, state_in,
};
pub(crate) use reports::kitchen_days::{is_code, put_kitchen_days};
pub(crate) use reports::tallies::{Tally, add_tally, prune_tallies};
pub(crate) use retention::{delete_old_logs, delete_old_orders, erase_guests, merge_counts};

/// A connection inside a transaction.
pub type Connection = AnyConnection;

/// `synchronous = FULL` ensures that an acknowledged order survives a power cut. WAL mode lets readers proceed without waiting for the
/// writer. `secure_delete` overwrites an erased guest with zeros.
const PRAGMAS: &str =
    "PRAGMA busy_timeout = 10000; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA secure_delete = ON;";
const SQLITE_READERS: u32 = 4;

/// The database. Clones share its connections.
#[derive(Clone)]
pub struct Store {
    read: Pool,
    write: Write,
    backlog: Backlog,
}

#[derive(Clone)]
enum Write {
    /// A single writer task that commits several jobs in one transaction. Grouping pays off because the fsync takes longer than all the
    /// statements combined.
    Grouped(connection::writer::Writer),
    /// A connection pool. PostgreSQL has its own group commit.
    Pool(Postgres),
}

impl Store {
    /// Opens the database and migrates its schema.
    pub async fn open(options: &Options) -> Result<Self, Error> {
        sqlx::any::install_default_drivers();
        let (backlog, timeout) = (Backlog::default(), Duration::from_millis(options.database_timeout_ms));
        if options.is_postgres() {
            let postgres = Postgres::open(options, backlog.clone()).await?;
            return Ok(Self { read: postgres.pool.clone(), write: Write::Pool(postgres), backlog });
        }
        let url = with_mode(&options.database);
        let write = Write::Grouped(connection::writer::Writer::start(open_sqlite(&url).await?, timeout));
        Ok(Self { read: Pool::new(&url, PRAGMAS.to_owned(), SQLITE_READERS, timeout, backlog.clone()), write, backlog })
    }

    /// Runs the job inside a transaction, and returns once its changes are durable. If the job fails, its changes are rolled back.
    pub async fn write<T, F>(&self, job: F) -> Result<T, Error>
    where
        T: Send + 'static,
        F: for<'c> FnOnce(&'c mut AnyConnection) -> BoxFuture<'c, Result<T, Error>> + Send + 'static,
    {
        match &self.write {
            Write::Grouped(writer) => {
                let _ticket = self.backlog.enter();
                writer.write(job).await
            }
            Write::Pool(postgres) => postgres.write(job).await,
        }
    }

    /// Like `write`, for a job that is a single statement on PostgreSQL, and so needs no transaction there.
    pub(crate) async fn write_once<T, F>(&self, job: F) -> Result<T, Error>
    where
        T: Send + 'static,
        F: for<'c> FnOnce(&'c mut AnyConnection) -> BoxFuture<'c, Result<T, Error>> + Send + 'static,
    {
        match &self.write {
            Write::Pool(postgres) if postgres.owns_sessions => self.read_with(&(), |c, ()| job(c)).await,
            Write::Pool(_) | Write::Grouped(_) => self.write(job).await,
        }
    }

    /// Runs a job that only reads, outside any transaction. The job receives `argument`, because it can't borrow anything else.
    pub(crate) async fn read_with<A: ?Sized, T, F>(&self, argument: &A, job: F) -> Result<T, Error>
    where
        F: for<'c> FnOnce(&'c mut AnyConnection, &'c A) -> BoxFuture<'c, Result<T, Error>>,
    {
        let mut lease = self.read.lease().await?;
        let result = lease.deadline.limit(job(&mut lease.connection, argument)).await;
        lease.end(result.as_ref().err().and_then(Error::as_sqlx));
        result
    }

    /// Returns true if the database can serve reads and writes.
    pub async fn is_up(&self) -> bool {
        self.check_health().await.is_ok()
    }

    /// Fails unless the database can serve reads and writes.
    pub(crate) async fn check_health(&self) -> Result<(), Error> {
        // This changes no row, but a read-only database refuses it.
        let write = sqlx::query("UPDATE backend_state SET hold_wall = hold_wall WHERE hold_wall < 0");
        sqlx::query("SELECT hold_wall FROM backend_state").fetch_one(&self.read).await?;
        let written = self.write(|c| Box::pin(async { Ok(write.execute(c).await.map(drop)?) })).await;
        // Reads must not stay with a server that is no longer the primary.
        written.inspect_err(|_| self.read.clear())
    }

    /// Returns how long calls currently wait because the database has more work than it can do.
    pub(crate) fn measure_delay(&self) -> Duration {
        self.backlog.measure_delay()
    }

    /// Returns how often to poll for changes made by other backend instances, as an interval in milliseconds. The interval is longer for
    /// SQLite, because a SQLite file is used by only one instance.
    pub(crate) fn poll_interval_ms(&self) -> u64 {
        match &self.write {
            Write::Grouped(_) => 1_000,
            Write::Pool(_) => 50,
        }
    }
}

/// Opens and migrates a SQLite file. Returns its connection for writing.
async fn open_sqlite(url: &str) -> Result<AnyPool, Error> {
    recovery::file::make_private(url).map_err(Error::open)?;
    let one = AnyPoolOptions::new()
        .max_connections(1)
        .after_connect(|connection, _| Box::pin(async move { connection.execute(PRAGMAS).await.map(drop) }));
    let one = one.connect(url).await.map_err(Error::open)?;
    if let Some(schema) = migrations::find_outdated_schema(&one).await? {
        recovery::file::back_up(url, schema).await?;
    }
    migrations::migrate(&mut *one.acquire().await?).await?;
    Ok(one)
}

fn is_postgres(connection: &AnyConnection) -> bool {
    connection.backend_name() == "PostgreSQL"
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
