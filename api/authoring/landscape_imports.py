"""Import of systems and integrations from a sheet or a Backstage catalog."""

from dataclasses import asdict

from rest_framework.request import Request

from api import bodies, query_params
from api.auth import get_person
from api.authoring import imports
from api.endpoints import Endpoint
from api.openapi_decorators import FILE_BODY, describe, query_parameter
from api.shapes import Shape
from registry.access import permissions
from registry.services.authoring import landscape_imports

BOOLEANS = ("true", "false")


class LandscapeItem(Shape):
    """A team, system or integration of the file."""

    slug: str
    """The name used in URLs."""
    name: str
    """The display name."""
    detail: str
    """A team's contact, a system's team, or the sides and kind of an integration."""
    action: landscape_imports.Action
    """Whether it is created, exists and stays unchanged, or needs another role. `correct` only occurs on request."""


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
    """What was guessed or not imported, and where."""


class LandscapeImport(Endpoint):
    @describe(
        ImportedLandscape,
        request=FILE_BODY,
        parameters=(
            imports.FILENAME,
            query_parameter("apply", "Whether to save the result. Default: false", BOOLEANS),
            query_parameter(
                "correct", "Whether to correct untouched drafts of an earlier file. Default: false", BOOLEANS
            ),
            query_parameter(
                "guess_sides",
                "Whether the sides follow a column that seems to name protocols, and stay open for an unknown "
                "protocol. Default: false",
                BOOLEANS,
            ),
        ),
        operation_id="import_landscape",
    )
    def post(self, request: Request) -> ImportedLandscape:
        """Read a CSV file, an Excel workbook, a Backstage catalog or a zip archive of these, and create what is new."""
        by = get_person(request)
        permissions.require_landscape_importer(by)
        params = query_params.parse(
            request, {"filename": (), "apply": BOOLEANS, "correct": BOOLEANS, "guess_sides": BOOLEANS}
        )
        plan = landscape_imports.build_plan(
            bodies.to_utf8(request._request, imports.read_file(request)),
            params["filename"],
            by=by,
            corrects=params["correct"] == "true",
            guesses_sides=params["guess_sides"] == "true",
        )
        if applied := params["apply"] == "true":
            landscape_imports.apply(plan, by=by)
        teams, systems, integrations = (
            [LandscapeItem(**asdict(entry)) for entry in items]
            for items in (plan.teams, plan.systems, plan.integrations)
        )
        return ImportedLandscape(
            applied=applied, teams=teams, systems=systems, integrations=integrations, notes=plan.notes
        )
