//! Guests: clients that continuously place, read, change, cancel and collect orders until the test stops them. They retry calls whose outcome is
//! unknown.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use brigade_check_history::{Answer, Ask};
use tokio::runtime::Handle;
use tokio::task::JoinHandle;

use super::api::Api;

/// Time to wait before a retry, and minimum time between reads. This prevents the guests from overloading the replicas.
const PAUSE: Duration = Duration::from_millis(100);

/// Each guest tries to cancel one out of every `CANCELS` orders.
const CANCELS: u64 = 8;

pub struct Guests {
    stop: Arc<AtomicBool>,
    tasks: Vec<JoinHandle<()>>,
    /// Number of orders accepted so far.
    pub accepted: Arc<AtomicU64>,
}

impl Guests {
    /// Starts `count` guests. Each guest has one order open at a time.
    pub fn start(runtime: &Handle, api: &Arc<Api>, count: u64) -> Self {
        let (stop, accepted) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let start = |n| {
            let guest = Guest { name: format!("guest{n}"), api: api.clone(), stop: stop.clone(), turn: n };
            runtime.spawn(guest.run(accepted.clone()))
        };
        Self { tasks: (0..count).map(start).collect(), stop, accepted }
    }

    /// Tells the guests to stop after their current orders. Returns true once all of them have stopped.
    pub fn have_stopped(&self) -> bool {
        self.stop.store(true, Ordering::Relaxed);
        self.tasks.iter().all(JoinHandle::is_finished)
    }
}

struct Guest {
    name: String,
    api: Arc<Api>,
    stop: Arc<AtomicBool>,
    /// Number of calls so far. Used to pick replicas round-robin.
    turn: u64,
}

impl Guest {
    async fn run(mut self, accepted: Arc<AtomicU64>) {
        let mut round = 0;
        while !self.stop.load(Ordering::Relaxed) {
            round += 1;
            let order = format!("{}-{round}", self.name);
            let place = Ask::Place { order: order.clone(), items: vec!["quick".to_owned()] };
            let Answer::Placed { number, .. } = self.call_until_answered(place).await else { continue };
            accepted.fetch_add(1, Ordering::Relaxed);
            if round % CANCELS == 0 {
                // If it is too late to cancel the order, the guest waits for it as usual.
                self.call_until_answered(Ask::Cancel { order: order.clone() }).await;
            }
            let is_undecided = round % CANCELS == 2;
            if is_undecided {
                self.add_and_cancel_pizza(&order, number).await;
            }
            self.wait_for_end(&order).await;
            if is_undecided {
                self.call_until_answered(Ask::UndoCollection { order: order.clone() }).await;
                self.wait_for_end(&order).await;
            }
        }
    }

    async fn add_and_cancel_pizza(&mut self, order: &str, number: u64) {
        let (order, recipe) = (order.to_owned(), "quick".to_owned());
        let change = Ask::Change { order: order.clone(), items: vec![recipe.clone(); 2] };
        if self.call_until_answered(change).await == Answer::Done {
            self.call_until_answered(Ask::CancelPizza { order, pizza: format!("{number}.1.0"), recipe }).await;
        }
    }

    /// Polls the order until it is closed, and collects it if it is ready.
    async fn wait_for_end(&mut self, order: &str) {
        // Back off between reads. The test needs only a few reads, and each one slows down the final history check.
        let mut pause = PAUSE;
        loop {
            let show = Ask::Show { order: order.to_owned(), stale: false };
            match self.call_until_answered(show).await {
                Answer::Shown { status, .. } if status == "READY" => {
                    self.call_until_answered(Ask::Collect { order: order.to_owned() }).await;
                    self.call_until_answered(Ask::Show { order: order.to_owned(), stale: false }).await;
                    return;
                }
                Answer::Shown { status, .. } if status != "ACCEPTED" && status != "IN_PROGRESS" => return,
                Answer::Refused { .. } => return,
                _ => {}
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 3 / 2).min(Duration::from_secs(1));
        }
    }

    /// Retries a call on each replica in turn until its outcome is known.
    async fn call_until_answered(&mut self, ask: Ask) -> Answer {
        loop {
            self.turn += 1;
            let answer = self.api.call(&self.name, 1 + self.turn % 3, ask.clone()).await;
            if !matches!(answer, Answer::NotApplied { .. } | Answer::Unknown { .. }) {
                return answer;
            }
            tokio::time::sleep(PAUSE).await;
        }
    }
}
