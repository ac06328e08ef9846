"""Epochs, leases, holds and instructions. This module does no I/O. Rule numbers refer to docs/devices/protocol.md.

All times are in milliseconds since the boot.
"""

import binascii
import json
import os

from oven import BAKE_MS_MAX, REMEMBERED_MAX, Oven

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    Json = dict[str, Any]

RESULTS_MAX = 32
UNANSWERED_MAX = 3
# Time for which the device stays after it has tried every broker, and all were late.
REST_MS = 300_000
# Heartbeats whose times are remembered. A lease for an older one would have expired.
BEATS_MAX = 64


class Session:
    def __init__(self, heartbeat_ms: int, is_occupied: bool) -> None:
        self.oven = Oven(is_occupied)
        self.boot = binascii.hexlify(os.urandom(8)).decode()
        self.settings = {"hb_ms": heartbeat_ms, "orphan_ms": 10_000}
        self.epoch = 0
        self.brokers: list[str] = []
        self.connections = 0
        self.is_connected = False
        self.messages: list[tuple[str, Json]] = []
        self.state: Json = {}
        self.rev = 0
        self.results: list[Json] = []
        self.known: list[str] = []
        self.beats: dict[int, int] = {}
        self.beat_count = 0
        self.answered_beat = 0
        self.unanswered = 0
        # The time that the latest lease took if it had expired, and the brokers left for that reason.
        self.delay_ms = 0
        self.late_moves = 0
        self.rests_until = 0
        self.beat_at = 0
        self.leased_at: int | None = None
        # The three sources of a hold, and the `idx` of the last instruction from two of them.
        self.held_by = {"cmd": False, "all/cmd": False, "lease": False}
        self.hold_idx = {"cmd": -1, "all/cmd": -1}
        self.zone_held_at = 0

    def create_will(self) -> "Json":
        self.connections += 1
        return {"v": 1, "boot": self.boot, "n": self.connections, "st": "LOST"}

    def connect(self, now: int) -> None:
        self.update_state(now)
        self.is_connected = True
        self.unanswered = -self.delay_ms // self.settings["hb_ms"]
        self.beat_at = now + self.settings["hb_ms"]
        self.messages = [("conn", {"v": 1, "boot": self.boot, "n": self.connections, "st": "ONLINE"})]
        self.send_facts()
        self.send_state()
        self.send_heartbeat(now)

    def take_messages(self) -> "list[tuple[str, Json]]":
        messages, self.messages = self.messages, []
        return messages

    def tick(self, now: int, is_occupied: bool) -> None:
        self.oven.read_sensor(is_occupied)
        self.oven.advance(now, self.is_held(), self.settings["orphan_ms"])
        self.update_state(now)
        if self.is_connected and now >= self.beat_at:
            # R8.4: ending the connection makes the caller choose the next broker.
            self.is_connected = self.unanswered < UNANSWERED_MAX
            self.unanswered += 1
            self.beat_at = max(self.beat_at + self.settings["hb_ms"], now + self.settings["hb_ms"] // 2)
            self.send_heartbeat(now)

    def receive(self, now: int, leaf: str, payload: bytes, is_retained: bool) -> None:
        if is_retained and leaf != "ctl/leader":
            return
        message = None
        try:
            message = json.loads(payload)
            if message["epoch"] < 2**53:
                self.handle_message(now, leaf, message)
        except (ValueError, KeyError, TypeError, AttributeError):
            if leaf == "cmd" and isinstance(message, dict) and isinstance(message.get("id"), str):
                self.record_result(message["id"], "REJECTED_INVALID")
        self.update_state(now)

    def handle_message(self, now: int, leaf: str, message: "Json") -> None:
        if message["epoch"] > self.epoch:
            self.epoch = message["epoch"]
            for bake in self.oven.bakes:
                bake.leased_until = None
            self.send_heartbeat(now)
        if leaf == "cmd":
            self.handle_instruction(now, message)
        elif message["epoch"] < self.epoch:
            return
        elif leaf == "lease":
            self.apply_lease(now, message)
        elif leaf == "ctl/leader" and message["st"] == "UP":
            self.brokers = [url for url in message.get("brokers", []) if isinstance(url, str)]
        elif leaf == "all/cmd" and "zone" not in message and self.set_hold(leaf, message) == "DONE":
            self.zone_held_at = now
            self.held_by["lease"] &= self.held_by[leaf]

    def apply_lease(self, now: int, lease: "Json") -> None:
        sent_at = self.beats.get(lease["s"])
        if lease["b"] != self.boot or sent_at is None or lease["s"] < self.answered_beat:
            return
        self.answered_beat = lease["s"]
        self.unanswered = 0
        self.held_by["lease"] = lease["held"]
        if not lease["held"] and sent_at > self.zone_held_at:
            self.held_by["all/cmd"] = False
        # R4.2: a lease that has expired on its way must not start the time that R8.2 grants.
        self.delay_ms = now - sent_at if now >= sent_at + lease["l_ms"] else 0
        if self.delay_ms:
            self.leave_late_broker(now)
            return
        self.leased_at = now
        for bake in self.oven.bakes:
            is_listed = any(instruction in lease["open"] for instruction in bake.instructions)
            bake.leased_until = sent_at + lease["l_ms"] if is_listed else None

    def leave_late_broker(self, now: int) -> None:
        is_lasting = now - (self.leased_at or 0) >= UNANSWERED_MAX * self.settings["hb_ms"]
        if self.is_connected and is_lasting and len(self.brokers) > 1 and now >= self.rests_until:
            self.is_connected = False
            self.late_moves = (self.late_moves + 1) % (len(self.brokers) - 1)
            self.rests_until = 0 if self.late_moves else now + REST_MS

    def handle_instruction(self, now: int, command: "Json") -> None:
        if command["boot"] != self.boot:
            self.record_result(command["id"], "STALE_BOOT")
        elif command["epoch"] < self.epoch:
            self.record_result(command["id"], "STALE_EPOCH")
        elif command["id"] in self.known or command["op"] in ("state.get", "facts.get"):
            if command["op"] == "facts.get":
                self.send_facts()
            if not self.update_state(now):
                self.send_state()
        else:
            self.record_result(command["id"], self.execute(now, command))

    def execute(self, now: int, command: "Json") -> str:
        op = command["op"]
        if op == "task.start":
            result = self.oven.accept(now, command, self.is_held())
            if result == "DONE":
                self.send_heartbeat(now)
            return result
        if op == "task.cancel":
            return self.oven.cancel(command)
        if op == "ack":
            return self.oven.acknowledge(command["task"])
        if op in ("hold", "resume"):
            return self.set_hold("cmd", command)
        if op in ("heat.off", "lane.clear") and command["lane"] != 0:
            return "REJECTED_INVALID"
        if op == "heat.off":
            self.oven.switch_heat_off(now)
            return "DONE"
        if op not in ("config.set", "selftest", "lane.clear"):
            return "REJECTED_UNSUPPORTED"
        if self.oven.list_active():
            return "REJECTED_BUSY"
        # The sensor is read at every tick, so the other two instructions need no work.
        return self.configure(command["config"]) if op == "config.set" else "DONE"

    def configure(self, config: "Json") -> str:
        settings = {name: config.get(name, value) for name, value in self.settings.items()}
        if not (50 <= settings["hb_ms"] <= 10_000 and 0 <= settings["orphan_ms"] <= 600_000):
            return "REJECTED_INVALID"
        self.beat_at += settings["hb_ms"] - self.settings["hb_ms"]
        self.settings = settings
        self.send_facts()
        return "DONE"

    def set_hold(self, source: str, command: "Json") -> str:
        if command["idx"] <= self.hold_idx[source]:
            return "DUPLICATE"
        self.hold_idx[source] = command["idx"]
        self.held_by[source] = command["op"] == "hold"
        return "DONE"

    def is_held(self) -> bool:
        return any(self.held_by.values())

    def record_result(self, instruction: str, result: str) -> None:
        others = [other for other in self.results if other["id"] != instruction]
        self.results = others[1 - RESULTS_MAX :] + [{"id": instruction, "res": result}]
        # R2.5: a stale instruction may come again.
        if not result.startswith("STALE"):
            self.known = self.known[-REMEMBERED_MAX:] + [instruction]

    def update_state(self, now: int) -> bool:
        """Publishes the state if it has changed, and returns whether it had."""
        condition = "HELD" if self.is_held() else "EXECUTE" if self.oven.is_heating() else "IDLE"
        state = self.oven.describe(now)
        state.update({"cond": condition, "fence": {"epoch": self.epoch}, "cmds": self.results})
        if state == self.state:
            return False
        self.state = state
        self.rev += 1
        self.send_state()
        return True

    def send_state(self) -> None:
        state = {"v": 1, "boot": self.boot, "rev": self.rev, "mode": "AUTOMATIC", "estop": False}
        state.update(self.state)
        self.send("state", state)

    def send_facts(self) -> None:
        bake = {"name": "bake", "cancel": "NEVER", "typ_ms": 150_000, "max_ms": BAKE_MS_MAX}
        facts = {"v": 1, "kind": "oven", "fw": "micropython-1", "proto": 1, "lanes": [0], "actions": [bake]}
        facts.update(self.settings)
        self.send("facts", facts)

    def send_heartbeat(self, now: int) -> None:
        if self.is_connected:
            self.beat_count += 1
            self.beats[self.beat_count] = now
            self.beats.pop(self.beat_count - BEATS_MAX, None)
            self.send("hb", {"b": self.boot, "s": self.beat_count, "r": self.rev, "up": now, "l": self.leased_at})

    def send(self, leaf: str, message: "Json") -> None:
        if self.is_connected:
            self.messages.append((leaf, message))
