//! Puts the parts of a backend together, and runs their background tasks. No part may use `Backend`: only the API and the alerts do.

use std::sync::Arc;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore};
use tokio_util::sync::CancellationToken;

use brigade_host::clock;
use brigade_host::task::Task;
use brigade_net::tls::Dialer;
use brigade_web::webhook::Sender;

use crate::access::Limits;
use crate::access::token_cache::TokenCache;
use crate::access::tokens::Tokens;
use crate::clock::clock_watch::ClockWatch;
use crate::configuration::editor::Configurations;
use crate::core::{Clock, Core};
use crate::exchange::Exchange;
use crate::exchange::poll::Poller;
use crate::feed::Feed;
use crate::housekeeping::Housekeeping;
use crate::keeper::Keeper;
use crate::kitchens::Kitchens;
use crate::kitchens::session::Sessions;
use crate::options::Options;
use crate::orders::{Orders, Routing};
use crate::serverless::Serverless;
use crate::signals::ChangeSignals;
use crate::store::{Error, Store};

/// Maximum number of event streams that can be open at the same time.
const STREAMS_MAX: usize = 10_000;

/// One backend instance. Clones share its state.
#[derive(Clone)]
pub struct Backend(Arc<Parts>);

impl std::ops::Deref for Backend {
    type Target = Parts;

    fn deref(&self) -> &Parts {
        &self.0
    }
}

/// The parts share one reference count, because the router clones the backend several times for each request.
pub struct Parts {
    pub(crate) core: Arc<Core>,
    pub(crate) signals: ChangeSignals,
    pub kitchens: Arc<Kitchens>,
    pub routing: Arc<Routing>,
    pub orders: Arc<Orders>,
    pub(crate) configurations: Arc<Configurations>,
    pub(crate) feed: Arc<Feed>,
    pub tokens: Arc<Tokens>,
    pub keeper: Arc<Keeper>,
    pub exchange: Arc<Exchange>,
    pub housekeeping: Arc<Housekeeping>,
    pub(crate) serverless: Arc<Serverless>,
    pub(crate) streams: Arc<Semaphore>,
    pub(crate) limits: Arc<Limits>,
    pub(crate) webhook_sender: Arc<Sender>,
    /// Cancelling this token stops all waiting requests and tasks.
    pub(crate) stop: CancellationToken,
}

