"""Who is asked to read a version."""

from datetime import datetime
from typing import Literal

from pydantic import Field
from rest_framework.request import Request

from api import bodies
from api.auth import get_person
from api.endpoints import Endpoint, get_revision
from api.openapi_decorators import describe
from api.shapes import Shape, Text
from registry.access import permissions
from registry.models import Revision
from registry.review import readers

PROBLEMS = ("not-found", "conflict")


class Reader(Shape):
    """A colleague who was asked to read a version."""

    username: str
    """Who was asked."""
    name: str
    """Their full name."""
    asked_by: str
    """The username of whoever asked last."""
    asked_at: datetime
    """When they were last asked."""
    state: Literal["asked", "replied", "looks_good", "outdated"]
    """`replied`: they commented, signed or requested changes. `outdated`: an earlier text looked good to them."""


class Readers(Shape):
    """The readers of a version."""

    text_hash: str
    """Identifies the version's record and API descriptions as they are now."""
    items: list[Reader]
    """The readers, in the order in which they were first asked."""


class ReadRequest(Shape):
    """Whom to ask."""

    readers: list[Text] = Field(min_length=1, max_length=readers.MAX_READERS, examples=[["ben"]])
    """The usernames of people who may read the record and comment."""


class LooksGood(Shape):
    """The text that looks good."""

    text_hash: Text
    """The `text_hash` of the readers, from before you read the version."""


class ReaderList(Endpoint):
    @describe(Readers, "not-found", operation_id="list_readers")
    def get(self, request: Request, slug: str, version: str) -> Readers:
        """List who was asked to read a version, with their answers."""
        return _serialize_readers(get_revision(slug, version))

    @describe(Readers, *PROBLEMS, request=ReadRequest, operation_id="ask_readers")
    def post(self, request: Request, slug: str, version: str) -> Readers:
        """Ask colleagues to read a draft, or a version in review. That gives them a task, but no right.

        Whoever still has that task, or has said that this text looks good, isn't asked again.
        """
        by, revision = get_person(request), get_revision(slug, version)
        permissions.require_writer(by, revision.integration)
        readers.ask(revision, bodies.parse_body(request, ReadRequest).readers, by=by)
        return _serialize_readers(revision)


class OneReader(Endpoint):
    @describe(Readers, *PROBLEMS, operation_id="remove_reader")
    def delete(self, request: Request, slug: str, version: str, username: str) -> Readers:
        """End a request to read, and take back its "Looks good", as an architect or as that reader."""
        revision = get_revision(slug, version)
        readers.remove(revision, username, by=get_person(request))
        return _serialize_readers(revision)


class Agreement(Endpoint):
    @describe(Readers, *PROBLEMS, request=LooksGood, operation_id="say_looks_good")
    def post(self, request: Request, slug: str, version: str) -> Readers:
        """Answer a request to read with "Looks good". It is no signature, and only counts for this exact text."""
        by, revision = get_person(request), get_revision(slug, version)
        permissions.require_commenter(by)
        readers.agree(revision, seen_hash=bodies.parse_body(request, LooksGood).text_hash, by=by)
        return _serialize_readers(revision)


def _serialize_readers(revision: Revision) -> Readers:
    items = [
        Reader(
            username=status.person.username,
            name=status.person.name,
            asked_by=status.asked_by.username,
            asked_at=status.asked_at,
            state=status.state.value,
        )
        for status in readers.list_statuses(revision)
    ]
    return Readers(text_hash=readers.hash_text(revision), items=items)
