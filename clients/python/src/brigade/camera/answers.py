"""Turns people's answers to `judge_pizza` into examples. The camera must never learn from its own verdicts."""

from pathlib import Path

from ..job import Message
from .examples import Examples
from .journal import Journal
from .photos import Photos


def learn_answers(incidents: list[Message], directory: Path, photos: Photos) -> None:
    """Learns each answer once, so an example that the owner deletes does not return."""
    journal = Journal(directory)
    for incident in incidents:
        label, sha256 = read_label(incident), (incident.get("photo") or {}).get("sha256")
        if label and sha256 and (topic := journal.find_candidate(sha256)):
            if photo := photos.read_photo(sha256):
                Examples(directory).add_photo(topic, label, photo)
            journal.remove_candidate(sha256)


def read_label(incident: Message) -> str | None:
    answer = incident.get("answer")
    if incident["kind"] != "judge_pizza" or not answer or not answer["actor"]:
        return None
    decision: str = answer["decision"].lower()
    return decision if decision in ("good", "bad") else None
