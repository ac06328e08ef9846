"""Connects the oven to `brigade robot --lines`. The oven has one slot with a sensor, and the adapter times the bake.

Usage: oven.py SOCKET NAME
"""

import sys

from brigade import Oven, Status, run
from link import Link


class DeckOven(Oven):
    def __init__(self, link: Link) -> None:
        self.link = link

    def status(self) -> Status:
        return {"occupied": [0] if self.link.has_pizza() else []}

    def heat_off(self, lane: int) -> None:
        """Heat is not simulated."""


if __name__ == "__main__":
    run(DeckOven(Link(sys.argv[1], sys.argv[2])))
