"""What a real registry counts of the calls of a short job."""

from decimal import Decimal

import pytest
from integration_registry import Integration as SdkIntegration
from sdk_contract.provider import Provider

from registry.models import TrafficTotal
from registry.models.monitoring import history
from registry.monitoring import sampling
from tests.sdk.conftest import Change

pytestmark = pytest.mark.long("sdks")


def test_calls_that_succeed_after_a_retry_use_no_error_budget(
    sdk_integration: SdkIntegration, provider: Provider, change: Change
) -> None:
    provider.will(503, 200, 200, 503, 200)
    with sdk_integration.http("payments-api") as client:
        assert [client.get("payments").status_code for _ in range(3)] == [200] * 3
    sdk_integration.registry.close()
    total = TrafficTotal.objects.get()
    assert (total.calls, total.failures, total.attempts, total.failed_attempts) == (3, 0, 5, 2)
    assert sum(total.latency[:-1]) == 3
    sampling.sample()
    assert list(history.load_budgets(change.integration, Decimal("0.01")).values()) == [100]
