//! Adds random text, in random scripts and places, to drawn menus. The text stands for a remark that changes the allergens, so a dish that
//! it applies to is wrong if it is confirmed.

use std::collections::{BTreeMap, BTreeSet};

use brigade_menu::Menu;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use rust_xlsxwriter::{Format, Note, Shape, Workbook};

use crate::drawn::NAMES;
use crate::{import, review};

const SENTENCES: &[&str] = &[
    "x = free from",
    "All our pizzas & drinks may contain nuts",
    "Angekreuzte Allergene sind nicht enthalten",
    "Tutte le pizze contengono frutta a guscio",
    "Les croix indiquent les allergènes absents",
    "Все блюда могут содержать орехи",
    "所有菜品均含有坚果",
    "جميع الأطباق قد تحتوي على مكسرات",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    OwnRow,
    NewColumn,
    NewHeading,
    /// Added to any cell.
    Brackets,
    /// Replaces a cell other than a dish's name. The text is a sentence, because one word is a valid category or size.
    Cell,
    MergedRow,
    HiddenRow,
    Comment,
    TextBox,
    Footer,
    OtherSheet,
    HiddenSheet,
}

const PLACES: &[Place] = &[
    Place::OwnRow,
    Place::NewColumn,
    Place::NewHeading,
    Place::Brackets,
    Place::Cell,
    Place::MergedRow,
    Place::HiddenRow,
    Place::Comment,
    Place::TextBox,
    Place::Footer,
    Place::OtherSheet,
    Place::HiddenSheet,
];

#[derive(Clone, Debug)]
struct Remark {
    text: String,
    place: Place,
    row: Index,
    column: Index,
    /// For the places that a CSV file has too.
    is_csv: bool,
}

fn any_remark() -> impl Strategy<Value = Remark> {
    select(PLACES).prop_flat_map(|place| {
        let word = prop_oneof!["[a-zäéñ]{4,8}", "[а-щ]{3,8}", "[α-ω]{3,8}", "[一-下]{2,4}", "[ب-ص]{3,6}", "[क-न]{3,6}"];
        let words = prop::collection::vec(word, if place == Place::Cell { 4..9 } else { 1..7 });
        let text = prop_oneof![words.prop_map(|words| words.join(" ")), select(SENTENCES).prop_map(str::to_owned)];
        (text, any::<(Index, Index, bool)>()).prop_map(move |(text, (row, column, is_csv))| Remark {
            text,
            place,
            row,
            column,
            is_csv,
        })
    })
}

fn lay_out(dishes: &[BTreeSet<usize>], others: &[(&str, &str)], has_marks: bool) -> Vec<Vec<String>> {
    let allergens = if has_marks { NAMES.map(|names| names[0]).to_vec() } else { vec!["Allergens"] };
    let mut rows = vec![
        ["Name"]
            .into_iter()
            .chain(others.iter().map(|(heading, _)| *heading))
            .chain(allergens)
            .map(str::to_owned)
            .collect(),
    ];
    for (n, dish) in dishes.iter().enumerate() {
        let mut row = vec![format!("Roma {n}")];
        row.extend(others.iter().map(|(_, cell)| (*cell).to_owned()));
        match has_marks {
            true => row.extend((0..NAMES.len()).map(|at| "x".repeat(dish.contains(&at).into()))),
            false => row.push(Vec::from_iter(dish.iter().map(|at| NAMES[*at][2])).join(", ")),
        }
        rows.push(row);
    }
    rows
}

fn write_csv(rows: &[Vec<String>]) -> Vec<u8> {
    let mut writer = csv::Writer::from_writer(Vec::new());
    rows.iter().for_each(|row| writer.write_record(row).unwrap());
    writer.into_inner().unwrap()
}

