//! Tests that a person with a tablet can replace a kitchen's only after-oven robot.
//!
//! The controller runs as a separate process. The devices and the tablet's server run in the test process. The simulated person sends the
//! same HTTP requests as the buttons of the tablet's page, and moves pizzas in the simulated world.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};

use brigade_device::runtime;
use brigade_device_sim::line;
use brigade_device_sim::line::{Line, LineHandle};
use brigade_device_sim::sim::{Place, World};
use brigade_net::tls::Dialer;
use brigade_protocol::Id;
use brigade_tablet::{self as human, Options, PageAccess, Station};
use brigade_testkit::process;
use process::{Kitchen, brigade, run, wait_for};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

/// A kitchen with devices, plus a tablet for the person who unloads and finishes pizzas.
struct Site {
    kitchen: Kitchen,
    line: Arc<LineHandle>,
    tablet: SocketAddr,
    stop: CancellationToken,
    http: reqwest::Client,
}

impl Site {
    fn open(doors: PageAccess) -> Self {
        let kitchen = Kitchen::open();
        let stop = CancellationToken::new();
        let name: Id = kitchen.node.kitchen.parse().unwrap();
        let mut devices = Line::built_in(name.clone(), vec![kitchen.node.broker.clone()]);
        devices.devices.retain(|d| ["robot1", "oven1", "robot3"].contains(&d.id.as_str()));
        devices.speed_pct = 6_000;
        let (broker, stopped) = (kitchen.node.broker.clone(), stop.clone());
        let (line, tablet) = kitchen.block_on(async move {
            let line = line::start(devices, stopped.clone()).unwrap();
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let tablet = listener.local_addr().unwrap();
            let device = runtime::Options::new(name, "ann".parse().unwrap(), vec![broker]);
            let options =
                Options { station: Station::AfterOven, zone: None, reach: None, device, doors, is_simulated: false };
            tokio::spawn(human::run(options, listener, None, stopped));
            (line, tablet)
        });
        let http = Dialer::plain().http().build().unwrap();
        let site = Self { kitchen, line: Arc::new(line), tablet, stop, http };
        site.adapt_recipe_to_test();
        wait_for("all four devices to be adopted", || {
            let devices = site.kitchen.devices();
            (devices.len() == 4 && devices.iter().all(|d| d["standing"] == "ADOPTED")).then_some(())
        });
        site
    }

    /// Shortens the recipe's steps, and lets a baked pizza stay in the oven for longer. This is needed because the simulated person is slow
    /// compared with the accelerated kitchen.
    fn adapt_recipe_to_test(&self) {
        let mut recipe = self.kitchen.get("/v1/recipes/margherita").body;
        let fields = recipe.as_object_mut().unwrap();
        fields.retain(|name, _| name != "id" && name != "version");
        for (name, ms) in [
            ("prep_ms", 500),
            ("transfer_ms", 5_000),
            ("bake_ms", 1_000),
            ("window_ms", 120_000),
            ("stale_ms", 600_000),
        ] {
            fields.insert(name.to_owned(), json!(ms));
        }
        assert_eq!(self.kitchen.put("/v1/recipes/margherita", recipe.to_string()).status, 200);
    }

    fn get(&self, path: &str) -> Value {
        self.kitchen.block_on(async {
            let answer = self.http.get(format!("http://{}{path}", self.tablet)).send().await.unwrap();
            answer.json().await.unwrap()
        })
    }

    fn post(&self, path: &str, body: Value) -> (u16, Value) {
        self.kitchen.block_on(post(&self.http, self.tablet, path, body))
    }

