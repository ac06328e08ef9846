"""Drives a robot through the holding registers of its PLC. Usage: plc.py HOST PORT [LIMIT_REGISTER]"""

import sys
import time

from brigade import Failed, Job, Robot, Status, run
from pymodbus.client import ModbusTcpClient

ACTION, RECIPE, PLACE, SLOT, FAULT, STOP, ESTOP = range(7)
ARRIVALS = 8
ACTIONS = ["", "prep", "load", "unload", "finish", "shelve", "discard"]
RECIPES = ["", "margherita", "marinara", "funghi", "diavola", "quattro-formaggi"]
PLACES = ["", "oven1", "oven2", "oven3", "oven4"]
plc = ModbusTcpClient(sys.argv[1], port=int(sys.argv[2]), retries=0)  # A repeated write could repeat a motion.


class Arm(Robot):
    def move(self, job: Job) -> None:
        arrivals = self.read(ARRIVALS)
        if sys.argv[3:]:
            self.write(int(sys.argv[3]), [int(max(1, min(0xFFFF, (job.deadline - time.monotonic()) * 10)))])
            job.sleep(0)
        recipe = job.recipe if job.action in ("prep", "finish") else ""
        self.command(ACTION, [ACTIONS.index(job.action), RECIPES.index(recipe), PLACES.index(job.oven or job.shelf), job.slot])
        if fault := self.read(FAULT):
            raise Failed(f"PLC_{fault}")
        if self.read(ARRIVALS) != (arrivals + 1) % 0x10000:
            raise Failed("UNFINISHED", "the PLC has not counted the motion as complete, so someone may have stopped it")

    def stop(self) -> None:
        self.command(STOP, [1])

    def status(self) -> Status:
        return {"estop": self.read(ESTOP) != 0}

    def write(self, register: int, values: list[int]) -> None:
        if plc.write_registers(register, values).isError():
            raise Failed("REFUSED", f"the PLC rejected a write to register {register}")

    def command(self, register: int, values: list[int]) -> None:
        self.write(register, values)
        while self.read(register):  # The PLC clears the register once the machine has stopped.
            time.sleep(0.05)

    def read(self, register: int) -> int:
        return int(plc.read_holding_registers(register).registers[0])


run(Arm())
