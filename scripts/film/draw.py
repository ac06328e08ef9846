"""Draws the README's animation from a history written by record.py. `make film` runs both scripts.

Usage: draw.py DIRECTORY PICTURE.svg
"""

import sys
from math import inf
from pathlib import Path

from kitchen import draw_kitchen
from story import END, KILL, TAKEOVER, Story, ramp
from svg import EDGE, FLOOR, GREEN, GREY, NIGHT, RED, WHITE, box, disc, element, group, line, place, show, text, transform

STYLE = dict(font_family="system-ui, 'Segoe UI', Helvetica, Arial, sans-serif", text_anchor="middle", stroke_linecap="round", stroke_linejoin="round")


def draw_film(story):
    stops = element("stop", offset=0.3, stop_color="#f07a26"), element("stop", offset=1, stop_color="#8f2c1c")
    heat = element("radialGradient", *stops, id="heat", r=0.7)
    stages = (text(stage, x, 204, 16, GREY) for stage, x in [("Prepare", -165), ("Bake", 0), ("Slice and pack", 165)])
    footer = "A recorded demo with simulated robots: {failovers} leaders killed, {pizzas_delivered} pizzas, {lost} lost, {made_twice} made twice, {burnt} burnt"
    return element(
        "svg", element("title", "The leader is killed, another node takes over, and the robots keep cooking"), heat,
        place(310j, box(960, 620, 20, NIGHT)), draw_headlines(story),
        *(place(complex(250 * (node - 2), 104), draw_replica(story, node)) for node in (1, 2, 3)),
        place(375j, box(920, 398, 16, FLOOR, stroke=EDGE)), *stages, place(388j, draw_kitchen(story)),
        text(footer.format(**story.result), 0, 602, 15, GREY),
        xmlns="http://www.w3.org/2000/svg", viewBox="-480 0 960 620", width=960, height=620, role="img", **STYLE,
    )


def draw_headlines(story):
    headlines = [
        (0, KILL, WHITE, "One of three nodes leads the kitchen"),
        (KILL, TAKEOVER, RED, "The leader is killed. The robots keep cooking"),
        (TAKEOVER, END - 3.5, GREEN, f"Node {story.successor} takes over after {story.failover_ms:.0f} ms"),
        (END - 3.5, inf, WHITE, "No pizza is lost, burnt or made twice"),
    ]
    shown = (show(start, end, text(words, 0, 50, 28, colour, font_weight=700)) for start, end, colour, words in headlines)
    return group(*shown, show(KILL, TAKEOVER, text("slow motion", 404, 166, 14, GREY)))


def draw_replica(story, node):
    follower, leader = draw_card(node, "follower", GREY, EDGE, FLOOR), draw_instructions() + draw_card(node, "leader", GREEN, GREEN, "#15382f")
    if node == story.victim:
        dead = draw_card(node, "kill -9", RED, RED, "#421d26") + line("M-83-18l36 36m0-36l-36 36", WHITE, 5)
        return follower + show(0, KILL, leader) + show(KILL, story.restart, draw_flash(KILL, RED), dead)
    if node == story.successor:
        return follower + show(TAKEOVER, inf, draw_flash(TAKEOVER, GREEN), leader)
    return follower


def draw_card(node, role, colour, edge, fill):
    icon = (place(complex(-65, y), box(34, 10, 3, colour), disc(2, fill, cx=-10)) for y in (-13, 0, 13))
    label = group(text(f"Node {node}", -32, -4, 18, WHITE, font_weight=600), text(role, -32, 18, 17, colour), text_anchor="start")
    return group(box(200, 62, 14, fill, stroke=edge, stroke_width=2), *icon, label)


def draw_instructions():
    flow = line("M0 31V62", GREEN, 4, stroke_dasharray="1 9", stroke_dashoffset=lambda t: -30 * t)
    return flow + line("M-7 61l7 7 7-7", GREEN, 3) + text("instructions", 16, 57, 14, GREEN, text_anchor="start")


def draw_flash(start, colour):
    glow = box(200, 62, 14, colour, opacity=lambda t: 0.7 * (1 - ramp(t, start, start + 0.7)))
    return transform("scale", lambda t: 1 + 0.45 * ramp(t, start, start + 0.7), glow)


if __name__ == "__main__":
    Path(sys.argv[2]).write_text(draw_film(Story(Path(sys.argv[1]))) + "\n")
