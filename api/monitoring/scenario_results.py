"""Results of the test scenarios of a design record, which CI reports."""

from datetime import datetime
from typing import Annotated, Literal

from django.http import Http404
from pydantic import Field
from rest_framework.permissions import BasePermission
from rest_framework.request import Request

from api import bodies, query_params
from api.auth import ServiceCaller, get_person
from api.endpoints import Endpoint, get_integration, get_version
from api.openapi_decorators import describe, query_parameter
from api.permissions import IsPersonOrReportingService
from api.problems import ApiError
from api.shapes import Shape, Text
from registry.access import permissions
from registry.models import Integration, Person, System, Version
from registry.monitoring import junit_reports, scenario_results
from registry.monitoring.branches import Branch
from registry.monitoring.scenario_results import ReportedResult
from registry.releases import effective_results
from registry.support.errors import NotAllowed

MAX_RESULTS = 200
MAX_JUNIT_SIZE = 10_000_000
BranchName = Annotated[Text, Field(max_length=300)]


class NewScenarioResult(Shape):
    """The result of one scenario."""

    scenario: Text = Field(examples=["Provider returns 500"])
    """The title of the scenario."""
    outcome: Literal["passed", "failed"]
    """Whether the expected result was observed."""
    detail: Text = ""
    """What happened, in up to 500 characters."""
    url: Text = Field(default="", examples=["https://ci.example.com/runs/7"])
    """The https URL of the CI run."""


class BranchReport(Shape):
    """The branch that was tested."""

    branch: BranchName = Field(default="", examples=["main"])
    """The branch that was tested. Only results of the default branch, a release branch or no branch are stored."""
    default_branch: BranchName = Field(default="", examples=["main"])
    """The repository's default branch. Required, unless `branch` is empty, main, master or a release branch."""
    release_branches: list[BranchName] = Field(default_factory=list, max_length=50, examples=[["release/*"]])
    """The other branches that you release from. `*` stands for any text."""

    def to_branch(self) -> Branch:
        return Branch(self.branch, self.default_branch, self.release_branches)


class ScenarioReport(BranchReport):
    """Results of scenarios of one version."""

    version: Text = Field(default="", examples=["1.2"])
    """A version such as 1.2, or draft or in-force. Default: the version in force."""
    results: Annotated[list[NewScenarioResult], Field(min_length=1, max_length=MAX_RESULTS)]
    """The results. They replace earlier ones of the same scenarios, except failed tests that someone else reported."""


class ScenarioResult(Shape):
    """A scenario with its last result."""

    scenario: str
    """The title of the scenario."""
    outcome: Literal["passed", "failed", "not_checked"]
    """The last result. `not_checked` means none, or a pass that is over 90 days old or about an earlier design."""
    detail: str
    """What happened."""
    url: str
    """The URL of the CI run. Empty if none was given."""
    reported_by: str | None
    """The username of the person, or the slug of the system, that reported the result."""
    reported_at: datetime | None
    """When it was reported."""
    tested_at: datetime | None
    """The date that the Pact broker gave, or else when it was reported."""


class ScenarioResults(Shape):
    """The scenarios of a version with their last results."""

    version: str
    """The version."""
    scenarios: list[ScenarioResult]
    """All scenarios, in the order of the design record."""


class ScenarioReceipt(ScenarioResults):
    """The scenarios of a version after a report."""

    ignored_because: str
    """Why the results of this branch were not stored. Empty if they were."""


class JunitReport(BranchReport):
    """The JUnit XML files of one test run."""

    version: Text = Field(default="", examples=["1.2"])
    """A version such as 1.2, or draft or in-force. Default: the version in force."""
    url: Text = Field(default="", examples=["https://ci.example.com/runs/7"])
    """The https URL of the CI run."""
    files: dict[str, Text] = Field(
        min_length=1, examples=[{"report.xml": '<testsuite><testcase name="test_provider_returns_500"/></testsuite>'}]
    )
    """The text of each file, by its name. The whole request may have 10 MB."""


class JunitReceipt(ScenarioReceipt):
    """What became of the tests in JUnit XML files."""

    stored: dict[str, Literal["passed", "failed"]]
    """The results of this run, by the title of the scenario."""
    unmatched_tests: list[str]
    """The tests whose names state no scenario."""
    unmatched_failures: list[str]
    """Those of them that failed, and suites that crashed. A failed test without a scenario stops no release."""
    crashes: list[str]
    """What failed as a whole, such as a class or a file. `require_results` refuses until it has run again."""
    skipped_tests: list[str]
    """The tests of a scenario that did not run. They count for nothing."""


