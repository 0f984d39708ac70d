"""`field=value` selects an error by exactly the value that was written into its text."""

import pytest

from registry.dead_letters import decoding
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.term_matching import TermMatcher
from registry.dead_letters.decoding.base import NoSchemas

TENANTS = ("nordic", "nordic-test", "nordic.eu", "nordic/2", "nordic:1", "nordic@x", "nordic+", "2", "2.1", "Straße")
SENTENCES = (
    *("tenant={}", "No tenant={}.", "tenant={}: refused", "(tenant={}, id=1)", "Order[tenant={}]", "{{tenant={}}}"),
    *("tenant='{}' is gone", 'tenant="{}"', "GET /a?tenant={}&page=2", "sub-tenant=nordic tenant={}", "'tenant={}'"),
)


def is_selected(search, error):
    payload = decoding.decode(PlainPayload(b'{"order": 1}', (), None), NoSchemas())
    return TermMatcher(search, Mask(())).examine(error, payload)


@pytest.mark.parametrize("sentence", SENTENCES)
def test_a_value_selects_only_itself(sentence):
    for written in TENANTS:
        error = sentence.format(written)
        assert [tenant for tenant in TENANTS if is_selected(f'tenant="{tenant}"', error)] == [written]
        assert is_selected("tenant!=nordic", error) == (written != "nordic")
        assert is_selected("tenant=nordic*", error) == written.startswith("nordic")
        assert is_selected("tenant=*", error) and not is_selected("status=*", error)
