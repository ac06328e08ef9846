//! Stores each kitchen's delivery area and groups.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_protocol::Id;

use crate::kitchens::area::Area;
use crate::kitchens::profile::Profile;
use crate::store::menu::configurations::{configuration_in, group_scope, lock_configurations, write_configuration};
use crate::store::{Error, Store, id, json, text, to_json};

impl Store {
    /// Returns the profile of one kitchen, or of all kitchens. A kitchen without an area or a group is omitted.
    pub(crate) async fn profiles(&self, kitchen: Option<&Id>) -> Result<BTreeMap<Id, Profile>, Error> {
        self.read_with(&kitchen, |c, kitchen| Box::pin(profiles_in(c, *kitchen))).await
    }

    /// Returns the kitchens in a group, including retired ones.
    pub(crate) async fn members(&self, group: &Id) -> Result<BTreeSet<Id>, Error> {
        let query = sqlx::query("SELECT kitchen FROM memberships WHERE name = $1").bind(group.as_str());
        query.fetch_all(&self.read).await?.iter().map(|row| id(&text(row, "kitchen")?)).collect()
    }
}

pub(crate) async fn profiles_in(
    connection: &mut AnyConnection,
    kitchen: Option<&Id>,
) -> Result<BTreeMap<Id, Profile>, Error> {
    let select = |all: &'static str, one: &'static str| match kitchen {
        Some(kitchen) => sqlx::query(one).bind(kitchen.as_str()),
        None => sqlx::query(all),
    };
    let mut profiles = BTreeMap::<Id, Profile>::new();
    for row in
        select("SELECT * FROM areas", "SELECT * FROM areas WHERE kitchen = $1").fetch_all(&mut *connection).await?
    {
        profiles.entry(id(&text(&row, "kitchen")?)?).or_default().area = Some(area_of(&row)?);
    }
    for row in select("SELECT * FROM memberships", "SELECT * FROM memberships WHERE kitchen = $1")
        .fetch_all(connection)
        .await?
    {
        profiles.entry(id(&text(&row, "kitchen")?)?).or_default().groups.insert(id(&text(&row, "name")?)?);
    }
    Ok(profiles)
}

fn area_of(row: &AnyRow) -> Result<Area, Error> {
    Area::read(json::<Value>(&text(row, "body")?, "an area")?).map_err(|error| Error::Content(error.to_string()))
}

/// Replaces or removes a kitchen's area.
pub(crate) async fn put_area(connection: &mut AnyConnection, kitchen: &Id, area: Option<&Area>) -> Result<(), Error> {
    sqlx::query("DELETE FROM areas WHERE kitchen = $1").bind(kitchen.as_str()).execute(&mut *connection).await?;
    if let Some(area) = area {
        let query = sqlx::query("INSERT INTO areas (kitchen, body) VALUES ($1, $2)");
        query.bind(kitchen.as_str()).bind(to_json(area.source())).execute(&mut *connection).await?;
    }
    raise_revision(connection, kitchen).await
}

/// Replaces a kitchen's groups. If the kitchen joins or leaves a group that has had a trial, it gets a new configuration version.
pub(crate) async fn put_groups(
    connection: &mut AnyConnection,
    kitchen: &Id,
    groups: &BTreeSet<Id>,
    wall: u64,
) -> Result<(), Error> {
    let version = lock_configurations(connection).await?;
    let query = sqlx::query("DELETE FROM memberships WHERE kitchen = $1 RETURNING name").bind(kitchen.as_str());
    let rows = query.fetch_all(&mut *connection).await?;
    let before = rows.iter().map(|row| id(&text(row, "name")?)).collect::<Result<BTreeSet<Id>, Error>>()?;
    for group in groups {
        let query = sqlx::query("INSERT INTO memberships (kitchen, name) VALUES ($1, $2)");
        query.bind(kitchen.as_str()).bind(group.as_str()).execute(&mut *connection).await?;
    }
    for group in before.symmetric_difference(groups) {
        if configuration_in(connection, &group_scope(group)).await?.version > 0 {
            let own = configuration_in(connection, kitchen.as_str()).await?;
            write_configuration(connection, kitchen.as_str(), &own.document, version, wall).await?;
        }
    }
    raise_revision(connection, kitchen).await
}

async fn raise_revision(connection: &mut AnyConnection, kitchen: &Id) -> Result<(), Error> {
    let sql = "UPDATE kitchens SET profile_revision = profile_revision + 1, stamp = stamp + 1 WHERE id = $1";
    sqlx::query(sql).bind(kitchen.as_str()).execute(connection).await?;
    Ok(())
}
