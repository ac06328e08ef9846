//! Frozen wording of refusals.

use super::violations::{word_target, word_violation};
use crate::menu::Article;
use crate::message::{Denial, Hint};
use crate::{Refusal, Rules};

/// Phrases of rules versions 6 and 7, each with its wording in earlier versions. The replacement also applies to names within a sentence.
const EARLIER_PHRASES: [(&str, &str); 21] = [
    (
        "already exists with different content: use a new ID for a new",
        "exists with another content: use a new id for a new",
    ),
    ("each order lists the IDs of its pizzas", "an order names its pizzas"),
    ("give the new device a different ID", "give the new one an id of its own"),
    ("pizzas are open, and the limit is", "pizzas are open of at most"),
    ("increase promise_ms, or try again later", "promise more time, or try again later"),
    ("is the last admin token without an expiry", "is the last admin's that never ends"),
    ("only a pending device can be adopted; use resume", "only a pending device is adopted; use resume"),
    ("it is busy: drain it first", "it is at work: drain it first"),
    ("heat-off applies only to ovens", "only an oven has heat to switch off"),
    ("promise_ms must not exceed one day", "promise_ms is at most a day"),
    ("an order must have 1 to", "an order has 1 to"),
    ("work on it has not started", "nothing of it is made yet"),
    (
        "the order has left the kitchen: place a new order for a replacement",
        "the kitchen has given the order away: order what is bad anew",
    ),
    ("its order is already closed", "nothing is made for it any more"),
    ("a token's hash must have 64", "a token's hash has 64"),
    ("a token's name must have 1 to", "a token's name has 1 to"),
    ("a token's lifetime must be 1000 to", "a token lives 1000 to"),
    ("ms, or unlimited", "ms, or for ever"),
    (
        "this token already exists with another ID: generate a new one",
        "this token is in use under another id: draw a new one",
    ),
    ("a zone's name must have at most", "a zone's name has at most"),
    ("use at most 8 shelves, with 1 to 16 slots each", "shelves are at most 8, of 1 to 16 slots each"),
];

pub(super) fn word_denial(denial: &Denial, rules: Rules) -> Option<String> {
    let text = match denial {
        Denial::Plain(refusal) => word_refusal(refusal)?,
        Denial::Invalid(violation) => word_violation(violation, rules)?,
        Denial::OrderState { order, status, hint } => {
            format!("order {order} is {}: {}", status.as_str(), word_hint(hint)?)
        }
        Denial::NothingToRemake { pizza, state, hint } => format!("pizza {pizza} is {state}: {}", word_hint(hint)?),
        Denial::DeviceState { device, state, hint } => format!("device {device} is {state}: {}", word_hint(hint)?),
        Denial::HeldByOther { target, owners } => format!(
            "{} is held by \"{}\": ask them to resume it, or name each owner as an override and give a reason",
            word_target(target),
            owners.join("\" and \"")
        ),
        _ => return None,
    };
    if rules.rewords_refusals() {
        return Some(text);
    }
    Some(EARLIER_PHRASES.iter().fold(text, |text, (later, earlier)| text.replace(later, earlier)))
}

