"""The types of an instance's report and its answer. The front uses them too, so they need no models."""

from typing import Literal

from pydantic import Field

from api.shapes import ReleaseNumber, Shape, Timestamp, Total
from registry.delivery.reports import LATENCY_BUCKETS_MS, MAX_MESSAGE_COUNTS
from registry.delivery.shares import Share
from registry.design.record.base import TimeZone


class RefusedRelease(Shape):
    """A release that an instance refused."""

    release: ReleaseNumber
    """The release number."""
    reason: str = Field(min_length=1, max_length=2_000)
    """Why it was refused. The first 500 characters are shown."""


class BreakerReport(Shape):
    """The state of a circuit breaker."""

    state: Literal["closed", "open", "half_open", "forced_open", "forced_closed"]
    """The current state."""
    since: Timestamp
    """When it entered this state."""
    caller_timeout_ms: Total | None = None
    """After how long the service ends attempts itself, if it has ended many in a row too early for the breaker to
    count them.
    """


class LatencyReport(Shape):
    """The duration of calls since the instance started."""

    buckets: list[Total] = Field(min_length=len(LATENCY_BUCKETS_MS) + 1, max_length=len(LATENCY_BUCKETS_MS) + 1)
    """The number of calls in each bucket of `latency_buckets_ms`, without those in earlier buckets. The last entry
    counts slower calls.
    """
    sum_ms: Total
    """The sum of all durations in milliseconds."""


class WholeCallsReport(Shape):
    """Calls since the instance started, over the span that `total_ms` limits: with retries, to the body's last byte."""

    successes: list[Total] = Field(min_length=len(LATENCY_BUCKETS_MS) + 1, max_length=len(LATENCY_BUCKETS_MS) + 1)
    """The successful calls, in the buckets of `latency`. A body that its caller closes or never reads is a success."""
    failures: list[Total] = Field(min_length=len(LATENCY_BUCKETS_MS) + 1, max_length=len(LATENCY_BUCKETS_MS) + 1)
    """The failed calls, in the same buckets. A body that a timeout cuts is a failure."""
    slowest_success_ms: Total
    """The duration of the slowest successful call, rounded up."""
    longest_open_ms: Total = 0
    """At this moment: the age of the oldest call whose body is still being read."""
    rescued: Total = 0
    """Successful calls that needed a retry."""
    cancelled: Total = 0
    """Calls that their caller cancelled. They are not among `calls`."""
    own_timeouts: Total = 0
    """Calls without an answer of which the service's own timeout ended an attempt, or whose body it cut."""
    own_timeout_ms: Total | None = None
    """The service's own timeout that ended a call lately, or else that of its latest call."""


class CounterReport(Shape):
    """Totals since the instance started."""

    calls: Total = 0
    """Calls that have ended, without rejected ones. A call counts once, with all its retries and redirects."""
    failures: Total = 0
    """Calls that failed after all retries."""
    attempts: Total = 0
    """Attempts, including retries. Without it, each call counts as one attempt."""
    failed_attempts: Total = 0
    """Attempts that failed, even if a retry succeeded. Send it together with `attempts`."""
    retries: Total = 0
    """Retries."""
    rejected: Total = 0
    """Calls stopped by a circuit breaker or a limit."""
    timeouts: Total = 0
    """Attempts that timed out."""
    succeeded: Total | None = None
    """Calls whose last answer was a success, such as 2xx or 3xx. Without it, each call counts as one that isn't among
    `failures`, `refused` or `not_found`.
    """
    refused: Total | None = None
    """Calls whose last answer was 401, 403 or 429, or GraphQL's `FORBIDDEN` or `UNAUTHENTICATED`."""
    not_found: Total | None = None
    """Calls whose last answer was 404."""
    credential_failures: Total | None = None
    """Calls that weren't sent, because the service couldn't get its own credentials. They are among `calls` and
    `failures`, but are no attempts.
    """
    latency: LatencyReport | None = None
    """The duration of calls, without rejected ones."""
    whole_calls: WholeCallsReport | None = None
    """What proposed timeouts rest on."""


class ShareReport(Shape):
    """A request for a share of a contract's limits. Only sent if its settings have `shared_by_instances`."""

    calls_per_minute: int | None = Field(default=None, ge=1, le=60_000_000)
    """`requests_per_minute`, or 60 times `burst_per_second` if that is less."""
    daily_quota: int | None = Field(default=None, ge=1, le=10_000_000_000)
    """The quota in the settings."""
    quota_time_zone: TimeZone | None = None
    """The time zone in the settings. Only sent if they have one."""
    demand: Total
    """How often an attempt has asked the limits for room since the instance started."""
    sent: Total
    """How often they allowed it."""
    share_ppm: int | None = Field(default=None, ge=0, le=1_000_000)
    """The share in use. Null before the first one."""
    is_last: bool = False
    """True if the instance is stopping and returns its share."""


