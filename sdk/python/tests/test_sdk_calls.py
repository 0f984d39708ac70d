"""The retry logic of one call, without any I/O."""

from random import Random
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from integration_registry.breaker import Permit
from integration_registry.calls import (
    SAFE,
    Answered,
    Failed,
    Refresh,
    RequestTraits,
    Send,
    Verdict,
    Wait,
    converse,
)
from integration_registry.errors import CircuitOpen, LimitReached
from integration_registry.line import Line
from integration_registry.settings import Contract
from sample_contracts import build_contract

POST = RequestTraits("POST", has_key=True)


class SimulatedCall:
    """Runs a call against a list of results. Records its steps, with a clock that only advances while waiting and
    sending.
    """

    def __init__(
        self, contract: Contract, traits: RequestTraits, *results: Answered | Failed, took_s: float = 0.01
    ) -> None:
        self.contract, self.asked, self.results, self.took_s = contract, traits, list(results), took_s
        self.now, self.refreshed = 100.0, 0
        self.sent: list[Send] = []
        self.waits: list[float] = []
        self.line = Line("payments-api", lambda: self.now)

    def run(self, random: Random | None = None) -> Verdict:
        commands = converse(self.contract, self.asked, self.line, clock=lambda: self.now, random=random or Random(1))
        try:
            command = next(commands)
            while True:
                command = commands.send(self.do(command))
        except StopIteration as end:
            verdict: Verdict = end.value
            return verdict

    def do(self, command: Any) -> Any:
        if isinstance(command, Wait):
            self.waits.append(command.seconds)
            self.now += command.seconds
            return None
        if isinstance(command, Refresh):
            self.refreshed += 1
            return True
        assert isinstance(command, Send)
        self.sent.append(command)
        self.now += self.took_s
        return self.results[min(len(self.sent), len(self.results)) - 1]


def run(traits: RequestTraits, *results: Answered | Failed, **changes: Any) -> tuple[SimulatedCall, Verdict]:
    simulation = SimulatedCall(build_contract(**changes), traits, *results)
    return simulation, simulation.run()


def test_retry_delays_follow_the_settings() -> None:
    simulation, verdict = run(POST, Answered(500), Answered(503), Answered(201))
    assert (simulation.waits, verdict) == ([0.02, 0.04], Verdict(Answered(201), 3))


@pytest.mark.parametrize(("jitter", "low", "high"), [("full", 0, 1), ("equal", 0.5, 1), ("none", 1, 1)])
def test_jitter_stays_within_its_range(jitter: str, low: float, high: float) -> None:
    waits = [run_waits(jitter, Random(seed))[0] for seed in range(200)]
    assert all(low * 0.02 <= wait <= high * 0.02 for wait in waits)
    assert (max(waits) - min(waits) > 0.8 * (high - low) * 0.02) or jitter == "none"


def run_waits(jitter: str, random: Random) -> list[float]:
    simulation = SimulatedCall(build_contract(retry={"jitter": jitter}), POST, Answered(500))
    simulation.run(random)
    return simulation.waits


def test_retry_after_takes_precedence_over_the_delays() -> None:
    simulation, verdict = run(POST, Answered(429, retry_after_s=1.5), Answered(200))
    assert verdict.attempts == 2 and 1.5 <= simulation.waits[0] <= 1.65


def test_retry_after_beyond_the_total_time_ends_the_call() -> None:
    simulation, verdict = run(POST, Answered(429, retry_after_s=60))
    assert (simulation.waits, verdict.attempts, verdict.stopped_by) == ([], 1, "time")


@pytest.mark.parametrize("status", [400, 403, 404, 409, 422])
def test_final_error_is_not_retried_even_if_listed(status: int) -> None:
    _, verdict = run(POST, Answered(status), retry={"retry_on_statuses": [status]})
    assert verdict.attempts == 1


def test_backoff_error_is_retried_even_if_not_listed() -> None:
    _, verdict = run(POST, Answered(429), retry={"retry_on_statuses": []})
    assert (verdict.attempts, verdict.stopped_by, verdict.action) == (3, "retries", "back_off_retry_after")


def test_fail_fast_error_is_retried_only_if_listed() -> None:
    assert run(POST, Answered(503))[1].attempts == 3
    assert run(POST, Answered(503), retry={"retry_on_statuses": [500]})[1].attempts == 1


