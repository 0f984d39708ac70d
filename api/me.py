"""Who the caller is, and what waits for them."""

from datetime import datetime
from typing import Any, Literal

from django.db.models import QuerySet
from pydantic import Field
from rest_framework.request import Request

from api.auth import get_person
from api.endpoints import Endpoint
from api.openapi_decorators import MORE, describe
from api.query_params import MAX_UNPAGED
from api.review_waits import list_missing_roles, serialize_waits
from api.shapes import MissingRole, ReviewWait, Shape
from registry.inbox.tasks import load_task_rows
from registry.models import Review, Token
from registry.signing import waits
from registry.support.page_paths import build_path
from registry.support.shortening import shorten


class WaitingReview(Shape):
    """An open review."""

    integration: str = Field(examples=["orders-to-payments"])
    """The slug of the integration."""
    version: str = Field(examples=["1.1"])
    """The version in review."""
    change_note: str
    """The author's description of the change."""
    submitted_by: str
    """The username of the author."""
    due_at: datetime
    """When signatures are due."""
    your_role: str | None = Field(examples=["consumer_lead"])
    """In `to_sign`: the role in which you can sign, perhaps for someone who is away. Null in `submitted`."""
    missing_roles: list[MissingRole]
    """All roles that still have to sign."""
    waits: list[ReviewWait]
    """What it waits for, and who can end each wait."""
    page: str
    """The console page on which people sign."""


class InboxTask(Shape):
    """A task of the inbox. Its texts are for people, and can change."""

    action: str = Field(examples=["Sign"])
    """What to do."""
    title: str
    """What it is about."""
    detail: str
    """A version, an environment or a field. May be empty."""
    text: str
    """Why it waits."""
    page: str
    """The console page on which to do it."""


class CallerToken(Shape):
    """The token of this request."""

    name: str
    """What the token is for."""
    scope: Literal["read", "write"]
    """Whether it can change anything."""
    expires_at: datetime | None
    """When it stops working."""
    pinned_release: str | None
    """The release to whose fields its answers are cut. Null without a pin."""


class Caller(Shape):
    """You, and what waits for you."""

    username: str
    """The name for signing in."""
    name: str
    """The full name."""
    roles: list[str]
    """Your roles, such as architects or approvers."""
    teams: list[str]
    """The slugs of your teams."""
    is_superuser: bool
    """Whether you may correct other people's accounts. That gives no role."""
    is_external: bool
    """Whether you only see the integrations of your own teams."""
    token: CallerToken | None
    """The token that you sent. Null with a session of the console."""
    to_sign: list[WaitingReview]
    """The reviews that you can sign now, oldest first, including those of change sets."""
    submitted: list[WaitingReview]
    """Your own open reviews, oldest first."""
    tasks: list[InboxTask]
    """All tasks of your inbox, the most urgent first."""


class Me(Endpoint):
    @describe(Caller, parameters=(MORE,), operation_id="read_me")
    def get(self, request: Request) -> Caller:
        """Get your account, the tasks of your inbox, and the reviews that you can sign or have submitted.

        Each review names the roles that it still lacks. To sign it, open its `page` in the console.
        """
        by = get_person(request)
        token = None
        if isinstance(request.auth, Token):
            token = CallerToken.from_attributes(request.auth, pinned_release=request.auth.pinned_release or None)
        tasks = load_task_rows(by)
        return Caller.from_attributes(
            by,
            roles=sorted(by.groups.values_list("name", flat=True)),
            teams=sorted(by.memberships.values_list("team__slug", flat=True)),
            token=token,
            to_sign=_serialize_reviews(waits.select_to_sign(by)),
            submitted=_serialize_reviews(Review.objects.open().filter(submitted_by=by)),
            tasks=[InboxTask.from_attributes(task, page=task.url) for task in tasks],
        )


def _serialize_reviews(reviews: QuerySet[Any]) -> list[WaitingReview]:
    oldest_first = waits.select_with_facts(reviews).order_by("submitted_at", "id")
    return [
        WaitingReview.from_attributes(
            review,
            integration=review.integration.slug,
            submitted_by=review.submitted_by.username,
            your_role=getattr(review, "role", None),
            missing_roles=list_missing_roles(review),
            waits=serialize_waits(review_waits),
            page=build_path("review", review.integration.slug),
        )
        for review, review_waits in waits.load_waits(shorten(oldest_first, MAX_UNPAGED, "reviews")).items()
    ]
