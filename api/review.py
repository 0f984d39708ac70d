"""Verification of signatures, and the public keys for it."""

from collections.abc import Iterable

from django.http import HttpRequest, JsonResponse
from django.urls import reverse
from rest_framework.request import Request
from rest_framework.response import Response

from api import shapes
from api.endpoints import Endpoint, said
from api.openapi_decorators import described
from api.problems import Refused, read_only
from registry import signing
from registry.services.review import verification
from registry.services.review.verification import Check


class Verify(Endpoint):
    """Verify a document or release."""

    @described(shapes.Verification, "not-found", operation_id="verify")
    def get(self, request: Request, digest: str) -> Response:
        """Verify all signatures for a content hash, a release hash or a release's ETag."""
        found = verification.verify(verification.extract_hash(digest))
        if not found.is_known:
            raise Refused("not-found", "No review or release has this hash.")
        return said(
            shapes.Verification(
                content_hash=found.content_hash,
                genuine=found.is_genuine,
                approved=found.is_approved,
                reviews=[_review(each) for each in found.reviews],
                releases=[_release(each) for each in found.releases],
                page=reverse("verify", args=[found.content_hash]),
            )
        )


@read_only
def keys(request: HttpRequest) -> JsonResponse:
    """Return the public Ed25519 keys by ID, as 64 hex digits, the current one first. They are public by design."""
    return JsonResponse(
        {
            "keys": [
                {"id": key_id, "algorithm": "Ed25519", "key": key}
                for key_id, key in signing.export_public_keys().items()
            ]
        },
        headers={"Cache-Control": "public, max-age=300", "Access-Control-Allow-Origin": "*"},
    )


def _review(found: verification.VerifiedReview) -> shapes.VerifiedReview:
    review = found.review
    return shapes.VerifiedReview(
        integration=review.integration.slug,
        version=review.revision.version,
        round=review.round,
        state=review.state,
        genuine=found.is_genuine,
        checks=_checks(found.checks),
        signatures=[
            shapes.VerifiedSignature(
                role=each.sign_off.role,
                name=each.sign_off.printed_name,
                on_behalf_of=each.sign_off.on_behalf_of,
                meaning=each.sign_off.meaning,
                signed_at=each.sign_off.signed_at,
                void_reason=each.sign_off.void_reason,
                key_id=each.sign_off.key_id,
                signature=each.sign_off.signature,
                genuine=each.is_genuine,
                checks=_checks(each.checks),
            )
            for each in found.sign_offs
        ],
    )


def _release(found: verification.VerifiedRelease) -> shapes.VerifiedRelease:
    release = found.release
    return shapes.VerifiedRelease(
        integration=release.integration.slug,
        environment=release.environment.slug,
        number=release.number,
        etag=release.etag,
        in_force=found.is_in_force,
        genuine=found.is_genuine,
        checks=_checks(found.checks),
    )


def _checks(checks: Iterable[Check]) -> list[shapes.Check]:
    return [shapes.Check(text=each.text, holds=each.holds) for each in checks]
