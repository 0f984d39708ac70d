"""The organisation that runs the installation, and how it reviews."""

from django.db import models
from django.db.models import Q


class ReviewMode(models.TextChoices):
    """Who signs a version that no approval rule matches."""

    ALONE = "alone", "Alone, for trying it out"
    ONE_APPROVER = "one_approver", "Author and one approver"
    FIVE_ROLES = "five_roles", "The document's five roles"


class Organisation(models.Model):
    """The only row is written at set-up. Without a row, five roles sign every change of a complete record."""

    name = models.CharField(max_length=200, blank=True)
    review_mode = models.CharField(max_length=20, choices=ReviewMode, default=ReviewMode.FIVE_ROLES)
    has_wording_rule = models.BooleanField(default=False, db_default=False)
    """Whether the author and one approver are enough for a change of wording."""
    has_descriptive_rule = models.BooleanField(default=False, db_default=False)
    """Whether they are also enough for a change of descriptive fields, such as a contact."""
    requires_completeness = models.BooleanField(default=True, db_default=True)
    """Whether what isn't stated is an error or a warning by criticality, and also someone who works alone justifies
    warnings.
    """
    requires_details = models.BooleanField(default=True, db_default=True)
    """Whether required completeness goes beyond the template's blanks, such as to availability and event schemas."""
    allows_open_details = models.BooleanField(default=False, db_default=False)
    """Whether details such as jitter or an error's action are only on the checklist, if completeness isn't required."""
    requires_second_person = models.BooleanField(default=False, db_default=False)
    """Whether someone who works alone still needs another person to review an override or to retire a critical
    integration. It is on where the organisation worked alone under 0.4.0, which had no exception.
    """
    has_open_enums = models.BooleanField(default=False, db_default=False)
    """Whether consumers have to accept values of an enum that they don't know."""
    documentation_keywords = models.JSONField(default=list, db_default=[])
    """The extensions, options and directives of API descriptions whose changes are harmless."""
    shows_set_up_list = models.BooleanField(default=False)
    review_months = models.JSONField(default=dict, db_default={})
    """By criticality: after how many months an approval has to be confirmed."""
    logo = models.ForeignKey("AttachedFile", on_delete=models.PROTECT, null=True, related_name="+", db_index=False)

    class Meta:
        constraints = (
            models.CheckConstraint(condition=Q(id=1), name="organisation_once"),
            models.CheckConstraint(condition=Q(review_mode__in=ReviewMode.values), name="organisation_mode_known"),
            models.CheckConstraint(
                condition=Q(has_wording_rule=True) | Q(has_descriptive_rule=False),
                name="organisation_descriptive_rule_includes_wording",
            ),
        )

    def __str__(self) -> str:
        return self.name

    @classmethod
    def load_review_mode(cls) -> ReviewMode:
        return ReviewMode(cls.objects.values_list("review_mode", flat=True).first() or ReviewMode.FIVE_ROLES)
