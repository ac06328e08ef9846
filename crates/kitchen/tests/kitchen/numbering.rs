//! Tests the short numbers that orders get, from 1 on each business day.

use brigade_kitchen::hours::{DAY_MS, Offset, Zone};
use brigade_kitchen::{BusinessDay, Command};

use crate::line::Line;
use crate::orders_for_later::HOUR;

fn place(line: &mut Line, id: &str) -> u32 {
    line.order(id, &["plain"]);
    line.kitchen().order(&id.parse().unwrap()).unwrap().daily_number
}

#[test]
fn numbers_survive_takeover_and_begin_again_with_business_day() {
    let mut line = Line::bare();
    let zone = Zone { name: "Etc/GMT-1".into(), offsets: vec![Offset { from_wall: 0, seconds: 3_600 }] };
    line.wall_offset = line.wall_offset.next_multiple_of(DAY_MS) - 2 * HOUR;
    line.tenure(Command::SetBusinessDay(BusinessDay { zone, starts_minute: 240 }));
    assert_eq!(["a", "b", "a"].map(|id| place(&mut line, id)), [1, 2, 1]);
    line.take_charge(true);
    // It is now 03:00 local time.
    line.wall_offset += 4 * HOUR;
    assert_eq!(place(&mut line, "c"), 3);
    ["a", "c"].into_iter().for_each(|id| drop(line.cancel(id)));
    line.wall_offset += HOUR;
    assert_eq!(["d", "e"].map(|id| place(&mut line, id)), [1, 3], "order b is still open, and keeps 2 to itself");
    line.assert_sound();
}
