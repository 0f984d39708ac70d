"""Verification of signatures, and the public keys for it."""

from collections.abc import Iterable

from django.http import HttpRequest, JsonResponse
from django.urls import reverse
from rest_framework.request import Request

from api import shapes
from api.endpoints import Endpoint
from api.openapi_decorators import describe
from api.problems import ApiError, read_only
from registry.review import verification
from registry.review.verification import Check
from registry.support import signing


class Verify(Endpoint):
    follows_pin = False

    @describe(shapes.Verification, "not-found", operation_id="verify")
    def get(self, request: Request, digest: str) -> shapes.Verification:
        """Verify all signatures for a content hash, a release hash or a release's ETag."""
        verified = verification.verify(verification.extract_hash(digest))
        if not verified.is_known:
            raise ApiError("not-found", "No review or release has this hash.")
        return shapes.Verification(
            content_hash=verified.content_hash,
            genuine=verified.is_genuine,
            approved=verified.is_approved,
            reviews=[_serialize_review(review) for review in verified.reviews],
            releases=[_serialize_release(release) for release in verified.releases],
            page=reverse("verify", args=[verified.content_hash]),
        )


@read_only
def keys(request: HttpRequest) -> JsonResponse:
    """Return the public Ed25519 keys by ID, as 64 hex digits, the current one first. They are public by design."""
    public_keys = [
        {"id": key_id, "algorithm": "Ed25519", "key": key} for key_id, key in signing.export_public_keys().items()
    ]
    headers = {"Cache-Control": "public, max-age=300", "Access-Control-Allow-Origin": "*"}
    return JsonResponse({"keys": public_keys}, headers=headers)


def _serialize_review(verified: verification.VerifiedReview) -> shapes.VerifiedReview:
    review = verified.review
    return shapes.VerifiedReview(
        integration=review.integration.slug,
        version=review.revision.version,
        round=review.round,
        state=review.state,
        genuine=verified.is_genuine,
        checks=_serialize_checks(verified.checks),
        signatures=[
            shapes.VerifiedSignature.from_attributes(
                signature.sign_off,
                name=signature.sign_off.printed_name,
                genuine=signature.is_genuine,
                checks=_serialize_checks(signature.checks),
            )
            for signature in verified.sign_offs
        ],
    )


def _serialize_release(verified: verification.VerifiedRelease) -> shapes.VerifiedRelease:
    release = verified.release
    return shapes.VerifiedRelease.from_attributes(
        release,
        integration=release.integration.slug,
        environment=release.environment.slug,
        in_force=verified.is_in_force,
        genuine=verified.is_genuine,
        checks=_serialize_checks(verified.checks),
    )


def _serialize_checks(checks: Iterable[Check]) -> list[shapes.Check]:
    return [shapes.Check(text=check.text, holds=check.holds) for check in checks]
