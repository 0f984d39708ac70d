import django.db.models.deletion
from django.conf import settings
from django.db import migrations, models

GUARD = """
CREATE FUNCTION public.registry_description_guard() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT FROM public.registry_revision WHERE id IN (OLD.revision_id, NEW.revision_id) AND state <> 'draft') THEN
        RAISE EXCEPTION 'description_changes_in_drafts_only: the version is in review or approved'
            USING ERRCODE = 'integrity_constraint_violation', CONSTRAINT = 'description_changes_in_drafts_only';
    END IF;
    RETURN NULL;
END $$;
CREATE TRIGGER description_guard AFTER INSERT OR UPDATE OR DELETE ON public.registry_description
    FOR EACH ROW EXECUTE FUNCTION public.registry_description_guard();
"""


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0058_chat_webhooks"),
    ]

    operations = [
        migrations.CreateModel(
            name="Description",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=100)),
                ("is_removed", models.BooleanField(default=False)),
                ("title", models.CharField(blank=True, max_length=200)),
                ("format", models.CharField(max_length=40)),
                ("paths", models.JSONField(default=list)),
                ("content", models.BinaryField()),
                ("size", models.PositiveIntegerField(default=0)),
                ("sha256", models.CharField(max_length=64)),
                ("document", models.JSONField(default=dict)),
                ("options", models.JSONField(default=dict)),
                ("notes", models.JSONField(default=list)),
                ("breaking_changes", models.JSONField(default=list)),
                ("saved_at", models.DateTimeField()),
                (
                    "integration",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="descriptions",
                        to="registry.integration",
                    ),
                ),
                (
                    "revision",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="registry.revision",
                    ),
                ),
                (
                    "saved_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="FollowedSource",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("url", models.CharField(max_length=2000)),
                ("sealed_credential", models.BinaryField(null=True)),
                ("contract", models.CharField(blank=True, max_length=100)),
                ("only", models.JSONField(default=list)),
                ("main_file", models.CharField(blank=True, max_length=300)),
                (
                    "schedule",
                    models.CharField(
                        choices=[("hourly", "Every hour"), ("daily", "Every day"), ("manual", "Only on request")],
                        max_length=10,
                    ),
                ),
                ("due_at", models.DateTimeField(null=True)),
                ("read_at", models.DateTimeField()),
                (
                    "outcome",
                    models.CharField(
                        choices=[
                            ("unchanged", "Up to date"),
                            ("changed", "Changed"),
                            ("waiting", "Waiting"),
                            ("failed", "Failed"),
                        ],
                        max_length=10,
                    ),
                ),
                ("detail", models.TextField(blank=True)),
                (
                    "followed_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "integration",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="followed_sources",
                        to="registry.integration",
                    ),
                ),
            ],
            options={
                "ordering": ("id",),
            },
        ),
        migrations.CreateModel(
            name="ReferenceEntry",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("kind", models.CharField(max_length=20)),
                ("name", models.TextField()),
                ("summary", models.TextField(blank=True)),
                ("text", models.TextField(blank=True)),
                ("tags", models.JSONField(default=list)),
                ("tables", models.JSONField(default=list)),
                ("words", models.TextField()),
                (
                    "description",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="entries",
                        to="registry.description",
                    ),
                ),
            ],
        ),
        migrations.AddConstraint(
            model_name="description",
            constraint=models.UniqueConstraint(fields=("revision", "name"), name="description_once"),
        ),
        migrations.AddConstraint(
            model_name="description",
            constraint=models.CheckConstraint(
                condition=models.Q(("name__regex", "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$")),
                name="description_name_is_plain",
            ),
        ),
        migrations.AddConstraint(
            model_name="description",
            constraint=models.CheckConstraint(
                condition=models.Q(("sha256__regex", "^[0-9a-f]{64}$")), name="description_sha256_is_one"
            ),
        ),
        migrations.AddIndex(
            model_name="followedsource",
            index=models.Index(fields=["due_at"], name="followed_source_by_due_time"),
        ),
        migrations.AddConstraint(
            model_name="followedsource",
            constraint=models.UniqueConstraint(fields=("integration", "url"), name="followed_source_once"),
        ),
        migrations.AddConstraint(
            model_name="followedsource",
            constraint=models.UniqueConstraint(
                condition=models.Q(("contract", ""), _negated=True),
                fields=("integration", "contract"),
                name="followed_source_one_per_contract",
            ),
        ),
        migrations.AddConstraint(
            model_name="followedsource",
            constraint=models.CheckConstraint(
                condition=models.Q(("schedule__in", ["hourly", "daily", "manual"])), name="followed_source_schedule"
            ),
        ),
        migrations.AddConstraint(
            model_name="followedsource",
            constraint=models.CheckConstraint(
                condition=models.Q(("outcome__in", ["unchanged", "changed", "waiting", "failed"])),
                name="followed_source_outcome",
            ),
        ),
        migrations.AddConstraint(
            model_name="followedsource",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(models.Q(("schedule", "manual"), _negated=True), ("due_at__isnull", False)),
                    models.Q(("schedule", "manual"), ("due_at__isnull", True)),
                    _connector="OR",
                ),
                name="followed_source_due",
            ),
        ),
        migrations.AddIndex(
            model_name="referenceentry",
            index=models.Index(fields=["description", "id"], name="reference_entry_in_order"),
        ),
        migrations.RunSQL(GUARD, "DROP FUNCTION public.registry_description_guard() CASCADE"),
    ]
