//! The menu for a simulation: the built-in menu, the randomly generated reference menu, or recipes from a file.

use anyhow::{Context, Result, bail};
use serde_json::{Map, Value, json};

use brigade_api::menu_reading::ReadingQuery;
use brigade_kitchen::Recipe;
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::text::escape_controls;
use brigade_simulate::arrivals::reference_menu;
use brigade_simulate::order_file::decode_text;

/// Default number of recipes in the reference menu.
const REFERENCE: usize = 150;

/// Hint for error messages. It describes the smallest valid menu file.
const FORMAT: &str = "write each recipe as [[menu.recipes]] with id, prep_s, bake_s and finish_s, \
                      or use the output of `brigade ctl --json recipes list`";

/// Source of the recipes.
#[derive(Clone)]
pub enum Menu {
    /// The menu that a new kitchen starts with.
    BuiltIn,
    /// Random recipes, derived from each run's seed.
    Reference,
    /// Recipes from a file or a kitchen.
    Given(Vec<Recipe>),
}

impl Menu {
    /// Returns the predefined menu called `name`. Any other name is treated as a file path.
    pub fn read(name: &str) -> Result<Self> {
        match name {
            "built-in" => Ok(Self::BuiltIn),
            "reference" => Ok(Self::Reference),
            path => {
                let help = "--menu must be built-in, reference or a file";
                let bytes = brigade_host::input::read_bytes(path, brigade_menu::FILE_BYTES_MAX)
                    .with_context(|| format!("can't read the menu file {path} ({help})"))?;
                if is_spreadsheet(path, &bytes) {
                    return Self::import(&bytes).with_context(|| format!("the menu {path}"));
                }
                decode_text(&bytes)
                    .map_err(Into::into)
                    .and_then(|(text, _)| Self::parse(&text))
                    .with_context(|| format!("the menu {path}"))
            }
        }
    }

    /// Reads a spreadsheet as `brigade ctl menu import` does.
    fn import(bytes: &[u8]) -> Result<Self> {
        // The planner ignores prices, so they need no currency. XXX is the code for none.
        let query = ReadingQuery { currency: Some("XXX".to_owned()), ..ReadingQuery::default() };
        let review = brigade_menu::read_spreadsheet(&brigade_menu::Menu::new(), bytes, &query);
        if let Some(errors) = review.describe_errors() {
            bail!("{}", escape_controls(&errors));
        }
        // A simulation serves no guest.
        let is_relevant = |key: &str| {
            !["warning.unread", "warning.allergens_un", "warning.allergens_partial", "warning.law"]
                .iter()
                .any(|start| key.starts_with(start))
        };
        review
            .warnings
            .iter()
            .filter(|warning| is_relevant(&warning.message.key))
            .for_each(|warning| eprintln!("Warning: {}", escape_controls(&warning.to_string())));
        Self::given(review.changed)
    }

    /// Parses TOML or JSON. Other sections are ignored, so a controller's configuration file also works.
    fn parse(text: &str) -> Result<Self> {
        let file: Value = match text.trim_start().starts_with('{') {
            true => brigade_api::json::parse(text.as_bytes()).context(FORMAT)?,
            false => brigade_api::toml_file::parse_untyped(text).context(FORMAT)?,
        };
        reject_stray_recipes(&file)?;
        let recipes = file.pointer("/menu/recipes").or(file.get("items")).and_then(Value::as_array).context(FORMAT)?;
        let parse = |(n, recipe)| parse_recipe(recipe).with_context(|| format!("recipe {} ({FORMAT})", n + 1));
        Self::given(recipes.iter().enumerate().map(parse).collect::<Result<_>>()?)
    }

    /// Returns a menu with the given recipes, or an error if any of them is invalid.
    pub fn given(recipes: Vec<Recipe>) -> Result<Self> {
        if recipes.is_empty() {
            bail!("it has no recipes");
        }
        if !recipes.iter().any(|recipe| recipe.kind.is_pizza()) {
            bail!("it has only sides");
        }
        for (n, recipe) in recipes.iter().enumerate() {
            recipe.check()?;
            if recipes[..n].iter().any(|r| r.id == recipe.id) {
                bail!("{} is listed twice", recipe.id);
            }
        }
        Ok(Self::Given(recipes))
    }

    /// Returns the recipes for a run. `wanted` overrides the number of recipes in the reference menu, so that each simulated pizza can have
    /// its own recipe.
    pub fn recipes(&self, wanted: Option<usize>, seed: u64) -> Vec<Recipe> {
        match self {
            Self::BuiltIn => built_in_menu(),
            Self::Reference => reference_menu(wanted.unwrap_or(REFERENCE), seed),
            Self::Given(recipes) => recipes.iter().filter(|recipe| recipe.kind.is_pizza()).cloned().collect(),
        }
    }

    /// Gives the recipes of a sample menu the oven programs of a line. The user's own recipes keep theirs.
    pub fn adapt(&self, mut recipes: Vec<Recipe>, line: brigade_simulate::LinePlan) -> Vec<Recipe> {
        if let Some(floor) = line.floor.filter(|_| !matches!(self, Self::Given(_))) {
            floor.assign_programs(&mut recipes);
        }
        recipes
    }

