"""A description that says the same in other words breaks no one, and is compared in full."""

import json
import random
from pathlib import Path

import pytest
import yaml

from tests.registry.design.compatibility.comparing import compare_texts
from tests.registry.design.compatibility.rewriting import rewrite_graphql, rewrite_proto, rewrite_tree

SAMPLES = sorted(Path(__file__).with_name("samples").iterdir())
REWRITES_PER_SAMPLE = 15


def rewrite(path, chance):
    if path.suffix == ".proto":
        return rewrite_proto(path.read_text(), chance)
    if path.suffix == ".graphql":
        return rewrite_graphql(path.read_text(), chance)
    return json.dumps(rewrite_tree(yaml.safe_load(path.read_text()), chance))


@pytest.mark.slow
@pytest.mark.parametrize("path", SAMPLES, ids=lambda path: path.name)
def test_rewritten_description_is_harmless(path):
    chance = random.Random(path.name)
    texts = {rewrite(path, chance) for _ in range(REWRITES_PER_SAMPLE)}
    assert len(texts) > REWRITES_PER_SAMPLE / 2
    effects = [effect for text in texts for effect in compare_texts(path.read_text(), text, path.name)]
    assert {str(effect) for effect in effects if effect.verdict != "harmless"} == set()
