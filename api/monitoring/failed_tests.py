"""Failed tests from JUnit files, which stop a release until they pass or are dismissed."""

from datetime import datetime

from pydantic import Field
from rest_framework.request import Request

from api import bodies
from api.auth import get_person
from api.endpoints import Endpoint, get_integration
from api.openapi_decorators import describe
from api.shapes import Shape, Text
from registry.access import permissions
from registry.models import Integration
from registry.monitoring import failed_tests

MAX_DISMISSED = 5_000


class FailedTest(Shape):
    """A test that failed, and hasn't passed since."""

    id: int
    """Identifies this failure. It changes when the test fails again."""
    name: str
    """The test, or the class, module, package or file that crashed."""
    scenario: str
    """The title of its scenario. Empty if none matches."""
    version: str
    """The version that was tested."""
    url: str
    """The URL of the CI run. Empty if none was given."""
    reported_by: str | None
    """The username of the person, or the slug of the system, that reported it."""
    reported_at: datetime
    """When it was reported."""


class FailedTests(Shape):
    """The failed tests that count for a live version, the approved one or the draft."""

    items: list[FailedTest]
    """The newest first."""


class TestDismissal(Shape):
    """Failures of tests that won't run again."""

    tests: list[int] = Field(min_length=1, max_length=MAX_DISMISSED)
    """The `id` of each."""
    reason: Text = Field(examples=["The test was renamed."])
    """Why they no longer count. The audit log keeps it."""


class FailedTestList(Endpoint):
    @describe(FailedTests, "not-found", operation_id="list_failed_tests")
    def get(self, request: Request, slug: str) -> FailedTests:
        """List the failed tests that stop a release."""
        return _serialize(get_integration(slug))


class Dismiss(Endpoint):
    @describe(FailedTests, "not-found", "conflict", request=TestDismissal, operation_id="dismiss_failed_tests")
    def post(self, request: Request, slug: str) -> FailedTests:
        """Dismiss the failures of tests that were renamed or deleted, and list the remaining ones. That is no pass.

        Needs a personal token of a member of the integration's teams, its owner or an administrator.
        """
        integration = get_integration(slug)
        by = get_person(request)
        permissions.require_test_dismisser(by, integration)
        dismissal = bodies.parse_body(request, TestDismissal)
        failed_tests.dismiss(integration, dismissal.tests, reason=dismissal.reason, by=by)
        return _serialize(integration)


def _serialize(integration: Integration) -> FailedTests:
    tests = []
    for test in failed_tests.list_open(integration):
        system_slug = test.system.slug if test.system else None
        reporter = test.person.username if test.person else system_slug
        tests.append(
            FailedTest.from_attributes(test, name=test.detail, version=test.revision.version, reported_by=reporter)
        )
    return FailedTests(items=tests)
