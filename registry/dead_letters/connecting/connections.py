"""Manages broker connections. Administrators define them, and the operator's settings limit the networks."""

import json
import logging
import re
import time
from base64 import b64encode
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from http import HTTPStatus
from typing import Any
from urllib.parse import quote, unquote

from django.db import transaction
from django.db.models import F
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.background import back_off
from registry.dead_letters import brokers
from registry.dead_letters.brokers import (
    BROKERS,
    BrokerError,
    NoSuchQueue,
    QueueAddress,
    Unreachable,
    UnsupportedOperation,
)
from registry.dead_letters.brokers.base import PermissionMissing, refuse_management
from registry.dead_letters.brokers.description import InvalidAddress, Login
from registry.dead_letters.brokers.rabbitmq_management import NO_STATISTICS, WRONG_ANSWER, Management
from registry.dead_letters.collection import refreshing
from registry.dead_letters.connecting import (
    addresses,
    broker_logins,
    broker_networks,
    broker_secrets,
    tls_diagnosis,
    typed_logins,
)
from registry.dead_letters.connecting.addresses import Address, Endpoint
from registry.dead_letters.connecting.broker_logins import AWS_PREFIX
from registry.dead_letters.connecting.broker_networks import BlockedConnectionError
from registry.models import Broker, Environment, Person
from registry.outgoing import outgoing_http
from registry.support.errors import locate_error
from registry.support.validation import Validator
from registry.withholding import guards

log = logging.getLogger(__name__)

MANAGEMENT = "management"
SCHEMA_REGISTRY = "schema-registry"
MAX_MANAGEMENT_SIZE = 20_000_000
MANAGEMENT_TIMEOUT_S = 10
AWS_PROFILE = re.compile(AWS_PREFIX + r"[\w.@+-]{1,100}", re.ASCII)


@transaction.atomic
def save(
    *,
    slug: str,
    environment: Environment,
    kind: str,
    url: str,
    username: str | None = None,
    password: str | None = None,
    credentials: str = "",
    authority: str = "",
    client_certificate: str = "",
    client_key: str = "",
    token_url: str = "",
    token_scope: str = "",
    management_url: str = "",
    schema_registry_url: str = "",
    schema_registry_credentials: str = "",
    is_active: bool = True,
    by: Person,
    broker: Broker | None = None,
) -> Broker:
    """Define a broker, or change it. Its name, environment and kind can't be changed.

    None keeps the typed user name or password. `credentials` replace both.
    """
    permissions.require_broker_editor(by)
    validator = Validator(verbatim=True)
    row = Broker.objects.select_for_update(no_key=True).get(pk=broker.pk) if broker else None
    slug, kind = (row.slug, row.kind) if row else (validator.clean_slug("slug", slug), kind)
    if kind not in Broker.Kind.values:
        validator.add_error("kind", "is not a kind of broker", f"Choose one of {', '.join(Broker.Kind.values)}.")
    if username is None:
        username = row.username if row else ""
    fields = {
        "username": "" if credentials else validator.clean_line("username", username, max_length=300, required=False),
        "url": _validate_url(validator, kind, url),
        "credentials": _validate_credentials(validator, credentials),
        "authority": broker_secrets.validate_file(validator, "authority", authority),
        "client_certificate": broker_secrets.validate_file(validator, "client_certificate", client_certificate),
        "client_key": broker_secrets.validate_file(validator, "client_key", client_key),
        "token_url": _validate_http_url(validator, "token_url", token_url),
        "token_scope": validator.clean_line("token_scope", token_scope, max_length=300, required=False),
        "management_url": _validate_http_url(validator, "management_url", management_url).rstrip("/"),
        "schema_registry_url": _validate_http_url(validator, "schema_registry_url", schema_registry_url).rstrip("/"),
        "schema_registry_credentials": broker_secrets.validate_credentials(
            validator, "schema_registry_credentials", schema_registry_credentials
        ),
        "is_active": is_active,
    }
    _validate_login(validator, kind, fields)
    fields["sealed_password"] = typed_logins.seal_password(validator, password, fields, row)
    if row is None and Broker.objects.filter(slug=slug, environment=environment).exists():
        validator.add_error(
            "slug", f"already exists in {environment.name}", "Change that broker, or choose another name."
        )
    validator.raise_if_invalid()
    before = {name: getattr(row, name) for name in fields} if row else {}
    guards.refuse_typed(fields, before, slug=slug)
    if row is None:
        row = Broker.objects.create(slug=slug, environment=environment, kind=kind, created_at=timezone.now(), **fields)
    elif before != fields:
        Broker.objects.filter(pk=row.pk).update(**fields)
        row.refresh_from_db()
        if before["url"] != row.url and not BROKERS[row.kind].detects_replaced_log:
            _reset_cursors(row)
        if before["schema_registry_url"] != row.schema_registry_url:
            # Another schema registry has other IDs.
            row.schemas.update(text="", references=[], problem="", attempts=0, due_at=timezone.now())
            refreshing.decode_again(row.sources.all())
        row.schemas.filter(due_at__isnull=False).update(due_at=timezone.now())
        for service in ("", MANAGEMENT, SCHEMA_REGISTRY):
            transaction.on_commit(partial(back_off.forget, _name_destination(row, service)))
    if before != fields:
        is_password_changed = before.pop("sealed_password", "") != fields.pop("sealed_password")
        event_data = {"before": before, "after": fields, "kind": kind, "password_changed": is_password_changed}
        subject = f"broker/{row.environment.slug}/{slug}"
        events.record("broker.changed" if before else "broker.added", by=by, subject=subject, data=event_data)
    return row


