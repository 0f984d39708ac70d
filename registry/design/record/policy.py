"""The resilience settings of a contract (section 3: retry, breaker, rate limits, timeouts). These are served live."""

from decimal import Decimal as Number
from typing import TYPE_CHECKING, ClassVar, Literal

from .base import Decimal, Integer, Line, Part, Slug, Status, TimeZone, YesNo, list_field, optional_field
from .meanings import HARMLESS

Strategy = Literal["exponential", "fixed", "explicit"]
Jitter = Literal["full", "equal", "none"]
LimitAction = Literal["reject_with_retry_after", "reject_immediately", "reject_and_contact_support", "wait"]
LIMITS_BY_ACTION = {
    "requests_per_minute_action": "requests_per_minute",
    "burst_action": "burst_per_second",
    "daily_action": "daily_quota",
}
DAY_MS = 86_400_000
FALLBACK_TIMEOUTS_MS = {"connect_ms": 1_000, "read_ms": 5_000, "total_ms": 60_000}
"""What the SDKs use for a timeout that is blank."""


class Backoff(Part):
    """The delays between attempts. Subclasses declare the fields, because exports follow their order."""

    if TYPE_CHECKING:
        max_retries: int | None = None
        strategy: Strategy | None = None
        base_delay_ms: int | None = None
        multiplier: str | None = None
        max_delay_ms: int | None = None
        delays_ms: tuple[int, ...] = ()
        jitter: Jitter | None = None

    @property
    def attempts(self) -> int | None:
        """The maximum number of attempts, including the first."""
        return None if self.max_retries is None else self.max_retries + 1

    @property
    def uses_listed_delays(self) -> bool:
        return self.strategy == "explicit" or (self.base_delay_ms is None and bool(self.delays_ms))

    def fit_delays_ms(self) -> tuple[int, ...]:
        """Return one listed delay per retry: the list is shortened, or continued as the strategy says."""
        delays = list(self.delays_ms)
        while delays and len(delays) < (self.max_retries or 0):
            delays.append(int(min(delays[-1] * self._compute_listed_growth(), Number(DAY_MS))))
        return tuple(delays[: self.max_retries])

    def _compute_listed_growth(self) -> Number:
        if self.strategy != "exponential":
            return Number(1)
        if self.multiplier is None and len(self.delays_ms) > 1 and self.delays_ms[-2] > 0:
            return Number(self.delays_ms[-1]) / self.delays_ms[-2]
        return Number(self.multiplier or "2")

    def waits_ms(self) -> tuple[int, ...] | None:
        """The maximum length of each delay in ms, in order, or None if too little is stated."""
        if self.max_retries is None:
            return None
        if self.uses_listed_delays:
            waits = self.fit_delays_ms()
        elif self.base_delay_ms is None:
            return () if self.max_retries == 0 else None
        else:
            growth = Number(self.multiplier or "2") if self.strategy == "exponential" else Number(1)
            factors = (growth**step if step else Number(1) for step in range(self.max_retries))  # 0**0 is undefined
            waits = tuple(int(min(self.base_delay_ms * factor, Number(DAY_MS))) for factor in factors)
        return tuple(min(wait, self.max_delay_ms or wait) for wait in waits)

    def list_assumptions(self) -> dict[str, str]:
        """The blank fields for which `waits_ms` takes a value of its own."""
        if self.base_delay_ms is None or (self.max_retries or 0) < 2:
            return {}
        if self.strategy is None:
            return {"strategy": "fixed"}
        if self.strategy == "exponential" and self.multiplier is None:
            return {"multiplier": "2"}
        return {}


class Retry(Backoff):
    """Which failed calls are retried, how often, and after which delays."""

    TITLE: ClassVar[str] = "Retry"
    ON_CHANGE = HARMLESS

    max_retries: Integer | None = optional_field(3, ge=0, le=10)
    """Retries after the first attempt. 0 turns retries off."""
    retry_on_statuses: tuple[Status, ...] = list_field([500, 502, 503, 429])
    """HTTP statuses that are retried, unless the error table says otherwise."""
    retry_on_network_errors: YesNo | None = optional_field(True)
    """Whether refused or broken connections and timeouts are retried."""
    strategy: Strategy | None = optional_field("exponential")
    """Exponential or fixed delays, or a list of delays."""
    base_delay_ms: Integer | None = optional_field(200, ge=1, le=DAY_MS)
    """The delay before the first retry."""
    multiplier: Decimal | None = optional_field("2")
    """The factor by which each delay grows (exponential only)."""
    max_delay_ms: Integer | None = optional_field(5_000, ge=1, le=DAY_MS)
    """The maximum delay."""
    delays_ms: tuple[Integer, ...] = list_field([200, 400, 800], is_ordered=True)
    """One delay per retry, instead of a base delay. Fewer retries use the first ones."""
    jitter: Jitter | None = optional_field("full")
    """How much of each delay is random, so that consumers don't retry at the same moment."""
    attempt_timeout_ms: Integer | None = optional_field(2_000, ge=1, le=DAY_MS)
    """The time limit of a single attempt."""

    def compute_longest_ms(self) -> int | None:
        """The maximum duration of a call with all attempts and delays in ms, without the total timeout."""
        waits = self.waits_ms()
        if waits is None or self.attempts is None or self.attempt_timeout_ms is None:
            return None
        return self.attempts * self.attempt_timeout_ms + sum(waits)


