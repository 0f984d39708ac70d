"""Section 3 of the document: what is called, how, and what each answer means."""

from typing import ClassVar, Literal

from .base import (
    Code,
    Day,
    Duration,
    Integer,
    Line,
    Part,
    Prose,
    Slug,
    Status,
    Url,
    UrlOrHost,
    YesNo,
    add_scheme,
    list_field,
    optional_field,
    plain_field,
)
from .classification import Classification
from .columns import MAX_COLUMNS, Column
from .deadlines import Deadline, NameDate
from .error_rows import ErrorRow, choose_rows, find_row
from .meanings import (
    BREAKS_ACCESS,
    BREAKS_READERS,
    BREAKS_RESPONSE,
    BREAKS_ROUTE,
    BREAKS_USERS,
    HARMLESS,
    NOT_COMPARED,
    Compared,
    OnChange,
    compare_by,
    if_replaced,
    once_stated,
)
from .overview import Criticality
from .policy import Policy
from .protocols import Protocol, Traits, get_traits
from .websockets import CloseCode, Frame, Resumption

AuthenticationType = Literal[
    "bearer_jwt",
    "api_key",
    "oauth2_client_credentials",
    "mtls",
    "basic",
    "openid_connect",
    "hmac_signature",
    "ssh_key",
    "managed_identity",
    "other",
    "none",
]
Method = Literal["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"]
GraphqlType = Literal["query", "mutation", "subscription"]
ParameterLocation = Literal["query", "path", "cookie"]
ParameterType = Literal["string", "integer", "number", "boolean", "array", "object"]
FileFormat = Literal["csv", "json", "ndjson", "xml", "parquet", "avro", "fixed_width", "edi"]
ExchangeType = Literal["direct", "topic", "fanout", "headers"]
Side = Literal["consumer", "provider"]
FileExpected = Literal["each_day", "each_run"]
Delimiter = Literal["comma", "semicolon", "tab", "pipe"]
_SOURCE_CHANGE = OnChange(added="harmless", changed=Compared("source"), removed=BREAKS_USERS)


class Authentication(Part):
    """How the consumer authenticates."""

    TITLE: ClassVar[str] = "Authentication"

    type: AuthenticationType | None = optional_field("oauth2_client_credentials", on_change=if_replaced(BREAKS_ACCESS))
    """The authentication method."""
    second_type: AuthenticationType | None = optional_field(
        "mtls",
        title="Second method",
        on_change=OnChange(added=BREAKS_ACCESS, changed=BREAKS_ACCESS, removed="harmless"),
    )
    """A method that is required as well."""
    details: Line | None = optional_field("HMAC-SHA256 of the timestamp and the body", on_change=HARMLESS)
    """How it works, if the type doesn't say enough."""
    header: Line | None = optional_field("Authorization: Bearer <token>", on_change=if_replaced(BREAKS_ACCESS))
    """The header that contains the credential."""
    scopes: tuple[Line, ...] = list_field(["payments:write"], on_change=compare_by("scopes"))
    """The scopes the credential needs."""
    token_endpoint: Url | None = optional_field(
        "https://auth.example.com/oauth2/token", address_of="provider", on_change=if_replaced(BREAKS_ACCESS)
    )
    """The URL that issues tokens (OAuth 2)."""
    token_lifetime: Duration | None = optional_field("PT1H", on_change=HARMLESS)
    """How long a token is valid."""
    rotation_period: Duration | None = optional_field("P90D", on_change=HARMLESS)
    """How often keys or secrets are replaced."""
    rotation_process: Prose | None = optional_field(
        "Two keys are valid for 24 hours; the platform team announces the change.", is_wording=True, on_change=HARMLESS
    )
    """Who replaces them, and how both sides coordinate it."""


class BaseUrl(Part):
    """The provider's address in one environment."""

    TITLE: ClassVar[str] = "Base URL"
    KEY: ClassVar[str | None] = "environment"

    environment: Slug | None = optional_field("production", refers_to="environments", on_change=HARMLESS)
    """The environment."""
    url: UrlOrHost | None = optional_field(
        "https://payments.example.com/v1", address_of="provider", on_change=if_replaced(Compared("base_url"))
    )
    """Paths are appended to it. It may begin with wss:// or amqps://, and be host:port for gRPC over TLS."""


