"""Drafts that are put aside, so that another change can be signed first."""

from django.contrib.postgres.fields import ArrayField
from django.db import models

from ..accounts.people import Person
from .revisions import Revision


class DraftAside(models.Model):
    """A draft that is put aside.

    Its version has the state `discarded`, which released programs know. It returns as a new version.
    """

    revision = models.OneToOneField(Revision, on_delete=models.PROTECT, related_name="+")
    editor_ids = ArrayField(models.BigIntegerField())
    """Replaces the draft's `Contribution` rows, which would keep its editors from approving the other change."""
    put_aside_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+", db_column="shelved_by_id")
    put_aside_at = models.DateTimeField(db_column="shelved_at")

    class Meta:
        db_table = "registry_shelveddraft"
        ordering = ("id",)


class DescriptionAside(models.Model):
    """An API description of such a draft. As a `Description`, later versions would inherit it."""

    draft = models.ForeignKey(DraftAside, on_delete=models.CASCADE, related_name="descriptions")
    name = models.CharField(max_length=100)
    is_removed = models.BooleanField()
    sha256 = models.CharField(max_length=64)
    content = models.BinaryField()
    saved_at = models.DateTimeField()
    other_columns = models.JSONField()
    """The remaining columns of its `Description`. `entries` has those of each `ReferenceEntry`."""
    entries = models.JSONField()

    class Meta:
        db_table = "registry_shelveddescription"
