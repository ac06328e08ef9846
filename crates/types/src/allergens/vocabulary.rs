//! The names of allergens in English and German, in lower case and without accents.
//!
//! The state machine finds conflicts with these lists, so a change needs a new rules version.

/// The tags that the pages translate, each with its other names. They are the allergens of Regulation (EU) 1169/2011, Annex II, which
/// include the nine of the USA.
pub const ALLERGENS: [(&str, &str); 14] = [
    ("celery", "sellerie"),
    ("crustaceans", "crustacean|crustacea|crustacean shellfish|krebstiere|krebstier|krustentiere"),
    ("eggs", "egg|ei|eier|eiern|huhnerei"),
    ("fish", "fisch|fische"),
    ("gluten", "glutenhaltig|glutenhaltiges getreide|glutenhaltige getreide|cereals containing gluten"),
    ("lupin", "lupins|lupine|lupinen"),
    ("milk", "dairy|cows milk|milch|kuhmilch"),
    ("molluscs", "mollusc|mollusk|mollusks|molluscan shellfish|weichtiere|weichtier"),
    ("mustard", "senf"),
    ("nuts", "nut|tree nuts|tree nut|treenuts|nuss|nusse|nussen|baumnusse|schalenfruchte|schalenfruchten"),
    ("peanuts", "peanut|groundnuts|erdnuss|erdnusse|erdnussen"),
    ("sesame", "sesame seeds|sesame seed|sesam|sesamsamen"),
    ("soy", "soya|soybean|soybeans|soy beans|soya beans|soyabeans|soja|sojabohnen"),
    ("sulphites", "sulphite|sulfites|sulfite|sulfit|sulphit|sulphur dioxide|sulfur dioxide|schwefeldioxid|so2"),
];

/// Names that cover only a part of an allergen, or parts of several. A dish without wheat may still contain gluten.
pub const PARTS: &[(&str, &str)] = &[
    ("gluten", "wheat|rye|barley|oats|spelt|kamut|cereals|weizen|roggen|gerste|hafer|dinkel|getreide"),
    ("milk", "lactose|laktose"),
    (
        "nuts",
        "almond|almonds|hazelnut|hazelnuts|walnut|walnuts|cashew|cashews|cashew nuts|pecan|pecans|pecan nuts|brazil nuts|pistachio|\
         pistachios|macadamia|macadamias|mandel|mandeln|haselnuss|haselnusse|walnuss|walnusse|cashewnusse|pekannusse|paranusse|pistazien|\
         pine nut|pine nuts|pinenuts|pine kernels|pinienkern|pinienkerne",
    ),
    ("crustaceans", "shrimp|shrimps|prawn|prawns|crab|lobster|garnelen|krabben|hummer"),
    ("molluscs", "mussels|clams|oysters|squid|muscheln|austern|tintenfisch"),
    ("crustaceans molluscs", "shellfish|shell fish|schalentiere|meeresfruchte"),
    ("crustaceans fish molluscs", "seafood"),
];

/// Foods that menus declare although the law does not ask for it. They keep their names.
pub const OTHER_FOODS: &str = "pork|beef|garlic|onion|onions|kiwi|corn|maize|tomato|tomatoes|mushrooms|honey|alcohol|gelatine|yeast|coconut|\
                           buckwheat|peas|legumes|schwein|schweinefleisch|knoblauch|zwiebeln|mais|tomaten|pilze|honig|alkohol|\
                           hefe|kokos|buchweizen|erbsen|hulsenfruchte";

/// Returns true if a name means exactly one allergen of the law. "Pine nuts" and "wheat" don't.
pub fn is_whole_allergen(name: &str) -> bool {
    let is_whole =
        |words: &str| ALLERGENS.iter().any(|(tag, names)| *tag == words || names.split('|').any(|own| own == words));
    list_spellings(name).iter().any(|words| is_whole(words))
}

fn list_spellings(name: &str) -> [String; 2] {
    let words = name.trim().to_ascii_lowercase().replace(['-', '_'], " ").replace('ü', "u");
    let without_umlauts = words.replace("ue", "u");
    [words, without_umlauts]
}

/// Returns the allergens of the law that a tag stands for, such as `gluten` for `Wheat`. Returns None if the tag is not understood.
pub fn list_covered(tag: &str) -> Option<Vec<&'static str>> {
    let find = |words: &str| {
        let has = |names: &str| names.split('|').any(|name| name == words);
        let whole = ALLERGENS.iter().find(|(tag, names)| *tag == words || has(names));
        let found = whole.or_else(|| PARTS.iter().find(|(_, names)| has(names)));
        found.map(|(tags, _)| tags.split(' ').collect()).or_else(|| has(OTHER_FOODS).then(Vec::new))
    };
    list_spellings(tag).iter().find_map(|words| find(words))
}
