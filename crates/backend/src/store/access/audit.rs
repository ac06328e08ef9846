//! The audit log. A change and its record are written in the same transaction. Records are never deleted, so a flood of requests can't push
//! out older records.

use sqlx::any::AnyRow;
use sqlx::{AnyConnection, AssertSqlSafe};

use brigade_host::clock::wall_ms;

use crate::input::make_printable;
use crate::store::selection::select_range;
use crate::store::{Error, Role, Store, int, number, text};

/// Maximum length of each text field in a record, in characters.
const TEXT_MAX: usize = 200;

/// A requested change, as recorded in the audit log.
#[derive(Clone, Debug, Default)]
pub struct AuditEntry {
    /// Name of the caller's token.
    pub name: String,
    /// The token's name, followed by the name that the caller supplied, if any.
    pub actor: String,
    /// Role of the caller's token. None for a CLI command that accesses the database directly.
    pub role: Option<Role>,
    pub action: String,
    pub object: String,
    pub detail: String,
    pub reason: String,
    /// Why the request was refused; empty if the change was made.
    pub refusal: String,
}

impl AuditEntry {
    /// Creates the entry for a `brigade backend` command. The actor is `command line`. No new token can have that name, because spaces are
    /// not allowed in the names of new tokens.
    pub fn of_command(action: &str, object: String) -> Self {
        let name = "command line".to_owned();
        Self { actor: name.clone(), name, action: action.to_owned(), object, ..Self::default() }
    }

    pub fn with_detail(self, detail: impl ToString) -> Self {
        Self { detail: detail.to_string(), ..self }
    }
}

/// A row of the `audit` table.
#[derive(Clone, Debug)]
pub struct AuditRow {
    pub seq: u64,
    /// Wall-clock time, in milliseconds since 1970.
    pub wall: u64,
    pub entry: AuditEntry,
}

/// The filter criteria for one page of audit records. An empty text field matches all records.
#[derive(Clone, Debug)]
pub struct AuditFilter {
    pub actor: String,
    pub action: String,
    pub object: String,
    pub is_refused: Option<bool>,
    pub wall: std::ops::Range<u64>,
    /// Matches only records whose sequence number is lower than this.
    pub before: u64,
    pub limit: u64,
}

impl AuditFilter {
    /// The period becomes a range of sequence numbers, with a minute to spare for the clocks of different instances.
    fn write_query(&self) -> String {
        let after = "COALESCE((SELECT seq FROM audit WHERE wall < $4 - 60000 ORDER BY wall DESC LIMIT 1), 0)";
        let before = "COALESCE((SELECT seq FROM (SELECT seq FROM audit WHERE wall > $8 ORDER BY wall LIMIT 1) AS later WHERE seq < $6), $6)";
        let outcome = self
            .is_refused
            .map_or("", |is_refused| if is_refused { "refusal <> '' AND " } else { "refusal = '' AND " });
        let select = |column: &str, condition: &str| {
            let filters =
                [("object", "$3", &*self.object), (column, "$1", &self.actor), ("action", "$2", &self.action)];
            let range = select_range(&filters, (after, before), "DESC");
            format!(
                "SELECT * FROM (SELECT * FROM audit WHERE {condition}{outcome}wall + 0 >= $4 AND wall + 0 < $5 AND {range} LIMIT $7) AS part"
            )
        };
        match self.actor.is_empty() {
            true => format!("{} ORDER BY seq DESC", select("name", "")),
            false => format!(
                "{} UNION ALL {} ORDER BY seq DESC LIMIT $7",
                select("name", ""),
                select("actor", "actor <> name AND ")
            ),
        }
    }
}

impl Store {
    /// Returns one page of records, newest first.
    pub async fn audit(&self, filter: &AuditFilter) -> Result<Vec<AuditRow>, Error> {
        let query = sqlx::query(AssertSqlSafe(filter.write_query()));
        let query = query.bind(&filter.actor).bind(&filter.action).bind(&filter.object);
        let numbers =
            [filter.wall.start, filter.wall.end, filter.before, filter.limit, filter.wall.end.saturating_add(60_000)];
        let query = numbers.into_iter().fold(query, |query, number| query.bind(int(number)));
        query.fetch_all(&self.read).await?.iter().map(record_of).collect()
    }

    /// Writes an audit record on its own, for a request that makes no other change to the database.
    pub async fn record(&self, entry: AuditEntry) -> Result<(), Error> {
        self.write(move |c| Box::pin(async move { add_audit(c, &entry).await })).await
    }
}

fn record_of(row: &AnyRow) -> Result<AuditRow, Error> {
    let entry = AuditEntry {
        name: text(row, "name")?,
        actor: text(row, "actor")?,
        role: Role::from_word(&text(row, "role")?),
        action: text(row, "action")?,
        object: text(row, "object")?,
        detail: text(row, "detail")?,
        reason: text(row, "reason")?,
        refusal: text(row, "refusal")?,
    };
    Ok(AuditRow { seq: number(row, "seq")?, wall: number(row, "wall")?, entry })
}

/// Appends a record. Its text fields are sanitized here, because the path of a refused request can contain arbitrary characters.
pub(crate) async fn add_audit(connection: &mut AnyConnection, entry: &AuditEntry) -> Result<(), Error> {
    let sql = "INSERT INTO audit (wall, role, name, actor, action, object, detail, reason, refusal) \
               VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)";
    let AuditEntry { name, actor, role, action, object, detail, reason, refusal } = entry;
    // A late request must not store an erased guest again.
    let order = object.strip_prefix("orders/").filter(|_| !reason.is_empty());
    let erasure = order.map(|order| sqlx::query("SELECT wall FROM erasures WHERE order_id = $1").bind(order));
    let reason = match erasure {
        Some(erasure) => erasure.fetch_optional(&mut *connection).await?.map_or(reason.as_str(), |_| ""),
        None => reason,
    };
    let mut query = sqlx::query(sql).bind(int(wall_ms())).bind(role.map_or("", Role::as_str));
    for text in [name.as_str(), actor, action, object, detail, reason, refusal] {
        query = query.bind(make_printable(text, TEXT_MAX));
    }
    query.execute(connection).await?;
    Ok(())
}
