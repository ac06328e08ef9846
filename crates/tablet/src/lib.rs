//! A device of kind `human`: a person with a tablet. This module runs the same MQTT session that other devices use, and serves the tablet's
//! page.
//!
//! The session follows the same protocol rules as a robot's, with two differences. A task starts only when the person starts it
//! (`Status::begins`), and the person is considered present only while the page is polling (`desk`). See docs/operate/tablet.md for setup.
//!
//! This crate is internal: its items may change in any release. `brigade-device-sim` re-exports the released ones.

#![warn(unreachable_pub)]

mod desk;
mod page;
mod person;
mod station;
mod tickets;
mod view;
mod world;

#[cfg(test)]
mod tests;

use std::io;
use std::sync::Arc;

use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

pub use page::PageAccess;
pub use station::Station;

use self::desk::Shared;
use self::page::Tablet;
use self::person::Person;
use self::view::Identity;
use self::world::Hands;
use brigade_device::runtime::{self, Runtime};
use brigade_net::tls::Acceptor;
use brigade_protocol::{DeviceId, Id};
use brigade_web::{Limits, serve_with};

/// Maximum number of connections. One tablet with a few open pages needs far fewer.
const CONNECTIONS_MAX: usize = 64;

/// Configuration for `run`.
pub struct Options {
    /// Station at which the person works.
    pub station: Station,
    /// Zone of the kitchen in which the person works.
    pub zone: Option<Id>,
    /// Ovens, shelves and stations that the person serves. None means all.
    pub reach: Option<Vec<DeviceId>>,
    /// Connection settings.
    pub device: runtime::Options,
    /// Access rules for the page.
    pub doors: PageAccess,
    /// True if the other devices are simulated. The person's actions are then applied to the simulated world.
    pub is_simulated: bool,
}

/// Serves the page on this listener and stays connected to the kitchen until `stop` is cancelled.
pub async fn run(
    options: Options,
    listener: TcpListener,
    acceptor: Option<Acceptor>,
    stop: CancellationToken,
) -> io::Result<()> {
    let desk = Arc::new(Shared::default());
    let station = options.station.as_str();
    let (device, kitchen) = (options.device.device.to_string(), options.device.kitchen.to_string());
    let identity = Identity { device, kitchen, station };
    let tablet = Tablet { desk: desk.clone(), identity, doors: Arc::new(options.doors) };
    let hands = options.is_simulated.then(|| (Hands::of(&options.device, stop.clone()), None));
    let person = Person { station: options.station, zone: options.zone, reach: options.reach, desk, hands };
    let session = tokio::spawn(Runtime::new(person, options.device).run(stop.clone()));
    let limits = Limits { connections_max: CONNECTIONS_MAX, ..Limits::default() };
    let served = serve_with(listener, page::router(tablet), limits, acceptor, stop.clone()).await;
    // If the page server stops, the person can no longer report finished tasks, so the device must go offline too.
    stop.cancel();
    session.await.map_err(io::Error::other)?;
    served
}
