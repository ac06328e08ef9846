"""Lists the keys of a program's configuration files, with their types.

The program itself names them: an unknown key makes it list the known ones, and a wrong value makes it name the type.
"""

import re
import subprocess

from servers import ENVIRONMENT

FILES = {
    "controller": ["controller", "--config"],
    "backend": ["backend", "--config"],
    "line": ["device", "--line"],
    "cell": ["robot", "--file"],
}
# An unknown key for a table, an unknown word for an enum, and the wrong type for anything else.
PROBE = "zz_probe"
# Every file ends with this unknown key, so the program never starts, even if it accepts the probe.
STOP = "zzz_stop"
# Stands for a key that the user chooses, such as the ID of a size.
ANY_KEY = "any"
NAMES = r"(?:Known keys|Known here|use one of|expected one of|expected(?= `)):? ([^|]*?)(?:\. | in `|$)"
# `brigade robot` adds these to every message about an unknown key, although only a device has them.
MACHINE_KEYS = r"Other valid device keys: (.*)"


def list_facts(program, folder):
    for file, arguments in FILES.items():
        # 0.1.0 has no `robot` command.
        if subprocess.run([program, arguments[0], "--help"], capture_output=True).returncode == 0:
            prober = Prober([program, *arguments], folder / "probe.toml")
            yield from (f"key {file} {fact}" for fact in prober.describe([]))


class Prober:
    def __init__(self, command, path):
        self.command, self.path = command, path

    def find_error(self, steps):
        """Returns the program's message for a file with the probe at the given keys. None stands for a list's item."""
        value = f"{{ {PROBE} = [[]] }}"
        for step in reversed(steps[1:]):
            value = f"[{value}]" if step is None else f'{{ "{step}" = {value} }}'
        self.path.write_text(f"{steps[0] if steps else PROBE} = {value}\n{STOP} = 1\n")
        ended = subprocess.run([*self.command, self.path], capture_output=True, text=True, env=ENVIRONMENT, timeout=60)
        assert ended.returncode != 0, f"the program accepted {self.path.read_text()}"
        return " ".join(ended.stderr.split())

    def list_keys(self, steps):
        """Returns the keys of a table with fixed keys, or nothing for any other value."""
        error = self.find_error(steps)
        if not re.search(rf'unknown field `{PROBE}`|{PROBE}" is unknown', error):
            return []
        return list_names(NAMES, error) + (list_names(MACHINE_KEYS, error) if steps == ["device", None] else [])

    def describe(self, steps):
        name = "".join("[]" if step is None else f".{step}" for step in steps).lstrip(".")
        if keys := self.list_keys(steps):
            yield from [f"{name}: table"] if steps else []
            for key in keys:
                yield from self.describe([*steps, key])
            return
        error = self.find_error(steps)
        if re.search(rf'variant `{PROBE}`|is "{PROBE}"', error):
            words = list_names(NAMES, error)
            yield from (f"{name} = {word}" for word in words)
            inner = words[0]
        else:
            # Errors hide the value of a key that ends in `token`, and call it a string.
            kind = "integer" if name.endswith("_per_token") else classify(error)
            yield f"{name}: {kind}"
            if kind == "list":
                yield from self.describe([*steps, None])
            inner = ANY_KEY if kind == "table" else None
        if inner and self.list_keys([*steps, inner]):
            yield from self.describe([*steps, inner])


def list_names(pattern, error):
    return [word for part in re.findall(pattern, error) for word in re.split(r", | or ", part.replace("`", ""))]


def classify(error):
    """Returns the type that an error message asks for."""
    if re.search(r"is not a string|is no text", error):
        return "string"
    lead = "is (?:map|named fields): use|found named fields, but expected|invalid type: map, expected"
    wanted = re.search(rf"(?:{lead}) (.*?)(?: in `.*|\. Other .*)?$", error)
    if not wanted:
        # The probe was taken for a table, whose keys are the user's choice.
        return "table"
    kinds = {r"[ui](\d+|size)$|whole number": "integer", r"f\d+$|^a number$": "number",
             "boolean|true or false": "boolean", "sequence|tuple|array|a list in": "list"}
    return next((kind for pattern, kind in kinds.items() if re.search(pattern, wanted[1])), "string")
