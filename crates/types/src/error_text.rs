//! Recognizes other libraries' errors that have no code, only a text. No other module may depend on such a text.
//!
//! Each test below gets its error from the real library, so it fails if an update changes the wording. `tests/system/tls` does the same for
//! [`find_tls_mistake`].

use std::io;

/// Splits serde's error about an unknown field into the text before it, and the field's name.
pub fn split_unknown_field(message: &str) -> Option<(&str, &str)> {
    let (before, rest) = message.split_once("unknown field `")?;
    Some((before, rest.split('`').next()?))
}

/// Returns the field's name if serde's error is about an unknown field.
pub fn find_unknown_field(message: &str) -> Option<&str> {
    split_unknown_field(message).and_then(|(before, name)| before.is_empty().then_some(name))
}

/// Returns the field's name if serde's error is about a missing field.
pub fn find_missing_field(message: &str) -> Option<&str> {
    message.strip_prefix("missing field `")?.split('`').next()
}

/// Removes the list of known fields from serde's error about an unknown field. Returns any other error unchanged.
pub fn remove_known_fields(message: &str) -> &str {
    find_unknown_field(message).and(message.split(", expected one of").next()).unwrap_or(message)
}

/// Returns true if serde has found a value of another type.
pub fn is_wrong_type(message: &str) -> bool {
    message.starts_with("invalid type")
}

/// Returns true if serde_json has refused a document for the depth of its nesting.
pub fn is_too_deep(message: &str) -> bool {
    message.starts_with("recursion limit")
}

/// Splits serde's error into the complaint and the expectation.
pub fn split_expectation(message: &str) -> Option<(&str, &str)> {
    message.rsplit_once(", expected ")
}

/// Returns the value that serde has refused, such as `sequence`, if the complaint is about a value.
pub fn find_refused_value(complaint: &str) -> Option<&str> {
    complaint.strip_prefix("invalid type: ").or(complaint.strip_prefix("invalid value: "))
}

/// Returns a phrase for a type that serde expects, such as `u64`. Any other text is returned unchanged.
pub fn name_type(expected: &str) -> &str {
    match expected {
        "u8" => "a whole number from 0 to 255",
        "i8" => "a whole number from -128 to 127",
        "u16" => "a whole number from 0 to 65535",
        "u32" => "a whole number from 0 to 4294967295",
        "u64" | "usize" => "a whole number, 0 or more",
        "i16" | "i32" | "i64" => "a whole number",
        "f32" | "f64" => "a number",
        "a boolean" => "true or false",
        "a string" | "path string" => "a text in double quotes",
        "a sequence" => "a list in [ ]",
        _ if expected == "a map" || expected.starts_with("struct ") => "named fields in { }",
        _ => expected,
    }
}

/// Returns a phrase for a value that serde has found, such as `sequence`.
pub fn name_value(found: &str) -> String {
    let number = ["integer ", "floating point ", "signed int ", "unsigned int ", "float "];
    match (found, number.iter().find_map(|prefix| found.strip_prefix(prefix))) {
        ("sequence", _) => "a list".to_owned(),
        ("map", _) => "named fields".to_owned(),
        (_, Some(number)) => format!("the number {}", number.trim_matches('`')),
        (_, None) => found.to_owned(),
    }
}

/// Returns true if the error of the TOML parser quotes a number from the file.
pub fn quotes_integer(message: &str) -> bool {
    message.contains("integer `")
}

/// Returns true if the message contains the operating system's description of an error number. RocksDB passes on only that description.
pub fn describes_os_error(message: &str, number: i32) -> bool {
    let described = io::Error::from_raw_os_error(number).to_string();
    message.contains(described.split(" (").next().unwrap_or(&described))
}

/// A mistake in a client's options that makes a connection fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TlsMistake {
    /// The client uses TLS, but the server does not.
    ServerIsPlain,
    /// The server seems to use TLS, but the client does not.
    ServerNeedsTls,
    /// The client does not know the server's certificate authority.
    UnknownAuthority,
}