class MessageReport(Shape):
    """What one consumer group did with the messages of one topic since the instance started."""

    topic: str = Field(examples=["orders.events"])
    """The topic's name in the record."""
    group: str = Field(examples=["payment-workers"])
    """The consumer group."""
    processed: Total = 0
    """Messages whose effect was committed."""
    duplicates: Total = 0
    """Messages that were skipped, because their ID was known."""
    retried: Total = 0
    """Failed attempts after which a retry was due."""
    dead: Total = 0
    """Messages that became dead letters."""
    postponed: Total = 0
    """How often a message was put off without using a try."""
    stuck_seconds: Total | None = None
    """For how long every message has been put off. Absent if the last one wasn't."""
    stuck_on: str | None = Field(default=None, pattern="^[a-z_]{1,40}$", examples=["database"])
    """Why: `database`, `handler` (no tries are signed), `dead_letter` (no queue takes it) or `error`."""


class OwnUrlReport(Shape):
    """A contract whose calls don't take their URL from the settings."""

    origin: str | None = Field(default=None, examples=["https://payments.example.com"])
    """The scheme, host and port that they go to. Null if that isn't known. Text with more than that isn't stored."""
    differs: bool
    """True if the settings have an `endpoint`, and no call has gone there."""


class IntegrationReport(Shape):
    """An instance's status for one integration."""

    release: ReleaseNumber | None = None
    """The release it uses. Null if it uses its own default values."""
    content_hash: str | None = Field(default=None, pattern="^[0-9a-f]{64}$")
    """The `content_hash` of that release."""
    applied_at: Timestamp | None = None
    """When it was applied."""
    refused: RefusedRelease | None = None
    """A newer release that it refused."""
    breakers: dict[str, BreakerReport] = Field(default={}, max_length=50)
    """The circuit breakers by contract."""
    counters: dict[str, CounterReport] = Field(default={}, max_length=50)
    """The totals by contract."""
    own_urls: dict[str, OwnUrlReport] = Field(default={}, max_length=50)
    """The URLs that don't follow the settings, by contract."""
    shares: dict[str, ShareReport] = Field(default={}, max_length=50)
    """The requests for shares by contract."""
    messages: list[MessageReport] = Field(default=[], max_length=MAX_MESSAGE_COUNTS)
    """The totals by topic and group."""


class InstanceReport(Shape):
    """The status of a running process."""

    instance: str = Field(min_length=1, max_length=200, examples=["order-service-7c9f6-x2x4v"])
    """The name of the process. Together with `started_at`, it identifies the process, and must not change."""
    sdk: str = Field(min_length=1, max_length=200, examples=["python 0.1.0"])
    """The name and version of the SDK."""
    started_at: Timestamp
    """When the process started. Its totals count from then."""
    integrations: dict[str, IntegrationReport] = Field(max_length=200)
    """The status by integration."""
    unserved: dict[str, dict[str, CounterReport]] = Field(default={}, max_length=200)
    """Totals of the calls that had no settings, by the names of integration and contract that the service used. The
    contract's name may be empty.
    """


class ReportTaken(Shape):
    """The report was accepted. A client needn't read the fields `accepts_…`: the registry takes every part."""

    report_every_seconds: int = Field(ge=1)
    """When the next report is expected."""
    latency_buckets_ms: list[int]
    """The upper limits of the buckets in which `latency` is reported."""
    accepts_attempts: bool
    """Whether reports may contain `attempts` and `failed_attempts`."""
    accepts_caller_timeouts: bool
    """Whether reports may contain `caller_timeout_ms`."""
    accepts_refused: bool | None = None
    """Whether counters may contain `refused`. Only for a client with the feature `refused-calls`."""
    accepts_not_found: bool | None = None
    """Whether counters may contain `not_found`. Only for a client with the feature `not-found-calls`."""
    accepts_credential_failures: bool | None = None
    """Whether counters may contain `credential_failures`. Only for a client with the feature `credential-failures`."""
    accepts_whole_calls: bool | None = None
    """Whether reports may contain `whole_calls` and `unserved`. Only for a client with the feature `whole-calls`."""
    accepts_messages: bool | None = None
    """Whether reports may contain `messages`. Only for a client with the feature `message-retries`."""
    accepts_consumer_state: bool | None = None
    """Whether `messages` may say that a consumer is stuck, and a report of processed messages may name its `group`.
    Only for a client with the feature `consumer-state`.
    """
    warnings: list[str] | None = None
    """What was left out of the report, and why. Absent if nothing was."""
    shares: dict[str, dict[str, Share]] | None = None
    """The shares by integration and contract. Absent if the report asked for none."""
