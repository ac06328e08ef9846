//! Chapters of the script about tokens, webhooks, the audit log and holds.

use brigade_kitchen::webhooks::{Headers, Retry, Secret, SendResult, Webhook, WebhookChange};
use brigade_kitchen::{Command, Directive, HoldTarget, PizzaState, Role, Rules};
use serde_json::json;

use crate::line::Line;

pub fn set_up(line: &mut Line) {
    for is_complete in [false, true] {
        line.send_in_tenure(json!({ "note_setup": { "is_complete": is_complete } }));
    }
}

pub fn manage_tokens_and_webhooks(line: &mut Line) {
    line.call_as("root", Role::Admin);
    for (n, role) in Role::ALL.into_iter().enumerate() {
        let life_ms = (role == Role::Viewer).then_some(3_600_000);
        let new = json!({ "id": role, "name": role, "role": role, "hash": format!("{n:064x}"), "life_ms": life_ms });
        line.send(json!({ "add_token": { "new": new, "first": false, "actor": "root" } }));
    }
    line.send(json!({ "note_token_use": { "token": "operator", "hour": 472_222 } }));
    for token in ["viewer", "admin", "unknown"] {
        line.send(json!({ "revoke_token": { "token": token, "even_last": false, "actor": "root" } }));
    }
    line.send(json!({ "note_act": { "act": { "transfer": { "to": null } }, "refused": null } }));
    line.send(json!({ "note_act": { "act": { "join": { "node": 4, "peer": "box4:7300" } }, "refused": null } }));
    line.send(json!({ "note_act": { "act": { "leave": { "node": 2 } }, "refused": "too few voters" } }));
    line.send(json!({ "note_audit_sent": { "upto": 3 } }));
    deliver_webhooks(line);
}

pub fn enrol(line: &mut Line) {
    line.call_as("root", Role::Admin);
    let hash = |n: u64| format!("{:064x}", 100 + n);
    let timers = json!({ "heartbeat_ms": 100, "election_min_ms": 300, "election_max_ms": 450 });
    let node = |n: u64| {
        json!({ "node_min": 1, "peer": format!("box{n}:7300"), "api": format!("box{n}:7400"), "broker": format!("mqtts://box{n}"),
            "password": "$7$", "token": hash(n), "replaces": null, "timers": timers })
    };
    let invite = |id, purpose| json!({ "invite": { "id": id, "hash": hash(0), "purpose": purpose, "uses_max": 1, "life_ms": 60_000 } });
    let redeem = |id, n, newcomer| json!({ "redeem": { "invitation": id, "claim": hash(n), "newcomer": newcomer } });
    let devices = json!({ "devices": { "machine": hash(3), "passwords": { "arm": "$7$" } } });
    let changes = [
        json!({ "register_founder": { "claim": hash(1), "node": node(1) } }),
        invite("node", json!("node")),
        redeem("node", 2, json!({ "node": node(2) })),
        redeem("node", 5, json!({ "node": node(5) })),
        json!({ "confirm_node": { "node": 2 } }),
        json!({ "forget_node": { "node": 1 } }),
        invite("arm", json!("devices")),
        redeem("arm", 3, devices),
        json!({ "unpair": { "device": "arm" } }),
        invite("anna", json!({ "person": { "name": "Anna Rossi", "role": "operator", "is_root": false } })),
        redeem("anna", 4, json!({ "person": { "token": hash(4) } })),
        json!({ "revoke_invitation": { "invitation": "anna" } }),
        json!({ "link_backend": { "urls": ["https://office"], "token": "t", "ca": null } }),
        json!({ "change_recovery_key": { "text": "0123-4567-89ab-cdef-0123-4567-89ab-cdef", "is_rehearsed": false } }),
    ];
    for change in changes {
        line.send(json!({ "change_enrolment": change }));
    }
}

