//! Draws menus, and writes each in a random layout. The import must give exactly the drawn allergens, unconfirmed ones, or an error.

use std::collections::BTreeSet;

use brigade_menu::{Menu, collect_menu};
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use rust_xlsxwriter::{Format, Formula, Workbook};

use crate::review;

/// Each tag, followed by an English name and a German one.
pub const NAMES: [[&str; 3]; 14] = [
    ["celery", "Celery", "Sellerie"],
    ["crustaceans", "Crustacean shellfish", "Krebstiere"],
    ["eggs", "Egg", "Eier"],
    ["fish", "Fish", "Fisch"],
    ["gluten", "Wheat", "Glutenhaltiges Getreide"],
    ["lupin", "Lupin", "Lupinen"],
    ["milk", "Dairy", "Milch"],
    ["molluscs", "Mollusks", "Weichtiere"],
    ["mustard", "Mustard", "Senf"],
    ["nuts", "Tree nuts", "Schalenfrüchte"],
    ["peanuts", "Peanuts", "Erdnüsse"],
    ["sesame", "Sesame seeds", "Sesam"],
    ["soy", "Soybeans", "Soja"],
    ["sulphites", "Sulfites", "Schwefeldioxid"],
];
/// Ways to say yes and no. In the last three, a cross alone has to be understood.
const MARKS: [[&str; 2]; 10] = [
    ["x", ""],
    ["✓", ""],
    ["✓", "✗"],
    ["✔️", "❌"],
    ["yes", "no"],
    ["Ja", "Nein"],
    ["1", "0"],
    ["✓", "x"],
    ["✗", ""],
    ["✘", "-"],
];

#[derive(Clone, Debug)]
struct Layout {
    /// 1 for English, and 2 for German.
    language: usize,
    form: Form,
    storage: Storage,
}

#[derive(Clone, Copy, Debug)]
enum Form {
    List,
    Sentence,
    /// A column of lists, and one of traces.
    TwoLists,
    /// The letters of a legend that the file lacks.
    Codes,
    Marks(usize),
    /// Columns such as "Milk free".
    Reversed,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Storage {
    Csv(u8),
    /// Equal cells below each other are merged.
    Merged,
    Calculated,
    Uncalculated,
    /// The first cell that declares an allergen is a failed lookup.
    Failed,
}

fn any_layout() -> impl Strategy<Value = Layout> {
    let words = prop::sample::select(vec![Form::List, Form::Sentence, Form::TwoLists, Form::Codes, Form::Reversed]);
    let storages = [
        Storage::Csv(b','),
        Storage::Csv(b';'),
        Storage::Merged,
        Storage::Merged,
        Storage::Calculated,
        Storage::Uncalculated,
        Storage::Failed,
    ];
    (1..=2_usize, prop_oneof![words, (0..MARKS.len()).prop_map(Form::Marks)], prop::sample::select(storages.to_vec()))
        .prop_map(|(language, form, storage)| Layout { language, form, storage })
}

/// Neighbours often have the same allergens, so that there are cells to merge.
fn any_dishes() -> impl Strategy<Value = Vec<BTreeSet<usize>>> {
    let run = (prop::collection::btree_set(0..NAMES.len(), 0..6), 1..4_usize);
    prop::collection::vec(run, 1..4)
        .prop_map(|runs| runs.into_iter().flat_map(|(set, count)| vec![set; count]).collect())
}

impl Layout {
    fn say(&self, english: &str, german: &str) -> String {
        if self.language == 1 { english } else { german }.to_owned()
    }

    fn list_headings(&self) -> Vec<String> {
        let names = NAMES.iter().map(|names| names[self.language]);
        match self.form {
            Form::List | Form::Sentence | Form::Codes => {
                vec![self.say("Allergen information", "Allergene / Zusatzstoffe")]
            }
            Form::TwoLists => vec![self.say("Contains", "Enthält"), self.say("May contain", "Spuren")],
            Form::Marks(_) => names.map(str::to_owned).collect(),
            Form::Reversed => names.map(|name| format!("{name}{}", self.say(" free", "frei"))).collect(),
        }
    }

