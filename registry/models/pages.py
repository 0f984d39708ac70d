"""Keyset pagination: every page of a long list takes the same time to load."""

import base64
import json
import re
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any, Protocol

from django.contrib.postgres.expressions import ArraySubquery
from django.core.exceptions import ValidationError
from django.db import models
from django.db.models import Case, ExpressionWrapper, F, Func, OrderBy, Q, Value, When
from django.db.models.lookups import Exact

from registry.design.record.findings import Problem
from registry.support.errors import Invalid

MAX_CURSOR_LENGTH = 2_000
_CURSOR = re.compile(rf"[A-Za-z0-9_=-]{{1,{MAX_CURSOR_LENGTH}}}")
MAX_SCANNED_ROWS = 5_000
"""The number of rows that are checked one by one before an index is used, which takes about 10 ms."""


@dataclass(frozen=True, slots=True)
class Page[Item]:
    """One page of rows, with the cursors of the previous and next page, or ""."""

    rows: list[Item]
    previous: str = ""
    next: str = ""


def paginate[Row: models.Model](
    queryset: models.QuerySet[Row], *, order: str, cursor: str = "", size: int = 50
) -> Page[Row]:
    """Return a page of `queryset`, ordered by `order` ("name", "-updated_at", "-id") and then by ID."""
    position = _Position.from_cursor(queryset.model, order, cursor)
    return position.build_page(position.select_rows(queryset)[: size + 1], size)


def paginate_search[Row: models.Model](
    queryset: models.QuerySet[Row],
    *,
    scan_condition: Q,
    index_condition: Q,
    order: str,
    cursor: str = "",
    size: int = 50,
) -> Page[Row]:
    """Return a page like `paginate`, with only the rows that match a condition whose index is unordered.

    `scan_condition` is the condition for checking a single row, and `index_condition` the same condition in a form that
    uses the index.

    Frequent matches are found by checking the next MAX_SCANNED_ROWS rows in order. If these don't fill the page,
    matches are rare, and the index of the condition is searched and its result sorted. PostgreSQL doesn't choose
    between the two, because a wrong estimate would cost more the larger the table is. One slow case remains: thousands
    of matches, none of them nearby. The caller must therefore limit the duration of the query.
    """
    position = _Position.from_cursor(queryset.model, order, cursor)
    remaining_rows = position.select_rows(queryset)
    last_scanned = remaining_rows.values_list(position.field, flat=True)[
        MAX_SCANNED_ROWS : MAX_SCANNED_ROWS + 1
    ].first()
    scanned_rows = remaining_rows
    if last_scanned is not None:
        lookup = "gte" if position.descending else "lte"
        scanned_rows = remaining_rows.filter(**{f"{position.field}__{lookup}": last_scanned})
    # An index can't be used for a CASE expression, so that PostgreSQL checks the rows one by one.
    row_matches = Case(When(scan_condition, then=Value(True)), default=Value(False), output_field=models.BooleanField())
    rows = list(scanned_rows.filter(Exact(row_matches, Value(True)))[: size + 1])
    if last_scanned is not None and len(rows) <= size:
        rows = list(remaining_rows.filter(index_condition).order_by(*position.unordered)[: size + 1])
    return position.build_page(rows, size)


def paginate_values(
    queryset: models.QuerySet[Any], *, field: str, reverse: bool = False, cursor: str = "", size: int = 50
) -> Page[str]:
    """Return a page of the distinct values of a text field, in order. For items without a table of their own."""
    order = f"{'-' if reverse else ''}{field}"
    backward, anchor = _decode_cursor(cursor, queryset.model, field, order) if cursor else (False, None)
    descending = reverse != backward
    distinct_values = queryset.order_by(f"{'-' if descending else ''}{field}").values_list(field, flat=True).distinct()
    if anchor:
        distinct_values = distinct_values.filter(**{f"{field}__{'lt' if descending else 'gt'}": anchor[0]})

    def make_cursor(value: str, *, backward: bool) -> str:
        return _encode_cursor(order, value, 0, backward=backward)

    return _build_page(
        list(distinct_values[: size + 1]), make_cursor, size=size, backward=backward, is_first=anchor is None
    )


def count_capped(rows: models.QuerySet[Any], *, up_to: int) -> Func:
    """Count `rows` for a row of the outer query, up to `up_to` + 1. `rows` must have one column."""
    return Func(ArraySubquery(rows[: up_to + 1]), function="cardinality", output_field=models.IntegerField())


