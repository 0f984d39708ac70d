"""Compares design records in files with the registry, and checks them. Nothing is saved."""

from collections import Counter
from dataclasses import dataclass, field, replace
from typing import Literal

from registry import importers
from registry.access import permissions
from registry.accounts import machines
from registry.authoring import descriptions, integrations, readiness, revisions, unknown_fields, uploads, verdicts
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Finding, InvalidRecord, Problem, Severity
from registry.design.rules import house
from registry.design.rules.texts.privacy import SECRET_RULE
from registry.importers.reading.folders import get_stem
from registry.importers.record_files import RecordFile, read_house_rules, read_record
from registry.importing import file_bases, planned_descriptions
from registry.models import Event, Integration, Person, Revision
from registry.models.audit import IMPORTED, SAVED
from registry.signing import requirements
from registry.support.errors import Invalid
from registry.support.validation import Validator

INVALID = "invalid-file"
EDITS = (SAVED, IMPORTED, "revision.restored", "revision.taken_up", "proposal.taken", "integration.created")
DESCRIPTION_EDITS = ("revision.taken_up", "description.saved", "description.removed")
Action = Literal["create", "start_draft", "update_draft", "none"]


@dataclass(frozen=True, slots=True)
class PlanRequest:
    """The texts of files by path. Each is named after its integration."""

    files: dict[str, str]
    house_rules: str | None = None
    """The text of a file with further house rules to check."""
    submit: bool = False
    force: bool = False
    """Like `take_over`, but for overwriting any of the drafts."""
    author: str = ""
    """The username of the person for whom a machine account submits."""
    take_over: tuple[str, ...] = ()
    """The integrations whose drafts may be overwritten and submitted, whoever edited them."""
    description_files: tuple[planned_descriptions.DescriptionFile, ...] = ()
    change_set: str = ""
    """The title of a change set for the reviews."""
    pinned_release: str = ""
    """The fields that this release doesn't have keep their values."""
    same_meaning: bool = False
    """The author's claim that new words mean what the old ones did."""
    dispute: str = ""
    """Why a change that isn't judged harmless breaks no consumer."""
    due_on: str = ""
    reader_names: tuple[str, ...] = ()
    """Who is asked to read each record that is submitted."""


@dataclass(slots=True)
class Step:
    """What applying one file does. `obstacles` are the reasons why it can't be applied."""

    path: str
    slug: str
    current: Revision | None
    file: RecordFile | None = None
    action: Action = "none"
    submits: bool = False
    findings: list[tuple[int, Finding]] = field(default_factory=list)
    """Each with its line in the file."""
    justifications: dict[str, str] = field(default_factory=dict)
    obstacles: list[str] = field(default_factory=list)
    note: str = ""
    """What happens to a draft with edits that didn't come from the user's files, and to an edited name."""
    unsaved: list[str] = field(default_factory=lambda: ["record"])
    """The parts of the file that overwriting it would lose."""
    has_descriptions: bool = False
    changed_descriptions: list[importers.Description] = field(default_factory=list)
    since_newest: verdicts.Verdict = field(default_factory=verdicts.Verdict)
    """The verdict on the file against the newest version, which may be a draft."""
    draft: Revision | None = None
    """The version with the file's content, once that is saved."""
    change_set_id: int | None = None
    signers: dict[str, int] = field(default_factory=dict)
    """The number of signatures that each role would have to give."""

    @property
    def revision(self) -> Revision:
        """The newest version, or an unsaved one for a new integration."""
        return (
            self.draft or self.current or Revision(integration=Integration(slug=self.slug), number=1, major=0, minor=1)
        )

    @property
    def state(self) -> str:
        """Identifies the version that the plan was made for."""
        return f"{self.current.version} {self.current.state} {self.current.etag}" if self.current else "new"


