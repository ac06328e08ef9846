//! Shows how `brigade ctl menu import` has read a file, and takes a person's answers, as options or on a terminal.

use std::io::{self, BufRead, Write};

use clap::Args;
use serde_json::Value;

use brigade_api::menu_reading::{ImportPreview, Reading};
use brigade_menu::{find_entry, read_allergens};

use crate::orders::escape;
use crate::output::table::table;
use crate::{Failure, text};

const LAWS: [&str; 2] = ["eu", "us"];

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Answers {
    /// Meaning of a column, such as Hinweise=Allergens or Vegan=ignore. Can be repeated.
    #[arg(long = "column", value_name = "HEADING=MEANING", value_parser = parse_column)]
    columns: Vec<(String, String)>,
    /// Row that has the headings, or 0 for none. [default: detected]
    #[arg(long, value_name = "NUMBER")]
    heading_row: Option<u32>,
    /// Location whose prices are taken from a till's export.
    #[arg(long, value_name = "NAME")]
    location: Option<String>,
    /// Read a mark under an allergen as "free from".
    #[arg(long)]
    free_from: bool,
    /// Law that the menu's lists of allergens follow. [default: the menu's]
    #[arg(long, value_name = "LAW", value_parser = LAWS)]
    law: Option<String>,
    /// Corrected allergens, such as "Pesto=gluten, nuts". Can be repeated.
    #[arg(long = "allergens", value_name = "DISH=LIST", value_parser = parse_correction)]
    corrections: Vec<(String, String)>,
    /// Confirm the allergens despite unread text. --yes never does.
    #[arg(long)]
    pub(crate) confirm_allergens: bool,
}

impl Answers {
    /// Each parameter is sent only if needed.
    pub(crate) fn format_query(&self) -> String {
        let encode =
            |pairs: &[(String, String)]| (!pairs.is_empty()).then(|| Value::from_iter(pairs.to_vec()).to_string());
        let parameters = [
            ("columns", encode(&self.columns)),
            ("heading_row", self.heading_row.map(|row| row.to_string())),
            ("location", self.location.clone()),
            ("free_from", self.free_from.then(|| true.to_string())),
            ("law", self.law.clone()),
            ("corrections", encode(&self.corrections)),
            ("confirm_allergens", self.confirm_allergens.then(|| true.to_string())),
        ];
        parameters.into_iter().filter_map(|(name, value)| Some(format!("&{name}={}", escape(&value?)))).collect()
    }

    /// Asks which law the lists of allergens follow. Returns true if the answer names one.
    pub(crate) fn ask_law(&mut self, mut input: impl BufRead, mut output: impl Write) -> Result<bool, Failure> {
        writeln!(output, "Which law do your lists of allergens follow?")?;
        writeln!(output, "  eu     the 14 allergens of the EU and the UK\n  us     the nine allergens of the USA")?;
        writeln!(output, "  later  cover only the allergens that both laws name")?;
        loop {
            match read_answer(&mut input, &mut output)?.to_lowercase().as_str() {
                "" | "later" => return Ok(false),
                law if LAWS.contains(&law) => {
                    self.law = Some(law.to_owned());
                    return Ok(true);
                }
                _ => writeln!(output, "Type one of the answers above.")?,
            }
        }
    }

    /// Asks whether the allergens are right. Returns true if the answer changes how the file is read.
    pub(crate) fn ask(
        &mut self,
        reading: &Reading,
        mut input: impl BufRead,
        mut output: impl Write,
    ) -> Result<bool, Failure> {
        self.list_choices(reading, &mut output)?;
        loop {
            let line = read_answer(&mut input, &mut output)?;
            match line.to_lowercase().as_str() {
                "" | "later" => return Ok(false),
                "confirm" => self.confirm_allergens = true,
                "free" if reading.has_marks => self.free_from = true,
                "contains" if reading.has_marks => self.free_from = false,
                _ => {
                    if let Err(why) = self.correct(reading, &line) {
                        writeln!(output, "{}", text(why))?;
                        continue;
                    }
                }
            }
            return Ok(true);
        }
    }

    fn list_choices(&self, reading: &Reading, output: &mut impl Write) -> io::Result<()> {
        writeln!(output, "\nAre the allergens right, given the unread text?\n  confirm    they are right")?;
        if reading.has_marks {
            let (word, meaning) = if self.free_from { ("contains", "contains") } else { ("free", "free from") };
            writeln!(output, "  {word:9}  the marks mean \"{meaning}\"")?;
        }
        writeln!(output, "  DISH=LIST  correct one, as in Pesto=gluten, nuts\n  later      show \"ask staff\" for now")
    }

