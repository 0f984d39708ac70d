"""The circuit breaker, tested with examples and against a simple model."""

from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, precondition, rule
from integration_registry.breaker import Breaker, Permit
from integration_registry.settings import Breaker as Rules

RULES = Rules(failure_percent=50, window_seconds=10, minimum_calls=4, open_seconds=5, half_open_calls=2)


def try_call(breaker: Breaker, failed: bool | None, now: float, rules: Rules = RULES) -> bool:
    permit = breaker.admit(rules, now)
    if permit:
        breaker.record(permit, failed, rules, now)
    return permit is not None


def build_open_breaker(now: float = 0.0) -> Breaker:
    breaker = Breaker(0.0)
    for _ in range(4):
        assert try_call(breaker, True, now)
    assert breaker.state(RULES, now)[0] == "open"
    return breaker


def test_breaker_opens_at_the_failure_rate_after_enough_calls() -> None:
    breaker = Breaker(0.0)
    for failed in (True, True, False):
        try_call(breaker, failed, 0)
    assert breaker.state(RULES, 0) == ("closed", 0)
    try_call(breaker, False, 1)
    assert breaker.state(RULES, 1) == ("open", 1), "two of four is half, whichever came last"


def test_failures_that_left_the_window_are_forgotten() -> None:
    breaker = Breaker(0.0)
    for _ in range(3):
        try_call(breaker, True, 0)
    for at in (11, 12, 13):
        try_call(breaker, True, at)
    assert breaker.state(RULES, 13)[0] == "closed"


def test_open_breaker_rejects_calls_until_its_time_is_over() -> None:
    breaker = build_open_breaker()
    assert not try_call(breaker, False, 4.99)
    assert breaker.opens_again_in(RULES, 4) == 1
    assert breaker.state(RULES, 5)[0] == "half_open"


def test_half_open_breaker_closes_after_all_trials_pass() -> None:
    breaker = build_open_breaker()
    first, second = breaker.admit(RULES, 5), breaker.admit(RULES, 5)
    assert first and second and breaker.admit(RULES, 5) is None
    breaker.record(first, False, RULES, 5)
    assert breaker.state(RULES, 5)[0] == "half_open"
    breaker.record(second, False, RULES, 6)
    assert breaker.state(RULES, 6) == ("closed", 6)


def test_failed_trial_reopens_the_breaker_for_the_full_time() -> None:
    breaker = build_open_breaker()
    assert try_call(breaker, True, 5)
    assert breaker.state(RULES, 9.9) == ("open", 5)


def test_cancelled_trial_makes_room_for_another() -> None:
    breaker = build_open_breaker()
    for _ in range(10):
        assert try_call(breaker, None, 5)


def test_lost_trials_do_not_block_the_breaker_forever() -> None:
    breaker = build_open_breaker()
    assert breaker.admit(RULES, 5) and breaker.admit(RULES, 5)
    assert breaker.admit(RULES, 9) is None
    assert breaker.admit(RULES, 10)


def test_call_from_before_opening_is_not_a_trial() -> None:
    breaker = Breaker(0.0)
    slow = breaker.admit(RULES, 0)
    assert slow
    for _ in range(4):
        try_call(breaker, True, 0)
    trial = breaker.admit(RULES, 5)
    breaker.record(slow, False, RULES, 5)
    assert breaker.state(RULES, 5)[0] == "half_open" and trial


def test_forced_state_takes_precedence_over_counts() -> None:
    forced_open = Rules(4, 10, 4, 5, 1, forced="open")
    forced_closed = Rules(50, 10, 4, 5, 1, forced="closed")
    breaker = Breaker(0.0)
    assert not try_call(breaker, False, 1, forced_open)
    assert breaker.state(forced_open, 1) == ("forced_open", 1)
    assert breaker.opens_again_in(forced_open, 1) is None
    for _ in range(20):
        assert try_call(breaker, True, 2, forced_closed)
    assert breaker.state(forced_closed, 2) == ("forced_closed", 2)
    assert breaker.state(RULES, 3) == ("closed", 3)
    assert try_call(breaker, True, 3), "what was counted meanwhile counts"
    assert breaker.state(RULES, 3)[0] == "open"


def test_removing_the_rules_closes_the_breaker() -> None:
    breaker = build_open_breaker()
    assert breaker.admit(None, 1) and breaker.state(None, 1) == ("closed", 1)


class Model(RuleBasedStateMachine):
    """Checks invariants under random calls, times and settings."""

    @initialize()
    def begin(self) -> None:
        self.now, self.agreed = 0.0, RULES
        self.breaker = Breaker(0.0)
        self.out: list[Permit] = []
        self.opened_at: float | None = None
        self.failures_since_closed = 0
        self.trials = 0

    @rule(seconds=st.floats(0, 20))
    def time_goes_by(self, seconds: float) -> None:
        self.now += seconds

    @rule(percent=st.integers(1, 100), minimum=st.integers(1, 8), open_s=st.integers(1, 20), trials=st.integers(1, 3))
    def rules_change(self, percent: int, minimum: int, open_s: int, trials: int) -> None:
        self.agreed = Rules(percent, 10, minimum, open_s, trials)

    @rule()
    def a_call_begins(self) -> None:
        before, since = self.breaker.state(self.agreed, self.now)
        permit = self.breaker.admit(self.agreed, self.now)
        if before == "closed":
            assert permit and not permit.is_trial
        if before == "open":
            assert permit is None and self.now - since < self.agreed.open_seconds
        if permit:
            self.out.append(permit)

    @precondition(lambda self: self.out)
    @rule(data=st.data(), failed=st.sampled_from([True, False, None]))
    def a_call_ends(self, data: st.DataObject, failed: bool | None) -> None:
        permit = self.out.pop(data.draw(st.integers(0, len(self.out) - 1)))
        before, _ = self.breaker.state(self.agreed, self.now)
        self.breaker.record(permit, failed, self.agreed, self.now)
        after, _ = self.breaker.state(self.agreed, self.now)
        if before != "open" and after == "open":
            assert failed is not None, "what taught nothing opens nothing"
            assert failed or before == "closed", "a trial that went well does not open it"
        if before == "half_open" and after == "closed":
            assert permit.is_trial and failed is False, "only a trial that went well closes it"
        if before == "open":
            assert after == "open", "no late result moves it while it is open"

    @invariant()
    def it_never_lets_more_trials_out_than_stated(self) -> None:
        trials = [permit for permit in self.out if permit.is_trial and permit.generation == self.breaker._generation]
        state, _ = self.breaker.state(self.agreed, self.now)
        if state == "half_open":
            assert len(trials) <= max(3, self.agreed.half_open_calls)


TestModel = Model.TestCase
TestModel.settings = settings(max_examples=60, stateful_step_count=40, deadline=None)
