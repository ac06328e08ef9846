//! Handler for the checklist of a new kitchen. Each item is derived from the present state, so it ticks itself.

use axum::extract::State;

use brigade_api::kitchen::checklist::Checklist;
use brigade_kitchen::allergens::Statement;
use brigade_kitchen::{Kitchen, Recipe, Role};
use brigade_web::webhook::alerts::ALERTS;

use crate::headline::setup::has_whole_line;
use crate::http::answer::Answer;
use crate::http::routes::cluster;
use crate::http::routes::cluster::upkeep;
use crate::http::state::Api;

/// A kitchen that has packed this many pizzas is past its tests.
const TEST_PIZZAS_MAX: u64 = 20;
/// The smallest number of nodes that survives the loss of one.
const NODES_MIN: usize = 3;

/// `GET /v1/checklist`: lists the steps that set a kitchen up, and which of them are done.
#[utoipa::path(
    get,
    path = "/v1/checklist",
    operation_id = "show_checklist",
    tag = "kitchen",
    responses((status = 200, body = Checklist)),
)]
pub(crate) async fn show(State(api): State<Api>) -> Answer<Checklist> {
    let nodes = cluster::show(State(api.clone())).await.body.members.len();
    let backups = upkeep::describe_backups(&api);
    api.read_now(|kitchen, _| {
        let packed = kitchen.meta().packed;
        let settings = kitchen.settings();
        let mut steps = vec![
            ("menu", kitchen.recipes().any(|recipe| recipe.kind.is_pizza())),
            ("devices", has_whole_line(kitchen)),
            ("guard", !kitchen.rules().awaits_all_clear() || settings.guarded_cell || settings.guard_declared),
            ("hours", kitchen.hours().is_some()),
            ("people", has_staff(kitchen)),
            ("nodes", nodes >= NODES_MIN),
            ("backups", backups.scheduled && !backups.copy_overdue),
            ("alerts", has_working_receiver(kitchen)),
            ("pizza", packed > 0),
        ];
        if kitchen.recipes().any(needs_allergen_check) {
            steps.insert(1, ("allergens", false));
        }
        Checklist::new(packed < TEST_PIZZAS_MAX, &steps)
    })
}

/// An owner may leave single allergens unknown, such as those that their law does not name.
fn needs_allergen_check(recipe: &Recipe) -> bool {
    let is_blank = |own: Statement| own.allergens.is_empty() && own.list_free().is_empty();
    let is_unstated = || recipe.allergen_law.is_none() || recipe.list_statements().any(is_blank);
    recipe.state_allergens().is_unconfirmed || is_unstated()
}

/// Returns true if someone besides the owner has access. The nodes' own tokens are added by their enrolment.
fn has_staff(kitchen: &Kitchen) -> bool {
    let roles = kitchen.tokens().filter(|token| token.added_by != "enrolment").map(|token| token.new.role);
    let people: Vec<Role> = roles.filter(|role| matches!(role, Role::Viewer | Role::Operator | Role::Admin)).collect();
    people.len() > 1 || people.iter().any(|role| *role != Role::Admin)
}

fn has_working_receiver(kitchen: &Kitchen) -> bool {
    let mut rows = kitchen.webhooks().values().filter(|row| row.webhook.shop.as_deref() == Some(ALERTS));
    rows.any(|row| row.alerts.is_confirmed && !row.alerts.is_failing())
}
