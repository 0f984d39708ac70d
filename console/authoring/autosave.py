"""Autosave and presence: the endpoints that static/js/autosave.js calls."""

from dataclasses import replace
from typing import Any

from django.http import Http404, JsonResponse
from django.middleware.csrf import get_token
from django.template.loader import render_to_string
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_GET, require_POST

from console import fields
from console.authoring import presence, progress, saving
from console.authoring.editor import INCOMPLETE, Sheet, desk, posted_sheet, save_rest, shown
from console.people import signed_in
from console.requests import PageRequest
from registry.errors import DomainError
from registry.record import SECTIONS

YAML = "yaml"


@never_cache
@require_GET
def here(request: PageRequest, slug: str, section: str) -> JsonResponse:
    """Record that this user is still in this section, and return the other users in the draft and its ETag."""
    if section not in (*SECTIONS, YAML):
        raise Http404(section)
    _, draft = desk(request, slug)
    others = presence.arrive(draft, section, signed_in(request)) if draft else []
    return JsonResponse(
        {
            "person": signed_in(request).username,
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
    integration, draft = desk(request, slug)
    if draft is None:
        return _answer("refused", "Only architects can edit design records.", status=403)
    sheet = posted_sheet(request, integration, draft, section)
    if sheet is None:
        return _answer("refused", INCOMPLETE, status=400)
    if sheet.reading.problems:
        base = save_rest(sheet)
        said = f"Saved, except for {sheet.unkept}" if base else f"Not saved: {sheet.unkept} can't be saved"
        return _answer("problems", said, parts=_parts(sheet), sent=base.sealed if base else "")
    try:
        saved = saving.save(sheet.work)
    except saving.Clash as clash:
        return _answer("clash", _clashing(sheet, clash), parts=_parts(sheet))
    except saving.Busy as busy:
        return _answer("busy", busy.message)
    except DomainError as refused:
        return _answer("refused", f"{refused.message} {refused.fix}", parts=_parts(sheet))
    return _saved(sheet, saved)


def _saved(sheet: Sheet, saved: saving.Saved) -> JsonResponse:
    merged = getattr(saved.revision.record, sheet.section)
    brought = fields.bring(sheet.section, sheet.text, sheet.reading.value, merged)
    now = replace(
        sheet,
        draft=saved.revision,
        base=saving.Base.of(saved.revision, sheet.section),
        text=brought.text,
        reading=fields.read(sheet.section, brought.text),
        focus=brought.now(sheet.request.POST.get("focus", "")) if brought.lists else "",
    )
    context = shown(now)
    changed = {
        each.name: each for each in fields.walk(context["form"]) if each.name in {*brought.names, *brought.lists}
    }
    return _answer(
        "saved",
        _merging(sheet, len(brought.names)) if brought.names or brought.lists else "",
        parts=render_to_string("console/authoring/edit/checked.html", context),
        etag=saved.revision.etag,
        seconds_ago=saved.revision.seconds_since_save,
        base=now.base.sealed,
        # If the user typed more in the meantime, the page continues from what it sent, and the next save merges again.
        sent=saving.Base(sheet.base.etag, sheet.document).sealed,
        values={each.name: each.text for each in changed.values() if isinstance(each, fields.Control)},
        lists={
            each.id: render_to_string(each.template, {"field": each})
            for each in changed.values()
            if isinstance(each, fields.Items)
        },
    )


def _answer(state: str, said: str = "", *, status: int = 200, **more: Any) -> JsonResponse:
    return JsonResponse({"state": state, "said": said, **more}, status=status)


def _parts(sheet: Sheet) -> str:
    return render_to_string("console/authoring/edit/checked.html", shown(sheet))


def _merging(sheet: Sheet, count: int) -> str:
    what = "the rows here" if not count else "1 field here" if count == 1 else f"{count} fields here"
    return f"{progress.writers(sheet.work)} changed {what}."


def _clashing(sheet: Sheet, clash: saving.Clash) -> str:
    labels = [each.label.split(" › ", 1)[-1] for each in clash.merged.conflicts]
    named = labels[0] if len(labels) == 1 else f"{len(labels)} fields"
    return f"{progress.writers(sheet.work)} changed {named} too."