class Header(Part):
    """A header of a request or a message."""

    TITLE: ClassVar[str] = "Header"
    KEY: ClassVar[str | None] = "name"

    name: Line | None = optional_field("X-Request-ID", on_change=HARMLESS)
    """The header's name."""
    value: Line | None = optional_field("a UUID, one per request", on_change=HARMLESS)
    """A fixed value, or a description of the value."""
    required: YesNo | None = optional_field(True, on_change=compare_by("input"))
    """Whether requests without this header are refused."""


class Parameter(Part):
    """A value in the query, the path or a cookie of a request."""

    TITLE: ClassVar[str] = "Parameter"
    KEY: ClassVar[str | None] = "name"

    name: Line | None = optional_field("currency", on_change=HARMLESS)
    """The parameter's name. In the path, the name in braces."""
    location: ParameterLocation | None = optional_field("query", on_change=compare_by("input"))
    """Where it is sent. Without a choice, in the query."""
    type: ParameterType | None = optional_field("string", on_change=compare_by("input"))
    """The type of its value."""
    required: YesNo | None = optional_field(True, on_change=compare_by("input"))
    """Whether requests without this parameter are refused."""
    description: Line | None = optional_field("An ISO 4217 code.", is_wording=True, on_change=HARMLESS)
    """What it means."""


class Response(Part):
    """A response with its body."""

    TITLE: ClassVar[str] = "Response"

    status: Status | None = optional_field(201, on_change=if_replaced(Compared("status")))
    """The HTTP status."""
    media_type: Line | None = optional_field("application/xml", on_change=compare_by("format"))
    """Only if the body is not application/json."""
    body_schema: Code | None = optional_field(
        '{"type": "object"}', widget="code", language="json", on_change=compare_by("schema")
    )
    """The body's JSON Schema (2020-12)."""
    body_example: Code | None = optional_field(
        '{"paymentId": "pay_1"}',
        widget="code",
        language="json",
        example_of="body_schema",
        on_change=compare_by("example"),
    )
    """An example of the body."""

    @property
    def item_key(self) -> str | None:
        """Responses are identified by their status."""
        return None if self.status is None else str(self.status)


class Deprecation(Part):
    """The provider's notice that an operation will end."""

    TITLE: ClassVar[str] = "Deprecation"
    ON_CHANGE = HARMLESS

    sunset: Day | None = plain_field("2027-03-31")
    """The last day on which it can be called."""
    successor: Line | None = plain_field("POST /v2/payments")
    """What to call instead."""

    @property
    def is_stated(self) -> bool:
        return bool(self.sunset or self.successor)


class Operation(Part):
    """An operation that the consumer can call."""

    TITLE: ClassVar[str] = "Operation"
    KEY: ClassVar[str | None] = "name"

    name: Slug | None = optional_field("create-payment", on_change=HARMLESS)
    """The name that services use. Without one, it follows from the method and the path."""
    method: Method | None = optional_field("POST", on_change=once_stated(BREAKS_ROUTE))
    """The HTTP method."""
    path: Line | None = optional_field(
        "/payments/{paymentId}", on_change=OnChange(added="harmless", changed=Compared("path"), removed=BREAKS_ROUTE)
    )
    """The path below the base URL, with parameters in braces."""
    webhook: Line | None = optional_field("paymentCaptured", on_change=HARMLESS)
    """Only for a webhook or callback: its name. It needs no path, because the receiver chooses the address."""
    operation_id: Line | None = optional_field("createPayment", title="Operation ID", on_change=HARMLESS)
    """Only if OpenAPI and generated code call it differently than its name. For GraphQL, its real name."""
    graphql_type: GraphqlType | None = optional_field(
        "query", title="GraphQL type", protocol="graphql", on_change=if_replaced(BREAKS_USERS)
    )
    """GraphQL: whether it reads, writes or subscribes."""
    summary: Line | None = optional_field(
        "Reserve the amount on the customer's card.", is_wording=True, on_change=HARMLESS
    )
    """What it does."""
    parameters: tuple[Parameter, ...] = list_field(on_change=compare_by("input"))
    """The parameters in the query, the path and cookies."""
    headers: tuple[Header, ...] = list_field(on_change=compare_by("input"))
    """The request headers."""
    request_media_type: Line | None = optional_field(
        "application/x-www-form-urlencoded", on_change=compare_by("format")
    )
    """Only if the request body is not application/json."""
    request_schema: Code | None = optional_field(
        '{"type": "object"}', widget="code", language="json", on_change=compare_by("schema")
    )
    """The request body's JSON Schema (2020-12)."""
    request_example: Code | None = optional_field(
        '{"orderId": "ord_1"}',
        widget="code",
        language="json",
        example_of="request_schema",
        on_change=compare_by("example"),
    )
    """An example of the request body."""
    responses: tuple[Response, ...] = list_field(on_change=once_stated(BREAKS_RESPONSE))
    """Successful responses."""
    error_responses: tuple[Response, ...] = list_field(on_change=HARMLESS)
    """The bodies of failures. What the consumer does after one belongs in the contract's error table."""
    deprecation: Deprecation = Deprecation()
    """Only if the provider will end it."""

    @property
    def graphql_title(self) -> str:
        """Such as "mutation chargeCard", or "" unless both parts are stated."""
        return f"{self.graphql_type} {self.operation_id}" if self.graphql_type and self.operation_id else ""


