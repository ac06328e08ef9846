"""Uses a constraint solver to compute the shortest possible makespan for small kitchens, and compares it with the kitchen's own schedule.

    python3 -m venv venv && venv/bin/pip install ortools
    cargo bench --bench schedule -- optimum > instances.json
    venv/bin/python benches/optimum/solve.py instances.json

This is a development tool: kitchens, tests and CI do not use it. The model follows the kitchen's rules, but keeps no reserve for failed robots,
and every step takes exactly its planned time:
  - A before-oven robot prepares a pizza, and holds it until the pizza is in an oven.
  - An oven slot is occupied from the start of the load to the end of the unload.
  - An after-oven robot is occupied from the start of the unload to the end of the finish.
  - The unload starts within the window after the bake.
The executors of a stage are interchangeable, so the solver only needs to consider the first n executors for pizza n.
"""

import argparse
import json
import sys

from ortools.sat.python import cp_model


class Stage:
    """The executors of one stage: robots or oven slots. Each handles one pizza at a time."""

    def __init__(self, model, count):
        self.model = model
        self.all = []
        self.executors = [[] for _ in range(count)]

    def occupy(self, start, span, end):
        """Occupies one of the executors from start to end."""
        interval = self.model.new_interval_var(start, span, end, "")
        pizza = len(self.all)
        self.all.append(interval)
        choices = []
        for executor in self.executors[: pizza + 1]:
            chosen = self.model.new_bool_var("")
            choices.append(chosen)
            executor.append(self.model.new_optional_interval_var(start, span, end, chosen, ""))
        self.model.add_exactly_one(choices)

    def close(self):
        for executor in self.executors:
            self.model.add_no_overlap(executor)
        # This constraint is redundant, but helps the solver.
        self.model.add_cumulative(self.all, [1] * len(self.all), len(self.executors))


def best_makespan(instance, limit_s):
    """Returns the makespan of the best schedule found, and a proven lower bound, both in milliseconds."""
    transfer, window = instance["transfer_ms"], instance["window_ms"]
    # The kitchen's own schedule is a solution, so its makespan is an upper bound. If the model has no solution, the kitchen's schedule breaks one of the rules.
    horizon = instance["makespan_ms"]
    model = cp_model.CpModel()
    makespan = model.new_int_var(instance["bound_ms"], horizon, "makespan")
    before, slots, after = [Stage(model, int(count)) for count in instance["line"].split("/")]
    for prep, bake, finish in instance["jobs_ms"]:
        begin, load, unload = [model.new_int_var(0, horizon, "") for _ in range(3)]
        hold = model.new_int_var(prep + transfer, horizon, "")
        inside = model.new_int_var(bake + 2 * transfer, bake + 2 * transfer + window, "")
        before.occupy(begin, hold, load + transfer)
        slots.occupy(load, inside, unload + transfer)
        after.occupy(unload, transfer + finish, unload + transfer + finish)
        model.add(makespan >= unload + transfer + finish)
    for stage in (before, slots, after):
        stage.close()
    model.minimize(makespan)
    solver = cp_model.CpSolver()
    solver.parameters.max_time_in_seconds = limit_s
    solver.parameters.num_workers = 4
    solver.parameters.random_seed = 1
    status = solver.solve(model)
    if status not in (cp_model.OPTIMAL, cp_model.FEASIBLE):
        sys.exit(f"no schedule found for {instance['line']} seed {instance['seed']}: {solver.status_name(status)}")
    return int(solver.objective_value), int(solver.best_objective_bound)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("instances", help="JSON file from `cargo bench --bench schedule -- optimum`")
    parser.add_argument("--limit", type=float, default=60, help="maximum seconds for each instance (default: 60)")
    options = parser.parse_args()
    with open(options.instances, encoding="utf-8") as file:
        instances = json.load(file)["instances"]
    groups = {}
    for instance in instances:
        best, proved = best_makespan(instance, options.limit)
        # A makespan below the proven bound would mean that the model is too strict.
        if instance["makespan_ms"] < proved:
            sys.exit(f"{instance['line']} seed {instance['seed']}: the makespan is {instance['makespan_ms']}, below the proven bound {proved}. The model is too strict")
        groups.setdefault((instance["line"], len(instance["jobs_ms"])), []).append((instance, best, proved))
    print("| line | pizzas | instances | proved optimal | bound / optimum | makespan / optimum | worst | burnt |")
    print("|---|---|---|---|---|---|---|---|")
    for (line, pizzas), solved in groups.items():
        ratios = [i["makespan_ms"] / best for i, best, _ in solved]
        bound = [i["bound_ms"] / best for i, best, _ in solved]
        proved = sum(best == proved for _, best, proved in solved)
        mean = lambda values: sum(values) / len(values)
        print(
            f"| {line} | {pizzas} | {len(solved)} | {proved} | {mean(bound):.3f} "
            f"| {mean(ratios):.3f} | {max(ratios):.3f} | {sum(i['burnt'] for i, _, _ in solved)} |"
        )


main()
