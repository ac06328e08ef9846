"""Writes SVG elements. An attribute that is a function of time becomes an animation that runs without JavaScript."""

from story import END

FRAMES = round(END * 30)
WHITE, GREY, GREEN, RED, AMBER = "#f4f6fa", "#9aa7bd", "#4ade9b", "#ff6b6b", "#ffb547"
NIGHT, FLOOR, STEEL, EDGE = "#111724", "#1a2233", "#273249", "#3b4967"


def element(name, *children, **attributes):
    attributes = {key.replace("_", "-"): value for key, value in attributes.items()}
    initial = "".join(f' {key}="{format_value(value(0) if callable(value) else value)}"' for key, value in attributes.items())
    moving = "".join(animate(f'animate attributeName="{key}"', value) for key, value in attributes.items() if callable(value))
    return f"<{name}{initial}>{moving}{''.join(children)}</{name}>"


def group(*children, **attributes):
    return element("g", *children, **attributes) + "\n"


def transform(kind, value, *children):
    if not callable(value):
        return group(*children, transform=f"{kind}({format_value(value)})")
    return transform(kind, value(0), animate(f'animateTransform attributeName="transform" type="{kind}"', value), *children)


def place(position, *children):
    return transform("translate", position, *children)


def show(start, end, *children):
    return group(*children, opacity=lambda t: start <= t < end)


def box(width, height, radius, fill, **attributes):
    return element("rect", x=-width / 2, y=-height / 2, width=width, height=height, rx=radius, fill=fill, **attributes)


def disc(radius, fill, **attributes):
    return element("circle", r=radius, fill=fill, **attributes)


def line(path, colour, width, **attributes):
    return element("path", d=path, fill="none", stroke=colour, stroke_width=width, **attributes)


def text(words, x, y, size, fill, **attributes):
    return element("text", words, x=x, y=y, font_size=size, fill=fill, **attributes)


def animate(tag, function):
    """Samples a function, and omits the frames in which it does not change."""
    values = [format_value(function(END * n / FRAMES)) for n in range(FRAMES + 1)]
    if len(set(values)) == 1:
        return ""
    kept = [n for n in range(FRAMES + 1) if n in (0, FRAMES) or len(set(values[n - 1:n + 2])) > 1]
    times = ";".join(f"{round(n / FRAMES, 4):g}" for n in kept)
    return f'<{tag} dur="{END}s" repeatCount="indefinite" keyTimes="{times}" values="{";".join(values[n] for n in kept)}"/>'


def format_value(value):
    """Formats an attribute value. A complex number represents a position."""
    if isinstance(value, complex):
        return f"{round(value.real, 1):g} {round(value.imag, 1):g}"
    return value if isinstance(value, str) else f"{round(value, 2):g}"
