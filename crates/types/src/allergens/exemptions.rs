//! Limits an allergy to some dishes of an order.
//!
//! The order's allergy applies to every dish, and only the exceptions are stored. A new or changed dish is therefore checked, and so is
//! every dish in a program that does not know the exceptions.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Allergy;
use crate::Item;
use crate::dish::Allergens;

/// A person's statement outranks the automatic changes that were made to an earlier one in the meantime.
const STATEMENT_STEP: u64 = 1_000;

type Dishes = BTreeMap<String, Vec<Allergens>>;

/// The allergens of an order's allergy that some dishes may have, because they are for other guests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = AllergenExemptions)]
#[non_exhaustive]
pub struct Exemptions {
    /// Of two copies, the one with the higher revision holds.
    revision: u64,
    /// By the digest of an item, with one entry for each such item in the order.
    #[schema(value_type = BTreeMap<String, Vec<Vec<String>>>)]
    dishes: Dishes,
}

impl Exemptions {
    pub fn is_unused(&self) -> bool {
        self.revision == 0
    }

    /// Ends all exemptions, also in each copy with which this one is merged.
    pub fn clear(&mut self) {
        self.dishes.clear();
    }

    pub(super) fn merge(&mut self, other: &Self) {
        if other.revision > self.revision {
            self.clone_from(other);
        } else if other.revision == self.revision && other.dishes != self.dishes {
            // Two people have said different things at the same time.
            self.dishes.clear();
        }
    }

    fn replace(&mut self, mut dishes: Dishes, step: u64) {
        dishes.retain(|_, copies| copies.iter().any(|exempt| !exempt.is_empty()));
        if dishes != self.dishes {
            *self = Self { revision: self.revision.saturating_add(step), dishes };
        }
    }
}

impl Allergy {
    /// Adds allergens that every dish must avoid, and those of single items. Unless `by_item` is empty, it replaces the exemptions.
    pub fn restate(&mut self, for_all: &Allergens, items: &[Item], by_item: &[Allergens]) {
        let named: Allergens = by_item.iter().flatten().cloned().collect();
        let mut dishes = if by_item.is_empty() { self.exemptions.dishes.clone() } else { Dishes::new() };
        for (item, own) in items.iter().zip(by_item) {
            dishes.entry(digest_item(item)).or_default().push(&named - own);
        }
        dishes.values_mut().flatten().for_each(|exempt| exempt.retain(|allergen| !for_all.contains(allergen)));
        self.exemptions.replace(dishes, STATEMENT_STEP);
        self.avoid.extend(named.into_iter().chain(for_all.iter().cloned()));
    }

    /// Follows a change of the order's items. If one of two equal items is removed, the other may be for either guest,
    /// so it avoids both allergies.
    pub fn align(&mut self, items: &[Item]) {
        let mut dishes = self.exemptions.dishes.clone();
        let digests: Vec<String> = items.iter().filter(|_| !dishes.is_empty()).map(digest_item).collect();
        for (digest, copies) in &mut dishes {
            let count = digests.iter().filter(|own| *own == digest).count();
            if count < copies.len() {
                let shared = copies.drain(..).reduce(|one, other| &one & &other).unwrap_or_default();
                copies.resize(count, shared);
            }
            copies.resize(count, Allergens::new());
        }
        self.exemptions.replace(dishes, 1);
    }

    /// Returns the allergens that each of an order's items must avoid.
    pub fn list_avoided<'a>(&self, items: impl IntoIterator<Item = &'a Item>) -> Vec<Allergens> {
        let mut left: BTreeMap<_, _> = self.exemptions.dishes.iter().map(|(key, all)| (key, all.iter())).collect();
        let mut take = |item| if left.is_empty() { None } else { left.get_mut(&digest_item(item))?.next() };
        items.into_iter().map(|item| take(item).map_or_else(|| self.avoid.clone(), |own| &self.avoid - own)).collect()
    }

    /// Returns true if each item already avoids everything that `other` asks of it.
    pub fn includes(&self, other: &Self, items: &[Item]) -> bool {
        let asked = other.list_avoided(items);
        self.list_avoided(items).iter().zip(&asked).all(|(own, asked)| asked.is_subset(own))
    }
}

/// FNV-1a of the item's JSON. The item itself could double the size of an order. Rows store the result, so it must never change.
fn digest_item(item: &Item) -> String {
    let json = serde_json::to_vec(item).expect("an item has only text keys");
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
    format!("{:016x}", json.iter().fold(0xcbf2_9ce4_8422_2325, step))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_items(names: &str) -> Vec<Item> {
        names.split(' ').map(|name| name.parse().unwrap()).collect()
    }

    fn avoid_nuts_in_first(names: &str) -> Allergy {
        let mut allergy = Allergy::default();
        let by_item = [Allergy::parse_name("nuts").unwrap(), Allergens::new()];
        allergy.restate(&Allergens::new(), &parse_items(names), &by_item);
        allergy
    }

    fn change_items(allergy: &mut Allergy, names: &str) -> Vec<usize> {
        allergy.align(&parse_items(names));
        allergy.list_avoided(&parse_items(names)).iter().map(Allergens::len).collect()
    }

    #[test]
    fn exemption_ends_with_its_dish_and_no_old_copy_revives_it() {
        let old = avoid_nuts_in_first("plain pesto");
        let mut allergy = old.clone();
        assert_eq!(change_items(&mut allergy, "pesto plain pesto"), [0, 1, 1]);
        assert_eq!(change_items(&mut allergy, "plain pesto"), [1, 1]);
        assert!(!allergy.merge(&old));
        assert_eq!(change_items(&mut avoid_nuts_in_first("plain plain"), "plain"), [1]);
    }

    #[test]
    fn allergen_for_all_or_rival_statement_ends_exemption() {
        let mut widened = avoid_nuts_in_first("plain pesto");
        widened.restate(&Allergy::parse_name("nuts").unwrap(), &[], &[]);
        assert_eq!(change_items(&mut widened, "plain pesto"), [1, 1]);
        let mut disputed = avoid_nuts_in_first("plain pesto");
        disputed.merge(&avoid_nuts_in_first("pesto plain"));
        assert_eq!(change_items(&mut disputed, "plain pesto"), [1, 1]);
    }
}
