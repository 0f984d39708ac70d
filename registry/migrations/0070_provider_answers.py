"""What the identity provider sent, and how long personal tokens outlive a single sign-on."""

import django.utils.timezone
from django.db import migrations, models

KEEP_TOKENS_OF_EXISTING_INSTALLATIONS = """
    INSERT INTO registry_accesspolicy (id, is_strict, token_days)
    SELECT 1, true, 0 WHERE EXISTS (SELECT FROM registry_person)
    ON CONFLICT (id) DO UPDATE SET token_days = 0
"""
# That table may not exist yet: it refers to the registry's people, so the squashed migration can't depend on it.
COPY_LAST_SIGN_INS = """
    DO $$ BEGIN
        IF to_regclass('socialaccount_socialaccount') IS NOT NULL THEN
            UPDATE registry_person SET sso_signed_in_at = coalesce(last_login, date_joined)
            WHERE id IN (SELECT user_id FROM socialaccount_socialaccount);
        END IF;
    END $$
"""


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0069_machines_and_house_rules"),
    ]

    operations = [
        migrations.AddField(
            model_name="accesspolicy",
            name="token_days",
            field=models.PositiveSmallIntegerField(db_default=30, default=30),
        ),
        migrations.AddField(
            model_name="person",
            name="sso_signed_in_at",
            field=models.DateTimeField(editable=False, null=True),
        ),
        migrations.CreateModel(
            name="ProviderAnswer",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("subject", models.CharField(max_length=300, unique=True)),
                ("name", models.CharField(blank=True, max_length=300)),
                ("claims", models.JSONField(default=list)),
                ("refusal", models.TextField(blank=True)),
                ("notes", models.JSONField(default=list)),
                ("at", models.DateTimeField(default=django.utils.timezone.now)),
            ],
            options={
                "indexes": [models.Index(fields=["at"], name="provider_answer_by_time")],
            },
        ),
        migrations.RunSQL(KEEP_TOKENS_OF_EXISTING_INSTALLATIONS, migrations.RunSQL.noop),
        migrations.RunSQL(COPY_LAST_SIGN_INS, migrations.RunSQL.noop),
    ]
