"""Whether a version can be released, or an integration retired, for CI pipelines."""

from dataclasses import asdict
from typing import Literal

from rest_framework.request import Request

from api import query_params
from api.endpoints import Endpoint, get_integration, get_version
from api.openapi_decorators import describe, query_parameter
from api.releases.releases import get_environment
from api.shapes import Shape
from registry.monitoring.alerting import missing_secrets
from registry.monitoring.gates import release_checks, retirement_checks
from registry.monitoring.gates.checks import is_possible
from registry.releases.plans.notes import list_notes

PARAMETERS = (
    query_parameter("environment", "The slug of the environment. Required."),
    query_parameter("version", "A version such as 1.2, or draft or in-force. Default: the newest"),
    query_parameter("strict", "Has no effect, because the checks are always strict.", ("true", "false")),
    query_parameter(
        "require_results",
        "With true, a check fails if measured calls, a scenario, a pact or a started synthetic check have no result.",
        ("true", "false"),
    ),
)


class ReleaseCheck(Shape):
    """The result of one check."""

    name: Literal[
        "observed_errors",
        "observed_calls",
        "approval",
        "promotion",
        "instances",
        "tests",
        "circuit_breakers",
        "alerts",
        "synthetic_checks",
        "dead_letters",
        "override",
        "state",
        "review",
        "rollbacks",
        "contracts",
    ]
    """What was checked."""
    state: Literal["passed", "failed", "not_checked"]
    """The result. `not_checked` means that nothing is known, for example because no instance reports."""
    text: str
    """The result in words."""
    fix: str
    """What to do if the check failed."""
    applies: bool
    """False if there is nothing to check, such as alerts that were never set up."""


class ReleaseChecks(Shape):
    """Whether a version can be released in an environment."""

    can_release: bool
    """Whether no check failed."""
    proof: Literal["works", "fails", "not_proven"]
    """What the previous environment and the target show about this version."""
    version: str
    """The version that was checked."""
    environment: str
    """The environment that was checked."""
    checks: list[ReleaseCheck]
    """All checks."""
    warnings: list[str]
    """What to know besides, such as trouble of another version, a missing URL, or a rollout that would end."""


class RetirementChecks(Shape):
    """Whether an integration can be retired."""

    can_retire: bool
    """Whether no check failed."""
    checks: list[ReleaseCheck]
    """All checks."""
    warnings: list[str]
    """For which consumers it is live, and where. That fails no check."""


class CanRelease(Endpoint):
    @describe(ReleaseChecks, "not-found", "invalid", parameters=PARAMETERS, operation_id="can_release")
    def get(self, request: Request, slug: str) -> ReleaseChecks:
        """Check approval, promotion, instances, circuit breakers, alerts, dead letters and overrides.

        The version is judged by its own calls in the previous environment and in the target. If it is not proven,
        `observed_calls` says so, and the target's trouble stops it.

        Nothing is released. CI can use `python -m integration_registry can-release`, which is part of the SDK.
        """
        owner = get_integration(slug)
        params = query_params.parse(request, query_params.to_choices(PARAMETERS))
        target_environment = get_environment(params["environment"])
        revision = get_version(owner, params["version"]).revision if params["version"] else owner.current
        assert revision is not None
        plan = release_checks.plan_publishing(owner, revision, target_environment)
        verdict = release_checks.check_plan(plan, requires_results=params["require_results"] == "true")
        checks = verdict.checks
        warnings = verdict.warnings + release_checks.list_url_warnings(plan)
        warnings += [str(note) for note in list_notes(plan) if note.is_warning and str(note) not in warnings]
        warnings += missing_secrets.list_warnings(plan)
        return ReleaseChecks(
            can_release=is_possible(checks),
            proof=verdict.proof.value,
            warnings=warnings,
            version=revision.version,
            environment=target_environment.slug,
            checks=[ReleaseCheck(**asdict(check)) for check in checks],
        )


class CanRetire(Endpoint):
    @describe(RetirementChecks, "not-found", operation_id="can_retire")
    def get(self, request: Request, slug: str) -> RetirementChecks:
        """Check for open reviews, instances that still use the settings, and open dead letters."""
        integration = get_integration(slug)
        checks = retirement_checks.check_retirement(integration)
        return RetirementChecks(
            warnings=retirement_checks.list_retirement_warnings(integration),
            can_retire=is_possible(checks),
            checks=[ReleaseCheck(**asdict(check)) for check in checks],
        )
