//! Parses and formats order items.

use serde_json::{Number, Value, json};

use brigade_api::fields::Extensible;
use brigade_kitchen::Item;

use crate::text;

/// The pizzas in an order, as given on the command line.
#[derive(Clone, Debug, clap::Args)]
pub struct Pizzas {
    /// Recipe IDs, one per pizza.
    ///
    /// A size, options and a note may follow: 'funghi,size=large,cheese=2,olives/left,onions=0,note=well done'.
    #[arg(value_name = "RECIPE", required = true, value_parser = parse_item)]
    recipes: Vec<Value>,
}

impl Pizzas {
    pub(crate) fn into_items(self) -> Vec<Value> {
        self.recipes
    }
}

/// Parses `RECIPE[,size=SIZE][,OPTION[/left|/right][=QUANTITY]]...[,note=TEXT]`. The kitchen validates the values.
fn parse_item(argument: &str) -> Result<Value, String> {
    let Some((recipe, rest)) = argument.split_once(',') else { return Ok(argument.trim().into()) };
    let parts: Vec<&str> = rest.split(',').collect();
    let note_at = parts.iter().position(|part| part.trim_start().starts_with("note="));
    let (fields, note) = parts.split_at(note_at.unwrap_or(parts.len()));
    if let Some(field) = note.iter().skip(1).map(|part| part.trim()).find(|part| is_field(part)) {
        return Err(format!("{field} would become part of the note: put note= last"));
    }
    let note = note.join(",").trim_start().replacen("note=", "", 1);
    let (recipe, mut size, mut options) = (recipe.trim(), None, Vec::new());
    for field in fields.iter().map(|field| field.trim()) {
        match field.strip_prefix("size=") {
            Some(_) if size.is_some() => return Err("size is given twice: keep one".to_owned()),
            Some(id) => size = Some(id),
            None => options.push(parse_option(field)?),
        }
    }
    Ok(json!({ "recipe": recipe, "size": size, "options": options, "note": note }))
}

/// Returns true for a text that is written like a size or an option, and unlike a phrase.
fn is_field(text: &str) -> bool {
    !text.contains(' ') && (text.contains('=') || text.ends_with("/left") || text.ends_with("/right"))
}

fn parse_option(field: &str) -> Result<Value, String> {
    let (name, quantity) = field.split_once('=').unwrap_or((field, "1"));
    let (id, part) = name.split_once('/').unwrap_or((name, "whole"));
    let quantity: Number =
        quantity.parse().map_err(|_| format!("the quantity of {id} is not a number: write {id}=2"))?;
    Ok(json!({ "id": id, "part": part, "quantity": quantity }))
}

/// Formats the items of an order on one line.
pub(crate) fn describe_items(items: &[Extensible<Item>]) -> String {
    let describe = |item: &Extensible<Item>| match item {
        Extensible::Known(item) if item.note.is_empty() => item.to_string(),
        Extensible::Known(item) => format!("{item} {:?}", item.note),
        Extensible::Unknown(json) => text(json),
    };
    items.iter().map(describe).collect::<Vec<_>>().join(" ")
}
