//! Tests the catalogues of Square and Loyverse, with all their headings.

use brigade_menu::Menu;
use serde_json::json;

use crate::{answer, describe_reading, import, list_keys, list_statements, review, save, show};

const LOYVERSE: &str = "Handle,SKU,Name,Category,Description,Sold by weight,Option 1 name,Option 1 value,Option 2 name,Option 2 value,\
    Option 3 name,Option 3 value,Cost,Barcode,SKU of included item,Quantity of included item,Track stock,\
    Available for sale [Mall],Price [Mall],In stock [Mall],Low stock [Mall],\
    Available for sale [Pier],Price [Pier],In stock [Pier],Low stock [Pier],Modifier - \"Extras\",Tax - \"VAT\" (7%),Allergens\n\
    cola,1,Cola,Drinks,,N,,,,,,,0.80,4001,,,Y,Y,3.00,12.000,,Y,variable,,,N,Y,\n\
    roma,2,Roma,Pizzas,,N,Size,Small,Base,Thin,,,0.00,,9,1.000,N,Y,8.00,,,N,8.00,,,Y,Y,milk\n\
    ,,,,,,,,,,,,,,10,0.120,,,,,,,,,,,,\n\
    roma,3,,,,,,Large,,Thin,,,0.00,,,,,Y,11.00,,,Y,12.00,,,,,";

fn write_square(description: &str) -> String {
    let local = |name| {
        ["Enabled", "Current Quantity", "New Quantity", "Stock Alert Enabled", "Stock Alert Count", "Price"]
            .map(|start| format!("{start} {name}"))
            .join(",")
    };
    let row = |item: &str, categories: &str, price: &str, pier: &str| {
        format!(
            "#item,T1,{item},S-1,{description},\"{categories}\",,,,,,visible,Prepared food and beverage,,,,N,N,Y,Y,{price},,N,,N,,Y,,,Y,4,,,,,{pier},Y,Y\n"
        )
    };
    let headings = format!(
        "Reference Handle,Token,Item Name,Variation Name,SKU,Description,Categories,Reporting Category,SEO Title,SEO Description,Permalink,\
         GTIN,Square Online Item Visibility,Item Type,Weight (lb),Social Media Link Title,Social Media Link Description,Shipping Enabled,\
         Self-serve Ordering Enabled,Delivery Enabled,Pickup Enabled,Price,Online Sale Price,Archived,Sellable,Contains Alcohol,Stockable,\
         Auto Add Item to Check,Option Name 1,Option Value 1,{},{},Modifier Set - Toppings 16 inch,Tax - Sales (8%)\n",
        local("Mall"),
        local("Pier 9")
    );
    [
        headings,
        row("Roma,Small", "Offers, Food > Pizzas (ABCDEFGHIJKLMNOPQRSTUV23)", "8.00", "Y,,,,,"),
        row("Roma,Large", "", "11.00", "Y,,,,,12.00"),
        row("Cola,Regular", "Drinks > Cold", "variable", "N,,,,,"),
    ]
    .concat()
}

#[test]
fn square_gives_general_prices_or_those_of_location() {
    for (location, surcharge, count) in [(None, 300, 2), (Some("Mall"), 300, 2), (Some("pier 9"), 400, 1)] {
        let review = answer(&Menu::new(), write_square(""), json!({ "location": location }));
        assert_eq!(list_keys(&review.warnings).contains(&"warning.locations"), location.is_none());
        let menu = save(&Menu::new(), review);
        let roma = show(&menu, "roma");
        assert_eq!(list_statements(&menu), vec![""; count], "{location:?}");
        assert_eq!(
            json!([roma["category"], roma["price"]["amount"], roma["sizes"]["large"]["surcharge"]]),
            json!(["Pizzas", 800, surcharge])
        );
        assert_eq!(roma["sizes"].as_object().unwrap().len(), 2);
    }
}

#[test]
fn prose_in_export_stays_unread() {
    for file in [
        write_square("Pesto"),
        write_square("").replace("S-1", "con noci"),
        write_square("").replace("Offers", "Offers (H)"),
    ] {
        assert_eq!(list_statements(&import(&Menu::new(), &file)), ["unconfirmed"; 2], "{file}");
    }
}

#[test]
fn loyverse_with_differing_locations_needs_one() {
    assert_eq!(list_keys(&review(&Menu::new(), LOYVERSE).errors), ["import.which_location"]);
    assert_eq!(describe_reading(LOYVERSE).locations, ["Mall", "Pier"]);
    for (location, price, sizes) in [("Mall", 800, &["large-thin", "small-thin"][..]), ("Pier", 1_200, &["large-thin"])]
    {
        let menu = save(&Menu::new(), answer(&Menu::new(), LOYVERSE, json!({ "location": location })));
        let roma = show(&menu, "roma");
        assert_eq!(list_statements(&menu), ["", "milk"]);
        assert_eq!(roma["price"]["amount"], price);
        assert_eq!(Vec::from_iter(roma["sizes"].as_object().unwrap().keys().map(String::as_str)), sizes);
    }
}
