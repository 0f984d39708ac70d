"""Request and response types for live settings, releases, overrides and instances."""

from datetime import datetime
from typing import Annotated, Any, Literal

from pydantic import Field

from api.shapes import Page, Reason, ReleaseKind, ReleaseNumber, SeenRelease, Shape, Text, Timestamp, Uptake
from registry.design.record.error_rows import ErrorRow
from registry.design.record.policy import CircuitBreaker, RateLimit, Retry, RetryBudget, Timeouts
from registry.design.record.topics import MessageRetry
from registry.design.record.websockets import CloseAction, Resumption
from registry.releases.plans.state import RolloutOptions


class LiveCircuitBreaker(CircuitBreaker):
    """The circuit breaker's settings, and whether an override forces its state."""

    forced: Literal["open", "closed"] | None = None
    """Kept open (no calls) or closed (all calls) by an override. Absent if the circuit breaker works normally."""


class OperationSettings(Shape):
    """The settings for the calls of one operation."""

    name: str | None = None
    """The name of the operation."""
    method: str | None = None
    """The HTTP method. Absent if every method matches."""
    path: str = Field(examples=["/payments/{paymentId}"])
    """The path below the endpoint. A parameter in braces matches any text without a slash."""
    idempotent: bool | None = None
    """True if a call may be repeated even without a key, false if it must never be repeated."""
    retry: Retry | None = None
    """Replaces the contract's retry settings."""
    timeouts: Timeouts | None = None
    """Replaces the contract's timeouts."""


class OtherOperation(Shape):
    """An operation that has the settings of its contract."""

    method: str | None = None
    """The HTTP method. Absent if every method matches."""
    path: str = Field(examples=["/reports/{id}/status"])
    """The path below the endpoint."""


class ConnectionSettings(Shape):
    """A connection that stays open."""

    url: str | None = None
    """The base URL in this environment, unless it is HTTP."""
    heartbeat_interval_ms: int | None = None
    """The time between two heartbeats."""
    heartbeat_timeout_ms: int | None = None
    """How long a heartbeat may stay unanswered."""
    heartbeat_frame: str | None = None
    """The frame that is sent instead of a ping."""
    resumption: Resumption | None = None
    """What becomes of missed frames."""
    resume_from: str | None = None
    """What the consumer sends to continue where it stopped."""
    close_codes: dict[str, CloseAction] | None = None
    """What to do after each close code."""


class GraphqlOperationSettings(Shape):
    """The settings for the calls of one GraphQL operation."""

    name: str | None = None
    """The name of the operation in the record."""
    type: str | None = Field(default=None, examples=["query"])
    """Query, mutation or subscription. Absent if every type matches."""
    operation_name: str | None = None
    """Matches an operation with this name."""
    root_field: str | None = None
    """Matches an operation with only this root field, unless its name matches another entry."""
    idempotent: bool | None = None
    """False if it must never be repeated, even as a query."""
    retry: Retry | None = None
    """Replaces the contract's retry settings."""
    timeouts: Timeouts | None = None
    """Replaces the contract's timeouts."""


class GraphqlSettings(Shape):
    """The settings for a client that reads GraphQL requests and answers."""

    retries_only_queries: bool
    """If true, never repeat a mutation. The contract then has no key, and `idempotent` is false."""
    operations: list[GraphqlOperationSettings] | None = None
    """Operations with settings of their own."""
    caller_error_codes: list[str] | None = None
    """An answer whose first error has one of these codes is the caller's mistake. Don't count it as failed."""


