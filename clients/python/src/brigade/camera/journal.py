"""Records the camera's opinion of each pizza and stage, and the photos that an answer may turn into examples."""

import sqlite3
from collections import Counter, defaultdict
from contextlib import closing
from pathlib import Path
from typing import Any, Literal

from .examples import Topic

Opinion = Literal["PASS", "UNSURE", "FAIL", "UNTAUGHT", "UNUSABLE"]

# Bounds each table. At 1,000 pizzas a day with three stages, it holds a month.
ROWS_MAX = 100_000
SCHEMA = """
CREATE TABLE IF NOT EXISTS opinions (pizza, recipe, stage, opinion, day, UNIQUE (pizza, stage));
CREATE TABLE IF NOT EXISTS candidates (sha256 UNIQUE, recipe, stage);
"""


class Journal:
    def __init__(self, directory: Path) -> None:
        self._path = directory / "journal.sqlite"

    def record_opinion(self, pizza: str, topic: Topic, opinion: Opinion) -> None:
        """Keeps the first opinion of a usable picture, which the camera would act on if it were switched on."""
        self._execute(
            "INSERT INTO opinions VALUES (?, ?, ?, ?, julianday()) "
            "ON CONFLICT (pizza, stage) DO UPDATE SET opinion = excluded.opinion WHERE opinion = 'UNUSABLE'",
            (pizza, *topic, opinion),
        )
        self._trim_table("opinions")

    def count_opinions(self, days: int) -> dict[Topic, Counter[str]]:
        counts: dict[Topic, Counter[str]] = defaultdict(Counter)
        query = "SELECT recipe, stage, opinion FROM opinions WHERE day >= julianday() - ?"
        for recipe, stage, opinion in self._execute(query, (days,)):
            counts[Topic(recipe, stage)][opinion] += 1
        return counts

    def add_candidate(self, sha256: str, topic: Topic) -> None:
        self._execute("REPLACE INTO candidates VALUES (?, ?, ?)", (sha256, *topic))
        self._trim_table("candidates")

    def find_candidate(self, sha256: str) -> Topic | None:
        rows = self._execute("SELECT recipe, stage FROM candidates WHERE sha256 = ?", (sha256,))
        return Topic(*rows[0]) if rows else None

    def remove_candidate(self, sha256: str) -> None:
        self._execute("DELETE FROM candidates WHERE sha256 = ?", (sha256,))

    def _trim_table(self, table: str) -> None:
        self._execute(f"DELETE FROM {table} WHERE rowid <= (SELECT max(rowid) FROM {table}) - ?", (ROWS_MAX,))

    def _execute(self, statement: str, values: tuple[object, ...]) -> list[Any]:
        with closing(sqlite3.connect(self._path, timeout=2)) as database, database:
            database.executescript(SCHEMA)
            return database.execute(statement, values).fetchall()
