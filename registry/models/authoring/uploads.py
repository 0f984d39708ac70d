"""Uploaded files that were not imported yet."""

import uuid

from django.db import models
from django.db.models import Q

from ..accounts.people import Person
from ..checks import SHA256


class Upload(models.Model):
    """An uploaded file. Only its user can see it, and it is deleted after a day."""

    key = models.UUIDField(primary_key=True, default=uuid.uuid4, editable=False)
    person = models.ForeignKey(Person, on_delete=models.CASCADE, related_name="uploads")
    filename = models.CharField(max_length=200)
    format = models.CharField(max_length=40)
    content = models.BinaryField()
    sha256 = models.CharField(max_length=64)
    created_at = models.DateTimeField()

    class Meta:
        ordering = ("-created_at", "key")
        indexes = (models.Index(fields=("created_at",), name="upload_by_age"),)
        constraints = (models.CheckConstraint(condition=Q(sha256__regex=SHA256), name="upload_sha256_is_one"),)
