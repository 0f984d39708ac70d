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
from console.comparison import build_comparison
from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.design.merge import Side
from registry.design.record import FREE_SECTIONS, SECTIONS, DesignRecord, documents, renames
from registry.models import CustomField, Integration, Revision
from registry.services.authoring import revisions
from registry.services.observations.estimates import load_estimates
from registry.support.errors import Conflict, DomainError

SETTLED = "settled"
"""Marks the message after which the browser may discard its copy of what the user typed."""
INCOMPLETE = "The form was incomplete and was not saved. This is the saved version. Try again."


@dataclass(frozen=True, slots=True)
class SectionState:
    """One section in the editor: the typed text, its parsed value, and the result of the last action."""

    request: PageRequest
    integration: Integration
    draft: Revision
    section: str
    base: saving.Base
    text: fields.Text
    parsed: fields.ParsedSection
    focus: str = ""
    list_messages: Mapping[str, fields.ListMessage] = field(default_factory=dict)
    notice: str = ""

    @property
    def record(self) -> DesignRecord:
        """The whole record with this section as typed."""
        return self.draft.record.model_copy(update={self.section: self.parsed.value})

    @property
    def document(self) -> dict[str, Any]:
        """The section in the form in which it is saved."""
        return drop_empty_sections({self.section: fields.drop_blank_items(documents.dump(self.parsed.value))})

    @property
    def work(self) -> saving.SaveRequest:
        """The input for `saving.save`."""
        return saving.SaveRequest(self.draft, self.section, self.base, self.document, get_user(self.request))

    @property
    def valid_part(self) -> "SectionState":
        """This state with invalid values replaced by the saved ones."""
        saved = getattr(documents.parse(self.base.document), self.section)
        document = fields.restore_invalid_values(self.section, self.parsed, saved)
        value = getattr(documents.parse(drop_empty_sections(document)), self.section)
        return replace(self, parsed=fields.ParsedSection(value))

    @property
    def invalid_count_text(self) -> str:
        """The number of invalid values, in words."""
        count = len(self.parsed.problems)
        return "1 value" if count == 1 else f"{count} values"

    @property
    def is_unsaved(self) -> bool:
        """Whether the form has changes that are not saved."""
        return bool(self.parsed.problems) or self.document != self.base.document


def edit_start(request: PageRequest, slug: str) -> HttpResponse:
    """Redirect to the first section."""
    return redirect("edit", subject.find(slug).slug, SECTIONS[0])


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def edit(request: PageRequest, slug: str, section: str) -> HttpResponse:
    """Show one section. A POST request saves it, checks it, or adds, moves or removes list items."""
    if section not in SECTIONS:
        raise Http404(section)
    integration, draft = load_draft(request, slug)
    if draft is None:
        return render_no_draft(request, integration)
    if request.method == "POST":
        return _handle_post(request, integration, draft, section)
    return _render_page(_load_state(request, integration, draft, section, pointer=request.GET.get("at", "")))


def load_draft(request: PageRequest, slug: str) -> tuple[Integration, Revision | None]:
    """Return the integration and the draft that this user may edit, or None if there is none."""
    integration = subject.find(slug)
    draft = integration.current
    if draft is None or not permissions.may_edit(get_user(request), integration):
        return integration, None
    draft.integration = integration
    # A POST request also gets a revision that is in review, so that text typed before the review began can be shown.
    return integration, draft if draft.may_change or request.method == "POST" else None


def render_no_draft(request: PageRequest, integration: Integration, *, status: int = 200) -> HttpResponse:
    """Explain why there is no draft to edit, and what to do about it."""
    context = subject.build_head_context(integration, by=get_user(request), tab="design") | {
        "revision": integration.current
    }
    context["is_foreign"] = not context["may_edit"] and permissions.may_edit(get_user(request))
    return render(
        request, "console/authoring/edit_no_draft.html", context, status=status if context["may_edit"] else 403
    )


