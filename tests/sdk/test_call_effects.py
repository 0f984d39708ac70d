"""Makes seeded calls through the SDK, and again with the new setting. The truth has to lie in the stated range."""

import random
import re
from contextlib import closing

import httpx
import pytest
from integration_registry import LimitReached
from sdk_contract.provider import Reply

from registry.design.record import addresses
from registry.models import TrafficDay
from registry.review.real_calls import list_effects
from registry.review.traffic import load_traffic
from tests.sdk.conftest import wait_until

pytestmark = pytest.mark.long("sdks")
CALLS = 16
SLOW_S = 1.3
NO_REJECTIONS = {"circuit_breaker": {"failure_percent": 95}, "rate_limit": {"burst_per_second": 100}}
ONE_ATTEMPT = {"retry": {"max_retries": 0, "attempt_timeout_ms": 2_000}}


def draw_calls(*unusual):
    """Each call is the list of the provider's replies to its attempts."""
    calls = [*unusual, *[[200]] * (CALLS - len(unusual))]
    random.Random(1).shuffle(calls)
    return calls


@pytest.fixture
def replay(sdk_integration, provider, change):
    def sign_and_call(calls, settings, stream):
        change(**settings)
        wait_until(lambda: sdk_integration.settings.release == change.newest().number)
        failures = 0
        with sdk_integration.http("payments-api") as client:
            for replies in calls:
                provider.will(*replies)
                try:
                    with closing(client.send(client.build_request("GET", "payments"), stream=stream)) as response:
                        response.read()
                    failures += response.is_error
                except httpx.TimeoutException, LimitReached:
                    failures += 1
        return failures

    def compare(calls, before, after, stream=False):
        """Return the sentences from before the change, and how many more calls failed after it."""
        TrafficDay.objects.all().delete()
        failures = sign_and_call(calls, NO_REJECTIONS | before, stream)
        sdk_integration.registry.report_soon()
        wait_until(lambda: sum(day.calls for day in TrafficDay.objects.all()) == CALLS, 40)
        old = new = change.newest().revision.record
        for part, values in after.items():
            for name, value in values.items():
                new = addresses.replace(new, f"contracts.0.policy.{part}.{name}", value)
        traffic = load_traffic(change.integration, new)
        sentences = {effect.change: effect.sentence for effect in list_effects(traffic, old, new)}
        return sentences, sign_and_call(calls, after, stream) - failures

    return compare


def read_numbers(pattern, sentence):
    match = re.search(pattern.replace("N", "([0-9.]+)"), sentence)
    assert match, sentence
    return [float(number) for number in match.groups()]


def test_shorter_timeouts(replay):
    calls = draw_calls([Reply(after_s=SLOW_S)], [Reply(after_s=SLOW_S)], [Reply(after_s=0.51)], [Reply(after_s=0.9)])
    after = {"timeouts": {"total_ms": 800, "read_ms": 800}, "retry": {"attempt_timeout_ms": 800}}
    sentences, lost = replay(calls, ONE_ATTEMPT, after)
    low, high = read_numbers(
        "N to N of 16 successful calls took longer than 800 ms", sentences["A shorter total timeout"]
    )
    assert 0 < low <= lost <= high < 8
    assert read_numbers("at most N of 16 successful calls had an attempt", sentences["A shorter attempt timeout"]) == [
        high
    ]


def test_a_shorter_total_with_slow_bodies(replay, sdk_integration):
    calls = draw_calls(*([Reply(body=b"abcd", drip_s=seconds / 4)] for seconds in (0.51, 0.9, 1.1)))
    after = {"timeouts": {"total_ms": 800, "read_ms": 800}, "retry": {"attempt_timeout_ms": 800}}
    sentences, lost = replay(calls, ONE_ATTEMPT, after, stream=True)
    low, high = read_numbers(
        "N to N of 16 successful calls took longer than 800 ms", sentences["A shorter total timeout"]
    )
    assert 0 < low <= lost <= high < 8
    sdk_integration.registry.report_soon()
    wait_until(lambda: sum(day.failures for day in TrafficDay.objects.all()) == lost, 40)


def test_a_longer_timeout(replay):
    calls = draw_calls([Reply(after_s=1.0)], [Reply(after_s=2.5)])
    before = {"retry": {"max_retries": 0, "attempt_timeout_ms": 800}}
    sentences, lost = replay(calls, before, {"retry": {"attempt_timeout_ms": 2_000}})
    [hits] = read_numbers("up to N attempts hit a timeout", sentences["A longer attempt timeout"])
    assert 0 < -lost <= hits < 5


@pytest.mark.parametrize(("kept", "bound"), [(0, 3), (1, 3), (2, 3)])
def test_fewer_retries(replay, kept, bound):
    calls = draw_calls(*([503] * failures for failures in (1, 2, 3, 4)))
    sentences, lost = replay(calls, {"retry": {"max_retries": 3}}, {"retry": {"max_retries": kept}})
    assert read_numbers("up to N of 16 calls would have failed", sentences["Fewer retries"]) == [bound]
    assert 0 < lost <= bound


def test_a_lower_limit(replay):
    limit = {"requests_per_minute": 24, "burst_per_second": 24}
    sentences, lost = replay(draw_calls(), {}, {"rate_limit": limit})
    [peak] = read_numbers("busiest minute had about N calls", sentences["A lower limit per minute"])
    # Two reports may fall into two minutes. The SDK's own minute still holds the calls of the first round.
    assert CALLS / 2 <= peak <= CALLS
    assert peak + CALLS - 24 <= lost <= 2 * peak + CALLS - 24
    assert lost > 0
