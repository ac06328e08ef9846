//! Tells operators what a rollout would change, and which kitchens run it.

use brigade_api::backend::rollout::{
    Difference, KitchenBehind, PreviewView, RolloutBody, RolloutProgress, RolloutState, RolloutView,
};
use brigade_api::fields::Extensible::Known;
use brigade_api::menu::MenuFinding;
use brigade_api::{FieldError, rfc3339};

use super::ConfigurationError;
use super::checking::{check_entries, check_size};
use super::difference::list_differences;
use super::editor::Configurations;
use super::impact::{Change, list_losses};
use super::rollout::Rollout;
use crate::kitchens::directory::Listing;
use crate::kitchens::refuse_group;

/// Maximum number of kitchens that are named as behind.
const BEHIND_MAX: usize = 10;
/// A start this far in the past still counts as now, because a request takes time and clocks differ.
const TOLERANCE_MS: u64 = 60_000;

/// The effect of a rollout that has passed its checks.
pub(crate) struct Checked {
    pub differences: Vec<Difference>,
    kitchens: usize,
    /// The allergens, sizes, toppings and limits that kitchens would lose.
    pub losses: Vec<MenuFinding>,
    /// Likely mistakes in the recipes.
    pub mistakes: Vec<MenuFinding>,
    pub about_kitchens: Vec<String>,
}

impl From<Checked> for PreviewView {
    fn from(Checked { differences, kitchens, losses, mistakes, about_kitchens }: Checked) -> Self {
        let warnings = losses.into_iter().chain(mistakes).map(|warning| warning.text).chain(about_kitchens);
        Self { differences, kitchens, warnings: warnings.collect() }
    }
}

impl Configurations {
    /// Checks a rollout, and describes its effect. Stores nothing.
    pub(crate) async fn check_rollout(&self, body: RolloutBody) -> Result<Checked, ConfigurationError> {
        let now = self.core.now();
        let rollout = Rollout::new("preview".parse().expect("the ID is valid"), body, String::new(), now.wall);
        check_schedule(&rollout, now.wall)?;
        let documents = self.core.store().configurations().await?;
        let old = documents.get("").map(|stored| stored.document.clone()).unwrap_or_default();
        let mut new = old.clone();
        new.apply(&rollout.change);
        check_size(&new)?;
        let rules = check_entries(&rollout.change, &old)?;
        self.check_currencies(&old, &new, &documents)?;
        let losses = list_losses(self, Change::Start(&rollout)).await?;

        let directory = self.kitchens.directory();
        let all: Vec<Listing<'_>> = directory.list(self.core.options(), now).collect();
        let kitchens = all.iter().filter(|kitchen| rollout.concerns(&kitchen.profile.groups)).count();
        if let Some(group) = rollout.group.as_ref().filter(|_| kitchens == 0) {
            return Err(refuse_group(group).into());
        }
        let has_own = |k: &Listing<'_>| {
            documents.get(k.id().as_str()).is_some_and(|own| rollout.find_overlap(&own.document).is_some())
        };
        let warnings = [
            warn(&all, "keep their own version of a recipe or setting", &has_own),
            warn(&all, "must be upgraded before they accept it", &|k| k.row.report.is_some() && k.find_rules() < rules),
        ];
        let differences = list_differences(&old, &rollout.change);
        let mistakes = super::list_warnings(&old, &rollout.change);
        Ok(Checked {
            differences,
            kitchens,
            losses,
            mistakes,
            about_kitchens: warnings.into_iter().flatten().collect(),
        })
    }

    pub(crate) fn describe_rollout(&self, rollout: Rollout) -> RolloutView {
        let progress = self.measure_progress(&rollout);
        RolloutView {
            id: rollout.id.to_string(),
            state: Known(rollout.state),
            group: rollout.group.as_ref().map(ToString::to_string),
            version: rollout.version,
            start_at: rollout.start_wall.map(rfc3339),
            release_at: rollout.release_wall.map(rfc3339),
            held: judge_trial(&rollout, &progress),
            progress,
            changed_at: rfc3339(rollout.changed_wall),
            differences: rollout.differences,
            added_by: rollout.added_by,
        }
    }

    /// Returns the reason why a trial must not be released yet.
    pub(super) fn find_hold(&self, rollout: &Rollout) -> Option<String> {
        judge_trial(rollout, &self.measure_progress(rollout))
    }

    fn measure_progress(&self, rollout: &Rollout) -> RolloutProgress {
        let directory = self.kitchens.directory();
        let kitchens = directory.list(self.core.options(), self.core.now());
        let concerned = kitchens.filter(|kitchen| rollout.version > 0 && rollout.concerns(&kitchen.profile.groups));
        let (reached, waiting): (Vec<_>, Vec<_>) =
            concerned.partition(|kitchen| kitchen.row.configuration >= rollout.version);
        let (running, rejected): (Vec<_>, Vec<_>) =
            reached.into_iter().partition(|k| k.row.configuration_refused.is_empty());
        let describe = |kitchen: &Listing<'_>| KitchenBehind {
            id: kitchen.id().to_string(),
            name: kitchen.name().to_owned(),
            rejection: (kitchen.row.configuration >= rollout.version)
                .then(|| kitchen.row.configuration_refused.clone()),
        };
        let behind = rejected.iter().chain(&waiting).take(BEHIND_MAX).map(describe).collect();
        RolloutProgress { running: running.len(), waiting: waiting.len(), rejected: rejected.len(), behind }
    }
}

fn judge_trial(rollout: &Rollout, progress: &RolloutProgress) -> Option<String> {
    match progress.behind.first() {
        _ if rollout.state != RolloutState::Trial => None,
        Some(KitchenBehind { id, rejection: Some(why), .. }) => Some(format!("kitchen {id} has rejected it ({why})")),
        _ => (progress.running == 0).then(|| "no kitchen of the group runs it yet".to_owned()),
    }
}

fn check_schedule(rollout: &Rollout, wall: u64) -> Result<(), FieldError> {
    let start_wall = rollout.start_wall.unwrap_or(wall);
    if rollout.change.recipes.is_empty() && rollout.change.settings.is_empty() {
        Err(FieldError::new("recipes", "name at least one recipe or setting"))
    } else if start_wall + TOLERANCE_MS < wall {
        Err(FieldError::new("start_at", "it is in the past: check its time zone, or omit it to start now"))
    } else if rollout.release_wall.is_some() && rollout.group.is_none() {
        Err(FieldError::new(
            "release_at",
            "it needs a group: use start_at to send a change to all kitchens at a set time",
        ))
    } else if rollout.release_wall.is_some_and(|release_wall| release_wall <= start_wall) {
        Err(FieldError::new("release_at", "it must be after the start"))
    } else {
        Ok(())
    }
}

/// Returns a sentence about the kitchens for which `applies` is true, if there are any.
fn warn(all: &[Listing<'_>], what: &str, applies: &dyn Fn(&Listing<'_>) -> bool) -> Option<String> {
    let found: Vec<&str> = all.iter().filter(|kitchen| applies(kitchen)).map(|kitchen| kitchen.id().as_str()).collect();
    let more = found.len().checked_sub(BEHIND_MAX).filter(|more| *more > 0).map(|more| format!(" and {more} more"));
    let names = found[..found.len().min(BEHIND_MAX)].join(", ");
    (!found.is_empty()).then(|| format!("These kitchens {what}: {names}{}.", more.unwrap_or_default()))
}
