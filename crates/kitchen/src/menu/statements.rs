//! Reads and tidies a recipe's statements about allergens. Their details and their confirmation exist since rules version 10.

use crate::allergens::{AllergenDetails, Statement};
use crate::dish::Allergens;
use crate::ids::OptionId;
use crate::{Item, Recipe, Rules};

/// Limits for the named kinds in one statement. Each pizza's row and each report to the backend repeats them.
const KINDS_MAX: usize = 48;
const KIND_CHARS_MAX: usize = 40;

impl Recipe {
    /// Returns the statement for the dish without toppings.
    pub fn state_allergens(&self) -> Statement {
        Statement::new(self.allergens.clone(), self.allergen_details.clone(), self.allergens_unconfirmed)
    }

    /// Returns the statement for a topping. It is unconfirmed if the dish is.
    pub fn state_option_allergens(&self, id: &OptionId) -> Option<Statement> {
        let details = self.option_allergen_details.get(id).cloned().unwrap_or_default();
        Some(Statement::new(self.options.get(id)?.allergens.clone(), details, self.state_allergens().is_unconfirmed))
    }

    /// Returns the statement for an item. Omitting a topping never removes an allergen, because traces may remain.
    pub fn state_item_allergens(&self, item: &Item) -> Statement {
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
    }

    /// Expresses the allergens in the fields that a kitchen with these rules has. The result is never less cautious.
    pub fn fit_allergens_to(&mut self, rules: Rules) {
        if !rules.knows_allergies() {
            self.reconcile_allergens(None);
            self.allergens = self.state_allergens().list_tags();
            self.allergens_unconfirmed = false;
            self.allergen_details = AllergenDetails::default();
            self.option_allergen_details.clear();
        }
    }

    pub(super) fn has_allergen_details(&self) -> bool {
        self.allergens_unconfirmed || !self.allergen_details.is_empty() || !self.option_allergen_details.is_empty()
    }

    /// Rejects kinds that would not fit on a label.
    pub(crate) fn check_allergen_kinds(&self) -> Result<(), String> {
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
