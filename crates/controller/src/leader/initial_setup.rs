//! Copies the maximum baking time from a node's configuration into the kitchen's state. For a new kitchen, also copies
//! the menu and the settings.
//!
//! A new kitchen starts with the oldest rules version. Settings that need a newer version are applied as soon as all
//! replicas support it (`rules`).

use std::time::Duration;

use tokio::time::timeout;
use tracing::warn;

use brigade_kitchen::recipe::NMinusOne;
use brigade_kitchen::{ClusterId, Command, Kitchen, Recipe, Reply, Rules, Settings};

use super::rules;
use super::tenure::Shared;

/// How long to wait for the replicas to report their supported rules versions. Applies only if a new kitchen's settings
/// need a newer version.
const RULES_TIMEOUT: Duration = Duration::from_secs(5);

/// Shorter timeout that replaces `RULES_TIMEOUT` if the default `n_minus_one` policy is the only setting that needs a newer rules version.
/// A short wait is enough, because the kitchen can safely use the `strict` policy in the meantime.
const POLICY_TIMEOUT: Duration = Duration::from_millis(200);

/// The part of the initial setup that is deferred until a newer rules version is in use.
#[derive(Default)]
pub struct Deferred {
    settings: Option<Settings>,
    recipes: Vec<Recipe>,
}

/// Applies the configured settings and menu to a new kitchen. If an earlier leader crashed while adding the menu, adds the remaining
/// recipes.
///
/// Returns any settings and recipes that had to be deferred. They are deferred if they need a newer rules version, and a replica is
/// unavailable or is running an older release.
pub(super) async fn set_up_kitchen(shared: &Shared) -> Deferred {
    let (is_new, is_bare, missing) = shared.node.with_kitchen(|k| {
        let is_new = k.meta().ended.iter().sum::<u64>() == 0 && k.orders().next().is_none();
        let missing: Vec<_> = shared.options.menu.iter().filter(|r| is_missing(k, r)).cloned().collect();
        (is_new, k.known_recipes().next().is_none(), missing)
    });
    if !is_new {
        return Deferred::default();
    }
    let wanted = &shared.options.settings;
    let needed_by_settings = Settings { n_minus_one: NMinusOne::Strict, ..wanted.clone() }.since();
    let needed = missing.iter().map(Recipe::since).fold(needed_by_settings, Rules::max);
    if is_bare {
        let _ = timeout(RULES_TIMEOUT, rules::raise_version_to(shared, needed)).await;
        let _ = timeout(POLICY_TIMEOUT, rules::raise_version_to(shared, wanted.since())).await;
    }
    let settings = wanted.under(shared.node.with_kitchen(Kitchen::rules));
    let deferred = (settings != *wanted).then(|| wanted.clone());
    if needed_by_settings > shared.node.with_kitchen(Kitchen::rules) {
        warn!(
            "Some configured settings need rules version {}, which some replicas do not support yet. They take effect as soon as all replicas support it",
            needed_by_settings
        );
    }
    let rules = shared.node.with_kitchen(Kitchen::rules);
    let (missing, later): (Vec<_>, Vec<_>) = missing.into_iter().partition(|recipe| recipe.since() <= rules);
    if !later.is_empty() {
        warn!("Some configured recipes need rules version {needed}. They are added as soon as all replicas support it");
    }
    let settings = is_bare.then_some(Command::Configure { settings });
    let recipes = missing.into_iter().map(|recipe| Command::PutRecipe { recipe });
    for command in settings.into_iter().chain(recipes) {
        if !propose_setup(shared, command).await {
            return Deferred::default();
        }
    }
    Deferred { settings: deferred, recipes: later }
}

/// Returns true if the kitchen has never had this recipe. A recipe that an operator has removed is not considered missing.
fn is_missing(kitchen: &Kitchen, recipe: &Recipe) -> bool {
    kitchen.known_recipes().all(|known| known.id != recipe.id)
}

/// Sets the cluster ID and the maximum baking time. Also applies any deferred settings that the current rules version supports. Called when
/// a tenure begins and each time the rules version is raised.
pub(super) async fn apply_deferred_settings(shared: &Shared, deferred: &mut Deferred) {
    let (rules, ceiling) = shared.node.with_kitchen(|k| (k.rules(), k.meta().bake_ms_max));
    if rules >= Rules::CLUSTER_ID {
        identify_cluster(shared).await;
    }
    let bake_ms_max = shared.options.bake_ms_max;
    if rules >= Rules::SAFE_FOOD && ceiling != Some(bake_ms_max) {
        propose_setup(shared, Command::LimitBakes { bake_ms_max }).await;
    }
    for recipe in deferred.recipes.extract_if(.., |recipe| recipe.since() <= rules).collect::<Vec<_>>() {
        if shared.node.with_kitchen(|kitchen| is_missing(kitchen, &recipe)) {
            propose_setup(shared, Command::PutRecipe { recipe }).await;
        }
    }
    let Some(settings) = deferred.settings.as_ref().map(|settings| settings.under(rules)) else { return };
    deferred.settings.take_if(|wanted| *wanted == settings);
    let present = shared.node.with_kitchen(|k| k.settings().clone());
    // Don't overwrite changes that an operator has made in the meantime.
    if present != settings && present == settings.under(present.since()) {
        propose_setup(shared, Command::Configure { settings }).await;
    }
}

/// Assigns the cluster a random ID if it does not have one yet.
async fn identify_cluster(shared: &Shared) {
    while shared.node.with_kitchen(|k| k.cluster().id.is_none()) {
        if shared.propose(Command::IdentifyCluster { id: ClusterId(rand::random()) }).await != Some(Reply::Done) {
            tokio::time::sleep(super::RETRY).await;
        }
    }
}

/// Proposes a command. Returns false if the command was not confirmed. See `Shared::propose`.
async fn propose_setup(shared: &Shared, command: Command) -> bool {
    match shared.propose(command).await {
        Some(Reply::Refused(refusal)) => {
            warn!(%refusal, "The kitchen rejected the configured menu or settings: {refusal}")
        }
        Some(_) => {}
        None => return false,
    }
    true
}
