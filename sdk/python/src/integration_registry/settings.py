"""The settings of a release as immutable, typed objects whose values are within their limits. No I/O."""

import hashlib
import json
import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import timedelta
from random import Random
from typing import Any

from . import bounds

NO_LIMIT_MS = 2_000_000_000
"""A blank timeout. It is far above any that can be signed, and still fits a socket's timer."""

_DURATION = re.compile(r"P(?:(\d{1,5})W)?(?:(\d{1,5})D)?(?:T(?:(\d{1,5})H)?(?:(\d{1,6})M)?(?:(\d{1,8})S)?)?")
_URL = re.compile(r"https?://[A-Za-z0-9._~\-\[\]:@]+(?:[/?#][^\s<>\"`\\^{}|]*)?")
_PERCENT = re.compile(r"\d{1,3}(?:\.\d{1,6})?")
_HEADER = re.compile(r"[!#$%&'*+\-.^_`|~0-9A-Za-z]{1,100}")
_PATH = re.compile(r"/\S{0,3600}")
_IGNORED_IN_PATH = re.compile(r";[^/]*|/(?=/)")
_CUSTOM_METHOD = re.compile(r":[^/:]+/?$")
SAFE_METHODS = ("GET", "HEAD", "OPTIONS")
_PARAMETERS = re.compile(r"(?:\{[^{}/]*\})+")


class Unusable(ValueError):
    """Invalid settings. The message names the field."""


@dataclass(frozen=True, slots=True)
class Retry:
    """When failed calls or messages are retried."""

    max_retries: int = 0
    delays_ms: tuple[int, ...] = (200, 400, 800, 1_600, 3_200)
    jitter: str = "full"
    on_statuses: frozenset[int] = frozenset()
    on_network_errors: bool = False
    attempt_timeout_ms: int | None = None

    def delay_ms(self, retry: int) -> int:
        """Return the maximum wait in milliseconds before the retry with this index. The last value applies to all later
        retries.
        """
        return self.delays_ms[min(retry, len(self.delays_ms) - 1)] if self.delays_ms else 0

    def draw_delay_s(self, retry: int, random: Random) -> float:
        """Return that wait in seconds, with jitter."""
        delay_s = self.delay_ms(retry) / 1_000
        if self.jitter == "full":
            return random.uniform(0, delay_s)
        return random.uniform(delay_s / 2, delay_s) if self.jitter == "equal" else delay_s


@dataclass(frozen=True, slots=True)
class RetryBudget:
    """How many retries all calls may make together in any ten seconds."""

    share_percent: int
    minimum_retries: int = 3


@dataclass(frozen=True, slots=True)
class Breaker:
    """When the circuit breaker stops calls."""

    failure_percent: int = 50
    """0 if only consecutive failures or slow calls open it."""
    window_seconds: int = 30
    minimum_calls: int = 20
    open_seconds: int = 30
    half_open_calls: int = 1
    alert_after_seconds: int | None = None
    forced: str | None = None
    consecutive_failures: int | None = None
    slow_call_threshold_ms: int | None = None
    slow_calls_percent: int | None = None


@dataclass(frozen=True, slots=True)
class Limit:
    """The maximum number of calls in a period, and what happens to further calls."""

    name: str
    calls: int
    seconds: int
    action: str
    is_shared: bool = False
    """Whether this process may only use its share of the limit."""
    time_zone: str | None = None
    """Where a shared daily quota starts again at midnight."""


@dataclass(frozen=True, slots=True)
class Timeouts:
    """The time limits of a call."""

    connect_ms: int = NO_LIMIT_MS
    read_ms: int = NO_LIMIT_MS
    total_ms: int = NO_LIMIT_MS


NO_TIMEOUTS = Timeouts()


def limit_or_none(seconds: float) -> float | None:
    """Return None for what is left of a blank timeout."""
    return None if seconds * 1_000 > NO_LIMIT_MS / 2 else seconds


@dataclass(frozen=True, slots=True)
class ErrorRow:
    """The consumer's action for an error."""

    status: str
    code: str | None
    action: str | None

    def covers(self, status: int) -> bool:
        """Whether this row applies to `status`. For example, `502/503` names two statuses; `500-504` and `5xx` are
        ranges.
        """
        if "/" in self.status:
            return str(status) in self.status.split("/")
        low, _, high = self.status.partition("-")
        if high:
            return low.isdigit() and high.isdigit() and int(low) <= status <= int(high)
        return self.status == str(status) or (self.status.endswith("xx") and self.status[0] == str(status)[0])


