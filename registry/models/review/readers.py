"""Colleagues who were asked to read a version. Neither the request nor its answer is a signature or a right."""

from django.db import models
from django.db.models import Exists, F, OuterRef, Q

from ..accounts.people import Person
from ..authoring.integrations import Integration
from ..authoring.revisions import Revision
from ..checks import SHA256
from .reviews import Review, SignOff
from .threads import Comment


class ReaderQuerySet(models.QuerySet["Reader"]):
    def with_answers(self) -> ReaderQuerySet:
        """Add `has_replied`: whether they have commented, signed or requested changes since they were asked."""
        person, revision, asked_at = OuterRef("person"), OuterRef("revision"), OuterRef("asked_at")
        comments = Comment.objects.filter(by=person, thread__revision=revision, at__gte=asked_at)
        signatures = SignOff.objects.filter(person=person, review__revision=revision, signed_at__gte=asked_at)
        returns = Review.objects.filter(
            state=Review.State.CHANGES_REQUESTED, ended_by=person, revision=revision, ended_at__gte=asked_at
        )
        return self.annotate(has_replied=Q(Exists(comments)) | Q(Exists(signatures)) | Q(Exists(returns)))

    def of_open_versions(self) -> ReaderQuerySet:
        open_versions = self.filter(revision__state__in=(Revision.State.DRAFT, Revision.State.IN_REVIEW))
        return open_versions.exclude(revision__integration__state=Integration.State.RETIRED)

    def waiting(self) -> ReaderQuerySet:
        """Select the requests that have no answer yet."""
        agreements = LooksGood.objects.filter(reader=OuterRef("pk"), at__gte=OuterRef("asked_at"))
        return self.of_open_versions().with_answers().filter(~Exists(agreements), Q(has_replied=False))


class Reader(models.Model):
    """A request to read a version. It lasts through all its rounds of review."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="readers", db_index=False)
    person = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+", db_index=False)
    asked_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+", db_index=False)
    asked_at = models.DateTimeField()
    """When they were last asked."""

    objects = ReaderQuerySet.as_manager()

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("revision", "person"), name="reader_once"),
            models.CheckConstraint(condition=~Q(person=F("asked_by")), name="reader_is_another_person"),
        )
        indexes = (models.Index(fields=("person",), name="reader_of_person"),)


class LooksGood(models.Model):
    """A reader's answer to one exact text."""

    reader = models.ForeignKey(Reader, on_delete=models.CASCADE, related_name="agreements", db_index=False)
    text_hash = models.CharField(max_length=64)
    """Covers the record and its API descriptions."""
    at = models.DateTimeField()

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("reader", "text_hash"), name="looks_good_once"),
            models.CheckConstraint(condition=Q(text_hash__regex=SHA256), name="looks_good_hash_is_sha256"),
        )
