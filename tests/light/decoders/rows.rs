//! Tests the decoder for a kitchen's rows, as stored in RocksDB and in snapshots. If loading a damaged row fails, the error must contain
//! the row's key. If it succeeds, it must be possible to save the resulting kitchen as rows and load it again.

use std::sync::LazyLock;

use brigade_kitchen::devices::device::actions_of;
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{ActionFact, Command, DeviceKind, Entry, Facts, Kitchen, NewOrder, NewToken, Report, Role};
use brigade_protocol::{State, decode};
use proptest::prelude::*;
use proptest::sample::Index;

use crate::decoders::mutation::{cases, mutated, says_what_is_wrong};

type Row = (Vec<u8>, Vec<u8>);

fn facts(kind: DeviceKind) -> Facts {
    let action = |action: &_| ActionFact { action: *action, typ_ms: 1_000, max_ms: 600_000 };
    Facts {
        kind,
        model: String::new(),
        firmware: "1".to_owned(),
        protocol: 1,
        zone: String::new(),
        lanes: vec![0, 1],
        actions: actions_of(kind).iter().map(action).collect(),
        stages: Vec::new(),
        conveyor: None,
        layout: Default::default(),
        heartbeat_ms: 1_000,
        home: None,
        aborts_transfers: false,
        orphan_ms: 10_000,
    }
}

/// Returns a report from an idle device. The report uses the epoch that the first log entry establishes.
fn report() -> Report {
    let state = br#"{"v":1,"boot":"0000000000000007","rev":1,"mode":"AUTOMATIC","cond":"IDLE","estop":false,
        "fence":{"epoch":1099511627777},"holds":[],"tasks":[],"cmds":[],"errors":[]}"#;
    decode::<State>(state).expect("the state is valid").to_report().report
}

/// Kitchen rows produced by a few log entries. The entries are chosen to populate as many tables as possible.
static KITCHEN: LazyLock<Vec<Row>> = LazyLock::new(|| {
    let mut commands =
        vec![Command::TakeCharge { node: 1, incarnation: 1, gap_measured: true, kitchen: String::new() }];
    commands.extend(built_in_menu().into_iter().map(|recipe| Command::PutRecipe { recipe }));
    for (name, kind) in [("b", DeviceKind::BeforeOven), ("o", DeviceKind::Oven), ("a", DeviceKind::AfterOven)] {
        let device: brigade_kitchen::DeviceId = name.parse().expect("the ID is valid");
        commands.push(Command::RecordFacts { device: device.clone(), boot: 7, facts: facts(kind) });
        commands.push(Command::RecordReport { device, report: report() });
    }
    for n in 0..3 {
        let (id, items) =
            (format!("o{n}").parse().expect("the ID is valid"), vec!["margherita".parse().expect("the ID is valid")]);
        commands.push(Command::PlaceOrder(NewOrder::new(id, items)));
    }
    let (id, hash) =
        ("t1".parse().expect("the ID is valid"), "0f".repeat(32).try_into().expect("the hash has 64 digits"));
    let new = NewToken { id, name: "ann".to_owned(), role: Role::Operator, hash, life_ms: Some(60_000) };
    commands.push(Command::AddToken { new, first: false, actor: "root".to_owned() });
    commands.push(Command::NoteTokenUse { token: "t1".parse().expect("the ID is valid"), hour: 495_900 });
    let cancelled = "o2".parse().expect("the ID is valid");
    commands.push(Command::CancelOrder { order: cancelled, reason: "no appetite".to_owned() });
    let mut kitchen = Kitchen::default();
    for (index, command) in (1..).zip(commands) {
        let epoch = (index > 1).then(|| kitchen.epoch());
        kitchen.apply(index, &Entry { at: 1_000 * index, wall: 0, epoch, asked: None, command }, &InMemory::new());
    }
    kitchen.rows()
});

fn column(of: fn(&Row) -> &Vec<u8>) -> Vec<Vec<u8>> {
    KITCHEN.iter().map(|row| of(row).clone()).collect()
}

#[test]
fn corpus_contains_rows_from_many_tables() {
    let tables: std::collections::BTreeSet<u8> = KITCHEN.iter().map(|(key, _)| key[0]).collect();
    for table in b"mrpoadxt" {
        assert!(tables.contains(table), "there is no row in table {}: {tables:?}", char::from(*table));
    }
    assert_eq!(Kitchen::from_rows(KITCHEN.clone()).expect("the rows are valid").rows(), *KITCHEN);
}

proptest! {
    #![proptest_config(cases(1_500))]

    #[test]
    fn loading_damaged_row_never_panics(
        at in any::<Index>(),
        key in prop::option::weighted(0.3, mutated(column(|row| &row.0))),
        value in prop::option::weighted(0.9, mutated(column(|row| &row.1))),
    ) {
        let mut rows = KITCHEN.clone();
        let row = at.get_mut(&mut rows);
        row.0 = key.unwrap_or_else(|| row.0.clone());
        row.1 = value.unwrap_or_else(|| row.1.clone());
        match Kitchen::from_rows(rows) {
            Ok(kitchen) => {
                let rows = kitchen.rows();
                let again = Kitchen::from_rows(rows.clone());
                prop_assert_eq!(again.map(|kitchen| kitchen.rows()).ok(), Some(rows));
            }
            Err(error) => {
                says_what_is_wrong(&error.to_string())?;
                prop_assert!(error.key.len() <= 200);
            }
        }
    }
}
