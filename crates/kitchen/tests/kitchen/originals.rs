//! Tests that a rollback brings back the kitchen's own recipes and settings.

use brigade_kitchen::backend::originals::{OriginalsChange, Part};
use brigade_kitchen::{Command, Gate, Recipe, Reply};

use crate::line::{Line, quick};

#[test]
fn restore_returns_to_values_from_before_the_first_change() {
    let mut line = Line::new(1, 1, 2, 0);
    let (plain, new) = ("plain".parse().unwrap(), "new".parse().unwrap());
    let parts = vec![Part::Recipe(plain), Part::Recipe(new), Part::Setting("promise_ms".to_owned())];
    let promise_ms = line.kitchen().settings().promise_ms;
    for ms in [11_000, 12_000] {
        line.request(Command::ChangeOriginals(OriginalsChange::Keep(parts.clone())));
        for id in ["plain", "new"] {
            line.request(Command::PutRecipe { recipe: Recipe { bake_ms: ms, ..quick(id, Gate::None) } });
        }
        line.configure(|settings| (settings.promise_ms, settings.remakes_max) = (100 * ms, 7));
    }
    line.restore_third();
    for reply in [Reply::Done, Reply::Unchanged] {
        for part in &parts {
            assert_eq!(line.request(Command::ChangeOriginals(OriginalsChange::Restore(part.clone()))), reply);
        }
    }
    let bakes: Vec<_> = line.kitchen().recipes().map(|recipe| (recipe.id.as_str(), recipe.bake_ms)).collect();
    assert_eq!(bakes, [("plain", 20_000), ("seen", 20_000), ("strict", 20_000)]);
    assert_eq!((line.kitchen().settings().promise_ms, line.kitchen().settings().remakes_max), (promise_ms, 7));
    line.assert_sound();
}
