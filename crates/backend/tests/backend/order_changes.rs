//! Tests scheduled orders, retries, early cancellations and item changes.

use brigade_api::rfc3339;
use brigade_host::clock::wall_ms;
use brigade_protocol::exchange::{Booking, ItemReport, News, Progress};
use futures::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};

use super::kitchen::id;
use super::support::{Line, Site, both};

const DAY: u64 = 86_400_000;

async fn register(site: &Site, name: &str, bookings: &[Booking]) -> Line {
    let mut line = site.first.register(name).await;
    line.kitchen.report.bookings = Some(bookings.to_vec());
    line.turn(0).await;
    line
}

/// Sends a PUT request as the client.
async fn put(site: &Site, path: &str, body: Value) -> (u16, Value) {
    let (status, body) =
        site.first.call(&site.first.client, Method::PUT, &format!("/v1/orders/{path}"), Some(&body)).await;
    (status.as_u16(), body)
}

async fn book(site: &Site, order: &str, wall: u64) -> u16 {
    put(site, order, json!({ "items": vec!["funghi"; 20], "ready_at": rfc3339(wall), "guest_name": "Ann" })).await.0
}

async fn answer_change(line: &mut Line, answered: u64, item: &str, refusal: Option<&str>) {
    let change = Some(ItemReport {
        sale: Default::default(),
        items: vec![item.parse().unwrap()],
        answered,
        refusal: refusal.map(str::to_owned),
        details: None,
        handover: None,
    });
    line.kitchen.report_news(News::Order {
        order: id("o1"),
        assignment: 1,
        status: Progress::Accepted,
        reason: None,
        change,
        daily_number: None,
        reopened: false,
    });
    line.turn(0).await;
}

