"""Runs the camera with its real model in a kitchen, and looks at the page. `make long-camera` starts this test."""

import hashlib
import shutil
import subprocess
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.request import urlopen

from brigade.camera.pictures import encode_photo
from drawing import draw_doubtful_pizza, draw_pizza, write_pizzas
from pages import find_launch_options, open_page, shoot, wait_for
from playwright.sync_api import sync_playwright
from support import HOST, KINDS, TIMEOUT, Case, wait_until


class Snapshot(BaseHTTPRequestHandler):
    def do_GET(self):
        photo = encode_photo(self.server.take_picture())
        self.send_response(200)
        self.send_header("content-length", str(len(photo)))
        self.end_headers()
        self.wfile.write(photo)

    def log_message(self, *_):
        pass


class RealModel(Case):
    def setUp(self):
        self.pictures, lens = {}, ThreadingHTTPServer((HOST, 0), Snapshot)
        lens.take_picture = self.take_picture
        self.run_command("teach", "margherita", "prep", write_pizzas(self.dir / "good"))
        self.open_kitchen(*KINDS, gate="wanted")
        options = f"--source http://{HOST}:{self.serve(lens)}/live --listen {HOST}:0 --api {self.url}"
        self.connect("camera", "--lines", f"brigade-camera run --dir {self.dir}/camera {options}")
        wait_until(lambda: "camera: ready" in self.read_log())
        wait_until(lambda: self.find_device("camera")["mode"] == "AUTOMATIC")

    def run_command(self, *words):
        return subprocess.check_output(["brigade-camera", *words, "--dir", self.dir / "camera"], text=True)

    def find_pizza(self):
        return self.kitchen.get_order(self.order_id)["pizzas"][0]["id"]

    def take_picture(self):
        """Gives each pizza, including a remake, the next picture."""
        if (pizza := self.find_pizza()) not in self.pictures:
            self.pictures[pizza] = self.upcoming.pop(0)
        return self.pictures[pizza]

    def order_pizza(self, id, *pictures):
        self.order_id, self.upcoming = id, list(pictures)
        self.kitchen.place_order(id, ["margherita"])

    def wait_for_verdicts(self):
        self.assertEqual(self.kitchen.wait_for_order(self.order_id, TIMEOUT)["status"], "READY")
        pizzas = self.get(f"orders/{self.order_id}/history")["pizzas"]
        return [judgement["verdict"] for pizza in pizzas for judgement in pizza["judgements"] if judgement["verdict"]]

    def wait_for_photos(self, page, photos, parent, name):
        for photo in photos:
            content = urlopen(self.url + photo["path"], timeout=TIMEOUT).read()
            self.assertEqual(hashlib.sha256(content).hexdigest(), photo["sha256"])
        images = f"[...document.querySelectorAll('{parent} img.photo')]"
        shown = f"{images}.filter(image => image.naturalWidth > 0 && image.checkVisibility())"
        wait_for(page, f"{shown}.length === {len(photos)}")
        shoot(page, name)

    def check_watching(self):
        self.order_pizza("watched", draw_pizza(50, 0.4))
        self.assertEqual(set(self.wait_for_verdicts()), {"UNSURE"})
        self.assertIn("1 of 1 (100%)", self.run_command("report"))

    def check_remake(self, page):
        self.order_pizza("remade", draw_pizza(51, is_bare=True), draw_pizza(56))
        self.assertEqual(sorted(self.wait_for_verdicts()), ["FAIL", "PASS"])
        photos = self.get(f"pizzas/{self.find_pizza()}/photos")["items"]
        rejected, passed = sorted(photos, key=lambda photo: photo["verdict"])
        self.assertEqual([rejected["verdict"], passed["verdict"]], ["FAIL", "PASS"])
        page.click("button.details")
        page.click("button.reject")
        self.wait_for_photos(page, photos, "dialog[open]", "pizza")
        page.keyboard.press("Escape")

    def check_question(self, page):
        self.order_pizza("doubted", draw_doubtful_pizza(54))
        [incident] = wait_until(lambda: [one for one in self.get("incidents?open=true")["items"] if one.get("photo")])
        self.wait_for_photos(page, [incident["photo"]], ".question", "question")
        return incident

    def check_learning(self, incident):
        answer = {"decision": "good", "actor": "ann", "reason": "well done"}
        self.kitchen.request("POST", f"/v1/incidents/{incident['id']}/decision", answer)
        self.wait_for_verdicts()
        wait_until(lambda: "from 21 good" in self.read_log())
        shutil.rmtree(self.dir / "camera/photos")
        self.order_pizza("learned", draw_doubtful_pizza(55))
        self.assertEqual(self.wait_for_verdicts(), ["PASS"])

    def test_camera_watches_rejects_asks_and_learns(self):
        self.check_watching()
        self.kitchen.collect_order("watched")
        self.run_command("switch", "on")
        faults = []
        with sync_playwright() as playwright, playwright.chromium.launch(**find_launch_options()) as browser:
            page = open_page(browser.new_context(viewport={"width": 1600, "height": 1200}), faults)
            page.goto(f"{self.url}/#whole")
            self.check_remake(page)
            incident = self.check_question(page)
        self.assertEqual(faults, [])
        self.check_learning(incident)
