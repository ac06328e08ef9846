"""Tests the web page in a real Chromium: run.py PROGRAM FOLDER. If the leader that served the page dies, the page must continue without a reload.

The test stores screenshots in FOLDER, and prints its measurements. The speed limits below are enforced only if PAGE_TIMED is set
(`make bench-page`), because they depend on the machine.
"""

import contextlib
import os
import sys
import threading
import time

import design
import extras
import fleet
import ordering
from browser import Browser
from kitchen import Kitchen, request

FIRST_PAINT_MS_MAX = 300
BEHIND_MS_MAX = 1_000
UPDATES_PER_S = 60
DOUBLE_TAP_MS = 500
# On a 10-inch tablet with 1280 x 800 pixels, letters of this size can be read from a distance of two metres.
WALL_PX_MIN = 34

LOADED = """performance.getEntriesByType('resource').filter(e => /\\.(js|css|json|svg)$/.test(e.name)).reduce((sum, e) => sum + e.transferSize,
  performance.getEntriesByType('navigation')[0].transferSize)"""

IS_BAKING = "brigade.store.devices.some(d => d.kind === 'oven' && d.lanes.some(l => l.content))"
FIRST_PAINT = "performance.getEntriesByName('first-contentful-paint')[0].startTime"

CHECKLIST_IS_COMPLETE = """['Robots', ...document.getElementById('headline').textContent.match(/oven\\d/g) ?? []]
  .every(name => document.getElementById('checklist').textContent.includes(name))"""

# Records the first instruction to use hands that the page draws, however briefly.
WATCH_FOR_HANDS = """new MutationObserver(() => globalThis.hands ??= document.body.textContent.match(/.{0,80}(by hand|take it out).{0,80}/)?.[0])
  .observe(document.body, { subtree: true, childList: true, characterData: true })"""


def confirm_dialog(what, dialog_reason):
    """Returns a script that fills in the open dialog and confirms it."""
    return f"""(() => {{
        const dialog = document.getElementById("dialog");
        if (!dialog.open) throw new Error("no dialog is open");
        const radio = [...dialog.querySelectorAll("label.choice")].find(l => l.textContent.includes("{what}"));
        radio?.querySelector("input").click();
        dialog.querySelector("[name=actor]").value = "ann";
        dialog.querySelector("[name=reason]").value = "{dialog_reason}";
        dialog.querySelector("button[type=submit]").click();
    }})()"""


def open_device_dialog(browser, button):
    browser.run("document.getElementById('dialog').close()")
    browser.click(button)
    browser.wait_for("the dialog opens", "document.getElementById('dialog').open")


def press(text):
    return f"""[...document.querySelectorAll("button")].find(b => b.textContent.includes("{text}")).click()"""


def type_token(token):
    return f"""(() => {{
        const door = document.getElementById("door");
        if (!door.open) throw new Error("the token dialog is not open");
        door.querySelector("[name=token]").value = "{token}";
        door.querySelector("button[type=submit]").click();
    }})()"""


def check_access(browser, kitchen, folder):
    """Checks access: without a token, the page shows no data. Viewers can't change anything. If the token is revoked, the page asks for a new one."""
    browser.open(kitchen.apis[kitchen.in_charge()])
    asks = "document.getElementById('door')?.open"
    browser.wait_for("the page asks for a token", asks)
    browser.shoot(f"{folder}/door.png")
    assert browser.run("document.querySelector('.device') === null && brigade.store.kitchen === undefined")
    browser.run(type_token("brigade_mistyped"))
    browser.wait_for("the page refuses an invalid token", "document.querySelector('#door [role=alert]')?.textContent.includes('not valid')")
    browser.run(type_token(kitchen.add_token("wall-screen", "viewer")))
    browser.wait_for("the page shows the devices", "document.querySelector('.device') !== null && brigade.link.state === 'live'")
    browser.wait_for("the page shows the token's name", "document.getElementById('head').textContent.includes('wall-screen')")
    acting = "[...document.querySelectorAll('button')].filter(b => !b.disabled && /Hold|Cancel|new orders|Put in charge|Zones/.test(b.textContent)).map(b => b.textContent)"
    assert browser.run(acting) == [], browser.run(acting)
    open_device_dialog(browser, ".device-name")
    assert browser.run("document.querySelectorAll('#dialog input, #dialog button[type=submit]').length") == 0
    browser.shoot(f"{folder}/viewer.png")
    kitchen.ask("/v1/tokens/wall-screen", method="DELETE")
    browser.wait_for("the page asks for a new token after the revocation", asks)
    browser.run("sessionStorage.clear()")
    browser.open("about:blank")
    browser.open(kitchen.apis[kitchen.in_charge()])
    browser.wait_for("the page asks for a token", asks)
    browser.run(type_token(kitchen.token))
    browser.wait_for("the page is live", "globalThis.brigade?.link.state === 'live'")
    browser.wait_for("the page shows an admin's buttons", f"{acting}.length > 3")
    print("access: the page asked for a token, accepted one, noticed its revocation, and accepted another")


