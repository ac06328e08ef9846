//! Stores the log lines of a request as one row, and finds lines in such rows. A row for each line would cost the database as much as all
//! its other work.

use std::collections::BTreeSet;

use sqlx::any::AnyRow;
use sqlx::{AnyConnection, AssertSqlSafe};

use brigade_protocol::Id;
use brigade_protocol::exchange::LogLine;

use crate::store::selection::select_range;
use crate::store::{Error, LogFilter, Store, StoredLine, id, int, is_postgres, json, number, text, to_json};

/// Maximum number of lines in a batch. On PostgreSQL, this is the step of the sequence that numbers them.
pub(crate) const LINES_MAX: usize = 512;
/// Number of batches that one query reads.
const PAGE_BATCHES: usize = 20;
/// Number of batches that one transaction deletes.
const DELETED_MAX: usize = 500;
/// An index entry has a limited size. Longer names share a subject, and their lines are told apart after reading.
const SUBJECT_CHARS_MAX: usize = 100;

/// A line as stored: index, wall-clock time, event, order, device and text.
type Packed = (u64, u64, String, String, String, String);

/// The values of a new batch, as JSON.
pub(crate) struct Batch {
    count: u64,
    pub lines: String,
    pub subjects: String,
}

impl Batch {
    pub(crate) fn pack(lines: &[&LogLine]) -> Self {
        let (mut packed, mut names) = (Vec::new(), BTreeSet::new());
        for line in lines {
            let [order, device] = [&line.order, &line.device].map(|name| name.as_deref().unwrap_or(""));
            names.extend([('o', order), ('d', device)].into_iter().filter(|(_, name)| !name.is_empty()));
            packed.push((int(line.index), int(line.wall), &line.event, order, device, &line.text));
        }
        let subjects: BTreeSet<String> = names.into_iter().map(|(kind, name)| name_subject(kind, name)).collect();
        Self { count: lines.len() as u64, lines: to_json(&packed), subjects: to_json(&subjects) }
    }

    pub(crate) async fn insert(&self, connection: &mut AnyConnection, kitchen: &Id, wall: u64) -> Result<(), Error> {
        let statements = match is_postgres(connection) {
            true => vec![format!("WITH source AS (SELECT), {INSERT_POSTGRES} SELECT 1 AS one")],
            false => INSERT_SQLITE.map(str::to_owned).to_vec(),
        };
        for sql in statements {
            let query = sqlx::query(AssertSqlSafe(sql)).bind(kitchen.as_str()).bind(int(wall));
            query.bind(&self.lines).bind(&self.subjects).bind(int(self.count)).execute(&mut *connection).await?;
        }
        Ok(())
    }
}

/// The parts of a `WITH` clause that insert a batch if the table `source` has a row. The parameters are the kitchen, the time, the lines
/// and the subjects.
pub(crate) const INSERT_POSTGRES: &str = "batch AS (INSERT INTO log_batches SELECT nextval('logs_seq_seq'), $1, $2, $3 FROM source \
    WHERE $3 <> '[]' RETURNING seq), \
    subjects AS (INSERT INTO log_subjects SELECT seq, value, $1 FROM batch, json_array_elements_text(CAST($4 AS json)))";
const INSERT_SQLITE: [&str; 2] = [
    "INSERT INTO log_batches SELECT COALESCE(MAX(seq), 0) + $5, $1, $2, $3 FROM sqlite_sequence WHERE name IN ('logs', 'log_batches')",
    "INSERT INTO log_subjects SELECT (SELECT MAX(seq) FROM log_batches), value, $1 FROM json_each($4)",
];

/// PostgreSQL can't store a NUL character, so control characters are left out.
fn name_subject(kind: char, name: &str) -> String {
    [kind, '/'].into_iter().chain(name.chars().filter(|c| !c.is_control()).take(SUBJECT_CHARS_MAX)).collect()
}

