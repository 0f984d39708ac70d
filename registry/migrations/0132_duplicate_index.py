"""Counts possible duplicates without reading other messages."""

from django.db import migrations, models

from ._indexes import add_concurrently

INDEX = models.Index(fields=["source", "state"], condition=models.Q(twin_id__isnull=False), name="letter_duplicate")


class Migration(migrations.Migration):
    atomic = False
    dependencies = (("registry", "0131_queue_page"),)

    operations = (add_concurrently("deadletter", INDEX),)
