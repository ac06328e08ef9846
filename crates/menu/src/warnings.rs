//! Finds likely mistakes in recipes. A warning never prevents saving.

use std::collections::{BTreeMap, BTreeSet};

use brigade_api::Message;
use brigade_api::menu::MenuFinding;
use brigade_kitchen::menu::Precaution;
use brigade_kitchen::{Gate, Millis, Recipe, RecipeId};
use brigade_types::allergens::ASK_STAFF;
use brigade_types::dish::{Allergens, Times};
use brigade_types::ids::OptionId;
use brigade_types::prices::format_amount;

use crate::values::{ALLERGENS, find_allergen, find_similar, format_duration};
use crate::{Menu, NAMES_MAX, list_names, name_recipe};

/// The usual range of each time, in the order of `Times::NAMES`. A Neapolitan pizza bakes for a minute, and a deep dish for half an hour.
const USUAL_MS: [(Millis, Millis); 6] = [
    (2_000, 1_200_000),
    (500, 120_000),
    (30_000, 2_400_000),
    (2_000, 600_000),
    (30_000, Millis::MAX),
    (1_000, 600_000),
];
/// Number of dishes that a warning about allergens names. Head office's menu has no more.
pub(crate) const ALLERGEN_DISHES_MAX: usize = 500;
const HOLDING_MS_MIN: Millis = 60_000;
/// A price that changes by this factor probably has a misplaced decimal point.
const PRICE_FACTOR: u64 = 5;

/// Returns the warnings for a recipe that is new, or replaces `old`.
pub fn list_warnings(old: Option<&Recipe>, new: &Recipe) -> Vec<MenuFinding> {
    let lost = old.map_or_else(|| Vec::from_iter(check_declared(new)), |old| list_losses(old, new));
    group_by_message(list_oddities(new).into_iter().chain(lost).map(|message| (message, name_recipe(new))))
}

/// Returns the warnings for a change of a menu. An oddity that a dish already had is not reported again.
pub(crate) fn compare_menus(present: &Menu, changed: &[Recipe], removed: &[RecipeId]) -> Vec<MenuFinding> {
    let gone: BTreeSet<&RecipeId> = removed.iter().chain(changed.iter().map(|recipe| &recipe.id)).collect();
    let all = present.values().filter(|recipe| !gone.contains(&recipe.id)).chain(changed);
    let currencies: BTreeSet<&str> = all.filter_map(|recipe| Some(recipe.price.as_ref()?.currency.as_str())).collect();
    let mut messages = Vec::new();
    for new in changed {
        let old = present.get(&new.id);
        let known = old.map(list_oddities).unwrap_or_default();
        let lost = old.map_or_else(|| Vec::from_iter(check_declared(new)), |old| list_losses(old, new));
        let lacks_price = new.price.is_none() && !currencies.is_empty() && old.is_none_or(|old| old.price.is_some());
        let fresh = list_oddities(new).into_iter().filter(|message| !known.contains(message));
        let all = lost.into_iter().chain(fresh).chain(lacks_price.then(|| Message::new("warning.no_price")));
        messages.extend(all.map(|message| (message, name_recipe(new))));
    }
    let mut findings = group_by_message(messages.into_iter());
    if currencies.len() > 1 && !changed.is_empty() {
        findings
            .push(Message::new("warning.currencies").with("currencies", Vec::from_iter(currencies).join(", ")).into());
    }
    findings
}

/// Gives each distinct message the names of its dishes.
pub(crate) fn group_by_message<'a>(messages: impl Iterator<Item = (Message, &'a str)>) -> Vec<MenuFinding> {
    let mut groups = BTreeMap::<_, Vec<&str>>::new();
    for (Message { key, values }, dish) in messages {
        let dishes = groups.entry((rank_warning(&key), key, values)).or_default();
        dishes.extend((dishes.last() != Some(&dish)).then_some(dish));
    }
    let describe = |((_, key, values), dishes): ((_, String, _), Vec<&str>)| {
        let dishes = list_names(&dishes, if is_about_allergens(&key) { ALLERGEN_DISHES_MAX } else { NAMES_MAX });
        Message { key, values }.with("dishes", dishes).into()
    };
    groups.into_iter().map(describe).collect()
}

/// Orders warnings so that a limit on their number never drops a removed allergen.
pub(crate) fn rank_warning(key: &str) -> (bool, bool) {
    (!key.starts_with("warning.allergen_removed"), !is_about_allergens(key))
}

fn is_about_allergens(key: &str) -> bool {
    key.starts_with("warning.allergen")
}

/// Nearly every pizza has gluten, so an empty list is more likely forgotten than true.
fn check_declared(new: &Recipe) -> Option<Message> {
    (new.kind.is_pizza() && new.allergens.is_empty()).then(|| Message::new("warning.allergens_missing"))
}

fn list_oddities(recipe: &Recipe) -> Vec<Message> {
    let allergens = recipe.allergens.iter().chain(recipe.options.values().flat_map(|option| &option.allergens));
    let mut messages: Vec<Message> = allergens.filter_map(|tag| check_allergen(tag.as_str())).collect();
    messages.extend(recipe.state_allergens().is_unconfirmed.then(|| Message::new("warning.allergens_unconfirmed")));
    if recipe.kind.is_pizza() {
        let all = recipe.sizes.values().map(|size| size.times).chain([Times(recipe.list_times().map(Some))]);
        let times = all.flat_map(|times| Times::NAMES.into_iter().zip(times.0).zip(USUAL_MS));
        let holding = (("holding_ms", recipe.holding_ms), (HOLDING_MS_MIN, Millis::MAX));
        messages.extend(times.chain([holding]).filter_map(|((field, ms), usual)| check_time(field, ms?, usual)));
    }
    messages
}

