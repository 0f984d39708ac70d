"""After each step of a seeded sequence, the plan, the model and the settings API agree. `SEEDS=200` tries more."""

import os
from random import Random

import pytest

from tests.registry.releases.sequences.steps import choose_step

STEPS = 40
QUICK_SEEDS = 2
SEEDS = [
    pytest.param(seed, marks=[] if seed < QUICK_SEEDS else pytest.mark.long("sweeps"))
    for seed in range(int(os.environ.get("SEEDS", "40").split()[0]))
]


@pytest.mark.long("releases")
@pytest.mark.parametrize("seed", SEEDS)
def test_what_is_shown_is_what_happens(judge, seed):
    random = Random(seed)
    for _ in range(STEPS):
        action, environment, arguments = choose_step(judge.model, random)
        judge.installation.prefers_pages = random.random() < 0.5
        judge.installation.prefers_api = not judge.installation.prefers_pages
        judge.take(action, environment, **arguments)
