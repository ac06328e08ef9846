"""Draws pizzas for the camera's tests."""

import cv2
import numpy as np

DOUGH, SAUCE, CHEESE, BASIL = (130, 190, 225), (35, 55, 190), (205, 235, 245), (50, 125, 45)


def draw_pizza(seed, brightness=1.0, is_bare=False):
    random = np.random.default_rng(seed)
    picture, centre = np.full((448, 448, 3), 120, np.uint8), 224 + random.integers(-6, 7, 2)

    def draw_disc(offset, radius, colour):
        position = (centre + offset).astype(int).tolist()
        cv2.circle(picture, position, int(radius), [level * brightness for level in colour], -1, cv2.LINE_AA)

    draw_disc(0, 200, DOUGH)
    if not is_bare:
        draw_disc(0, 175, SAUCE)
        for count, distance, radius, colour in [(8, 120, 32, CHEESE), (3, 45, 28, CHEESE), (5, 85, 12, BASIL)]:
            for angle in random.uniform(0, 6) + np.arange(count) * 2 * np.pi / count:
                draw_disc(distance * np.array([np.cos(angle), np.sin(angle)]) + random.normal(0, 4, 2), radius, colour)
    return np.clip(picture + random.normal(0, 3, picture.shape), 0, 255).astype(np.uint8)


def draw_doubtful_pizza(seed):
    """Draws a pizza that is a little too dark."""
    return draw_pizza(seed, brightness=0.88)


def write_pizzas(folder, count=20):
    folder.mkdir()
    for seed in range(count):
        cv2.imwrite(str(folder / f"{seed}.png"), draw_pizza(seed))
    return folder
