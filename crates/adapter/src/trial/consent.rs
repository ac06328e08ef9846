//! Asks a person before a motion. Only an explicit "y" agrees, so that a second press of Enter starts nothing.

use std::io::Write;

use anyhow::{Context, Result, ensure};
use rustix::termios::{QueueSelector, tcflush};
use tokio_util::sync::CancellationToken;

pub(super) struct Consent<'a> {
    /// True with `--yes`.
    pub is_given: bool,
    pub stop: &'a CancellationToken,
}

#[derive(PartialEq)]
pub(super) enum Choice {
    Yes,
    Skip,
    No,
}

impl Consent<'_> {
    pub(crate) async fn ask(&self, question: &str) -> Result<Choice> {
        if self.is_given {
            return Ok(Choice::Yes);
        }
        // An answer counts only if it was typed after its question. This fails for a file or a pipe, whose answers a script has prepared.
        let _ = tcflush(std::io::stdin(), QueueSelector::IFlush);
        print!("{question} ");
        std::io::stdout().flush()?;
        let (sender, answer) = tokio::sync::oneshot::channel();
        // A blocking task of the runtime would keep the process alive after Ctrl-C.
        #[cfg_attr(not(test), expect(clippy::disallowed_methods, reason = "it only waits for input"))]
        std::thread::spawn(move || {
            let mut line = String::new();
            let _ = sender.send(std::io::stdin().read_line(&mut line).map(|_| line));
        });
        let line = self.stop.run_until_cancelled(answer).await.context("interrupted")???;
        ensure!(!line.is_empty(), "there was no answer: run this in a terminal, or add --yes");
        Ok(match line.trim().to_lowercase().as_str() {
            "y" | "yes" => Choice::Yes,
            "s" | "skip" => Choice::Skip,
            _ => Choice::No,
        })
    }
}
