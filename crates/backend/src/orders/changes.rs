//! The record of an order's edits, which is stored with the order, and the reasons for refusing an edit.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use brigade_protocol::Item;
use brigade_protocol::allergens::{Acceptance, Allergy};
use brigade_protocol::dish::{Allergens, Price};
use brigade_types::handover::Handover;
use brigade_types::ticket::OrderDetails;

pub(super) const STALE: &str = "its items differ from previous_items, so read the order again";
pub(super) const OUTDATED: &str = "its kitchen must be upgraded before it can take a change: tell its staff";
pub(super) const ALLERGY_MISSING: &str =
    "its kitchen has not recorded the allergy: tell its staff, or cancel the order and place it again";
pub(super) const SUPERSEDED: &str =
    "the database was restored, and the kitchen has another version of the order, so read it again";

/// A record of the changes to an order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Amendment {
    /// The order's original items. None if they have never changed.
    pub placed: Option<Vec<Item>>,
    /// The order's original note, labels and time. None if they have never changed.
    pub placed_details: Option<OrderDetails>,
    /// Number of the client's last change request. A kitchen ignores a request unless its number is higher than any before. The number
    /// follows the wall clock, because a restore would rewind a counter.
    pub number: u64,
    /// How many change requests the client has made.
    pub requests: u64,
    /// The parts that the client has edited since a kitchen last answered.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub edited: BTreeSet<Part>,
    /// Items in the client's last change request. None once the kitchen has responded to that request.
    pub requested: Option<Vec<Item>>,
    /// Note, labels and time in that request, if it edits them.
    pub requested_details: Option<OrderDetails>,
    /// Precondition for the request: the order's current items must match one of these lists. Empty if the request is unconditional.
    pub previous: Vec<Vec<Item>>,
    /// The kitchen's reason for refusing the client's last request.
    pub refusal: Option<String>,
    /// The number of an assignment, and the daily number that its kitchen has given the order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub daily_number: Option<(u64, u32)>,
    /// Decisions to serve dishes that conflict with the guest's allergy.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub accepted: Vec<Acceptance>,
    /// The parts of the allergy other than its allergens and `accepted`.
    #[serde(skip_serializing_if = "Allergy::is_empty")]
    pub allergy: Allergy,
    /// The platform's last message, once it has sent one that differs from its first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_message: Option<super::reimporting::Message>,
    /// The message that counts as the last one again if the kitchen refuses the pending request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub earlier_message: Option<super::reimporting::Message>,
    /// The allergens that were added to the order, and that its kitchen has not reported yet.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub undelivered: Allergens,
    /// True once a note or an allergy has been added. Requests then stay pending while the order is READY.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_late_edit: bool,
    /// True if the pending note came in an edit of its own, so that it must not fail together with other edits.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_note_separate: bool,
    /// The client's last note, if the kitchen's staff have changed it since.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_note: Option<String>,
    /// The ID of the recovery during which the pending request was made, or 0. Such a request is newer than any edit that was lost,
    /// whatever its number.
    #[serde(skip_serializing_if = "is_zero")]
    pub edited_in_recovery: u64,
    /// The ID of the last recovery before the order was placed, or 0.
    #[serde(skip_serializing_if = "is_zero")]
    pub placed_after_recovery: u64,
    /// The price of each different item when it was ordered. The items have no notes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub prices: Vec<(Item, Price)>,
    #[serde(skip_serializing_if = "Handover::is_empty")]
    pub handover: Handover,
    /// True if the kitchen's staff have corrected the handover.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_handover_corrected: bool,
    /// True once the guest has been erased on request.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_erased: bool,
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// A part of an order that an edit can name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Part {
    Items,
    Note,
    Ticket,
    Time,
    Allergy,
}

impl Part {
    /// The parts that an edit replaces. An allergy only grows.
    pub(super) const ALL: [Self; 4] = [Self::Items, Self::Note, Self::Ticket, Self::Time];
}

impl Amendment {
    /// A request from an earlier release does not list its parts, so it counts as an edit of all.
    pub(super) fn list_edited(&self) -> BTreeSet<Part> {
        if self.requested.is_some() && self.edited.is_empty() { Part::ALL.into() } else { self.edited.clone() }
    }

    /// A kitchen has accepted the order, and with it the edits that were made while the order was waiting.
    pub(crate) fn note_acceptance(&mut self, assignment: u64, daily_number: u32) {
        self.daily_number = Some((assignment, daily_number));
        if self.requested.is_none() {
            self.edited.clear();
        }
    }

    /// Forgets the pending request.
    pub(super) fn settle(&mut self) {
        (self.requested, self.requested_details, self.previous, self.edited) = Default::default();
        self.is_note_separate = false;
        self.edited_in_recovery = 0;
    }

    /// Puts the pending request after the one that the kitchen has last answered.
    pub(super) fn overtake(&mut self, answered: u64) {
        self.number = self.number.max(answered.saturating_add(1));
        self.edited_in_recovery = 0;
    }
}
