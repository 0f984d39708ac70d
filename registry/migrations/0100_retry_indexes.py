"""Indexes for the messages whose result is awaited, and for recognizing a second failure."""

from django.db import migrations, models

from registry.migrations._indexes import add_concurrently

IS_AWAITED = models.Q(state__in=["published", "uncertain"])


class Migration(migrations.Migration):
    atomic = False
    dependencies = (("registry", "0099_retry_evidence"),)

    operations = (
        add_concurrently("deadletter", models.Index(fields=["moved_at"], condition=IS_AWAITED, name="letter_awaited")),
        add_concurrently("redriveattempt", models.Index(fields=["body_hash"], name="attempt_by_body")),
    )
