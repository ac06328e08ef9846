"""Tests examples/ros2 against an rclpy action server behind rosbridge-server-rs."""

import json
import os
import sys
import threading
from contextlib import closing
from pathlib import Path

import rclpy
import rosbridge_server_rs
from arms import ArmTests
from rclpy.action import ActionServer
from rclpy.callback_groups import ReentrantCallbackGroup
from rclpy.executors import MultiThreadedExecutor
from std_srvs.srv import Trigger
from stopped_arms import HomingTests
from support import HOST, Case, find_port, wait_for_port, wait_until
from test_msgs.action import Fibonacci
from websocket import create_connection


class Ros2(ArmTests, HomingTests, Case):
    """Uses the Fibonacci action, because any other type would have to be compiled. The goal's only field identifies the motion."""

    PREP, LOAD, DISCARD, FAILURE = 1, 2, 3, "GOAL_FAILED"
    HOME, UNFINISHED = 4, "GOAL_FAILED"

    def start_peer(self):
        os.environ.update(ROS_AUTOMATIC_DISCOVERY_RANGE="LOCALHOST", ROS_LOG_DIR=str(self.dir), AMENT_PREFIX_PATH=sys.prefix)
        port = find_port()
        self.start_node(f"/arm{port}")
        self.start_bridge(port)
        goals = {"prep_margherita": {"order": self.PREP}, "load_oven1_0": {"order": self.LOAD}, "discard": {"order": self.DISCARD}}
        config = {"action": f"/arm{port}/move", "type": "test_msgs/action/Fibonacci", "stop": f"/arm{port}/stop", "goals": goals}
        goals["home_oven1_0"] = {"order": self.HOME}
        config["at_home"] = f"/arm{port}/at_home"
        (self.dir / "goals.json").write_text(json.dumps(config))
        return "--lines", f"python3 examples/ros2/arm.py ws://{HOST}:{port} {self.dir}/goals.json"

    def start_node(self, namespace):
        rclpy.init(args=[])
        self.addCleanup(rclpy.shutdown)
        node, executor = rclpy.create_node("arm", namespace=namespace), MultiThreadedExecutor(4)
        ActionServer(node, Fibonacci, "move", self.move, callback_group=ReentrantCallbackGroup())
        node.create_service(Trigger, "stop", self.stop)
        node.create_service(Trigger, "at_home", lambda *_: Trigger.Response(success=self.is_at_home()))
        executor.add_node(node)
        thread = threading.Thread(target=executor.spin, daemon=True)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(executor.shutdown)

    def start_bridge(self, port):
        """The bridge expects a regular ROS installation. The wheels have no loader for the middleware, and need Python's symbols."""
        bridge = Path(rosbridge_server_rs.__file__).with_name("rosbridge_server_rs_jazzy")
        bridge.chmod(0o755)
        (self.dir / "librmw_implementation.so").symlink_to(f"{sys.prefix}/lib/librmw_fastrtps_cpp.so")
        libraries = {"LD_LIBRARY_PATH": f"{self.dir}:{os.environ['LD_LIBRARY_PATH']}", "LD_PRELOAD": f"libpython3.{sys.version_info.minor}.so.1.0"}
        self.start(bridge, "--bind", f"{HOST}:{port}", "--no-rosapi", "--log-level", "warn", env=os.environ | libraries | {"HOME": str(self.dir)})
        wait_for_port(port)
        wait_until(lambda: self.is_node_discovered(port))

    def is_node_discovered(self, port):
        """The bridge drops requests until it has discovered the node."""
        with closing(create_connection(f"ws://{HOST}:{port}")) as bridge:
            bridge.send(json.dumps({"op": "call_service", "service": f"/arm{port}/stop", "type": "std_srvs/srv/Trigger", "timeout": 1}))
            return json.loads(bridge.recv()).get("result")

    def test_goal_carries_limit(self):
        path = self.dir / "goals.json"
        path.write_text(json.dumps(json.loads(path.read_text()) | {"limit_field": "order"}))
        self.assertTrue(self.request_action("discard", max_ms=60_000)["done"])
        self.assertIn(self.motor.log[0], range(30_000, 60_001))

    def move(self, goal):
        self.is_aborted = self.motor.is_jammed or self.motor.is_stopped_at_panel
        self.motor.start(goal.request.order)
        wait_until(lambda: not self.motor.step())
        goal.abort() if self.is_aborted else goal.succeed()
        return Fibonacci.Result()

    def stop(self, _request, _response):
        self.is_aborted = True
        self.motor.brake()
        wait_until(lambda: not self.motor.step())
        return Trigger.Response(success=True)
