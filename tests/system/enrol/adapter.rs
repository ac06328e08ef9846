//! Tests `brigade robot` with the files created by enrolment, using TLS, keys and signatures.

use super::{BrokerKind, Site, wait_for};

#[test]
fn enrolled_cell_without_sensors_completes_order() {
    let site = Site::new();
    site.configure("speed = 60", "speed = 30");
    for (id, kind) in
        [("arm1", "robot.before_oven"), ("arm2", "robot.after_oven"), ("oven1", "oven"), ("eye", "camera")]
    {
        site.enrol_successfully(&[id, "--kind", kind]);
    }
    let _broker = site.broker(BrokerKind::Embedded);
    let _node = site.start_node();
    let [arm1, arm2, oven] = ["arm1", "arm2", "oven1"].map(|id| std::fs::read_to_string(site.device_file(id)).unwrap());
    let [arm2, oven] = [&arm2, &oven].map(|text| &text[text.find("[[device]]").unwrap()..]);
    let exec = "exec = 'sleep $DEVICE_SECONDS; echo'\n";
    let cell = format!("{arm1}{exec}{arm2}{exec}{oven}filled_by = ['arm1']\nemptied_by = ['arm2']\n");
    let (cell, state) = (site.write("mosquitto/devices/arm1/cell.toml", &cell), site.path("state"));
    let _cell = site.start(&["robot", "--file", &cell, "--state-dir", &state], "cell.log");
    let eye = ["robot", "--file", &site.device_file("eye"), "--state-dir", &state, "--exec", "echo PASS; echo"];
    let _eye = site.start(&eye, "eye.log");
    wait_for("all four devices to connect", || (site.device_ids().len() == 4).then_some(()));
    let place = ["orders", "place", "margherita", "--id", "a"];
    wait_for("the order to be accepted", || (site.ctl(&place).code() == 0).then_some(()));
    wait_for("the order to be READY", || (site.ask(&["orders", "show", "a"])["status"] == "READY").then_some(()));
    site.wait_for_log("eye.log", "printed: inspect");
}
