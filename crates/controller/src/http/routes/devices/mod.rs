//! Handlers for listing devices and for operator actions on them.

pub(crate) mod incidents;
pub(crate) mod overrides;

use axum::extract::State;
use serde::Deserialize;
use utoipa::IntoParams;

use brigade_kitchen::{Command, DeviceId, DeviceKind, Directive, Refusal};
use brigade_protocol::Id as IdText;

use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Existing, Id, MaybeJson, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::state::Api;
use crate::http::views::Items;
use crate::http::views::device::{DeviceView, describe_device};
use crate::http::views::words::DeviceKindWord;
use overrides::{OverrideBody, build_override_context};

/// Query parameters, such as `?kind=oven&state=IDLE`.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListQuery {
    /// Return only devices of this kind.
    #[serde(default)]
    #[param(value_type = Option<DeviceKindWord>, inline)]
    kind: Option<DeviceKind>,
    /// Return only devices in this state, such as IDLE or BUSY. Case is ignored.
    #[serde(default)]
    state: Option<String>,
    /// Whether the response must be up to date. Default: `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: Consistency,
}

/// `GET /v1/devices`: lists the devices.
#[utoipa::path(
    get,
    path = "/v1/devices",
    operation_id = "list_devices",
    tag = "devices",
    params(ListQuery),
    responses((status = 200, body = Items<DeviceView>)),
)]
pub(crate) async fn list(
    State(api): State<Api>,
    Query(q): Query<ListQuery>,
) -> Result<Answer<Items<DeviceView>>, Problem> {
    let wanted = |d: &brigade_kitchen::Device, state: &str| {
        q.kind.is_none_or(|kind| d.facts.kind == kind) && q.state.as_ref().is_none_or(|s| state.eq_ignore_ascii_case(s))
    };
    let read = api.read(q.consistency, |kitchen, now| {
        let devices = kitchen.devices().filter(|d| wanted(d, kitchen.name_device_state(d)));
        devices.map(|d| describe_device(d, kitchen, now)).collect()
    });
    Ok(read.await?.map(|items| Items { items }))
}

/// `GET /v1/devices/{id}`: returns one device with its lanes, failures and quarantine status.
#[utoipa::path(
    get,
    path = "/v1/devices/{id}",
    operation_id = "show_device",
    tag = "devices",
    params(("id" = IdText, Path, description = "Device ID."), Plain),
    responses((status = 200, body = DeviceView)),
    extensions(("x-problems" = json!([Kind::UnknownDevice]))),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    Id(id): Id<DeviceId>,
    Query(query): Query<Plain>,
) -> Result<Answer<DeviceView>, Problem> {
    let read =
        api.read(query.consistency, |kitchen, now| kitchen.device(&id).map(|d| describe_device(d, kitchen, now)));
    read.await?.or(|| Refusal::UnknownDevice { device: id.clone() }.into())
}

/// Generates one route per operator action.
macro_rules! directives {
    ($($(#[$doc:meta])* $name:ident = $path:literal $operation:literal $directive:ident $body:ident $($problem:ident)?;)*) => { $(
        $(#[$doc])*
        #[utoipa::path(
            post,
            path = $path,
            operation_id = $operation,
            tag = "devices",
            params(("id" = IdText, Path, description = "Device ID.")),
            request_body = Option<$body>,
            responses((status = 200, body = DeviceView)),
            extensions(("x-problems" = json!([Kind::UnknownDevice, Kind::DeviceState $(, Kind::$problem)?]))),
        )]
        pub(crate) async fn $name(
            State(api): State<Api>,
            requester: Requester,
            Id(Existing(id)): Id<Existing<DeviceId>>,
            MaybeJson(said): MaybeJson<$body>,
        ) -> Result<Answer<DeviceView>, Problem> {
            direct(&api, &requester, id, said, Directive::$directive).await
        }
    )* };
}

directives! {
    /// `POST /v1/devices/{id}/adopt`: accepts a new or retired device into the kitchen.
    adopt = "/v1/devices/{id}/adopt" "adopt_device" Adopt Word;
    /// `POST /v1/devices/{id}/drain`: lets a device finish its current work and assigns it no new work.
    drain = "/v1/devices/{id}/drain" "drain_device" Drain Word;
    /// `POST /v1/devices/{id}/hold`: pauses a device until it is resumed.
    ///
    /// The caller is recorded as the owner of the hold. A hold does not replace lock-out/tag-out or the hard-wired emergency stop.
    hold = "/v1/devices/{id}/hold" "hold_device" Hold Word;
    /// `POST /v1/devices/{id}/resume`: returns a device to service after a hold, drain or maintenance.
    ///
    /// Without `override`, only the caller's own hold is released. The device stays out of service until `holds` is empty.
    resume = "/v1/devices/{id}/resume" "resume_device" Resume OverrideBody HeldByOther;
    /// `POST /v1/devices/{id}/maintenance`: takes a device out of service for maintenance.
    ///
    /// As with a hold, the caller is recorded as the owner. Maintenance mode does not replace lock-out/tag-out or the hard-wired emergency
    /// stop.
    maintenance = "/v1/devices/{id}/maintenance" "maintain_device" Maintain Word;
    /// `POST /v1/devices/{id}/release`: releases a device from quarantine.
    ///
    /// The device returns to service after a self-test and a trial task.
    release = "/v1/devices/{id}/release" "release_device" Release Word;
    /// `POST /v1/devices/{id}/retire`: removes a device from the kitchen, until it is adopted again.
    retire = "/v1/devices/{id}/retire" "retire_device" Retire OverrideBody HeldByOther;
    /// `POST /v1/devices/{id}/heat-off`: switches off an oven.
    ///
    /// The pizzas in it are discarded and remade.
    heat_off = "/v1/devices/{id}/heat-off" "switch_heat_off" HeatOff Word;
}

async fn direct(
    api: &Api,
    requester: &Requester,
    id: DeviceId,
    said: impl Into<OverrideBody>,
    directive: Directive,
) -> Result<Answer<DeviceView>, Problem> {
    let asked = build_override_context(said.into(), requester)?;
    let actor = asked.signature();
    api.write(asked, Command::DirectDevice { device: id.clone(), directive, actor }).await?;
    let seen = api.read_now(|kitchen, now| kitchen.device(&id).map(|d| describe_device(d, kitchen, now)));
    seen.or(|| Problem::new(Kind::UnknownDevice, format!("device {id} no longer exists")))
}

/// `POST /v1/devices/{id}/cleaning`: records that a person has cleaned a device, whether or not that was due.
///
/// The device's time in use starts again, and the cleaning gets a food-safety record.
#[utoipa::path(
    post,
    path = "/v1/devices/{id}/cleaning",
    operation_id = "confirm_cleaning",
    tag = "devices",
    params(("id" = IdText, Path, description = "Device ID.")),
    request_body = Option<Word>,
    responses((status = 200, body = DeviceView)),
    extensions(("x-problems" = json!([Kind::UnknownDevice]))),
)]
pub(crate) async fn confirm_cleaning(
    State(api): State<Api>,
    requester: Requester,
    Id(id): Id<DeviceId>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<Answer<DeviceView>, Problem> {
    let asked = requester.audit_context(&said)?;
    let command =
        Command::ConfirmCleaning { device: id.clone(), actor: asked.actor.clone(), reason: asked.reason.clone() };
    api.write(asked, command).await?;
    let read = api.read_now(|kitchen, now| kitchen.device(&id).map(|device| describe_device(device, kitchen, now)));
    read.or(|| Refusal::UnknownDevice { device: id.clone() }.into())
}
