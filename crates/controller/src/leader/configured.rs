//! Derives the options of the leader's duties from a node's configuration.

use brigade_kitchen::Settings;
use brigade_kitchen::recipe::built_in_menu;
use brigade_net::tls::Dialer;

use super::Options;
use super::backend_sync::{self, ChangeLimits};
use crate::config::{BackendConfig, Config, InForce, Mode};

impl Config {
    /// The stored settings have this file's values, until `Endpoints::extend` replaces them.
    pub fn leader_options(&self) -> Options {
        let is_built_in = self.menu.recipes.is_empty() && !self.menu.start_empty;
        let menu = if is_built_in { built_in_menu() } else { self.menu.recipes.clone() };
        Options {
            kitchen: self.kitchen.clone(),
            node: self.node,
            incarnation: self.incarnation,
            brokers: self.brokers.clone(),
            credentials: self.broker_user.as_ref().map(|user| user.credentials(self.node)),
            signing_key: None,
            allow_unsigned_devices: self.allow_unsigned_devices,
            broker_dialer: Dialer::plain(),
            peer_dialer: Dialer::plain(),
            quorum_lease_ms: self.raft.election_min_ms,
            menu: menu.iter().map(|recipe| recipe.sped_up(self.menu.speed)).collect(),
            speed: self.menu.speed,
            backend: self.backend.as_ref().map(BackendConfig::options),
            bake_ms_max: self.bake_ms_max,
            site: self.site.clone(),
            in_force: InForce::new(self.select_stored()),
            settings: Settings { election_max_ms: self.raft.election_max_ms, ..self.settings.clone() },
        }
    }
}

impl BackendConfig {
    /// Returns the options for the worker that synchronizes with the backend.
    pub fn options(&self) -> backend_sync::Options {
        backend_sync::Options {
            urls: if self.mode == Mode::Pull { self.urls.clone() } else { Vec::new() },
            token: self.read_token().unwrap_or_default(),
            dialer: self.dialer().unwrap_or_default(),
            wait_ms: self.wait_ms,
            change_limits: self.change_limits(),
        }
    }

    /// Returns the limits on what the backend may change.
    pub(crate) fn change_limits(&self) -> ChangeLimits {
        let accept_configuration = self.accept_configuration.unwrap_or(self.mode == Mode::Pull);
        ChangeLimits { margin_ms: self.lease_margin_ms, accept_configuration }
    }
}
