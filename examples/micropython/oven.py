"""The slot and its bakes. This module does no I/O. Rule numbers refer to docs/devices/protocol.md."""

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Json = dict[str, Any]

BAKE_MS_MAX = 1_800_000
TASKS_MAX = 8
# R7.2 asks for 10 s. An oven gets far fewer instructions in that time.
REMEMBERED_MAX = 128


class Bake:
    def __init__(self, task: "Json", instruction: str) -> None:
        self.key = (task["id"], task["att"])
        self.instructions = [instruction]
        # The task's entry in `state`.
        self.line: Json = {"id": task["id"], "att": task["att"], "st": "WAITING"}
        self.params: Json = task.get("params") or {}
        self.after: Json = task.get("after") or {}
        self.leased_until: int | None = None
        self.is_loaded = False
        self.due_at = 0
        self.expires_at = 0

    def is_active(self) -> bool:
        return self.line["st"] in ("WAITING", "RUNNING")


class Oven:
    def __init__(self, is_occupied: bool) -> None:
        self.bakes: list[Bake] = []
        self.forgotten: list[tuple[str, int]] = []
        self.is_occupied = is_occupied
        self.pizza: str | None = None
        # R9.7: the age of a pizza from before the boot is unknown.
        self.overdue_at = 0 if is_occupied else None

    def is_heating(self) -> bool:
        return any(bake.line["st"] == "RUNNING" for bake in self.bakes)

    def list_active(self) -> "list[Bake]":
        return [bake for bake in self.bakes if bake.is_active()]

    def find_bake(self, task: "Json") -> "Bake | None":
        for bake in self.bakes:
            if bake.key == (task["id"], task["att"]):
                return bake
        return None

    def accept(self, now: int, command: "Json", is_held: bool) -> str:
        task = command["task"]
        bake = Bake(task, command["id"])
        known = self.find_bake(task)
        if known or bake.key in self.forgotten:
            if known:
                known.instructions = known.instructions[-TASKS_MAX:] + bake.instructions
            return "DUPLICATE"
        refusal = self.find_refusal(task, bake, is_held)
        if refusal:
            self.forget(bake)
            return refusal
        bake.line.update({"pizza": task["pizza"], "act": "bake", "lane": 0})
        bake.due_at = now + bake.after.get("ms", 0)
        bake.expires_at = now + task.get("start_within_ms", command["ttl_ms"])
        self.bakes.append(bake)
        return "DONE"

    def find_refusal(self, task: "Json", bake: Bake, is_held: bool) -> "str | None":
        """Checks rule 5, in the order of R5.7."""
        if task["act"] != "bake":
            return "REJECTED_UNSUPPORTED"
        if is_held:
            return "REJECTED_MODE"
        times = [bake.params.get("ms"), bake.params.get("window_ms")]
        if task.get("lane", 0) != 0 or bake.after.get("lane", 0) != 0 or not all(isinstance(ms, int) for ms in times):
            return "REJECTED_INVALID"
        if bake.params["ms"] > BAKE_MS_MAX or "travel_ms" in bake.params:
            return "REJECTED_INVALID"
        active = len(self.list_active())
        is_delayed = "ms" in bake.after
        if (active and not is_delayed) or max(active, len(self.bakes) - active) >= TASKS_MAX:
            return "REJECTED_BUSY"
        if "ev" in bake.after:
            return "REJECTED_OCCUPIED" if self.is_occupied else None
        if is_delayed or self.holds_pizza(task["pizza"]):
            return None
        return "REJECTED_OCCUPIED" if self.is_occupied else "REJECTED_INVALID"

    def holds_pizza(self, pizza: str) -> bool:
        return self.is_occupied and self.pizza == pizza

    def cancel(self, command: "Json") -> str:
        bake = self.find_bake(command["task"])
        if not bake:
            # R2.9: the cancellation has overtaken its task.
            bake = Bake(command["task"], command["id"])
            if bake.key in self.forgotten:
                return "DONE"
            self.bakes.append(bake)
        if bake.line["st"] == "RUNNING":
            return "REJECTED_UNSUPPORTED"
        if bake.line["st"] == "WAITING":
            bake.line["st"] = "CANCELLED"
        return "DONE"

    def acknowledge(self, task: "Json") -> str:
        bake = self.find_bake(task)
        if bake and bake.is_active():
            return "REJECTED_BUSY"
        if bake:
            self.bakes.remove(bake)
            self.forget(bake)
        return "DONE"

    def switch_heat_off(self, now: int) -> None:
        for bake in self.list_active():
            if bake.line["st"] == "RUNNING":
                bake.line["ended_up"] = now
            bake.line["st"] = "CANCELLED"

    def forget(self, bake: Bake) -> None:
        self.forgotten = self.forgotten[-REMEMBERED_MAX:] + [bake.key]

    def read_sensor(self, is_occupied: bool) -> None:
        if is_occupied and not self.is_occupied:
            # O1 and O3: the new object is the pizza for which a bake is waiting.
            for bake in self.list_active():
                if "ev" in bake.after and bake.line["st"] == "WAITING":
                    bake.is_loaded = True
                    self.pizza = bake.line["pizza"]
        elif not is_occupied:
            self.pizza = None
            self.overdue_at = None
        self.is_occupied = is_occupied

    def advance(self, now: int, is_held: bool, orphan_ms: int) -> None:
        for bake in self.list_active():
            line = bake.line
            if line["st"] == "RUNNING" and now >= line["began_up"] + bake.params["ms"]:
                line.update({"st": "FINISHED", "pct": 100, "ended_up": now})
                self.overdue_at = now + bake.params["window_ms"] if self.is_occupied else None
            elif line["st"] == "WAITING" and now >= bake.expires_at:
                line["st"] = "EXPIRED"
            elif line["st"] == "WAITING" and not is_held and self.may_start(bake, now, orphan_ms):
                line.update({"st": "RUNNING", "pct": 0, "began_up": now})

    def may_start(self, bake: Bake, now: int, orphan_ms: int) -> bool:
        # R8.2: a task that waits for an event outlasts its lease.
        is_leased = bake.leased_until is not None and now < bake.leased_until + (orphan_ms if bake.after else 0)
        is_due = now >= bake.due_at and (bake.is_loaded or "ev" not in bake.after)
        return is_leased and is_due and self.holds_pizza(bake.line["pizza"]) and not self.is_heating()

    def describe(self, now: int) -> "Json":
        is_overdue = self.overdue_at is not None and now >= self.overdue_at
        return {
            "holds": [{"lane": 0, "pizza": self.pizza}] if self.is_occupied else [],
            "tasks": [bake.line.copy() for bake in self.bakes],
            "errors": [{"code": "OVERDUE", "lvl": "CRITICAL"}] if is_overdue else [],
        }
