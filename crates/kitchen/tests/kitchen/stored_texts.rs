//! Tests the texts in rows and events: frozen sentences up to rules version 7, and codes since then.

use std::collections::BTreeSet;
use std::fmt;

use brigade_kitchen::orders::food_safety::KeptRecord;
use brigade_kitchen::orders::{food_safety, order};
use brigade_kitchen::people::audit;
use brigade_kitchen::state::rows;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{AuditRecord, DeviceKind, Entry, Kitchen, Reply, Role, Rules, render_text};
use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};

use crate::line::Line;
use crate::script::{mistakes, play_script};

const MARKER: char = '\u{1e}';

/// All strings in a value of any type.
#[derive(Default)]
struct Strings(BTreeSet<String>);

impl<'de> Deserialize<'de> for Strings {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self::default())
    }
}

macro_rules! skip {
    ($($visit:ident($($value:ty)?)),+) => {
        $(fn $visit<E: Error>(self $(, _: $value)?) -> Result<Self, E> {
            Ok(self)
        })+
    };
}

impl<'de> Visitor<'de> for Strings {
    type Value = Self;

    skip!(visit_unit(), visit_bool(bool), visit_u64(u64), visit_i64(i64), visit_f64(f64), visit_bytes(&[u8]));

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Self, E> {
        Ok(Self([text.to_owned()].into()))
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut items: A) -> Result<Self, A::Error> {
        while let Some(Self(found)) = items.next_element()? {
            self.0.extend(found);
        }
        Ok(self)
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut fields: A) -> Result<Self, A::Error> {
        while let Some((Self(_), Self(found))) = fields.next_entry()? {
            self.0.extend(found);
        }
        Ok(self)
    }
}

fn list_strings(encoded: &[u8]) -> BTreeSet<String> {
    rows::decode::<Strings>(encoded).expect("the value can be decoded").0
}

/// Returns the strings that the script stores in rows and events, except for those that it has sent itself.
fn list_stored_strings(log: &[Entry]) -> BTreeSet<String> {
    let mut stored = BTreeSet::new();
    let (mut kitchen, mut archive) = (Kitchen::default(), InMemory::default());
    for (entry, index) in log.iter().zip(1..) {
        let applied = kitchen.apply(index, entry, &archive);
        rows::write(&mut archive, &applied.archive);
        stored.extend(list_strings(&rows::encode(&applied.events)));
        // An order's number and its row in the index by status have its plain ID, and a food-safety record is a sealed line of CSV.
        let archived = applied
            .archive
            .iter()
            .filter(|row| !row.key.starts_with(b"s/"))
            .filter(|row| order::number_of(&row.key).or(food_safety::number_of(&row.key)).is_none());
        for row in applied.rows.iter().chain(archived).chain([&kitchen.first_row()]) {
            stored.extend(row.value.iter().flat_map(|value| list_strings(value)));
        }
    }
    &stored - &list_strings(&rows::encode(&log))
}

/// Returns true if the text has a lower-case word next to a space. The kitchen's status and the name of an article don't count.
fn is_sentence(text: &str) -> bool {
    let has_words = text.contains(' ') && text.split(' ').any(|word| word.bytes().all(|b| b.is_ascii_lowercase()));
    let is_status = ["DEGRADED(", "OUT_OF_ORDER("].iter().any(|start| text.starts_with(start));
    let is_article =
        matches!(text.split_once(' '), Some(("recipe" | "option" | "ingredient", id)) if !id.contains(' '));
    has_words && !is_status && !is_article
}

#[test]
fn newest_rules_store_no_sentence_and_every_code_renders() {
    let log = play_script(Rules::NEWEST).log;
    let (codes, mut others): (Vec<_>, Vec<_>) =
        list_stored_strings(&log).into_iter().partition(|text| text.starts_with(MARKER));
    assert!(codes.len() > 100, "{codes:?}");
    for code in codes {
        assert!(!render_text(&code).contains([MARKER, '{']), "{code:?} is not readable");
        others.extend(serde_json::from_str::<Strings>(&code[1..]).expect("a code is JSON").0);
    }
    // A code may quote a guest.
    let sent = list_strings(&rows::encode(&log));
    others.retain(|text| is_sentence(text) && !sent.contains(text));
    assert!(others.is_empty(), "add a variant in `message` for each of these: {others:#?}");
}

fn make_mistakes() -> Line {
    let mut line = Line::bare();
    line.install("b1", DeviceKind::BeforeOven, 1);
    line.call_as("ann", Role::Admin);
    mistakes::send_invalid_requests(&mut line);
    line
}

fn read_refusals(line: &Line) -> Vec<String> {
    let records = line.main.archive.iter().filter(|(key, _)| audit::number_of(key).is_some());
    records.map(|(_, value)| AuditRecord::read(value).expect("the record is valid").refusal).collect()
}

#[test]
fn audit_record_under_newest_rules_reads_like_reply() {
    let (line, mut kitchen) = (make_mistakes(), Kitchen::default());
    let replies = line.log.iter().zip(1..).map(|(entry, index)| kitchen.apply(index, entry, &InMemory::new()).reply);
    let refusals =
        replies.filter_map(|reply| if let Reply::Refused(refusal) = reply { Some(refusal.to_string()) } else { None });
    assert_eq!(read_refusals(&line), refusals.collect::<Vec<_>>());
}

#[test]
fn food_safety_record_names_incident_ending_in_words() {
    let line = play_script(Rules::NEWEST);
    let rows = line.main.archive.iter().filter(|(key, _)| food_safety::number_of(key).is_some());
    let lines: Vec<String> =
        rows.map(|(_, value)| KeptRecord::read(value).expect("the record is valid").line).collect();
    assert_eq!(lines.iter().find(|line| line.contains('{')), None);
    assert!(lines.iter().any(|line| line.contains("remove-from-oven: LaneClear by ")), "{lines:#?}");
}
