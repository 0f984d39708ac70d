"""Counts the breaking changes to JSON Schemas that have an example."""

import re
import sys
from collections import Counter
from contextlib import suppress
from pathlib import Path

from registry.design.compatibility import Effect
from registry.design.compatibility.effects import NEW_VALUE, REQUEST, RESPONSE, WEBHOOK, WEBHOOK_REPLY
from registry.design.record.findings import InvalidRecord

from .histories import HISTORIES, ask_oasdiff

GOAL = 0.9
SCHEMA_REASONS = {NEW_VALUE, *(direction.reason for direction in (REQUEST, RESPONSE, WEBHOOK, WEBHOOK_REPLY))}
INVISIBLE = re.compile(r"was removed$|the default|parameter \S+ is (new and|now) required")
"""No validator refuses a value because an optional field is gone or has another default."""


def classify(effect: Effect) -> str:
    if effect.example:
        return "with an example"
    if effect.reason not in SCHEMA_REASONS or INVISIBLE.search(effect.what):
        return "no value can show it"
    return "without an example"


def measure_examples(folder: Path) -> bool:
    effects: list[Effect] = []
    for history in HISTORIES:
        if history.ask_peer is ask_oasdiff and (folder / history.repository).exists():
            print(history.title)
            for pair in history.read(folder / history.repository):
                with suppress(InvalidRecord):
                    effects += [effect for effect in pair.judge() if effect.verdict == "breaking"]
    for effect in effects:
        print(f"{classify(effect)}: {effect} {effect.example or ''}", file=sys.stderr)
    counts = Counter(map(classify, effects))
    print(dict(counts))
    return counts["with an example"] >= GOAL * (counts["with an example"] + counts["without an example"])
