//! Compares the transitions of the pizza state machine with a golden file, so that every change can be reviewed.
//!
//! `UPDATE_GOLDEN=1 cargo test --workspace --test kitchen golden` rewrites the file.

use brigade_kitchen::PizzaState;
use brigade_kitchen::orders::pizza::{Input, advance};

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/golden/pizza_states.txt");

fn table() -> String {
    let mut text = String::from("# state × input → next state; inputs that are not listed have no effect\n");
    for state in PizzaState::ALL {
        text.push_str(&format!("\n{state:?}\n"));
        for input in Input::ALL {
            if let Some(next) = advance(state, input) {
                text.push_str(&format!("  {:<16} → {next:?}\n", format!("{input:?}")));
            }
        }
    }
    text
}

#[test]
fn pizza_states_match_golden_file() {
    let table = table();
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(FILE, &table).expect("the golden file must be writable");
    }
    let on_file = std::fs::read_to_string(FILE).unwrap_or_default();
    assert_eq!(on_file, table, "review the changed transitions, then accept them with UPDATE_GOLDEN=1");
}

#[test]
fn packed_is_the_only_final_state() {
    let is_end = |s: &PizzaState| Input::ALL.iter().all(|i| advance(*s, *i).is_none());
    assert_eq!(PizzaState::ALL.into_iter().filter(is_end).collect::<Vec<_>>(), [PizzaState::Packed]);
}
