"""Writes differences and plans as text."""

import difflib
import json
from collections.abc import Iterator
from typing import Any

from .reports import Step, line_of, printable

ACTIONS = {"create": "create", "start_draft": "start a draft", "update_draft": "update the draft", "none": ""}
MAX_VALUE_LENGTH = 100


def has_work(step: Step) -> bool:
    return bool(step["action"] != "none" or step["submits"])


def difference(step: Step) -> Iterator[str]:
    """Yield what happens to one integration, field by field."""
    if step["difference"] is None:
        yield from (line_of(step["path"], each) for each in step["findings"])
        return
    actions = filter(None, (ACTIONS[step["action"]], "submit for review" if step["submits"] else ""))
    mark = " (breaking)" if step["breaking"] else ""
    if step.get("verdict") == "not_compared":
        mark = " (not compared)"
    yield f"{step['slug']}: {', '.join(actions) or 'no changes'}{mark}"
    if step["action"] != "create":
        for each in step["difference"]["changes"]:
            yield from map(printable, _change(each))
        yield from (printable(f"  Impact: {each['sentence']}") for each in step["difference"]["consequences"])


def plan(steps: list[Step]) -> Iterator[str]:
    for step in steps:
        if has_work(step) or step["obstacles"]:
            yield from difference(step)
        if has_work(step):
            open_findings = [
                each for each in step["findings"] if each["severity"] != "hint" and not each["justification"]
            ]
            yield from (f"  {line_of(step['path'], each)}" for each in open_findings)
        yield from (printable(f"  Blocked: {each}") for each in step["obstacles"])
    blocked = sum(bool(each["obstacles"]) for each in steps)
    changed = sum(has_work(each) and not each["obstacles"] for each in steps)
    yield f"Plan: {changed} to change, {len(steps) - changed - blocked} unchanged, {blocked} blocked."


def _change(change: dict[str, Any]) -> Iterator[str]:
    path, before, after = change["path"], change["before"], change["after"]
    mark = " (breaking)" if change["breaking"] else ""
    if change["kind"] == "added":
        yield f"  + {path}: {_short(after)}{mark}"
    elif change["kind"] == "removed":
        yield f"  - {path}: {_short(before)}{mark}"
    elif isinstance(before, str) and isinstance(after, str) and max(len(before), len(after)) > MAX_VALUE_LENGTH:
        yield f"  ~ {path}:{mark}"
        lines = list(difflib.unified_diff(before.splitlines(), after.splitlines(), lineterm="", n=2))
        yield from (f"      {each}" for each in lines[2:])
    else:
        kind = "" if change["kind"] == "changed" else f" {change['kind']}"
        yield f"  ~ {path}{kind}: {_short(before)} -> {_short(after)}{mark}"


def _short(value: Any) -> str:
    text = json.dumps(value, ensure_ascii=False)
    return text if len(text) <= MAX_VALUE_LENGTH else f"{text[:MAX_VALUE_LENGTH]}..."
