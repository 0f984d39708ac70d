"""Putting a draft aside, and taking it up again.

In a conflict, "mine" is the draft's value and "theirs" the signed one. A loss is a value that the merge drops.
"""

from functools import partial

from django import forms
from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import redirect
from django.urls import reverse

from console.authoring.drafts import render_no_draft
from console.comparisons.comparison import Comparison
from console.current_user import get_user
from console.forms import form_pages
from console.forms.form_pages import FormData, Link
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.authoring import putting_aside, taking_up
from registry.design import merge
from registry.models import DraftAside, Integration, Revision
from registry.support.errors import Conflict


class PutAsideForm(forms.Form):
    etag = forms.IntegerField(widget=forms.HiddenInput)
    """The draft's primary key rather than its ETag: a later save is no conflict, and is put aside with the draft."""


class TakeUpForm(forms.Form):
    version = forms.CharField(widget=forms.HiddenInput)

    def __init__(self, posted: QueryDict | None, *, conflicts: list[merge.Conflict], version: str) -> None:
        super().__init__(posted)
        is_stale = posted is not None and posted.get("version") != version
        self.rows: list[tuple[forms.BoundField, merge.Conflict, str]] = []
        for index, conflict in enumerate(conflicts):
            # A choice counts only for the version beside which it was made.
            name = f"take-{version}-{index}"
            choices = [("mine", "Draft"), ("theirs", "Signed")]
            self.fields[name] = forms.ChoiceField(choices=choices, required=not is_stale)
            self.rows.append((self[name], conflict, " ms" if conflict.path.endswith("_ms") else ""))


def put_aside(request: PageRequest, slug: str) -> HttpResponse:
    by, integration = get_user(request), _find_writable(request, slug)
    draft = subject.get_revision(integration, "")
    if integration.in_force in (None, draft):
        return redirect("changes", slug)
    if draft.state == Revision.State.IN_REVIEW:
        return render_no_draft(request, integration, status=409 if request.method == "POST" else 200)

    def submit(cleaned: FormData) -> HttpResponse:
        if cleaned["etag"] != draft.pk:
            raise Conflict("Another draft is open now.", "Open this page again.")
        putting_aside.put_aside(draft, by=by)
        messages.success(request, f"Draft {draft.version} is put aside.")
        return redirect("changes", slug)

    context = {
        "title": f"Put draft {draft.version} aside?",
        "lead": "Another change can then be signed first. The draft is kept under Changes. Its editors are notified.",
        "button": "Put draft aside",
        "crumb": _link_to_changes(integration),
    }
    form = partial(PutAsideForm, initial={"etag": draft.pk})
    return form_pages.handle(request, form_pages.TEMPLATE, form, submit, lambda: context)


def take_up(request: PageRequest, slug: str, key: int) -> HttpResponse:
    integration = _find_writable(request, slug)
    draft_aside, newest = _find_draft_aside(integration, key), integration.in_force
    if draft_aside is None or newest is None:
        return _redirect_to_changes(request, slug)
    merged = taking_up.merge_draft(draft_aside, newest, {})
    version = newest.version

    def submit(cleaned: FormData) -> HttpResponse:
        sides = {conflict.path: cleaned[f"take-{version}-{index}"] for index, conflict in enumerate(merged.conflicts)}
        draft = taking_up.take_up(draft_aside, by=get_user(request), seen_version=cleaned["version"], sides=sides)
        messages.success(request, f"The draft is back, as {draft.version}.")
        return redirect("design", slug)

    def build_context() -> dict[str, object]:
        with_own_values = taking_up.merge_draft(
            draft_aside, newest, {conflict.path: "mine" for conflict in merged.conflicts}
        )
        possible_losses = [loss for loss in with_own_values.losses if loss not in merged.losses]
        return {
            "integration": integration,
            "draft_aside": draft_aside,
            "merged": merged,
            "withheld_labels": with_own_values.withheld_labels,
            "possible_losses": taking_up.group_losses(possible_losses),
            "losses": taking_up.group_losses(merged.losses),
            "comparison": Comparison(newest.record, merged.record, slug=slug),
            "obstacle": taking_up.find_obstacle(integration),
        }

    form = partial(TakeUpForm, conflicts=merged.conflicts, version=version)
    return form_pages.handle(request, "console/authoring/take_up.html", form, submit, build_context)


def discard(request: PageRequest, slug: str, key: int) -> HttpResponse:
    integration = _find_writable(request, slug)
    draft_aside = _find_draft_aside(integration, key)
    if draft_aside is None:
        return _redirect_to_changes(request, slug)

    def submit(_: FormData) -> HttpResponse:
        putting_aside.discard(draft_aside, by=get_user(request))
        messages.success(request, "The draft is discarded.")
        return redirect("changes", slug)

    context = {
        "title": f"Discard draft {draft_aside.revision.version}?",
        "lead": "This can't be undone. The draft's editors are notified.",
        "button": "Discard draft",
        "is_danger": True,
        "crumb": _link_to_changes(integration),
    }
    return form_pages.handle(request, form_pages.TEMPLATE, forms.Form, submit, lambda: context)


def _find_writable(request: PageRequest, slug: str) -> Integration:
    integration = subject.find(slug)
    permissions.require_writer(get_user(request), integration)
    return integration


def _find_draft_aside(integration: Integration, key: int) -> DraftAside | None:
    drafts_aside = DraftAside.objects.filter(pk=key, revision__integration=integration)
    return drafts_aside.select_related("revision__based_on").first()


def _redirect_to_changes(request: PageRequest, slug: str) -> HttpResponse:
    messages.info(request, "That draft was already taken up or discarded.")
    return redirect("changes", slug)


def _link_to_changes(integration: Integration) -> Link:
    return Link(integration.name, reverse("changes", args=[integration.slug]))
