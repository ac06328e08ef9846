//! The languages that are not compiled in as a `Language`: those for guests that Brigade ships, and the owner's files.
//!
//! They belong to the whole process, because the readers of requests and menus need their words for allergens.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock, PoisonError, RwLock};

use brigade_types::allergens::vocabulary::ALLERGENS;

use crate::Language;
use crate::message::{Texts, list_placeholders};

/// Prefix of the keys whose texts list other words for an allergen, separated by commas.
const WORDS: &str = "allergen_words.";

const SHIPPED: [(&str, &str); 3] = [
    ("es", include_str!("../../../assets/text/es.json")),
    ("fr", include_str!("../../../assets/text/fr.json")),
    ("it", include_str!("../../../assets/text/it.json")),
];

static ADDED: LazyLock<RwLock<Arc<Added>>> = LazyLock::new(|| {
    let mut added = Added::default();
    for (code, json) in SHIPPED {
        added.extend(code, serde_json::from_str(json).expect("a test checks that the file is valid"));
    }
    RwLock::new(Arc::new(added))
});

#[derive(Clone, Debug, Default)]
struct Added {
    texts: BTreeMap<String, Texts>,
    /// The tags for each word, in lower case.
    allergens: BTreeMap<String, BTreeSet<&'static str>>,
}

impl Added {
    fn get() -> Arc<Self> {
        ADDED.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn extend(&mut self, code: &str, texts: Texts) {
        for (tag, _) in ALLERGENS {
            let name = texts.get(&format!("allergen.{tag}")).map(String::as_str);
            let others = texts.get(&format!("{WORDS}{tag}")).into_iter().flat_map(|words| words.split(','));
            let words = name.into_iter().chain(others).map(|word| word.trim().to_lowercase());
            for word in words.filter(|word| !word.is_empty()) {
                self.allergens.entry(word).or_default().insert(tag);
            }
        }
        self.texts.entry(code.to_owned()).or_default().extend(texts);
    }
}

/// The texts of one language. English fills its gaps.
#[derive(Clone, Debug)]
pub struct Translation {
    built_in: Language,
    added: Arc<Added>,
    code: String,
}

impl Translation {
    /// Returns None if there is no such language.
    pub fn find(code: &str) -> Option<Self> {
        let added = Added::get();
        let built_in = match code {
            "de" => Language::De,
            _ if code == "en" || added.texts.contains_key(code) => Language::En,
            _ => return None,
        };
        Some(Self { built_in, added, code: code.to_owned() })
    }

    pub(crate) fn find_text(&self, key: &str) -> Option<&String> {
        self.added.texts.get(&self.code).and_then(|texts| texts.get(key)).or_else(|| self.built_in.texts().get(key))
    }
}

impl From<Language> for Translation {
    fn from(built_in: Language) -> Self {
        let code = match built_in {
            Language::En => "en",
            Language::De => "de",
        };
        Self { built_in, added: Added::get(), code: code.to_owned() }
    }
}

/// An owner's file.
#[derive(Debug)]
#[non_exhaustive]
pub struct LanguageFile {
    code: String,
    texts: Texts,
    /// Keys that are unknown, or whose texts have other placeholders than the English ones. A warning could otherwise lose its allergens.
    pub ignored: Vec<String>,
}

impl LanguageFile {
    pub fn parse(code: &str, json: &str) -> Result<Self, String> {
        check_code(code)?;
        let mut texts: Texts = serde_json::from_str(json)
            .map_err(|error| format!("use a JSON object with a text for each key: {error}"))?;
        let is_usable = |key: &str, text: &str| match Language::En.texts().get(key) {
            Some(english) => !text.trim().is_empty() && list_placeholders(english) == list_placeholders(text),
            None => key.strip_prefix(WORDS).is_some_and(|tag| ALLERGENS.iter().any(|(known, _)| *known == tag)),
        };
        let ignored = texts.extract_if(.., |key, text| !is_usable(key, text)).map(|(key, _)| key).collect();
        Ok(Self { code: code.to_owned(), texts, ignored })
    }

    /// Adds the language, or replaces some texts of a known one.
    pub fn install(self) {
        let mut added = ADDED.write().unwrap_or_else(PoisonError::into_inner);
        Arc::make_mut(&mut added).extend(&self.code, self.texts);
    }
}

pub fn check_code(code: &str) -> Result<(), String> {
    let is_valid = (2..=3).contains(&code.len()) && code.bytes().all(|letter| letter.is_ascii_lowercase());
    if is_valid { Ok(()) } else { Err("use a code of two or three small letters, such as it".to_owned()) }
}

/// Returns the texts of all added languages as JSON, by code.
pub fn export_added() -> String {
    serde_json::json!(Added::get().texts).to_string()
}

/// Returns the tags of all allergens that the added languages mean by this word.
pub fn find_allergens(word: &str) -> BTreeSet<&'static str> {
    Added::get().allergens.get(&word.trim().to_lowercase()).cloned().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Message;

    #[test]
    fn shipped_languages_have_every_text_for_guests() {
        let is_for_guests =
            |key: &&String| ["guest.", "label.", "allergen."].iter().any(|group| key.starts_with(group));
        for (code, json) in SHIPPED {
            let file = LanguageFile::parse(code, json).unwrap();
            assert_eq!(file.ignored, [""; 0], "{code}");
            let mut wanted = Language::En.texts().keys().filter(is_for_guests);
            assert_eq!(wanted.find(|key| !file.texts.contains_key(*key)), None, "{code}");
        }
    }

    #[test]
    fn word_for_two_allergens_means_both() {
        let json = r#"{ "allergen_words.crustaceans": "zeevruchten", "allergen_words.molluscs": "zeevruchten" }"#;
        LanguageFile::parse("nl", json).unwrap().install();
        assert_eq!(find_allergens("Zeevruchten"), ["crustaceans", "molluscs"].into());
    }

    #[test]
    fn text_that_would_lose_its_allergens_stays_english() {
        let json = r#"{ "label.allergy": "UCZULENIE", "label.note": "Uwaga: {note}", "allergen_words.milk": "mleko, nabiał" }"#;
        let file = LanguageFile::parse("pl", json).unwrap();
        assert_eq!(file.ignored, ["label.allergy"]);
        file.install();
        let say =
            |key| Message::new(key).with("names", "a").with("note", "b").say_in(&Translation::find("pl").unwrap());
        assert_eq!([say("label.allergy"), say("label.note")], ["ALLERGY: a", "Uwaga: b"]);
        assert_eq!(
            ["Nabiał", "glutine", "noix"].map(find_allergens),
            [["milk"].into(), ["gluten"].into(), BTreeSet::new()]
        );
    }
}
