//! Brings the rows of every earlier release up to date. No other folder knows of rules versions before `Rules::OLDEST`.
//!
//! `steps` has the changes to the rows, and `tail` applies the entries that an earlier release has stored but not applied. The result
//! depends on how many entries that release had applied, so replicas must never migrate separately. Only `replica::conversion`, backups
//! and restores migrate a kitchen that has been used.

mod steps;
mod tail;

pub(crate) use steps::run_steps;

use crate::{Applied, Archive, Command, Entry, Kitchen, Rules, leadership};

impl Kitchen {
    /// Returns true if the rows are from before `Rules::OLDEST`, or if the kitchen has not applied any entry.
    pub fn is_outdated(&self) -> bool {
        self.rules() < Rules::OLDEST
    }

    /// Returns true if every replica gets the same result from this entry, whichever release it runs. A new kitchen's first entry must
    /// therefore set its rules.
    pub fn can_replicate(&self, entry: &Entry) -> bool {
        !self.is_outdated() || (self.index() == 0 && entry.command.sets_known_rules())
    }

    /// Switches to `Rules::OLDEST` by an entry with this index, during which no time passes. Newer rules are kept.
    pub fn migrate(&mut self, index: u64, archive: &dyn Archive) -> Applied {
        let command = Command::RaiseRules { to: Rules::OLDEST };
        let entry = Entry { at: self.now(), wall: self.wall(), epoch: Some(self.epoch()), asked: None, command };
        self.apply(index, &entry, archive)
    }
}

impl Command {
    /// Returns true if the command switches to rules that this release can apply.
    pub fn sets_known_rules(&self) -> bool {
        matches!(self, Self::RaiseRules { to } if *to >= Rules::OLDEST)
    }
}

/// Migrates outdated rows before the entry's command sees them.
pub(crate) fn migrate_rows(kitchen: &mut Kitchen, entry: &Entry) {
    let wanted = match entry.command {
        Command::RaiseRules { to } => to,
        _ => Rules::OLDEST,
    };
    leadership::raise_rules(kitchen, wanted.max(Rules::OLDEST));
}
