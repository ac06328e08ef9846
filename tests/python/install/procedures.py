"""The manual's procedures, one after another on the same kitchen, because one can undo the work of another."""

import os
import random
import shutil

import kitchen
from kitchen import find_code, invite, read
from options import PremisesWithOptions
from premises import Premises, find_newest
from router import replace_router, wait_until_recorded
from upgrades import own_programs, roll_out


def replace_node(site, draw):
    site.boxes.pop(draw.randrange(3)).destroy()
    site.add_box(invite(site.boxes[0], "node"))


def rotate_keys(site, draw):
    draw.choice(site.boxes).run("brigade rotate-keys")


def change_router(site, draw):
    site.subnet = f"192.168.{draw.choice([n for n in range(1, 90) if not site.subnet.endswith(f'.{n}')])}"
    replace_router(site.network, site.subnet)
    site.connect_phone()
    wait_until_recorded(site.boxes)


def upgrade(site, _draw):
    """Installs another program of the same release. `make long-rollout` starts from an earlier one."""
    roll_out(site.network, site.boxes)
    kitchen.restart(site.office).wait_for_output("Running in the foreground")


def restore_kitchen(site, _draw):
    for machine in site.boxes:
        machine.destroy()
    for machine in site.devices:
        machine.stop()
    (box,) = site.boxes = [site.add_machine("box")]
    shutil.copy(find_newest(site.storage / "kitchen"), box.home / "kitchen.backup")
    command = f"brigade init main-street --restore kitchen.backup --keep-copy-command {site.key_option}"
    token = find_code("node", box.serve(command).output)
    read(box, "tokens keep --all")
    for _ in range(2):
        site.add_box(f"{token} --keep-copy-command")
    for question in read(box, "incidents list")["items"]:
        if question["kind"] == "menu_restored":
            read(box, f"incidents decide {question['id']} resolved --reason checked")
    kitchen.pair_devices(site.network, box)
    kitchen.confirm_arms(box)


def replace_backend(site, _draw):
    site.office.destroy()
    office = site.office = site.add_machine("office")
    shutil.copy(find_newest(site.storage / "backend"), office.home / "backend.backup")
    (office.home / "key").write_text("0" * 32)
    command = "brigade backend init --restore backend.backup --recovery-key-file key"
    assert "does not open" in office.fail(command)
    (office.home / "key").write_text(site.recovery_key)
    office.run("brigade backend restore backend.backup --rehearse --recovery-key-file key")
    office.serve(command)
    office.run("brigade backend keep --all")


PROCEDURES = [replace_node, rotate_keys, change_router, upgrade, restore_kitchen, replace_backend]


def check_orders(site, step):
    """The shop keeps its token and its CA, and the kitchen gets no visit."""
    site.shop.url = f"https://{site.office.address}:8443/v1/orders"
    site.shop.place(f"order-{step}")
    site.shop.wait_until_ready(f"order-{step}")


def check_alarm(site, step):
    """The newest node must sound the alarm on its own."""
    read(site.boxes[0], "webhooks test")
    # A receiver gets each change once, and an earlier alarm may not count as over yet.
    site.move_phone(f"/step-{step}")
    for box in site.boxes[:-1]:
        box.stop()
    site.phone.wait_for(f"/step-{step}", "kitchen.alarm")
    for process in [kitchen.restart(box) for box in site.boxes[:-1]]:
        process.wait_for_output("Running in the foreground")


def run_sequence(network, procedures, draw, premises=Premises):
    own_programs(network)
    site = premises(network).open()
    site.wait_for_present_copy()
    site.wait_for_doctors()
    for step, procedure in enumerate(procedures):
        print(f"step {step}: {procedure.__name__}", flush=True)
        procedure(site, draw)
        site.check_options()
        check_orders(site, step)
        check_alarm(site, step)
        site.add_dish()
        site.wait_for_present_copy()
        site.wait_for_doctors()
    site.close()
    kitchen.check_motions(network, len(procedures))


def draw_sequence(seed):
    draw = random.Random(seed)
    return draw.sample(PROCEDURES, len(PROCEDURES)), draw


def first_three_procedures_keep_alarms_and_backups(network):
    procedures, draw = draw_sequence(0)
    run_sequence(network, procedures[:3], draw)


def other_three_procedures_keep_alarms_and_backups(network):
    procedures, draw = draw_sequence(0)
    run_sequence(network, procedures[3:], draw)


def all_procedures_keep_alarms_and_backups(network):
    """Odd seeds have every option on."""
    seed = int(os.environ["SEED"])
    run_sequence(network, *draw_sequence(seed), PremisesWithOptions if seed % 2 else Premises)
