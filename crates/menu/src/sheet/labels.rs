//! Checks the texts that an import keeps without understanding them: names, categories, sizes and oven programs. A label is told from a
//! remark by its form, so the language does not matter.

use brigade_api::menu::Fields;
use brigade_types::allergens::Statement;

use super::columns::{Column, Form, Kind};
use super::grid::clean_cell;
use super::headings::Heading;
use super::import::Import;
use super::records::Record;
use crate::document::Shared;
use crate::statements::read_statement;
use crate::values::{fold, has_word, is_accent, is_none, list_named_allergens, split_list};

/// "Pizza Prosciutto e Funghi" is a name. A longer text may be a sentence.
const NAME_WORDS_MAX: usize = 4;
const LABEL_WORDS_MAX: usize = 3;
/// Foods that pizzas are often named after. They only raise a doubt, because a vegan dish may borrow their names.
const FOODS: [(&str, &str); 2] = [
    ("fish", "tuna|tonno|thunfisch|anchovy|anchovies|sardellen|salmon|salmone|lachs"),
    ("milk", "cheese|cheeses|cheesecake|kase|formaggi|formaggio|mozzarella|gorgonzola|parmesan"),
];

impl Import {
    /// Quotes each label in a row that may say more than the allergens `new`. Returns true if there is one. `entry` is still as it was.
    pub(super) fn check_labels(&mut self, record: &Record, kind: Kind, entry: &Fields, new: &Statement) -> bool {
        let old = read_statement(entry);
        let is_stored = entry.contains_key("title") && record.read_text(&Column::ForDish).is_empty();
        let is_exported = record.is_exported();
        let was_checked = is_exported || (is_stored && !old.is_unconfirmed && kind != Kind::Choice(Shared::Sizes));
        let mut has_doubt = false;
        for (at, column, label) in list_labels(record) {
            let is_known = was_checked && self.is_known_label(column, label, entry);
            let is_copied = is_exported && (!is_stored || matches!(column, Column::PriceOf(_))) && !has_brackets(label);
            if is_copied || (is_known && old == *new) {
                continue;
            }
            let is_long = count_words(label) > NAME_WORDS_MAX;
            let is_priced = || {
                record
                    .list_cells()
                    .any(|(column, _, text)| column.is_price() && text.contains(|c| ('1'..='9').contains(&c)))
            };
            let is_remark = if *column == Column::Name {
                has_addition(label) || (is_long && !is_priced())
            } else {
                !is_plain_label(label)
            };
            let is_stated = kind == Kind::Choice(Shared::Sizes)
                || record.list_columns().any(|(_, column)| column.is_about_allergens());
            if is_remark
                || is_long
                || names_missing_allergen(label, new)
                || (is_stated && names_missing_food(label, new))
            {
                has_doubt = true;
                self.findings.ledger.doubts_all |= !is_known && (is_remark || kind == Kind::Choice(Shared::Sizes));
                if self.quoted.insert(label.to_owned()) {
                    self.findings.ledger.quote_cell(record, at, label);
                }
            }
        }
        let is_settled = is_exported || (was_checked && old == *new);
        for (at, column) in record.list_columns().filter(|_| !is_settled && kind != Kind::Choice(Shared::Sizes)) {
            let text = record.read_at(at);
            if matches!(column, Column::Plain(plain) if plain.form == Form::Amounts)
                && names_missing_allergen(text, new)
            {
                has_doubt = true;
                self.findings.ledger.quote_cell(record, at, text);
            }
        }
        has_doubt
    }

    fn is_known_label(&self, column: &Column, label: &str, entry: &Fields) -> bool {
        if matches!(column, Column::Size | Column::PriceOf(_) | Column::Offers(_)) {
            return self.choices[Shared::Sizes as usize]
                .find(label)
                .is_ok_and(|id| id.is_some_and(|id| self.before.menu.sizes.contains_key(id)));
        }
        let mut own = ["title", "category", "oven_program"].into_iter().filter_map(|field| entry.get(field)?.as_str());
        own.any(|text| clean_cell(text).replace('\n', " ") == label.replace('\n', " "))
    }
}

