"""The numbers of contracts that rules across integrations compare.

The columns aren't filled: every released database is past this migration, and a new one has no rows.
"""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0009_notices"),
    ]

    operations = [
        migrations.AddField(
            model_name="indexedcontract",
            name="attempts",
            field=models.PositiveIntegerField(null=True),
        ),
        migrations.AddField(
            model_name="indexedcontract",
            name="criticality",
            field=models.CharField(blank=True, max_length=20),
        ),
        migrations.AddField(
            model_name="indexedcontract",
            name="environments",
            field=models.JSONField(default=dict),
        ),
        migrations.AddField(
            model_name="indexedcontract",
            name="is_compared",
            field=models.BooleanField(default=False),
        ),
        migrations.AddField(
            model_name="indexedcontract",
            name="longest_ms",
            field=models.PositiveBigIntegerField(null=True),
        ),
        migrations.AddField(
            model_name="indexedcontract",
            name="provider_limit_is_shared",
            field=models.BooleanField(null=True),
        ),
        migrations.AddField(
            model_name="indexedcontract",
            name="provider_requests_per_minute",
            field=models.PositiveIntegerField(null=True),
        ),
        migrations.AddField(
            model_name="indexedcontract",
            name="requests_per_minute",
            field=models.PositiveIntegerField(null=True),
        ),
        migrations.AddField(
            model_name="indexedcontract",
            name="total_ms",
            field=models.PositiveIntegerField(null=True),
        ),
        migrations.AddIndex(
            model_name="indexedcontract",
            index=models.Index(
                condition=models.Q(("is_compared", True), ("protocol__in", ("rest", "grpc", "graphql"))),
                fields=["consumer_slug"],
                include=("provider_slug",),
                name="indexed_call_by_consumer",
            ),
        ),
        migrations.AddIndex(
            model_name="indexedcontract",
            index=models.Index(
                condition=models.Q(("is_compared", True), ("protocol__in", ("rest", "grpc", "graphql"))),
                fields=["provider_slug"],
                include=("consumer_slug",),
                name="indexed_call_by_provider",
            ),
        ),
    ]
