//! Properties of the readers that the kitchen, the backend, `ctl` and the importers share.

use brigade_api::kitchen::placing::EditBody;
use brigade_api::{json, parse_rfc3339};
use brigade_kitchen::formula::{escape_cell, unescape_cell};
use brigade_kitchen::item::shorten_note;
use brigade_kitchen::text::clean_line;
use brigade_testkit::fuzz::seeded;
use brigade_web::calendar::Calendar;
use jiff::fmt::strtime::BrokenDownTime;
use jiff::tz::Offset;
use proptest::prelude::*;
use serde_json::Value;

const WORD: &str = "[a-zäя葱🍕/\"\\\\\u{200d}-]{1,12}";

proptest! {
    #![proptest_config(seeded(45))]

    #[test]
    fn cleaning_keeps_every_word(
        words in prop::collection::vec(WORD, 1..9),
        gap in " ?[\r\n\t\u{85}\u{2028}]{1,3} ?",
        mark in "[\u{200b}\u{200e}\u{200f}\u{202a}\u{202c}\u{feff}]{0,2}",
    ) {
        let typed: String = words.iter().map(|word| format!("{mark}{word}{gap}")).collect();
        prop_assert_eq!(clean_line(&typed), words.join(" "));
        prop_assert_eq!(clean_line(&words.join("  ")), words.join("  "));
    }

    #[test]
    fn note_for_device_fits_and_shows_any_cut(words in prop::collection::vec(WORD, 0..99)) {
        let (note, short) = (words.join(" "), shorten_note(&words.join(" ")));
        prop_assert!(serde_json::json!(short).to_string().len() <= 500 + "\"\"".len());
        prop_assert!(short == note || short.strip_suffix('…').is_some_and(|start| note.starts_with(start)));
    }

    #[test]
    fn spellings_of_time_agree(minute in 1_440..60_000_000_i64, quarters in -48..56) {
        let offset = Offset::from_seconds(quarters * 900).unwrap();
        let mut time = BrokenDownTime::from(offset.to_datetime(jiff::Timestamp::from_second(minute * 60).unwrap()));
        time.set_offset(Some(offset));
        for format in ["%FT%T%:z", "%FT%R%:z", "%F %T%:z", "%Ft%T,000%z", "%F %T %z", " %Y%m%dT%H%M%S%z\n"] {
            prop_assert_eq!(parse_rfc3339(&time.to_string(format).unwrap()), Some(minute as u64 * 60_000), "{}", format);
        }
    }

    #[test]
    fn time_near_clock_change_is_within_its_business_day(night in "2027-(03-28|10-31)", minute in 0..240_u64, start in "0[1-3]:[03]0") {
        let (calendar, wall) = (Calendar::new("Europe/Berlin", &start).unwrap(), parse_rfc3339(&night).unwrap() + minute * 60_000);
        let day = calendar.find_day(wall);
        let [from, to] = [day, day.tomorrow().unwrap()].map(|day| calendar.parse_moment(&day.to_string()).unwrap());
        prop_assert!((from..to).contains(&wall));
    }

    #[test]
    fn file_is_same_with_any_mark_and_line_end(lines in prop::collection::vec(WORD, 1..9), end in "\r\n|\r|\n", is_wide: bool) {
        let (file, text) = (tempfile::NamedTempFile::new().unwrap(), format!("\u{feff}{}", lines.join(&end)));
        let bytes: Vec<u8> = if is_wide { text.encode_utf16().flat_map(u16::to_be_bytes).collect() } else { text.into() };
        std::fs::write(&file, bytes).unwrap();
        prop_assert_eq!(brigade_host::input::read_text(&file).unwrap(), lines.join("\n"));
    }

    #[test]
    fn json_error_has_path_and_line_despite_nulls(count in 0..200_usize) {
        let items = "{\"recipe\": \"a\", \"note\": null},\n".repeat(count);
        let parse = |last| json::parse::<EditBody>(format!("\u{feff}{{\"ready_at\": null, \"items\": [{items}{last}]}}").as_bytes());
        prop_assert_eq!(parse("\"a\"").unwrap().ready_at, Some(None));
        let error = parse("{\"recipe\": []}").unwrap_err().to_string();
        let (path, line) = (format!("items[{count}].recipe: "), format!("(line {})", count + 1));
        prop_assert!(error.starts_with(&path) && error.ends_with(&line), "{}", error);
    }

    #[test]
    fn half_of_emoji_is_replaced(units in prop::collection::vec(prop::sample::select(&[0x61_u16, 0xd83c, 0xdf55][..]), 0..6)) {
        let escapes: String = units.iter().map(|unit| format!(r"\u{unit:04x}")).collect();
        let text: String = json::parse(format!(r#""{escapes}\\ud83c""#).as_bytes()).unwrap();
        prop_assert_eq!(text, String::from_utf16_lossy(&units) + r"\ud83c");
    }

    #[test]
    fn duplicate_key_is_refused_at_any_depth(key in WORD, depth in 0..20_usize) {
        let text = format!("{}{{{key}: 1, {key}: 2}}{}", "{\"a\": [".repeat(depth), "]}".repeat(depth), key = Value::from(key));
        prop_assert!(json::parse::<Value>(text.as_bytes()).unwrap_err().to_string().starts_with("duplicate field"));
    }

    #[test]
    fn cell_is_no_formula_and_reads_back(text in "['=+@A1.-]{0,5}") {
        let cell = escape_cell(&text);
        prop_assert!(!cell.starts_with(['=', '+', '@', '-']) || cell.parse::<f64>().is_ok());
        prop_assert_eq!(unescape_cell(&cell), text);
    }
}
