//! Takes a guest's orders through every feature that copies something about the guest.

use reqwest::Method;
use serde_json::{Value, json};

use super::markers::Guest;
use crate::fleet::api::Api;
use crate::fleet::changes::retry;

/// The orders and the import of one guest.
pub struct Visit {
    /// The orders that came through the backend.
    pub orders: [String; 2],
    pub local_order: String,
    pub refused_import: String,
    /// The IDs that the routes can take: those of the orders, their numbers, and their pizzas.
    pub ids: Vec<String>,
}

pub async fn wait_for_status(api: &Api, order: &str, status: &str) -> Value {
    let path = format!("/v1/orders/{order}");
    retry(&format!("{order} to be {status}"), async || api.get(&path).await["status"] == status).await;
    api.get(&path).await
}

/// Sends a platform's message. Returns the ID of the order, or of the refused import if it is kept.
pub async fn import(backend: &Api, guest: Guest, name: &str, dish: &str, note: &str) -> Option<String> {
    let message = json!({
        "_id": format!("{}-{name}", guest.0), "status": 1, "orderType": 2, "deliveryIsAsap": true, "note": guest.mark(note),
        "deliveryAddress": { "street": guest.mark("street") },
        "customer": { "name": guest.mark("name"), "phoneNumber": format!("+{}", guest.mark("phone")) },
        "items": [{ "plu": dish, "name": dish, "quantity": 2, "productType": 1, "remark": guest.mark("item note") }],
    });
    let (status, answer) = backend.try_send(Method::POST, "/v1/imports/deliverect", &message).await;
    let answer: Value = serde_json::from_slice(&answer).unwrap();
    answer[if status < 300 { "id" } else { "order" }].as_str().map(str::to_owned)
}

pub async fn visit(backend: &Api, kitchen: &Api, guest: Guest) -> Visit {
    let mut kitchen = kitchen.clone();
    kitchen.reason = Some(guest.mark("header's reason"));
    let imported = import(backend, guest, "served", "margherita", "note").await.unwrap();
    import(backend, guest, "served", "unknown", "refused edit").await;
    let refused_import = import(backend, guest, "refused", "unknown", "refused import").await.unwrap();
    serve(backend, &kitchen, guest, &imported).await;

    let mut order = json!({
        "items": ["funghi"], "guest_name": guest.mark("name"), "phone": guest.mark("phone"), "note": guest.mark("note"),
        "ready_at": brigade_api::rfc3339(brigade_host::clock::wall_ms() + 86_400_000),
    });
    let [local_order, cancelled] = ["local", "cancelled"].map(|name| format!("{}-{name}", guest.0));
    kitchen.send(Method::PUT, &format!("/v1/orders/{local_order}"), order.clone()).await;
    let reason = json!({ "actor": "ann", "reason": guest.mark("kitchen's cancellation") });
    kitchen.post(&format!("/v1/orders/{local_order}/cancellation"), reason).await;

    order["place"] = json!({ "lat": format!("52.{}", guest.mark("latitude")).parse::<f64>().unwrap(), "lon": 13.4 });
    backend.send(Method::PUT, &format!("/v1/orders/{cancelled}"), order).await;
    retry("the assignment", async || kitchen.get(&format!("/v1/orders/{cancelled}")).await["number"].is_u64()).await;
    let reason = json!({ "actor": "ann", "reason": guest.mark("backend's cancellation") });
    backend.post(&format!("/v1/orders/{cancelled}/cancellation"), reason).await;
    wait_for_status(backend, &cancelled, "CANCELLED").await;

    let mut ids = vec![refused_import.clone()];
    for id in [&imported, &cancelled, &local_order] {
        let number = &kitchen.get(&format!("/v1/orders/{id}")).await["number"];
        ids.extend([
            id.clone(),
            number.to_string(),
            format!("{number}.0.0"),
            format!("{number}.0.1"),
            format!("{number}.1.0"),
        ]);
    }
    Visit { orders: [imported, cancelled], local_order, refused_import, ids }
}

async fn serve(backend: &Api, kitchen: &Api, guest: Guest, id: &str) {
    let path = format!("/v1/orders/{id}");
    let reason = |field| json!({ "actor": "ann", "reason": guest.mark(field) });
    let number = wait_for_status(kitchen, id, "READY").await["number"].clone();
    kitchen.post(&format!("/v1/pizzas/{number}.0.0/remake"), reason("remake")).await;
    wait_for_status(kitchen, id, "READY").await;
    kitchen.post(&format!("/v1/pizzas/{number}.1.0/write-off"), reason("write-off")).await;
    kitchen.send(Method::PATCH, &path, json!({ "staff_note": guest.mark("kitchen's staff note") })).await;
    let refused = kitchen.try_send(Method::POST, &format!("{path}/collection"), &reason("refused request")).await;
    assert_eq!(refused.0, 409, "unread notes must stop the hand-out");

    // The allergy arrives too late, so the kitchen asks a person.
    wait_for_status(backend, id, "READY").await;
    let edit = json!({ "avoid_allergens": ["gluten"], "staff_note": guest.mark("backend's staff note") });
    backend.send(Method::PATCH, &path, edit).await;
    let find_question = async || {
        let open = kitchen.get("/v1/incidents?open=true").await;
        open["items"].as_array()?.iter().find(|it| it["kind"] == "allergy_conflict").map(|it| it["id"].clone())
    };
    retry("the question", async || find_question().await.is_some()).await;
    let answer = json!({ "decision": "hand_out", "actor": "ann", "reason": guest.mark("answer") });
    kitchen.post(&format!("/v1/incidents/{}/decision", find_question().await.unwrap()), answer).await;

    for undoes in [true, false] {
        let unread = kitchen.get(&path).await.get("unread_notes").cloned().unwrap_or(json!([]));
        let body = json!({ "read_notes": unread, "actor": "ann", "reason": guest.mark("hand-out") });
        kitchen.post(&format!("{path}/collection"), body).await;
        if undoes {
            kitchen.post(&format!("{path}/collection/undo"), reason("undo")).await;
        }
    }
    wait_for_status(backend, id, "COLLECTED").await;
}
