//! The main backend: accepts orders from clients, tracks every kitchen, and assigns each order to the most suitable one.
//!
//! All its state is in a database. Three pure modules make the decisions, and the simulation runs the same code: `order::Standing::decide`
//! (how an input changes an order), `watch::Watch` (when a kitchen's lease has expired) and `routing::choose_kitchen`. The other modules:
//!
//! - `orders` accepts, routes, changes and cancels orders.
//! - `kitchens` keeps their places, areas and groups, and `configuration` their recipes and settings.
//! - `exchange` talks to kitchens, and calls those that can't call the backend.
//! - `keeper` does the periodic work, `housekeeping` deletes old data, and `serverless` does both without background tasks.
//! - `feed` follows the changes of other instances, and `recovery` acts when the database has lost changes.
//! - `health` sheds load, and watches the background tasks.
//! - `api` serves clients and operators.
//! - `access` identifies callers, and `tokens` issues and revokes their tokens.
//! - `store` accesses the database.
//!
//! The backend talks to kitchens only through `protocol::exchange`. It uses the `kitchen` crate only to check recipes and settings.

mod access;
mod alerts;
pub mod api;
mod clock_doubt;
pub mod configuration;
mod exchange;
mod feed;
mod health;
mod housekeeping;
pub mod import;
mod input;
mod invitations;
mod keeper;
mod kitchens;
mod options;
mod orders;
mod recovery;
mod serverless;
mod signals;
pub mod store;
mod token_cache;
mod tokens;

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Notify, Semaphore};
use tokio_util::sync::CancellationToken;

use brigade_net::clock;

use kitchens::directory::{Directory, Now};
use signals::ChangeSignals;
use store::Store;

pub use exchange::{ExchangeError, Waiting};
pub use health::Overloaded;
pub use input::{ReservedId, check_new_id};
pub use kitchens::{RegisterError, watch};
pub use options::{BackupOptions, Options, StartedPolicy, contains_password};
pub use orders::amendment::{ChangeError, OrderEdit};
pub use orders::refusals::{CancelError, PlaceError};
pub use orders::{explain, new_order, order, routing};
pub use store::Error;
pub use tokens::{NewToken, TokenError};

/// A clock in milliseconds.
pub type Clock = Arc<dyn Fn() -> u64 + Send + Sync>;

/// Maximum number of event streams that can be open at the same time.
const STREAMS_MAX: usize = 10_000;

/// One backend instance. Clones share its state.
#[derive(Clone)]
pub struct Backend(Arc<Inner>);

struct Inner {
    options: Options,
    store: Store,
    clock: Clock,
    wall_clock: Clock,
    directory: Mutex<Directory>,
    signals: ChangeSignals,
    sessions: kitchens::session::Sessions,
    bulletins: exchange::bulletins::Outbox,
    kitchen_tokens: token_cache::TokenCache,
    feed: feed::Feed,
    /// A copy of the row that all instances share.
    state: Mutex<store::BackendState>,
    pulses: health::Pulses,
    /// Serverless: the wall-clock time at which this instance last caught up with the database.
    caught_up_wall: tokio::sync::Mutex<Option<u64>>,
    /// Wakes the keeper before its next scheduled round.
    keeper: Notify,
    streams: Arc<Semaphore>,
    limits: access::Limits,
    webhook_sender: Arc<brigade_web::webhook::Sender>,
    /// Cancelling this token stops all waiting requests and tasks.
    stop: CancellationToken,
}

impl Backend {
    /// Opens the database and loads the kitchens. Call `run` to start the background tasks, and `router` to serve the API.
    pub async fn open(options: Options, stop: CancellationToken) -> Result<Self, Error> {
        Self::open_with(options, Arc::new(clock::boottime_ms), stop).await
    }

    /// Like `open`, but with a custom monotonic clock, so that tests can make leases expire.
    pub async fn open_with(options: Options, clock: Clock, stop: CancellationToken) -> Result<Self, Error> {
        Self::open_with_clocks(options, clock, Arc::new(clock::wall_ms), stop).await
    }

    /// Like `open_with`, but also with a custom wall clock, so that a simulation can run for days.
    pub async fn open_with_clocks(
        options: Options,
        clock: Clock,
        wall_clock: Clock,
        stop: CancellationToken,
    ) -> Result<Self, Error> {
        let store = Store::open(&options).await?;
        let backend = Self(Arc::new(Inner {
            limits: access::Limits::new(&options),
            webhook_sender: Arc::new(
                brigade_web::webhook::Sender::new(options.webhooks.clone()).map_err(Error::WebhookAuthority)?,
            ),
            options,
            store,
            clock,
            wall_clock,
            directory: Mutex::default(),
            signals: ChangeSignals::default(),
            sessions: Default::default(),
            bulletins: Default::default(),
            kitchen_tokens: Default::default(),
            feed: Default::default(),
            state: Mutex::default(),
            pulses: Default::default(),
            caught_up_wall: Default::default(),
            keeper: Notify::new(),
            streams: Arc::new(Semaphore::new(STREAMS_MAX)),
            stop,
        }));
        backend.forget_configured_token().await?;
        backend.start_over().await?;
        Ok(backend)
    }

    pub fn options(&self) -> &Options {
        &self.0.options
    }

    pub fn store(&self) -> &Store {
        &self.0.store
    }

    fn signals(&self) -> &ChangeSignals {
        &self.0.signals
    }

    fn directory(&self) -> MutexGuard<'_, Directory> {
        // A panic does not poison this mutex. That is safe: the directory is only a hint and is refreshed every second.
        self.0.directory.lock()
    }

    fn now(&self) -> Now {
        Now { ms: (self.0.clock)(), wall: (self.0.wall_clock)() }
    }
}
