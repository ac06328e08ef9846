//! Declares which fields are about a guest. The kitchen's archive, the backend's database and the debug bundle all follow this list.
//!
//! The state machine erases these fields, so a change needs a new rules version. Only the name of a field that no stored row has
//! yet can be added without one.

use std::fmt;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A text that identifies a guest. It has no `Display`, and `Debug` hides it, so it reaches no log line or alert without a call of `reveal`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Personal(String);

impl Personal {
    pub fn reveal(&self) -> &str {
        &self.0
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<T: Into<String>> From<T> for Personal {
    fn from(text: T) -> Self {
        Self(text.into())
    }
}

impl fmt::Debug for Personal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.is_empty() { "Personal()" } else { "Personal(…)" })
    }
}

/// The names of the fields, at any depth of an order or an incident.
const FIELDS: [&str; 19] = [
    "guest_name",
    "phone",
    "place",
    // A note may have a door code, or health data.
    "note",
    "client_note",
    "staff_notes",
    "words",
    "unread",
    "unread_notes",
    "read_notes",
    "allergy",
    "avoid",
    "avoid_allergens",
    "avoid_by_item",
    "requested_allergens",
    "undelivered",
    "conflicts",
    "accepted",
    "accepted_conflicts",
];

/// Returns true if a field with this name and this value is about a guest.
pub fn is_personal(name: &str, value: &Value) -> bool {
    // A pizza also has a place, which is a device's lane.
    let is_lane = name == "place" && value.get("lat").is_none();
    FIELDS.contains(&name) && !is_lane && (value.is_string() || value.is_array() || value.is_object())
}

/// Returns a copy without the fields about a guest. Fails if the type can't do without one of them.
pub fn erase_guest<T: Serialize + DeserializeOwned>(original: &T) -> serde_json::Result<T> {
    let mut value = serde_json::to_value(original)?;
    erase_fields(&mut value);
    serde_json::from_value(value)
}

/// Texts and lists become empty, because some types require them.
fn erase_fields(value: &mut Value) {
    value.as_array_mut().into_iter().flatten().for_each(erase_fields);
    let Some(fields) = value.as_object_mut() else { return };
    fields.retain(|name, field| !(field.is_object() && is_personal(name, field)));
    for (name, field) in fields {
        match (is_personal(name, field), field) {
            (true, Value::String(text)) => text.clear(),
            (true, Value::Array(list)) => list.clear(),
            (_, other) => erase_fields(other),
        }
    }
}