fn word_refusal(refusal: &Refusal) -> Option<String> {
    Some(match refusal {
        Refusal::UnknownRecipe { recipe } => format!("recipe {recipe} is not on the menu: see /v1/recipes"),
        Refusal::UnknownOption { recipe, option } => format!("recipe {recipe} does not offer {option}: see /v1/menu"),
        Refusal::SoldOut { recipe, article, .. } => {
            format!("{recipe} can't be ordered, because {} is sold out: see /v1/menu", word_article(article))
        }
        Refusal::NotOnMenu { article } => format!("the menu has no {}: see /v1/recipes", word_article(article)),
        Refusal::DeliveryKeyReused { delivery } => {
            format!("delivery {delivery} was entered with another amount: use a new ID for a new delivery")
        }
        Refusal::IdempotencyKeyReused { order } => {
            format!("order {order} already exists with different content: use a new ID for a new order")
        }
        Refusal::OrderDiffers { order, status, field } => {
            format!("order {order} exists and is {status}, but differs in {field}: use a new ID for a new order")
        }
        Refusal::OrderEnded { order, status } => format!(
            "the ID {order} belongs to an earlier order that is {status}: use a new ID, and put numbers that repeat in display_number"
        ),
        Refusal::FullyBooked => {
            "the kitchen is fully booked around that time: choose another ready_at, or order fewer pizzas".to_owned()
        }
        Refusal::UnknownOrder { order } => format!("there is no order {order}"),
        Refusal::PointOfNoReturn { order, status } => {
            format!("order {order} is {status}: it can't be cancelled any more")
        }
        Refusal::NotReady { order, status } => {
            format!("order {order} is {status}, not READY: collect it when it is ready")
        }
        Refusal::UnknownPizza { pizza } => format!("there is no pizza {pizza}: each order lists the IDs of its pizzas"),
        Refusal::UnknownDevice { device } => format!("there is no device {device}: see /v1/devices"),
        Refusal::KindChanged { device, adopted, claimed } => format!(
            "device {device} was adopted as {adopted} and now says {claimed}: retire it first, or give the new device a different ID"
        ),
        Refusal::Draining => "the kitchen is draining: it takes no new orders".to_owned(),
        Refusal::CapacityExceeded { open, max } => {
            format!("{open} pizzas are open, and the limit is {max}: try again later")
        }
        Refusal::StaleEpoch { epoch, current } => format!("epoch {epoch} is over: {current} is in charge"),
        Refusal::UnknownIncident { incident } => format!("there is no open incident {incident}: see /v1/incidents"),
        Refusal::UnknownToken { token } => format!("there is no token {token}: see /v1/tokens"),
        Refusal::UnknownWebhook { webhook } => format!("there is no webhook {webhook}: see /v1/webhooks"),
        Refusal::UnknownDelivery { number } => format!("this webhook has no delivery {number}: see its delivery log"),
        Refusal::TokenKeyReused { token } => {
            format!("token {token} already exists with different content: use a new ID for a new token")
        }
        Refusal::LastAdmin { token } => {
            format!("token {token} is the last admin token without an expiry: add another one first")
        }
        Refusal::TooMuchAhead { ready_in_ms, promise_ms } => format!(
            "it would be ready in {} minutes, and is promised in {}: increase promise_ms, or try again later",
            ready_in_ms.div_ceil(60_000),
            promise_ms.div_ceil(60_000)
        ),
        _ => return None,
    })
}

fn word_article(article: &Article) -> String {
    let (kind, id) = article.split();
    format!("{kind} {id}")
}

fn word_hint(hint: &Hint) -> Option<String> {
    Some(match hint {
        Hint::StaleItems => "its items differ from previous_items, so read the order again".to_owned(),
        Hint::PizzaStarted { pizza } => {
            format!("pizza {pizza} has been started, so keep its item or cancel that pizza")
        }
        Hint::ChangedTooOften => "it has been changed too often, so place a new order".to_owned(),
        Hint::UndoExpired { minutes } => format!("only a hand-out in the last {minutes} minutes can be undone"),
        Hint::NoLongerChangeable => "it can no longer be changed, so place a new order".to_owned(),
        Hint::NotStarted => "work on it has not started".to_owned(),
        Hint::Parked { incident } => format!("work on it has not started: decide incident {incident}"),
        Hint::OrderGone => "the order has left the kitchen: place a new order for a replacement".to_owned(),
        Hint::OrderClosed => "its order is already closed".to_owned(),
        Hint::ItemRemoved => "it was removed from its order: order the item again".to_owned(),
        Hint::NotPending => "only a pending device can be adopted; use resume".to_owned(),
        Hint::Busy => "it is busy: drain it first".to_owned(),
        Hint::InMaintenance => "draining would end its maintenance: resume it first".to_owned(),
        Hint::NotInQuarantine => "it is not in quarantine".to_owned(),
        Hint::NotAnOven => "heat-off applies only to ovens".to_owned(),
        Hint::Unreachable => "it can't be reached: switch it off by hand".to_owned(),
        Hint::NotAdopted => "it does not belong to the kitchen: adopt it first".to_owned(),
        _ => return None,
    })
}
