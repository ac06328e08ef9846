//! The sentences that rules versions 1 to 7 store. Replicas of different releases must store the same bytes, so never edit them. To change
//! the messages for users, edit `message`.
//!
//! These functions use no text from outside this folder, except IDs and the protocol's names for things. They return None for a message that
//! was added later.

// Each match ends in a wildcard, so that a new message needs no change here.
#![allow(unreachable_patterns)]

mod questions;
mod reasons;
mod refusals;
mod violations;

use crate::Rules;
use crate::message::Message;

pub(crate) use reasons::word_ending;

pub(crate) fn word_message(message: &Message, rules: Rules) -> Option<String> {
    match message {
        Message::Refusal(denial) => refusals::word_denial(denial, rules),
        Message::Question(question) => questions::word_question(question, rules),
        Message::Ending(ending) => word_ending(ending),
        Message::Device(reason) => reasons::word_device_reason(reason),
        Message::Fault(fault) => reasons::word_device_fault(fault),
        Message::Order(reason) => reasons::word_order_reason(reason),
        Message::Detail(detail) => reasons::word_detail(detail),
        Message::Verbatim(text) => Some(text.clone()),
        _ => None,
    }
}
