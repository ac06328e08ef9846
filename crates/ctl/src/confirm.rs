//! Asks for confirmation before running an irreversible command. Commands that stop a machine must never ask for confirmation.

use std::io::{self, BufRead, IsTerminal, Write};

use brigade_kitchen::text::escape_controls;

use super::Failure;

#[derive(Clone, Debug, clap::Args)]
pub struct Confirm {
    /// Do not ask for confirmation; required without a terminal.
    #[arg(long, short, display_order = 90)]
    yes: bool,
}

impl Confirm {
    /// Returns an error unless the user agrees, or has given `--yes`. `effect` completes the sentence "This will …".
    pub fn ask(&self, effect: &str) -> Result<(), Failure> {
        let effect = escape_controls(effect);
        match self.would_ask() {
            true => prompt(&effect, io::stdin().lock(), io::stderr()),
            false if self.yes => Ok(()),
            false => Err(Failure::Unconfirmed { effect: effect.to_string() }),
        }
    }

    pub(super) fn would_ask(&self) -> bool {
        !self.yes && io::stdin().is_terminal() && io::stderr().is_terminal()
    }
}

fn prompt(effect: &str, mut input: impl BufRead, mut output: impl Write) -> Result<(), Failure> {
    write!(output, "This will {effect}. Continue? [y/N] ")?;
    let mut answer = String::new();
    let is_yes = input.read_line(&mut answer).is_ok() && matches!(&*answer.trim().to_lowercase(), "y" | "yes");
    is_yes.then_some(()).ok_or(Failure::Declined)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prompt_accepts_only_yes() {
        for (answer, is_yes) in [("y\n", true), (" Yes\n", true), ("\n", false), ("no\ny\n", false), ("", false)] {
            assert_eq!(prompt("cancel order a", answer.as_bytes(), io::sink()).is_ok(), is_yes, "{answer:?}");
        }
    }
}
