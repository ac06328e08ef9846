//! The rules version identifies the behaviour of `apply`, and is part of the replicated state. A release knows two: that of the previous
//! release, and its own. `migrate` brings older rows up to date.
//!
//! During a rolling upgrade, replicas running different releases apply the same log. A release that adds a command or changes the
//! effect of an existing entry must therefore do so under a new rules version. The old version stays in force until a log entry
//! switches to the new one. The node in charge proposes that entry once every member is running a release that supports the new
//! version (`leader::duties::rules`). From then on, a node running an older release must stop.
//!
//! Each constant names a feature, and each predicate names one change of behaviour. Other code calls the predicates instead of comparing
//! versions. `Command::since` returns the rules version that a command needs. To add a version, see docs/develop/rules-versions.md.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::command::Command;
use super::enrolment::EnrolmentChange;
use super::orders::guests::GuestChange;
use super::orders::printing::{PrintStep, PrinterFault};
use super::{Decision, OrderChange};

/// Version of the state machine's behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Rules(pub u32);

impl Rules {
    /// Oldest rules version that this release can apply, which is that of the previous release.
    pub const OLDEST: Self = Self(11);
    /// An order leaves only once it has no doubt (`orders::doubts`).
    pub const DOUBTS: Self = Self(12);
    /// A precaution leaves a dish only by a request that names it (`menu::keeping`).
    pub const KEPT_PRECAUTIONS: Self = Self(12);
    /// A kitchen applies only what the backend has changed in a recipe (`backend::following`).
    pub const FOLLOWED_RECIPES: Self = Self(12);
    /// A hold with a reason updates its owner's hold, and replaces those that it names (`people::holds`).
    pub const SIGNED_HOLDS: Self = Self(12);
    /// The slots of an oven share one door, unless the settings say otherwise (`schedule::access`).
    pub const SHARED_DOORS: Self = Self(12);
    /// Outside a guarded cell, an arm waits for a person after its pairing and after each restart (`people::all_clear`).
    pub const ALL_CLEAR: Self = Self(12);
    /// A lock puts the robots on hold that are still moving in its station (`people::locks`).
    pub const STOPPING_LOCKS: Self = Self(12);
    /// The nodes' files give a stored setting only its first value, and a command changes it (`enrolment::settings`).
    pub const STORED_SETTINGS: Self = Self(12);
    /// An erasure reaches every copy of a guest, and a new kitchen has a retention (`orders::guests`).
    pub const ERASURES: Self = Self(12);
    /// The kitchen has a key that seals its backups (`enrolment::recovery`).
    pub const SEALED_BACKUPS: Self = Self(12);
    /// The backend brings back the ready orders, numbers and prices that a restore has lost (`orders::counter::recovering`).
    pub const HEALED_RESTORES: Self = Self(12);
    /// A hold keeps the backend's orders that can still be on time, and so does any stop if no other kitchen could take them.
    pub const PAUSES: Self = Self(12);
    /// Newest rules version that this release supports.
    pub const NEWEST: Self = Self(12);
}

