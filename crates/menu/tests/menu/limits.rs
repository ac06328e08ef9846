//! Tests large and damaged files.

use std::io::{Cursor, Write};

use brigade_api::menu::SheetFormat;
use brigade_menu::{DISHES_MAX, FILE_BYTES_MAX, Menu, export_menu};

use crate::{import, list_keys, review, write_workbook};

fn list_dishes(count: usize) -> String {
    (0..count).fold("Name,Price,Bake\n".to_owned(), |file, n| file + &format!("Pizza {n},9,3\n"))
}

fn refuse(file: impl AsRef<[u8]>) -> String {
    list_keys(&review(&Menu::new(), file).errors).join(" ")
}

#[test]
fn menu_at_limit_is_imported_and_larger_one_is_refused() {
    assert_eq!(import(&Menu::new(), list_dishes(DISHES_MAX)).len(), DISHES_MAX);
    assert_eq!(refuse(list_dishes(DISHES_MAX + 1)), "import.too_many_dishes");
}

#[test]
fn oversized_files_are_refused() {
    assert_eq!(refuse(vec![b'a'; FILE_BYTES_MAX + 1]), "import.file_too_large");
    assert_eq!(refuse(format!("Name,Price\n{}", "a\n".repeat(100_000))), "import.too_many_rows");
    assert_eq!(refuse(format!("Name,Price\n{},1", "a".repeat(9_000))), "import.row_too_large");
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    archive
        .start_file("xl/sharedStrings.xml", zip::write::SimpleFileOptions::default().compression_level(Some(1)))
        .unwrap();
    (0..50).for_each(|_| archive.write_all(&vec![b' '; 1 << 20]).unwrap());
    assert_eq!(refuse(archive.finish().unwrap().into_inner()), "import.unpacked_too_large");
}

#[test]
fn cell_in_last_row_of_worksheet_costs_no_memory() {
    let mut workbook = rust_xlsxwriter::Workbook::new();
    workbook
        .add_worksheet()
        .write_row(0, 0, ["Name", "Price"])
        .unwrap()
        .write_row(1_048_575, 0, ["Roma", "8"])
        .unwrap();
    assert_eq!(import(&Menu::new(), workbook.save_to_buffer().unwrap()).len(), 1);
}

#[test]
fn damaged_workbook_is_refused_or_read_as_it_was() {
    let menu = import(&Menu::new(), write_workbook(&[("Menu", "Name;Price\nRoma;8")]));
    let file = export_menu(&menu, SheetFormat::Xlsx);
    assert_eq!(refuse(&file[..file.len() / 2]), "import.unreadable");
    assert_eq!(refuse(b"\xD0\xCF\x11\xE0\xA1\xB1\x1A\xE1"), "import.unreadable");
    for at in (0..file.len()).step_by(37) {
        let mut damaged = file.clone();
        damaged[at] ^= 0x55;
        let review = review(&menu, damaged);
        assert!(!review.errors.is_empty() || review.is_unchanged(), "byte {at}");
    }
}

#[test]
fn huge_dish_is_refused_before_it_is_read() {
    let huge = serde_json::json!({ "title": "Roma", "params": { "x": vec![0; 200_000] } });
    let own = serde_json::json!({ "dishes": { "roma": huge } });
    let shared = serde_json::json!({ "options": { "ham": huge }, "dishes": { "roma": { "options": { "ham": {} } } } });
    for document in [own, shared] {
        let review = brigade_menu::Review::new(&Menu::new(), serde_json::from_value(document).unwrap());
        assert!(review.describe_errors().unwrap().contains("larger than 256 KiB"));
    }
}
