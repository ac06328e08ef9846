"""Two months of daily backups on a disk of the documented size. A preloaded library shifts the node's time."""

import os
import shutil
import time

import kitchen
from clocks import set_clocks
from kitchen import call
from machines import wait_for

DAYS = 60
ORDERS_PER_DAY = 40
# Long notes let a few orders fill the archive as 400 ordinary ones would.
ITEMS, NOTE_BYTES = 19, 2_800
ARCHIVE_MB = DAYS * ORDERS_PER_DAY * ITEMS * NOTE_BYTES >> 20
# As in docs/start/install.md.
DISK_MB = 1_000 + 5 * ARCHIVE_MB


def serve_day(box, day):
    ready_at = time.strftime("%FT%TZ", time.gmtime(time.time() + day * 86_400 + 7_200))
    for order in (f"{day}-{n}" for n in range(ORDERS_PER_DAY)):
        items = [{"recipe": "margherita", "note": os.urandom(NOTE_BYTES // 2).hex()} for _ in range(ITEMS)]
        status, answer = call(box, f"/v1/orders/{order}", body={"ready_at": ready_at, "items": items}, method="PUT")
        assert status in (200, 201), f"order {order} was refused: {answer}"
        call(box, f"/v1/orders/{order}/cancellation", body={"reason": "test"})


def sixty_days_of_backups_refuse_no_order(network):
    box = network["box1"]
    network.mount_disk(box.home, DISK_MB)
    set_clocks([box], 0)
    node = kitchen.open_boxes(network, 1)[0].processes[0]
    folder, free_mb = box.state / "backups", []
    for day in range(DAYS):
        serve_day(box, day)
        earlier = set(folder.glob("*.backup"))
        set_clocks([box], (day + 1) * 86_400)
        wait_for(f"the backup of day {day}", lambda earlier=earlier: set(folder.glob("*.backup")) - earlier)
        free_mb.append(shutil.disk_usage(box.home).free >> 20)
    sizes_mb = sorted(path.stat().st_size >> 20 for path in folder.glob("*.backup"))
    print(f"{DISK_MB} MB disk, at least {min(free_mb)} MB free; {len(sizes_mb)} backups of up to {sizes_mb[-1]} MB")
    assert node.is_running and "to make room" in node.output and "The backup failed" not in node.output
    assert sizes_mb[-1] >= ARCHIVE_MB and min(free_mb) > 256
