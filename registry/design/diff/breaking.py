"""Judges each change to a design record as its field declares. Schemas are compared as in an API description."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from typing import Any

from ..compatibility import Effect, to_key
from ..compatibility.documents import normalize_media_type
from ..compatibility.effects import REQUEST, RESPONSE, WEBHOOK, WEBHOOK_REPLY, merge
from ..compatibility.messages import SECOND_MESSAGE
from ..definitions.due_times import Timing
from ..definitions.same_runs import have_same_runs
from ..fields.specs import find_spec
from ..record import DesignRecord, pointers
from ..record.contracts import Operation
from ..record.events import Event
from ..record.meanings import BREAKS_READERS, BREAKS_RESPONSE, BREAKS_ROUTE, Breaks, Compared, Comparer, Impact
from ..record.websockets import Frame
from . import examples
from .changes import Change
from .files import judge_files
from .sources import SourceComparer

_UNREAD = "The registry can't tell whether the other side depends on this"
_DEFAULTS = {"media_type": "application/json", "request_media_type": "application/json", "envelope": "cloudevents"}
_WIDENINGS = (("integer", "number"), ("integer", "string"), ("number", "string"), ("boolean", "string"))
"""A parameter is sent as text, so a string accepts every number."""
_Owner = Operation | Frame | Event


def judge_changes(old: DesignRecord, new: DesignRecord, changes: list[Change]) -> Iterator[tuple[Change, list[Effect]]]:
    """Yield the changes that have effects on other programs, with these effects."""
    judge = _Judge(old, new)
    file_effects = judge_files(old, new, changes)
    for change in changes:
        if (change.kind, change.path) in file_effects:
            if effects := file_effects[change.kind, change.path]:
                yield change, effects
            continue
        if effects := merge(judge.list_effects(change)):
            yield change, apply_modes(effects, new)


def apply_modes(effects: Iterable[Effect], record: DesignRecord) -> list[Effect]:
    """Apply the compatibility modes of a record's events. Without such an event, the mode is full."""
    modes = {to_key(event.name or ""): event.compatibility or "full" for event in record.events}
    if set(modes.values()) <= {"full"}:
        return list(effects)
    return [
        effect.apply_modes([modes[key] for key in map(to_key, effect.reaches) if key in modes] or ["full"])
        for effect in effects
    ]


def format_operation(operation: Operation) -> str:
    """Return the name that an API description has for the operation."""
    if address := operation.webhook or operation.path:
        return " ".join(filter(None, (operation.method, address)))
    return operation.name or "An operation"


def find_impact(change: Change) -> Impact:
    """Return what the changed field declares. A field that declares nothing is not compared."""
    spec = change.spec or find_spec(change.path)
    if spec is None or spec.meaning.on_change is None:
        return "not_compared"
    if change.kind == "reformatted" or (change.kind == "moved" and not spec.meaning.is_ordered):
        return "harmless"
    if change.kind == "added":
        return spec.meaning.on_change.added
    if change.kind == "removed":
        return spec.meaning.on_change.removed
    return spec.meaning.on_change.changed


