"""Tests examples/universal-robots. Uses a fake server, because the manufacturer's simulator is not available as a package."""

import math
import platform
import socketserver
import struct
import unittest

from arms import ArmTests
from stopped_arms import HomingTests
from support import HOST, TIMEOUT, Case


class Dashboard(socketserver.StreamRequestHandler):
    program, loading, is_starting = "<unnamed>", [], False

    def handle(self):
        try:
            self.wfile.write(b"Connected: Universal Robots Dashboard Server\n")
            for line in self.rfile:
                self.wfile.write(f"{self.reply(line.decode().strip(), self.server.motor)}\n".encode())
        except ConnectionError:
            pass  # The adapter kills the client when its action is cancelled.

    def reply(self, command, motor):
        match command.split():
            case ["load", program]:
                self.loading = [self.program, program]  # It takes two polls.
                return f"Loading program: {program}"
            case ["play"]:
                self.is_starting = True
                motor.start(self.program)
                return "Starting program"
            case ["stop"] if self.server.is_local:
                return "Command is not allowed due to safety reasons, please switch robot to Remote Control mode"
            case ["stop"]:
                motor.brake()
                return "Stopped"
            case ["programState"] if self.loading:
                self.program = self.loading.pop(0)
                return f"STOPPED {self.program}"
            case ["programState"]:
                # Each program starts late, and pauses once.
                state = "STOPPED" if self.is_starting or not motor.step() else "PAUSED" if motor.steps == 2 else "PLAYING"
                self.is_starting = False
                return f"{state} {self.program}"
            case ["safetystatus"]:
                return f"Safetystatus: {'PROTECTIVE_STOP' if motor.is_jammed else 'NORMAL'}"
        return f"could not understand: '{command}'"


class RealTime(socketserver.StreamRequestHandler):
    def handle(self):
        """Sends the time, five vectors of targets, the actual angles and the digital outputs. Only the last joint can miss its target."""
        target = [math.radians(degrees) for degrees in (0, -90, 90, -90, -90, 0)]
        actual = [*target[:5], 0.001 if self.server.is_at_home() else -0.1]
        outputs = 0b10101 | (self.server.motor.arrivals % 2) << 3
        packet = struct.pack(">i131d", 1116, 0, *target, *[0] * 24, *actual, *[0] * 93, outputs)
        self.wfile.write(packet.ljust(1116, b"\0"))


class UniversalRobots(ArmTests, HomingTests, Case):
    PREP, LOAD, DISCARD, FAILURE = "prep_margherita.urp", "load_oven1_0.urp", "discard.urp", "EXIT_1"
    HOME = "home_oven1_0.urp"

    def start_peer(self):
        server = socketserver.ThreadingTCPServer((HOST, 0), Dashboard)
        server.motor, server.is_local, self.server = self.motor, False, server
        self.port = self.serve(server)
        state = socketserver.ThreadingTCPServer((HOST, 0), RealTime)
        state.motor, state.is_at_home = self.motor, self.is_at_home
        variables = f"UR_DONE_OUTPUT=3 UR_HOME=0,-90,90,-90,-90,0 UR_STATE_PORT={self.serve(state)}"
        return "--exec", f"env {variables} python3 examples/universal-robots/arm.py {HOST} {self.port}"

    def test_arm_does_not_move_without_output_for_marker(self):
        driver, command = self.options
        for setting in ("", "UR_DONE_OUTPUT=18", "UR_DONE_OUTPUT=DO3"):
            self.options = driver, command.replace("UR_DONE_OUTPUT=3", setting)
            self.assertEqual(self.request_action("discard").get("failed"), "NO_DONE_OUTPUT")
        self.assertEqual(self.motor.log, [])

    def test_refused_stop_counts_only_while_no_program_runs(self):
        self.server.is_local = True
        stop = ["python3", "examples/universal-robots/arm.py", HOST, str(self.port), "stop"]
        self.assertEqual(self.start(*stop).wait(TIMEOUT), 0)
        self.motor.start("taught.urp", steps=10**9)
        self.assertEqual(self.start(*stop).wait(TIMEOUT), 1)

    @unittest.skipUnless(platform.machine() == "x86_64", "ur_rtde is only installed on x86-64")
    def test_server_satisfies_independent_client(self):
        script = f"""
from dashboard_client import DashboardClient
client = DashboardClient("{HOST}", {self.port})
client.connect(), client.loadURP("x.urp"), client.programState(), client.programState(), client.play(), client.stop()
assert "x.urp" in client.programState() and "NORMAL" in client.safetystatus()
"""
        self.assertEqual(self.start("python3", "-c", script).wait(TIMEOUT), 0)