def store_admin_token(browser, kitchen):
    """Stores the admin token for the pages of all replicas, because each replica has its own session storage."""
    browser.call("Page.addScriptToEvaluateOnNewDocument", source=f"if (location.host) sessionStorage.setItem('brigade-token', '{kitchen.token}')")


def loads_quickly(browser, url):
    """Loads the page without a cache. Prints its size, and returns true if its first paint is within the limit. Uses the fastest of several
    attempts, because other processes can cause delays."""
    paints = []
    browser.call("Network.setCacheDisabled", cacheDisabled=True)
    for _ in range(5):
        browser.open("about:blank")
        browser.open(url)
        browser.wait_for("the page is live", "globalThis.brigade?.link.state === 'live'")
        browser.wait_for("the first paint", FIRST_PAINT)
        paints.append(browser.run(FIRST_PAINT))
    size = browser.run(LOADED)
    paints.sort()
    print(f"first paint: {paints[0]:.0f} ms at best, {paints[2]:.0f} ms median; size: {size} bytes")
    return paints[0] < FIRST_PAINT_MS_MAX


def check_failover(browser, kitchen):
    """Kills the leader, which has served the page. The page must continue with another replica."""
    killed = kitchen.in_charge()
    browser.open(kitchen.apis[killed])
    browser.wait_for("the page is live", "globalThis.brigade?.link.state === 'live'")
    browser.wait_for("the page knows all three replicas", "brigade.store.ready.size === 3")
    browser.wait_for("a pizza is in an oven", IS_BAKING)
    browser.run("globalThis.mark = 'not reloaded'")
    browser.run(WATCH_FOR_HANDS)
    kitchen.kill(f"node{killed}.toml")
    took_s = browser.wait_for("the page reads from another replica", "brigade.link.moves > 0 && brigade.link.state === 'live'")
    charge_s = browser.wait_for("the page shows the new replica in charge", f"/Replica [^{killed}] is in charge/.test(document.body.textContent)")
    events = browser.run("brigade.store.events")
    browser.wait_for("the page receives events again", f"brigade.store.events > {events} + 5")
    assert browser.run("globalThis.mark") == "not reloaded"
    assert browser.run("location.origin") == kitchen.apis[killed]
    assert browser.run("globalThis.hands") is None, "a failover must not send staff to the ovens"
    print(f"replica {killed} was killed: the page was live again after {took_s:.2f} s, and showed the new replica in charge after {took_s + charge_s:.2f} s")


def check_alarm(browser, kitchen, folder):
    """Suspends all replicas but one. Every view must show an alarm that lists the ovens to empty by hand, and nothing may look normal."""
    browser.wait_for("a pizza is in an oven", IS_BAKING)
    working = [node for node, api in kitchen.apis.items() if answers(api)]
    alarm = "document.body.classList.contains('lost') && /can't tell whether the kitchen.*by hand/.test(document.getElementById('headline').textContent)"
    with contextlib.ExitStack() as stack:
        for node in working[1:]:
            stack.enter_context(kitchen.stopped(node))
        took_s = browser.wait_for("the alarm", alarm, limit_s=30)
        assert browser.run("document.getElementById('banner').dataset.level") == "alarm"
        for view in ["whole", "wall", "tablet"]:
            browser.show(view)
            steps = "document.querySelector('.tile').textContent.startsWith('1. Robots')" if view == "wall" else CHECKLIST_IS_COMPLETE
            browser.wait_for(f"the steps in the view {view}", steps)
            assert browser.run(alarm), view
            assert not browser.run("/robot is coming|until done/.test(document.body.innerText)"), view
            browser.shoot(f"{folder}/nobody-{view}.png")
        browser.run("location.hash = ''")
    browser.wait_for("the alarm ends", "!document.body.classList.contains('lost') && brigade.link.state === 'live'", limit_s=60)
    print(f"only one of three replicas was left: the page showed the alarm after {took_s:.1f} s")


