"""Who may report alerts. The tests of the API cover what becomes of them."""

import pytest

from registry.monitoring import alerts
from registry.support.errors import NotAllowed

pytestmark = pytest.mark.quick


def test_an_architect_cannot_report_alerts(ann):
    with pytest.raises(NotAllowed, match="Only administrators and people on call can report alerts"):
        alerts.receive([], by=ann)
