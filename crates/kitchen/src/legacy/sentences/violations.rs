//! Frozen wording of the reasons why a request is invalid. Refusals of a device's facts were never stored.

use brigade_types::Flaw;

use super::questions::word_question;
use crate::message::{RecipeFlaw, Violation};
use crate::{HoldTarget, Misfit, RecipeId, Rules};

pub(super) fn word_violation(violation: &Violation, rules: Rules) -> Option<String> {
    Some(match violation {
        Violation::DotId { id } => format!("\"{id}\" is not a valid ID: choose another"),
        Violation::Order(flaw) => word_flaw(flaw)?,
        Violation::LongPromise { max } => format!("promise_ms must not exceed one day: {max}"),
        Violation::ItemCount { items, max } => format!("an order must have 1 to {max} pizzas, this one has {items}"),
        Violation::Quantity { option, quantity, max } => {
            format!("the quantity of {option} is {quantity}: use at most {max}")
        }
        Violation::NoOven { recipe, misfit } => word_misfit(recipe, misfit)?,
        Violation::Recipe { recipe, flaw } => format!("recipe {recipe} {}", word_recipe_flaw(flaw)?),
        Violation::RecipeTime { recipe, field, ms, max } => {
            format!("{field} of recipe {recipe} is {ms}: use 1 to {max} ms")
        }
        Violation::LongRecipeText { recipe } => {
            format!("title or oven_program of recipe {recipe} is too long: use at most 200 and 100 bytes")
        }
        Violation::OptionInUse { order, option } => {
            format!("order {order} needs {option}: mark it as sold out, and remove it once the order is closed")
        }
        Violation::MarkExpiry => {
            "until is in the past or more than a year ahead: correct it, or leave it out".to_owned()
        }
        Violation::StockLevel { max } => format!("level or low is too high: use at most {max}"),
        Violation::DeliveryAmount { amount, max } => {
            format!("amount is {amount}: use at least 1, and keep the level within {max}")
        }
        Violation::Setting { name, value, min, max } => format!("setting {name} is {value}: use {min} to {max}"),
        Violation::RetentionSetting { name, value, min } => {
            format!("setting {name} is {value}: use {min} or more, or 0 to keep all")
        }
        Violation::Shelves => "use at most 8 shelves, with 1 to 16 slots each".to_owned(),
        Violation::TokenName { max } => format!("a token's name must have 1 to {max} letters, digits and _ . @ -"),
        Violation::TokenLifetime { max } => format!("a token's lifetime must be 1000 to {max} ms, or unlimited"),
        Violation::TooManyTokens { max } => format!("the kitchen keeps at most {max} tokens: revoke some"),
        Violation::DuplicateToken => "this token already exists with another ID: generate a new one".to_owned(),
        Violation::TooManyWebhooks { max } => format!("there are already {max} webhooks: remove one first"),
        Violation::TooManyHolds { target, max } => format!(
            "{} already has {max} holds, so yours was not added: ask an owner to end theirs",
            word_target(target)
        ),
        Violation::LongZoneName => "a zone's name must have at most 48 bytes".to_owned(),
        Violation::HeldByEmergencyStop { target, incident } => {
            format!("an emergency stop holds {}: reset it, then resolve incident {incident}", word_target(target))
        }
        Violation::EmergencyStopPressed { device } => {
            format!("{device} still reports an emergency stop: reset it by hand first")
        }
        Violation::WrongDecision { question } => word_question(question, rules)?,
        _ => return None,
    })
}

fn word_flaw(flaw: &Flaw) -> Option<String> {
    Some(match flaw {
        Flaw::ControlCharacter { field, code_point } => {
            format!("{field} contains the control character U+{code_point:04X}: remove it")
        }
        Flaw::LongLabel { field, characters, max } => format!("{field} has {characters} characters: use at most {max}"),
        Flaw::LongNote { bytes, max } => format!("a note has {bytes} bytes in JSON: use at most {max}"),
        Flaw::TooManyOptions { options, max } => format!("an item has {options} options: use at most {max}"),
        Flaw::RepeatedOption { option } => {
            format!("option {option} is listed twice for the same part: use quantity instead")
        }
        Flaw::TimeInPast => "ready_at is in the past: check its time zone, or omit it to order for now".to_owned(),
        Flaw::TimeTooFar { days_max } => format!("ready_at is more than {days_max} days ahead: place the order later"),
        _ => return None,
    })
}

fn word_recipe_flaw(flaw: &RecipeFlaw) -> Option<String> {
    Some(match flaw {
        RecipeFlaw::TooManyEntries { max } => {
            format!("has too many allergens, ingredients, sizes or options: use at most {max} each")
        }
        RecipeFlaw::Uses { max } => format!("has an invalid entry in uses: give an ID and an amount of 1 to {max}"),
        RecipeFlaw::UsesPct => "has an invalid uses_pct: use 1 to 1000".to_owned(),
        RecipeFlaw::QuantityMax { max } => format!("has an invalid quantity_max: use 0 to {max}"),
        RecipeFlaw::Currency => "has an invalid currency: use three capital letters, such as EUR".to_owned(),
        RecipeFlaw::LongOptionTitle => "has a size or option with a long title: use at most 100 bytes".to_owned(),
        _ => return None,
    })
}

fn word_misfit(recipe: &RecipeId, misfit: &Misfit) -> Option<String> {
    Some(match misfit {
        Misfit::Ceiling { field, ms, ceiling_ms } => format!(
            "{field} of recipe {recipe} is {ms}: the ceiling of this kitchen is {ceiling_ms} ms (bake_ms_max in each node's configuration file)"
        ),
        Misfit::Conveyor { oven, belt } => format!(
            "no oven can bake recipe {recipe}: conveyor {oven} needs bake_ms within 5% of {}, and transfer_ms of at most {}",
            belt.travel_ms,
            belt.exit_ms / 3
        ),
        Misfit::TooLong { bake_ms, longest_ms } => format!(
            "bake_ms of recipe {recipe} is {bake_ms}: the ovens declare at most {longest_ms} ms (max_ms of bake)"
        ),
        _ => return None,
    })
}

pub(super) fn word_target(target: &HoldTarget) -> String {
    match target {
        HoldTarget::Zone(zone) if zone.is_empty() => "the kitchen".to_owned(),
        HoldTarget::Zone(zone) => format!("zone {zone}"),
        HoldTarget::Device(device) => format!("device {device}"),
    }
}
