"""No judge can say that a promise holds without its proof."""

from datetime import UTC, datetime

import pytest

from registry.monitoring.promises.promise import Kind, Promise, State, Step


@pytest.mark.parametrize(("source", "observed_at"), [("", datetime(2027, 1, 1, tzinfo=UTC)), ("SDK", None)])
def test_a_promise_does_not_hold_without_a_source_and_a_time(source, observed_at):
    with pytest.raises(ValueError, match="only holds with an observation"):
        Promise(
            Kind.CALLS, "sla", "Few calls fail.", State.HOLDS, "None failed", Step("Open", "/"), source, observed_at
        )
