//! Reads and tidies a recipe's statements about allergens.

use std::collections::BTreeMap;

use crate::allergens::{ASK_STAFF, AllergenDetails, Law, Statement};
use crate::dish::Allergens;
use crate::ids::OptionId;
use crate::{Item, Recipe, Rules};

/// Limits for the named kinds in one statement. Each pizza's row and each report to the backend repeats them.
const KINDS_MAX: usize = 48;
const KIND_CHARS_MAX: usize = 40;

impl Recipe {
    /// Returns the statement for the dish without toppings.
    pub fn state_allergens(&self) -> Statement {
        let list = Statement::new(self.allergens.clone(), self.allergen_details.clone(), self.allergens_unconfirmed);
        let is_written = !list.allergens.is_empty() && !list.is_undeclared(self.kind);
        self.add_coverage(list, self.free_of.as_ref(), is_written)
    }

    /// Returns the statement for a topping. It is unconfirmed if the dish is.
    pub fn state_option_allergens(&self, id: &OptionId) -> Option<Statement> {
        let details = self.option_allergen_details.get(id).cloned().unwrap_or_default();
        let is_unconfirmed = self.allergens_unconfirmed || self.allergens.iter().any(|tag| tag.as_str() == ASK_STAFF);
        let list = Statement::new(self.options.get(id)?.allergens.clone(), details, is_unconfirmed);
        let is_written = !list.allergens.is_empty();
        Some(self.add_coverage(list, self.option_free_of.get(id), is_written))
    }

    /// Returns the statements for the dish, and for each topping that a guest can add.
    pub fn list_statements(&self) -> impl Iterator<Item = Statement> {
        let toppings = self.options.iter().filter(|(_, option)| option.quantity_max > 0);
        toppings.filter_map(|(id, _)| self.state_option_allergens(id)).chain([self.state_allergens()])
    }

    /// Returns the unknown allergens of each topping that a guest can add, if it has any.
    pub fn list_unknown_in_toppings(&self) -> BTreeMap<OptionId, Allergens> {
        let toppings = self.options.iter().filter(|(_, option)| option.quantity_max > 0);
        let unknown = toppings.filter_map(|(id, _)| Some((id.clone(), self.state_option_allergens(id)?.unknown)));
        unknown.filter(|(_, unknown)| !unknown.is_empty()).collect()
    }

    fn add_coverage(&self, list: Statement, free_of: Option<&Allergens>, is_written: bool) -> Statement {
        match free_of {
            None if is_written => list.with_law(self.allergen_law.unwrap_or(Law::Eu)),
            free_of => list.with_free_of(free_of.unwrap_or(&Allergens::new())),
        }
    }

    /// Returns the statement for an item. Omitting a topping never removes an allergen, because traces may remain.
    pub(crate) fn state_item_allergens(&self, item: &Item) -> Statement {
        let mut statement = self.state_allergens();
        let added = item.options.iter().filter(|choice| choice.is_added());
        added.filter_map(|choice| self.state_option_allergens(&choice.id)).for_each(|own| statement.merge(&own));
        statement
    }

    /// Makes the lists of allergens agree with their details. `old` is the recipe that this one replaces.
    ///
    /// A program that knows no details removes an allergen from the list alone, so unchanged details follow the list. Otherwise, the list
    /// follows the details.
    pub fn reconcile_allergens(&mut self, old: Option<&Self>) {
        reconcile(&mut self.allergens, &mut self.allergen_details, old.map(|old| &old.allergen_details));
        self.option_allergen_details.retain(|id, details| {
            let Some(option) = self.options.get_mut(id) else { return false };
            reconcile(&mut option.allergens, details, old.and_then(|old| old.option_allergen_details.get(id)));
            !details.is_empty()
        });
        let statement = self.state_allergens();
        self.allergens = statement.allergens;
        self.allergens_unconfirmed = statement.is_unconfirmed;
        if let Some(old) = old.filter(|old| old.allergen_law == Some(Law::Us) && self.allergen_law != old.allergen_law)
        {
            self.keep_coverage(old);
        }
        // A listed allergen must become unknown, not free, if its list is lost.
        self.free_of.iter_mut().for_each(|free_of| free_of.retain(|tag| !self.allergens.contains(tag)));
        self.option_free_of.retain(|id, free_of| {
            self.options.get(id).inspect(|option| free_of.retain(|tag| !option.allergens.contains(tag))).is_some()
        });
    }

    /// A list that was written under a narrower law says nothing about the further allergens of a wider one.
    fn keep_coverage(&mut self, old: &Self) {
        if self.allergens == old.allergens {
            self.free_of.get_or_insert_with(|| old.state_allergens().list_free());
        }
        for (id, option) in &self.options {
            if let Some(own) = old.state_option_allergens(id).filter(|own| own.allergens == option.allergens) {
                self.option_free_of.entry(id.clone()).or_insert_with(|| own.list_free());
            }
        }
    }

    /// Expresses the allergens in the fields that a kitchen with these rules has. The result is never less cautious.
    pub fn fit_allergens_to(&mut self, rules: Rules) {
        if !rules.keeps_precautions() {
            self.remove_precautions.clear();
        }
    }

    /// Rejects kinds that would not fit on a label, and a `free_of` with a word that would cover nothing.
    pub(crate) fn check_allergen_kinds(&self) -> Result<(), String> {
        let known = Law::Eu.list_allergens();
        if let Some(tag) =
            self.free_of.iter().chain(self.option_free_of.values()).flatten().find(|tag| !known.contains(tag))
        {
            let known = Vec::from_iter(known.iter().map(ToString::to_string)).join(", ");
            return Err(format!("free_of has {tag}: use only {known}"));
        }
        for details in self.option_allergen_details.values().chain([&self.allergen_details]) {
            let kinds: Vec<_> = details.list_entries().flat_map(|(_, kinds)| kinds).collect();
            let is_short = |kind: &&String| (1..=KIND_CHARS_MAX).contains(&kind.chars().count());
            if kinds.len().max(details.list_entries().count()) > KINDS_MAX || !kinds.iter().all(is_short) {
                return Err(format!(
                    "allergen_details: use at most {KINDS_MAX} kinds of 1 to {KIND_CHARS_MAX} characters"
                ));
            }
            kinds.into_iter().try_for_each(|kind| crate::text::refuse_controls("allergen_details", kind))?;
        }
        Ok(())
    }
}

fn reconcile(allergens: &mut Allergens, details: &mut AllergenDetails, old: Option<&AllergenDetails>) {
    if old == Some(details) {
        details.retain(|allergen| allergens.contains(allergen));
    }
    allergens.extend(details.list_entries().map(|(allergen, _)| allergen.clone()));
}
