"""Validates a value against a schema as its file has it, with the `jsonschema` library and none of the rules."""

import re
from collections.abc import Callable, Iterator
from typing import Any

import attrs
from jsonschema import Draft4Validator, Draft202012Validator, FormatChecker
from jsonschema.exceptions import UnknownType, ValidationError
from jsonschema.validators import extend
from referencing import Registry
from referencing.exceptions import Unresolvable

from ...definitions import schemas
from ...definitions.proto.tree import INTEGERS
from ..budget import TooComplex, spend
from ..documents import Document, as_dict

MAX_STEPS = 5_000
STEP_COST = 5
"""How many steps of the comparison's budget the check of one keyword takes."""
INVALID_SCHEMA = (ArithmeticError, AttributeError, LookupError, TypeError, ValueError, re.error, UnknownType)
TEXT_FORMATS = {"date-time": r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\S+", "uri": r"[a-zA-Z][\w+.-]*:\S*"}
"""The library needs further packages for these."""
_FORMATS = FormatChecker(("date", "email", "ipv4", "ipv6", "uuid"))
Check = Callable[[Any, Any, Any, Any], Any]


class UnknownValidity(Exception):
    """The validator can't tell whether the value is valid."""


class Validator:
    """Also reads the keywords of older drafts and of OpenAPI. It fetches nothing."""

    def __init__(self, document: Document, unsent_keyword: str) -> None:
        self._document = document
        self._unsent_keyword = unsent_keyword
        checks = schemas.BOUNDED_KEYWORDS | {
            "$ref": self._check_reference,
            "$dynamicRef": self._check_reference,
            "required": self._check_required,
            "format": _check_format,
            "items": _check_items,
            **{name: Draft4Validator.VALIDATORS[name] for name in ("additionalItems", "dependencies")},
            **{
                name: _build_bound_check(name)
                for name in ("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum")
            },
        }
        self._class = extend(Draft202012Validator, {name: _allow_null(check) for name, check in checks.items()})  # type: ignore[no-untyped-call]
        # The library would change to a validator without these checks and limits wherever a schema names its draft.
        self._class.evolve = attrs.evolve

    def list_errors(self, schema: Any, value: Any) -> list[ValidationError]:
        """Validate a value. Raises UnknownValidity or TooComplex."""
        try:
            with schemas.limit_steps(MAX_STEPS) as (_, skipped_patterns):
                errors = list(self._class(schema, registry=Registry()).iter_errors(value))
        except schemas.TooManySteps as error:
            # Further values would use up the budget in the same way.
            raise TooComplex from error
        except (*INVALID_SCHEMA, RecursionError, Unresolvable) as error:
            raise UnknownValidity from error
        if skipped_patterns:
            raise UnknownValidity
        return errors

    def _check_reference(self, validator: Any, reference: str, value: Any, schema: Any) -> Any:
        target = self._document.locate(reference)
        if target is None:
            raise UnknownValidity
        return validator.descend(value, target)

    def _check_required(self, validator: Any, names: Any, value: Any, schema: Any) -> Any:
        if not isinstance(names, list):
            return ()
        properties = as_dict(schema.get("properties"))
        sent_names = [name for name in names if not self._is_unsent(as_dict(properties.get(name)))]
        return schemas.BOUNDED_KEYWORDS["required"](validator, sent_names, value, schema)

    def _is_unsent(self, schema: dict[str, Any]) -> bool:
        target = as_dict(self._document.locate(schema["$ref"])) if "$ref" in schema else {}
        return (target | schema).get(self._unsent_keyword) is True


def _allow_null(check: Check) -> Check:
    def check_unless_null(validator: Any, setting: Any, value: Any, schema: Any) -> Any:
        spend(STEP_COST)
        if value is None and True in (schema.get("nullable"), schema.get("x-nullable")):
            return ()
        return check(validator, setting, value, schema)

    return check_unless_null


def _build_bound_check(keyword: str) -> Check:
    """Return the check of a minimum or maximum.

    In draft 4 and OpenAPI 3.0, `exclusiveMinimum` is a flag beside `minimum`.
    """

    def check_bound(validator: Any, bound: Any, value: Any, schema: Any) -> Any:
        if isinstance(bound, bool):
            return ()
        exclusive = f"exclusive{keyword.capitalize()}"
        check = schemas.BOUNDED_KEYWORDS[exclusive if schema.get(exclusive) is True else keyword]
        return check(validator, bound, value, schema)

    return check_bound


def _check_items(validator: Any, items: Any, value: Any, schema: Any) -> Any:
    return schemas.BOUNDED_KEYWORDS["prefixItems" if isinstance(items, list) else "items"](
        validator, items, value, schema
    )


def _check_format(validator: Any, name: str, value: Any, schema: Any) -> Iterator[ValidationError]:
    if name in INTEGERS and type(value) is int:
        is_valid = value in INTEGERS[name]
    elif name in TEXT_FORMATS and isinstance(value, str):
        is_valid = bool(re.fullmatch(TEXT_FORMATS[name], value))
    else:
        is_valid = _FORMATS.conforms(value, name)
    if not is_valid:
        yield ValidationError(f"{value!r} is not a {name}")
