//! Tests that `/v1/logs` lists the same lines, whether they were stored in batches or, as by an earlier release, in rows.

use brigade_protocol::exchange::LogLine;
use serde_json::{Value, json};

use super::support::{Instance, Site, both, column};

const OLD_ROW: &str = "INSERT INTO logs (kitchen, position, wall, received_wall, event, order_id, device, line) \
                       VALUES ('k1', 1, 1, 4102444800000, 'old', 'o1', 'oven1', 'line 0')";

/// Returns the line with this number. Some names are empty, and two are too long for an index and differ only at their end.
fn write_line(number: u64) -> LogLine {
    let long = "x".repeat(4_000);
    let orders = [None, Some("o1".to_owned()), Some(format!("{long}a")), Some(format!("{long}b")), Some(String::new())];
    let devices = [None, Some("oven1"), Some("o1"), Some("Ofen \"ä\"")];
    LogLine {
        index: number + 1,
        order: orders[(number * 7 % 23 % 5) as usize].clone(),
        device: if number == 40 { Some("rare") } else { devices[(number % 13 % 4) as usize] }.map(str::to_owned),
        text: format!("line {number}"),
        ..LogLine::default()
    }
}

/// Stores one row, and 90 batches of two kitchens. Returns the kitchen, order, device and text of each line.
async fn fill(api: &Instance) -> Vec<[String; 4]> {
    let mut kitchens = [api.register("k1").await, api.register("k2").await];
    api.execute(OLD_ROW).await;
    let mut all = vec![["k1", "o1", "oven1", "line 0"].map(str::to_owned)];
    for batch in 0..90 {
        let (line, first) = (&mut kitchens[batch % 3 % 2], all.len() as u64);
        line.kitchen.logs = (first..=first + batch as u64 % 4).map(write_line).collect();
        for LogLine { order, device, text, .. } in line.kitchen.logs.clone() {
            all.push([line.kitchen.id.to_string(), order.unwrap_or_default(), device.unwrap_or_default(), text]);
        }
        line.turn(0).await;
    }
    all
}

async fn read_page(api: &Instance, filter: [&str; 3], more: &str) -> Value {
    let url = reqwest::Url::parse_with_params("http://backend", ["kitchen", "order", "device"].into_iter().zip(filter));
    api.get(&format!("/v1/logs?{}&{more}", url.unwrap().query().unwrap())).await
}

both! {
    async fn every_filter_pages_through_its_lines_in_order(site: Site) {
        let (api, long) = (&site.first, format!("{}a", "x".repeat(4_000)));
        let all = fill(api).await;
        let filters = [
            ["", "", ""], ["k1", "", ""], ["", "o1", ""], ["", "", "oven1"], ["", "", "o1"], ["", "", "rare"], ["k1", "", "rare"],
            ["k2", "", "rare"], ["k2", "o1", "oven1"], ["", &long, "Ofen \"ä\""], ["k9", "", ""],
        ];
        for filter in filters {
            let matches = |line: &&[String; 4]| filter.iter().zip(*line).all(|(wanted, value)| wanted.is_empty() || wanted == value);
            let expected: Vec<Value> = all.iter().filter(matches).map(|line| json!(line[3])).collect();
            let (mut found, mut page) = (Vec::new(), read_page(api, filter, "limit=7").await);
            while page["items"] != json!([]) {
                found.extend(column(&page, "text"));
                page = read_page(api, filter, &format!("limit=7&after={}", page["next"])).await;
            }
            assert_eq!(found, expected, "{filter:?}");
            for limit in [1, 60, 1_000] {
                let [first, last] = [false, true].map(|latest| format!("limit={limit}&latest={latest}"));
                let count = limit.min(expected.len());
                assert_eq!(column(&read_page(api, filter, &first).await, "text"), expected[..count], "{filter:?}");
                assert_eq!(column(&read_page(api, filter, &last).await, "text"), expected[expected.len() - count..], "{filter:?}");
            }
        }
    }

    async fn old_batches_are_deleted_and_their_numbers_never_return(site: Site) {
        let (api, mut line) = (&site.first, site.first.register("k1").await);
        line.kitchen.logs = (1..=500).map(write_line).collect();
        line.turn(0).await;
        api.backend.housekeeping.prune().await.unwrap();
        let page = api.get("/v1/logs?limit=1000").await;
        assert_eq!(column(&page, "text").len(), 500);
        api.execute("UPDATE log_batches SET received_wall = 1").await;
        api.backend.housekeeping.prune().await.unwrap();
        let subjects = api.backend.store().write(|c| Box::pin(async { Ok(sqlx::query("SELECT * FROM log_subjects").fetch_all(c).await?) }));
        assert_eq!((subjects.await.unwrap().len(), &api.get("/v1/logs").await["items"]), (0, &json!([])));
        line.kitchen.logs = vec![LogLine { device: Some("a\0b".to_owned()), ..write_line(501) }];
        line.turn(0).await;
        assert_eq!(column(&api.get(&format!("/v1/logs?after={}", page["next"])).await, "device"), ["a\0b"]);
    }
}