def read_steps(request: PlanRequest, *, by: Person) -> list[Step]:
    """Decide what happens to each file. A broken record becomes findings. `check_steps` finds the others."""
    slugs = Counter(map(get_stem, request.files))
    if unknown := sorted(set(request.take_over) - set(slugs)):
        message = f"{unknown[0][:100]} has no file here"
        raise Invalid([Problem("take_over", message, "Name the integration of one of the files.")])
    for file in request.description_files:
        if file.integration not in slugs:
            message = f"{file.integration[:100]} has no file here"
            raise Invalid([Problem("descriptions", message, "Name the integration of one of the files.")])
    current = {}
    for integration in Integration.objects.filter(slug__in=slugs).select_related("current", "in_force"):
        assert integration.current is not None
        integration.current.integration = integration
        current[integration.slug] = integration.current
    steps = [Step(path, get_stem(path), current.get(get_stem(path))) for path in sorted(request.files)]
    for step in steps:
        try:
            step.file = _read(step, request, is_unique=slugs[step.slug] == 1)
        except InvalidRecord as error:
            step.findings = [
                (problem.line or 1, Finding(INVALID, Severity.ERROR, problem.path, f"{problem.message}.", problem.fix))
                for problem in error.problems
            ]
            step.obstacles = ["The file is invalid."]
        else:
            _compare(step, step.file.record, request)
            _decide(step, step.file, request, by=by)
            if "name" in step.unsaved:
                step.note = f"{step.note} A file only names a new integration. Rename this one in the console.".lstrip()
    return steps


def check_steps(steps: list[Step], request: PlanRequest, *, by: Person) -> None:
    """Add the findings, and what keeps a file from being submitted. Raises Invalid for broken house rules."""
    with uploads.convert_errors("house_rules"):
        rules = [] if request.house_rules is None else read_house_rules(request.house_rules)
    for step in steps:
        if step.file is None:
            continue
        _check(step, step.file, rules)
        if step.action != "none" and any(finding.code == SECRET_RULE for _, finding in step.findings):
            step.obstacles.append("Remove the key from the file. Everyone can read a draft.")
        if step.submits:
            _check_submission(step, step.file.record, request, by=by)


def _read(step: Step, request: PlanRequest, *, is_unique: bool) -> RecordFile:
    file = read_record(request.files[step.path])
    validator = Validator()
    if validator.clean_slug("file name", step.slug, reserved=integrations.RESERVED) != step.slug or not is_unique:
        validator.add_error(
            "file name", "has spaces, or is used by another file too", "Name one file after each integration."
        )
    validator.clean_line("name", file.name, required=False)
    if validator.problems:
        raise InvalidRecord(validator.problems)
    if step.current and request.pinned_release:
        return replace(file, record=unknown_fields.keep(step.current.record, file.record, request.pinned_release))
    return file


def _compare(step: Step, record: DesignRecord, request: PlanRequest) -> None:
    if files := [file for file in request.description_files if file.integration == step.slug]:
        step.has_descriptions = True
        step.changed_descriptions = planned_descriptions.read_changed(step.revision, record, files)
    if step.current:
        step.since_newest = verdicts.judge_import(step.current, record, step.changed_descriptions)


def _check(step: Step, file: RecordFile, rules: list[house.HouseRule]) -> None:
    revision = step.revision
    house_findings = house.check(file.record, rules)
    secrets = {description.name: description.locate_secrets() for description in step.changed_descriptions}
    findings = list(dict.fromkeys([*revisions.check_record(revision, file.record, secrets), *house_findings]))
    step.findings = sorted(((file.find_line(finding.path), finding) for finding in findings), key=lambda pair: pair[0])
    last_justifications = {}
    if step.current:
        last_justifications = readiness.load_last_justifications(revision.integration, file.record, findings)
    warnings = {finding.key for finding in findings if finding.severity == Severity.WARNING}
    step.justifications = last_justifications | {
        key: text for key, text in file.justifications.items() if key in warnings and text.strip()
    }


