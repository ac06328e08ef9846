//! Starts, releases and rolls back rollouts. Each step is one transaction, which holds the lock on all configurations.

use brigade_api::FieldError;
use brigade_api::backend::rollout::{ReleaseBody, RolloutBody, RolloutState};
use brigade_protocol::Id;

use super::ConfigurationError;
use super::editor::Configurations;
use super::progress::Checked;
use super::rollout::Rollout;
use crate::input::check_new_id;
use crate::store::{self, AuditEntry, Connection, Error};

/// Maximum number of rollouts that are scheduled or on trial.
const UNFINISHED_MAX: usize = 20;

/// The result of a transaction: a database error, or else a refusal that has written nothing, or else the rollout.
type Stepped = Result<Result<Rollout, ConfigurationError>, Error>;

#[derive(Clone, Copy)]
enum Step {
    /// Take the next scheduled step, if the rollout is still in this state.
    Due(RolloutState),
    Release,
    ScheduleRelease(u64),
    RollBack,
}

impl Configurations {
    /// Adds a rollout, and starts it unless it is for later. Returns the rollout, and its effect if this call added it. With `base`,
    /// the configuration for all kitchens must still have that version.
    pub(crate) async fn add_rollout(
        &self,
        id: Id,
        body: RolloutBody,
        base: Option<u64>,
        entry: AuditEntry,
    ) -> Result<(Rollout, Option<Checked>), ConfigurationError> {
        let wall = self.core.now().wall;
        let mut new = Rollout::new(id, body.clone(), entry.actor.clone(), wall);
        if let Some(known) = self.core.store().read_with(&new.id, |c, id| Box::pin(store::rollout_in(c, id))).await? {
            let is_same = (&known.change, &known.group, known.start_wall) == (&new.change, &new.group, new.start_wall);
            return if is_same { Ok((known, None)) } else { Err(ConfigurationError::Reused(new.id)) };
        }
        check_new_id(&new.id).map_err(|why| FieldError::new("id", why))?;
        let mut checked = self.check_rollout(body).await?;
        new.differences = std::mem::take(&mut checked.differences);
        let added = self.core.store().write(move |c| Box::pin(add_in(c, new, base, entry, wall))).await??;
        self.kitchens.refresh().await?;
        Ok((added, Some(checked)))
    }

    /// Sends a change from its group to all kitchens, now or at a set time.
    pub(crate) async fn release_rollout(
        &self,
        id: &Id,
        body: ReleaseBody,
        entry: AuditEntry,
    ) -> Result<Rollout, ConfigurationError> {
        let rollout = self.find_rollout(id).await?;
        let step = match (body.at.map(|time| time.0), self.find_hold(&rollout).filter(|_| !body.force)) {
            (Some(wall), _) if wall < self.core.now().wall.max(rollout.start_wall.unwrap_or(0)) => {
                return Err(
                    FieldError::new("at", "it is in the past, or before the start: omit it to release now").into()
                );
            }
            (Some(wall), _) => Step::ScheduleRelease(wall),
            (None, Some(why)) => {
                return Err(refuse(&rollout, format!("{why}. Roll it back, or release it with force")));
            }
            (None, None) => Step::Release,
        };
        self.take_step(id, step, entry).await
    }

    pub(crate) async fn roll_back(&self, id: &Id, entry: AuditEntry) -> Result<Rollout, ConfigurationError> {
        self.take_step(id, Step::RollBack, entry).await
    }

    pub(crate) async fn find_rollout(&self, id: &Id) -> Result<Rollout, ConfigurationError> {
        let found = self.core.store().read_with(id, |c, id| Box::pin(store::rollout_in(c, id))).await?;
        found.ok_or_else(|| ConfigurationError::UnknownRollout(id.clone()))
    }

    /// Takes the scheduled steps that are due. A release waits for as long as its trial has not gone well.
    pub(crate) async fn advance_rollouts(&self) -> Result<(), Error> {
        for rollout in self.core.store().due_rollouts(self.core.now().wall).await? {
            if self.find_hold(&rollout).is_some() {
                continue;
            }
            let (name, object) = ("(schedule)".to_owned(), format!("rollouts/{}", rollout.id));
            let entry = AuditEntry {
                actor: name.clone(),
                name,
                action: "advance_rollout".to_owned(),
                object,
                ..AuditEntry::default()
            };
            if let Err(ConfigurationError::Store(error)) =
                self.take_step(&rollout.id, Step::Due(rollout.state), entry).await
            {
                return Err(error);
            }
        }
        Ok(())
    }

    async fn take_step(&self, id: &Id, step: Step, entry: AuditEntry) -> Result<Rollout, ConfigurationError> {
        let (id, wall) = (id.clone(), self.core.now().wall);
        let rollout = self.core.store().write(move |c| Box::pin(step_in(c, id, step, entry, wall))).await??;
        self.kitchens.refresh().await?;
        Ok(rollout)
    }
}

