//! The state that all instances share about lost changes, in the single row of `backend_state`. See `crate::recovery`.

pub(crate) mod backup;
pub(crate) mod backup_contents;
pub(crate) mod file;
pub(crate) mod purge;

use sqlx::{AnyConnection, AssertSqlSafe};

use brigade_protocol::Id;

use super::changes::{Anchor, RECOVERY, add_change};
use super::{AuditEntry, Error, Store, add_audit, add_own_escalation, flag, int, is_postgres, number, text};

/// Longest time for which starts are held after a loss, in milliseconds.
pub(crate) const HOLD_MS: u64 = 20_000;
/// A time that is further in the future was written with a wrong clock.
pub(crate) const SKEW_MS_MAX: u64 = 600_000;
/// Selects the kitchens that have yet to report their orders since the last hold began. `s` is `backend_state`.
const AWAITED: &str = "SELECT 1 FROM kitchens k WHERE retired = 0 AND contact_wall > 0 AND (seen_hold <> s.hold_wall OR recall_before > 0)";
/// Configuration versions that a recovery skips, because kitchens may have received them already. A kitchen accepts a step of 10,000.
const VERSIONS_SKIPPED: u64 = 1_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct BackendState {
    pub receipt_key: String,
    /// Time of the last recovery, or 0. It is also that recovery's ID.
    pub recovered_wall: u64,
    /// The retention while `guests_keep_days` is not set.
    pub default_keep_days: u64,
}

pub(crate) async fn state_in(connection: &mut AnyConnection) -> Result<BackendState, Error> {
    let row = sqlx::query("SELECT receipt_key, recovered_wall, default_days FROM backend_state, retention")
        .fetch_one(connection)
        .await?;
    Ok(BackendState {
        receipt_key: text(&row, "receipt_key")?,
        recovered_wall: number(&row, "recovered_wall")?,
        default_keep_days: number(&row, "default_days")?,
    })
}

impl Store {
    pub(crate) async fn state(&self) -> Result<BackendState, Error> {
        self.read_with(&(), |c, ()| Box::pin(state_in(c))).await
    }

    /// Returns true if the kitchen has yet to report its orders after a possible loss. With None, returns true if any kitchen has yet to.
    pub(crate) async fn awaits_kitchen(&self, kitchen: Option<&Id>) -> Result<bool, Error> {
        let sql = format!("SELECT hold_wall FROM backend_state s WHERE EXISTS ({AWAITED} AND (k.id = $1 OR $1 = ''))");
        let query = sqlx::query(AssertSqlSafe(sql)).bind(kitchen.map_or("", Id::as_str));
        Ok(query.fetch_optional(&self.read).await?.is_some())
    }
}

/// Returns the ID of the last recovery if a kitchen has yet to report its orders, or else 0.
pub(crate) async fn find_open_recovery(connection: &mut AnyConnection) -> Result<u64, Error> {
    let sql = format!("SELECT recovered_wall FROM backend_state s WHERE recovered_wall > 0 AND EXISTS ({AWAITED})");
    let row = sqlx::query(AssertSqlSafe(sql)).fetch_optional(connection).await?;
    row.map_or(Ok(0), |row| number(&row, "recovered_wall"))
}

/// Returns true if this is the ID of the last recovery. A row with that ID is newer than anything that the database has lost.
pub(crate) async fn is_last_recovery(connection: &mut AnyConnection, recovery: u64) -> Result<bool, Error> {
    Ok(recovery > 0 && state_in(connection).await?.recovered_wall == recovery)
}

/// Stores the key unless there is one already. Returns the state.
pub(crate) async fn create_receipt_key(connection: &mut AnyConnection, key: String) -> Result<BackendState, Error> {
    let query = sqlx::query("UPDATE backend_state SET receipt_key = $1 WHERE receipt_key = ''");
    query.bind(key).execute(&mut *connection).await?;
    state_in(connection).await
}