    fn person(&self) -> Value {
        self.kitchen.get("/v1/devices/ann").body
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

async fn post(http: &reqwest::Client, tablet: SocketAddr, path: &str, body: Value) -> (u16, Value) {
    let answer = http.post(format!("http://{tablet}{path}")).json(&body).send().await.unwrap();
    (answer.status().as_u16(), answer.json().await.unwrap_or_default())
}

/// A simulated person, who performs the tasks shown on the tablet until `stop` is called.
struct Person {
    stopped: Arc<AtomicBool>,
    done: Arc<Mutex<Vec<String>>>,
}

impl Person {
    fn start(site: &Site) -> Self {
        let (stopped, done) = (Arc::new(AtomicBool::new(false)), Arc::new(Mutex::new(Vec::new())));
        let (http, tablet, line) = (site.http.clone(), site.tablet, site.line.clone());
        let (is_stopped, done_tasks) = (stopped.clone(), done.clone());
        site.kitchen.block_on(async move {
            tokio::spawn(async move {
                let mut after = String::new();
                while !is_stopped.load(Ordering::Relaxed) {
                    let desk: Value =
                        http.get(format!("http://{tablet}/desk{after}")).send().await.unwrap().json().await.unwrap();
                    after = format!("?after={}", desk["change"]);
                    if desk["task"].is_object() {
                        do_step(&http, tablet, line.world(), &desk["task"], &done_tasks).await;
                    }
                }
            });
        });
        Self { stopped, done }
    }

    fn stop(&self) {
        self.stopped.store(true, Ordering::Relaxed);
    }
}

/// Starts the task if it has not been started yet. Otherwise, performs the task and reports it as done.
async fn do_step(http: &reqwest::Client, tablet: SocketAddr, world: &World, task: &Value, done: &Mutex<Vec<String>>) {
    let word = if task["state"] == "WAITING" { "start" } else { "done" };
    if word == "done" {
        let hands = Place::new("ann".parse::<Id>().unwrap(), 0);
        let oven = Place::new("oven1".parse::<Id>().unwrap(), 0);
        match task["act"].as_str().unwrap() {
            "unload" => drop(world.carry(&oven, hands).expect("the pizza is in the oven")),
            "finish" => drop(world.take_away(&hands).expect("the person is holding the pizza")),
            "discard" => drop(world.take_away(&hands).or_else(|| world.take_away(&oven))),
            other => panic!("unexpected task for this person: {other}"),
        }
        done.lock().unwrap().push(task["act"].as_str().unwrap().to_owned());
    }
    let body = json!({ "task": task["task"], "att": task["att"], "word": word });
    let (status, answer) = post(http, tablet, "/desk/word", body).await;
    assert!(status == 200 || status == 409, "{word}: {answer}");
}

#[test]
fn person_takes_over_from_lost_robot() {
    let site = Site::open(PageAccess::default());
    assert_eq!(site.person()["kind"], "human");
    // The kitchen must not schedule tasks for a person who has not started their shift.
    wait_for("the person to be unavailable", || (site.person()["mode"] == "MANUAL").then_some(()));
    assert!(site.line.kill(&"robot3".parse().unwrap()));
    wait_for("the kitchen to be unable to finish pizzas", || {
        let status = site.kitchen.get("/v1/kitchen").body["status"].to_string();
        (status.contains("OUT_OF_ORDER") && status.contains("finish")).then_some(())
    });
    site.kitchen.order("a");
    let ann = Person::start(&site);
    assert_eq!(site.post("/desk/presence", json!({ "works": true })).0, 200);
    site.kitchen.wait_until_ready("a");
    ann.stop();
    assert_eq!(*ann.done.lock().unwrap(), ["unload", "finish"]);
    assert_eq!(site.person()["successes_total"], 2);
}

#[test]
fn person_is_available_only_while_page_is_open() {
    let site = Site::open(PageAccess::default());
    site.post("/desk/presence", json!({ "works": true }));
    wait_for("the person to be available", || (site.person()["mode"] == "AUTOMATIC").then_some(()));
    // Stop sending requests to the tablet's server, as if the tablet's battery had died.
    wait_for("the person to be unavailable", || (site.person()["mode"] == "MANUAL").then_some(()));
    assert_eq!(site.person()["state"], "SUSPENDED");
    wait_for("the person to be available again", || {
        assert_eq!(site.get("/desk")["works"], true, "the page must still show the person as working");
        (site.person()["mode"] == "AUTOMATIC").then_some(())
    });
    site.post("/desk/presence", json!({ "works": false }));
    wait_for("the person to be unavailable after ending their shift", || {
        site.get("/desk");
        (site.person()["mode"] == "MANUAL").then_some(())
    });
}

#[test]
fn task_survives_page_reload_and_invalid_reports_are_refused() {
    let site = Site::open(PageAccess::default());
    assert!(site.line.kill(&"robot3".parse().unwrap()));
    site.post("/desk/presence", json!({ "works": true }));
    site.kitchen.order("a");
    let task = wait_for("a task to be shown", || Some(site.get("/desk")["task"].clone()).filter(Value::is_object));
    assert_eq!(
        (&task["act"], &task["state"], &task["from"]["values"]),
        (&json!("unload"), &json!("WAITING"), &json!({ "name": "oven1", "slot": "0" }))
    );
    let names_robot = |desk: &Value| desk["headline"]["messages"][0]["values"]["devices"] == "robot3";
    let desk = wait_for("the headline to name the dead robot", || Some(site.get("/desk")).filter(names_robot));
    assert_eq!(desk["headline"]["level"], "warning");
    let again = site.get("/desk")["task"].clone();
    assert_eq!((&again["task"], &again["att"]), (&task["task"], &task["att"]));
    let word = |word: &str, att: &Value| json!({ "task": task["task"], "att": att, "word": word, "code": "BLOCKED" });
    // Both reports must be refused. The first claims that a task is done although it was never started, and the second has the wrong
    // attempt number.
    assert_eq!(site.post("/desk/word", word("done", &task["att"])).0, 409);
    assert_eq!(site.post("/desk/word", word("start", &json!(99))).0, 409);
    assert_eq!(site.post("/desk/word", word("start", &task["att"])).0, 200);
    wait_for("the task to be running", || (site.get("/desk")["task"]["state"] == "RUNNING").then_some(()));
    assert_eq!(site.post("/desk/word", word("start", &task["att"])).0, 409);
    let mut wrong = word("failed", &task["att"]);
    wrong["code"] = json!("TIRED");
    assert_eq!(site.post("/desk/word", wrong).0, 422);
    assert_eq!(site.post("/desk/word", word("failed", &task["att"])).0, 200);
    assert_eq!(site.post("/desk/word", word("failed", &task["att"])).0, 409);
    wait_for("the failure to be counted", || (site.person()["failures_total"] == 1).then_some(()));
}

#[test]
fn tablet_refuses_wrong_tokens_and_foreign_origins() {
    let doors = PageAccess {
        names: vec!["tablet.local".to_owned()],
        token: Some(PageAccess::digest("a token of this tablet")),
    };
    let site = Site::open(doors);
    let send = |change: &dyn Fn(reqwest::RequestBuilder) -> reqwest::RequestBuilder| {
        let request = site.http.post(format!("http://{}/desk/presence", site.tablet)).json(&json!({ "works": true }));
        site.kitchen.block_on(async { change(request).send().await.unwrap().status().as_u16() })
    };
    let token = "a token of this tablet";
    assert_eq!(send(&|r| r), 401);
    assert_eq!(send(&|r| r.bearer_auth("another token")), 401);
    assert_eq!(send(&|r| r.bearer_auth(token).header("origin", "http://elsewhere.example")), 403);
    assert_eq!(send(&|r| r.bearer_auth(token).header("origin", "null")), 403);
    // DNS rebinding: a foreign host name resolves to this machine.
    assert_eq!(send(&|r| r.bearer_auth(token).header("host", "elsewhere.example")), 421);
    // Any website can make a browser submit a form to this server, but a form can't have a JSON content type.
    let form = site.http.post(format!("http://{}/desk/presence", site.tablet)).body("{\"works\":true}");
    let form = form.header("content-type", "text/plain").bearer_auth(token);
    assert_eq!(site.kitchen.block_on(async { form.send().await.unwrap().status().as_u16() }), 422);
    let own = |r: reqwest::RequestBuilder| r.header("host", "tablet.local").header("origin", "https://tablet.local");
    assert_eq!(send(&|r| own(r).bearer_auth(token)), 200);
    let page = site.kitchen.block_on(async { site.http.get(format!("http://{}/", site.tablet)).send().await.unwrap() });
    let policy = page.headers()["content-security-policy"].to_str().unwrap().to_owned();
    assert!(policy.starts_with("default-src 'none'") && page.status() == 200, "{policy}");
}

#[test]
fn page_on_non_loopback_address_requires_long_token() {
    let refused = run(brigade(&["human", "--id", "ann", "--listen", "0.0.0.0:0"]));
    assert_eq!(refused.code(), 1);
    assert!(refused.stderr.contains("add a --token-file"), "{}", refused.stderr);
    static COUNT: AtomicU32 = AtomicU32::new(0);
    let file = std::env::temp_dir().join(format!(
        "brigade-short-{}-{}",
        std::process::id(),
        COUNT.fetch_add(1, Ordering::Relaxed)
    ));
    std::fs::write(&file, "short\n").unwrap();
    let refused =
        run(brigade(&["human", "--id", "ann", "--listen", "0.0.0.0:0", "--token-file", &file.to_string_lossy()]));
    std::fs::remove_file(&file).unwrap();
    assert!(refused.stderr.contains("too short"), "{}", refused.stderr);
}
