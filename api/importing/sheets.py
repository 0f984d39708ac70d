"""Import of systems and integrations from a sheet or a Backstage catalog."""

from rest_framework.request import Request

from api import query_params
from api.auth import get_person
from api.endpoints import Endpoint
from api.importing import imports
from api.openapi_decorators import FILE_BODY, describe, query_parameter
from api.problems import ApiError
from api.shapes import Shape
from api.uploads import read_file
from registry.access import permissions
from registry.design.record.findings import Problem
from registry.document.sheet_editor import load_editor
from registry.importers.sheets.assignments import ENCODING, Question
from registry.importing import sheet_imports

BOOLEANS = ("true", "false")
PARAMETERS = (
    imports.FILENAME,
    imports.ENCODING,
    query_parameter("apply", "Whether to save the result. Default: false", BOOLEANS),
    query_parameter("correct", "Whether to correct untouched drafts of an earlier file. Default: false", BOOLEANS),
    query_parameter(
        "answer",
        "The key of a question, `=` and one of its options, such as `caller:REST=source`. A subject in place of the "
        "key answers all its questions. Repeat the parameter for each answer.",
    ),
    query_parameter("guess_sides", "Has no effect. Use `answer`.", BOOLEANS),
)


class LandscapeItem(Shape):
    """A team, system or integration of the file."""

    slug: str
    """The name used in URLs."""
    name: str
    """The display name."""
    detail: str
    """A team's contact, a system's team, or the sides and kind of an integration."""
    action: sheet_imports.Action
    """Whether it is created, exists and stays unchanged, or needs another role. `correct` only occurs on request."""
    differences: list[str]
    """The labels of the file's values that differ from an existing integration, and are not taken."""
    joined_rows: list[str]
    """The positions of the rows, such as `line 2`, if several become this one integration."""


class LandscapeQuestion(Shape):
    """A question that the console's preview asks."""

    key: str
    """Names the question in the parameter `answer`. It begins with its subject and a colon."""
    text: str
    """The heading, value or protocol that it is about."""
    samples: list[str]
    """Cells or rows that it concerns."""
    options: dict[str, str]
    """The possible answers, each with its label."""
    answer: str
    """The answer that you sent, or that a heading gives. Empty if there is none."""


class LandscapeLeftOut(Shape):
    """Something in the file that fills no field."""

    text: str
    """What it is, and why."""
    question: str
    """The key of the question whose answer would change that. Empty if there is none."""


class ImportedLandscape(Shape):
    """The result of an import."""

    applied: bool
    """Whether it was saved."""
    teams: list[LandscapeItem]
    """The teams."""
    systems: list[LandscapeItem]
    """The systems."""
    integrations: list[LandscapeItem]
    """The integrations. New ones are drafts."""
    notes: list[str]
    """What you should check, and where."""
    questions: list[LandscapeQuestion]
    """The questions about the file, with or without an answer."""
    left_out: list[LandscapeLeftOut]
    """What stays blank or becomes a note."""


class LandscapeImport(Endpoint):
    @describe(ImportedLandscape, request=FILE_BODY, parameters=PARAMETERS, operation_id="import_landscape")
    def post(self, request: Request) -> ImportedLandscape:
        """Read a CSV file, an Excel workbook, a Backstage catalog or a zip archive of these, and create what is new."""
        by = get_person(request)
        permissions.require_landscape_importer(by)
        params = query_params.parse(request, query_params.to_choices(PARAMETERS))
        answers = _parse_answers(request) | {ENCODING: imports.read_encoding(request)}
        content = read_file(request)
        plan = sheet_imports.plan_import(
            content, params["filename"], answers, editor=load_editor(), corrects=params["correct"] == "true", by=by
        )
        is_applied = params["apply"] == "true"
        if is_applied:
            sheet_imports.apply_import(plan, by=by)
        return ImportedLandscape(
            applied=is_applied,
            teams=[LandscapeItem.from_attributes(team) for team in plan.teams],
            systems=[LandscapeItem.from_attributes(system) for system in plan.systems],
            integrations=[LandscapeItem.from_attributes(integration) for integration in plan.integrations],
            notes=plan.notes,
            questions=[_serialize_question(question) for question in plan.questions],
            left_out=[LandscapeLeftOut.from_attributes(left_out) for left_out in plan.left_out],
        )


def _parse_answers(request: Request) -> dict[str, str]:
    answers = {}
    for text in query_params.parse_repeated(request, {"answer": ()}).get("answer", ()):
        key, _, answer = text.rpartition("=")
        if not key:
            problem = Problem("answer", "names no question", "Write KEY=OPTION, such as caller:REST=source.")
            raise ApiError("invalid", errors=[problem])
        answers[key] = answer
    return answers


def _serialize_question(question: Question) -> LandscapeQuestion:
    options = {option: label for option, label in question.options.items() if option}
    return LandscapeQuestion.from_attributes(question, samples=list(question.samples), options=options)
