"""Puts many deliberate defects into the source at once, each behind a switch, so that one build serves them all.

A function with a defect gets a second, edited copy of its body, which runs only while the switch file names that
defect. The switch is a file because some tests clear their programs' environment. scripts/mutants calls this.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple, TypedDict

# rustfmt ends a signature with a brace, and puts the closing brace at the indentation of the signature.
FUNCTION = re.compile(
    r"^(?P<indent> *)(?:pub(?:\([a-z]+\))? )?(?:async )?fn (?P<signature>[^{;]*)\{\n(?P<body>.*?)^(?P=indent)\}$",
    re.MULTILINE | re.DOTALL,
)
BRANCH = """if {{
    static IS_ON: std::sync::OnceLock<bool> = std::sync::OnceLock::new();
    *IS_ON.get_or_init(|| std::fs::read_to_string(r#"{switch}"#).is_ok_and(|defect| defect == "{name}"))
}} {{
    return {{
{body}    }};
}}
"""


class Edit(TypedDict):
    file: str
    find: str
    replace: str


class Body(NamedTuple):
    """The position of a function's body."""

    file: str
    start: int
    end: int


def find_body(root: Path, edit: Edit) -> Body | None:
    """Returns the body that contains the edit, unless its function can't have two bodies."""
    for function in FUNCTION.finditer((root / edit["file"]).read_text()):
        # Two copies of a closure have different types, and `impl Trait` stands for only one.
        if edit["find"] in function["body"] and "-> impl" not in function["signature"]:
            return Body(edit["file"], *function.span("body"))
    return None


def is_switchable(root: Path, edits: list[Edit]) -> bool:
    return all(find_body(root, edit) for edit in edits)


@contextmanager
def turn_on(name: str, switch: Path) -> Iterator[None]:
    """Turns a defect on in every process that starts during a `with` block."""
    switch.write_text(name)
    try:
        yield
    finally:
        switch.unlink()


def list_switch_edits(root: Path, defects: dict[str, list[Edit]], switch: Path) -> list[Edit]:
    """Returns the edits that add all the defects. Each replaces a whole file."""
    copies: dict[Body, dict[str, str]] = defaultdict(dict)
    for name, edits in defects.items():
        for edit in edits:
            body = find_body(root, edit)
            assert body, f"{name} is not switchable"
            text = copies[body].get(name) or (root / body.file).read_text()[body.start : body.end]
            copies[body][name] = text.replace(edit["find"], edit["replace"])
    files = {body.file: (root / body.file).read_text() for body in copies}
    changed = dict(files)
    # From the end of each file, so that the other positions stay right.
    for body in sorted(copies, reverse=True):
        branches = "".join(BRANCH.format(name=name, body=text, switch=switch) for name, text in copies[body].items())
        changed[body.file] = changed[body.file][: body.start] + branches + changed[body.file][body.start :]
    return [Edit(file=file, find=text, replace=changed[file]) for file, text in files.items()]
