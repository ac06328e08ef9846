//! Decides whether a column or a sheet that is not understood may be left out. It may not if it could be about allergens.

use super::grid::{Sheet, list_texts};
use super::marks::Mark;
use crate::values::{find_similar, fold, has_word, names_allergen};

/// Parts of words that are about allergens.
const STEMS: [&str; 5] = ["allerg", "alerg", "intoler", "unvertrag", "unvertraeg"];
/// Words with which a text states what a dish contains.
const STATING_WORDS: &str = "contain|contains|traces|enthalt|enthaelt|enthalten|spuren";
/// Beginnings of Square's headings that only seem to be about allergens.
const HARMLESS_STARTS: [&str; 2] = ["contains alcohol", "modifier set"];
/// A column with one of these words in its heading describes a dish, or belongs to a till. Its cells may be marks, or name foods.
const HARMLESS_WORDS: &str = "description|beschreibung|ingredients|zutaten|toppings|topping|belag|belage|extras|options|optionen|photo|\
    image|picture|foto|bild|url|link|permalink|handle|sku|token|gtin|ean|barcode|plu|nr|number|nummer|position|sort|tax|vat|mwst|steuer|\
    enabled|active|aktiv|available|verfugbar|visible|visibility|sellable|stockable|stock|quantity|bestand|vegan|vegetarian|vegetarisch|\
    veggie|spicy|scharf|halal|kosher|new|neu|popular|featured|calories|kcal|weight|gewicht|cost|price|preis|seo|title|name|category|\
    kategorie|type|skip|option|size";
/// Words that reverse the marks below them.
const NEGATING_WORDS: &str = "free|without|no|not|suitable|frei|ohne|keine|nicht|geeignet";

fn has_stem(text: &str) -> bool {
    let folded = fold(text);
    STEMS.iter().any(|stem| folded.contains(stem))
}

/// Returns true if a heading that is not understood may be about allergens.
pub(super) fn is_suspect(heading: &str) -> bool {
    let is_harmless = HARMLESS_STARTS.iter().any(|start| fold(heading).starts_with(start));
    let is_misspelt = find_similar(heading, ["allergens", "allergene"].into_iter()).is_some();
    let is_about_diets = has_word(heading, "diet|dietary|free|frei|inhaltsstoffe|kennzeichnung|zusatzstoffe");
    !is_harmless
        && (has_stem(heading)
            || names_allergen(heading)
            || has_word(heading, STATING_WORDS)
            || is_misspelt
            || is_about_diets)
}

/// Returns true if a column that is not understood can be left out, given its heading and its filled cells.
pub(super) fn is_safe_to_ignore(heading: &str, cells: &[&str]) -> bool {
    let states_allergen = |text: &&str| (has_stem(text) || has_word(text, STATING_WORDS)) && names_allergen(text);
    let is_harmless =
        has_word(heading, HARMLESS_WORDS) || HARMLESS_STARTS.iter().any(|start| fold(heading).starts_with(start));
    match cells {
        [] => true,
        _ if is_suspect(heading) => false,
        _ if is_harmless => !cells.iter().any(states_allergen),
        _ => {
            !cells.iter().any(|text| names_allergen(text) || has_stem(text))
                && !has_only_marks(cells)
                && !has_only_codes(cells)
        }
    }
}

fn has_only_marks(cells: &[&str]) -> bool {
    let is_denial = |text: &&str| matches!(Mark::read(text), Some(Mark::No | Mark::Dash));
    cells.iter().all(|text| Mark::read(text).is_some()) && !cells.iter().all(is_denial)
}

/// Many menus list allergens as the letters A to R, or as numbers. Two numbers could also be a decimal.
fn has_only_codes(cells: &[&str]) -> bool {
    let is_letter = |code: &str| {
        code.len() <= 2 && code.starts_with(|c| ('a'..='r').contains(&c)) && !code[1..].contains(char::is_alphabetic)
    };
    let is_number = |code: &str| code.parse::<u8>().is_ok_and(|number| number <= 14);
    let folded: Vec<String> = cells.iter().map(|text| fold(text)).collect();
    let lists = || folded.iter().map(|text| text.split_whitespace().collect::<Vec<_>>());
    lists().all(|codes| codes.iter().all(|code| is_letter(code) || is_number(code)))
        && lists().any(|codes| codes.len() > 2 || codes.iter().any(|code| is_letter(code)))
}

/// Returns true for a title or a footnote such as "All dishes may contain nuts".
pub(super) fn states_allergens(text: &str) -> bool {
    has_word(text, STATING_WORDS) && names_allergen(text)
}

/// Returns true for a title such as "Free from". A longer text is a legend, which explains both marks.
pub(super) fn reverses_marks(title: &str) -> bool {
    has_word(title, NEGATING_WORDS)
        && fold(title).split(' ').count() <= 4
        && !title.contains(|c| c == '=' || Mark::read(&String::from(c)) == Some(Mark::Tick))
}

/// Returns true if a sheet without a column of names may still list allergens.
pub(super) fn may_list_allergens(sheet: &Sheet) -> bool {
    let is_table_row = |texts: Vec<&str>| texts.len() > 1 && texts.iter().any(|text| has_stem(text));
    let names_several = |texts: Vec<&str>| texts.iter().filter(|text| names_allergen(text)).count() > 2;
    let rows = || sheet.rows.values().take(super::headings::HEADER_ROWS_MAX).map(|cells| list_texts(cells).collect());
    sheet.name.as_deref().is_some_and(has_stem) || rows().any(is_table_row) || rows().any(names_several)
}
