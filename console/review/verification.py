"""Verifies hashes, and downloads the evidence for a review."""

from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render

from console.current_user import get_user
from console.forms.numbers import parse_number
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Review
from registry.review import evidence as bundles
from registry.review import verification
from registry.support import signing


def verify(request: PageRequest, digest: str = "") -> HttpResponse:
    """Look up a content hash, a release hash or an ETag, show who signed it, and verify the content."""
    typed = digest or request.GET.get("hash", "").replace("\x00", "").strip()
    parsed_hash = verification.extract_hash(typed)
    if parsed_hash and digest != parsed_hash:
        return redirect("verify", parsed_hash)
    verified = verification.verify(parsed_hash) if parsed_hash else None
    context = {"typed": typed, "verified": verified, "keys": signing.export_public_keys()}
    is_known = verified is not None and verified.is_known
    return render(request, "console/review/verify.html", context, status=404 if typed and not is_known else 200)


def evidence(request: PageRequest, slug: str) -> HttpResponse:
    """Download the evidence for the round in `?review=`, or else for the newest."""
    integration = subject.find(slug)
    permissions.require_log_reader(get_user(request))
    rounds = Review.objects.filter(integration=integration).select_related("integration", "revision", "submitted_by")
    key = request.GET.get("review", "")
    if key and parse_number(key) is None:
        raise Http404("no such review")
    review = (rounds.filter(pk=int(key)) if key else rounds.order_by("-id")).first()
    if review is None:
        raise Http404("nothing was reviewed")
    name = f"{bundles.build_folder_name(review)}.zip"
    headers = {"Content-Disposition": f'attachment; filename="{name}"', "Cache-Control": "private, no-store"}
    return HttpResponse(
        bundles.build_bundle(review, get_user(request)), content_type="application/zip", headers=headers
    )
