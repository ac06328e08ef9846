//! Finds allergens in a guest's own words. A match can only raise a doubt sooner: a person reads every note, whatever is found here.
//!
//! The state machine calls this, so a change needs a new rules version.

use super::Allergy;
use crate::dish::Allergens;

/// Parts of the words with which a text speaks of an allergy.
const TOPICS: &str = "allerg|alerg|alérg|intoleran|intolleran|intoléran|unverträglich|unvertraeglich|anaphyla|epipen|coelia|celiac|celiak|\
                      cœlia|celíac|zöliakie|zoeliakie|allegy|allegie|alerj|uczul|аллерг|алерг|アレルギ|알레르기|过敏|過敏|حساسي|\
                      reaction|reaktion|sensitiv|vertrage|verträgt|can't have|cannot have|can't eat|cannot eat";
/// The starts of the second halves of compounds, such as "Nussallergie" and "glutenfree".
const COMPOUND_ENDS: [&str; 6] = ["allerg", "intoleran", "unverträglich", "unvertraeglich", "frei", "free"];
const GLUTEN_WORDS: [&str; 4] = ["coeliac", "celiac", "zöliakie", "zoeliakie"];
/// The whole answers to a platform's question that mean "no allergy".
const DENIALS: &str = "|no|none|nothing|false|no thanks|no, thanks|no allergy|no allergies|nein|keine|nichts|nein danke|nein, danke|\
                       keine allergie|keine allergien";

/// Returns true if a text has a word such as "allergy" or "coeliac".
pub fn speaks_of_allergy(text: &str) -> bool {
    let text = text.to_lowercase().replace('’', "'");
    TOPICS.split('|').any(|part| text.contains(part))
}

/// Returns true if the whole of an answer is one such as "No".
pub fn is_denial(answer: &str) -> bool {
    let answer = answer.trim().trim_end_matches(['.', '!']).to_lowercase();
    DENIALS.split('|').any(|denial| denial == answer)
}

/// Returns every allergen that a text names, whatever it says about it.
pub fn find_named(text: &str) -> Allergens {
    let text = text.to_lowercase();
    let words: Vec<&str> = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let phrases = words.windows(1).chain(words.windows(2)).flat_map(|words| [words.join(" "), words.concat()]);
    phrases.filter_map(|phrase| find_allergens(&phrase)).flatten().collect()
}

fn find_allergens(name: &str) -> Option<Allergens> {
    let stem = COMPOUND_ENDS.iter().find_map(|end| name.split_once(end)).map_or(name, |(stem, _)| stem);
    Allergy::parse_name(if GLUTEN_WORDS.contains(&name) { "gluten" } else { stem }).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_answer_on_the_list_is_a_denial() {
        assert!(["No", " none. ", "No, thanks!", "Keine Allergien", ""].into_iter().all(is_denial));
        assert!(!["not severe", "none please", "no nuts", "not allergic", "no?", "n/a"].into_iter().any(is_denial));
    }
}
