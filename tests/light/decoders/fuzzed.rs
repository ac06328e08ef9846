//! Fuzzes the parsers of what users bring. The adapter's own tests fuzz device output.

use brigade_api::kitchen::placing::NewOrderBody;
use brigade_api::menu_reading::ReadingQuery;
use brigade_api::{json, parse_rfc3339, rfc3339};
use brigade_backend::import::{Mapping, import_order};
use brigade_kitchen::recipe::built_in_menu;
use brigade_simulate::order_file::{Options, OrderFile};
use brigade_testkit::fuzz::fuzz;
use brigade_web::calendar::Calendar;
use serde_json::Value;

#[test]
fn fuzzed_order_file_gives_ordered_arrivals_or_error() {
    let samples = [
        "19:00 margherita, funghi 900 1\n19:03:30 diavola # late\n",
        "0 funghi\n12.5s funghi 600\n",
        "id,date,time,name,size,quantity\n1,2015-01-01,11:38:36,Funghi,M,2\n2,2015-01-13,19:05:00,\"Jalapeño\",L,1\n",
        "Sales\n\norder;date;item;qty\n7;1/13/2015 11:38:36 PM;Funghi;1,0\n8;1/14/2015 0:10;Tonno;3\n",
        "order\ttime\titem\n7\t2027-03-28T01:59:00+01:00\tFunghi\n",
    ];
    let menu = built_in_menu();
    fuzz(samples.map(Vec::from).into(), |bytes| {
        let file = OrderFile::parse(bytes, &menu, &Options::default());
        file.map(|file| assert!(file.select_arrivals(None).0.is_sorted_by_key(|arrival| arrival.at))).is_ok()
    });
}

#[test]
fn fuzzed_menu_gives_valid_recipes_or_error() {
    let samples = [
        "Name,Price,Allergens,Bake time\nMargherita,9.50,\"gluten, milk\",90 s\nFunghi,€11,gluten,2 min\n",
        "Speisekarte\n\nName;Kategorie;Preis;Allergene\nSalami;Pizza;1.009,50 €;Milch\nCola;Getränke;2,50;\n",
    ];
    let (query, empty) =
        (ReadingQuery { currency: Some("EUR".into()), ..ReadingQuery::default() }, brigade_menu::Menu::new());
    let exported =
        brigade_menu::export_menu(&brigade_menu::collect_menu(built_in_menu().into_iter().take(2)), Default::default());
    fuzz(samples.map(Vec::from).into_iter().chain([exported]).collect(), |bytes| {
        let review = brigade_menu::read_spreadsheet(&empty, bytes, &query);
        review.changed.iter().for_each(|recipe| recipe.check().unwrap());
        review.describe_errors().is_none()
    });
}

#[test]
fn fuzzed_time_can_be_written_and_read_again() {
    let samples = [
        "2027-03-28",
        "2027-10-31 01:30",
        "20270314T190000,5+0100",
        "9999-12-31 19:00:00 UTC",
        "2027-03-14T19:00[Asia/Tokyo]",
    ];
    let calendar = Calendar::new("Europe/Berlin", "02:30").unwrap();
    fuzz(samples.map(Vec::from).into(), |bytes| {
        let Ok(wall_ms) = calendar.parse_moment(&String::from_utf8_lossy(bytes)) else { return false };
        assert!(calendar.find_day_start(calendar.find_day(wall_ms)) <= wall_ms);
        assert_eq!(parse_rfc3339(&rfc3339(wall_ms)).map(rfc3339), Some(rfc3339(wall_ms)));
        true
    });
}

#[test]
fn fuzzed_order_or_import_never_panics() {
    let read = |name: &str| {
        std::fs::read(brigade_testkit::repository().join(format!("tests/golden/imports/{name}.json"))).unwrap()
    };
    let mut mappings: std::collections::BTreeMap<_, Mapping> = json::parse(&read("mappings")).unwrap();
    let choices = r#""sizes": {"large": {"title": "Large"}}, "options": {"olives": {"title": "Olives"}, "onions": {"title": "Onions"}}"#;
    for dish in built_in_menu() {
        let offer = serde_json::from_str(&format!(r#"{{"title": "{}", {choices}}}"#, dish.title)).unwrap();
        mappings.values_mut().for_each(|mapping| mapping.menu.add_offer(dish.id.as_str(), &offer));
    }
    let order =
        br#"{"items": ["a", {"recipe": "b", "note": null, "options": [{"id": "c", "quantity": 1.5}]}], "priority": 1}"#;
    fuzz(vec![read("deliverect"), read("square"), read("tastyigniter"), order.into()], |bytes| {
        let imports = |payload: Value| {
            mappings.iter().any(|(platform, mapping)| import_order(*platform, &payload, mapping).is_ok())
        };
        json::parse::<NewOrderBody>(bytes).is_ok() || json::parse(bytes).is_ok_and(imports)
    });
}
