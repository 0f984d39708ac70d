"""Design records that are kept in files: check and compare them, and apply them."""

from typing import Annotated, Literal

from pydantic import Field
from rest_framework.request import Request
from rest_framework.response import Response

from api import bodies
from api.auth import get_person
from api.authoring import record_responses
from api.authoring.shapes import Difference
from api.endpoints import Endpoint, build_json_response
from api.openapi_decorators import describe
from api.shapes import Shape, Text
from registry import permissions
from registry.models import to_version
from registry.services.authoring import plans, verdicts
from registry.services.review import applying

MAX_FILES = 500
MAX_BODY_SIZE = 20_000_000
PROBLEMS = ("malformed", "too-large", "unsupported-type", "invalid")


class RecordFiles(Shape):
    """Design records as files."""

    files: dict[Annotated[str, Field(max_length=300)], str] = Field(
        max_length=MAX_FILES, examples=[{"integrations/orders-to-payments.yaml": "overview: {criticality: high}"}]
    )
    """The YAML or JSON text of each file by its path. The file name is the integration's slug."""
    house_rules: str | None = Field(default=None, max_length=200_000)
    """The text of a file with further rules."""
    submit: bool = False
    """Whether drafts are also submitted for review."""
    force: bool = False
    """Whether edits that were made to a draft in the registry are overwritten."""


class RecordFilesToApply(RecordFiles):
    """Design records to save."""

    change_note: Text = ""
    """What changed and why, for the reviewers. Required to submit."""
    states: dict[str, str] = {}
    """The `state` of each path in an earlier plan. If one has changed, nothing is saved."""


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


class PlanStep(Shape):
    """What applying one file does."""

    path: str
    """The path of the file."""
    slug: str
    """The integration."""
    state: str
    """Identifies the version that the file was compared with."""
    action: plans.Action
    """What is saved."""
    submits: bool
    """Whether a review is opened."""
    breaking: bool
    """Whether the file can break consumers of the version in force. Also true if changes were not compared."""
    verdict: Literal["breaking", "not_compared", "harmless"]
    """`not_compared` means that nothing is known to break, but the effect of some changes is unknown."""
    obstacles: list[str]
    """Why the file can't be applied."""
    findings: list[FileFinding]
    """The findings, by line."""
    difference: Difference | None
    """The difference from the newest version. Null if the file is invalid."""


class RecordPlan(Shape):
    """What applying the files does."""

    items: list[PlanStep]
    """One step for each file, by path."""


class Plan(Endpoint):
    """Check files."""

    saves_nothing = True

    @describe(RecordPlan, *PROBLEMS, request=RecordFiles, operation_id="plan_records")
    def post(self, request: Request) -> Response:
        """Check design records with all rules, and compare them with the registry. Nothing is saved."""
        body = bodies.parse_body(request, RecordFiles, max_size=MAX_BODY_SIZE)
        return build_json_response(
            RecordPlan(
                items=[
                    _serialize_step(step)
                    for step in plans.build_plan(_build_plan_request(body), by=get_person(request))
                ]
            )
        )


class Apply(Endpoint):
    """Apply files."""

    @describe(RecordPlan, *PROBLEMS, "conflict", request=RecordFilesToApply, operation_id="apply_records")
    def post(self, request: Request) -> Response:
        """Save design records to drafts, and submit them if requested: all files, or none. Returns what was done."""
        permissions.require_importer(get_person(request))
        body = bodies.parse_body(request, RecordFilesToApply, max_size=MAX_BODY_SIZE)
        steps = applying.apply(
            _build_plan_request(body), states=body.states, change_note=body.change_note, by=get_person(request)
        )
        return build_json_response(RecordPlan(items=[_serialize_step(step) for step in steps]))


def _build_plan_request(body: RecordFiles) -> plans.PlanRequest:
    return plans.PlanRequest(body.files, body.house_rules, body.submit, body.force)


def _serialize_step(step: plans.Step) -> PlanStep:
    findings = [
        FileFinding(
            line=line,
            code=finding.code,
            severity=finding.severity.value,
            path=finding.path,
            message=finding.message,
            fix=finding.fix,
            justification=step.justifications.get(finding.key, ""),
        )
        for line, finding in step.findings
    ]
    old = to_version(step.current) if step.current else None
    in_force = step.current.integration.in_force if step.current else None
    verdict, difference = verdicts.Verdict(), None
    if step.file:
        record = step.file.record
        verdict = verdicts.judge_records(in_force.record if in_force else None, record)
        since_newest = verdicts.judge_records(old.record if old else None, record)
        difference = record_responses.serialize_difference(old, record, "file", since_newest)
    return PlanStep(
        path=step.path,
        slug=step.slug,
        state=step.state,
        action=step.action,
        submits=step.submits,
        breaking=verdict.name != "harmless",
        verdict=verdict.name,
        obstacles=step.obstacles,
        findings=findings,
        difference=difference,
    )
