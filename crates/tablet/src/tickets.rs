//! Joins the tickets that arrive in parts, one with each lease. See `lease` in docs/devices/protocol.md.

use std::collections::{BTreeMap, VecDeque};

use serde::Deserialize;
use serde_json::Value;

/// Number of pizzas whose tickets are kept. A person has one task in progress, and at most a few waiting.
const TICKETS_MAX: usize = 8;
/// Maximum number of parts. The longest notes and titles need fewer than half of them.
const PARTS_MAX: usize = 128;

/// The latest tickets, oldest first.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Tickets(VecDeque<Ticket>);

#[derive(Clone, Debug, Default, PartialEq)]
struct Ticket {
    pizza: String,
    digest: String,
    parts: BTreeMap<usize, String>,
    /// The last version that has arrived completely.
    whole: Option<Value>,
}

#[derive(Deserialize)]
struct Part {
    pizza: String,
    digest: String,
    part: usize,
    parts: usize,
    text: String,
}

impl Tickets {
    /// Takes the part out of a lease's headline, if it has one.
    pub(crate) fn take_part(&mut self, headline: &mut Value) {
        let part = headline.as_object_mut().and_then(|fields| Part::deserialize(fields.remove("ticket")?).ok());
        let Some(part) = part.filter(|part| part.part < part.parts && part.parts <= PARTS_MAX) else { return };
        if !self.0.iter().any(|ticket| ticket.pizza == part.pizza) {
            self.0.push_back(Ticket { pizza: part.pizza.clone(), ..Ticket::default() });
            self.0.drain(..self.0.len().saturating_sub(TICKETS_MAX));
        }
        if let Some(ticket) = self.0.iter_mut().find(|ticket| ticket.pizza == part.pizza) {
            ticket.add(part);
        }
    }

    pub(crate) fn find(&self, pizza: &str) -> Option<&Value> {
        self.0.iter().find(|ticket| ticket.pizza == pizza)?.whole.as_ref()
    }
}

impl Ticket {
    fn add(&mut self, part: Part) {
        if self.digest != part.digest {
            (self.digest, self.parts) = (part.digest, BTreeMap::new());
        }
        if self.parts.insert(part.part, part.text).is_none() && self.parts.len() == part.parts {
            self.whole = self.parts.values().map(String::as_str).collect::<String>().parse().ok();
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn ticket_is_shown_only_once_all_parts_of_one_version_have_arrived() {
        let mut tickets = Tickets::default();
        let mut send = |digest: &str, part: usize, text: &str| {
            let part = json!({ "pizza": "7.0.0", "digest": digest, "part": part, "parts": 2, "text": text });
            let mut headline = json!({ "level": "ok", "ticket": part });
            tickets.take_part(&mut headline);
            assert_eq!(headline, json!({ "level": "ok" }));
            tickets.find("7.0.0").cloned()
        };
        assert_eq!(send("old", 0, r#"["ham","#), None);
        assert_eq!(send("new", 1, r#""nuts"]"#), None);
        assert_eq!(send("new", 0, r#"["no ham","#), Some(json!(["no ham", "nuts"])));
    }
}