@dataclass(frozen=True, slots=True)
class Operation:
    """An operation with settings of its own."""

    name: str | None
    method: str | None
    pattern: re.Pattern[str]
    idempotent: bool | None
    retry: Retry
    timeouts: Timeouts


@dataclass(frozen=True, slots=True)
class GraphqlOperation:
    """A GraphQL operation with settings of its own. It is found by its name, or by its single root field."""

    type: str | None
    operation_name: str | None
    root_field: str | None
    settings: Operation


def _resembles(operation: Operation, path: str) -> bool:
    """Many servers ignore letter case, doubled slashes, and parameters such as ;jsessionid=1."""
    return re.fullmatch(operation.pattern.pattern, simplify_path(path), re.IGNORECASE) is not None


def simplify_path(path: str) -> str:
    return _IGNORED_IN_PATH.sub("", path)


def _is_never_repeated(operation: Operation) -> bool:
    return operation.idempotent is False or not operation.retry.max_retries


def _rank_repeats(operation: Operation) -> tuple[bool, bool, int]:
    is_repeated = not _is_never_repeated(operation)
    return is_repeated, is_repeated and operation.idempotent is True, operation.retry.max_retries


def _names_base_path(operation: Operation, full_path: str) -> bool:
    """Whether the operation's path repeats that of the endpoint. A parameter in its place would match any text."""
    return bool(operation.pattern.fullmatch(full_path)) and not operation.pattern.fullmatch(f"/_{full_path[1:]}")


@dataclass(frozen=True, slots=True)
class Contract:
    """How the consumer calls the provider."""

    name: str
    protocol: str | None = None
    endpoint: str | None = None
    idempotent: bool | None = None
    idempotency_header: str | None = None
    retry: Retry = Retry()
    breaker: Breaker | None = None
    limits: tuple[Limit, ...] = ()
    timeouts: Timeouts = NO_TIMEOUTS
    errors: tuple[ErrorRow, ...] = ()
    retry_budget: RetryBudget | None = None
    max_concurrent_calls: int | None = None
    operations: tuple[Operation, ...] = ()
    operation: Operation | None = None
    """The operation whose settings `for_call` has applied."""
    other_operations: tuple[Operation, ...] = ()
    """Those that end like one of `operations`, but have the contract's settings. Only method and pattern count."""
    graphql_operations: tuple[GraphqlOperation, ...] | None = None
    """None unless the calls are GraphQL."""
    connection: Mapping[str, Any] = field(default_factory=dict, hash=False)
    """The values of a WebSocket or an AMQP connection, which the service's own code applies."""
    caller_error_codes: tuple[str, ...] = ()
    """The codes of GraphQL errors that are signed as the caller's mistake."""
    retries_only_queries: bool = False
    """Whether a GraphQL mutation isn't even repeated with an idempotency key."""

    @property
    def has_shared_limits(self) -> bool:
        return bool(self.limits) and self.limits[0].is_shared

    @property
    def has_timeouts(self) -> bool:
        return self.timeouts != NO_TIMEOUTS or self.retry.attempt_timeout_ms is not None

    @property
    def has_retries(self) -> bool:
        operations = (*self.operations, *(operation.settings for operation in self.graphql_operations or ()))
        return self.retry.max_retries > 0 or any(operation.retry.max_retries for operation in operations)

    def for_call(self, method: str, path: str, base_path: str = "") -> Contract:
        """Return the settings for one call. `path` is percent-encoded, and `base_path` is that of the endpoint.

        If the call may belong to several operations, it gets the settings of the one that repeats least.
        """
        operation = min(self._list_candidates(method, path, base_path), key=_rank_repeats, default=None)
        if operation is None:
            return self
        idempotent = self.idempotent if operation.idempotent is None else operation.idempotent
        return replace(
            self, operation=operation, idempotent=idempotent, retry=operation.retry, timeouts=operation.timeouts
        )

    def _list_candidates(self, method: str, path: str, base_path: str) -> list[Operation]:
        base_path = base_path.rstrip("/")
        relative_path = path.removeprefix(base_path) if f"{path}/".startswith(f"{base_path}/") else path
        operations = [operation for operation in self.operations if operation.method in (None, method)]
        candidates = []
        if first := next((operation for operation in operations if operation.pattern.fullmatch(relative_path)), None):
            candidates = [
                other for other in operations if (other.method, other.pattern) == (first.method, first.pattern)
            ]
            # /orders/7:refund matches /orders/{id}, but may be an operation that isn't listed.
            resource_path = _CUSTOM_METHOD.sub("", relative_path)
            if method not in SAFE_METHODS and resource_path != relative_path and first.pattern.fullmatch(resource_path):
                candidates.append(replace(first, idempotent=None, retry=self.retry))
        else:
            candidates = [
                other for other in operations if _is_never_repeated(other) and _resembles(other, relative_path)
            ]
        if relative_path != path:
            candidates += [other for other in operations if _is_never_repeated(other) and _names_base_path(other, path)]
        return candidates

    def error_for(self, status: int) -> ErrorRow | None:
        """Return the row of the error table for `status`. An exact status takes precedence over a range."""
        rows = [row for row in self.errors if row.covers(status)]
        return min(rows, key=lambda row: row.status != str(status), default=None)


