"""The editor for one section of a design record."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console import fields, subject
from console.authoring import choices, presence, progress, saving
from console.comparison import compared
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.errors import Conflict, DomainError
from registry.merge import Side
from registry.models import Integration, Revision
from registry.record import SECTIONS, DesignRecord, documents, renames
from registry.services.authoring import revisions

SETTLED = "settled"
"""Marks the message after which the browser may discard its copy of what the user typed."""
INCOMPLETE = "The form was incomplete and was not saved. This is the saved version. Try again."


@dataclass(frozen=True, slots=True)
class Sheet:
    """One section in the editor: the typed text, its parsed value, and the result of the last action."""

    request: PageRequest
    integration: Integration
    draft: Revision
    section: str
    base: saving.Base
    text: fields.Text
    reading: fields.Reading
    focus: str = ""
    said: Mapping[str, fields.Said] = field(default_factory=dict)
    notice: str = ""

    @property
    def record(self) -> DesignRecord:
        """The whole record with this section as typed."""
        return self.draft.record.model_copy(update={self.section: self.reading.value})

    @property
    def document(self) -> dict[str, Any]:
        """The section in the form in which it is saved."""
        return without_absent({self.section: fields.without_blank_items(documents.dump(self.reading.value))})

    @property
    def work(self) -> saving.Work:
        """The input for `saving.save`."""
        return saving.Work(self.draft, self.section, self.base, self.document, signed_in(self.request))

    @property
    def keepable(self) -> "Sheet":
        """This sheet with invalid values replaced by the saved ones."""
        saved = getattr(documents.parse(self.base.document), self.section)
        document = fields.as_saved(self.section, self.reading, saved)
        value = getattr(documents.parse(without_absent(document)), self.section)
        return replace(self, reading=fields.Reading(value))

    @property
    def unkept(self) -> str:
        """The number of invalid values, in words."""
        count = len(self.reading.problems)
        return "1 value" if count == 1 else f"{count} values"

    @property
    def is_unsaved(self) -> bool:
        """Whether the form has changes that are not saved."""
        return bool(self.reading.problems) or self.document != self.base.document


def edit_start(request: PageRequest, slug: str) -> HttpResponse:
    """Redirect to the first section."""
    return redirect("edit", subject.find(slug).slug, SECTIONS[0])


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def edit(request: PageRequest, slug: str, section: str) -> HttpResponse:
    """Show one section. A POST request saves it, checks it, or adds, moves or removes list items."""
    if section not in SECTIONS:
        raise Http404(section)
    integration, draft = desk(request, slug)
    if draft is None:
        return no_draft(request, integration)
    if request.method == "POST":
        return _posted(request, integration, draft, section)
    return _page(_fresh(request, integration, draft, section, at=request.GET.get("at", "")))


def desk(request: PageRequest, slug: str) -> tuple[Integration, Revision | None]:
    """Return the integration and the draft that this user may edit, or None if there is none."""
    integration = subject.find(slug)
    draft = integration.current
    if draft is None or not permissions.may_edit(signed_in(request), integration):
        return integration, None
    draft.integration = integration
    # A POST request also gets a revision that is in review, so that text typed before the review began can be shown.
    return integration, draft if draft.may_change or request.method == "POST" else None


def no_draft(request: PageRequest, integration: Integration, *, status: int = 200) -> HttpResponse:
    """Explain why there is no draft to edit, and what to do about it."""
    context = subject.head(integration, by=signed_in(request), tab="design") | {"revision": integration.current}
    context["is_foreign"] = not context["may_edit"] and permissions.may_edit(signed_in(request))
    return render(
        request, "console/authoring/edit_no_draft.html", context, status=status if context["may_edit"] else 403
    )


def without_absent(document: dict[str, Any]) -> dict[str, Any]:
    """Return the document without empty sections, as it is saved."""
    return {section: value for section, value in document.items() if value not in ({}, [])}


def _fresh(request: PageRequest, integration: Integration, draft: Revision, section: str, *, at: str = "") -> Sheet:
    """Return the saved section, with the focus on the field at the pointer `at`."""
    value = getattr(draft.record, section)
    base = saving.Base.of(draft, section)
    text = fields.as_text(section, value)
    focus = fields.focus_at(section, value, at) if at else ""
    return Sheet(request, integration, draft, section, base, text, fields.Reading(value), focus)


def posted_sheet(request: PageRequest, integration: Integration, draft: Revision, section: str) -> Sheet | None:
    """Return the section as typed, or None if the form arrived incomplete."""
    base = saving.Base.opened(request.POST.get("base", ""))
    if base is None or "whole" not in request.POST:
        return None
    text = fields.posted_text(section, request.POST)
    return Sheet(request, integration, draft, section, base, text, fields.read(section, text))


def _posted(request: PageRequest, integration: Integration, draft: Revision, section: str) -> HttpResponse:
    if "clash" in request.POST:
        return _chosen(request, integration, draft, section)
    sheet = posted_sheet(request, integration, draft, section)
    if sheet is None:
        return _page(replace(_fresh(request, integration, draft, section), notice=INCOMPLETE), status=400)
    if "act" in request.POST:
        return _acted(sheet, request.POST["act"])
    return _page(sheet) if "check" in request.POST else _saved(sheet)


def save_rest(sheet: Sheet) -> saving.Base | None:
    """Save all valid values. Return the new base of the form, or None if nothing was saved."""
    rest = sheet.keepable
    try:
        saving.save(rest.work)
    except (saving.Clash, DomainError):
        return None
    # The form does not contain the changes that others saved in the meantime; the next save merges them.
    return saving.Base(sheet.base.etag, rest.document)


def _saved(sheet: Sheet) -> HttpResponse:
    if sheet.reading.problems:
        base = save_rest(sheet)
        notice = f"Saved, except for {sheet.unkept}." if base else f"Nothing was saved: {sheet.unkept} can't be saved."
        return _page(replace(sheet, base=base or sheet.base, notice=notice), status=422)
    try:
        saved = saving.save(sheet.work)
    except saving.Clash as clash:
        return clash_page(sheet.request, sheet.integration, clash)
    except DomainError as refused:
        notice = f"Nothing was saved. {refused.message} {refused.fix} What you typed is still here."
        return _page(replace(sheet, notice=notice), status=409 if isinstance(refused, Conflict) else 403)
    return _answer(sheet, saved)


def _answer(sheet: Sheet, saved: saving.Saved) -> HttpResponse:
    if "clash" in sheet.request.POST:
        messages.info(sheet.request, "Saved.", extra_tags=SETTLED)
    elif saved.was_merged:
        messages.info(sheet.request, "Saved and merged with changes by someone else.")
    if "next" in sheet.request.POST:
        return redirect(_next_url(sheet))
    return redirect("edit", sheet.integration.slug, sheet.section)


# --- both sides changed the same field ----------------------------------------------------------------------------


def clash_page(
    request: PageRequest, integration: Integration, clash: saving.Clash, *, notice: str = ""
) -> HttpResponse:
    """Show both versions of each conflicting field, so that the user can choose one."""
    rows = [
        {"name": f"take-{place}", "conflict": each, "chosen": _side(request, place)}
        for place, each in enumerate(clash.merged.conflicts)
    ]
    context = {
        "integration": integration,
        "revision": clash.work.draft,
        "clash": clash,
        "rows": rows,
        "notice": notice,
        "writers": progress.writers(clash.work),
    }
    return render(request, "console/authoring/edit_clash.html", context, status=409)


def choice(request: PageRequest, clash: saving.Clash) -> dict[str, Side] | None:
    """Return the chosen side for each field, or None if a choice is missing."""
    sides = {each.path: _side(request, place) for place, each in enumerate(clash.merged.conflicts)}
    taken = {path: side for path, side in sides.items() if side is not None}
    return taken if len(taken) == len(sides) else None


def _side(request: PageRequest, place: int) -> Side | None:
    side = request.POST.get("all") or request.POST.get(f"take-{place}")
    sides: dict[str | None, Side] = {"mine": "mine", "theirs": "theirs"}
    return sides.get(side)


def _chosen(request: PageRequest, integration: Integration, draft: Revision, section: str) -> HttpResponse:
    clash = saving.reopened(draft, section, request.POST["clash"], by=signed_in(request))
    if clash is None:
        return _page(replace(_fresh(request, integration, draft, section), notice=INCOMPLETE), status=400)
    take = choice(request, clash)
    if take is None:
        return clash_page(request, integration, clash, notice="Choose a value for every field. Nothing is saved yet.")
    work = saving.settled(clash, take)
    value = getattr(documents.parse(work.document), section)
    text = fields.as_text(section, value)
    return _saved(Sheet(request, integration, draft, section, work.base, text, fields.Reading(value)))


@require_http_methods(["GET", "HEAD", "POST"])
def rename(request: PageRequest, slug: str) -> HttpResponse:
    """Replace the old name of a renamed topic everywhere in the record, after showing the user where it is used."""
    integration, draft = desk(request, slug)
    if draft is None or not draft.may_change:
        return no_draft(request, integration)
    asked = request.POST if request.method == "POST" else request.GET
    old, new, section = (asked.get(name, "") for name in ("old", "new", "section"))
    section = section if section in SECTIONS else "topics"
    before = draft.record
    if not old or new not in {each.name for each in before.topics}:
        return redirect("edit", slug, section)
    after = renames.rename_topic(before, old, new)
    if request.method == "POST":
        revisions.save(draft, documents.dump(after), by=signed_in(request), if_match=asked.get("etag", ""))
        messages.success(request, f"{old} was renamed to {new} everywhere.")
        return redirect("edit", slug, section)
    context = {
        "integration": integration,
        "revision": draft,
        "old": old,
        "new": new,
        "section": fields.section_spec(section),
        "comparison": compared(before, after),
    }
    return render(request, "console/authoring/edit_rename.html", context)


# --- the form's shape -----------------------------------------------------------------------------------------------


def _acted(sheet: Sheet, command: str) -> HttpResponse:
    """Add, copy, move, delete or restore a list item, paste rows, or generate an example."""
    verb, _, name = command.partition(":")
    if verb == "example":
        return _exemplified(sheet, name)
    done = _pasted(sheet, command) if verb == "paste" else _act(sheet, command)
    if done is None:
        return _page(replace(sheet, notice="That item no longer exists. Nothing was changed."), status=422)
    undo = saving.seal([done.index, done.item]) if done.item is not None else ""
    said = {done.list_name: fields.Said(done.message, undo)}
    sheet = replace(sheet, reading=fields.read(sheet.section, sheet.text), focus=done.focus, said=said)
    return _page(sheet, part="console/authoring/edit/acted.html", only=done.list_name)


def _act(sheet: Sheet, command: str) -> fields.Acted | None:
    verb, _, name = command.partition(":")
    item, index = _kept(sheet.request.POST.get(f"undo.{name}", "")) if verb == "restore" else (None, 0)
    return fields.act(sheet.section, sheet.text, command, item=item, index=index)


def _pasted(sheet: Sheet, command: str) -> fields.Acted | None:
    """Paste spreadsheet rows, from the clipboard if a script sent them, or else from the text box below the list."""
    name = command.removeprefix("paste:")
    post = sheet.request.POST
    return fields.paste(sheet.section, sheet.text, name, post.get("pasted", post.get(f"pasted.{name}", "")))


def _exemplified(sheet: Sheet, name: str) -> HttpResponse:
    wrong = fields.exemplify(sheet.section, sheet.text, sheet.reading.value, name)
    if wrong:
        return _page(replace(sheet, notice=wrong), status=422)
    sheet = replace(sheet, reading=fields.read(sheet.section, sheet.text), focus=name)
    return _page(sheet, part="console/authoring/edit/filled.html", only=name)


def _kept(sealed: str) -> tuple[Any, int]:
    match saving.unseal(sealed):
        case [int(index), (dict() | list()) as item]:
            return item, index
    return None, 0


# --- the page ---------------------------------------------------------------------------------------------------------


def _page(sheet: Sheet, *, status: int = 200, part: str = "", only: str = "") -> HttpResponse:
    """Render the whole page, or only `part` of it for htmx."""
    context = shown(sheet)
    if not (part and sheet.request.htmx):
        context["others"] = presence.arrive(sheet.draft, sheet.section, signed_in(sheet.request))
        context["choices"] = choices.of(fields.choices_in(fields.section_spec(sheet.section).inner), sheet.record)
        return render(sheet.request, "console/authoring/edit.html", context, status=status)
    context["part"] = next((each for each in fields.walk(context["form"]) if each.name == only), context["form"])
    return render(sheet.request, part, context)


def shown(sheet: Sheet) -> dict[str, Any]:
    """Return the template context of a sheet."""
    section = sheet.section
    found = revisions.check_record_cached(sheet.draft, sheet.record)
    form = fields.form(section, sheet.text, sheet.reading, found, focus=sheet.focus, said=sheet.said)
    remarks = progress.summary(form)
    noted = [each.name for each in fields.walk(form) if each.problem or each.findings or getattr(each, "fits", False)]
    before = sheet.request.POST.get("noted", "").split()
    return {
        "integration": sheet.integration,
        "revision": sheet.draft,
        "sheet": sheet,
        "section": fields.section_spec(section),
        "form": form,
        "rail": progress.rail(sheet.integration, sheet.record, found, section),
        "contents": fields.contents(form),
        "summary": remarks,
        "tally": progress.tally(remarks),
        "renames": renames.suggest(sheet.record) if section in ("topics", "ordering", "topology") else (),
        "noted_names": " ".join(noted),
        "noted": [each for each in fields.walk(form) if each.name in {*noted, *before}],
        "next_url": _next_url(sheet),
        "saved_seconds_ago": sheet.draft.seconds_since_save,
    }


def _next_url(sheet: Sheet) -> str:
    """Return the address of the next section, or of the submit page after the last one."""
    slug, following = sheet.integration.slug, SECTIONS[SECTIONS.index(sheet.section) + 1 :]
    return reverse("edit", args=[slug, following[0]]) if following else reverse("submit", args=[slug])
