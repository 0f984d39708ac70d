"""The memory for a message's fields grows linearly with its body, whatever its shape."""

import json
import tracemalloc
from functools import reduce

import pytest

from registry.dead_letters.content import masking, shared_values
from registry.dead_letters.content.term_matching import TermMatcher
from registry.dead_letters.content.visible_fields import VisibleFields
from registry.dead_letters.decoding import DecodedPayload

SHAPES = {
    "wide": lambda members: members,
    "long key": lambda members: {"K" * 100 * len(members): members},
    "dotted key": lambda members: {"k." * 50 * len(members): members},
    "deep": lambda members: reduce(lambda inner, _: {"k" * 4 * len(members): inner}, range(25), members),
    "in a string": lambda members: {"K" * 100 * len(members): json.dumps(members)},
}


def build_payload(shape, count):
    members = {f"f{number}": {"email": "x", "no": number} for number in range(count)}
    return DecodedPayload(json.dumps(SHAPES[shape](members)).encode(), (), None)


def measure_peak(payload, masked):
    tracemalloc.start()
    try:
        shared_values.count([VisibleFields(payload, masking.Mask(masked))] * 2)
        masking.mask_payload(payload, masked)
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize("masked", [[], ["email"]])
@pytest.mark.parametrize("shape", SHAPES)
def test_four_times_the_body_takes_about_four_times_the_memory(shape, masked):
    small, large = build_payload(shape, 100), build_payload(shape, 400)
    assert measure_peak(large, masked) < 6 * measure_peak(small, masked)
    assert TermMatcher("f399.no=399 f1.no!=2", masking.Mask(masked)).examine("", large)
