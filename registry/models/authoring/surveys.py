"""Results of comparing all integrations."""

from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.db import models
from django.db.models import Q

from registry.design.record.findings import RelatedPlace, Severity

from .integrations import Integration


class Survey(models.Model):
    """A comparison of all integrations. Only the latest is kept."""

    taken_at = models.DateTimeField()
    covers = models.DateTimeField(null=True)
    """The time of the newest change or release that it has seen."""
    integrations = models.PositiveIntegerField()
    found = models.PositiveIntegerField()
    """The number of findings, of which not all may be stored."""

    class Meta:
        ordering = ("-id",)


class SurveyFindingQuerySet(models.QuerySet["SurveyFinding"]):
    def listing(self, *, rule: str = "", severity: str = "") -> SurveyFindingQuerySet:
        """Select findings by rule and severity, the most severe first; "" means no filter."""
        filters = {"code": rule, "severity": severity}
        return self.select_related("integration").filter(**{field: value for field, value in filters.items() if value})


class SurveyFinding(models.Model):
    """A finding that concerns several integrations, from the point of view of one. Findings are ordered by ID."""

    survey = models.ForeignKey(Survey, on_delete=models.CASCADE, related_name="findings")
    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+")
    version = models.CharField(max_length=20)
    state = models.CharField(max_length=10)
    code = models.CharField(max_length=60)
    severity = models.CharField(max_length=10)
    path = models.TextField()
    message = models.TextField()
    fix = models.TextField(db_column="mend")
    elsewhere = models.JSONField(default=list)
    """The related places in other integrations, as the fields of `RelatedPlace`."""
    cause = models.TextField(default="", db_default="")
    """The system, topic or event by which the findings of a rule are grouped."""
    involved_slugs = ArrayField(models.TextField(), null=True)
    """The slugs of all integrations that the finding concerns. `elsewhere` has only the first few."""

    objects = SurveyFindingQuerySet.as_manager()

    class Meta:
        ordering = ("id",)
        constraints = (
            models.CheckConstraint(
                condition=Q(severity__in=[str(severity) for severity in Severity]), name="survey_finding_severity_known"
            ),
        )
        indexes = (
            models.Index(fields=("code", "id"), name="survey_finding_by_rule"),
            models.Index(fields=("severity", "id"), name="survey_finding_by_severity"),
            GinIndex(fields=("involved_slugs",), name="survey_finding_by_involved"),
        )

    @property
    def here(self) -> RelatedPlace:
        """The place in this integration."""
        return RelatedPlace(self.integration.slug, self.version, self.state, self.path)

    @property
    def others(self) -> list[RelatedPlace]:
        """The related places in other integrations."""
        return [RelatedPlace(**place) for place in self.elsewhere]
