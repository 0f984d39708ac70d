"""The SDK reports each redriven message that was processed, and retries until the registry accepts the report."""

from conftest import Connect, ShortestWait, wait_until
from sdk_contract.registry import INTEGRATION, Registry


def test_resolved_attempts_are_reported(registry: Registry, connect: Connect) -> None:
    registry.publish(1)
    integration = connect().integration(INTEGRATION)
    for header in ("17", b"18", None, "", "x", "9" * 40):
        integration.resolved(header)
    wait_until(lambda: registry.resolved)
    assert registry.resolved == [{"integration": INTEGRATION, "attempts": [17, 18]}]


def test_failed_resolved_report_is_sent_again(registry: Registry, connect: Connect) -> None:
    registry.publish(1)
    registry.resolved_status = 500
    integration = connect(random=ShortestWait()).integration(INTEGRATION)
    integration.resolved(17)
    wait_until(lambda: registry.resolved)
    registry.resolved_status = 200
    integration.resolved(18)
    wait_until(lambda: {"integration": INTEGRATION, "attempts": [17, 18]} in registry.resolved, seconds=6)
