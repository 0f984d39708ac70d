"""Reads a saga from a sequence diagram like the template's, and joins it with the table of compensations."""

import re
from collections import Counter, defaultdict
from typing import Any

from ..report import ImportReport
from .blanks import has_blank
from .blocks import Fence

Step = dict[str, str]
_PARTICIPANT = re.compile(r"(?:participant|actor) (\w{1,60})(?: as (.{1,300}))?")
_ARROW = re.compile(r"(\w{1,60}) ?(--?)(?:>>?|\)) ?[+-]? ?(\w{1,60}) ?: ?(.{1,300})")
_DECORATION = re.compile(r"|sequenceDiagram|autonumber|%%.*|(?:de)?activate .*|[Nn]ote .*")
_ROLLBACK = re.compile(r"\b(?:fail|compensat|roll(?:ing|ed)? ?back)", re.IGNORECASE)
_NUMBERED_STEP = re.compile(r"(?:Execute|Compensate) (Step \d+)(?: \(with \w+\))?")


def add_to_document(document: dict[str, Any], diagram: Fence, report: ImportReport) -> None:
    drawn = _read_saga(diagram.text)
    saga = document.get("saga", {})
    if drawn and (steps := _join_steps(drawn["steps"], saga.get("steps", []))):
        document["saga"] = drawn | saga | {"steps": steps}
        report.note_taken((diagram.line, ""), "saga.steps", "The steps and their services, from the diagram.")
        if saga.get("steps") and _NUMBERED_STEP.search(diagram.text):
            report.note_guessed(
                (diagram.line, ""), "saga.steps", "The table's first row is taken as step 1, and so on."
            )
    elif not has_blank(diagram.text):
        cause = "its steps don't fit the table's" if drawn else "it isn't a plain sequence of one orchestrator's calls"
        report.note_left_out((diagram.line, ""), f"No steps were read from the saga's diagram, because {cause}.")


def _read_saga(source: str) -> dict[str, Any]:
    """Return nothing unless one participant makes every call, without branches."""
    lines = [" ".join(line.split()) for line in source.split("\n")]
    if not all(_PARTICIPANT.fullmatch(line) or _ARROW.fullmatch(line) or _DECORATION.fullmatch(line) for line in lines):
        return {}
    names = {match[1]: match[2] or match[1] for match in map(_PARTICIPANT.fullmatch, lines) if match}
    # An arrow's groups are its sender, its dashes, its receiver and its text. One dash is a call, and two a reply.
    calls = [match for match in map(_ARROW.fullmatch, lines) if match and match[2] == "-"]
    if not calls:
        return {}
    [(orchestrator, _)] = Counter(call[1] for call in calls).most_common(1)
    # A client may start the saga.
    client = calls[0][1] if calls[0][1] != orchestrator else ""
    if any(orchestrator not in (call[1], call[3]) for call in calls):
        return {}
    steps = _read_steps(lines, orchestrator, client, names)
    if not steps:
        return {}
    name = names.get(orchestrator, orchestrator)
    return {"steps": steps} if name == "Orchestrator" or has_blank(name) else {"orchestrator": name, "steps": steps}


def _read_steps(lines: list[str], orchestrator: str, client: str, names: dict[str, str]) -> list[Step]:
    """The calls after a failure undo the steps, the last one first. Return none if a call has nothing to undo."""
    steps: list[Step] = []
    to_undo: list[Step] | None = None
    undoing_texts = defaultdict(list)
    for line in lines:
        arrow = _ARROW.fullmatch(line)
        if arrow is None or (arrow[1], arrow[2]) != (orchestrator, "-") or arrow[3] == client:
            if to_undo is None and steps and _ROLLBACK.search(line):
                # A step that has answered with its failure isn't undone.
                to_undo = steps[:-1] if arrow else list(steps)
            continue
        service, text = names.get(arrow[3], arrow[3]), arrow[4]
        numbered = _NUMBERED_STEP.fullmatch(text)
        if has_blank(service) or has_blank(text):
            continue
        if to_undo is None:
            steps.append({"name": numbered[1] if numbered else text, "service": service})
        else:
            undoing_texts[service].append("" if numbered else text)
    for service, texts in undoing_texts.items():
        candidates = [step for step in to_undo or () if step["service"] == service]
        if len(texts) > len(candidates):
            return []
        # With fewer calls than steps, the diagram doesn't say which of them are undone.
        if len(texts) == len(candidates):
            for step, text in zip(reversed(candidates), texts, strict=True):
                step.update({"compensation": text} if text else {})
    return steps


def _join_steps(drawn_steps: list[Step], rows: list[Step]) -> list[Step] | None:
    """The diagram has the order, and the table's cells come first. Return None if a row fits no step."""
    steps = [dict(step) for step in drawn_steps]
    free = list(range(len(steps)))
    for position, row in enumerate(rows):
        indexes = [index for index in free if _has_same(row, steps[index], "name")]
        indexes += [index for index in free if _has_same(row, steps[index], "compensation")]
        indexes += [index for index in free if steps[index]["name"] == f"Step {position + 1}"]
        if not indexes:
            return None
        free.remove(indexes[0])
        steps[indexes[0]] |= row
    return steps


def _has_same(row: Step, step: Step, field: str) -> bool:
    return field in row and row[field].casefold() == step.get(field, "").casefold()
