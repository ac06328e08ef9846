//! Stores the global configuration and optional per-kitchen overrides. All documents share one version counter.
//!
//! A group that has had a trial also has a row, whose document is empty. Its version tells the group's kitchens that the trial has changed.

use std::collections::BTreeMap;

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_protocol::Id;

use crate::configuration::{Document, Layers};
use crate::store::{AuditEntry, Error, Store, add_audit, int, json, number, text, to_json};

/// How long kitchens are still told to undo a rollout that was rolled back: 90 days.
const UNDO_MS: u64 = 90 * 86_400_000;

/// A row of the `configurations` table.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StoredConfiguration {
    /// Version of the document; 0 if it has never been written.
    pub version: u64,
    pub document: Document,
}

/// Returns the key of a group's row. It is not a valid kitchen ID.
pub(crate) fn group_scope(group: &Id) -> String {
    format!("@{group}")
}

fn configuration_of(row: &AnyRow) -> Result<StoredConfiguration, Error> {
    Ok(StoredConfiguration {
        version: number(row, "version")?,
        document: json(&text(row, "body")?, "a configuration")?,
    })
}

impl Store {
    /// Returns the document for one kitchen, or for all kitchens if `kitchen` is empty.
    pub async fn configuration(&self, kitchen: &str) -> Result<StoredConfiguration, Error> {
        self.read_with(kitchen, |c, kitchen| Box::pin(configuration_in(c, kitchen))).await
    }

    /// Returns all documents by kitchen ID. The key is `""` for the global document.
    pub(crate) async fn configurations(&self) -> Result<BTreeMap<String, StoredConfiguration>, Error> {
        let rows = sqlx::query("SELECT * FROM configurations").fetch_all(&self.read).await?;
        rows.iter().map(|row| Ok((text(row, "kitchen")?, configuration_of(row)?))).collect()
    }

    /// Returns the kitchen ID and version of each document from version `lowest` on. The ID is `""` for the global document, and `@NAME`
    /// for a group.
    pub(crate) async fn versions_from(&self, lowest: u64) -> Result<Vec<(String, u64)>, Error> {
        let query = sqlx::query("SELECT kitchen, version FROM configurations WHERE version >= $1 ORDER BY version");
        let rows = query.bind(int(lowest)).fetch_all(&self.read).await?;
        rows.iter().map(|row| Ok((text(row, "kitchen")?, number(row, "version")?))).collect()
    }

    /// Returns everything that makes up a kitchen's configuration. It is read in one statement, so that no rollout is seen half done.
    pub(crate) async fn layers(&self, kitchen: &Id, wall: u64) -> Result<Layers, Error> {
        let sql = "SELECT kitchen, version, body FROM configurations \
                   WHERE kitchen IN ('', $1) OR kitchen IN (SELECT '@' || name FROM memberships WHERE kitchen = $1) \
                   UNION ALL SELECT '#', CAST(0 AS BIGINT), body FROM rollouts \
                   WHERE state = 'trial' OR (state = 'rolled_back' AND changed_wall > $2)";
        let query = sqlx::query(sql).bind(kitchen.as_str()).bind(int(wall.saturating_sub(UNDO_MS)));
        let mut layers = Layers::default();
        for row in query.fetch_all(&self.read).await? {
            layers.version = layers.version.max(number(&row, "version")?);
            match text(&row, "kitchen")?.as_str() {
                "#" => layers.rollouts.push(json(&text(&row, "body")?, "a rollout")?),
                "" => layers.all = configuration_of(&row)?.document,
                scope => match scope.strip_prefix('@') {
                    Some(group) => drop(layers.groups.insert(crate::store::id(group)?)),
                    None => layers.own = configuration_of(&row)?.document,
                },
            }
        }
        Ok(layers)
    }
}

pub(crate) async fn configuration_in(
    connection: &mut AnyConnection,
    scope: &str,
) -> Result<StoredConfiguration, Error> {
    let sql = "SELECT version, body FROM configurations WHERE kitchen = $1";
    let row = sqlx::query(sql).bind(scope).fetch_optional(connection).await?;
    row.as_ref().map_or(Ok(StoredConfiguration::default()), configuration_of)
}

/// Locks all documents and rollouts until the transaction ends. Returns the next version.
pub(crate) async fn lock_configurations(connection: &mut AnyConnection) -> Result<u64, Error> {
    // Every writer locks the global row, so two documents never get the same version.
    sqlx::query("UPDATE configurations SET version = version WHERE kitchen = ''").execute(&mut *connection).await?;
    Ok(find_newest_version(connection).await? + 1)
}

/// Returns the highest version that a kitchen may have received.
pub(crate) async fn find_newest_version(connection: &mut AnyConnection) -> Result<u64, Error> {
    let sql =
        "SELECT (SELECT CAST(MAX(version) AS BIGINT) FROM configurations) AS newest, version_floor FROM backend_state";
    let row = sqlx::query(sql).fetch_one(connection).await?;
    Ok(number(&row, "newest")?.max(number(&row, "version_floor")?))
}

/// Stores a document, and notifies other instances. The caller must hold the lock.
pub(crate) async fn write_configuration(
    connection: &mut AnyConnection,
    scope: &str,
    document: &Document,
    version: u64,
    wall: u64,
) -> Result<(), Error> {
    let sql = "INSERT INTO configurations (kitchen, version, body) VALUES ($1, $2, $3) \
               ON CONFLICT (kitchen) DO UPDATE SET version = $2, body = $3";
    sqlx::query(sql).bind(scope).bind(int(version)).bind(to_json(document)).execute(&mut *connection).await?;
    let is_for_many = scope.is_empty() || scope.starts_with('@');
    crate::store::changes::add_change(connection, if is_for_many { "*" } else { scope }, "", wall).await
}

/// Gives the kitchens of a group a new version. The caller must hold the lock.
pub(crate) async fn raise_group_version(
    connection: &mut AnyConnection,
    group: &Id,
    version: u64,
    wall: u64,
) -> Result<(), Error> {
    write_configuration(connection, &group_scope(group), &Document::default(), version, wall).await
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
    let version = lock_configurations(connection).await?;
    let present = configuration_in(connection, kitchen).await?.version;
    if expected.is_some_and(|expected| expected != present) {
        return Ok(Err(present));
    }
    write_configuration(connection, kitchen, document, version, wall).await?;
    add_audit(connection, &entry.with_detail(format!("version {version}"))).await?;
    Ok(Ok(version))
}