def check_silent_devices(browser, kitchen, folder):
    """Suspends all devices, which looks like a broker outage to the replicas. The page must show the alarm."""
    # The kitchen suspects the brokers for as long as the longest window on the menu.
    recipe = {key: value for key, value in kitchen.get("/v1/recipes/margherita").items() if key not in ("id", "version")}
    kitchen.put("/v1/recipes/long-window", recipe | {"window_ms": 60_000})
    with kitchen.suspended("brigade device"):
        took_s = browser.wait_for("the alarm", "/No robot or oven responds.*by hand/.test(document.getElementById('headline').textContent)", limit_s=30)
        browser.wait_for("the checklist names each oven in the headline", CHECKLIST_IS_COMPLETE)
        browser.shoot(f"{folder}/silent-devices.png")
    browser.wait_for("the alarm ends", "!document.body.classList.contains('lost')", limit_s=60)
    print(f"all devices were silent: the page showed the alarm after {took_s:.1f} s")


def check_stalled_robots(program, folder):
    """Holds the after-oven robots while the others still move. Every view must say to hold the robots before it says to empty an oven."""
    with Kitchen(program, orders=10, speed=5, closed=False) as kitchen, Browser(1280, 800) as browser:
        browser.open(kitchen.apis[1])
        browser.wait_for("a pizza is in an oven", f"globalThis.brigade?.store.devices && {IS_BAKING}", 120)
        for robot in [d["id"] for d in kitchen.get("/v1/devices")["items"] if d["kind"] == "robot.after_oven"]:
            kitchen.ask(f"/v1/devices/{robot}/hold", {})
        browser.wait_for("the alarm", "/No robot can take the pizzas out.*burns in.*Hold the robots.*by hand/.test(document.getElementById('headline').textContent)")
        for view, first in [("whole", ".step"), ("wall", ".tile"), ("tablet", ".step")]:
            browser.show(view)
            browser.wait_for(f"the first step in the view {view}", f"document.querySelector('{first}').textContent.startsWith('1. Robots')")
            browser.shoot(f"{folder}/stalled-{view}.png")
        browser.run("document.querySelector('.step button').click()")
        browser.wait_for("the robots to stand still", "/no robot is sent there/i.test(document.body.innerText)", 60)
        browser.shoot(f"{folder}/stalled-held.png")


def check_tablet_outage(kitchen, folder):
    """Suspends two replicas. A person's tablet must only warn at first, and then say to look at the robots before it mentions the ovens."""
    says = "document.getElementById('headline').textContent"
    with kitchen.person("bob") as url, Browser(1024, 768) as tablet:
        tablet.open(url)
        tablet.wait_for("the tablet hears the kitchen", "brigade.desk.headline")
        with kitchen.stopped(2), kitchen.stopped(3):
            tablet.wait_for("the warning", f"/^(The kitchen does not respond to this tablet.|No connection)$/.test({says})")
            tablet.wait_for("the alarm", f"/Look at the robots.*by hand/.test({says})", limit_s=60)
            tablet.shoot(f"{folder}/nobody-person.png")


