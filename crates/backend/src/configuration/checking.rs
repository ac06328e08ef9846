//! Checks recipes and settings before any kitchen gets them, with the functions that the kitchens use.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use brigade_api::FieldError;
use brigade_api::backend::rollout::RolloutState;
use brigade_kitchen::backend::configuration::{Fault, read_recipe, read_settings};
use brigade_kitchen::dish::Price;
use brigade_kitchen::{Rules, Settings};
use brigade_protocol::Id;

use super::Document;
use super::editor::Configurations;
use crate::input::check_new_id;
use crate::kitchens::directory::Listing;
use crate::store::{Error, StoredConfiguration};

/// Maximum number of recipes in a document.
const RECIPES_MAX: usize = 500;
/// Maximum size of a document as JSON. A polled kitchen accepts 1 MiB, which must also hold its own document and new orders.
const BYTES_MAX: usize = 512 << 10;

/// Why a configuration or a rollout was not changed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConfigurationError {
    #[error(transparent)]
    Invalid(#[from] FieldError),
    #[error("there is no rollout {0}: see /v1/rollouts")]
    UnknownRollout(Id),
    #[error("rollout {0} exists with other content: use a new ID for a new rollout")]
    Reused(Id),
    #[error("rollout {id} is {}: {hint}", state.as_str())]
    State { id: Id, state: RolloutState, hint: String },
    #[error("the menu has changed since you read it: read it again, then repeat your change")]
    MenuChanged,
    #[error(transparent)]
    Store(#[from] Error),
}

/// Checks the entries of `new` that differ from `old`, which may be from before such checks. Returns the rules version that they need.
pub(super) fn check_entries(new: &Document, old: &Document) -> Result<Rules, FieldError> {
    let name = |path: String| {
        move |fault: Fault| {
            FieldError::new(
                [path, fault.field].join(".").trim_end_matches('.'),
                brigade_api::wording::reword_error(&fault.why),
            )
        }
    };
    for (id, body) in new.recipes.iter().filter(|(id, body)| old.recipes.get(*id) != Some(body)) {
        check_new_id(id).map_err(|why| FieldError::new("recipes", why))?;
        if !body.is_null() {
            read_recipe(id.as_str(), body).map_err(name(format!("recipes.{id}")))?;
        }
    }
    let settings = new.settings.iter().filter(|(name, value)| old.settings.get(*name) != Some(value));
    let settings = read_settings(&Settings::default(), settings).map_err(name("settings".to_owned()))?;
    let is_invalid = |currency: &str| !Price { amount: 0, currency: currency.to_owned() }.is_valid();
    match new.prices.iter().find(|(_, prices)| is_invalid(&prices.currency)) {
        Some((id, _)) => {
            Err(FieldError::new(format!("prices.{id}.currency"), "use three capital letters, such as EUR"))
        }
        None => Ok(settings.since()),
    }
}

pub(super) fn check_size(document: &Document) -> Result<(), FieldError> {
    let bytes = serde_json::to_vec(document).map_or(0, |json| json.len());
    match document.recipes.len().max(document.prices.len()) <= RECIPES_MAX && bytes <= BYTES_MAX {
        true => Ok(()),
        false => Err(FieldError::new(
            "recipes",
            format!("the menu is too large: use at most {RECIPES_MAX} recipes and {BYTES_MAX} bytes"),
        )),
    }
}

impl Configurations {
    /// Checks a document that is to replace the one of a kitchen, or the global one if `kitchen` is None.
    pub(crate) async fn check_document(&self, kitchen: Option<&Id>, new: &Document) -> Result<(), ConfigurationError> {
        if kitchen.is_none() && !new.prices.is_empty() {
            return Err(FieldError::new(
                "prices",
                "only a single kitchen has its own prices: set price in each recipe",
            )
            .into());
        }
        let all = self.core.store().configuration("").await?.document;
        check_size(new)?;
        let Some(kitchen) = kitchen else {
            check_entries(new, &all)?;
            return Ok(self.check_currencies(&all, new, &self.core.store().configurations().await?)?);
        };
        let own = self.core.store().configuration(kitchen.as_str()).await?.document;
        check_entries(new, &own)?;
        let (directory, now) = (self.kitchens.directory(), self.core.now());
        let listing = directory.find(kitchen, self.core.options(), now);
        Ok(listing.map_or(Ok(()), |listing| check_currency(&listing, [&all, &own], [&all, new]))?)
    }

    /// Checks that no kitchen gets a second currency when the global document changes from `old` to `new`.
    pub(super) fn check_currencies(
        &self,
        old: &Document,
        new: &Document,
        documents: &BTreeMap<String, StoredConfiguration>,
    ) -> Result<(), FieldError> {
        let (directory, none) = (self.kitchens.directory(), Document::default());
        directory.list(self.core.options(), self.core.now()).try_for_each(|kitchen| {
            let own = documents.get(kitchen.id().as_str()).map_or(&none, |stored| &stored.document);
            check_currency(&kitchen, [old, own], [new, own])
        })
    }
}

/// Refuses a change that mixes currencies in a kitchen. `before` and `after` each have the global document and the kitchen's own.
fn check_currency(kitchen: &Listing<'_>, before: [&Document; 2], after: [&Document; 2]) -> Result<(), FieldError> {
    let (id, [all, own]) = (kitchen.id(), after);
    let (old, new) = (list_currencies(kitchen, before), list_currencies(kitchen, after));
    let distinct: BTreeSet<&str> = new.values().copied().collect();
    let changed =
        new.iter().find(|(recipe, currency)| old.get(*recipe) != Some(currency)).filter(|_| distinct.len() > 1);
    if let Some((recipe, _)) = changed {
        let field = if own.prices.contains_key(*recipe) {
            format!("prices.{recipe}")
        } else {
            format!("recipes.{recipe}.price")
        };
        let list = Vec::from_iter(distinct).join(" and ");
        let why = format!("kitchen {id} would have prices in {list}: give each of its recipes a price in one currency");
        return Err(FieldError::new(format!("{field}.currency"), why));
    }
    for (recipe, prices) in &own.prices {
        let mut body = own.recipes.get(recipe).or(all.recipes.get(recipe)).cloned().unwrap_or_default();
        if let Some(extra) = prices.apply_to(&mut body).first() {
            let why = format!("kitchen {id} needs its own surcharge for {extra}, in {}", prices.currency);
            return Err(FieldError::new(format!("prices.{recipe}.surcharges"), why));
        }
    }
    Ok(())
}

/// Returns the currency of each recipe that has a price, once the kitchen has applied both documents to its menu.
fn list_currencies<'a>(kitchen: &Listing<'a>, [all, own]: [&'a Document; 2]) -> BTreeMap<&'a Id, &'a str> {
    let offers = kitchen.report.menu.iter();
    let mut currencies: BTreeMap<_, _> =
        offers.map(|(id, o)| (id, o.price.as_ref().map(|p| p.currency.as_str()))).collect();
    let find = |id: &Id, body: &'a Value| {
        let own = own.prices.get(id).filter(|_| !body.is_null()).map(|prices| prices.currency.as_str());
        own.or(body["price"]["currency"].as_str())
    };
    currencies.extend(all.recipes.iter().chain(&own.recipes).map(|(id, body)| (id, find(id, body))));
    currencies.into_iter().filter_map(|(id, currency)| Some((id, currency?))).collect()
}
