"""The files that have arrived, as jobs report them or folder checks see them, and the runs that await them."""

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import F, Func, Q, Value

from .authoring.integrations import Integration
from .catalog import Environment
from .checks import both_or_neither


class FileFeed(models.Model):
    """A contract's files in one environment, and since when a missing one would be noticed."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+", db_index=False)
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+")
    contract = models.CharField(max_length=100)
    reported_since = models.DateTimeField(null=True)
    """Since when jobs report its files. `listed_since` is the same for a check that lists the folder."""
    listed_since = models.DateTimeField(null=True)
    listed_at = models.DateTimeField(null=True)
    """When the last complete listing of the folder began."""
    folder_hash = models.CharField(max_length=64, blank=True)
    """The hash of that folder's address and of the pattern of names."""
    resumed_at = models.DateTimeField(null=True)
    """When listing began again after a gap, in which files may have come and gone."""
    former_names = ArrayField(models.TextField(), default=list, db_default=[])
    """Jobs may still report under these names of the contract."""
    settled_at = models.DateTimeField(null=True)
    """The deadlines before this time are stored as runs."""
    due_at = models.DateTimeField(null=True)
    """When there is more to store. Empty means now."""

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("integration", "environment", "contract"), name="file_feed_once"),
            models.CheckConstraint(condition=both_or_neither("listed_since", "listed_at"), name="file_feed_listing"),
        )


class FileDelivery(models.Model):
    feed = models.ForeignKey(FileFeed, on_delete=models.CASCADE, related_name="deliveries", db_index=False)
    name = models.CharField(max_length=300, blank=True)
    stated_at = models.DateTimeField()
    """The time that the job or the folder gave."""
    arrived_at = models.DateTimeField()
    source = models.CharField(max_length=100)
    """The slug of the reporting system, or "Folder check"."""
    former_pattern = models.TextField(blank=True, default="", db_default="")
    """The signed name when it came, if another has been released since."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("feed", "stated_at", "name"), name="file_delivery_once"),)
        indexes = (
            models.Index(fields=("feed", "arrived_at"), name="file_delivery_by_time"),
            models.Index(
                F("feed"),
                Func(F("name"), Value(r".*[/\\]"), Value(""), function="regexp_replace"),
                F("arrived_at"),
                name="file_delivery_by_name",
            ),
        )


class FileRun(models.Model):
    """A deadline that has passed, or that a release would have skipped. It keeps its terms, whatever is released."""

    class Outcome(models.TextChoices):
        IN_TIME = "in_time", "In time"
        LATE = "late", "Late"
        MISSING = "missing", "Missing"
        EXCUSED = "excused", "Excused"
        NOT_WATCHED = "not_watched", "Not known"
        AWAITED = "awaited", "Next"

    feed = models.ForeignKey(FileFeed, on_delete=models.CASCADE, related_name="runs", db_index=False)
    contract = models.CharField(max_length=100)
    """The contract's name at the deadline."""
    timing_hash = models.CharField(max_length=16)
    """Among the runs with the same hash, a file counts for only one."""
    file_pattern = models.TextField(blank=True)
    name_time = models.CharField(max_length=16, blank=True)
    scheduled_at = models.DateTimeField()
    opens_at = models.DateTimeField()
    due_at = models.DateTimeField()
    closes_at = models.DateTimeField()
    is_watched = models.BooleanField(default=False)
    outcome = models.CharField(max_length=12, choices=Outcome)
    excuse = models.TextField(blank=True)
    arrived_at = models.DateTimeField(null=True)
    file_name = models.CharField(max_length=300, blank=True)
    source = models.CharField(max_length=100, blank=True)

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("feed", "scheduled_at"), name="file_run_once"),
            models.CheckConstraint(
                condition=Q(outcome="in_time", arrived_at__isnull=False, arrived_at__lte=F("due_at"))
                | Q(outcome="late", arrived_at__isnull=False, arrived_at__gt=F("due_at"))
                | Q(outcome="awaited", arrived_at=None)
                | Q(outcome="missing", arrived_at=None, is_watched=True)
                | Q(outcome="not_watched", arrived_at=None, is_watched=False)
                | (Q(outcome="excused") & ~Q(excuse="")),
                name="file_run_outcome_has_proof",
            ),
        )
        indexes = (
            models.Index(fields=("feed", "closes_at"), name="file_run_by_closing"),
            models.Index(fields=("feed", "arrived_at"), name="file_run_by_arrival"),
        )

    @property
    def is_missed(self) -> bool:
        return self.outcome in (self.Outcome.LATE, self.Outcome.MISSING)


class FileExcuse(models.Model):
    """No file is expected of the runs that are scheduled in this period, including both ends."""

    feed = models.ForeignKey(FileFeed, on_delete=models.CASCADE, related_name="excuses", db_index=False)
    starts_at = models.DateTimeField()
    ends_at = models.DateTimeField()
    reason = models.CharField(max_length=500)

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("feed", "ends_at", "starts_at"), name="file_excuse_once"),
            models.CheckConstraint(condition=Q(starts_at__lte=F("ends_at")) & ~Q(reason=""), name="file_excuse_valid"),
        )
