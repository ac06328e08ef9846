//! Sends a follower one byte at each beat, over a connection that has left HTTP. `server` accepts it, and `leader_watch` reads it.
//!
//! A thread of its own does the sending. It has no other work, so a busy kernel runs it first, and no long request can delay it. A beat
//! therefore proves only that the process runs and its link works. Raft's heartbeats and `progress` judge the rest.

use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use axum::extract::Request;
use axum::http::StatusCode;
use axum::http::header::{CONNECTION, UPGRADE};
use axum::response::{IntoResponse, Response};
use hyper::upgrade::{OnUpgrade, Upgraded};
use hyper_util::rt::TokioIo;
use tokio::io::AsyncWriteExt;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio_util::sync::CancellationToken;

use brigade_host::task::spawn_brief;

/// The value of the `Upgrade` header.
pub(super) const PROTOCOL: &str = "brigade-beats";
pub(super) const BEAT: u8 = b'.';
/// The last byte, if the process shuts down. If it dies, the operating system closes the connection instead.
const GOODBYE: u8 = b'!';

/// Accepts a follower's request. The beats last until its connection breaks, or `stop` is cancelled.
pub(super) fn accept(mut request: Request, interval: Duration, stop: CancellationToken) -> Response {
    spawn_brief(serve(hyper::upgrade::on(&mut request), interval, stop));
    (StatusCode::SWITCHING_PROTOCOLS, [(CONNECTION, "upgrade"), (UPGRADE, PROTOCOL)]).into_response()
}

async fn serve(upgrade: OnUpgrade, interval: Duration, stop: CancellationToken) -> Option<()> {
    let connection = TokioIo::new(upgrade.await.ok()?);
    let (farewell, stopping) = channel();
    let (running, ended) = oneshot::channel::<()>();
    let runtime = Handle::current();
    let work = move || {
        send_beats(connection, interval, &stopping, &runtime);
        drop(running);
    };
    std::thread::Builder::new().name("beats".to_owned()).spawn(work).ok()?;
    stop.run_until_cancelled(ended).await;
    farewell.send(()).ok()
}

fn send_beats(mut connection: TokioIo<Upgraded>, interval: Duration, stopping: &Receiver<()>, runtime: &Handle) {
    // A socket with room takes the byte at once, without the help of the runtime's threads.
    let mut send = |byte| runtime.block_on(async { connection.write_u8(byte).await.and(connection.flush().await) });
    while send(BEAT).is_ok() {
        match stopping.recv_timeout(interval) {
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
            Ok(()) => return drop(send(GOODBYE)),
        }
    }
}
