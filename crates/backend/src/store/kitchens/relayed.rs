//! Stores head office's requests to kitchens, so that any instance can deliver one, and take its response.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_protocol::Id;
use brigade_protocol::relay::{KitchenCall, RelaySender, RelayedRequest, RelayedResponse};

use crate::store::changes::{RELAY, add_change};
use crate::store::{Error, Store, id, int, json, number, text, to_json};

/// Maximum number of requests in one answer.
const REQUESTS_MAX: i64 = 8;

pub(crate) struct NewRequest {
    pub id: Id,
    pub kitchen: Id,
    pub sender: RelaySender,
    pub call: KitchenCall,
    pub expires_wall: u64,
}

impl Store {
    /// Returns the unanswered requests that an inbox may run. Their `valid_ms` counts from `wall`.
    pub(crate) async fn list_requests(
        &self,
        kitchen: &Id,
        inbox: &Id,
        wall: u64,
    ) -> Result<Vec<RelayedRequest>, Error> {
        let sql = "SELECT id, content, expires_wall FROM relayed_requests \
                   WHERE kitchen = $1 AND inbox IN ('', $2) AND response = '' AND expires_wall > $3 ORDER BY expires_wall, id LIMIT $4";
        let query = sqlx::query(sql).bind(kitchen.as_str()).bind(inbox.as_str()).bind(int(wall)).bind(REQUESTS_MAX);
        let read = |row: &AnyRow| {
            let (sender, call) = json(&text(row, "content")?, "a request to a kitchen")?;
            let valid_ms = number(row, "expires_wall")? - wall;
            Ok(RelayedRequest { id: id(&text(row, "id")?)?, inbox: inbox.clone(), valid_ms, sender, call })
        };
        query.fetch_all(&self.read).await?.iter().map(read).collect()
    }

    pub(crate) async fn has_response(&self, request: &Id) -> Result<bool, Error> {
        let query = sqlx::query("SELECT id FROM relayed_requests WHERE id = $1 AND response <> ''");
        Ok(query.bind(request.as_str()).fetch_optional(&self.read).await?.is_some())
    }
}

pub(crate) async fn add_request(connection: &mut AnyConnection, new: NewRequest, wall: u64) -> Result<(), Error> {
    let query =
        sqlx::query("INSERT INTO relayed_requests (id, kitchen, content, expires_wall) VALUES ($1, $2, $3, $4)");
    let query = query.bind(new.id.as_str()).bind(new.kitchen.as_str()).bind(to_json(&(&new.sender, &new.call)));
    query.bind(int(new.expires_wall)).execute(&mut *connection).await?;
    add_change(connection, RELAY, new.kitchen.as_str(), wall).await
}

/// Returns false if the request has ended, or another inbox has got it.
pub(crate) async fn bind_request(connection: &mut AnyConnection, request: Id, inbox: Id) -> Result<bool, Error> {
    let query = sqlx::query("UPDATE relayed_requests SET inbox = $1 WHERE id = $2 AND inbox IN ('', $1)");
    Ok(query.bind(inbox.as_str()).bind(request.as_str()).execute(connection).await?.rows_affected() == 1)
}

pub(crate) async fn add_response(
    connection: &mut AnyConnection,
    kitchen: Id,
    response: RelayedResponse,
) -> Result<(), Error> {
    let query = sqlx::query("UPDATE relayed_requests SET response = $1 WHERE id = $2 AND kitchen = $3");
    query.bind(to_json(&response)).bind(response.id.as_str()).bind(kitchen.as_str()).execute(connection).await?;
    Ok(())
}

/// Deletes a request. Returns its response, and false if it has certainly changed nothing.
pub(crate) async fn end_request(
    connection: &mut AnyConnection,
    request: Id,
) -> Result<(Option<RelayedResponse>, bool), Error> {
    let query = sqlx::query("DELETE FROM relayed_requests WHERE id = $1 RETURNING inbox, response");
    // A restore may have removed the row.
    let Some(row) = query.bind(request.as_str()).fetch_all(connection).await?.pop() else { return Ok((None, true)) };
    let response = Some(text(&row, "response")?).filter(|response| !response.is_empty());
    let response = response.map(|response| json(&response, "a kitchen's response")).transpose()?;
    Ok((response, !text(&row, "inbox")?.is_empty()))
}

/// Deletes the requests whose senders have stopped waiting.
pub(crate) async fn prune_requests(connection: &mut AnyConnection, before_wall: u64) -> Result<(), Error> {
    let query = sqlx::query("DELETE FROM relayed_requests WHERE expires_wall < $1");
    query.bind(int(before_wall)).execute(connection).await?;
    Ok(())
}
