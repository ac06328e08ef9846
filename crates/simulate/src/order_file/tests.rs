use jiff::civil::date;

use brigade_kitchen::recipe::built_in_menu;

use super::*;

/// One row per pizza.
const EXPORT: &str = "id,date,time,name,size,type,price\n\
                      1,2015-01-01,11:38:36,Funghi,M,veggie,13.25\n\
                      2,2015-01-01,12:57:40,Jalapeño,L,hot,16.0\n\
                      2,2015-01-01,12:57:40,Jalapeño,L,hot,16.0\n\
                      3,2015-01-13,19:05:00,Quattro Formaggi,S,veggie,20.75\n";

fn parse_with(text: impl AsRef<[u8]>, options: &Options) -> Result<OrderFile, String> {
    OrderFile::parse(text.as_ref(), &built_in_menu(), options).map_err(|error| error.to_string())
}

fn parse(text: impl AsRef<[u8]>) -> OrderFile {
    parse_with(text, &Options::default()).unwrap()
}

fn list_times(file: &OrderFile) -> Vec<Millis> {
    file.select_arrivals(None).0.iter().map(|arrival| arrival.at / 1_000).collect()
}

fn assert_note(file: &OrderFile, part: &str) {
    assert!(file.notes.iter().any(|note| note.contains(part)), "{part:?} is not in {:?}", file.notes);
}

#[test]
fn export_is_grouped_into_orders_and_unknown_dishes_get_default_times() {
    let file = parse(EXPORT);
    assert_eq!(file.describe(), "Read 3 orders with 4 pizzas on 2 days, from 2015-01-01 to 2015-01-13.");
    let items: Vec<&str> = file.orders.iter().flat_map(|order| &order.arrival.items).map(|id| id.as_str()).collect();
    assert_eq!(items, ["funghi", "jalapeno", "jalapeno", "quattro-formaggi"]);
    assert_eq!(list_times(&file), [0, 4_744, 12 * 86_400 + 26_784]);
    assert_eq!(file.orders[1].sizes, ["L", "L"]);
    assert_eq!((file.added.len(), file.added[0].bake_ms), (1, 184_000));
    assert_note(&file, "1 dish with 2 pizzas (Jalapeño). They get default times: prep 62 s, bake 184 s, finish 36 s");
    assert_note(&file, "Sizes (L, M, S) do not change the times");
}

#[test]
fn export_in_other_forms_gives_same_orders() {
    let american = "Sales report, 2015\n\nOrder #,Order Date,Item Name,Size,Qty,Price\n\
                    1,1/1/2015 11:38:36 AM,Funghi,M,1,$13.25\n2,1/1/2015 12:57:40 PM,Jalapeño,L,2,\"$1,016.00\"\n\
                    3,1/13/2015 7:05 PM,Quattro Formaggi,S,1,$20.75\nTotal,,,,4,\n";
    let german = "\u{feff}sep=;\r\nBestellung;Datum;Uhrzeit;Artikel;Größe;Menge;Preis\r\n\
                  3;13.01.15;19:05;Quattro Formaggi;S;1,0;20,75\r\n;;;;;;\r\n1;01.01.15;11:38:36;Funghi;M;1,0;13,25\r\n\
                  2;01.01.15;12:57:40;Jalapeño;L;1,0;16\r\n2;;;JALAPEN\u{303}O;L;1,0;16\r\n";
    let utf16 = format!("\u{feff}{}", EXPORT.replace(',', "\t")).encode_utf16().flat_map(u16::to_le_bytes).collect();
    let windows: Vec<u8> = EXPORT.chars().map(|c| c as u8).collect();
    let stamped = EXPORT.replace("date,time", "timestamp").replace("-01,", "-01T").replace("-13,", "-13T");
    let named = EXPORT.replace("2015-01-01", "1 Jan 2015").replace("2015-01-13", "\"Tue, January 13, 2015\"");
    let texts = [american, german, &EXPORT.replace('\n', "\r"), &stamped, &named].map(|text| text.as_bytes().to_vec());
    // Prices stay as they are written.
    let list = |file: OrderFile| Vec::from_iter(file.orders.into_iter().map(|order| (order.arrival, order.sizes)));
    for bytes in texts.into_iter().chain([utf16, windows.clone()]) {
        assert_eq!(list(parse(&bytes)), list(parse(EXPORT)), "{}", String::from_utf8_lossy(&bytes));
    }
    assert_note(&parse(windows), "Windows-1252");
    assert_note(&parse(american), "Left out 1 row with a total or a remark, first in line 7.");
}

