"""The editor for one chapter of a design record."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console import discussion, fields, subject
from console.authoring import choices, comments, presence, progress, saving
from console.comparison import build_comparison
from console.current_user import get_user
from console.form_pages import Link
from console.requests import PageRequest
from registry.access import permissions
from registry.design.merge import Side
from registry.design.record import SECTIONS, DesignRecord, documents, renames
from registry.design.record.findings import Finding
from registry.models import CustomField, Integration, Review, Revision
from registry.services.authoring import revisions
from registry.services.observations.estimates import load_estimates
from registry.support.errors import Conflict, DomainError

SETTLED = "settled"
"""Marks the message after which the browser may discard its copy of what the user typed."""
INCOMPLETE = "The form was incomplete and was not saved. This is the saved version. Try again."


@dataclass(frozen=True, slots=True)
class ChapterState:
    """One chapter in the editor: the typed text and parsed value of each section, and the result of the last action."""

    request: PageRequest
    integration: Integration
    draft: Revision
    section: str
    """The section that the address names."""
    base: saving.Base
    texts: Mapping[str, fields.Text]
    parsed: Mapping[str, fields.ParsedSection]
    focus: str = ""
    list_messages: Mapping[str, fields.ListMessage] = field(default_factory=dict)
    notice: str = ""
    anchor: str = ""
    """The element to show after saving."""

    @property
    def chapter(self) -> fields.Chapter:
        return fields.CHAPTER_OF_SECTION[self.section]

    @property
    def record(self) -> DesignRecord:
        """The whole record with this chapter as typed."""
        return self.draft.record.model_copy(update={name: parsed.value for name, parsed in self.parsed.items()})

    @property
    def document(self) -> dict[str, Any]:
        """The chapter in the form in which it is saved."""
        return drop_empty_sections(
            {name: fields.drop_blank_items(documents.dump(parsed.value)) for name, parsed in self.parsed.items()}
        )

    @property
    def work(self) -> saving.SaveRequest:
        """The input for `saving.save`."""
        return saving.SaveRequest(self.draft, self.chapter.sections, self.base, self.document, get_user(self.request))

    @property
    def valid_part(self) -> "ChapterState":
        """This state with invalid values replaced by the saved ones."""
        saved = documents.parse(self.base.document)
        document: dict[str, Any] = {}
        for name, parsed in self.parsed.items():
            document |= fields.restore_invalid_values(name, parsed, getattr(saved, name))
        record = documents.parse(drop_empty_sections(document))
        return replace(self, parsed={name: fields.ParsedSection(getattr(record, name)) for name in self.parsed})

    @property
    def invalid_count(self) -> int:
        return sum(len(parsed.problems) for parsed in self.parsed.values())

    @property
    def invalid_count_text(self) -> str:
        """The number of invalid values, in words."""
        return "1 value" if self.invalid_count == 1 else f"{self.invalid_count} values"

    @property
    def is_unsaved(self) -> bool:
        """Whether the form has changes that are not saved."""
        return bool(self.invalid_count) or self.document != self.base.document

    def with_texts(self, texts: Mapping[str, fields.Text]) -> "ChapterState":
        """Return this state with other text in some sections."""
        parsed = {name: fields.parse_text(name, text) for name, text in texts.items()}
        return replace(self, texts={**self.texts, **texts}, parsed={**self.parsed, **parsed})

    def with_base(self, base: saving.Base, sections: Sequence[str]) -> "ChapterState":
        """Return this state with the base of a form that contained only these sections."""
        others = {name: value for name, value in self.base.document.items() if name not in sections}
        posted = {name: value for name, value in base.document.items() if name in sections}
        return replace(self, base=saving.Base(base.etag, others | posted))


def edit_start(request: PageRequest, slug: str) -> HttpResponse:
    """Redirect to the first chapter."""
    return redirect("edit", subject.find(slug).slug, SECTIONS[0])


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def edit(request: PageRequest, slug: str, section: str) -> HttpResponse:
    """Show the chapter with this section. A POST request saves or checks it, or adds, moves or removes list items."""
    if section not in SECTIONS:
        raise Http404(section)
    integration, draft = load_draft(request, slug)
    if draft is None:
        return render_no_draft(request, integration, section=section)
    if request.method == "POST":
        return _handle_post(request, integration, draft, section)
    state = _load_state(request, integration, draft, section)
    response = _render_page(replace(state, focus=_find_focus(state)))
    return progress.reveal_findings(response, draft) if "at" in request.GET else response


def load_draft(request: PageRequest, slug: str) -> tuple[Integration, Revision | None]:
    """Return the integration and the draft that this user may edit, or None if there is none."""
    integration = subject.find(slug)
    draft = integration.current
    if draft is None or not permissions.may_edit(get_user(request), integration):
        return integration, None
    draft.integration = integration
    # A POST request also gets a revision that is in review, so that text typed before the review began can be shown.
    return integration, draft if draft.may_change or request.method == "POST" else None


def render_no_draft(
    request: PageRequest, integration: Integration, *, status: int = 200, section: str = ""
) -> HttpResponse:
    """Explain why there is no draft to edit, and what to do about it."""
    user, revision = get_user(request), integration.current
    assert revision is not None
    design = Link("Read the design", reverse("design", args=[integration.slug]))
    if not permissions.may_edit(user):
        title, link, status = "Only architects can edit design records", design, 403
        message = "Ask an architect to change it, or an administrator to make you an architect."
    elif not permissions.may_edit(user, integration):
        title, link, status = "This integration belongs to other teams", design, 403
        message = "Ask one of its architects to change it, or an administrator to add you to one of its teams."
    elif integration.state == Integration.State.RETIRED:
        title = f"{integration.name} is retired"
        message = "It can no longer be changed. You can start a new integration from a copy."
        link = Link("New from a copy", reverse("integration-new", query={"copy": integration.slug}))
    elif revision.state == Revision.State.IN_REVIEW:
        title = f"Version {revision.version} is in review"
        message = "To continue editing, withdraw the review. Signatures given so far become void."
        link = Link("Open the review", reverse("review", args=[integration.slug]))
    else:
        context = {
            "title": "No open draft",
            "lead": f"Version {revision.version} is approved. A new draft starts as a copy of it.",
            "crumb": Link(integration.name, design.url),
            "action": reverse("draft-new", args=[integration.slug], query={"section": section} if section else None),
            "button": "Start a draft",
        }
        return render(request, "console/form.html", context, status=status)
    return render(request, "error.html", {"title": title, "message": message, "link": link}, status=status)


def drop_empty_sections(document: dict[str, Any]) -> dict[str, Any]:
    """Return the document without empty sections, as it is saved."""
    return {section: value for section, value in document.items() if value not in ({}, [])}


def _load_state(request: PageRequest, integration: Integration, draft: Revision, section: str) -> ChapterState:
    """Return the saved chapter."""
    sections = fields.CHAPTER_OF_SECTION[section].sections
    values = {name: getattr(draft.record, name) for name in sections}
    texts = {name: fields.section_to_text(name, value) for name, value in values.items()}
    parsed = {name: fields.ParsedSection(value) for name, value in values.items()}
    if section != sections[0] and isinstance(text := texts[section], dict):
        text[fields.OPEN] = "1"
    return ChapterState(request, integration, draft, section, saving.Base.from_draft(draft, sections), texts, parsed)


def _find_focus(state: ChapterState) -> str:
    """Return the field in `?at=`, or else the section of the address, unless that would scroll a message away."""
    pointer = state.request.GET.get("at", "")
    if not pointer and (state.section == state.chapter.name or messages.get_messages(state.request)):
        return ""
    section = _get_section(state, pointer)
    return fields.find_focus(section, state.parsed[section].value, pointer)


def _get_section(state: ChapterState, name: str) -> str:
    """Return the section that a field's name or pointer begins with, or else that of the address."""
    section = name.split(".")[0].split("[")[0]
    return section if section in state.texts else state.section


