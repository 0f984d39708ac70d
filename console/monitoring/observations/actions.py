"""What people do with the entries of the lists: adopt, fix or accept them, and decide about names.

An entry is an `Observation`, such as calls that run without a design. To adopt those is to draft a design for them. A
name is what the telemetry calls a system.
"""

from collections import defaultdict

from django import forms
from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.document.links import build_field_url
from console.error_pages import describe_error
from console.forms import edit_pages, older_tabs
from console.forms.action_forms import ActionForm, FlagField, NumberField, NumberListField, ReasonForm, TextField
from console.forms.common import SlugChoiceField
from console.forms.form_pages import FormData
from console.forms.numbers import parse_number
from console.requests import PageRequest
from registry.access import permissions
from registry.design.phrases import format_count, join_first, join_words
from registry.models import Integration, NameRule, Observation, Person, System, paginate
from registry.monitoring.observations import adopting, drafts, name_rules
from registry.monitoring.observations.entries import accept as accept_entry
from registry.support.errors import Conflict, DomainError, Invalid

MAX_AT_ONCE = 50
MAX_ACCEPTED_DAYS = 3_650
LABELS = {
    "consumer_team": "Team of the consumers",
    "provider_team": "Team of the providers",
    "overview.criticality": "Criticality",
}
NEXT_COMPARISON = "The lists are updated by the next comparison, usually within a minute."


class AliasForm(forms.Form):
    system = SlugChoiceField(
        System.objects.all(), help_text="From now on, calls with this name are attributed to this system."
    )


class SelectionForm(ActionForm):
    draft = TextField()
    ignore = TextField()
    all = FlagField()
    listed = NumberListField()
    selected = NumberListField()

    def clean(self) -> FormData:
        """A button in a row names its own entry."""
        typed = self.cleaned_data
        if row := typed["ignore"] or typed["draft"]:
            return {"keys": {parse_number(row)} - {None, 0}}
        if typed["all"]:
            return {"keys": set(typed["listed"])}
        return {"keys": set(typed["selected"])}


class AnswersForm(ActionForm):
    consumer_team = TextField()
    provider_team = TextField()
    criticality = TextField()
    protocol = TextField()
    purpose = TextField()
    alert_target = TextField()
    is_external = FlagField()


class AcceptanceForm(ReasonForm):
    days = NumberField(default=0)


class UndoForm(ActionForm):
    undo = NumberField(default=0)


@require_POST
def draft(request: PageRequest) -> HttpResponse:
    """Draft the designs of the selected entries."""
    return _start_designs(request, submits=False)


@require_POST
def draft_and_submit(request: PageRequest) -> HttpResponse:
    return _start_designs(request, submits=True)


@require_POST
def ignore(request: PageRequest) -> HttpResponse:
    entries, _ = _find_selected(request)
    for entry in entries:
        name_rules.ignore(entry.consumer, entry.provider, by=get_user(request))
    if entries:
        messages.success(request, f"{format_count(len(entries), 'pair')} ignored. You can undo this under Names.")
    return _redirect_to_list()


def _find_selected(request: PageRequest) -> tuple[list[Observation], int]:
    """Return the selected entries that are still listed, and the number of all selected ones."""
    permissions.require_observation_editor(get_user(request))
    keys = SelectionForm.read(request)["keys"]
    if len(keys) > MAX_AT_ONCE:
        raise Conflict(f"At most {MAX_AT_ONCE} entries can be handled at once.", "Select fewer.")
    entries, unlisted_count = adopting.find_selected(keys)
    if unlisted_count:
        messages.warning(
            request, f"The list has changed: {unlisted_count} of {len(keys)} selected are no longer in it."
        )
    if not keys:
        messages.warning(request, "Select at least one entry.")
    return entries, len(entries) + unlisted_count


def _start_designs(request: PageRequest, *, submits: bool) -> HttpResponse:
    entries, total = _find_selected(request)
    if not entries:
        return _redirect_to_list()
    by, typed = get_user(request), AnswersForm.read(request)
    is_external = typed.pop("is_external")
    texts = {name: text.strip() for name, text in typed.items()}
    texts["provider_team"] = texts["provider_team"] or texts["consumer_team"]
    answers = adopting.Answers(**texts, is_external=is_external)
    entries_by_draft, errors, all_additions = {}, {}, []
    for entry in entries:
        try:
            integration, additions = adopting.start_design(entry, answers, by=by)
            entries_by_draft[integration] = entry
            all_additions += additions
        except DomainError as error:
            errors[entry] = error
    drafted = list(entries_by_draft)
    change_set = None
    if submits:
        change_set, refusals = adopting.submit(drafted, by=by)
        errors |= {entries_by_draft[integration]: refusal for integration, refusal in refusals.items()}
    _warn_about(request, errors)
    _warn_without_alert_route(request, drafted)
    if all_additions:
        messages.info(request, f"Added to the catalog: {join_words(all_additions)}.")
    if len(drafted) == total == 1 and not submits:
        messages.success(request, "The observed values are in the draft. Fill in any other details that you know.")
        return redirect("design", drafted[0].slug)
    if change_set and (submitted_count := len(entries) - len(errors)):
        messages.success(request, f"{submitted_count} of {total} in review.")
        if not errors:
            return redirect("change-set", change_set.pk)
    elif drafted:
        messages.success(request, f"{len(drafted)} of {total} drafted.")
    typed = {**texts, "selected": [entry.pk for entry in errors]} if errors else {}
    return redirect(reverse("problems", query={"source": "undesigned", **typed}))


