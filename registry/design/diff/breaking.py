"""Judges the changes to a design record. Its schemas and sources are compared like those of an API description."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Any

from ..compatibility import Effect, to_key
from ..compatibility.access import compare_http_addresses, find_path_prefix
from ..compatibility.documents import normalize_media_type
from ..compatibility.effects import REQUEST, RESPONSE, WEBHOOK, WEBHOOK_REPLY, merge
from ..compatibility.messages import SECOND_MESSAGE
from ..record import DesignRecord, pointers
from ..record.contracts import UNREAD_PROTOCOLS, Frame, Operation
from ..record.events import Event
from . import examples
from .changes import Change
from .files import judge_files
from .sources import SourceComparer

_ITEM = r"\[(?:\\.|[^\]\\])*\]"
_OPERATION = rf"contracts{_ITEM}\.operations{_ITEM}"
_FRAME = rf"contracts{_ITEM}\.definition\.frames{_ITEM}"
_COLUMN = rf"contracts{_ITEM}\.definition\.columns{_ITEM}"
_OWNER = re.compile(rf"({_OPERATION}|{_FRAME}|events{_ITEM})\.(.+)")
_INPUT = re.compile(rf"(headers|parameters){_ITEM}(?:\.(\w+))?")
_REASONS = {
    "Programs that use it under the old name or in the old way can fail": (
        rf"(removed|renamed) (contracts{_ITEM}|{_OPERATION}|{_FRAME}|events{_ITEM}|topics{_ITEM})",
        rf"(changed|removed) contracts{_ITEM}\.(protocol|consumer|provider)",
        rf"changed {_FRAME}\.(sent_by|channel)",
        rf"removed contracts{_ITEM}\.definition\.(proto|graphql)",
    ),
    "Callers of the old address fail": (rf"(changed|removed) {_OPERATION}\.(method|path)",),
    "Callers that expect the old response can fail": (
        rf"removed {_OPERATION}\.responses{_ITEM}",
        rf"changed {_OPERATION}\.responses{_ITEM}\.status",
    ),
    "Callers that authenticate as before are refused": (
        rf"changed contracts{_ITEM}\.authentication\.(type|header|token_endpoint)",
        rf"(added|changed) contracts{_ITEM}\.authentication\.second_type",
    ),
    "Consumers can miss or misread messages and files": (
        rf"(changed|removed) contracts{_ITEM}\.definition\.(exchange|exchange_type|routing_key)",
        rf"changed contracts{_ITEM}\.definition\.(file_pattern|file_format|file_encoding|delimiter|location)",
        rf"changed events{_ITEM}\.(type|source|topic)",
        rf"(removed|renamed|moved) {_COLUMN}",
        rf"changed {_COLUMN}\.type",
        rf"changed topics{_ITEM}\.(key|kind|broker)",
        rf"changed ordering{_ITEM}\.(guarantee|scope)",
    ),
}
_RULES = {reason: re.compile("|".join(patterns)) for reason, patterns in _REASONS.items()}
_UNREAD = "The registry can't tell whether the other side depends on this"
_DEFAULTS = {"media_type": "application/json", "request_media_type": "application/json", "envelope": "cloudevents"}
_WIDENINGS = (("integer", "number"), ("integer", "string"), ("number", "string"), ("boolean", "string"))
"""A parameter is sent as text, so a string accepts every number."""
_TOPIC_KIND = re.compile(rf"topics{_ITEM}\.kind")
_BASE_URL = re.compile(rf"contracts{_ITEM}\.base_urls{_ITEM}\.url")
_EVENT = re.compile(rf"events{_ITEM}")
_SCOPES = re.compile(rf"contracts{_ITEM}\.authentication\.scopes")
_TERMS = re.compile(
    rf"(changed|removed) contracts{_ITEM}\.(protocol_name|address|through|definition\.deadline)"
    rf"|\w+ contracts{_ITEM}\.definition\.(encryption|completeness|acknowledgement)"
)
_SOURCE = re.compile(rf"contracts{_ITEM}\.definition\.(proto|graphql)")


def judge_changes(
    old: DesignRecord, new: DesignRecord, changes: list[Change], *, compares_base_urls: bool = False
) -> Iterator[tuple[Change, list[Effect]]]:
    """Yield the changes that have effects on other programs, with these effects."""
    judge = _Judge(old, new, compares_base_urls=compares_base_urls)
    file_effects = judge_files(old, new, changes)
    for change in changes:
        if (change.kind, change.path) in file_effects:
            if effects := file_effects[change.kind, change.path]:
                yield change, effects
            continue
        is_order_only = change.kind == "moved" and not re.fullmatch(_COLUMN, change.path)
        if change.kind != "reformatted" and not is_order_only and (effects := merge(judge.list_effects(change))):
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


class _Judge:
    def __init__(self, old: DesignRecord, new: DesignRecord, *, compares_base_urls: bool) -> None:
        self.old, self.new = old, new
        self.compares_base_urls = compares_base_urls
        self.sources = SourceComparer()
        self.parts: dict[tuple[int, str], Any] = {}

    def list_effects(self, change: Change) -> Iterator[Effect]:
        if _SOURCE.fullmatch(change.path) and change.kind == "changed":
            yield from self.sources.compare_source(
                change.language, change.before, change.after, change.label.split(" › ")[1]
            )
            return
        if _SCOPES.fullmatch(change.path) and set(change.after or ()) - set(change.before or ()):
            yield _build_effect(change, "Callers whose tokens lack a new scope are refused")
        if _TOPIC_KIND.fullmatch(change.path) and "queue" in (change.before, change.after):
            change = replace(change, kind="changed", before=change.before or "topic", after=change.after or "topic")
        if self.compares_base_urls:
            yield from self._judge_base_url(change)
        yield from self._judge_second_event(change)
        if self._is_beyond_comparison(change) or _TERMS.fullmatch(f"{change.kind} {change.path}"):
            yield Effect("not_compared", _get_subject(change), f"{change.label.split(' › ')[-1]} changed", _UNREAD)
        if change.path.endswith(".path") and change.kind == "changed" and to_key(change.before) == to_key(change.after):
            return
        for reason, rule in _RULES.items():
            if rule.fullmatch(f"{change.kind} {change.path}"):
                yield _build_effect(change, reason)
                return
        if match := _OWNER.fullmatch(change.was or change.path):
            yield from self._judge_field(change, self._resolve(self.old, match[1]), match[2])

    def _judge_base_url(self, change: Change) -> Iterator[Effect]:
        if change.kind == "changed" and _BASE_URL.fullmatch(change.path):
            if find_path_prefix(change.before) != find_path_prefix(change.after):
                yield _build_effect(change, "Clients that use the old address can fail")
        if change.kind == "added" and _BASE_URL.fullmatch(f"{change.path}.url"):
            pointer = "".join(pointers.split(change.path)[:2])
            before, after = self._resolve(self.old, pointer), self._resolve(self.new, pointer)
            if before and before.operations and not before.base_urls:
                urls = [row.url or "" for row in after.base_urls]
                yield from (effect for effect in compare_http_addresses([], urls, ()) if effect.verdict != "harmless")

    def _judge_second_event(self, change: Change) -> Iterator[Effect]:
        if change.kind == "added" and _EVENT.fullmatch(change.path) and (topic := change.after.get("topic")):
            if names := [event.name or "" for event in self.old.events if event.topic == topic]:
                what = f"the channel now also carries {change.after.get('name', 'another event')}"
                yield Effect("breaking", topic, what, SECOND_MESSAGE, (topic, *names), "forward")

    def _is_beyond_comparison(self, change: Change) -> bool:
        """Whether a column was added or became optional, which only some readers accept, or the change may be to the
        definition of a protocol that only notes and attachments describe.
        """
        if change.section in ("notes", "attachments"):
            is_content = change.kind == "removed" or change.path.endswith((".text", ".sha256"))
            return is_content and any(contract.protocol in UNREAD_PROTOCOLS for contract in self.old.contracts)
        if re.fullmatch(rf"{_COLUMN}\.required", change.path):
            return change.before is True
        if change.kind != "added" or not re.fullmatch(_COLUMN, change.path):
            return False
        old_contract = self._resolve(self.old, "".join(pointers.split(change.was or change.path)[:2]))
        return bool(old_contract and old_contract.definition.columns)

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

    def _judge_field(self, change: Change, owner: Any, field: str) -> Iterator[Effect]:
        last = field.rpartition(".")[2]
        if last in _DEFAULTS and _changes_format(change, _DEFAULTS[last]):
            yield _build_effect(change, "Programs that expect the old format can fail")
        elif last in examples.SCHEMA_FIELDS and not _INPUT.fullmatch(field):
            yield from self._judge_example(change, owner, field)
        elif isinstance(owner, Operation):
            yield from self._judge_operation_field(change, owner, field)
        elif isinstance(owner, Frame) and field == "body_schema":
            directions = {"consumer": (REQUEST,), "provider": (WEBHOOK,), None: (REQUEST, WEBHOOK)}[owner.sent_by]
            yield from self.sources.compare_body(change.before, change.after, directions, owner.name or "A frame", "")
        elif isinstance(owner, Event) and (match := _OWNER.fullmatch(change.path)):
            yield from self.sources.compare_event(owner, self._resolve(self.new, match[1]) or owner, field)

    def _judge_example(self, change: Change, owner: Any, field: str) -> Iterator[Effect]:
        if self._has_schema(self.old, change.was or change.path) and self._has_schema(self.new, change.path):
            return
        if not isinstance(owner, Operation):
            yield from examples.compare(
                change.before, change.after, getattr(owner, "name", None) or "A message", "the example"
            )
        elif field == "request_example":
            yield from examples.compare(change.before, change.after, format_operation(owner), "the example request")
        elif change.before is not None or owner.webhook:
            label = f"the example of response {pointers.split(field)[1].strip('[]')}"
            # The reply to a webhook is written by the consumer, so a new field may be a new duty.
            is_extended = not owner.webhook and examples.has_only_gained_fields(change.before, change.after)
            for effect in examples.compare(change.before, change.after, format_operation(owner), label):
                yield replace(effect, is_extended_example=is_extended)

    def _has_schema(self, record: DesignRecord, example_pointer: str) -> bool:
        if example_pointer.startswith("contracts"):
            contract = self._resolve(record, "".join(pointers.split(example_pointer)[:2]))
            if contract and contract.protocol == "grpc" and contract.definition.proto:
                return True
            if contract and contract.protocol == "graphql" and contract.definition.graphql:
                return True
        part_pointer, _, field = example_pointer.rpartition(".")
        return examples.has_schema(self._resolve(record, part_pointer), field)

    def _judge_operation_field(self, change: Change, operation: Operation, field: str) -> Iterator[Effect]:
        request, response = (WEBHOOK, WEBHOOK_REPLY) if operation.webhook else (REQUEST, RESPONSE)
        name = format_operation(operation)
        if field == "request_schema":
            yield from self.sources.compare_body(change.before, change.after, (request,), name, "request body")
        elif field.endswith(".body_schema"):
            label = f"body of response {pointers.split(field)[1].strip('[]')}"
            yield from self.sources.compare_body(change.before, change.after, (response,), name, label)
        elif (match := _INPUT.fullmatch(field)) and self._breaks_input(change, operation, match[1], match[2]):
            yield replace(_build_effect(change, request.reason), reaches=(name,))

    def _breaks_input(self, change: Change, operation: Operation, kind: str, field: str | None) -> bool:
        """Whether a change to a header or parameter can break its senders, or for a webhook, its receivers."""
        is_received = operation.webhook is not None
        if field == "required":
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
        if field or values.get("location") == "path":
            return False
        if change.kind == "removed":
            return kind == "parameters" or is_received
        was_required = {(header.name or "").lower() for header in operation.headers if header.required}
        return values.get("required") is True and not is_received and values.get("name", "").lower() not in was_required


def _changes_format(change: Change, default: str) -> bool:
    return normalize_media_type(change.before or default) != normalize_media_type(change.after or default)


def _get_subject(change: Change) -> str:
    return " › ".join(change.label.split(" › ")[1:-1]) or change.label.split(" › ")[0]


def _build_effect(change: Change, reason: str) -> Effect:
    name = change.label.split(" › ")[-1]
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
    return Effect("breaking", _get_subject(change), what, reason)
