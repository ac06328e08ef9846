//! Compares a change of the configuration with the recipes that the kitchens really serve.
//!
//! A kitchen applies only what head office has changed, and asks its staff before it loses a precaution. One that has yet to finish its
//! upgrade to rules version 12 applies every recipe whole.

use std::collections::{BTreeMap, BTreeSet};

use brigade_api::Message;
use brigade_api::backend::rollout::RolloutState;
use brigade_api::menu::MenuFinding;
use brigade_kitchen::Recipe;
use brigade_kitchen::backend::merging::{Winner, merge_recipes};
use brigade_menu::Losses;
use brigade_protocol::Id;

use super::editor::Configurations;
use super::menu::read_entry;
use super::rollout::Rollout;
use super::{Document, served};
use crate::kitchens::directory::Listing;
use crate::store::{self, Error, MenuStamp};

/// The change to compare.
#[derive(Clone, Copy)]
pub(crate) enum Change<'a> {
    /// A new document for one kitchen, or for all.
    Document(Option<&'a Id>, &'a Document),
    /// A rollout's start, including its release if that is scheduled.
    Start(&'a Rollout),
    Release(&'a Rollout),
    Rollback(&'a Rollout),
}

/// The recipes of one document. None removes a recipe.
type Recipes = BTreeMap<Id, Option<Recipe>>;

/// All documents, before or after the change.
#[derive(Clone, Default)]
struct Documents {
    all: Document,
    trials: Vec<Rollout>,
    own: BTreeMap<String, Document>,
}

/// The same, with each recipe read once.
struct Chain {
    all: Recipes,
    trials: Vec<(Option<Id>, Recipes)>,
    own: BTreeMap<String, Recipes>,
}

/// The kitchens that serve the same menu, and get the same recipes.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Cohort {
    digest: String,
    groups: BTreeSet<Id>,
    /// The kitchen's ID, if it has its own recipes.
    own: String,
    follows_changes: bool,
}

impl Change<'_> {
    fn concerns(self, kitchen: &Listing<'_>) -> bool {
        match self {
            Self::Document(id, _) => id.is_none_or(|id| id == kitchen.id()),
            Self::Start(rollout) => rollout.release_wall.is_some() || rollout.concerns(&kitchen.profile.groups),
            Self::Release(rollout) => rollout.state == RolloutState::Trial,
            Self::Rollback(rollout) => {
                matches!(rollout.state, RolloutState::Trial | RolloutState::Released)
                    && rollout.concerns(&kitchen.profile.groups)
            }
        }
    }

    fn apply_to(self, documents: &mut Documents) {
        match self {
            Self::Document(None, document) => documents.all = document.clone(),
            Self::Document(Some(id), document) => drop(documents.own.insert(id.to_string(), document.clone())),
            Self::Start(rollout) | Self::Release(rollout) => documents.all.apply(&rollout.change),
            Self::Rollback(rollout) => {
                documents.trials.retain(|trial| trial.id != rollout.id);
                if rollout.state == RolloutState::Released {
                    rollout.withdraw_from(&mut documents.all);
                }
            }
        }
    }
}

impl Chain {
    fn read(documents: &Documents) -> Self {
        let read =
            |document: &Document| document.recipes.iter().map(|entry| (entry.0.clone(), read_entry(entry))).collect();
        let own = documents.own.iter().filter(|(_, own)| !own.recipes.is_empty());
        Self {
            all: read(&documents.all),
            trials: documents.trials.iter().map(|trial| (trial.group.clone(), read(&trial.change))).collect(),
            own: own.map(|(kitchen, own)| (kitchen.clone(), read(own))).collect(),
        }
    }

    /// Returns the recipes that the backend sends to a kitchen, in the order of `Layers::merge`.
    fn list_for(&self, kitchen: &str, groups: &BTreeSet<Id>) -> BTreeMap<&Id, Option<&Recipe>> {
        let trials = self.trials.iter().filter(|(group, _)| group.as_ref().is_some_and(|group| groups.contains(group)));
        let layers = [&self.all].into_iter().chain(trials.map(|(_, recipes)| recipes)).chain(self.own.get(kitchen));
        layers.flatten().map(|(id, recipe)| (id, recipe.as_ref())).collect()
    }
}

