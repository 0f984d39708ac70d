"""Design records and configuration that are kept in files: check and compare them, and apply them."""

from dataclasses import asdict, replace
from typing import Annotated, Any, Literal

from pydantic import Base64Bytes, Field
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies, pins
from api.auth import get_person
from api.authoring import record_responses
from api.authoring.shapes import Difference
from api.endpoints import Endpoint, build_json_response
from api.openapi_decorators import describe
from api.shapes import Shape, Text
from registry.access import permissions
from registry.authoring import verdicts
from registry.configuration import folders
from registry.configuration import plans as configuration_plans
from registry.importing import planned_descriptions, record_plans
from registry.models import to_version

MAX_FILES = 500
MAX_DESCRIPTIONS = 20
MAX_BODY_SIZE = 20_000_000


class PlannedDescription(Shape):
    """The API description that a record's file was made from."""

    integration: Text = Field(max_length=300)
    """The slug of one of the files."""
    filename: Text = Field(max_length=300)
    """Its extension helps to detect the format."""
    content: Base64Bytes = Field(strict=False)
    """The file or a zip archive, in Base64."""


class RecordFiles(Shape):
    """Design records as files."""

    files: dict[Annotated[str, Field(max_length=300)], str] = Field(
        default={},
        max_length=MAX_FILES,
        examples=[{"integrations/orders-to-payments.yaml": "overview: {criticality: high}"}],
    )
    """The YAML or JSON text of each file by its path. The file name is the integration's slug."""
    configuration: dict[Annotated[str, Field(max_length=300)], str] = Field(
        default={}, max_length=MAX_FILES, examples=[{"teams.yaml": "teams: [{slug: payments, name: Payments}]"}]
    )
    """The text of each file with lists of teams, systems, people and so on, by its path."""
    descriptions: list[PlannedDescription] = Field(default=[], max_length=MAX_DESCRIPTIONS)
    """They are compared for the verdict, and saved with the drafts."""
    prune: bool = False
    """Whether entries are deleted that are missing from a list in `configuration`."""
    author: Text = ""
    """For a machine account: the username of the architect who signs as author. Default: its owner."""
    house_rules: str | None = Field(default=None, max_length=200_000)
    """The text of a file with further rules."""
    submit: bool = False
    """Whether drafts are also submitted for review."""
    force: bool = False
    """Whether files overwrite drafts that were edited in the registry or by someone else."""
    take_over: list[Annotated[str, Field(max_length=300)]] = Field(default=[], max_length=MAX_FILES)
    """The slugs of integrations whose drafts may be overwritten and submitted, whoever edited them. Otherwise such a
    draft is not submitted if the file equals it."""
    same_meaning: bool = False
    """The author's claim that new words mean the same. If only words change, one approver is then enough."""
    change_set: Text = ""
    """A title. With one, the reviews become a change set, which each signer signs with one confirmation."""
    base_urls: Literal["compare", "ignore"] | None = None
    """Has no effect: a changed base URL is always *not compared*."""


class RecordFilesToApply(RecordFiles):
    """Design records to save."""

    change_note: Text = ""
    """What changed and why, for the reviewers. Required to submit."""
    dispute: Text = ""
    """Why the changes break no consumer, against their verdicts. Reviewers sign it, and the major versions stay."""
    due_on: Text = Field(default="", examples=["2030-03-15"])
    """The last day for the signatures, in UTC. Default: in seven days."""
    readers: list[Text] = Field(default=[], max_length=20, examples=[["ben"]])
    """The usernames of colleagues who are asked to read what is submitted. That is no signature, and blocks nothing."""
    states: dict[str, str] = {}
    """The `state` of each path in an earlier plan. If one has changed, nothing is saved."""
    configuration_state: str = ""
    """The `state` of the configuration in an earlier plan."""


