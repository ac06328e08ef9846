//! Tests box labels. After running the tests with `UPDATE_GOLDEN=1`, inspect tests/golden/label.png and scan its QR code.

use brigade_api::Language;
use brigade_controller::label::{Label, Stock};
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::ctl::ctl;
use crate::http::site::Site;
use crate::http::support::Kitchen;

fn build_example() -> Label {
    Label {
        number: "A17".into(),
        guest_name: "Zoë Nguyễn 李明 محمد".into(),
        position: "1 of 2".into(),
        dish: "Margherita".into(),
        extras: "large, 2 x olives (left half)".into(),
        notes: vec!["без лука".into(), "^XZ~JR^XA ring twice".into()],
        allergens: vec!["gluten".into(), "milk".into()],
        code: "o1/17.0.0".into(),
        ..Label::default()
    }
}

/// Returns the pixels as a hexadecimal string, with a 1 bit for each black pixel.
fn decode_png(file: &[u8]) -> String {
    let mut reader = png::Decoder::new(std::io::Cursor::new(file)).read_info().unwrap();
    let mut dots = vec![0; reader.output_buffer_size().unwrap()];
    reader.next_frame(&mut dots).unwrap();
    dots.iter().map(|byte| format!("{:02X}", !byte)).collect()
}

#[test]
fn png_and_zpl_output_match_golden_image() {
    let (bitmap, path) = (build_example().draw(), concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/label.png"));
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(path, bitmap.encode_png()).unwrap();
    }
    let dots = decode_png(&std::fs::read(path).unwrap());
    assert!(decode_png(&bitmap.encode_png()) == dots);
    assert!(bitmap.encode_zpl() == format!("^XA^PW800^LL600\n^FO0,0^GFA,60000,60000,100,{dots}^FS\n^XZ\n"));
}

#[test]
fn allergy_is_band_across_label_and_red_in_png() {
    let bitmap = Label { avoided: vec!["nuts".into()], ..build_example() }.draw();
    let black_row = "FF".repeat(100);
    assert!(bitmap.encode_zpl().contains(&black_row) && !build_example().draw().encode_zpl().contains(&black_row));
    let mut decoder = png::Decoder::new(std::io::Cursor::new(bitmap.select_page(1).unwrap().encode_png()));
    decoder.set_transformations(png::Transformations::EXPAND);
    let mut pixels = vec![0; 3 * 800 * 600];
    decoder.read_info().unwrap().next_frame(&mut pixels).unwrap();
    assert!(pixels.chunks(3 * 800).any(|row| row == [190, 0, 0].repeat(800)));
}

#[test]
fn box_that_allergic_guest_must_not_have_gets_no_band() {
    let nuts = || vec!["nuts".to_owned()];
    let for_parent = Label { avoided_by_others: nuts(), needs_reading: true, ..build_example() };
    for label in [for_parent, Label { avoided: nuts(), conflicts: nuts(), ..build_example() }] {
        let printed = label.draw().encode_zpl();
        assert!(!printed.contains(&"FF".repeat(100)) && printed != build_example().draw().encode_zpl());
    }
}

#[test]
fn unconfirmed_allergens_are_not_printed() {
    let unconfirmed = Label { allergens_unconfirmed: true, ..build_example() };
    assert!(unconfirmed.draw().encode_png() == Label { allergens: Vec::new(), ..build_example() }.draw().encode_png());
}

#[test]
fn long_note_continues_on_labels_of_same_size() {
    for (size, dpi, start) in [
        ("100x75", 203, "^XA^PW800^LL600"),
        ("50 × 25 mm", 300, "^XA^PW591^LL295"),
        ("4x2in", 600, "^XA^PW2400^LL1200"),
    ] {
        let stock = Stock::new(Some(size), Some(dpi)).unwrap();
        let draw =
            |end| Label { notes: vec!["李".repeat(1_200) + end], ..build_example() }.draw_on(stock, Language::De);
        let (one, other) = (draw("a"), draw("b"));
        let pages = one.count_pages();
        assert!(pages > 1 && one.encode_zpl().matches(start).count() == pages, "{size}");
        assert!(one.select_page(pages).unwrap().encode_png() != other.select_page(pages).unwrap().encode_png());
    }
    assert!(Stock::new(Some("4x6"), None).unwrap_err().contains("4x6in"));
}