class Definition(Part):
    """Details that depend on the protocol. Fill in the part for this contract's protocol."""

    TITLE: ClassVar[str] = "Definition"

    proto: Code | None = optional_field(
        "service Stock { … }", widget="code", language="proto", protocol="grpc", on_change=_SOURCE_CHANGE
    )
    """gRPC: the .proto file with the service and its messages."""
    graphql: Code | None = optional_field(
        "type Query { … }",
        widget="code",
        language="graphql",
        title="GraphQL",
        protocol="graphql",
        on_change=_SOURCE_CHANGE,
    )
    """GraphQL: the schema, or the queries and mutations that are used."""
    frames: tuple[Frame, ...] = list_field(protocol="websocket", on_change=once_stated(BREAKS_USERS))
    """WebSocket: the frames sent by either side."""
    heartbeat_interval_ms: Integer | None = optional_field(
        30_000, ge=1, le=86_400_000, protocol="websocket", on_change=NOT_COMPARED
    )
    """WebSocket: the time between two heartbeats."""
    heartbeat_timeout_ms: Integer | None = optional_field(
        10_000, ge=1, le=86_400_000, protocol="websocket", on_change=NOT_COMPARED
    )
    """WebSocket: how long a heartbeat may stay unanswered before the connection counts as lost."""
    heartbeat_frame: Line | None = optional_field("HEARTBEAT", protocol="websocket", on_change=NOT_COMPARED)
    """WebSocket: only if the heartbeat is one of the frames, and not the protocol's own ping."""
    resumption: Resumption | None = optional_field(
        "replayed", protocol="websocket", on_change=once_stated("not_compared")
    )
    """WebSocket: what becomes of the frames that were missed while the connection was down."""
    resume_from: Line | None = optional_field(
        "the last sequence number", protocol="websocket", on_change=once_stated("not_compared")
    )
    """WebSocket: what the consumer sends to continue where it stopped."""
    close_codes: tuple[CloseCode, ...] = list_field(protocol="websocket", on_change=once_stated("not_compared"))
    """WebSocket: what the consumer does after each close code."""
    exchange: Line | None = optional_field("orders", protocol="amqp", on_change=once_stated(BREAKS_READERS))
    """AMQP: the exchange that messages are published to."""
    exchange_type: ExchangeType | None = optional_field("topic", protocol="amqp", on_change=once_stated(BREAKS_READERS))
    """AMQP: how the exchange routes messages."""
    routing_key: Line | None = optional_field("order.*", protocol="amqp", on_change=once_stated(BREAKS_READERS))
    """AMQP: the routing key. For a topic exchange, a pattern: * matches one word, # any number of words."""
    message_headers: tuple[Header, ...] = list_field(protocol="amqp", on_change=HARMLESS)
    """AMQP: the message headers. A headers exchange routes by them."""
    file_pattern: Line | None = optional_field(
        "settlement-{date}.csv", protocol="file", on_change=if_replaced(BREAKS_READERS)
    )
    """Files: the file name, with placeholders such as {date}, strftime's %Y%m%d, or * for any text."""
    file_format: FileFormat | None = optional_field("csv", protocol="file", on_change=if_replaced(BREAKS_READERS))
    """Files: the format."""
    file_encoding: Line | None = optional_field("UTF-8", protocol="file", on_change=if_replaced(BREAKS_READERS))
    """Files: the character encoding."""
    delimiter: Delimiter | None = optional_field("semicolon", protocol="file", on_change=if_replaced(BREAKS_READERS))
    """Files: the separator between the fields of a CSV line."""
    location: Line | None = optional_field(
        "sftp://files.example.com/settlement/in",
        protocol="file",
        address_of="provider",
        on_change=if_replaced(BREAKS_READERS),
    )
    """Files: the folder or bucket that contains the files."""
    written_by: Side | None = optional_field("consumer", protocol="file", on_change=once_stated("not_compared"))
    """Files: the side that creates the files. For an upload, that is the consumer."""
    first_load: Line | None = optional_field("One year of history", protocol="file", on_change=HARMLESS)
    """Files: what is sent once, at the start."""
    bad_file: Line | None = optional_field("It is moved to /rejected", protocol="file", on_change=HARMLESS)
    """Files: what happens to a file that can't be processed."""
    columns: tuple[Column, ...] = list_field(
        protocol="file",
        max_length=MAX_COLUMNS,
        is_ordered=True,
        on_change=OnChange(added=Compared("new_column"), changed=BREAKS_READERS, removed=BREAKS_READERS),
    )
    """Files: the columns, in their order."""
    schedule: Line | None = optional_field("30 2 * * * Europe/Amsterdam", on_change=once_stated(Compared("schedule")))
    """When files are written or calls are made: cron, an ISO 8601 interval, or words such as daily at 02:30 UTC."""
    deadline: Deadline | None = optional_field(
        "04:00 Europe/Amsterdam", protocol="file", on_change=once_stated("not_compared")
    )
    """Files: a time with its time zone, which may be on the next business day, or 2 hours after each run."""
    holiday_calendar: Line | None = optional_field("GB-ENG", protocol="file", on_change=NOT_COMPARED)
    """Files: the country, region or market whose business days count, such as DE, GB-ENG, TARGET2 or NYSE."""
    file_expected: FileExpected | None = optional_field("each_run", protocol="file", on_change=NOT_COMPARED)
    """Files: whether each run has a deadline, or only the first run of each scheduled day."""
    date_in_name: NameDate | None = optional_field("the same day", protocol="file", on_change=NOT_COMPARED)
    """Files: a file only counts for a run with this date in its name, such as the same day or the previous day."""
    encryption: Line | None = optional_field(
        "PGP, with the reader's public key", protocol="file", on_change=NOT_COMPARED
    )
    """Files: how the content is encrypted."""
    completeness: Line | None = optional_field(
        "Renamed from *.partial; the trailer has the count", protocol="file", on_change=NOT_COMPARED
    )
    """Files: how the reader knows that a file is complete."""
    acknowledgement: Line | None = optional_field(
        "A file *.ack in /out, within an hour", protocol="file", on_change=NOT_COMPARED
    )
    """Files: how the writer learns that a file was accepted."""


