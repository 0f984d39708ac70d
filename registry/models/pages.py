"""Keyset pagination: every page of a long list takes the same time to load."""

import base64
import json
import re
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any, Generic, Protocol, TypeVar

from django.contrib.postgres.expressions import ArraySubquery
from django.core.exceptions import ValidationError
from django.db import models
from django.db.models import Case, ExpressionWrapper, F, Func, OrderBy, Q, Value, When
from django.db.models.lookups import Exact

from registry.errors import Invalid
from registry.record.findings import Problem

Row = TypeVar("Row", bound=models.Model)
Item = TypeVar("Item")
Contra = TypeVar("Contra", contravariant=True)
MAX_CURSOR_LENGTH = 2_000
_CURSOR = re.compile(rf"[A-Za-z0-9_=-]{{1,{MAX_CURSOR_LENGTH}}}")
NEARBY = 5_000
"""The number of rows that are checked one by one before an index is used, which takes about 10 ms."""


@dataclass(frozen=True, slots=True)
class Page(Generic[Item]):
    """One page of rows, with the cursors of the previous and next page, or ""."""

    rows: list[Item]
    previous: str = ""
    next: str = ""


def keyset(queryset: models.QuerySet[Row], *, order: str, cursor: str = "", size: int = 50) -> Page[Row]:
    """Return a page of `queryset`, ordered by `order` ("name", "-updated_at", "-id") and then by id."""
    place = _Place.of(queryset.model, order, cursor)
    return place.page(place.rows(queryset)[: size + 1], size)


def keyset_sought(
    queryset: models.QuerySet[Row], *, seen: Q, found: Q, order: str, cursor: str = "", size: int = 50
) -> Page[Row]:
    """Return a page like `keyset`, with only the rows that match a condition whose index is unordered.

    `seen` is the condition for checking a single row, and `found` the same condition in a form that uses the index.

    Frequent matches are found by checking the next NEARBY rows in order. If these don't fill the page, matches are
    rare, and the index of the condition is searched and its result sorted. PostgreSQL doesn't choose between the two,
    because a wrong estimate would cost more the larger the table is. One slow case remains: thousands of matches, none
    of them nearby. The caller must therefore limit the duration of the query.
    """
    place = _Place.of(queryset.model, order, cursor)
    rest = place.rows(queryset)
    last = rest.values_list(place.field, flat=True)[NEARBY : NEARBY + 1].first()
    near = rest if last is None else rest.filter(**{f"{place.field}__{'gt' if place.descending else 'lt'}e": last})
    # An index can't be used for a CASE expression, so that PostgreSQL checks the rows one by one.
    each = Case(When(seen, then=Value(True)), default=Value(False), output_field=models.BooleanField())
    rows = list(near.filter(Exact(each, Value(True)))[: size + 1])
    if last is not None and len(rows) <= size:
        rows = list(rest.filter(found).order_by(*place.unordered)[: size + 1])
    return place.page(rows, size)


def keyset_values(
    queryset: models.QuerySet[Any], *, field: str, falling: bool = False, cursor: str = "", size: int = 50
) -> Page[str]:
    """Return a page of the distinct values of a text field, in order. For items without a table of their own."""
    order = f"{'-' if falling else ''}{field}"
    backward, place = _read(cursor, queryset.model, field, order) if cursor else (False, None)
    descending = falling != backward
    found = queryset.order_by(f"{'-' if descending else ''}{field}").values_list(field, flat=True).distinct()
    if place:
        found = found.filter(**{f"{field}__{'lt' if descending else 'gt'}": place[0]})

    def cut(value: str, *, backward: bool) -> str:
        return _write(order, value, 0, backward=backward)

    return _page(list(found[: size + 1]), cut, size=size, backward=backward, is_first=place is None)


def counted(rows: models.QuerySet[Any], *, up_to: int) -> Func:
    """Count `rows` for a row of the outer query, up to `up_to` + 1. `rows` must have one column."""
    return Func(ArraySubquery(rows[: up_to + 1]), function="cardinality", output_field=models.IntegerField())


