use super::*;

fn dinner() -> Facts {
    Facts {
        has_controller: true,
        ovens_in_use: vec!["oven1".to_owned(), "oven3".to_owned()],
        next_order: Some("19:04".to_owned()),
        ..Facts::default()
    }
}

#[track_caller]
fn assert_headline(facts: &Facts, level: Level, text: &str) {
    let headline = facts.clone().sum_up();
    assert_eq!((headline.level, headline.text.as_str()), (level, text));
}

#[test]
fn each_worse_condition_replaces_previous_headline() {
    let mut facts = dinner();
    assert_headline(&facts, Level::Ok, "All well. Next order at 19:04.");
    facts.late_orders = 1;
    assert_headline(&facts, Level::Warning, "1 order is late.");
    facts.devices_out = vec!["robot2".to_owned()];
    facts.question = Some(Message::new("question.clear_lane").with("place", "robot2"));
    assert_headline(&facts, Level::Warning, "Slower: robot2 is not working. Something is left in robot2: take it out.");
    (facts.stalled, facts.question) = (vec![Action::Finish], None);
    let text = "No robot can empty the ovens. Take the pizzas out of oven1, oven3 by hand.";
    assert_headline(&facts, Level::Alarm, text);
    facts.holds = Some(vec![Hold { owner: "Maria".to_owned(), reason: "strange noise".to_owned(), since_wall: 0 }]);
    assert_headline(&facts, Level::Alarm, "Stopped by Maria: strange noise. Pizzas keep baking in oven1, oven3.");
    facts.has_controller = false;
    let text = "Nobody controls the kitchen. Take the pizzas out of oven1, oven3 by hand. Stop robots at the machine.";
    assert_headline(&facts, Level::Alarm, text);
}

#[test]
fn no_single_problem_is_shown_as_all_well() {
    let problems: [fn(&mut Facts); 8] = [
        |facts| facts.are_devices_silent = true,
        |facts| facts.holds = Some(Vec::new()),
        |facts| facts.stalled = vec![Action::Prep],
        |facts| facts.stalled = vec![Action::Bake],
        |facts| facts.question = Some(Message::new("question.another_cluster")),
        |facts| facts.is_draining = true,
        |facts| facts.is_disk_low = true,
        |facts| facts.has_lost_backend = true,
    ];
    for problem in problems {
        let mut facts = dinner();
        problem(&mut facts);
        let headline = facts.sum_up();
        assert!(headline.level != Level::Ok && !headline.text.contains("headline."), "{headline:?}");
    }
}
