//! Attends to kitchens whose orders take long, and says what they are waiting for. The cook must never hide a needless question.

use std::time::Duration;

use serde_json::{Value, json};
use tokio::sync::Mutex;

use crate::fleet::harness::{Fleet, Kitchen, Plan};

/// At the fleet's speed, a busy machine can spoil a step so that only a person can help. The cook comes after this time.
pub const COOK_AWAY: Duration = Duration::from_secs(30);

/// The kinds of question that killed or starved processes can raise. The fleet's devices, menu and settings give no cause for others.
const EXPECTED_QUESTIONS: [&str; 8] = [
    // Only a test that gives an order an allergy raises this one.
    "allergy_conflict",
    // An item has missed its deadlines on several devices.
    "item_fails",
    // A device seemed lost while it held a pizza.
    "where_is_pizza",
    // A robot seemed lost during a transfer.
    "robot_in_the_way",
    // An oven has reported a loaded pizza too late.
    "slot_disputed",
    // A discarded pizza was left in a lane, in an oven or on the counter.
    "clear_lane",
    "remove_from_oven",
    "remove_from_counter",
];

impl Kitchen {
    /// Answers the open questions. Panics if one is unexpected, so the test's own task must await this.
    pub async fn send_cook(&mut self) {
        self.cook.work(&self.client, &Mutex::new(&mut self.processes)).await.expect("the devices are running");
        // The kitchen may be down now. `Fleet::close` repeats the check until it gets a response.
        self.check_questions().await;
    }

    /// Checks the questions that are open or that the cook has answered. Those that the kitchen closed itself needed no person.
    /// Returns false if the kitchen does not respond.
    pub async fn check_questions(&self) -> bool {
        let Some(questions) = self.client.get("/v1/incidents").await else { return false };
        let needed_person = |question: &&Value| question["answer"]["actor"] != "";
        for question in questions["items"].as_array().expect("the response is a list").iter().filter(needed_person) {
            let kind = question["kind"].as_str().expect("a question has a kind");
            assert!(EXPECTED_QUESTIONS.contains(&kind), "unexpected question {kind} in {}: {question}", self.name);
        }
        true
    }

    /// Returns the kitchen's own account, which tells a stalled kitchen from a backend that has missed an outcome.
    pub async fn describe_stall(&self, order: &str) -> String {
        let mut lines = Vec::new();
        for path in [&format!("/v1/orders/{order}"), "/v1/incidents", "/v1/kitchen"] {
            lines.push(format!("{} {path}: {}", self.name, self.client.get(path).await.unwrap_or_default()));
        }
        lines.join("\n")
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[should_panic(expected = "unexpected question precaution_kept")]
async fn cook_fails_test_on_unexpected_question() {
    let _alone = crate::fleet::ONE_FLEET.lock().await;
    let mut fleet = Fleet::open(Plan::of(1)).await;
    let kitchen = &mut fleet.kitchens[0];
    for allergens in [json!(["gluten", "milk"]), json!(["gluten"])] {
        let salad = json!({ "kind": "side", "title": "Salad", "allergens": allergens });
        kitchen.client.put("/v1/recipes/salad", &salad).await.expect("the recipe is valid");
    }
    kitchen.send_cook().await;
}
