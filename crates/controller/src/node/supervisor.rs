//! Owns the running components of a controller, and stops them in the right order.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::{JoinHandle, JoinSet};
use tokio_util::sync::CancellationToken;

use brigade_mqtt::broker::Broker;
use brigade_replica::RaftNode;

/// Shutdown timeout for services.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);

/// The components, in the order in which they stop after the leader task.
pub struct Supervisor {
    observers: JoinSet<()>,
    services: JoinSet<()>,
    stop_services: CancellationToken,
    node: RaftNode,
    broker: Option<Broker>,
}

impl Supervisor {
    pub fn new(node: RaftNode, broker: Option<Broker>) -> Self {
        Self {
            observers: JoinSet::new(),
            services: JoinSet::new(),
            stop_services: CancellationToken::new(),
            node,
            broker,
        }
    }

    /// Starts a service. The service must end when the token that it receives is cancelled.
    pub fn spawn<F: Future<Output = ()> + Send + 'static>(&mut self, service: impl FnOnce(CancellationToken) -> F) {
        self.services.spawn(service(self.stop_services.clone()));
    }

    /// Starts a task that observes the leader task. It is aborted when the leader task has ended.
    pub fn spawn_observer(&mut self, observer: impl Future<Output = ()> + Send + 'static) {
        self.observers.spawn(observer);
    }

    /// Waits until `stop` is cancelled or the replica has a fatal error, then stops all components. Returns the fatal error, if any.
    ///
    /// The leader task reacts to `stop` itself. It ends first, because it must hand over leadership while the replica is still running.
    pub async fn supervise(mut self, leader: JoinHandle<()>, stop: &CancellationToken) -> Option<Arc<str>> {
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
        fatal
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
