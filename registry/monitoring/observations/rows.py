"""Writes many rows with one statement."""

from collections.abc import Mapping, Sequence
from typing import Any

from django.db import connection
from django.db.models import Model
from pydantic_core import to_json


def upsert(model: type[Model], rows: Sequence[Mapping[str, Any]], *, unique: Sequence[str]) -> None:
    """Insert rows, or update those that differ. All have the same columns.

    `bulk_create` would send each value as a parameter of its own, and rewrite rows that didn't change.
    """
    if not rows:
        return
    table = model._meta.db_table
    columns = ", ".join(rows[0])
    updated = [column for column in rows[0] if column not in unique]
    old_values, new_values = (", ".join(f"{row}.{column}" for column in updated) for row in (table, "excluded"))
    statement = f"""
        INSERT INTO {table} ({columns}) SELECT {columns} FROM jsonb_populate_recordset(NULL::{table}, %s::jsonb)
        ON CONFLICT ({", ".join(unique)}) DO UPDATE SET ({", ".join(updated)}) = ROW({new_values})
        WHERE ROW({old_values}) IS DISTINCT FROM ROW({new_values})
    """  # noqa: S608 - the names come from the code
    with connection.cursor() as cursor:
        cursor.execute(statement, [to_json(rows).decode()])
