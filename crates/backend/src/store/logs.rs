//! Log lines reported by kitchens. They are stored for people to read; the backend does not act on them.

use serde::Deserialize;
use sqlx::any::AnyRow;
use sqlx::{AnyConnection, AssertSqlSafe};

use brigade_protocol::Id;
use brigade_protocol::exchange::LogLine;

use super::selection::select_range;
use super::{Error, Store, id, int, number, text};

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
    /// Return the last lines that match, instead of the first. They are still listed oldest first.
    #[serde(default)]
    pub latest: bool,
}

/// A row of the `logs` table.
#[derive(Clone, Debug)]
pub struct StoredLine {
    /// Sequence number in this database.
    pub seq: u64,
    pub kitchen: Id,
    pub line: LogLine,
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

impl Store {
    /// Returns log lines, oldest first.
    pub async fn logs(&self, filter: &LogFilter) -> Result<Vec<StoredLine>, Error> {
        let filters =
            [("order_id", "$3", &*filter.order), ("kitchen", "$2", &filter.kitchen), ("device", "$4", &filter.device)];
        let range = select_range(&filters, ("$1", &i64::MAX.to_string()), if filter.latest { "DESC" } else { "ASC" });
        // The index of devices leaves out the other lines.
        let has_device = if filter.device.is_empty() { "" } else { "device <> '' AND " };
        let sql = format!("SELECT * FROM logs WHERE {has_device}{range} LIMIT $5");
        let query = sqlx::query(AssertSqlSafe(sql)).bind(int(filter.after)).bind(&filter.kitchen).bind(&filter.order);
        let query = query.bind(&filter.device).bind(i64::from(filter.limit.unwrap_or(100)));
        let mut lines = query.fetch_all(&self.read).await?.iter().map(line_of).collect::<Result<Vec<_>, _>>()?;
        lines.sort_by_key(|line| line.seq);
        Ok(lines)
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
    if super::is_postgres(connection) && !lines.is_empty() {
        // One statement serves any number of lines, so each connection prepares it only once.
        let sql = "INSERT INTO logs (kitchen, received_wall, position, wall, event, order_id, device, line) \
                   SELECT $1, $2, index, wall, event, COALESCE(\"order\", ''), COALESCE(device, ''), text FROM json_to_recordset(CAST($3 AS json)) \
                   AS line (index BIGINT, wall BIGINT, event TEXT, \"order\" TEXT, device TEXT, text TEXT)";
        let clamp =
            |line: &&LogLine| LogLine { index: int(line.index) as u64, wall: int(line.wall) as u64, ..(*line).clone() };
        let lines = super::to_json(&lines.iter().map(clamp).collect::<Vec<_>>());
        sqlx::query(sql).bind(kitchen.as_str()).bind(int(wall)).bind(lines).execute(connection).await?;
        return Ok(());
    }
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

/// Deletes old log lines.
pub async fn prune_logs(connection: &mut AnyConnection, before_wall: u64) -> Result<u64, Error> {
    let done =
        sqlx::query("DELETE FROM logs WHERE received_wall < $1").bind(int(before_wall)).execute(connection).await?;
    Ok(done.rows_affected())
}
