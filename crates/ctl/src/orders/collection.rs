//! `brigade ctl orders collect`: hands an order out, once the user has seen what a person must confirm.

use reqwest::Method;
use serde_json::{Value, json};

use super::allergies::describe_allergens;
use crate::confirm::Confirm;
use crate::{Failure, Session, text};

/// Returns the collected order. `path` is that of the order.
pub(crate) async fn collect(session: &Session, path: &str, confirm: &Confirm) -> Result<Value, Failure> {
    let order = session.client.get(path).await?;
    let list = |field: &Value| field.as_array().cloned().unwrap_or_default();
    let doubts = list(&order["doubts"]);
    let is_settled_here = |doubt: &Value| doubt == "note_unread" || doubt == "any_allergy";
    let mut body = json!({});
    // With any other doubt, the kitchen refuses the hand-out, and says what to do.
    if order["status"] == "READY" && !doubts.is_empty() && doubts.iter().all(is_settled_here) {
        list(&order["lines"])
            .iter()
            .for_each(|line| eprintln!("{}: {}", text(&line["title"]), describe_allergens(line)));
        let notes = list(&order["unread_notes"]);
        notes.iter().for_each(|note| eprintln!("The guest's note: {}", text(note)));
        let is_restored = doubts.contains(&json!("any_allergy"));
        let claims = [
            (!notes.is_empty(), "you have read the notes, which may name an allergy"),
            (is_restored, "you have asked the guest about allergies, because the order is from a backup"),
        ];
        let claims = Vec::from_iter(claims.into_iter().filter_map(|(is_needed, claim)| is_needed.then_some(claim)));
        confirm.ask(&format!("hand the order out, and record that {}", claims.join(", and that ")))?;
        body = json!({ "read_notes": notes, "allergy_asked": is_restored });
    }
    session.client.send(Method::POST, &format!("{path}/collection"), body).await
}