def _decide(step: Step, file: RecordFile, request: PlanRequest, *, by: Person) -> None:
    current = step.current
    content_hash = documents.hash_content(file.record)
    if current is None:
        step.action = "create"
    elif current.content_hash != content_hash or step.changed_descriptions:
        step.action = "start_draft" if current.approved_at else "update_draft"
    if current:
        step.unsaved = file_bases.list_unsaved_parts(current.integration, file, by=by)
    step.submits = request.submit and _needs_review(current, content_hash)
    if request.submit and current and step.has_descriptions:
        step.submits |= bool(step.changed_descriptions) or planned_descriptions.are_unsubmitted(current)
    if step.action == "none" and not step.submits:
        return
    editor = _find_other_editor(current, request.author, by=by) if current else ""
    is_taken_over = step.slug in request.take_over
    if editor and step.action == "none" and not is_taken_over:
        # A pulled copy of a draft says nothing about whether that draft is finished.
        step.submits = False
        step.note = f"{editor}, so it is not submitted. To submit it, use --take-over {step.slug}."
        return
    obstacle = _find_obstacle(step, by=by)
    if current and not obstacle:
        obstacle = file_bases.describe_undone_changes(current.integration, file, by=by)
    if editor and (request.force or is_taken_over):
        step.note = f"{editor}. You take that draft over."
    elif editor and not obstacle:
        obstacle = f"{editor}. Add those edits to the file, then use --take-over {step.slug}."
    if obstacle:
        step.obstacles.append(obstacle)


def _check_submission(step: Step, record: DesignRecord, request: PlanRequest, *, by: Person) -> None:
    author = by
    revision = step.revision
    if not step.obstacles:
        try:
            author = machines.choose_author(revision.integration if revision.pk else None, request.author, by=by)
        except Invalid as error:
            step.obstacles.append(f"{error.message}. {error.fix}")
    requirement = requirements.decide_requirement(
        revision.integration.in_force, revision, author, record, same_meaning=request.same_meaning
    )
    step.signers = dict(requirement["minimums"])
    needs_reasons = requirements.needs_justifications(requirement)
    for _, finding in step.findings:
        if finding.severity == Severity.ERROR:
            step.obstacles.append(f"Fix the error {finding.key}.")
        elif needs_reasons and finding.severity == Severity.WARNING and finding.key not in step.justifications:
            step.obstacles.append(f'Fix the warning, or add to justifications: "{finding.key}": <reason>')


def _needs_review(current: Revision | None, content_hash: str) -> bool:
    """Content that is approved, in review, or was just sent back by a reviewer is not submitted again."""
    if current is None:
        return True
    in_force = current.integration.in_force
    last_hash = current.reviews.order_by("-round").values_list("content_hash", flat=True).first()
    return content_hash not in (last_hash, in_force.content_hash if in_force else None)


def _find_obstacle(step: Step, *, by: Person) -> str:
    current = step.current
    if not permissions.may_edit(by, current.integration if current else None):
        return "You can't edit this integration. Use the token of one of its architects."
    if current is None:
        return ""
    if current.integration.state == Integration.State.RETIRED:
        return "The integration is retired. Remove the file."
    if current.state == Revision.State.IN_REVIEW:
        return f"Version {current.version} is in review. Wait for its approval, or withdraw it."
    return ""


def _find_other_editor(draft: Revision, author_name: str, *, by: Person) -> str:
    """Say who last changed a draft, unless that was the user with a file like this one. Return "" otherwise."""
    if draft.state != Revision.State.DRAFT:
        return ""
    own_ids = _list_own_ids(author_name, by=by)
    base = draft.based_on
    history = Event.objects.filter(chain=draft.integration.slug).order_by("-sequence")
    if base is None or base.content_hash != draft.content_hash:
        edit = history.filter(kind__in=EDITS).first()
        if edit and edit.details.get("imported", {}).get("format") != file_bases.FORMAT:
            return f"{edit.actor_name} edited draft {draft.version} in the registry"
        if edit and edit.actor_id not in own_ids:
            return f"{edit.actor_name} saved draft {draft.version} from a file"
    # Files don't contain API descriptions, but submitting the draft submits those too.
    if descriptions.load_hashes(draft) != (descriptions.load_hashes(base) if base else {}):
        edit = history.filter(kind__in=DESCRIPTION_EDITS).first()
        if edit and edit.actor_id not in own_ids and not (edit.actor and edit.actor.is_machine):
            return f"{edit.actor_name} changed an API description in draft {draft.version}"
    return ""


def _list_own_ids(author_name: str, *, by: Person) -> set[int | None]:
    """Return the user's ID and, for a machine account, that of the person for whom it submits."""
    if not by.is_machine:
        return {by.pk}
    if not author_name:
        return {by.pk, by.owner_id}
    return {by.pk, *Person.objects.filter(username=author_name).values_list("pk", flat=True)}
