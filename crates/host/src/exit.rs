//! Turns the result of a command into an exit code and a one-line message.

use std::error::Error;
use std::ops::Deref;
use std::process::ExitCode;

#[cfg(feature = "server")]
use crate::eprintln;

/// The error that `anyhow::Error` and `Box<dyn Error>` refer to.
type AnyError = dyn Error + Send + Sync + 'static;

/// Returns the exit code for a result, and prints its error.
pub fn exit_code(result: Result<(), impl Deref<Target = AnyError>>) -> ExitCode {
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("brigade: {}", format_error(&error));
            ExitCode::FAILURE
        }
    }
}

/// Returns an error and its causes as one line, without a backtrace. Omits a cause if the preceding text already contains it.
pub fn format_error(error: &impl Deref<Target = AnyError>) -> String {
    let mut parts: Vec<String> = Vec::new();
    let first: &(dyn Error + 'static) = &**error;
    for cause in std::iter::successors(Some(first), |&cause| cause.source()) {
        let lines: Vec<String> = cause.to_string().lines().map(|line| line.trim().to_owned()).collect();
        let text = lines.join(" ").trim().to_owned();
        if parts.last().is_none_or(|before| !before.contains(&text)) {
            parts.push(text);
        }
    }
    parts.join(": ")
}
