//! Keeps the imports that the backend has refused, because their guests have paid.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_protocol::Id;

use crate::import::Platform;
use crate::store::{Error, Store, id, int, json, number, text, to_json};

/// Maximum number of imports kept for one shop, so that no client can fill the database.
const KEPT_MAX: u64 = 5_000;
/// Maximum number of imports in a list.
const LISTED_MAX: u64 = 1_000;

#[derive(Clone, Debug)]
pub(crate) struct RefusedImport {
    /// The ID that the order has once it is accepted.
    pub id: Id,
    pub platform: Platform,
    /// See `Holder::owner`.
    pub client: String,
    /// Empty if the payload names no order.
    pub reference: String,
    /// The platform's revision of the order, or 0.
    pub revision: u64,
    /// Null in a list.
    pub payload: serde_json::Value,
    pub reason: String,
    /// Time of the first refusal.
    pub wall: u64,
}

fn import_of(row: &AnyRow) -> Result<RefusedImport, Error> {
    Ok(RefusedImport {
        id: id(&text(row, "id")?)?,
        platform: text(row, "platform")?.parse().map_err(|error| Error::Content(format!("a platform: {error}")))?,
        client: text(row, "client")?,
        reference: text(row, "reference")?,
        revision: number(row, "revision")?,
        payload: json(&text(row, "payload")?, "a payload")?,
        reason: text(row, "reason")?,
        wall: number(row, "wall")?,
    })
}

impl Store {
    /// Returns the newest refused imports first, without their payloads.
    pub(crate) async fn list_refused_imports(&self) -> Result<Vec<RefusedImport>, Error> {
        let sql = "SELECT id, platform, client, reference, revision, 'null' AS payload, reason, wall FROM refused_imports \
                   ORDER BY wall DESC LIMIT $1";
        sqlx::query(sql).bind(int(LISTED_MAX)).fetch_all(&self.read).await?.iter().map(import_of).collect()
    }

    /// Like `list_refused_imports`, for those that pass a test of the whole import.
    pub(crate) async fn search_refused_imports(
        &self,
        matches: impl Fn(&RefusedImport) -> bool,
    ) -> Result<Vec<RefusedImport>, Error> {
        let mut found = Vec::new();
        let mut after = Some(String::new());
        while let Some(last) = after.take().filter(|_| (found.len() as u64) < LISTED_MAX) {
            let page = sqlx::query("SELECT * FROM refused_imports WHERE id > $1 ORDER BY id LIMIT 100").bind(last);
            for row in page.fetch_all(&self.read).await? {
                let import = import_of(&row)?;
                after = Some(import.id.to_string());
                if matches(&import) {
                    found.push(RefusedImport { payload: serde_json::Value::Null, ..import });
                }
            }
        }
        found.sort_by_key(|import| std::cmp::Reverse(import.wall));
        Ok(found)
    }

    pub(crate) async fn find_refused_import(&self, id: &Id) -> Result<Option<RefusedImport>, Error> {
        let query = sqlx::query("SELECT * FROM refused_imports WHERE id = $1").bind(id.as_str());
        query.fetch_optional(&self.read).await?.as_ref().map(import_of).transpose()
    }
}

/// Stores an import, unless a later revision of it is stored. Returns false if its shop has no room left.
pub(crate) async fn keep_refused_import(connection: &mut AnyConnection, new: &RefusedImport) -> Result<bool, Error> {
    let sql = "SELECT CAST(COUNT(*) AS BIGINT) AS total FROM refused_imports WHERE client = $1 AND id <> $2";
    let others = sqlx::query(sql).bind(&new.client).bind(new.id.as_str()).fetch_one(&mut *connection).await?;
    if number(&others, "total")? >= KEPT_MAX {
        return Ok(false);
    }
    let sql = "INSERT INTO refused_imports VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT (id) DO UPDATE \
               SET reference = $4, revision = $5, payload = $6, reason = $7 WHERE refused_imports.revision <= $5";
    let query = sqlx::query(sql).bind(new.id.as_str()).bind(new.platform.as_str()).bind(&new.client);
    let query = query.bind(&new.reference).bind(int(new.revision)).bind(to_json(&new.payload));
    query.bind(&new.reason).bind(int(new.wall)).execute(connection).await?;
    Ok(true)
}

/// Removes an import, unless its revision is later than `revision`.
pub(crate) async fn remove_refused_import(connection: &mut AnyConnection, id: Id, revision: u64) -> Result<(), Error> {
    let query = sqlx::query("DELETE FROM refused_imports WHERE id = $1 AND revision <= $2");
    query.bind(id.as_str()).bind(int(revision)).execute(connection).await?;
    Ok(())
}

/// Deletes a batch of the imports that were refused before the given time. Returns true if more may be due.
pub(crate) async fn delete_old_imports(connection: &mut AnyConnection, before_wall: u64) -> Result<bool, Error> {
    let sql = "DELETE FROM refused_imports WHERE id IN (SELECT id FROM refused_imports WHERE wall < $1 LIMIT 200)";
    Ok(sqlx::query(sql).bind(int(before_wall)).execute(connection).await?.rows_affected() > 0)
}
