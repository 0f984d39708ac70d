"""Reads design records and house rules that are kept in Git. Unlike an import, nothing invalid is left out."""

import re
from contextlib import suppress
from dataclasses import dataclass, replace

import yaml

from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.rules import house
from registry.design.untrusted.yaml_text import LOADER

from .reading.files import refuse
from .reading.source import Source, is_json, read_source, strip_comments

_HEADING = re.compile(r"\A(?:[ \t]*(?:#.*)?\r?\n)*+")


@dataclass(frozen=True, slots=True)
class RecordFile:
    """A record, with the fields that a file may have beside its sections."""

    record: DesignRecord
    name: str
    justifications: dict[str, str]
    source: Source
    base: str = ""
    """The beginning of the content hash of the version that the file was pulled from."""
    text: str = ""

    def list_parts(self) -> list[str]:
        """Return all that the file consists of, except the comments at its top, which `pull` keeps."""
        parts = ["record", *(key for key in self.source.value if key not in DesignRecord.model_fields)]
        return [*parts, "comments"] if _has_inner_comments(self.text) else parts

    def find_line(self, pointer: str) -> int:
        """Return the line of a field, or else of the closest part around it."""
        with suppress(KeyError, ValueError):
            return self.source.get_line(pointers.to_location(self.record, pointer)) or 1
        return 1


def read_record(text: str) -> RecordFile:
    """Raises InvalidRecord, whose problems have their lines."""
    source = read_source(text, is_one_of_many=True)
    if not isinstance(source.value, dict):
        refuse("is not a design record", "Write sections such as overview and parties.")
    document = {key: value for key, value in source.value.items() if key != "$schema"}
    name = document.pop("name", "")
    base = document.pop("base", "")
    reasons = document.pop("justifications", None) or {}
    try:
        if not isinstance(name, str):
            raise InvalidRecord([Problem("name", "is not text", "Put it in quotes.", ("name",))])
        if not isinstance(base, str) or not re.fullmatch("([0-9a-f]{16})?", base):
            raise InvalidRecord(
                [Problem("base", "is not what pull wrote", "Restore the line, or remove it.", ("base",))]
            )
        if not isinstance(reasons, dict) or not all(isinstance(reason, str) for reason in reasons.values()):
            fix = "Write the key of each warning, a colon, and the reason."
            raise InvalidRecord([Problem("justifications", "is not a mapping of texts", fix, ("justifications",))])
        return RecordFile(documents.parse(document), name, reasons, source, base, text)
    except InvalidRecord as error:
        raise _add_lines(error, source) from None


def read_house_rules(text: str) -> list[house.HouseRule]:
    """Raises InvalidRecord with the line in its message."""
    source = read_source(text)
    try:
        return house.parse(source.value)
    except InvalidRecord as error:
        first = _add_lines(error, source).problems[0]
        refuse(f"line {first.line}: {first.path}: {first.message}", first.fix)


def _has_inner_comments(text: str) -> bool:
    if is_json(text):
        return "/" in text and strip_comments(text).count("/") < text.count("/")
    content = _HEADING.sub("", text)
    if "#" not in content:
        return False
    # A # that is in no key or value is in a comment.
    tokens = yaml.scan(content, LOADER)
    try:
        in_tokens = sum(token.value.count("#") for token in tokens if isinstance(token, yaml.ScalarToken))
    except yaml.YAMLError:
        return True
    return in_tokens < content.count("#")


def _add_lines(error: InvalidRecord, source: Source) -> InvalidRecord:
    return InvalidRecord([replace(problem, line=source.get_line(problem.location) or 1) for problem in error.problems])
