//! The thread that notices hanging tasks, feeds systemd's watchdog, and ends a failed process.
//!
//! It counts its own ticks instead of reading a clock. The time for which the whole process is frozen thus never counts against a task.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, OnceLock, Weak};
use std::task::Waker;
use std::time::Duration;

use parking_lot::Mutex;
use sd_notify::NotifyState;
use tokio_util::sync::CancellationToken;

const TICK_MS: u64 = 250;
/// Delay after which a task counts as stalled. A node then lets another one lead, but is not restarted, because it may only be slow.
const STALL_MS: u64 = 5_000;
/// Delay after which a restartable task starts again.
const RESTART_MS: u64 = 10_000;
/// Delay after which the process fails.
const HANG_MS: u64 = 20_000;
/// Time that a failed process has for an orderly stop.
const STOP_MS: u64 = 5_000;
/// Time for which a restart is reported.
const NEWS_MS: u64 = 60_000;
/// Time after which systemd kills a process whose watchdog thread has stopped too.
const SYSTEMD_US: u32 = 30_000_000;

/// A time that is never reached.
const NEVER: u64 = u64::MAX;

static WATCHDOG: OnceLock<Watchdog> = OnceLock::new();

/// All times in this file are readings of this clock: the time for which the process has been running, in milliseconds.
static RUNNING_MS: AtomicU64 = AtomicU64::new(0);

#[derive(Default)]
struct Watchdog {
    stop: CancellationToken,
    pulses: Mutex<Vec<Weak<Pulse>>>,
    stalled: Mutex<Option<&'static str>>,
    restarted: Mutex<Option<(&'static str, u64)>>,
    failure: OnceLock<(String, u64)>,
}

/// The signs of life of one task.
pub(super) struct Pulse {
    pub name: &'static str,
    pub is_essential: bool,
    /// Start of the poll in progress.
    polled_at: AtomicU64,
    /// Time of the promised turn.
    due_at: AtomicU64,
    must_restart: AtomicBool,
    waker: Mutex<Waker>,
}

impl Pulse {
    pub(crate) fn register(name: &'static str, is_essential: bool) -> Arc<Self> {
        let pulse = Arc::new(Self {
            name,
            is_essential,
            polled_at: AtomicU64::new(NEVER),
            due_at: AtomicU64::new(NEVER),
            must_restart: AtomicBool::new(false),
            waker: Mutex::new(Waker::noop().clone()),
        });
        if let Some(watchdog) = WATCHDOG.get() {
            watchdog.pulses.lock().push(Arc::downgrade(&pulse));
        }
        pulse
    }

    /// Returns false if the task must start again instead.
    pub(crate) fn begin_poll(&self, waker: &Waker) -> bool {
        self.waker.lock().clone_from(waker);
        self.polled_at.store(RUNNING_MS.load(Relaxed), Relaxed);
        !self.must_restart.load(Relaxed)
    }

    pub(crate) fn end_poll(&self) {
        self.polled_at.store(NEVER, Relaxed);
    }

    pub(crate) fn promise_turn(&self, within: Duration) {
        let _ = self.due_at.compare_exchange(NEVER, 0, Relaxed, Relaxed);
        self.postpone_turn(within);
    }

    /// Never brings a turn forward, because another branch of the same task may be waiting.
    pub(crate) fn postpone_turn(&self, within: Duration) {
        self.due_at.fetch_max(RUNNING_MS.load(Relaxed) + within.as_millis() as u64, Relaxed);
    }

    #[cfg(debug_assertions)]
    pub(crate) fn takes_turns(&self) -> bool {
        self.due_at.load(Relaxed) != NEVER
    }

    pub(crate) fn wake(&self) {
        self.waker.lock().wake_by_ref();
    }

