"""Manages broker connections. Administrators define them, the operator's settings limit the networks, and passwords are
stored elsewhere.
"""

import ipaddress
import logging
import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

from django.conf import settings
from django.db import transaction
from django.db.models import F
from django.utils import timezone

from registry import outgoing_http, permissions
from registry.dead_letters import addresses, brokers
from registry.dead_letters.addresses import Address, Door, Misread
from registry.dead_letters.brokers import BrokerError, NoSuchPlace, Place, Unreachable
from registry.errors import kind_and_place
from registry.models import Broker, Environment, Person
from registry.services.audit import events
from registry.services.text import Validator

log = logging.getLogger(__name__)

VOUCHED_FOR = frozenset({"amqps", "rediss", "kafkas", "https"})
"""Schemes that start with TLS: a server without a certificate for the host name receives nothing."""
VARIABLE = "BROKER_"
"""The prefix of environment variables with broker passwords. No other variable is read, so that other secrets can't be
sent to a broker.
"""


class Refused(BrokerError):
    """The operator's settings don't allow this connection. The message says which setting to change."""


@transaction.atomic
def save(
    *,
    slug: str,
    environment: Environment,
    kind: str,
    url: str,
    credentials: str = "",
    is_active: bool = True,
    by: Person,
    broker: Broker | None = None,
) -> Broker:
    """Define a broker, or change it. Its name, environment and kind can't be changed."""
    permissions.require_broker_editor(by)
    reading = Validator()
    held = Broker.objects.select_for_update(no_key=True).get(pk=broker.pk) if broker else None
    slug, kind = (held.slug, held.kind) if held else (reading.slug("slug", slug), kind)
    if kind not in Broker.Kind.values:
        reading.add_error("kind", "is not a kind of broker", f"Choose one of {', '.join(Broker.Kind.values)}.")
    fields = {
        "url": _url(reading, kind, url),
        "credentials": _reference(reading, credentials),
        "is_active": is_active,
    }
    if held is None and Broker.objects.filter(slug=slug, environment=environment).exists():
        reading.add_error(
            "slug", f"already exists in {environment.name}", "Change that broker, or choose another name."
        )
    reading.done()
    before = {name: getattr(held, name) for name in fields} if held else {}
    if held is None:
        held = Broker.objects.create(slug=slug, environment=environment, kind=kind, created_at=timezone.now(), **fields)
    elif before != fields:
        Broker.objects.filter(pk=held.pk).update(**fields)
        held.refresh_from_db()
        if before["url"] != held.url and held.kind == Broker.Kind.REDIS_STREAMS:
            _read_from_the_beginning(held)
    if before != fields:
        told = {"before": before, "after": fields, "kind": kind}
        subject = f"broker/{held.environment.slug}/{slug}"
        events.record("broker.changed" if before else "broker.added", by=by, subject=subject, data=told)
    return held


def _read_from_the_beginning(broker: Broker) -> None:
    """Read all sources of this broker from the beginning, because streams of the same name may have other ids at a new
    address.

    Redis can't report this itself. Messages that were already collected are recognized by their id, time and body.
    """
    read = broker.sources.exclude(cursor="")
    read.update(cursor="", generation=F("generation") + 1, fence=F("fence") + 1, lease_until=None)


@contextmanager
def open(broker: Broker, name: str, kind: str = "") -> Iterator[brokers.Broker]:  # noqa: A001
    """Open a connection to a place of this broker. Raises BrokerError if it isn't allowed or can't be reached.

    Errors never contain the password, whatever the client reports.
    """
    secret = _secret(broker.credentials)
    try:
        held = _connected(broker, Place(_address(broker, secret), name, kind))
        try:
            yield held
        finally:
            held.close()
    except BrokerError as problem:
        raise type(problem)(_without(secret, str(problem))) from None


def _connected(broker: Broker, place: Place) -> brokers.Broker:
    """Connect, and replace unexpected client errors, whose text may contain the password in any form."""
    try:
        return brokers.connect(broker.kind, place)
    except BrokerError:
        raise
    except Exception as problem:
        kind, where = kind_and_place(problem)
        log.error("%s while connecting to %s, at %s", kind, broker.slug, where)
        raise Unreachable(
            f"The client of {broker.get_kind_display()} fails with {kind}. See the log for details."
        ) from None


@dataclass(frozen=True, slots=True)
class Tried:
    """The result of a connection test."""

    is_reached: bool
    words: str


def tried(broker: Broker, place: str, kind: str = "", *, by: Person) -> Tried:
    """Test whether the broker responds and has this queue, stream or topic. Nothing is changed there."""
    permissions.require_broker_editor(by)
    reading = Validator()
    place = reading.line("place", place, max_length=300)
    kind = reading.line("place_kind", kind, max_length=20, required=False)
    reading.done()
    try:
        if missing := closed_doors(broker):
            return Tried(False, f"Connections there are not allowed: add {', '.join(missing)} to BROKER_NETWORKS.")
        with open(broker, place, kind) as held:
            lying = held.depth().messages
            if lying is None:
                return Tried(
                    True, f"The broker responds, and {place} exists. The broker did not report the number of messages."
                )
    except NoSuchPlace as unknown:
        return Tried(True, f"The broker responds. {unknown}")
    except BrokerError as problem:
        return Tried(False, str(problem))
    return Tried(True, f"The broker responds: {lying:,} {'message' if lying == 1 else 'messages'} in {place}.")


