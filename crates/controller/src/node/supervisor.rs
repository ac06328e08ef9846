//! Owns the running components of a controller, and stops them in the right order.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::{JoinHandle, JoinSet};
use tokio_util::sync::CancellationToken;

use brigade_host::task::{self, Task};
use brigade_mqtt::broker::Broker;
use brigade_replica::RaftNode;

/// Shutdown timeout for services.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);

/// The components, in the order in which they stop after the leader task.
pub(crate) struct Supervisor {
    observers: JoinSet<()>,
    services: JoinSet<()>,
    stop_services: CancellationToken,
    node: RaftNode,
    broker: Option<Broker>,
}

impl Supervisor {
    pub(crate) fn new(node: RaftNode, broker: Option<Broker>) -> Self {
        Self {
            observers: JoinSet::new(),
            services: JoinSet::new(),
            stop_services: CancellationToken::new(),
            node,
            broker,
        }
    }

    /// Returns the token that is cancelled when the servers and services must end.
    pub(crate) fn watch_services(&self) -> CancellationToken {
        self.stop_services.clone()
    }

    /// Starts a server that the node can't do without. It must end when the token that it receives is cancelled, and no sooner.
    pub(crate) fn spawn_server<F>(&mut self, name: &'static str, serve: impl FnOnce(CancellationToken) -> F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let stop = self.stop_services.clone();
        self.services.spawn(Task::essential(name, task::fail_unless_stopped(name, serve(stop.clone()), stop)));
    }

    /// Starts a restartable service. Each start gets a clone of `input`, and must end when the token is cancelled.
    pub(crate) fn spawn<T, F>(&mut self, name: &'static str, input: T, service: fn(T, CancellationToken) -> F)
    where
        T: Clone + Send + 'static,
        F: Future<Output = ()> + Send + 'static,
    {
        let stop = self.stop_services.clone();
        self.services.spawn(Task::restartable(name, move || service(input.clone(), stop.clone())));
    }

    /// Starts a restartable task that observes the leader task. It is aborted when the leader task has ended.
    pub(crate) fn spawn_observer<T, F>(&mut self, name: &'static str, input: T, observer: fn(T) -> F)
    where
        T: Clone + Send + 'static,
        F: Future<Output = ()> + Send + 'static,
    {
        self.observers.spawn(Task::restartable(name, task::with_clone(input, observer)));
    }

    /// Waits until `stop` is cancelled or the replica has a fatal error, then stops all components. Returns the fatal error, if any.
    ///
    /// The leader task reacts to `stop` itself. It ends first, because it must hand over leadership while the replica is still running.
    pub(crate) async fn supervise(mut self, leader: JoinHandle<()>, stop: &CancellationToken) -> Option<Arc<str>> {
        let fatal = wait_for_end(&self.node, stop).await;
        if fatal.is_some() {
            leader.abort();
        }
        let _ = leader.await;
        self.observers.abort_all();
        self.end_services().await;
        self.node.shutdown().await;
        if let Some(broker) = self.broker {
            let _ = tokio::task::spawn_blocking(move || broker.stop()).await;
        }
        // A panic in Raft or in the state machine fails its task, and raises the fatal error a moment later.
        fatal.or_else(|| task::find_failure().and(self.node.watch_fatal().borrow().clone()))
    }

    /// Signals all services to stop, and aborts any that are still running when the shutdown timeout expires.
    async fn end_services(&mut self) {
        self.stop_services.cancel();
        let ended = async { while self.services.join_next().await.is_some() {} };
        let _ = tokio::time::timeout(SHUTDOWN_TIMEOUT, ended).await;
        self.services.shutdown().await;
    }
}

async fn wait_for_end(node: &RaftNode, stop: &CancellationToken) -> Option<Arc<str>> {
    let mut fatal = node.watch_fatal();
    tokio::select! {
        () = stop.cancelled() => None,
        raised = fatal.wait_for(Option::is_some) => raised.ok().and_then(|why| why.clone()),
    }
}
