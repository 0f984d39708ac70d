"""The base of all dialects: reads the settings of a contract, and records what a library cannot express."""

from collections.abc import Callable, Container, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from ipaddress import ip_address
from typing import Any, Literal
from urllib.parse import quote, urlsplit

from registry.design.phrases import format_count, join_first
from registry.design.record import labels
from registry.design.record.durations import format_waits
from registry.design.record.error_rows import ErrorRow
from registry.design.record.findings import Severity
from registry.design.record.policy import LIMITS_BY_ACTION, LIVE_PARTS, OPERATION_PARTS
from registry.design.record.protocols import Traits, get_traits, list_protocols
from registry.design.record.retried_failures import UNAVAILABLE, combine_retried, name_ranges

Settings = Mapping[str, Any]
"""The settings of one integration in one environment, in the format in which they are served."""

WAIT_SETTINGS = ("strategy", "base_delay_ms", "multiplier", "max_delay_ms")
"""The values from which the waits are calculated. A dialect that uses `delays_ms` has covered them."""
NOT_FOR_LIBRARIES = {
    "circuit_breaker.alert_after_seconds",
    "rate_limit.provider_requests_per_minute",
    "rate_limit.provider_limit_is_shared",
}
"""Settings for users and alerting, which no library has to support."""
TRIGGERS = ("failure_percent", "consecutive_failures", "slow_calls_percent", "slow_call_threshold_ms")
"""The settings that open a circuit breaker."""
HTTP = list_protocols(lambda traits: traits.is_http)
HTTP_AND_GRPC = list_protocols(lambda traits: traits.is_call)
CA_BUNDLE = "/etc/ssl/certs/ca-certificates.crt"
"""The system's certificate authorities on Debian, Ubuntu and Alpine, and in the official images of the proxies."""
MAX_NAMED_PATHS = 5
NAME_SEPARATOR = "--"
"""Stands between the integration and the contract in a unique name."""
ORDER = [f"{part}.{name}" for part, kind in LIVE_PARTS.items() for name in kind.model_fields]
SEVERITY_ORDER = list(Severity)
MEDIA_TYPES = {".json": "application/json", ".yaml": "application/yaml", ".yml": "application/yaml"}


@dataclass(frozen=True, slots=True)
class Loss:
    """A setting that a library does not follow exactly."""

    path: str
    """The path of the setting."""
    stated_value: str
    """The value in the settings, in words."""
    instead: str
    """What the library does instead, or what the user's code has to do."""
    severity: Severity
    """Error: the library refuses the value. Warning: it behaves differently. Hint: almost the same, or the user's code
    has to do it.
    """

    @property
    def contract(self) -> str:
        """The name of the contract, or an empty string for settings outside the contracts."""
        head, _, rest = self.path.partition("[")
        return rest.rpartition("]")[0] if head == "contracts" else ""

    @property
    def about(self) -> str:
        """A short name of the part or value."""
        local_path = self.path.rpartition("].")[2]
        if local_path == self.path:
            return self.contract or labels.format_field(local_path)
        part, _, name = local_path.rpartition(".")
        return f"{labels.format_field(name)} timeout" if part.endswith("timeouts") else labels.format_field(name)


@dataclass(frozen=True, slots=True)
class Rendering:
    text: str
    losses: tuple[Loss, ...]


@dataclass(frozen=True, slots=True)
class Dialect:
    """The configuration format of a library or proxy."""

    name: str
    label: str
    ending: str
    applies: Literal["live", "restart"]
    """Whether changes apply immediately or after a restart."""
    how: str
    """How to load the configuration and what that does, in one sentence."""
    write: Callable[[Settings], Rendering]
    is_supported: bool = False
    """Whether new settings are added to this dialect. Other dialects report them as losses."""
    is_tested: bool = True
    """Whether the registry's tests run the file in the real program."""
    shares_names: bool = True
    """False if code loads each file by itself, so that two files may have the same names."""
    beside_others: str = ""
    """How the file collides with other configuration, whatever its names are."""

    @property
    def level(self) -> str:
        """What a person who chooses it can expect."""
        if not self.is_tested:
            return "untested"
        if self.is_supported:
            return "supported"
        return "basic"

    @property
    def media_type(self) -> str:
        return MEDIA_TYPES.get(self.ending, "text/plain")