def check_conveyor_outage(program, folder):
    """Suspends two replicas while several pizzas are on a belt. The checklist must have one step for the belt, not one for each lane."""
    line = os.path.join(os.path.dirname(__file__), "../../crates/device-sim/lines/conveyor.toml")
    with Kitchen(program, orders=0, speed=5, closed=False, options=["--line", line]) as kitchen, Browser(1280, 800) as browser:
        browser.open(kitchen.apis[1])
        browser.wait_for("two pizzas are on the belt", "document.querySelectorAll('.rider').length > 1", 120)
        with kitchen.stopped(2), kitchen.stopped(3):
            browser.wait_for("the alarm", "document.body.classList.contains('lost')")
            steps = browser.run("[...document.querySelectorAll('#checklist .step')].map(step => step.textContent)")
            assert len(steps) == 2 and "take it off the belt" in steps[1], steps
            browser.shoot(f"{folder}/nobody-conveyor.png")


def check_suspended_replica(browser, kitchen):
    """Suspends the replica from which the page is reading. Its sockets stay open."""
    browser.run("brigade.link.moves = 0")
    with kitchen.stopped(browser.run("brigade.store.cluster.seen_by")):
        took_s = browser.wait_for("the page reads from another replica", "brigade.link.moves > 0 && brigade.link.state === 'live'")
    print(f"the replica that the page used was suspended: the page was live again after {took_s:.1f} s")


def check_operator_actions(browser, kitchen):
    """Changes the kitchen's state with the page's dialogs, through a replica that has not served the page."""
    browser.run(press("Stop new orders"))
    browser.run(confirm_dialog("", "closing time"))
    browser.wait_for("the dialog closes", "!document.getElementById('dialog').open")
    assert kitchen.get("/v1/kitchen")["draining"]
    browser.wait_for("the page shows that new orders are stopped", "document.body.textContent.includes('Accept new orders')")
    kitchen.ask("/v1/kitchen/undrain", {})
    open_device_dialog(browser, ".device-name")
    browser.run(confirm_dialog("Hold", "looks odd"))
    browser.wait_for("the page shows the held device", "document.querySelector('.device .state').textContent === 'held'")


def check_menu(browser, kitchen, folder):
    """Shows an order with a hostile note, then marks an option as sold out and enters a delivery."""
    item = {"recipe": "funghi", "size": "large", "options": [{"id": "anchovies", "part": "left"}], "note": "<img src=x>"}
    kitchen.put("/v1/orders/wishes", {"items": [item], "note": "ring twice", "priority": 100})
    expected = "allergens: fish, gluten, milk · Large, Anchovies (left half) · “<img src=x>”"
    browser.wait_for("the order can be handed out", f"document.getElementById('ready').textContent.includes('{expected}')", 180)
    for name, action, value, shown in [("option/anchovies", "for a while", 30, "sold out until"), ("ingredient/dough", "delivery", 9_000_000, " left")]:
        button = f"document.querySelector('#menu [data-id=\"{name}\"]')"
        browser.wait_for(f"the menu shows {name}", f"{button} !== null")
        browser.run(f"{button}.click()")
        browser.run(f"[...document.querySelectorAll('label.choice')].find(l => l.textContent.includes('{action}')).click()")
        browser.run(f"document.querySelector('[name=field]').value = {value}")
        browser.run(confirm_dialog(action, "checked"))
        browser.wait_for(shown, f"!document.getElementById('dialog').open && document.getElementById('menu').textContent.includes('{shown}')")
    browser.shoot(f"{folder}/menu.png")


def check_override(browser, kitchen, folder):
    """Ends another person's hold. The page must show the owner, and ask for a second confirmation."""
    kitchen.ask("/v1/devices/robot4/hold", {"actor": "bob", "reason": "cleaning the gripper"})
    browser.wait_for("the page knows the hold", "brigade.store.devices.some(d => d.holds[0]?.owner === 'admin: bob')")
    browser.wait_for_redraw()
    browser.run("localStorage.setItem('actor', 'bob')")
    open_device_dialog(browser, "[data-id=robot4] button")
    assert "held by admin: bob" in browser.run("document.getElementById('dialog').textContent")
    assert browser.run("document.querySelector('[name=actor]').value") == "", "the dialog must not suggest the owner's name"
    browser.run("document.querySelectorAll('#dialog .choice').forEach(l => l.textContent.startsWith('Hold') && l.click())")
    assert "not lock-out/tag-out" in browser.run("document.getElementById('dialog').textContent")
    browser.shoot(f"{folder}/hold-dialog.png")
    browser.run(confirm_dialog("Resume", "Bob has gone home"))
    browser.wait_for("the dialog asks for an override", "document.querySelector('[name=override]') !== null")
    browser.shoot(f"{folder}/override-dialog.png")
    assert kitchen.get("/v1/devices/robot4")["held"] and not browser.run("document.querySelector('#dialog form').checkValidity()")
    browser.run("document.querySelector('[name=override]').click()")
    browser.run(press("Override and resume"))
    browser.wait_for("the dialog closes", "!document.getElementById('dialog').open")
    record = kitchen.get("/v1/audit?object=devices/robot4")["items"][0]
    assert (record["outcome"], record["overrides"], record["reason"]) == ("done", ["admin: bob"], "Bob has gone home"), record


