//! Renews a kitchen's lease, and stores its log lines, if its row is as the instance remembers it. On PostgreSQL, this is one statement.

use sqlx::{AnyConnection, AssertSqlSafe};

use brigade_protocol::Id;
use brigade_protocol::exchange::LogLine;

use crate::store::reports::log_batches::{Batch, INSERT_POSTGRES};
use crate::store::{Error, int, is_postgres};

/// After a hold has begun, the kitchen's first contact must be compared with the database, because that contact ends the hold.
const RENEW: &str = "UPDATE kitchens SET beat = beat + 1, contact_wall = $2, \
    logs_cursor = CASE WHEN logs_cursor < $9 THEN $9 ELSE logs_cursor END, \
    report_update = CASE WHEN $10 = '' THEN report_update ELSE $10 END \
    WHERE id = $1 AND beat = $5 AND stamp = $6 AND cursor >= $7 AND logs_cursor < $8 AND recall_before = 0 \
    AND seen_hold = (SELECT hold_wall FROM backend_state) RETURNING id";

/// An exchange without outcomes, which is about to be stored.
pub(crate) struct Renewal {
    pub kitchen: Id,
    /// The counters that the kitchen's row must still have.
    pub beat: u64,
    pub stamp: u64,
    /// The last outcome that the kitchen has deleted. The database must have it.
    pub acknowledged: u64,
    pub lines: Vec<LogLine>,
    /// The report without its catalogue, as JSON. If this is empty, the stored report stays.
    pub update: String,
    pub wall: u64,
}

impl Renewal {
    /// Returns false, and writes nothing, if the row has changed or a line is stored already.
    pub(crate) async fn write(self, connection: &mut AnyConnection) -> Result<bool, Error> {
        let (batch, is_one_statement) = (Batch::pack(&self.lines.iter().collect::<Vec<_>>()), is_postgres(connection));
        let sql = match is_one_statement {
            true => format!("WITH source AS ({RENEW}), {INSERT_POSTGRES} SELECT id FROM source"),
            false => RENEW.to_owned(),
        };
        let indexes = self.lines.iter().map(|line| line.index);
        let (first, last) = (indexes.clone().min().unwrap_or(u64::MAX), indexes.max().unwrap_or(0));
        let query = sqlx::query(AssertSqlSafe(sql)).bind(self.kitchen.as_str()).bind(int(self.wall));
        let query = query.bind(&batch.lines).bind(&batch.subjects);
        let numbers = [self.beat, self.stamp, self.acknowledged, first, last];
        let query = numbers.into_iter().fold(query, |query, number| query.bind(int(number))).bind(&self.update);
        let is_renewed = !query.fetch_all(&mut *connection).await?.is_empty();
        if is_renewed && !is_one_statement && !self.lines.is_empty() {
            batch.insert(connection, &self.kitchen, self.wall).await?;
        }
        Ok(is_renewed)
    }
}