@dataclass(slots=True)
class Contract:
    """The settings of one contract. Records which of them a dialect has used, and which it cannot express."""

    name: str
    settings: Mapping[str, Any]
    losses: list[Loss] = field(default_factory=list)
    handled: set[str] = field(default_factory=set)
    """The paths that the dialect has dealt with. `finish` reports the other stated ones as losses."""
    operations: dict[str, Contract] = field(default_factory=dict)
    """The operations that the dialect has written, by name."""
    shadowed: list[Contract] = field(default_factory=list)
    """The contracts whose calls get this one's settings, because the dialect can't tell them apart."""

    @property
    def pointer(self) -> str:
        return f"contracts[{self.name}]"

    @property
    def short_name(self) -> str:
        """The name in the design. In a file with unique names, `name` also has the integration."""
        return str(self.settings.get("short_name", self.name))

    @property
    def protocol(self) -> str:
        return str(self.settings.get("protocol", "rest"))

    @property
    def traits(self) -> Traits:
        return get_traits(self.protocol)

    def peek(self, path: str) -> Any:
        """Return a value without marking it as used, or None if it is not stated."""
        part, _, name = path.partition(".")
        section = self.settings.get(part)
        return section.get(name) if name and isinstance(section, Mapping) else section

    def take(self, path: str) -> Any:
        """Return a value and mark it as used, because the dialect expresses it exactly."""
        self.handled.add(path)
        return self.peek(path)

    def lose(self, path: str, instead: str, severity: Severity = Severity.WARNING, *, designed: str = "") -> None:
        """Record a loss for a value that the dialect cannot express exactly. Missing values cause no loss.

        `instead` says what the library does. `designed` replaces the usual description of the stated value.
        """
        self.handled.add(path)
        value = self.peek(path)
        if value is None or value == []:
            return
        if path.endswith("retry.delays_ms"):
            designed = designed or f"Waits: {format_waits(self.waits) or 'none'}"
        if path == "retry.retry_on_statuses":
            designed = designed or f"{labels.format_field('retry_on_statuses')}: {', '.join(name_ranges(value))}"
        description = designed or (
            f"{labels.format_field(path.rpartition('.')[2])}: {labels.format_setting(path.rpartition('.')[2], value)}"
        )
        # A later loss for the same value is more precise, and replaces the earlier one.
        pointer = f"{self.pointer}.{path}"
        self.losses = [loss for loss in self.losses if loss.path != pointer]
        self.losses.append(Loss(pointer, description, instead, severity))

    def is_lost(self, path: str) -> bool:
        return any(loss.path == f"{self.pointer}.{path}" for loss in self.losses)

    def assume(self, path: str, instead: str, designed: str) -> None:
        """Record a value that the library assumes because the settings do not state one."""
        self.losses.append(Loss(f"{self.pointer}.{path}", designed, instead, Severity.WARNING))

    def note_default(self, path: str, instead: str, severity: Severity = Severity.WARNING) -> None:
        """Record the library's default if the settings do not state the value."""
        if self.peek(path) in (None, []):
            description = f"{labels.format_field(path.rpartition('.')[2])}: not stated"
            self.losses.append(Loss(f"{self.pointer}.{path}", description, instead, severity))

    def note_difference(self, path: str, instead: str, severity: Severity = Severity.WARNING) -> None:
        """Record what the library does, whether or not the settings state the value."""
        self.lose(path, instead, severity)
        self.note_default(path, instead, severity)

    def leave(self, part: str) -> None:
        """Mark a part as used because it has no effect with these settings, so that it causes no losses."""
        self.handled |= {f"{part}.{name}" for name in self.peek(part) or {}}

    def lose_part(self, part: str, instead: str, *, but: str = "") -> None:
        """Record one loss for a whole part instead of one for each value, except for the one named `but`."""
        stated_paths = set(self.iter_stated_paths()) - {f"{part}.{but}"}
        relevant = {name: value for name, value in (self.peek(part) or {}).items() if f"{part}.{name}" in stated_paths}
        self.handled |= {f"{part}.{name}" for name in relevant}
        if relevant:
            part_fields = LIVE_PARTS[part].model_fields
            in_order = [name for name in part_fields if name in relevant and not name.endswith("_action")]
            in_order += [name for name in relevant if name not in part_fields]
            description = ", ".join(_describe_setting(name, relevant[name]) for name in in_order)
            self.losses.append(
                Loss(f"{self.pointer}.{part}", f"{labels.format_field(part)}: {description}", instead, Severity.WARNING)
            )

    def lose_breaker_and_limits(self) -> None:
        self.lose_part("circuit_breaker", "Has no breaker.")
        self.lose_part("rate_limit", "Has no rate limit.")

    def take_retries(self) -> int:
        """Return the number of retries that can happen, and mark what is retried as used. Without retries, so are the
        waits.
        """
        self.handled |= {"retry.retry_on_statuses", "retry.retry_on_network_errors"}
        if self.is_retried():
            return self.retries or 0
        self.handled |= {"retry.delays_ms", "retry.jitter"}
        return 0

    def take_statuses(self, supported: Container[int]) -> list[int]:
        """Return the statuses to retry on that the library supports, and record a loss for the others."""
        if others := name_ranges(status for status in self.statuses if status not in supported):
            self.lose("retry.retry_on_statuses", f"Can't retry on {', '.join(others)}.")
        return [status for status in self.statuses if status in supported]

    def copy_without_retries(self) -> Contract:
        """Return the settings for calls that are sent once. The losses of the copy aren't reported."""
        retry = {"max_retries": 0, "delays_ms": [], "attempt_timeout_ms": self.peek("retry.attempt_timeout_ms")}
        return Contract(self.name, {**self.settings, "retry": retry})

    def get_within_limits(self, path: str, low: int, high: int | None, library: str, *, unit: str = "") -> int | None:
        """Return an integer within the library's limits. A value outside them is replaced by the nearest limit, with an
        error.
        """
        value: int | None = self.take(path)
        if value is None:
            return None
        clamped = max(low, value if high is None else min(value, high))
        if clamped != value:
            bounds = f"less than {low:,}{unit}" if value < low else f"more than {high:,}{unit}"
            self.lose(path, f"{library} refuses {bounds}: the file contains {clamped:,}{unit}.", Severity.ERROR)
        return clamped

    @property
    def retries(self) -> int | None:
        """The number of retries after the first attempt, or None if it is not stated."""
        return self.take("retry.max_retries")  # type: ignore[no-any-return]

    def is_retried(self) -> bool:
        """Whether there are retries. Without statuses or network errors to retry on, there are none, which is recorded
        as a loss.
        """
        if self.retries and not self.statuses and not self.on_network_errors:
            self.lose("retry.max_retries", "No retries: the settings name no status or error to retry on.")
            return False
        return bool(self.retries)

    @property
    def waits(self) -> list[int]:
        """The maximum wait before each retry, in milliseconds."""
        return list(self.peek("retry.delays_ms") or [])

    @property
    def statuses(self) -> list[int]:
        return list(self.peek("retry.retry_on_statuses") or [])

    @property
    def on_network_errors(self) -> bool:
        """Whether failed connections are retried."""
        return bool(self.peek("retry.retry_on_network_errors"))

    def take_deadline_ms(self, *, is_retried: bool) -> int | None:
        """Return the time limit of the whole call in milliseconds. Without retries, the limit of one attempt also
        applies.
        """
        total = self.take("timeouts.total_ms")
        attempt = self.peek("retry.attempt_timeout_ms")
        if not is_retried:
            self.handled.add("retry.attempt_timeout_ms")
        return min((limit for limit in (total, None if is_retried else attempt) if limit), default=None)

    def finish(self, library: str) -> list[Loss]:
        """Return all losses in the order of the document. Settings that the dialect has not used are included."""
        if "retry.delays_ms" in self.handled or self.peek("retry.delays_ms") == []:
            self.handled |= {f"retry.{name}" for name in WAIT_SETTINGS} | {"retry.delays_ms"}
        elif self.peek("retry.delays_ms") is not None:
            self.handled |= {f"retry.{name}" for name in WAIT_SETTINGS}
        for action, limit in LIMITS_BY_ACTION.items():
            if self.peek(f"rate_limit.{limit}") is None and not self.is_lost(f"rate_limit.{action}"):
                self.lose(f"rate_limit.{action}", "Omitted: the limit is not stated.", Severity.HINT)
        for path in self.iter_stated_paths():
            if path not in self.handled:
                self.lose(path, self._explain_no_effect(path) or f"{library} has no such setting.")
        if self.peek("operations") and "operations" not in self.handled:
            names = ", ".join(operation.get("name", operation["path"]) for operation in self.peek("operations"))
            self.lose("operations", "All operations get the contract's settings.", designed=f"Own settings: {names}")
        if "idempotency_header" not in self.handled:
            self.lose("idempotency_header", "Your code sets the header.", Severity.HINT)
        if self.peek("errors"):
            description = f"{len(self.peek('errors'))} rows of the error table"
            self.lose("errors", "Your code has to handle all actions but retries.", Severity.HINT, designed=description)
        self._note_streams()
        self._note_graphql()
        position = {f"{self.pointer}.{path}": index for index, path in enumerate(ORDER)}
        # Two routes of one operation can have the same loss.
        return sorted(dict.fromkeys(self.losses), key=lambda loss: position.get(loss.path, len(position))) + [
            *self._iter_operation_losses(library)
        ]

    def _note_streams(self) -> None:
        """Unless the dialect has exempted them. A library has timeouts of its own where the settings state none."""
        streams = self.peek("streams")
        instead = "Treats a stream like a call, so a timeout can end it."
        if streams is None and self.traits.operation == "method":
            description = "Streams: not known without a .proto"
            self.losses.append(Loss(f"{self.pointer}.streams", description, instead, Severity.HINT))
        elif "streams" not in self.handled and (streams or self.traits.operation == "frame"):
            description = f"No deadline: {format_paths(streams or ['the open connection'])}"
            self.assume("streams", f"{instead} Keep streams out of it.", description)

    def _note_graphql(self) -> None:
        instead = "Can't tell queries from mutations"
        if self.peek("graphql") is not None:
            instead += ": each POST is a write with the contract's settings. Errors in a 200 don't count."
            self.lose("graphql", instead, designed="Queries are retried, and errors in a response count")
        elif self.traits.operation == "graphql":
            self.lose("protocol", f"{instead}, and treats them alike.", Severity.HINT)

    def _iter_operation_losses(self, library: str) -> Iterator[Loss]:
        """Yield the losses of each operation's own settings that the contract doesn't have as well."""
        common = {(loss.path.removeprefix(f"{self.pointer}."), loss.instead) for loss in self.losses}
        for name, operation in self.operations.items():
            for loss in operation.finish(library):
                path = loss.path.removeprefix(f"{operation.pointer}.")
                if path.partition(".")[0] in (*OPERATION_PARTS, "idempotent") and (path, loss.instead) not in common:
                    pointer = f"{self.pointer}.operations.{name}.{path}"
                    yield Loss(pointer, f"{name}: {loss.stated_value}", loss.instead, loss.severity)

    def _explain_no_effect(self, path: str) -> str:
        """Return why a value has no effect without another one, or an empty string."""
        if path.startswith("retry.") and self.peek("retry.max_retries") is None:
            return "Omitted: the number of retries is not stated."
        if path == "rate_limit.shared_by_instances":
            return "Each process may use the limits in full."
        if path.removeprefix("circuit_breaker.") in TRIGGERS:
            return ""
        if path.startswith("circuit_breaker.") and self.peek("circuit_breaker.failure_percent") is None:
            return "Omitted: the failure threshold is not stated."
        return ""

    def iter_stated_paths(self) -> Iterator[str]:
        """Yield the path of every stated value that a library should support."""
        for part in LIVE_PARTS:
            section = self.peek(part)
            for name in section if isinstance(section, Mapping) else ():
                path = f"{part}.{name}"
                if name in LIMITS_BY_ACTION and self.peek(f"{part}.{LIMITS_BY_ACTION[name]}") is None:
                    continue
                is_usual = path == "rate_limit.shared_by_instances" and not self.peek(path)
                if path not in NOT_FOR_LIBRARIES and self.peek(path) not in (None, []) and not is_usual:
                    yield path


