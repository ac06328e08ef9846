//! Tests for `choose_kitchen`.

use brigade_protocol::exchange::QuoteMs;

use super::*;

fn id(text: &str) -> Id {
    text.parse().unwrap()
}

fn report(p95_ms: u64) -> Report {
    let quotes = [(id("margherita"), QuoteMs { p50_ms: p95_ms / 2, p95_ms })].into();
    Report { quotes, limit_milli_per_hour: Some(60_000), ..Report::default() }
}

struct Pool(Vec<(Id, Report)>);

impl Pool {
    fn of(p95s: &[u64]) -> Self {
        Self(p95s.iter().enumerate().map(|(i, p95)| (id(&format!("k{i:04}")), report(*p95))).collect())
    }

    fn candidates(&self) -> Vec<Candidate<'_>> {
        let of = |(id, report)| Candidate {
            id,
            state: KitchenState::Normal,
            report,
            unreported_pizzas: 0,
            recent_pizzas: 0,
            travel_ms: 0,
        };
        self.0.iter().map(|(id, report)| of((id, report))).collect()
    }
}

fn choose(items: &[Id], candidates: &[Candidate<'_>]) -> Result<Choice, NoKitchen> {
    let items = &items.iter().map(|id| id.as_str().parse().expect("a valid ID")).collect::<Vec<_>>();
    let wanted = Wanted {
        items,
        note: "",
        due_wall: None,
        promise_ms: 1_800_000,
        late_ms_max: Some(900_000),
        returned_by: None,
    };
    choose_kitchen(&wanted, candidates)
}

#[test]
fn choose_kitchen_prefers_earliest_completion() {
    let pool = Pool::of(&[900_000, 600_000, 700_000]);
    let choice = choose(&[id("margherita")], &pool.candidates()).unwrap();
    assert_eq!(choice.kitchen, id("k0001"));
    assert_eq!((choice.why.able, choice.why.others[0].why_not.as_str()), (3, "100 s later"));
}

#[test]
fn choose_kitchen_includes_pizzas_that_kitchen_has_not_reported_yet() {
    let pool = Pool::of(&[600_000, 700_000]);
    let mut candidates = pool.candidates();
    candidates[0].unreported_pizzas = 5;
    assert_eq!(choose(&[id("margherita")], &candidates).unwrap().kitchen, id("k0001"));
}

#[test]
fn choose_kitchen_balances_load_if_estimates_are_nearly_equal() {
    let pool = Pool::of(&[600_000, 610_000]);
    let mut candidates = pool.candidates();
    candidates[0].recent_pizzas = 3;
    assert_eq!(choose(&[id("margherita")], &candidates).unwrap().kitchen, id("k0001"));
    candidates[1].recent_pizzas = 3;
    assert_eq!(choose(&[id("margherita")], &candidates).unwrap().kitchen, id("k0000"));
}

#[test]
fn choose_kitchen_prefers_on_time_delivery_over_low_load() {
    let pool = Pool::of(&[1_700_000, 1_900_000]);
    let mut candidates = pool.candidates();
    // This kitchen is chosen even though it is degraded and heavily loaded, because the other one would deliver late.
    candidates[0].state = KitchenState::Degraded;
    candidates[0].recent_pizzas = 100;
    assert_eq!(choose(&[id("margherita")], &candidates).unwrap().kitchen, id("k0000"));
}

#[test]
fn choose_kitchen_prefers_nearer_kitchen_if_equally_fast() {
    let pool = Pool::of(&[600_000, 600_000]);
    let mut candidates = pool.candidates();
    candidates[0].travel_ms = 300_000;
    assert_eq!(choose(&[id("margherita")], &candidates).unwrap().kitchen, id("k0001"));
}

#[test]
fn choose_kitchen_gives_reason_for_each_exclusion() {
    let pool = Pool::of(&[1, 2, 3, 4, 5]);
    let mut candidates = pool.candidates();
    use KitchenState::*;
    for (candidate, state) in candidates.iter_mut().zip([Unreachable, OutOfOrder, Draining, Unknown, Normal]) {
        candidate.state = state;
    }
    let Err(NoKitchen::Now(why)) = choose(&[id("calzone")], &candidates) else { panic!("a kitchen was chosen") };
    let words: Vec<&str> = why.iter().map(|o| o.why_not.as_str()).collect();
    assert_eq!(words, ["unreachable", "out of order", "draining", "has not reported yet", "does not offer calzone"]);
}

#[test]
fn choose_kitchen_reports_earliest_time_if_all_kitchens_are_late() {
    let pool = Pool::of(&[5_000_000, 4_000_000]);
    let refused = choose(&[id("margherita")], &pool.candidates());
    assert_eq!(refused, Err(NoKitchen::TooLate { earliest_ms: 4_000_000 }));
}

#[test]
fn choice_is_independent_of_candidate_order() {
    let pool = Pool::of(&[700_000, 600_000, 605_000, 600_000, 660_000]);
    let mut candidates = pool.candidates();
    let items = [id("margherita"), id("margherita")];
    let first = choose(&items, &candidates).unwrap();
    candidates.reverse();
    assert_eq!(choose(&items, &candidates).unwrap().kitchen, first.kitchen);
}
