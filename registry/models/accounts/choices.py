"""The values and labels of the menus that filter lists."""

import json

from ..sql import select
from .people import NAME_SQL

_SOURCES = {
    "tags": """SELECT slug, slug, slug FROM registry_tag tag
        WHERE EXISTS (SELECT FROM registry_tagging WHERE tag_id = tag.id) ORDER BY 1""",
    "owners": f"""SELECT username, {NAME_SQL}, username FROM registry_person person
        WHERE EXISTS (SELECT FROM registry_integration WHERE owner_id = person.id) ORDER BY 1""",  # noqa: S608
    # Not sorted before the limit, because a menu shows all of these or none.
    "teams": "SELECT slug, name, name FROM registry_team",
    "systems": "SELECT slug, name, name FROM registry_system",
}
_COLUMN = """array_to_json(ARRAY(
    SELECT ARRAY[value, label] FROM ({} LIMIT %(limit)s) choice (value, label, position) ORDER BY position, value
))::text"""


def read(*kinds: str, limit: int) -> dict[str, list[tuple[str, str]]]:
    """Return up to `limit` choices of each kind, with one query."""
    (row,) = select("SELECT " + ", ".join(f"{_COLUMN.format(_SOURCES[kind])} AS {kind}" for kind in kinds), limit=limit)
    return {kind: list(map(tuple, json.loads(pairs))) for kind, pairs in zip(kinds, row, strict=True)}