/// Returns the allergens, sizes, toppings and limits that would go, each with its dishes and kitchens.
pub(crate) async fn list_losses(editor: &Configurations, change: Change<'_>) -> Result<Vec<MenuFinding>, Error> {
    let mut documents = read_documents(editor).await?;
    let before = Chain::read(&documents);
    change.apply_to(&mut documents);
    let (stamps, after) = (editor.core.store().menu_stamps().await?, Chain::read(&documents));
    let mut comparison = Comparison { change, before, after, losses: Losses::default(), cohorts: BTreeMap::new() };
    for kitchen in editor
        .kitchens
        .directory()
        .list(editor.core.options(), editor.core.now())
        .filter(|kitchen| change.concerns(kitchen))
    {
        comparison.compare_report(&kitchen, stamps.get(kitchen.id()));
    }
    for (cohort, kitchens) in std::mem::take(&mut comparison.cohorts) {
        let menu = served::read_menu(editor.core.store(), &kitchens[0]).await?.unwrap_or_default().0;
        let [old, new] =
            [&comparison.before, &comparison.after].map(|chain| chain.list_for(&cohort.own, &cohort.groups));
        for served in menu.values() {
            let id = Id::from(&served.id);
            let (Some(Some(recipe)), base) = (new.get(&id), old.get(&id).copied().flatten()) else { continue };
            let merged =
                base.filter(|_| cohort.follows_changes).map(|base| merge_recipes(base, recipe, served, Winner::Change));
            comparison.losses.compare_limits(&kitchens, served, base, merged.as_ref().unwrap_or(recipe));
        }
    }
    Ok(comparison.losses.into_findings())
}

async fn read_documents(editor: &Configurations) -> Result<Documents, Error> {
    let stored = editor.core.store().configurations().await?;
    let mut own: BTreeMap<_, _> = stored.into_iter().map(|(scope, stored)| (scope, stored.document)).collect();
    let mut trials = editor.core.store().read_with(&(), |c, ()| Box::pin(store::list_unfinished_rollouts(c))).await?;
    trials.retain(|rollout| rollout.state == RolloutState::Trial);
    Ok(Documents { all: own.remove("").unwrap_or_default(), trials, own })
}

struct Comparison<'a> {
    change: Change<'a>,
    before: Chain,
    after: Chain,
    losses: Losses,
    /// The kitchens whose whole menus remain to be compared.
    cohorts: BTreeMap<Cohort, Vec<Id>>,
}

impl Comparison<'_> {
    /// Compares what a kitchen's report has: allergens, sizes and toppings. Whatever the backend does not know gets a warning too.
    fn compare_report(&mut self, kitchen: &Listing<'_>, stamp: Option<&MenuStamp>) {
        let (id, groups, report) = (kitchen.id(), &kitchen.profile.groups, kitchen.report);
        let [old, new] = [&self.before, &self.after].map(|chain| chain.list_for(id.as_str(), groups));
        let follows_changes = kitchen.find_rules().follows_recipes();
        let stamp = stamp.filter(|stamp| served::is_current(stamp.revision, report));
        for (recipe_id, recipe) in new.iter().filter_map(|(id, recipe)| Some((*id, (*recipe)?))) {
            let is_taken_over = !old.contains_key(recipe_id);
            let unknown = match report.menu.get(recipe_id) {
                Some(offer) => {
                    let base = old.get(recipe_id).copied().flatten().filter(|_| follows_changes);
                    self.losses.compare_offer(id, offer, base, recipe);
                    stamp.is_none().then_some("warning.limits_unknown")
                }
                None => (kitchen.row.report.is_none() || report.quotes.contains_key(recipe_id))
                    .then_some("warning.allergens_unknown"),
            };
            if let Some(key) = unknown.filter(|_| is_taken_over) {
                self.losses.add(Message::new(key), recipe, std::slice::from_ref(id));
            }
        }
        if matches!(self.change, Change::Rollback(_)) && !follows_changes {
            let returned = old.iter().filter(|(id, _)| !new.contains_key(*id)).filter_map(|(_, recipe)| *recipe);
            for recipe in returned.filter(|recipe| declares_allergens(recipe)) {
                self.losses.add(Message::new("warning.allergens_own"), recipe, std::slice::from_ref(id));
            }
        }
        if let Some(stamp) = stamp.filter(|_| !new.is_empty()) {
            let has_own = [&self.before, &self.after].iter().any(|chain| chain.own.contains_key(id.as_str()));
            let is_tried = |group: &&Id| self.before.trials.iter().any(|(tried, _)| tried.as_ref() == Some(*group));
            let cohort = Cohort {
                digest: stamp.digest.clone(),
                groups: groups.iter().filter(is_tried).cloned().collect(),
                follows_changes,
                own: if has_own { id.to_string() } else { String::new() },
            };
            self.cohorts.entry(cohort).or_default().push(id.clone());
        }
    }
}

fn declares_allergens(recipe: &Recipe) -> bool {
    !recipe.allergens.is_empty() || recipe.options.values().any(|option| !option.allergens.is_empty())
}
