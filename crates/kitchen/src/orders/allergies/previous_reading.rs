//! The reading of notes under rules version 11. It took some words for a denial, and asked nobody about a note that it understood.

use std::collections::BTreeSet;

use crate::Item;
use crate::allergens::Allergy;
use crate::allergens::vocabulary::list_covered;
use crate::allergens::words::speaks_of_allergy;
use crate::dish::Allergens;

/// These words may also end a German compound, such as "Nussallergie". A longer word precedes its own ending.
const TOPIC_WORDS: &str = "allergies|allergy|allergic|allergens|allergen|allergene|allergien|allergie|allergisch|allergiker|\
                           allergikerin|intolerances|intolerance|intolerant|intoleranzen|intoleranz|unverträglichkeiten|unverträglichkeit";
const GLUTEN_WORDS: &str = "coeliac|celiac|zöliakie|zoeliakie";
const DENYING: &str = "no|none|not|false|nothing|nein|keine|nicht|nichts";
const AFFIRMING: &str = "yes|true|ja|also|too|auch";
/// Words that name no food, and take no food back.
const FILLERS: &str = "a|an|and|or|to|i|m|am|is|are|has|have|do|you|your|any|we|my|food|known|severe|severely|please|thanks|thank|disease|\
                       und|oder|gegen|auf|ich|bin|habe|hat|haben|sie|eine|bitte|danke";

/// The result of reading a note, or a question with its answer.
#[derive(Default)]
struct Reading {
    allergens: Allergens,
    /// The words that a person must read, if any of them is not understood.
    unread: Option<String>,
}

/// Returns true for an answer such as "No, thanks". Returns false if it names a food, because "no nuts" may state an allergy.
fn is_denial(answer: &str) -> bool {
    let words = split_words(answer);
    let is_plain = |word: &String| [DENYING, TOPIC_WORDS, FILLERS].iter().any(|list| has(list, word));
    words.iter().all(is_plain) && (words.is_empty() || words.iter().any(|word| has(DENYING, word)))
}

/// Reads a note such as "extra crispy; Nut allergy: yes, also sesame".
fn read_note(note: &str) -> Reading {
    let parts: Vec<&str> = note.split([';', '|', '\n']).map(str::trim).filter(|part| !part.is_empty()).collect();
    let Some(first) = parts.iter().position(|part| speaks_of_allergy(part)) else { return Reading::default() };
    // An importer puts its questions after the guest's other wishes. Those wishes are left alone, unless they name a food.
    let is_separate = |part: &&str| !split_words(part).iter().any(|word| list_covered(word).is_some());
    let is_ignored = |part: &&str| is_separate(part) || parts[first..].iter().all(|answer| denies(answer));
    let has_own_start = parts[first].contains(':') && parts[..first].iter().all(is_ignored);
    let parts = &parts[if has_own_start { first } else { 0 }..];
    let mut allergens = Allergens::new();
    let mut is_understood = true;
    for part in parts.iter().filter(|part| !denies(part)) {
        let (named, is_whole) = read_allergens(part);
        is_understood &= is_whole && !named.is_empty();
        allergens.extend(named);
    }
    Reading { allergens, unread: (!is_understood).then(|| parts.join("; ")) }
}

/// Returns true for "no allergies" and "Nut allergy: no".
fn denies(part: &str) -> bool {
    match part.split_once(':') {
        Some((question, answer)) if speaks_of_allergy(question) => {
            // "Nut allergy:" alone is more likely a guest's heading than an unanswered question.
            let (named, is_whole) = read_allergens(question);
            is_whole && is_denial(answer) && (named.is_empty() || !answer.trim().is_empty())
        }
        _ => speaks_of_allergy(part) && is_denial(part),
    }
}

/// Returns every allergen that a text names, and whether all its words are understood.
fn read_allergens(text: &str) -> (Allergens, bool) {
    let words = split_words(text);
    let mut allergens = Allergens::new();
    let mut is_known: Vec<bool> =
        words.iter().map(|word| [AFFIRMING, TOPIC_WORDS, FILLERS].iter().any(|list| has(list, word))).collect();
    for length in [1, 2] {
        for (at, window) in words.windows(length).enumerate() {
            if let Some(named) = find_allergens(&window.join(" ")).or_else(|| find_allergens(&window.concat())) {
                allergens.extend(named);
                is_known[at..at + length].fill(true);
            }
        }
    }
    (allergens, !is_known.contains(&false))
}

fn find_allergens(name: &str) -> Option<Allergens> {
    let stem = TOPIC_WORDS.split('|').find_map(|ending| name.strip_suffix(ending).filter(|stem| !stem.is_empty()));
    Allergy::parse_name(if has(GLUTEN_WORDS, name) { "gluten" } else { stem.unwrap_or(name) }).ok()
}

/// A sign that is not plain punctuation, such as a question mark or a picture of a peanut, stays in its word.
fn split_words(text: &str) -> Vec<String> {
    let is_gap = |c: char| c.is_whitespace() || ",.:!/&+()-–'’\"".contains(c);
    let end_question =
        |word: &str| word.strip_suffix('?').filter(|word| has(TOPIC_WORDS, word)).unwrap_or(word).to_owned();
    text.to_lowercase().split(is_gap).filter(|word| !word.is_empty()).map(end_question).collect()
}

fn has(list: &str, word: &str) -> bool {
    list.split('|').any(|known| known == word)
}

pub(crate) fn read_notes(allergy: &mut Allergy, note: &str, items: &[Item]) {
    let avoided = allergy.list_avoided(items);
    let by_all = avoided.iter().fold(allergy.avoid.clone(), |all, own| &all & own);
    let of_order = allergy.staff_notes.iter().map(String::as_str).chain([note]).map(|text| (text, &by_all));
    let notes: BTreeSet<_> = items.iter().map(|item| item.note.as_str()).zip(&avoided).chain(of_order).collect();
    let mut read = Allergy::default();
    for (text, avoided) in notes {
        let reading = read_note(text);
        let is_exempt = reading.allergens.iter().any(|tag| allergy.avoid.contains(tag) && !avoided.contains(tag));
        read.unread.extend(reading.unread.or_else(|| is_exempt.then(|| text.to_owned())));
        read.avoid.extend(reading.allergens);
    }
    allergy.merge(&read);
}
