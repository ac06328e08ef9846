"""Premises with polling, a delivery platform, the owner's certificate and a postponed upgrade."""

import hmac
import json
import re
import ssl
import subprocess

import kitchen
from kitchen import call, read
from machines import wait_for
from premises import Premises
from upgrades import remove_rules_max

SECRET = "a secret of the delivery platform"
POLL = '\n[backend]\nmode = "poll"\n'


def find_configuration(office):
    return next(office.home.rglob("backend.toml"))


def read_key(path, key):
    return re.search(rf'(?m)^{key} = "(.*)"', path.read_text())[1]


class PremisesWithOptions(Premises):
    # A polled kitchen does not know the backend's address.
    BACKEND_FINDINGS = ()

    def open_first_box(self, box):
        """The kitchen begins with the rules before the newest. The other nodes inherit that limit."""
        self.rules = int(re.search(r"rules version (\d+)", box.run("brigade --version"))[1]) - 1
        box.environment["BRIGADE_RULES_MAX"] = str(self.rules)
        super().open_first_box(box)
        del box.environment["BRIGADE_RULES_MAX"]
        path = box.state / "node.toml"
        path.write_text(f"rules_max = {self.rules}\n{path.read_text()}{POLL}")

    def connect_backend(self, _code):
        home, path = self.office.home, find_configuration(self.office)
        request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pizza.example -keyout own.key -out own.pem"
        subprocess.run(request.split(), cwd=home, check=True, capture_output=True)
        self.certificate = (home / "own.pem").read_text()
        (home / "platform-secret").write_text(SECRET)
        text = re.sub(r"(?m)^tls_(cert|key) .*\n", "", path.read_text())
        files = f'ca = "{home}/kitchens.pem"\ntls_cert = "{home}/own.pem"\ntls_key = "{home}/own.key"\n'
        path.write_text(f'{files}{text}\n[imports.deliverect]\nsecret_files.main-street = "{home}/platform-secret"\n')
        self.root_token = read_key(path, "operator_token")
        added = self.boxes[0].run("brigade ctl tokens add --name office --role backend")
        self.api_token = re.search(r"brigade_\w{64}", added)[0]
        self.authority = None
        self.follow_advice()

    def trust_office(self):
        context = ssl.create_default_context(cadata=self.certificate)
        context.check_hostname = False
        return context

    def ask_office(self, path, body=None, method=None):
        url = f"https://{self.office.address}:8443{path}"

        def attempt():
            status, answer = kitchen.send(url, self.trust_office(), self.root_token, body, method)
            return status in (200, 201) and answer

        return wait_for(f"an answer to {path}", attempt)

    def read_health(self):
        return self.ask_office("/v1/kitchen-problems")["items"][0]

    def follow_advice(self):
        """Does what `join`, `rotate-keys` and a restore ask of a polled kitchen's owner."""
        authority = (self.boxes[0].state / "keys/ca.pem").read_text()
        if authority != self.authority:
            if self.authority:
                self.check_office_names_certificate()
            self.authority = authority
            with open(read_key(find_configuration(self.office), "ca"), "w") as file:
                file.write(authority)
            kitchen.restart(self.office).wait_for_output("Running in the foreground")
        self.register_addresses()

    def register_addresses(self):
        urls = [f"https://{box.address}:7400" for box in self.boxes]
        self.ask_office("/v1/kitchens/main-street", {"mode": "poll", "urls": urls, "api_token": self.api_token}, "PUT")

    def check_office_names_certificate(self):
        advice = [process for process in self.network.processes if "The backend calls this kitchen" in process.output]
        assert any(re.search("rotate-keys|--restore", process.command) for process in advice)
        self.register_addresses()
        wait_for("the cause", lambda: "`ca`" in self.read_health().get("poll_failure", ""))

    def check_options(self):
        self.follow_advice()
        assert call(self.boxes[0], "/v1/cluster")[1]["rules"] == self.rules
        body = {"channelOrderId": "1"}
        signature = hmac.new(SECRET.encode(), json.dumps(body).encode(), "sha256").hexdigest()
        url = f"https://{self.office.address}:8443/v1/imports/deliverect"
        headers = {"x-server-authorization-hmac-sha256": signature}
        assert kitchen.send(url, self.trust_office(), body=body, more_headers=headers)[0] not in (None, 401, 403)
        # The newest node has inherited the polling, and must do without the others' files.
        (newest,) = (member for member in read(self.boxes[0], "cluster status")["members"] if self.is_newest(member))
        read(self.boxes[0], f"cluster transfer --to {newest['node']}")

    def is_newest(self, member):
        return member["api"].startswith(f"{self.boxes[-1].address}:")

    def close(self):
        """Ends the postponement as `ctl upgrade finish` advises, and leaves the decision to head office."""
        for box in self.boxes:
            remove_rules_max(box)
            kitchen.wait_until_redundant(box)
        assert call(self.boxes[0], "/v1/cluster")[1]["rules"] == self.rules
        wait_for("the offer", lambda: self.read_health().get("finishable_rules"))
        self.ask_office("/v1/kitchen-upgrades/finish", {"all": True})
        wait_for("the switch", lambda: call(self.boxes[0], "/v1/cluster")[1]["rules"] == self.rules + 1)
