//! `brigade ctl menu confirm`: lists the dishes whose allergens are not confirmed, and confirms those that a person names.

use clap::Args;
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::menu::MenuDocumentView;
use brigade_kitchen::Recipe;
use brigade_kitchen::allergens::Statement;
use brigade_menu::{describe_menu, expand_menu, format_allergens};

use super::spreadsheet_reading::show_list;
use crate::confirm::Confirm;
use crate::output::table::table;
use crate::{Failure, Out, Session, parse, text};

#[derive(Clone, Debug, Args)]
pub struct Confirmation {
    /// IDs of the dishes to confirm. [default: only list the unconfirmed ones]
    #[arg(value_name = "ID")]
    dishes: Vec<String>,
    /// Confirm all dishes.
    #[arg(long, conflicts_with = "dishes")]
    all: bool,
    #[command(flatten)]
    confirm: Confirm,
}

pub(crate) async fn confirm(session: &Session, asked: Confirmation, out: Out<'_>) -> Result<(), Failure> {
    let view: MenuDocumentView = parse(&session.client.get("/v1/menu/document").await?)?;
    let mut menu = expand_menu(&view.menu).map_err(|why| Failure::Unreadable { why })?;
    if let Some(id) = asked.dishes.iter().find(|id| !view.menu.dishes.contains_key(*id)) {
        return Err(Failure::UnknownDish { id: id.clone() });
    }
    let is_named = |recipe: &Recipe| asked.dishes.is_empty() || asked.dishes.contains(&recipe.id.to_string());
    let open: Vec<&mut Recipe> =
        menu.values_mut().filter(|recipe| recipe.state_allergens().is_unconfirmed && is_named(recipe)).collect();
    let ids: Vec<String> = open.iter().map(|recipe| recipe.id.to_string()).collect();
    if !session.json && !open.is_empty() {
        writeln!(
            out,
            "{}",
            table(["ID", "DISH", "ALLERGENS AS READ"], open.iter().flat_map(|recipe| list_rows(recipe)))
        )?;
        writeln!(out, "Compare these with your file's legends and notes. `menu import FILE --dry-run` quotes them.")?;
    }
    if open.is_empty() || (asked.dishes.is_empty() && !asked.all) {
        let advice = if open.is_empty() {
            "There is nothing to confirm.\n"
        } else {
            "If these allergens are right, add the IDs or --all. Correct them in the menu editor otherwise.\n"
        };
        return session.print(out, &json!({ "confirmed": [], "unconfirmed": ids }), |_: &Value| advice.to_owned());
    }
    out.flush()?;
    asked.confirm.ask("confirm these allergens, and show them to guests")?;
    for recipe in open {
        recipe.reconcile_allergens(None);
        recipe.allergens_unconfirmed = false;
    }
    // The revision ensures that the allergens are still those that were shown.
    let body = json!({ "revision": view.revision, "menu": describe_menu(&menu, view.revision).menu });
    session.client.send(Method::PUT, "/v1/menu/document", body).await?;
    let left: Vec<_> =
        menu.values().filter(|recipe| recipe.state_allergens().is_unconfirmed).map(|recipe| &recipe.id).collect();
    session.print(out, &json!({ "confirmed": ids, "unconfirmed": left }), |_: &Value| {
        "These allergens are confirmed.\n".to_owned()
    })
}

/// A dish's confirmation covers its toppings, so each of them has a row too.
fn list_rows(recipe: &Recipe) -> Vec<[String; 3]> {
    let row = |name: String, mut own: Statement| {
        own.is_unconfirmed = false;
        [text(&recipe.id), text(name), show_list(&format_allergens(&own))]
    };
    let toppings = recipe
        .options
        .iter()
        .filter_map(|(id, option)| Some(row(format!("+ {}", option.title), recipe.state_option_allergens(id)?)));
    [row(recipe.title.clone(), recipe.state_allergens())].into_iter().chain(toppings).collect()
}
