"""What the configuration was when it was pulled."""

from django.db import models


class ConfigurationBase(models.Model):
    """One list of the configuration, as the files with this base know it. It has hashes instead of names and values."""

    id = models.CharField(max_length=16, primary_key=True)
    list_name = models.CharField(max_length=50)
    pulled = models.JSONField()
    """For each entry, the fields that don't have their default."""
    applied = models.JSONField(default=dict)
    """By an account's ID, the entries that it has changed with such a file. A deleted entry is null."""

    def __str__(self) -> str:
        return f"{self.list_name} {self.id}"