/// Defines one method for each change of behaviour. The method returns true from the given version on.
macro_rules! predicates {
    ($($(#[$doc:meta])+ $name:ident: $since:expr,)+) => {
        impl Rules {
            $($(#[$doc])+ pub fn $name(self) -> bool {
                self >= $since
            })+
        }
    };
}

// A number stands for a change that belongs to none of the features above.
predicates! {
    /// Unconfirmed bakes, unread notes and restores are doubts, and an order with a doubt about its food does not become READY.
    settles_doubts: Self::DOUBTS,
    /// A pizza whose recipe states no holding limit has the default one.
    limits_all_holding: Self::DOUBTS,
    /// An oven whose thermometer has gone silent gets no pizza.
    misses_temperatures: Self::DOUBTS,
    /// A recipe keeps each precaution whose removal its request does not name.
    keeps_precautions: Self::KEPT_PRECAUTIONS,
    /// The kitchen remembers the backend's recipes, and applies their changes.
    follows_recipes: Self::FOLLOWED_RECIPES,
    /// A person can add a name and a reason to a hold without ending it.
    signs_holds: Self::SIGNED_HOLDS,
    /// An oven has one door by default.
    assumes_one_door: Self::SHARED_DOORS,
    /// An arm with a new boot ID does not move until a person allows it.
    awaits_all_clear: Self::ALL_CLEAR,
    /// A lock also ends the motions that have begun.
    holds_robots_for_locks: Self::STOPPING_LOCKS,
    /// The end of a hold withdraws a request to empty an oven, instead of locking that oven.
    returns_removals_to_robots: Self::STOPPING_LOCKS,
    /// A stored setting no longer follows the nodes' files.
    stores_settings: Self::STORED_SETTINGS,
    /// An erasure covers the reasons that people have typed, and the food-safety records omit them.
    erases_traces: Self::ERASURES,
    /// An order keeps the backend's prices, and a restored kitchen asks for its ready orders and skips the numbers in use.
    heals_with_backend: Self::HEALED_RESTORES,
    /// See `orders::intake::returning`.
    keeps_orders_in_pause: Self::PAUSES,
    /// A returned order gets its number back, a shop's cancellation counts as one, and a change of items reports their prices.
    keeps_books: Self(12),
    /// A revoked token takes the sign-in links for and by its owner with it.
    ends_links_with_access: Self(12),
    /// The retention spares an order that has been assigned again, or opened again.
    spares_repeated_orders: Self(12),
    /// Orders that are written together are planned together (`NewOrder::is_followed`).
    plans_once_per_batch: Self(12),
    /// A printer's fault can be a label that waits to be taken, or one that is too short.
    knows_label_faults: Self(12),
    /// A pizza burns as early as it would if the kitchen's clock were 1% slow (`work::burning`).
    allows_for_slow_clocks: Self(12),
}

/// The version of rows that name none, and so of a kitchen that has not applied any entry.
impl Default for Rules {
    fn default() -> Self {
        Self(1)
    }
}

impl fmt::Display for Rules {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Command {
    /// Returns the oldest rules version that supports this command and the fields that it uses. Under an older version, the
    /// command must not enter the log.
    pub fn since(&self) -> Rules {
        match self {
            Self::ChangeOrder { change: OrderChange::Confirm(_), .. } => Rules::DOUBTS,
            Self::ChangeOrder { change: OrderChange::Edit(edit), .. }
                if edit.contact.is_some() || edit.previous.is_some() =>
            {
                Rules(12)
            }
            Self::TakeAssignment(assigned) if assigned.is_restored => Rules::DOUBTS,
            Self::TakeAssignment(assigned) if !assigned.sale.is_empty() || assigned.ready_age_ms.is_some() => {
                Rules::HEALED_RESTORES
            }
            Self::FollowBackend(answer) if answer.since_backup.is_some() => Rules::HEALED_RESTORES,
            Self::FollowBackend(answer) if !answer.staying.is_empty() => Rules::PAUSES,
            Self::AnnouncePause { .. } => Rules::PAUSES,
            Self::DecideIncident { decision: Decision::Keep | Decision::Remove, .. } => Rules::KEPT_PRECAUTIONS,
            Self::ChangeEnrolment(EnrolmentChange::StoreSettings(_)) => Rules::STORED_SETTINGS,
            Self::ChangeGuests(GuestChange::EraseTraces { .. }) => Rules::ERASURES,
            Self::ChangeEnrolment(EnrolmentChange::ChangeRecoveryKey(_)) => Rules::SEALED_BACKUPS,
            Self::PlaceOrder(new) if new.is_followed => Rules(12),
            Self::FollowRecipe(_) => Rules::FOLLOWED_RECIPES,
            Self::RecordPrinting(PrintStep::Judge(Some(PrinterFault::LabelWaits | PrinterFault::ShortLabel))) => {
                Rules(12)
            }
            Self::EditMenu(edit) => edit.since(),
            Self::Configure { settings } => settings.since(),
            Self::PutRecipe { recipe } => recipe.since(),
            _ => Rules::OLDEST,
        }
    }
}
