"""Comment threads on fields and sections of a design record."""

from datetime import datetime
from typing import Any, Self

from django.db import models
from django.db.models import Count, Exists, F, IntegerField, OuterRef, Q, QuerySet, Subquery
from django.db.models.functions import Coalesce

from registry.design.record import pointers

from ..accounts.people import Person
from ..authoring.revisions import Contribution, Revision
from ..checks import SHA256, both_or_neither, set_exactly_when
from .reviews import Review

OPEN = (Revision.State.DRAFT, Revision.State.IN_REVIEW)
"""The states in which a version can be commented on."""


class ThreadQuerySet(models.QuerySet["Thread"]):
    def blocking(self) -> Self:
        """Select the threads that have to be resolved before the last signature of an open review."""
        strict_reviews = Review.objects.open().filter(revision=OuterRef("revision"), requirement__threads_block=True)
        return self.filter(Exists(strict_reviews), resolved_at=None)

    def with_last_comment(self) -> Self:
        newest = Comment.objects.filter(thread=OuterRef("pk")).order_by("-at", "-id")
        return self.annotate(last=Subquery(newest.values("pk")[:1]), last_by=Subquery(newest.values("by")[:1]))

    def waiting_for(self, person: Person) -> Self:
        """Select open threads that await a reply from the user, the longest waiting first, each with its `last`
        comment.

        In records the user edits, these are threads whose last comment is by someone who isn't an author, or who
        started the thread. In threads the user started, any reply counts.
        """
        edited_revisions = Contribution.objects.filter(person=person, revision__state__in=OPEN).values("revision")
        last_is_by_author = Q(last_by=F("revision__created_by")) | Exists(
            Contribution.objects.filter(revision=OuterRef("revision"), person=OuterRef("last_by"))
        )
        open_threads = self.filter(resolved_at__isnull=True, revision__state__in=OPEN).with_last_comment()
        # Lists of keys are faster than a condition on each thread: they only contain the user's threads.
        on_own_revisions = self.filter(revision__in=edited_revisions).order_by().values("pk")
        on_started_revisions = self.filter(resolved_at=None, revision__created_by=person).order_by().values("pk")
        started_by_user = self.filter(opened_by=person).order_by().values("pk")
        threads = open_threads.filter(pk__in=on_own_revisions.union(on_started_revisions, started_by_user))
        threads = threads.filter(~Q(last_by=person))
        threads = threads.filter(Q(opened_by=person) | ~last_is_by_author | Q(last_by=F("opened_by")))
        return threads.select_related("revision__integration").defer("revision__document").order_by("updated_at", "id")


class Thread(models.Model):
    """A thread on one place of a version. It is kept when a new round of the review starts."""

    revision = models.ForeignKey(Revision, on_delete=models.PROTECT, related_name="threads")
    review = models.ForeignKey(Review, on_delete=models.PROTECT, null=True, related_name="+")
    path = models.CharField(max_length=500, blank=True)
    """The pointer of its subject when the thread was opened."""
    place = models.TextField(blank=True, default="", db_default="")
    """The subject by the identities of its items, which a rename or a move doesn't change."""
    value_hash = models.CharField(max_length=64, blank=True, default="", db_default="")
    """The hash of the subject's value when the thread was opened."""
    opened_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    opened_at = models.DateTimeField()
    updated_at = models.DateTimeField()
    resolved_at = models.DateTimeField(null=True)
    resolved_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")

    last: int
    """The ID of the last comment, from `with_last_comment`. `last_by` is that of its writer."""
    last_by: int

    objects = ThreadQuerySet.as_manager()

    class Meta:
        ordering = ("opened_at", "id")
        constraints = (
            models.CheckConstraint(
                condition=both_or_neither("resolved_at", "resolved_by"), name="thread_resolved_paired"
            ),
        )
        indexes = (models.Index(fields=("revision",), condition=Q(resolved_at__isnull=True), name="thread_unresolved"),)

    @property
    def is_resolved(self) -> bool:
        return self.resolved_at is not None

    @property
    def section(self) -> str:
        """The section of the thread; "" for the whole record."""
        return pointers.get_section(self.path)


class CommentQuerySet(models.QuerySet["Comment"]):
    def with_changes(self) -> Self:
        """Add the newest version, which `current_text` and `is_deleted` need."""
        versions = CommentVersion.objects.filter(comment=OuterRef("pk")).order_by("-id")
        return self.annotate(
            changed_text=Subquery(versions.values("text")[:1]), changed_at=Subquery(versions.values("at")[:1])
        )