@dataclass(frozen=True, slots=True)
class _Place:
    """The position where a page begins, and the direction in which it is read."""

    order: str
    field: str
    backward: bool
    descending: bool
    at: tuple[Any, int] | None

    @classmethod
    def of(cls, model: type[models.Model], order: str, cursor: str) -> "_Place":
        field, falling = order.removeprefix("-"), order.startswith("-")
        backward, at = _read(cursor, model, field, order) if cursor else (False, None)
        return cls(order, field, backward, falling != backward, at)

    def rows(self, queryset: models.QuerySet[Row]) -> models.QuerySet[Row]:
        """Select the rows from this position on, in order."""
        sign = "-" if self.descending else ""
        found = queryset.order_by(*dict.fromkeys((f"{sign}{self.field}", f"{sign}id")))
        return found.filter(_beyond(self.field, self.at, descending=self.descending)) if self.at else found

    @property
    def unordered(self) -> tuple[OrderBy, ...]:
        """The same order for a datetime field, as an expression that no index matches."""
        hidden = ExpressionWrapper(F(self.field) + timedelta(0), output_field=models.DateTimeField())
        return OrderBy(hidden, descending=self.descending), OrderBy(F("id"), descending=self.descending)

    def page(self, rows: Iterable[Row], size: int) -> Page[Row]:
        def cut(row: Row, *, backward: bool) -> str:
            return _write(self.order, getattr(row, self.field), row.pk, backward=backward)

        return _page(list(rows), cut, size=size, backward=self.backward, is_first=self.at is None)


class _Cut(Protocol[Contra]):
    def __call__(self, row: Contra, /, *, backward: bool) -> str: ...


def _page(rows: list[Item], cut: _Cut[Item], *, size: int, backward: bool, is_first: bool) -> Page[Item]:
    """Build the page from the rows, of which one more than `size` was read, in reading direction."""
    more = len(rows) > size
    rows = rows[:size]
    if backward:
        rows.reverse()
    if not rows:
        return Page([])
    return Page(
        rows,
        previous=cut(rows[0], backward=True) if (more if backward else not is_first) else "",
        next=cut(rows[-1], backward=False) if (backward or more) else "",
    )


def _beyond(field: str, place: tuple[Any, int], *, descending: bool) -> Q:
    value, key = place
    past = "lt" if descending else "gt"
    if field == "id":
        return Q(**{f"id__{past}": key})
    # The first condition is redundant, but lets PostgreSQL start the index scan at the right position.
    return Q(**{f"{field}__{past}e": value}) & (Q(**{f"{field}__{past}": value}) | Q(**{f"id__{past}": key}))


def _write(order: str, value: Any, key: int, *, backward: bool) -> str:
    place = [order, backward, value.isoformat() if hasattr(value, "isoformat") else value, key]
    return base64.urlsafe_b64encode(json.dumps(place).encode()).decode().rstrip("=")


def _read(cursor: str, model: type[models.Model], field: str, order: str) -> tuple[bool, tuple[Any, int]]:
    try:
        if not _CURSOR.fullmatch(cursor):
            raise ValueError
        text = base64.urlsafe_b64decode(cursor.encode("ascii") + b"=" * (-len(cursor) % 4))
        written_for, backward, value, key = json.loads(text)
        if written_for != order or not isinstance(key, int) or abs(key) >= 2**63:
            raise ValueError
        column = model._meta.get_field(field)
        assert isinstance(column, models.Field)
        return bool(backward), (_kept(column.to_python(value)), key)
    except (ValueError, TypeError, OverflowError, RecursionError, ValidationError):
        raise Invalid([Problem("cursor", "is not a place in this list", "Start from the first page.")]) from None


def _kept(value: Any) -> Any:
    """Convert a cursor's value for the comparison. Raises ValueError if no row can have it."""
    if value is None or "\x00" in str(value):
        raise ValueError
    str(value).encode()
    # Cursors are created in UTC. Other offsets could exceed the range of the database.
    return value.astimezone(UTC) if isinstance(value, datetime) else value