def check_update_rate(browser, kitchen, seconds=10):
    """Holds and resumes a device more than 60 times per second. Returns true if the page keeps up with the updates."""
    device, stop = kitchen.get("/v1/devices?kind=camera")["items"][0]["id"], time.monotonic() + seconds
    api = next(api for api in kitchen.apis.values() if answers(api))

    def change_continuously(turn):
        while time.monotonic() < stop:
            request(f"{api}/v1/devices/{device}/{'hold' if turn else 'resume'}", {"actor": "ann", "reason": "a test"}, token=kitchen.token)
            turn = not turn
            time.sleep(0.02)

    threads = [threading.Thread(target=change_continuously, args=(n % 2 == 0,)) for n in range(6)]
    before, behind = browser.run("[brigade.store.events, brigade.draws]"), []
    for thread in threads:
        thread.start()
    while time.monotonic() < stop:
        behind.append(browser.run("brigade.behindMs"))
        time.sleep(0.1)
    after = browser.run("[brigade.store.events, brigade.draws, brigade.drawMs]")
    for thread in threads:
        thread.join()
    events, draws = (after[0] - before[0]) / seconds, (after[1] - before[1]) / seconds
    behind.sort()
    print(f"{events:.0f} updates/s: the page drew {draws:.1f} times/s in {after[2]:.1f} ms each; delay: {behind[len(behind) // 2]:.0f} ms median, {behind[-1]:.0f} ms maximum")
    assert draws < 11, "the page must draw at most ten times per second"
    return events > UPDATES_PER_S and behind[len(behind) // 2] < BEHIND_MS_MAX


def answers(api):
    try:
        return bool(request(f"{api}/readyz"))
    except OSError:
        return False


def check_incident(browser, kitchen, folder):
    """Starts all devices a second time, which causes an incident, and decides the incident in the page."""
    twin = kitchen.twin()
    browser.wait_for("the page shows a question", "document.getElementById('incidents').textContent.includes('duplicate names')", limit_s=60)
    browser.wait_for("all devices are out", "document.getElementById('headline').textContent.includes('no device is working')", limit_s=60)
    design.inspect(browser, folder, "question")
    assert browser.run("document.getElementById('incidents').textContent.split('duplicate names').length") == 2, "duplicated devices share one card"
    assert browser.run("brigade.store.incidents.find(i => i.id == document.querySelector('.question').dataset.id).blocks_device")
    twin.kill()
    twin.wait()
    browser.size(1024, 768)
    browser.show("tablet")
    browser.shoot(f"{folder}/tablet-view.png")
    number = browser.run("document.querySelector('.question button').click(), document.querySelector('.question').dataset.id")
    browser.shoot(f"{folder}/dialog.png")
    browser.run(confirm_dialog("", "I looked"))
    browser.wait_for("the question disappears", f"""document.querySelector('.question[data-id="{number}"]') === null""")
    browser.run("location.hash = ''")
    browser.size(1600, 1400)


def check_bad_pizza(browser, kitchen):
    """Reports a pizza as bad. It must be made again, and the reason and the person's name must be recorded."""
    # The order of an older pizza could end before the dialog is confirmed.
    newest = "[...document.querySelectorAll('.chip .name')].at(-1)"
    browser.wait_for("a pizza is in progress", f"globalThis.bad = {newest}.parentNode.dataset.id, {newest}.click(), true")
    bad = browser.run("bad")
    browser.run(confirm_dialog("", "wrong topping"))
    browser.wait_for("the dialog closes", "!document.getElementById('dialog').open")
    word = kitchen.get(f"/v1/pizzas/{bad}")["word"]
    assert word["reason"] == "wrong topping" and word["actor"].endswith("ann"), word
    # The order may have lost other pizzas in the earlier outages, and its card lists all reasons.
    browser.wait_for("the page shows the reason", "[...document.querySelectorAll('li.order')].some(card => /Made again: .*judged bad/.test(card.textContent))")
    print(f"pizza {bad} was reported as bad, and made again")


def check_order_changes(browser, kitchen, folder):
    """Changes an order for later, and undoes a hand-out."""

    def act(button, choice, result):
        browser.click(button)
        if choice:
            browser.run(confirm_dialog(choice, "the guest called"))
        browser.wait_for(result, f"!document.getElementById('dialog').open && {result}")

    tomorrow = time.strftime("%Y-%m-%dT%H:00:00Z", time.gmtime(time.time() + 86_400))
    kitchen.put("/v1/orders/later", {"items": ["funghi"], "ready_at": tomorrow, "display_number": "42", "guest_name": "<b>Zoë</b>"})
    shown = "document.getElementById('later').textContent"
    act("#later .chip:last-child .edit", "Add Diavola", f"/42 · <b>Zoë.*Funghi.*Diavola/.test({shown})")
    act("#later .edit", "Replace with a plain Marinara", f"/Diavola.*Marinara/.test({shown})")
    act("#later .edit", "Cancel this pizza", f"!/Diavola|Funghi/.test({shown})")
    act(".handout", "", "document.querySelector('#undo button') !== null")
    browser.shoot(f"{folder}/order-changes.png")
    browser.wait_for("the next tap can't count as a double tap", f"performance.now() > {browser.run('performance.now()') + DOUBLE_TAP_MS}")
    act("#undo button", "", "document.querySelector('#undo button') === null")
    kitchen.ask("/v1/orders/later/cancellation", {})


WALL_FITS = """(() => {
    const wall = document.getElementById("wall"), size = e => parseFloat(getComputedStyle(e).fontSize);
    const words = [...wall.querySelectorAll(".wall-next b, .wall-ready li")];
    return { stations: wall.querySelectorAll(".station").length, smallest: Math.min(...words.map(size)),
             over: Math.max(...[wall, document.getElementById("headline"), ...wall.querySelectorAll(".picture, .wall-orders")].map(e => e.scrollHeight - e.clientHeight)), wide: document.documentElement.scrollWidth - innerWidth,
             buttons: [...document.querySelectorAll("button")].filter(b => b.offsetParent).length };
})()"""


def wall(browser, kitchen, folder):
    """Checks the wall view: it must have large text, fit on a tablet's screen, and have no buttons."""
    browser.size(1280, 800)
    for address in ["#wall", "?view=wall"]:
        browser.open(kitchen.apis[kitchen.in_charge()] + "/" + address)
        browser.wait_for("the wall view shows its picture", "globalThis.brigade?.link.state === 'live' && document.querySelector('#wall .station') !== null")
        browser.wait_for("the wall view has its data", "brigade.store.open && brigade.store.handout && brigade.store.headline")
        browser.wait_for_redraw()
        fits = browser.run(WALL_FITS)
        assert fits["smallest"] >= WALL_PX_MIN and fits["over"] <= 1 and fits["wide"] <= 0 and fits["buttons"] == 0, fits
    print(f"wall: {fits['stations']} stations on 1280 x 800 pixels, with orders at {fits['smallest']:.0f} px or more")
    for scheme in ["dark", "light"]:
        browser.colours(scheme)
        browser.wait_for_redraw()
        browser.shoot(f"{folder}/wall-{scheme}.png")
    browser.run("location.hash = 'whole'")
    browser.size(1600, 1400)


def desk(state):
    return f"document.body?.dataset.state === '{state}'"


def shoot_desk(tablet, folder, name):
    over = tablet.run("document.documentElement.scrollHeight - innerHeight")
    assert over <= 0, f"{name} is {over} px too high for the screen"
    for scheme in ["dark", "light"]:
        tablet.colours(scheme)
        tablet.wait_for_redraw()
        tablet.shoot(f"{folder}/person-{name}-{scheme}.png")


def check_person_replaces_robots(kitchen, folder):
    """Replaces all after-oven robots with a person who has a tablet. After the page is closed, the person must not get any more work."""
    robots = [d["id"] for d in kitchen.get("/v1/devices?kind=robot.after_oven")["items"]]
    with kitchen.person("ann") as address, Browser(1280, 800) as tablet:
        tablet.open(address)
        tablet.wait_for("the tablet is connected", "document.getElementById('light')?.textContent === 'Connected'")
        tablet.wait_for("the tablet shows the kitchen's headline", "/All well|late/.test(document.getElementById('headline').textContent)")
        shoot_desk(tablet, folder, "away")
        slow_down(kitchen)
        for robot in robots:
            kitchen.ask(f"/v1/devices/{robot}/drain", {"actor": "test", "reason": "a person is here"})
        tablet.key("s")
        tablet.wait_for("the person is ready for work", f"{desk('idle')} || {desk('waiting')}")
        mode = lambda: kitchen.get("/v1/devices/ann")["mode"]
        assert until(lambda: mode() == "AUTOMATIC", 10), mode()
        tablet.wait_for("the tablet shows a task", desk("waiting"), limit_s=120)
        shoot_desk(tablet, folder, "waiting")
        before = tablet.run("brigade.desk.task.task")
        tablet.run("globalThis.mark = 'not reloaded'")
        tablet.call("Page.reload")
        tablet.wait_for("the tablet shows the same task after a reload", f"!globalThis.mark && brigade.desk.task.task === '{before}'")
        work(tablet, kitchen, folder)
        tablet.open("about:blank")
        took_s = until(lambda: mode() == "MANUAL", 20)
        assert took_s and not tablet.faults, tablet.faults
        print(f"a person took over: {kitchen.get('/v1/devices/ann')['successes_total']} steps done; {took_s:.0f} s after the page was closed, the person got no more work")
    for robot in robots:
        kitchen.ask(f"/v1/devices/{robot}/resume", {"actor": "test", "reason": "back"})


def work(tablet, kitchen, folder, limit_s=120):
    """Performs the tasks shown on the tablet, first with the buttons and then with keys, until the kitchen has counted four steps and a
    packed pizza. Opens the list of reasons for a failure once."""
    count_packed = lambda: kitchen.get("/v1/statistics")["pizzas_packed"]
    packed, shot, begun = count_packed(), False, time.monotonic()
    while (done := kitchen.get("/v1/devices/ann")["successes_total"]) < 4 or count_packed() == packed:
        assert time.monotonic() - begun < limit_s, f"the person did only {done} steps within {limit_s} s"
        state = tablet.run("document.body.dataset.state")
        if state == "running" and not shot:
            shoot_desk(tablet, folder, "running")
            tablet.key("f")
            tablet.wait_for("the tablet shows reasons for a failure", "document.querySelectorAll('#buttons button').length > 2")
            shoot_desk(tablet, folder, "failed")
            tablet.key("b")
            shot = True
        if done == 0:
            tablet.run(f"document.body.dataset.state === '{state}' && document.querySelector('#buttons .good')?.click()")
        else:
            tablet.key("d" if state == "running" else "s")
        time.sleep(0.3)


def slow_down(kitchen):
    """Changes all recipes to longer steps and a longer window, because an automated browser is slower than a person."""
    for recipe in kitchen.get("/v1/recipes")["items"]:
        name = recipe.pop("id")
        recipe.pop("version")
        kitchen.put(f"/v1/recipes/{name}", {**recipe, "window_ms": 120_000, "transfer_ms": 5_000, "finish_ms": 10_000})


def until(holds, limit_s):
    """Waits until a condition is true. Returns the waiting time in seconds, or 0 if the time limit is exceeded."""
    begun = time.monotonic()
    while time.monotonic() - begun < limit_s:
        if holds():
            return max(time.monotonic() - begun, 0.01)
        time.sleep(0.1)
    return 0


def check_keyboard(browser, folder):
    """Checks keyboard navigation: the focus must be visible and survive redrawing, Enter must open a dialog, and Escape must close it."""
    browser.run("document.getElementById('line-title').focus()")
    browser.key("Tab")
    browser.key("Tab")
    focused = "document.activeElement.closest('.device').dataset.id"
    device, draws = browser.run(focused), browser.run("brigade.draws")
    browser.wait_for("the page is redrawn", f"brigade.draws > {draws} + 5")
    assert browser.run(focused) == device
    browser.shoot(f"{folder}/focus.png")
    browser.key("Enter")
    browser.wait_for("the dialog opens", "document.getElementById('dialog').open")
    browser.shoot(f"{folder}/device-dialog.png")
    browser.key("Escape")
    browser.wait_for("the dialog closes", "!document.getElementById('dialog').open")
    assert browser.run(focused) == device


def shoot_lower_half(browser, folder):
    """Takes a screenshot of the page below the line of devices."""
    browser.run("document.getElementById('cluster-title').scrollIntoView({ block: 'end' }); scrollBy(0, 1000)")
    browser.wait_for_redraw()
    browser.shoot(f"{folder}/lower-half.png")


def main(program, folder):
    os.makedirs(folder, exist_ok=True)
    with Kitchen(program, orders=0) as kitchen, Browser() as browser:
        store_admin_token(browser, kitchen)
        browser.open(f"{kitchen.apis[1]}/#tablet")
        browser.wait_for("the page is live", "globalThis.brigade?.link.state === 'live'")
        check_menu(browser, kitchen, folder)
        ordering.check_hold_all(browser, kitchen, folder)
        browser.run("location.hash = 'whole'")
        extras.check_installable(browser)
        extras.check_downloads(browser, folder)
        extras.check_alerts_and_hold(browser, kitchen, folder)
        ordering.check_counter_and_guest(browser, kitchen, folder)
    with Kitchen(program) as kitchen, Browser() as browser:
        check_access(browser, kitchen, folder)
        browser.wait_for("the headline warns of a delay", "/Order 2 (will be|is) late/.test(document.getElementById('headline').textContent)")
        store_admin_token(browser, kitchen)
        is_quick = loads_quickly(browser, kitchen.apis[kitchen.in_charge()])
        browser.wait_for("a pizza is in an oven", IS_BAKING)
        design.inspect(browser, folder, "busy")
        design.check_stable_layout(browser)
        design.check_german(browser, folder)
        check_keyboard(browser, folder)
        check_suspended_replica(browser, kitchen)
        check_failover(browser, kitchen)
        browser.wait_for("the headline reports the dead replica", "document.getElementById('headline').textContent.includes('computer is down')")
        design.inspect(browser, folder, "after-failover")
        shoot_lower_half(browser, folder)
        check_alarm(browser, kitchen, folder)
        check_silent_devices(browser, kitchen, folder)
        keeps_up = check_update_rate(browser, kitchen)
        check_bad_pizza(browser, kitchen)
        wall(browser, kitchen, folder)
        check_order_changes(browser, kitchen, folder)
        check_operator_actions(browser, kitchen)
        check_override(browser, kitchen, folder)
        check_incident(browser, kitchen, folder)
        assert not browser.faults, set(browser.faults)
    # The tablet has no key, so it needs an open kitchen.
    with Kitchen(program, orders=10, closed=False) as kitchen:
        check_person_replaces_robots(kitchen, folder)
        check_tablet_outage(kitchen, folder)
    check_conveyor_outage(program, folder)
    check_stalled_robots(program, folder)
    fleet.check_backend_page(program, folder)
    assert not design.findings, design.findings
    if os.environ.get("PAGE_TIMED"):
        assert keeps_up, f"the page must keep up with {UPDATES_PER_S} updates per second"
        assert is_quick, f"first paint must take less than {FIRST_PAINT_MS_MAX} ms"
    print(f"screenshots: {folder}")


if __name__ == "__main__":
    main(*sys.argv[1:])
