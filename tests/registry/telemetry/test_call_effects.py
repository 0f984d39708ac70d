"""The sentences about real calls, against the durations that the counts were made from."""

import math
import random
from itertools import pairwise

import pytest

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.design.record.contracts import Contract
from registry.design.record.policy import Policy
from registry.telemetry import timeout_proposals
from registry.telemetry.call_effects import list_changes
from registry.telemetry.counted_calls import CountedCalls, add_up


def fill_buckets(durations_ms):
    limits = pairwise((0, *LATENCY_BUCKETS_MS, math.inf))
    buckets = {(low, high): sum(low < duration <= high for duration in durations_ms) for low, high in limits}
    return {limits: calls for limits, calls in buckets.items() if calls}


def count(successes_ms, failures_ms=(), *, is_older=False, untimed=0, environment="production", **fields):
    calls = len(successes_ms) + len(failures_ms)
    if is_older:
        fields["mixed"] = fill_buckets([*successes_ms, *failures_ms][untimed:])
    else:
        fields |= {"whole_calls": calls, "slowest_success_ms": math.ceil(max(successes_ms))}
        fields |= {"successes": fill_buckets(successes_ms), "failed": fill_buckets(failures_ms)}
    week = {"period_s": 7 * 86_400, "last_s": 7 * 86_400, "busiest_minute": 1_140, "busiest_day": 9_000}
    counts = {"calls": calls, "failures": len(failures_ms), "retries": 6, "rescued": 6}
    return CountedCalls(environment=environment, environment_name=environment.title(), **{**week, **counts, **fields})


def propose(measured, stated=None, setting=("timeouts", "total_ms")):
    environments = {"production": "Production", "staging": "Staging"}
    return timeout_proposals.propose(Policy.model_validate(stated or {}), setting, measured, environments)


def describe(old, new, counted):
    before, after = (Contract.model_validate({"policy": policy}) for policy in (old, new))
    return [
        f"{change.title}. {change.describe_effect(counted)} {change.advice}"
        for change in list_changes(before, after, "production")
    ]


def draw_durations(rng, most):
    return [rng.lognormvariate(5, 2) for _ in range(rng.randint(1, most))]


def test_the_true_number_lies_in_the_printed_range():
    rng = random.Random(7)
    for _ in range(200):
        new_ms, older_ms = draw_durations(rng, 300), draw_durations(rng, 50)
        parts = [count(new_ms, draw_durations(rng, 20))]
        if rng.random() < 0.5:
            parts.append(count(older_ms, draw_durations(rng, 20), is_older=True, untimed=rng.choice([0, 20])))
            new_ms += older_ms
        limit_ms = rng.choice([*LATENCY_BUCKETS_MS, 17, 800, 4_000, 45_000])
        sentence = add_up(parts).describe_lost(limit_ms, is_whole_call=True)
        lost = sentence.partition(f" of {len(new_ms)} ")[0].replace("none", "0").replace("at most", "0 to")
        bounds = list(map(int, lost.split(" to ")))
        assert bounds[0] <= sum(duration > limit_ms for duration in new_ms) <= bounds[-1], sentence


def test_an_exact_count_is_not_shown_as_a_range():
    sentence = count([40] * 311 + [7_000] * 2).describe_lost(500, is_whole_call=True)
    assert sentence == "2 of 313 successful calls took longer than 500 ms, and would have failed"


def test_a_proposal_lies_above_the_slowest_success_of_every_environment():
    rng = random.Random(8)
    for _ in range(100):
        production_ms, staging_ms = [20] * 100 + draw_durations(rng, 30), draw_durations(rng, 5)
        measured = [count(production_ms, [900_000]), count(staging_ms, environment="staging")]
        slowest_ms = max(production_ms + staging_ms)
        assert slowest_ms < propose(measured).timeout_ms <= max(2.1 * slowest_ms, 250)


@pytest.mark.parametrize(
    ("counted", "timeout_ms", "words"),
    [
        (count([20] * 100), 250, "No successful call took that long in Production. Not measured: Staging."),
        (count([20] * 100, last_s=600), 250, "Less than a day was measured: 10 minutes in Production."),
        (count([20] * 99), None, "Too few"),
        (count([20] * 100, longest_open_ms=9_000), None, "responses that stay open"),
        (count([20] * 100, is_older=True), None, "timed to the end"),
        (count([20] * 100, is_older=True, untimed=100), None, "durations of these calls aren't known"),
        (count([20] * 100 + [1_100], is_older=True, is_telemetry=True), 4_000, "No successful call"),
        (count([20] * 100 + [31_000], is_older=True, is_telemetry=True), None, "no known duration"),
    ],
)
def test_a_proposal_says_what_it_rests_on(counted, timeout_ms, words):
    proposal = propose([counted])
    assert proposal.timeout_ms == timeout_ms and words in proposal.reason


