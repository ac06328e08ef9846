//! `brigade ctl menu`: shows, imports and exports the menu, and marks recipes, options and ingredients as sold out.

pub(crate) mod confirmation;
pub mod hours;
pub mod ingredients;
pub mod recipes;
pub(crate) mod spreadsheet;
pub(crate) mod spreadsheet_reading;
pub(crate) mod typed_hours;

use std::collections::BTreeMap;

use clap::{Args, Subcommand};
use reqwest::Method;
use serde_json::json;

use brigade_api::kitchen::menu::{MenuView, OfferView};
use brigade_kitchen::ids::OptionId;
use brigade_protocol::offer::{Offer, OptionOffer};

use super::{Failure, Out, Session, text};
use crate::output::table::table;
use crate::output::time::time;
use crate::time_argument::{TimeArgument, parse_expiry, resolve_time};

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Menu {
    /// Show the recipes with their options, allergens and availability.
    #[default]
    Show,
    /// Refuse new orders that need this recipe, option or ingredient.
    SoldOut {
        #[command(flatten)]
        article: Article,
        /// Time or business day at which the mark ends: 18:00 or 2026-07-28. [default: none]
        #[arg(long, value_name = "TIME", value_parser = parse_expiry)]
        until: Option<TimeArgument>,
    },
    /// Remove a sold-out mark.
    Available(Article),
    /// Replace the menu with a CSV or xlsx file.
    ///
    /// The command first shows what will change. If the file has an error, nothing changes.
    Import(spreadsheet::Import),
    /// Write the menu to a CSV or xlsx file.
    Export(spreadsheet::Export),
    /// List or confirm the allergens that nobody has checked yet.
    Confirm(confirmation::Confirmation),
}

#[derive(Clone, Debug, Args)]
pub struct Article {
    /// Kind of menu item; sizes are treated as options.
    #[arg(value_parser = ["recipe", "option", "ingredient"])]
    kind: String,
    /// ID of the recipe, option or ingredient.
    id: String,
}

pub async fn run(session: &Session, menu: Menu, out: Out<'_>) -> Result<(), Failure> {
    let post = |path, body| session.client.send(Method::POST, path, body);
    let answer = match menu {
        Menu::Import(import) => return spreadsheet::import(session, import, out).await,
        Menu::Export(export) => return spreadsheet::export(session, export, out).await,
        Menu::Confirm(asked) => return confirmation::confirm(session, asked, out).await,
        Menu::Show => session.client.get("/v1/menu").await?,
        Menu::SoldOut { article: Article { kind, id }, until } => {
            let until = resolve_time(session, until.as_ref()).await?;
            post("/v1/menu/sold-out", json!({ "kind": kind, "id": id, "until": until })).await?
        }
        Menu::Available(Article { kind, id }) => post("/v1/menu/available", json!({ "kind": kind, "id": id })).await?,
    };
    session.print(out, &answer, |menu| describe(menu, &answer))
}

pub fn describe(menu: &MenuView, json: &serde_json::Value) -> String {
    let row = |(n, OfferView { recipe, offer, .. }): (usize, &OfferView)| {
        let [sizes, options] = [&offer.sizes, &offer.options].map(|choices| list_choices(offer, choices));
        let allergens = crate::orders::allergies::describe_allergens(&json["items"][n]);
        [text(recipe), describe_status(offer), text(offer.left), allergens, sizes, options]
    };
    table(["RECIPE", "STATUS", "LEFT", "ALLERGENS", "SIZES", "OPTIONS"], menu.items.iter().enumerate().map(row))
}

fn describe_status(offer: &Offer) -> String {
    let Some(reason) = &offer.sold_out else { return "available".to_owned() };
    let until = reason.until.as_ref().map(|until| format!(" until {}", time(until))).unwrap_or_default();
    format!("sold out{until} ({} {})", text(&reason.kind), text(&reason.id))
}

fn list_choices(offer: &Offer, choices: &BTreeMap<OptionId, OptionOffer>) -> String {
    let describe = |(id, choice): (&OptionId, &OptionOffer)| {
        if choice.sold_out.is_none() || choice.sold_out == offer.sold_out {
            id.to_string()
        } else {
            format!("{id} (sold out)")
        }
    };
    text(choices.iter().map(describe).collect::<Vec<_>>())
}
