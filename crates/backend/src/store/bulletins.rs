//! Stores the bulletins with which instances tell each other what they have heard from kitchens.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use super::{Error, Store, int, number, text};

impl Store {
    /// Returns the bulletins after a sequence number as (sequence number, time, body). The body of one by `reader` is left empty.
    pub(crate) async fn bulletins(&self, after: u64, reader: &str) -> Result<Vec<(u64, u64, String)>, Error> {
        let sql = "SELECT seq, wall, CASE WHEN instance = $2 THEN '' ELSE body END AS body FROM bulletins \
                   WHERE seq > $1 ORDER BY seq LIMIT 50";
        let read = |row: &AnyRow| Ok((number(row, "seq")?, number(row, "wall")?, text(row, "body")?));
        sqlx::query(sql).bind(int(after)).bind(reader).fetch_all(&self.read).await?.iter().map(read).collect()
    }

    /// Returns the number that precedes the first bulletin that was written after a given time.
    pub(crate) async fn last_bulletin_before(&self, wall: u64) -> Result<u64, Error> {
        let sql = "SELECT CAST(COALESCE(MIN(CASE WHEN wall > $1 THEN seq - 1 END), MAX(seq), 0) AS BIGINT) AS seq FROM bulletins";
        number(&sqlx::query(sql).bind(int(wall)).fetch_one(&self.read).await?, "seq")
    }
}

pub(crate) async fn add_bulletin(
    connection: &mut AnyConnection,
    instance: String,
    body: String,
    wall: u64,
) -> Result<(), Error> {
    let query = sqlx::query("INSERT INTO bulletins (instance, body, wall) VALUES ($1, $2, $3)");
    query.bind(instance).bind(body).bind(int(wall)).execute(connection).await?;
    Ok(())
}

pub(crate) async fn prune_bulletins(connection: &mut AnyConnection, before_wall: u64) -> Result<(), Error> {
    sqlx::query("DELETE FROM bulletins WHERE wall < $1").bind(int(before_wall)).execute(connection).await?;
    Ok(())
}
