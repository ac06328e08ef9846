//! The recipes for all kitchens as one menu. A change of it is a rollout, so it can be tried in a group and rolled back.

use serde_json::Value;

use brigade_api::backend::rollout::RolloutBody;
use brigade_api::menu::{MenuDocumentBody, MenuFinding};
use brigade_api::menu_reading::ImportPreview;
use brigade_api::{FieldError, Message};
use brigade_kitchen::backend::configuration::read_recipe;
use brigade_kitchen::{Recipe, RecipeId};
use brigade_menu::{Menu, Review, collect_menu, describe_recipe};
use brigade_protocol::Id;
use brigade_web::menu::convert;

use super::editor::Configurations;
use super::progress::Checked;
use super::{ConfigurationError, Document};
use crate::store::{AuditEntry, Error};

/// Maximum number of warnings about the recipes in one request.
const WARNINGS_MAX: usize = 100;

impl Configurations {
    /// Returns the menu, and the version of the configuration that contains it.
    pub(crate) async fn read_menu(&self) -> Result<(Menu, u64), Error> {
        let stored = self.core.store().configuration("").await?;
        Ok((collect_menu(stored.document.recipes.iter().filter_map(read_entry)), stored.version))
    }

    /// Shows what the menu that `read` returns would change.
    pub(crate) async fn preview_menu(
        &self,
        read: impl FnOnce(&Menu) -> Review + Send + 'static,
    ) -> Result<ImportPreview, ConfigurationError> {
        let (present, revision) = self.read_menu().await?;
        let (mut review, present) = convert(move || (read(&present), present)).await;
        if review.errors.is_empty() && !review.is_unchanged() {
            let quote = |reason: String| MenuFinding::from(Message::new("import.other").with("reason", reason));
            match self.check_rollout(describe_change(&review)).await {
                // The review has the likely mistakes in the recipes already.
                Ok(Checked { losses, about_kitchens, .. }) => {
                    review.warnings.splice(0..0, losses);
                    review.warnings.extend(about_kitchens.into_iter().map(quote));
                }
                Err(ConfigurationError::Invalid(error)) => review.errors.push(quote(error.to_string())),
                Err(error) => return Err(error),
            }
        }
        Ok(convert(move || review.into_import_preview(&present, revision)).await)
    }

    /// Starts a rollout with the differences between a menu and the present one. Returns the warnings.
    pub(crate) async fn save_menu(
        &self,
        body: MenuDocumentBody,
        entry: AuditEntry,
    ) -> Result<Vec<MenuFinding>, ConfigurationError> {
        let (present, revision) = self.read_menu().await?;
        let review = convert(move || Review::new(&present, body.menu)).await;
        match review.describe_errors() {
            // A request that has already been carried out changes nothing, so its revision does not matter.
            None if review.is_unchanged() => return Ok(review.warnings),
            _ if revision != body.revision => return Err(ConfigurationError::MenuChanged),
            Some(why) => return Err(FieldError::new("menu", why).into()),
            None => {}
        }
        let id =
            format!("menu-{revision}-{}", self.core.now().wall).parse().expect("letters, digits and dashes form an ID");
        let change = RolloutBody { group: body.group, start_at: body.start_at, ..describe_change(&review) };
        let (_, checked) = self.add_rollout(id, change, Some(revision), entry).await?;
        Ok(checked.into_iter().flat_map(|checked| checked.losses).chain(review.warnings).collect())
    }
}

/// Returns None for a removed recipe, and for an invalid one that an earlier release has stored.
pub(super) fn read_entry((id, body): (&Id, &Value)) -> Option<Recipe> {
    read_recipe(id.as_str(), body).ok()
}

fn describe_change(review: &Review) -> RolloutBody {
    let changed = review.changed.iter().map(|recipe| (Id::from(&recipe.id), describe_recipe(recipe).into()));
    let removed = review.removed.iter().map(|id: &RecipeId| (Id::from(id), Value::Null));
    RolloutBody { recipes: changed.chain(removed).collect(), ..RolloutBody::default() }
}

/// Returns the likely mistakes in those recipes of `new` that differ from `old`.
pub(crate) fn list_warnings(old: &Document, new: &Document) -> Vec<MenuFinding> {
    let check = |entry: (&Id, &Value)| {
        let before = old.recipes.get_key_value(entry.0).and_then(read_entry);
        Some(brigade_menu::list_warnings(before.as_ref(), &read_entry(entry)?))
    };
    new.recipes
        .iter()
        .filter(|(id, body)| old.recipes.get(*id) != Some(body))
        .filter_map(check)
        .flatten()
        .take(WARNINGS_MAX)
        .collect()
}
