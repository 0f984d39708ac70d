"""Synthetic checks that fetch their token."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0154_failed_tests"),
    ]

    operations = [
        migrations.AddField(
            model_name="syntheticcheck",
            name="client_secret",
            field=models.CharField(blank=True, db_default="", default="", max_length=100),
        ),
        migrations.AddField(
            model_name="syntheticcheck",
            name="is_endpoint_signed",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="syntheticcheck",
            name="token_endpoint",
            field=models.CharField(blank=True, db_default="", default="", max_length=2000),
        ),
        migrations.AddConstraint(
            model_name="syntheticcheck",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("client_secret", ""), ("token_endpoint", "")),
                    models.Q(
                        models.Q(("token_endpoint", ""), _negated=True), models.Q(("client_secret", ""), _negated=True)
                    ),
                    _connector="OR",
                ),
                name="synthetic_check_client",
            ),
        ),
    ]