def drop_empty_sections(document: dict[str, Any]) -> dict[str, Any]:
    """Return the document without empty sections, as it is saved."""
    return {section: value for section, value in document.items() if value not in ({}, [])}


def _load_state(
    request: PageRequest, integration: Integration, draft: Revision, section: str, *, pointer: str = ""
) -> SectionState:
    """Return the saved section, with the focus on the field at the pointer `pointer`."""
    value = getattr(draft.record, section)
    base = saving.Base.from_draft(draft, section)
    text = fields.section_to_text(section, value)
    focus = fields.find_focus(section, value, pointer) if pointer else ""
    return SectionState(request, integration, draft, section, base, text, fields.ParsedSection(value), focus)


def parse_posted_state(
    request: PageRequest, integration: Integration, draft: Revision, section: str
) -> SectionState | None:
    """Return the section as typed, or None if the form arrived incomplete."""
    base = saving.Base.from_form_value(request.POST.get("base", ""))
    if base is None or "whole" not in request.POST:
        return None
    text = fields.read_posted_text(section, request.POST)
    if isinstance(text, dict) and text.get("custom_fields"):
        _normalize_custom_values(text["custom_fields"])
    return SectionState(request, integration, draft, section, base, text, fields.parse_text(section, text))


def _normalize_custom_values(rows: Any) -> None:
    """Write numbers and dates as they are stored. A value that doesn't fit its type stays, and becomes a finding."""
    definitions = {definition.slug: definition for definition in CustomField.load(CustomField.Subject.INTEGRATION)}
    for row in rows:
        if definition := definitions.get(row["name"]):
            row["value"] = definition.normalize(row["value"]) or row["value"]


def _handle_post(request: PageRequest, integration: Integration, draft: Revision, section: str) -> HttpResponse:
    if "clash" in request.POST:
        return _resolve_conflict(request, integration, draft, section)
    state = parse_posted_state(request, integration, draft, section)
    if state is None:
        return _render_page(replace(_load_state(request, integration, draft, section), notice=INCOMPLETE), status=400)
    if "act" in request.POST:
        return _handle_action(state, request.POST["act"])
    return _render_page(state) if "check" in request.POST else _save(state)


def save_valid_values(state: SectionState) -> saving.Base | None:
    """Save all valid values. Return the new base of the form, or None if nothing was saved."""
    valid_state = state.valid_part
    try:
        saving.save(valid_state.work)
    except (saving.EditConflict, DomainError):
        return None
    # The form does not contain the changes that others saved in the meantime; the next save merges them.
    return saving.Base(state.base.etag, valid_state.document)


def _save(state: SectionState) -> HttpResponse:
    if state.parsed.problems:
        base = save_valid_values(state)
        notice = (
            f"Saved, except for {state.invalid_count_text}."
            if base
            else f"Nothing was saved: {state.invalid_count_text} can't be saved."
        )
        return _render_page(replace(state, base=base or state.base, notice=notice), status=422)
    try:
        saved = saving.save(state.work)
    except saving.EditConflict as conflict:
        return render_conflict_page(state.request, state.integration, conflict)
    except DomainError as error:
        notice = f"Nothing was saved. {error.message} {error.fix} What you typed is still here."
        return _render_page(replace(state, notice=notice), status=409 if isinstance(error, Conflict) else 403)
    return _redirect_after_save(state, saved)


def _redirect_after_save(state: SectionState, saved: saving.SaveResult) -> HttpResponse:
    if "clash" in state.request.POST:
        messages.info(state.request, "Saved.", extra_tags=SETTLED)
    elif saved.was_merged:
        messages.info(state.request, "Saved and merged with changes by someone else.")
    if "next" in state.request.POST:
        return redirect(_get_next_url(state))
    return redirect("edit", state.integration.slug, state.section)


# --- both sides changed the same field ----------------------------------------------------------------------------


