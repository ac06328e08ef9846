"""The oven's hardware. On Linux, the files `sensor` and `heater` stand in for the pins."""

import sys
import time

SENSOR_PIN = 4
# The pin must not be pulled high during a reset, as pin 5 of an ESP32 is. It also needs a pull-down resistor.
HEATER_PIN = 18


class FilePin:
    def __init__(self, path: str) -> None:
        self.path = path

    def value(self, level: "int | None" = None) -> "int | None":
        if level is not None:
            with open(self.path, "w") as file:
                file.write(str(level))
            return None
        try:
            with open(self.path) as file:
                # A sensor that can't be read counts as occupied, so that no robot loads the slot.
                return 0 if file.read(1) == "0" else 1
        except OSError:
            return 1


class Board:
    def __init__(self) -> None:
        if sys.platform in ("linux", "darwin"):
            self.sensor = FilePin("sensor")
            self.heater = FilePin("heater")
        else:
            from machine import Pin  # type: ignore[import-not-found]

            # With the pull-up resistor, a broken wire reads as occupied.
            self.sensor = Pin(SENSOR_PIN, Pin.IN, Pin.PULL_UP)
            self.heater = Pin(HEATER_PIN, Pin.OUT, value=0)
        self.heater.value(0)
        self.is_heating = False
        self.uptime_ms: int = 0
        self.ticks: int = time.ticks_ms()  # type: ignore[attr-defined]

    def is_occupied(self) -> bool:
        return self.sensor.value() != 0

    def set_heater(self, is_on: bool) -> None:
        if is_on != self.is_heating:
            self.heater.value(int(is_on))
            self.is_heating = is_on

    def read_uptime_ms(self) -> int:
        """Adds up differences, because the counter of ticks wraps around after some days."""
        ticks: int = time.ticks_ms()  # type: ignore[attr-defined]
        passed_ms: int = time.ticks_diff(ticks, self.ticks)  # type: ignore[attr-defined]
        self.uptime_ms += passed_ms
        self.ticks = ticks
        return self.uptime_ms