@dataclass(frozen=True, slots=True)
class Topic:
    """A topic for events."""

    name: str
    broker: str | None = None
    kind: str | None = None
    key: str | None = None
    dead_letter: str | None = None
    ordering: str | None = None
    ordering_scope: str | None = None
    deduplication_window: timedelta | None = None
    retry: Retry | None = None
    """None unless the record says how often a message is tried."""


@dataclass(frozen=True, slots=True)
class Tracing:
    """The tracing headers that are sent with each call."""

    headers: tuple[str, ...] = ()
    sampling_percent: float | None = None


NO_TRACING = Tracing()


@dataclass(frozen=True, slots=True)
class Override:
    """Temporary values that replace those of the design until they expire."""

    id: str
    reason: str
    expires_at: str


@dataclass(frozen=True, slots=True)
class Settings:
    """All settings of one release."""

    integration: str
    environment: str = ""
    release: int = 0
    epoch: int = 0
    revision: str = ""
    content_hash: str = ""
    contracts: Mapping[str, Contract] = field(default_factory=dict)
    topics: Mapping[str, Topic] = field(default_factory=dict)
    tracing: Tracing = NO_TRACING
    override: Override | None = None


def parse(body: bytes, instance: str = "") -> Settings:
    """Parse the body of a release, using the settings of its rollout if that names `instance`.

    Unknown fields are ignored, so that later versions can add some. Raises Unusable.
    """
    root = _Part("", read_object(body))
    rollout = root.part("rollout")
    digest = hashlib.sha256(instance.strip().encode()).hexdigest()[:16]
    version = rollout if rollout and digest in rollout.items("instances") else root
    return Settings(
        integration=root.required_text("integration"),
        **_parse_content(version, can_share=True),
        environment=root.required_text("environment"),
        release=root.required_integer("release"),
        epoch=root.required_integer("epoch"),
        revision=version.required_text("revision"),
        content_hash=version.required_text("content_hash"),
        override=_parse_override(root.part("override")),
    )


def parse_defaults(integration: str, document: Mapping[str, Any]) -> Settings:
    """Parse settings defined in a program, with the same limits. Contracts, topics and tracing are sufficient.

    Their limits are never shared, because only a registry can give out shares.
    """
    root = _Part("", {"integration": integration, **document})
    environment = root.text("environment") or ""
    content = _parse_content(root, can_share=False)
    return Settings(root.required_text("integration"), **content, environment=environment)


def parse_contracts(contracts: object) -> dict[str, Contract]:
    """Parse contracts by name, as a release has them. Raises Unusable."""
    return dict(_parse_content(_Part("", {"contracts": contracts}), can_share=True)["contracts"])


def claimed_release(body: bytes) -> int | None:
    """Return the release number in a body with invalid settings, if it has one."""
    try:
        number = read_object(body).get("release")
    except Unusable:
        return None
    return number if isinstance(number, int) and number > 0 else None


