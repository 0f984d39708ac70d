"""Small pairs of descriptions in every format get the right verdict."""

import json
from pathlib import Path

import pytest

from registry.design.compatibility import find_worst
from tests.registry.design.compatibility.comparing import compare_texts

PAIRS = json.loads(Path(__file__).with_name("pairs.json").read_text())
VERDICTS = {True: "breaking", None: "not_compared", False: "harmless"}


@pytest.mark.parametrize("pair", PAIRS, ids=[pair["name"] for pair in PAIRS])
def test_pair_gets_its_verdict(pair):
    effects = compare_texts(pair["old"], pair["new"], pair["filename"])
    assert find_worst(effects) == VERDICTS[pair["breaking"]], effects


@pytest.mark.parametrize("pair", PAIRS, ids=[pair["name"] for pair in PAIRS])
def test_description_does_not_differ_from_itself(pair):
    assert compare_texts(pair["new"], pair["new"], pair["filename"]) == []