fn refuse(rollout: &Rollout, hint: impl ToString) -> ConfigurationError {
    ConfigurationError::State { id: rollout.id.clone(), state: rollout.state, hint: hint.to_string() }
}

async fn add_in(
    connection: &mut Connection,
    mut new: Rollout,
    base: Option<u64>,
    entry: AuditEntry,
    wall: u64,
) -> Stepped {
    let version = store::lock_configurations(connection).await?;
    if store::rollout_in(connection, &new.id).await?.is_some() {
        return Err(Error::Contention);
    }
    if let Some(base) = base
        && store::configuration_in(connection, "").await?.version != base
    {
        return Ok(Err(ConfigurationError::MenuChanged));
    }
    let unfinished = store::list_unfinished_rollouts(connection).await?;
    if let Some((other, field)) = unfinished.iter().find_map(|other| Some((other, other.find_overlap(&new.change)?))) {
        return Ok(Err(refuse(other, format!("it changes {field} too, so release it or roll it back first"))));
    }
    if let Some(other) = unfinished.get(UNFINISHED_MAX - 1) {
        return Ok(Err(refuse(
            other,
            format!("at most {UNFINISHED_MAX} rollouts can be unfinished, so finish one first"),
        )));
    }
    if new.find_due_wall().is_some_and(|due_wall| due_wall <= wall) {
        advance(connection, &mut new, version, wall).await?;
    }
    save(connection, new, entry, wall).await
}

async fn step_in(connection: &mut Connection, id: Id, step: Step, entry: AuditEntry, wall: u64) -> Stepped {
    use RolloutState::{Released, RolledBack, Scheduled, Trial};
    let version = store::lock_configurations(connection).await?;
    let Some(mut rollout) = store::rollout_in(connection, &id).await? else {
        return Ok(Err(ConfigurationError::UnknownRollout(id)));
    };
    let is_due = rollout.find_due_wall().is_some_and(|due_wall| due_wall <= wall);
    match (step, rollout.state) {
        (Step::Due(expected), state) if expected == state && is_due => {
            advance(connection, &mut rollout, version, wall).await?
        }
        (Step::Release, Trial) => advance(connection, &mut rollout, version, wall).await?,
        (Step::ScheduleRelease(at), Scheduled | Trial) if rollout.group.is_some() => rollout.release_wall = Some(at),
        (Step::Due(_), _) | (Step::Release | Step::ScheduleRelease(_), Released) | (Step::RollBack, RolledBack) => {
            return Ok(Ok(rollout));
        }
        (Step::Release | Step::ScheduleRelease(_), _) => {
            return Ok(Err(refuse(&rollout, "only a trial can be released")));
        }
        (Step::RollBack, Scheduled | Trial | Released) => {
            if !withdraw(connection, &mut rollout, version, wall).await? {
                return Ok(Err(refuse(
                    &rollout,
                    "a later change has replaced part of it, so roll that one back first",
                )));
            }
        }
    }
    save(connection, rollout, entry, wall).await
}

/// Sends a scheduled rollout to its group, or any other to all kitchens.
async fn advance(connection: &mut Connection, rollout: &mut Rollout, version: u64, wall: u64) -> Result<(), Error> {
    rollout.version = version;
    if let Some(group) = rollout.group.as_ref().filter(|_| rollout.state == RolloutState::Scheduled) {
        rollout.state = RolloutState::Trial;
        return store::raise_group_version(connection, group, version, wall).await;
    }
    let mut all = store::configuration_in(connection, "").await?.document;
    rollout.release_into(&mut all);
    rollout.state = RolloutState::Released;
    store::write_configuration(connection, "", &all, version, wall).await
}

/// Takes a rollout back from the kitchens that have it. Returns false if that would also undo a later change.
async fn withdraw(connection: &mut Connection, rollout: &mut Rollout, version: u64, wall: u64) -> Result<bool, Error> {
    if rollout.state == RolloutState::Released {
        let mut all = store::configuration_in(connection, "").await?.document;
        if !rollout.withdraw_from(&mut all) {
            return Ok(false);
        }
        store::write_configuration(connection, "", &all, version, wall).await?;
    } else if let Some(group) = rollout.group.as_ref().filter(|_| rollout.state == RolloutState::Trial) {
        store::raise_group_version(connection, group, version, wall).await?;
    }
    let has_started = rollout.state != RolloutState::Scheduled;
    (rollout.state, rollout.version) = (RolloutState::RolledBack, if has_started { version } else { 0 });
    Ok(true)
}

async fn save(connection: &mut Connection, mut rollout: Rollout, entry: AuditEntry, wall: u64) -> Stepped {
    rollout.changed_wall = wall;
    store::put_rollout(connection, &rollout).await?;
    store::add_audit(
        connection,
        &entry.with_detail(format!("{}, version {}", rollout.state.as_str(), rollout.version)),
    )
    .await?;
    Ok(Ok(rollout))
}
