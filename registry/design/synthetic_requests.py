"""The request of a synthetic check, as the contract describes it: an operation that only reads."""

import json
import re
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from urllib.parse import urlsplit

from registry.design.definitions import paths, schedules
from registry.design.definitions.due_times import Timing
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract, Operation
from registry.design.record.websockets import to_handshake_url

FILE_PROBES = {"sftp": "sftp", "ftp": "ftp", "ftps": "ftp", "s3": "s3", "http": "http", "https": "http"}
"""The probe for each scheme of a location."""
READ_METHODS = ("GET", "HEAD")
DEFAULT_TRIGGER = "Every 5 minutes"
DEFAULT_LIMIT_MS, MAX_LIMIT_MS = 10_000, 30_000
MIN_GAP = timedelta(minutes=1)
_QUERY = json.dumps({"query": "{ __typename }"}).encode()
"""A query that every GraphQL server answers."""
_HEALTH = re.compile(r"health|status|ping|ready|live", re.IGNORECASE)
_SCHEME = re.compile(r"\b(Bearer|Basic|ApiKey|Token)\b", re.IGNORECASE)
Brokers = tuple[tuple[str, str], ...]
"""The names and addresses of the AMQP brokers in one environment."""


class CannotCheck(Exception):
    """The contract can't be checked. The message says why."""


@dataclass(frozen=True, slots=True)
class SyntheticRequest:
    """A request, and the response that the contract promises."""

    method: str
    url: str
    header: str
    """The name of the header for the credential. Empty if the contract needs none."""
    scheme: str
    """What precedes the credential in the header, such as `Bearer`."""
    limit_ms: int
    statuses: tuple[int, ...] = ()
    """The expected statuses. If there are none, any status from 200 to 299 is expected."""
    body_schema: str = ""
    body: bytes = b""
    probe: str = "http"
    """The module of `registry.monitoring.probes` that sends it."""
    subject: str = ""
    """The gRPC service, the exchange, or the pattern of file names."""
    scopes: tuple[str, ...] = ()
    frame_schemas: tuple[str, ...] = ()
    timing: Timing | None = None
    """When files are written."""
    excused: tuple[tuple[datetime, datetime], ...] = ()
    """The periods whose runs need no file."""

    @property
    def limit_s(self) -> float:
        return self.limit_ms / 1_000


def find_default_path(contract: Contract) -> str:
    """Return the path of an operation that can be called without knowing any values, or ""."""
    if contract.protocol != "rest":
        return ""
    simple = [
        operation for operation in _list_read_operations(contract) if operation.path and "{" not in operation.path
    ]
    health = [operation for operation in simple if _HEALTH.search(f"{operation.name} {operation.path}")]
    return next((operation.path or "" for operation in (*health, *simple)), "")


def list_environments(contract: Contract, all_slugs: list[str]) -> list[str]:
    """Return the environments in which a contract can have a check. Brokers and folders need no base URL."""
    if contract.traits.is_indirect:
        return all_slugs
    slugs = (base_url.environment or "" for base_url in contract.base_urls)
    return [slug for slug in dict.fromkeys(slugs) if slug in all_slugs]


def build_synthetic_request(
    record: DesignRecord, name: str, environment: str, path: str, brokers: Brokers = ()
) -> SyntheticRequest:
    """Return the request for a path of a contract in one environment. Raises CannotCheck.

    The host always comes from the signed record or from a broker, so that a path can't send the secret elsewhere.
    """
    contract = next((candidate for candidate in record.contracts if candidate.name == name), None)
    if contract is None:
        raise CannotCheck(f"The approved version has no contract {name}.")
    base = to_handshake_url(contract.find_endpoint(environment) or "")
    limit_ms = min(contract.policy.for_environment(environment).timeouts.read_ms or DEFAULT_LIMIT_MS, MAX_LIMIT_MS)
    request = SyntheticRequest(
        "GET", base, *_get_credential_header(contract), limit_ms, scopes=contract.authentication.scopes
    )
    match contract.protocol:
        case "amqp":
            url = _find_broker_url(brokers, path, environment)
            exchange = contract.definition.exchange or ""
            return replace(request, method="CONNECT", url=url, probe="amqp", subject=exchange)
        case "file":
            return _build_folder_request(request, contract, path)
        case _ if contract.traits.is_unread:
            raise CannotCheck("The registry has no check for this protocol.")
        case _ if not base:
            raise CannotCheck(f"The contract has no base URL for {environment}.")
        case "graphql":
            return replace(request, method="POST", statuses=(200,), body=_QUERY)
        case "grpc":
            return replace(request, method="HEALTH", probe="grpc", subject=path.strip("/"))
        case "websocket":
            sent_schemas = [
                frame.body_schema or "" for frame in contract.definition.frames if frame.sent_by != "consumer"
            ]
            schemas = tuple(sent_schemas) if all(sent_schemas) else ()
            return replace(request, method="PING", url=_join_url(base, path), probe="websocket", frame_schemas=schemas)
        case _:
            return _build_rest_request(request, contract, path)


