"""Finds what no view may have: a missing text or value, a finding of axe-core, or content that does not fit."""

import json
import os
import re
from pathlib import Path

from pages import shoot, wait_for, wait_for_redraw

TABLET, PHONE, WALL = (1280, 800), (390, 844), (1920, 1080)

TEXTS = json.loads((Path(__file__).parents[3] / "assets/text/en.json").read_text(encoding="utf-8"))
GROUPS = "|".join(sorted({key.split(".")[0] for key in TEXTS if "." in key}))
# A page shows the key of a text that its language lacks.
MISSING = re.compile(rf"undefined|\bNaN\b|\bnull\b|\[object |Invalid Date|\b(?:{GROUPS})\.(?!csv|json)[a-z_]{{3,}}\b")

READ_SCREEN = """[document.title, document.body.innerText, ...[...document.querySelectorAll("body *")].flatMap(e =>
    [e.value, ...["aria-label", "title", "placeholder", "alt"].map(name => e.getAttribute(name))])].join("\\n")"""

# The page dims data that is old. Before a sign-in, it has no data.
IS_CURRENT = "(!document.body.classList.contains('old') || document.getElementById('door').open)"
# axe-core needs seconds. Redraws wait meanwhile, so that it never sees half of a change, or data that it has let age.
HOLD_REDRAWS = """(globalThis.held = { waiting: [], request: requestAnimationFrame },
    globalThis.requestAnimationFrame = draw => held.waiting.push(draw))"""
RUN_AXE = """async () => {
    await new Promise(done => held.request.call(globalThis, done));
    document.getAnimations().forEach(animation => animation.cancel());
    const { violations } = await axe.run({ preload: false });
    globalThis.requestAnimationFrame = held.request;
    held.waiting.forEach(draw => requestAnimationFrame(draw));
    return violations.map(({ id, nodes: [node] }) => `${id}: ${node.html.slice(0, 150)} ${node.failureSummary}`);
}"""


def inspect(page, name, sizes=(TABLET, PHONE, WALL), schemes=("dark", "light"), is_whole=False):
    """Takes a screenshot in each size and colour scheme, and fails with a list of all findings."""
    findings, original = find_missing_values(page), page.viewport_size
    page.evaluate(Path(os.environ["AXE_CORE"]).read_text(encoding="utf-8"))
    page.evaluate("scrollTo(0, 0)")
    for width, height in sizes:
        page.set_viewport_size({"width": width, "height": height})
        for scheme in schemes:
            page.emulate_media(color_scheme=scheme)
            wait_for_redraw(page)
            wait_for(page, IS_CURRENT)
            shoot(page, f"{name}-{width}-{scheme}", is_whole)
            # The layout does not change above a tablet's width.
            found = find_overflow(page) + (run_axe(page) if width <= TABLET[0] else [])
            findings += [f"{width} px, {scheme}: {finding}" for finding in found]
    page.set_viewport_size(original)
    # The next draw finds that the buttons have moved, and would make the page ignore a tap.
    wait_for_redraw(page)
    assert not findings, "\n".join([name, *findings])


def find_missing_values(page):
    return [f"the screen shows {line!r}" for line in page.evaluate(READ_SCREEN).splitlines() if MISSING.search(line)]


def find_overflow(page):
    conditions = {
        "wider than the screen": "document.documentElement.scrollWidth > innerWidth",
        "headline cut off": "(e => e?.scrollHeight - e?.clientHeight > 1)(document.querySelector('.banner > p'))",
    }
    return [finding for finding, condition in conditions.items() if page.evaluate(condition)]


def run_axe(page):
    wait_for(page, f"{IS_CURRENT} && {HOLD_REDRAWS}")
    return page.evaluate(RUN_AXE)
