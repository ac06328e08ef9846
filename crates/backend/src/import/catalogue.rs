//! Finds the dishes, sizes and toppings of a kitchen's menu by the names that a platform sends. No name is converted into an ID,
//! because a renamed dish keeps its ID.

use std::collections::BTreeMap;

use brigade_menu::{Ambiguity, Names};
use brigade_protocol::offer::Offer;

use super::{ImportError, refuse};

/// The names in a menu.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Catalogue {
    dishes: Names,
    /// By the ID of their dish.
    sizes: BTreeMap<String, Names>,
    options: BTreeMap<String, Names>,
}

/// The way in which a platform refers to a product.
#[derive(Clone, Copy)]
pub(super) struct Reference<'a> {
    /// A name, or a code if `name` is present.
    pub key: &'a str,
    pub name: Option<&'a str>,
}

impl Catalogue {
    pub fn add_offer(&mut self, id: &str, offer: &Offer) {
        self.dishes.add(id, &offer.title);
        for (all, own) in [(&mut self.sizes, &offer.sizes), (&mut self.options, &offer.options)] {
            let names = all.entry(id.to_owned()).or_default();
            own.iter().for_each(|(id, choice)| names.add(id.as_str(), &choice.title));
        }
    }

    /// Adds the parts of an accepted item that the menu has lost, because a platform repeats the whole order with each change.
    pub(crate) fn add_ordered(&mut self, item: &brigade_types::Item) {
        let dish = item.recipe.as_str();
        self.dishes.add_untitled(dish);
        item.size.iter().for_each(|size| self.sizes.entry(dish.to_owned()).or_default().add_untitled(size.as_str()));
        let options = self.options.entry(dish.to_owned()).or_default();
        item.options.iter().for_each(|choice| options.add_untitled(choice.id.as_str()));
    }

    /// Adds a dish of which a kitchen reports only the ID.
    pub(crate) fn add_untitled(&mut self, id: &str) {
        self.dishes.add_untitled(id);
    }

    pub(super) fn find_dish(&self, reference: Reference<'_>) -> Result<String, ImportError> {
        reference.find_in(Some(&self.dishes))?.ok_or_else(|| ImportError::UnknownDish(reference.key.to_owned()))
    }

    pub(super) fn find_size(&self, dish: &str, name: &str) -> Result<String, ImportError> {
        Reference { key: name, name: None }.find_choice(dish, &self.sizes)
    }

    pub(super) fn find_option(&self, dish: &str, reference: Reference<'_>) -> Result<String, ImportError> {
        reference.find_choice(dish, &self.options)
    }
}

impl Reference<'_> {
    fn find_choice(self, dish: &str, all: &BTreeMap<String, Names>) -> Result<String, ImportError> {
        let unknown = || ImportError::UnknownChoice { dish: dish.to_owned(), name: self.key.to_owned() };
        self.find_in(all.get(dish))?.ok_or_else(unknown)
    }

    fn find_in(self, names: Option<&Names>) -> Result<Option<String>, ImportError> {
        let Some(names) = names else { return Ok(None) };
        let found = match self.name {
            Some(name) => names.find_coded(self.key, name),
            None => names.find(self.key),
        };
        let explain = |Ambiguity { name, ids: [one, other] }| {
            refuse(format!(
                "\"{name:.100}\" could mean {one} or {other}: rename one, or list it under `imports` in the configuration"
            ))
        };
        Ok(found.map_err(explain)?.cloned())
    }
}