def closed_doors(broker: Broker) -> list[str]:
    """Return the networks the operator has to add to BROKER_NETWORKS before the broker can be reached."""
    address = _read(broker)
    if address.socket:
        return [] if _is_own_socket(address.socket) else [broker.url]
    missing: list[str] = []
    for door in address.doors:
        found = [door.host] if _is_literal(door.host) else _resolved(door)
        missing += [_network(each, door.port) for each in found if not _is_allowed(each, door.port)]
    return missing


def _url(reading: Validator, kind: str, value: str) -> str:
    url = reading.line("url", value, max_length=500)
    if url and kind in Broker.Kind.values:
        try:
            addresses.read(kind, url)
        except Misread as why:
            reading.add_error("url", why.what, why.fix)
    return url


def _reference(reading: Validator, value: str) -> str:
    """Validate where the password is stored. Whether it exists there is only checked when it is used."""
    text = reading.line("credentials", value, max_length=300, required=False)
    source, _, name = text.partition(":")
    if text and not (source == "env" and name.startswith(VARIABLE) and name.isidentifier()) and source != "file":
        reading.add_error(
            "credentials",
            "do not say where to find the user name and password",
            f"Write env:{VARIABLE}… for a variable, or file:/… for a file in {settings.BROKER_SECRETS}.",
        )
    elif source == "file" and not _is_kept_apart(Path(name)):
        reading.add_error("credentials", "name a file elsewhere", f"Put it in {settings.BROKER_SECRETS}.")
    return text


def _is_kept_apart(path: Path) -> bool:
    """Whether the file is in the directory that is reserved for broker passwords."""
    return path.resolve().is_relative_to(Path(settings.BROKER_SECRETS).resolve())


def _secret(reference: str) -> str:
    """Read user:password from where it is stored. Raises Unreachable."""
    source, _, name = reference.partition(":")
    if not reference:
        return ""
    if source == "env" and name.startswith(VARIABLE):
        if name in os.environ:
            return os.environ[name].strip()
        raise Unreachable(f"The variable {name} is not set, which should hold user:password.")
    if source != "file" or not _is_kept_apart(Path(name)):
        raise Unreachable(f"{reference} is not an allowed folder for broker passwords.")
    try:
        return Path(name).read_text(encoding="utf-8").strip()
    except (OSError, UnicodeError):
        raise Unreachable(f"The file {name} cannot be read, which should hold user:password.") from None


def _address(broker: Broker, secret: str) -> str:
    """Return the checked address to connect to, with user and password."""
    address = _read(broker)
    if address.socket:
        if not _is_own_socket(address.socket):
            raise Refused("Local sockets are not allowed.")
        return address.written(())
    user, _, password = secret.partition(":")
    login = f"{quote(user, safe='')}:{quote(password, safe='')}@" if secret else ""
    checked = [_checked(each, address.scheme) for each in address.doors]
    # NATS starts without encryption, so connect to the checked IP address: the name might resolve to another one by
    # then.
    named = {"host": address.doors[0].host} if broker.kind == Broker.Kind.NATS else {}
    return address.written(checked, login, **named)


def _read(broker: Broker) -> Address:
    """Parse the broker's address, which may have been saved under older, less strict rules. Raises Refused."""
    try:
        return addresses.read(broker.kind, broker.url if "://" in broker.url else f"{broker.kind}://{broker.url}")
    except Misread as why:
        raise Refused(f"The broker's address {why.what}. {why.fix}") from None


def _checked(door: Door, scheme: str) -> Door:
    """Replace the host by its checked IP address, or keep its name if a certificate proves it."""
    addresses = _resolved(door)
    for each in addresses:
        if not _is_allowed(each, door.port):
            named = "" if each == door.host else f"{door.host} is at {each}. "
            raise Refused(
                f"{named}Connections there are not allowed: add {_network(each, door.port)} to BROKER_NETWORKS."
            )
    return door if scheme in VOUCHED_FOR else Door(addresses[0], door.port)


def _resolved(door: Door) -> list[str]:
    try:
        return outgoing_http.resolved(door.host, door.port)
    except outgoing_http.Failed as why:
        raise Unreachable(str(why)) from None


def _is_allowed(address: str, port: int) -> bool:
    place = outgoing_http.place_of(address)
    return place is not None and any(
        place.version == network.version and place in network and wanted in (None, port)
        for network, wanted in settings.BROKER_NETWORKS
    )


def _network(address: str, port: int) -> str:
    place = ipaddress.ip_address(address.partition("%")[0])
    return f"{place}/{place.max_prefixlen}:{port}" if place.version == 4 else f"[{place}/{place.max_prefixlen}]:{port}"


def _is_own_socket(path: Path) -> bool:
    return any(path.resolve().is_relative_to(Path(each).resolve()) for each in settings.BROKER_SOCKETS)


def _is_literal(host: str) -> bool:
    return outgoing_http.place_of(host) is not None


def _without(secret: str, text: str) -> str:
    _, _, password = secret.partition(":")
    for each in {secret, password, quote(password, safe="")} - {""}:
        text = text.replace(each, "…")
    return text