class ContractSettings(Shape):
    """The settings for one contract. Fields that the design doesn't set are absent."""

    protocol: str | None = None
    """The protocol."""
    consumer: str | None = None
    """The system that calls."""
    provider: str | None = None
    """The system that responds."""
    endpoint: str | None = None
    """The base URL in this environment. It is always HTTP: for a WebSocket, that of the opening request."""
    connection: ConnectionSettings | None = None
    """For WebSocket and AMQP: the values that the service's own code applies."""
    idempotent: bool | None = None
    """Whether repeating a call has no further effect."""
    idempotency_header: str | None = None
    """The header that carries the idempotency key."""
    retry: Retry | None = None
    """Retry settings. `delays_ms` has one delay per retry for every strategy."""
    retry_budget: RetryBudget | None = None
    """How many retries all calls of an instance may make together."""
    circuit_breaker: LiveCircuitBreaker | None = None
    """When calls are stopped."""
    rate_limit: RateLimit | None = None
    """How many requests are allowed."""
    timeouts: Timeouts | None = None
    """How long to wait."""
    errors: list[ErrorRow] | None = None
    """What to do after each kind of error."""
    operations: list[OperationSettings] | None = None
    """Operations with settings of their own. The first one that matches a call applies."""
    streams: list[str] | None = None
    """The paths of streaming gRPC methods, or the names of subscriptions. A call's timeouts aren't meant for them."""
    other_operations: list[OtherOperation] | None = None
    """Operations whose path ends like one in `operations`. Only a client that guesses by a path's ending needs them."""
    graphql: GraphqlSettings | None = None
    """Only for GraphQL, and only if the record has such settings. Read its requests and answers also without these."""


class TopicSettings(Shape):
    """The settings for one topic."""

    broker: str | None = None
    """The broker that hosts it."""
    kind: str | None = None
    """The type."""
    key: str | None = None
    """The message key."""
    dead_letter: str | None = None
    """The topic or queue for messages that could not be processed."""
    ordering: str | None = None
    """The guaranteed order."""
    ordering_scope: str | None = None
    """Where the order applies."""
    deduplication_window: str | None = Field(default=None, examples=["P7D"])
    """How long consumers remember processed messages, as an ISO 8601 duration."""
    retry: MessageRetry | None = None
    """When a failed message is tried again. `delays_ms` has one delay per retry for every strategy."""


class TracingSettings(Shape):
    """How calls are traced."""

    headers: list[str] | None = None
    """Headers to pass on."""
    sampling_percent: str | None = Field(default=None, examples=["10"])
    """The percentage of calls to trace, as decimal text."""


class AfterOverride(Shape):
    """What applies when an override ends."""

    contracts: dict[str, ContractSettings]
    """The whole settings of each overridden contract, without the override."""


class LiveOverride(Shape):
    """A temporary override included in these settings."""

    id: int = Field(ge=1)
    """The ID of the override."""
    reason: str
    """Why it was created."""
    expires_at: datetime
    """When it ends. The design's settings then follow in a new release."""
    afterwards: AfterOverride | None = None
    """For a client that can't read its settings at `expires_at`. Absent in releases made before 0.8.0."""


class LiveRollout(Shape):
    """A version that some instances use first. They use these fields instead of those of the release."""

    instances: list[str]
    """The instances, each as the first 16 hexadecimal digits of the SHA-256 of its name."""
    revision: str
    """The new version."""
    content_hash: str = Field(pattern="^[0-9a-f]{64}$")
    """The SHA-256 of that version. The instances report it."""
    contracts: dict[str, ContractSettings]
    """The contracts by name."""
    topics: dict[str, TopicSettings]
    """The topics by name."""
    tracing: TracingSettings
    """How calls are traced."""


class LiveSettings(Shape):
    """The settings of an integration in one environment."""

    integration: str
    """The slug of the integration."""
    environment: str
    """The slug of the environment."""
    release: int = Field(ge=1)
    """The release number. It increases within an environment and is never reused."""
    revision: str = Field(examples=["1.0"])
    """The approved version."""
    content_hash: str = Field(pattern="^[0-9a-f]{64}$")
    """The SHA-256 of that version, which was signed."""
    epoch: int = Field(ge=1)
    """Increased after a restore from backup. Only then can a release number be lower than before."""
    published_at: datetime
    """When it was released."""
    contracts: dict[str, ContractSettings]
    """The contracts by name."""
    topics: dict[str, TopicSettings]
    """The topics by name."""
    tracing: TracingSettings
    """How calls are traced."""
    override: LiveOverride | None = None
    """The override that is included. Absent if there is none."""
    rollout: LiveRollout | None = None
    """The running rollout. Absent if there is none. Clients can ignore it."""


