//! Stores head office's answers about the platforms' option groups.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use crate::import::{Group, Platform};
use crate::store::{Error, Store, int, json, number, text, to_json};

pub(crate) struct GroupRow {
    pub platform: Platform,
    pub name: String,
    pub meaning: Group,
    pub actor: String,
    pub wall: u64,
}

impl Store {
    /// Returns the newest answers first.
    pub(crate) async fn list_import_groups(&self) -> Result<Vec<GroupRow>, Error> {
        let rows = sqlx::query("SELECT * FROM import_groups ORDER BY wall DESC, name").fetch_all(&self.read).await?;
        rows.iter().map(read_group).collect()
    }
}

fn read_group(row: &AnyRow) -> Result<GroupRow, Error> {
    Ok(GroupRow {
        platform: text(row, "platform")?.parse().map_err(|error| Error::Content(format!("a platform: {error}")))?,
        name: text(row, "name")?,
        meaning: json(&text(row, "meaning")?, "a group's meaning")?,
        actor: text(row, "actor")?,
        wall: number(row, "wall")?,
    })
}

pub(crate) async fn put_import_group(connection: &mut AnyConnection, group: &GroupRow) -> Result<(), Error> {
    let sql = "INSERT INTO import_groups VALUES ($1, $2, $3, $4, $5) \
               ON CONFLICT (platform, name) DO UPDATE SET meaning = $3, actor = $4, wall = $5";
    let query = sqlx::query(sql).bind(group.platform.as_str()).bind(&group.name).bind(to_json(&group.meaning));
    query.bind(&group.actor).bind(int(group.wall)).execute(connection).await?;
    Ok(())
}

pub(crate) async fn remove_import_group(
    connection: &mut AnyConnection,
    platform: Platform,
    name: &str,
) -> Result<(), Error> {
    let query = sqlx::query("DELETE FROM import_groups WHERE platform = $1 AND name = $2");
    query.bind(platform.as_str()).bind(name).execute(connection).await?;
    Ok(())
}
