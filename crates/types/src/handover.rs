//! An order's destination, and its guest's phone number. Shared by the kitchen and the backend.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::personal::Personal;
use crate::text::refuse_controls;

/// Maximum lengths, in characters. A platform's number may be followed by an access code.
pub const TABLE_CHARS_MAX: usize = 16;
pub const PHONE_CHARS_MAX: usize = 40;

/// How an order reaches its guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema, strum::IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
#[strum(serialize_all = "snake_case")]
pub enum Destination {
    Pickup,
    Delivery,
    Table,
}

impl Destination {
    /// Returns the name used on the wire.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// An order's destination, and its guest's phone number.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[non_exhaustive]
pub struct Handover {
    /// Omitted if the order does not say.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub destination: Option<Destination>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub table: String,
    #[serde(skip_serializing_if = "Personal::is_empty")]
    #[schema(value_type = String)]
    pub phone: Personal,
}

impl Handover {
    /// A table needs no destination beside it.
    pub fn new(destination: Option<Destination>, table: &str, phone: &str) -> Self {
        let (table, phone) = (table.trim().to_owned(), phone.trim().into());
        Self { destination: destination.or((!table.is_empty()).then_some(Destination::Table)), table, phone }
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn check(&self) -> Result<(), String> {
        for (name, text, max) in
            [("table", self.table.as_str(), TABLE_CHARS_MAX), ("phone", self.phone.reveal(), PHONE_CHARS_MAX)]
        {
            if text.chars().count() > max {
                return Err(format!("{name} is too long: use at most {max} characters"));
            }
            refuse_controls(name, text)?;
        }
        if !self.table.is_empty() && self.destination != Some(Destination::Table) {
            return Err("a table needs the destination table: change one of them".to_owned());
        }
        if !self.phone.is_empty() && !self.phone.reveal().contains(char::is_numeric) {
            return Err("phone has no digit: send a phone number, or leave it out".to_owned());
        }
        Ok(())
    }

    /// Returns the first field in which a retry differs. An order without any of them may have been stored by an earlier release.
    pub fn find_difference(&self, retry: &Self) -> Option<&'static str> {
        let fields = [
            ("destination", self.destination == retry.destination),
            ("table", self.table == retry.table),
            ("phone", self.phone == retry.phone),
        ];
        fields.into_iter().find(|(_, is_same)| !is_same && !self.is_empty()).map(|(name, _)| name)
    }
}
