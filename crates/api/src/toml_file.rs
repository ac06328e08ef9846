//! Reads the TOML files that users write: the configurations of nodes and the backend, line and cell files, and menus.
//!
//! An error in the syntax never quotes the file, which may contain secrets.

use serde::de::DeserializeOwned;
use toml::Spanned;
use toml::de::DeTable;

use brigade_types::error_text::quotes_integer;
use brigade_types::text::is_control;

use crate::wording::reword_error;

/// A mistake in a file. Lines and columns start at 1.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {why}")]
pub struct Error {
    pub line: usize,
    pub column: usize,
    pub why: String,
}

/// Parses a file, and keeps the position of each key and value.
pub fn parse(text: &str) -> Result<Spanned<DeTable<'_>>, Error> {
    DeTable::parse(text).map_err(|error| Error::of_syntax(text, &error))
}

/// Parses a file into a type that takes any keys and values, such as `toml::Table`.
pub fn parse_untyped<T: DeserializeOwned>(text: &str) -> Result<T, Error> {
    toml::from_str(text).map_err(|error| Error::of_syntax(text, &error))
}

impl Error {
    /// Converts an error about a key or a value that `parse` has found in `text`. The message may quote that value.
    pub fn of_value(text: &str, error: &toml::de::Error) -> Self {
        Self::locate(text, error.span().unwrap_or_default().start, reword_error(error.message()))
    }

    fn of_syntax(text: &str, error: &toml::de::Error) -> Self {
        let span = error.span().unwrap_or_default();
        // The parser may take an invisible character for a key, and complain about what follows it.
        let start =
            text[..text.floor_char_boundary(span.start)].trim_end_matches(|c| c == ' ' || is_invisible(c)).len();
        let characters = text[start..].char_indices().map(|(at, c)| (start + at, c));
        // An empty span points at the character that follows it.
        let invisible =
            characters.take_while(|(at, _)| *at < span.end.max(span.start + 1)).find(|(_, c)| is_invisible(*c));
        match invisible {
            Some((at, c)) => {
                Self::locate(text, at, format!("there is an invisible character, U+{:04X}: remove it", u32::from(c)))
            }
            // The number may be a secret without its quotes.
            None if quotes_integer(error.message()) => {
                let why = "the number is too large: if it is meant as a string, put it in double quotes";
                Self::locate(text, span.start, why.to_owned())
            }
            None => Self::locate(text, span.start, error.message().replace('\n', " ")),
        }
    }

    fn locate(text: &str, offset: usize, why: String) -> Self {
        let before = &text[..text.floor_char_boundary(offset)];
        let line = 1 + before.matches('\n').count();
        let column = 1 + before.chars().rev().take_while(|c| *c != '\n').count();
        Self { line, column, why }
    }
}

/// Returns true for a no-break space or an invisible mark, which text from a web page often has.
fn is_invisible(c: char) -> bool {
    !c.is_ascii() && (c.is_whitespace() || is_control(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invisible_character_is_named_wherever_it_breaks_a_line() {
        for line in [
            "~a = 1",
            "a~= 1",
            "a =~1",
            "a =~'x'",
            "a =~\"x\"",
            "a = 1~",
            "a = 'x'~",
            "a = [1,~2]",
            "~[a]",
            "[a]~",
            "~ ~ a = 1",
            "~# a",
            "a = 1 ~# a",
            "~",
        ] {
            for (mark, code) in [("\u{a0}", "U+00A0"), ("\u{200b}", "U+200B")] {
                let error = parse(&format!("b = 'é'\n{}\n", line.replace('~', mark))).unwrap_err();
                assert!(error.why.contains(code), "{line}: {error}");
                assert_eq!((error.line, error.column), (2, line.find('~').unwrap() + 1), "{line}");
            }
        }
    }

    #[test]
    fn invisible_character_in_a_text_is_not_blamed() {
        let error = parse("a = x\nb = '\u{a0}'").unwrap_err();
        assert!(error.line == 1 && !error.why.contains("invisible"), "{error}");
    }

    #[test]
    fn secret_without_quotes_is_not_shown() {
        for secret in ["hunter2", "123456789012345678901234567890"] {
            let error = parse_untyped::<toml::Table>(&format!("token = {secret}")).unwrap_err();
            assert!(error.why.contains("quote") && !error.why.contains(secret), "{error}");
        }
    }
}