def read_object(body: bytes) -> dict[str, Any]:
    """Parse `body` as a JSON object. Raises Unusable."""
    if len(body) > bounds.LARGEST_BODY:
        raise Unusable(f"the body has {len(body):,} bytes; {bounds.LARGEST_BODY:,} is the most")
    try:
        document = json.loads(
            body.decode("utf-8"), parse_constant=_refuse_constant, object_pairs_hook=_refuse_duplicates
        )
    except (ValueError, RecursionError) as error:
        raise Unusable(f"the body is not JSON: {error}"[:200]) from None
    if not isinstance(document, dict):
        raise Unusable("the body is not a JSON object")
    return document


def _refuse_constant(name: str) -> Any:
    raise ValueError(f"{name} is no number")


def _refuse_duplicates(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    mapping = dict(pairs)
    if len(mapping) != len(pairs):
        raise ValueError("a name stands twice in one object")
    return mapping


class _Part:
    """An object within the document. Its methods check the type and range of each value."""

    def __init__(self, place: str, values: Mapping[str, Any]) -> None:
        self.place, self.values = place, values

    def build_error(self, name: str, reason: str) -> Unusable:
        return Unusable(f"{self.path_of(name)} {reason}")

    def path_of(self, name: str) -> str:
        return f"{self.place}.{name}" if self.place else name

    def part(self, name: str) -> _Part | None:
        value = self.values.get(name)
        if value is None:
            return None
        if not isinstance(value, Mapping):
            raise self.build_error(name, "is not an object")
        return _Part(self.path_of(name), value)

    def parts(self, name: str) -> dict[str, _Part]:
        parent = self.part(name)
        if parent is None:
            return {}
        if len(parent.values) > bounds.MOST_ITEMS:
            raise self.build_error(name, f"has more than {bounds.MOST_ITEMS:,} entries")
        children = {key: parent.part(key) for key in parent.values}
        if empty := [key for key, part in children.items() if part is None]:
            raise parent.build_error(empty[0], "is null")
        return {key: part for key, part in children.items() if part is not None}

    def items(self, name: str) -> list[Any]:
        value = self.values.get(name)
        if value is None:
            return []
        if not isinstance(value, list | tuple):
            raise self.build_error(name, "is not a list")
        if len(value) > bounds.MOST_ITEMS:
            raise self.build_error(name, f"has more than {bounds.MOST_ITEMS:,} entries")
        return list(value)

    def rows(self, name: str) -> Iterator[_Part]:
        for index, row in enumerate(self.items(name)):
            if not isinstance(row, Mapping):
                raise self.build_error(f"{name}[{index}]", "is not an object")
            yield _Part(self.path_of(f"{name}[{index}]"), row)

    def text(self, name: str, matching: re.Pattern[str] | None = None) -> str | None:
        value = self.values.get(name)
        if value is None:
            return None
        if not isinstance(value, str) or len(value) > 20_000:
            raise self.build_error(name, "is not text")
        if matching is not None and not matching.fullmatch(value):
            raise self.build_error(name, f"is {value[:60]!r}, which cannot be used")
        return value

    def required_text(self, name: str) -> str:
        value = self.text(name)
        if not value:
            raise self.build_error(name, "is missing")
        return value

    def one_of(self, name: str, choices: tuple[str, ...]) -> str | None:
        value = self.text(name)
        if value is not None and value not in choices:
            raise self.build_error(name, f"is {value[:60]!r}, which this client does not know")
        return value

    def boolean(self, name: str) -> bool | None:
        value = self.values.get(name)
        if value is not None and not isinstance(value, bool):
            raise self.build_error(name, "is neither true nor false")
        return value

    def integer(self, name: str, bound: tuple[int, int]) -> int | None:
        value = self.values.get(name)
        return None if value is None else self._check_range(name, value, bound)

    def required_integer(self, name: str) -> int:
        value = self.integer(name, bounds.NUMBER)
        if value is None:
            raise self.build_error(name, "is missing")
        return value

    def integers(self, name: str, bound: tuple[int, int]) -> tuple[int, ...]:
        return tuple(
            self._check_range(f"{name}[{index}]", value, bound) for index, value in enumerate(self.items(name))
        )

    def read_integers(self, part: str, names: tuple[str, ...]) -> dict[str, int]:
        """Return those of the named integers that are present, each checked against its own range."""
        read = {name: self.integer(name, bounds.WHOLE[f"{part}.{name}"]) for name in names}
        return {name: value for name, value in read.items() if value is not None}

    def _check_range(self, name: str, value: Any, bound: tuple[int, int]) -> int:
        if not isinstance(value, int) or isinstance(value, bool):
            raise self.build_error(name, "is not a whole number")
        low, high = bound
        if not low <= value <= high:
            raise self.build_error(name, f"is {str(value)[:30]}; it must be from {low:,} to {high:,}")
        return value


def _parse_content(root: _Part, *, can_share: bool) -> dict[str, Any]:
    return {
        "contracts": {
            name: _parse_contract(name, part, can_share=can_share) for name, part in root.parts("contracts").items()
        },
        "topics": {name: _parse_topic(name, part) for name, part in root.parts("topics").items()},
        "tracing": _parse_optional(root, "tracing", _parse_tracing, NO_TRACING),
    }


def _parse_contract(name: str, part: _Part, *, can_share: bool) -> Contract:
    limits = part.part("rate_limit") or _Part("", {})
    connection = part.values.get("connection")
    graphql = part.part("graphql") or _Part("", {})
    retries_only_queries = bool(graphql.boolean("retries_only_queries"))
    is_graphql = retries_only_queries or part.text("protocol") == "graphql"
    return Contract(
        name=name,
        protocol=part.text("protocol"),
        endpoint=part.text("endpoint", _URL),
        idempotent=part.boolean("idempotent"),
        idempotency_header=part.text("idempotency_header", _HEADER),
        retry=_parse_optional(part, "retry", _parse_retry, Retry()),
        breaker=_parse_optional(part, "circuit_breaker", _parse_breaker, None),
        limits=_parse_limits(limits, can_share=can_share),
        timeouts=_parse_optional(part, "timeouts", _parse_timeouts, NO_TIMEOUTS),
        errors=tuple(map(_parse_error_row, part.rows("errors"))),
        retry_budget=_parse_optional(part, "retry_budget", _parse_retry_budget, None),
        max_concurrent_calls=limits.integer("max_concurrent_calls", bounds.WHOLE["rate_limit.max_concurrent_calls"]),
        operations=_parse_operations(part, "operations"),
        other_operations=_parse_operations(part, "other_operations"),
        graphql_operations=tuple(map(_parse_graphql_operation, graphql.rows("operations"))) if is_graphql else None,
        connection=dict(connection) if isinstance(connection, Mapping) else {},
        caller_error_codes=_parse_caller_error_codes(graphql),
        retries_only_queries=retries_only_queries,
    )


def _parse_graphql_operation(row: _Part) -> GraphqlOperation:
    settings = _parse_operation(row, "/")
    return GraphqlOperation(row.text("type"), row.text("operation_name"), row.text("root_field"), settings)


def _parse_caller_error_codes(graphql: _Part) -> tuple[str, ...]:
    codes = graphql.items("caller_error_codes")
    if not all(isinstance(code, str) for code in codes):
        raise graphql.build_error("caller_error_codes", "is not a list of texts")
    return tuple(codes)


def _parse_operations(contract: _Part, name: str) -> tuple[Operation, ...]:
    rows = contract.rows(name)
    return tuple(_parse_operation(row, row.text("path", _PATH) or row.required_text("path")) for row in rows)


def _parse_operation(part: _Part, path: str) -> Operation:
    literals = _PARAMETERS.split(path.rstrip("/"))
    return Operation(
        name=part.text("name"),
        method=part.text("method"),
        pattern=re.compile("[^/]+".join(map(re.escape, literals)) + "/?"),
        idempotent=part.boolean("idempotent"),
        retry=_parse_optional(part, "retry", _parse_retry, Retry()),
        timeouts=_parse_optional(part, "timeouts", _parse_timeouts, NO_TIMEOUTS),
    )


def _parse_retry_budget(part: _Part) -> RetryBudget | None:
    integers = part.read_integers("retry_budget", ("share_percent", "minimum_retries"))
    return RetryBudget(**integers) if "share_percent" in integers else None


def _parse_optional[T](part: _Part, name: str, read: Callable[[_Part], T], absent: T) -> T:
    child = part.part(name)
    return absent if child is None else read(child)


def _parse_retry(part: _Part) -> Retry:
    integers = part.read_integers("retry", ("max_retries", "base_delay_ms", "max_delay_ms", "attempt_timeout_ms"))
    default = Retry()
    return Retry(
        max_retries=integers.get("max_retries", default.max_retries),
        delays_ms=part.integers("delays_ms", bounds.DELAY_MS) or default.delays_ms,
        jitter=part.one_of("jitter", bounds.JITTERS) or default.jitter,
        on_statuses=frozenset(part.integers("retry_on_statuses", bounds.STATUS)),
        on_network_errors=bool(part.boolean("retry_on_network_errors")),
        attempt_timeout_ms=integers.get("attempt_timeout_ms"),
    )


_BREAKER = (
    "failure_percent",
    "window_seconds",
    "minimum_calls",
    "open_seconds",
    "half_open_calls",
    "alert_after_seconds",
    "consecutive_failures",
    "slow_call_threshold_ms",
    "slow_calls_percent",
)


def _parse_breaker(part: _Part) -> Breaker:
    integers = part.read_integers("circuit_breaker", _BREAKER)
    if "consecutive_failures" in integers or "slow_calls_percent" in integers:
        integers.setdefault("failure_percent", 0)
    return Breaker(**integers, forced=part.one_of("forced", bounds.FORCED))


_LIMITS = (
    ("requests_per_minute", 60, "requests_per_minute_action", "reject_with_retry_after"),
    ("burst_per_second", 1, "burst_action", "reject_immediately"),
    ("daily_quota", 86_400, "daily_action", "reject_and_contact_support"),
)


def _parse_limits(part: _Part, *, can_share: bool) -> tuple[Limit, ...]:
    calls = part.read_integers("rate_limit", tuple(name for name, *_ in _LIMITS))
    actions = {name: part.one_of(action, bounds.LIMIT_ACTIONS) or default for name, _, action, default in _LIMITS}
    is_shared = bool(part.boolean("shared_by_instances")) and can_share
    time_zones = {"daily_quota": part.text("quota_time_zone")} if is_shared else {}
    return tuple(
        Limit(name, calls[name], seconds, actions[name], is_shared, time_zones.get(name))
        for name, seconds, *_ in _LIMITS
        if name in calls
    )


def _parse_timeouts(part: _Part) -> Timeouts:
    return Timeouts(**part.read_integers("timeouts", ("connect_ms", "read_ms", "total_ms")))


def _parse_error_row(part: _Part) -> ErrorRow:
    return ErrorRow(
        status=part.text("status") or "", code=part.text("code"), action=part.one_of("action", bounds.ERROR_ACTIONS)
    )


def _parse_topic(name: str, part: _Part) -> Topic:
    texts = {key: part.text(key) for key in ("broker", "kind", "key", "dead_letter", "ordering", "ordering_scope")}
    window = part.text("deduplication_window", _DURATION)
    return Topic(
        name=name,
        **texts,
        deduplication_window=None if window is None else _parse_duration(window),
        retry=_parse_optional(part, "retry", _parse_message_retry, None),
    )


def _parse_message_retry(part: _Part) -> Retry | None:
    max_retries = part.integer("max_retries", bounds.MESSAGE_RETRIES)
    delays_ms = part.integers("delays_ms", bounds.DELAY_MS)
    jitter = part.one_of("jitter", bounds.JITTERS) or "none"
    return None if max_retries is None else Retry(max_retries, delays_ms, jitter)


def _parse_duration(text: str) -> timedelta:
    match = _DURATION.fullmatch(text)
    assert match
    counts = (int(group or 0) for group in match.groups())
    return timedelta(**dict(zip(("weeks", "days", "hours", "minutes", "seconds"), counts, strict=True)))


def _parse_tracing(part: _Part) -> Tracing:
    percent = part.text("sampling_percent", _PERCENT)
    if percent is not None and float(percent) > 100:
        raise part.build_error("sampling_percent", "is more than 100")
    headers = part.items("headers")
    if not all(isinstance(header, str) for header in headers):
        raise part.build_error("headers", "are not all text")
    return Tracing(headers=tuple(headers), sampling_percent=None if percent is None else float(percent))


def _parse_override(part: _Part | None) -> Override | None:
    if part is None:
        return None
    return Override(
        id=str(part.values.get("id", "")), reason=part.text("reason") or "", expires_at=part.text("expires_at") or ""
    )