@dataclass(frozen=True, slots=True)
class Address:
    """The address of a contract's provider."""

    host: str
    port: int
    is_tls: bool
    path: str

    @property
    def is_name(self) -> bool:
        """Whether the host is a name, not an IP address."""
        return _normalize_ip(self.host) is None

    @property
    def in_url(self) -> str:
        """The host as it is written in a URL, with IPv6 addresses in brackets."""
        return f"[{self.host}]" if ":" in self.host else self.host

    @property
    def authority(self) -> str:
        """The value of the Host header, with the port unless it is the default."""
        default_port = 443 if self.is_tls else 80
        return self.in_url if self.port == default_port else f"{self.in_url}:{self.port}"

    @property
    def origin(self) -> str:
        return self.url.removesuffix(self.path)

    @property
    def safe_path(self) -> str:
        """The path without characters that have a meaning in configuration files."""
        return quote(self.path, safe="/%:@=+")

    @property
    def url(self) -> str:
        """The URL of the endpoint, without a default port."""
        return f"http{'s' if self.is_tls else ''}://{self.authority}{self.path}"


def parse_address(contract: Contract) -> Address | None:
    """Return the parts of the endpoint. If there is no valid one, record a loss and return None."""
    try:
        url = urlsplit(str(contract.peek("endpoint") or ""))
        port = url.port or (443 if url.scheme == "https" else 80)
    except ValueError:
        url = urlsplit("")
        port = 0
    if not url.hostname or not port:
        if "endpoint" in contract.handled:
            return None
        contract.handled.add("endpoint")
        instead = "Omitted: no endpoint in this environment."
        loss = Loss(f"{contract.pointer}.endpoint", "No endpoint in this environment", instead, Severity.WARNING)
        contract.losses.append(loss)
        return None
    host = _normalize_ip(url.hostname) or url.hostname
    return Address(host, port, url.scheme == "https", url.path.rstrip("/"))


