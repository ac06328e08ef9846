//! Subscribes to one replica's event stream, to measure when each order appears there.

use std::time::Instant;

use anyhow::{Result, bail};
use futures::StreamExt;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use brigade_net::tls::Dialer;

/// Maximum number of queued messages.
const QUEUE_MAX: usize = 1_024;

/// An open event stream. Dropping it closes the stream.
pub(super) struct Follower {
    messages: mpsc::Receiver<(Instant, String)>,
    task: JoinHandle<()>,
}

impl Follower {
    /// Opens the event stream of the replica at the given address.
    pub(super) async fn of(api: &str) -> Result<Self> {
        let http = Dialer::plain().http().build()?;
        let response = http.get(format!("{api}/v1/events")).send().await?.error_for_status()?;
        let (sender, messages) = mpsc::channel(QUEUE_MAX);
        let task = tokio::spawn(async move {
            let (mut bytes, mut text) = (response.bytes_stream(), String::new());
            while let Some(Ok(chunk)) = bytes.next().await {
                let at = Instant::now();
                text.push_str(&String::from_utf8_lossy(&chunk));
                while let Some((message, rest)) = text.split_once("\n\n") {
                    let received = (at, message.to_owned());
                    text = rest.to_owned();
                    if sender.send(received).await.is_err() {
                        return;
                    }
                }
            }
        });
        Ok(Self { messages, task })
    }

    /// Waits for the `order_accepted` event of the given order, and returns the time at which the event arrived.
    pub(super) async fn wait_for_order(&mut self, order: &str) -> Result<Instant> {
        let quoted = format!("\"{order}\"");
        while let Some((at, message)) = self.messages.recv().await {
            if message.contains(&quoted) && message.contains("order_accepted") {
                return Ok(at);
            }
        }
        bail!("the event stream ended")
    }
}

impl Drop for Follower {
    fn drop(&mut self) {
        self.task.abort();
    }
}