def _reset_cursors(broker: Broker) -> None:
    """Read all sources of this broker from the beginning, because streams of the same name may have other IDs at a new
    address.

    The broker can't report this itself. Messages that were already collected are recognized by their ID, time and body.
    """
    read_sources = broker.sources.exclude(cursor="")
    read_sources.update(cursor="", generation=F("generation") + 1, fence=F("fence") + 1, lease_until=None)


@contextmanager
def open(broker: Broker, name: str, kind: str = "") -> Iterator[brokers.Broker]:  # noqa: A001
    """Open a connection to a place of this broker. Raises BrokerError if it isn't allowed or can't be reached.

    Errors never contain the password, whatever the client reports. In a background task, a broker that was just
    unreachable fails at once with the same error.
    """
    destination = _name_destination(broker)
    if problem := back_off.find_problem(destination):
        raise Unreachable(problem)
    was_opened = False
    try:
        with _open(broker, name, kind) as client:
            was_opened = True
            yield client
    except Unreachable as error:
        if was_opened and back_off.is_enforced() and _responds(broker):
            back_off.forget(destination)
        else:
            back_off.record_failure(destination, str(error))
        raise
    except BrokerError:
        back_off.forget(destination)
        raise
    back_off.forget(destination)


def _responds(broker: Broker) -> bool:
    """Ask the broker as a whole, so that a problem of one place doesn't pause the others."""
    try:
        with _open(broker, "") as client:
            client.list_places()
    except BrokerError as error:
        return isinstance(error, PermissionMissing) or not isinstance(error, Unreachable)
    return True


def _name_destination(broker: Broker, service: str = "") -> str:
    return f"broker/{broker.pk}/{service}"


@contextmanager
def _open(broker: Broker, name: str, kind: str = "") -> Iterator[brokers.Broker]:
    address = _parse_address(broker)
    credentials = broker_logins.load(broker, BROKERS[broker.kind].choose_login(address.options))
    try:
        url = _build_url(broker, address, credentials.secret)
        with broker_secrets.open_tls(broker) as tls:
            client = _connect(
                broker, QueueAddress(url, name, kind, tls, credentials.token, partial(_ask_management, broker))
            )
            try:
                yield client
            finally:
                client.close()
    except BrokerError as error:
        raise type(error)(broker_secrets.redact(str(error), credentials.secret, credentials.token)) from None


def _connect(broker: Broker, place: QueueAddress) -> brokers.Broker:
    """Connect, and replace unexpected client errors, whose text may contain the password in any form."""
    try:
        return brokers.connect(broker.kind, place)
    except BrokerError:
        raise
    except Exception as error:
        kind, location = locate_error(error)
        log.error("%s while connecting to %s, at %s", kind, broker.slug, location)
        raise Unreachable(
            f"The client of {broker.get_kind_display()} fails with {kind}. See the log for details."
        ) from None


def get_from_schema_registry(broker: Broker, path: str, max_size: int, ends_at: float) -> outgoing_http.Response:
    """Send a request to the broker's schema registry, which must be in BROKER_NETWORKS too. Raises BrokerError."""
    secret = broker_secrets.read_secret(broker.schema_registry_credentials)
    return _get(broker, SCHEMA_REGISTRY, broker.schema_registry_url + path, secret, max_size, ends_at)


