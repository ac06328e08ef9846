"""Compares the schedules of the ready-made lines with a constraint solver's optimum. See README.md.

The model knows each device's actions, reach, programs and belt. Unlike the kitchen, it knows all orders in advance,
may leave a pizza in its oven for the whole window, and reserves no shelf slot before a load.
"""

import argparse
import itertools
import json
from collections import defaultdict
from dataclasses import dataclass
from statistics import mean
from typing import Any

from ortools.sat.python import cp_model

Json = dict[str, Any]


@dataclass
class Visit:
    """A pizza's time in one row of a device, if the solver chooses that row."""

    chosen: Any
    row: int
    start: Any
    end: Any
    pizza: Json


class Schedule:
    def __init__(self, instance: Json) -> None:
        self.model = cp_model.CpModel()
        self.horizon: int = 2 * instance["makespan_ms"]
        self.makespan = self.create_time()
        self.facts: dict[str, Json] = {device["id"]: {"layout": {}} | device["facts"] for device in instance["devices"]}
        self.visits: dict[str, list[Visit]] = defaultdict(list)
        self.intervals: dict[tuple[str, int], list[Any]] = defaultdict(list)
        for pizza in instance["pizzas"]:
            self.add_pizza(pizza)
        for (name, _), intervals in self.intervals.items():
            self.model.add_cumulative(
                intervals, [1] * len(intervals), len(self.facts[name]["lanes"]) // self.count_rows(name)
            )
        for name, visits in self.visits.items():
            for pair in itertools.combinations(visits, 2):
                self.separate(self.facts[name], *pair)
        self.model.minimize(self.makespan)

    def create_time(self, least_ms: int = 0) -> Any:
        """All durations are whole seconds, which keeps the search small."""
        return 1000 * self.model.new_int_var(least_ms // 1000, self.horizon // 1000, "")

    def list_able(self, *actions: str) -> list[str]:
        return [
            name for name, facts in self.facts.items() if set(actions) <= {fact["action"] for fact in facts["actions"]}
        ]

    def count_rows(self, name: str) -> int:
        return int(self.facts[name]["layout"].get("rows", 1))

    def reaches(self, robot: str, oven: str) -> bool:
        return oven in self.facts[robot]["layout"].get("reach", [oven])

    def occupy(self, names: list[str], start: Any, end: Any, least_ms: int, pizza: Json) -> list[tuple[str, Visit]]:
        """Occupies one lane of one of the devices."""
        span, choices = self.create_time(least_ms), []
        self.model.add(start + span == end)
        for name in names:
            for row in range(self.count_rows(name)):
                visit = Visit(self.model.new_bool_var(""), row, start, end, pizza)
                self.intervals[name, row].append(
                    self.model.new_optional_interval_var(start, span, end, visit.chosen, "")
                )
                self.visits[name].append(visit)
                choices.append((name, visit))
        self.model.add_exactly_one(visit.chosen for _, visit in choices)
        return choices

    def add_pizza(self, pizza: Json) -> None:
        transfer, load, unload = pizza["transfer_ms"], self.create_time(), self.create_time()
        program = pizza["oven_program"]
        names = [
            name for name in self.list_able("bake") if program in self.facts[name]["layout"].get("programs", [program])
        ]
        ovens = self.occupy(names, load, unload + transfer, pizza["bake_ms"] + 2 * transfer, pizza)
        self.model.add(unload <= load + pizza["bake_ms"] + pizza["window_ms"])
        robots = self.add_supply(pizza, load) + self.add_exit(pizza, unload, names)
        for oven, stay in ovens:
            # An oven starts without a program.
            self.model.add(load >= self.facts[oven]["layout"].get("changeover_ms", 0)).only_enforce_if(stay.chosen)
            for robot, work in robots:
                if not self.reaches(robot, oven):
                    self.model.add_implication(stay.chosen, ~work.chosen)

    def add_supply(self, pizza: Json, load: Any) -> list[tuple[str, Visit]]:
        transfer, begin, pick = pizza["transfer_ms"], self.create_time(), self.create_time()
        if arms := self.list_able("prep", "load"):
            return self.occupy(arms, begin, load + transfer, pizza["prep_ms"] + transfer, pizza)
        self.occupy(self.list_able("prep"), begin, pick + transfer, pizza["prep_ms"] + transfer, pizza)
        return self.occupy(self.list_able("load"), pick, load + transfer, 2 * transfer, pizza)

    def add_exit(self, pizza: Json, unload: Any, ovens: list[str]) -> list[tuple[str, Visit]]:
        transfer, finish_ms = pizza["transfer_ms"], pizza["transfer_ms"] + pizza["finish_ms"]
        finishers = self.list_able("finish")
        finishes_itself = any(self.reaches(robot, oven) for robot in finishers for oven in ovens)
        start = unload if finishes_itself else self.create_time()
        self.model.add(self.makespan >= start + finish_ms)
        finishing = self.occupy(finishers, start, start + finish_ms, finish_ms, pizza)
        if finishes_itself:
            return finishing
        self.model.add(start >= unload + 2 * transfer)
        return self.occupy(self.list_able("shelve"), unload, unload + 2 * transfer, 2 * transfer, pizza)

    def separate(self, facts: Json, one: Visit, other: Visit) -> None:
        """Applies a device's changeover, interval or spacing to two of its pizzas."""
        layout = facts["layout"]
        is_first = self.model.new_bool_var("")
        for first, second, order in [(one, other, is_first), (other, one, ~is_first)]:
            rules = []
            if "programs" in layout and one.pizza["oven_program"] != other.pizza["oven_program"]:
                rules += [second.start >= first.end + layout.get("changeover_ms", 0)]
            if "interval_ms" in layout:
                rules += [second.start >= first.start + layout["interval_ms"], second.end >= first.end]
            if "conveyor" in facts and one.row == other.row:
                gap_ms = facts["conveyor"]["spacing_ms"] + one.pizza["transfer_ms"] - layout.get("overlap_ms", 0)
                rules += [second.start >= first.start + gap_ms]
            for rule in rules:
                self.model.add(rule).only_enforce_if(one.chosen, other.chosen, order)


def solve(instance: Json, limit_s: float) -> tuple[float, bool]:
    """Returns the best makespan found, and whether it is proven optimal."""
    solver = cp_model.CpSolver()
    solver.parameters.max_time_in_seconds, solver.parameters.num_workers = limit_s, 4
    status = solver.solve(Schedule(instance).model)
    if status not in (cp_model.OPTIMAL, cp_model.FEASIBLE):
        raise SystemExit(f"no schedule found for {instance['line']}: {solver.status_name(status)}")
    if solver.best_objective_bound > instance["makespan_ms"]:
        raise SystemExit(f"the kitchen beats the proven bound for {instance['line']}: the model is too strict")
    if solver.objective_value < instance["bound_ms"]:
        raise SystemExit(f"the kitchen's lower bound for {instance['line']} is above the optimum")
    return min(solver.objective_value, instance["makespan_ms"]), status == cp_model.OPTIMAL


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "instances", type=argparse.FileType(), help="JSON file from `cargo bench --bench schedule -- optimum`"
    )
    parser.add_argument("--limit", type=float, default=60, help="maximum seconds for each instance (default: 60)")
    options = parser.parse_args()
    print("| line | pizzas | proved optimal | scheduler / optimum | worst | remade |\n|---|---|---|---|---|---|")
    for (line, pizzas), group in itertools.groupby(
        json.load(options.instances)["layouts"], lambda i: (i["line"], len(i["pizzas"]))
    ):
        solved = [(instance, *solve(instance, options.limit)) for instance in group]
        ratios = [instance["makespan_ms"] / best for instance, best, _ in solved]
        proved, remade = sum(is_proved for *_, is_proved in solved), sum(instance["remade"] for instance, *_ in solved)
        print(
            f"| {line} | {pizzas} | {proved} of {len(solved)} | {mean(ratios):.2f} | {max(ratios):.2f} | {remade} |",
            flush=True,
        )


if __name__ == "__main__":
    main()
