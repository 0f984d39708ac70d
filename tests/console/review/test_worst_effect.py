"""A review leads with the calls that its change would have ended."""

import pytest

from registry.authoring import revisions
from registry.delivery.reports import WholeCalls
from registry.releases.instances import Counters
from registry.review import submitting
from tests.console.browsing import sign_in, text
from tests.reporting import SLUG, send_report

pytestmark = pytest.mark.slow


@pytest.fixture
def counted(approved):
    """Of 1,000 calls, 10 took up to 5 ms, and the others 100 to 250 ms."""
    successes = [10, 0, 0, 0, 0, 990, *[0] * 7]
    whole_calls = WholeCalls(successes=successes, failures=[0] * 13, slowest_success_ms=250)
    send_report(counters={"payments-api": Counters(1_000, latency=(*successes, 0), whole_calls=whole_calls)})
    return approved


@pytest.mark.long("review")
@pytest.mark.parametrize(("timeout_ms", "count"), [(60, 1), (300, 0)])
def test_the_worst_effect_stands_once(counted, ann, paul, timeout_ms, count):
    draft = revisions.start_draft(counted, by=ann)
    policy = draft.document["contracts"][0]["policy"]
    policy["timeouts"] |= {"connect_ms": 50, "read_ms": timeout_ms}
    policy["retry"]["attempt_timeout_ms"] = timeout_ms
    draft = revisions.save(draft, draft.document, by=ann, if_match=draft.etag)
    submitting.submit(
        draft, by=ann, if_match=draft.etag, change_note="Faster", justifications={}, justification="Agreed"
    )
    page = text(sign_in(paul).get(f"/integrations/{SLUG}/review/"))
    assert page.count("Up to 99 % of Production's calls would have timed out.") == count
    assert "better" not in page.lower()


def test_the_histogram_draws_the_timeout_that_ends_a_call_first(counted, ann):
    assert "Signed timeout: 2 s" in text(sign_in(ann).get(f"/integrations/{SLUG}/?show=observed"))
