"""The page on which many adopted designs are read and signed."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods

from console.accounts import single_sign_on
from console.current_user import get_user
from console.error_pages import get_status
from console.forms.action_forms import ActionForm, TextField, TextListField
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record import documents
from registry.models import Person, Review, Role
from registry.services.live.forecasts import forecast_approval
from registry.services.observations import signing
from registry.support.errors import DomainError

_CHOICE = re.compile(rf"\b([0-9]{{1,18}}):({'|'.join(Role.values)}):([0-9a-f]{{64}}):(\S*)")
SHOWN_FIELDS = {
    "overview": {"type", "criticality", "purpose"},
    "parties": {"role", "system", "team", "contact"},
    "contracts": {"name", "consumer", "provider", "protocol", "expected_requests_per_minute"},
    "sla": {"latency_p99_ms"},
    "monitoring": {"metrics", "alert_routes"},
}
"""What a row shows. A design that says more is signed on its own page."""


@dataclass(frozen=True, slots=True)
class Row:
    review: Review
    offer: permissions.RoleOffer
    choice: str
    """The value of its checkbox. Empty if it has none."""

    @property
    def warnings(self) -> list[str]:
        return [finding["message"] for finding in self.review.findings if finding["severity"] == "warning"]


class SignaturesForm(ActionForm):
    chosen = TextListField()
    password = TextField()


@require_http_methods(["GET", "HEAD", "POST"])
def sign_adopted(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    confirmation = single_sign_on.take_confirmation(request)
    if confirmation is None and request.method != "POST":
        return _render_page(request)
    typed = SignaturesForm.read(request)
    chosen = confirmation.form["chosen"] if confirmation else " ".join(typed["chosen"])
    if confirmation is None and single_sign_on.is_needed_to_sign(by):
        return single_sign_on.confirm(request, {"chosen": chosen})
    choices = [signing.Choice(int(key), Role(role), *seen) for key, role, *seen in _CHOICE.findall(chosen)]
    try:
        signed_count, refusals = signing.sign_all(
            choices[: signing.MAX_AT_ONCE],
            by=by,
            password=typed["password"],
            identity=confirmation.identity if confirmation else None,
        )
    except DomainError as error:
        return _render_page(request, error, chosen)
    for refusal in refusals:
        messages.warning(request, f"Not signed. {refusal}")
    if signed_count:
        messages.success(request, f"{signed_count} of {len(choices)} signed.")
    return redirect("sign-adopted")


def _render_page(request: PageRequest, refusal: DomainError | None = None, chosen: str = "") -> HttpResponse:
    rows = list(_list_rows(get_user(request)))
    meanings: dict[str, str] = {}
    for row in rows:
        meanings |= {row.review.get_meaning(part.role): part.role.label for part in row.offer.parts}
    context = {"rows": rows, "meanings": meanings, "refused": refusal, "chosen": chosen.split()}
    return render(request, "console/review/adopted.html", context, status=get_status(refusal) if refusal else 200)


def _list_rows(by: Person) -> Iterator[Row]:
    waiting = signing.select_waiting(by).defer(None).select_related("integration", "revision")
    for review in waiting.prefetch_related("sign_offs")[: signing.MAX_AT_ONCE]:
        offer = next((offer for offer in permissions.list_role_offers(by, review) if offer.allowed), None)
        if offer is None:
            continue
        choice = ""
        if _fits_in_row(documents.dump(review.record)):
            forecast = forecast_approval(review.integration, review.record)
            choice = f"{review.pk}:{offer.role}:{review.content_hash}:{forecast.digest}"
        yield Row(review, offer, choice)


def _fits_in_row(document: dict[str, Any]) -> bool:
    for section, content in document.items():
        parts = content if isinstance(content, list) else [content]
        if section not in SHOWN_FIELDS or not all(part.keys() <= SHOWN_FIELDS[section] for part in parts):
            return False
    return True
