//! Draws the true allergens of dishes, and writes random parts of that truth in charts and lists. No file says anything false.

use std::collections::{BTreeMap, BTreeSet};

use brigade_api::menu::SheetFormat;
use brigade_menu::{Menu, export_menu};
use brigade_types::allergens::Law;
use proptest::prelude::*;
use proptest::sample::{Index, select, subsequence};
use proptest::test_runner::RngSeed;

use crate::coverage::import_under;
use crate::drawn::NAMES;

const AMERICAN: [&str; 8] = ["crustaceans", "eggs", "fish", "milk", "nuts", "peanuts", "sesame", "soy"];
const PARTS: [(&str, &str); 3] = [("wheat", "gluten"), ("almonds", "nuts"), ("lactose", "milk")];
/// The pizza offers the topping.
const ENTRIES: [&str; 3] = ["Roma,pizza", "Cake,side", "Dip,topping"];

/// The allergens in an entry, and those of their parts that are in it.
type Truth = BTreeSet<&'static str>;

/// A table whose first row has the headings.
#[derive(Clone, Debug)]
struct Table(Vec<Vec<String>>);

fn list_tags() -> Vec<&'static str> {
    NAMES.map(|names| names[0]).to_vec()
}

fn any_truth() -> impl Strategy<Value = Truth> {
    (subsequence(list_tags(), 0..6), subsequence(PARTS.to_vec(), 0..2))
        .prop_map(|(tags, parts)| tags.into_iter().chain(parts.into_iter().flat_map(<[_; 2]>::from)).collect())
}

fn any_law() -> impl Strategy<Value = Option<Law>> {
    select(vec![None, Some(Law::Us), Some(Law::Eu)])
}

/// Draws the headings, and the entries whose cells stay empty.
fn any_layout() -> impl Strategy<Value = (Vec<&'static str>, [bool; 3])> {
    let marks = subsequence([list_tags(), PARTS.map(|(part, _)| part).to_vec()].concat(), 0..17);
    let headings = (marks, subsequence(vec!["Allergens"], 0..=1)).prop_map(|(marks, list)| [marks, list].concat());
    (headings, prop::array::uniform3(prop::bool::weighted(0.2)))
}

impl Table {
    /// Without the law of the EU, a list names only the American allergens.
    fn of(truths: &[Truth; 3], (headings, blanks): &(Vec<&str>, [bool; 3]), law: Option<Law>) -> Self {
        let fill = |truth: &Truth, heading: &str| {
            if heading != "Allergens" {
                return if truth.contains(heading) { "x" } else { "-" }.to_owned();
            }
            let named = truth.iter().filter(|tag| law == Some(Law::Eu) || AMERICAN.contains(tag));
            named.map(ToString::to_string).reduce(|list, tag| format!("{list} / {tag}")).unwrap_or("none".to_owned())
        };
        let describe = |(truth, is_blank): (&Truth, &bool)| {
            headings.iter().map(|heading| if *is_blank { String::new() } else { fill(truth, heading) }).collect()
        };
        let first = headings.iter().map(ToString::to_string).collect();
        Self([first].into_iter().chain(truths.iter().zip(blanks).map(describe)).collect())
    }

    fn import(&self, present: &Menu, law: Option<Law>) -> Menu {
        let starts = ["Name,Kind"].into_iter().chain(ENTRIES);
        let lines = starts.zip(&self.0).map(|(start, cells)| [&[start.to_owned()], &cells[..]].concat().join(","));
        import_under(law, present, Vec::from_iter(lines).join("\n"))
    }
}

/// Returns the allergens that each entry is free of, by its place in `ENTRIES`.
fn list_free(menu: &Menu) -> BTreeMap<usize, BTreeSet<&'static str>> {
    let [roma, cake] = ["roma", "cake"].map(|id| &menu[&id.parse().unwrap()]);
    let dip = roma.state_option_allergens(&"dip".parse().unwrap()).unwrap();
    let free = [roma.state_allergens(), cake.state_allergens(), dip].map(|own| {
        let is_open = |tag: &&str| own.allergens.iter().chain(&own.unknown).any(|open| open.as_str() == *tag);
        list_tags().into_iter().filter(|tag| !is_open(tag)).collect()
    });
    free.into_iter().enumerate().collect()
}

fn is_within(menu: &Menu, other: &Menu) -> bool {
    let other = list_free(other);
    list_free(menu).iter().all(|(at, free)| free.is_subset(&other[at]))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(91), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn entry_is_free_only_if_truly_free(
        truths in prop::array::uniform3(any_truth()),
        layouts in prop::collection::vec(any_layout(), 1..4),
        law in any_law(),
    ) {
        let mut menu = Menu::new();
        for layout in &layouts {
            let table = Table::of(&truths, layout, law);
            menu = table.import(&menu, law);
            prop_assert!(list_free(&menu).iter().all(|(at, free)| free.is_disjoint(&truths[*at])), "{table:?}");
            prop_assert_eq!(list_free(&table.import(&menu, law)), list_free(&menu));
        }
        let export = export_menu(&menu, SheetFormat::Csv);
        prop_assert_eq!(&import_under(None, &menu, &export), &menu);
        prop_assert_eq!(list_free(&import_under(Some(Law::Eu), &Menu::new(), &export)), list_free(&menu));
    }

    #[test]
    fn deleted_column_or_cell_adds_no_free_allergen(
        truths in prop::array::uniform3(any_truth()),
        layout in any_layout().prop_filter("a column is deleted", |(headings, _)| !headings.is_empty()),
        law in any_law(),
        column in any::<Index>(),
        row in 1..=3_usize,
    ) {
        let table = Table::of(&truths, &layout, law);
        let menu = table.import(&Menu::new(), law);
        let column = column.index(layout.0.len());
        let mut narrower = table.clone();
        narrower.0.iter_mut().for_each(|cells| drop(cells.remove(column)));
        let mut without_row = table.clone();
        without_row.0[row].fill(String::new());
        // An empty cell beside other marks says no, so only a list is emptied alone.
        let mut without_list = table;
        if layout.0.last() == Some(&"Allergens") {
            without_list.0[row].last_mut().unwrap().clear();
        }
        for less in [narrower, without_row, without_list] {
            prop_assert!(is_within(&less.import(&Menu::new(), law), &menu), "{less:?}");
            prop_assert!(is_within(&less.import(&menu, law), &menu), "{less:?}");
        }
    }

    #[test]
    fn complete_file_leaves_nothing_unknown(truths in prop::array::uniform3(any_truth()), has_list in any::<bool>()) {
        let (headings, law) = if has_list { (vec!["Allergens"], Some(Law::Eu)) } else { (list_tags(), None) };
        let menu = Table::of(&truths, &(headings, [false; 3]), law).import(&Menu::new(), law);
        for (at, free) in list_free(&menu) {
            prop_assert_eq!(free, list_tags().into_iter().filter(|tag| !truths[at].contains(tag)).collect::<Truth>());
        }
        prop_assert!(menu.values().all(|dish| !dish.allergens_unconfirmed));
    }
}
