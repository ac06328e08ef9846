//! Tests that a row changes only the dish with its name, and that no price becomes zero.

use brigade_menu::Menu;

use crate::{import, list_allergens, review};

#[test]
fn row_does_not_overwrite_dish_whose_id_its_name_would_give() {
    let present = import(&Menu::new(), "ID,Name,Allergens\nspecial,Pesto,nuts\n");
    let changed = review(&present, "Name,Allergens\nSpecial,milk\n").changed;
    assert_eq!(list_allergens(&brigade_menu::collect_menu(changed)), ["special-2: milk"]);
}

#[test]
fn name_of_two_dishes_is_error_that_names_both() {
    let present = import(&Menu::new(), "ID,Name,Allergens\nold,Roma,nuts\nnew,Roma,milk\n");
    let error = review(&present, "Name,Allergens\nRoma,milk\n").describe_errors().unwrap();
    assert!(error.contains("could mean new or old"), "{error}");
}

#[test]
fn price_that_is_no_number_is_refused() {
    for price in ["n/a", "N/A", "#N/A", "tbd"] {
        for row in ["Roma,pizza", "Ham,topping", "Large,size"] {
            let file = format!("Name,Kind,Price\nBianca,pizza,9.00\n{row},{price}\n");
            assert!(review(&Menu::new(), &file).describe_errors().is_some(), "{file}");
        }
    }
}
