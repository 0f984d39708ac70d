"""Withdrawing one's own signature."""

from django.http import Http404
from rest_framework.request import Request

from api import bodies
from api.auth import get_person
from api.authoring.record_responses import serialize_review
from api.authoring.shapes import Review
from api.endpoints import Endpoint, get_revision
from api.openapi_decorators import describe
from api.shapes import Shape, Text
from registry.review import reviews


class SignatureWithdrawal(Shape):
    """Why a signature is taken back."""

    reason: Text = ""
    """Shown to the authors, and kept with the signature."""


class Withdraw(Endpoint):
    @describe(Review, "not-found", "conflict", request=SignatureWithdrawal, operation_id="withdraw_signature")
    def post(self, request: Request, slug: str, version: str) -> Review:
        """Withdraw your own signature from a version in review. It stays listed as void, and you can sign again."""
        by = get_person(request)
        review = get_revision(slug, version).reviews.order_by("round").last()
        if review is None:
            raise Http404
        body = bodies.parse_body(request, SignatureWithdrawal)
        return serialize_review(reviews.withdraw_signature(review, by=by, reason=body.reason))