    /// Returns the length of a hang that only a new process can end. Restarts the task if that is enough.
    fn check(&self, now: u64) -> u64 {
        let [blocked_ms, late_ms] = [&self.polled_at, &self.due_at].map(|at| now.saturating_sub(at.load(Relaxed)));
        if self.is_essential {
            return blocked_ms.max(late_ms);
        }
        if late_ms >= RESTART_MS {
            self.must_restart.store(true, Relaxed);
            self.wake();
        }
        blocked_ms
    }
}

/// Supervises all tasks that start from now on. If an essential one fails, `stop` is cancelled, and the program must exit with an error.
pub fn start_watchdog(stop: &CancellationToken) -> std::io::Result<()> {
    let mut is_first = false;
    let watchdog = WATCHDOG.get_or_init(|| {
        is_first = true;
        Watchdog { stop: stop.clone(), ..Watchdog::default() }
    });
    if is_first {
        std::thread::Builder::new().name("watchdog".to_owned()).spawn(|| watchdog.run())?;
    }
    Ok(())
}

/// Ends systemd's watchdog, before this process becomes a program that may not feed it.
pub fn disarm_watchdog() {
    let _ = sd_notify::notify(&[NotifyState::WatchdogUsec(0)]);
}

impl Watchdog {
    fn run(&self) -> ! {
        // The program sets the limit, and not its unit. An older program would otherwise be killed after a downgrade.
        let _ = sd_notify::notify(&[NotifyState::WatchdogUsec(SYSTEMD_US)]);
        loop {
            std::thread::sleep(Duration::from_millis(TICK_MS));
            let now = RUNNING_MS.fetch_add(TICK_MS, Relaxed) + TICK_MS;
            self.check_tasks(now);
            match self.failure.get() {
                // `exit` would run the destructors of libraries whose threads may be the ones that hang.
                Some((_, failed_at)) if now >= failed_at + STOP_MS => std::process::abort(),
                None if now.is_multiple_of(STALL_MS) => drop(sd_notify::notify(&[NotifyState::Watchdog])),
                Some(_) | None => {}
            }
        }
    }

    fn check_tasks(&self, now: u64) {
        self.pulses.lock().retain(|pulse| pulse.strong_count() > 0);
        let pulses: Vec<Arc<Pulse>> = self.pulses.lock().iter().filter_map(Weak::upgrade).collect();
        #[cfg(debug_assertions)]
        super::faults::follow_file(&pulses);
        let longest = pulses.iter().map(|pulse| (pulse.check(now), pulse.name)).max();
        let stalled = longest.filter(|(hang_ms, _)| *hang_ms >= STALL_MS);
        *self.stalled.lock() = stalled.map(|(_, name)| name);
        if let Some((HANG_MS.., name)) = stalled {
            fail(&format!("the task {name} has hung for {} s", HANG_MS / 1_000));
        }
    }
}

/// Stops the process with an error, so that its supervisor starts it again.
pub fn fail(reason: &str) {
    let Some(watchdog) = WATCHDOG.get() else { return };
    if watchdog.failure.set((reason.to_owned(), RUNNING_MS.load(Relaxed))).is_ok() {
        tracing::error!("This process is stopping, and must be started again: {reason}");
        watchdog.stop.cancel();
    }
}

/// Returns the reason why the process must be started again, if there is one.
pub fn find_failure() -> Option<&'static str> {
    WATCHDOG.get()?.failure.get().map(|(reason, _)| reason.as_str())
}

/// Returns the name of a task that the process needs, and that has not run for some seconds.
pub fn find_stalled() -> Option<&'static str> {
    *WATCHDOG.get()?.stalled.lock()
}

/// Returns the name of a task that was restarted within the last minute.
pub fn find_restarted() -> Option<&'static str> {
    let restarted = *WATCHDOG.get()?.restarted.lock();
    restarted.filter(|(_, at)| RUNNING_MS.load(Relaxed) < at + NEWS_MS).map(|(name, _)| name)
}

pub(super) fn note_restart(name: &'static str) {
    tracing::error!("The task {name} has panicked or hung, and is started again");
    metrics::counter!("brigade_task_restarts_total", "task" => name).increment(1);
    if let Some(watchdog) = WATCHDOG.get() {
        *watchdog.restarted.lock() = Some((name, RUNNING_MS.load(Relaxed)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn task_that_promised_no_turn_hangs_only_while_it_blocks() {
        let pulse = Pulse::register("server", true);
        pulse.postpone_turn(Duration::ZERO);
        assert_eq!(pulse.check(HANG_MS), 0);
        pulse.begin_poll(Waker::noop());
        assert_eq!(pulse.check(HANG_MS), HANG_MS);
        pulse.end_poll();
        assert_eq!(pulse.check(HANG_MS), 0);
    }

    #[test]
    fn announced_wait_outlasts_later_pause() {
        let pulse = Pulse::register("loop", true);
        pulse.promise_turn(Duration::ZERO);
        pulse.postpone_turn(Duration::from_secs(9));
        pulse.promise_turn(Duration::from_secs(1));
        assert_eq!(pulse.check(10_000), 1_000);
    }

    #[test]
    fn late_restartable_task_is_restarted_instead_of_process() {
        let pulse = Pulse::register("loop", false);
        pulse.promise_turn(Duration::ZERO);
        assert_eq!(pulse.check(RESTART_MS - 1), 0);
        assert!(pulse.begin_poll(Waker::noop()));
        pulse.end_poll();
        assert_eq!(pulse.check(HANG_MS), 0);
        assert!(!pulse.begin_poll(Waker::noop()));
    }
}