def render_conflict_page(
    request: PageRequest, integration: Integration, conflict: saving.EditConflict, *, notice: str = ""
) -> HttpResponse:
    """Show both versions of each conflicting field, so that the user can choose one."""
    rows = [
        {"name": f"take-{index}", "conflict": field_conflict, "chosen": _parse_side(request, index)}
        for index, field_conflict in enumerate(conflict.merged.conflicts)
    ]
    context = {
        "integration": integration,
        "revision": conflict.work.draft,
        "clash": conflict,
        "rows": rows,
        "notice": notice,
        "writers": progress.name_other_writers(conflict.work),
    }
    return render(request, "console/authoring/edit_clash.html", context, status=409)


def parse_chosen_sides(request: PageRequest, conflict: saving.EditConflict) -> dict[str, Side] | None:
    """Return the chosen side for each field, or None if a choice is missing."""
    sides = {
        field_conflict.path: _parse_side(request, index)
        for index, field_conflict in enumerate(conflict.merged.conflicts)
    }
    chosen_sides = {path: side for path, side in sides.items() if side is not None}
    return chosen_sides if len(chosen_sides) == len(sides) else None


def _parse_side(request: PageRequest, index: int) -> Side | None:
    side = request.POST.get("all") or request.POST.get(f"take-{index}")
    sides: dict[str | None, Side] = {"mine": "mine", "theirs": "theirs"}
    return sides.get(side)


def _resolve_conflict(request: PageRequest, integration: Integration, draft: Revision, section: str) -> HttpResponse:
    conflict = saving.unseal_conflict(draft, section, request.POST["clash"], by=get_user(request))
    if conflict is None:
        return _render_page(replace(_load_state(request, integration, draft, section), notice=INCOMPLETE), status=400)
    sides = parse_chosen_sides(request, conflict)
    if sides is None:
        return render_conflict_page(
            request, integration, conflict, notice="Choose a value for every field. Nothing is saved yet."
        )
    work = saving.resolve_conflict(conflict, sides)
    value = getattr(documents.parse(work.document), section)
    text = fields.section_to_text(section, value)
    return _save(SectionState(request, integration, draft, section, work.base, text, fields.ParsedSection(value)))


@require_http_methods(["GET", "HEAD", "POST"])
def rename(request: PageRequest, slug: str) -> HttpResponse:
    """Replace the old name of a renamed topic everywhere in the record, after showing the user where it is used."""
    integration, draft = load_draft(request, slug)
    if draft is None or not draft.may_change:
        return render_no_draft(request, integration)
    params = request.POST if request.method == "POST" else request.GET
    old, new, section = (params.get(name, "") for name in ("old", "new", "section"))
    section = section if section in SECTIONS else "topics"
    before = draft.record
    if not old or new not in {topic.name for topic in before.topics}:
        return redirect("edit", slug, section)
    after = renames.rename_topic(before, old, new)
    if request.method == "POST":
        revisions.save(draft, documents.dump(after), by=get_user(request), if_match=params.get("etag", ""))
        messages.success(request, f"{old} was renamed to {new} everywhere.")
        return redirect("edit", slug, section)
    context = {
        "integration": integration,
        "revision": draft,
        "old": old,
        "new": new,
        "section": fields.get_section_spec(section),
        "comparison": build_comparison(before, after),
    }
    return render(request, "console/authoring/edit_rename.html", context)


# --- the form's shape -----------------------------------------------------------------------------------------------


def _handle_action(state: SectionState, command: str) -> HttpResponse:
    """Add, copy, move, delete or restore a list item, paste rows, or generate an example."""
    verb, _, name = command.partition(":")
    if verb == "example":
        return _generate_example(state, name)
    outcome = _paste_rows(state, command) if verb == "paste" else _apply_action(state, command)
    if outcome is None:
        return _render_page(replace(state, notice="That item no longer exists. Nothing was changed."), status=422)
    undo = saving.seal([outcome.index, outcome.item]) if outcome.item is not None else ""
    list_messages = {outcome.list_name: fields.ListMessage(outcome.message, undo)}
    state = replace(
        state, parsed=fields.parse_text(state.section, state.text), focus=outcome.focus, list_messages=list_messages
    )
    return _render_page(state, part="console/authoring/edit/acted.html", only=outcome.list_name)