def open_management(broker: Broker) -> Management:
    return Management(partial(_ask_management, broker))


def _ask_management(broker: Broker, path: str) -> Any:
    """Return the JSON of RabbitMQ's management API, with the virtual host in place of {vhost}. Raises BrokerError."""
    address = _parse_address(broker)
    url = broker.management_url.removesuffix("/api")
    if not url and "management" in address.options:
        endpoint = Endpoint(address.endpoints[0].host, int(address.options["management"]))
        url = f"{'https' if address.is_tls else 'http'}://{endpoint}"
    if not url:
        refuse_management(path)
    path = path.replace("{vhost}", quote(unquote(address.path[1:]) or "/", safe=""))
    response = _get(
        broker,
        MANAGEMENT,
        url + path,
        broker_logins.read_secret(broker),
        MAX_MANAGEMENT_SIZE,
        time.monotonic() + MANAGEMENT_TIMEOUT_S,
    )
    if response.status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
        lacks_tag = b"Not management user" in response.body
        fix = "The user needs the “management” tag." if lacks_tag else "Check its name, password and virtual hosts."
        raise BrokerError(f"RabbitMQ's management API refuses the broker's user. {fix}")
    if response.status != HTTPStatus.OK:
        raise BrokerError(f"RabbitMQ's management API answers with status {response.status}.")
    try:
        return json.loads(response.body)
    except ValueError, RecursionError:
        raise BrokerError(WRONG_ANSWER) from None


def _get(broker: Broker, service: str, url: str, secret: str, max_size: int, ends_at: float) -> outgoing_http.Response:
    destination = _name_destination(broker, service)
    if problem := back_off.find_problem(destination):
        raise Unreachable(problem)
    headers = {"Accept": "application/vnd.schemaregistry.v1+json, application/json, */*"}
    if secret:
        is_login = ":" in secret
        headers["Authorization"] = f"Basic {b64encode(secret.encode()).decode()}" if is_login else f"Bearer {secret}"
    try:
        response = broker_networks.send_request(broker, url, headers, max_size=max_size, ends_at=ends_at)
    except Unreachable as error:
        problem = broker_secrets.redact(str(error), secret)
        back_off.record_failure(destination, problem)
        raise Unreachable(problem) from None
    back_off.forget(destination)
    return response


@dataclass(frozen=True, slots=True)
class ConnectionTest:
    is_reached: bool
    words: str


def check_connection(broker: Broker, place: str | None = None, *, by: Person) -> ConnectionTest:
    """Test whether the broker accepts the login, and has this queue, stream or topic. Nothing is changed there."""
    permissions.require_broker_editor(by)
    validator = Validator(verbatim=True)
    place = validator.clean_line("place", place or "", max_length=300, required=place is not None)
    validator.raise_if_invalid()
    try:
        if missing := list_missing_networks(broker):
            return ConnectionTest(
                False, f"Connections there are not allowed: add {', '.join(missing)} to BROKER_NETWORKS."
            )
        broker_logins.forget(broker)
        with open(broker, place) as client:
            if not place:
                with suppress(UnsupportedOperation):
                    client.list_places()  # Some clients only log in with their first request.
                return _check_management(broker)
            count = client.measure_depth().messages  # Only None for a place that is opened as a RabbitMQ stream.
    except NoSuchQueue as missing_error:
        return ConnectionTest(True, f"The broker responds. {missing_error}")
    except Unreachable as error:
        return ConnectionTest(False, f"{_diagnose_tls(broker)} {error}".strip())
    except BrokerError as error:
        return ConnectionTest(False, str(error))
    return ConnectionTest(True, f"The broker responds: {count:,} {'message' if count == 1 else 'messages'} in {place}.")


def _check_management(broker: Broker) -> ConnectionTest:
    try:
        with suppress(UnsupportedOperation):
            open_management(broker).list_exchanges()
    except BrokerError as error:
        return ConnectionTest(False, f"The broker responds, but its management API doesn't. {error}")
    with suppress(BrokerError):
        if not open_management(broker).has_statistics():
            return ConnectionTest(True, f"The broker responds. {NO_STATISTICS}")
    return ConnectionTest(True, "The broker responds.")


