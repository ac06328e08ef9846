//! The menu for a simulation: the built-in menu, the reference set, or recipes from a file.

use anyhow::{Context, Result, bail};
use serde::Deserialize;

use crate::kitchen::Recipe;
use crate::kitchen::recipe::built_in_menu;
use crate::simulate::arrivals::reference_menu;

/// Number of pizzas in the reference set.
const REFERENCE: usize = 150;

/// Source of the recipes.
pub enum Menu {
    /// The menu that a new kitchen starts with.
    BuiltIn,
    /// Random recipes, derived from each run's seed.
    Reference,
    /// Recipes from a file or a kitchen.
    Given(Vec<Recipe>),
}

/// A recipe file. Other sections are ignored, so a controller's configuration file also works.
#[derive(Deserialize)]
struct File {
    menu: Section,
}

#[derive(Deserialize)]
struct Section {
    recipes: Vec<Recipe>,
}

impl Menu {
    /// Returns the predefined menu called `name`. Any other name is treated as a file path.
    pub fn read(name: &str) -> Result<Self> {
        match name {
            "built-in" => Ok(Self::BuiltIn),
            "reference" => Ok(Self::Reference),
            path => {
                let help = "--menu must be built-in, reference or a file";
                let text =
                    std::fs::read_to_string(path).with_context(|| format!("can't read the menu {path} ({help})"))?;
                Self::parse(&text).with_context(|| format!("the menu {path}"))
            }
        }
    }

    fn parse(text: &str) -> Result<Self> {
        let file: File = toml::from_str(text)
            .context("recipes must be written as [[menu.recipes]]; see docs/reference/configuration.md")?;
        Self::given(file.menu.recipes)
    }

    /// Returns a menu with the given recipes, or an error if any of them is invalid.
    pub fn given(recipes: Vec<Recipe>) -> Result<Self> {
        if recipes.is_empty() {
            bail!("it has no recipes");
        }
        for (n, recipe) in recipes.iter().enumerate() {
            recipe.check()?;
            if recipes[..n].iter().any(|r| r.id == recipe.id) {
                bail!("{} is listed twice", recipe.id);
            }
        }
        Ok(Self::Given(recipes))
    }

    /// Returns the recipes for a run. `wanted` overrides the size of the reference set, which has one recipe per pizza.
    pub fn recipes(&self, wanted: Option<usize>, seed: u64) -> Vec<Recipe> {
        match self {
            Self::BuiltIn => built_in_menu(),
            Self::Reference => reference_menu(wanted.unwrap_or(REFERENCE), seed),
            Self::Given(recipes) => recipes.clone(),
        }
    }

    /// Returns a description for the report.
    pub fn name(&self) -> String {
        match self {
            Self::BuiltIn => "built-in menu".to_owned(),
            Self::Reference => "reference menu".to_owned(),
            Self::Given(recipes) if recipes.len() == 1 => "menu with one recipe".to_owned(),
            Self::Given(recipes) => format!("menu with {} recipes", recipes.len()),
        }
    }
}