class Comment(models.Model):
    """A comment in a thread, optionally with a suggested value for the field. An edit adds a `CommentVersion`."""

    class Outcome(models.TextChoices):
        TAKEN = "taken", "Accepted"
        DECLINED = "declined", "Declined"

    thread = models.ForeignKey(Thread, on_delete=models.PROTECT, related_name="comments")
    by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    at = models.DateTimeField()
    text = models.TextField(blank=True)
    is_markdown = models.BooleanField(default=True, db_default=True)
    """False if it was written before release 0.5.0, as plain text."""
    proposes = models.BooleanField(default=False)
    proposal = models.JSONField(null=True)
    outcome = models.CharField(max_length=10, choices=Outcome, blank=True)
    decided_at = models.DateTimeField(null=True)
    decided_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")

    changed_text: str | None
    changed_at: datetime | None

    objects = CommentQuerySet.as_manager()

    class Meta:
        ordering = ("at", "id")
        constraints = (
            models.CheckConstraint(
                condition=Q(proposes=True) | (Q(proposal__isnull=True) & ~Q(text="")), name="comment_says_something"
            ),
            models.CheckConstraint(
                condition=both_or_neither("decided_at", "decided_by"), name="comment_decided_paired"
            ),
            models.CheckConstraint(
                condition=set_exactly_when("decided_at", ~Q(outcome="")), name="comment_outcome_exactly_when_decided"
            ),
            models.CheckConstraint(condition=Q(outcome="") | Q(proposes=True), name="comment_outcome_of_a_proposal"),
        )

    @property
    def current_text(self) -> str:
        if self.changed_text is None:
            return self.text
        return self.changed_text

    @property
    def is_deleted(self) -> bool:
        return self.changed_text == ""


class CommentVersion(models.Model):
    """The text that a writer has put in the place of their comment. An empty one deletes it."""

    # The migration adds a constraint that cascades, because a database function deletes a proposal's comments.
    comment = models.ForeignKey(Comment, on_delete=models.DO_NOTHING, db_constraint=False, related_name="versions")
    text = models.TextField(blank=True)
    at = models.DateTimeField()

    class Meta:
        ordering = ("id",)


class VisitQuerySet(models.QuerySet["Visit"]):
    def with_changes_for(self, person: Person) -> Self:
        """Select versions the user viewed or signed and others have changed since, unless approved, the latest first.

        Adds the version of a `newer` round, and the number of new `comments`.
        """
        rounds = Review.objects.filter(revision=OuterRef("revision"), pk__gt=OuterRef("review"))
        newer = rounds.exclude(submitted_by=person).order_by("-id").values("version")[:1]
        new_comments = Comment.objects.filter(thread__revision=OuterRef("revision"), at__gt=OuterRef("at")).exclude(
            by=person
        )
        comment_count: QuerySet[Comment, Any] = (
            new_comments.order_by().values("thread__revision").annotate(n=Count("id")).values("n")
        )
        visits = self.filter(person=person, revision__state__in=OPEN).annotate(
            newer=Subquery(newer), comments=Coalesce(Subquery(comment_count), 0, output_field=IntegerField())
        )
        ended = Q(review__ended_at__gt=F("at")) & ~Q(review__ended_by=person)
        visits = visits.filter(Q(newer__isnull=False) | Q(comments__gt=0) | ended)
        visits = visits.select_related("revision__integration", "review__ended_by")
        return visits.defer("revision__document", "review__document").order_by("-revision__updated_at", "-id")


class Visit(models.Model):
    """The text of a version that a user last saw in its review. Later changes are highlighted."""

    person = models.ForeignKey(Person, on_delete=models.CASCADE, related_name="+")
    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="+")
    review = models.ForeignKey(Review, on_delete=models.CASCADE, related_name="+")
    earlier_round = models.PositiveIntegerField(null=True)
    """The round that the user saw before `review`."""
    at = models.DateTimeField()

    objects = VisitQuerySet.as_manager()

    class Meta:
        constraints = (models.UniqueConstraint(fields=("person", "revision"), name="visit_once"),)


class PendingComment(models.Model):
    """A comment that wasn't sent yet. Only its author can see it."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="+")
    person = models.ForeignKey(Person, on_delete=models.CASCADE, related_name="+")
    thread = models.ForeignKey(Thread, on_delete=models.CASCADE, null=True, related_name="+")
    """The thread to reply to; null to start a new one."""
    path = models.CharField(max_length=500, blank=True)
    place = models.TextField(blank=True, default="", db_default="")
    text = models.TextField(blank=True)
    is_markdown = models.BooleanField(default=True, db_default=True)
    proposes = models.BooleanField(default=False)
    proposal = models.JSONField(null=True)
    at = models.DateTimeField()

    class Meta:
        ordering = ("id",)
        constraints = (
            models.CheckConstraint(
                condition=Q(proposes=True) | (Q(proposal__isnull=True) & ~Q(text="")),
                name="pending_comment_says_something",
            ),
        )
        indexes = (models.Index(fields=("person", "revision"), name="pending_comment_of_person"),)


class ViewedSection(models.Model):
    """A section a user marked as viewed. The mark is valid as long as the section's hash is unchanged."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="+")
    person = models.ForeignKey(Person, on_delete=models.CASCADE, related_name="+")
    section = models.CharField(max_length=30)
    section_hash = models.CharField(max_length=64)

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("person", "revision", "section"), name="viewed_section_once"),
            models.CheckConstraint(condition=Q(section_hash__regex=SHA256), name="viewed_section_hash_is_sha256"),
        )
