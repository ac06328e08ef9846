//! Compares phone numbers that are written in different forms, or typed only in part.

use phonenumber::metadata::DATABASE;

/// Fewer digits would match too many orders.
const PART_MIN: usize = 4;
/// A number without its country, and without the prefix for long-distance calls, needs this many digits to match one that has them.
const NATIONAL_MIN: usize = 7;

/// A phone number, or a part of one.
#[derive(Clone, Debug, Default)]
pub(super) struct Phone {
    digits: String,
    /// Set if the number begins with a country's code.
    international: Option<International>,
}

#[derive(Clone, Debug)]
struct International {
    code: u16,
    /// The digits that callers within the country dial first, such as 0.
    prefix: &'static str,
    /// The digits after the code, without that prefix.
    national: String,
}

impl Phone {
    pub(super) fn parse(text: &str) -> Self {
        let digits = list_digits(text);
        let has_plus = text.trim_start_matches(['(', ' ']).starts_with('+');
        let with_code = if has_plus { Some(digits.as_str()) } else { digits.strip_prefix("00") };
        Self { international: with_code.and_then(International::parse), digits }
    }

    pub(super) fn is_part_of(&self, stored: &str) -> bool {
        // Parsing is slow, and every form of a number ends with the same digits.
        let is_possible =
            self.digits.len() >= PART_MIN && list_digits(stored).contains(&self.digits[self.digits.len() - 2..]);
        if !is_possible {
            return false;
        }
        let stored = Self::parse(stored);
        match (&self.international, &stored.international) {
            (Some(typed), Some(own)) => typed.code == own.code && own.national.starts_with(&typed.national),
            (Some(typed), None) => {
                let national = stored.digits.strip_prefix(&typed.code.to_string());
                let forms = [stored.digits.strip_prefix(typed.prefix), Some(&stored.digits), national];
                forms.into_iter().flatten().any(|own| own.starts_with(&typed.national))
            }
            (None, Some(own)) => {
                let forms = [own.prefix.to_owned(), own.code.to_string()].map(|start| start + &own.national);
                forms.iter().any(|form| form.contains(&self.digits))
            }
            // Either may have its country's code without a plus sign.
            (None, None) => {
                let [typed, own] = [&self.digits, &stored.digits].map(|digits| digits.trim_start_matches('0'));
                stored.digits.contains(&self.digits)
                    || (typed.len().min(own.len()) >= NATIONAL_MIN && (own.contains(typed) || typed.ends_with(own)))
            }
        }
    }
}

impl International {
    fn parse(digits: &str) -> Option<Self> {
        let code = phonenumber::parse(None, format!("+{digits}")).ok()?.code().value();
        let prefix = DATABASE.by_code(&code)?.first()?.national_prefix().unwrap_or_default();
        let rest = digits.strip_prefix(&code.to_string())?;
        // People write "+49 (0)30". The library removes that zero only from a whole number.
        let national = rest.strip_prefix(prefix).filter(|_| prefix == "0").unwrap_or(rest);
        Some(Self { code, prefix, national: national.to_owned() })
    }
}

fn list_digits(text: &str) -> String {
    text.chars().filter(char::is_ascii_digit).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_usual_form_of_a_number_finds_every_other() {
        let numbers: [&[&str]; 4] = [
            &["+49 (0)30 555-98765", "+493055598765", "030/55598765", "0049 30 555 987 65", "493055598765"],
            &["+44 7700 900333", "+44 (0)7700 900333", "07700 900333"],
            &["+39 06 6982 1234", "06 69821234", "0039 06 69821234"],
            &["+1 (202) 555-0143", "202-555-0143", "1 202 555 0143"],
        ];
        for (own, forms) in numbers.iter().enumerate() {
            for typed in *forms {
                for (other, stored) in numbers.iter().enumerate().flat_map(|(n, all)| all.iter().map(move |it| (n, it)))
                {
                    assert_eq!(Phone::parse(typed).is_part_of(stored), own == other, "{typed} in {stored}");
                }
            }
        }
    }

    #[test]
    fn beginning_of_a_number_is_found_in_its_own_country() {
        let finds = |(typed, stored)| Phone::parse(typed).is_part_of(stored);
        let found =
            [("07700", "+44 7700 900333"), ("+49 30 2312", "030 23125111"), ("+44 (0)20 79", "+44 20 7946 0555")];
        assert_eq!(found.map(finds), [true; 3]);
        assert_eq!([("+43 30 2312", "+49 30 23125111"), ("077", "+44 7700 900333")].map(finds), [false; 2]);
    }
}