    fn correct(&mut self, reading: &Reading, line: &str) -> Result<(), String> {
        let (name, list) = parse_correction(line).map_err(|_| "Type one of the answers above.")?;
        let at = find_entry(&reading.entries, &name).ok_or("Use an ID from the table.")?;
        read_allergens(&list).map_err(|why| why.to_english())?;
        self.corrections.retain(|(other, _)| find_entry(&reading.entries, other) != Some(at));
        self.corrections.push((reading.entries[at].key.clone(), list));
        Ok(())
    }
}

fn read_answer(input: &mut impl BufRead, output: &mut impl Write) -> Result<String, Failure> {
    write!(output, "Your answer [later]: ")?;
    let mut line = String::new();
    if input.read_line(&mut line).unwrap_or(0) == 0 {
        return Err(Failure::Declined);
    }
    Ok(line.trim().to_owned())
}

fn parse_column(text: &str) -> Result<(String, String), &'static str> {
    let (heading, meaning) = text.rsplit_once('=').ok_or("write it like Hinweise=Allergens")?;
    Ok((heading.to_owned(), meaning.trim().to_owned()))
}

fn parse_correction(text: &str) -> Result<(String, String), &'static str> {
    parse_column(text)
        .ok()
        .filter(|(_, list)| !list.is_empty())
        .ok_or("write it like \"Pesto=gluten, nuts\" or Cola=none")
}

pub(crate) fn has_unconfirmed(reading: &Reading) -> bool {
    reading.entries.iter().any(|entry| entry.is_unconfirmed)
}

/// Shows a cell of allergens. A dash for an empty one would look like "none".
pub(crate) fn show_list(cell: &str) -> String {
    text(if cell.is_empty() { "unknown" } else { cell })
}

/// Returns the unread texts and the table of allergens, if there is anything to check.
pub(crate) fn describe_allergens(reading: &Reading) -> Option<String> {
    let unread = reading.unread.iter().map(|unread| {
        [text(&unread.sheet), text(unread.row), text(&unread.column), text(&unread.name), text(&unread.text)]
    });
    let unread =
        (!reading.unread.is_empty()).then(|| table(["SHEET", "ROW", "COLUMN", "DISH", "UNREAD TEXT"], unread) + "\n");
    let entries = reading.entries.iter().map(|entry| {
        [
            text(&entry.name),
            text(&entry.key),
            text(if entry.is_unconfirmed { "no" } else { "yes" }),
            show_list(&entry.allergens),
        ]
    });
    (unread.is_some() || has_unconfirmed(reading))
        .then(|| unread.unwrap_or_default() + &table(["DISH", "ID", "CONFIRMED", "ALLERGENS AS READ"], entries))
}

/// Returns the options that assign the unknown headings. After an error, the file's first rows precede them.
pub(crate) fn describe_columns(ImportPreview { preview, reading, .. }: &ImportPreview) -> Option<String> {
    let quote = |heading: &String| format!(" --column '{}=MEANING'", text(heading).replace('\'', r"'\''"));
    let options: String = reading.unknown_headings.iter().map(quote).collect();
    let rows = reading.first_rows.iter().map(|row| [text(row.row), text(row.cells.join(" | "))]);
    let start = if preview.errors.is_empty() { String::new() } else { table(["ROW", "CELLS"], rows) + "\n" };
    (!options.is_empty()).then(|| {
        format!(
            "{start}To say what the columns mean, add:\n  --heading-row {}{options}\n\
             MEANING is Name, Category, Price, Size, Allergens, an allergen such as Milk, another known heading, or ignore.\n",
            reading.heading_row
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn question_is_confirmed_only_by_its_own_word() {
        let menu = brigade_menu::Menu::new();
        let review = brigade_menu::read_spreadsheet(&menu, b"x = free\nName,Milk\nRoma,x", &Default::default());
        let reading = review.into_import_preview(&menu, 0).reading;
        for (typed, query) in [
            ("y\nyes\n\n", String::new()),
            ("confirm\n", "&confirm_allergens=true".to_owned()),
            ("free\n", "&free_from=true".to_owned()),
            ("Bari=nuts\nRoma=nutz\nRoma=\nRoma=nuts\n", format!("&corrections={}", escape(r#"{"roma":"nuts"}"#))),
        ] {
            let mut answers = Answers::default();
            assert_eq!(answers.ask(&reading, typed.as_bytes(), io::sink()).unwrap(), !query.is_empty());
            assert_eq!(answers.format_query(), query);
        }
    }

    #[test]
    fn law_is_sent_only_if_named() {
        for (typed, query) in [("\n", ""), ("uk\nlater\n", ""), ("yes\nEU\n", "&law=eu"), ("us\n", "&law=us")] {
            let mut answers = Answers::default();
            assert_eq!(answers.ask_law(typed.as_bytes(), io::sink()).unwrap(), !query.is_empty());
            assert_eq!(answers.format_query(), query);
        }
    }
}