class AllLiveSettings(Shape):
    """The settings of all integrations of a system in one environment."""

    system: str
    """The token's system."""
    environment: str
    """The token's environment."""
    integrations: dict[str, LiveSettings]
    """The settings by integration."""


class DialectLoss(Shape):
    """A difference between the settings and what the library does."""

    path: str = Field(examples=["contracts[payments-api].retry.jitter"])
    """The path in the settings."""
    said: str = Field(examples=["Jitter: Full"])
    """The value in the settings."""
    instead: str = Field(examples=["gRPC waits 80 to 120 % of it."])
    """What the library does, or what your code has to do."""
    severity: Literal["error", "warning", "hint"]
    """An error if the library refuses the value and the file has the nearest one. Otherwise a warning."""


class DialectLosses(Shape):
    """The differences of a dialect."""

    dialect: str = Field(examples=["dotnet"])
    """The name of the dialect."""
    applies: Literal["live", "restart"]
    """When the library applies a new file."""
    level: Literal["supported", "basic"]
    """Supported dialects write new settings where the library has them. Basic ones report them as losses."""
    tested: bool
    """Whether the registry's tests run the file in the real program."""
    how: str
    """How to use the file."""
    release: int = Field(ge=1)
    """The release that was converted."""
    losses: list[DialectLoss]
    """The differences, the most severe first."""


class EvaluationAsked(Shape):
    """A request by an OpenFeature client."""

    context: dict[str, Any] | None = None
    """The evaluation context. It doesn't affect the value."""


class Evaluation(Shape):
    """A setting in the format of OpenFeature."""

    key: str = Field(examples=["orders-to-payments.payments-api.retry.max_retries"])
    """The requested key."""
    value: Any
    """The whole document, a contract, a part of it, or a single value."""
    reason: Literal["STATIC"]
    """Always static: every client with this token gets the same value."""
    variant: str = Field(examples=["release-17"])
    """The release."""
    metadata: dict[str, str | int]
    """The release, the version, its content hash and the environment."""


class EventStream(Shape):
    """A stream of changes."""

    type: Literal["sse"]
    """The type: server-sent events."""
    url: str
    """The URL. It needs the same token."""
    inactivityDelaySec: int
    """After how many idle seconds the client may close the stream."""


class Evaluations(Shape):
    """All settings of a system."""

    flags: list[Evaluation]
    """The settings by integration and contract."""
    metadata: dict[str, str]
    """The system and the environment."""
    eventStreams: list[EventStream]
    """Always empty. Poll with the ETag instead."""


class DiscoveryAsked(Shape):
    """A discovery request by Envoy."""

    version_info: str = ""
    """The version that Envoy currently uses."""
    node: dict[str, Any] = Field(default_factory=dict)
    """The Envoy instance. `id` identifies it."""
    resource_names: list[str] = Field(default_factory=list)
    """The requested resources. Default: all."""
    type_url: str = ""
    """The type of the resources."""
    response_nonce: str = ""
    """The response that this request acknowledges or refuses."""
    error_detail: dict[str, Any] | None = None
    """Why Envoy refused that response."""


class Discovered(Shape):
    """The resources for Envoy."""

    version_info: str = Field(examples=["17-6d0c1f2a3b4c5d6e"])
    """The release, and a hash of the resources."""
    resources: list[dict[str, Any]]
    """The resources as Envoy messages."""
    type_url: str
    """The type of the resources."""
    nonce: str
    """The ID of this response."""
    control_plane: dict[str, str]
    """The server that responds."""


class Release(Shape):
    """The settings of a version in one environment."""

    environment: str
    """The slug of the environment."""
    number: int = Field(ge=1)
    """The release number in that environment."""
    etag: str
    """The ETag that services receive."""
    revision: str
    """The version it was made from."""
    content_hash: str = Field(pattern="^[0-9a-f]{64}$")
    """The SHA-256 of that version, which was signed."""
    kind: ReleaseKind
    """How the release was created."""
    reason: str
    """The reason, if one was given."""
    override: int | None
    """The override that is included."""
    override_patch: dict[str, Any] | None = None
    """What remains of the override's patch, if a part of it didn't fit a version, or an operation was renamed."""
    released_by: str
    """The username of the person who released or scheduled it. Empty if the registry did, such as for an expiry."""
    released_at: datetime
    """When it was released."""
    page: str
    """The console page that shows its changes."""


