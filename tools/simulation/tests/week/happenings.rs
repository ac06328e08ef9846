//! Plays what a kitchen's staff and computers do beside cooking.

use brigade_kitchen::dish::Price;
use brigade_kitchen::orders::order::archived_order;
use brigade_kitchen::{Command, OrderStatus, Recipe, Reply};

use crate::record::Record;
use crate::site::Site;
use crate::story::{Happening, Story};

pub fn play_minute(site: &mut Site, story: &Story, wall: u64, record: &mut Record) {
    if story.happenings.is_empty() {
        return;
    }
    let is_asleep = site.is_asleep(wall);
    if std::mem::replace(&mut site.was_asleep, is_asleep) && !is_asleep {
        take_charge(site, 0, false);
    }
    for (.., happening) in
        story.happenings.iter().filter(|(at, shop, _)| (*at, *shop) == (wall, site.index)).collect::<Vec<_>>()
    {
        match happening {
            Happening::Price(amount) => {
                let recipe = site.line.kitchen().recipes().next().unwrap().clone();
                let price = Some(Price { amount: *amount, currency: "EUR".to_owned() });
                assert_eq!(site.line.apply(Command::PutRecipe { recipe: Recipe { price, ..recipe } }), Reply::Done);
            }
            Happening::WriteOff | Happening::Remake => throw_away(site, *happening == Happening::Remake, wall, record),
            Happening::Failover => take_charge(site, 1, true),
        }
        site.has_news = true;
    }
}

/// `step` is 1 if another node takes charge.
fn take_charge(site: &mut Site, step: u64, gap_measured: bool) {
    let node = (site.line.kitchen().in_charge().unwrap().node - 1 + step) % 3 + 1;
    site.line.apply(Command::TakeCharge { node, incarnation: 1, gap_measured, kitchen: String::new() });
}

fn throw_away(site: &mut Site, is_remade: bool, wall: u64, record: &mut Record) {
    let closed = site.orders.values().filter_map(|id| archived_order(site.line.archive(), &id.parse().unwrap()));
    let Some(last) = closed.filter(|it| it.order.status == OrderStatus::Ready).max_by_key(|it| it.order.ended_wall)
    else {
        return;
    };
    let (pizza, actor, reason) = (last.pizzas[0].id, "cook".to_owned(), "it fell".to_owned());
    let command = if is_remade {
        Command::RemakePizza { pizza, actor, reason }
    } else {
        Command::WriteOffPizza { pizza, actor, reason }
    };
    assert_eq!(site.line.apply(command), Reply::Done);
    record.thrown_away.push((last.order.id.to_string(), wall, is_remade));
}
