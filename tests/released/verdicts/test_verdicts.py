"""Pipelines stop on a verdict, so each field keeps that of 0.9.0, unless it is listed here as corrected."""

import json
import lzma
from itertools import product

import pytest

from tests.released.verdicts.changes import KINDS_OF_RECORD, RECORDING, judge_all

STEP_FIELDS = [f"saga.steps.0.{name}" for name in ("name", "service", "action", "compensation")]
FILE_FIELDS = ["contracts.0.definition.schedule", "contracts.0.definition.written_by"]
CORRECTED = {
    *map(" ".join, product(("changed", "removed"), FILE_FIELDS)),
    *map(" ".join, product(("added", "changed", "removed"), STEP_FIELDS)),
    "removed saga.steps",
    "moved saga.steps",
}


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS_OF_RECORD)
def test_only_the_corrected_verdicts_differ_from_the_release(kind):
    released = json.loads(lzma.decompress(RECORDING.read_bytes()))[kind]
    today = judge_all(kind)
    assert {name: today[name][0] for name in CORRECTED} == dict.fromkeys(CORRECTED, "not_compared")
    assert {name: today[name] for name in released.keys() - CORRECTED if today[name] != released[name]} == {}
