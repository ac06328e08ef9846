//! The options and the output of `brigade ctl` for allergies and allergens. The released response types lack these fields.

use serde::Deserialize;
use serde_json::{Value, json};

use crate::kitchen::allergens::{Allergy, Conflict, Statement};
use crate::kitchen::dish::Allergens;

use super::table::table;
use super::{raw_items, text, time};

#[derive(Clone, Debug, Default, clap::Args)]
pub struct AllergyOptions {
    /// Allergens that the guest avoids, such as nuts,milk.
    #[arg(long, value_name = "ALLERGENS", value_delimiter = ',', value_parser = Allergy::parse_name)]
    avoid: Vec<Allergens>,
    /// Serve dishes that conflict with the allergy; this is recorded.
    #[arg(long)]
    accept_allergen_conflicts: bool,
}

impl AllergyOptions {
    pub(super) fn is_empty(&self) -> bool {
        self.avoid.is_empty() && !self.accept_allergen_conflicts
    }

    /// Adds only the fields that are set, because earlier releases reject them.
    pub(super) fn add_to(&self, mut body: Value) -> Value {
        if !self.avoid.is_empty() {
            body["avoid_allergens"] = json!(self.avoid.iter().flatten().collect::<Vec<_>>());
        }
        if self.accept_allergen_conflicts {
            body["accept_allergen_conflicts"] = true.into();
        }
        body
    }
}

/// Formats the allergens of an offer, a pizza or an order's line. Details that can't be read are left out, which is the cautious reading.
pub(super) fn describe_allergens(dish: &Value) -> String {
    let allergens = Deserialize::deserialize(&dish["allergens"]).unwrap_or_default();
    let details = Deserialize::deserialize(&dish["allergen_details"]).unwrap_or_default();
    let statement = Statement::new(allergens, details, dish["allergens_unconfirmed"] == true);
    if statement.is_unconfirmed || !statement.details.is_empty() {
        text(statement.to_string())
    } else {
        text(&dish["allergens"])
    }
}

/// Returns the lines about an order's allergy, if it has one.
pub(super) fn describe_allergy(order: &Value) -> Vec<(&'static str, String)> {
    let Some(allergy) = order.get("allergy") else { return Vec::new() };
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let name =
        |conflict: &Value| Conflict::deserialize(conflict).map_or_else(|_| text(conflict), |read| read.to_string());
    let mut lines =
        vec![("ALLERGY", format!("{} (robots and ovens are shared, so traces are possible)", text(&allergy["avoid"])))];
    lines.extend(list(&allergy["conflicts"]).iter().map(|conflict| ("CONFLICT", name(conflict))));
    for decision in list(&allergy["accepted"]) {
        let describe = |conflict| ("accepted", format!("{}, by {}", name(conflict), text(&decision["actor"])));
        lines.extend(decision["conflicts"].as_array().into_iter().flatten().map(describe));
    }
    lines
}

pub(super) fn list_recipients(answer: &Value) -> String {
    let row = |order: &Value| {
        let [id, number, guest, note] = ["id", "daily_number", "guest_name", "note"].map(|field| text(&order[field]));
        [id, number, time(&text(&order["ended_at"])), guest, text(&order["allergy"]["avoid"]), note]
    };
    let rows = table(["ORDER", "NUMBER", "READY", "GUEST", "ALLERGY", "NOTE"], raw_items(answer).iter().map(row));
    if answer["complete"] == true { rows } else { rows + "Earlier hand-outs may be missing.\n" }
}