def get_trigger(record: DesignRecord, environment: str) -> str:
    """Return how often an environment is tested, if the record states it as a time."""
    trigger = next((entry.trigger for entry in record.testing.environments if entry.name == environment), None)
    schedule = schedules.read(trigger or "")
    return trigger if trigger and schedule.runs and not schedule.is_extended else DEFAULT_TRIGGER


def compute_next_run(trigger: str, after: datetime, share: float) -> datetime:
    """Return the next time of a trigger. `share`, from 0 to 1, spreads checks over the time between two runs."""
    schedule = schedules.read(trigger)
    upcoming = schedule.list_times_after(after, 2)
    if len(upcoming) < 2:  # an interval that has ended
        return compute_next_run(DEFAULT_TRIGGER, after, share)
    first, second = upcoming
    shift = timedelta() if schedule.is_by_clock else min(second - first, timedelta(minutes=5)) * share
    return max(schedule.list_times_after(after - shift, 1)[0] + shift, after + MIN_GAP)


def _build_rest_request(request: SyntheticRequest, contract: Contract, path: str) -> SyntheticRequest:
    if not path:
        if example := find_default_path(contract):
            raise CannotCheck(f"Enter a path, such as {example}.")
        raise CannotCheck("The contract has no GET operation without parameters. Enter a path.")
    operation = _find_operation(contract, path)
    responses = [response for response in operation.responses if response.status] if operation else []
    return replace(
        request,
        method=operation.method if operation and operation.method else "GET",
        url=_join_url(request.url, path),
        statuses=tuple(response.status for response in responses if response.status),
        body_schema=next((response.body_schema for response in responses if response.body_schema), ""),
    )


def _find_broker_url(brokers: Brokers, name: str, environment: str) -> str:
    if not brokers:
        raise CannotCheck(f"There is no RabbitMQ broker in {environment}. An administrator can add one.")
    urls = [url for slug, url in brokers if name in ("", slug)]
    if len(urls) != 1:
        raise CannotCheck(f"Enter one of the brokers in {environment}: {', '.join(dict(brokers))}.")
    return urls[0]


def _build_folder_request(request: SyntheticRequest, contract: Contract, path: str) -> SyntheticRequest:
    files = contract.definition
    match = re.fullmatch(r"(\w+)://(?:[^/]*@)?([^/?#\s]+)(/.*)?", request.url or files.location or "")
    if not match or (scheme := match[1].lower()) not in FILE_PROBES:
        raise CannotCheck("The location must start with sftp://, ftps://, ftp://, s3:// or https://.")
    url = _join_url(f"{scheme}://{match[2]}", path or match[3] or "")
    probe = FILE_PROBES[scheme]
    pattern = files.file_pattern or ""
    method = "HEAD" if probe == "http" else "LIST"
    return replace(request, method=method, url=url, probe=probe, subject=pattern, timing=Timing.of(files))


def _join_url(base: str, path: str) -> str:
    return f"{base.rstrip('/')}/{path.lstrip('/')}" if path else base


def _list_read_operations(contract: Contract) -> list[Operation]:
    return [operation for operation in contract.operations if operation.method in READ_METHODS]


def _find_operation(contract: Contract, path: str) -> Operation | None:
    """Return the operation that this path calls, such as /payments/{paymentId} for /payments/pay_1."""
    requested_path = urlsplit(path).path.strip("/")
    for operation in _list_read_operations(contract):
        if re.fullmatch(paths.to_regex(urlsplit(operation.path or "").path.strip("/")), requested_path):
            return operation
    return None


def _get_credential_header(contract: Contract) -> tuple[str, str]:
    """Return the header of the contract's credential, and what precedes the credential in it."""
    authentication = contract.authentication
    if authentication.type in (None, "none", "mtls", "ssh_key"):
        return "", ""
    name, _, value = (authentication.header or "Authorization").partition(":")
    match = _SCHEME.search(value)
    if match:
        return name.strip(), match[0]
    default_schemes = {
        "basic": "Basic",
        "bearer_jwt": "Bearer",
        "oauth2_client_credentials": "Bearer",
        "openid_connect": "Bearer",
        "managed_identity": "Bearer",
    }
    return name.strip(), default_schemes.get(authentication.type, "") if name.strip().lower() == "authorization" else ""
