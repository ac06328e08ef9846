//! A seeded property test of allergens, with two real kitchens and their backend. Files, forms and guests state random parts of a hidden
//! truth, but never anything false.
//!
//! No guest may receive an allergen that they have named, unless a person has seen and accepted that conflict. With complete menus and
//! plain answers, every question must be about a real conflict or a named allergy. `FLEET_SEED` chooses another run.

mod truth;

use std::collections::BTreeMap;
use std::time::Duration;

use brigade_net::tls::Dialer;
use brigade_testkit::patience::wait_within;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, IteratorRandom};
use rand::{RngExt, SeedableRng};
use reqwest::Method;
use serde_json::{Value, json};

use crate::fleet::changes::retry;
use crate::fleet::harness::{Fleet, Plan};
use truth::{DISHES, Guest, TOPPING, Truth, draw_answer, draw_item, draw_tags, translate};

/// Orders are for later until the end of a round, so that there is time to edit and move them.
const AHEAD_MS: u64 = 20 * 60_000;
const IMPORTS: (&str, &str) =
    ("BRIGADE_BACKEND_IMPORTS", r#"{ deliverect = { locations = { l0 = "kitchen1", l1 = "kitchen2" } } }"#);

struct Day {
    fleet: Fleet,
    http: reqwest::Client,
    rng: StdRng,
    truth: Truth,
    /// True if the menus are complete and the guests' answers are plain.
    is_plain: bool,
    /// The orders that have not ended.
    guests: BTreeMap<String, Guest>,
    messages: Vec<Value>,
    counts: BTreeMap<&'static str, usize>,
}

fn list(value: &Value) -> Vec<Value> {
    value.as_array().cloned().unwrap_or_default()
}

fn write_later() -> String {
    brigade_api::rfc3339(brigade_host::clock::wall_ms() + AHEAD_MS)
}

impl Day {
    /// Sends a request to a kitchen, or else to the backend. Returns the answer, which may be a problem. A text is sent as a file.
    async fn call(&self, kitchen: Option<usize>, method: Method, path: &str, body: &Value) -> Value {
        let Some(kitchen) = kitchen else {
            let read = |problem: String| serde_json::from_str(&problem[problem.find('{').expect(&problem)..]).unwrap();
            return self
                .fleet
                .backend
                .request(method, path, body.clone())
                .await
                .unwrap_or_else(|why| read(why.to_string()));
        };
        let send = async || {
            for api in self.fleet.kitchens[kitchen].site.apis() {
                let request = self.http.request(method.clone(), format!("{api}{path}"));
                let request = match body {
                    Value::Null => request,
                    Value::String(file) => {
                        request.header("content-type", "application/octet-stream").body(file.clone())
                    }
                    _ => request.json(body),
                };
                if let Some(answer) = request.send().await.ok().filter(|answer| !answer.status().is_server_error()) {
                    return answer.json().await.ok();
                }
            }
            None
        };
        wait_within(Duration::from_secs(120), Duration::from_millis(50), path, send).await
    }

    fn count(&mut self, event: &'static str, times: usize) {
        *self.counts.entry(event).or_default() += times;
    }

    async fn import_menu(&mut self, kitchen: usize, dropped: &str) {
        let sheet = json!(self.truth.write_sheet(&mut self.rng, self.is_plain, dropped));
        let preview =
            self.call(Some(kitchen), Method::POST, "/v1/menu/import-previews?currency=EUR&law=eu", &sheet).await;
        assert_eq!(preview["errors"], json!([]), "{sheet}: {preview}");
        let body = json!({ "menu": preview["menu"], "revision": preview["revision"] });
        let saved = self.call(Some(kitchen), Method::PUT, "/v1/menu/document", &body).await;
        let path = format!("/v1/kitchens/kitchen{}", kitchen + 1);
        let has_arrived = async || {
            let shown = self.call(None, Method::GET, &path, &Value::Null).await;
            shown["report"]["statistics"]["menu_revision"] == saved["revision"]
        };
        retry("the menu at the backend", has_arrived).await;
        // The whole menu follows the report. Until it has arrived, the backend takes "may contain" for "contains".
        let path = format!("/v1/menu?kitchen=kitchen{}", kitchen + 1);
        let has_traces = async || {
            let menu = self.call(None, Method::GET, &path, &Value::Null).await;
            [&menu["items"], &menu["sold_out"]].into_iter().flat_map(list).all(|dish| self.truth.shows_traces(&dish))
        };
        if self.is_plain {
            retry("the traces at the backend", has_traces).await;
        }
    }

    /// Shows conflicts to a person, who accepts some of them.
    fn ask_person(&mut self, guest: &mut Guest, conflicts: &Value, chance: f64) -> Vec<Value> {
        for conflict in list(conflicts).iter().filter(|_| self.is_plain) {
            assert!(self.truth.needs_asking(guest, conflict), "needless: {conflict} for {guest:?}. {:?}", self.truth);
        }
        let accepted = Vec::from_iter(list(conflicts).into_iter().filter(|_| self.rng.random_bool(chance)));
        guest.accepted.extend(accepted.clone());
        accepted
    }

    /// Sends an order or an edit. If it is refused for conflicts, sends it again with a person's answer.
    async fn negotiate(
        &mut self,
        kitchen: Option<usize>,
        method: Method,
        id: &str,
        mut body: Value,
        guest: &mut Guest,
    ) -> bool {
        let path = format!("/v1/orders/{id}");
        let mut answer = self.call(kitchen, method.clone(), &path, &body).await;
        if answer.get("conflicts").is_some() {
            body["accepted_conflicts"] = json!(self.ask_person(guest, &answer["conflicts"], 0.9));
            answer = self.call(kitchen, method, &path, &body).await;
        }
        assert_ne!(answer["type"], "urn:brigade:problem:invalid", "{body}: {answer}");
        answer.get("id").is_some()
    }

    async fn place_order(&mut self) {
        let items = [draw_item(&mut self.rng), draw_item(&mut self.rng)];
        let mut guest = Guest { for_all: draw_tags(&mut self.rng, 0.25), ..Guest::default() };
        let mut body = json!({ "items": items, "avoid_allergens": guest.for_all, "ready_at": write_later(), "note": "ring twice" });
        if items[0] != items[1] && self.rng.random_bool(0.5) {
            guest.for_child = draw_tags(&mut self.rng, 0.5);
            guest.spared = Some(items[1].clone());
            body["avoid_by_item"] = json!([guest.for_child, []]);
        }
        let id = format!("o{}", self.rng.random::<u32>());
        if self.negotiate(None, Method::PUT, &id, body, &mut guest).await {
            self.guests.insert(id, guest);
        }
    }

    async fn import_order(&mut self) {
        let mut guest = Guest::default();
        let (question, answer) = draw_answer(&mut self.rng, &mut guest, self.is_plain);
        let chosen = json!([{ "plu": "a", "name": answer, "quantity": 1 }]);
        let mut extras =
            vec![json!({ "plu": "q", "name": question, "productType": 3, "quantity": 1, "subItems": chosen })];
        extras.extend(self.rng.random_bool(0.4).then(|| json!({ "plu": TOPPING, "name": "Pesto", "quantity": 1 })));
        let message = json!({
            "_id": format!("m{}", self.rng.random::<u32>()), "status": 1, "location": format!("l{}", self.rng.random_range(0..2)),
            "orderType": 1, "deliveryIsAsap": false, "pickupTime": write_later(),
            "items": [{ "plu": DISHES[..2].choose(&mut self.rng), "quantity": 1, "subItems": extras }],
        });
        let mut answer = self.call(None, Method::POST, "/v1/imports/deliverect", &message).await;
        if answer.get("conflicts").is_some() {
            let path = format!("/v1/refused-imports/{}", answer["order"].as_str().unwrap());
            let shown = self.call(None, Method::GET, &path, &Value::Null).await;
            let body = json!({ "accepted_conflicts": self.ask_person(&mut guest, &shown["conflicts"], 0.9) });
            answer = self.call(None, Method::POST, &format!("{path}/retry"), &body).await;
        }
        if let Some(id) = answer["id"].as_str() {
            self.guests.insert(id.to_owned(), guest);
            self.messages.push(message);
            self.count("imports", 1);
        }
    }

    /// Waits until an order and its edits are in a kitchen, and returns that kitchen.
    async fn find_kitchen(&self, id: &str) -> usize {
        let find = async || {
            let order = self.fleet.backend.order(id).await.ok()?;
            let is_settled = order["requested_items"].is_null() && order["status"] != "ASSIGNED";
            self.fleet.kitchens.iter().position(|kitchen| is_settled && order["kitchen"] == kitchen.name)
        };
        wait_within(Duration::from_secs(120), Duration::from_millis(50), id, find).await
    }

    /// Adds an allergy or swaps a dish, in the kitchen or at the backend.
    async fn edit_order(&mut self) {
        let Some(id) = self.guests.keys().choose(&mut self.rng).cloned() else { return };
        let mut guest = self.guests.remove(&id).unwrap();
        let kitchen = self.find_kitchen(&id).await;
        let mut items =
            list(&self.call(Some(kitchen), Method::GET, &format!("/v1/orders/{id}"), &Value::Null).await["items"]);
        let side = self.rng.random_bool(0.5).then_some(kitchen);
        let added = draw_tags(&mut self.rng, 0.3);
        guest.for_all.extend(&added);
        assert!(self.negotiate(side, Method::PATCH, &id, json!({ "avoid_allergens": added }), &mut guest).await);
        if self.rng.random_bool(0.6) {
            *items.iter_mut().choose(&mut self.rng).unwrap() = draw_item(&mut self.rng);
            self.negotiate(side, Method::PATCH, &id, json!({ "items": items }), &mut guest).await;
        }
        // An allergy that a kitchen could not report before it was cut off would be missing after a move.
        let has_arrived = async || {
            let known = list(&self.fleet.backend.order(&id).await.unwrap_or_default()["allergy"]["avoid"]);
            added.iter().all(|tag| known.contains(&json!(tag)))
        };
        retry("the allergy at the backend", has_arrived).await;
        self.guests.insert(id, guest);
    }

    async fn take_step(&mut self) {
        let kitchen = self.rng.random_range(0..2);
        match self.rng.random_range(0..12) {
            0..=2 => self.place_order().await,
            3..=4 => self.import_order().await,
            5..=7 => self.edit_order().await,
            8 => {
                let dropped = *DISHES.iter().chain(&[""; 3]).choose(&mut self.rng).unwrap();
                self.import_menu(kitchen, dropped).await;
            }
            9 if !self.is_plain => {
                let side = *DISHES[2..].choose(&mut self.rng).unwrap();
                let form = self.truth.fill_form(&mut self.rng, side);
                let saved = self.call(Some(kitchen), Method::PUT, &format!("/v1/recipes/{side}"), &form).await;
                assert_eq!(saved["id"], side, "{saved}");
            }
            _ => {
                if let Some(message) = self.messages.choose(&mut self.rng).cloned() {
                    self.call(None, Method::POST, "/v1/imports/deliverect", &message).await;
                }
            }
        }
    }

    /// Cuts a kitchen off until one of its orders has moved to the other.
    async fn move_orders(&mut self) {
        for kitchen in 0..2 {
            self.import_menu(kitchen, "").await;
        }
        while !self.guests.keys().any(|id| id.starts_with('o')) {
            self.place_order().await;
        }
        let id = self.guests.keys().rfind(|id| id.starts_with('o')).unwrap().clone();
        let kitchen = self.find_kitchen(&id).await;
        self.fleet.links[kitchen].cut();
        retry("the move", async || self.find_kitchen(&id).await != kitchen).await;
        self.fleet.links[kitchen].repair();
    }

    async fn answer_question(&mut self, kitchen: usize, incident: &Value, order: &Value, guest: &mut Guest) {
        let decision = if incident["kind"] == "allergy_unread" {
            assert!(!guest.foreign.is_empty() || !guest.for_all.is_empty(), "needless: {incident}");
            let edit = json!({ "avoid_allergens": translate(&incident["words"]) });
            assert!(self.negotiate(Some(kitchen), Method::PATCH, order["id"].as_str().unwrap(), edit, guest).await);
            self.count("unread words", 1);
            "resolved"
        } else {
            let decision = *["hand_out", "hand_out", "remake", "write_off"].choose(&mut self.rng).unwrap();
            self.ask_person(guest, &order["allergy"]["conflicts"], if decision == "hand_out" { 1.0 } else { 0.0 });
            decision
        };
        let path = format!("/v1/incidents/{}/decision", incident["id"]);
        self.call(
            Some(kitchen),
            Method::POST,
            &path,
            &json!({ "decision": decision, "actor": "ann", "reason": "asked" }),
        )
        .await;
    }

    /// Tries to hand an order out, and answers one question about it. Returns true once the order has ended.
    async fn serve(&mut self, id: &str, guest: &mut Guest) -> bool {
        let kitchen = self.find_kitchen(id).await;
        let path = format!("/v1/orders/{id}");
        let body = json!({ "read_notes": ["ring twice"] });
        self.call(Some(kitchen), Method::POST, &format!("{path}/collection"), &body).await;
        let open = self.call(Some(kitchen), Method::GET, "/v1/incidents?open=true", &Value::Null).await;
        let order = self.call(Some(kitchen), Method::GET, &path, &Value::Null).await;
        if order["status"] == "COLLECTED" {
            let received = self.truth.judge_hand_out(guest, &list(&order["items"]));
            self.count("allergens with consent", received);
            self.count(if self.is_plain { "plain hand-outs" } else { "hand-outs" }, 1);
        }
        let is_own =
            |incident: &&Value| incident["order"] == id && incident["kind"].as_str().unwrap().starts_with("allergy_");
        if let Some(incident) = list(&open["items"]).iter().find(is_own) {
            self.answer_question(kitchen, incident, &order, guest).await;
        }
        order["status"] == "COLLECTED" || order["status"] == "FAILED"
    }

    async fn serve_all(&mut self) {
        for id in self.guests.keys() {
            let kitchen = self.find_kitchen(id).await;
            let order = self
                .call(Some(kitchen), Method::PATCH, &format!("/v1/orders/{id}"), &json!({ "ready_at": null }))
                .await;
            assert_eq!(order["id"], *id, "{order}");
        }
        self.messages.clear();
        for _ in 0..3_000 {
            for (id, mut guest) in std::mem::take(&mut self.guests) {
                if !self.serve(&id, &mut guest).await {
                    self.guests.insert(id, guest);
                }
            }
            if self.guests.is_empty() {
                return;
            }
            self.fleet.run_for(Duration::from_millis(200)).await;
        }
        panic!("these orders never ended: {:?}", self.guests);
    }

    async fn run_round(&mut self, steps: usize) {
        for kitchen in 0..2 {
            self.import_menu(kitchen, "").await;
        }
        let [failover, cut] = [(); 2].map(|()| self.rng.random_range(steps / 3..steps));
        for step in 0..steps {
            self.take_step().await;
            if step == cut && !self.is_plain {
                self.move_orders().await;
            }
            if step == failover {
                self.fleet.kill_leader(self.rng.random_range(0..2)).await;
            }
        }
        // The kitchens' timing affects the draws, so this case can't be left to them.
        while !self.is_plain && self.guests.values().all(|guest| guest.foreign.is_empty()) {
            self.import_order().await;
        }
        self.serve_all().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn guest_receives_no_allergen_without_consent_and_plain_day_asks_nothing_needless() {
    let _alone = crate::fleet::ONE_FLEET.lock().await;
    let mut rng = StdRng::seed_from_u64(super::setting("FLEET_SEED").unwrap_or(1));
    let mut day = Day {
        fleet: Fleet::open(Plan { short_leases: true, settings: &[IMPORTS], ..Plan::of(2) }).await,
        http: Dialer::plain().http().timeout(Duration::from_secs(10)).build().unwrap(),
        truth: Truth::draw(&mut rng),
        rng,
        is_plain: false,
        guests: BTreeMap::new(),
        messages: Vec::new(),
        counts: BTreeMap::new(),
    };
    day.run_round(50).await;
    day.is_plain = true;
    day.run_round(25).await;
    println!("{:?}", day.counts);
    assert!(day.counts.len() == 5 && !day.counts.values().any(|count| *count == 0), "the run has proved little");
    for kitchen in &mut day.fleet.kitchens {
        kitchen.processes.stop().await;
    }
    day.fleet.backend.stop().await;
}
