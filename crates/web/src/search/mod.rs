//! Finds orders by what a guest says on the phone. The kitchen and the main backend search in the same way.

mod phone;

use brigade_types::Ticket;

use phone::Phone;

/// Maximum length of a search, in characters.
const CHARS_MAX: usize = 100;
/// Fewer characters of a reference would match too many orders.
const PART_MIN: usize = 4;

/// The words of a search. An empty one matches every order.
#[derive(Clone, Debug, Default)]
pub struct Search {
    text: String,
    /// The spellings of each word.
    words: Vec<[String; 2]>,
    /// None if the search has letters.
    phone: Option<Phone>,
    skips_guests: bool,
}

impl Search {
    pub fn parse(words: Option<&str>) -> Result<Self, String> {
        let words = words.unwrap_or_default();
        if words.chars().count() > CHARS_MAX {
            return Err(format!("search is too long: use at most {CHARS_MAX} characters"));
        }
        let text = fold(words.trim().trim_start_matches('#'));
        let phone = (!text.contains(char::is_alphabetic)).then(|| Phone::parse(&text));
        Ok(Self {
            words: words.replace(',', " ").split_whitespace().map(list_spellings).collect(),
            phone,
            text,
            skips_guests: false,
        })
    }

    /// Returns a search that ignores names and phone numbers. A match would reveal them.
    pub fn without_guests(self) -> Self {
        Self { skips_guests: true, ..self }
    }

    pub fn is_empty(&self) -> bool {
        self.text.is_empty()
    }

    pub fn matches(&self, id: &str, daily_number: Option<u32>, ticket: &Ticket, phone: &str) -> bool {
        if self.is_empty() {
            return true;
        }
        let numbers = [id, ticket.display_number.trim_start_matches('#'), &ticket.reference].map(fold);
        numbers.contains(&self.text)
            || daily_number.is_some_and(|number| number.to_string() == self.text)
            || (self.text.len() >= PART_MIN && fold(&ticket.reference).contains(&self.text))
            || (!self.skips_guests && (self.matches_name(ticket.guest_name.reveal()) || self.matches_phone(phone)))
    }

    fn matches_name(&self, name: &str) -> bool {
        let names = list_spellings(name);
        !self.words.is_empty()
            && self.words.iter().all(|word| names.iter().any(|name| word.iter().any(|word| name.contains(word))))
    }

    fn matches_phone(&self, stored: &str) -> bool {
        self.phone.as_ref().is_some_and(|phone| phone.is_part_of(&fold(stored)))
    }
}

/// A keyboard without "ü" gives "Muller" or "Mueller". A combining diaeresis counts like the letter that has one.
fn list_spellings(text: &str) -> [String; 2] {
    let mut spelt = String::new();
    for letter in text.to_lowercase().chars() {
        match letter {
            '\u{308}' => spelt.push('e'),
            'ä' | 'ö' | 'ü' | 'ø' => spelt.extend([letter, 'e']),
            _ => spelt.push(letter),
        }
    }
    [fold(text), fold(&spelt)]
}

fn fold(text: &str) -> String {
    deunicode::deunicode(text).trim().to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn umlaut_finds_its_other_spellings() {
        for name in ["Mueller", "Muller", "Mu\u{308}ller"] {
            let ticket = Ticket { guest_name: name.into(), ..Ticket::default() };
            assert!(Search::parse(Some("MÜLLER")).unwrap().matches("o1", None, &ticket, ""), "{name}");
        }
    }

    #[test]
    fn order_is_found_by_number_name_or_phone_and_by_nothing_else() {
        let ticket =
            Ticket { display_number: "A7".into(), guest_name: "Zoë Müller".into(), reference: "Shop/0042".into() };
        let finds = |words, phone| Search::parse(Some(words)).unwrap().matches("web-1", Some(41), &ticket, phone);
        for words in [
            "41",
            "#41",
            "a7",
            "WEB-1",
            "mull zoe",
            "Mueller, Zoe",
            "0042",
            "0171 2345678",
            "+49 171 2345678",
            "5678",
            "",
        ] {
            assert!(finds(words, "+49 (171) 234-5678") && finds(words, "0171/2345678"), "{words}");
        }
        for words in ["4", "7", "web", "zoe meier", "678", "0171 2345679", "%", "0000"] {
            assert!(!finds(words, "+49 (171) 234-5678") && !finds(words, ""), "{words}");
        }
    }
}
