//! Prints a trial's requests and messages from a thread of its own. A `stop` must never wait for a terminal or a pipe.

use std::io;

use serde_json::Value;
use tokio::sync::{mpsc, oneshot};

/// Number of lines that may wait for a slow reader. Further lines are dropped. A step usually has fewer than a hundred.
const QUEUE_MAX: usize = 1_024;

#[derive(Clone)]
pub(crate) struct Transcript(mpsc::Sender<Entry>);

enum Entry {
    Line(String),
    /// Dropped once all earlier lines have been printed.
    Mark(oneshot::Sender<()>),
}

impl Transcript {
    pub(crate) fn start() -> io::Result<Self> {
        let (sender, mut queue) = mpsc::channel(QUEUE_MAX);
        std::thread::Builder::new().name("transcript".to_owned()).spawn(move || {
            while let Some(entry) = queue.blocking_recv() {
                match entry {
                    Entry::Line(line) => println!("{line}"),
                    Entry::Mark(mark) => drop(mark),
                }
            }
        })?;
        Ok(Self(sender))
    }

    pub(crate) fn add_message(&self, arrow: &str, mut message: Value) {
        message.as_object_mut().into_iter().for_each(|fields| fields.retain(|_, value| !value.is_null()));
        if message.as_object().is_some_and(|fields| !fields.is_empty()) {
            let _ = self.0.try_send(Entry::Line(format!("{arrow} {message}")));
        }
    }

    pub(crate) async fn flush_lines(&self) {
        let (mark, printed) = oneshot::channel();
        let _ = self.0.send(Entry::Mark(mark)).await;
        let _ = printed.await;
    }
}
