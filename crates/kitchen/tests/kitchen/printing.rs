//! Tests the queue of labels.

use brigade_kitchen::orders::printing::{PrintStep, WaitingLabel};
use brigade_kitchen::{Command, Reply};

use crate::line::Line;

pub fn list_labels(line: &Line) -> Vec<WaitingLabel> {
    line.kitchen().print_queue().into_iter().flat_map(|queue| queue.labels.clone()).collect()
}

pub fn record(line: &mut Line, step: PrintStep) -> Reply {
    line.tenure(Command::RecordPrinting(step))
}

fn cook(line: &mut Line, id: &str) {
    line.order(id, &["plain"]);
    line.until("the order is ready", |line| line.end_of(id).is_some());
}

#[test]
fn labels_wait_in_packing_order_and_next_leader_knows_of_try() {
    let mut line = Line::new(1, 2, 2, 0);
    cook(&mut line, "before-printer");
    line.configure(|settings| settings.label_printer = "printer".into());
    for id in ["z", "a"] {
        cook(&mut line, id);
    }
    let [first, second] = list_labels(&line).try_into().unwrap();
    assert_eq!([first.order.as_str(), second.order.as_str()], ["z", "a"]);
    assert_eq!(record(&mut line, PrintStep::End(second.pizza)), Reply::Unchanged);
    assert_eq!(record(&mut line, PrintStep::Begin(first.clone())), Reply::Done);

    line.take_charge(true);
    assert_eq!(
        record(&mut line, PrintStep::Begin(first.clone())),
        Reply::Unchanged,
        "it would not be marked as a copy"
    );
    assert_eq!(list_labels(&line)[0].tries, 1);
    record(&mut line, PrintStep::End(first.pizza));
    line.configure(|settings| settings.label_printer = "[fd00::7]:6101".into());
    assert_eq!(list_labels(&line), [second]);
    line.configure(|settings| settings.label_printer.clear());
    assert_eq!(list_labels(&line), []);
    line.assert_sound();
}
