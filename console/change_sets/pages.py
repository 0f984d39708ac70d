"""The list of change sets, and the page of a submitted one, on which it is signed."""

import re
from collections import Counter, defaultdict
from typing import Any

from django.db.models import Count, Q
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods, require_safe

from console.accounts import single_sign_on
from console.change_sets import first_versions
from console.change_sets.previews import find_change_set, render_preview
from console.change_sets.signing_list import SigningList
from console.current_user import get_user
from console.error_pages import get_status
from console.forms.action_forms import ActionForm, TextField, TextListField
from console.lists.listings import read_cursor
from console.requests import PageRequest
from registry.access import permissions
from registry.change_sets import finishing, moving, reading, remnants, signing
from registry.design.change_sets.summaries import Summary
from registry.models import ChangeSet, ChangeSetEntry, Environment, Person, Review, Role, paginate
from registry.support.errors import DomainError

_CHOICE = re.compile(rf"\b([0-9]{{1,18}}):({'|'.join(Role.values)}):([0-9a-f]{{64}}):([0-9a-f]*):?([0-9a-f]*)")
"""A ticked record: its entry's key, the role, and the hashes of its text, its forecast and the signed statement."""


class SignaturesForm(ActionForm):
    chosen = TextListField()
    password = TextField()


@require_safe
def change_sets(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    visible = reading.select_visible(by).defer("recipe")
    page = paginate(visible, order="-id", cursor=read_cursor(request.GET))
    counts = ChangeSetEntry.objects.filter(change_set__in=page.rows).values("change_set")
    counts = counts.annotate(
        submitted=Count("review"),
        open=Count("pk", filter=Q(review__state=Review.State.OPEN)),
        approved=Count("pk", filter=Q(review__state=Review.State.APPROVED)),
    )
    context = {"page": page, "counts": {row["change_set"]: row for row in counts}, "may_edit": permissions.may_edit(by)}
    return render(request, "console/change_sets/list.html", context)


@require_safe
def change_set(request: PageRequest, key: int) -> HttpResponse:
    """`?read=` returns only the document of one record."""
    subject = find_change_set(request, key)
    if slug := request.GET.get("read"):
        return first_versions.render_document(subject, slug)
    return _render_page(request, subject)


@require_safe
def progress(request: PageRequest, key: int) -> HttpResponse:
    own_progress = reading.find_progress(find_change_set(request, key), get_user(request))
    if own_progress is None or own_progress.run.finished_at:
        return HttpResponse(headers={"HX-Refresh": "true"})
    return render(request, "console/change_sets/progress.html", {"progress": own_progress})


@require_http_methods(["GET", "HEAD", "POST"])
def sign(request: PageRequest, key: int) -> HttpResponse:
    by = get_user(request)
    subject = find_change_set(request, key)
    confirmation = single_sign_on.take_confirmation(request)
    typed = SignaturesForm.read(request)
    chosen = " ".join(typed["chosen"])
    identity = None
    if confirmation:
        chosen, identity = confirmation.form["chosen"], confirmation.identity
    elif request.method != "POST":
        return redirect("change-set", key)
    elif single_sign_on.is_needed_to_sign(by):
        return single_sign_on.confirm(request, {"chosen": chosen})
    choices = [signing.Choice(int(entry), Role(role), *seen) for entry, role, *seen in _CHOICE.findall(chosen)]
    try:
        signing.sign(subject, choices, by=by, password=typed["password"], identity=identity)
    except DomainError as error:
        return _render_page(request, subject, error, frozenset(choices))
    return redirect("change-set", key)


def _render_page(
    request: PageRequest,
    subject: ChangeSet,
    refusal: DomainError | None = None,
    chosen: frozenset[signing.Choice] = frozenset(),
) -> HttpResponse:
    by = get_user(request)
    own_progress = reading.find_progress(subject, by)
    context: dict[str, Any] = {"change_set": subject, "progress": own_progress}
    if own_progress and own_progress.run.finished_at is None:
        return render(request, "console/change_sets/working.html", context)
    if subject.submitted_at is None:
        return render_preview(request, subject, refusal)
    entries = reading.list_entries(subject)
    context |= _describe_records(subject, entries, by)
    context |= {"to_sign": SigningList(signing.list_waiting(subject, entries, by), entries)}
    context |= {"refused": refusal, "chosen": chosen, "ticks_all": request.GET.get("ticks") == "all"}
    status = get_status(refusal) if refusal else 200
    return render(request, "console/change_sets/change_set.html", context, status=status)


def _describe_records(subject: ChangeSet, entries: list[ChangeSetEntry], by: Person) -> dict[str, Any]:
    environments = list(Environment.objects.all())
    served_numbers: defaultdict[int, dict[int, int]] = defaultdict(dict)
    releases = moving.select_releases(subject).in_force()
    for integration_id, environment_id, number in releases.values_list(
        "integration", "environment", "revision__number"
    ):
        served_numbers[integration_id][environment_id] = number
    remainder = finishing.find_remainder(subject, entries)
    rows = []
    awaited: Counter[str] = Counter()
    lines: Counter[Any] = Counter()
    to_promote, to_roll_back = set(), set()
    # By entry: the environments that serve its values in a later version, or in one approved outside the set.
    kept_in: dict[int, list[str]] = {}
    for served in remnants.list_served_entries(entries):
        if served.repeated or reading.describe_departure(served.entry):
            release = served.release
            kept_in.setdefault(served.entry.pk, []).append(f"{release.environment.name} ({release.revision.version})")
            to_roll_back.add(release.environment)
    for entry in entries:
        served_in = []
        if entry.review and entry.review.state == Review.State.APPROVED:
            numbers = served_numbers[entry.integration_id]
            own_number = entry.review.revision.number
            for environment in environments:
                if numbers.get(environment.pk) == own_number:
                    served_in.append(environment)
                elif numbers.get(environment.promoted_from_id or 0) == own_number:
                    to_promote.add(environment)
            if entry.review.revision.based_on_id:
                to_roll_back.update(served_in)
        if entry.review and not entry.summary["is_first_version"]:
            lines.update(Summary.from_json(entry.short_summary).lines)
        roles = reading.list_awaited(entry.review)
        awaited.update(roles)
        later_set, news = remainder.later_sets.get(entry.integration_id), remainder.news.get(entry.integration_id)
        obstacle = reading.explain_obstacle(entry, by)
        rows.append((entry, roles, served_in, obstacle, later_set, news, reading.describe_departure(entry)))
    states = Counter(map(reading.get_state, entries))
    departed_count = sum(bool(departure) for *_, departure in rows)
    may_release = permissions.may_release(by)
    return {
        "rows": rows,
        "kept_in": kept_in,
        "stuck_reviews": reading.list_stuck_reviews(subject),
        "departed_count": departed_count,
        "returned_count": states["withdrawn"] + states["changes_requested"] - departed_count,
        "states": dict(states),
        "awaited": awaited.most_common(),
        "lines": sorted(lines.most_common(), key=lambda counted: counted[0].label),
        "to_promote": [environment for environment in environments if may_release and environment in to_promote],
        "to_roll_back": [environment for environment in environments if may_release and environment in to_roll_back],
        "remaining_count": subject.author_id == by.pk and len(remainder.entries),
        "may_withdraw": states["open"] and moving.may_withdraw(subject, by),
    }
