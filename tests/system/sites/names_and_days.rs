//! Tests the `[site]` section: the title and the business day.

use brigade_api::{parse_rfc3339, rfc3339};
use brigade_controller::config::SiteConfig;

use crate::sites::process::{Kitchen, Node, brigade, run, wait_for};

#[test]
fn changing_title_preserves_data() {
    let mut kitchen = Kitchen::open();
    kitchen.order("a");
    assert_eq!(kitchen.get("/v1/kitchen").body["title"], "k1");
    kitchen.restart_with("site.title = 'Da Niccolò'");
    wait_for("the title", || kitchen.ctl(&["status"]).contains("Da Niccolò (k1)").then_some(()));
    assert_eq!(kitchen.get("/v1/orders/a").status, 200);
}

#[test]
fn business_day_follows_daylight_saving_time() {
    for (day_starts_at, text, expected) in [
        ("00:00", "2026-12-17", "2026-12-17T06:00:00Z"),
        ("04:00", "2026-03-07", "2026-03-07T10:00:00Z"),
        ("04:00", "2026-03-08", "2026-03-08T09:00:00Z"),
        ("02:30", "2026-03-08", "2026-03-08T08:00:00Z"),
        ("01:30", "2026-11-01", "2026-11-01T06:30:00Z"),
        ("04:00", "2026-12-17T00:00:00-06:00", "2026-12-17T06:00:00Z"),
        ("04:00", "2026-12-17T00:00:00+05:30", "2026-12-16T18:30:00Z"),
    ] {
        let site = SiteConfig {
            time_zone: "America/Chicago".into(),
            day_starts_at: day_starts_at.into(),
            ..SiteConfig::default()
        };
        assert_eq!(site.parse_timestamp("from", Some(text)).ok().flatten(), parse_rfc3339(expected), "{text}");
    }
}

#[test]
fn export_and_audit_log_use_business_days() {
    // With these settings, the business day for a given date does not start until that date has already ended in UTC.
    let site = "site = { time_zone = 'Pacific/Honolulu', day_starts_at = '23:00' }\n";
    let kitchen = Kitchen::open_with(|node| node.more.insert_str(0, site)).with_devices();
    kitchen.order("late-guest");
    kitchen.wait_until_ready("late-guest");
    let today = &rfc3339(brigade_host::clock::wall_ms())[..10];
    for command in [&["food-safety", "export"][..], &["audit"]] {
        let finds = |range: &[&str]| kitchen.ctl(&[command, range].concat()).contains("late-guest");
        assert!(finds(&["--to", today]) && !finds(&["--from", today]));
        assert!(finds(&["--from", "1970-01-01T00:00:00+01:00", "--to", "9999-12-31"]));
    }
}

#[test]
fn check_reports_each_invalid_site_key() {
    let dir = tempfile::tempdir().unwrap();
    let more =
        "site = { title = ' ', time_zone = 'Chicago', day_starts_at = '25:00', demo_url = 'http://10.0.0.1:7409' }"
            .to_owned();
    let config = Node { more, ..Node::new(dir.path().join("data")) }.write("node.toml");
    let said = run(brigade(&["controller", "--check", "--config", &config.to_string_lossy()])).stderr;
    assert!(
        ["site.title", "site.time_zone", "site.day_starts_at", "site.demo_url"].iter().all(|key| said.contains(key)),
        "{said}"
    );
}
