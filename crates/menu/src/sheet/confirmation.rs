//! Decides which allergens of an import count as confirmed, and applies a person's corrections.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use brigade_api::Message;
use brigade_api::menu::{Fields, MenuDocument};
use brigade_api::menu_reading::ReadEntry;
use brigade_types::allergens::Law;

use super::import::Import;
use crate::document::Shared;
use crate::statements::{has_same_list, read_statement, write_statement};
use crate::values::{Scope, format_allergens, format_tags, read_list, read_title};

/// A dish or a topping that has a row in the file.
pub(super) enum Subject {
    Dish(String),
    Topping(String),
    /// A topping with its own allergens for one dish.
    Own {
        dish: String,
        topping: String,
    },
}

impl Subject {
    fn describe(&self, menu: &MenuDocument) -> ReadEntry {
        let name = |id: &String, all: &BTreeMap<String, Fields>| {
            all.get(id).map_or(id.as_str(), |entry| read_title(id, entry)).to_owned()
        };
        let mut entry = ReadEntry::default();
        (entry.key, entry.name) = match self {
            Self::Dish(id) => (id.clone(), name(id, &menu.dishes)),
            Self::Topping(id) => (format!("+{id}"), format!("+ {}", name(id, &menu.options))),
            Self::Own { dish, topping } => (
                format!("{dish}+{topping}"),
                format!("+ {} ({})", name(topping, &menu.options), name(dish, &menu.dishes)),
            ),
        };
        entry
    }

    fn find_in<'a>(&self, menu: &'a mut MenuDocument) -> Option<&'a mut Fields> {
        match self {
            Self::Dish(id) => menu.dishes.get_mut(id),
            Self::Topping(id) => menu.options.get_mut(id),
            Self::Own { dish, topping } => {
                menu.dishes.get_mut(dish)?.get_mut("options")?.get_mut(topping)?.as_object_mut()
            }
        }
    }
}

impl Import {
    /// Settles the allergens of each subject, and lists them for a person to check.
    pub(super) fn settle_allergens(&mut self) {
        let mut entries: Vec<ReadEntry> = self.subjects.iter().map(|subject| subject.describe(&self.after)).collect();
        if let Err(error) = self.apply_corrections(&entries) {
            self.findings.errors.push(error.into());
        }
        let has_doubt = self.findings.ledger.doubts_all && !self.query.confirm_allergens;
        for (subject, entry) in self.subjects.iter().zip(&mut entries) {
            let fields = subject.find_in(&mut self.after).expect("its row was imported");
            let mut statement = read_statement(fields);
            statement.is_unconfirmed |= has_doubt;
            write_statement(fields, &statement);
            entry.is_unconfirmed = std::mem::take(&mut statement.is_unconfirmed);
            entry.allergens = format_allergens(&statement);
        }
        self.warn_of_unknown(&entries);
        self.share_changed_toppings();
        self.findings.reading.entries = entries;
    }

    /// Warns of each entry for which an allergen of the law becomes unknown.
    fn warn_of_unknown(&mut self, entries: &[ReadEntry]) {
        // A missing law has its own warning.
        let law = if self.findings.reading.needs_law { self.find_list_law() } else { self.law.unwrap_or(Law::Eu) };
        let asked = law.list_allergens();
        for (at, entry) in entries.iter().enumerate() {
            let subject = &self.subjects[at];
            let old = subject.find_in(&mut self.before.menu).filter(|old| old.contains_key("allergens"));
            let old = old.map(|old| read_statement(old).unknown);
            let fields = subject.find_in(&mut self.after).expect("its row was imported");
            let new = read_statement(fields);
            let unknown = &new.unknown & &asked;
            let is_new_pizza = old.is_none() && matches!(subject, Subject::Dish(_)) && !fields.contains_key("kind");
            if unknown.is_subset(&old.unwrap_or_default()) {
                continue;
            }
            if !entry.allergens.is_empty() {
                let message = Message::new("warning.allergens_partial").with("allergens", format_tags(&unknown));
                self.doubt(message, &entry.name);
            } else if !is_new_pizza {
                // A new pizza gets `warning.allergens_missing`.
                self.doubt(Message::new("warning.allergens_unstated"), &entry.name);
            }
        }
    }

    /// Lets a topping's new allergens reach each dish that had the shared list with another coverage, unless it has its own row.
    fn share_changed_toppings(&mut self) {
        let entries = self.subjects.iter().filter_map(|subject| match subject {
            Subject::Own { dish, topping } => Some((dish, topping)),
            Subject::Dish(_) | Subject::Topping(_) => None,
        });
        let with_row: BTreeSet<_> = entries.collect();
        for (id, dish) in &mut self.after.dishes {
            let offers = dish.get_mut(Shared::Options.field()).and_then(Value::as_object_mut).into_iter().flatten();
            for (topping, own) in offers.filter_map(|(topping, own)| Some((topping, own.as_object_mut()?))) {
                let shared = self.before.menu.options.get(topping).zip(self.after.options.get(topping));
                let Some((old, new)) = shared.filter(|_| own.contains_key("allergens")) else { continue };
                let [old, new, stated] = [old, new, own].map(read_statement);
                let follows = has_same_list(&stated, &old) && stated.is_unconfirmed == old.is_unconfirmed;
                if follows && old != new && !with_row.contains(&(id, topping)) {
                    own.remove("allergens");
                }
            }
        }
    }

    fn apply_corrections(&mut self, entries: &[ReadEntry]) -> Result<(), Message> {
        let Some(json) = self.query.corrections.as_deref().filter(|json| !json.is_empty()) else { return Ok(()) };
        let corrections: BTreeMap<String, String> =
            serde_json::from_str(json).map_err(|_| Message::new("import.bad_corrections"))?;
        let law = self.find_list_law();
        for (name, text) in corrections {
            let refuse = || Message::new("import.no_such_entry").with("name", format!("{name:.100}"));
            let at = find_entry(entries, &name).ok_or_else(refuse)?;
            let fields = self.subjects[at].find_in(&mut self.after).expect("its row was imported");
            let (mut statement, scope) = read_list(text.trim(), law)?;
            self.findings.reading.needs_law |= scope == Scope::Law && self.law.is_none();
            statement.is_unconfirmed |= read_statement(fields).is_unconfirmed && !self.query.confirm_allergens;
            write_statement(fields, &statement);
        }
        Ok(())
    }
}

/// Returns the place of the entry with this key, or else of the only one with this name.
pub fn find_entry(entries: &[ReadEntry], name: &str) -> Option<usize> {
    let wanted = name.trim().to_lowercase();
    let is_named = |entry: &ReadEntry| {
        [entry.name.as_str(), entry.name.trim_start_matches("+ ")].iter().any(|own| own.to_lowercase() == wanted)
    };
    let mut named = (0..entries.len()).filter(|at| is_named(&entries[*at]));
    entries
        .iter()
        .position(|entry| entry.key == name.trim())
        .or_else(|| named.next().filter(|_| named.next().is_none()))
}
