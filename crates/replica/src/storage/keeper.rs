//! The thread that updates the identity file. An update takes two syncs, so it must not delay votes or log entries.
//!
//! The file may lag behind the database, but must never be ahead of it. The sync thread therefore reports only data that it has synced.

use std::io;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use tokio::sync::oneshot;

use super::identity::{Identity, IdentityFile, VoteSeen};
use crate::fatal::{Fatal, PanicGuard};

/// How often the log floor (the last synced index) is written to the identity file while entries are being synced.
const FLOOR_EVERY: Duration = Duration::from_secs(1);

/// A report from the sync thread.
pub(super) enum Progress {
    /// The log is synced up to this index.
    Log(u64),
    /// This vote is synced.
    Vote(VoteSeen),
    /// The log is about to be truncated after this index. The truncation waits until the floor in the file has been lowered.
    Truncation(Option<u64>, oneshot::Sender<io::Result<()>>),
}

pub(super) struct Keeper {
    file: IdentityFile,
    fatal: Fatal,
    /// Last synced index, if it has not been written yet.
    floor: Option<u64>,
    floor_written: Instant,
}

impl Keeper {
    /// Starts the thread. Once the sender has been dropped, the thread writes the file one last time and exits.
    pub(crate) fn start(file: IdentityFile, fatal: Fatal) -> (Sender<Progress>, JoinHandle<()>) {
        // The channel is unbounded, because the sync thread must not wait. It holds only the reports that arrive during one update.
        let (progress, reports) = channel();
        let keeper = Self { file, fatal, floor: None, floor_written: Instant::now() };
        let thread = std::thread::Builder::new().name("raft-identity".to_owned());
        (progress, thread.spawn(move || keeper.run(&reports)).expect("the system can start a thread"))
    }

    fn run(mut self, reports: &Receiver<Progress>) {
        let _guard = PanicGuard(self.fatal.clone(), "the identity thread");
        loop {
            match reports.recv_timeout(FLOOR_EVERY / 4) {
                Ok(progress) => self.record(progress),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return self.write_floor(),
            }
            if self.floor_written.elapsed() >= FLOOR_EVERY {
                self.write_floor();
            }
        }
    }

    fn record(&mut self, progress: Progress) {
        match progress {
            Progress::Log(last) => self.floor = Some(last),
            Progress::Vote(vote) => drop(self.update(|identity| identity.record_vote(vote))),
            Progress::Truncation(to, done) => {
                self.floor = None;
                drop(done.send(self.update(|identity| identity.lower_floor(to))));
            }
        }
    }

    fn write_floor(&mut self) {
        if let Some(floor) = self.floor.take() {
            drop(self.update(|identity| identity.floor = Some(floor)));
        }
        self.floor_written = Instant::now();
    }

    /// A failure stops the replica, so callers may ignore it.
    fn update(&mut self, change: impl FnOnce(&mut Identity)) -> io::Result<()> {
        match self.fatal.reason() {
            None => self.fatal.check("identity file", self.file.update(change)),
            Some(reason) => Err(io::Error::other(reason.to_string())),
        }
    }
}
