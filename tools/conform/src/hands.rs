//! Manual steps: power-cycling the device, and loading and emptying an oven.

use std::io::{BufRead, Write};

use serde_json::json;

use super::Options;
use super::connections::connect_as;
use brigade_mqtt::{Publication, Qos};
use brigade_protocol::{Lane, Millis};

/// Callback that performs a manual step, or returns an error message.
pub type StepCallback = Box<dyn FnMut() -> Result<(), String> + Send>;

/// How a manual step is performed.
#[derive(Default)]
pub enum Hand {
    /// Not available.
    #[default]
    Missing,
    Command(String),
    /// Prompt the user at the terminal.
    Person,
    Call(StepCallback),
    /// Update the simulated world. This works only for simulated devices (docs/devices/tutorial.md).
    World(Box<Options>),
}

/// How each manual step is performed.
#[derive(Default)]
pub struct Hands {
    /// Switches the device's power off and on again.
    pub power_cycle: Hand,
    /// Puts a pizza, or any object that triggers the sensor, into the oven's first slot.
    pub load: Hand,
    /// Empties the oven's first slot.
    pub clear: Hand,
    /// Returns Ok if the machine is stationary.
    pub still: Hand,
}

/// Timeout for a manual step, in milliseconds. It leaves time for a person to react or a machine to move.
pub(super) const MANUAL_STEP_TIMEOUT_MS: Millis = 30_000;

impl Hand {
    /// Performs the step. Returns an error message on failure.
    pub(super) async fn work(&mut self, word: &str, lane: Lane) -> Result<(), String> {
        match self {
            Self::Missing => Err(format!("this check needs a manual step: {}", option(word))),
            Self::Command(command) => run(command).await,
            Self::Person => ask(word.to_owned()).await,
            Self::Call(deed) => deed(),
            Self::World(options) => change_world(options, lane, word).await,
        }
    }

    /// True if the step is automated, and therefore fast enough for timing-sensitive checks.
    pub(super) fn is_automated(&self) -> bool {
        matches!(self, Self::Command(_) | Self::Call(_) | Self::World(_))
    }
}

fn option(word: &str) -> &'static str {
    match word {
        "load" | "clear" => "pass --load and --clear, or --simulated, or run this command in a terminal",
        "still" => "pass --still COMMAND",
        _ => "pass --power-cycle COMMAND, or run this command in a terminal",
    }
}

/// Tells the simulated devices that the slot has been filled or emptied.
async fn change_world(options: &Options, lane: Lane, word: &str) -> Result<(), String> {
    let ev = if word == "load" { "placed" } else { "discarded" };
    let (kitchen, oven) = (&options.kitchen, &options.device);
    let fact = json!({ "ev": ev, "device": "conform-hand", "oven": oven, "slot": lane, "pizza": "conform-pizza" });
    let id = format!("{kitchen}.conform-hand.{:08x}", rand::random::<u32>());
    let client = connect_as(options, id, &[]).await.map_err(|error| error.to_string())?;
    let topic = format!("brigade-sim/v1/{kitchen}/world");
    let said = client.publisher.publish_acknowledged(Publication::new(topic, fact.to_string(), Qos::AtLeastOnce)).await;
    said.map_err(|error| error.to_string())?;
    client.close(std::time::Duration::from_millis(500)).await;
    Ok(())
}

async fn run(command: &str) -> Result<(), String> {
    let ended = tokio::process::Command::new("sh").args(["-c", command]).kill_on_drop(true).output().await;
    let ended = ended.map_err(|error| format!("{command}: {error}"))?;
    let said = String::from_utf8_lossy(&ended.stderr).trim().to_owned();
    if ended.status.success() { Ok(()) } else { Err(format!("{command}: {} {said}", ended.status)) }
}

/// Prompts the user to perform the step. Enter confirms it; any other input skips it.
async fn ask(word: String) -> Result<(), String> {
    let asked = tokio::task::spawn_blocking(move || {
        let what = match word.as_str() {
            "load" => "Put a pizza into the slot under test (by default, the first)",
            "clear" => "Empty the first slot of the oven",
            "still" => "Check that the machine has stopped moving",
            _ => "Switch the device's power off and on again",
        };
        eprint!("{what}, then press Enter (or type s to skip): ");
        let _ = std::io::stderr().flush();
        let mut line = String::new();
        let read = std::io::stdin().lock().read_line(&mut line);
        read.is_ok_and(|bytes| bytes > 0) && line.trim().is_empty()
    });
    if asked.await.unwrap_or(false) { Ok(()) } else { Err("the manual step was skipped".to_owned()) }
}
