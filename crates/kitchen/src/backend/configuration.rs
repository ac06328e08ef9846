//! Reads the recipes and settings in the backend's configuration. The backend checks a change with these functions before it sends it, and
//! the node in charge uses them again. They are not part of `apply`.

use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use brigade_types::error_text;

use crate::message::{Denial, RecipeFlaw, Violation};
use crate::state::rows;
use crate::{Recipe, Refusal, Settings};

/// Maximum size of an encoded recipe. A log entry has room for this and for its other fields.
pub const RECIPE_BYTES_MAX: usize = 62 * 1024;

/// The reason why a recipe or a setting is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{why}")]
pub struct Fault {
    /// Path of the field within the recipe or the settings, such as `sizes.large.title`. Empty if no single field is at fault.
    pub field: String,
    pub why: String,
}

impl Fault {
    fn new(field: &str, why: impl ToString) -> Self {
        Self { field: field.to_owned(), why: why.to_string() }
    }
}

impl From<Denial> for Fault {
    fn from(denial: Denial) -> Self {
        let field = match &denial {
            Denial::Invalid(Violation::RecipeTime { field: name, .. })
            | Denial::Invalid(Violation::Setting { name, .. } | Violation::RetentionSetting { name, .. }) => name,
            Denial::Invalid(Violation::Shelves) => "shelves",
            Denial::Invalid(Violation::Recipe { flaw, .. }) => match flaw {
                RecipeFlaw::Uses { .. } => "uses",
                RecipeFlaw::UsesPct | RecipeFlaw::NegativePrice => "sizes",
                RecipeFlaw::LongCategory { .. } => "category",
                RecipeFlaw::QuantityMax { .. } => "options",
                RecipeFlaw::Currency => "price.currency",
                RecipeFlaw::Temperature { .. } => "bake_temp_c",
                RecipeFlaw::TooManyEntries { .. } | RecipeFlaw::LongOptionTitle => "",
            },
            _ => "",
        };
        Self::new(field, Refusal::from(denial.clone()))
    }
}

/// Reads and checks a recipe. `id` replaces any ID in `body`, and the kitchen assigns the version.
pub fn read_recipe(id: &str, body: &Value) -> Result<Recipe, Fault> {
    let mut fields = body.as_object().ok_or_else(|| Fault::new("", "a recipe must be a JSON object"))?.clone();
    fields.insert("id".to_owned(), id.into());
    fields.remove("version");
    if fields.contains_key("remove_precautions") {
        return Err(Fault::new(
            "remove_precautions",
            "only a request to the kitchen itself can name these: leave them out",
        ));
    }
    // The API shows a null for a topping about which nothing is stated.
    let toppings = fields.get_mut("option_free_of").and_then(Value::as_object_mut);
    toppings.into_iter().for_each(|all| all.retain(|_, free_of| !free_of.is_null()));
    crate::dish::complete_side(id, &mut fields);
    let recipe: Recipe = read_fields(fields)?;
    check_recipe(&recipe).map(|()| recipe)
}

/// Checks everything about a recipe that does not depend on the kitchen.
pub fn check_recipe(recipe: &Recipe) -> Result<(), Fault> {
    recipe.check_texts().map_err(|why| Fault::new("", why))?;
    recipe.validate()?;
    if rows::encode(recipe).len() > RECIPE_BYTES_MAX {
        return Err(Fault::new("", "it is too large: remove options or ingredients"));
    }
    Ok(())
}

/// Returns `present` with some values replaced, and checks the result.
pub fn read_settings<'a>(
    present: &Settings,
    changes: impl IntoIterator<Item = (&'a String, &'a Value)>,
) -> Result<Settings, Fault> {
    let mut fields = present.to_fields();
    fields.extend(changes.into_iter().map(|(name, value)| (name.clone(), value.clone())));
    let settings: Settings = read_fields(fields)?;
    settings.validate()?;
    Ok(settings)
}

fn read_fields<T: DeserializeOwned>(fields: Map<String, Value>) -> Result<T, Fault> {
    serde_path_to_error::deserialize(fields).map_err(|error| {
        let (path, text) = (error.path().to_string(), error.inner().to_string());
        // The list of all expected fields is too long to help.
        let why = error_text::remove_known_fields(&text);
        let missing = error_text::find_missing_field(why);
        let parts: Vec<&str> = [path.trim_matches('.')].into_iter().chain(missing).filter(|p| !p.is_empty()).collect();
        Fault::new(&parts.join("."), why)
    })
}

impl Settings {
    /// Returns the settings as JSON values, by name.
    pub(super) fn to_fields(&self) -> Map<String, Value> {
        match serde_json::to_value(self) {
            Ok(Value::Object(fields)) => fields,
            _ => unreachable!("the settings are a struct whose maps have text keys"),
        }
    }
}
