"""Changes of who is responsible, which need no new signatures (ADR 47)."""

from django.db import models
from django.db.models import Exists, OuterRef, Q

from .accounts.people import Membership, Person, Team
from .authoring.integrations import Integration
from .checks import set_exactly_when


class Reorganisation(models.Model):
    """A moved system, a merger of teams, or the hand-over of what a leaver has."""

    class Kind(models.TextChoices):
        MOVE = "move", "Move a system"
        MERGE = "merge", "Merge two teams"
        LEAVE = "leave", "Hand over what a leaver has"

    class State(models.TextChoices):
        WAITING = "waiting", "Waits for a second person"
        DONE = "done", "Done"
        DECLINED = "declined", "Declined"

    kind = models.CharField(max_length=10, choices=Kind)
    subject = models.CharField(max_length=150)
    """The slug of the system or the team, or the leaver's username."""
    target = models.CharField(max_length=150)
    """The slug of the receiving team, or the successor's username."""
    title = models.TextField()
    state = models.CharField(max_length=10, choices=State)
    requested_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    requested_at = models.DateTimeField()
    decided_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    decided_at = models.DateTimeField(null=True)

    class Meta:
        ordering = ("-id",)
        constraints = (
            models.UniqueConstraint(
                fields=("kind", "subject"), condition=Q(state="waiting"), name="reorganisation_waits_once"
            ),
            models.CheckConstraint(
                condition=set_exactly_when("decided_at", ~Q(state="waiting")), name="reorganisation_decided_has_moment"
            ),
        )


def _select_mergers() -> models.QuerySet[Reorganisation]:
    """Select the mergers whose old team hasn't got members again."""
    mergers = Reorganisation.objects.filter(kind=Reorganisation.Kind.MERGE, state=Reorganisation.State.DONE)
    return mergers.exclude(Exists(Membership.objects.filter(team__slug=OuterRef("subject"))))


def select_unmerged_teams() -> models.QuerySet[Team]:
    return Team.objects.exclude(slug__in=_select_mergers().values("subject"))


def find_merger(team_slug: str) -> Reorganisation | None:
    return _select_mergers().filter(subject=team_slug).first()


class Handover(models.Model):
    """The team that has taken the place of the one that a record names for a system, in all of its versions.

    A trigger applies it to each new row of `IndexedParty`.
    """

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="handovers", db_index=False)
    system_slug = models.CharField(max_length=100, blank=True)
    named_team_slug = models.CharField(max_length=100, blank=True, db_index=True)
    team_slug = models.CharField(max_length=100)

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("integration", "system_slug", "named_team_slug"), name="handover_once"),
        )
