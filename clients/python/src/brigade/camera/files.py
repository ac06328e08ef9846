"""File operations that are safe while another process reads the same folder."""

import uuid
from pathlib import Path


def write_atomically(path: Path, content: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_name(f"{uuid.uuid4().hex}.tmp")
    try:
        draft.write_bytes(content)
        draft.replace(path)
    finally:
        draft.unlink(missing_ok=True)


def list_oldest_first(folder: Path) -> list[Path]:
    return sorted(folder.glob("*.jpg"), key=lambda path: path.stat().st_mtime_ns)