/// Records that the database has lost changes, and tells all instances and head office. Does nothing if there has been a recovery since
/// `unless_since_wall`.
pub(crate) async fn begin_recovery(
    connection: &mut AnyConnection,
    cause: &str,
    unless_since_wall: Option<u64>,
    wall: u64,
) -> Result<(), Error> {
    let sql = "UPDATE backend_state SET recovered_wall = $1 WHERE recovered_wall < $2 OR recovered_wall > $3";
    // If the clock has gone back, an earlier recovery seems to lie ahead.
    let skew_ms = wall.saturating_sub(unless_since_wall.unwrap_or(wall)).min(SKEW_MS_MAX);
    let query =
        sqlx::query(sql).bind(int(wall)).bind(unless_since_wall.map_or(i64::MAX, int)).bind(int(wall + skew_ms));
    if query.execute(&mut *connection).await?.rows_affected() == 0 {
        return Ok(());
    }
    tracing::error!("The database has lost changes ({cause}). The backend is asking the kitchens for their orders");
    metrics::counter!("brigade_backend_recoveries_total").increment(1);
    let floor = super::menu::configurations::find_newest_version(connection).await? + VERSIONS_SKIPPED;
    raise_version_floor(connection, floor).await?;
    skip_delivery_numbers(connection, wall).await?;
    let detail = format!(
        "The database has lost recent changes: {cause}. Orders come back from the kitchens. Repeat recent changes to tokens, kitchens, \
         webhooks and the configuration"
    );
    add_own_escalation(connection, "database", &detail, wall).await?;
    let name = "(backend)".to_owned();
    let entry =
        AuditEntry { actor: name.clone(), name, ..AuditEntry::of_command("recover_database", "database".to_owned()) };
    add_audit(connection, &entry.with_detail(cause)).await?;
    hold_starts(connection, HOLD_MS, wall).await
}

/// Continues the numbers of webhook messages at the current time. A receiver would drop a message whose number it has seen before.
async fn skip_delivery_numbers(connection: &mut AnyConnection, wall: u64) -> Result<(), Error> {
    let statements: &[&'static str] = match is_postgres(connection) {
        true => &["SELECT setval('deliveries_seq_seq', GREATEST(nextval('deliveries_seq_seq'), $1)) AS seq"],
        false => &[
            "INSERT INTO sqlite_sequence SELECT 'deliveries', $1 WHERE NOT EXISTS (SELECT 1 FROM sqlite_sequence WHERE name = 'deliveries')",
            "UPDATE sqlite_sequence SET seq = MAX(seq, $1) WHERE name = 'deliveries'",
        ],
    };
    for sql in statements {
        sqlx::query(*sql).bind(int(wall)).execute(&mut *connection).await?;
    }
    Ok(())
}

/// Lets no order start until every kitchen has made contact, but for at most `span_ms`. A hold that has not ended keeps a longer span.
pub(crate) async fn hold_starts(connection: &mut AnyConnection, span_ms: u64, wall: u64) -> Result<(), Error> {
    let sql = "UPDATE backend_state SET hold_wall = CASE WHEN hold_wall = $1 THEN $1 - 1 ELSE $1 END, \
               hold_end_wall = $1 + CASE WHEN hold_end_wall - hold_wall > $2 THEN hold_end_wall - hold_wall ELSE $2 END";
    sqlx::query(sql).bind(int(wall)).bind(int(span_ms)).execute(&mut *connection).await?;
    add_change(connection, RECOVERY, "", wall).await
}

/// The latest hold on starts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Hold {
    /// The wall-clock time at which it began.
    pub id: u64,
    /// 0 once it has ended.
    pub span_ms: u64,
    pub awaits_kitchen: bool,
    /// True if the database lacks the instance's anchor, so that another hold is about to begin.
    pub is_anchor_lost: bool,
}

pub(crate) async fn read_hold(connection: &mut AnyConnection, anchor: Option<Anchor>) -> Result<Hold, Error> {
    let sql = format!(
        "SELECT hold_wall, hold_end_wall, \
         CAST(CASE WHEN $1 > 0 AND NOT EXISTS (SELECT 1 FROM changes WHERE seq = $1 AND wall = $2) THEN 1 ELSE 0 END AS BIGINT) AS lost, \
         CAST(CASE WHEN hold_end_wall = 0 THEN 0 WHEN EXISTS ({AWAITED}) THEN 1 ELSE 0 END AS BIGINT) AS awaits FROM backend_state s"
    );
    let anchor = anchor.unwrap_or_default();
    let row =
        sqlx::query(AssertSqlSafe(sql)).bind(int(anchor.seq)).bind(int(anchor.wall)).fetch_one(connection).await?;
    let id = number(&row, "hold_wall")?;
    let span_ms = number(&row, "hold_end_wall")?.saturating_sub(id);
    Ok(Hold { id, span_ms, awaits_kitchen: flag(&row, "awaits")?, is_anchor_lost: flag(&row, "lost")? })
}

pub(crate) async fn end_hold(connection: &mut AnyConnection, id: u64) -> Result<(), Error> {
    let query = sqlx::query("UPDATE backend_state SET hold_end_wall = 0 WHERE hold_wall = $1");
    query.bind(int(id)).execute(connection).await?;
    Ok(())
}

/// Makes sure that the next configuration gets a version above `floor`.
pub(crate) async fn raise_version_floor(connection: &mut AnyConnection, floor: u64) -> Result<(), Error> {
    let query = sqlx::query("UPDATE backend_state SET version_floor = $1 WHERE version_floor < $1");
    query.bind(int(floor)).execute(connection).await?;
    Ok(())
}