#[test]
fn ambiguous_or_broken_file_is_rejected_with_line_and_cause() {
    let table = |rows: &str| format!("date,time,dish,qty\n\n{rows}");
    let cases = [
        (table("1/2/2015,18:00,a,1"), "line 3: \"1/2/2015\" could be day/month or month/day: use --date-order"),
        (table("13/2/2015,18:00,a,1\n2/13/2015,18:00,a,1"), "line 4: \"2/13/2015\" has the month first, but line 3"),
        (table("15-01-13,18:00,a,1"), "could begin or end with the year"),
        (table("42005,18:00,a,1"), "line 3: \"42005\" is a number, not a date"),
        (table("2015-02-30,18:00,a,1"), "\"2015-02-30\" is not a date"),
        (table("2015-01-01,18.00,a,1"), "line 3: \"18.00\" could be a time of day or a number"),
        (table("2015-01-01,13:00 AM,a,1"), "is not a time of day"),
        (table("2015-01-01,,a,1"), "line 3: the row has no time"),
        (table("2015-01-01,18:00,,1"), "line 3: the row has no dish"),
        (table("2015-01-01,18:00,a,1.000"), "could be 1 or 1000"),
        (table("2015-01-01,18:00,a,half"), "is not a quantity"),
        (table("2015-01-01,18:00,a,1,5"), "more cells than the header"),
        (table("2015-01-01,18:00,\"a,1\n2015-01-01,18:05,b,1"), "line 3: a quote is not closed"),
        (table(""), "the file has no orders"),
        ("date,dish\n2015-01-01,a".into(), "has no time of day"),
        ("date,dish\n2015-01-01 00:00,a\n2015-01-02 00:00,a".into(), "every order is at 00:00"),
        ("time,name,Name\n18:00,a,b".into(), "two columns are named"),
        ("time,what\n18:00,a".into(), "can't tell which column has the dish. Line 1 has \"time\", \"what\""),
        ("2015 sales\nwhen,what\n18:00,a".into(), "Line 2 has \"when\", \"what\""),
        ("7pm funghi".into(), "line 1: \"7pm\" is not a number of seconds"),
        ("PK\x03\x04".into(), "save it as CSV"),
        ("18.00 funghi\n18.03 funghi".into(), "line 1: \"18.00\" could be a time of day or a number of seconds"),
        ("1900 funghi".into(), "write 19:00 or 1900s"),
        ("19:00 funghi 2".into(), "\"2\" could be a quantity or a promise"),
        ("19:00 funghi 1200 5 diavola".into(), "line 1: there are extra words"),
        ("22:30 funghi\n11:30 funghi".into(), "line 2: the time goes back from 22:30 to 11:30"),
        ("time,dish\n22:30,a\n11:30,a".into(), "line 3: the time goes back from 22:30 to 11:30"),
        ("0 margherita\n5 hawaii".into(), "line 2: \"hawaii\" is not on the menu"),
        ("19:00 funghi\n90 funghi".into(), "line 2: can't mix seconds and times of day: use one format throughout"),
        ("2015-01-01 19:00 funghi\n19:05 funghi".into(), "can't mix times with and without a date"),
    ];
    for (text, cause) in cases {
        let error = parse_with(&text, &Options::default()).unwrap_err();
        assert!(error.contains(cause), "{text:?}: {error}");
    }
}

#[test]
fn options_name_columns_date_order_zone_and_ignored_rows() {
    let text = "Wann,Was,Category\n1/2/2015 23:30Z,funghi,Pizza\n1/2/2015 23:31Z,Cola,Drinks";
    let mut options = Options {
        columns: "date=wann,dish=Was".parse().unwrap(),
        date_order: Some(DateOrder::Dmy),
        ignored: vec!["drinks".into()],
        sides: vec!["Water".into()],
        zone: Some(TimeZone::get("America/Chicago").unwrap()),
    };
    let described = parse_with(text, &options).unwrap().describe();
    assert_eq!(described, "Read 1 order with 1 pizza on 2015-02-01, from 17:30 to 17:30.");
    options.ignored.push("fanta".into());
    assert!(parse_with(text, &options).unwrap_err().contains("no dish or category is named \"fanta\""));
    assert!(parse_with(EXPORT, &options).unwrap_err().starts_with("no column is named \"wann\""));
}

#[test]
fn refunds_are_left_out_and_reused_numbers_begin_new_orders() {
    let file = parse(
        "order,date,dish,qty,Void?\n1,2015-01-01 22:00,a,1,false\n1,2015-01-01 22:05,a,1,false\n\
         2,2015-01-01 22:06,a,-1,false\n3,2015-01-01 22:07,a,1,true\n1,2015-01-02 00:30,a,3,false",
    );
    assert_eq!(file.orders.iter().map(|order| order.arrival.items.len()).collect::<Vec<_>>(), [2, 3]);
    assert_note(&file, "Left out 2 rows with a cancellation");
    assert_eq!(file.list_days(), [(date(2015, 1, 1), &file.orders[..])], "a late evening is one day");
}

