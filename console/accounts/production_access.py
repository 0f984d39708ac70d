"""Who could change production on some days, and with which tokens."""

from collections.abc import Iterator
from datetime import UTC, datetime, time, timedelta

from django import forms
from django.http import HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import render
from django.utils import timezone
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.forms.common import get_form_status
from console.lists.list_exports import Row, make_writer
from console.requests import PageRequest
from registry.access import permissions
from registry.audit import past_access
from registry.support.shortening import shorten

USUAL_PERIOD = timedelta(days=7)
MAX_PEOPLE = 200


class PeriodForm(forms.Form):
    first_day = forms.DateField(label="From", widget=forms.DateInput(attrs={"type": "date"}, format="%Y-%m-%d"))
    last_day = forms.DateField(label="To", widget=forms.DateInput(attrs={"type": "date"}, format="%Y-%m-%d"))

    def clean(self) -> None:
        if self.errors:
            return
        if self.cleaned_data["first_day"] > min(self.cleaned_data["last_day"], timezone.now().date()):
            self.add_error("first_day", "The start date can't be in the future or after the end date.")

    def compute_period(self) -> tuple[datetime, datetime]:
        starts_at = datetime.combine(self.cleaned_data["first_day"], time.min, UTC)
        return starts_at, min(datetime.combine(self.cleaned_data["last_day"], time.max, UTC), timezone.now())


@require_safe
def show(request: PageRequest) -> HttpResponse:
    form = _read_form(request)
    context: dict[str, object] = {"form": form}
    if form.is_valid():
        starts_at, ends_at = form.compute_period()
        access = past_access.load(starts_at, ends_at)
        context |= {
            "starts_at": starts_at,
            "ends_at": ends_at,
            "access": access,
            "holders": shorten(access.holders, MAX_PEOPLE, "accounts"),
            "token_count": sum(len(holder.tokens) for holder in access.holders),
        }
    return render(request, "console/accounts/production_access.html", context, status=get_form_status(form))


@require_safe
def export(request: PageRequest, format: str) -> HttpResponseBase:  # noqa: A002 - the address's own word
    form = _read_form(request)
    write = make_writer(request, format, "access to production")
    if not form.is_valid():
        return show(request)
    starts_at, ends_at = form.compute_period()
    return write("access-to-production", _iter_rows(past_access.load(starts_at, ends_at), starts_at, ends_at))


def _read_form(request: PageRequest) -> PeriodForm:
    permissions.require_people_reader(get_user(request))
    today = timezone.now().date()
    defaults = {"first_day": today - USUAL_PERIOD, "last_day": today}
    return PeriodForm({name: request.GET.get(name) or day for name, day in defaults.items()})


def _iter_rows(access: past_access.PastAccess, starts_at: datetime, ends_at: datetime) -> Iterator[Row]:
    """The times of a right are empty where it reaches beyond the days that were asked for."""
    for holder in access.holders:
        for period in holder.periods:
            tokens = [str(token) for token in holder.tokens if past_access.is_valid_during(token, period)]
            yield {
                "username": holder.person.username,
                "name": holder.person.name,
                "is_machine": holder.person.is_machine,
                "is_external": period.is_external,
                "days": f"{starts_at:%Y-%m-%d} to {ends_at:%Y-%m-%d}",
                "began_at": period.starts_at.isoformat(timespec="seconds") if period.starts_at > starts_at else "",
                "ended_at": period.ends_at.isoformat(timespec="seconds") if period.ends_at < ends_at else "",
                "rights": ", ".join(period.rights),
                "tokens": ", ".join(tokens),
                "gaps_in_the_log": " ".join(access.gaps),
                "limited_to_teams": ", ".join(period.teams),
                "owner": period.owner,
            }
