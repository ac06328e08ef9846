"""Supervises one chamber of an OPC 30200 oven. Usage: oven.py URL CHAMBER_NODE_ID"""

import sys
import time

from asyncua.sync import Client
from brigade import Failed, Job, Oven, Status, run

MIN_CELSIUS = 280
# The freezing point and the size of a degree, by the UNECE code of the unit.
SCALES = {b"CEL": (0.0, 1.0), b"FAH": (32.0, 5 / 9), b"KEL": (273.15, 1.0)}


def read_celsius() -> float:
    unit = temperature.get_child_from_string("0:EngineeringUnits").read_value()  # Staff can change it at the oven's panel.
    if not (scale := SCALES.get(unit.UnitId.to_bytes(4, "big", signed=True)[1:])):
        raise Failed("UNKNOWN_UNIT", f"the oven measures in {unit.DisplayName.Text}")
    return (float(temperature.read_value()) - scale[0]) * scale[1]


class Chamber(Oven):
    def status(self) -> Status:
        celsius = read_celsius()
        return {"mode": "AUTOMATIC" if celsius >= MIN_CELSIUS else "STARTUP", "telem": {"ActualTemperature": round(celsius)}}

    def bake(self, job: Job) -> None:
        end, samples = time.monotonic() + job.seconds, [read_celsius()]
        while time.monotonic() < end:
            job.sleep(0.2)
            samples.append(read_celsius())
        job.celsius = mean = sum(samples) / len(samples)
        if mean < MIN_CELSIUS:
            raise Failed("TOO_COLD", f"the mean temperature was {mean:.0f} C")

    def heat_off(self, lane: int) -> None:
        # OPC 30200 is read-only. Switch a contactor or sound an alarm here.
        print(f"Slot {lane} is still hot: take the pizza out")


with Client(sys.argv[1]) as client:
    namespace = client.get_namespace_index("http://opcfoundation.org/UA/CommercialKitchenEquipment/")
    chamber = client.get_node_from_string(sys.argv[2])
    temperature = chamber.get_child_from_string(f"{namespace}:ActualChamberTemperature_1")
    run(Chamber())