def parse_posted_state(
    request: PageRequest, integration: Integration, draft: Revision, section: str
) -> ChapterState | None:
    """Return the chapter as typed, or None if the form arrived incomplete."""
    comments.keep_replies(request)
    base = saving.Base.from_form_value(request.POST.get("base", ""))
    state = _load_state(request, integration, draft, section)
    # The form's last field names its sections. With "1", it has only that of its address, and the others stay as saved.
    whole = request.POST.get("whole", "")
    sections = [section] if whole == "1" else whole.split()
    if base is None or not sections or not set(sections) <= set(state.texts):
        return None
    form = choices.replace_system_names(request.POST)
    texts = {name: fields.read_posted_text(name, form) for name in dict.fromkeys(sections)}
    if isinstance(overview := texts.get("overview"), dict) and overview["custom_fields"]:
        _normalize_custom_values(overview["custom_fields"])
    return state.with_texts(texts).with_base(base, sections)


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
    state = replace(state, anchor=comments.answer(request, draft))
    # Without a script, nobody knows which fields were visited.
    return progress.reveal_findings(_render_page(state) if "check" in request.POST else _save(state), draft)


def save_valid_values(state: ChapterState) -> saving.Base | None:
    """Save all valid values. Return the new base of the form, or None if nothing was saved."""
    valid_state = state.valid_part
    try:
        saving.save(valid_state.work)
    except (saving.EditConflict, DomainError):
        return None
    # The form does not contain the changes that others saved in the meantime; the next save merges them.
    return saving.Base(state.base.etag, valid_state.document)


