"""Masks the rows that a reading request gets from the database, before anything compares, shortens or prints them.

A request that writes reads the originals, so that it never saves a marker. Its answer is masked instead.

A clue is a piece of a withheld text, in lower case. Only a cell that has one is examined more closely.
"""

import re
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from functools import lru_cache
from typing import Any

from django.db import connection

from registry.design.withheld_text import WithheldText
from registry.models import Person, Token, Withholding, sql
from registry.models.withholding import STATE_SQL

from .columns import ZIP_SIGNATURE, mask_column
from .tables import load_editable_ids

_LOCK = re.compile(r"\bFOR (?:NO KEY )?UPDATE\b")
_current: ContextVar[Reading | None] = ContextVar("reading", default=None)


class Reading:
    """The withheld texts that one request must hide. There are none until `admit` is called."""

    def __init__(self, *, masks_rows: bool) -> None:
        self.masks_rows = masks_rows
        self.has_read_originals = not masks_rows
        self.state: str | None = None
        self.hidden_texts: list[WithheldText] = []
        self.editable_ids: frozenset[int] = frozenset()

    @contextmanager
    def activate(self) -> Iterator[None]:
        token = _current.set(self)
        try:
            with connection.execute_wrapper(self._execute):
                yield
        finally:
            _current.reset(token)

    def _execute(self, execute: Callable[..., Any], statement: str, params: Any, many: bool, context: Any) -> Any:
        if self.hidden_texts and self.masks_rows:
            cursor = context["cursor"].cursor
            if " UPDATE" in statement and _LOCK.search(statement):
                # A lock announces a write, so the rest of the request reads the originals.
                self.masks_rows, self.has_read_originals = False, True
            elif not isinstance(cursor.row_factory, _MaskedRows):
                is_log = "registry_event" in statement or "registry_draftedit" in statement
                cursor.row_factory = _MaskedRows(cursor.row_factory, self, is_log=is_log)
        return execute(statement, params, many, context)


class _MaskedRows:
    """A row factory of psycopg."""

    def __init__(self, row_factory: Callable[..., Any], reading: Reading, *, is_log: bool) -> None:
        self.row_factory = row_factory
        self.texts = tuple(reading.hidden_texts)
        self.editable_ids = reading.editable_ids
        self.clues = _index_clues(self.texts, is_log)

    def __call__(self, cursor: Any) -> Callable[[Sequence[Any]], Any]:
        build_row = self.row_factory(cursor)

        def build_masked_row(cells: Sequence[Any]) -> Any:
            if self._find_suspects(cells):
                cells = list(cells)
                for index, column in enumerate(cursor.description):
                    if cursor.pgresult.ftable(index) in self.editable_ids:
                        continue
                    for withheld in self._find_suspects([cells[index]]):
                        cells[index] = mask_column(column.name, cells[index], withheld)
            return build_row(cells)

        return build_masked_row

    def _find_suspects(self, cells: Sequence[Any]) -> Collection[WithheldText]:
        parts = []
        for cell in cells:
            kind = type(cell)
            if kind is str:
                parts.append(cell)
            elif kind is list or kind is dict:
                parts.append(str(cell))
            elif kind is bytes:
                if cell.startswith(ZIP_SIGNATURE):
                    return self.texts
                parts.append(cell.decode(errors="ignore"))
        row_text = " ".join(parts).lower()
        return dict.fromkeys([withheld for clue, withheld in self.clues if clue in row_text])


@lru_cache(maxsize=8)
def _index_clues(texts: tuple[WithheldText, ...], is_log: bool) -> list[tuple[str, WithheldText]]:
    clues = []
    for withheld in texts:
        clues += [(clue, withheld) for clue in withheld.clues]
        if is_log:
            clues += [(clue, withheld) for clue in withheld.beginning_clues]
    return clues


def admit(caller: Person | Token, opened_numbers: Collection[int] = ()) -> None:
    """Hide the withheld texts from the rest of the request. The query that found the caller has fetched their state.

    `opened_numbers` are the withheld texts that stay visible, because an auditor has opened them.
    """
    if reading := _current.get():
        reading.state = getattr(caller, "withholding_state", None)
        reading.hidden_texts = [withheld for withheld in list_texts() if withheld.number not in opened_numbers]
        if reading.hidden_texts:
            reading.editable_ids = load_editable_ids()


def list_texts() -> list[WithheldText]:
    """Return all that is withheld, the longest first, because one text may contain another."""
    reading = _current.get()
    if reading and reading.state is not None:
        return _load_texts(reading.state)
    return _load_texts(sql.select(STATE_SQL)[0].state)


@lru_cache(maxsize=2)
def _load_texts(state: str) -> list[WithheldText]:
    if not state:
        return []
    with read_originals(are_shown=False):
        rows = list(Withholding.objects.filter(reversed_at=None).select_related("by").order_by("pk"))
    rows.sort(key=lambda row: -len(row.text))
    return [WithheldText(row.text, row.pk, row.by.name, row.reason) for row in rows]


def get_hidden_texts() -> list[WithheldText]:
    """Return the texts that are masked in the rows that are read now."""
    reading = _current.get()
    if reading and reading.masks_rows:
        return reading.hidden_texts
    return []


def build_cache_key(name: str) -> str:
    """Keep what was computed from masked rows apart from what was computed from others."""
    if texts := get_hidden_texts():
        return f"{name}:without:{hash(tuple(withheld.number for withheld in texts))}"
    return name


@contextmanager
def read_originals(*, are_shown: bool = True) -> Iterator[None]:
    """Read the rows as they are stored, to verify them. If they are shown, the answer is masked instead."""
    reading = _current.get() or Reading(masks_rows=False)
    masked_rows, reading.masks_rows = reading.masks_rows, False
    reading.has_read_originals |= are_shown
    try:
        yield
    finally:
        reading.masks_rows = masked_rows
