"""Reads `null` as an empty map or list, which is how Go and other languages write one."""

from collections.abc import Mapping
from typing import Any

from pydantic import BaseModel, ValidationError

KINDS: Mapping[str, type] = {"dict_type": dict, "list_type": list}
"""By the name of pydantic's error."""


def validate[Model: BaseModel](model: type[Model], fields: Any) -> Model:
    """Validate `fields`, in which such nulls are replaced. A valid body is only read once. Raises ValidationError."""
    try:
        return model.model_validate(fields)
    except ValidationError as error:
        for detail in error.errors(include_url=False):
            if detail["input"] is None and detail["type"] in KINDS:
                _replace_null(fields, detail["loc"], KINDS[detail["type"]]())
    return model.model_validate(fields)


def _replace_null(node: Any, location: tuple[int | str, ...], empty: object) -> None:
    try:
        for step in location[:-1]:
            node = node[step]
        node[location[-1]] = empty
    except LookupError, TypeError:
        # The location names a member of a union, or a key that pydantic has rewritten.
        return
