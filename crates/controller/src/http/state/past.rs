//! Reads the kitchen's history for reports, and runs replays, in a way that leaves the processor to the cooking.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use jiff::civil::Date;
use tokio::sync::{Mutex, Semaphore, watch};
use tokio::time::{Instant, timeout};

use brigade_api::kitchen::replay::DayReplay;
use brigade_kitchen::Kitchen;
use brigade_replica::{ArchiveRow, RaftNode};
use brigade_report::{Error, Period, Replay, Source};
use brigade_web::calendar::Calendar;

use super::Api;
use crate::http::answer::Answer;
use crate::http::extract::Consistency;
use crate::http::problems::{Kind, Problem};

/// A request waits this long for a replay. It must be shorter than the request timeout.
const REPLAY_WAIT: Duration = Duration::from_secs(5);
/// A replay's result is handed out for this long, so that a client that asks again finds it.
const REPLAY_KEPT: Duration = Duration::from_secs(30);
/// The lowest priority of a thread.
const NICE: i32 = 19;

pub(in crate::http) struct Past {
    /// One reader at a time, so that any number of reports uses at most one core.
    readers: Arc<Semaphore>,
    /// The latest replay. Only one runs at a time.
    replay: Mutex<Option<Run>>,
}

#[derive(Clone)]
struct Run {
    day: Date,
    /// The result and the time at which it arrived.
    result: watch::Receiver<Option<(DayReplay, Instant)>>,
}

impl Default for Past {
    fn default() -> Self {
        Self { readers: Arc::new(Semaphore::new(1)), replay: Mutex::default() }
    }
}

impl Api {
    /// Returns the kitchen's business days. The caller must not hold the kitchen's lock.
    pub(in crate::http) fn read_calendar(&self) -> Calendar {
        self.node().with_kitchen(|kitchen| self.read_stored().site.read_calendar(kitchen))
    }

    /// Runs `read` on a thread that may block, once the archive has everything that the consistency requires.
    pub(in crate::http) async fn read_past<T: Send + 'static>(
        &self,
        consistency: Consistency,
        read: impl FnOnce(&dyn Source) -> Result<T, Error> + Send + 'static,
    ) -> Result<Answer<T>, Problem> {
        let permit = self.0.past.readers.clone().acquire_owned().await.map_err(Problem::storage)?;
        let seen = self.read(consistency, |_, _| ()).await?;
        self.wait_until_written(seen.index).await?;
        let replica = Replica(self.node().clone());
        // The permit moves to the thread, which keeps running if the client leaves.
        let result = tokio::task::spawn_blocking(move || (read(&replica), permit).0).await.map_err(Problem::storage)?;
        seen.map(|()| result.map_err(Problem::from)).transpose()
    }

    /// Returns the replay of a day, or says that it is still running.
    pub(in crate::http) async fn replay_day(
        &self,
        consistency: Consistency,
        period: Period,
    ) -> Result<DayReplay, Problem> {
        let (day, running) = (period.first_day(), Replay::describe_running(&period));
        let mut latest = self.0.past.replay.lock().await;
        if latest.as_ref().is_none_or(|run| !run.is_running() && !run.is_fresh(day)) {
            let replay = self.read_past(consistency, move |source| Replay::prepare(source, &period)).await?.body;
            *latest = Some(Run::start(day, replay).map_err(Problem::storage)?);
        }
        let mut run = latest.clone().expect("a run was just started if there was none");
        drop(latest);
        match timeout(REPLAY_WAIT, run.result.wait_for(Option::is_some)).await {
            Ok(Err(_)) if run.day == day => Err(Problem::storage("the replay has failed: see this replica's log")),
            Ok(Ok(result)) if run.day == day => Ok(result.clone().map_or(running, |(replay, _)| replay)),
            Ok(_) | Err(_) => Ok(running),
        }
    }
}

impl Run {
    /// The thread holds no lock of the kitchen or the database, so it delays nothing while it gets no processor time.
    fn start(day: Date, replay: Replay) -> io::Result<Self> {
        let (sender, result) = watch::channel(None);
        std::thread::Builder::new().name("replay".to_owned()).spawn(move || {
            // On Linux, this changes only the calling thread.
            if let Err(error) = rustix::process::setpriority_process(None, NICE) {
                tracing::warn!(%error, "the replay runs at normal priority");
            }
            sender.send_replace(Some((replay.run(), Instant::now())));
        })?;
        Ok(Self { day, result })
    }

    fn is_running(&self) -> bool {
        self.result.borrow().is_none() && self.result.has_changed().is_ok()
    }

    fn is_fresh(&self, day: Date) -> bool {
        self.day == day && self.result.borrow().as_ref().is_some_and(|(_, at)| at.elapsed() < REPLAY_KEPT)
    }
}

struct Replica(RaftNode);

impl Source for Replica {
    fn read_row(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        self.0.archive_get(key)
    }

    fn list_rows_after(&self, key: &[u8], limit: usize) -> io::Result<Vec<ArchiveRow>> {
        self.0.archive_page(Some(key), limit)
    }

    fn find_row_before(&self, key: &[u8]) -> io::Result<Option<ArchiveRow>> {
        Ok(self.0.archive_page_back(Some(key), 1)?.pop())
    }

    fn visit_kitchen(&self, read: &mut dyn FnMut(&Kitchen)) {
        self.0.with_kitchen(read);
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        match error {
            Error::Query(why) => Self::new(Kind::BadQuery, why),
            other => Self::storage(other),
        }
    }
}
