//! Removes the data about guests from what a viewer reads. `tests/system/fleet/erasure` tries every route with a viewer's token.

use brigade_api::fields::Extensible;
use brigade_api::kitchen::order::{OrderPage, OrderView};
use brigade_api::kitchen::pizza::PizzaView;
use brigade_api::kitchen::report::KitchenReport;

use super::Items;
use crate::http::access::Caller;
use crate::http::answer::Answer;

/// A response with data about guests.
pub(in crate::http) trait HasGuests {
    fn hide_guests(&mut self);
}

impl<T> Answer<T> {
    /// Returns as much of the response as this caller may read.
    pub(in crate::http) fn show_to(mut self, caller: &Caller) -> Self
    where
        T: HasGuests,
    {
        if !caller.sees_guests() {
            self.body.hide_guests();
        }
        self
    }
}

impl HasGuests for OrderView {
    fn hide_guests(&mut self) {
        self.guest_name.clear();
        self.phone.clear();
        self.note = None;
        self.staff_notes.clear();
        self.unread_notes.clear();
        self.allergy = None;
        self.reason = None;
        self.item_allergens.iter_mut().for_each(|item| item.avoid_allergens.clear());
        self.pizzas.hide_guests();
        for item in &mut self.items {
            if let Extensible::Known(item) = item {
                item.note.clear();
            }
        }
        // A platform may give the guest's name as the order's number.
        if !self.display_number.contains(|c: char| c.is_ascii_digit()) {
            self.display_number.clear();
        }
    }
}

impl HasGuests for PizzaView {
    fn hide_guests(&mut self) {
        self.note = None;
        self.word.iter_mut().for_each(|word| word.reason.clear());
    }
}

impl HasGuests for KitchenReport {
    fn hide_guests(&mut self) {
        self.mishaps.iter_mut().for_each(|mishap| mishap.words = None);
    }
}

impl<T: HasGuests> HasGuests for Vec<T> {
    fn hide_guests(&mut self) {
        self.iter_mut().for_each(T::hide_guests);
    }
}

impl HasGuests for Items<OrderView> {
    fn hide_guests(&mut self) {
        self.items.hide_guests();
    }
}

impl HasGuests for OrderPage {
    fn hide_guests(&mut self) {
        self.items.hide_guests();
    }
}