class _Judge:
    """Finds the effects of one change. A field's `on_change` gives the verdict, or names one of the `comparers`."""

    def __init__(self, old: DesignRecord, new: DesignRecord) -> None:
        self.old, self.new = old, new
        self.sources = SourceComparer()
        self.parts: dict[tuple[int, str], Any] = {}
        self.comparers: dict[Comparer, Callable[[Change], Iterable[Effect]]] = {
            "base_url": _judge_base_url,
            "column_description": _judge_column_description,
            "description_in_text": self._judge_description_in_text,
            "event_schema": self._judge_event_schema,
            "example": self._judge_example,
            "format": _judge_format,
            "input": self._judge_input,
            "new_column": self._judge_new_column,
            "new_event": self._judge_new_event,
            "path": _judge_path,
            "required_column": _judge_required_column,
            "schedule": self._judge_schedule,
            "schema": self._judge_schema,
            "scopes": _judge_scopes,
            "source": self._judge_source,
            "status": _judge_status,
            "topic_kind": _judge_topic_kind,
        }

    def list_effects(self, change: Change) -> Iterable[Effect]:
        impact = find_impact(change)
        if isinstance(impact, Compared):
            return self.comparers[impact.by](change)
        if isinstance(impact, Breaks):
            return [_build_effect(change, impact.reason)]
        return [] if impact == "harmless" else [_report_not_compared(change)]

    def _resolve(self, record: DesignRecord, pointer: str) -> Any:
        """Return an item, or None. Each list is indexed once, because a record can have 40,000 operations."""
        key = (id(record), pointer)
        if key not in self.parts:
            parent = pointer.removesuffix(pointers.split(pointer)[-1])
            try:
                items = pointers.resolve(record, parent)
            except KeyError:
                return None
            steps = pointers.list_item_steps(items)
            self.parts |= {(id(record), parent + step): part for step, part in zip(steps, items, strict=True)}
        return self.parts.get(key)

    def _find_row(self, record: DesignRecord, pointer: str) -> Any:
        """Return the contract or event that a pointer leads into, or None."""
        return self._resolve(record, "".join(pointers.split(pointer)[:2]))

    def _find_owner(self, change: Change) -> tuple[_Owner | None, list[str]]:
        """Return the old operation, frame or event that has the change, and the steps from there."""
        steps = pointers.split(change.was or change.path)
        pointer = ""
        for number, step in enumerate(steps, 1):
            if not step.startswith("["):
                pointer = pointers.join(pointer, step)
                continue
            pointer += step
            row = self._resolve(self.old, pointer)
            if isinstance(row, _Owner):
                return row, steps[number:]
        return None, steps

    def _judge_source(self, change: Change) -> Iterable[Effect]:
        return self.sources.compare_source(change.language, change.before, change.after, change.titles[1])

    def _judge_new_event(self, change: Change) -> Iterator[Effect]:
        topic = change.after.get("topic")
        if topic and (names := [event.name or "" for event in self.old.events if event.topic == topic]):
            what = f"the channel now also carries {change.after.get('name', 'another event')}"
            yield Effect("breaking", topic, what, SECOND_MESSAGE, (topic, *names), "forward")

    def _judge_description_in_text(self, change: Change) -> Iterator[Effect]:
        """A changed note or attachment is not compared if it may be a protocol's only definition, as for SOAP."""
        if any(contract.traits.is_unread for contract in self.old.contracts):
            yield _report_not_compared(change)

    def _judge_new_column(self, change: Change) -> Iterator[Effect]:
        """A further column is not compared, because only some readers accept one."""
        old_contract = self._find_row(self.old, change.was or change.path)
        if old_contract and old_contract.definition.columns:
            yield _report_not_compared(change)

    def _judge_schedule(self, change: Change) -> Iterator[Effect]:
        before, after = self._find_row(self.old, change.was or change.path), self._find_row(self.new, change.path)
        if not (before and after and have_same_runs(Timing.of(before.definition), Timing.of(after.definition))):
            yield _report_not_compared(change)

    def _judge_event_schema(self, change: Change) -> Iterable[Effect]:
        before, after = self._find_row(self.old, change.was or change.path), self._find_row(self.new, change.path)
        return self.sources.compare_event(before, after or before, pointers.split(change.path)[-1])

    def _judge_example(self, change: Change) -> Iterator[Effect]:
        if self._has_schema(self.old, change.was or change.path) and self._has_schema(self.new, change.path):
            return
        owner, steps = self._find_owner(change)
        if not isinstance(owner, Operation):
            yield from examples.compare(
                change.before, change.after, getattr(owner, "name", None) or "A message", "the example"
            )
        elif steps == ["request_example"]:
            yield from examples.compare(change.before, change.after, format_operation(owner), "the example request")
        elif change.before is not None or owner.webhook:
            label = f"the example of response {steps[1].strip('[]')}"
            # The reply to a webhook is written by the consumer, so a new field may be a new duty.
            is_extended = not owner.webhook and examples.has_only_gained_fields(change.before, change.after)
            for effect in examples.compare(change.before, change.after, format_operation(owner), label):
                yield replace(effect, is_extended_example=is_extended)

    def _has_schema(self, record: DesignRecord, example_pointer: str) -> bool:
        if example_pointer.startswith("contracts"):
            contract = self._find_row(record, example_pointer)
            if contract and contract.protocol == "grpc" and contract.definition.proto:
                return True
            if contract and contract.protocol == "graphql" and contract.definition.graphql:
                return True
        part_pointer, _, field = example_pointer.rpartition(".")
        return examples.has_schema(self._resolve(record, part_pointer), field)

    def _judge_schema(self, change: Change) -> Iterable[Effect]:
        owner, steps = self._find_owner(change)
        if isinstance(owner, Frame):
            directions = {"consumer": (REQUEST,), "provider": (WEBHOOK,), None: (REQUEST, WEBHOOK)}[owner.sent_by]
            return self.sources.compare_body(change.before, change.after, directions, owner.name or "A frame", "")
        if not isinstance(owner, Operation):
            return [_report_not_compared(change)]
        request, response = (WEBHOOK, WEBHOOK_REPLY) if owner.webhook else (REQUEST, RESPONSE)
        name = format_operation(owner)
        if steps == ["request_schema"]:
            return self.sources.compare_body(change.before, change.after, (request,), name, "request body")
        label = f"body of response {steps[1].strip('[]')}"
        return self.sources.compare_body(change.before, change.after, (response,), name, label)

    def _judge_input(self, change: Change) -> Iterator[Effect]:
        """The headers of an AMQP message belong to no operation, and are harmless."""
        owner, steps = self._find_owner(change)
        field = change.spec.name if change.spec else None
        if isinstance(owner, Operation) and self._breaks_input(change, owner, steps[0], field):
            direction = WEBHOOK if owner.webhook else REQUEST
            yield replace(_build_effect(change, direction.reason), reaches=(format_operation(owner),))

    def _breaks_input(self, change: Change, operation: Operation, kind: str, field: str | None) -> bool:
        """Whether a change to a header or parameter can break its senders, or for a webhook, its receivers."""
        is_received = operation.webhook is not None
        if field == "required":
            row = self._resolve(self.old, (change.was or change.path).removesuffix(".required"))
            # A path can't be written without its parameters.
            if kind == "parameters" and row and row.location == "path":
                return False
            return (change.before if is_received else change.after) is True
        if field == "type":
            sent, accepted = (change.after, change.before) if is_received else (change.before, change.after)
            return change.kind == "changed" and (sent, accepted) not in _WIDENINGS
        if field == "location":
            return bool((change.before or "query") != (change.after or "query"))
        if change.kind == "renamed":
            is_placeholder = f"{{{change.before}}}" in (operation.path or "")
            return change.before.lower() != change.after.lower() if kind == "headers" else not is_placeholder
        values = change.after or change.before or {}
        if values.get("location") == "path":
            return False
        if change.kind == "removed":
            return kind == "parameters" or is_received
        was_required = {(header.name or "").lower() for header in operation.headers if header.required}
        return values.get("required") is True and not is_received and values.get("name", "").lower() not in was_required


