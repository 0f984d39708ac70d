"""The terms that all encodings of a body share."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Literal, Protocol

MAX_EXPANDED_SIZE = 10_000_000
"""The maximum size of a body after decompression, in bytes."""
MAX_PARSED_SIZE = 1_000_000
"""The maximum size of a body whose fields are read, in bytes. Larger ones are treated as text."""
CONTENT_TYPE = ("content-type", "content_type", "contenttype")
CONTENT_ENCODING = ("content-encoding", "content_encoding", "contentencoding", "amqp:content_encoding")


class DecodeError(Exception):
    """A body can't be read. The message is a sentence that says why, and never quotes the body."""


class MissingSchema(DecodeError):
    """The schema registry hasn't delivered the schema of a body yet."""


class EncodeError(Exception):
    """An edit can't be written in the body's encoding. The message continues the sentence "The body …"."""


@dataclass(frozen=True, slots=True)
class Layer:
    """One encoding that was removed from a body, and the function that applies it to an edited body."""

    label: str
    encode: Callable[[bytes], bytes]
    type_name: str = ""
    """The name of the message's type, if the encoding has one."""
    is_partial: bool = False
    """Whether the body has fields that the schema doesn't have."""


Decoded = tuple[bytes, Layer]


@dataclass(frozen=True, slots=True)
class WriterSchema:
    """A schema with the files that it refers to."""

    text: str
    references: tuple[tuple[str, str], ...] = ()
    """The name and the text of each file."""
    message_name: str = ""
    """The Protobuf message, if bodies don't say which one they are."""

    @property
    def language(self) -> Literal["json", "protobuf"]:
        return "json" if self.text.lstrip().startswith(("{", "[", '"')) else "protobuf"


class SchemaFinder(Protocol):
    """The schemas that are available for the messages of one source."""

    def find_registered(self, schema_id: str) -> WriterSchema | None:
        """Return None if the broker has no schema registry. Raises MissingSchema."""

    def list_designed(self) -> Sequence[WriterSchema]:
        """Return the Avro and Protobuf schemas of the design's events."""


class NoSchemas:
    def find_registered(self, schema_id: str) -> None:
        return None

    def list_designed(self) -> Sequence[WriterSchema]:
        return ()
