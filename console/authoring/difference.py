"""The differences between any two versions of an integration."""

from django.conf import settings
from django.http import HttpResponse
from django.shortcuts import render
from django.utils.http import urlencode

from console import subject
from console.comparison import MAX_CHANGES, compared
from console.people import signed_in
from console.requests import PageRequest
from registry.models import Version, to_version
from registry.record import SECTIONS
from registry.services.authoring import verdicts

VIEWS = ("inline", "side")
YEAR_SECONDS = 31_536_000


def difference(request: PageRequest, slug: str) -> HttpResponse:
    """Compare two versions of an integration. Each is a revision or the text of a review."""
    integration = subject.find(slug)
    asked = request.GET
    new = subject.version(integration, asked.get("to", ""))
    old = subject.version(integration, asked["from"]) if asked.get("from") else _before(new)
    view = _view(request)
    comparison = compared(
        old.record if old else None,
        new.record,
        section=asked["section"] if asked.get("section") in SECTIONS else "",
        only_breaking=asked.get("only") == "breaking",
        page=int(asked["page"]) if asked.get("page", "").isdecimal() and len(asked["page"]) < 9 else 1,
        apart=view == "side",
    )
    sides = {"from": old.number, "to": new.number} if old else {"to": new.number}
    context = subject.head(integration, by=signed_in(request), tab="history") | {
        "old": old,
        "new": new,
        "comparison": comparison,
        "verdict": verdicts.judge(old, new),
        "view": view,
        "diff_url": f"?{urlencode(sides)}",
        "first": (comparison.page - 1) * MAX_CHANGES + 1,
    }
    answer = render(request, "console/authoring/diff.html", context)
    if asked.get("view") == view:
        answer.set_cookie(
            "diff", view, max_age=YEAR_SECONDS, samesite="Lax", httponly=True, secure=settings.SESSION_COOKIE_SECURE
        )
    return answer


def _before(new: Version) -> Version | None:
    """Return the version to compare with by default: the one that `new` is based on."""
    base = new.revision.based_on
    return to_version(base) if base else None


def _view(request: PageRequest) -> str:
    """Return the layout given in the address, or else the one used last."""
    wanted = request.GET.get("view", request.COOKIES.get("diff", ""))
    return wanted if wanted in VIEWS else VIEWS[0]
