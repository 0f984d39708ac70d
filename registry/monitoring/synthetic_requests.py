"""The request of a synthetic check, as the contract describes it: an operation that only reads."""

import json
import re
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from urllib.parse import urlsplit

from ..definitions import paths, schedules
from ..record import DesignRecord
from ..record.contracts import Contract, Operation

__all__ = [
    "CannotCheck",
    "SyntheticRequest",
    "default_path",
    "environments_of",
    "next_run",
    "synthetic_request",
    "trigger_of",
]

FILE_PROBES = {"sftp": "sftp", "ftp": "ftp", "ftps": "ftp", "s3": "s3", "http": "http", "https": "http"}
"""The probe for each scheme of a location."""
READING = ("GET", "HEAD")
USUAL_TRIGGER = "Every 5 minutes"
USUAL_LIMIT_MS, LONGEST_MS = 10_000, 30_000
SHORTEST_GAP = timedelta(minutes=1)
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
    """The module of `registry.probes` that sends it."""
    subject: str = ""
    """The gRPC service, the exchange, or the pattern of file names."""
    frame_schemas: tuple[str, ...] = ()
    schedule: str = ""
    """When files are written."""

    @property
    def limit_s(self) -> float:
        return self.limit_ms / 1_000


def default_path(contract: Contract) -> str:
    """Return the path of an operation that can be called without knowing any values, or ""."""
    if contract.protocol != "rest":
        return ""
    simple = [each for each in _reading(contract) if each.path and "{" not in each.path]
    health = [each for each in simple if _HEALTH.search(f"{each.name} {each.path}")]
    return next((each.path or "" for each in (*health, *simple)), "")


def environments_of(contract: Contract, known: list[str]) -> list[str]:
    """Return the environments in which a contract can have a check. Brokers and folders need no base URL."""
    if contract.protocol in ("amqp", "file"):
        return known
    named = (each.environment or "" for each in contract.base_urls)
    return [each for each in dict.fromkeys(named) if each in known]


def synthetic_request(
    record: DesignRecord, name: str, environment: str, path: str, brokers: Brokers = ()
) -> SyntheticRequest:
    """Return the request for a path of a contract in one environment. Raises CannotCheck.

    The host always comes from the signed record or from a broker, so that a path can't send the secret elsewhere.
    """
    contract = next((each for each in record.contracts if each.name == name), None)
    if contract is None:
        raise CannotCheck(f"The approved version has no contract {name}.")
    base = next((each.url for each in contract.base_urls if each.environment == environment and each.url), "")
    limit_ms = min(contract.policy.inside(environment).timeouts.read_ms or USUAL_LIMIT_MS, LONGEST_MS)
    plain = SyntheticRequest("GET", base, *_credential(contract), limit_ms)
    match contract.protocol:
        case "amqp":
            url, exchange = _broker(brokers, path, environment), contract.definition.exchange or ""
            return replace(plain, method="CONNECT", url=url, probe="amqp", subject=exchange)
        case "file":
            return _folder(plain, contract, path)
        case _ if not base:
            raise CannotCheck(f"The contract has no base URL for {environment}.")
        case "graphql":
            return replace(plain, method="POST", statuses=(200,), body=_QUERY)
        case "grpc":
            return replace(plain, method="HEALTH", probe="grpc", subject=path.strip("/"))
        case "websocket":
            sent = [each.body_schema or "" for each in contract.definition.frames if each.sent_by != "consumer"]
            schemas = tuple(sent) if all(sent) else ()
            return replace(plain, method="PING", url=_below(base, path), probe="websocket", frame_schemas=schemas)
        case _:
            return _rest(plain, contract, path)


def trigger_of(record: DesignRecord, environment: str) -> str:
    """Return how often an environment is tested, if the record states it as a time."""
    stated = next((each.trigger for each in record.testing.environments if each.name == environment), None)
    return stated if stated and schedules.read(stated).runs else USUAL_TRIGGER


def next_run(trigger: str, after: datetime, share: float) -> datetime:
    """Return the next time of a trigger. `share`, from 0 to 1, spreads checks over the time between two runs."""
    schedule = schedules.read(trigger)
    coming = schedule.after(after, 2)
    if len(coming) < 2:  # an interval that has ended
        return next_run(USUAL_TRIGGER, after, share)
    first, second = coming
    shift = timedelta() if schedule.is_by_clock else min(second - first, timedelta(minutes=5)) * share
    return max(schedule.after(after - shift, 1)[0] + shift, after + SHORTEST_GAP)


def _rest(plain: SyntheticRequest, contract: Contract, path: str) -> SyntheticRequest:
    if not path:
        raise CannotCheck("The contract has no GET operation without parameters. Enter a path.")
    operation = _operation(contract, path)
    responses = [each for each in operation.responses if each.status] if operation else []
    return replace(
        plain,
        method=(operation and operation.method) or "GET",
        url=_below(plain.url, path),
        statuses=tuple(each.status for each in responses if each.status),
        body_schema=next((each.body_schema for each in responses if each.body_schema), ""),
    )


def _broker(brokers: Brokers, name: str, environment: str) -> str:
    if not brokers:
        raise CannotCheck(f"There is no RabbitMQ broker in {environment}. An administrator can add one.")
    chosen = [url for slug, url in brokers if name in ("", slug)]
    if len(chosen) != 1:
        raise CannotCheck(f"Enter one of the brokers in {environment}: {', '.join(dict(brokers))}.")
    return chosen[0]


def _folder(plain: SyntheticRequest, contract: Contract, path: str) -> SyntheticRequest:
    files = contract.definition
    found = re.fullmatch(r"(\w+)://(?:[^/]*@)?([^/?#\s]+)(/.*)?", plain.url or files.location or "")
    if not found or (scheme := found[1].lower()) not in FILE_PROBES:
        raise CannotCheck("The location must start with sftp://, ftps://, ftp://, s3:// or https://.")
    url, probe = _below(f"{scheme}://{found[2]}", path or found[3] or ""), FILE_PROBES[scheme]
    pattern, schedule = files.file_pattern or "", files.schedule or ""
    method = "HEAD" if probe == "http" else "LIST"
    return replace(plain, method=method, url=url, probe=probe, subject=pattern, schedule=schedule)


def _below(base: str, path: str) -> str:
    return f"{base.rstrip('/')}/{path.lstrip('/')}" if path else base


def _reading(contract: Contract) -> list[Operation]:
    return [each for each in contract.operations if each.method in READING]


def _operation(contract: Contract, path: str) -> Operation | None:
    """Return the operation that this path calls, such as /payments/{paymentId} for /payments/pay_1."""
    wanted = urlsplit(path).path.strip("/")
    for each in _reading(contract):
        if re.fullmatch(paths.to_regex(urlsplit(each.path or "").path.strip("/")), wanted):
            return each
    return None


def _credential(contract: Contract) -> tuple[str, str]:
    """Return the header of the contract's credential, and what precedes the credential in it."""
    authentication = contract.authentication
    if authentication.type in (None, "none", "mtls"):
        return "", ""
    name, _, value = (authentication.header or "Authorization").partition(":")
    found = _SCHEME.search(value)
    if found:
        return name.strip(), found[0]
    usual = {"basic": "Basic", "bearer_jwt": "Bearer", "oauth2_client_credentials": "Bearer"}
    return name.strip(), usual.get(authentication.type, "") if name.strip().lower() == "authorization" else ""
