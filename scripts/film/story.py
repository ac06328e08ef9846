"""Reads a recorded history, and converts its timestamps to film time, in seconds. The film shows the first kill."""

import json
from collections import defaultdict
from dataclasses import dataclass

# Film time, in seconds. The failover is slowed down to last from KILL to TAKEOVER.
KILL, TAKEOVER, END = 3.4, 5.6, 13.0
# Milliseconds of recorded time per second of film, except during the failover.
PACE = 500


@dataclass
class Task:
    device: str
    start: float
    end: float = 0
    oven: str = ""
    handover: float = 0

    def progress(self, t):
        return ramp(t, self.start, self.end)


class Story:
    def __init__(self, directory):
        facts = sorted(map(json.loads, (directory / "history.jsonl").read_text().splitlines()), key=lambda fact: fact["t_ms"])
        kill = next(fact for fact in facts if "fault" in fact)
        later = facts[facts.index(kill):]
        takeover = next(fact for fact in later if fact.get("did") == "took_charge")
        self.victim, self.successor = kill["nodes"][0], takeover["replica"]
        self.kill_ms, self.failover_ms = kill["t_ms"], takeover["t_ms"] - kill["t_ms"]
        self.restart = self.convert_time(next(fact for fact in later if fact.get("did") == "began"))
        self.result = json.loads((directory / "result.json").read_text())
        self.pizzas = self.read_pizzas(fact for fact in facts if "task" in fact and "pizza" in fact)
        if self.result["remade"] or self.restart < TAKEOVER:
            raise SystemExit("The film can't show a remake, or a restart before the takeover. Record again on an idle machine")

    def convert_time(self, fact):
        ms = fact["t_ms"] - self.kill_ms
        return KILL + min(ms, 0) / PACE + ramp(ms, 0, self.failover_ms) * (TAKEOVER - KILL) + max(ms - self.failover_ms, 0) / PACE

    def read_pizzas(self, facts):
        """Returns the tasks of each pizza, by action."""
        pizzas, tasks = defaultdict(dict), {}
        for fact in facts:
            t, task = self.convert_time(fact), tasks.get(fact["task"])
            if fact["event"] == "started":
                pizzas[fact["pizza"]][fact["op"]] = tasks[fact["task"]] = Task(fact["device"], t)
            elif fact["event"] == "finished":
                task.end = t
            elif fact["event"] in ("placed", "picked"):
                task.oven, task.handover = fact["oven"], t
        return list(pizzas.values())

    def find_task(self, device, t):
        tasks = (task for pizza in self.pizzas for task in pizza.values())
        return next((task for task in tasks if task.device == device and task.start <= t < task.end), None)


def ramp(value, low, high):
    """Rises from 0 at `low` to 1 at `high`."""
    return min(1, max(0, (value - low) / (high - low)))


def ease(value, low=0, high=1):
    """Like `ramp`, with a smooth start and end."""
    x = ramp(value, low, high)
    return x * x * (3 - 2 * x)