def _normalize_ip(host: str) -> str | None:
    """Return an IP address in its canonical form, which certificates are compared with, or None for a name."""
    try:
        return str(ip_address(host))
    except ValueError:
        return None


def format_paths(paths: list[str]) -> str:
    return join_first(paths, MAX_NAMED_PATHS)


def _describe_setting(name: str, value: Any) -> str:
    """Add the name to a value such as `50 %`, but not to one such as `900 per minute`, which is clear without it."""
    text = labels.format_setting(name, value)
    return text if " per " in text else f"{labels.format_field(name).lower()} {text}"


def list_contracts(settings: Settings) -> list[Contract]:
    """Return the contracts of an integration's settings, sorted by name."""
    return [
        Contract(name, _apply_error_table(contract_settings))
        for name, contract_settings in sorted((settings.get("contracts") or {}).items())
    ]


def _apply_error_table(contract: Settings) -> Settings:
    """Replace the retry lists of a contract and its operations by what the SDKs retry."""
    protocol = contract.get("protocol", "rest")
    rows = tuple(ErrorRow().model_copy(update=row) for row in contract.get("errors", ()))

    def apply(owner: Settings) -> Settings:
        retry = dict(owner.get("retry", {}))
        if not retry.get("max_retries") or not get_traits(protocol).is_call:
            return owner
        listed, on_network_errors = retry.get("retry_on_statuses", ()), bool(retry.get("retry_on_network_errors"))
        statuses = combine_retried(protocol, rows, listed, on_network_errors=on_network_errors).statuses
        retry["retry_on_statuses"] = sorted(statuses)
        if protocol == "grpc" and on_network_errors:
            # gRPC reports a network error as UNAVAILABLE.
            retry["retry_on_network_errors"] = UNAVAILABLE in statuses
        return {**owner, "retry": retry}

    return {**apply(contract), "operations": [apply(operation) for operation in contract.get("operations", ())]}


