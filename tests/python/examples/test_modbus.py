"""Tests examples/modbus against the server of pymodbus."""

import threading

from arms import ArmTests
from pymodbus.server import ServerStop, StartTcpServer
from pymodbus.simulator import DataType, SimData, SimDevice
from stopped_arms import LimitTests
from support import HOST, Case, find_port, wait_for_port, wait_until

ACTION, FAULT, STOP, ESTOP = 0, 4, 5, 6
LIMIT, ARRIVALS = 7, 8


class Modbus(ArmTests, LimitTests, Case):
    PREP, LOAD, DISCARD, FAILURE = [1, 1, 0, 0], [2, 0, 1, 0], [6, 0, 0, 0], "PLC_7"
    estop = 0

    def start_peer(self):
        port = find_port()
        plc = SimDevice(1, [SimData(0, count=9, values=0, datatype=DataType.REGISTERS)], action=self.run_plc_cycle)
        threading.Thread(target=StartTcpServer, args=[plc], kwargs={"address": (HOST, port)}, daemon=True).start()
        wait_for_port(port)
        self.addCleanup(ServerStop)
        return "--lines", f"python3 examples/modbus/plc.py {HOST} {port}"

    async def run_plc_cycle(self, _function, _start, address, _count, registers, written):
        registers[FAULT], registers[ESTOP] = 7 * self.motor.is_jammed, self.estop
        if written and address == ACTION:
            self.limit_at_start = registers[LIMIT]
            self.motor.start(list(written))
        elif written and address == STOP:
            self.motor.brake()
        elif address in (ACTION, STOP) and not self.motor.step():
            registers[ACTION] = registers[STOP] = 0
        registers[ARRIVALS] = self.motor.arrivals % 0x10000

    def test_plc_knows_limit_before_motion(self):
        self.assertTrue(self.request_action("discard", str(LIMIT), max_ms=60_000)["done"])
        self.assertIn(self.limit_at_start, range(300, 601))

    def test_count_of_arrivals_may_wrap(self):
        self.motor.arrivals = 0xFFFF
        self.assertTrue(self.request_action("discard")["done"])

    def test_emergency_stop_reaches_kitchen(self):
        self.connect("before-oven", *self.options)
        self.estop = 1
        wait_until(lambda: self.find_device("before-oven")["estop"])