def _judge_column_description(change: Change) -> Iterator[Effect]:
    """A changed description counts as rewording. `judge_files` has already handled those that may hold a layout."""
    yield replace(_report_not_compared(change), is_rewording=True)


def _judge_format(change: Change) -> Iterator[Effect]:
    default = _DEFAULTS[pointers.split(change.path)[-1]]
    if normalize_media_type(change.before or default) != normalize_media_type(change.after or default):
        yield _build_effect(change, "Programs that expect the old format can fail")


def _judge_path(change: Change) -> Iterator[Effect]:
    if to_key(change.before) != to_key(change.after):
        yield _build_effect(change, BREAKS_ROUTE.reason)


def _judge_required_column(change: Change) -> Iterator[Effect]:
    if change.before is True:
        yield _report_not_compared(change)


def _judge_scopes(change: Change) -> Iterator[Effect]:
    if set(change.after or ()) - set(change.before or ()):
        yield _build_effect(change, "Callers whose tokens lack a new scope are refused")


def _judge_status(change: Change) -> Iterator[Effect]:
    if "error_responses" not in pointers.split(change.path):
        yield _build_effect(change, BREAKS_RESPONSE.reason)


def _judge_base_url(change: Change) -> Iterator[Effect]:
    yield replace(_report_not_compared(change), reason="Clients with their own URL keep calling the old one")


def _judge_topic_kind(change: Change) -> Iterator[Effect]:
    if "queue" in (change.before, change.after):
        change = replace(change, kind="changed", before=change.before or "topic", after=change.after or "topic")
        yield _build_effect(change, BREAKS_READERS.reason)


def _report_not_compared(change: Change) -> Effect:
    verb = "moved" if change.kind == "moved" else "changed"
    what = f"{change.titles[-1]} {verb}"
    return Effect("not_compared", _get_subject(change), what, _UNREAD, only_names_change=True)


def _get_subject(change: Change) -> str:
    return " › ".join(change.titles[1:-1]) or change.titles[0]


def _build_effect(change: Change, reason: str) -> Effect:
    name = change.titles[-1]
    before, after = (", ".join(value) if isinstance(value, list) else value for value in (change.before, change.after))
    if change.kind == "removed":
        what = f"{name} was removed"
    elif change.kind == "moved":
        what = f"{name} moved from place {before} to place {after}"
    elif change.kind == "renamed":
        what = f"{before} is now called {after}"
    elif isinstance(after, dict) or after is True:
        what = f"{name} is new and required" if isinstance(after, dict) else "it is now required"
    else:
        what = f"{name} is now {after}" + (f" instead of {before}" if before else "")
    return Effect("breaking", _get_subject(change), what, reason, only_names_change=True)
