//! Adds kitchens, and changes their name, place, area and groups. A request is checked as a whole, and stored in one transaction.

use std::collections::BTreeSet;

use brigade_api::FieldError;
use brigade_api::backend::kitchen::KitchenChanges;
use brigade_protocol::Id;

use super::Kitchens;
use super::area::Area;
use crate::input::check_new_id;
use crate::store::{self, AuditEntry, Connection, Error, Registration};

const NAME_LENGTH_MAX: usize = 100;
const GROUPS_MAX: usize = 16;

/// Why a kitchen was not registered or changed.
#[derive(Debug, thiserror::Error)]
pub enum RegisterError {
    #[error(transparent)]
    Invalid(#[from] FieldError),
    #[error(transparent)]
    Store(#[from] Error),
}

/// The checked changes to a kitchen's profile. A part that is None stays as it is.
struct ProfileChanges {
    area: Option<Option<Area>>,
    groups: Option<BTreeSet<Id>>,
}

impl Kitchens {
    /// Adds a kitchen, or updates its registration. Returns true if the kitchen is new.
    pub async fn register(&self, registration: Registration, entry: AuditEntry) -> Result<bool, Error> {
        self.store_kitchen(registration, ProfileChanges { area: None, groups: None }, true, entry).await
    }

    /// Like `register`, but first applies `changes` to the registration and to the kitchen's area and groups.
    pub async fn register_with(
        &self,
        mut registration: Registration,
        changes: KitchenChanges,
        entry: AuditEntry,
    ) -> Result<bool, RegisterError> {
        let profile = self.check_changes(&mut registration, changes).await?;
        Ok(self.store_kitchen(registration, profile, true, entry).await?)
    }

    /// Applies `changes` to a known kitchen, and leaves its connection alone.
    pub(crate) async fn change_kitchen(
        &self,
        mut registration: Registration,
        changes: KitchenChanges,
        entry: AuditEntry,
    ) -> Result<(), RegisterError> {
        let profile = self.check_changes(&mut registration, changes).await?;
        self.store_kitchen(registration, profile, false, entry).await?;
        Ok(())
    }

    async fn check_changes(
        &self,
        kitchen: &mut Registration,
        changes: KitchenChanges,
    ) -> Result<ProfileChanges, RegisterError> {
        if let Some(name) = changes.name {
            kitchen.name = name.map_or_else(|| Ok(kitchen.id.to_string()), check_name)?;
        }
        kitchen.place = changes.place.unwrap_or(kitchen.place);
        if let Some(why) = kitchen.place.and_then(|place| place.fault()) {
            return Err(FieldError::new("place", why).into());
        }
        let area = changes.area.map(|area| area.map(Area::check).transpose()).transpose()?;
        let stored =
            self.core.store().profiles(Some(&kitchen.id)).await?.remove(&kitchen.id).and_then(|profile| profile.area);
        if let Some(area) = area.as_ref().unwrap_or(&stored) {
            area.check_kitchen(kitchen.place.as_ref())?;
        }
        let groups = changes.groups.map(|groups| check_groups(groups.unwrap_or_default())).transpose()?;
        Ok(ProfileChanges { area, groups })
    }

    async fn store_kitchen(
        &self,
        registration: Registration,
        profile: ProfileChanges,
        resynchronizes: bool,
        entry: AuditEntry,
    ) -> Result<bool, Error> {
        let (id, wall) = (registration.id.clone(), self.core.now().wall);
        let is_new = self
            .core
            .store()
            .write(move |c| Box::pin(store_in(c, registration, profile, resynchronizes, entry, wall)))
            .await?;
        self.sessions.end(&id);
        self.reload_kitchen(&id).await?;
        self.keeper_wake.notify_one();
        Ok(is_new)
    }
}

async fn store_in(
    connection: &mut Connection,
    registration: Registration,
    profile: ProfileChanges,
    resynchronizes: bool,
    entry: AuditEntry,
    wall: u64,
) -> Result<bool, Error> {
    store::add_audit(connection, &entry).await?;
    let is_new = match resynchronizes {
        true => store::put_kitchen(connection, &registration).await?,
        false => store::rename_kitchen(connection, &registration).await.map(|()| false)?,
    };
    if let Some(area) = &profile.area {
        store::put_area(connection, &registration.id, area.as_ref()).await?;
    }
    if let Some(groups) = &profile.groups {
        store::put_groups(connection, &registration.id, groups, wall).await?;
    }
    store::note_kitchen(connection, &registration.id, wall).await?;
    Ok(is_new)
}

fn check_name(name: String) -> Result<String, FieldError> {
    // PostgreSQL can't store the character NUL.
    match name.chars().count() <= NAME_LENGTH_MAX && !name.contains('\0') {
        true => Ok(name),
        false => Err(FieldError::new("name", format!("use at most {NAME_LENGTH_MAX} printable characters"))),
    }
}

fn check_groups(groups: Vec<Id>) -> Result<BTreeSet<Id>, FieldError> {
    groups.iter().try_for_each(check_new_id).map_err(|why| FieldError::new("groups", why))?;
    let groups = Some(BTreeSet::from_iter(groups)).filter(|groups| groups.len() <= GROUPS_MAX);
    groups.ok_or_else(|| FieldError::new("groups", format!("use at most {GROUPS_MAX} groups")))
}
