from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0155_check_tokens"),
    ]

    operations = [
        migrations.AddField(
            model_name="alert",
            name="is_inhibited",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="alert",
            name="labeled_environment",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
        migrations.AddField(
            model_name="alert",
            name="labels",
            field=models.JSONField(db_default={}, default=dict),
        ),
        migrations.AddField(
            model_name="alert",
            name="returns_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="alertmanager",
            name="hidden_webhooks",
            field=models.JSONField(db_default=[], default=list),
        ),
        migrations.AddField(
            model_name="alertmanager",
            name="inhibitions",
            field=models.JSONField(db_default=[], default=list),
        ),
        migrations.AddField(
            model_name="alertmanager",
            name="has_counters",
            field=models.BooleanField(db_default=True, default=True),
        ),
        migrations.AddField(
            model_name="alertmanager",
            name="notification_counts",
            field=models.JSONField(db_default=[], default=list),
        ),
        migrations.AddField(
            model_name="alertmanager",
            name="own_receivers",
            field=models.JSONField(db_default=[], default=list),
        ),
        migrations.AddField(
            model_name="loadedrules",
            name="inputs",
            field=models.JSONField(db_default=[], default=list),
        ),
        migrations.AddField(
            model_name="rulereading",
            name="external_labels",
            field=models.JSONField(db_default={}, default=dict),
        ),
        migrations.AddField(
            model_name="rulereading",
            name="overwritten_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="rulereading",
            name="overwritten_label",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
    ]
