"""Reads the types of a crate's public items from rustdoc's JSON. cargo-semver-checks compares no types."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Item = dict[str, Any]


def simplify(value: Any) -> Any:
    """Drops what may change without a break: IDs, and the modules through which a type is named."""
    if isinstance(value, dict):
        return {
            key: inner.split("::")[-1] if key == "path" else simplify(inner)
            for key, inner in value.items()
            if key != "id"
        }
    return [simplify(inner) for inner in value] if isinstance(value, list) else value


def list_members(item: Item, items: dict[str, Item]) -> list[Item]:
    """Returns the fields, variants, methods or items of a type or module. Those of other crates are left out."""
    ((kind, inner),) = item["inner"].items()
    if kind not in ("module", "struct", "enum", "variant", "trait"):
        return []
    ids = [*inner.get("items", []), *inner.get("variants", [])]
    if isinstance(shape := inner.get("kind"), dict):
        (fields,) = shape.values()
        ids += fields["fields"] if isinstance(fields, dict) else fields
    for block in (items[str(key)]["inner"]["impl"] for key in inner.get("impls", [])):
        ids += [] if block["trait"] else block["items"]
    members = [items[str(key)] for key in ids if str(key) in items]
    # Variants, their fields and the items of traits have the visibility "default".
    return [member for member in members if member["visibility"] in ("public", "default")]


def walk(path: str, item: Item, items: dict[str, Item]) -> Iterator[tuple[str, Any]]:
    ((kind, inner),) = item["inner"].items()
    if kind == "function":
        yield path, [[value for _, value in inner["sig"]["inputs"]], inner["sig"]["output"]]
    elif kind == "struct_field":
        yield path, inner
    elif kind in ("constant", "assoc_const", "static", "type_alias"):
        yield path, inner["type"]
    for member in list_members(item, items):
        export = member["inner"].get("use")
        if not export:
            yield from walk(f"{path}::{member['name']}", member, items)
        elif target := items.get(str(export["id"])):
            yield from walk(path if export["is_glob"] else f"{path}::{export['name']}", target, items)


def list_signatures(file: Path) -> dict[str, Any]:
    """Returns the types of each function, field, constant and alias, by each path at which a program can name it."""
    crate = json.loads(file.read_text())
    root = crate["index"][str(crate["root"])]
    return {path: simplify(types) for path, types in walk(root["name"], root, crate["index"])}
