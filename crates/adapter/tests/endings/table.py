"""Ends an adapter or a trial in every way, and checks that its machine halts. Usage: table.py PROGRAM [WORD...]

The words select cases by parts of their names.
"""

import itertools
import os
import resource
import signal
import sys
import tempfile
import termios
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from machine import SLOT
from rig import ENDLESS_MS, Rig

FORMS = ["lines", "exec", "http"]
SIGNALS = [signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT, signal.SIGTSTP, signal.SIGKILL]
# The cases mostly wait.
THREADS = 12


def send_signal(number, rig):
    rig.process.send_signal(number)


def interrupt_twice(rig):
    rig.machine.hangs.touch()
    rig.keyboard.write(b"\x03")
    rig.wait_for("the first halt", rig.machine.halting.exists)
    rig.keyboard.write(b"\x03")
    rig.wait_for_exit()
    rig.machine.halting.unlink()


def interrupt_with_failing_halt(rig):
    rig.machine.refuses.touch()
    rig.keyboard.write(b"\x03")


def interrupt_with_closed_output(rig):
    rig.reader.close()
    rig.keyboard.write(b"\x03")


def interrupt_with_blocked_output(rig):
    termios.tcflow(rig.terminal, termios.TCOOFF)
    rig.process.send_signal(signal.SIGINT)


def lose_terminal(rig):
    rig.keyboard.close()


def panic(rig):
    (rig.folder / "fault").write_text("panic trial" if rig.is_trial else "panic devices")


def press_emergency_stop(rig):
    rig.machine.pressed.touch()
    rig.wait_for_text("brigade: the emergency stop")


def press_emergency_stop_with_failing_halt(rig):
    rig.machine.refuses.touch()
    press_emergency_stop(rig)


ENDINGS = {number.name: partial(send_signal, number) for number in SIGNALS} | {
    end.__name__: end
    for end in (
        interrupt_twice,
        interrupt_with_failing_halt,
        interrupt_with_closed_output,
        interrupt_with_blocked_output,
        lose_terminal,
        panic,
    )
}
EMERGENCIES = {end.__name__: end for end in (press_emergency_stop, press_emergency_stop_with_failing_halt)}


def check_ending(is_trial, end, rig):
    rig.is_trial = is_trial
    rig.reader, writer = (rig.enter_context(os.fdopen(fd, "rb", 0)) for fd in os.pipe())
    action = "bake" if rig.kind == "oven" else "load"
    options = f"--try {action} --slot {SLOT} --ms {ENDLESS_MS} --yes" if is_trial else ""
    output = writer if end is interrupt_with_closed_output else None
    rig.start(options, has_status=end in EMERGENCIES.values(), output=output)
    if is_trial:
        rig.wait_for("the action", rig.machine.busy.exists)
    else:
        rig.wait_for("the first stop", rig.machine.list_calls)
        rig.machine.busy.touch()
    end(rig)
    rig.wait_for("the halt", lambda: not rig.machine.busy.exists())
    assert rig.wait_for_exit() != 0 or not is_trial, "the trial has succeeded"


def check_unsupervised_oven(end, rig):
    rig.machine.sensor.touch()
    rig.machine.busy.touch()
    rig.start("", has_status=True)
    rig.wait_for_text("getting no response from kitchen")
    assert rig.machine.list_calls() == []
    # A `--lines` program gets each request once.
    if rig.form != "lines":
        rig.machine.refuses.touch()
    end(rig)
    rig.wait_for("both slots", lambda: rig.machine.list_calls() == ["heat_off"] * 2)
    assert not rig.machine.busy.exists()


def check_typed_ahead(typed, rig):
    rig.start("--commission")
    for question in ("Start?", "Run it?"):
        rig.wait_for_text(question)
        rig.keyboard.write(b"y\n")
    rig.wait_for("the first step", rig.machine.busy.exists)
    rig.output = ""
    rig.keyboard.write(typed + b"#")
    rig.wait_for_text("#")
    rig.keyboard.write(b"\x7f")
    rig.wait_for_text("\b \b")
    rig.machine.busy.unlink()
    rig.wait_for_text("Run it?")
    rig.keyboard.write(b"\n")
    rig.wait_for_text("the run was ended before step 2")
    assert rig.machine.list_calls() == ["stop", "prep", "stop"]


def check_emergency_stop_at_question(rig):
    rig.start("--commission", has_status=True)
    rig.wait_for_text("Start?")
    rig.keyboard.write(b"y\n")
    rig.wait_for_text("Run it?")
    press_emergency_stop(rig)
    assert rig.wait_for_exit() == 1


def check_cold_oven(rig):
    rig.start("--commission")
    rig.wait_for_text("Start?")
    rig.keyboard.write(b"y\n")
    rig.wait_for_text("Run it?")
    rig.process.kill()
    rig.wait_for_helpers()
    assert rig.machine.list_calls() == []


def list_cases():
    """Yields each case's name, form, kind and check."""
    for form, kind, (name, end) in itertools.product(FORMS, ["oven", "robot"], (ENDINGS | EMERGENCIES).items()):
        yield f"trial {name}", form, kind, partial(check_ending, True, end)
    for form, (name, end) in itertools.product(FORMS, ENDINGS.items()):
        yield f"service {name}", form, "robot", partial(check_ending, False, end)
    for form, number in itertools.product(FORMS, [signal.SIGKILL, signal.SIGSTOP, signal.SIGHUP, signal.SIGTERM]):
        yield f"service {number.name}", form, "oven", partial(check_unsupervised_oven, partial(send_signal, number))
    for typed in (b"y\n", b"y"):
        yield f"typed ahead {typed}", "exec", "robot", partial(check_typed_ahead, typed)
    yield "emergency stop at a question", "exec", "robot", check_emergency_stop_at_question
    yield "killed before a bake", "exec", "oven", check_cold_oven


def run_case(root, name, form, kind, check):
    """Returns the rig, and the reason if the case has failed."""
    with Rig(Path(tempfile.mkdtemp(dir=root)), form, kind) as rig:
        try:
            check(rig)
        except AssertionError as error:
            return rig, f"FAILED {form} {kind} {name}: {error}; calls: {rig.machine.list_calls()}\n{rig.output}"
    return rig, None


def main():
    # The adapter would inherit a signal that is ignored, as under `nohup`.
    for number in set(SIGNALS) - {signal.SIGKILL}:
        signal.signal(number, signal.SIG_DFL)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    cases = [case for case in list_cases() if all(word in " ".join(case[:3]) for word in sys.argv[2:])]
    with tempfile.TemporaryDirectory() as root, ThreadPoolExecutor(THREADS) as pool:
        results = list(pool.map(lambda case: run_case(root, *case), cases))
        failures = [failure for _, failure in results if failure]
        print(*failures, f"{len(failures)} of {len(cases)} cases failed", sep="\n")
        for rig, _ in results:
            rig.wait_for_helpers()
    sys.exit(bool(failures) or not cases)


main()
