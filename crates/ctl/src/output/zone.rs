//! The time zone in which a command prints times: the kitchen's, once a response has named it, or else this machine's.

use std::cell::RefCell;

use jiff::Timestamp;
use jiff::tz::TimeZone;

tokio::task_local! {
    static SHOWN: RefCell<Shown>;
}

#[derive(Default)]
struct Shown {
    kitchen: Option<TimeZone>,
    has_printed_time: bool,
}

/// Runs a command. Returns its result, and a note if it has printed times that this machine's clock shows differently.
pub async fn follow_kitchen<T>(command: impl Future<Output = T>) -> (T, Option<String>) {
    SHOWN.scope(RefCell::default(), async { (command.await, SHOWN.with(|shown| describe(&shown.borrow()))) }).await
}

pub(crate) fn learn_zone(name: &str) {
    if let Ok(zone) = TimeZone::get(name) {
        // Other commands than `ctl` use its client too, and print no times.
        let _ = SHOWN.try_with(|shown| shown.borrow_mut().kitchen = Some(zone));
    }
}

pub(crate) fn use_zone() -> TimeZone {
    let kitchen = SHOWN.try_with(|shown| {
        let mut shown = shown.borrow_mut();
        shown.has_printed_time |= shown.kitchen.is_some();
        shown.kitchen.clone()
    });
    kitchen.ok().flatten().unwrap_or_else(TimeZone::system)
}

/// Names the zone of the printed times, such as `Europe/Berlin`.
pub(crate) fn name_zone() -> String {
    let zone = use_zone();
    zone.iana_name().map_or_else(|| format!("UTC{}", zone.to_offset(Timestamp::now())), str::to_owned)
}

fn describe(shown: &Shown) -> Option<String> {
    let now = Timestamp::now();
    let zone = shown.kitchen.as_ref().filter(|zone| zone.to_offset(now) != TimeZone::system().to_offset(now))?;
    shown
        .has_printed_time
        .then(|| format!("Times are in {}, the kitchen's time zone.", zone.iana_name().unwrap_or("UTC")))
}