def split_supported(
    settings: Settings, library: str, protocols: Container[str] | None = HTTP
) -> tuple[list[Contract], list[Loss]]:
    """Return the contracts with one of these protocols, and a loss for each of the others."""
    contracts = list_contracts(settings)
    if protocols is None:
        return contracts, []
    losses = [
        Loss(contract.pointer, labels.format_choice(contract.protocol), f"{library} doesn't send it.", Severity.WARNING)
        for contract in contracts
        if contract.protocol not in protocols
    ]
    return [contract for contract in contracts if contract.protocol in protocols], losses


def build_rendering(
    text: str, settings: Settings, library: str, contracts: Iterable[Contract], skipped: Iterable[Loss] = ()
) -> Rendering:
    """Return the text with its losses, the most severe first. No library supports settings outside the contracts."""
    losses = [loss for contract in contracts for loss in contract.finish(library)]
    losses += skipped
    if topics := settings.get("topics"):
        description = format_count(len(topics), "topic")
        losses.append(Loss("topics", description, "Your code reads them from the settings.", Severity.HINT))
    if settings.get("tracing"):
        losses.append(Loss("tracing", "Headers and sampling", "Configure them in your tracer.", Severity.HINT))
    return Rendering(text, tuple(sorted(losses, key=lambda loss: SEVERITY_ORDER.index(loss.severity))))


def make_writer(
    library: str, render: Callable[[list[Contract]], str], protocols: Container[str] | None = HTTP
) -> Callable[[Settings], Rendering]:
    """Return the `write` of a library that sends these protocols. None stands for all."""

    def write(settings: Settings) -> Rendering:
        contracts, skipped = split_supported(settings, library, protocols)
        return build_rendering(render(contracts), settings, library, contracts, skipped)

    return write
