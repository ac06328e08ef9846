//! Requests that are sent to a machine, and messages that are received from it. All drivers use the same types.

use std::sync::atomic::{AtomicU64, Ordering};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use brigade_protocol::{DeviceId, Id, Lane, Millis, Mode, Photo, ProgramId, TaskStart, Verdict};

/// Time limit for requests other than actions.
pub(super) const CONTROL_MS: Millis = 10_000;
/// Time limit for a self-test. The kitchen waits for 10 s by default, including the messages.
pub(super) const SELFTEST_MS: Millis = 8_000;
const SELFTEST: &str = "selftest";
/// Limit that keeps the device's `state` message within its maximum size.
const DETAIL_CHARS_MAX: usize = 160;

#[derive(Serialize)]
pub(super) struct Request {
    #[serde(rename = "do")]
    pub(super) verb: String,
    pub(super) job: String,
    id: DeviceId,
    pub(super) lane: Lane,
    #[serde(flatten)]
    params: Map<String, Value>,
}

impl Request {
    pub(super) fn for_task(id: &DeviceId, task: &TaskStart) -> Self {
        let mut params = list_fields(&task.params);
        if let Some(lane) = params.remove("lane") {
            params.insert("station_lane".to_owned(), lane);
        }
        // Released programs take a `recipe` as part of the motion's name.
        for (name, cargo_name) in
            [("recipe", "cargo_recipe"), ("size", "cargo_size"), ("recipe_params", "cargo_params")]
        {
            if task.act.has_cargo()
                && let Some(value) = params.remove(name)
            {
                params.insert(cargo_name.to_owned(), value);
            }
        }
        params.extend(list_fields(&json!({ "pizza": task.pizza, "max_ms": task.max_ms })));
        let job = format!("{}#{}", task.attempt.id, task.attempt.att);
        Self { verb: task.act.as_str().to_owned(), job, id: id.clone(), lane: task.lane, params }
    }

    /// Creates a `stop`, `heat_off` or `status` request.
    pub(super) fn for_control(id: &DeviceId, verb: &str, lane: Lane) -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(1);
        let job = format!("{verb}#{}", NEXT.fetch_add(1, Ordering::Relaxed));
        let params = list_fields(&json!({ "ms": 0, "max_ms": CONTROL_MS }));
        Self { verb: verb.to_owned(), job, id: id.clone(), lane, params }
    }

    pub(super) fn for_program(id: &DeviceId, program: &ProgramId) -> Self {
        let mut request = Self::for_control(id, "set_program", 0);
        request.params.insert("program".to_owned(), json!(program));
        request
    }

    pub(super) fn for_selftest(id: &DeviceId, lane: Lane) -> Self {
        let mut request = Self::for_control(id, SELFTEST, lane);
        request.params.insert("max_ms".to_owned(), json!(SELFTEST_MS));
        request
    }

    /// Returns true if the request may set the machine in motion.
    pub(super) fn is_action(&self) -> bool {
        self.params.contains_key("pizza") || self.verb == SELFTEST
    }

    /// Returns the time limit of an action.
    pub(super) fn find_limit_ms(&self) -> Option<Millis> {
        self.params.get("max_ms").filter(|_| self.is_action())?.as_u64()
    }

    /// Returns the request as environment variables.
    pub(super) fn list_variables(&self) -> Vec<(String, String)> {
        let ms = self.params.get("ms").and_then(Value::as_u64).unwrap_or(0);
        let seconds = ("seconds".to_owned(), json!(format!("{}.{:03}", ms / 1_000, ms % 1_000)));
        let convert = |(name, value): (String, Value)| {
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            let is_note = ["note", "order_note"].contains(&name.as_str());
            (format!("DEVICE_{}", name.to_uppercase()), if is_note { disarm_symbols(&text) } else { text })
        };
        list_fields(self).into_iter().chain([seconds]).map(convert).collect()
    }
}

/// Replaces the ASCII symbols that a shell interprets with their full-width forms, which a person reads alike. Scripts often pass
/// variables to `ssh`, `eval` or a robot's scripting language, where quotes or semicolons in a guest's note could inject code.
fn disarm_symbols(note: &str) -> String {
    /// Distance from an ASCII symbol to its full-width form.
    const FULL_WIDTH: u32 = 0xfee0;
    let convert = |c: char| match c {
        ',' | '.' | '/' | '-' | '+' | '%' | ':' => c,
        _ if c.is_ascii_punctuation() => char::from_u32(u32::from(c) + FULL_WIDTH).unwrap_or(' '),
        _ if c.is_control() => ' ',
        _ => c,
    };
    note.chars().map(convert).collect()
}

fn list_fields(object: &impl Serialize) -> Map<String, Value> {
    json!(object).as_object().cloned().unwrap_or_default()
}

/// A message from a machine. `reading` creates it from the machine's output, and lists the names of its fields.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Message {
    pub(super) job: Option<String>,
    pub(super) done: Option<bool>,
    pub(super) verdict: Option<Verdict>,
    pub(super) photo: Option<Photo>,
    pub(super) temp_dc: Option<f64>,
    pub(super) failed: Option<Id>,
    pub(super) detail: Option<String>,
    pub(super) holds: Option<bool>,
    pub(super) moved: Option<bool>,
    pub(super) pct: Option<f64>,
    pub(super) occupied: Option<Vec<Lane>>,
    pub(super) mode: Option<Mode>,
    pub(super) estop: Option<bool>,
    pub(super) stopped: Option<bool>,
    pub(super) hoppers: Option<Value>,
    pub(super) paused: Option<bool>,
    pub(super) clear: Option<bool>,
    pub(super) telem: Option<Map<String, Value>>,
}

/// The result of a request.
pub(super) type Answer = Result<Message, Failure>;

impl Message {
    pub(super) fn ends_job(&self) -> bool {
        self.failed.is_some() || self.done.unwrap_or(self.verdict.is_some())
    }

    /// Interprets this message as the final response to a request.
    pub(super) fn into_answer(self) -> Answer {
        match self.failed.as_ref().map(Id::as_str).or((self.done == Some(false)).then_some("NOT_DONE")) {
            Some(code) => Err(Failure { holds: self.holds, ..Failure::new(code, self.detail.unwrap_or_default()) }),
            None => Ok(self),
        }
    }
}

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[error("{code} ({detail})")]
pub(super) struct Failure {
    pub(super) code: String,
    pub(super) detail: String,
    /// Whether the gripper is occupied. None if the machine did not say.
    pub(super) holds: Option<bool>,
}

impl Failure {
    pub(super) fn new(code: impl Into<String>, detail: impl AsRef<str>) -> Self {
        let detail = detail.as_ref().chars().filter(|c| !c.is_control()).take(DETAIL_CHARS_MAX).collect();
        Self { code: code.into(), detail, holds: None }
    }

    pub(super) fn bad_output(detail: impl AsRef<str>) -> Self {
        Self::new("BAD_OUTPUT", detail)
    }

    pub(super) fn unreachable(cause: impl ToString) -> Self {
        Self::new("UNREACHABLE", cause.to_string())
    }
}
