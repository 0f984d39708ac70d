"""Every kind of event in the audit log has a description."""

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

import registry
from registry.audit import event_names, webhook_queue
from registry.monitoring.disruptions import announcing
from registry.notifications import kinds
from tests.source_modules import list_service_files

HOME = Path(registry.__file__).parent
WITHOUT_SERVICES = ("dead_letters/decoding/*", "dead_letters/failure_headers/*")
SERVICES = [path for path in list_service_files() if not any(map(path.match, WITHOUT_SERVICES))]
PLACES = [*SERVICES, HOME / "admin.py", HOME / "models" / "audit.py"]
WITHOUT_EVENTS = {
    "event_names.py",
    "announcements.py",
    "proposing.py",
    "queue_counts.py",
    "upgrade_schedules.py",
}
"""Modules that only refer to the events of others, or that name kinds of notices or fields."""
SUFFIXES = {"com", "json", "jsonl", "py", "yaml"}
"""The endings of host and file names, which look like kinds of events."""
DYNAMIC_KINDS = {
    "entries.py": {f"{noun}.{verb}" for noun in ("team", "system", "environment") for verb in ("added", "changed")},
    "removal.py": {f"{noun}.deleted" for noun in ("team", "system", "environment")},
}
"""Modules that build the kind of an event at run time, and the possible results."""
EARLIER_KINDS = {"organisation.compatibility_changed", "revision.defaults_kept"}
"""Only earlier releases wrote these, but the log still shows them."""


@pytest.mark.long("authoring")
def test_exactly_the_recorded_event_kinds_have_descriptions() -> None:
    named_like_notices = [kinds.REDRIVE_NEEDS_PERSON, kinds.REDRIVE_CONCLUDED]
    for disruption in announcing.KINDS:
        if disruption.records_events:
            named_like_notices += filter(None, (disruption.failure_kind, disruption.recovery_kind))
    literal_kinds = {kind.name for kind in named_like_notices}
    dynamic_modules: set[str] = set()
    for path in PLACES:
        if path.name in WITHOUT_EVENTS or path.match("notifications/kinds.py") or path.match("promises/*.py"):
            continue
        tree = ast.parse(path.read_text(encoding="utf-8"))
        literal_kinds |= set(find_kinds(tree))
        dynamic_modules |= {path.name for _ in find_dynamic_kinds(tree)}
    assert dynamic_modules == DYNAMIC_KINDS.keys()
    assert literal_kinds | set().union(*DYNAMIC_KINDS.values()) == event_names.LABELS.keys() - EARLIER_KINDS


def test_webhooks_can_subscribe_to_all_dead_letter_events() -> None:
    about = {kind for kind in event_names.LABELS if kind.partition(".")[0] in ("letter", "redrive", "source")}
    assert about <= webhook_queue.KINDS.keys()


def find_kinds(tree: ast.AST) -> Iterator[str]:
    """Yield all strings that consist of two words with a dot between them."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            noun, dot, verb = node.value.partition(".")
            if dot and is_word(noun) and is_word(verb) and verb not in SUFFIXES:
                yield node.value


def find_dynamic_kinds(tree: ast.AST) -> Iterator[ast.JoinedStr]:
    """Yield the f-strings that are used as the kind of an event."""
    for node in ast.walk(tree):
        expressions: list[ast.expr] = []
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr.startswith("record"):
            expressions = node.args[:1]
        elif isinstance(node, ast.Assign) and any(isinstance(target, ast.Name) for target in node.targets):
            names = {target.id for target in node.targets if isinstance(target, ast.Name)}
            expressions = [node.value] if names & {"kind", "act"} else []
        for expression in expressions:
            yield from (part for part in ast.walk(expression) if isinstance(part, ast.JoinedStr))


def is_word(text: str) -> bool:
    return text.replace("_", "").isalpha() and text.islower()
