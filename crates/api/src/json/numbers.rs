//! Reads `2.0` as the whole number 2, because some languages write every number with a fraction.

use serde_json::{Number, Value};

/// Converts all such numbers in a recipe, a setting or an area that is kept as JSON. A recipe's `params` reach devices as they were written.
pub fn make_numbers_whole(value: &mut Value) {
    match value {
        Value::Number(number) => drop(make_whole(number)),
        Value::Object(fields) => {
            let is_free = |name: &str, inner: &Value| name == "params" && inner.is_object();
            fields
                .iter_mut()
                .filter(|(name, inner)| !is_free(name, inner))
                .for_each(|(_, inner)| make_numbers_whole(inner));
        }
        _ => {}
    }
}

/// Returns true if the number was changed.
pub(super) fn make_whole(number: &mut Number) -> bool {
    let whole = number.to_string().strip_suffix(".0").and_then(|digits| digits.parse::<i64>().ok());
    whole.map(|whole| *number = whole.into()).is_some()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn fractions_and_params_are_kept() {
        let mut recipe = json!({ "bake_ms": 9.0, "uses": { "ham": 2.0, "oil": 2.5 }, "params": { "speed": 1.0 } });
        super::make_numbers_whole(&mut recipe);
        assert_eq!(recipe, json!({ "bake_ms": 9, "uses": { "ham": 2, "oil": 2.5 }, "params": { "speed": 1.0 } }));
    }
}