class RetryBudget(Part):
    """How many retries all calls of an instance may make together, so that retries can't multiply the load."""

    TITLE: ClassVar[str] = "Retry budget"
    ON_CHANGE = HARMLESS

    share_percent: Integer | None = optional_field(20, ge=1, le=100)
    """Retries allowed in any 10 seconds, as a percentage of the calls in that time."""
    minimum_retries: Integer | None = optional_field(3, ge=0, le=1_000_000)
    """Retries allowed in any 10 seconds, however few calls there are. 3 if not stated."""


class CircuitBreaker(Part):
    """When calls are stopped because too many fail or are slow."""

    TITLE: ClassVar[str] = "Circuit breaker"
    ON_CHANGE = HARMLESS

    failure_percent: Integer | None = optional_field(50, ge=1, le=100)
    """The circuit breaker opens when this percentage of calls in the window fails."""
    window_seconds: Integer | None = optional_field(30, ge=1, le=3_600)
    """The period in which calls are counted."""
    minimum_calls: Integer | None = optional_field(20, ge=1, le=1_000_000)
    """The circuit breaker stays closed with fewer calls than this in the window."""
    consecutive_failures: Integer | None = optional_field(5, ge=1, le=1_000)
    """The circuit breaker opens when this many calls fail in a row, whatever the window contains."""
    slow_call_threshold_ms: Integer | None = optional_field(1_500, ge=1, le=DAY_MS)
    """An attempt that takes longer than this is slow."""
    slow_calls_percent: Integer | None = optional_field(80, ge=1, le=100)
    """The circuit breaker opens when this percentage of calls in the window is slow."""
    open_seconds: Integer | None = optional_field(30, ge=1, le=86_400)
    """How long calls fail immediately before a trial call is made."""
    half_open_calls: Integer | None = optional_field(1, ge=1, le=1_000)
    """Trial calls that must succeed before the circuit breaker closes."""
    alert_after_seconds: Integer | None = optional_field(20, ge=1, le=86_400)
    """An alert is raised after the circuit breaker has been open for this long."""


class RateLimit(Part):
    """How many requests the consumer may send, and what happens to further ones."""

    TITLE: ClassVar[str] = "Rate limits"
    ON_CHANGE = HARMLESS

    requests_per_minute: Integer | None = optional_field(600, ge=1, le=10_000_000)
    """Requests allowed in any 60 seconds."""
    requests_per_minute_action: LimitAction | None = optional_field("reject_with_retry_after")
    """What happens to requests above the limit per minute."""
    burst_per_second: Integer | None = optional_field(20, ge=1, le=1_000_000)
    """Requests allowed in one second."""
    burst_action: LimitAction | None = optional_field("reject_immediately")
    """What happens to requests above the limit per second."""
    daily_quota: Integer | None = optional_field(500_000, ge=1, le=10_000_000_000, unit="per day")
    """Requests allowed in 24 hours."""
    daily_action: LimitAction | None = optional_field("reject_and_contact_support")
    """What happens to requests above the daily quota."""
    quota_time_zone: TimeZone | None = optional_field("America/Los_Angeles")
    """A shared daily quota starts again at midnight in this time zone. Without one, it counts the last 24 hours."""
    shared_by_instances: YesNo | None = optional_field(True)
    """Yes if the consumer's instances share the limits per second, minute and day. Otherwise each has them in full."""
    max_concurrent_calls: Integer | None = optional_field(50, ge=1, le=1_000_000)
    """Requests that one instance may have open at once. Further ones are rejected immediately."""
    provider_requests_per_minute: Integer | None = optional_field(1_200, ge=1, le=10_000_000)
    """The limit enforced by the provider, including retries."""
    provider_limit_is_shared: YesNo | None = optional_field(True)
    """Yes if all consumers share the provider's limit, no if each has its own."""


class Timeouts(Part):
    """How long to wait for a connection, the first byte, and the complete response."""

    TITLE: ClassVar[str] = "Timeouts"
    ON_CHANGE = HARMLESS

    connect_ms: Integer | None = optional_field(500, ge=1, le=600_000)
    """Time limit for establishing a connection."""
    read_ms: Integer | None = optional_field(2_000, ge=1, le=DAY_MS)
    """Time limit for receiving the first byte."""
    total_ms: Integer | None = optional_field(10_000, ge=1, le=DAY_MS)
    """Time limit for the whole call, including retries and delays."""


