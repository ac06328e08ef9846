//! Limits the number of long-running requests per token, so that a single token can't use up all available streams.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;

/// Counts the permits in use for each key.
pub struct Shares {
    places_max: usize,
    /// Each strong reference represents one permit in use.
    used: Mutex<HashMap<String, Weak<()>>>,
}

/// A permit that counts towards a key's limit. It is released when dropped.
pub type Place = Arc<()>;

impl Shares {
    pub fn new(places_max: usize) -> Self {
        Self { places_max, used: Mutex::default() }
    }

    /// Acquires a permit. Returns None if the key has reached its limit.
    pub fn take(&self, key: String) -> Option<Place> {
        let mut used = self.used.lock();
        // The map is full, so remove unused keys before it has to reallocate.
        if used.len() == used.capacity() {
            used.retain(|_, places| places.strong_count() > 0);
        }
        let places = used.entry(key).or_default();
        let place = places.upgrade().unwrap_or_default();
        *places = Arc::downgrade(&place);
        (places.strong_count() <= self.places_max).then_some(place)
    }
}
