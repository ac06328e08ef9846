//! Finds orders by what a guest says on the phone. The kitchen and the main backend search in the same way.

use brigade_types::Ticket;

/// Maximum length of a search, in characters.
const CHARS_MAX: usize = 100;
/// Fewer characters of a phone number or a reference would match too many orders.
const PART_MIN: usize = 4;
/// A number that was stored without its country must have this many digits to match one with it.
const NATIONAL_MIN: usize = 7;

/// The words of a search. An empty one matches every order.
#[derive(Clone, Debug, Default)]
pub struct Search {
    text: String,
    /// Empty unless the search may be a phone number.
    digits: String,
    skips_guests: bool,
}

impl Search {
    pub fn parse(words: Option<&str>) -> Result<Self, String> {
        let words = words.unwrap_or_default();
        if words.chars().count() > CHARS_MAX {
            return Err(format!("search is too long: use at most {CHARS_MAX} characters"));
        }
        let text = fold(words.trim().trim_start_matches('#'));
        let digits = if text.contains(char::is_alphabetic) { String::new() } else { list_digits(&text) };
        Ok(Self { digits, text, skips_guests: false })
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
        let name = fold(ticket.guest_name.reveal());
        numbers.contains(&self.text)
            || daily_number.is_some_and(|number| number.to_string() == self.text)
            || (self.text.len() >= PART_MIN && fold(&ticket.reference).contains(&self.text))
            || (!self.skips_guests
                && (self.text.split_whitespace().all(|word| name.contains(word)) || self.matches_phone(phone)))
    }

    /// Either number may begin with a country's code instead of a zero.
    fn matches_phone(&self, phone: &str) -> bool {
        let stored = list_digits(&fold(phone));
        let national = stored.trim_start_matches('0');
        let wanted = if self.digits.len() < NATIONAL_MIN { &self.digits } else { self.digits.trim_start_matches('0') };
        (wanted.len() >= PART_MIN && stored.contains(wanted))
            || (national.len() >= NATIONAL_MIN && wanted.ends_with(national))
    }
}

fn fold(text: &str) -> String {
    deunicode::deunicode(text).trim().to_ascii_lowercase()
}

fn list_digits(text: &str) -> String {
    text.chars().filter(char::is_ascii_digit).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn order_is_found_by_number_name_or_phone_and_by_nothing_else() {
        let ticket =
            Ticket { display_number: "A7".into(), guest_name: "Zoë Müller".into(), reference: "Shop/0042".into() };
        let finds = |words, phone| Search::parse(Some(words)).unwrap().matches("web-1", Some(41), &ticket, phone);
        for words in ["41", "#41", "a7", "WEB-1", "mull zoe", "0042", "0171 2345678", "+49 171 2345678", "5678", ""] {
            assert!(finds(words, "+49 (171) 234-5678") && finds(words, "0171/2345678"), "{words}");
        }
        for words in ["4", "7", "web", "zoe meier", "678", "0171 2345679", "%", "0000"] {
            assert!(!finds(words, "+49 (171) 234-5678") && !finds(words, ""), "{words}");
        }
    }
}