def _save(state: ChapterState) -> HttpResponse:
    if state.invalid_count:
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


def _redirect_after_save(state: ChapterState, saved: saving.SaveResult) -> HttpResponse:
    if "clash" in state.request.POST:
        messages.info(state.request, "Saved.", extra_tags=SETTLED)
    elif saved.was_merged:
        messages.info(state.request, "Saved and merged with changes by someone else.")
    if state.request.POST.get("next") == "submit":
        return redirect("submit", state.integration.slug)
    if "next" in state.request.POST:
        return redirect(_get_next_url(state))
    return redirect(reverse("edit", args=[state.integration.slug, state.section], fragment=state.anchor or None))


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
    conflict = saving.unseal_conflict(draft, (section,), request.POST["clash"], by=get_user(request))
    if conflict is None or section not in conflict.work.sections:
        return _render_page(replace(_load_state(request, integration, draft, section), notice=INCOMPLETE), status=400)
    sides = parse_chosen_sides(request, conflict)
    if sides is None:
        return render_conflict_page(
            request, integration, conflict, notice="Choose a value for every field. Nothing is saved yet."
        )
    work = saving.resolve_conflict(conflict, sides)
    record = documents.parse(work.document)
    state = _load_state(request, integration, draft, section).with_base(work.base, work.sections)
    texts = {name: fields.section_to_text(name, getattr(record, name)) for name in work.sections}
    parsed = {name: fields.ParsedSection(getattr(record, name)) for name in work.sections}
    return _save(replace(state, texts={**state.texts, **texts}, parsed={**state.parsed, **parsed}))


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


def _handle_action(state: ChapterState, command: str) -> HttpResponse:
    """Add, copy, move, delete or restore a list item, paste rows, or generate an example."""
    verb, _, name = command.partition(":")
    section = _get_section(state, name)
    if verb == "example":
        return _generate_example(state, section, name)
    outcome = _paste_rows(state, section, name) if verb == "paste" else _apply_action(state, section, command)
    if outcome is None:
        return _render_page(replace(state, notice="That item no longer exists. Nothing was changed."), status=422)
    undo = saving.seal([outcome.index, outcome.item]) if outcome.item is not None else ""
    list_messages = {outcome.list_name: fields.ListMessage(outcome.message, undo)}
    state = replace(state.with_texts({section: state.texts[section]}), focus=outcome.focus, list_messages=list_messages)
    return _render_page(state, part="console/authoring/edit/acted.html", only=outcome.list_name)


def _apply_action(state: ChapterState, section: str, command: str) -> fields.ActionResult | None:
    verb, _, name = command.partition(":")
    item, index = _unseal_deleted_item(state.request.POST.get(f"undo.{name}", "")) if verb == "restore" else (None, 0)
    return fields.apply_action(section, state.texts[section], command, item=item, index=index)


def _paste_rows(state: ChapterState, section: str, name: str) -> fields.ActionResult | None:
    """Paste spreadsheet rows, from the clipboard if a script sent them, or else from the text box below the list."""
    post = state.request.POST
    return fields.paste(section, state.texts[section], name, post.get("pasted", post.get(f"pasted.{name}", "")))


def _generate_example(state: ChapterState, section: str, name: str) -> HttpResponse:
    problem = fields.fill_example(section, state.texts[section], state.parsed[section].value, name)
    if problem:
        return _render_page(replace(state, notice=problem), status=422)
    state = replace(state.with_texts({section: state.texts[section]}), focus=name)
    return _render_page(state, part="console/authoring/edit/filled.html", only=name)


def _unseal_deleted_item(sealed: str) -> tuple[Any, int]:
    match saving.unseal(sealed):
        case [int(index), (dict() | list()) as item]:
            return item, index
    return None, 0


# --- the page ---------------------------------------------------------------------------------------------------------