impl Backend {
    /// Opens the database and loads the kitchens. Call `run` to start the background tasks, and `router` to serve the API.
    pub fn open(options: Options, stop: CancellationToken) -> BoxFuture<'static, Result<Self, Error>> {
        Box::pin(Self::open_with_clocks(options, Arc::new(clock::boottime_ms), Arc::new(clock::wall_ms), stop))
    }

    /// Like `open`, but with custom clocks, so that leases can expire in tests, and a simulation can run for days.
    pub async fn open_with_clocks(
        options: Options,
        clock: Clock,
        wall_clock: Clock,
        stop: CancellationToken,
    ) -> Result<Self, Error> {
        brigade_web::languages::install(&options.site.language_files);
        let store = Store::open(&options).await?;
        let webhook_sender = Arc::new(Sender::new(options.webhooks.clone()).map_err(Error::WebhookAuthority)?);
        let backend = Self::assemble(Arc::new(Core::new(options, store, clock, wall_clock)), webhook_sender, stop);
        backend.tokens.forget_configured_token().await?;
        backend.feed.start_over().await?;
        Ok(backend)
    }

    pub fn options(&self) -> &Options {
        self.core.options()
    }

    pub fn store(&self) -> &Store {
        self.core.store()
    }

    /// Each part uses only those that are made before it.
    fn assemble(core: Arc<Core>, webhook_sender: Arc<Sender>, stop: CancellationToken) -> Self {
        let (signals, keeper_wake) = (ChangeSignals::default(), Arc::new(Notify::new()));
        let (sessions, kitchen_tokens) = (Arc::new(Sessions::default()), Arc::new(TokenCache::default()));
        let directory = Arc::new(Mutex::default());
        let routing =
            Arc::new(Routing { core: core.clone(), directory: directory.clone(), details: Default::default() });
        let orders = Arc::new(Orders { core: core.clone(), routing: routing.clone(), signals: signals.clone() });
        let kitchens = Arc::new(Kitchens {
            core: core.clone(),
            directory,
            sessions: sessions.clone(),
            signals: signals.clone(),
            keeper_wake: keeper_wake.clone(),
        });
        let configurations = Arc::new(Configurations { core: core.clone(), kitchens: kitchens.clone() });
        let feed = Arc::new(Feed {
            core: core.clone(),
            kitchens: kitchens.clone(),
            sessions: sessions.clone(),
            signals: signals.clone(),
            kitchen_tokens: kitchen_tokens.clone(),
            keeper_wake: keeper_wake.clone(),
            position: Default::default(),
            fresh_starts: Default::default(),
        });
        let tokens =
            Arc::new(Tokens { core: core.clone(), kitchens: kitchens.clone(), feed: feed.clone(), kitchen_tokens });
        let keeper = Arc::new(Keeper {
            core: core.clone(),
            kitchens: kitchens.clone(),
            orders: orders.clone(),
            configurations: configurations.clone(),
            feed: feed.clone(),
            clocks: ClockWatch::new(core.clone()),
            keeper_wake,
        });
        let exchange = Arc::new(Exchange {
            core: core.clone(),
            kitchens: kitchens.clone(),
            sessions,
            signals: signals.clone(),
            feed: feed.clone(),
            keeper: keeper.clone(),
            orders: orders.clone(),
            bulletins: Default::default(),
            poll_failures: Default::default(),
            stop: stop.clone(),
        });
        let housekeeping =
            Arc::new(Housekeeping { core: core.clone(), signals: signals.clone(), backups: Default::default() });
        let serverless = Arc::new(Serverless {
            core: core.clone(),
            kitchens: kitchens.clone(),
            feed: feed.clone(),
            keeper: keeper.clone(),
            exchange: exchange.clone(),
            housekeeping: housekeeping.clone(),
            webhook_sender: webhook_sender.clone(),
            caught_up_wall: Default::default(),
        });
        let (streams, limits) = (Arc::new(Semaphore::new(STREAMS_MAX)), Arc::new(Limits::new(core.options())));
        Self(Arc::new(Parts {
            core,
            signals,
            kitchens,
            routing,
            orders,
            configurations,
            feed,
            tokens,
            keeper,
            exchange,
            housekeeping,
            serverless,
            streams,
            limits,
            webhook_sender,
            stop,
        }))
    }

    /// Runs the periodic work until `stop` is cancelled. `dialer` is used to connect to kitchens that are in poll mode. A serverless
    /// instance does nothing here.
    ///
    /// The future is boxed, so that its code is compiled once, and with this crate's optimisation instead of each caller's.
    pub fn run(self, dialer: Dialer, stop: CancellationToken) -> BoxFuture<'static, ()> {
        Box::pin(self.run_tasks(dialer, stop))
    }

    async fn run_tasks(self, dialer: Dialer, stop: CancellationToken) {
        if self.options().serverless {
            return stop.cancelled().await;
        }
        if let Err(error) = self.core.wait_for_kitchens().await {
            tracing::warn!(%error, "Failed to hold starts until the kitchens have reconnected: {}", error.explain());
        }
        let webhooks = || brigade_web::webhook::dispatch(self.store().clone(), self.webhook_sender.clone());
        tokio::select! {
            () = stop.cancelled() => {}
            () = self.keeper.rounds() => {}
            () = self.feed.follow_changes() => {}
            () = self.exchange.share_bulletins() => {}
            () = Task::restartable("housekeeping", || self.housekeeping.keep_house()) => {}
            () = Task::restartable("webhooks", webhooks) => {}
            () = Task::restartable("alerts", || crate::health::alerts::follow(self.clone())) => {}
            () = self.core.fail_on_dead_task() => {}
            () = Poller::new(self.exchange.clone(), &dialer).run() => {}
        }
    }
}