def _warn_without_alert_route(request: PageRequest, drafted: list[Integration]) -> None:
    integrations = Integration.objects.filter(pk__in=[integration.pk for integration in drafted])
    if count := integrations.exclude(current__document__monitoring__has_key="alert_routes").count():
        messages.warning(
            request, f"Nobody gets the alerts of {format_count(count, 'design')}: the team has no contact."
        )


def _warn_about(request: PageRequest, errors: dict[Observation, DomainError]) -> None:
    """Warn once about each field, because all selected calls tend to miss the same answer."""
    entries_by_cause = defaultdict(list)
    for entry, error in errors.items():
        entries_by_cause[error.problems[0].path if isinstance(error, Invalid) else error.fix].append(entry)
    for first, *others in entries_by_cause.values():
        calls = join_first([f"{first.consumer} → {first.provider}"], 1, total=1 + len(others))
        problem = describe_error(errors[first], LABELS)[0]
        messages.warning(request, f"{calls}: {problem}")


@require_POST
def accept(request: PageRequest, key: int) -> HttpResponse:
    entry = get_object_or_404(Observation.objects.select_related("integration"), pk=key, integration__isnull=False)
    typed = AcceptanceForm.read(request)
    days = min(typed["days"], MAX_ACCEPTED_DAYS)
    accept_entry(entry, days=days, reason=typed["reason"], by=get_user(request))
    messages.success(
        request, "The entry is no longer listed as a problem." if days else "The entry is listed as a problem again."
    )
    assert entry.integration is not None
    return redirect(
        reverse("integration", args=[entry.integration.slug], query={"show": "observed"}, fragment="observed")
    )


@require_POST
def propose_fix(request: PageRequest, key: int) -> HttpResponse:
    entry = get_object_or_404(Observation.objects.select_related("integration", "environment"), pk=key)
    revision = drafts.propose_fix(entry, by=get_user(request))
    messages.success(
        request, "The draft has the proposed value. The evidence is in its change note. Submit the draft for review."
    )
    pointer = next(iter(entry.fix))
    return redirect(build_field_url(revision.integration, pointer))


def match_name(request: PageRequest, key: int, side: str) -> HttpResponse:
    """Say which system the consumer's or the provider's name is."""
    by = get_user(request)
    entry, name = _find_name(key, side, by)
    rules = NameRule.objects.filter(name=name, callee="")

    def build_initial(rule: NameRule | None) -> FormData:
        if rule is None:
            return {"system": entry.unknown_names[name]}
        return {"system": rule.system, older_tabs.UNSHOWN: rule.pk}

    def submit(cleaned: FormData) -> HttpResponse:
        name_rules.confirm_alias(name, cleaned["system"], by=by)
        messages.success(request, f"{name} is {cleaned['system'].name}. {NEXT_COMPARISON}")
        return _redirect_to_list()

    context = {"name": name, "entry": entry, "side": side}
    return edit_pages.handle(
        request,
        "console/monitoring/observations/match.html",
        AliasForm,
        submit,
        lambda: context,
        row=rules.first(),
        build_initial=build_initial,
        lock=lambda _: rules.select_for_update().first(),
        catch=Invalid,
    )


@require_POST
def ignore_name(request: PageRequest, key: int, side: str) -> HttpResponse:
    by = get_user(request)
    _, name = _find_name(key, side, by)
    name_rules.ignore(name, by=by)
    messages.success(request, f"All calls from and to {name} are ignored.")
    return _redirect_to_list()


def _find_name(key: int, side: str, by: Person) -> tuple[Observation, str]:
    permissions.require_observation_editor(by)
    entry = get_object_or_404(Observation, pk=key)
    name = {"consumer": entry.consumer, "provider": entry.provider}.get(side, "")
    if name not in entry.unknown_names:
        raise Http404
    return entry, name


@require_safe
def names(request: PageRequest) -> HttpResponse:
    """List the aliases and what is ignored."""
    permissions.require_observation_editor(get_user(request))
    cursor = request.GET.get("cursor", "").replace("\x00", "")
    page = paginate(NameRule.objects.select_related("system"), order="name", cursor=cursor)
    return render(request, "console/monitoring/observations/names.html", {"page": page})


@require_POST
def undo_name_rule(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_observation_editor(by)
    if rule := NameRule.objects.filter(pk=UndoForm.read(request)["undo"]).first():
        name_rules.remove(rule, by=by)
        messages.success(request, f"Undone. {NEXT_COMPARISON}")
    return redirect("observed-names")


def _redirect_to_list() -> HttpResponse:
    return redirect(reverse("problems", query={"source": "undesigned"}))
