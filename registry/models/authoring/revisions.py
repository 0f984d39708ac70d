"""Versions of a design record, and their authors."""

from functools import cached_property

from django.contrib.postgres.indexes import GinIndex, OpClass
from django.db import models
from django.db.models import Q

from registry.design.record import DesignRecord, documents
from registry.design.record.upgrades import FORMAT, upgrade
from registry.design.writing.drafts import Draft
from registry.design.writing.identities import Identities
from registry.design.writing.places import RecordNode

from ..accounts.people import Person
from ..checks import SHA256, set_exactly_when
from .free_text import FREE_TEXT
from .integrations import Integration


class Revision(models.Model):
    """A version of the design record. Drafts can be edited; approved versions never change."""

    class State(models.TextChoices):
        DRAFT = "draft", "Draft"
        IN_REVIEW = "in_review", "In review"
        APPROVED = "approved", "Approved"
        SUPERSEDED = "superseded", "Superseded"
        DISCARDED = "discarded", "Discarded"

    integration = models.ForeignKey(Integration, on_delete=models.PROTECT, related_name="revisions")
    number = models.PositiveIntegerField()
    """Counts the integration's versions from 1. People see `major` and `minor` instead."""
    major = models.PositiveIntegerField()
    minor = models.PositiveIntegerField()
    state = models.CharField(max_length=10, choices=State, default=State.DRAFT)
    document = models.JSONField(default=dict)
    format = models.PositiveSmallIntegerField(default=FORMAT)
    content_hash = models.CharField(max_length=64)
    section_hashes = models.JSONField(default=dict)
    sheet_hash = models.CharField(max_length=64, default="", db_default="")
    """The `content_hash` with which a sheet left this draft. While both are equal, nobody has worked on it."""
    stored_identities = models.JSONField(default=dict, db_default={})
    """The identities of the record's items. They aren't signed."""
    edit_count = models.PositiveIntegerField(default=0, db_default=0)
    """The number of the newest edit in its history."""
    lock_version = models.PositiveIntegerField(default=1)
    """Rises with each change of the draft, and is part of the ETag."""
    based_on = models.ForeignKey("self", on_delete=models.PROTECT, null=True, related_name="+")
    first_number = models.PositiveIntegerField(null=True)
    """For a draft that was put aside and taken up: the `number` with which it began."""
    change_note = models.TextField(blank=True)
    created_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    created_at = models.DateTimeField()
    updated_at = models.DateTimeField()
    approved_at = models.DateTimeField(null=True)

    class Meta:
        ordering = ("integration", "-number")
        permissions = (("approve_revision", "Can sign as approver and publish releases"),)
        constraints = (
            models.UniqueConstraint(fields=("integration", "number"), name="revision_number_once"),
            models.UniqueConstraint(fields=("integration", "major", "minor"), name="revision_version_once"),
            # Allows other tables to refer to a version of the same integration with a composite foreign key.
            models.UniqueConstraint(fields=("id", "integration"), name="revision_belongs_to_integration"),
            models.UniqueConstraint(
                fields=("integration",), condition=Q(state__in=["draft", "in_review"]), name="revision_one_open"
            ),
            models.UniqueConstraint(
                fields=("integration",), condition=Q(state="approved"), name="revision_one_approved"
            ),
            models.CheckConstraint(
                condition=Q(state__in=["draft", "in_review", "approved", "superseded", "discarded"]),
                name="revision_state_known",
            ),
            models.CheckConstraint(condition=Q(content_hash__regex=SHA256), name="revision_content_hash_is_sha256"),
            models.CheckConstraint(
                condition=set_exactly_when("approved_at", Q(state__in=["approved", "superseded"])),
                name="revision_approved_at_paired",
            ),
        )
        # The operator class allows prefix searches, whatever the collation of the database is.
        indexes = (
            models.Index(fields=("created_by",), condition=Q(state="draft"), name="revision_draft_by_creator"),
            models.Index(fields=("id",), condition=Q(state="draft"), name="revision_draft"),
            models.Index(fields=("content_hash",), opclasses=("varchar_pattern_ops",), name="revision_by_hash"),
            GinIndex(OpClass(FREE_TEXT, name="gin_trgm_ops"), name="revision_by_free_text"),
        )

    def __str__(self) -> str:
        return self.version

    @property
    def version(self) -> str:
        """The displayed version number, such as 1.2."""
        return f"{self.major}.{self.minor}"

    @property
    def work_number(self) -> int:
        """Stays the same when a draft is put aside and taken up, so that its rounds of review continue."""
        return self.first_number or self.number

    @property
    def etag(self) -> str:
        """The ETag a client must send to overwrite the version."""
        return f'"{self.lock_version}-{self.content_hash[:16]}"'

    @property
    def may_change(self) -> bool:
        """Whether the version is a draft."""
        return self.state == self.State.DRAFT

    @cached_property
    def record(self) -> DesignRecord:
        """The document as a DesignRecord, in the current format."""
        return documents.parse_stored(upgrade(self.document, stored_format=self.format))

    @property
    def identities(self) -> Identities:
        return Identities(self.stored_identities.get("lists", {}), self.stored_identities.get("prefix", ""))

    def store_identities(self, identities: Identities) -> None:
        self.stored_identities = {"lists": identities.lists, "prefix": identities.prefix}

    @property
    def draft(self) -> Draft:
        return Draft(self.record, self.identities)

    def find_pointer(self, place_id: str, first_pointer: str) -> str | None:
        """Return where the subject of a comment is now, or None if it was deleted."""
        if not place_id:
            return first_pointer
        place = RecordNode.from_record(self.record, self.identities).find_by_id(place_id)
        return place.pointer if place else None

    def find_place_id(self, pointer: str) -> str:
        """Return the ID of the place at a pointer, which a rename doesn't change, or "" if there is none."""
        place = RecordNode.from_record(self.record, self.identities).find(pointer)
        return place.id if place else ""


class Contribution(models.Model):
    """A user who edited a version, and so may not approve it."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="contributions")
    person = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    first_at = models.DateTimeField()

    class Meta:
        constraints = (models.UniqueConstraint(fields=("revision", "person"), name="contribution_once"),)