class ReleasePage(Page):
    """A page of releases."""

    items: list[Release]
    """The releases, newest first."""


class PlannedStep(Shape):
    """A request that can be bound to its plan."""

    plan: str | None = Field(default=None, pattern="^[0-9a-f]{64}$")
    """The `digest` of the plan that you read. If the effect has changed since, the response is 409. Without it, so is
    the response to a release that drops a contract in use or undoes a rollback.
    """


class RollBack(PlannedStep):
    """The release to return to."""

    environment: Text
    """The slug of the environment."""
    to: ReleaseNumber
    """The number of the older release."""
    reason: Reason
    """Why. It is stored with the release."""
    seen: SeenRelease
    """The number of the current release, as you know it. If it has changed, the response is 409."""


class Promotion(PlannedStep):
    """The environment to release in."""

    environment: Text
    """The slug of an environment that is released by promotion."""
    revision: str | None = Field(default=None, pattern=r"^[0-9]{1,4}\.[0-9]{1,4}$", examples=["1.2"])
    """The version that you checked. If the previous environment serves another one, the response is 409."""
    reason: Reason = ""
    """The reason, if any."""
    seen: SeenRelease
    """The number of the current release there, or 0 if there is none. If it has changed, the response is 409."""


class VersionStep(PlannedStep):
    """A request about a version in an environment."""

    environment: Text
    """The slug of the environment."""
    revision: str = Field(pattern=r"^[0-9]{1,4}\.[0-9]{1,4}$", examples=["1.2"])
    """An approved version."""
    reason: Reason = ""
    """The reason, if any."""
    seen: SeenRelease
    """The number of the current release there, or 0 if there is none. If it has changed, the response is 409."""


class Publication(VersionStep):
    """A version to release now."""


class NewSchedule(VersionStep):
    """A version to release later."""

    due_at: Timestamp = Field(strict=False)
    """When to release it: a time with its zone, within 92 days."""


class EndOfSchedule(PlannedStep):
    """A request to cancel a scheduled release."""

    note: Reason = ""
    """An optional comment."""


class NewOverride(PlannedStep):
    """Temporary policy values."""

    environment: Text
    """The slug of the environment."""
    patch: dict[str, Any] = Field(
        examples=[{"contracts": {"payments-api": {"retry": {"max_retries": 0}, "circuit_breaker": {"forced": "open"}}}}]
    )
    """A JSON merge patch of the policies, by contract."""
    reason: Reason
    """Why. Everyone can read it."""
    minutes: int = Field(default=60, strict=True)
    """The duration, up to 480 minutes."""
    seen: SeenRelease
    """The number of the current release, as you know it. If it has changed, the response is 409."""


class OverrideExtension(PlannedStep):
    """A request to keep an override's values for longer."""

    minutes: int = Field(default=60, strict=True)
    """How long it lasts from now, up to 480 minutes. It has to end at least a minute later than before."""
    reason: Reason = ""
    """Why. Default: the override's reason."""


class EndOfOverride(PlannedStep):
    """A request to end an override early."""

    note: Reason = ""
    """An optional comment."""


class Override(Shape):
    """Temporary values that replace the design's."""

    id: int
    """The ID of the override."""
    environment: str
    """The slug of the environment."""
    patch: dict[str, Any]
    """The changed values, by contract."""
    reason: str
    """Why it was created."""
    begun_by: str
    """The username of the person who created it."""
    begun_at: datetime
    """When it started."""
    expires_at: datetime
    """When it ends automatically."""
    original: int | None = None
    """For an extension, the ID of the first override of its chain."""
    ended_at: datetime | None
    """When it ended. Null while it is active."""
    ended_by: str | None
    """The username of the person who ended it early."""
    end_note: str
    """The comment given when it was ended."""
    reviewed_at: datetime | None
    """When it was reviewed afterwards."""
    reviewed_by: str | None
    """The username of the reviewer, who is never the person who created it."""