class ScenarioResultList(Endpoint):
    permission_classes: list[type[BasePermission]] = [IsPersonOrReportingService]

    @describe(
        ScenarioResults,
        "not-found",
        "invalid",
        parameters=(
            query_parameter("version", "A version such as 1.2, or draft or in-force. Default: the version in force."),
        ),
        operation_id="list_scenario_results",
    )
    def get(self, request: Request, slug: str) -> ScenarioResults:
        """List all test scenarios of a version, each with its last result."""
        owner = get_integration(slug)
        return _serialize_results(_get_version(owner, query_params.parse(request, {"version": ()})["version"]))

    @describe(
        ScenarioReceipt,
        "not-found",
        request=ScenarioReport,
        operation_id="report_scenario_results",
    )
    def post(self, request: Request, slug: str) -> ScenarioReceipt:
        """Report results of test scenarios. If one of them is invalid, none is stored.

        Needs a personal token of a team member, architect or approver, or a service token of a system that takes part
        in the integration. CI can use `python -m integration_registry report`, which is part of the SDK.
        """
        owner = get_integration(slug)
        by = _require_reporter(request, owner)
        report = bodies.parse_body(request, ScenarioReport)
        version = _get_version(owner, report.version)
        results = [ReportedResult(**new_result.model_dump()) for new_result in report.results]
        ignored_because = scenario_results.report_explicitly(owner, version, results, branch=report.to_branch(), by=by)
        scenarios = _serialize_results(version).scenarios
        return ScenarioReceipt(version=version.number, scenarios=scenarios, ignored_because=ignored_because)


class JunitResults(Endpoint):
    permission_classes: list[type[BasePermission]] = [IsPersonOrReportingService]

    @describe(JunitReceipt, "not-found", request=JunitReport, operation_id="report_junit_results")
    def post(self, request: Request, slug: str) -> JunitReceipt:
        """Report JUnit XML files. A test counts for the scenario whose title is in its name.

        A scenario fails if one of its tests does. Needs the same token as a report of single results.
        """
        owner = get_integration(slug)
        by = _require_reporter(request, owner)
        report = bodies.parse_body(request, JunitReport, max_size=MAX_JUNIT_SIZE)
        version = _get_version(owner, report.version)
        receipt = junit_reports.report(owner, version, report.files, url=report.url, branch=report.to_branch(), by=by)
        return JunitReceipt.from_attributes(
            receipt, version=version.number, scenarios=_serialize_results(version).scenarios
        )


def _require_reporter(request: Request, owner: Integration) -> Person | System:
    """Return who reports. A system that may not report gets a 404, as if the integration didn't exist."""
    by = _get_reporter(request)
    try:
        permissions.require_result_reporter(by, owner)
    except NotAllowed:
        if isinstance(by, System):
            raise Http404 from None
        raise
    return by


def _get_reporter(request: Request) -> Person | System:
    if isinstance(request.user, ServiceCaller):
        assert request.user.token.system is not None
        return request.user.token.system
    return get_person(request)


def _get_version(owner: Integration, name: str) -> Version:
    if not name and owner.in_force is None:
        raise ApiError("invalid", "No version is in force yet.", fix="Name a version, such as draft.")
    return get_version(owner, name or "in-force")


def _serialize_results(version: Version) -> ScenarioResults:
    results = effective_results.load_version_results(version)
    titles = effective_results.list_titles(version.record, results)
    scenarios = [_serialize_result(title, results.get(title)) for title in titles]
    return ScenarioResults(version=version.number, scenarios=scenarios)


def _serialize_result(title: str, effective: effective_results.EffectiveResult | None) -> ScenarioResult:
    if effective is None or not effective.is_current:
        return ScenarioResult(
            scenario=title, outcome="not_checked", detail="", url="", reported_by=None, reported_at=None, tested_at=None
        )
    last = effective.result
    system_slug = last.system.slug if last.system else None
    return ScenarioResult.from_attributes(
        last, tested_at=effective.tested_at, reported_by=last.person.username if last.person else system_slug
    )
