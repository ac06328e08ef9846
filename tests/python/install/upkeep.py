"""Renewal of certificates, `brigade doctor`, and restoring a kitchen that `init` has made."""

import shutil
import ssl
import subprocess

import kitchen
from kitchen import find_code, invite, read
from machines import wait_for
from mistakes import occupy_port

MONTH_S = str(30 * 86_400)


def shorten_life(certificate, ca):
    """Signs a certificate again, so that it expires in ten days."""
    key, request = certificate.with_suffix(".key"), certificate.with_suffix(".csr")
    sign = ["openssl", "x509", "-copy_extensions", "copy", "-ext", "subjectAltName,extendedKeyUsage"]
    subprocess.run([*sign, "-x509toreq", "-in", certificate, "-key", key, "-out", request], check=True)
    signer = ["-CA", ca, "-CAkey", ca.with_suffix(".key"), "-days", "10"]
    subprocess.run([*sign[:4], "-req", "-in", request, *signer, "-out", certificate], check=True)
    assert not lasts_a_month(certificate.read_text())


def lasts_a_month(pem):
    words = ["openssl", "x509", "-noout", "-checkend", MONTH_S]
    return subprocess.run(words, input=pem, text=True, capture_output=True).returncode == 0


def certificates_renew_themselves(network):
    (box1, box2), witness, office = kitchen.open_boxes(network, 2), network["witness"], network["office"]
    witness.serve(f"brigade join {invite(box1, 'node')} --witness")
    office.serve("brigade backend init")
    for machine in (box2, witness):
        machine.stop()
        for name, ca in [("node.pem", "ca.pem"), ("peer.pem", "peers-ca.pem")]:
            shorten_life(machine.state / "keys" / name, box1.state / "keys" / ca)
        kitchen.restart(machine).wait_for_output("Running in the foreground")
        wait_for("renewal", lambda machine=machine: lasts_a_month((machine.state / "keys/peer.pem").read_text()))
    shorten_life(next(office.home.rglob("node.pem")), next(office.home.rglob("ca.pem")))
    kitchen.restart(office).wait_for_output("Running in the foreground")
    for at in [(box2.address, 7400), (box2.address, 8883), (witness.address, 7400), (office.address, 8443)]:
        wait_for(f"a new certificate at {at}", lambda at=at: lasts_a_month(ssl.get_server_certificate(at)))
    kitchen.restart(box2).wait_for_output("Running in the foreground")
    kitchen.wait_until_redundant(box1)


def check_finding(output, *texts):
    """Checks that one finding and its fix contain all the texts."""
    lines = output.splitlines()
    findings = [f"{line} {fix}" for line, fix in zip(lines, lines[1:], strict=False) if "Fix: " in fix]
    assert any(all(text in finding for text in texts) for finding in findings), output


def doctor_names_each_fault_and_its_fix(network):
    (box1, box2, box3), office = kitchen.open_boxes(network), network["office"]
    box1.run(f"brigade ctl backend connect {find_code('backend', office.serve('brigade backend init').output)}")

    def examine_healthy_box():
        process = box2.start("brigade doctor")
        return process.wait() == 0 and "backend" in process.output and process.output

    topics = {line.split()[1] for line in wait_for("a healthy box", examine_healthy_box).splitlines()}
    assert topics >= {"configuration", "permissions", "disk", "clock", "ports", "peers", "brokers", "backend"}

    check_finding(box2.fail("brigade doctor --user nobody"), "FAIL", "Permission denied")
    (box2.state / "keys/signing-key").chmod(0o644)
    office.stop()
    box3.stop()
    output = box2.fail("brigade doctor")
    check_finding(output, "other users can read", "chmod o=")
    check_finding(output, "node 3 can't be reached", "start that node")
    check_finding(output, f"{box3.address}:8883", "start the broker")
    check_finding(output, f"{office.address}:8443", "start the backend")
    (box3.state / "keys/ca.key").write_text("")
    check_finding(box3.fail("brigade doctor"), "ca.key", "from another node")
    shutil.copy(box2.state / "keys/peers-ca.pem", box2.state / "keys/ca.pem")
    output = box2.fail("brigade doctor")
    check_finding(output, "a server runs at", "TLS fails")
    assert "not running" not in output, output
    occupy_port(box3, 7300)
    check_finding(box3.fail("brigade doctor"), "can't listen on", "7300", "stop the program")


def restored_kitchen_keeps_its_orders_and_shuts_out_old_machines(network):
    (box1,), box2 = kitchen.open_boxes(network, 1), network["box2"]
    old_token, old_code = (box1.state / "keys/token").read_text().strip(), invite(box1, "node")
    kitchen.shorten_recipe(box1)
    read(box1, "orders place margherita --id before")
    box1.run("brigade ctl backup --out kitchen.backup")
    shutil.copy(box1.home / "kitchen.backup", box2.home)
    key = kitchen.copy_recovery_key(box1)
    check_finding(box1.start("brigade doctor").wait_for_output("brokers").output, "no rehearsal", "recovery-sheet")
    box1.run(f"brigade ctl restore kitchen.backup --rehearse {key}")
    assert not box1.start("brigade doctor").prints("no rehearsal")
    box1.destroy()
    assert "recovery sheet" in box2.fail("brigade init main-street --restore kitchen.backup")
    assert "main-street" in box2.fail(f"brigade init side-street --restore kitchen.backup {key}")
    token = find_code("node", box2.serve(f"brigade init main-street --restore kitchen.backup {key}").output)
    read(box2, "tokens keep --all")
    network["box3"].serve(f"brigade join {token}")
    assert kitchen.call(box2, "/v1/orders", old_token)[0] == 401
    assert "ask for a new code" in network["box4"].fail(f"brigade join {old_code}")
    kitchen.pair_devices(network, box2)
    wait_for("the old order", lambda: read(box2, "orders show before")["status"] == "READY")
