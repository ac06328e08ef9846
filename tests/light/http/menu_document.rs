//! Tests the routes and commands for a whole menu, and orders with sides.

use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::ctl::ctl;
use crate::http::support::{Kitchen, client, send};

const MENU: &str = "Name,Kind,Category,Price,Allergens,Bake\nSmall,size,,-1.50,,2 min\nOlives,topping,,1.20,,\n\
                    Quattro Formaggi,pizza,Pizzas,11,\"gluten, milk\",3 min\n=Cola,side,Drinks,2.50,,\n";

async fn import(kitchen: &Kitchen, text: &str, more: &[&str]) -> Result<String, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), text).unwrap();
    let words = [&["menu", "import", file.path().to_str().unwrap(), "--currency", "EUR", "--yes"], more].concat();
    ctl(&kitchen.members[&1].api, &words).await.map_err(|failure| failure.to_string())
}

async fn read_document(kitchen: &Kitchen) -> Value {
    kitchen.get("/v1/menu/document").await.expect(StatusCode::OK)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn export_imports_again_without_difference() {
    let kitchen = Kitchen::open(3).await;
    let (api, dir, before) = (&kitchen.members[&1].api, tempfile::tempdir().unwrap(), read_document(&kitchen).await);
    let preview = import(&kitchen, MENU, &["--dry-run"]).await.unwrap();
    assert!(preview.contains("Taken off the menu") && preview.contains("=Cola"), "{preview}");
    assert_eq!(read_document(&kitchen).await, before);
    import(&kitchen, MENU, &["--confirm-allergens"]).await.unwrap();
    assert_eq!(read_document(&kitchen).await["menu"]["dishes"].as_object().unwrap().len(), 2);
    for name in ["menu.csv", "menu.xlsx"] {
        let path = dir.path().join(name).to_str().unwrap().to_owned();
        ctl(api, &["menu", "export", &path]).await.unwrap();
        assert_eq!(ctl(api, &["menu", "import", &path]).await.unwrap(), "The file does not differ from the menu.\n");
    }
    let csv = ctl(api, &["menu", "export"]).await.unwrap();
    assert!(csv.lines().all(|line| !line.trim_start_matches('"').starts_with('=')), "{csv}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn file_with_one_error_changes_nothing() {
    let kitchen = Kitchen::open(1).await;
    let before = read_document(&kitchen).await;
    let error = import(&kitchen, &MENU.replace("2.50", "cheap"), &[]).await.unwrap_err();
    assert!(error.contains("row 5, column Price"), "{error}");
    let error = import(&kitchen, "PK\u{3}\u{4}cut short", &[]).await.unwrap_err();
    assert!(error.contains("damaged"), "{error}");
    let error = import(&kitchen, &"x".repeat(9 << 20), &[]).await.unwrap_err();
    assert!(error.contains("larger than 8 MiB"), "{error}");
    assert_eq!(read_document(&kitchen).await, before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn second_editor_does_not_overwrite_first() {
    let kitchen = Kitchen::open(1).await;
    let seen = read_document(&kitchen).await;
    let rename = |title: &str| {
        let mut body = json!({ "revision": seen["revision"], "menu": seen["menu"] });
        body["menu"]["dishes"]["funghi"]["title"] = title.into();
        kitchen.put("/v1/menu/document", body)
    };
    let saved = rename("Porcini").await.expect(StatusCode::OK);
    assert_eq!(rename("Porcini").await.expect(StatusCode::OK), saved, "a retry changes nothing");
    rename("Champignon").await.problem(412, "version-changed");
    assert_eq!(read_document(&kitchen).await, saved);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dangerous_recipe_is_saved_with_warnings() {
    let kitchen = Kitchen::open(1).await;
    let mut recipe = kitchen.get("/v1/recipes/margherita").await.expect(StatusCode::OK);
    recipe.as_object_mut().unwrap().retain(|name, _| name != "id" && name != "version");
    recipe["allergens"] = json!(["gluten", "milk"]);
    kitchen.put("/v1/recipes/margherita", recipe.clone()).await.expect(StatusCode::OK);
    (recipe["bake_ms"], recipe["allergens"]) = (json!(180), json!(["glutten", "milk"]));
    let save = async |recipe: &Value| {
        let saved = kitchen.put("/v1/recipes/margherita", recipe.clone()).await.expect(StatusCode::OK);
        let keys = saved["warnings"].as_array().unwrap().iter().map(|warning| warning["message"]["key"].clone());
        json!([Value::from_iter(keys), saved["allergens"], saved["bake_ms"]])
    };
    let warnings = ["warning.precaution_kept", "warning.allergen_misspelt", "warning.bake_short"];
    assert_eq!(save(&recipe).await, json!([warnings, ["gluten", "glutten", "milk"], 180]));
    recipe["remove_precautions"] = json!(["allergens/gluten"]);
    let removed = save(&recipe).await;
    assert_eq!(json!([removed[0][0], removed[1]]), json!(["warning.allergen_removed", ["glutten", "milk"]]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sides_have_stock_and_need_no_device() {
    let kitchen = Kitchen::without_menu(1).await;
    import(&kitchen, MENU, &[]).await.unwrap();
    let counts = json!({ "counts": { "cola": { "level": 3, "unit": "cans" } } });
    kitchen.post("/v1/ingredients/counts", counts).await.expect(StatusCode::OK);
    let items = json!([{ "recipe": "cola", "quantity": 2 }, { "recipe": "quattro-formaggi", "size": "small" }]);
    let order = kitchen.put("/v1/orders/a", json!({ "items": items })).await.expect(StatusCode::CREATED);
    let titles: Vec<_> = order["lines"].as_array().unwrap().iter().map(|line| &line["title"]).collect();
    assert_eq!(titles, ["Quattro Formaggi", "=Cola", "=Cola"]);
    assert_eq!((order["pizzas"].as_array().unwrap().len(), &order["daily_number"]), (1, &json!(1)));
    kitchen.put("/v1/orders/b", json!({ "items": ["cola", "cola"] })).await.problem(409, "sold-out");
    kitchen.put("/v1/orders/c", json!({ "items": ["cola"] })).await.expect(StatusCode::CREATED);
    let drink = kitchen.get("/v1/orders/c").await.expect(StatusCode::OK);
    assert_eq!(json!([drink["pizzas"], drink["daily_number"]]), json!([[], 2]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_are_accepted_while_3000_dishes_are_saved() {
    let kitchen = Kitchen::open_patient(3).await;
    let rows: String = (0..3_000).map(|n| format!("Pizza {n},pizza,Group {},9,gluten,3 min\n", n % 20)).collect();
    let upload = client().post(kitchen.url(1, "/v1/menu/import-previews?keep=true&currency=EUR"));
    let preview = send(upload.body(format!("{MENU}{rows}"))).await.expect(StatusCode::OK);
    assert_eq!(preview["errors"], json!([]));
    let leader = kitchen.leader().await;
    let save = kitchen.put("/v1/menu/document", json!({ "revision": preview["revision"], "menu": preview["menu"] }));
    let order = async {
        for n in 0.. {
            kitchen.order(&format!("o{n}")).await;
            let dishes = kitchen.members[&leader].node.with_kitchen(|state| state.recipes().count());
            assert!(!(10..3_000).contains(&dishes), "only {dishes} dishes of the new menu are visible");
            if dishes > 3_000 {
                break;
            }
        }
    };
    let (saved, ()) = tokio::join!(async { save.await.expect(StatusCode::OK) }, order);
    assert_eq!(saved["menu"]["dishes"]["pizza-2999"]["title"], "Pizza 2999");
    kitchen.put("/v1/orders/last", json!({ "items": ["pizza-2999"] })).await.expect(StatusCode::CREATED);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unread_text_needs_its_own_confirmation() {
    let kitchen = Kitchen::open(1).await;
    let file = "x = free from\nName,Price,Gluten,Nuts\nRoma,8,,x\nPesto,9,,";
    let read_flags = async || {
        let document = read_document(&kitchen).await;
        ["roma", "pesto"].map(|id| document["menu"]["dishes"][id]["allergens_unconfirmed"] == true)
    };
    assert!(import(&kitchen, file, &["--free-from"]).await.unwrap().contains("x = free from"));
    let api = &kitchen.members[&1].api;
    assert!(ctl(api, &["menu", "confirm", "--yes"]).await.unwrap().contains("gluten, nuts"));
    assert!(ctl(api, &["menu", "confirm", "roma", "bari"]).await.is_err());
    assert_eq!(read_flags().await, [true, true]);
    ctl(api, &["menu", "confirm", "roma", "--yes"]).await.unwrap();
    assert_eq!(read_flags().await, [false, true]);
    import(&kitchen, file, &["--free-from", "--confirm-allergens"]).await.unwrap();
    assert_eq!(read_flags().await, [false, false]);
}
