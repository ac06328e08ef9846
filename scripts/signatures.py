"""Reads a crate's public items from rustdoc's JSON.

cargo-semver-checks compares no types, and follows no re-export into another crate.
"""

import json
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

Item = dict[str, Any]


def simplify(value: Any) -> Any:
    """Drops what may change without a break: IDs, elided lifetimes, and the modules that lead to a type."""
    if value == "'_":
        return None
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


@cache
def read_crate(file: Path) -> Item:
    crate: Item = json.loads(file.read_text())
    own = ((key, entry) for key, entry in crate["paths"].items() if entry["crate_id"] == 0)
    return crate | {"ids": {(*entry["path"], entry["kind"]): key for key, entry in own}}


def find_export(file: Path, key: str) -> tuple[Path, Item] | None:
    """Returns the item that a `pub use` names, and its crate's file. Returns None outside the workspace."""
    crate = read_crate(file)
    if key in crate["index"]:
        return file, crate["index"][key]
    entry = crate["paths"].get(key)
    if not entry or not (file := file.with_stem(entry["path"][0])).exists():
        return None
    crate = read_crate(file)
    own_key = crate["ids"].get((*entry["path"], entry["kind"]))
    return (file, crate["index"][own_key]) if own_key in crate["index"] else None


def walk(path: str, file: Path, item: Item) -> Iterator[tuple[str, Any]]:
    ((kind, inner),) = item["inner"].items()
    if kind == "function":
        yield path, [[value for _, value in inner["sig"]["inputs"]], inner["sig"]["output"]]
    elif kind == "struct_field":
        yield path, inner
    elif kind in ("constant", "assoc_const", "static", "type_alias"):
        yield path, inner["type"]
    else:
        yield f"{path} ({kind})", None
    for member in list_members(item, read_crate(file)["index"]):
        export = member["inner"].get("use")
        if not export:
            yield from walk(f"{path}::{member['name']}", file, member)
        elif target := find_export(file, str(export["id"])):
            yield from walk(path if export["is_glob"] else f"{path}::{export['name']}", *target)


def list_signatures(file: Path) -> dict[str, Any]:
    """Returns each path that names an item, with the types of a function, field, constant or alias.

    It follows re-exports into the crates whose files are in the same folder, so a moved item keeps its paths.
    """
    crate = read_crate(file)
    root = crate["index"][str(crate["root"])]
    return {path: simplify(types) for path, types in walk(root["name"], file, root)}