def list_broker_ids() -> list[int]:
    return list(Broker.objects.values_list("pk", flat=True))


def list_missing_networks(broker: Broker) -> list[str]:
    """Return the networks the operator has to add to BROKER_NETWORKS before the broker can be reached."""
    address = _parse_address(broker)
    if address.socket:
        return [] if broker_networks.is_own_socket(address.socket) else [broker.url]
    return broker_networks.list_missing(address)


def _diagnose_tls(broker: Broker) -> str:
    with suppress(BrokerError), broker_secrets.open_tls(broker) as tls:
        return tls_diagnosis.diagnose(_parse_address(broker), BROKERS[broker.kind], tls)
    return ""


def _validate_url(validator: Validator, kind: str, value: str) -> str:
    url = validator.clean_line("url", value, max_length=500)
    if url and kind in Broker.Kind.values:
        try:
            addresses.parse(kind, url)
        except InvalidAddress as error:
            validator.add_error("url", error.what, error.fix)
    return url


def _validate_http_url(validator: Validator, path: str, value: str) -> str:
    url = validator.clean_line(path, value, max_length=500, required=False)
    problem = outgoing_http.check_url(url.replace("http://", "https://", 1)) if url else ""
    if problem or "?" in url or not url.isascii():
        fix = "Write a URL such as https://example.com/path, without user and password."
        validator.add_error(path, problem or "is not a plain URL", fix)
    return url


def _validate_login(validator: Validator, kind: str, fields: dict[str, Any]) -> None:
    """Refuse settings that the address doesn't use, which would be ignored."""
    try:
        address = addresses.parse(kind, fields["url"])
    except InvalidAddress, KeyError:
        return
    description = BROKERS[kind]
    login = description.choose_login(address.options)
    if fields["credentials"].startswith(AWS_PREFIX) and login is not Login.AWS:
        validator.add_error("credentials", "are for AWS", "Use them with SQS, or with sasl=AWS_MSK_IAM in the URL.")
    if fields["token_url"] and login is not Login.OAUTH:
        validator.add_error("token_url", "is not used", "Leave it empty, or add sasl=OAUTHBEARER to a Kafka URL.")
    if fields["management_url"] and not description.has_management_api:
        validator.add_error("management_url", "is only for RabbitMQ", "Leave it empty.")
    if fields["token_scope"] and not fields["token_url"]:
        validator.add_error("token_scope", "is not used", "Leave it empty, or enter the token endpoint.")
    if fields["client_key"] and not fields["client_certificate"]:
        validator.add_error("client_certificate", "is missing", "Name the certificate that belongs to the key.")
    uses_https = any(
        fields[name].startswith("https:") for name in ("management_url", "schema_registry_url", "token_url")
    )
    if (fields["authority"] or fields["client_certificate"]) and not (address.is_tls or uses_https):
        fix = f"Begin it with {description.address.tls_scheme}://, or remove the certificates."
        validator.add_error("url", "doesn't use TLS", fix)


def _validate_credentials(validator: Validator, value: str) -> str:
    if AWS_PROFILE.fullmatch(value.strip()):
        return value.strip()
    return broker_secrets.validate_credentials(validator, "credentials", value)


def _build_url(broker: Broker, address: Address, secret: str) -> str:
    """Return the checked address to connect to, with user and password."""
    if address.socket:
        if not broker_networks.is_own_socket(address.socket):
            raise BlockedConnectionError("Local sockets are not allowed.")
        return address.to_url(())
    user, _, password = secret.partition(":")
    login = f"{quote(user, safe='')}:{quote(password, safe='')}@" if secret else ""
    # Without TLS from the first byte, connect to the checked IP address: the name might resolve to another one by then.
    greets = BROKERS[broker.kind].greets_before_tls
    starts_with_tls = address.is_tls and not greets
    endpoints = [
        broker_networks.check_endpoint(endpoint, starts_with_tls=starts_with_tls) for endpoint in address.endpoints
    ]
    return address.to_url(endpoints, login, **({"host": address.endpoints[0].host} if greets else {}))


def _parse_address(broker: Broker) -> Address:
    """Parse the broker's address, which may have been saved under older, less strict rules."""
    try:
        return addresses.parse(broker.kind, broker.url if "://" in broker.url else f"{broker.kind}://{broker.url}")
    except InvalidAddress as error:
        raise BlockedConnectionError(f"The broker's URL {error.what}. {error.fix}") from None
