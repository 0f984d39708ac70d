"""What the registry knows about a kind of broker. Descriptions don't import the clients, which are slow to load."""

import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import NamedTuple

from .base import Headers, Mode

SOCKET = "unix"


class InvalidAddress(ValueError):
    """The address isn't valid for its kind of broker. The message says what is wrong, and how to fix it."""

    def __init__(self, message: str, fix: str) -> None:
        super().__init__(message, fix)
        self.what = message
        self.fix = fix


class Option(NamedTuple):
    """An option in the query string of an address."""

    values: re.Pattern[str]
    fix: str


AWS_REGION = Option(re.compile("[a-z0-9]([a-z0-9-]{0,60}[a-z0-9])?"), "Write it as in eu-west-1.")


@dataclass(frozen=True, slots=True)
class AddressFormat:
    """The format of the addresses of one kind of broker."""

    example: str
    ports: Mapping[str, int]
    """The default port of each scheme."""
    tls_scheme: str = ""
    path: re.Pattern[str] = re.compile("/?")
    options: Mapping[str, Option] = field(default_factory=dict)
    allows_several_hosts: bool = False
    check_options: Callable[[str, Mapping[str, str]], None] = lambda _scheme, _options: None
    """Raises InvalidAddress if the scheme and the options don't fit together."""


class Login(Enum):
    """What a broker's credentials are."""

    PASSWORD = auto()
    OAUTH = auto()
    AWS = auto()


class FailureRecord(Enum):
    """How a broker itself records where a message failed."""

    DEATH_HEADERS = auto()
    ADVISORY = auto()
    SOURCE_ARN = auto()


@dataclass(frozen=True, slots=True)
class Resend:
    """A stored message, and where a redrive sends it."""

    stored_headers: Headers
    sent_headers: Headers
    key: bytes | None
    place_kind: str
    topic: str
    topic_kind: str
    routing_key: str | None
    partition: int | None
    keeps_partition: bool


class Difference(NamedTuple):
    """Something that a redrive changes in a message."""

    text: str
    name: str = ""
    """The header, or another text of the message, that replaces {header} or {name} in `text`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Description:
    """The address, reading modes, risks and abilities of one kind of broker."""

    label: str
    client: str
    """The module in this package, and the class."""

    address: AddressFormat
    socket_address: AddressFormat | None = None
    choose_login: Callable[[Mapping[str, str]], Login] = lambda _options: Login.PASSWORD
    has_default_user: bool = False
    """Whether a password without a user is that of a default user, and not a token."""
    greets_before_tls: bool = False
    """Whether a connection starts without encryption, even if it uses TLS."""

    place_kinds: tuple[str, ...] = ()
    topic_kinds: tuple[str, ...] = ()
    has_free_kinds: bool = False
    """Whether the kind of a place or topic is any text: the name of the field with the body."""
    exchange_kind: str | None = None
    """The kind of topic that routes messages to queues, and stores none."""

    reading_mode: Mode
    log_kinds: tuple[str, ...] = ()
    """The kinds of places that are copied, whatever `reading_mode` says."""
    counting_notes: Mapping[str, str] = field(default_factory=dict)
    """The note for each kind of place. The key "" has the note for all other kinds."""
    consume_risk: str = ""
    """The side effects of taking messages from a queue, displayed to the user who agrees to it."""
    consume_notes: Mapping[str, str] = field(default_factory=dict)
    """Further side effects, by kind of place."""
    look_risk: str = ""
    """The side effects of looking at the first messages of a queue and putting them back."""
    delivery_counting_kinds: tuple[str, ...] = ()
    """The kinds of queues that count how often they delivered a message."""

    blind_spot: str = "If a consumer takes a message and then skips or loses it, the registry can't detect that."
    """What can't be known about a redrive. Its dialog says so beforehand."""
    assigns_message_ids: bool = False
    """Whether each send gets a new ID, which consumers don't know."""
    has_id_property: bool = False
    """Whether a message has its ID in a property, which isn't among its headers."""
    detects_replaced_log: bool = True
    has_management_api: bool = False
    """Whether places and their readers are listed by RabbitMQ's HTTP API, and not by the client."""
    has_plain_topics: bool = False
    """Whether a topic in a design is always one place, with consumer groups of its own."""
    has_partitions: bool = False
    has_routing_keys: bool = False
    has_subjects: bool = False
    has_tombstones: bool = False
    limits_header_count: bool = False
    failure_record: FailureRecord | None = None
    keeps_sent_time: bool = False
    """Whether the timestamp of a dead letter is still that of its first sending."""
    has_headers_in_body: Callable[[str, Headers], bool] = lambda _place_kind, _headers: False
    is_command_header: Callable[[str], bool] = lambda _name: False
    """Whether the broker would obey a header of this name. Such headers are never sent."""

    list_common_differences: Callable[[str], Iterable[str]]
    """What differs in every message that is sent to a topic of this kind."""
    list_differences: Callable[[Resend], Iterable[Difference]]

    def list_modes(self, place_kind: str) -> tuple[Mode, Mode]:
        """Return the reading modes, ordered by the risk for the source."""
        return Mode.COUNTS, Mode.CURSOR if place_kind in self.log_kinds else self.reading_mode

    def is_queue(self, kind: str) -> bool:
        """Whether a place of this kind is known to deliver each message to one consumer only."""
        is_known = kind in self.place_kinds or not self.place_kinds
        return is_known and Mode.CONSUME in self.list_modes(kind)
