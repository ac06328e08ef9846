//! `brigade ctl recipes` and `brigade ctl settings`: show and replace the menu's recipes and the site's settings. `put` reads a complete
//! JSON document, as printed with `--json`.

use std::path::PathBuf;

use clap::Subcommand;
use reqwest::Method;
use serde_json::Value;

use brigade_api::Items;
use brigade_kitchen::backend::configuration::read_recipe;

use crate::confirm::Confirm;
use crate::json_file::JsonFile;
use crate::orders::escape;
use crate::output::table::{pairs, table};
use crate::{Failure, Out, Session, span, text};

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Recipes {
    /// List the recipes on the menu.
    #[default]
    List,
    /// Show a recipe.
    Show {
        /// Recipe ID.
        id: String,
    },
    /// Add or replace a recipe; steps already running use the old version.
    Put {
        /// Recipe ID.
        id: String,
        /// JSON file with the recipe, as printed by `--json recipes show`.
        file: PathBuf,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Take a recipe off the menu; accepted orders are still made.
    Remove {
        /// Recipe ID.
        id: String,
        #[command(flatten)]
        confirm: Confirm,
    },
}

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Settings {
    /// Show all settings.
    #[default]
    Show,
    /// Replace all settings.
    Put {
        /// JSON file with the settings, as printed by `--json settings show`.
        file: PathBuf,
    },
}

pub async fn run(session: &Session, recipes: Recipes, out: Out<'_>) -> Result<(), Failure> {
    match recipes {
        Recipes::List => {
            let answer = session.client.get("/v1/recipes").await?;
            session.print(out, &answer, list)
        }
        Recipes::Show { id } => {
            let answer = session.client.get(&path(&id)).await?;
            session.print(out, &answer, describe)
        }
        Recipes::Remove { id, confirm } => {
            confirm.ask(&format!("take recipe {id} off the menu"))?;
            let answer = session.client.send(Method::DELETE, &path(&id), serde_json::json!({})).await?;
            session.print(out, &answer, |menu| super::describe(menu, &answer))
        }
        Recipes::Put { id, file, confirm } => {
            let mut recipe = JsonFile::read(&file)?;
            // The file may be the output of `show`, so remove its `id` and `version` fields. The ID is sent in the URL path, and the
            // kitchen assigns the version.
            recipe.body.as_object_mut().map(|members| (members.remove("id"), members.remove("version")));
            if confirm.would_ask() {
                confirm_removals(session, &id, &mut recipe.body, &confirm).await?;
            }
            let answer = recipe.put(session, &path(&id)).await?;
            if answer["version"] == 1 {
                warn_of_twin(session, &id).await;
            }
            session.print(out, &answer, |recipe: &Value| {
                let mut fields = recipe.clone();
                let warnings: Option<Vec<_>> =
                    fields.as_object_mut().and_then(|fields| serde_json::from_value(fields.remove("warnings")?).ok());
                describe(&fields) + &super::spreadsheet::list_warnings(&warnings.unwrap_or_default())
            })
        }
    }
}

pub async fn settings(session: &Session, settings: Settings, out: Out<'_>) -> Result<(), Failure> {
    let path = "/v1/kitchen/settings";
    let answer = match settings {
        Settings::Show => session.client.get(path).await?,
        Settings::Put { file } => JsonFile::read(&file)?.put(session, path).await?,
    };
    session.print(out, &answer, describe)
}

fn path(id: &str) -> String {
    format!("/v1/recipes/{}", escape(id))
}

/// Asks before a recipe loses a precaution, and then names it in the request. An invalid recipe is left to the kitchen, which names its
/// error.
async fn confirm_removals(session: &Session, id: &str, body: &mut Value, confirm: &Confirm) -> Result<(), Failure> {
    let recipes = session.client.get("/v1/recipes").await?;
    let read = |body: &Value| {
        let mut body = body.clone();
        body.as_object_mut().map(|fields| fields.remove("warnings"));
        brigade_api::json::make_numbers_whole(&mut body);
        read_recipe(id, &body).ok()
    };
    let old = crate::raw_items(&recipes).iter().find(|recipe| recipe["id"] == id).and_then(read);
    let loosened = old.zip(read(body)).map(|(old, new)| old.list_loosened(&new)).unwrap_or_default();
    if loosened.is_empty() {
        return Ok(());
    }
    let names = Vec::from_iter(loosened.iter().map(ToString::to_string));
    confirm.ask(&format!("remove or weaken {}", names.join(", ")))?;
    body["remove_precautions"] = names.into();
    Ok(())
}

/// Warns if another recipe's ID differs only in its capitals, because the user has probably meant that one.
async fn warn_of_twin(session: &Session, id: &str) {
    let recipes = session.client.get("/v1/recipes").await.unwrap_or_default();
    let mut ids = crate::raw_items(&recipes).iter().filter_map(|recipe| recipe["id"].as_str());
    if let Some(twin) = ids.find(|other| *other != id && other.eq_ignore_ascii_case(id)) {
        eprintln!("Warning: {id} is a second recipe beside {twin}. To undo this: brigade ctl recipes remove {id}");
    }
}

/// The fields that the list shows. The kitchen's own type would refuse a recipe of a newer release.
#[derive(serde::Deserialize)]
struct ListedRecipe {
    id: String,
    title: String,
    prep_ms: u64,
    bake_ms: u64,
    window_ms: u64,
    finish_ms: u64,
    oven_program: String,
}

fn list(recipes: &Items<ListedRecipe>) -> String {
    let row = |recipe: &ListedRecipe| {
        let [prep, bake, window, finish] =
            [recipe.prep_ms, recipe.bake_ms, recipe.window_ms, recipe.finish_ms].map(span);
        [text(&recipe.id), text(&recipe.title), prep, bake, window, finish, text(&recipe.oven_program)]
    };
    table(["RECIPE", "TITLE", "PREP", "BAKE", "WINDOW", "FINISH", "PROGRAM"], recipes.items.iter().map(row))
}

/// Formats each setting or recipe field, even an unknown one, as a line with its name and value. See docs/reference/configuration.md.
fn describe(answer: &Value) -> String {
    let lines = answer.as_object().into_iter().flatten().map(|(name, value)| (name.as_str(), text(value)));
    pairs(&lines.collect::<Vec<_>>())
}
