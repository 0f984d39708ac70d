"""Reads HTTP statuses as documentation writes them."""

import re
from http import HTTPStatus

from registry.document.nodes import Node

_WITH_REASON = re.compile(r"(?:HTTP )?([1-5](?:[0-9]{2}|xx))(?:[ :–-]+\(?[a-z][a-z' -]*\)?)?", re.IGNORECASE)
_WHOLE_CLASS = re.compile(r"(?:([45])[0-9]{2} (?:or|and) )?(?:(?:any|all|other) )*([45])xx", re.IGNORECASE)


def respell(node: Node, text: str) -> str:
    """Return `202` for `202 Accepted`. In a list, `5xx` and `500-599` stand for the registered statuses."""
    if node.spec.name == "retry_on_statuses":
        retried, *exceptions = re.split(r"(?i),? (?:except|but not) ", text, maxsplit=1)
        excepted = _list_statuses("".join(exceptions))
        if not all(status.isdigit() for status in excepted):
            return text
        return ", ".join(status for status in _list_statuses(retried) if status not in excepted)
    if node.spec.name != "status":
        return text
    if status := _WITH_REASON.fullmatch(text.strip()):
        return status[1].lower()
    whole_class = _WHOLE_CLASS.fullmatch(text.strip())
    if whole_class and whole_class[1] in (None, whole_class[2]):
        return f"{whole_class[2]}xx"
    return text


def has_range(text: str) -> bool:
    return re.search(r"(?i)[45]xx|[-–]", text) is not None


def _list_statuses(text: str) -> list[str]:
    for standard in HTTPStatus:
        text = re.sub(rf"(?i)\b{standard.value} \(?{standard.phrase}\b\)?", str(standard.value), text)
    text = re.sub(r"(?i)\b([45])xx\b", r"\g<1>00-\g<1>99", text)
    text = re.sub(r"\b([45][0-9]{2}) ?[-–] ?([45][0-9]{2})\b", _list_range, text)
    return [status.strip() for status in re.split(r"(?i),? (?:and|or) |,", text) if status.strip()]


def _list_range(match: re.Match[str]) -> str:
    statuses = [str(status.value) for status in HTTPStatus if int(match[1]) <= status <= int(match[2])]
    return ", ".join(statuses) or match[0]