class Overrides(Shape):
    """The overrides of an integration."""

    items: list[Override]
    """The overrides, newest first."""


class NewRollout(PlannedStep):
    """A version to release gradually."""

    environment: Text
    """The slug of the environment."""
    revision: str = Field(pattern=r"^[0-9]{1,4}\.[0-9]{1,4}$", examples=["1.2"])
    """An approved version."""
    percent: int = Field(default=RolloutOptions().percent, strict=True)
    """The share of instances that get it first, from 1 to 50. It is rounded up to whole instances."""
    minutes: int = Field(default=RolloutOptions().minutes, strict=True)
    """How long they are watched, from 2 to 1,440 minutes."""
    tolerance_percent: int = Field(default=RolloutOptions().tolerance_percent, strict=True)
    """By how many percentage points their error rate may exceed that of the others, from 0 to 50."""
    confirmed_contracts: list[Annotated[str, Field(pattern=r"^[^\x00]{1,100}$")]] = Field(default=[], max_length=50)
    """Contracts in use that the version may drop. If it drops others, the response is 409, unless you send `plan`."""
    reason: Reason = ""
    """The reason, if any."""
    seen: SeenRelease
    """The number of the current release, as you know it. If it has changed, the response is 409."""


class EndOfRollout(PlannedStep):
    """A request to end a rollout early."""

    note: Reason = ""
    """An optional comment."""


class RolloutGroup(Shape):
    """The instances that use one version during a rollout."""

    revision: str
    """The version."""
    instances: int
    """The number of instances at the start."""
    calls: int
    """Their attempts, including rejected ones."""
    errors: int
    """The attempts that failed, or that a circuit breaker or a rate limit rejected."""
    succeeded: int
    """The calls that got a success, such as 2xx or 3xx."""


class Rollout(Shape):
    """A gradual release."""

    id: int
    """The ID of the rollout."""
    environment: str
    """The slug of the environment."""
    release: int
    """The number of the release that started it."""
    state: Literal["running", "completed", "rolled_back", "replaced"]
    """Whether it is running, or how it ended. Any other release replaces it."""
    new: RolloutGroup
    """The instances with the new version."""
    previous: RolloutGroup
    """The other instances."""
    tolerance_percent: int
    """By how many percentage points the error rate may be higher with the new version."""
    reason: str
    """The reason, if one was given."""
    started_by: str
    """The username of the person who started it."""
    started_at: datetime
    """When it started."""
    due_at: datetime
    """When all instances get the version, unless it is rolled back."""
    ended_at: datetime | None
    """When it ended. Null while it is running."""
    ended_by: str | None
    """The username of the person who ended it early."""
    end_note: str
    """Why it ended."""


class Rollouts(Shape):
    """The rollouts of an integration."""

    items: list[Rollout]
    """The rollouts, newest first."""


class Scheduled(Shape):
    """A scheduled release."""

    id: int
    """The ID of the schedule."""
    revision: str
    """The version that will be released."""
    due_at: datetime
    """When it will be released."""
    reason: str
    """The reason, if one was given."""
    scheduled_by: str
    """The username of the person who scheduled it."""


class Schedule(Scheduled):
    """A scheduled release, and what became of it."""

    environment: str
    """The slug of the environment."""
    state: Literal["waiting", "released", "cancelled", "refused"]
    """Whether it is waiting, or how it ended."""
    outcome_note: str
    """Why it was cancelled or refused."""
    release: int | None
    """The number of the release that it made."""


class BoardLine(Shape):
    """The live status of one environment."""

    environment: str
    """The slug of the environment."""
    promoted_from: str | None
    """The environment that has to serve a version first. Null if versions are released on approval."""
    release: Release | None
    """The release that is served. Null if there is none."""
    instances: dict[Uptake, int]
    """The number of instances in each state. Empty if none report."""
    override: Override | None
    """The active override."""
    scheduled: Scheduled | None
    """The scheduled release."""
    rollout: int | None
    """The ID of the running rollout."""


class Board(Shape):
    """The live status of an integration."""

    approved: str | None
    """The version in force."""
    environments: list[BoardLine]
    """The environments, from development to production."""
