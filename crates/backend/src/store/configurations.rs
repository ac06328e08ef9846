//! Stores the global configuration and optional per-kitchen overrides. All documents share one version counter.

use sqlx::AnyConnection;

use super::{AuditEntry, Error, Store, add_audit, int, json, number, text, to_json};
use crate::configuration::Document;

/// A row of the `configurations` table.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StoredConfiguration {
    /// Version of the document; 0 if it has never been written.
    pub version: u64,
    pub document: Document,
}

impl Store {
    /// Returns the document for one kitchen, or for all kitchens if `kitchen` is empty.
    pub async fn configuration(&self, kitchen: &str) -> Result<StoredConfiguration, Error> {
        let sql = "SELECT version, body FROM configurations WHERE kitchen = $1";
        let row = sqlx::query(sql).bind(kitchen).fetch_optional(&self.read).await?;
        row.map_or(Ok(StoredConfiguration::default()), |row| {
            let document = json(&text(&row, "body")?, "a configuration")?;
            Ok(StoredConfiguration { version: number(&row, "version")?, document })
        })
    }

    /// Returns the kitchen ID and version of each document. The kitchen ID is `""` for the global document.
    pub async fn configuration_versions(&self) -> Result<Vec<(String, u64)>, Error> {
        let rows = sqlx::query("SELECT kitchen, version FROM configurations").fetch_all(&self.read).await?;
        rows.iter().map(|row| Ok((text(row, "kitchen")?, number(row, "version")?))).collect()
    }
}

/// Replaces a document and returns its new version. If the stored document does not have the expected version, this method changes nothing
/// and returns the current version as an error.
pub async fn put_configuration(
    connection: &mut AnyConnection,
    kitchen: &str,
    document: &Document,
    expected: Option<u64>,
    entry: AuditEntry,
    wall: u64,
) -> Result<Result<u64, u64>, Error> {
    // Lock all rows, so that two documents never get the same version.
    sqlx::query("UPDATE configurations SET version = version").execute(&mut *connection).await?;
    let sql = "SELECT CAST(COALESCE(MAX(version), 0) AS BIGINT) AS newest, \
               CAST(COALESCE(MAX(CASE WHEN kitchen = $1 THEN version ELSE 0 END), 0) AS BIGINT) AS version FROM configurations";
    let row = sqlx::query(sql).bind(kitchen).fetch_one(&mut *connection).await?;
    let (newest, present) = (number(&row, "newest")?, number(&row, "version")?);
    if expected.is_some_and(|expected| expected != present) {
        return Ok(Err(present));
    }
    let sql = "INSERT INTO configurations (kitchen, version, body) VALUES ($1, $2, $3) \
               ON CONFLICT (kitchen) DO UPDATE SET version = $2, body = $3";
    let query = sqlx::query(sql).bind(kitchen).bind(int(newest + 1)).bind(to_json(document));
    query.execute(&mut *connection).await?;
    super::changes::add_change(connection, if kitchen.is_empty() { "*" } else { kitchen }, "", wall).await?;
    add_audit(connection, &entry.with_detail(format!("version {}", newest + 1))).await?;
    Ok(Ok(newest + 1))
}
