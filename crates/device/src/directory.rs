//! News about a kitchen that reaches this machine outside MQTT: where its brokers may be now, and which keys sign its instructions. All
//! runtimes in the process use it. The library itself searches for nothing.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::watch;

use brigade_protocol::Id;
use brigade_protocol::signature::PublicKey;

static KITCHENS: Mutex<BTreeMap<Id, Arc<Directory>>> = Mutex::new(BTreeMap::new());

/// The news about one kitchen.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Directory {
    pub(crate) brokers: watch::Sender<Vec<String>>,
    /// The brokers that the kitchen has last announced.
    pub(crate) announced: watch::Sender<Vec<String>>,
    /// Empty until the keys have changed.
    pub(crate) controller_keys: watch::Sender<Vec<PublicKey>>,
    is_search_wanted: AtomicBool,
}

impl Directory {
    pub fn of(kitchen: &Id) -> Arc<Self> {
        KITCHENS.lock().unwrap_or_else(PoisonError::into_inner).entry(kitchen.clone()).or_default().clone()
    }

    /// Returns the brokers that the kitchen has announced, followed by the suggested ones.
    pub fn list_brokers(&self) -> Vec<String> {
        [self.announced.borrow().clone(), self.brokers.borrow().clone()].concat()
    }

    pub fn request_search(&self) {
        self.is_search_wanted.store(true, Relaxed);
    }

    /// Returns true if a device has failed to reach its known brokers since the last call.
    pub fn take_search_request(&self) -> bool {
        self.is_search_wanted.swap(false, Relaxed)
    }

    /// Replaces the URLs that devices try when their known brokers fail. A device that uses TLS verifies these brokers like any other.
    pub fn suggest_brokers(&self, urls: Vec<String>) {
        self.brokers.send_replace(urls);
    }

    /// Makes the devices obey these keys from now on, and no others. The caller must have them from a verified source.
    pub fn replace_controller_keys(&self, keys: Vec<PublicKey>) {
        self.controller_keys.send_replace(keys);
    }
}
