use brigade_kitchen::Clearance;

use super::ovens::Loss;
use super::question::describe_question;
use super::*;

fn dinner() -> Facts {
    Facts {
        has_controller: true,
        ovens_in_use: vec!["oven1".to_owned(), "oven3".to_owned()],
        next_order: Some("19:04".to_owned()),
        ..Facts::default()
    }
}

fn leave_unattended(clearance: Clearance) -> Option<Unattended> {
    let next =
        Some(Loss { left_ms: 47_000, is_on_belt: false, pizza: "Funghi (7)".to_owned(), place: "oven1/0".to_owned() });
    Some(Unattended {
        ovens: dinner().ovens_in_use,
        next,
        clearance,
        needs_hands: true,
        complaint: Some(("robot3".to_owned(), "peel stuck".to_owned())),
    })
}

#[track_caller]
fn assert_headline(facts: &Facts, level: Level, text: &str) {
    let headline = facts.clone().into_headline();
    assert_eq!((headline.level, headline.text.as_str()), (level, text));
}

#[test]
fn more_severe_condition_takes_precedence_in_headline() {
    let mut facts = dinner();
    assert_headline(&facts, Level::Ok, "All well. Next order ready at 19:04.");
    facts.delayed_order = Some("8".to_owned());
    assert_headline(&facts, Level::Warning, "Order 8 will be late.");
    facts.late_orders = vec!["7".to_owned()];
    assert_headline(&facts, Level::Warning, "Order 7 is late.");
    facts.devices_out = vec!["robot2".to_owned()];
    facts.question = Some(Message::new("question.clear_lane").with("place", "robot2"));
    assert_headline(
        &facts,
        Level::Warning,
        "Something was left in robot2. Stop the robots, then remove it. Slower: cooking without robot2.",
    );
    (facts.stalled, facts.question) = (vec![Action::Finish], None);
    assert_headline(&facts, Level::Alarm, "The kitchen can't cook: no robot can pack pizzas.");
    facts.stalled = STAGES.to_vec();
    assert_headline(&facts, Level::Alarm, "The kitchen can't cook: no device is working.");
    facts.holds = Some(vec![Hold { owner: "Maria".to_owned(), reason: "strange noise".to_owned(), since_wall: 0 }]);
    assert_headline(&facts, Level::Alarm, "Stopped by Maria: strange noise. Pizzas keep baking in oven1, oven3.");
    facts.has_controller = false;
    assert_headline(&facts, Level::Warning, "Switching to another control computer…");
    facts.replica.is_control_lost = true;
    let text = "Nobody controls the kitchen. Stop the robots with their own buttons. Take the pizzas out of oven1, oven3 by hand.";
    assert_headline(&facts, Level::Alarm, text);
}

#[test]
fn hold_is_no_stop_until_each_robot_has_confirmed() {
    let mut facts = Facts { stopping: vec!["arm1".to_owned()], devices_out: vec!["arm1".to_owned()], ..dinner() };
    assert_headline(&facts, Level::Warning, "Stopping: arm1 may still be moving. Slower: cooking without arm1.");
    facts.holds = Some(Vec::new());
    assert_headline(&facts, Level::Alarm, "Stopping: arm1 may still be moving. Pizzas keep baking in oven1, oven3.");
    facts.stopping.clear();
    assert_headline(&facts, Level::Alarm, "The kitchen is stopped. Pizzas keep baking in oven1, oven3.");
}

#[test]
fn vital_question_is_shown_once_beside_any_other_problem() {
    let vital = Message::new("question.allergy_conflict");
    let problems: [fn(&mut Facts); 4] = [
        |facts| facts.question = facts.vital_questions.first().cloned(),
        |facts| facts.question = Some(Message::new("question.clear_lane")),
        |facts| facts.holds = Some(vec![Hold { owner: "Maria".to_owned(), reason: String::new(), since_wall: 0 }]),
        |facts| (facts.unattended, facts.replica.are_ovens_unattended) = (leave_unattended(Clearance::Given), true),
    ];
    for add_problem in problems {
        let mut facts = Facts { vital_questions: vec![vital.clone()], ..dinner() };
        add_problem(&mut facts);
        assert_eq!(facts.into_headline().messages.iter().filter(|message| **message == vital).count(), 1);
    }
}

#[test]
fn headline_level_is_not_ok_if_there_is_any_problem() {
    let problems: [fn(&mut Facts); 11] = [
        |facts| facts.are_devices_silent = true,
        |facts| facts.holds = Some(Vec::new()),
        |facts| facts.stalled = vec![Action::Prep],
        |facts| facts.stalled = vec![Action::Bake],
        |facts| facts.question = Some(Message::new("question.another_cluster")),
        |facts| facts.is_draining = true,
        |facts| facts.replica.low_disks = vec![1],
        |facts| facts.replica.is_member_missing = true,
        |facts| facts.backend_problem = Some(BackendProblem::Rejected),
        |facts| facts.backend_problem = Some(BackendProblem::Silent),
        |facts| facts.backend_problem = Some(BackendProblem::LeaseExpired),
    ];
    for problem in problems {
        let mut facts = dinner();
        problem(&mut facts);
        let headline = facts.into_headline();
        assert!(headline.level != Level::Ok && !headline.text.contains("headline."), "{headline:?}");
    }
}

