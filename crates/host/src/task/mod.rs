//! The one way to start a task that lasts as long as its program, or as long as a tenure. No such task may die or hang unnoticed.
//!
//! | Kind | It panics | It misses its turn | It blocks its thread |
//! |---|---|---|---|
//! | `Task::essential` | the process exits | the process exits | the process exits |
//! | `Task::restartable` | it starts again | it starts again | the process exits |
//!
//! A loop promises its next turn by calling `pause`. A task that only waits for events promises none. A task that returns is the business
//! of its owner (`fail_unless_stopped`). Only a process that has called `start_watchdog` judges hangs, or exits.

#[cfg(debug_assertions)]
mod faults;
mod watchdog;

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::task::JoinHandle;
use tokio::time::{Sleep, sleep};
use tokio_util::sync::CancellationToken;

use watchdog::Pulse;

pub use watchdog::{disarm_watchdog, fail, find_failure, find_restarted, find_stalled, start_watchdog};

/// Delay before a restart, so that a task that always panics leaves the processor to the others.
const RESTART_DELAY: Duration = Duration::from_secs(1);

tokio::task_local! {
    static PULSE: Arc<Pulse>;
}

/// A supervised task. Spawn it, put it into a `JoinSet`, or await it.
#[must_use = "a task does nothing until it is spawned or awaited"]
#[non_exhaustive]
pub struct Task<F>(Pin<Box<F>>);

/// Why a task did not run to its end.
enum Mishap {
    Panic(Box<dyn std::any::Any + Send>),
    Hang,
}

impl Task<()> {
    /// Supervises work without which the process is of no use.
    pub fn essential<W: Future>(name: &'static str, work: W) -> Task<impl Future<Output = W::Output>> {
        let work = Box::pin(work);
        Task(Box::pin(async move {
            match supervise(Pulse::register(name, true), work).await {
                Ok(output) => output,
                Err(Mishap::Hang) => unreachable!("the watchdog never asks an essential task to restart"),
                Err(Mishap::Panic(panic)) => {
                    fail(&format!("the task {name} has panicked"));
                    std::panic::resume_unwind(panic)
                }
            }
        }))
    }

    /// Supervises work that can begin again from nothing. `begin` is called for each start.
    pub fn restartable<W: Future<Output = ()>>(
        name: &'static str,
        mut begin: impl FnMut() -> W,
    ) -> Task<impl Future<Output = ()>> {
        Task(Box::pin(async move {
            while supervise(Pulse::register(name, false), Box::pin(begin())).await.is_err() {
                watchdog::note_restart(name);
                sleep(RESTART_DELAY).await;
            }
        }))
    }
}

impl<F: Future<Output: Send> + Send + 'static> Task<F> {
    /// Runs the task in the background.
    pub fn spawn(self) -> JoinHandle<F::Output> {
        spawn_brief(self)
    }
}

impl<F: Future> Future for Task<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        self.0.as_mut().poll(context)
    }
}

/// Returns a function for `Task::restartable` that gives each start its own clone of `input`.
pub fn with_clone<T: Clone, W>(input: T, begin: impl Fn(T) -> W) -> impl FnMut() -> W {
    move || begin(input.clone())
}

async fn supervise<W: Future>(pulse: Arc<Pulse>, work: W) -> Result<W::Output, Mishap> {
    let mut work = pin!(PULSE.scope(pulse.clone(), work));
    poll_fn(|context| {
        if !pulse.begin_poll(context.waker()) {
            return Poll::Ready(Err(Mishap::Hang));
        }
        let poll = || if strike(pulse.name) { Poll::Pending } else { work.as_mut().poll(context) };
        let polled = catch_unwind(AssertUnwindSafe(poll));
        pulse.end_poll();
        polled.map_or_else(|panic| Poll::Ready(Err(Mishap::Panic(panic))), |polled| polled.map(Ok))
    })
    .await
}

/// Runs work that must last until `stop` is cancelled, and fails the process if it returns sooner.
pub async fn fail_unless_stopped(name: &str, work: impl Future<Output = ()>, stop: CancellationToken) {
    work.await;
    if !stop.is_cancelled() {
        fail(&format!("the task {name} has ended"));
    }
}

/// Starts unsupervised work that ends by itself, such as a request or a connection.
#[expect(clippy::disallowed_methods, reason = "all other code comes through here")]
pub fn spawn_brief<F: Future<Output: Send> + Send + 'static>(work: F) -> JoinHandle<F::Output> {
    tokio::spawn(work)
}

/// Sleeps, and promises that the calling task will pause again soon afterwards.
pub fn pause(duration: Duration) -> Sleep {
    let _ = PULSE.try_with(|pulse| pulse.promise_turn(duration));
    sleep(duration)
}

/// Allows the calling task to be late for its turn, because it is about to wait for up to `limit`.
pub fn expect_wait(limit: Duration) {
    let _ = PULSE.try_with(|pulse| pulse.postpone_turn(limit));
}

/// Takes the calling task's turns while another branch of its `select!` waits for an event.
pub async fn keep_turning<T>() -> T {
    loop {
        pause(Duration::from_secs(1)).await;
    }
}

/// Marks a place at which a test can cause a panic or a hang. Returns true if the caller must not go on. Does nothing in a release build.
#[cfg(debug_assertions)]
pub fn strike(place: &str) -> bool {
    faults::strike(place)
}

/// Marks a place at which a test can cause a panic or a hang. Returns true if the caller must not go on. Does nothing in a release build.
#[cfg(not(debug_assertions))]
pub fn strike(_place: &str) -> bool {
    false
}