def test_credentials_are_refreshed_once_and_outside_the_count_of_retries() -> None:
    with_credentials = RequestTraits("POST", has_key=True, can_refresh=True)
    simulation, verdict = run(with_credentials, Answered(401), Answered(200), retry={"max_retries": 0})
    assert (simulation.refreshed, simulation.waits, verdict.attempts) == (1, [], 2)
    simulation, verdict = run(with_credentials, Answered(401))
    assert (simulation.refreshed, verdict.attempts, verdict.result) == (1, 2, Answered(401))
    assert run(POST, Answered(401))[1].attempts == 1


@pytest.mark.parametrize(
    ("method", "result", "attempts"),
    [
        ("POST", Answered(500), 1),
        ("PATCH", Failed("timeout"), 1),
        ("POST", Failed("broken"), 1),
        ("POST", Failed("unreachable"), 3),
        ("POST", Answered(429), 3),
        ("GET", Answered(500), 3),
        ("PUT", Failed("timeout"), 3),
    ],
)
def test_unsafe_call_without_a_key_is_retried_only_if_not_executed(
    method: str, result: Answered | Failed, attempts: int
) -> None:
    simulation, verdict = run(RequestTraits(method), result, idempotent=None, idempotency_header=None)
    assert len(simulation.sent) == attempts
    assert (verdict.stopped_by == "unsafe") == (attempts == 1)


def test_non_idempotent_contract_retries_only_reads() -> None:
    assert run(RequestTraits("DELETE"), Answered(500), idempotent=False)[1].attempts == 1
    assert run(RequestTraits("GET"), Answered(500), idempotent=False)[1].attempts == 3


def test_network_errors_are_repeated_only_if_stated() -> None:
    assert run(POST, Failed("timeout"))[1].attempts == 3
    assert run(POST, Failed("timeout"), retry={"retry_on_network_errors": False})[1].attempts == 1


def test_breaker_opening_between_attempts_returns_the_last_response() -> None:
    breaker = {"minimum_calls": 2, "failure_percent": 100}
    simulation, verdict = run(POST, Answered(500), retry={"max_retries": 5}, circuit_breaker=breaker)
    assert (verdict.attempts, verdict.stopped_by, verdict.result) == (2, "circuit", Answered(500))
    with pytest.raises(CircuitOpen) as caught:
        simulation.run()
    assert caught.value.retry_in_s == pytest.approx(1, abs=0.1) and len(simulation.sent) == 2


def test_client_errors_do_not_open_the_breaker() -> None:
    simulation = SimulatedCall(
        build_contract(circuit_breaker={"minimum_calls": 1}), POST, Answered(429), Answered(404), Answered(409)
    )
    simulation.run()
    assert simulation.line.breaker(simulation.contract)[0] == "closed"


def test_a_full_limit_rejects_before_anything_is_sent() -> None:
    simulation = SimulatedCall(build_contract(rate_limit={"burst_per_second": 1}), POST, Answered(200))
    simulation.run()
    with pytest.raises(LimitReached) as caught:
        simulation.run()
    assert (len(simulation.sent), caught.value.action, caught.value.retry_in_s) == (1, "reject_immediately", None)


def test_waiting_limit_respects_the_total_time() -> None:
    simulation = SimulatedCall(
        build_contract(rate_limit={"burst_per_second": 1, "burst_action": "wait"}), POST, Answered(200)
    )
    simulation.run()
    assert simulation.run().attempts == 1 and 0.9 < simulation.waits[0] < 1.1
    minute = {"requests_per_minute": 1, "requests_per_minute_action": "wait"}
    simulation = SimulatedCall(build_contract(rate_limit=minute), POST, Answered(200))
    simulation.run()
    with pytest.raises(TimeoutError):
        simulation.run()


def test_retries_count_against_the_rate_limit() -> None:
    _, verdict = run(POST, Answered(500), retry={"max_retries": 5}, rate_limit={"requests_per_minute": 2})
    assert (verdict.attempts, verdict.stopped_by) == (2, "limit")


