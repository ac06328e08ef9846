"""Supervises one chamber of an OPC 30200 oven. Usage: oven.py URL CHAMBER_NODE_ID"""

import sys
import time

from asyncua.sync import Client
from brigade import Failed, Job, Oven, Status, run

MIN_CELSIUS = 280


class Chamber(Oven):
    def status(self) -> Status:
        celsius = temperature.read_value()
        return {"mode": "AUTOMATIC" if celsius >= MIN_CELSIUS else "STARTUP", "telem": {"ActualTemperature": round(celsius)}}

    def bake(self, job: Job) -> None:
        end, samples = time.monotonic() + job.seconds, [temperature.read_value()]
        while time.monotonic() < end:
            job.sleep(0.2)
            samples.append(temperature.read_value())
        job.celsius = mean = sum(samples) / len(samples)
        if mean < MIN_CELSIUS:
            raise Failed("TOO_COLD", f"the mean temperature was {mean:.0f} C")

    def heat_off(self, lane: int) -> None:
        # OPC 30200 is read-only. Switch a contactor or sound an alarm here.
        print(f"Slot {lane} is still hot: take the pizza out")


with Client(sys.argv[1]) as client:
    namespace = client.get_namespace_index("http://opcfoundation.org/UA/CommercialKitchenEquipment/")
    temperature = client.get_node(sys.argv[2]).get_child(f"{namespace}:ActualChamberTemperature_1")
    run(Chamber())