def test_an_environment_with_its_own_value_does_not_raise_the_proposal():
    stated = {"environments": [{"environment": "staging", "timeouts": {"total_ms": 9_000}}]}
    proposal = propose([count([20] * 100), count([5_000], environment="staging")], stated)
    assert (proposal.timeout_ms, "Staging" in proposal.reason) == (250, False)


TOTAL = {"timeouts": {"total_ms": 1_000}}
RETRIES = {"retry": {"max_retries": 2, "retry_on_statuses": [502, 503]}}
SHARED = {"rate_limit": {"requests_per_minute": 900, "shared_by_instances": True}}


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ({}, TOTAL, "A first total timeout. In the last 7 days in Production, 1 of 10 successful calls took longer"),
        ({}, {"operations": [{"operation": "pay"} | TOTAL]}, "for pay. In the last 7 days in Production, at most 1 of"),
        ({}, TOTAL | {"operations": [{"operation": "pay"}]}, "at most 1 of"),
        ({}, TOTAL, "A slower call will end with the client's timeout error."),
        (TOTAL, {}, "none of 10 calls hit a timeout"),
        ({"timeouts": {"read_ms": 30_000}}, {}, "had an attempt that took longer than 5 s"),
        (RETRIES, {"retry": {"max_retries": 2, "retry_on_statuses": [503]}}, "up to 6 of 10 calls would have failed"),
        (RETRIES, {"retry": {"max_retries": 2, "retry_on_statuses": [503, 504]}}, "No retry after status 502."),
        (RETRIES, RETRIES | {"retry_budget": {"share_percent": 10}}, "A lower retry budget"),
        ({}, SHARED, "the busiest minute had about 1,140 calls, and the new limit is 900."),
        ({"rate_limit": {"requests_per_minute": 900}}, SHARED, "A shared limit per minute"),
        (
            {},
            {"rate_limit": {"requests_per_minute": 1_200}},
            "A burst across a minute boundary may have exceeded the limit",
        ),
        ({}, {"rate_limit": {"daily_quota": 50}}, "9,000 calls from all instances together. The new limit is 50 for"),
        ({}, {"rate_limit": {"burst_per_second": 5}}, "the effect isn't known"),
    ],
)
def test_each_change_has_one_sentence(old, new, words):
    [sentence] = describe(old, new, count([40] * 9 + [7_000]))
    assert words in sentence


def test_an_environment_that_keeps_its_value_has_no_effect():
    own = {"environments": [{"environment": "production", "timeouts": {"total_ms": 3_000}}]}
    assert describe(own, own | TOTAL, count([2_000])) == []


@pytest.mark.parametrize(
    ("stated", "name", "proposed_ms"),
    [
        ({"retry": {"max_retries": 2, "delays_ms": [100, 200]}}, "total_ms", 2_000),
        ({"timeouts": {"read_ms": 3_000}}, "total_ms", 3_000),
        ({"timeouts": {"total_ms": 400}}, "read_ms", None),
        (TOTAL | RETRIES, "attempt_timeout_ms", None),
        (TOTAL, "total_ms", None),
    ],
)
def test_a_proposal_fits_the_stated_values(stated, name, proposed_ms):
    proposal = propose([count([300] * 100)], stated, ("retry" if "attempt" in name else "timeouts", name))
    assert (proposal and proposal.timeout_ms) == proposed_ms


def test_sentences_use_what_newer_sdks_report():
    assert "none of 10 calls needed a retry" in describe(RETRIES, {}, count([40] * 10, rescued=0))[0]
    assert "the service's own timeout was 300 ms" in describe(TOTAL, {}, count([40], own_timeout_ms=300))[0]
    assert "may have stopped timing at the headers" in describe({}, TOTAL, count([40], is_older=True))[0]


def test_calls_that_all_failed_say_nothing_for_a_shorter_timeout():
    counted = count([], [40, 50], is_older=True)
    [sentence] = describe({"timeouts": {"total_ms": 2000}}, {"timeouts": {"total_ms": 900}}, counted)
    assert "no call succeeded, so the effect isn't known" in sentence
