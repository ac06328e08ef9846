//! Describes the query parameters that name a day or a week, for the OpenAPI document. `brigade_report::Period` reads them.

use utoipa::openapi::{ObjectBuilder, RefOr, Schema, Type};
use utoipa::{PartialSchema, ToSchema};

const WORDS: &str = "today|yesterday|mon(day)?|tue(sday)?|wed(nesday)?|thu(rsday)?|fri(day)?|sat(urday)?|sun(day)?";
const YEAR: &str = "197[1-9]|19[89][0-9]|[2-8][0-9]{3}";
const MONTH_AND_DAY: &str = "(0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31";
/// The leap days of this century.
const LEAP_DAY: &str = "20([02468][048]|[13579][26])-02-29";

pub(crate) struct Day;

impl PartialSchema for Day {
    fn schema() -> RefOr<Schema> {
        describe_date_or(WORDS)
    }
}

impl ToSchema for Day {}

pub(crate) struct Week;

impl PartialSchema for Week {
    fn schema() -> RefOr<Schema> {
        describe_date_or(&format!("this|last|{WORDS}"))
    }
}

impl ToSchema for Week {}

fn describe_date_or(words: &str) -> RefOr<Schema> {
    let pattern = format!("^({words}|({YEAR})-({MONTH_AND_DAY})|{LEAP_DAY})$");
    ObjectBuilder::new().schema_type(Type::String).pattern(Some(pattern)).into()
}