#[test]
fn dishes_keep_their_names_and_get_distinct_ids_unless_menu_has_their_size() {
    let mut menu = built_in_menu();
    menu[0].id = "funghi-xl".parse().unwrap();
    let text = "time,dish,size\n18:00,Funghi,XL\n18:00,Funghi,S\n18:00,披萨,\n18:00,пицца,\n18:00,a\x1b[0m,";
    let file = OrderFile::parse(text.as_bytes(), &menu, &Options::default()).unwrap();
    let ids: Vec<&str> = file.orders[0].arrival.items.iter().map(|id| id.as_str()).collect();
    assert_eq!(ids, ["funghi-xl", "funghi", "item", "item-2", "a-0m"]);
    assert_note(&file, "(披萨, пицца, a [0m)");
}

#[test]
fn list_in_seconds_is_sorted_and_has_promise_and_priority() {
    let (arrivals, calendar) =
        parse("# evening\n90 funghi,diavola 1200 5\n0 margherita  # first\n").select_arrivals(None);
    assert_eq!(arrivals.iter().map(|arrival| arrival.at).collect::<Vec<_>>(), [0, 90_000]);
    assert_eq!((arrivals[1].promise_ms, arrivals[1].priority), (Some(1_200_000), 5));
    assert!(calendar.is_none());
}

#[test]
fn list_with_times_of_day_continues_across_midnight() {
    let file = parse("# Friday: late\n23:50 funghi\n23:40:30 funghi\n00:10 diavola\n0:20 funghi");
    assert_eq!(list_times(&file), [0, 570, 1_770, 2_370]);
    assert_eq!(crate::time_of_day::format(file.select_arrivals(None).1.unwrap().start_ms), "23:40");
}

#[test]
fn list_is_read_as_editors_save_it() {
    let expected = parse("19:00 margherita,funghi 1200 0\n19:05 diavola\n").orders;
    assert_eq!(parse("\u{feff}# time,recipe\r19:00 margherita, funghi 1200 0\r19:05\tdiavola\r").orders, expected);
    assert_eq!(list_times(&parse("2015-01-01 22:30 funghi\n2015-01-02T11:30 funghi")), [39_600, 86_400]);
    assert_eq!(list_times(&parse("1900s funghi 2s\n30000000 funghi")), [1_900, 30_000_000]);
    assert_eq!(parse("18 funghi\n21 funghi").describe(), "Read 2 orders with 2 pizzas within 3 seconds.");
    assert_note(&parse("20:00 funghi\n19:00 funghi"), "In line 2, the time goes back from 20:00 to 19:00");
}

#[test]
fn split_dishes_are_added_up_and_cancelled_order_is_left_out_whole() {
    let read =
        |name| std::fs::read(format!("{}/../../tests/golden/inputs/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    assert!(parse(read("orders-toast-split.csv")).describe().starts_with("Read 2 orders with 2 pizzas"));
    assert!(parse(read("orders-shopify-cancelled.csv")).describe().starts_with("Read 2 orders with 5 pizzas"));
    let by_status = Options { columns: "status=Financial Status,cancelled=".parse().unwrap(), ..Options::default() };
    let file = parse_with(read("orders-shopify-cancelled.csv"), &by_status).unwrap();
    assert!(file.describe().starts_with("Read 2 orders with 5 pizzas"));
    let thirds = format!("order,time,dish,qty\n{}", "1,18:00,Funghi,0.333\n".repeat(6));
    assert!(parse(thirds).describe().contains("with 2 pizzas"));
}

#[test]
fn quantity_with_three_decimals_follows_decimal_mark_of_prices() {
    let sales = include_str!("../../../../tests/golden/inputs/orders-loyverse.csv");
    let refunded = format!("{sales}24/07/2026 19:30,1-1004,Refund,Pizzas,10002,Funghi,,1.000,9.50,Closed\n");
    for file in [sales, &refunded, &sales.replace(',', ";").replace('.', ",")] {
        assert!(parse(file).describe().starts_with("Read 2 orders with 4 pizzas"), "{file}");
    }
    let mixed = parse_with("time;dish;qty;price\n18:00;Funghi;1.000;9,50", &Options::default());
    assert!(mixed.err().unwrap().contains("could be 1 or 1000"));
}

#[test]
fn date_with_time_is_preferred_and_header_is_not_asked_for_again() {
    let export = "date,datetime,coffee_name\n2024-03-01,2024-03-01 10:15:50,a\n2024-03-01,2024-03-01 10:16:00,a\n";
    let error = parse_with(export, &Options::default()).err().unwrap();
    assert!(error.contains("Name it as in --columns") && !error.contains("header row"), "{error}");
    assert_eq!(list_times(&parse(export.replace("coffee_name", "dish"))), [0, 10]);
}
