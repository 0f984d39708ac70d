"""Converts the error responses of OpenAPI to the error table: the status, the code, and the provider's description."""

import re
from collections.abc import Iterator
from typing import Any

from registry.design.record.base import MAX_LINE_LENGTH

from ..base import Path
from ..coercion import as_dict, as_list, as_text, to_line
from ..report import ImportReport
from .schemas import Schemas

CODE_FIELDS = ("code", "errorCode", "error_code", "error")
MAX_NAMED_OPERATIONS = 2
ROW_NOTE = "A row of the error table. You choose its action in the draft."
RETRY_NOTE = "Retry-After says how long to wait."


class ErrorResponses:
    """The error responses of one file by status."""

    def __init__(self, pointer: str, schemas: Schemas, report: ImportReport) -> None:
        self.at = pointer
        self.schemas = schemas
        self.report = report
        self.meanings: dict[str, dict[str, list[str]]] = {}
        """By status and description, the operations that give it."""
        self.paths: dict[str, Path] = {}
        self.bodies: dict[str, list[dict[str, Any]]] = {}
        self.with_retry_after: set[str] = set()
        self.default_path: Path = ()
        """The first `default` response, which stands for 4xx and 5xx."""
        self.body_path: Path = ()
        """The first error response with a body."""

    def add(self, status: str, response: dict[str, Any], path: Path, operation: str) -> None:
        self.paths.setdefault(status, path)
        meaning = to_line(response.get("description")) or ""
        self.meanings.setdefault(status, {}).setdefault(meaning, []).append(operation)
        if any(as_text(header).lower() == "retry-after" for header in as_dict(response.get("headers"))):
            self.with_retry_after.add(status)
        media = next(iter(as_dict(response.get("content")).values()), None)
        self.bodies.setdefault(status, []).append(as_dict(media))

    def _find_codes(self) -> dict[str, str | None]:
        """Return the code of each status. An example that several statuses share only shows what a code looks like."""
        statuses_by_example: dict[str, set[str]] = {}
        candidates: list[tuple[str, set[str], set[str]]] = []
        for status, bodies in self.bodies.items():
            for media in bodies:
                stated, examples = self._list_codes(media)
                candidates.append((status, stated, examples))
                for code in examples:
                    statuses_by_example.setdefault(code, set()).add(status)
        codes: dict[str, set[str | None]] = {}
        for status, stated, examples in candidates:
            own = stated | {code for code in examples if len(statuses_by_example[code]) == 1}
            # A response without a code counts too, so that one operation's code isn't stated for all.
            codes.setdefault(status, set()).update(own or {None})
        return {status: names.pop() for status, names in codes.items() if len(names) == 1}

    def _list_codes(self, media: dict[str, Any]) -> tuple[set[str], set[str]]:
        """Return the codes in the response's own examples or allowed values, and those in its schema's examples."""
        schema = as_dict(self.schemas.follow(media.get("schema"), ())[0]) if media.get("schema") else {}
        own_examples = [as_dict(entry).get("value") for entry in as_dict(media.get("examples")).values()]
        stated = list(_iter_code_fields([media.get("example"), *own_examples]))
        examples = list(_iter_code_fields([schema.get("example"), *as_list(schema.get("examples"))]))
        for name in CODE_FIELDS:
            field = as_dict(as_dict(schema.get("properties")).get(name))
            stated += [field.get("const"), *as_list(field.get("enum"))]
            examples.append(field.get("example"))
        return set(filter(None, map(_to_error_code, stated))), set(filter(None, map(_to_error_code, examples)))

    def iter_rows(self, operation_count: int) -> Iterator[dict[str, Any]]:
        """Yield the rows of the error table. A description doesn't say what a consumer does after an error."""
        if self.body_path:
            self.report.note_skipped(self.body_path, "The bodies of errors and their examples stay in the file.")
        codes = self._find_codes()
        for status in sorted(self.paths):
            self.report.note_taken(self.paths[status], f"{self.at}.errors[{status}]", ROW_NOTE)
            (meaning, operations), *other_meanings = self.meanings[status].items()
            if other_meanings or (meaning and len(operations) < operation_count):
                notes = self._build_notes_by_operation(status)
            else:
                notes = self._build_notes(status, meaning)
            yield {"status": status, "code": codes.get(status), "notes": notes}
        for status in ("4xx", "5xx"):
            if self.default_path and status not in self.paths:
                self.report.note_taken(self.default_path, f"{self.at}.errors[{status}]", ROW_NOTE)
                yield {"status": status}

    def _build_notes_by_operation(self, status: str) -> str | None:
        """Name the operations of each description, because the row applies to the whole contract."""
        phrases = []
        for meaning, operations in self.meanings[status].items():
            owners = ", ".join(operations) if len(operations) <= MAX_NAMED_OPERATIONS else "some operations"
            if meaning:
                phrases.append(f"{meaning.rstrip('.')} ({owners})")
        meanings = "; ".join(phrases)
        if len(meanings) + len(RETRY_NOTE) + len(". ") <= MAX_LINE_LENGTH:
            return self._build_notes(status, meanings)
        if len(self.meanings[status]) > 1:
            note = f"The operations describe {status} differently, which is too long for its row. It stays in the file."
            self.report.note_left_out(self.paths[status], note)
            return self._build_notes(status, "")
        return self._build_notes(status, f"Only for some operations: {next(iter(self.meanings[status]))}")

    def _build_notes(self, status: str, meaning: str) -> str | None:
        retry_note = RETRY_NOTE if status in self.with_retry_after else ""
        if meaning and retry_note:
            return to_line(f"{meaning.rstrip('.')}. {retry_note}")
        return to_line(meaning or retry_note)


def _iter_code_fields(examples: list[Any]) -> Iterator[Any]:
    for example in examples:
        body = as_dict(as_dict(example).get("error")) or as_dict(example)
        yield from map(body.get, CODE_FIELDS)


def _to_error_code(value: Any) -> str | None:
    text = to_line(value, 100)
    return text if text and re.fullmatch(r"[A-Z][A-Z0-9]+(?:_[A-Z0-9]+)*|[a-z]+(?:[_-][a-z0-9]+)+", text) else None
