//! States the allergens of a dish or an item, as a kitchen has reported them. Anything that the report lacks counts as unconfirmed.

use std::collections::BTreeSet;

use brigade_kitchen::{Recipe, RecipeId};
use brigade_protocol::allergens::{AllergenDetails, Allergy, Conflict, Statement};
use brigade_protocol::dish::Allergens;
use brigade_protocol::ids::OptionId;
use brigade_protocol::{Id, Item};

use super::directory::Listing;

impl Listing<'_> {
    pub(crate) fn state_dish(&self, recipe: &Id) -> Statement {
        let reported = self.report.menu.get(recipe).map(|offer| &offer.allergens);
        self.add_details(reported, self.find_recipe(recipe).map(Recipe::state_allergens))
    }

    pub(crate) fn state_option(&self, recipe: &Id, option: &OptionId) -> Statement {
        let reported = self.report.menu.get(recipe).and_then(|offer| Some(&offer.options.get(option)?.allergens));
        self.add_details(reported, self.find_recipe(recipe).and_then(|recipe| recipe.state_option_allergens(option)))
    }

    pub(crate) fn state_item(&self, item: &Item) -> Statement {
        let recipe = Id::from(&item.recipe);
        let mut statement = self.state_dish(&recipe);
        for choice in item.options.iter().filter(|choice| choice.is_added()) {
            statement.merge(&self.state_option(&recipe, &choice.id));
        }
        statement
    }

    /// Returns the conflicts that have no decision.
    pub(crate) fn list_open_conflicts(&self, items: &[Item], allergy: &Allergy) -> BTreeSet<Conflict> {
        if allergy.is_empty() {
            return BTreeSet::new();
        }
        let list =
            |(item, avoided): (&Item, Allergens)| Allergy::new(avoided).list_conflicts(item, &self.state_item(item));
        let all = items.iter().zip(allergy.list_avoided(items)).flat_map(list);
        all.filter(|conflict| !allergy.has_accepted(conflict)).collect()
    }

    /// The details count only if they are about the reported allergens.
    fn add_details(&self, reported: Option<&Allergens>, detailed: Option<Statement>) -> Statement {
        let Some(tags) = reported else { return state_unknown() };
        let listed = Statement::new(tags.clone(), AllergenDetails::default(), false);
        detailed.filter(|detailed| detailed.allergens == listed.allergens).unwrap_or(listed)
    }

    fn find_recipe(&self, recipe: &Id) -> Option<&Recipe> {
        let (revision, menu) = self.details.filter(|(_, menu)| !menu.is_empty())?;
        let is_current = crate::configuration::served::find_menu_revision(self.report) == Some(*revision);
        menu.get(&recipe.as_str().parse::<RecipeId>().ok()?).filter(|_| is_current)
    }
}

pub(crate) fn state_unknown() -> Statement {
    Statement::new(Allergens::new(), AllergenDetails::default(), true)
}
