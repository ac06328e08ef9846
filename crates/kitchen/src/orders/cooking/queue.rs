//! Priority queue of waiting pizzas. The queue caches the total work required by the most urgent pizzas, because this total is needed for
//! every new order and rarely changes.
//!
//! The queue is derived from `pizzas`, `orders` and `recipes`. The cache is invalidated when any of its inputs changes.

use std::collections::{BTreeSet, btree_set};
use std::sync::OnceLock;

use crate::schedule::limit::Mix;
use crate::schedule::{LOOK_AHEAD, QueueKey};
use crate::{PizzaId, Recipe};

/// Waiting pizzas, most urgent first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Queue {
    keys: BTreeSet<QueueKey>,
    cached: OnceLock<CachedWork>,
}

/// Cached total work for the most urgent pizzas.
#[derive(Clone, Copy, Debug)]
struct CachedWork {
    work: Mix,
    /// Last pizza included in the total. None if the total covers the whole queue.
    last: Option<QueueKey>,
}

/// Compares the waiting pizzas, but not the cache.
impl PartialEq for Queue {
    fn eq(&self, other: &Self) -> bool {
        self.keys == other.keys
    }
}

impl Queue {
    pub(crate) fn insert(&mut self, key: QueueKey) {
        if self.keys.insert(key) {
            self.changed_at(key);
        }
    }

    /// Removes a pizza if it is in the queue.
    pub(crate) fn remove(&mut self, key: QueueKey) {
        if self.keys.remove(&key) {
            self.changed_at(key);
        }
    }

    /// Invalidates the cached total after a recipe change.
    pub(crate) fn recipes_changed(&mut self) {
        self.cached.take();
    }

    fn changed_at(&mut self, key: QueueKey) {
        let is_behind = self.cached.get().is_some_and(|cached| cached.last.is_some_and(|last| key > last));
        if !is_behind {
            self.cached.take();
        }
    }

    /// Returns the total work required by the `LOOK_AHEAD` most urgent pizzas.
    pub(crate) fn most_urgent_work<'r>(&self, recipe_of: impl Fn(PizzaId) -> Option<&'r Recipe>) -> Mix {
        let sum_up = || {
            let some = self.keys.iter().take(LOOK_AHEAD);
            let last = self.keys.iter().nth(LOOK_AHEAD - 1).copied();
            CachedWork { work: some.filter_map(|key| recipe_of(key.2)).collect(), last }
        };
        self.cached.get_or_init(sum_up).work
    }

    /// Returns all pizzas, most urgent first.
    pub(crate) fn iter(&self) -> btree_set::Iter<'_, QueueKey> {
        self.keys.iter()
    }

    /// Returns the most urgent pizza.
    pub(crate) fn first(&self) -> Option<&QueueKey> {
        self.keys.first()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::recipe::built_in_menu;

    fn key(slack: i64) -> QueueKey {
        (0, slack, PizzaId { order: slack as u64, item: 0, generation: 0 })
    }

    #[test]
    fn cached_total_equals_recomputed_total_after_each_change() {
        let menu = built_in_menu();
        let recipe_of = |id: PizzaId| menu.get(id.order as usize % menu.len());
        let mut queue = Queue::default();
        // Insert keys at the back, at the front and in the middle. Then remove them from both ends.
        let order =
            (0..200).map(|n| 1_000 + n * 7).chain((0..50).map(|n| 900 - n * 3)).chain((0..50).map(|n| 1_003 + n * 7));
        let keys: Vec<_> = order.map(key).collect();
        for key in &keys {
            queue.insert(*key);
            let recomputed: Mix = queue.iter().take(LOOK_AHEAD).filter_map(|key| recipe_of(key.2)).collect();
            assert_eq!(queue.most_urgent_work(recipe_of), recomputed);
        }
        for key in keys.iter().step_by(2).chain(keys.iter().rev()) {
            queue.remove(*key);
            let recomputed: Mix = queue.iter().take(LOOK_AHEAD).filter_map(|key| recipe_of(key.2)).collect();
            assert_eq!(queue.most_urgent_work(recipe_of), recomputed);
        }
        assert!(queue.is_empty());
    }
}
