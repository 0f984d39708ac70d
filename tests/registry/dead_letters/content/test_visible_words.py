"""The page is the judge: a search finds each word that a message's body shows, and no word that a mask hides."""

import json
import re

import pytest

from registry.dead_letters.content import masking
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.term_matching import TermMatcher
from registry.dead_letters.decoding import DecodedPayload

pytestmark = pytest.mark.quick
PARCELS = {"PKG43": {"email": "pat@example.com", "weight": 1.5, "Größe": None, "stops": [{"hub": "KIE"}]}}
BODIES = {
    "JSON": json.dumps(PARCELS),
    "JSON in a string": json.dumps({"Message": json.dumps(PARCELS, ensure_ascii=False)}),
    "XML": '<parcels><PKG43 hub="KIE"><email>pat@example.com</email></PKG43></parcels>',
    "a hidden value as a name": json.dumps({"email": "pat@example.com", "seen": {"pat@example.com": True}}),
    "names in a hidden object": json.dumps({"id": 7, "email": {"pat@example.com": "work"}}),
}


def examine(search, body, masked):
    return TermMatcher(search, Mask(masked)).examine("", DecodedPayload(body.encode()))


@pytest.mark.parametrize("masked", [[], ["email"]], ids=["no mask", "mask"])
@pytest.mark.parametrize("body", BODIES.values(), ids=BODIES)
def test_each_visible_word_is_found_and_can_be_excluded(body, masked):
    page = masking.mask_payload(DecodedPayload(body.encode()), masked).body
    words = set(re.findall(r"\w+", page))
    assert [word for word in sorted(words) if not examine(f'"{word}"', body, masked)] == []
    assert [word for word in sorted(words) if examine(f'-"{word}"', body, masked) is not False] == []
    assert examine("example", body, masked) is not bool(masked)
