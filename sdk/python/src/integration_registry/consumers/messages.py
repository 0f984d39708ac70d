"""A message as its broker delivered it, and where its ID is."""

import json
import re
from collections.abc import Iterable, Mapping
from typing import Any

from .answers import Answer
from .outcomes import TRY_HEADER, parse_try_number

_ID_PLACE = re.compile(r"cloudevents|message_id|(?:header|body):.+")
_ID_HEADERS = ("ce_id", "ce-id", "cloudEvents_id", "cloudEvents:id")
_UNREAD = object()


class Unprocessable(Exception):
    """Raise it in a handler of `receive` if the message will never work. It skips the remaining tries."""


class Message:
    """One delivery. It remembers its tries, so pass the same object when you ask again.

    `id_from` is "cloudevents", "message_id", "header:NAME" or "body:PATH", with dots in the path. `source` replaces the
    event's own. `is_ordered` keeps strict order even while no settings say so.

    Pass `queue` and `routing_key` only with RabbitMQ. A failing message then waits in a queue of its own.
    """

    def __init__(
        self,
        topic: str,
        body: object,
        headers: Mapping[Any, Any] | Iterable[tuple[Any, Any]] | None = None,
        *,
        id_from: str = "cloudevents",
        is_ordered: bool = False,
        message_id: object = None,
        source: str | None = None,
        queue: str | None = None,
        routing_key: str | None = None,
    ) -> None:
        check_id_place(id_from)
        self.topic, self.body = topic, body
        self.headers = {decode(name): content for name, content in dict(headers).items()} if headers else {}
        self.id_from, self.message_id, self.source = id_from, message_id, source
        self.is_ordered, self.queue, self.routing_key = is_ordered, queue, routing_key
        self._progress = Progress(parse_try_number(self.headers.get(TRY_HEADER)))

    def json(self) -> Any:
        """Return the parsed body, or raise `Unprocessable`. A body that your library has parsed stays as it is."""
        if self._progress.document is _UNREAD:
            self._progress.document = _parse_body(self.body)
        return self._progress.document


class Progress:
    """What has happened to a message since it was delivered."""

    outage_count = interruption_count = 0
    publication: Answer | None = None
    document: Any = _UNREAD

    def __init__(self, try_number: int) -> None:
        self.try_number = try_number

    def forget_document(self) -> None:
        """A handler that failed may have changed it."""
        self.document = _UNREAD


def check_id_place(id_from: str) -> None:
    if not _ID_PLACE.fullmatch(id_from):
        raise ValueError(f"id_from is {id_from!r}: use cloudevents, message_id, header:NAME or body:PATH")


def read_identity(message: Message) -> tuple[object, object]:
    """Return the event's ID and source."""
    place, _, name = message.id_from.partition(":")
    source = None
    if place == "cloudevents":
        event_id, source = _read_cloudevent(message)
    elif place == "body":
        event_id = _read_field(message, name)
    else:
        event_id = message.headers.get(name) if place == "header" else message.message_id
    if event_id is None:
        raise Unprocessable(f"the message has no ID in {message.id_from}")
    return event_id, message.source or source or message.topic


def decode(text: object) -> str:
    return text.decode(errors="replace") if isinstance(text, bytes) else str(text)


def _read_cloudevent(message: Message) -> tuple[object, object]:
    for name in _ID_HEADERS:
        if name in message.headers:
            return message.headers[name], message.headers.get(name.replace("id", "source"))
    event = message.json()
    return (event.get("id"), event.get("source")) if isinstance(event, dict) else (None, None)


def _read_field(message: Message, path: str) -> object:
    part = message.json()
    for name in path.split("."):
        part = part.get(name) if isinstance(part, dict) else None
    return part


def _parse_body(body: object) -> Any:
    if isinstance(body, memoryview):
        body = bytes(body)
    if not isinstance(body, (bytes, str, bytearray, type(None))):
        return body
    if not body:
        raise Unprocessable("the body is empty")
    try:
        return json.loads(body)
    except (ValueError, RecursionError) as error:
        raise Unprocessable(f"the body isn't JSON: {error}") from error