#[test]
fn long_note_is_not_truncated_in_any_writing_system() {
    let sample: String = ('\0'..=char::MAX).step_by(997).chain('\u{590}'..'\u{700}').collect();
    for text in ["word ".repeat(99), "x".repeat(3_000), "لا الله ﷲ لاَ".repeat(20), sample] {
        let draw = |end| Label { notes: vec![format!("{text}{end}")], ..build_example() }.draw().encode_png();
        assert!(draw('李') != draw('王'), "{text}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn label_shows_order_and_recipe_fields() {
    let (kitchen, example, file) =
        (Kitchen::without_menu(1).await, build_example(), tempfile::NamedTempFile::new().unwrap());
    let mut recipe = crate::http::audit::body("PUT", "/v1/recipes/{id}", &Value::Null);
    (recipe["title"], recipe["allergens"]) = (json!(example.dish), json!(["gluten"]));
    (recipe["sizes"], recipe["options"]) = (
        json!({ "large": { "title": "Large", "uses_pct": 150 } }),
        json!({ "olives": { "title": "Olives", "allergens": ["milk"], "quantity_max": 2 } }),
    );
    kitchen.put("/v1/recipes/m", recipe).await.expect(StatusCode::CREATED);
    let options = json!([{ "id": "olives", "quantity": 2, "part": "left" }]);
    let items = json!([{ "recipe": "m", "size": "large", "options": options, "note": example.notes[0] }, "m"]);
    let order =
        json!({ "items": items, "note": example.notes[1], "display_number": "A17", "guest_name": example.guest_name });
    let order = kitchen.put("/v1/orders/o1", order).await.expect(StatusCode::CREATED);
    let pizza = order["pizzas"][0]["id"].as_str().unwrap();
    let extras = "Large, 2 x Olives (left half)".to_owned();
    let example = Label { code: format!("o1/{pizza}"), extras, ..example };
    let expected = example.draw();
    let german = Label { position: "1 von 2".into(), extras: "Large, 2 x Olives (linke Hälfte)".into(), ..example };
    let german = german.draw_on(Stock::new(Some("57x32"), Some(300)).unwrap(), Language::De).encode_zpl();
    assert!(
        kitchen.get(&format!("/v1/pizzas/{pizza}/label?format=zpl&size=57x32&dpi=300&language=de")).await.text
            == german
    );
    assert!(kitchen.get(&format!("/v1/pizzas/{pizza}/label?format=zpl")).await.text == expected.encode_zpl());
    ctl(&kitchen.url(1, ""), &["label", pizza, "--out", file.path().to_str().unwrap()]).await.unwrap();
    assert!(std::fs::read(file.path()).unwrap() == expected.encode_png());
    let mut labels = std::collections::BTreeSet::new();
    for language in ["en", "de", "es", "fr", "it"] {
        let words = ["label", pizza, "--language", language, "--out", file.path().to_str().unwrap()];
        ctl(&kitchen.url(1, ""), &words).await.unwrap();
        assert!(labels.insert(std::fs::read(file.path()).unwrap()), "{language} has no texts of its own");
        let site: brigade_controller::config::SiteConfig =
            serde_json::from_value(json!({ "language": language })).unwrap();
        assert_eq!(site.language_code.as_deref(), Some(language));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn label_for_order_from_another_shop_returns_not_found() {
    let site = Site::open().await;
    let (owner, other) = (site.add_user("owner", "shop").await, site.add_user("other", "shop").await);
    let order = owner.ask("PUT", "/v1/orders/o1", json!({ "items": ["margherita"] })).await.expect(StatusCode::CREATED);
    let path = format!("/v1/pizzas/{}/label", order["pizzas"][0]["id"].as_str().unwrap());
    assert_eq!(owner.ask("GET", &path, Value::Null).await.header("content-type"), "image/png");
    other.ask("GET", &path, Value::Null).await.problem(404, "unknown-pizza");
    owner.ask("GET", &format!("{path}?format=gif"), Value::Null).await.problem(400, "bad-query");
}
