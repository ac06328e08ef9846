//! Reads what a SQLite file contains, and keeps a backend's sealed keys in its backup. The table for them exists only in backups.

use std::path::Path;

use sqlx::{AnyConnection, Connection, Executor};

use brigade_host::backups::Contents;

use super::backup::to_url;
use crate::store::{Error, number, text};

pub(crate) const DROP_MACHINE: &str = "DROP TABLE IF EXISTS sealed_machine";

/// Each part is one text. The inner queries fix the order.
const PARTS: &str = "SELECT
    COALESCE((SELECT group_concat(line) FROM (
        SELECT hash AS line FROM tokens
        UNION ALL SELECT id || name || mode || urls || api_token || retired || profile_revision FROM kitchens
        UNION ALL SELECT id || url || shop || secret FROM webhooks ORDER BY 1)), '') AS access,
    COALESCE((SELECT group_concat(line) FROM (SELECT kitchen || version AS line FROM configurations ORDER BY 1)), '') AS menu,
    COALESCE((SELECT MAX(rowid) FROM orders), 0) AS orders,
    (SELECT COUNT(*) FROM kitchens WHERE retired = 0) AS kitchens";

/// Returns the contents of a database or a backup, and its number of kitchens.
pub(crate) async fn describe_file(file: &Path) -> Result<(Contents, u64), Error> {
    let mut connection = connect(file).await?;
    let row = connection.fetch_one(PARTS).await?;
    // A backup of an earlier schema lacks the table.
    let erasures = connection.fetch_one("SELECT COUNT(*) AS requests FROM erasures").await.ok();
    connection.close().await?;
    let erasures = erasures.map_or(Ok(0), |row| number(&row, "requests"))?.to_string();
    let contents = Contents::new(number(&row, "orders")?)
        .with_part("access", &text(&row, "access")?)
        .with_part("erasures", &erasures);
    Ok((contents.with_part("menu", &text(&row, "menu")?), number(&row, "kitchens")?))
}

pub(crate) async fn add_sealed_machine(url: &str, sealed: &str) -> Result<(), sqlx::Error> {
    let mut connection = AnyConnection::connect(url).await?;
    connection.execute(DROP_MACHINE).await?;
    connection.execute("CREATE TABLE sealed_machine (sealed TEXT NOT NULL)").await?;
    sqlx::query("INSERT INTO sealed_machine VALUES ($1)").bind(sealed).execute(&mut connection).await?;
    connection.close().await
}

/// Returns None if the backup has no keys.
pub(crate) async fn read_sealed_machine(file: &Path) -> Result<Option<String>, Error> {
    let mut connection = connect(file).await?;
    let sealed = match connection.fetch_optional("SELECT name FROM sqlite_master WHERE name = 'sealed_machine'").await?
    {
        Some(_) => Some(text(&connection.fetch_one("SELECT sealed FROM sealed_machine").await?, "sealed")?),
        None => None,
    };
    connection.close().await?;
    Ok(sealed)
}

async fn connect(file: &Path) -> Result<AnyConnection, sqlx::Error> {
    sqlx::any::install_default_drivers();
    AnyConnection::connect(&to_url(file, "ro")).await
}
