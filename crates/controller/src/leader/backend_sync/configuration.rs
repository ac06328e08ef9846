//! Converts the backend's configuration into commands. A part that can't be applied is reported to the backend, and blocks nothing else.

use std::collections::BTreeSet;

use brigade_kitchen::backend::configuration::{RECIPE_BYTES_MAX, read_recipe, read_settings};
use brigade_kitchen::backend::following::{Occasion, SentRecipe};
use brigade_kitchen::backend::originals::{OriginalsChange, Part};
use brigade_kitchen::{Command, Kitchen, MenuChange};
use brigade_protocol::Id;
use brigade_protocol::exchange::Configuration;

const _: () = assert!(RECIPE_BYTES_MAX + 2_048 <= brigade_replica::Options::COMMAND_BYTES_MAX);

/// Maximum number of parts in one command, so that the command fits in a log entry.
const PARTS_MAX: usize = 500;
/// Length of the longest name that is treated as a setting.
const NAME_BYTES_MAX: usize = 48;

/// The name of a part, with either the command to propose or the reason why there is none.
type Step = (String, Result<Command, String>);

pub(super) fn list_steps(kitchen: &Kitchen, configuration: &Configuration) -> Vec<Step> {
    let replaced = list_parts(configuration.recipes.keys(), configuration.settings.keys());
    let restored = list_parts(&configuration.restore_recipes, &configuration.restore_settings);
    let mut steps = track_originals(kitchen, &replaced, &restored);
    let change = |(name, body)| {
        let occasion =
            if configuration.rolled_back_recipes.contains(name) { Occasion::Rollback } else { Occasion::Change };
        Some((format!("recipe {name}"), change_recipe(kitchen, name, body, occasion).transpose()?))
    };
    // A dish that leaves the menu gets the corrections of its toppings only once it has left.
    let (removed, stored): (Vec<_>, Vec<_>) = configuration.recipes.iter().partition(|(_, body)| body.is_null());
    steps.extend(removed.into_iter().chain(stored).filter_map(change));
    if !configuration.settings.is_empty() {
        let settings = read_settings(kitchen.settings(), &configuration.settings).map_err(|fault| fault.why);
        let command = settings.and_then(|settings| check_rules(kitchen, Command::Configure { settings }));
        steps.push(("settings".to_owned(), command));
    }
    // Restores come last, because `Configure` contains the present value of every setting.
    let restore =
        |part: &Part| ("rollback".to_owned(), Ok(Command::ChangeOriginals(OriginalsChange::Restore(part.clone()))));
    steps.extend(kitchen.originals().filter(|part| restored.contains(part) && !replaced.contains(part)).map(restore));
    steps
}

fn list_parts<'a>(
    recipes: impl IntoIterator<Item = &'a Id>,
    settings: impl IntoIterator<Item = &'a String>,
) -> BTreeSet<Part> {
    let recipes = recipes.into_iter().filter_map(|id| id.to_string().try_into().ok()).map(Part::Recipe);
    let settings = settings.into_iter().filter(|name| name.len() <= NAME_BYTES_MAX).cloned().map(Part::Setting);
    recipes.chain(settings).collect()
}

/// Returns the commands that keep the values which the backend is about to replace, and forget those that it no longer manages.
fn track_originals(kitchen: &Kitchen, replaced: &BTreeSet<Part>, restored: &BTreeSet<Part>) -> Vec<Step> {
    let kept: BTreeSet<Part> = kitchen.originals().cloned().collect();
    let new: Vec<Part> = replaced.difference(&kept).cloned().collect();
    let left: Vec<Part> = kept.difference(replaced).filter(|part| !restored.contains(part)).cloned().collect();
    let keep = new.chunks(PARTS_MAX).map(|parts| OriginalsChange::Keep(parts.to_vec()));
    let forget = left.chunks(PARTS_MAX).map(|parts| OriginalsChange::Forget(parts.to_vec()));
    keep.chain(forget).map(|change| ("originals".to_owned(), Ok(Command::ChangeOriginals(change)))).collect()
}

/// Returns the commands that tell the kitchen which recipes it has applied under older rules.
pub(super) fn list_baseline_steps(kitchen: &Kitchen, configuration: &Configuration) -> Vec<Step> {
    let note = |(name, body)| {
        Some((format!("recipe {name}"), Ok(change_recipe(kitchen, name, body, Occasion::Baseline).ok()??)))
    };
    configuration.recipes.iter().filter_map(note).collect()
}

/// Returns the command that updates a recipe, or removes the recipe if `body` is null. Returns None if there is nothing to do.
fn change_recipe(
    kitchen: &Kitchen,
    name: &Id,
    body: &serde_json::Value,
    occasion: Occasion,
) -> Result<Option<Command>, String> {
    let mut recipe =
        (!body.is_null()).then(|| read_recipe(name.as_str(), body)).transpose().map_err(|fault| fault.why)?;
    recipe.iter_mut().for_each(|recipe| recipe.fit_allergens_to(kitchen.rules()));
    let Ok(id) = name.to_string().try_into() else { return Ok(None) };
    let command = match recipe {
        _ if kitchen.rules().follows_recipes() => {
            let sent = SentRecipe { id, recipe: recipe.map(Box::new), occasion };
            return Ok(kitchen.is_news(&sent).then_some(Command::FollowRecipe(sent)));
        }
        Some(recipe) => Command::PutRecipe { recipe },
        None if kitchen.recipe(&id).is_some() => Command::ChangeMenu(MenuChange::RemoveRecipe { recipe: id }),
        None => return Ok(None),
    };
    check_rules(kitchen, command).map(Some)
}

/// Rejects a command that some replicas don't support yet. Proposing it would fail, and the rest of the backend's response would not be
/// applied. That would block all orders until the upgrade is complete.
fn check_rules(kitchen: &Kitchen, command: Command) -> Result<Command, String> {
    match command.since() > kitchen.rules() {
        true => Err(format!("it needs rules version {}: upgrade all replicas, then send it again", command.since())),
        false => Ok(command),
    }
}