class FileFinding(Shape):
    """A finding with its line."""

    line: int
    """The line of the field, or of the closest part around it."""
    code: str
    """The rule. House rules begin with `house/`."""
    severity: Literal["error", "warning", "hint"]
    """An error prevents submission, a warning needs a justification, a hint is a suggestion."""
    path: str
    """The path of the field."""
    message: str
    """What is wrong."""
    fix: str
    """How to fix it."""
    justification: str
    """For a warning: the reason from the file or the last review. Empty if there is none."""
    is_checklist: bool = False
    """Whether it is a hint about something that is not stated yet."""


class PlanStep(Shape):
    """What applying one file does."""

    path: str
    """The path of the file."""
    slug: str
    """The integration."""
    state: str
    """Identifies the version that the file was compared with."""
    action: record_plans.Action
    """What is saved."""
    submits: bool
    """Whether a review is opened."""
    signers: dict[str, int] = Field(examples=[{"author": 1, "approver": 1}])
    """How many signatures that review needs, by role."""
    breaking: bool
    """Whether the file can break consumers of the version in force. Also true if changes were not compared."""
    verdict: Literal["breaking", "not_compared", "harmless"]
    """`not_compared` means that nothing is known to break, but the effect of some changes is unknown."""
    breaking_changes: list[str]
    """Why it is `breaking`, in sentences."""
    rewordings: list[str]
    """Those of them that are harmless if the new words mean the same."""
    verdict_limit: str
    """What the verdict doesn't cover, if API descriptions weren't compared. Otherwise empty."""
    obstacles: list[str]
    """Why the file can't be applied."""
    note: str
    """What happens to a draft that was edited in the registry or by someone else, and to an edited name."""
    unsaved: list[str] = Field(examples=[["record", "comments"]])
    """The parts of the file that the registry hasn't saved. `pull` doesn't overwrite a file that has any."""
    findings: list[FileFinding]
    """The findings, by line."""
    difference: Difference | None
    """The difference from the newest version. Null if the file is invalid."""
    change_set_id: int | None = None
    """The change set that its review has become part of."""


class ConfigurationChange(Shape):
    """What happens to one entry of the configuration."""

    subject: str = Field(examples=["teams[payments]"])
    """The list and the key, for display."""
    key: list[str]
    """The values that identify the entry."""
    list: str
    """The name of the list."""
    action: str
    """`create`, `change`, `delete`, `deactivate`, `revoke`, or `wait` if it can't be created yet."""
    before: dict[str, Any]
    """The old values of the fields that change."""
    after: dict[str, Any]
    """Their new values. Empty if the change is refused."""
    note: str
    """What the entry waits for, or which rights move."""
    issues_secret: bool
    """Whether applying returns a secret."""
    secret: str
    """A new token, or the secret of a new webhook. Only returned once, by `apply`."""


class KeptFields(Shape):
    """The values of an entry that stay, because its file leaves them out."""

    subject: str = Field(examples=["teams[payments]"])
    """The list and the key, for display."""
    fields: list[str] = Field(examples=[["members"]])
    """Their names. Fields that have their default aren't named."""
    list: str
    """The name of the list."""


class ConfigurationProblem(Shape):
    """Why the configuration can't be applied."""

    file: str
    """The path of the file."""
    line: int
    """The line of the field, or of the closest part around it."""
    path: str
    """The entry and its field."""
    message: str
    """What is wrong."""
    fix: str
    """How to fix it."""


class ConfigurationPlan(Shape):
    """What applying the configuration does."""

    changes: list[ConfigurationChange]
    """The entries that differ from the registry."""
    unchanged: int
    """The number of other entries."""
    kept: list[KeptFields]
    """What the registry has, but the entries in the files don't state."""
    problems: list[ConfigurationProblem]
    """If there are any, nothing can be applied."""
    state: str
    """Identifies these changes."""


class RecordPlan(Shape):
    """What applying the files does."""

    items: list[PlanStep]
    """One step for each file, by path."""
    configuration: ConfigurationPlan
    """The changes to teams, systems, people and so on."""


