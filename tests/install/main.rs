//! Tests `brigade init`, `brigade join` and the commands around them, on machines that are network namespaces. Each test runs the Python
//! function of the same name. The namespaces need root.

use std::process::Command;

const NAMESPACES: [&str; 6] = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc", "--"];

fn run(module: &str, function: &str) {
    let trial = Command::new("unshare").args(NAMESPACES).arg("true").output().expect("`unshare` can be run");
    if !trial.status.success() {
        let why = String::from_utf8_lossy(&trial.stderr);
        assert!(std::env::var_os("BRIGADE_NEEDS_ROOT").is_none(), "namespaces are not permitted: {why}");
        return println!("skipped, because the test can't create namespaces: {why}");
    }
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/install/run.py");
    let mut command = Command::new("unshare");
    command.args(NAMESPACES).args(["python3", "-B", script, env!("CARGO_BIN_EXE_brigade"), module, function]);
    let output = command.output().expect("`unshare` can be run");
    print!("{}", String::from_utf8_lossy(&output.stdout));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

macro_rules! tests {
    ($($module:ident: $($function:ident),+;)+) => {
        $(mod $module {
            $(#[test]
            fn $function() {
                super::run(stringify!($module), stringify!($function));
            })+
        })+
    };
}

tests! {
    opening:
        installation_page_opens_kitchen_and_replaces_first_box,
        new_kitchen_has_empty_menu_and_asks_for_three_nodes,
        killed_init_and_join_succeed_when_repeated;
    by_hand:
        manual_procedure_opens_kitchen;
    mistakes:
        stolen_code_is_useless_once_used_expired_or_revoked,
        wrong_code_or_busy_port_changes_nothing,
        code_is_not_sent_to_an_impostor,
        directory_with_a_kitchen_is_never_overwritten,
        backend_commands_never_create_a_second_database,
        backend_code_connects_one_kitchen_once;
    devices:
        cell_pairs_with_one_code_and_restarts_after_its_expiry,
        removed_device_loses_access_to_every_broker,
        stolen_device_code_cannot_replace_a_device_or_add_a_node,
        stolen_sign_in_link_works_once_and_only_with_its_role;
    contact:
        cut_off_box_names_another_and_passes_orders_on,
        replaced_box_is_told_so_and_stops,
        ctl_on_stopped_first_box_finds_boxes_that_joined_later,
        removed_device_is_told_so_and_stops,
        late_sensor_of_real_adapter_is_no_fault;
    witness:
        two_boxes_and_distant_witness_survive_each_failure,
        stolen_witness_has_no_ca_key_signing_key_or_admin_token;
    upkeep:
        certificates_renew_themselves,
        doctor_names_each_fault_and_its_fix,
        restored_kitchen_keeps_its_orders_and_shuts_out_old_machines;
}
