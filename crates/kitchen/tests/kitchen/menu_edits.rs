//! Tests changes of many recipes in one step, and sizes that have their own times.

use brigade_kitchen::menu::{Count, MenuEdit, MenuPart};
use brigade_kitchen::{Command, Gate, NewOrder, PizzaState, Recipe, Refusal, Reply};
use serde_json::json;

use crate::line::{Line, quick};
use crate::sides::cola;

pub fn with_slow_size(id: &str) -> Recipe {
    let sizes = json!({ "large": { "title": "Large", "uses_pct": 150, "bake_ms": 45_000, "surcharge": -50 } });
    Recipe { sizes: serde_json::from_value(sizes).unwrap(), ..quick(id, Gate::None) }
}

/// Saves draft 1, which has `staged` parts, together with some more recipes.
pub fn save(line: &mut Line, staged: u32, recipes: Vec<Recipe>) -> Reply {
    let (last, revision) = (MenuPart { recipes, removed: Vec::new() }, line.kitchen().menu_revision());
    line.request(Command::EditMenu(MenuEdit::Save { draft: 1, staged, last, revision }))
}

fn stage(line: &mut Line, draft: u64, recipe: Recipe) -> Reply {
    let part = MenuPart { recipes: vec![recipe], removed: vec!["seen".parse().unwrap()] };
    line.request(Command::EditMenu(MenuEdit::Stage { draft, number: 0, part }))
}

fn list_menu(line: &Line) -> Vec<&str> {
    line.kitchen().recipes().map(|recipe| recipe.id.as_str()).collect()
}

#[test]
fn staged_parts_take_effect_together_or_not_at_all() {
    let mut line = Line::new(1, 1, 2, 0);
    stage(&mut line, 1, cola());
    assert!(matches!(save(&mut line, 1, vec![Recipe { bake_ms: 0, ..quick("raw", Gate::None) }]), Reply::Refused(_)));
    assert_eq!(list_menu(&line), ["plain", "seen", "strict"]);
    line.take_charge(true);
    assert_eq!(save(&mut line, 1, vec![quick("new", Gate::None)]), Reply::Done);
    assert_eq!(list_menu(&line), ["cola", "new", "plain", "strict"]);
    line.assert_sound();
}

#[test]
fn save_is_refused_after_another_change_or_another_draft() {
    let mut line = Line::new(1, 1, 2, 0);
    let revision = line.kitchen().menu_revision();
    line.request(Command::PutRecipe { recipe: quick("plain", Gate::Wanted) });
    let stale = MenuEdit::Save { draft: 1, staged: 0, last: MenuPart::default(), revision };
    assert_eq!(line.request(Command::EditMenu(stale)), Reply::Refused(Refusal::MenuChanged));
    stage(&mut line, 1, cola());
    stage(&mut line, 2, quick("other", Gate::None));
    assert_eq!(save(&mut line, 1, Vec::new()), Reply::Refused(Refusal::MenuChanged));
    line.assert_sound();
}

#[test]
fn size_bakes_for_its_own_time() {
    let measure_bake = |item| {
        let mut line = Line::new(1, 1, 2, 0);
        save(&mut line, 0, vec![with_slow_size("sized")]);
        line.request(Command::PlaceOrder(NewOrder::new(
            "o1".parse().unwrap(),
            vec![serde_json::from_value(item).unwrap()],
        )));
        line.until_state(PizzaState::Baking);
        let loaded_at = line.now;
        line.until("the bake has ended", |line| line.state() != Some(PizzaState::Baking));
        line.assert_sound();
        (line.now - loaded_at + 2_500) / 5_000 * 5
    };
    assert_eq!([json!("sized"), json!({ "recipe": "sized", "size": "large" })].map(measure_bake), [20, 45]);
}

#[test]
fn size_that_no_oven_allows_is_refused() {
    let mut line = Line::new(1, 1, 2, 0);
    line.tenure(Command::LimitBakes { bake_ms_max: 42_000 });
    assert!(matches!(save(&mut line, 0, vec![with_slow_size("sized")]), Reply::Refused(_)));
    assert_eq!(save(&mut line, 0, vec![quick("sized", Gate::None)]), Reply::Done);
}

#[test]
fn one_refused_count_leaves_all_stock_unchanged() {
    let mut line = Line::new(1, 1, 2, 0);
    save(&mut line, 0, vec![cola()]);
    let count =
        |id: &str| Count { ingredient: id.parse().unwrap(), level: Some(9), low: None, unit: Some("cans".into()) };
    assert!(matches!(
        line.request(Command::EditMenu(MenuEdit::Count(vec![count("cola"), count("kola")]))),
        Reply::Refused(_)
    ));
    assert_eq!(line.kitchen().forecast_stock()[0].level, None);
    line.request(Command::EditMenu(MenuEdit::Count(vec![count("cola")])));
    let stock = line.kitchen().forecast_stock().remove(0);
    assert_eq!((stock.level, line.kitchen().unit_of(&stock.id)), (Some(9), Some("cans")));
    line.assert_sound();
}