fn unpack(row: &AnyRow) -> Result<Vec<StoredLine>, Error> {
    let (packed, kitchen): (Vec<Packed>, _) = (json(&text(row, "lines")?, "log lines")?, id(&text(row, "kitchen")?)?);
    let first = (number(row, "seq")? + 1).saturating_sub(packed.len() as u64);
    let unpack_line = |(seq, (index, wall, event, order, device, text)): (u64, Packed)| {
        let [order, device] = [order, device].map(|name| Some(name).filter(|name| !name.is_empty()));
        StoredLine { seq, kitchen: kitchen.clone(), line: LogLine { index, wall, event, order, device, text } }
    };
    Ok((first..).zip(packed).map(unpack_line).collect())
}

impl LogFilter {
    fn admits(&self, stored: &StoredLine) -> bool {
        let is_wanted = |wanted: &str, name: &Option<String>| wanted.is_empty() || name.as_deref() == Some(wanted);
        stored.seq > self.after
            && is_wanted(&self.order, &stored.line.order)
            && is_wanted(&self.device, &stored.line.device)
    }

    /// Returns the subject to look up, or an empty text. All kitchens name their devices alike, so a kitchen narrows the search more.
    fn choose_subject(&self) -> String {
        if !self.order.is_empty() {
            name_subject('o', &self.order)
        } else if !self.device.is_empty() && self.kitchen.is_empty() {
            name_subject('d', &self.device)
        } else {
            String::new()
        }
    }
}

impl Store {
    /// Returns the first or the last `limit` lines that match, and possibly more, in no particular order.
    pub(crate) async fn find_in_batches(&self, filter: &LogFilter, limit: usize) -> Result<Vec<StoredLine>, Error> {
        let (subject, direction) = (filter.choose_subject(), if filter.latest { "DESC" } else { "ASC" });
        let table = if subject.is_empty() { "log_batches" } else { "log_subjects" };
        let range =
            select_range(&[("subject", "$3", &subject), ("kitchen", "$4", &filter.kitchen)], ("$1", "$2"), direction);
        let sql = format!(
            "SELECT * FROM log_batches WHERE seq IN (SELECT seq FROM {table} WHERE {range} LIMIT {PAGE_BATCHES}) ORDER BY seq {direction}"
        );
        let (mut found, mut after, mut before) = (Vec::new(), filter.after, u64::MAX);
        loop {
            let query = sqlx::query(AssertSqlSafe(sql.clone())).bind(int(after)).bind(int(before));
            let rows = query.bind(&subject).bind(&filter.kitchen).fetch_all(&self.read).await?;
            for row in &rows {
                found.extend(unpack(row)?.into_iter().filter(|stored| filter.admits(stored)));
                if found.len() >= limit {
                    return Ok(found);
                }
            }
            let Some(last) = rows.get(PAGE_BATCHES - 1) else { return Ok(found) };
            *if filter.latest { &mut before } else { &mut after } = number(last, "seq")?;
        }
    }
}

/// Deletes some batches that were received before the given time, and returns true if more may be due. Batches are numbered as they
/// arrive, so only the oldest are read.
pub(crate) async fn delete_old_batches(connection: &mut AnyConnection, before_wall: u64) -> Result<bool, Error> {
    let due = format!(
        "seq IN (SELECT seq FROM (SELECT seq, received_wall FROM log_batches ORDER BY seq LIMIT {DELETED_MAX}) AS oldest \
         WHERE received_wall < $1)"
    );
    Ok(delete_batches(connection, &due, before_wall).await? == DELETED_MAX as u64)
}

/// Deletes the batches that meet a condition on `seq`, with their subjects, and returns their number.
async fn delete_batches(connection: &mut AnyConnection, condition: &str, wall: u64) -> Result<u64, Error> {
    let delete =
        |table: &str| sqlx::query(AssertSqlSafe(format!("DELETE FROM {table} WHERE {condition}"))).bind(int(wall));
    delete("log_subjects").execute(&mut *connection).await?;
    Ok(delete("log_batches").execute(connection).await?.rows_affected())
}
