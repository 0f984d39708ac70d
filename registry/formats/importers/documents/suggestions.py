"""Finds values in lines that filled no field. Out of the template's context they may be wrong, so a person decides."""

import itertools
import re
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress

from registry.design.quantities import UnclearQuantity
from registry.design.record import documents, labels
from registry.design.record.findings import InvalidRecord
from registry.design.record.policy import LIVE_PARTS

from ..base import Suggestion
from ..coercion import METHODS, to_url
from ..report import ImportReport
from .blocks import Block, Fence, Heading, Pair, Table, to_plain_text
from .implied_values import add_implied_values
from .phrases import parse_system
from .synonyms import to_template_label
from .template import PAIRS, ROWS, ValueParser, Values, parse_direction, single_parser

MAX_SUGGESTIONS = 200
_RULES: dict[str, tuple[str, ValueParser]] = {
    **PAIRS["contract"],
    **PAIRS["overview"],
    **PAIRS["retry"],
    **ROWS["timeouts"],
    **ROWS["limits"],
    "authentication": ROWS["authentication"]["type"],
    "direction": ("parties", parse_direction),
    **{role: ("parties", single_parser(role, parse_system)) for role in ("consumer", "provider")},
    "base url": ("contract", single_parser("base_urls", lambda url: to_url(url) and [{"url": url}])),
}
_LABELS = {"timeout": "total request timeout", "auth": "authentication", "caller": "consumer", "kind": "type"}
_PAIR = re.compile(r"(?:[-*•] )?([^:：]{1,40})[:：][*_]? ?(.+?)\.?")
_OPERATION = re.compile(rf"(?i)\b({'|'.join(METHODS)})[ :|]+((?:https?:/)?/[^\s?|)]*?)[.,:;]?(?:[\s?|)]|$)")
_METHOD_CELL = re.compile(rf"(?i)(?:(?:{'|'.join(METHODS)})[ ,/]*)+")
_LINE_START = re.compile(r"(?i)(?:[-*•] |\d+\. )?(?:[\w ]{1,30}: )?")


def find_suggestions(blocks: Iterable[Block], taken_lines: Collection[int], contract: str) -> tuple[Suggestion, ...]:
    """Return each value once, with the first line that states it. `contract` is the name of the one to fill."""
    suggestions: dict[str, Suggestion] = {}
    seen_statements: set[str] = set()
    for line, quotation, statement in itertools.chain.from_iterable(map(_list_statements, blocks)):
        if len(suggestions) >= MAX_SUGGESTIONS:
            break
        if line in taken_lines or "~~" in quotation or statement in seen_statements:
            continue
        seen_statements.add(statement)
        with suppress(UnclearQuantity, InvalidRecord):
            for text, target, values in _parse_statement(statement):
                document = _nest(target, values, contract)
                add_implied_values(document, ImportReport())
                valid_document = documents.dump(documents.parse(document))
                suggestion = Suggestion(line, quotation, text, valid_document)
                suggestions.setdefault(suggestion.key, suggestion)
    return tuple(suggestions.values())


def _list_statements(block: Block) -> Iterator[tuple[int, str, str]]:
    """Yield the line, its quotation, and what it states in the form `label: value` or `GET /path`."""
    if isinstance(block, Table):
        head = tuple(map(to_plain_text, block.head))
        for line, raw_cells in ((block.line, head), *block.rows):
            cells = [to_plain_text(cell) for cell in raw_cells]
            row = " | ".join(filter(None, cells))
            paths = [cell for cell in cells if cell.startswith("/")]
            methods = [word for cell in cells if _METHOD_CELL.fullmatch(cell) for word in re.findall(r"\w+", cell)]
            statements = list(map(" ".join, itertools.product(methods, paths[:1])))
            if len(block.rows) == 1 and line != block.line and _RULES.keys() >= set(map(_to_label, head[:2])):
                statements += map(": ".join, zip(head, cells, strict=False))
            elif row.count(" | ") == 1 and _to_label(cells[1]) not in _RULES:
                statements.append(row.replace(": | ", ": ").replace(" | ", ": "))
            yield from ((line, row, statement) for statement in (*statements, *cells))
    elif isinstance(block, Heading):
        title = to_plain_text(block.title)
        yield block.line, title, operation[0] if (operation := _OPERATION.search(title)) else title
    else:
        text = to_plain_text(f"{block.label}: {block.value}" if isinstance(block, Pair) else block.text.split("\n")[0])
        yield block.first_text_line if isinstance(block, Fence) else block.line, text, text


def _to_label(text: str) -> str:
    label = to_template_label(text.strip("*_"))
    return _LABELS.get(label, label)


def _parse_statement(statement: str) -> Iterator[tuple[str, str, Values]]:
    """Yield what would be filled in, in words, as the part of the record, and as its values."""
    if operation := _OPERATION.match(_LINE_START.sub("", statement, count=1)):
        method, path = operation[1].upper(), re.sub(r"(?<=/):(\w+)", r"{\1}", operation[2])
        yield "Protocol: REST", "contract", {"protocol": "rest"}
        yield f"Operation: {method} {path}", "contract", {"operations": [{"method": method, "path": path}]}
    elif (pair := _PAIR.fullmatch(statement)) and (label := _to_label(pair[1])) in _RULES:
        target, parser = _RULES[label]
        if (values := parser(pair[2])) and not getattr(values, "left_out", ""):
            yield f"{labels.format_field(label.replace(' ', '_'))}: {pair[2]}", target, dict(values)


def _nest(target: str, values: Values, contract: str) -> Values:
    if target == "parties":
        return {"parties": [{"role": role, "system": system} for role, system in values.items()]}
    for step in reversed((f"contract.policy.{target}" if target in LIVE_PARTS else target).split(".")):
        values = {"contracts": [{"name": contract, **values}]} if step == "contract" else {step: values}
    return values
