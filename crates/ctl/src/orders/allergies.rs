//! The options and the output of `brigade ctl` for allergies and allergens.

use serde::Deserialize;
use serde_json::{Value, json};

use brigade_api::allergy::{Avoided, parse_allergen};
use brigade_kitchen::allergens::{AVOIDED_MAX, Conflict, Statement};

use crate::output::table::table;
use crate::output::time::time;
use crate::{raw_items, text};

#[derive(Clone, Debug, Default, clap::Args)]
pub struct AllergyOptions {
    /// Allergens that the guest avoids, such as nuts,milk.
    #[arg(long, value_name = "ALLERGENS", value_delimiter = ',', value_parser = check_allergen)]
    avoid: Vec<String>,
    /// Allergens that one dish must avoid, or none; repeat for each dish.
    #[arg(long, value_name = "ALLERGENS", value_parser = parse_own_allergens)]
    avoid_by_item: Vec<Avoided>,
    /// Serve dishes that conflict with the allergy; this is recorded.
    #[arg(long)]
    accept_allergen_conflicts: bool,
}

impl AllergyOptions {
    pub(crate) fn is_empty(&self) -> bool {
        self.avoid.is_empty() && self.avoid_by_item.is_empty() && !self.accept_allergen_conflicts
    }

    /// Adds only the fields that are set.
    pub(crate) fn add_to(&self, mut body: Value) -> Value {
        if !self.avoid.is_empty() {
            body["avoid_allergens"] = json!(self.avoid);
        }
        if !self.avoid_by_item.is_empty() {
            body["avoid_by_item"] = json!(self.avoid_by_item);
        }
        if self.accept_allergen_conflicts {
            body["accept_allergen_conflicts"] = true.into();
        }
        body
    }
}

/// The server gets the name itself, because a person must read one such as "pine nuts".
fn check_allergen(name: &str) -> Result<String, String> {
    parse_allergen(name).map(|_| name.to_owned())
}

fn parse_own_allergens(list: &str) -> Result<Avoided, String> {
    Vec::from_iter(list.split(',').filter(|_| list != "none").map(str::to_owned)).try_into()
}

/// Formats the allergens of an offer, a pizza or an order's line. Details that can't be read are left out, which is the cautious reading.
pub(crate) fn describe_allergens(dish: &Value) -> String {
    let allergens = Deserialize::deserialize(&dish["allergens"]).unwrap_or_default();
    let details = Deserialize::deserialize(&dish["allergen_details"]).unwrap_or_default();
    let statement = Statement::new(allergens, details, dish["allergens_unconfirmed"] == true);
    if let Some(unknown) = dish.get("allergens_unknown").filter(|_| !statement.is_unconfirmed) {
        let unknown = if unknown.as_array().is_some_and(|all| all.len() == AVOIDED_MAX) {
            "all".to_owned()
        } else {
            text(unknown)
        };
        text(format!("{statement}; not known: {unknown}").trim_start_matches("; "))
    } else if statement.is_unconfirmed || !statement.details.is_empty() {
        text(statement.to_string())
    } else {
        text(&dish["allergens"])
    }
}

/// Returns the lines about an order's doubts, its allergy and its notes by staff.
pub(crate) fn describe_allergy(order: &Value) -> Vec<(&'static str, String)> {
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let mut lines = Vec::from_iter(list(&order["staff_notes"]).iter().map(|note| ("staff note", text(note))));
    lines.extend(order.get("doubts").map(|doubts| ("DOUBTS", text(doubts))));
    let Some(allergy) = order.get("allergy") else { return lines };
    let name =
        |conflict: &Value| Conflict::deserialize(conflict).map_or_else(|_| text(conflict), |read| read.to_string());
    lines.push((
        "ALLERGY",
        format!("{} (robots and ovens are shared, so traces are possible)", text(&allergy["avoid"])),
    ));
    let describe_own = |(own, n): (&Value, usize)| ("avoids", format!("dish {n}: {}", text(own)));
    lines.extend(list(&allergy["avoid_by_item"]).iter().zip(1..).map(describe_own));
    lines.extend(list(&allergy["unread"]).iter().map(|words| ("UNREAD", text(words))));
    lines.extend(list(&allergy["received"]).iter().map(|conflict| ("RECEIVED", name(conflict))));
    lines.extend(list(&allergy["conflicts"]).iter().map(|conflict| ("CONFLICT", name(conflict))));
    for decision in list(&allergy["accepted"]) {
        let describe = |conflict| ("accepted", format!("{}, by {}", name(conflict), text(&decision["actor"])));
        lines.extend(decision["conflicts"].as_array().into_iter().flatten().map(describe));
        let describe = |words| ("read", format!("{}, by {}", text(words), text(&decision["actor"])));
        lines.extend(decision["words"].as_array().into_iter().flatten().map(describe));
    }
    lines
}

pub(crate) fn list_recipients(answer: &Value) -> String {
    let row = |order: &Value| {
        let [id, number, guest, note] = ["id", "daily_number", "guest_name", "note"].map(|field| text(&order[field]));
        [id, number, time(&text(&order["ended_at"])), guest, text(&order["allergy"]["avoid"]), note]
    };
    let rows = table(["ORDER", "NUMBER", "READY", "GUEST", "ALLERGY", "NOTE"], raw_items(answer).iter().map(row));
    if answer["complete"] == true { rows } else { rows + "Earlier hand-outs may be missing.\n" }
}