@dataclass(frozen=True, slots=True)
class _Position:
    """The position where a page begins, and the direction in which it is read."""

    order: str
    field: str
    backward: bool
    descending: bool
    at: tuple[Any, int] | None

    @classmethod
    def from_cursor(cls, model: type[models.Model], order: str, cursor: str) -> _Position:
        field = order.removeprefix("-")
        reverse = order.startswith("-")
        backward, anchor = _decode_cursor(cursor, model, field, order) if cursor else (False, None)
        return cls(order, field, backward, reverse != backward, anchor)

    def select_rows[Row: models.Model](self, queryset: models.QuerySet[Row]) -> models.QuerySet[Row]:
        """Select the rows from this position on, in order."""
        sign = "-" if self.descending else ""
        ordered_rows = queryset.order_by(*dict.fromkeys((f"{sign}{self.field}", f"{sign}id")))
        return (
            ordered_rows.filter(_filter_beyond(self.field, self.at, descending=self.descending))
            if self.at
            else ordered_rows
        )

    @property
    def unordered(self) -> tuple[OrderBy, ...]:
        """The same order for a datetime field, as an expression that no index matches."""
        unindexed_field = ExpressionWrapper(F(self.field) + timedelta(0), output_field=models.DateTimeField())
        return OrderBy(unindexed_field, descending=self.descending), OrderBy(F("id"), descending=self.descending)

    def build_page[Row: models.Model](self, rows: Iterable[Row], size: int) -> Page[Row]:
        def make_cursor(row: Row, *, backward: bool) -> str:
            return _encode_cursor(self.order, getattr(row, self.field), row.pk, backward=backward)

        return _build_page(list(rows), make_cursor, size=size, backward=self.backward, is_first=self.at is None)


class _CursorMaker[Row](Protocol):
    def __call__(self, row: Row, /, *, backward: bool) -> str: ...


def _build_page[Item](
    rows: list[Item], make_cursor: _CursorMaker[Item], *, size: int, backward: bool, is_first: bool
) -> Page[Item]:
    """Build the page from the rows, of which one more than `size` was read, in reading direction."""
    has_more = len(rows) > size
    rows = rows[:size]
    if backward:
        rows.reverse()
    if not rows:
        return Page([])
    has_previous = has_more if backward else not is_first
    has_next = backward or has_more
    return Page(
        rows,
        previous=make_cursor(rows[0], backward=True) if has_previous else "",
        next=make_cursor(rows[-1], backward=False) if has_next else "",
    )


def _filter_beyond(field: str, anchor: tuple[Any, int], *, descending: bool) -> Q:
    value, key = anchor
    lookup = "lt" if descending else "gt"
    if field == "id":
        return Q(**{f"id__{lookup}": key})
    # The first condition is redundant, but lets PostgreSQL start the index scan at the right position.
    return Q(**{f"{field}__{lookup}e": value}) & (Q(**{f"{field}__{lookup}": value}) | Q(**{f"id__{lookup}": key}))


def _encode_cursor(order: str, value: Any, key: int, *, backward: bool) -> str:
    parts = [order, backward, value.isoformat() if hasattr(value, "isoformat") else value, key]
    return base64.urlsafe_b64encode(json.dumps(parts).encode()).decode().rstrip("=")


def _decode_cursor(cursor: str, model: type[models.Model], field: str, order: str) -> tuple[bool, tuple[Any, int]]:
    try:
        if not _CURSOR.fullmatch(cursor):
            raise ValueError
        text = base64.urlsafe_b64decode(cursor.encode("ascii") + b"=" * (-len(cursor) % 4))
        cursor_order, backward, value, key = json.loads(text)
        if cursor_order != order or not isinstance(key, int) or abs(key) >= 2**63:
            raise ValueError
        column = model._meta.get_field(field)
        assert isinstance(column, models.Field)
        return bool(backward), (_clean_cursor_value(column.to_python(value)), key)
    except ValueError, TypeError, OverflowError, RecursionError, ValidationError:
        raise Invalid([Problem("cursor", "is not a place in this list", "Start from the first page.")]) from None


def _clean_cursor_value(value: Any) -> Any:
    """Convert a cursor's value for the comparison. Raises ValueError if no row can have it."""
    if value is None or "\x00" in str(value):
        raise ValueError
    str(value).encode()
    # Cursors are created in UTC. Other offsets could exceed the range of the database.
    return value.astimezone(UTC) if isinstance(value, datetime) else value
