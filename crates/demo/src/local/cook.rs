//! The cook of a local kitchen. They follow the kitchen's instructions through its API, and reach into a station only while it is locked.

use std::borrow::BorrowMut;

use anyhow::Result;
use serde_json::{Value, json};
use tokio::sync::Mutex;

use super::{Client, Processes};
use crate::Mishap;

/// The cook takes the first of these decisions that a question offers.
const DECISIONS: [&str; 7] = ["lane_clear", "pizza_gone", "retry", "bad", "remake", "cleaned", "resolved"];

/// Answers the questions that would otherwise keep orders waiting.
#[derive(Default)]
#[non_exhaustive]
pub struct Cook {
    has_held: bool,
}

impl Cook {
    /// Attends to the open questions. Returns true if nothing is left to do. A request that fails is repeated by the next call.
    pub async fn work(&mut self, client: &Client, processes: &Mutex<impl BorrowMut<Processes>>) -> Result<bool> {
        let Some(questions) = list_questions(client).await else { return Ok(false) };
        for question in &questions {
            self.attend(client, processes, question).await?;
        }
        if self.has_held && !questions.iter().any(|question| needs_hands(question) || is_about_arm(question)) {
            self.has_held = !client.post("/v1/kitchen/resume", &json!({})).await;
        }
        Ok(questions.is_empty() && !self.has_held)
    }

    async fn attend(
        &mut self,
        client: &Client,
        processes: &Mutex<impl BorrowMut<Processes>>,
        question: &Value,
    ) -> Result<()> {
        match question["message"]["values"]["variant"].as_str() {
            Some("claim") => {
                client.post(&format!("/v1/incidents/{}/claim", question["id"]), &json!({})).await;
                return Ok(());
            }
            Some("hold") => {
                self.has_held = true;
                client.post("/v1/kitchen/hold", &json!({})).await;
                return Ok(());
            }
            Some("locked") if needs_hands(question) => {
                let (device, lane) = serde_json::from_value(json!([question["device"], question["lane"]]))?;
                (*processes.lock().await).borrow_mut().tell_devices(&Mishap::Clear(device, lane))?;
            }
            Some("locked") if is_about_arm(question) => {
                let robot = serde_json::from_value(question["device"].clone())?;
                (*processes.lock().await).borrow_mut().tell_devices(&Mishap::Withdraw(robot))?;
            }
            // Any other robot in the way goes home by itself.
            _ if needs_hands(question) || question["kind"] == "robot_in_the_way" => return Ok(()),
            _ => {}
        }
        if let Some(decision) = DECISIONS.into_iter().find(|decision| offers(question, decision)) {
            let answer = json!({ "decision": decision, "actor": "cook", "reason": "came back" });
            client.post(&format!("/v1/incidents/{}/decision", question["id"]), &answer).await;
        }
        Ok(())
    }
}

/// Returns None if no replica responds.
pub(crate) async fn list_questions(client: &Client) -> Option<Vec<Value>> {
    client.get("/v1/incidents?open=true").await?["items"].as_array().cloned()
}

/// Returns true if the question asks a person to empty a lane.
pub(crate) fn needs_hands(question: &Value) -> bool {
    offers(question, "lane_clear")
}

/// Returns true if the question asks a person to move a robot.
fn is_about_arm(question: &Value) -> bool {
    question["message"]["key"] == "question.robot_in_the_way"
}

fn offers(question: &Value, decision: &str) -> bool {
    question["decisions"].as_array().is_some_and(|offered| offered.iter().any(|word| word == decision))
}
