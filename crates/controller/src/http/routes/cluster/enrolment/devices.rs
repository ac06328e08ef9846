//! Pairs devices that have a code, and ends their access.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;

use brigade_api::kitchen::enrolment::{DevicesGrant, DevicesRequest, PairingView, RemovedView};
use brigade_kitchen::enrolment::{EnrolmentChange, Newcomer};
use brigade_kitchen::{Command, DeviceId, Standing};
use brigade_protocol::{HEARTBEAT_MS, Id as IdText};

use super::{conceal, derive_claim};
use crate::enrolment::keys::derive_secret;
use crate::enrolment::logins::{SPREAD_TIME, hash_password};
use crate::enrolment::rotation::list_controller_keys;
use crate::http::access::Invited;
use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Id, Json};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::state::Api;

/// Maximum number of devices in one request. It limits the size of the log entry.
const DEVICES_MAX: usize = 64;
/// Maximum length of the list of keys that is remembered for a device.
const KEYS_LENGTH_MAX: usize = 1_024;

/// `POST /v1/enrolment/devices`: pairs the devices of one machine, and returns their broker passwords.
///
/// Send the whole code as the bearer token, or only the secret in it. `brigade robot --join` does this.
#[utoipa::path(
    post,
    path = "/v1/enrolment/devices",
    operation_id = "pair_devices",
    tag = "access",
    request_body = DevicesRequest,
    responses((status = 200, body = DevicesGrant)),
    extensions(("x-problems" = json!([Kind::CodeRefused, Kind::DeviceTaken, Kind::ConfiguredByHand]))),
)]
pub(crate) async fn pair(
    State(api): State<Api>,
    invited: Invited,
    Json(DevicesRequest { key, devices }): Json<DevicesRequest>,
) -> Result<Response, Problem> {
    let (config, _) = api.find_keys()?;
    let controller_keys = list_controller_keys(config).map_err(Problem::storage)?;
    let passwords = derive_passwords(&key, &devices)?;
    let hashes = passwords.iter().map(|(device, password)| (device.clone(), hash_password(password))).collect();
    let newcomer = Newcomer::Devices { machine: derive_claim(&key, "machine")?, passwords: hashes };
    api.redeem(invited, derive_claim(&key, &devices.join(" "))?, newcomer).await?;
    tokio::time::sleep(SPREAD_TIME).await;
    let mut brokers = api.list_brokers();
    // Spread the devices over the brokers, so that a failure moves only some of them.
    let first = rand::random_range(0..brokers.len().max(1));
    brokers.rotate_left(first);
    let grant = DevicesGrant {
        kitchen: config.kitchen.to_string(),
        brokers,
        controller_keys,
        // Three unanswered heartbeats then take longer than an election, which needs no change of broker.
        hb_ms: config.raft.election_max_ms.min(HEARTBEAT_MS),
        passwords: passwords.into_iter().map(|(device, password)| (device.to_string(), password)).collect(),
    };
    Ok(conceal(api.read_now(|_, _| grant)))
}

fn derive_passwords(key: &str, devices: &[String]) -> Result<BTreeMap<DeviceId, String>, Problem> {
    if !(1..=DEVICES_MAX).contains(&devices.len()) {
        return Err(Problem::new(Kind::Invalid, format!("devices must list 1 to {DEVICES_MAX} IDs")));
    }
    let derive = |name: &String| match name.parse() {
        Ok(device) => Ok((device, derive_secret(key, &format!("device {name}")))),
        Err(error) => Err(Problem::new(Kind::Invalid, error)),
    };
    devices.iter().map(derive).collect()
}

/// `GET /v1/devices/{id}/pairing`: tells a device whether it is still paired.
///
/// Send the device's broker password as the bearer token. With any other password, the answer is false. A paired device
/// also learns the kitchen's current keys, so it must ask every few seconds to follow `brigade rotate-keys`.
#[utoipa::path(
    get,
    path = "/v1/devices/{id}/pairing",
    operation_id = "show_pairing",
    tag = "devices",
    security(()),
    params(
        ("id" = IdText, Path, description = "Device ID."),
        ("Brigade-Keys" = Option<String>, Header, description = "The `controller_keys` that the device has stored, joined by commas."),
    ),
    responses((status = 200, body = PairingView)),
)]
pub(crate) async fn show_pairing(
    State(api): State<Api>,
    Id(device): Id<DeviceId>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let hash = brigade_web::bearer(&headers).map(hash_password);
    // A stale answer could tell a device that has just been paired that it was removed.
    let paired = api.read(Consistency::Linearizable, |kitchen, _| {
        kitchen.enrolment().pairings().any(|(id, pairing)| *id == device && Some(&pairing.password) == hash.as_ref())
    });
    Ok(conceal(
        paired.await?.map(|paired| if paired { tell_keys(&api, device, &headers) } else { PairingView::new(false) }),
    ))
}

/// Records which keys a paired device has, and returns those that it needs.
fn tell_keys(api: &Api, device: DeviceId, headers: &HeaderMap) -> PairingView {
    let stored = headers.get("brigade-keys").and_then(|keys| keys.to_str().ok()).unwrap_or_default();
    let stored: String = stored.chars().take(KEYS_LENGTH_MAX).collect();
    api.0.status.send_if_modified(|status| status.device_keys.insert(device, stored.clone()).as_ref() != Some(&stored));
    let Some(keys) = api.find_keys().ok().and_then(|(config, _)| list_controller_keys(config).ok()) else {
        return PairingView::new(true);
    };
    let device_ca = (keys.join(",") != stored).then(|| api.read_device_authority()).flatten();
    let mut view = PairingView::new(true).with_keys(api.read_authority(), keys);
    view.device_ca = device_ca;
    view
}

/// `DELETE /v1/devices/{id}/pairing`: ends a paired device's access to all embedded brokers, and retires it.
///
/// A busy device is not retired, but is treated as lost. The device needs a new code to return.
#[utoipa::path(
    delete,
    path = "/v1/devices/{id}/pairing",
    operation_id = "unpair_device",
    tag = "devices",
    params(("id" = IdText, Path, description = "Device ID.")),
    responses((status = 200, body = RemovedView)),
    extensions(("x-problems" = json!([Kind::UnknownDevice]))),
)]
pub(crate) async fn unpair(
    State(api): State<Api>,
    requester: Requester,
    Id(device): Id<DeviceId>,
) -> Result<Answer<RemovedView>, Problem> {
    let change = EnrolmentChange::Unpair { device: device.clone() };
    api.write(requester.context_from_headers()?, Command::ChangeEnrolment(change)).await?;
    Ok(api.read_now(|kitchen, _| RemovedView {
        id: device.to_string(),
        retired: kitchen.device(&device).is_none_or(|known| known.standing == Standing::Retired),
    }))
}
