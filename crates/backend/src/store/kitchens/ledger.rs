//! The part of a kitchen's row that an exchange reads and writes. It leaves out the report, which is large.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_protocol::Id;
use brigade_protocol::recall::Recall;

use crate::store::{Error, id, int, number, text};

/// See `KitchenRow` for the fields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Ledger {
    pub beat: u64,
    pub lease_ms: u64,
    pub stamp: u64,
    pub series: String,
    pub cursor: u64,
    pub logs_cursor: u64,
    pub configuration: u64,
    pub configuration_refused: String,
    pub tallied_day: u64,
    /// The page of orders that the backend is waiting for.
    pub recall: Option<Recall>,
}

/// The part of a kitchen's report to store. The texts are JSON.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ReportRow {
    Unchanged,
    Update(String),
    Whole { report: String, menu: String, catalogue: String },
}

/// A kitchen that has not made contact for a while.
#[derive(Clone, Debug)]
pub(crate) struct Silence {
    pub kitchen: Id,
    /// The exchange counter throughout the silence.
    pub beat: u64,
    pub silent_ms: u64,
    /// True if every lease that the kitchen was granted has provably expired.
    pub is_lease_over: bool,
}

/// Increments the kitchen's exchange counter, and locks its row until the transaction ends. An exchange's transaction begins with this. A
/// concurrent transaction that tries to reassign the kitchen's orders will see that the counter has changed, and will give up.
pub(crate) async fn open_ledger(
    connection: &mut AnyConnection,
    kitchen: &Id,
    lease_ms: u64,
    wall: u64,
) -> Result<Option<Ledger>, Error> {
    // Never shorten the recorded lease, because the response that granted a longer one may still be on its way to the kitchen.
    let sql = "UPDATE kitchens SET beat = beat + 1, lease_ms = CASE WHEN lease_ms < $1 THEN $1 ELSE lease_ms END, contact_wall = $2, \
               seen_hold = (SELECT hold_wall FROM backend_state) WHERE id = $3 AND retired = 0 RETURNING beat, lease_ms, stamp, series, cursor, logs_cursor, configuration, \
               configuration_refused, tallied_day, recall_after, recall_before";
    let query = sqlx::query(sql).bind(int(lease_ms)).bind(int(wall)).bind(kitchen.as_str());
    query.fetch_all(connection).await?.first().map(ledger_of).transpose()
}

fn ledger_of(row: &AnyRow) -> Result<Ledger, Error> {
    let recall = Recall { after: number(row, "recall_after")?, before: number(row, "recall_before")? };
    Ok(Ledger {
        beat: number(row, "beat")?,
        lease_ms: number(row, "lease_ms")?,
        stamp: number(row, "stamp")?,
        series: text(row, "series")?,
        cursor: number(row, "cursor")?,
        logs_cursor: number(row, "logs_cursor")?,
        configuration: number(row, "configuration")?,
        configuration_refused: text(row, "configuration_refused")?,
        tallied_day: number(row, "tallied_day")?,
        recall: (recall.before > 0).then_some(recall),
    })
}

pub(crate) async fn save_ledger(
    connection: &mut AnyConnection,
    kitchen: &Id,
    ledger: &Ledger,
    report: &ReportRow,
) -> Result<(), Error> {
    let sql = "UPDATE kitchens SET stamp = $1, cursor = $2, logs_cursor = $3, configuration = $4, recall_after = $5, recall_before = $6, \
               series = $8, configuration_refused = $9, report = CASE WHEN $10 = '' THEN report ELSE $10 END, \
               menu = CASE WHEN $10 = '' THEN menu ELSE $11 END, catalogue = CASE WHEN $10 = '' THEN catalogue ELSE $12 END, \
               report_update = CASE WHEN $10 = '' AND $13 = '' THEN report_update ELSE $13 END WHERE id = $7";
    let (after, before) = ledger.recall.map_or((0, 0), |recall| (recall.after, recall.before));
    let numbers = [ledger.stamp, ledger.cursor, ledger.logs_cursor, ledger.configuration, after, before];
    let reported = match report {
        ReportRow::Unchanged => [""; 4],
        ReportRow::Update(update) => ["", "", "", update],
        ReportRow::Whole { report, menu, catalogue } => [report, menu, catalogue, ""],
    };
    let query = numbers.into_iter().fold(sqlx::query(sql), |query, number| query.bind(int(number)));
    let texts = [kitchen.as_str(), &ledger.series, &ledger.configuration_refused].into_iter().chain(reported);
    texts.fold(query, |query, text| query.bind(text)).execute(connection).await?;
    Ok(())
}

/// Does the work of `Watch` for instances that don't live as long as a lease. PostgreSQL notes, on its own clock, when it first saw the
/// counter of each kitchen that has made no contact since `quiet_wall`. Returns the kitchens whose counters have not changed since then.
pub(crate) async fn sight_kitchens(
    connection: &mut AnyConnection,
    quiet_wall: u64,
    margin_ms: u64,
) -> Result<Vec<Silence>, Error> {
    let sql = "UPDATE kitchens SET sighted_beat = beat, sighted_wall = extract(epoch FROM clock_timestamp()) * 1000 WHERE id IN \
               (SELECT id FROM kitchens WHERE sighted_beat <> beat AND contact_wall < $1 FOR UPDATE SKIP LOCKED)";
    sqlx::query(sql).bind(int(quiet_wall)).execute(&mut *connection).await?;
    let sql = "SELECT id, beat, lease_ms, CAST(GREATEST(extract(epoch FROM clock_timestamp()) * 1000 - sighted_wall, 0) AS BIGINT) \
               AS silent_ms FROM kitchens WHERE sighted_beat = beat";
    let read = |row: &AnyRow| {
        let (kitchen, beat, silent_ms) = (id(&text(row, "id")?)?, number(row, "beat")?, number(row, "silent_ms")?);
        Ok(Silence { kitchen, beat, silent_ms, is_lease_over: silent_ms >= number(row, "lease_ms")? + margin_ms })
    };
    sqlx::query(sql).fetch_all(connection).await?.iter().map(read).collect()
}
