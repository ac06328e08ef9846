//! The thread that syncs the Raft log. It drains the job queue, syncs the write-ahead log once, and then reports the results of the jobs in
//! order.
//!
//! The thread never reports a result before the sync, and never retries a failed sync. It does not write log entries: `log_store` has
//! already written them, so that they can be read and sent to followers while the disk is busy.
//!
//! After each sync, the thread tells `keeper` which votes and entries to record in the identity file.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::JoinHandle;

use openraft::storage::IOFlushed;
use tokio::sync::oneshot;

use super::identity::{IdentityFile, VoteSeen};
use super::keeper::{Keeper, Progress};
use super::store::Store;
use crate::types::Types;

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
    store: Arc<Store>,
}

impl Writer {
    /// Starts the thread. Once all `Writer`s have been dropped, the thread syncs one last time and exits.
    pub(crate) fn start(store: Arc<Store>, identity: IdentityFile) -> (Self, JoinHandle<()>) {
        let (jobs, waiting) = channel();
        let (keeper, keeping) = Keeper::start(identity, store.fatal.clone());
        let writer = Self { jobs, store: store.clone() };
        let work = move || {
            Worker { store, keeper }.run(&waiting);
            // A panic has already been reported as fatal.
            let _ = keeping.join();
        };
        let thread = std::thread::Builder::new().name("raft-sync".to_owned());
        let thread = thread.spawn(work).expect("the system can start a thread");
        (writer, thread)
    }

    /// Queues a job for the next sync. If the thread has exited, the job's callback is dropped, which openraft treats as an error.
    pub(crate) fn submit(&self, job: Job) {
        self.store.counters.syncs_asked.fetch_add(1, Relaxed);
        // Sending fails only if the thread has panicked, which is already fatal.
        let _ = self.jobs.send(job);
    }

    /// Submits a job, and waits for its result.
    pub(crate) async fn wait(&self, job: impl FnOnce(oneshot::Sender<io::Result<()>>) -> Job) -> io::Result<()> {
        let (done, result) = oneshot::channel();
        self.submit(job(done));
        result.await.unwrap_or_else(|_| Err(io::Error::other("the sync thread has ended")))
    }
}

struct Worker {
    store: Arc<Store>,
    keeper: Sender<Progress>,
}

impl Worker {
    fn run(self, waiting: &Receiver<Job>) {
        let _guard = crate::fatal::PanicGuard(self.store.fatal.clone(), "the sync thread");
        while let Ok(first) = waiting.recv() {
            self.serve(std::iter::once(first).chain(waiting.try_iter()).collect());
        }
        let _ = self.store.sync();
    }

    /// Syncs once, then reports the results of the jobs in the order in which they arrived.
    fn serve(&self, group: Vec<Job>) {
        let synced = match self.store.fatal.reason() {
            None => self.store.sync(),
            Some(reason) => Err(io::Error::other(reason.to_string())),
        };
        self.store.counters.syncs_done.fetch_add(group.len() as u64, Relaxed);
        for job in group {
            match &synced {
                Ok(()) => self.confirm(job),
                Err(error) => fail(job, io::Error::new(error.kind(), error.to_string())),
            }
        }
    }

    fn confirm(&self, job: Job) {
        let progress = match job {
            Job::Append(last, done) => {
                done.io_completed(Ok(()));
                Progress::Log(last)
            }
            Job::Vote(vote, done) => {
                let _ = done.send(Ok(()));
                Progress::Vote(vote)
            }
            Job::LowerFloor(to, done) => Progress::Truncation(to, done),
        };
        // Sending fails only if the keeper has panicked, which is already fatal.
        let _ = self.keeper.send(progress);
    }
}

fn fail(job: Job, error: io::Error) {
    match job {
        Job::Append(_, done) => done.io_completed(Err(error)),
        Job::Vote(_, done) | Job::LowerFloor(_, done) => drop(done.send(Err(error))),
    }
}
