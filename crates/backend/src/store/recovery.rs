//! The state that all instances share about lost changes, in the single row of `backend_state`. See `crate::recovery`.

use sqlx::{AnyConnection, AssertSqlSafe};

use brigade_protocol::Id;

use super::changes::{Anchor, RECOVERY, add_change};
use super::{AuditEntry, Error, Store, add_audit, add_own_escalation, flag, int, is_postgres, number, text};

/// Longest time for which starts are held after a loss, in milliseconds.
const HOLD_MS: u64 = 20_000;
/// A time that is further in the future was written with a wrong clock. A hold from then is over, or it would last for years.
const SKEW_MS_MAX: u64 = 600_000;
/// Configuration versions that a recovery skips, because kitchens may have received them already. A kitchen accepts a step of 10,000.
const VERSIONS_SKIPPED: u64 = 1_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct BackendState {
    pub receipt_key: String,
    /// Time of the last exchange before schema 6, or 0.
    pub upgraded_wall: u64,
    /// Time of the last exchange before schema 9, or 0.
    pub last_upgraded_wall: u64,
    /// Time of the last recovery, or 0.
    pub recovered_wall: u64,
}

pub(crate) async fn state_in(connection: &mut AnyConnection) -> Result<BackendState, Error> {
    let row = sqlx::query("SELECT * FROM backend_state, last_upgrade").fetch_one(connection).await?;
    let (upgraded_wall, recovered_wall) = (number(&row, "upgraded_wall")?, number(&row, "recovered_wall")?);
    let last_upgraded_wall = number(&row, "contact_wall")?;
    Ok(BackendState { receipt_key: text(&row, "receipt_key")?, upgraded_wall, last_upgraded_wall, recovered_wall })
}

impl Store {
    pub(crate) async fn state(&self) -> Result<BackendState, Error> {
        self.read_with(&(), |c, ()| Box::pin(state_in(c))).await
    }

    /// Returns true if the kitchen has yet to report its orders after a possible loss. With None, returns true if any kitchen has yet to.
    pub(crate) async fn awaits_kitchen(&self, kitchen: Option<&Id>, wall: u64) -> Result<bool, Error> {
        let sql = "SELECT k.id FROM kitchens k, backend_state s WHERE k.retired = 0 AND k.contact_wall > 0 AND s.hold_wall <= $1 \
                   AND (k.contact_wall < s.hold_wall OR k.recall_before > 0)";
        let sql = format!("{sql} AND {} LIMIT 1", if kitchen.is_some() { "k.id = $2" } else { "$2 = ''" });
        let query = sqlx::query(AssertSqlSafe(sql)).bind(int(wall + SKEW_MS_MAX)).bind(kitchen.map_or("", Id::as_str));
        Ok(query.fetch_optional(&self.read).await?.is_some())
    }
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
    let query =
        sqlx::query(sql).bind(int(wall)).bind(unless_since_wall.map_or(i64::MAX, int)).bind(int(wall + SKEW_MS_MAX));
    if query.execute(&mut *connection).await?.rows_affected() == 0 {
        return Ok(());
    }
    tracing::error!("The database has lost changes ({cause}). The backend is asking the kitchens for their orders");
    metrics::counter!("brigade_backend_recoveries_total").increment(1);
    let floor = super::configurations::find_newest_version(connection).await? + VERSIONS_SKIPPED;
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

/// Lets no order start until every kitchen has made contact, but for at most `span_ms`.
pub(crate) async fn hold_starts(connection: &mut AnyConnection, span_ms: u64, wall: u64) -> Result<(), Error> {
    let sql = "UPDATE backend_state SET hold_wall = $1, \
               hold_end_wall = CASE WHEN hold_end_wall < $2 OR hold_wall > $3 THEN $2 ELSE hold_end_wall END";
    sqlx::query(sql)
        .bind(int(wall))
        .bind(int(wall + span_ms))
        .bind(int(wall + SKEW_MS_MAX))
        .execute(&mut *connection)
        .await?;
    add_change(connection, RECOVERY, "", wall).await
}

/// Returns true while starts are held. They are also held if the database lacks `anchor`, and no instance has noticed that yet.
pub(crate) async fn is_on_hold(
    connection: &mut AnyConnection,
    anchor: Option<Anchor>,
    wall: u64,
) -> Result<bool, Error> {
    let sql = "SELECT CAST(CASE WHEN $1 > 0 AND NOT EXISTS (SELECT 1 FROM changes WHERE seq = $1 AND wall = $2) THEN 1 \
               WHEN hold_end_wall <= $3 OR hold_wall > $4 THEN 0 \
               WHEN EXISTS (SELECT 1 FROM kitchens WHERE retired = 0 AND contact_wall > 0 AND (contact_wall < s.hold_wall OR recall_before > 0)) \
               THEN 1 ELSE 0 END AS BIGINT) AS held FROM backend_state s";
    let anchor = anchor.unwrap_or_default();
    let query =
        sqlx::query(sql).bind(int(anchor.seq)).bind(int(anchor.wall)).bind(int(wall)).bind(int(wall + SKEW_MS_MAX));
    flag(&query.fetch_one(connection).await?, "held")
}

/// Makes sure that the next configuration gets a version above `floor`.
pub(crate) async fn raise_version_floor(connection: &mut AnyConnection, floor: u64) -> Result<(), Error> {
    let query = sqlx::query("UPDATE backend_state SET version_floor = $1 WHERE version_floor < $1");
    query.bind(int(floor)).execute(connection).await?;
    Ok(())
}
