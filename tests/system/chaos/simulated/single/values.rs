//! Derives other values for a key from the value that it has. The caller tries them in turn, so any of them may be invalid.

use serde_json::{Value, json};

/// Returns values of the same type. Smaller numbers come first, because a lower limit can stop work.
pub fn list_others(value: &Value) -> Vec<Value> {
    match value {
        Value::Null => Vec::new(),
        Value::Bool(flag) => vec![json!(!flag)],
        Value::Number(number) => {
            let number = number.as_u64().expect("the file has only whole numbers");
            let smaller = [number / 1_000, number / 100, number / 10, number / 2, number.saturating_sub(1)];
            smaller.into_iter().filter(|other| *other > 0).chain([number + 1]).map(Value::from).collect()
        }
        Value::String(text) => vec![json!(vary_text(text, 0))],
        Value::Array(items) => vary_members(value, (0..items.len()).map(|index| format!("/{index}"))),
        Value::Object(table) => vary_members(value, table.keys().map(|name| format!("/{name}"))),
    }
}

/// Returns larger numbers, the largest first.
pub fn list_larger(number: u64) -> Vec<Value> {
    let multiples = [1_000_000, 1_000, 100, 10, 2].map(|factor| factor * number);
    multiples.into_iter().chain([number + 1]).map(Value::from).collect()
}

/// Returns a value of each form, for a key that the file lacks, or whose text has a fixed form. No simulated machine has these addresses.
pub fn list_samples() -> Vec<Value> {
    let texts = ["192.0.2.99:4000", "http://192.0.2.99:4000", "http://127.0.0.1:4000", "America/Chicago", "de"];
    [json!(true), json!(300)].into_iter().chain(texts.map(Value::from)).chain(texts.map(|text| json!([text]))).collect()
}

/// Replaces one letter or digit with the next. `place` counts from the end, where an address has its port.
pub fn vary_text(text: &str, place: usize) -> String {
    let mut letters: Vec<char> = text.chars().collect();
    if let Some(letter) = letters.iter_mut().rev().filter(|letter| letter.is_ascii_alphanumeric()).nth(place) {
        let next = char::from(*letter as u8 + 1);
        *letter = if next.is_ascii_alphanumeric() { next } else { char::from(*letter as u8 - 1) };
    }
    String::from_iter(letters)
}

/// Returns the list or table with all its members changed, and then with one at a time.
fn vary_members(whole: &Value, pointers: impl Iterator<Item = String>) -> Vec<Value> {
    let mut all = whole.clone();
    let mut singles = Vec::new();
    for pointer in pointers {
        let others = list_others(whole.pointer(&pointer).expect("the member exists"));
        let replace = |whole: &mut Value, other| *whole.pointer_mut(&pointer).expect("the member exists") = other;
        replace(&mut all, others[0].clone());
        for other in others {
            let mut single = whole.clone();
            replace(&mut single, other);
            singles.push(single);
        }
    }
    [vec![all], singles].concat()
}
