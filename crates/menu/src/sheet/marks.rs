//! Reads the ticks and crosses in a column for one allergen. A cross means "contains" on some forms and "free" on others, so the rest of
//! the table must decide.

use std::collections::BTreeSet;

use brigade_api::Message;
use brigade_types::allergens::Statement;

use crate::values::{Declared, has_only_fillers, parse_allergens, weaken_statement};

const TICKS: [char; 5] = ['✓', '✔', '☑', '✅', '√'];
/// Selects the coloured form of a symbol.
const EMOJI_SELECTOR: char = '\u{fe0f}';

/// The content of a cell in a column of marks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mark {
    Tick,
    Yes,
    /// May contain.
    Traces,
    /// The letter x, or a sign that looks like it.
    Letter,
    Cross,
    No,
    /// A dash or a zero, with which people fill only some of the empty cells.
    Dash,
}

/// How a table uses its marks.
#[derive(Clone, Debug, Default)]
pub(super) struct Convention {
    has_tick: bool,
    has_yes: bool,
    /// The columns that say no in words or with a cross. An empty cell in them is an open question.
    denying: BTreeSet<usize>,
}

impl Mark {
    pub(crate) fn read(text: &str) -> Option<Self> {
        Some(match text.replace(EMOJI_SELECTOR, "").to_lowercase().as_str() {
            tick if tick.chars().count() == 1 && tick.starts_with(TICKS) => Self::Tick,
            "yes" | "y" | "true" | "1" | "ja" | "j" | "wahr" | "contains" | "enthält" | "enthalten" | "●" | "•"
            | "■" => Self::Yes,
            "may contain"
            | "may"
            | "mc"
            | "trace"
            | "traces"
            | "spuren"
            | "kann enthalten"
            | "kann spuren enthalten"
            | "(x)"
            | "(✓)"
            | "(✔)" => Self::Traces,
            "x" | "×" | "☒" => Self::Letter,
            "✗" | "✘" | "✕" | "✖" | "❌" | "❎" => Self::Cross,
            "no" | "n" | "false" | "nein" | "falsch" | "☐" => Self::No,
            "-" | "–" | "—" | "0" | "none" | "keine" | "kein" | "ohne" => Self::Dash,
            _ => return None,
        })
    }

    /// Returns true for a mark that says yes where nothing else is known.
    pub(crate) fn is_yes(self) -> bool {
        matches!(self, Self::Tick | Self::Yes | Self::Letter)
    }
}

impl Convention {
    pub(crate) fn note(&mut self, column: usize, text: &str) {
        match Mark::read(text) {
            Some(Mark::Tick) => self.has_tick = true,
            Some(Mark::Yes) => self.has_yes = true,
            Some(Mark::Cross | Mark::No) => drop(self.denying.insert(column)),
            Some(Mark::Traces | Mark::Letter | Mark::Dash) => {}
            None => self.has_tick |= text.starts_with(TICKS),
        }
    }

    pub(crate) fn expects_answer(&self, column: usize) -> bool {
        self.denying.contains(&column)
    }

    /// Like `read`, for a table whose marks mean "free from". The cell may be empty. Words such as "contains" keep their meaning.
    pub(crate) fn read_reversed(&self, heading: &Declared, text: &str) -> Result<Option<Statement>, Message> {
        match Mark::read(text) {
            None if text.is_empty() => Ok(Some(heading.statement.clone())),
            Some(Mark::Traces) | None => self.read(heading, text),
            Some(_) if has_only_fillers(text, "") && text.starts_with(char::is_alphabetic) => self.read(heading, text),
            Some(_) => Ok(self.read(heading, text)?.is_none().then(|| heading.statement.clone())),
        }
    }

    /// Returns the allergens that a filled cell declares, or None if it says no. `heading` has the allergens of its column.
    pub(crate) fn read(&self, heading: &Declared, text: &str) -> Result<Option<Statement>, Message> {
        let refuse = |key| Message::new(key).with("text", format!("{text:.40}"));
        match Mark::read(text) {
            Some(Mark::Letter) if self.has_tick => Err(refuse("import.unclear_letter")),
            Some(Mark::Cross) if !self.has_tick && !self.has_yes => Err(refuse("import.unclear_cross")),
            Some(Mark::Tick | Mark::Yes | Mark::Letter) => Ok(Some(heading.statement.clone())),
            Some(Mark::Traces) => Ok(Some(weaken_statement(&heading.statement))),
            Some(Mark::Cross | Mark::No | Mark::Dash) => Ok(None),
            // A cell may name the cereal or the nut, as in "✓ wheat".
            None => parse_allergens(&text.replace(TICKS, "").replace(EMOJI_SELECTOR, ""))
                .ok()
                .filter(|named| !named.statement.allergens.is_disjoint(&heading.statement.allergens))
                .map(|named| {
                    Some(if heading.has_traces { weaken_statement(&named.statement) } else { named.statement })
                })
                .ok_or_else(|| refuse("import.bad_mark")),
        }
    }
}