both! {
    async fn order_for_later_goes_to_kitchen_with_room(site: Site) {
        let due_at = wall_ms() + 3 * DAY;
        register(&site, "booked", &[Booking { due_at, pizzas: 20 }]).await;
        let mut free = register(&site, "free", &[]).await;
        let mut statuses = join_all(["o1", "o2", "o3"].map(|order| book(&site, order, due_at))).await;
        statuses.sort_unstable();
        assert_eq!(statuses, [201, 429, 429]);
        let assigned = free.turn(0).await.assignments.remove(0);
        assert_eq!((assigned.ready_wall, assigned.promise_ms.div_ceil(DAY), assigned.ticket.guest_name.reveal()), (Some(due_at), 3, "Ann"));
        for (wall, status) in [(due_at - 4 * DAY, 422), (due_at + 28 * DAY, 422), (wall_ms() + 300_000, 429), (due_at + DAY, 201)] {
            assert_eq!(book(&site, "o4", wall).await, status);
        }
    }

    async fn retry_is_recognized_until_long_after_order_has_ended(site: Site) {
        site.first.register("k1").await;
        put(&site, "o1", json!({ "items": ["funghi", "margherita"] })).await;
        let retry = json!({ "items": ["margherita", "funghi"], "promise_ms": 1_798_000 });
        assert_eq!(put(&site, "o1", json!({ "items": ["funghi"] })).await.1["field"], "items");
        site.first.delete(&site.first.client, "/v1/orders/o1").await;
        assert_eq!(put(&site, "o1", retry.clone()).await.0, 200);
        let sql = "UPDATE orders SET changed_wall = changed_wall - 3600000";
        site.first.backend.store().write(move |c| Box::pin(async move { Ok(sqlx::query(sql).execute(c).await?) })).await.unwrap();
        assert_eq!(put(&site, "o1", retry).await.1["type"], "urn:brigade:problem:order-ended");
    }

    async fn early_cancellation_stops_only_its_own_clients_order(site: Site) {
        let (api, mut line) = (&site.first, site.first.register("k1").await);
        api.delete(&api.client, "/v1/orders/o1").await;
        api.delete(&api.add_client("t2", "other").await, "/v1/orders/o2").await;
        assert_eq!(api.place("o1").await.1["status"], "CANCELLED");
        assert_eq!(api.place("o2").await.1["status"], "ASSIGNED");
        for n in 3..13 {
            let (order, path) = (format!("o{n}"), format!("/v1/orders/o{n}"));
            tokio::join!(api.place(&order), api.delete(&api.client, &path));
        }
        assert_eq!(line.turn(0).await.assignments.len(), 1);
    }

    async fn items_change_only_when_kitchen_confirms(site: Site) {
        let mut line = register(&site, "k1", &[]).await;
        site.first.place("o1").await;
        let change = async |items: &[&str]| put(&site, "o1/items", json!({ "items": items })).await.0;
        let read = async || {
            let order = site.first.get("/v1/orders/o1").await;
            json!([order["items"][0], order["requested_items"][0], order["change_refused"]])
        };
        assert_eq!([change(&[]).await, change(&["soup"]).await, change(&["funghi"]).await, change(&["funghi"]).await], [422, 422, 202, 202]);
        let number = line.turn(0).await.changes[0].number;
        answer_change(&mut register(&site, "k2", &[]).await, number, "funghi", None).await;
        assert_eq!(read().await, json!(["margherita", "funghi", null]));
        answer_change(&mut line, number, "funghi", None).await;
        assert_eq!(read().await, json!(["funghi", null, null]));
        assert_eq!((change(&["funghi"]).await, site.first.place("o1").await.0.as_u16()), (200, 200));
        change(&["margherita"]).await;
        let number = line.turn(0).await.changes[0].number;
        answer_change(&mut line, number, "funghi", Some("started")).await;
        assert_eq!(read().await, json!(["funghi", null, "started"]));
        line.kitchen.report_progress(&id("o1"), Progress::Ready);
        assert!(line.turn(0).await.changes.is_empty());
        assert_eq!(change(&["margherita"]).await, 409);
    }

    async fn waiting_order_is_changed_without_kitchen(site: Site) {
        let mut line = register(&site, "k1", &[]).await;
        site.first.place("o1").await;
        line.turn(0).await;
        line.kitchen.report_progress(&id("o1"), Progress::Returned);
        line.turn(0).await;
        assert_eq!(put(&site, "o1/items", json!({ "items": ["funghi"] })).await.0, 202);
        site.first.backend.keeper.round().await.unwrap();
        assert_eq!(site.first.get("/v1/orders/o1").await["items"], json!(["funghi"]));
    }

    async fn confirmed_change_is_repeated_after_restore(site: Site) {
        let mut line = register(&site, "k1", &[]).await;
        site.first.place("o1").await;
        put(&site, "o1/items", json!({ "items": ["funghi"] })).await;
        let number = line.turn(0).await.changes[0].number;
        answer_change(&mut line, number, "funghi", None).await;
        site.first.wait_out_old_cluster();
        let mut request = line.kitchen.request();
        request.series = id("restored");
        request.first = 1;
        let change = line.send(&request, 0).await.changes.remove(0);
        assert_eq!(json!([change.number, change.items]), json!([number + 1, ["funghi"]]));
    }

    async fn invalid_previous_items_are_rejected(site: Site) {
        register(&site, "k1", &[]).await;
        site.first.place("o1").await;
        let options = vec![json!({ "id": "olives" }); 13];
        for previous in [json!([]), json!(vec!["funghi"; 101]), json!([{ "recipe": "funghi", "options": options }])] {
            assert_eq!(put(&site, "o1/items", json!({ "items": ["funghi"], "previous_items": previous })).await.0, 422);
        }
    }

    async fn previous_items_reach_kitchen(site: Site) {
        let mut line = register(&site, "k1", &[]).await;
        site.first.place("o1").await;
        put(&site, "o1/items", json!({ "items": ["funghi"], "previous_items": ["margherita"] })).await;
        assert_eq!(json!(line.turn(0).await.changes[0].previous), json!([["margherita"]]));
    }
}
