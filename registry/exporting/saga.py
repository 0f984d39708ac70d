"""Draws a saga as a sequence diagram: its steps, and their stated compensations. No record says which step fails."""

import itertools
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from registry.design.record import DesignRecord
from registry.design.record.saga import Saga, SagaStep

from .grid import Edge
from .mermaid import Mermaid
from .svg_text import Text, format_attributes, render_rect, render_svg

MARGIN = 8.0
HEAD = 38.0
MIN_WIDTH = 160.0
MAX_WIDTH = 320.0
LOOP = 34.0
MAX_NAME_WIDTH = 200.0
LOOP_ROOM = 200.0
NOTE_HEIGHT = 28.0
COMPENSATIONS_NOTE = "Compensating transactions (reverse order)"


@dataclass(frozen=True, slots=True)
class Message:
    """An arrow between two participants, or a note beside the orchestrator."""

    sender: str
    receiver: str
    text: str
    detail: str = ""
    kind: Literal["step", "undo", "note"] = "step"

    @property
    def height(self) -> float:
        return 54.0 if self.detail else 40.0

    @property
    def preferred_width(self) -> float:
        return max(Text(f"10. {self.text}", "", 12, bold=True).width, Text(self.detail, "", 11).width)


def render_saga_svg(record: DesignRecord) -> str:
    """Return the sequence as SVG, or an empty string if the record has no saga."""
    return _render_svg(record.saga) if record.saga.steps else ""


def write_saga_mermaid(record: DesignRecord) -> str:
    """Return the sequence as Mermaid text in the template's format, or an empty string if the record has no saga."""
    return "\n".join(_write_mermaid(record.saga)) + "\n" if record.saga.steps else ""


def _list_participants(saga: Saga) -> list[str]:
    return list(dict.fromkeys([_get_orchestrator(saga), *(_get_service(step, saga) for step in saga.steps)]))


def _get_orchestrator(saga: Saga) -> str:
    return saga.orchestrator or "orchestrator"


def _get_service(step: SagaStep, saga: Saga) -> str:
    return step.service or _get_orchestrator(saga)


def _list_compensated_steps(saga: Saga) -> list[SagaStep]:
    return [step for step in reversed(saga.steps) if step.has_compensation]


def _iter_messages(saga: Saga) -> Iterator[Message]:
    orchestrator = _get_orchestrator(saga)
    for step in saga.steps:
        yield Message(orchestrator, _get_service(step, saga), step.name or "step", step.action or "")
    compensated_steps = _list_compensated_steps(saga)
    if compensated_steps:
        yield Message(orchestrator, orchestrator, COMPENSATIONS_NOTE, kind="note")
    for step in compensated_steps:
        label = f"Undo: {step.name or 'step'}"
        yield Message(orchestrator, _get_service(step, saga), label, step.compensation or "", kind="undo")


def _render_svg(saga: Saga) -> str:
    names = _list_participants(saga)
    messages = list(_iter_messages(saga))
    places = _place_lifelines(names, messages)
    heads = [_build_head(name) for name in names]
    top = MARGIN + HEAD + 18
    height = top + sum(message.height for message in messages) + 14
    right = max(places.values())
    widest = max(map(_measure_half_width, heads)) * 2
    width = right + max(widest / 2, LOOP + LOOP_ROOM if _has_loop(messages, names[-1]) else 0.0) + MARGIN
    parts = [
        svg for name, text in zip(names, heads, strict=True) for svg in _render_lifeline(places[name], text, height)
    ]
    y = top
    numbers = itertools.count(1)
    for message in messages:
        if message.kind == "note":
            parts += _render_note(message.text, y, width)
        else:
            parts += _render_message(message, next(numbers), y, places, right)
        y += message.height
    return render_svg("saga", (width, height + MARGIN), f"Saga led by {names[0]}", _describe_saga(saga), "".join(parts))


def _build_head(name: str) -> Text:
    return Text(name, "topo-name", 13, bold=True)


def _measure_half_width(head: Text) -> float:
    return min(head.width, MAX_NAME_WIDTH) / 2 + 14


def _has_loop(messages: list[Message], name: str) -> bool:
    return any(message.sender == message.receiver == name for message in messages)


