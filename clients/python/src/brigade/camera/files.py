"""File operations that are safe while another process reads the same folder."""

import codecs
import uuid
from pathlib import Path

SECRET_BYTES_MAX = 4096


def read_secret(path: Path) -> str:
    """Reads a token as any editor saves it: in UTF-8 or UTF-16, and with a byte-order mark or spaces around it."""
    with path.open("rb") as file:
        content = file.read(SECRET_BYTES_MAX + 1)
    if len(content) > SECRET_BYTES_MAX:
        raise ValueError(f"{path} is larger than the limit of {SECRET_BYTES_MAX} bytes")
    return content.decode("utf-16" if content.startswith((codecs.BOM_LE, codecs.BOM_BE)) else "utf-8-sig").strip()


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
