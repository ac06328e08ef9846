//! Reads and writes the cells that stand for one field each.

use serde_json::{Value, json};

use brigade_api::Message;
use brigade_api::menu::Fields;
use brigade_kitchen::recipe::{HOLDING_MS_MAX, SPAN_MS_MAX};
use brigade_types::dish::BAKE_C_MAX;
use brigade_types::item::QUANTITY_MAX;

use super::columns::{Form, Kind, Plain};
use super::grid::clean_cell;
use super::headings::Heading;
use super::marks::Mark;
use crate::document::Shared;
use crate::values::{NONE, format_amounts, format_duration, is_none, is_one_of};
use crate::values::{parse_amounts, parse_duration, parse_number};

impl Plain {
    /// Returns the name of the field that contains the value.
    pub(crate) fn top_field(&self) -> &'static str {
        self.field.split('.').next().unwrap_or_default()
    }

    pub(crate) fn applies_to(&self, kind: Kind) -> bool {
        match kind {
            Kind::Pizza | Kind::Side => !matches!(self.form, Form::Percent | Form::Portions),
            Kind::Choice(Shared::Sizes) => {
                matches!(self.form, Form::Amounts | Form::Duration(_) | Form::Percent) && self.field != "holding_ms"
            }
            Kind::Choice(Shared::Options) => matches!(self.form, Form::Amounts | Form::Portions),
        }
    }

    /// Returns true if an entry of this kind must have a value. An empty cell then keeps the present one.
    fn is_required(&self, kind: Kind) -> bool {
        match self.form {
            Form::Duration(_) => kind == Kind::Pizza && self.field != "holding_ms",
            Form::Text | Form::Gate => kind == Kind::Pizza,
            Form::Percent | Form::Portions => true,
            Form::Amounts | Form::Celsius | Form::Json => false,
        }
    }

    /// Returns the cell for an entry.
    pub(crate) fn format(&self, entry: &Fields) -> String {
        let inner = self.field.split_once('.').map(|(_, inner)| inner);
        let Some(value) = entry.get(self.top_field()).map(|value| inner.map_or(value, |inner| &value[inner])) else {
            return String::new();
        };
        clean_cell(&match (self.form, value) {
            (_, Value::Null) => String::new(),
            // A side without a list is counted under its own ID.
            (Form::Amounts, _) if *value == json!({}) && entry.contains_key("kind") => NONE.to_owned(),
            (Form::Amounts, _) => format_amounts(value),
            (Form::Duration(_), _) => format_duration(value.as_u64().unwrap_or(0)),
            (Form::Percent, _) => format!("{value} %"),
            (_, Value::String(text)) => text.replace('\n', " "),
            _ => value.to_string(),
        })
    }

    /// Writes a cell into an entry. A cell that is as the entry exports it changes nothing, even if it could not be read exactly.
    pub(crate) fn apply(&self, entry: &mut Fields, kind: Kind, heading: &Heading, text: &str) -> Result<(), Message> {
        let is_blank = text.is_empty() || (is_none(text) && !matches!(self.form, Form::Gate | Form::Text));
        if !self.applies_to(kind) {
            return if is_blank || text == "0" { Ok(()) } else { Err(Message::new("import.not_for_kind")) };
        }
        if self.format(entry) == text || (is_blank && self.is_required(kind)) {
            return Ok(());
        }
        let is_uncounted = self.form == Form::Amounts && kind == Kind::Side && text == NONE;
        let value = if is_blank { is_uncounted.then(|| json!({})) } else { Some(self.parse(kind, heading, text)?) };
        self.store(entry, value);
        Ok(())
    }

    fn store(&self, entry: &mut Fields, value: Option<Value>) {
        let outer = match self.field.split_once('.') {
            Some((top, inner)) => {
                let mut fields = entry.get(top).and_then(Value::as_object).cloned().unwrap_or_default();
                fields.remove(inner);
                fields.extend(value.map(|value| (inner.to_owned(), value)));
                (!fields.is_empty()).then_some(fields.into())
            }
            None => value,
        };
        entry.remove(self.top_field());
        entry.extend(outer.map(|value| (self.top_field().to_owned(), value)));
    }

    fn parse(&self, kind: Kind, heading: &Heading, text: &str) -> Result<Value, Message> {
        let refuse = |key| Message::new(key).with("text", format!("{text:.40}"));
        let read_whole = |number: Option<f64>, min: u32, max: u32| {
            let number = number.filter(|number| number.fract() == 0.0 && (min.into()..=max.into()).contains(number));
            number
                .map(|number| json!(number as u32))
                .ok_or_else(|| refuse("import.bad_number").with("min", min).with("max", max))
        };
        match self.form {
            Form::Amounts => parse_amounts(text).map(Value::from),
            Form::Duration(minutes_max) => {
                let max = if self.field == "holding_ms" { HOLDING_MS_MAX } else { SPAN_MS_MAX };
                let ms = parse_duration(text, heading.unit_ms, minutes_max)?;
                let fits = ms <= max && (ms > 0 || kind == Kind::Side);
                if fits {
                    Ok(ms.into())
                } else {
                    Err(refuse("import.time_out_of_range").with("max", format_duration(max)))
                }
            }
            Form::Text => Ok(text.replace('\n', " ").into()),
            Form::Gate if is_none(text) => Ok("none".into()),
            Form::Gate
                if Mark::read(text).is_some_and(Mark::is_yes) || is_one_of(text, "wanted|optional|erwunscht") =>
            {
                Ok("wanted".into())
            }
            Form::Gate if is_one_of(text, "required|pflicht|erforderlich") => Ok("required".into()),
            Form::Gate => Err(refuse("import.bad_gate")),
            Form::Celsius => read_whole(parse_number(text.trim_end_matches([' ', '°', 'C'])), 0, BAKE_C_MAX as u32),
            Form::Percent => {
                // A workbook stores 150% as 1.5.
                let scale =
                    |number: f64| if number <= 10.0 && !text.contains('%') { (number * 100.0).round() } else { number };
                read_whole(parse_number(text.trim_end_matches([' ', '%'])).map(scale), 1, 1_000)
            }
            Form::Portions => read_whole(parse_number(text), 0, QUANTITY_MAX.into()),
            Form::Json => text.parse().ok().filter(Value::is_object).ok_or_else(|| refuse("import.bad_json")),
        }
    }
}