fn check_allergen(tag: &str) -> Option<Message> {
    let known = || ALLERGENS.iter().map(|(tag, _)| *tag);
    if tag == ASK_STAFF || known().any(|known| known == tag) {
        return None;
    }
    let message = match find_allergen(tag).or_else(|| find_similar(tag, known())) {
        Some(meant) => Message::new("warning.allergen_misspelt").with("meant", meant),
        None => Message::new("warning.allergen_unknown"),
    };
    Some(message.with("allergen", tag))
}

fn check_time(field: &str, ms: Millis, (min, max): (Millis, Millis)) -> Option<Message> {
    let message = match (field, ms < min) {
        _ if (min..=max).contains(&ms) => return None,
        ("bake_ms", true) => Message::new("warning.bake_short"),
        ("bake_ms", false) => Message::new("warning.bake_long"),
        (_, true) => Message::new("warning.time_short").with("field", field),
        (_, false) => Message::new("warning.time_long").with("field", field),
    };
    Some(message.with("time", format_duration(ms)))
}

/// Returns a warning for each safeguard that `old` has and `new` lacks.
fn list_losses(old: &Recipe, new: &Recipe) -> Vec<Message> {
    let of_options = old.options.iter().map(|(id, option)| (id, &option.allergens));
    let mut messages = [list_lost_allergens(&old.allergens, of_options, new), list_lost_limits(old, new)].concat();
    messages.extend(list_weakened_allergens(old, new));
    messages.extend(check_price(old, new));
    messages
}

/// Warns of the allergens that stay listed, but become traces or lose a kind.
fn list_weakened_allergens(old: &Recipe, new: &Recipe) -> Vec<Message> {
    let warn = |precaution| {
        let Precaution::Allergen { option, allergen } = precaution else { return None };
        let listed = option.and_then(|id| new.options.get(&id)).map_or(&new.allergens, |option| &option.allergens);
        listed.contains(&allergen).then(|| Message::new("warning.allergen_removed_in_part").with("allergen", allergen))
    };
    old.list_loosened(new).into_iter().filter_map(warn).collect()
}

/// Returns the warning that dishes have kept precautions, or None if none has. Each pair has a stored recipe, and the one that was sent.
pub fn warn_of_kept<'a>(saved: impl Iterator<Item = (&'a Recipe, &'a Recipe)>) -> Option<MenuFinding> {
    let name = |(stored, sent): (&Recipe, &Recipe)| {
        let kept = Vec::from_iter(stored.list_loosened(sent).iter().map(Precaution::to_string));
        (!kept.is_empty()).then(|| format!("{} ({})", name_recipe(stored), kept.join(", ")))
    };
    let dishes: Vec<String> = saved.filter_map(name).collect();
    (!dishes.is_empty())
        .then(|| Message::new("warning.precaution_kept").with("dishes", crate::list_briefly(&dishes)).into())
}

/// Compares the allergens that a dish and its toppings had with those of `new`.
pub(crate) fn list_lost_allergens<'a>(
    of_dish: &Allergens,
    of_options: impl Iterator<Item = (&'a OptionId, &'a Allergens)>,
    new: &Recipe,
) -> Vec<Message> {
    let list_lost = |key: &'static str, old: &Allergens, new: &Allergens| {
        old.difference(new)
            .filter(|tag| tag.as_str() != ASK_STAFF)
            .map(|tag| Message::new(key).with("allergen", tag))
            .collect::<Vec<_>>()
    };
    let mut messages = list_lost("warning.allergen_removed", of_dish, &new.allergens);
    for (before, after) in of_options.filter_map(|(id, before)| Some((before, new.options.get(id)?))) {
        let lost = list_lost("warning.allergen_removed_from_option", before, &after.allergens);
        messages.extend(lost.into_iter().map(|message| message.with("option", &after.title)));
    }
    messages
}

pub(crate) fn list_lost_limits(old: &Recipe, new: &Recipe) -> Vec<Message> {
    let mut messages = Vec::new();
    let list_gates = |recipe: &Recipe| [recipe.gates.prep, recipe.gates.bake, recipe.gates.finish];
    let is_weaker =
        |pair: (Gate, Gate)| matches!(pair, (Gate::Required, Gate::Wanted | Gate::None) | (Gate::Wanted, Gate::None));
    let [prep, bake, finish] = [0, 1, 2].map(|step| is_weaker((list_gates(old)[step], list_gates(new)[step])));
    let loosened = old.list_loosened(new);
    let losses = [
        ("warning.camera_prep", prep),
        ("warning.camera_bake", bake),
        ("warning.camera_finish", finish),
        ("warning.holding_removed", loosened.contains(&Precaution::HoldingLimit)),
        ("warning.temperature_removed", loosened.contains(&Precaution::Temperature)),
    ];
    messages.extend(
        losses.into_iter().filter(|(_, is_lost)| *is_lost && new.kind.is_pizza()).map(|(key, _)| Message::new(key)),
    );
    if old.kind != new.kind {
        messages.push(Message::new(if new.kind.is_pizza() { "warning.now_pizza" } else { "warning.now_side" }));
    }
    messages
}

fn check_price(old: &Recipe, new: &Recipe) -> Option<Message> {
    let (old, new) = old.price.as_ref().zip(new.price.as_ref()).filter(|(old, new)| old.currency == new.currency)?;
    let (low, high) = (u64::from(old.amount.min(new.amount)), u64::from(old.amount.max(new.amount)));
    let [before, after] = [old, new].map(|price| format_amount(price.amount, &price.currency));
    (high > 0 && high >= PRICE_FACTOR * low)
        .then(|| Message::new("warning.price_jump").with("before", before).with("after", after))
}
