//! Log lines and escalations reported by kitchens. They are stored for people to read; the backend does not act on them.

use std::collections::BTreeMap;

use serde::Deserialize;
use sqlx::any::AnyRow;
use sqlx::{AnyConnection, AssertSqlSafe};

use brigade_protocol::Id;
use brigade_protocol::exchange::LogLine;

use super::{AuditEntry, Error, Store, add_audit, id, int, number, text};

/// Filter for log lines, which are returned oldest first.
#[derive(Clone, Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct LogFilter {
    /// Only lines from this kitchen.
    #[serde(default)]
    pub kitchen: String,
    /// Only lines about this order.
    #[serde(default)]
    pub order: String,
    /// Only lines about this device.
    #[serde(default)]
    pub device: String,
    /// Only lines after this sequence number. Use `next` from the previous page.
    #[serde(default)]
    pub after: u64,
    /// Maximum number of lines, 1 to 1000; the default is 100.
    #[serde(default)]
    #[param(minimum = 1, maximum = 1_000)]
    pub limit: Option<u32>,
}

/// A row of the `logs` table.
#[derive(Clone, Debug)]
pub struct StoredLine {
    /// Sequence number in this database.
    pub seq: u64,
    pub kitchen: Id,
    pub line: LogLine,
}

/// A report of repeated device failures.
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
}

fn line_of(row: &AnyRow) -> Result<StoredLine, Error> {
    let maybe = |text: String| if text.is_empty() { None } else { Some(text) };
    let line = LogLine {
        index: number(row, "position")?,
        wall: number(row, "wall")?,
        event: text(row, "event")?,
        order: maybe(text(row, "order_id")?),
        device: maybe(text(row, "device")?),
        text: text(row, "line")?,
    };
    Ok(StoredLine { seq: number(row, "seq")?, kitchen: id(&text(row, "kitchen")?)?, line })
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
    })
}

impl Store {
    /// Returns log lines, oldest first.
    pub async fn logs(&self, filter: &LogFilter) -> Result<Vec<StoredLine>, Error> {
        let sql = "SELECT * FROM logs WHERE seq > $1 AND ($2 = '' OR kitchen = $2) AND ($3 = '' OR order_id = $3) \
                   AND ($4 = '' OR device = $4) ORDER BY seq LIMIT $5";
        let query = sqlx::query(sql).bind(int(filter.after)).bind(&filter.kitchen).bind(&filter.order);
        let query = query.bind(&filter.device).bind(i64::from(filter.limit.unwrap_or(100)));
        query.fetch_all(&self.read).await?.iter().map(line_of).collect()
    }

    /// Returns the latest escalations, newest first. Each kitchen gets an equal share of `limit`, so that one kitchen can't fill the list.
    pub async fn escalations(&self, limit: u32) -> Result<Vec<Escalation>, Error> {
        let sql = "SELECT * FROM escalations WHERE seq IN (SELECT seq FROM escalations \
                   ORDER BY ROW_NUMBER() OVER (PARTITION BY kitchen ORDER BY seq DESC), seq DESC LIMIT $1) ORDER BY seq DESC";
        let rows = sqlx::query(sql).bind(i64::from(limit)).fetch_all(&self.read).await?;
        rows.iter().map(escalation_of).collect()
    }

    /// Returns the number of unacknowledged escalations of each kitchen.
    pub async fn open_escalations(&self) -> Result<BTreeMap<Id, u64>, Error> {
        let sql = "SELECT kitchen, CAST(COUNT(*) AS BIGINT) AS open FROM escalations WHERE acknowledged_by = '' GROUP BY kitchen";
        let rows = sqlx::query(sql).fetch_all(&self.read).await?;
        rows.iter().map(|row| Ok((id(&text(row, "kitchen")?)?, number(row, "open")?))).collect()
    }
}

/// Maximum number of lines inserted by one statement. Inserting 500 lines one by one would take too many round trips.
const LINES: usize = 50;

pub async fn add_logs(
    connection: &mut AnyConnection,
    kitchen: &Id,
    lines: impl Iterator<Item = &LogLine>,
    wall: u64,
) -> Result<(), Error> {
    let lines: Vec<&LogLine> = lines.collect();
    for chunk in lines.chunks(LINES) {
        let one = |n: usize| {
            let numbers: Vec<String> = (1..=8).map(|i| format!("${}", n * 8 + i)).collect();
            format!("({})", numbers.join(", "))
        };
        let values: Vec<String> = (0..chunk.len()).map(one).collect();
        let columns = "kitchen, position, wall, received_wall, event, order_id, device, line";
        let sql = format!("INSERT INTO logs ({columns}) VALUES {}", values.join(", "));
        let mut query = sqlx::query(AssertSqlSafe(sql));
        for line in chunk {
            let (order, device) = (line.order.as_deref().unwrap_or(""), line.device.as_deref().unwrap_or(""));
            query = query.bind(kitchen.as_str()).bind(int(line.index)).bind(int(line.wall)).bind(int(wall));
            query = query.bind(&line.event).bind(order).bind(device).bind(&line.text);
        }
        query.execute(&mut *connection).await?;
    }
    Ok(())
}

pub async fn add_escalation(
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

/// Deletes old log lines.
pub async fn prune_logs(connection: &mut AnyConnection, before_wall: u64) -> Result<u64, Error> {
    let done =
        sqlx::query("DELETE FROM logs WHERE received_wall < $1").bind(int(before_wall)).execute(connection).await?;
    Ok(done.rows_affected())
}