    fn list_cells(&self, dish: &BTreeSet<usize>) -> Vec<String> {
        let names: Vec<&str> = dish.iter().map(|n| NAMES[*n][self.language]).collect();
        let (sure, traces) = names.split_at(names.len().div_ceil(2));
        let mark = |[yes, no]: [&str; 2]| {
            (0..NAMES.len()).map(|n| if dish.contains(&n) { yes } else { no }.to_owned()).collect()
        };
        let state = |start: String, names: &[&str]| {
            (!names.is_empty()).then(|| format!("{start} {}.", names.join(&self.say(" and ", " und "))))
        };
        match self.form {
            Form::List => vec![names.join(", ")],
            Form::Sentence => {
                let sentences = [
                    state(self.say("Contains:", "Enthält"), sure),
                    state(self.say("May contain", "Spuren von"), traces),
                ];
                vec![sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")]
            }
            Form::TwoLists => vec![sure.join(" / "), traces.join("\n")],
            Form::Codes => {
                vec![dish.iter().map(|n| char::from(b'A' + *n as u8).to_string()).collect::<Vec<_>>().join(",")]
            }
            Form::Marks(n) => mark(MARKS[n]),
            Form::Reversed => mark(["", "x"]),
        }
    }

    fn write(&self, dishes: &[BTreeSet<usize>]) -> Vec<u8> {
        let headings = [vec![self.say("Dish", "Gericht"), self.say("Price", "Preis")], self.list_headings()].concat();
        let rows = dishes
            .iter()
            .zip(0..)
            .map(|(dish, n)| [vec![format!("Roma {n}"), "8".to_owned()], self.list_cells(dish)].concat());
        let rows: Vec<Vec<String>> = [headings].into_iter().chain(rows).collect();
        let Storage::Csv(separator) = self.storage else { return self.write_workbook(&rows) };
        let mut writer = csv::WriterBuilder::new().delimiter(separator).from_writer(Vec::new());
        rows.iter().for_each(|row| writer.write_record(row).unwrap());
        writer.into_inner().unwrap()
    }

    fn write_workbook(&self, rows: &[Vec<String>]) -> Vec<u8> {
        let (mut workbook, mut has_failed) = (Workbook::new(), false);
        let sheet = workbook.add_worksheet();
        for (row, column) in (0..rows.len()).flat_map(|row| (0..rows[0].len()).map(move |column| (row, column))) {
            let (text, r, c) = (&rows[row][column], row as u32, column as u16);
            let equal = rows[row..].iter().take_while(|cells| cells[column] == *text).count() as u32;
            let lookup = Formula::new("=VLOOKUP(A1,Z:Z,1)");
            match self.storage {
                _ if text.is_empty() => continue,
                _ if row == 0 || column == 0 => sheet.write_string(r, c, text),
                Storage::Merged if rows[row - 1][column] == *text => continue,
                Storage::Merged if equal > 1 => sheet.merge_range(r, c, r + equal - 1, c, text, &Format::new()),
                Storage::Calculated => sheet.write_formula(r, c, lookup.set_result(text)),
                Storage::Uncalculated if column > 1 => sheet.write_formula(r, c, lookup),
                Storage::Failed if column > 1 && !std::mem::replace(&mut has_failed, true) => {
                    sheet.write_formula(r, c, lookup.set_result("#N/A"))
                }
                _ => sheet.write_string(r, c, text),
            }
            .unwrap();
        }
        workbook.save_to_buffer().unwrap()
    }

    /// Returns true if nothing in the layout can have two meanings.
    fn is_plain(&self) -> bool {
        let is_readable = !matches!(self.storage, Storage::Uncalculated | Storage::Failed);
        is_readable && matches!(self.form, Form::List | Form::Sentence | Form::TwoLists | Form::Marks(0 | 1 | 4 | 5))
    }
}

#[test]
fn import_gives_exactly_drawn_allergens_or_error() {
    let mut runner = TestRunner::new(Config { rng_seed: RngSeed::Fixed(57), ..Config::default() });
    let (strategy, mut imported) = ((any_dishes(), any_layout()), 0);
    for _ in 0..400 {
        let (dishes, layout) = strategy.new_tree(&mut runner).unwrap().current();
        let file = layout.write(&dishes);
        let first = review(&Menu::new(), &file);
        if let Some(errors) = first.describe_errors() {
            assert!(!layout.is_plain(), "{layout:?} of {dishes:?}: {errors}");
            continue;
        }
        let menu = collect_menu(first.changed);
        if menu.values().all(|recipe| recipe.allergens_unconfirmed) {
            assert!(!layout.is_plain() || dishes.iter().all(BTreeSet::is_empty), "{layout:?} of {dishes:?}");
            continue;
        }
        let read: Vec<Vec<&str>> =
            menu.values().map(|recipe| recipe.allergens.iter().map(|tag| tag.as_str()).collect()).collect();
        let drawn: Vec<Vec<&str>> = dishes.iter().map(|dish| dish.iter().map(|n| NAMES[*n][0]).collect()).collect();
        // A table in which every cell is a bare x is the same file for "contains all" and for "free of all".
        let is_undecidable = matches!(layout.form, Form::Marks(7)) && dishes.iter().all(BTreeSet::is_empty);
        assert!(read == drawn || is_undecidable, "{layout:?}: {read:?} is not {drawn:?}");
        assert!(review(&menu, &file).is_unchanged(), "{layout:?} of {dishes:?}");
        imported += 1;
    }
    assert!(imported > 150, "only {imported} files were imported");
}
