"""Those who sign a shared limit per second see what it really promises."""

import pytest

from registry.delivery.shares import USUAL_BURST
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import DESIGN
from tests.registry.releases.live_steps import approve_next


@pytest.mark.long("document")
def test_the_document_shows_the_true_bound_of_a_shared_limit_per_second(approved, ann, sign):
    bound = f"the limit plus {USUAL_BURST} calls for each instance"
    assert bound not in text(sign_in(ann).get(DESIGN))
    approve_next(approved, ann, sign, lambda policy: policy["rate_limit"].update(shared_by_instances=True))
    assert bound in text(sign_in(ann).get(DESIGN))