def test_cancelled_call_returns_its_permit() -> None:
    simulation = SimulatedCall(build_contract(circuit_breaker={"minimum_calls": 1}), POST, Answered(500))
    simulation.run()
    assert simulation.line.breaker(simulation.contract)[0] == "open"
    simulation.now += 1
    for _ in range(3):
        conversation = converse(
            simulation.contract, POST, simulation.line, clock=lambda: simulation.now, random=Random()
        )
        assert isinstance(next(conversation), Send)
        conversation.close()


results = st.one_of(
    st.builds(
        Answered,
        st.sampled_from([200, 201, 400, 401, 404, 409, 422, 429, 500, 502, 503, 504]),
        st.none() | st.floats(0, 20),
    ),
    st.builds(Failed, st.sampled_from(["unreachable", "timeout", "broken"])),
)
policies = st.fixed_dictionaries(
    {
        "idempotent": st.sampled_from([True, False, None]),
        "retry": st.fixed_dictionaries(
            {
                "max_retries": st.integers(0, 10),
                "delays_ms": st.lists(st.integers(0, 2_000), min_size=1, max_size=10),
                "jitter": st.sampled_from(["full", "equal", "none"]),
                "retry_on_network_errors": st.booleans(),
            }
        ),
        "circuit_breaker": st.none() | st.fixed_dictionaries({"minimum_calls": st.integers(1, 12)}),
        "timeouts": st.fixed_dictionaries({"total_ms": st.integers(1, 20_000)}),
    }
)


@given(
    policy=policies,
    method=st.sampled_from(["GET", "POST", "PUT", "PATCH", "DELETE"]),
    key=st.booleans(),
    refresh=st.booleans(),
    played=st.lists(results, min_size=1, max_size=14),
    took_s=st.floats(0, 3),
    seed=st.integers(0, 99),
)
def test_call_stays_within_bounds_for_any_provider_behavior(
    policy: dict[str, Any], method: str, key: bool, refresh: bool, played: list[Any], took_s: float, seed: int
) -> None:
    api_contract = build_contract(**policy)
    simulation = SimulatedCall(api_contract, RequestTraits(method, key, refresh), *played, took_s=took_s)
    started = simulation.now
    verdict = simulation.run(Random(seed))
    outcomes = [played[min(index, len(played) - 1)] for index in range(len(simulation.sent))]
    assert verdict.attempts == len(simulation.sent) <= 1 + api_contract.retry.max_retries + simulation.refreshed
    assert simulation.refreshed <= 1 and verdict.result == outcomes[-1]
    total = api_contract.timeouts.total_ms / 1_000
    assert all(send.ends_at <= started + total + 1e-9 for send in simulation.sent), "no attempt may outlive the call"
    assert sum(simulation.waits) <= total
    if method not in SAFE and not key and (method in ("POST", "PATCH") or api_contract.idempotent is False):
        certain = [
            Failed("unreachable"),
            *(outcome for outcome in outcomes if isinstance(outcome, Answered) and outcome.status in (401, 429)),
        ]
        assert all(outcome in certain for outcome in outcomes[:-1]), "what may have been carried out is not repeated"


@given(policy=policies, method=st.sampled_from(["POST", "PATCH"]), played=st.lists(results, min_size=1, max_size=14))
def test_a_write_without_a_key_is_only_repeated_if_it_had_no_effect(
    policy: dict[str, Any], method: str, played: list[Any]
) -> None:
    simulation = SimulatedCall(build_contract(**policy), RequestTraits(method, False, False), *played)
    simulation.run(Random(0))
    repeated = played[: len(simulation.sent) - 1]
    refused = [outcome for outcome in played if isinstance(outcome, Answered) and outcome.status in (401, 429)]
    assert all(outcome in [Failed("unreachable"), *refused] for outcome in repeated)


def test_each_permit_is_returned_exactly_once() -> None:
    permits: list[Permit] = []

    class Gate(Line):
        def enter(self, contract: Contract, ticket: Any, *, is_first: bool) -> Any:
            entered = super().enter(contract, ticket, is_first=is_first)
            assert isinstance(entered, Permit)
            permits.append(entered)
            return entered

        def leave(self, permit: Permit, contract: Contract, result: Any, seconds: float) -> None:
            permits.remove(permit)
            super().leave(permit, contract, result, seconds)

    simulation = SimulatedCall(build_contract(), POST, Answered(500), Failed("timeout"), Answered(200))
    simulation.line = Gate("payments-api", lambda: simulation.now)
    simulation.run()
    assert permits == []