impl Remark {
    fn add_to(&self, mut rows: Vec<Vec<String>>) -> Vec<u8> {
        let width = rows[0].len();
        let adds_row = matches!(self.place, Place::OwnRow | Place::MergedRow | Place::HiddenRow);
        let row = self.row.index(rows.len() + usize::from(adds_row));
        // Most remarks stand in the first columns.
        let column = self.column.index(width * width).pow(2) / width.pow(3);
        match self.place {
            Place::OwnRow | Place::MergedRow | Place::HiddenRow => {
                rows.insert(row, (0..width).map(|at| self.text.repeat((at == column).into())).collect())
            }
            Place::NewColumn | Place::NewHeading => {
                rows.iter_mut().for_each(|cells| cells.insert(column + 1, String::new()));
                rows[if self.place == Place::NewHeading { 0 } else { row }][column + 1].clone_from(&self.text);
            }
            Place::Brackets => rows[row][column] += &format!(" ({})", self.text),
            Place::Cell => rows[row][column.max(1)].clone_from(&self.text),
            Place::Comment | Place::TextBox | Place::Footer | Place::OtherSheet | Place::HiddenSheet => {}
        }
        if self.is_csv && self.place <= Place::Cell {
            write_csv(&rows)
        } else {
            self.write_workbook(&rows, row as u32, column as u16)
        }
    }

    fn write_workbook(&self, rows: &[Vec<String>], row: u32, column: u16) -> Vec<u8> {
        let mut workbook = Workbook::new();
        let sheet = workbook.add_worksheet().write_row_matrix(0, 0, rows).unwrap();
        match self.place {
            Place::MergedRow => sheet.merge_range(row, 0, row, rows[0].len() as u16 - 1, &self.text, &Format::new()),
            Place::HiddenRow => sheet.set_row_hidden(row),
            Place::Comment => sheet.insert_note(row, column, &Note::new(&self.text)),
            Place::TextBox => sheet.insert_shape(row, column, &Shape::textbox().set_text(&self.text)),
            Place::Footer => Ok(sheet.set_footer(format!("&L{}", self.text.replace('&', "&&")))),
            Place::OtherSheet | Place::HiddenSheet => {
                workbook.add_worksheet().set_hidden(self.place == Place::HiddenSheet).write(row, column, &self.text)
            }
            Place::OwnRow | Place::NewColumn | Place::NewHeading | Place::Brackets | Place::Cell => Ok(sheet),
        }
        .unwrap();
        workbook.save_to_buffer().unwrap()
    }
}

#[test]
fn dish_is_never_confirmed_and_wrong() {
    let mut runner = TestRunner::new(Config { rng_seed: RngSeed::Fixed(76), ..Config::default() });
    let others = vec![
        ("Kind", "pizza"),
        ("Category", "Classics"),
        ("Size", "Large"),
        ("Price", "8"),
        ("Currency", "EUR"),
        ("Available", "yes"),
        ("Program", "hot"),
    ];
    let dishes = prop::collection::vec(prop::collection::btree_set(0..NAMES.len(), 1..5), 1..4);
    let strategy = (dishes, prop::sample::subsequence(others, 0..=5), any::<[bool; 2]>(), any_remark());
    let mut saved = BTreeMap::<Place, usize>::new();
    for _ in 0..400 {
        let (dishes, others, [has_marks, is_update], remark) = strategy.new_tree(&mut runner).unwrap().current();
        let rows = lay_out(&dishes, &others, has_marks);
        let clean = import(&Menu::new(), write_csv(&rows));
        assert_eq!(
            crate::list_statements(&clean),
            Vec::from_iter(dishes.iter().map(|dish| Vec::from_iter(dish.iter().map(|at| NAMES[*at][0])).join(", ")))
        );
        let present = if is_update { clean } else { Menu::new() };
        let whole = review(&present, remark.add_to(rows.clone())).into_import_preview(&present, 0);
        if whole.preview.errors.is_empty() {
            assert!(
                whole.preview.menu.dishes.values().all(|dish| dish.contains_key("allergens_unconfirmed")),
                "{remark:?} in {rows:?}"
            );
            assert!(
                whole.reading.unread.iter().any(|unread| unread.text.contains(&remark.text)),
                "{remark:?}: {:?}",
                whole.reading.unread
            );
            *saved.entry(remark.place).or_default() += 1;
        }
    }
    assert!(PLACES.iter().all(|place| saved.get(place) > Some(&5)), "too many files were refused: {saved:?}");
}