class Plan(Endpoint):
    """Check files."""

    saves_nothing = True

    @describe(RecordPlan, request=RecordFiles, operation_id="plan_records")
    def post(self, request: Request) -> RecordPlan:
        """Check design records and configuration, and compare them with the registry. Nothing is saved."""
        body = bodies.parse_body(request, RecordFiles, max_size=MAX_BODY_SIZE)
        folder = _build_folder(body, request)
        plan, steps = folders.build_plan(folder, by=get_person(request))
        return _serialize_plan(plan, steps, folder.records, is_applied=False)


class Apply(Endpoint):
    @describe(RecordPlan, "conflict", request=RecordFilesToApply, operation_id="apply_records")
    def post(self, request: Request) -> Response:
        """Save the configuration, save design records to drafts, and submit them if requested: all files, or none.

        Returns what was done.
        """
        by = get_person(request)
        permissions.require_file_applier(by)
        body = bodies.parse_body(request, RecordFilesToApply, max_size=MAX_BODY_SIZE)
        folder = _build_folder(body, request)
        plan, steps = folders.apply(
            folder,
            state=body.configuration_state,
            record_states=body.states,
            change_note=body.change_note,
            by=by,
        )
        return build_json_response(
            _serialize_plan(plan, steps, folder.records, is_applied=True), headers={"Cache-Control": "no-store"}
        )


def _build_folder(body: RecordFiles, request: Request) -> folders.Folder:
    description_files = tuple(planned_descriptions.DescriptionFile(**dict(file)) for file in body.descriptions)
    records = record_plans.PlanRequest(
        body.files,
        body.house_rules,
        body.submit,
        body.force,
        body.author,
        tuple(body.take_over),
        description_files,
        body.change_set,
        pins.get_pinned_release(request),
        same_meaning=body.same_meaning,
    )
    if isinstance(body, RecordFilesToApply):
        records = replace(records, dispute=body.dispute, due_on=body.due_on, reader_names=tuple(body.readers))
    return folders.Folder(body.configuration, body.prune, records)


def _serialize_plan(
    plan: configuration_plans.Plan,
    steps: list[record_plans.Step],
    request: record_plans.PlanRequest,
    *,
    is_applied: bool,
) -> RecordPlan:
    changes = [
        ConfigurationChange.from_attributes(
            change,
            list=change.resource.name,
            note=change.delay or change.note,
            issues_secret=bool(change.secret),
            secret=change.secret if is_applied else "",
        )
        for change in plan.changes
    ]
    problems = [ConfigurationProblem(**asdict(problem)) for problem in plan.problems]
    kept_fields = [KeptFields.from_attributes(entry, list=entry.resource.name) for entry in plan.kept]
    return RecordPlan(
        items=[_serialize_step(step, request) for step in steps],
        configuration=ConfigurationPlan(
            changes=changes, unchanged=plan.unchanged, kept=kept_fields, problems=problems, state=plan.state
        ),
    )


def _serialize_step(step: record_plans.Step, request: record_plans.PlanRequest) -> PlanStep:
    findings = [
        FileFinding.from_attributes(
            finding, line=line, severity=finding.severity.value, justification=step.justifications.get(finding.key, "")
        )
        for line, finding in step.findings
    ]
    old = to_version(step.current) if step.current else None
    in_force = step.current.integration.in_force if step.current else None
    verdict = verdicts.Verdict()
    difference = None
    if step.file:
        record = step.file.record
        if step.current:
            verdict = verdicts.judge_draft(in_force, step.current, record, step.changed_descriptions)
        difference = record_responses.serialize_difference(step.slug, old, record, "file", step.since_newest)
    return PlanStep.from_attributes(
        step,
        breaking=verdict.name != "harmless",
        verdict=verdict.name,
        breaking_changes=verdict.breaking + [record_responses.NOT_COMPARED + text for text in verdict.not_compared],
        rewordings=record_responses.list_rewordings(verdict),
        verdict_limit=planned_descriptions.describe_limit(in_force, has_descriptions=step.has_descriptions),
        findings=findings,
        difference=difference,
    )