fn deliver_webhooks(line: &mut Line) {
    let change = |line: &mut Line, change| line.request(Command::ChangeWebhook(change));
    for id in ["kept", "removed"] {
        let url = "https://shop.example/hook".to_owned();
        let webhook = Webhook { id: id.into(), url, shop: None, secret: Secret([7; 32]) };
        change(line, WebhookChange::Put { webhook, rotate_secret: false });
    }
    line.order("hooked", &["plain"]);
    for (attempts, is_delivered) in [(0, false), (1, true)] {
        let result = SendResult { wall: line.kitchen().wall(), is_delivered, text: "answered".to_owned() };
        change(line, WebhookChange::RecordAttempt { id: "kept".into(), number: 1, attempts, result });
    }
    change(line, WebhookChange::Redeliver { id: "kept".into(), number: Some(1) });
    change(line, WebhookChange::Remove { id: "removed".into() });
    let webhook =
        Webhook { secret: Secret([8; 32]), ..line.kitchen().webhooks().find("kept").unwrap().webhook.clone() };
    let headers = Headers([("x-login".to_owned(), "shop".to_owned())].into());
    change(line, WebhookChange::PutWithHeaders { webhook, rotate_secret: true, headers });
    let result = SendResult { wall: line.kitchen().wall(), is_delivered: false, text: "410 Gone".to_owned() };
    let retry = Retry { jitter_pct: 7, after_ms: 60_000, is_gone: true };
    change(line, WebhookChange::RecordFailure { id: "kept".into(), number: 1, attempts: 2, result, retry });
}

pub fn hold_and_stop(line: &mut Line) {
    for (name, held) in [("ann", true), ("bob", false), ("bob", true), ("ann", false), ("bob", false)] {
        line.call_as(name, Role::Operator);
        line.send(json!({ "hold_zone": { "zone": "", "held": held, "actor": name } }));
    }
    if line.supports(Rules::SIGNED_HOLDS) {
        for (name, held) in [("ann", true), ("bob", true), ("bob", false)] {
            line.call_as(name, Role::Operator);
            let overrides = line
                .kitchen()
                .holds_on(&HoldTarget::Zone(String::new()))
                .iter()
                .map(|hold| hold.owner.clone())
                .collect();
            line.caller.as_mut().unwrap().overrides = overrides;
            line.send(json!({ "hold_zone": { "zone": "", "held": held, "actor": name } }));
        }
        line.call_as("bob", Role::Operator);
    }
    for directive in [Directive::Hold, Directive::Maintain, Directive::Drain, Directive::Resume] {
        line.direct("b2", directive);
    }
    // The oven is on hold when its pizza is done, so the pizza burns, and a person must take it out.
    line.order("held-oven", &["plain"]);
    line.until_state(PizzaState::Baking);
    let oven = line.pizza().oven.clone().expect("the pizza is in an oven").device;
    line.direct(oven.as_str(), Directive::Hold);
    line.pass(90_000);
    line.answer_all();
    line.direct(oven.as_str(), Directive::Resume);
    line.finish_work();
    // The hold is too short to explain why the robots time out.
    ["b1", "b2"].into_iter().for_each(|robot| line.device(robot).faults.slow_percent = 500);
    line.order("slow", &["plain"]);
    for held in [true, false] {
        line.pass(500);
        line.send(json!({ "hold_zone": { "zone": "", "held": held, "actor": "bob" } }));
    }
    ["b1", "b2"].into_iter().for_each(|robot| line.device(robot).faults.slow_percent = 100);
    line.finish_work();
    // The emergency stop lasts longer than the robot's watchdog allows.
    line.order("stopped", &["plain"]);
    line.pass(1_000);
    ["b1", "b2"].into_iter().for_each(|robot| line.device(robot).estop = true);
    line.pass(20_000);
    line.send(json!({ "hold_zone": { "zone": "", "held": false, "actor": "bob" } }));
}

pub fn alert_owner(line: &mut Line) {
    crate::alerts::put_phone(line, "https://phone.example/typo");
    for (state, is_delivered) in [("alarm", false), ("alarm", true), ("warning", false), ("", true)] {
        crate::alerts::record(line, "https://phone.example/typo", state, is_delivered);
    }
    crate::alerts::put_phone(line, "https://phone.example/");
    for (node, settings) in
        [(1, json!({ "backup.keep": "7" })), (2, json!({ "site.title": "\"Roma\"" })), (1, json!({}))]
    {
        line.send(json!({ "change_enrolment": { "note_settings": { "node": node, "settings": settings } } }));
    }
    for (source, token) in
        [("files", ""), ("files", "\"a\""), ("files", "\"b\""), ("admin", "\"c\""), ("connection", "null")]
    {
        let change = json!({ "source": source, "values": { "backend.token_file": token } });
        line.send(json!({ "change_enrolment": { "store_settings": change } }));
    }
}
