//! Tests the platforms' signed webhooks, and that a refused one is kept.

use brigade_backend::Options;
use reqwest::Method;
use ring::hmac;
use serde_json::{Value, json};

use super::support::{Instance, Site, both, column, plain};

const SECRET: &str = "0123456789abcdef";

async fn restart_with(site: &mut Site, imports: Value) {
    site.options = Options { imports: serde_json::from_value(imports).unwrap(), ..site.options.clone() };
    site.first = site.another().await;
}

async fn send_signed(api: &Instance, path: &str, header: &str, secret: &str, payload: &Value) -> u16 {
    let body = format!("{payload:#}\n");
    let signature = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()), body.as_bytes());
    let request =
        plain().post(format!("{}/v1/{path}", api.url)).header(header, brigade_host::secret::hex(signature.as_ref()));
    request.header("content-type", "application/json").body(body).send().await.unwrap().status().as_u16()
}

fn build_order(id: &str, plu: &str, status: u32, minute: u32) -> Value {
    let updated = format!("2027-01-01T12:0{minute}:00Z");
    json!({ "_id": id, "_updated": updated, "status": status, "items": [{ "plu": plu, "quantity": 1 }] })
}

async fn send(api: &Instance, payload: Value) -> Value {
    api.call(&api.client, Method::POST, "/v1/imports/deliverect", Some(&payload)).await.1
}

async fn list_kept(api: &Instance) -> Vec<Value> {
    column(&api.get("/v1/refused-imports").await, "reference")
}

both! {
    async fn refused_order_is_kept_escalated_exported_and_retried(site: Site) {
        let mut line = site.first.register("k1").await;
        let problem = send(&site.first, build_order("a", "PZ-1", 1, 0)).await;
        let (api, id) = (&site.first, problem["order"].as_str().unwrap());
        let (export, retry) = (format!("/v1/orders/{id}/export"), format!("/v1/refused-imports/{id}/retry"));
        assert_eq!(problem["status_update"]["body"]["status"], 120);
        assert_eq!(api.read(&api.client, &export).await.1, problem["status_update"]);
        assert_eq!(api.read(&api.add_client("t2", "other").await, &export).await.0, 404);
        assert!(column(&api.get("/v1/escalations").await, "detail")[0].as_str().unwrap().contains("PZ-1"));
        assert_eq!(api.post(&retry, &json!({})).await.0, 422);
        assert_eq!(list_kept(api).await, ["deliverect/a"]);

        restart_with(&mut site, json!({ "deliverect": { "recipes": { "PZ-1": "margherita" } } })).await;
        let api = &site.first;
        line.url.clone_from(&api.url);
        line.turn(0).await;
        assert_eq!(api.post(&retry, &json!({})).await.0, 201);
        assert_eq!(api.post(&retry, &json!({})).await.0, 404);
        assert_eq!(api.read(&api.client, &export).await.1["body"]["status"], 20);
    }

    async fn kept_edit_outlives_older_message_but_not_cancellation(site: Site) {
        let api = &site.first;
        api.register("k1").await;
        send(api, build_order("a", "MARGHERITA", 1, 0)).await;
        assert_eq!(send(api, build_order("a", "?\0", 1, 1)).await["status_update"], Value::Null);
        send(api, build_order("a", "MARGHERITA", 1, 0)).await;
        assert_eq!(list_kept(api).await, ["deliverect/a"]);
        send(api, build_order("a", "MARGHERITA", 100, 2)).await;
        let nameless = send(api, json!(["no order"])).await;
        let path = format!("/v1/refused-imports/{}", nameless["order"].as_str().unwrap());
        assert_eq!(api.delete(&api.operator, &path).await.1["payload"], json!({ "unreadable": "[\"no order\"]" }));
        assert!(list_kept(api).await.is_empty());
    }

    async fn guest_of_refused_import_is_found_and_stays_erased(site: Site) {
        let api = &site.first;
        api.register("k1").await;
        let mut message = build_order("a", "PZ-1", 1, 0);
        message["customer"] = json!({ "name": "Zoë Rossi", "phoneNumber": "+49 171 2345678" });
        let id = send(api, message.clone()).await["order"].clone();
        for (words, found) in [("zoe", vec![id.clone()]), ("01712345678", vec![id.clone()]), ("ann", Vec::new())] {
            assert_eq!(column(&api.get(&format!("/v1/refused-imports?search={words}")).await, "id"), found, "{words}");
        }
        let path = format!("/v1/refused-imports/{}/erasure", id.as_str().unwrap());
        assert_eq!(api.call(&api.operator, Method::POST, &path, None).await.0, 200);
        send(api, message).await;
        assert!(list_kept(api).await.is_empty());
    }

    async fn signed_webhook_is_stored_while_other_orders_are_shed(site: Site) {
        std::fs::write(site.path("secret"), SECRET).unwrap();
        let mapping = json!({ "secret_files": { "shop": site.path("secret") } });
        restart_with(&mut site, json!({ "deliverect": mapping })).await;
        let api = &site.first;
        api.register("k1").await.turn(0).await;
        let (release, jobs) = crate::overload::stall_database(api).await;
        let order = build_order("a", "MARGHERITA", 1, 0);
        let signed = send_signed(api, "imports/deliverect", "x-server-authorization-hmac-sha256", SECRET, &order);
        let shed = async {
            // The signed request was sent first, and a refusal would come at once.
            for _ in 0..20 {
                assert_eq!(api.place("o1").await.0, 503);
            }
            release.cancel();
            jobs.join_all().await;
        };
        assert_eq!(tokio::join!(signed, shed).0, 201);
    }

    async fn signed_webhook_needs_no_token_and_opens_nothing_else(site: Site) {
        std::fs::write(site.path("secret"), format!("\u{feff}{SECRET} \r\n")).unwrap();
        let mapping = json!({ "secret_files": { "shop": site.path("secret") } });
        restart_with(&mut site, json!({ "deliverect": mapping, "tastyigniter": mapping })).await;
        let api = &site.first;
        api.register("k1").await;
        let mut tasty = json!({
            "action": "placed",
            "order": { "order_id": 7, "processed": true, "order_time_is_asap": true },
            "order_menus": [{ "name": "Margherita", "quantity": 1, "menu_options": [] }],
        });
        for (path, header, payload) in [
            ("imports/deliverect", "x-server-authorization-hmac-sha256", &build_order("a", "MARGHERITA", 1, 0)),
            ("imports/tastyigniter", "TI-Signature", &tasty),
        ] {
            assert_eq!(send_signed(api, path, header, "wrong", payload).await, 401);
            assert_eq!(send_signed(api, "quotes", header, SECRET, payload).await, 401);
            assert_eq!(send_signed(api, path, header, SECRET, payload).await, 201);
        }
        tasty["action"] = json!("deleted");
        assert_eq!(send_signed(api, "imports/tastyigniter", "Signature", SECRET, &tasty).await, 200);
        assert_eq!(column(&api.read(&api.client, "/v1/orders").await.1, "status"), ["CANCELLED", "ASSIGNED"]);
    }
}
