//! Tests what the kitchen keeps for a new leader or a new node: the results of alerts, and the nodes' settings.

use brigade_kitchen::enrolment::EnrolmentChange;
use brigade_kitchen::webhooks::{AlertAttempt, Notice, Secret, SendResult, Webhook, WebhookChange, WebhookRow};
use brigade_kitchen::{Command, Kitchen};

use crate::line::Line;

const URL: &str = "https://phone.example/";

pub fn put_phone(line: &mut Line, url: &str) {
    let shop = Some("#alerts".to_owned());
    let webhook = Webhook { id: "phone".into(), url: url.into(), shop, secret: Secret([7; 32]) };
    line.request(Command::ChangeWebhook(WebhookChange::Put { webhook, rotate_secret: false }));
}

pub fn record(line: &mut Line, url: &str, state: &str, is_delivered: bool) {
    let attempt = AlertAttempt {
        id: "phone".into(),
        url: url.into(),
        headers: Default::default(),
        notice: Notice { order: "#headline".into(), reference: state.into(), ..Notice::default() },
        result: SendResult { wall: line.kitchen().wall(), is_delivered, text: "answered".into() },
        retry: Default::default(),
        is_last: false,
    };
    line.request(Command::ChangeWebhook(WebhookChange::RecordAlert(Box::new(attempt))));
}

fn read_phone(line: &Line) -> &WebhookRow {
    line.kitchen().webhooks().find("phone").unwrap()
}

#[test]
fn receiver_knows_only_what_has_reached_its_present_address() {
    let mut line = Line::new(1, 1, 1, 1);
    put_phone(&mut line, URL);
    (0..3).for_each(|_| record(&mut line, URL, "alarm", false));
    assert!(read_phone(&line).alerts.is_failing());
    assert_eq!((read_phone(&line).alerts.find_told("#headline"), read_phone(&line).counts), (None, [1, 0, 0]));
    assert_eq!(line.kitchen().webhooks().list_due_deliveries("phone", u64::MAX).count(), 0);
    record(&mut line, URL, "warning", true);
    assert_eq!(
        (read_phone(&line).alerts.find_told("#headline"), read_phone(&line).counts),
        (Some("warning"), [0, 1, 1])
    );
    put_phone(&mut line, "https://other.example/");
    record(&mut line, URL, "warning", true);
    assert_eq!(read_phone(&line).alerts.find_told("#headline"), None);
    line.assert_sound();
}

#[test]
fn setting_outlives_the_nodes_until_its_last_holder_removes_it() {
    let mut line = Line::new(1, 1, 1, 1);
    let read = |kitchen: &Kitchen| kitchen.enrolment().settings()?.kitchen.get("key").cloned();
    let mut note = |node, value: Option<&str>| {
        let settings = value.map(|value| ("key".to_owned(), value.to_owned())).into_iter().collect();
        line.request(Command::ChangeEnrolment(EnrolmentChange::NoteSettings { node, settings }));
        let restored = line.kitchen().clone().restored(2, 5_000_000).unwrap();
        assert_eq!(read(&restored), read(line.kitchen()));
        read(&restored).unwrap_or_default()
    };
    let edits = [(1, Some("a")), (2, None), (2, Some("b")), (1, Some("a")), (2, None), (1, None)];
    assert_eq!(edits.map(|(node, value)| note(node, value)), ["a", "a", "b", "b", "a", ""]);
}