def _render_page(state: ChapterState, *, status: int = 200, part: str = "", only: str = "") -> HttpResponse:
    """Render the whole page, or only `part` of it for htmx."""
    context = build_context(state)
    if not (part and state.request.htmx):
        context["others"] = presence.arrive(state.draft, state.chapter.name, get_user(state.request))
        last_round = state.draft.reviews.select_related("ended_by").defer("document", "findings").order_by("pk").last()
        context["returned"] = last_round if last_round and last_round.state == Review.State.CHANGES_REQUESTED else None
        kinds = [fields.list_suggestion_kinds(form.spec.inner) for form in context["forms"]]
        context["choices"] = choices.list_by_kind(frozenset().union(*kinds), state.record)
        return render(state.request, "console/authoring/edit.html", context, status=status)
    context["part"] = next((node for node in context["nodes"] if node.name == only), context["forms"][0])
    return render(state.request, part, context)


def build_context(state: ChapterState) -> dict[str, Any]:
    """Return the template context of a chapter."""
    chapter, record = state.chapter, state.record
    findings = revisions.check_record_cached(state.draft, record)
    shown_findings, withheld_names = _withhold_findings(state, findings)
    measured_contracts = load_estimates(record) if "contracts" in chapter.sections else []
    estimates = [estimate for measured in measured_contracts for estimate in measured.estimates]
    open_threads = discussion.list_threads(state.draft, record, by=get_user(state.request), only_open=True)
    own_threads = [display for display in open_threads if progress.find_chapter(display.thread.path) == chapter]
    threads = comments.render_by_path(state.request, state.integration, own_threads)
    forms = [
        fields.build_form(
            section,
            state.texts[section],
            state.parsed[section],
            shown_findings,
            focus=state.focus,
            list_messages=state.list_messages,
            estimates=estimates,
            threads=threads,
        )
        for section in chapter.sections
    ]
    nodes = [node for form in forms for node in fields.walk(form)]
    placed_paths = {node.pointer for node in nodes if getattr(node, "threads", ())}
    commented_paths = [display.thread.path for display in open_threads]
    remarks = progress.list_remarks(forms)
    noted = [node.name for node in nodes if node.problem or node.findings or getattr(node, "fits", False)]
    noted += [node.name for node in nodes if getattr(node, "estimate", None)]
    updated_names = {*noted, *state.request.POST.get("noted", "").split()}
    table_rows = {row.name for node in nodes if isinstance(node, fields.Items) and node.is_table for row in node.items}
    return {
        "integration": state.integration,
        "revision": state.draft,
        "chapter_state": state,
        "chapter": chapter,
        "forms": forms,
        "nodes": nodes,
        "rail": progress.build_navigation(
            state.integration, record, findings, shown_findings, commented_paths, chapter
        ),
        "threads_on_top": [threads[path] for path in threads if path not in placed_paths],
        "summary": remarks,
        "tally": progress.count_by_severity(remarks),
        "renames": renames.suggest(record),
        "noted_names": " ".join(noted),
        "withheld_names": " ".join(withheld_names),
        "noted": [node for node in nodes if node.name in updated_names],
        "folds": [node for node in nodes if isinstance(node, fields.Group) and node.name not in table_rows],
        "policies": [node for node in nodes if node.spec.name == "policy"],
        "next_chapter": _get_next_chapter(state),
        "next_url": _get_next_url(state),
        "saved_seconds_ago": state.draft.seconds_since_save,
    }


def _withhold_findings(state: ChapterState, findings: Sequence[Finding]) -> tuple[Sequence[Finding], list[str]]:
    """Return the findings to show, and the names of the fields whose findings wait for a visit."""
    request = state.request
    was_sent_without_script = "whole" in request.POST and not request.htmx and "act" not in request.POST
    if was_sent_without_script or "at" in request.GET or progress.are_findings_revealed(request, state.draft):
        return findings, []
    # The script names each visited field together with the groups and lists around it.
    visited = set(request.POST.get("visited", "").split())
    shown_findings: list[Finding] = []
    withheld_names = []
    for section, parsed in state.parsed.items():
        for name, field_findings in fields.locate_findings(section, parsed.value, findings).items():
            if name in visited:
                shown_findings += field_findings
            else:
                withheld_names.append(name)
    return shown_findings, withheld_names


def _get_next_chapter(state: ChapterState) -> fields.Chapter | None:
    return next((chapter for chapter in fields.CHAPTERS if chapter.number > state.chapter.number), None)


def _get_next_url(state: ChapterState) -> str:
    """Return the address of the next chapter, or of the submit page."""
    slug = state.integration.slug
    chapter = _get_next_chapter(state)
    return reverse("edit", args=[slug, chapter.name]) if chapter else reverse("submit", args=[slug])
