//! Log lines reported by kitchens. They are stored for people to read; the backend does not act on them.
//!
//! New lines go to `log_batches`. The table `logs` has a row for each line that an earlier release stored.

use serde::Deserialize;
use sqlx::any::AnyRow;
use sqlx::{AnyConnection, AssertSqlSafe};

use brigade_protocol::Id;
use brigade_protocol::exchange::LogLine;

use super::log_batches::{Batch, LINES_MAX};
use crate::store::selection::select_range;
use crate::store::{Error, Store, id, int, number, text};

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

/// A log line with its place in the database.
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
        let limit = filter.limit.unwrap_or(100) as usize;
        let query = query.bind(&filter.device).bind(limit as i64);
        let mut lines = query.fetch_all(&self.read).await?.iter().map(line_of).collect::<Result<Vec<_>, _>>()?;
        lines.extend(self.find_in_batches(filter, limit).await?);
        lines.sort_by_key(|line| line.seq);
        if filter.latest {
            lines.drain(..lines.len().saturating_sub(limit));
        }
        lines.truncate(limit);
        Ok(lines)
    }
}

pub(crate) async fn add_logs(
    connection: &mut AnyConnection,
    kitchen: &Id,
    lines: impl Iterator<Item = &LogLine>,
    wall: u64,
) -> Result<(), Error> {
    for lines in lines.collect::<Vec<_>>().chunks(LINES_MAX) {
        Batch::pack(lines).insert(connection, kitchen, wall).await?;
    }
    Ok(())
}