#[test]
fn last_resort_is_red_and_gives_way_to_known_cause() {
    let mut facts = dinner();
    facts.replica.is_cooking_stuck = true;
    let text = "Orders are waiting, but no pizza is moving on. Look at the robots and ovens, and tell a technician.";
    assert_headline(&facts, Level::Alarm, text);
    facts.stalled = vec![Action::Finish];
    assert_headline(&facts, Level::Alarm, "The kitchen can't cook: no robot can pack pizzas.");
}

#[test]
fn closed_kitchen_ignores_devices_that_are_off_but_no_other_problem() {
    let (stalled, devices_out) = (STAGES.to_vec(), vec!["robot1".to_owned()]);
    let mut facts = Facts { has_controller: true, are_devices_silent: true, stalled, devices_out, ..Facts::default() };
    facts.close(Message::new("headline.closed_today").with("opens", "11:00"));
    assert_headline(&facts, Level::Ok, "Closed. Opens at 11:00.");
    facts.replica.low_disks = vec![1];
    assert_eq!(facts.into_headline().level, Level::Warning);
}

#[test]
fn instruction_to_empty_ovens_needs_lasting_outage_and_follows_stop() {
    for bits in 0..1 << 7 {
        let bit = |n: u32| bits >> n & 1 == 1;
        let mut facts = Facts { has_controller: bit(0), are_devices_silent: bit(1), ..dinner() };
        facts.unattended = leave_unattended(Clearance::NeedsStop).filter(|_| bit(2));
        facts.holds = bit(3).then(Vec::new);
        facts.ovens_in_use.retain(|_| bit(4));
        (facts.replica.is_control_lost, facts.replica.are_ovens_unattended) = (bit(5), bit(6));
        let is_lasting = if facts.is_uncontrolled() { bit(5) } else { bit(6) };
        let text = facts.into_headline().text;
        if let Some((before, _)) = text.split_once("by hand") {
            assert!(is_lasting && before.contains("Stop the robots"), "{bits:07b}: {text}");
        }
    }
}

#[test]
fn question_that_needs_hands_says_to_halt_robots() {
    use brigade_kitchen::people::incident::Question;
    use brigade_kitchen::work::disputes::Claim;

    let (pizza, oven) = ("1.0.0".parse().unwrap(), || "oven1".parse().unwrap());
    let place = || brigade_kitchen::Place { device: oven(), lane: 0 };
    let questions = [
        Question::RemoveFromOven { pizza, place: place() },
        Question::ClearLane { place: place() },
        Question::SlotDisputed { pizza, robot: "robot1".parse().unwrap(), place: place(), claim: Claim::PutIn },
        Question::PizzaFell { device: oven() },
    ];
    for question in questions {
        let message = describe_question(&question, &Kitchen::default()).to_english();
        assert!(message.contains("Hold the robots, then "), "{message}");
        assert!(question::write_prompt(&question).starts_with("Stop the robots first. "), "{question:?}");
    }
}

#[test]
fn headline_with_many_ovens_is_shortened_for_tablet() {
    let ovens_in_use = (0..100).map(|n| format!("{n:048}")).collect();
    let replica = ReplicaFacts { is_control_lost: true, ..ReplicaFacts::default() };
    let short =
        super::shorten_for_tablet(Facts { has_controller: false, ovens_in_use, replica, ..dinner() }.into_headline());
    assert_eq!(
        (&short["level"], &short["messages"]),
        (&json!("alarm"), &json!(["headline.nobody", "headline.stop_robots"].map(Message::new)))
    );
}

#[test]
fn food_that_no_robot_can_take_out_comes_first_with_ovens_and_time_left() {
    let cause = "No robot can take the pizzas out of oven1, oven3. robot3 says: “peel stuck”.";
    let danger = "Funghi (7) in oven1/0 burns in 0:40.";
    let mut facts = Facts { unattended: leave_unattended(Clearance::NeedsHold), lacks_spare: true, ..dinner() };
    assert_headline(&facts, Level::Alarm, &format!("{cause} {danger}"));
    facts.replica.are_ovens_unattended = true;
    (facts.stalled, facts.question) = (vec![Action::Finish], Some(Message::new("question.clear_lane")));
    for (clearance, instruction) in [
        (Clearance::NeedsHold, "Hold the robots, then take the pizzas out by hand."),
        (
            Clearance::AwaitsRobots(vec!["robot3".parse().unwrap()]),
            "Keep clear of oven1, oven3: robot3 may still be moving there.",
        ),
        (Clearance::Given, "Take the pizzas out by hand: no robot is sent there."),
        (Clearance::NeedsStop, "Stop the robots with their own buttons. Take the pizzas out of oven1, oven3 by hand."),
    ] {
        facts.unattended = leave_unattended(clearance);
        assert_headline(&facts, Level::Alarm, &format!("{instruction} {danger} {cause}"));
    }
}

