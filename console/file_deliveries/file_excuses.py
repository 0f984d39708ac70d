"""Excuses the runs of a contract for files."""

from datetime import date, datetime, time
from functools import partial
from typing import Any

from django import forms
from django.contrib import messages
from django.http import Http404, HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.http import require_http_methods, require_POST

from console.current_user import get_user
from console.forms import form_pages
from console.forms.form_pages import FormData
from console.requests import PageRequest
from registry.access import permissions
from registry.design.definitions.due_times import NEXT_RUNS, Timetable
from registry.file_deliveries import excuses
from registry.file_deliveries.histories import load_histories
from registry.file_deliveries.punctuality import FileHistory, list_terms
from registry.models import Environment, FileExcuse, Integration, Release


class ExcuseForm(forms.Form):
    run = forms.ChoiceField(required=False)
    first_day = forms.DateField(required=False, widget=forms.DateInput({"type": "date"}))
    last_day = forms.DateField(
        required=False, widget=forms.DateInput({"type": "date"}), help_text="Leave it empty for one day."
    )
    reason = forms.CharField()

    def __init__(self, posted: QueryDict | None, *, history: FileHistory) -> None:
        super().__init__(posted)
        timetable = history.terms.timetable
        misses = [run for run in history.runs if run.is_missed]
        coming = timetable.list_runs(history.now, history.now)[:NEXT_RUNS]
        notes = {run.scheduled_at: run.get_outcome_display().lower() for run in misses}
        # Missed runs come first, and keep their own note.
        notes = notes | {run.scheduled_at: f"due {timetable.format_time(run.due_at)}" for run in coming} | notes
        choices = [(start.isoformat(), f"{timetable.format_time(start)} ({note})") for start, note in notes.items()]
        self.fields["run"] = forms.ChoiceField(required=False, choices=[("", "All runs of the days below"), *choices])

    def clean(self) -> dict[str, Any]:
        fields = self.cleaned_data
        if not self.errors and bool(fields["run"]) == bool(fields["first_day"]):
            self.add_error("run", "Choose either a run or a first day.")
        return fields


@require_http_methods(["GET", "HEAD", "POST"])
def excuse(request: PageRequest, slug: str, environment: str, contract: str) -> HttpResponse:
    integration = get_object_or_404(Integration, slug=slug)
    served_in = get_object_or_404(Environment, slug=environment)
    permissions.require_file_excuser(get_user(request), integration)
    history = _load_history(integration, served_in, contract)
    timetable = history.terms.timetable
    overview_url = _build_overview_url(slug, environment)

    def submit(fields: FormData) -> HttpResponse:
        period = _find_period(fields, timetable)
        excuses.excuse(integration, served_in, contract, period, reason=fields["reason"], by=get_user(request))
        messages.success(request, "The excuse is saved.")
        return redirect(overview_url)

    context = {
        "title": f"Excuse a run of {contract} in {served_in.name}",
        "lead": f"An excused file is neither late nor missing. Times are in {timetable.zone_name}.",
        "button": "Excuse",
        "crumb": form_pages.Link(integration.name, overview_url),
    }
    return form_pages.handle(
        request, form_pages.TEMPLATE, partial(ExcuseForm, history=history), submit, lambda: context
    )


@require_POST
def withdraw(request: PageRequest, slug: str, key: int) -> HttpResponse:
    stored = get_object_or_404(FileExcuse, pk=key, feed__integration__slug=slug)
    excuses.withdraw(stored, by=get_user(request))
    messages.success(request, "The excuse is withdrawn.")
    return redirect(_build_overview_url(slug, stored.feed.environment.slug))


def _build_overview_url(slug: str, environment: str) -> str:
    return reverse("integration", args=[slug], query={"environment": environment}, fragment="deliveries")


def _load_history(integration: Integration, environment: Environment, contract: str) -> FileHistory:
    for release in Release.objects.filter(integration=integration, environment=environment).in_force():
        for terms in list_terms(integration.pk, environment.pk, release.revision.record):
            if terms.contract == contract:
                return load_histories([terms], timezone.now())[0]
    raise Http404


def _find_period(fields: FormData, timetable: Timetable) -> excuses.Period:
    """Return the first and the last time to excuse.

    A day's only run is excused with its day, so that it stays excused if its time is changed.
    """
    zone = timetable.run_zone
    first_day: date = fields["first_day"]
    if fields["run"]:
        scheduled_at = datetime.fromisoformat(fields["run"])
        if timetable.is_for_each_run and timetable.runs_a_day > 1 and not fields["last_day"]:
            return scheduled_at, scheduled_at
        first_day = scheduled_at.astimezone(zone).date()
    return datetime.combine(first_day, time.min, zone), datetime.combine(
        fields["last_day"] or first_day, time.max, zone
    )