def _apply_action(state: SectionState, command: str) -> fields.ActionResult | None:
    verb, _, name = command.partition(":")
    item, index = _unseal_deleted_item(state.request.POST.get(f"undo.{name}", "")) if verb == "restore" else (None, 0)
    return fields.apply_action(state.section, state.text, command, item=item, index=index)


def _paste_rows(state: SectionState, command: str) -> fields.ActionResult | None:
    """Paste spreadsheet rows, from the clipboard if a script sent them, or else from the text box below the list."""
    name = command.removeprefix("paste:")
    post = state.request.POST
    return fields.paste(state.section, state.text, name, post.get("pasted", post.get(f"pasted.{name}", "")))


def _generate_example(state: SectionState, name: str) -> HttpResponse:
    problem = fields.fill_example(state.section, state.text, state.parsed.value, name)
    if problem:
        return _render_page(replace(state, notice=problem), status=422)
    state = replace(state, parsed=fields.parse_text(state.section, state.text), focus=name)
    return _render_page(state, part="console/authoring/edit/filled.html", only=name)


def _unseal_deleted_item(sealed: str) -> tuple[Any, int]:
    match saving.unseal(sealed):
        case [int(index), (dict() | list()) as item]:
            return item, index
    return None, 0


# --- the page ---------------------------------------------------------------------------------------------------------


def _render_page(state: SectionState, *, status: int = 200, part: str = "", only: str = "") -> HttpResponse:
    """Render the whole page, or only `part` of it for htmx."""
    context = build_context(state)
    if not (part and state.request.htmx):
        context["others"] = presence.arrive(state.draft, state.section, get_user(state.request))
        context["choices"] = choices.list_by_kind(
            fields.list_suggestion_kinds(fields.get_section_spec(state.section).inner), state.record
        )
        return render(state.request, "console/authoring/edit.html", context, status=status)
    context["part"] = next((node for node in fields.walk(context["form"]) if node.name == only), context["form"])
    return render(state.request, part, context)


def build_context(state: SectionState) -> dict[str, Any]:
    """Return the template context of a section."""
    section = state.section
    findings = revisions.check_record_cached(state.draft, state.record)
    measured_contracts = load_estimates(state.record) if section == "contracts" else []
    estimates = [estimate for measured in measured_contracts for estimate in measured.estimates]
    form = fields.build_form(
        section,
        state.text,
        state.parsed,
        findings,
        focus=state.focus,
        list_messages=state.list_messages,
        estimates=estimates,
    )
    remarks = progress.list_remarks(form)
    noted = [node.name for node in fields.walk(form) if node.problem or node.findings or getattr(node, "fits", False)]
    noted += [node.name for node in fields.walk(form) if getattr(node, "estimate", None)]
    noted_before = state.request.POST.get("noted", "").split()
    return {
        "integration": state.integration,
        "revision": state.draft,
        "section_state": state,
        "section": fields.get_section_spec(section),
        "form": form,
        "rail": progress.build_navigation(state.integration, state.record, findings, section),
        "contents": fields.build_toc(form),
        "summary": remarks,
        "tally": progress.count_by_severity(remarks),
        "renames": renames.suggest(state.record) if section in ("topics", "ordering", "topology") else (),
        "noted_names": " ".join(noted),
        "noted": [node for node in fields.walk(form) if node.name in {*noted, *noted_before}],
        "policies": [node for node in fields.walk(form) if node.spec.name == "policy"],
        "next_url": _get_next_url(state),
        "saved_seconds_ago": state.draft.seconds_since_save,
    }


def _get_next_url(state: SectionState) -> str:
    """Return the address of the next section, or of the submit page. Nobody is led through notes and attachments."""
    slug = state.integration.slug
    later_sections = SECTIONS[SECTIONS.index(state.section) + 1 :]
    following = [section for section in later_sections if section not in FREE_SECTIONS]
    return reverse("edit", args=[slug, following[0]]) if following else reverse("submit", args=[slug])
