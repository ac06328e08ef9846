//! Decides which allergens of an import count as confirmed, and applies a person's corrections.

use std::collections::BTreeMap;

use brigade_api::Message;
use brigade_api::menu::{Fields, MenuDocument};
use brigade_api::menu_reading::ReadEntry;

use super::import::Import;
use crate::statements::{read_statement, write_statement};
use crate::values::{format_allergens, read_allergens, read_title};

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
        self.findings.reading.entries = entries;
    }

    fn apply_corrections(&mut self, entries: &[ReadEntry]) -> Result<(), Message> {
        let Some(json) = self.query.corrections.as_deref().filter(|json| !json.is_empty()) else { return Ok(()) };
        let corrections: BTreeMap<String, String> =
            serde_json::from_str(json).map_err(|_| Message::new("import.bad_corrections"))?;
        for (name, text) in corrections {
            let refuse = || Message::new("import.no_such_entry").with("name", format!("{name:.100}"));
            let at = find_entry(entries, &name).ok_or_else(refuse)?;
            let fields = self.subjects[at].find_in(&mut self.after).expect("its row was imported");
            let mut statement = read_allergens(text.trim())?;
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
