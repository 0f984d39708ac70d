"""What happens to the rows that refer to a team, a system, an environment or a proposal when it is deleted."""

from dataclasses import dataclass

from django.db.models import Model

from registry import models

KEEP = "Keep it for as long as these are stored."
OF_INTEGRATION = "integration__name"
OF_ENVIRONMENT = "environment__name"


@dataclass(frozen=True, slots=True)
class Dependent:
    model: type[Model]
    lookup: str
    """Leads from the model to what is deleted."""
    noun: str
    label: str
    """The field that names a row."""
    fix: str = ""
    """If there is one, the rows block the deletion. Otherwise they are deleted too."""


_OF_TEAM = (
    Dependent(models.System, "team", "systems", "name", "Give them to another team first."),
    Dependent(models.DeadLetterSource, "team", "dead-letter sources", "place", "Delete them, or add them to a design."),
    Dependent(models.Membership, "team", "memberships of", "person__username"),
)
_OF_SYSTEM = (
    Dependent(models.Instance, "system", "instances in", OF_ENVIRONMENT, KEEP),
    Dependent(models.ScenarioResult, "system", "test results of", "revision__integration__name", KEEP),
    Dependent(models.FailedTest, "system", "failed tests of", "revision__integration__name", KEEP),
    Dependent(models.Token, "system", "service tokens", "name"),
    Dependent(models.NameRule, "system", "rules for names in telemetry", "name"),
    Dependent(models.UnservedDay, "system", "calls without settings in", OF_ENVIRONMENT),
    Dependent(models.SharedLimit, "system", "shared limits of", OF_INTEGRATION),
)
_OF_ENVIRONMENT = (
    Dependent(
        models.Release,
        "environment",
        "releases of",
        OF_INTEGRATION,
        "Releases are never deleted. Rename the environment, or let it get versions only by promotion.",
    ),
    Dependent(models.Environment, "promoted_from", "environments", "name", "Promote them from another."),
    Dependent(models.Broker, "environment", "brokers", "slug", "Delete them first."),
    Dependent(models.TelemetryServer, "environment", "a telemetry server", "url", "Disconnect it first."),
    Dependent(models.Alertmanager, "environment", "an Alertmanager", "url", "Disconnect it first."),
    Dependent(models.SyntheticCheck, "environment", "synthetic checks of", OF_INTEGRATION, "Stop them first."),
    Dependent(models.Instance, "environment", "instances of", "system__name", KEEP),
    Dependent(models.InstanceReport, "environment", "reports of instances on", OF_INTEGRATION, KEEP),
    Dependent(models.Override, "environment", "overrides of", OF_INTEGRATION, KEEP),
    Dependent(models.Rollout, "environment", "rollouts of", OF_INTEGRATION, KEEP),
    Dependent(models.ScheduledRelease, "environment", "scheduled releases of", OF_INTEGRATION, KEEP),
    Dependent(models.Token, "environment", "service tokens", "name"),
    Dependent(models.SharedLimit, "environment", "shared limits of", OF_INTEGRATION),
    Dependent(models.TrafficMinute, "environment", "recent traffic of", OF_INTEGRATION),
    Dependent(models.VersionMinute, "environment", "recent calls of versions of", OF_INTEGRATION),
    Dependent(models.CallResult, "environment", "results of calls of", OF_INTEGRATION),
    Dependent(models.UnservedDay, "environment", "calls without settings of", "system__name"),
    Dependent(models.FileFeed, "environment", "file deliveries of", OF_INTEGRATION),
    Dependent(models.MessageHour, "environment", "message counts of", OF_INTEGRATION),
    Dependent(models.TrafficDay, "environment", "daily traffic of", OF_INTEGRATION),
    Dependent(models.TrafficTotal, "environment", "traffic totals of", OF_INTEGRATION),
    Dependent(models.HealthPoint, "environment", "health history of", OF_INTEGRATION),
    Dependent(models.Judgement, "environment", "the last judgement of", OF_INTEGRATION),
    Dependent(models.StoredCondition, "environment", "the conditions of", OF_INTEGRATION),
    Dependent(models.Alert, "environment", "alerts", "name"),
    Dependent(models.Measurement, "environment", "measured calls to", "provider"),
    Dependent(models.ObservedReading, "environment", "current readings of", OF_INTEGRATION),
    Dependent(models.LeftOutCalls, "environment", "calls that were left out of", "source"),
    Dependent(models.Observation, "environment", "observations", "title"),
)
_OF_PROPOSAL = (
    Dependent(models.DeadLetterSource, "integration", "dead-letter sources", "place", "Delete them first."),
    Dependent(models.Release, "integration", "releases in", OF_ENVIRONMENT, KEEP),
    Dependent(models.Override, "integration", "overrides in", OF_ENVIRONMENT, KEEP),
    Dependent(models.Rollout, "integration", "rollouts in", OF_ENVIRONMENT, KEEP),
    Dependent(models.ScheduledRelease, "integration", "scheduled releases in", OF_ENVIRONMENT, KEEP),
    Dependent(models.Contribution, "revision__integration", "edits by", "person__username"),
    Dependent(models.Review, "integration", "reviews of", "version"),
    Dependent(models.ChangeSetEntry, "integration", "its place in the change sets of", "change_set__author__username"),
    Dependent(models.SignOff, "review__integration", "signatures by", "username"),
    Dependent(models.Comment, "thread__revision__integration", "comments by", "by__username"),
    # Only its author may know who has written a comment that wasn't sent.
    Dependent(models.PendingComment, "revision__integration", "unsent comments on", "revision__integration__name"),
    Dependent(models.Description, "integration", "API descriptions", "name"),
    Dependent(models.FollowedSource, "integration", "followed URLs of", "contract"),
    Dependent(models.Tagging, "integration", "its use of the tags", "tag__slug"),
    Dependent(models.ScenarioResult, "revision__integration", "test results", "scenario"),
    Dependent(models.FailedTest, "revision__integration", "failed tests", "detail"),
    Dependent(models.SyntheticCheck, "integration", "synthetic checks in", OF_ENVIRONMENT),
    Dependent(models.InstanceReport, "integration", "reports of instances in", OF_ENVIRONMENT),
    Dependent(models.SharedLimit, "integration", "shared limits in", OF_ENVIRONMENT),
    Dependent(models.TrafficMinute, "integration", "recent traffic in", OF_ENVIRONMENT),
    Dependent(models.VersionMinute, "integration", "recent calls of versions in", OF_ENVIRONMENT),
    Dependent(models.CallResult, "integration", "results of calls in", OF_ENVIRONMENT),
    Dependent(models.FileFeed, "integration", "file deliveries in", OF_ENVIRONMENT),
    Dependent(models.MessageHour, "integration", "message counts in", OF_ENVIRONMENT),
    Dependent(models.TrafficDay, "integration", "daily traffic in", OF_ENVIRONMENT),
    Dependent(models.TrafficTotal, "integration", "traffic totals in", OF_ENVIRONMENT),
    Dependent(models.HealthPoint, "integration", "health history in", OF_ENVIRONMENT),
    Dependent(models.Judgement, "integration", "the last judgement of", OF_INTEGRATION),
    Dependent(models.StoredCondition, "integration", "the conditions of", OF_INTEGRATION),
    Dependent(models.AlertTest, "integration", "test alerts", "title"),
    Dependent(models.LoadedRules, "integration", "loaded rules of", OF_INTEGRATION),
    Dependent(models.LoadedRoutes, "integration", "loaded routes of", OF_INTEGRATION),
    Dependent(models.Alert, "integration", "alerts", "name"),
    Dependent(models.Measurement, "integration", "measured calls to", "provider"),
    Dependent(models.ObservedReading, "integration", "current readings in", OF_ENVIRONMENT),
    Dependent(models.Observation, "integration", "observations", "title"),
)
DEPENDENTS: dict[type[Model], tuple[Dependent, ...]] = {
    models.Team: _OF_TEAM,
    models.System: _OF_SYSTEM,
    models.Environment: _OF_ENVIRONMENT,
    models.Integration: _OF_PROPOSAL,
}