class Contract(Part):
    """How the consumer calls the provider."""

    TITLE: ClassVar[str] = "Contract"
    KEY: ClassVar[str | None] = "name"

    name: Slug | None = optional_field("payments-api", on_change=HARMLESS)
    """The contract's name. Services fetch their settings by this name."""
    protocol: Protocol | None = optional_field("rest", on_change=once_stated(BREAKS_USERS))
    """The protocol."""
    protocol_name: Line | None = optional_field(
        "HL7 v2 over MLLP", protocol="other", on_change=once_stated("not_compared")
    )
    """What the protocol is called, if it is none of the choices."""
    consumer: Slug | None = optional_field(
        "order-service", names_system="consumer", on_change=once_stated(BREAKS_USERS)
    )
    """The system that calls or reads."""
    provider: Slug | None = optional_field(
        "payment-service", names_system="provider", on_change=once_stated(BREAKS_USERS)
    )
    """The system that responds or publishes."""
    through: Slug | None = optional_field(
        "edge-gateway", title="Gateway or middleware", names_system="middleware", on_change=once_stated("not_compared")
    )
    """The system of the catalog that this contract's traffic passes through. It gets no rights, and doesn't sign."""
    address: Line | None = optional_field(
        "mllp://lab.example.com:6661", address_of="provider", on_change=once_stated("not_compared")
    )
    """Where the provider is reached, with any scheme. Only people read it: nothing calls it."""
    idempotent: YesNo | None = optional_field(True, on_change=HARMLESS)
    """Idempotent means that the same request or file can be sent twice without harm."""
    idempotent_by_nature: YesNo | None = optional_field(True, title="Idempotent by its nature", on_change=HARMLESS)
    """Whether the SDKs also repeat each listed POST and PATCH of an idempotent contract that names no header."""
    retries_only_queries: YesNo | None = optional_field(
        True, title="Retry queries, never mutations", protocol="graphql", on_change=HARMLESS
    )
    """GraphQL: no key allows the retry of a mutation, and no path selects settings. The editor doesn't offer it."""
    idempotency_header: Line | None = optional_field("Idempotency-Key", on_change=HARMLESS)
    """The header that carries the idempotency key."""
    idempotency_key_lifetime: Duration | None = optional_field("P1D", on_change=HARMLESS)
    """How long the provider remembers a key."""
    expected_requests_per_minute: Integer | None = optional_field(120, ge=0, le=10_000_000, on_change=HARMLESS)
    """Calls per minute on a normal working day. A circuit breaker that needs more calls than this never opens."""
    classification: Classification | None = optional_field("personal", title="Data classification", on_change=HARMLESS)
    """The most sensitive data that is sent in either direction."""
    fallback: Prose | None = plain_field(
        "The order is accepted, and the payment is requested again at night.", is_wording=True, on_change=HARMLESS
    )
    """What the consumer does when the last retry has failed."""
    criticality: Criticality | None = optional_field("low", on_change=HARMLESS)
    """Only if it is lower than that of the integration. It determines how complete this contract must be."""
    rto: Duration | None = optional_field("PT4H", title="RTO (acceptable downtime)", on_change=HARMLESS)
    """Only if it differs from that of the integration."""
    rpo: Duration | None = optional_field("PT1H", title="RPO (maximum data loss)", on_change=HARMLESS)
    """Only if it differs from that of the integration."""
    authentication: Authentication = Authentication()
    """How the consumer authenticates."""
    base_urls: tuple[BaseUrl, ...] = list_field(title="Base URLs", on_change=HARMLESS)
    """The provider's address in each environment."""
    operations: tuple[Operation, ...] = list_field(on_change=once_stated(BREAKS_USERS))
    """The operations, with headers and bodies."""
    definition: Definition = Definition()
    """Details that depend on the protocol."""
    errors: tuple[ErrorRow, ...] = list_field(on_change=HARMLESS)
    """What the consumer does after each kind of error."""
    policy: Policy = Policy()
    """Retries, circuit breaker, rate limits and timeouts."""

    @property
    def traits(self) -> Traits:
        return get_traits(self.protocol)

    @property
    def is_graphql(self) -> bool:
        """Whether the SDKs tell queries from mutations, and count errors in an answer with status 200."""
        return self.traits.operation == "graphql"

    @property
    def ignores_paths_and_keys(self) -> bool:
        """Whether "Retry queries, never mutations" is signed, so that neither makes a call safe to repeat."""
        return self.is_graphql and bool(self.retries_only_queries)

    def find_endpoint(self, environment: str) -> str | None:
        """Return the provider's URL in an environment."""
        for base_url in self.base_urls:
            if base_url.environment == environment and base_url.url:
                return add_scheme(base_url.url)
        return None

    @property
    def applied_errors(self) -> tuple[ErrorRow, ...]:
        """For each status, the row that repeats least. Clients don't read the provider's codes."""
        return choose_rows(self.errors, self.policy.retry.retry_on_statuses)

    def find_error_row(self, status: int) -> ErrorRow | None:
        """Return the row of the error table that applies to `status`."""
        return find_row(self.applied_errors, status)