    /// Returns the IDs and titles of the sides, which take no time on the line.
    pub fn list_sides(&self) -> Vec<String> {
        let Self::Given(recipes) = self else { return Vec::new() };
        recipes
            .iter()
            .filter(|recipe| !recipe.kind.is_pizza())
            .flat_map(|side| [side.id.to_string(), side.title.clone()])
            .collect()
    }

    /// Returns a description for the report.
    pub fn name(&self) -> String {
        match self {
            Self::BuiltIn => "built-in menu".to_owned(),
            Self::Reference => "reference menu".to_owned(),
            Self::Given(_) if self.recipes(None, 0).len() == 1 => "menu with one recipe".to_owned(),
            Self::Given(_) => format!("menu with {} recipes", self.recipes(None, 0).len()),
        }
    }
}

fn is_spreadsheet(path: &str, bytes: &[u8]) -> bool {
    brigade_menu::is_workbook(bytes)
        || [".csv", ".tsv", ".xlsx"].iter().any(|extension| path.to_ascii_lowercase().ends_with(extension))
}

/// Rejects a misspelt table, which would otherwise drop its recipes from the menu.
fn reject_stray_recipes(file: &Value) -> Result<()> {
    let list_keys = |table: &Value| table.as_object().cloned().unwrap_or_default();
    if let Some(key) = list_keys(&file["menu"]).keys().find(|key| !["recipes", "speed"].contains(&key.as_str())) {
        bail!("{:?} is unknown: {FORMAT}", format!("menu.{key}"));
    }
    let used = if file.pointer("/menu/recipes").is_some() { "menu" } else { "items" };
    match list_keys(file).iter().find(|(key, value)| *key != used && has_recipe(value)) {
        Some((key, _)) => bail!("the table {key:?} has a recipe: {FORMAT}"),
        None => Ok(()),
    }
}

fn has_recipe(value: &Value) -> bool {
    let is_in_table = |(key, value): (&String, &Value)| key == "bake_s" || key == "bake_ms" || has_recipe(value);
    value.as_object().is_some_and(|table| table.iter().any(is_in_table))
        || value.as_array().is_some_and(|values| values.iter().any(has_recipe))
}

/// Parses a recipe whose times may be given in seconds. Fields that have little effect on planning are optional. Their defaults come from
/// the built-in menu.
fn parse_recipe(recipe: &Value) -> Result<Recipe> {
    let mut fields = recipe.as_object().context("it is not a table")?.clone();
    brigade_kitchen::dish::complete_side(recipe["id"].as_str().unwrap_or_default(), &mut fields);
    for step in ["prep", "transfer", "bake", "window", "stale", "finish"] {
        convert_seconds(&mut fields, step)?;
    }
    let (id, usual) = (fields.get("id").context("it has no id")?.clone(), built_in_menu().remove(0));
    let times = [("transfer_ms", usual.transfer_ms), ("window_ms", usual.window_ms), ("stale_ms", usual.stale_ms)];
    let names = [("title", id.clone()), ("oven_program", id)];
    for (name, value) in times.map(|(name, ms)| (name, json!(ms))).into_iter().chain(names) {
        fields.entry(name).or_insert(value);
    }
    Ok(brigade_api::json::convert(fields.into(), "")?)
}

/// Replaces a field such as `bake_s` with `bake_ms`.
fn convert_seconds(fields: &mut Map<String, Value>, step: &str) -> Result<()> {
    let Some(seconds) = fields.remove(&format!("{step}_s")) else { return Ok(()) };
    let seconds =
        seconds.as_f64().filter(|s| *s > 0.0).with_context(|| format!("{step}_s must be a positive number"))?;
    if fields.insert(format!("{step}_ms"), json!((seconds * 1_000.0).round() as u64)).is_some() {
        bail!("it has both {step}_s and {step}_ms: remove one");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const TONNO: &str = "[[menu.recipes]]\nid = 'tonno'\nprep_s = 50\nbake_s = 90.5\nfinish_s = 30\n";

    #[test]
    fn menu_parses_minimal_toml_and_json_output_of_ctl() {
        let tonno = Menu::parse(TONNO).unwrap().recipes(None, 0).remove(0);
        assert_eq!((tonno.prep_ms, tonno.bake_ms, tonno.window_ms), (50_000, 90_500, 60_000));
        let listed = json!({ "items": built_in_menu() }).to_string();
        assert_eq!(Menu::parse(&listed).unwrap().recipes(None, 0), built_in_menu());
    }

    #[test]
    fn menu_rejects_misspelt_table_but_accepts_other_sections() {
        let parse = |more: &str| Menu::parse(&format!("{TONNO}{more}")).map(drop).map_err(|error| error.to_string());
        assert!(parse(&TONNO.replace("recipes", "recipe")).unwrap_err().starts_with("\"menu.recipe\" is unknown"));
        assert!(parse(&TONNO.replace("menu", "menus")).unwrap_err().starts_with("the table \"menus\" has a recipe"));
        assert_eq!(parse("[settings]\npromise_ms = 1"), Ok(()));
    }

    #[test]
    fn menu_rejects_ambiguous_and_unknown_times() {
        let error = |more: &str| format!("{:#}", Menu::parse(&format!("{TONNO}{more}")).err().unwrap());
        assert!(error("bake_ms = 1").contains("both bake_s and bake_ms"));
        assert!(error("window_s = -1").contains("window_s must be a positive number"));
        assert!(error("bake_min = 1").contains("prep_s, bake_s and finish_s"));
    }
}