fn names_missing_allergen(text: &str, declared: &Statement) -> bool {
    list_named_allergens(text).iter().any(|tag| !declared.allergens.iter().any(|own| own.as_str() == tag))
}

fn names_missing_food(text: &str, declared: &Statement) -> bool {
    FOODS.iter().any(|(tag, foods)| has_word(text, foods) && !declared.allergens.iter().any(|own| own.as_str() == *tag))
}

/// Returns true if an assigned heading says more than a name in another language would, as "Glutenfrei" and "Senza latte" do.
pub(super) fn may_negate(heading: &Heading) -> bool {
    let text = &heading.text;
    !heading.is_unheaded
        && (count_words(text) > 1
            || has_word(text, "free|frei|no|without|ohne")
            || !list_named_allergens(text).is_empty())
}

fn list_labels(record: &Record) -> Vec<(usize, &Column, &str)> {
    let mut labels = Vec::new();
    for (at, column) in record.list_columns() {
        let text = record.read_at(at);
        let texts = match column {
            // The ledger has quoted it already.
            Column::Name if !record.is_surely_entry() => continue,
            Column::Name | Column::Category | Column::Kind | Column::Size => vec![text],
            Column::Plain(plain) if plain.form == Form::Text => vec![text],
            Column::Offers(Shared::Sizes) => split_list(text),
            Column::PriceOf(size) => vec![size.as_str()],
            _ => continue,
        };
        labels
            .extend(texts.into_iter().filter(|text| !text.is_empty() && !is_none(text)).map(|text| (at, column, text)));
    }
    labels
}

pub(super) fn is_plain_label(text: &str) -> bool {
    !has_addition(text) && count_words(text) <= LABEL_WORDS_MAX
}

/// Returns true for a text that is too unlike a name to become a dish, if its row has nothing else.
pub(super) fn is_sentence(text: &str) -> bool {
    let words = count_words(text);
    words > NAME_WORDS_MAX
        || (words > 1 && (text.contains(['=', ':']) || text.starts_with('*') || text.ends_with(['.', '。'])))
}

pub(super) fn has_brackets(text: &str) -> bool {
    text.contains(['(', '[', '{', '<', '（', '［', '【', '〔'])
}

/// Numbers don't count. In a script without spaces, each syllable does.
pub(super) fn count_words(text: &str) -> usize {
    fold(text).split(' ').filter(|word| word.starts_with(char::is_alphabetic)).count()
}

/// Returns true if a text has more than words and measures: brackets, a footnote's sign, a second line or clause, or codes such as "1,7".
fn has_addition(text: &str) -> bool {
    let is_raised = |c: char| matches!(c, '\u{2b0}'..='\u{2b8}' | '\u{1d2c}'..='\u{1dbf}' | '\u{2070}'..='\u{209f}' | '\u{2460}'..='\u{24ff}');
    let is_letter = |c: char| {
        (c.is_alphabetic() && !is_raised(c)) || is_accent(c) || c.is_ascii_digit() || "&'’\"″”°%-_".contains(c)
    };
    let words: Vec<&str> = text.split(' ').collect();
    let is_plain = |(n, word): (usize, &&str)| {
        let number = word.trim_end_matches(char::is_alphabetic);
        let has_unit = number.len() < word.len() || n + 1 < words.len() || number.starts_with('0');
        let is_measure = has_unit && crate::values::parse_number(number).is_some();
        is_measure || (*word != "-" && word.chars().all(is_letter))
    };
    let is_code = |word: &&&str| word.parse::<u8>().is_ok() || (word.len() == 1 && !["l", "L", "g"].contains(word));
    !words.iter().enumerate().all(is_plain) || words.iter().rev().take_while(is_code).count() > 1
}
