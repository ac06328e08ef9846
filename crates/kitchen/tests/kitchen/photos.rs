//! Verdicts with photos.

use brigade_kitchen::{Decision, OrderStatus, Photo};

use crate::line::Line;

pub fn take_photo(review: bool) -> Photo {
    let sha256 = "5a".repeat(32);
    Photo { url: format!("http://camera/{sha256}.jpg"), sha256, review }
}

fn doubt_first_pizza(review: bool) -> Line {
    let mut line = Line::new(1, 1, 1, 1);
    line.device("cam1").photo = Some(take_photo(review));
    line.device("cam1").faults.verdicts = (if review { 1 } else { 6 }, "UNSURE");
    line.order("o", &["seen"]);
    line
}

#[test]
fn referred_pizza_goes_to_a_person_and_keeps_its_photo_when_remade() {
    let mut line = doubt_first_pizza(true);
    line.until("staff are asked", |line| !line.questions().is_empty());
    let question = line.questions().remove(0);
    assert_eq!(question.photo, Some(take_photo(true)));
    line.decide(question.id, Decision::Bad);
    line.until("the order is ready", |line| line.end_of("o") == Some(OrderStatus::Ready));
    let archived = line.archived(&"o".parse().unwrap()).unwrap();
    assert_eq!(archived.order.discarded[0].judgements[0].photo, question.photo);
}

#[test]
fn camera_that_only_watches_asks_no_one() {
    let mut line = doubt_first_pizza(false);
    line.until("the order is ready", |line| line.end_of("o") == Some(OrderStatus::Ready));
    assert_eq!(line.count_questions(), 0);
}
