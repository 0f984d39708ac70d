"""The due date of an open review."""

from pydantic import Field
from rest_framework.request import Request

from api import bodies
from api.auth import get_person
from api.authoring import shapes as record_shapes
from api.authoring.record_responses import serialize_review
from api.endpoints import Endpoint, get_revision
from api.openapi_decorators import describe
from api.shapes import Shape, Text
from registry.access import permissions
from registry.review import due_dates
from registry.support.errors import Conflict


class DueDate(Shape):
    """A new due date."""

    due_on: Text = Field(examples=["2030-03-15"])
    """The last day for the signatures, in UTC."""


class ReviewDueDate(Endpoint):
    @describe(record_shapes.Review, "not-found", "conflict", request=DueDate, operation_id="change_due_date")
    def post(self, request: Request, slug: str, version: str) -> record_shapes.Review:
        """Change the due date of the open review, as its submitter or an architect. Its signatures stay."""
        by, revision = get_person(request), get_revision(slug, version)
        review = revision.reviews.open().first()
        if review is None:
            raise Conflict(f"Version {revision.version} is not in review.", "Send `due_on` when you submit it.")
        permissions.require_due_date_changer(by, review)
        return serialize_review(due_dates.change(review, due_on=bodies.parse_body(request, DueDate).due_on, by=by))
