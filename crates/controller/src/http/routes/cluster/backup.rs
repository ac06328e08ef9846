//! Sends a backup of the whole kitchen as a file. The file is streamed as it is generated, so it takes up neither memory nor disk space.

use std::io::{self, Write};
use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures::StreamExt;
use tokio::sync::mpsc;

use brigade_kitchen::Kitchen;
use brigade_replica::RaftNode;
use brigade_sealing::RecoveryKey;

use crate::http::access::Caller;
use crate::http::extract::{Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::upkeep::backups::wait_for_recovery_key;

/// Maximum number of chunks buffered for a slow client.
const WAITING_MAX: usize = 4;

/// `GET /v1/cluster/backup`: returns a backup of the whole kitchen, as a file.
///
/// The backup has every change that was confirmed before the request. With `consistency=stale`, a replica without a majority sends the state
/// that it has. The file is sealed with the recovery key in the age format: check it with `brigade ctl verify`. Each replica can create
/// only one backup at a time. Until an upgrade is finished, the kitchen has no key. The file is then plain, and needs a root token if it
/// contains the secrets of webhooks.
#[utoipa::path(
    get,
    path = "/v1/cluster/backup",
    operation_id = "back_up",
    tag = "cluster",
    params(Plain),
    responses(
        (
            status = 200,
            description = "The backup file. `brigade ctl verify` checks that it is complete.",
            content_type = "application/octet-stream",
            body = Vec<u8>,
        ),
    ),
)]
pub(crate) async fn back_up(
    State(api): State<Api>,
    caller: Caller,
    Query(query): Query<Plain>,
) -> Result<Response, Problem> {
    let seen = api.read(query.consistency, |_, _| ()).await?;
    api.wait_until_written(seen.index).await?;
    let key = wait_for_recovery_key(api.node()).await;
    let is_sealed = key.is_some();
    if !is_sealed && !may_read(&api, &caller) {
        return Err(Problem::new(Kind::Forbidden, "the backup contains webhook secrets: use a root token"));
    }
    let permit = Arc::clone(&api.0.backups).try_acquire_owned().map_err(|_| {
        Problem::new(Kind::TooManyRequests, "this replica is already creating a backup: wait, or use another replica")
            .retry_after(30)
    })?;
    let (to, pieces) = mpsc::channel(WAITING_MAX);
    let node = api.node().clone();
    let name = format!("attachment; filename=\"{}.backup\"", api.sources().cluster.kitchen);
    tokio::task::spawn_blocking(move || {
        write(&node, key, &to);
        drop(permit);
    });
    let body = Body::from_stream(
        futures::stream::unfold(pieces, |mut pieces| async { pieces.recv().await.map(|piece| (piece, pieces)) })
            // Check the caller's permission again. A webhook may have been added just before the snapshot was taken, and only a root token
            // may read webhook secrets.
            .take_while(move |_| std::future::ready(is_sealed || may_read(&api, &caller)))
            .boxed(),
    );
    let headers = [(header::CONTENT_TYPE, "application/octet-stream".to_owned()), (header::CONTENT_DISPOSITION, name)];
    Ok((headers, seen.list_headers(), body).into_response())
}

fn may_read(api: &Api, caller: &Caller) -> bool {
    let has_no_secret =
        |kitchen: &Kitchen| kitchen.webhooks().is_empty() && kitchen.enrolment().recovery_key().is_none();
    caller.is_root() || api.node().with_kitchen(has_no_secret)
}

type Piece = io::Result<Bytes>;

/// Writes the backup. If an error occurs, the connection is closed early. The incomplete file has no end marker, so it is not accepted as a backup.
fn write(node: &RaftNode, key: Option<RecoveryKey>, to: &mpsc::Sender<Piece>) {
    let written = match key {
        Some(key) => key.seal(Pieces(to)).and_then(|sealing| node.back_up(sealing)?.finish()),
        None => node.back_up(Pieces(to)),
    };
    if let Err(error) = written {
        tracing::warn!(%error, "Failed to finish a backup of the kitchen: {error}");
        // Ignore a failure to send the error, because the client may have disconnected.
        let _ = to.blocking_send(Err(error));
    }
}

/// Passes each chunk to the response, and waits if the client is slow.
struct Pieces<'a>(&'a mpsc::Sender<Piece>);

impl Write for Pieces<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let gone = |_| io::Error::new(io::ErrorKind::BrokenPipe, "the client disconnected");
        self.0.blocking_send(Ok(Bytes::copy_from_slice(bytes))).map_err(gone)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
