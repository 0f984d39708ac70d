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
    ChapterState,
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
    """Record that this user is still in this chapter, and return the other users in the draft and its ETag."""
    if section not in (*SECTIONS, YAML):
        raise Http404(section)
    _, draft = load_draft(request, slug)
    place = YAML if section == YAML else fields.CHAPTER_OF_SECTION[section].name
    others = presence.arrive(draft, place, get_user(request)) if draft else []
    return JsonResponse(
        {
            "person": get_user(request).username,
            "token": get_token(request),
            "etag": draft.etag if draft else "",
            "others": render_to_string(
                "console/authoring/edit/presence.html", {"others": others, "section_name": place}
            ),
        }
    )


@require_POST
def autosave(request: PageRequest, slug: str, section: str) -> JsonResponse:
    """Save the chapter's valid values while the user types, and return what others have saved in the meantime."""
    if section not in SECTIONS:
        raise Http404(section)
    integration, draft = load_draft(request, slug)
    if draft is None:
        return _respond("refused", "Only architects can edit design records.", status=403)
    state = parse_posted_state(request, integration, draft, section)
    if state is None:
        return _respond("refused", INCOMPLETE, status=400)
    if state.invalid_count:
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


def _respond_saved(state: ChapterState, saved: saving.SaveResult) -> JsonResponse:
    updates = {
        section: fields.merge_into_text(
            section, text, state.parsed[section].value, getattr(saved.revision.record, section)
        )
        for section, text in state.texts.items()
    }
    changed_names = [name for update in updates.values() for name in update.names]
    changed_lists = [name for update in updates.values() for name in update.lists]
    focus = state.request.POST.get("focus", "")
    for update in updates.values():
        focus = update.get_new_name(focus)
    new_state = replace(
        state.with_texts({section: update.text for section, update in updates.items()}),
        draft=saved.revision,
        base=saving.Base.from_draft(saved.revision, state.chapter.sections),
        focus=focus if changed_lists else "",
    )
    context = build_context(new_state)
    changed = {field.name: field for field in context["nodes"] if field.name in {*changed_names, *changed_lists}}
    return _respond(
        "saved",
        _describe_merge(state, len(changed_names)) if changed_names or changed_lists else "",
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


def _render_parts(state: ChapterState) -> str:
    return render_to_string("console/authoring/edit/checked.html", build_context(state))


def _describe_merge(state: ChapterState, count: int) -> str:
    subject = "the rows" if not count else f"{count} field{pluralize(count)}"
    return f"{progress.name_other_writers(state.work)} changed {subject} here."


def _describe_conflict(state: ChapterState, error: saving.EditConflict) -> str:
    labels = [conflict.label.split(" › ", 1)[-1] for conflict in error.merged.conflicts]
    subject = labels[0] if len(labels) == 1 else f"{len(labels)} fields"
    return f"{progress.name_other_writers(state.work)} changed {subject} too."
