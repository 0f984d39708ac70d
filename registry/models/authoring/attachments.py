"""The content of attachments. Records refer to it by its hash."""

from django.db import models
from django.db.models import F, Func, Q, Value

from registry.design import attached_files


class AttachedFile(models.Model):
    """A file that is stored once, however many versions list it. Its content never changes."""

    sha256 = models.CharField(max_length=64, primary_key=True)
    content = models.BinaryField()
    size = models.PositiveIntegerField()
    media_type = models.CharField(max_length=40)
    """Detected from the content."""
    created_at = models.DateTimeField()
    unnamed_since = models.DateTimeField(null=True)
    """Since when no version or review lists it. It is removed 30 days later."""

    class Meta:
        constraints = (
            models.CheckConstraint(
                condition=Q(
                    sha256=Func(
                        Func(F("content"), function="sha256"),
                        Value("hex"),
                        function="encode",
                        output_field=models.CharField(),
                    )
                ),
                name="attached_file_has_its_hash",
            ),
        )

    @property
    def is_picture(self) -> bool:
        return self.media_type != attached_files.DOWNLOAD
