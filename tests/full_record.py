"""A record in which every field has a different value, so that a test notices a field that is lost or swapped.

The fields are found by reflection, so new ones are included.
"""

import json
from collections.abc import Iterator
from itertools import count
from typing import Any, Literal, get_args, get_origin

from pydantic import ValidationError

from registry.design.record import DesignRecord, documents
from registry.design.record.base import Part


def iter_candidates(part: type[Part], name: str, number: int) -> Iterator[tuple[Any, str]]:
    """Yield values of every type, each with the text that a document has to show for it. Choices have any label."""
    word = f"w{number}x"
    for option in get_args(part.model_fields[name].annotation):
        if get_origin(option) is Literal:
            yield from ((choice, "") for choice in get_args(option))
    if name == "deadline":
        yield from ((text, text) for text in ("04:10 Asia/Tokyo", "05:20 Europe/Oslo"))
    if name == "date_in_name":
        yield from ((text, text) for text in ("3 days earlier", "4 days later"))
    if name == "about":
        yield f"contracts[{word}]", word
    if name.endswith("schema"):
        yield json.dumps({"properties": {word: {"type": "string"}}}), word
    yield from ((text, word) for text in (word, [word], f"https://{word}.example"))
    yield f"P{number}D", f"{number} days"
    yield from ((text, text) for text in (f"{number:064}", "Asia/Tokyo", "Europe/Oslo", f"2{number}-03-31"))
    if name.endswith("_seconds"):
        # Longer times are printed in minutes.
        yield 61 + number % 50, str(61 + number % 50)
    for amount in (number, 400 + number % 100, 11 + number % 80, 7, 9, 4_000 + number % 1_000):
        yield from ((form, str(amount)) for form in (amount, [amount], str(amount)))
    yield from ((True, ""), (False, ""))


def choose_value(part: type[Part], name: str, number: int, old: Any = None) -> tuple[Any, str]:
    for candidate, expected in iter_candidates(part, name, number):
        try:
            if getattr(part.model_validate({name: candidate}), name) != old:
                return candidate, expected
        except ValidationError:
            continue
    raise AssertionError(f"no value for {part.__name__}.{name}")


def fill(part: type[Part], numbers: Iterator[int]) -> dict[str, Any]:
    document: dict[str, Any] = {}
    for name, info in part.model_fields.items():
        inner = documents.get_part_type(info.annotation)
        if inner is None:
            document[name], _ = choose_value(part, name, next(numbers))
        elif info.default == ():
            document[name] = [fill(inner, numbers)]
        else:
            document[name] = fill(inner, numbers)
    return document


FULL = documents.parse(fill(DesignRecord, count(101)))
