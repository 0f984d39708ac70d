"""Autosave and presence: the endpoints that static/js/autosave.js calls."""

from dataclasses import replace
from typing import Any

from django.http import Http404, JsonResponse
from django.middleware.csrf import get_token
from django.template.defaultfilters import pluralize
from django.template.loader import render_to_string
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_GET, require_POST

from console import fields
from console.authoring import presence, progress, saving
from console.authoring.editor import (
    INCOMPLETE,
    SectionState,
    build_context,
    load_draft,
    parse_posted_state,
    save_valid_values,
)
from console.current_user import get_user
from console.requests import PageRequest
from registry.design.record import SECTIONS
from registry.support.errors import DomainError

YAML = "yaml"


@never_cache
@require_GET
def heartbeat(request: PageRequest, slug: str, section: str) -> JsonResponse:
    """Record that this user is still in this section, and return the other users in the draft and its ETag."""
    if section not in (*SECTIONS, YAML):
        raise Http404(section)
    _, draft = load_draft(request, slug)
    others = presence.arrive(draft, section, get_user(request)) if draft else []
    return JsonResponse(
        {
            "person": get_user(request).username,
            "token": get_token(request),
            "etag": draft.etag if draft else "",
            "others": render_to_string(
                "console/authoring/edit/presence.html", {"others": others, "section_name": section}
            ),
        }
    )


@require_POST
def autosave(request: PageRequest, slug: str, section: str) -> JsonResponse:
    """Save the section's valid values while the user types, and return what others have saved in the meantime."""
    if section not in SECTIONS:
        raise Http404(section)
    integration, draft = load_draft(request, slug)
    if draft is None:
        return _respond("refused", "Only architects can edit design records.", status=403)
    state = parse_posted_state(request, integration, draft, section)
    if state is None:
        return _respond("refused", INCOMPLETE, status=400)
    if state.parsed.problems:
        base = save_valid_values(state)
        message = (
            f"Saved, except for {state.invalid_count_text}"
            if base
            else f"Not saved: {state.invalid_count_text} can't be saved"
        )
        return _respond("problems", message, parts=_render_parts(state), sent=base.sealed if base else "")
    try:
        saved = saving.save(state.work)
    except saving.EditConflict as conflict:
        return _respond("clash", _describe_conflict(state, conflict), parts=_render_parts(state))
    except saving.DraftBusy as busy:
        return _respond("busy", busy.message)
    except DomainError as error:
        return _respond("refused", f"{error.message} {error.fix}", parts=_render_parts(state))
    return _respond_saved(state, saved)


def _respond_saved(state: SectionState, saved: saving.SaveResult) -> JsonResponse:
    merged = getattr(saved.revision.record, state.section)
    update = fields.merge_into_text(state.section, state.text, state.parsed.value, merged)
    new_state = replace(
        state,
        draft=saved.revision,
        base=saving.Base.from_draft(saved.revision, state.section),
        text=update.text,
        parsed=fields.parse_text(state.section, update.text),
        focus=update.get_new_name(state.request.POST.get("focus", "")) if update.lists else "",
    )
    context = build_context(new_state)
    changed = {
        field.name: field for field in fields.walk(context["form"]) if field.name in {*update.names, *update.lists}
    }
    return _respond(
        "saved",
        _describe_merge(state, len(update.names)) if update.names or update.lists else "",
        parts=render_to_string("console/authoring/edit/checked.html", context),
        etag=saved.revision.etag,
        seconds_ago=saved.revision.seconds_since_save,
        base=new_state.base.sealed,
        # If the user typed more in the meantime, the page continues from what it sent, and the next save merges again.
        sent=saving.Base(state.base.etag, state.document).sealed,
        values={field.name: field.text for field in changed.values() if isinstance(field, fields.Control)},
        lists={
            field.id: render_to_string(field.template, {"field": field})
            for field in changed.values()
            if isinstance(field, fields.Items)
        },
    )


def _respond(outcome: str, message: str = "", *, status: int = 200, **extra: Any) -> JsonResponse:
    return JsonResponse({"state": outcome, "said": message, **extra}, status=status)


def _render_parts(state: SectionState) -> str:
    return render_to_string("console/authoring/edit/checked.html", build_context(state))


def _describe_merge(state: SectionState, count: int) -> str:
    subject = "the rows" if not count else f"{count} field{pluralize(count)}"
    return f"{progress.name_other_writers(state.work)} changed {subject} here."


def _describe_conflict(state: SectionState, error: saving.EditConflict) -> str:
    labels = [conflict.label.split(" › ", 1)[-1] for conflict in error.merged.conflicts]
    subject = labels[0] if len(labels) == 1 else f"{len(labels)} fields"
    return f"{progress.name_other_writers(state.work)} changed {subject} too."
