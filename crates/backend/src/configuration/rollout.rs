//! A change of recipes or settings on its way through the chain: scheduled, on trial in a group, released to all, or rolled back.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use brigade_api::backend::rollout::{Difference, RolloutBody, RolloutState};
use brigade_protocol::Id;

use super::Document;

/// A stored rollout.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Rollout {
    pub id: Id,
    pub state: RolloutState,
    /// The recipes and settings that the rollout replaces.
    pub change: Document,
    pub group: Option<Id>,
    pub start_wall: Option<u64>,
    pub release_wall: Option<u64>,
    /// The configuration version of the latest step. 0 if no kitchen has been sent anything.
    pub version: u64,
    /// The entries of the global document that the release replaced. None before the release.
    pub replaced: Option<Document>,
    pub differences: Vec<Difference>,
    pub added_by: String,
    pub changed_wall: u64,
}

impl Rollout {
    pub(crate) fn new(id: Id, body: RolloutBody, added_by: String, wall: u64) -> Self {
        Self {
            id,
            state: RolloutState::Scheduled,
            change: Document { recipes: body.recipes, settings: body.settings, ..Document::default() }
                .with_whole_numbers(),
            group: body.group,
            start_wall: body.start_at.map(|time| time.0),
            release_wall: body.release_at.map(|time| time.0),
            version: 0,
            replaced: None,
            differences: Vec::new(),
            added_by,
            changed_wall: wall,
        }
    }

    /// Returns the time of the next step that happens by itself.
    pub(crate) fn find_due_wall(&self) -> Option<u64> {
        match self.state {
            RolloutState::Scheduled => Some(self.start_wall.unwrap_or(0)),
            RolloutState::Trial => self.release_wall,
            RolloutState::Released | RolloutState::RolledBack => None,
        }
    }

    pub(crate) fn is_on_trial_in(&self, groups: &BTreeSet<Id>) -> bool {
        self.state == RolloutState::Trial && self.group.as_ref().is_some_and(|group| groups.contains(group))
    }

    /// Returns true if the latest step concerns a kitchen in these groups. Before the release, only the rollout's group is concerned.
    pub(crate) fn concerns(&self, groups: &BTreeSet<Id>) -> bool {
        self.replaced.is_some() || self.group.as_ref().is_none_or(|group| groups.contains(group))
    }

    /// Returns the first recipe or setting that `other` names too.
    pub(crate) fn find_overlap(&self, other: &Document) -> Option<String> {
        let recipe =
            self.change.recipes.keys().find(|id| other.recipes.contains_key(*id)).map(|id| format!("recipes.{id}"));
        let mut settings = self.change.settings.keys().filter(|name| other.settings.contains_key(*name));
        recipe.or_else(|| settings.next().map(|name| format!("settings.{name}")))
    }

    /// Writes the change into the global document, and remembers what it replaces.
    pub(crate) fn release_into(&mut self, all: &mut Document) {
        let (recipes, settings) =
            (pick(&all.recipes, &self.change.recipes), pick(&all.settings, &self.change.settings));
        self.replaced = Some(Document { recipes, settings, ..Document::default() });
        self.differences = super::difference::list_differences(all, &self.change);
        all.apply(&self.change);
    }

    /// Takes a released change out of the global document. Returns false, and changes nothing, if a later change has replaced part of it.
    pub(crate) fn withdraw_from(&self, all: &mut Document) -> bool {
        let Document { recipes, settings, .. } = &self.change;
        if pick(&all.recipes, recipes) != *recipes || pick(&all.settings, settings) != *settings {
            return false;
        }
        all.recipes.retain(|id, _| !recipes.contains_key(id));
        all.settings.retain(|name, _| !settings.contains_key(name));
        self.replaced.iter().for_each(|replaced| all.apply(replaced));
        true
    }
}

/// Returns the entries of `all` that `named` also has.
fn pick<K: Ord + Clone>(all: &BTreeMap<K, Value>, named: &BTreeMap<K, Value>) -> BTreeMap<K, Value> {
    named.keys().filter_map(|name| Some((name.clone(), all.get(name)?.clone()))).collect()
}
