//! The thread that syncs the Raft log. It drains the job queue, syncs the write-ahead log once, and then reports the results of the jobs in
//! order.
//!
//! The thread never reports a result before the sync, and never retries a failed sync. It does not write log entries: `log_store` has
//! already written them, so that they can be read and sent to followers while the disk is busy.
//!
//! The thread also updates the identity file. Votes are recorded there after the sync, but before they are confirmed to openraft. The log
//! floor (the last synced index) is recorded within `FLOOR_EVERY` of the sync.

use std::io;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use openraft::storage::IOFlushed;
use tokio::sync::oneshot;

use super::identity::{IdentityFile, VoteSeen};
use super::store::Store;
use crate::types::Types;

/// How often the log floor (the last synced index) is written to the identity file while entries are being synced.
pub(crate) const FLOOR_EVERY: Duration = Duration::from_secs(1);

/// A job waiting for the next sync.
pub(crate) enum Job {
    /// Entries up to this index have been written.
    Append(u64, IOFlushed<Types>),
    /// A vote has been written.
    Vote(VoteSeen, oneshot::Sender<io::Result<()>>),
    /// The log is about to be truncated after this index, so the floor in the identity file must be lowered accordingly.
    LowerFloor(Option<u64>, oneshot::Sender<io::Result<()>>),
}

/// A handle that submits jobs to the sync thread.
#[derive(Clone)]
pub(crate) struct Writer {
    // The channel is unbounded on purpose: openraft limits the number of jobs in flight, and an append must never block openraft's core.
    jobs: Sender<Job>,
}

impl Writer {
    /// Starts the thread. Once all `Writer`s have been dropped, the thread syncs one last time and exits.
    pub fn start(store: Arc<Store>, identity: IdentityFile) -> (Self, JoinHandle<()>) {
        let (jobs, waiting) = channel();
        let worker = Worker { store, identity, floor: None, floor_written: Instant::now() };
        let thread = std::thread::Builder::new().name("raft-sync".to_owned());
        let thread = thread.spawn(move || worker.run(&waiting)).expect("the system can start a thread");
        (Self { jobs }, thread)
    }

    /// Queues a job for the next sync. If the thread has exited, the job's callback is dropped, which openraft treats as an error.
    pub fn submit(&self, job: Job) {
        // Sending fails only if the thread has panicked, which is already fatal.
        let _ = self.jobs.send(job);
    }

    /// Submits a job, and waits for its result.
    pub async fn wait(&self, job: impl FnOnce(oneshot::Sender<io::Result<()>>) -> Job) -> io::Result<()> {
        let (done, result) = oneshot::channel();
        self.submit(job(done));
        result.await.unwrap_or_else(|_| Err(io::Error::other("the sync thread has ended")))
    }
}

struct Worker {
    store: Arc<Store>,
    identity: IdentityFile,
    /// Last synced index, if it has not been written to the identity file yet.
    floor: Option<u64>,
    floor_written: Instant,
}

impl Worker {
    fn run(mut self, waiting: &Receiver<Job>) {
        let _guard = crate::fatal::PanicGuard(self.store.fatal.clone(), "the sync thread");
        loop {
            match waiting.recv_timeout(FLOOR_EVERY / 4) {
                Ok(first) => self.serve(std::iter::once(first).chain(waiting.try_iter()).collect()),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
            if self.floor_written.elapsed() >= FLOOR_EVERY {
                let _ = self.write_floor();
            }
        }
        let _ = self.store.sync();
        let _ = self.write_floor();
    }

    /// Syncs once, then reports the results of the jobs in the order in which they arrived.
    fn serve(&mut self, group: Vec<Job>) {
        let synced = match self.store.fatal.reason() {
            None => self.store.sync(),
            Some(reason) => Err(io::Error::other(reason.to_string())),
        };
        for job in group {
            let result = synced.as_ref().copied().map_err(|e| io::Error::new(e.kind(), e.to_string()));
            self.complete(job, result);
        }
    }

    fn complete(&mut self, job: Job, synced: io::Result<()>) {
        match job {
            Job::Append(last, done) => {
                if synced.is_ok() {
                    self.floor = Some(last);
                }
                done.io_completed(synced);
            }
            Job::Vote(vote, done) => {
                let _ = done.send(synced.and_then(|()| self.update_identity(|identity| identity.record_vote(vote))));
            }
            Job::LowerFloor(to, done) => {
                let lowered = synced.and_then(|()| {
                    self.floor = None;
                    self.update_identity(|identity| identity.lower_floor(to))
                });
                let _ = done.send(lowered);
            }
        }
    }

    fn write_floor(&mut self) -> io::Result<()> {
        self.floor_written = Instant::now();
        let Some(floor) = self.floor.take() else { return Ok(()) };
        if self.store.fatal.reason().is_some() {
            return Ok(());
        }
        self.update_identity(|identity| identity.floor = Some(floor))
    }

    fn update_identity(&mut self, change: impl FnOnce(&mut super::identity::Identity)) -> io::Result<()> {
        let written = self.identity.update(change);
        self.store.fatal.check("identity file", written)
    }
}
