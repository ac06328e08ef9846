//! The schemas of the two maps in `HoursBody`, whose keys and values are texts of a fixed form.

use utoipa::openapi::{ArrayBuilder, ObjectBuilder, Schema, Type};

use brigade_types::hours::{EXCEPTIONS_MAX, PERIODS_MAX};

use super::WEEKDAYS;

const TIME: &str = "([01]?[0-9]|2[0-3]):[0-5][0-9]";
const DATE: &str = "^(19[7-9][0-9]|[2-9][0-9]{3})-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$";

pub(super) fn describe_week() -> Schema {
    let about = "The periods of each weekday. The kitchen does not open on a day that is omitted.";
    describe_days(text().enum_values(Some(WEEKDAYS))).description(Some(about)).into()
}

pub(super) fn describe_exceptions() -> Schema {
    let about = "Dates whose periods replace those of their weekday. An empty list means that the kitchen does not open on that date.";
    describe_days(text().pattern(Some(DATE))).max_properties(Some(EXCEPTIONS_MAX)).description(Some(about)).into()
}

fn describe_days(day: ObjectBuilder) -> ObjectBuilder {
    let period = text().pattern(Some(format!(r"^\s*{TIME}\s*[-–]\s*({TIME}|24:00)\s*$")));
    let periods = ArrayBuilder::new().items(period).max_items(Some(PERIODS_MAX));
    ObjectBuilder::new().property_names(Some(day)).additional_properties(Some(periods))
}

fn text() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String)
}