def _place_lifelines(names: list[str], messages: list[Message]) -> dict[str, float]:
    """Return the position of each lifeline. The first gap has to fit the texts, because all of them start there."""
    x = MARGIN + max(70.0, _measure_half_width(_build_head(names[0])))
    places = {names[0]: x}
    for before, name in itertools.pairwise(names):
        heads = _measure_half_width(_build_head(before)) + _measure_half_width(_build_head(name)) + 16
        text_width = max(message.preferred_width for message in messages) + 24 if before == names[0] else 0.0
        x += max(heads, MIN_WIDTH, min(text_width, MAX_WIDTH))
        places[name] = x
    return places


def _render_lifeline(x: float, name: Text, height: float) -> Iterator[str]:
    half = _measure_half_width(name)
    line = format_attributes(x1=x, y1=MARGIN + HEAD, x2=x, y2=height)
    yield f'<line class="saga-life" {line} stroke="currentColor"/>'
    yield '<g class="topo-node is-service">' + render_rect("topo-shape", x - half, MARGIN, half * 2, HEAD, radius=8)
    yield name.render_at(x, MARGIN + HEAD / 2 + 4.5, MAX_NAME_WIDTH) + "</g>"


def _render_message(message: Message, count: int, y: float, places: dict[str, float], right: float) -> Iterator[str]:
    line_y = y + message.height - 12
    start, end = places[message.sender], places[message.receiver]
    if message.sender == message.receiver:
        yield from _render_loop(message, count, line_y, start, right)
    else:
        yield Edge(((start, line_y), (end, line_y)), f"is-{message.kind}").svg()
        yield from _render_labels(message, count, line_y, start, end)


def _render_loop(message: Message, count: int, y: float, x: float, right: float) -> Iterator[str]:
    """Draw a step that the coordinator performs itself."""
    far = x + LOOP
    top = y - 20
    bottom = y - 2
    yield Edge(((x, top), (far, top), (far, bottom), (x, bottom)), f"is-{message.kind}").svg()
    room = max(right - far - 16, LOOP_ROOM - 8)
    label = Text(f"{count}. {message.text}", "topo-label", 12, bold=True)
    yield label.render_at(far + 8, y - (14 if message.detail else 7), room, "start")
    if message.detail:
        yield Text(message.detail, "topo-label is-quiet", 11).render_at(far + 8, y, room, "start")


def _render_labels(message: Message, count: int, y: float, start: float, end: float) -> Iterator[str]:
    """Write the text at the start of the arrow, where it does not overlap other lifelines."""
    x, room = start + 10, end - start - 20
    lift = 20 if message.detail else 6
    yield Text(f"{count}. {message.text}", "topo-label", 12, bold=True).render_at(x, y - lift, room, "start")
    if message.detail:
        yield Text(message.detail, "topo-label is-quiet", 11).render_at(x, y - 6, room, "start")


def _render_note(text: str, y: float, picture_width: float) -> Iterator[str]:
    width = picture_width - 2 * MARGIN
    top = y + 6
    yield render_rect("saga-note", MARGIN, top, width, NOTE_HEIGHT, radius=6)
    yield Text(text, "topo-label", 12, bold=True).render_at(picture_width / 2, top + NOTE_HEIGHT / 2 + 4, width)


def _describe_saga(saga: Saga) -> str:
    labels = (f"{step.name or 'step'} by {_get_service(step, saga)}" for step in saga.steps)
    steps = "; ".join(f"{index}. {label}" for index, label in enumerate(labels, 1))
    compensations = [f"{step.name or 'step'} by {step.compensation}" for step in _list_compensated_steps(saga)]
    if not compensations:
        return f"Steps: {steps}."
    return f"Steps: {steps}. Undone in reverse: {'; '.join(compensations)}."


def _write_mermaid(saga: Saga) -> Iterator[str]:
    chart = Mermaid()
    yield "sequenceDiagram"
    yield "    autonumber"
    ids = {name: f"S{index}" if index else "O" for index, name in enumerate(_list_participants(saga))}
    for name, participant_id in ids.items():
        yield f"    participant {participant_id} as {chart.escape_text(name)}"
    yield ""
    for message in _iter_messages(saga):
        if message.kind == "note":
            yield f"    Note over {ids[message.sender]}: {message.text}"
            continue
        label = ": ".join(chart.escape_text(text) for text in (message.text, message.detail) if text)
        yield f"    {ids[message.sender]}->>{ids[message.receiver]}: {label}"