#[test]
fn cut_off_replica_says_only_what_it_knows() {
    let replica = ReplicaFacts { is_cut_off: true, is_control_lost: true, ..ReplicaFacts::default() };
    let describe = |elsewhere| describe_isolation(replica.clone(), elsewhere).text;
    let other = Elsewhere::Controlled { node: 2, address: "10.0.0.12:7400".to_owned() };
    assert_eq!(describe(other), "This control computer is cut off. Use control computer 2, at 10.0.0.12:7400.");
    assert!(
        describe(Elsewhere::Unknown).contains("can't tell whether the kitchen is under control. Look at the robots.")
    );
    assert!(describe(Elsewhere::Uncontrolled).starts_with("Nobody controls the kitchen."));
}

#[test]
fn headline_says_why_working_ovens_bake_nothing() {
    let cold = Facts { stalled: vec![Action::Bake], is_preheating: true, ..dinner() };
    assert_headline(&cold, Level::Alarm, "The kitchen can't cook yet: the ovens are too cold.");
    let unsuited = Facts { is_menu_unbakeable: true, ..dinner() };
    assert_headline(&unsuited, Level::Alarm, "The kitchen can't cook: no dish on the menu suits the ovens.");
}

#[test]
fn standstill_names_its_cause_and_its_cure() {
    let list_keys = |facts: &Facts| -> Vec<String> {
        facts.clone().into_headline().messages.iter().take(3).map(|it| it.key.replace("headline.", "")).collect()
    };
    let mut facts = Facts { are_devices_silent: true, ..dinner() };
    facts.replica.control = Control::NoBroker;
    assert_eq!(list_keys(&facts), ["waiting"]);
    facts.replica.is_control_lost = true;
    assert_eq!(list_keys(&facts), ["nobody", "no_broker", "network"]);
    facts.replica.control = Control::Unanswered;
    facts.replica.node_in_maintenance = Some(2);
    assert_eq!(list_keys(&facts), ["nobody", "unheard", "end_maintenance"]);
    facts.close(Message::new("headline.closed"));
    assert_eq!(facts.into_headline().level, Level::Ok);
}

#[test]
fn node_without_evidence_does_not_say_that_all_is_well() {
    let mut facts = dinner();
    facts.replica.control = Control::Unknown;
    let text = "This control computer can't tell whether the robots are working. Use another one.";
    assert_headline(&facts, Level::Warning, text);
}

#[test]
fn each_problem_is_listed_beside_all_others_with_its_cure_and_its_end() {
    let replica = ReplicaFacts {
        low_disks: vec![1],
        is_leader_slow: true,
        is_member_missing: true,
        missing_members: vec![2, 3],
        cloned_nodes: vec![1],
        differing_files: vec![(2, "bake_ms_max".to_owned())],
        defects: vec![(1, defects::Link::Backend), (2, defects::Link::Peers)],
        stuck_stage: Some("acknowledged".to_owned()),
        ..ReplicaFacts::default()
    };
    let question = Message::new("question.refill").with("ingredient", "cola");
    let mut facts = Facts {
        replica,
        unattended: leave_unattended(Clearance::Given),
        stalled: vec![Action::Finish],
        question: Some(question.clone()),
        questions: vec![question],
        is_question_overdue: true,
        devices_out: vec!["robot2".to_owned()],
        lacks_spare: true,
        is_menu_empty: true,
        is_draining: true,
        backend_problem: Some(BackendProblem::Silent),
        late_orders: vec!["7".to_owned()],
        long_wait: Some(Message::new("headline.order_waits").with("order", 7)),
        ..dinner()
    };
    let list_names = |facts: &Facts| {
        let (problems, _) = facts.list_problems();
        for problem in &problems {
            let end = Message::new(&format!("ended.{}", problem.cause.split('.').next().unwrap()));
            let is_worded = problem.summary.text != problem.summary.key && end.to_english() != end.key;
            assert!(is_worded && !problem.cure.text.is_empty(), "{problem:?}");
        }
        Vec::from_iter(problems.iter().map(|problem| format!("{}{}", problem.cause, problem.subject))).join(" ")
    };
    let rest = "menu draining late backend node2 node3 link1 stage waiting cloned1 configuration2 no_spare";
    let asked = "unanswered disk1 question.refillcola";
    assert_eq!(list_names(&facts), format!("ovens cannot_cook {asked} slow_nodes devicerobot2 {rest}"));
    (facts.holds, facts.replica.is_cooking_stuck) = (Some(Vec::new()), true);
    assert_eq!(list_names(&facts), format!("ovens hold no_progress {asked} slow_nodes devicerobot2 {rest}"));
    (facts.has_controller, facts.replica.is_control_lost, facts.is_new) = (false, true, true);
    assert!(list_names(&facts).starts_with(&format!("control hold {asked} setup slow_nodes draining")));
    facts.replica.is_cut_off = true;
    assert_eq!(list_names(&facts), "control disk1 node2 node3");
}
