"""The state of a record while a document is read: where the next value belongs, and the import report."""

import re
from typing import get_args

from ..quantities import UnclearQuantity
from .base import Ledger
from .blocks import plain
from .parsed_values import Reader, Told
from .phrases import CHOICES
from .template import Reads, Values

__all__ = ["NOTHING", "PLACEHOLDER", "Filling"]

NOTHING = re.compile(r"\s*(?:—|–|-+)?\s*")
PLACEHOLDER = re.compile(r"\{\{\s*\w+\s*\}\}")


class Filling:
    """The document so far, with the contract, operation and event that are currently described."""

    def __init__(self) -> None:
        self.ledger = Ledger.by_line()
        self.document: Values = {}
        self.place = "cover"
        self.heading = ""
        self.contract: Values = {}
        self.operation: Values = {}
        self.event: Values = {}
        self.response: Values | None = None
        self.policy: Values = {}
        self.questions: list[str] = []

    def took(self, line: int, target: str, text: str) -> None:
        self.ledger.took((line, self.heading), target, text)

    def left(self, line: int, text: str) -> None:
        self.ledger.left((line, self.heading), text[:300])

    def add(self, section: str, item: Values, named: str | None) -> Values:
        item["name"] = named
        self.document.setdefault(section, []).append(item)
        return item

    def begin_operation(self, item: Values, named: str | None = None) -> None:
        item["name"] = named
        self.operation, self.response = item, None
        self.contract.setdefault("operations", []).append(self.operation)
        self.place = "operation"

    def target(self) -> str:
        if self.place == "event":
            return f"events[{self.event.get('name')}]"
        return f"contracts[{self.contract.get('name')}]" if self.contract else self.place

    def pointer(self, target: str) -> str:
        """Return the path in the record that `contract.authentication` or `retry` currently stands for."""
        first, _, rest = target.partition(".")
        if first in get_args(CHOICES["policy"]):
            return f"{self.target()}.policy.{target}"
        return f"{self.target()}{'.' if rest else ''}{rest}" if first in ("contract", "operation", "event") else target

    def part(self, path: str) -> Values:
        """Return the part of the document that `contract.authentication` or `sla` currently stands for."""
        first, *rest = path.split(".")
        here: Values | None = {
            "contract": self.contract,
            "operation": self.operation,
            "event": self.event,
            **{each: self.policy.setdefault(each, {}) for each in get_args(CHOICES["policy"]) if first == each},
        }.get(first)
        if here is None:
            here = self.document.setdefault(first, {})
        for step in rest:
            here = here.setdefault(step, {})
        return here

    def fill(self, line: int, shown: str, written: str, target: str, reads: Reads) -> None:
        """Read one value into its part, or report why that is not possible."""
        if NOTHING.fullmatch(written):
            self.took(line, self.pointer(target), f"{shown}: nothing is stated.")
        elif PLACEHOLDER.search(written):
            self.left(line, f"{shown} still has a placeholder: {plain(written)}")
        elif (values := self.read(line, shown, written, reads, self.pointer(target))) is not None:
            if target:
                self.part(target).update({key: each for key, each in values.items() if each is not None})
            self.took(line, self.pointer(target), f"{shown}: {plain(written)[:200]}")

    def read(self, line: int, shown: str, written: str, reads: Reads, pointer: str) -> Values | None:
        """Parse a value of the part at `pointer`. If it is not understood or ambiguous, report that and return None."""
        question = f"{pointer}.{reads.field}" if isinstance(reads, Reader) else pointer
        try:
            values = reads(written)
        except UnclearQuantity as unclear:
            self.left(line, f"{shown} {unclear.message}: {plain(written)}. {unclear.fix}")
            self.questions.append(question)
            return None
        if values is None:
            self.left(line, f"{shown} was not recognized: {plain(written)}")
            self.questions.append(question)
        elif isinstance(values, Told):
            if values.left:
                self.left(line, f"{shown}: this part was not kept: {values.left}")
                self.questions.append(question)
            if values.guessed:
                self.ledger.guessed((line, self.heading), "contracts", f"{shown}: {values.guessed}"[:300])
        return values
