"""A kitchen and its backend, with a phone for alerts, and a storage for the copies of their backups."""

import json
import re
import shutil

import kitchen
from kitchen import find_code, invite, read
from machines import configure, wait_for
from opening import Shop
from owner import ALLOW, Phone

# The address of the phone, which stays when the kitchen's addresses change.
PHONE = "192.168.99.1"


def find_newest(folder):
    return max(folder.iterdir(), key=lambda path: path.stat().st_mtime, default=None)


def examine(machine):
    """Returns the level and the rest of each line of `brigade doctor`."""
    doctor = machine.start("brigade doctor")
    doctor.wait()
    return re.findall(r"^(ok|\?|WARN|FAIL) +(.*)$", doctor.output, re.MULTILINE)


class Premises:
    BACKEND_FINDINGS = ("takes the kitchen's exchanges",)

    def __init__(self, network):
        self.network, self.subnet, self.phone, self.dishes = network, "10.0.0", Phone(), 0
        self.storage = network.mount_disk(network.folder / "storage")
        self.boxes, self.office = [self.add_machine("box")], self.add_machine("office")
        self.devices = [self.add_machine(name, is_numbered=False) for name in kitchen.DEVICES]

    def open(self):
        box = self.boxes[0]
        self.open_first_box(box)
        self.configure_server(box, box.state / "node.toml", "kitchen")
        for _ in range(2):
            self.add_box(invite(box, "node"))
        code = find_code("backend", self.office.serve("brigade backend init").output)
        self.configure_server(self.office, next(self.office.home.rglob("backend.toml")), "backend")
        self.connect_backend(code)
        kitchen.pair_devices(self.network, box)
        self.shop = Shop(self.office)
        self.shop.ca = self.trust_office()
        self.recovery_key = re.search(r"Recovery key: (.*)", self.office.run("brigade recovery-sheet"))[1]
        self.key_option = kitchen.copy_recovery_key(box)
        self.move_phone("/opening")
        return self

    def open_first_box(self, box):
        box.serve("brigade init main-street --sample-menu")

    def connect_backend(self, code):
        read(self.boxes[0], f"backend connect {code}")

    def trust_office(self):
        return shutil.copy(next(self.office.home.rglob("ca.pem")), self.network.folder / "shop-ca.pem")

    def check_options(self):
        """Runs after each procedure."""

    def close(self):
        """Runs after the last procedure."""

    def add_machine(self, name, is_numbered=True):
        number = len(self.network.machines)
        machine = self.network.add(f"{name}{number}" if is_numbered else name, address=f"{self.subnet}.{100 + number}")
        self.connect_phone()
        return machine

    def add_box(self, words):
        self.boxes.append(self.add_machine("box"))
        return self.boxes[-1].serve(f"brigade join {words}")

    def connect_phone(self):
        configure(f"address replace {PHONE}/32 dev lo")
        for machine in self.network.machines.values():
            configure(f"route replace default via {self.subnet}.1", machine.prefix)

    def move_phone(self, path):
        read(self.boxes[0], f"webhooks put phone http://{PHONE}:8099{path} --alerts")
        read(self.boxes[0], "webhooks test")

    def configure_server(self, machine, path, folder):
        place = self.storage / folder
        place.mkdir()
        line = f"copy_command = 'mkdir -p {place} && cp \"$BACKUP_FILE\" {place}'"
        path.write_text(path.read_text().replace("[backup]", f"[backup]\n{line}") + ALLOW)
        kitchen.restart(machine).wait_for_output("Running in the foreground")

    def add_dish(self):
        box, self.dishes = self.boxes[0], self.dishes + 1
        recipe = read(box, "recipes show margherita") | {"id": f"special-{self.dishes}"}
        (box.home / "special.json").write_text(json.dumps(recipe))
        read(box, f"recipes put special-{self.dishes} special.json")

    def wait_for_present_copy(self):
        """Returns the newest copy, once it restores with the present menu."""
        box = self.boxes[0]
        menu = sorted(recipe["id"] for recipe in read(box, "recipes list")["items"])

        def rehearse():
            copy = find_newest(self.storage / "kitchen")
            result = copy and kitchen.ask(box, f"restore {copy} --rehearse {self.key_option}")
            return result and sorted(result["dishes"]) == menu and copy

        return wait_for("a copy with the present menu", rehearse)

    def wait_for_doctor(self, machine, *texts):
        """Waits until `doctor` finds no fault, and each text is in a line with "ok". Returns these lines."""

        def list_good():
            lines = examine(machine)
            good = [text for level, text in lines if level == "ok"]
            is_sound = all(level != "FAIL" for level, _ in lines)
            return is_sound and all(any(text in line for line in good) for text in texts) and good

        return wait_for(f"doctor on {machine.name} to confirm {texts}", list_good)

    def wait_for_doctors(self):
        copies = ("is intact", "has the present menu")
        of_kitchen = ("all 3 nodes", "phone has taken", *self.BACKEND_FINDINGS)
        return self.wait_for_doctor(self.boxes[-1], *copies, *of_kitchen), self.wait_for_doctor(self.office, *copies)