class EnvironmentPolicy(Part):
    """Settings that differ in one environment. All others stay the same."""

    TITLE: ClassVar[str] = "Environment"
    KEY: ClassVar[str | None] = "environment"
    ON_CHANGE = HARMLESS

    environment: Slug | None = optional_field("staging", refers_to="environments")
    """The environment these values apply to."""
    retry: Retry = Retry()
    """Retry settings for this environment."""
    retry_budget: RetryBudget = RetryBudget()
    """The retry budget for this environment."""
    circuit_breaker: CircuitBreaker = CircuitBreaker()
    """Circuit breaker settings for this environment."""
    rate_limit: RateLimit = RateLimit()
    """Rate limits for this environment."""
    timeouts: Timeouts = Timeouts()
    """Timeouts for this environment."""


class OperationPolicy(Part):
    """Settings that differ for one operation, in every environment. All others stay the same."""

    TITLE: ClassVar[str] = "Operation policy"
    KEY: ClassVar[str | None] = "operation"
    ON_CHANGE = HARMLESS

    operation: Slug | None = optional_field("export-payments", refers_to="operations")
    """The name of the operation. Calls are matched by its method and path."""
    path: Line | None = optional_field("/shop.Stock/Reserve")
    """Only for an operation that the contract doesn't list, such as a gRPC method."""
    idempotent: YesNo | None = optional_field(True)
    """Yes if a call may be repeated even without a key, no if it must never be repeated."""
    retry: Retry = Retry()
    """Retry settings for this operation."""
    timeouts: Timeouts = Timeouts()
    """Timeouts for this operation."""


class Policy(Part):
    """The live settings of a contract."""

    TITLE: ClassVar[str] = "Resilience policy"
    ON_CHANGE = HARMLESS

    retry: Retry = Retry()
    """When failed calls are retried."""
    retry_budget: RetryBudget = RetryBudget()
    """How many retries all calls may make together."""
    circuit_breaker: CircuitBreaker = CircuitBreaker()
    """When calls are stopped."""
    rate_limit: RateLimit = RateLimit()
    """How many requests are allowed."""
    timeouts: Timeouts = Timeouts()
    """How long to wait."""
    operations: tuple[OperationPolicy, ...] = list_field(title="Operation policies")
    """Timeouts, retries and idempotency that differ between operations."""
    environments: tuple[EnvironmentPolicy, ...] = list_field()
    """Settings that differ between environments."""

    def compute_longest_ms(self) -> int | None:
        """Return the maximum duration of a call with all attempts and delays, within the total timeout."""
        limits_ms = (self.retry.compute_longest_ms(), self.timeouts.total_ms)
        return min((limit for limit in limits_ms if limit is not None), default=None)

    def for_environment(self, environment: str) -> Policy:
        """Return the policy for `environment`, with its own values instead of the general ones."""
        overrides = next((policy for policy in self.environments if policy.environment == environment), None)
        if overrides is None:
            return self.model_copy(update={"environments": ()})
        parts = {name: _apply_overrides(getattr(overrides, name), getattr(self, name)) for name in LIVE_PARTS}
        return self.model_copy(update={**parts, "environments": ()})

    def for_operation_named(self, name: str | None) -> Policy:
        """Like `for_operation`. An operation without settings of its own has those of the contract."""
        return self.for_operation(next((own for own in self.operations if own.operation == name), OperationPolicy()))

    def for_operation(self, overrides: OperationPolicy) -> Policy:
        """Return the retries and timeouts of one operation. The other parts only exist for a whole contract."""
        parts = {name: _apply_overrides(getattr(overrides, name), getattr(self, name)) for name in OPERATION_PARTS}
        policy = Policy().model_copy(update=parts)
        retry = policy.retry
        if overrides.retry.max_retries is None or overrides.retry.delays_ms:
            return policy
        # An operation may have more retries than the contract has delays.
        return policy.model_copy(update={"retry": retry.model_copy(update={"delays_ms": retry.fit_delays_ms()})})


OPERATION_PARTS = ("retry", "timeouts")
LIVE_PARTS: dict[str, type[Part]] = {
    "retry": Retry,
    "retry_budget": RetryBudget,
    "circuit_breaker": CircuitBreaker,
    "rate_limit": RateLimit,
    "timeouts": Timeouts,
}


def _apply_overrides(overrides: Part, common: Part) -> Part:
    set_values = {
        name: value for name in type(overrides).model_fields if (value := getattr(overrides, name)) not in (None, ())
    }
    return common.model_copy(update=set_values)
