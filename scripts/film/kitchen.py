"""Draws the demo's robots, ovens and pizzas from above, with the ovens at x = 0.

The history determines when each task starts and ends, and which robot and oven it uses. The arms' paths and the toppings are made up.
"""

from cmath import phase, rect
from math import acos, degrees, pi

from story import END, ease, ramp
from svg import AMBER, EDGE, GREY, NIGHT, STEEL, WHITE, box, disc, group, line, place, show, text, transform

OVENS = {f"oven{n + 1}": (n - 1.5) * 86j for n in range(4)}
# Each robot is drawn as the lower right one, and mirrored by these factors.
ROBOTS = {"robot1": -1 - 1j, "robot2": -1 + 1j, "robot3": 1 - 1j, "robot4": 1 + 1j}
TABLE, STACK, RAIL_Y = 165 + 108j, 408, 34
LINK, PEEL = 100, 76
TOPPINGS = ["#a92820", "#3f8f3d", "#4a3340"]


def draw_kitchen(story):
    visible = [pizza for pizza in story.pizzas if pizza["prep"].start < END and pizza["finish"].end > -1]
    return group(
        *(transform("scale", side, draw_station()) for side in ROBOTS.values()),
        *(place(position, draw_oven(story, oven)) for oven, position in OVENS.items()),
        *(place(complex(-STACK, 58 * (n - 1.5)), draw_bowl(colour)) for n, colour in enumerate(["#f3e2bb", "#dd4a32", "#ffdf85", "#4fa34a"])),
        *(transform("scale", side, draw_arm(story, robot)) for robot, side in ROBOTS.items()),
        *(draw_pizza(story, pizza, TOPPINGS[n % 3]) for n, pizza in enumerate(visible)),
        place(complex(STACK), draw_stack(story)),
    )


def mirror(point, robot):
    return complex(point.real * ROBOTS[robot].real, point.imag * ROBOTS[robot].imag)


def locate_peel(story, robot, t):
    task = story.find_task(robot, t)
    if not task:
        return TABLE
    if not task.oven:
        return TABLE + rect(13 * ease(min(t - task.start, task.end - t), 0, 0.4), 5 * (t - task.start))
    reach = ramp(t, task.start, task.handover) - ramp(t, task.handover, task.end)
    way = mirror(OVENS[task.oven], robot) - TABLE
    return TABLE + complex(way.real * ease(reach, 0.25, 1), way.imag * ease(reach, 0, 0.7))


def locate_pizza(story, pizza, t):
    if pizza["load"].handover <= t < pizza["unload"].handover:
        return OVENS[pizza["load"].oven]
    robot, packed = pizza["load" if t < pizza["load"].handover else "unload"].device, pizza["finish"].end
    held = mirror(locate_peel(story, robot, min(max(t, pizza["prep"].start), packed)), robot)
    return held + (STACK - held) * ease(t, packed, packed + 0.7)


def draw_station():
    rail = f"M150 {RAIL_Y}H350"
    return line(rail, STEEL, 16) + line(rail, NIGHT, 4) + place(TABLE, box(108, 108, 20, STEEL))


def draw_bowl(colour):
    return disc(23, STEEL, stroke=EDGE, stroke_width=2) + disc(16, colour) + line("M-10-3a11 11 0 0 1 7-7", WHITE, 2.5, opacity=0.5)


def draw_oven(story, oven):
    def progress(t):
        task = story.find_task(oven, t)
        return task.progress(t) if task else 0

    ring = disc(35, "none", stroke="#ffe9b8", stroke_width=3, stroke_dasharray=220, stroke_dashoffset=lambda t: round(220 * (1 - progress(t))))
    coils = line("M-54-22v44M-46-22v44M46-22v44M54-22v44", AMBER, 3, opacity=0.7)
    heat = group(box(132, 78, 14, "url(#heat)"), coils, transform("rotate", -90, ring), opacity=lambda t: 1 if progress(t) else 0.3)
    return box(132, 78, 14, "#2c1a1a") + heat


def draw_arm(story, robot):
    def locate_joints(t):
        wrist = locate_peel(story, robot, t) + PEEL
        base = complex(128 + 0.75 * wrist.real, RAIL_Y)
        return base, base + rect(LINK, phase(wrist - base) - acos(abs(wrist - base) / (2 * LINK))), wrist

    def draw_link(n, width):
        def angle(t):
            joints = locate_joints(t)
            return round((degrees(phase(joints[n + 1] - joints[n])) + 45) % 360 - 45, 1)

        bar = line(f"M0 0H{LINK}", NIGHT, width + 4) + line(f"M0 0H{LINK}", "#dfe6f2", width) + line(f"M28 0H{LINK - 28}", "#b3c0d6", 4)
        return place(lambda t: locate_joints(t)[n], transform("rotate", angle, bar), draw_joint(width * 0.7))

    carriage = place(lambda t: locate_joints(t)[0], box(56, 46, 10, EDGE))
    peel = place(lambda t: locate_joints(t)[2], line(f"M0 0H{-PEEL}", GREY, 8), disc(32, "#8593ad", cx=-PEEL), draw_joint(11))
    return carriage + draw_link(0, 24) + draw_link(1, 19) + peel


def draw_joint(radius):
    return disc(radius, "#5aa9ff", stroke=NIGHT, stroke_width=2) + disc(radius * 0.35, NIGHT)


def draw_pizza(story, pizza, topping):
    prep, bake, finish = pizza["prep"], pizza["bake"], pizza["finish"]

    def grow(task, low, high, *shapes):
        return transform("scale", lambda t: ease(task.progress(t), low, high), *shapes)

    layers = [
        grow(prep, 0, 0.2, disc(30, "#f3e2bb"), disc(30, "#d99a4a", opacity=bake.progress)),
        grow(prep, 0.2, 0.4, disc(25, "#dd4a32")),
        *(place(rect(11, n * pi / 3.5), grow(prep, 0.4 + n / 40, 0.5 + n / 40, disc(12, "#ffdf85"))) for n in range(7)),
        *(place(rect(15 * bool(n), n * pi / 3 + 0.5), grow(prep, 0.65 + n / 25, 0.7 + n / 25, disc(4.4, topping))) for n in range(7)),
        *(transform("rotate", 60 * n, grow(finish, 0.2 * n, 0.2 * n + 0.2, line("M-29 0H29", "#6b3a1c", 1.6))) for n in range(3)),
        grow(finish, 0.78, 0.92, draw_carton()),
    ]
    return show(prep.start, finish.end + 0.7, place(lambda t: locate_pizza(story, pizza, t), *layers))


def draw_carton():
    return box(66, 66, 7, "#e2b983", stroke="#a87c46", stroke_width=2) + line("M-14-11Q0-19 14-11L0 17ZM-11-5Q0-11 11-5", "#b5382a", 3)


def draw_stack(story):
    arrivals = sorted(pizza["finish"].end + 0.7 for pizza in story.pizzas)
    spans = enumerate(zip(arrivals, arrivals[1:] + [END + 1]), start=1)
    return group(*(
        show(start, END + 1, transform("rotate", n * 37 % 19 - 9, draw_carton())) + show(start, end, text(f"{n} ready", 0, 62, 16, WHITE))
        for n, (start, end) in spans if start < END
    ))
