//! Prices, such as `8,50 €`, `$1,200.00` or `9,-`.

use brigade_api::Message;
use brigade_types::dish::{Price, count_minor_digits};

use super::is_one_of;

/// The ways to write a currency other than its code. An empty code means that several currencies share the symbol.
const SYMBOLS: [(&str, &str); 13] = [
    ("€", "EUR"),
    ("Euro", "EUR"),
    ("euro", "EUR"),
    ("£", "GBP"),
    ("Kč", "CZK"),
    ("zł", "PLN"),
    ("₹", "INR"),
    ("₩", "KRW"),
    ("R$", "BRL"),
    ("US$", "USD"),
    ("$", ""),
    ("¥", ""),
    ("kr", ""),
];
const SHARED_SYMBOLS: [(&str, &str); 3] =
    [("$", "ARS AUD BRL CAD CLP COP HKD MXN NZD SGD TWD USD"), ("¥", "CNY JPY"), ("kr", "DKK ISK NOK SEK")];
/// Other words of three capitals are not taken for a currency, because a heading may name a size such as `XXL`.
const CODES: &str =
    "AED AUD BRL CAD CHF CNY CZK DKK EUR GBP HUF ILS INR JPY KRW KWD MXN NOK NZD PLN RON SAR SEK SGD TRY USD ZAR";
const GROUP_MARKS: [char; 5] = ['.', ',', ' ', '\'', '’'];

/// Returns the text without its currency, and the currency's code if it is certain.
pub(crate) fn take_currency(text: &str) -> (String, Option<&'static str>) {
    let mut forms = CODES.split(' ').map(|code| (code, code)).chain(SYMBOLS);
    let cut = |(form, code): (&str, &'static str)| {
        let (before, after) = text.split_once(form)?;
        let is_in_word = before.ends_with(char::is_alphabetic) || after.starts_with(char::is_alphabetic);
        (!is_in_word).then(|| (format!("{before}{after}"), Some(code).filter(|code| !code.is_empty())))
    };
    forms.find_map(cut).unwrap_or_else(|| (text.to_owned(), None))
}

/// Returns the code of the currency in a text, or else a symbol that several currencies share.
pub(crate) fn find_symbol(text: &str) -> Option<&'static str> {
    let (rest, code) = take_currency(text);
    let shared = || SHARED_SYMBOLS.iter().map(|(symbol, _)| *symbol).find(|symbol| text.contains(symbol));
    code.or_else(|| shared().filter(|_| rest != text))
}

/// Returns true if a result of `find_symbol` may stand for this currency.
pub(crate) fn is_symbol_of(symbol: &str, currency: &str) -> bool {
    symbol == currency || SHARED_SYMBOLS.iter().any(|(shared, codes)| *shared == symbol && codes.contains(currency))
}

/// Returns an amount in the currency's minor unit.
pub(crate) fn parse_money(text: &str, currency: &str) -> Result<i64, Message> {
    if is_one_of(text, "free|gratis|kostenlos") {
        return Ok(0);
    }
    let refuse = |key| Message::new(key).with("text", format!("{text:.40}"));
    let bare = take_currency(&take_currency(text).0).0.replace(['−', '–'], "-");
    let bare = bare.trim().trim_end_matches(",-").trim_end_matches(".-");
    let (sign, bare) = bare.strip_prefix('-').map_or((1, bare.trim_start_matches('+')), |rest| (-1, rest));
    let digits = count_minor_digits(currency) as usize;
    let (whole, fraction) = split_decimal(bare.trim(), digits).ok_or_else(|| refuse("import.ambiguous_price"))?;
    let groups: Vec<&str> = whole.split(GROUP_MARKS).collect();
    let is_grouped = groups.len() == 1 || (groups[0].len() <= 3 && groups[1..].iter().all(|group| group.len() == 3));
    let number = format!("{}{:0<digits$}", groups.concat(), fraction.trim_end_matches('0'));
    let is_valid = is_grouped
        && number.len() == groups.concat().len() + digits
        && number.bytes().all(|byte| byte.is_ascii_digit());
    let amount = number.parse::<u32>().ok().filter(|_| is_valid && bare.contains(|c: char| c.is_ascii_digit()));
    amount.map(|amount| sign * i64::from(amount)).ok_or_else(|| refuse("import.bad_price"))
}

/// Splits a number at its decimal mark. Returns None for a number such as `1.200`, whose mark may also group thousands.
fn split_decimal(text: &str, digits: usize) -> Option<(&str, &str)> {
    let Some(at) = text.rfind(['.', ',']) else { return Some((text, "")) };
    let (whole, mark, fraction) = (&text[..at], &text[at..=at], &text[at + 1..]);
    let may_group = fraction.len() == 3 && (1..=3).contains(&whole.len()) && whole != "0";
    match (may_group, digits) {
        _ if whole.contains(mark) => Some((text, "")),
        (true, 0) => Some((text, "")),
        (true, 1 | 2) => None,
        _ => Some((whole, fraction)),
    }
}

/// Reads a price from a till's export. Returns its amount in minor units, and its currency: the one that it names, or else `currency`.
pub fn read_price(text: &str, currency: &str) -> Option<Price> {
    let currency = take_currency(text).1.unwrap_or(currency);
    Some(Price { amount: parse_money(text, currency).ok()?.try_into().ok()?, currency: currency.to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prices_are_read_as_people_write_them() {
        let forms =
            ["1200,5", "1.200,50 €", "€1,200.50", "1 200,50", "EUR 1200.5", "1'200.50", "+1200.5000", "1200,50€"];
        assert_eq!(forms.map(|text| parse_money(text, "EUR").unwrap()), [120_050; 8]);
        assert_eq!(
            ["9,-", "−1,50 €", "-$2", ".5"].map(|text| parse_money(text, "EUR").unwrap()),
            [900, -150, -200, 50]
        );
        assert_eq!((parse_money("¥1,200", "JPY"), parse_money("1.250", "KWD")), (Ok(1_200), Ok(1_250)));
    }

    #[test]
    fn doubtful_prices_are_refused() {
        assert_eq!(parse_money("1.200", "EUR").unwrap_err().key, "import.ambiguous_price");
        for text in ["8 50", "8-9", "from 8", "€", "8.5.0", "0.125", "1e3", "2026-05-08", "99999999999", "8,5 / 9,5"]
        {
            assert_eq!(
                parse_money(text, "EUR").map_err(|error| error.key),
                Err("import.bad_price".to_owned()),
                "{text}"
            );
        }
    }
}
