//! Gives the state machine the stored settings that it needs, such as the maximum baking time. For a new kitchen, also copies the menu
//! and the settings from the node's configuration.
//!
//! Each step is derived from the replicated state and the configuration, so any leader can finish what another one began. The functions
//! return None if an entry was not confirmed. The tenure then ends, and the next one continues.

use tracing::warn;

use brigade_kitchen::{ClusterId, Command, Kitchen, Recipe, Reply, Rules, Settings};

use super::rules;
use crate::leader::tenure::Shared;

/// Returns true if the kitchen has never had an order.
pub(in crate::leader) fn is_new(kitchen: &Kitchen) -> bool {
    kitchen.meta().ended.iter().sum::<u64>() == 0 && kitchen.orders().next().is_none()
}

/// Prepares the kitchen at the start of a tenure, before any device is instructed.
pub(in crate::leader) async fn set_up_kitchen(shared: &Shared) -> Option<()> {
    let from = shared.node.with_kitchen(Kitchen::rules);
    rules::raise_at_start(shared).await?;
    if shared.node.with_kitchen(|k| is_new(k) || k.meta().is_setting_up) {
        copy_configuration(shared).await?;
    }
    follow_upgrade(shared, from).await
}

/// Applies the configured settings and menu to a new kitchen.
async fn copy_configuration(shared: &Shared) -> Option<()> {
    // A kitchen that is meant to start without a menu is set up once it has its settings.
    let is_complete =
        |k: &Kitchen| k.known_recipes().next().is_some() || (shared.options.menu.is_empty() && k.is_configured());
    let (rules, is_bare) = shared.node.with_kitchen(|k| (k.rules(), !is_complete(k)));
    // An order can arrive as soon as the first recipe is there. The note tells the next leader that the kitchen is still new.
    if is_bare {
        propose(shared, Command::NoteSetup { is_complete: false }).await?;
    }
    let is_setting_up = shared.node.with_kitchen(|k| k.meta().is_setting_up);
    if is_bare || (is_setting_up && !shared.node.with_kitchen(Kitchen::is_configured)) {
        propose(shared, Command::Configure { settings: shared.options.settings.under(rules) }).await?;
    }
    add_missing_recipes(shared, |recipe| recipe.since() <= rules).await?;
    if is_setting_up {
        propose(shared, Command::NoteSetup { is_complete: true }).await?;
    }
    let needed = shared.options.menu.iter().map(Recipe::since).fold(shared.options.settings.since(), Rules::max);
    if needed > rules {
        warn!("The configured menu or settings need rules version {needed}, which some replicas do not support yet");
    }
    Some(())
}

/// Adds the configured recipes that the kitchen has never had. A recipe that an operator has removed stays removed.
async fn add_missing_recipes(shared: &Shared, is_wanted: impl Fn(&Recipe) -> bool) -> Option<()> {
    for recipe in shared.options.menu.iter().filter(|recipe| is_wanted(recipe)) {
        if shared.node.with_kitchen(|k| k.known_recipes().all(|known| known.id != recipe.id)) {
            propose(shared, Command::PutRecipe { recipe: recipe.clone() }).await?;
        }
    }
    Some(())
}

/// Sets the cluster ID, the maximum baking time, the business day and the time zone. Also applies the configured recipes and settings
/// that the rules version `from` did not support, but the current one does. Called when a tenure begins and each time the rules version is
/// raised.
pub(super) async fn follow_upgrade(shared: &Shared, from: Rules) -> Option<()> {
    let meta = shared.node.with_kitchen(Kitchen::meta);
    if meta.cluster.id.is_none() {
        propose(shared, Command::IdentifyCluster { id: ClusterId(rand::random()) }).await?;
    }
    let zone = shared.options.site.tabulate_zone(meta.wall);
    let day = shared.options.site.describe_business_day(zone.clone());
    let is_known = |kitchen: &Kitchen| {
        kitchen.business_day().map_or(day.zone.name == "UTC" && day.starts_minute == 0, |known| *known == day)
    };
    if !shared.node.with_kitchen(is_known) {
        propose(shared, Command::SetBusinessDay(day)).await?;
    }
    if shared.node.with_kitchen(|kitchen| kitchen.hours().is_some_and(|hours| hours.zone != zone)) {
        propose(shared, Command::LocalizeHours { zone }).await?;
    }
    // The limit comes last, because `config::stored` takes it as the sign that the business day is recorded.
    let bake_ms_max = shared.options.bake_ms_max;
    if meta.bake_ms_max != Some(bake_ms_max) {
        propose(shared, Command::LimitBakes { bake_ms_max }).await?;
    }
    add_missing_recipes(shared, |recipe| from < recipe.since() && recipe.since() <= meta.rules).await?;
    match shared.node.with_kitchen(|kitchen| find_deferred_settings(kitchen, &shared.options.settings, from)) {
        Some(settings) => propose(shared, Command::Configure { settings }).await,
        None => Some(()),
    }
}

/// Returns the configured settings if the kitchen still has the part of them that the rules version `from` supported. Settings that an
/// operator has changed are kept.
fn find_deferred_settings(kitchen: &Kitchen, wanted: &Settings, from: Rules) -> Option<Settings> {
    let (present, settings) = (kitchen.settings(), wanted.under(kitchen.rules()));
    (*present == wanted.under(from) && *present != settings).then_some(settings)
}

async fn propose(shared: &Shared, command: Command) -> Option<()> {
    if let Reply::Refused(refusal) = shared.propose(command).await? {
        warn!(%refusal, "The kitchen rejected the configured menu or settings: {refusal}");
    }
    Some(())
}
