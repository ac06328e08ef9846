//! Tests head office's requests to kitchens, and the orders that a chain must refuse or leave in a stopped kitchen.

use brigade_protocol::exchange::ExchangeRequest;
use brigade_protocol::relay::RelayedResponse;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use super::support::{Line, POLL_MS, Site, both};

fn ask_as(line: &Line, inbox: &str) -> ExchangeRequest {
    ExchangeRequest { inbox: inbox.parse().ok(), ..line.kitchen.request() }
}

both! {
    async fn change_goes_to_one_inbox_through_any_instance(site: Site) {
        let line = site.first.register("k1").await;
        let stranger = site.first.register("k2").await;
        let other = site.another().await;
        let call = json!({ "method": "POST", "path": "/v1/kitchen/drain" });
        let sending = other.call(&other.operator, Method::POST, "/v1/kitchens/k1/requests", Some(&call));
        let serving = async {
            let request = loop {
                if let Some(request) = line.send(&ask_as(&line, "first"), POLL_MS).await.requests.pop() {
                    break request;
                }
            };
            assert_eq!((&*request.sender.name, &*request.sender.role), ("ann", "operator"));
            assert!(line.send(&ask_as(&line, "second"), 0).await.requests.is_empty(), "another process must not run it");
            assert_eq!(line.send(&ask_as(&line, "first"), 0).await.requests[0].id, request.id);
            for (line, status) in [(&stranger, 500), (&line, 200)] {
                let response = RelayedResponse { id: request.id.clone(), status, body: json!({}), time_zone: "UTC".to_owned() };
                line.send(&ExchangeRequest { responses: vec![response], ..ask_as(line, "first") }, 0).await;
            }
        };
        let ((status, response), ()) = tokio::join!(sending, serving);
        assert_eq!((status, &response["status"]), (StatusCode::OK, &json!(200)), "{response}");
        assert!(line.send(&ask_as(&line, "first"), 0).await.requests.is_empty());
    }

    async fn chain_refuses_order_that_could_go_to_the_wrong_town(site: Site) {
        let _lines = [site.first.register("k1").await, site.first.register("k2").await];
        let place = json!({ "lat": -33.9, "lon": 151.2 });
        let cases = [
            (json!({ "destination": "pickup" }), json!("kitchen")),
            (json!({ "destination": "table", "table": "7" }), json!("kitchen")),
            (json!({ "destination": "delivery" }), json!("place")),
            (json!({ "place": place }), json!("kitchen")),
            (json!({ "destination": "pickup", "kitchen": "k2" }), Value::Null),
        ];
        for (mut order, field) in cases {
            order["items"] = json!(["margherita"]);
            let (status, body) = site.first.put("/v1/orders/o1", &order).await;
            assert_eq!((status.is_success(), &body["field"]), (field.is_null(), &field), "{order}: {body}");
        }
    }

    async fn order_does_not_move_to_another_currency(site: Site) {
        let report_price = async |line: &Line, state: &str, currency: &str| {
            let mut request = line.kitchen.request();
            let report = request.report.as_mut().unwrap();
            report.state = state.to_owned();
            let offer = json!({ "title": "Margherita", "price": { "amount": 900, "currency": currency } });
            report.menu = serde_json::from_value(json!({ "margherita": offer })).unwrap();
            line.send(&request, 0).await
        };
        let mut line = site.first.register("k1").await;
        report_price(&line, "NORMAL", "EUR").await;
        site.first.place("o1").await;
        line.turn(0).await;
        let other = site.first.register("k2").await;
        for (currency, staying) in [("CZK", 1), ("EUR", 0)] {
            report_price(&other, "NORMAL", currency).await;
            assert_eq!(report_price(&line, "OUT_OF_ORDER", "EUR").await.staying.len(), staying, "{currency}");
        }
    }

    async fn stopped_kitchen_keeps_only_orders_that_no_other_could_take(site: Site) {
        let mut line = site.first.register("k1").await;
        site.first.place("free").await;
        site.first.put("/v1/orders/pickup", &json!({ "items": ["margherita"], "kitchen": "k1" })).await;
        line.turn(0).await;
        line.turn(0).await;
        let list_staying = async || {
            let mut request = line.kitchen.request();
            request.report.as_mut().unwrap().state = "OUT_OF_ORDER".to_owned();
            Vec::from_iter(line.send(&request, 0).await.staying.iter().map(ToString::to_string))
        };
        assert_eq!(list_staying().await.len(), 2);
        let _other = site.first.register("k2").await;
        assert_eq!(list_staying().await, ["pickup"]);
    }
}
