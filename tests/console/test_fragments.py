"""A page and its fragments share an address, and caches must keep them apart."""

import pytest

from tests.console.browsing import sign_in


@pytest.mark.parametrize(
    ("address", "target"), [("/integrations/", "found"), ("/systems/", "found"), ("/problems/", "board")]
)
def test_a_fragment_is_never_stored_as_its_page(approved, ann, address, target):
    browser = sign_in(ann)
    page = browser.get(address)
    fragment = browser.get(address, headers={"HX-Request": "true", "HX-Target": target})
    assert (b"<html" in page.content, b"<html" in fragment.content) == (True, False)
    assert "no-store" in fragment["Cache-Control"]
    assert "no-store" not in page.get("Cache-Control", "")
    assert {"HX-Request", "HX-Target"} <= set(page["Vary"].split(", "))
