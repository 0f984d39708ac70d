"""The key metrics, with the conditions of their alerts."""

import re
from decimal import Decimal
from fractions import Fraction

from registry.design.quantities.times import get_unit_seconds
from registry.design.record import DesignRecord
from registry.design.record.findings import Problem
from registry.document.inputs import typed_values
from registry.document.nodes import Block, Node
from registry.document.pickers import Names

_PLAIN_NUMBER = re.compile(r"[0-9]+(?:\.[0-9]{1,2})?")
_NUMBER_WITH_UNIT = re.compile(r"(?P<number>[\d.,' ]{0,40}\d)\s*(?P<unit>%|[^\W\d][\w/]{0,20})")


class MetricsBlock(Block):
    question_template = "document/blocks/further_metrics.html"

    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        for row in node:
            _read_threshold(row, names)
        return []

    def name_change(self, part: Node, names: Names) -> str:
        name = super().name_change(part, names)
        if part.spec.name == "threshold" and part.parent and part.parent.stored.unit:
            return f"{name} ({part.parent.stored.unit})"
        return name


def _read_threshold(metric: Node, names: Names) -> None:
    """A threshold may be typed with its unit. A time is converted to the row's unit."""
    threshold, unit = metric["threshold"], metric["unit"]
    typed = threshold.typed or ""
    match = _NUMBER_WITH_UNIT.fullmatch(typed.strip())
    if not threshold.problem or not match:
        return
    number = match["number"]
    typed_seconds, row_seconds = get_unit_seconds(match["unit"].lower()), get_unit_seconds((unit.stored or "").lower())
    if typed_seconds and row_seconds and typed_seconds != row_seconds and _PLAIN_NUMBER.fullmatch(number):
        converted = Fraction(number) * typed_seconds / row_seconds
        number = f"{Decimal(converted.numerator) / converted.denominator:f}"
    elif unit.stored and unit.stored.casefold() != match["unit"].casefold():
        threshold.problem = Problem("", f"is not in {unit.stored}", "Convert it, or change the row's unit.")
        return
    typed_values.read_text(threshold, number, names)
    threshold.typed = typed
    if not threshold.problem and not unit.stored:
        typed_values.read_text(unit, match["unit"], names)
