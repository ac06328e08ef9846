//! Stores rollouts. A writer must hold the lock on the configurations.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_protocol::Id;

use crate::configuration::rollout::Rollout;
use crate::store::{Error, Store, int, json, text, to_json};

fn rollout_of(row: &AnyRow) -> Result<Rollout, Error> {
    json(&text(row, "body")?, "a rollout")
}

impl Store {
    /// Returns the unfinished rollouts, and then the most recently changed ones.
    pub(crate) async fn rollouts(&self, limit: u32) -> Result<Vec<Rollout>, Error> {
        let sql = "SELECT body FROM rollouts \
                   ORDER BY CASE WHEN state IN ('scheduled', 'trial') THEN 0 ELSE 1 END, changed_wall DESC, id LIMIT $1";
        sqlx::query(sql).bind(i64::from(limit)).fetch_all(&self.read).await?.iter().map(rollout_of).collect()
    }

    /// Returns the rollouts whose next scheduled step is due.
    pub(crate) async fn due_rollouts(&self, wall: u64) -> Result<Vec<Rollout>, Error> {
        let sql = "SELECT body FROM rollouts WHERE due_wall BETWEEN 1 AND $1 ORDER BY due_wall, id";
        sqlx::query(sql).bind(int(wall)).fetch_all(&self.read).await?.iter().map(rollout_of).collect()
    }
}

pub(crate) async fn rollout_in(connection: &mut AnyConnection, id: &Id) -> Result<Option<Rollout>, Error> {
    let query = sqlx::query("SELECT body FROM rollouts WHERE id = $1").bind(id.as_str());
    query.fetch_optional(connection).await?.as_ref().map(rollout_of).transpose()
}

pub(crate) async fn list_unfinished_rollouts(connection: &mut AnyConnection) -> Result<Vec<Rollout>, Error> {
    let sql = "SELECT body FROM rollouts WHERE state IN ('scheduled', 'trial') ORDER BY id";
    sqlx::query(sql).fetch_all(connection).await?.iter().map(rollout_of).collect()
}

pub(crate) async fn put_rollout(connection: &mut AnyConnection, rollout: &Rollout) -> Result<(), Error> {
    let sql = "INSERT INTO rollouts (id, state, body, due_wall, changed_wall) VALUES ($1, $2, $3, $4, $5) \
               ON CONFLICT (id) DO UPDATE SET state = $2, body = $3, due_wall = $4, changed_wall = $5";
    let query = sqlx::query(sql).bind(rollout.id.as_str()).bind(rollout.state.as_str()).bind(to_json(rollout));
    let due_wall = rollout.find_due_wall().map_or(0, |wall| wall.max(1));
    query.bind(int(due_wall)).bind(int(rollout.changed_wall)).execute(connection).await?;
    Ok(())
}