/// Recognizes a mistake in the error of rustls or hyper.
pub fn find_tls_mistake(message: &str) -> Option<TlsMistake> {
    let known = [
        ("InvalidContentType", TlsMistake::ServerIsPlain),
        ("invalid HTTP version", TlsMistake::ServerNeedsTls),
        ("UnknownIssuer", TlsMistake::UnknownAuthority),
    ];
    known.into_iter().find(|(text, _)| message.contains(text)).map(|(_, mistake)| mistake)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, serde::Deserialize)]
    #[serde(deny_unknown_fields)]
    #[allow(dead_code, reason = "only the errors are used")]
    struct Oven {
        slots: u8,
        name: Option<String>,
        zone: Option<String>,
    }

    fn refuse(json: &str) -> String {
        serde_json::from_str::<Oven>(json).unwrap_err().to_string()
    }

    #[test]
    fn unknown_field_is_named_in_json_and_toml() {
        let (json, toml) = (refuse(r#"{"slot": 1}"#), toml::from_str::<Oven>("slot = 1").unwrap_err());
        assert_eq!([find_unknown_field(&json), find_unknown_field(toml.message())], [Some("slot"); 2]);
        assert_eq!(remove_known_fields(&json), "unknown field `slot`");
    }

    #[test]
    fn value_that_quotes_an_error_is_not_taken_for_it() {
        let message = refuse(r#"{"slots": "unknown field `a`, expected one of"}"#);
        assert_eq!((find_unknown_field(&message), remove_known_fields(&message)), (None, message.as_str()));
    }

    #[test]
    fn missing_field_is_named() {
        assert_eq!(find_missing_field(&refuse("{}")), Some("slots"));
    }

    #[test]
    fn wrong_type_differs_from_wrong_value() {
        let errors = ["null", "2.0", "256"].map(|value| refuse(&format!(r#"{{"slots": {value}}}"#)));
        assert_eq!(errors.each_ref().map(|error| is_wrong_type(error)), [true, true, false]);
        let values = errors.each_ref().map(|error| find_refused_value(split_expectation(error).unwrap().0));
        assert_eq!(values, [Some("null"), Some("floating point `2.0`"), Some("integer `256`")]);
    }

    #[test]
    fn types_and_values_get_plain_names() {
        let name = |json| {
            let error = serde_json::from_value::<Oven>(json).unwrap_err().to_string();
            let (complaint, expected) = split_expectation(&error).unwrap();
            format!("{} / {}", name_value(find_refused_value(complaint).unwrap()), name_type(expected))
        };
        assert_eq!(name(serde_json::json!({ "slots": [] })), "a list / a whole number from 0 to 255");
        assert_eq!(name(serde_json::json!({ "name": {} })), "named fields / a text in double quotes");
        assert_eq!(name(serde_json::json!(1.5)), "the number 1.5 / named fields in { }");
    }

    #[test]
    fn deep_nesting_differs_from_bad_syntax() {
        let parse = |depth| serde_json::from_str::<serde_json::Value>(&"[".repeat(depth)).unwrap_err().to_string();
        assert!(is_too_deep(&parse(1_000)) && !is_too_deep(&parse(3)));
    }

    #[test]
    fn toml_quotes_number_that_is_too_large() {
        let error = "secret = 123456789012345678901234567890".parse::<toml::Table>().unwrap_err();
        assert!(quotes_integer(error.message()), "{error}");
    }

    #[test]
    fn os_error_is_recognized_without_its_number() {
        const ENOSPC: i32 = 28;
        assert!(describes_os_error("IO error: While appending to file: 7.log: No space left on device", ENOSPC));
        assert!(!describes_os_error("IO error: While appending to file: 7.log: Input/output error", ENOSPC));
    }
}
