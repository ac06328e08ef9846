//! Stores escalations: problems that head office must look at. The backend does not act on them.

use std::collections::BTreeMap;

use sqlx::any::AnyRow;
use sqlx::{AnyConnection, AssertSqlSafe};

use brigade_protocol::Id;

use crate::store::orders::word;
use crate::store::{AuditEntry, Error, Store, add_audit, id, int, number, text};

/// The `kitchen` of the backend's own escalations. It has the form of an ID, because the previous release reads these rows too.
pub(crate) const IMPORTS: &str = ":imports";
/// Maximum number of open escalations about imports, so that a client can't fill the table with made-up locations.
const OPEN_IMPORTS_MAX: u64 = 100;

/// A report of repeated device failures, or of refused imports.
#[derive(Clone, Debug)]
pub struct Escalation {
    /// Sequence number in this database.
    pub seq: u64,
    pub kitchen: Id,
    /// ID of the device.
    pub device: String,
    /// Number of failures.
    pub failures: u64,
    /// Time window in which the failures occurred, in milliseconds.
    pub within_ms: u64,
    /// Wall-clock time when the backend received the escalation, in milliseconds since 1970.
    pub wall: u64,
    /// Name of the person who acknowledged the escalation; empty if open.
    pub acknowledged_by: String,
    /// The backend's own problem, and what to do. Empty for a device.
    pub detail: String,
}

/// Selects escalations.
#[derive(Clone, Debug, Default)]
pub(crate) struct EscalationFilter {
    pub kitchen: Option<Id>,
    /// Only the escalations of this group's kitchens.
    pub group: Option<Id>,
    pub is_open_only: bool,
}

fn escalation_of(row: &AnyRow) -> Result<Escalation, Error> {
    Ok(Escalation {
        seq: number(row, "seq")?,
        kitchen: id(&text(row, "kitchen")?)?,
        device: text(row, "device")?,
        failures: number(row, "failures")?,
        within_ms: number(row, "within_ms")?,
        wall: number(row, "wall")?,
        acknowledged_by: text(row, "acknowledged_by")?,
        detail: text(row, "detail")?,
    })
}

impl Store {
    /// Returns the latest escalations, newest first. Each kitchen gets an equal share of `limit`, so that one kitchen can't fill the list.
    pub async fn escalations(&self, limit: u32) -> Result<Vec<Escalation>, Error> {
        self.select_escalations(&EscalationFilter::default(), limit).await
    }

    /// Like `escalations`, but with a filter.
    pub(crate) async fn select_escalations(
        &self,
        filter: &EscalationFilter,
        limit: u32,
    ) -> Result<Vec<Escalation>, Error> {
        // Acknowledged escalations are never deleted, so the list of all kitchens considers only the latest of them.
        let considered = match filter.kitchen {
            Some(_) => {
                "SELECT * FROM escalations WHERE kitchen = $2 AND ($4 = 0 OR acknowledged_by = '') ORDER BY seq DESC LIMIT $1"
            }
            None => {
                "SELECT * FROM escalations WHERE acknowledged_by = '' AND $2 = '' \
                 UNION SELECT * FROM (SELECT * FROM escalations WHERE $4 = 0 ORDER BY seq DESC LIMIT 1000) AS latest"
            }
        };
        let sql = format!(
            "SELECT * FROM (SELECT * FROM ({considered}) AS considered \
             WHERE $3 = '' OR kitchen IN (SELECT kitchen FROM memberships WHERE name = $3) \
             ORDER BY ROW_NUMBER() OVER (PARTITION BY kitchen ORDER BY seq DESC), seq DESC LIMIT $1) AS shared ORDER BY seq DESC"
        );
        let query = sqlx::query(AssertSqlSafe(sql))
            .bind(i64::from(limit))
            .bind(word(&filter.kitchen))
            .bind(word(&filter.group));
        query.bind(i64::from(filter.is_open_only)).fetch_all(&self.read).await?.iter().map(escalation_of).collect()
    }

    pub(crate) async fn escalation(&self, seq: u64) -> Result<Option<Escalation>, Error> {
        let query = sqlx::query("SELECT * FROM escalations WHERE seq = $1").bind(int(seq));
        query.fetch_optional(&self.read).await?.as_ref().map(escalation_of).transpose()
    }

    /// Returns the number of unacknowledged escalations of each kitchen.
    pub async fn open_escalations(&self) -> Result<BTreeMap<Id, u64>, Error> {
        let sql = "SELECT kitchen, CAST(COUNT(*) AS BIGINT) AS open FROM escalations WHERE acknowledged_by = '' GROUP BY kitchen";
        let rows = sqlx::query(sql).fetch_all(&self.read).await?;
        rows.iter().map(|row| Ok((id(&text(row, "kitchen")?)?, number(row, "open")?))).collect()
    }
}

/// Records a problem of the backend itself, such as a refused import. If an escalation with the same text is still open, only its count grows.
pub(crate) async fn add_own_escalation(
    connection: &mut AnyConnection,
    source: &str,
    detail: &str,
    wall: u64,
) -> Result<(), Error> {
    let sql = "UPDATE escalations SET failures = failures + 1, within_ms = CASE WHEN wall < $1 THEN $1 - wall ELSE 0 END \
               WHERE acknowledged_by = '' AND kitchen = $2 AND detail = $3";
    if sqlx::query(sql).bind(int(wall)).bind(IMPORTS).bind(detail).execute(&mut *connection).await?.rows_affected() > 0
    {
        return Ok(());
    }
    let sql = "INSERT INTO escalations (wall, kitchen, detail, device, failures, within_ms, acknowledged_by, acknowledged_wall) \
               SELECT $1, $2, $3, $4, 1, 0, '', 0 WHERE (SELECT COUNT(*) FROM escalations WHERE acknowledged_by = '' AND kitchen = $2) < $5";
    let query = sqlx::query(sql).bind(int(wall)).bind(IMPORTS).bind(detail).bind(source);
    query.bind(int(OPEN_IMPORTS_MAX)).execute(connection).await?;
    Ok(())
}

pub(crate) async fn add_escalation(
    connection: &mut AnyConnection,
    kitchen: &Id,
    (device, failures, within_ms): (&Id, u32, u64),
    wall: u64,
) -> Result<(), Error> {
    let sql = "INSERT INTO escalations (kitchen, device, failures, within_ms, wall, acknowledged_by, acknowledged_wall) \
               VALUES ($1, $2, $3, $4, $5, '', 0)";
    let query = sqlx::query(sql).bind(kitchen.as_str()).bind(device.as_str()).bind(i64::from(failures));
    query.bind(int(within_ms)).bind(int(wall)).execute(connection).await?;
    Ok(())
}

/// Records who acknowledged an escalation. Later acknowledgements change nothing. Returns None if the escalation does not exist.
pub async fn acknowledge(
    connection: &mut AnyConnection,
    seq: u64,
    entry: &AuditEntry,
    wall: u64,
) -> Result<Option<Escalation>, Error> {
    let sql =
        "UPDATE escalations SET acknowledged_by = $1, acknowledged_wall = $2 WHERE seq = $3 AND acknowledged_by = ''";
    let query = sqlx::query(sql).bind(&entry.actor).bind(int(wall)).bind(int(seq));
    if query.execute(&mut *connection).await?.rows_affected() == 1 {
        add_audit(connection, entry).await?;
    }
    let row = sqlx::query("SELECT * FROM escalations WHERE seq = $1").bind(int(seq)).fetch_optional(connection).await?;
    row.as_ref().map(escalation_of).transpose()
}
