"""All tables at once, for a new database: what the migrations it replaces come to, without their way there.

The tables are made by the SQL beside this file, which pg_dump wrote; a test compares both ways.
"""

import datetime
import uuid
from pathlib import Path
from typing import Any

import django.contrib.auth.models
import django.contrib.auth.validators
import django.contrib.postgres.fields
import django.contrib.postgres.indexes
import django.contrib.postgres.search
import django.db.models.deletion
import django.db.models.expressions
import django.db.models.functions.datetime
import django.db.models.functions.text
import django.utils.timezone
from django.conf import settings
from django.db import migrations, models

import registry.models.live.releases
import registry.models.review.reviews

TABLES = Path(__file__).with_name("0044_schema.sql")
GROUPS = {
    "architects": ("write_record",),
    "approvers": ("approve_revision",),
    "administrators": ("manage_catalog",),
    "on-call": ("override_settings", "redrive_letters", "reveal_letters"),
}
PERMISSIONS = {
    "write_record": ("integration", "Can write design records"),
    "approve_revision": ("revision", "Can sign as approver and publish releases"),
    "manage_catalog": ("system", "Can keep teams, systems, environments and service tokens"),
    "override_settings": ("override", "Can override live settings for a while"),
    "redrive_letters": ("deadlettersource", "Can redrive, edit and discard dead letters"),
    "reveal_letters": ("deadlettersource", "Can see masked values of dead letters, with a reason"),
}


def make_groups(apps: Any, schema_editor: Any) -> None:
    """Django makes permissions after the last migration, too late for groups."""
    types, permissions = apps.get_model("contenttypes", "ContentType"), apps.get_model("auth", "Permission")
    for name, codenames in GROUPS.items():
        group = apps.get_model("auth", "Group").objects.create(name=name)
        for codename in codenames:
            model, title = PERMISSIONS[codename]
            about, _ = types.objects.get_or_create(app_label="registry", model=model)
            group.permissions.add(permissions.objects.create(content_type=about, codename=codename, name=title))


class MakeTables(migrations.RunSQL):
    """Tables by SQL. Django's own models of them are made once, and not anew after each of two hundred steps."""

    def state_forwards(self, app_label: str, state: Any) -> None:
        state.__dict__.pop("apps", None)
        super().state_forwards(app_label, state)


def made_by_sql() -> list[Any]:
    """What Django knows of these tables."""
    return [
        migrations.CreateModel(
            name="Broker",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("slug", models.CharField(max_length=100)),
                (
                    "kind",
                    models.CharField(
                        choices=[
                            ("rabbitmq", "RabbitMQ"),
                            ("redis-streams", "Redis Streams"),
                            ("nats", "NATS JetStream"),
                            ("kafka", "Kafka"),
                            ("sqs", "Amazon SQS"),
                        ],
                        max_length=20,
                    ),
                ),
                ("url", models.CharField(max_length=500)),
                ("credentials", models.CharField(blank=True, max_length=300)),
                ("created_at", models.DateTimeField()),
                ("is_active", models.BooleanField(default=True)),
            ],
            options={
                "ordering": ("slug", "environment__position", "id"),
            },
        ),
        migrations.CreateModel(
            name="ChainHead",
            fields=[
                ("chain", models.CharField(max_length=100, primary_key=True, serialize=False)),
                ("sequence", models.PositiveBigIntegerField()),
                ("hash", models.CharField(max_length=64)),
            ],
        ),
        migrations.CreateModel(
            name="DeadLetterSource",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("topic", models.CharField(max_length=300)),
                ("topic_kind", models.CharField(blank=True, max_length=20)),
                ("place", models.CharField(max_length=300)),
                ("place_kind", models.CharField(blank=True, max_length=20)),
                (
                    "mode",
                    models.CharField(
                        choices=[("counts", "Counts only"), ("cursor", "Copy"), ("consume", "Take over")],
                        default="counts",
                        max_length=10,
                    ),
                ),
                ("consented_at", models.DateTimeField(null=True)),
                (
                    "masked",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.CharField(max_length=200), default=list, size=None
                    ),
                ),
                (
                    "searchable",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.CharField(max_length=200), default=list, size=None
                    ),
                ),
                ("retention_days", models.PositiveSmallIntegerField(default=30)),
                ("max_redrives", models.PositiveSmallIntegerField(default=3)),
                (
                    "unknown_policy",
                    models.CharField(
                        blank=True,
                        choices=[("resend", "Send it again with the same id"), ("hold", "Wait for a decision")],
                        max_length=10,
                    ),
                ),
                ("returns_within_seconds", models.PositiveIntegerField(default=600)),
                ("is_active", models.BooleanField(default=True)),
                ("created_at", models.DateTimeField()),
                ("cursor", models.TextField(blank=True)),
                ("generation", models.PositiveIntegerField(default=0)),
                ("made_anew_at", models.DateTimeField(null=True)),
                ("harvested", models.PositiveBigIntegerField(default=0)),
                ("lease_until", models.DateTimeField(null=True)),
                ("fence", models.PositiveBigIntegerField(default=0)),
                ("sealed_key", models.BinaryField()),
                ("depth", models.PositiveBigIntegerField(null=True)),
                ("oldest_at", models.DateTimeField(null=True)),
                ("open_since", models.DateTimeField(null=True)),
                ("looked_at", models.DateTimeField(null=True)),
                ("read_through_at", models.DateTimeField(null=True)),
                ("trouble", models.CharField(blank=True, max_length=500)),
                ("skipped_at", models.DateTimeField(null=True)),
                (
                    "broker",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="sources", to="registry.broker"
                    ),
                ),
            ],
            options={
                "ordering": ("integration__name", "topic", "id"),
                "permissions": (
                    ("redrive_letters", "Can redrive, edit and discard dead letters"),
                    ("reveal_letters", "Can see masked values of dead letters, with a reason"),
                ),
            },
        ),
        migrations.CreateModel(
            name="Delivery",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("event_id", models.CharField(max_length=64)),
                ("kind", models.CharField(max_length=60)),
                ("body", models.TextField()),
                (
                    "state",
                    models.CharField(
                        choices=[("waiting", "Waiting"), ("delivered", "Delivered"), ("given_up", "Given up")],
                        default="waiting",
                        max_length=10,
                    ),
                ),
                ("created_at", models.DateTimeField()),
                ("attempts", models.PositiveIntegerField(default=0)),
                ("next_attempt_at", models.DateTimeField()),
                ("delivered_at", models.DateTimeField(null=True)),
            ],
            options={
                "ordering": ("-id",),
            },
        ),
        migrations.CreateModel(
            name="Environment",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("slug", models.CharField(max_length=100, unique=True)),
                ("name", models.CharField(max_length=200)),
                ("position", models.PositiveSmallIntegerField(default=0)),
                ("is_production", models.BooleanField(default=False)),
                ("purpose", models.CharField(blank=True, max_length=300)),
                (
                    "release_policy",
                    models.CharField(
                        choices=[("at_once", "On approval"), ("promote", "By promotion from another environment")],
                        default="at_once",
                        max_length=10,
                    ),
                ),
                (
                    "promoted_from",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="promotes_to",
                        to="registry.environment",
                    ),
                ),
            ],
            options={
                "ordering": ("position", "slug"),
            },
        ),
        migrations.CreateModel(
            name="Survey",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("taken_at", models.DateTimeField()),
                ("covers", models.DateTimeField(null=True)),
                ("integrations", models.PositiveIntegerField()),
                ("found", models.PositiveIntegerField()),
            ],
            options={
                "ordering": ("-id",),
            },
        ),
        migrations.CreateModel(
            name="System",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("slug", models.CharField(max_length=100, unique=True)),
                ("name", models.CharField(max_length=200)),
                ("description", models.TextField(blank=True)),
            ],
            options={
                "ordering": ("name", "id"),
                "permissions": (("manage_catalog", "Can manage teams, systems, environments and service tokens"),),
            },
        ),
        migrations.CreateModel(
            name="Person",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("password", models.CharField(max_length=128, verbose_name="password")),
                ("last_login", models.DateTimeField(blank=True, null=True, verbose_name="last login")),
                (
                    "is_superuser",
                    models.BooleanField(
                        default=False,
                        help_text="Designates that this user has all permissions without explicitly assigning them.",
                        verbose_name="superuser status",
                    ),
                ),
                (
                    "username",
                    models.CharField(
                        error_messages={"unique": "A user with that username already exists."},
                        help_text="Required. 150 characters or fewer. Letters, digits and @/./+/-/_ only.",
                        max_length=150,
                        unique=True,
                        validators=[django.contrib.auth.validators.UnicodeUsernameValidator()],
                        verbose_name="username",
                    ),
                ),
                ("first_name", models.CharField(blank=True, max_length=150, verbose_name="first name")),
                ("last_name", models.CharField(blank=True, max_length=150, verbose_name="last name")),
                ("email", models.EmailField(blank=True, max_length=254, verbose_name="email address")),
                (
                    "is_staff",
                    models.BooleanField(
                        default=False,
                        help_text="Designates whether the user can log into this admin site.",
                        verbose_name="staff status",
                    ),
                ),
                (
                    "is_active",
                    models.BooleanField(
                        default=True,
                        help_text="Designates whether this user should be treated as active. Unselect this instead of deleting accounts.",
                        verbose_name="active",
                    ),
                ),
                ("date_joined", models.DateTimeField(default=django.utils.timezone.now, verbose_name="date joined")),
                ("wants_mail", models.BooleanField(default=True)),
                (
                    "groups",
                    models.ManyToManyField(
                        blank=True,
                        help_text="The groups this user belongs to. A user will get all permissions granted to each of their groups.",
                        related_name="user_set",
                        related_query_name="user",
                        to="auth.group",
                        verbose_name="groups",
                    ),
                ),
                (
                    "user_permissions",
                    models.ManyToManyField(
                        blank=True,
                        help_text="Specific permissions for this user.",
                        related_name="user_set",
                        related_query_name="user",
                        to="auth.permission",
                        verbose_name="user permissions",
                    ),
                ),
            ],
            options={
                "verbose_name_plural": "people",
            },
            managers=[
                ("objects", django.contrib.auth.models.UserManager()),
            ],
        ),
        migrations.CreateModel(
            name="ApprovalRule",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=200, unique=True)),
                ("weight", models.PositiveIntegerField()),
                (
                    "criticalities",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.CharField(max_length=20), blank=True, default=list, size=None
                    ),
                ),
                (
                    "types",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.CharField(max_length=20), blank=True, default=list, size=None
                    ),
                ),
                (
                    "touches",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.CharField(max_length=30), blank=True, default=list, size=None
                    ),
                ),
                (
                    "within",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.CharField(max_length=30), blank=True, default=list, size=None
                    ),
                ),
                ("minimums", models.JSONField()),
                ("threads_block", models.BooleanField(default=True)),
                ("is_active", models.BooleanField(default=True)),
            ],
            options={
                "ordering": ("-weight", "name"),
                "constraints": [
                    models.UniqueConstraint(
                        condition=models.Q(("is_active", True)), fields=("weight",), name="approval_rule_weight_once"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            ("minimums__approver__gte", 1),
                            ("minimums__author", 1),
                            ("minimums__has_keys", ["author", "approver"]),
                        ),
                        name="approval_rule_has_author_and_approver",
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="DatabaseMark",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("mark", models.CharField(max_length=200)),
                ("since", models.DateTimeField()),
            ],
            options={
                "constraints": [models.CheckConstraint(condition=models.Q(("pk", 1)), name="one_mark")],
            },
        ),
        migrations.CreateModel(
            name="LedgerReading",
            fields=[
                (
                    "source",
                    models.OneToOneField(
                        on_delete=django.db.models.deletion.CASCADE,
                        primary_key=True,
                        related_name="books",
                        serialize=False,
                        to="registry.deadlettersource",
                    ),
                ),
                ("at", models.DateTimeField()),
                ("imbalance", models.PositiveBigIntegerField()),
                ("states", models.JSONField(default=dict)),
            ],
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="consented_by",
            field=models.ForeignKey(
                null=True, on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
            ),
        ),
        migrations.CreateModel(
            name="DeadLetterGroup",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("key", models.CharField(max_length=32)),
                ("error_class", models.CharField(blank=True, max_length=300)),
                ("reason", models.CharField(blank=True, max_length=100)),
                ("message", models.CharField(blank=True, max_length=300)),
                ("first_at", models.DateTimeField()),
                ("last_at", models.DateTimeField()),
                ("letters", models.PositiveBigIntegerField(default=0)),
                (
                    "source",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="groups",
                        to="registry.deadlettersource",
                    ),
                ),
            ],
            options={
                "ordering": ("-last_at", "-id"),
            },
        ),
        migrations.CreateModel(
            name="DeadLetter",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "id_kind",
                    models.CharField(
                        choices=[
                            ("offset", "By its position in the log"),
                            ("attempt", "By our redrive attempt"),
                            ("message_id", "By its producer's id"),
                            ("weak", "None: identical messages count separately"),
                        ],
                        max_length=10,
                    ),
                ),
                ("identity", models.CharField(blank=True, max_length=500)),
                ("wire_id", models.CharField(max_length=500)),
                ("ordering_key", models.CharField(blank=True, max_length=300)),
                (
                    "state",
                    models.CharField(
                        choices=[
                            ("open", "Open"),
                            ("queued", "Queued"),
                            ("publishing", "Sending"),
                            ("published", "Sent"),
                            ("uncertain", "Uncertain"),
                            ("resolved", "Resolved"),
                            ("presumed_resolved", "Presumed resolved"),
                            ("returned", "Failed again"),
                            ("parked", "Parked"),
                            ("archived", "Archived"),
                            ("discarded", "Discarded"),
                            ("expired", "Expired"),
                        ],
                        default="open",
                        max_length=20,
                    ),
                ),
                ("version", models.PositiveIntegerField(default=1)),
                ("moved_at", models.DateTimeField()),
                ("why", models.CharField(blank=True, max_length=500)),
                ("reason", models.CharField(blank=True, max_length=100)),
                ("error_class", models.CharField(blank=True, max_length=300)),
                ("message", models.CharField(blank=True, max_length=2000)),
                ("origin", models.CharField(blank=True, max_length=300)),
                ("attempts", models.PositiveIntegerField(null=True)),
                ("event_type", models.CharField(blank=True, max_length=300)),
                ("content_type", models.CharField(blank=True, max_length=200)),
                ("schema_problem", models.CharField(blank=True, max_length=500, null=True)),
                ("position", models.CharField(blank=True, max_length=200)),
                ("partition", models.CharField(blank=True, max_length=100)),
                ("size", models.PositiveIntegerField()),
                ("facts", models.JSONField(default=dict)),
                ("died_at", models.DateTimeField()),
                ("harvested_at", models.DateTimeField()),
                ("unsettled_count", models.PositiveIntegerField(null=True)),
                ("mark", models.CharField(db_default="", default="", editable=False, max_length=12)),
                ("redrive_count", models.PositiveSmallIntegerField(default=0)),
                (
                    "assignee",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "moved_by",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "parent",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="returns",
                        to="registry.deadletter",
                    ),
                ),
                (
                    "root",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="lineage",
                        to="registry.deadletter",
                    ),
                ),
                (
                    "group",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="dead_letters",
                        to="registry.deadlettergroup",
                    ),
                ),
                (
                    "source",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="letters",
                        to="registry.deadlettersource",
                    ),
                ),
            ],
            options={
                "ordering": ("-died_at", "-id"),
            },
        ),
        migrations.CreateModel(
            name="Delegation",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("starts_at", models.DateTimeField()),
                ("ends_at", models.DateTimeField()),
                ("reason", models.CharField(max_length=300)),
                ("created_at", models.DateTimeField()),
                ("announced_at", models.DateTimeField(null=True)),
                ("revoked_at", models.DateTimeField(null=True)),
                (
                    "delegate",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="delegations_held",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "holder",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="delegations_given",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "revoked_by",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
            ],
            options={
                "ordering": ("-starts_at", "-id"),
            },
        ),
        migrations.CreateModel(
            name="DeliveryAttempt",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("at", models.DateTimeField()),
                ("status", models.PositiveSmallIntegerField(null=True)),
                ("duration_ms", models.PositiveIntegerField()),
                ("error", models.CharField(blank=True, max_length=500)),
                (
                    "delivery",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="tries", to="registry.delivery"
                    ),
                ),
            ],
            options={
                "ordering": ("id",),
            },
        ),
        migrations.CreateModel(
            name="DepthReading",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("minute", models.DateTimeField()),
                ("messages", models.PositiveBigIntegerField()),
                ("oldest_at", models.DateTimeField(null=True)),
                ("open_since", models.DateTimeField(null=True)),
                (
                    "source",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="readings",
                        to="registry.deadlettersource",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="ReleaseCounter",
            fields=[
                (
                    "environment",
                    models.OneToOneField(
                        on_delete=django.db.models.deletion.CASCADE,
                        primary_key=True,
                        related_name="counter",
                        serialize=False,
                        to="registry.environment",
                    ),
                ),
                ("number", models.PositiveBigIntegerField(default=0)),
                ("epoch", models.PositiveIntegerField(default=1)),
            ],
        ),
        migrations.AddField(
            model_name="broker",
            name="environment",
            field=models.ForeignKey(
                on_delete=django.db.models.deletion.PROTECT, related_name="brokers", to="registry.environment"
            ),
        ),
        migrations.CreateModel(
            name="Event",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("chain", models.CharField(max_length=100)),
                ("sequence", models.PositiveBigIntegerField(db_default=0)),
                ("at", models.DateTimeField(db_default=django.db.models.functions.datetime.Now())),
                ("actor_name", models.CharField(max_length=310)),
                ("origin_ip", models.CharField(blank=True, max_length=45)),
                ("request_id", models.CharField(blank=True, max_length=100)),
                ("kind", models.CharField(max_length=60)),
                ("subject", models.CharField(max_length=300)),
                ("data", models.TextField(default="{}")),
                ("previous_hash", models.CharField(db_default="", max_length=64)),
                ("hash", models.CharField(db_default="", max_length=64)),
                (
                    "actor",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
            ],
            options={
                "ordering": ("-id",),
            },
        ),
        migrations.CreateModel(
            name="GroupHour",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("hour", models.DateTimeField()),
                ("letters", models.PositiveBigIntegerField()),
                (
                    "group",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="hours", to="registry.deadlettergroup"
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="Instance",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=200)),
                ("sdk", models.CharField(max_length=200)),
                ("started_at", models.DateTimeField()),
                ("seen_at", models.DateTimeField()),
                (
                    "environment",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="instances", to="registry.environment"
                    ),
                ),
                (
                    "system",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="instances", to="registry.system"
                    ),
                ),
            ],
            options={
                "ordering": ("name", "id"),
            },
        ),
        migrations.CreateModel(
            name="Integration",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("slug", models.CharField(max_length=100, unique=True)),
                ("name", models.CharField(max_length=200)),
                (
                    "state",
                    models.CharField(
                        choices=[
                            ("proposed", "Proposed"),
                            ("active", "Active"),
                            ("deprecated", "Deprecated"),
                            ("retired", "Retired"),
                        ],
                        default="proposed",
                        max_length=10,
                    ),
                ),
                ("created_at", models.DateTimeField()),
                ("updated_at", models.DateTimeField()),
                ("retirement_requested_at", models.DateTimeField(null=True)),
                ("retirement_reason", models.TextField(blank=True)),
                ("project", models.CharField(blank=True, max_length=300)),
                ("type", models.CharField(blank=True, max_length=20)),
                ("criticality", models.CharField(blank=True, max_length=20)),
                ("purpose", models.TextField(blank=True)),
                ("search_text", models.TextField(blank=True)),
                ("criticality_rank", models.PositiveSmallIntegerField(default=0)),
                ("errors", models.PositiveIntegerField(default=0)),
                ("warnings", models.PositiveIntegerField(default=0)),
                ("findings_rank", models.PositiveIntegerField(default=0)),
                ("checked_at", models.DateTimeField(default=datetime.datetime(1970, 1, 1, 0, 0, tzinfo=datetime.UTC))),
                (
                    "created_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "owner",
                    models.ForeignKey(
                        db_index=False,
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="owned",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "retirement_requested_by",
                    models.ForeignKey(
                        db_index=False,
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
            ],
            options={
                "ordering": ("name", "id"),
                "permissions": (("write_record", "Can write design records"),),
            },
        ),
        migrations.CreateModel(
            name="InstanceReport",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("reported_at", models.DateTimeField()),
                ("release_number", models.PositiveBigIntegerField(null=True)),
                ("content_hash", models.CharField(blank=True, max_length=64)),
                ("applied_at", models.DateTimeField(null=True)),
                ("refused_number", models.PositiveBigIntegerField(null=True)),
                ("refused_reason", models.CharField(blank=True, max_length=500)),
                ("breakers", models.JSONField(default=dict)),
                ("counters", models.JSONField(default=dict)),
                (
                    "environment",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to="registry.environment"
                    ),
                ),
                (
                    "instance",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="reports", to="registry.instance"
                    ),
                ),
                (
                    "integration",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="reports", to="registry.integration"
                    ),
                ),
            ],
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="integration",
            field=models.ForeignKey(
                on_delete=django.db.models.deletion.PROTECT, related_name="sources", to="registry.integration"
            ),
        ),
        migrations.CreateModel(
            name="LetterMove",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("version", models.PositiveIntegerField()),
                ("was", models.CharField(blank=True, max_length=20)),
                ("became", models.CharField(max_length=20)),
                ("at", models.DateTimeField()),
                ("why", models.CharField(blank=True, max_length=500)),
                (
                    "by",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "letter",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="moves", to="registry.deadletter"
                    ),
                ),
            ],
            options={
                "ordering": ("letter", "version"),
            },
        ),
        migrations.CreateModel(
            name="LetterNote",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("at", models.DateTimeField()),
                ("text", models.TextField()),
                (
                    "by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "letter",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="notes", to="registry.deadletter"
                    ),
                ),
            ],
            options={
                "ordering": ("letter", "id"),
            },
        ),
        migrations.CreateModel(
            name="Notice",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("kind", models.CharField(max_length=60)),
                ("title", models.CharField(max_length=300)),
                ("text", models.TextField(blank=True)),
                ("url", models.CharField(max_length=500)),
                ("at", models.DateTimeField()),
                ("read_at", models.DateTimeField(null=True)),
                (
                    "person",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="notices", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
            options={
                "ordering": ("-id",),
            },
        ),
        migrations.CreateModel(
            name="OutboxMessage",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("kind", models.CharField(max_length=60)),
                ("payload", models.JSONField()),
                ("created_at", models.DateTimeField()),
                ("delivered_at", models.DateTimeField(null=True)),
                ("attempts", models.PositiveIntegerField(default=0)),
                ("next_attempt_at", models.DateTimeField()),
                ("last_error", models.TextField(blank=True)),
            ],
            options={
                "ordering": ("id",),
                "indexes": [
                    models.Index(
                        condition=models.Q(("delivered_at__isnull", True)),
                        fields=["next_attempt_at"],
                        name="outbox_waiting",
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="Override",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("patch", models.JSONField()),
                ("reason", models.CharField(max_length=500)),
                ("begun_at", models.DateTimeField()),
                ("expires_at", models.DateTimeField()),
                ("ended_at", models.DateTimeField(null=True)),
                ("end_note", models.CharField(blank=True, max_length=500)),
                ("reviewed_at", models.DateTimeField(null=True)),
                ("review_note", models.CharField(blank=True, max_length=500)),
                (
                    "begun_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "ended_by",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "environment",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="overrides", to="registry.environment"
                    ),
                ),
                (
                    "integration",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="overrides", to="registry.integration"
                    ),
                ),
                (
                    "reviewed_by",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
            ],
            options={
                "ordering": ("-begun_at", "-id"),
                "permissions": (("override_settings", "Can override live settings temporarily"),),
            },
        ),
        migrations.CreateModel(
            name="PayloadEdit",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("at", models.DateTimeField()),
                ("reason", models.CharField(max_length=500)),
                ("body", models.BinaryField()),
                ("headers", models.BinaryField()),
                ("sha256", models.CharField(max_length=64)),
                ("wire_id", models.CharField(max_length=500)),
                ("schema_problem", models.CharField(blank=True, max_length=500, null=True)),
                ("summary", models.CharField(blank=True, max_length=300)),
                (
                    "by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "letter",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="edits", to="registry.deadletter"
                    ),
                ),
            ],
            options={
                "ordering": ("letter", "id"),
            },
        ),
        migrations.CreateModel(
            name="RedriveItem",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("position", models.PositiveIntegerField()),
                (
                    "state",
                    models.CharField(
                        choices=[
                            ("waiting", "Waiting"),
                            ("sending", "Sending"),
                            ("sent", "Sent"),
                            ("refused", "Refused"),
                            ("uncertain", "Uncertain"),
                            ("skipped", "Skipped"),
                            ("cancelled", "Cancelled"),
                        ],
                        default="waiting",
                        max_length=10,
                    ),
                ),
                ("came_back", models.BooleanField(default=False)),
                ("is_unfit", models.BooleanField(default=False)),
                ("note", models.CharField(blank=True, max_length=500)),
                ("settled_at", models.DateTimeField(null=True)),
                (
                    "edit",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to="registry.payloadedit",
                    ),
                ),
                (
                    "letter",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="items", to="registry.deadletter"
                    ),
                ),
            ],
            options={
                "ordering": ("job", "position"),
            },
        ),
        migrations.CreateModel(
            name="RedriveAttempt",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("number", models.PositiveSmallIntegerField()),
                ("fence", models.PositiveBigIntegerField()),
                ("wire_id", models.CharField(max_length=500)),
                (
                    "state",
                    models.CharField(
                        choices=[
                            ("claimed", "Claimed"),
                            ("confirmed", "Confirmed"),
                            ("refused", "Refused"),
                            ("unknown", "Unknown"),
                            ("returned", "Failed again"),
                        ],
                        default="claimed",
                        max_length=10,
                    ),
                ),
                ("claimed_at", models.DateTimeField()),
                ("lease_until", models.DateTimeField()),
                ("settled_at", models.DateTimeField(null=True)),
                ("why", models.CharField(blank=True, max_length=500)),
                (
                    "letter",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="redrive_attempts",
                        to="registry.deadletter",
                    ),
                ),
                (
                    "item",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="attempts", to="registry.redriveitem"
                    ),
                ),
            ],
            options={
                "ordering": ("letter", "number"),
            },
        ),
        migrations.CreateModel(
            name="RedriveJob",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("idempotency_key", models.CharField(max_length=100, unique=True)),
                ("selector", models.JSONField()),
                ("plan", models.JSONField(default=dict)),
                ("reason", models.CharField(max_length=500)),
                ("override_reason", models.CharField(blank=True, max_length=500)),
                ("rate_per_minute", models.PositiveIntegerField()),
                ("stop_percent", models.PositiveSmallIntegerField(default=10)),
                ("stop_window", models.PositiveSmallIntegerField(default=50)),
                (
                    "state",
                    models.CharField(
                        choices=[
                            ("draft", "Draft"),
                            ("selecting", "Collecting messages"),
                            ("awaiting_approval", "Awaiting approval"),
                            ("canary", "Sending a few first"),
                            ("running", "Running"),
                            ("paused", "Paused"),
                            ("finished", "Finished"),
                            ("cancelled", "Cancelled"),
                        ],
                        default="draft",
                        max_length=20,
                    ),
                ),
                ("version", models.PositiveIntegerField(default=1)),
                ("total", models.PositiveIntegerField(default=0)),
                ("wave", models.PositiveSmallIntegerField(default=0)),
                ("needs_second", models.BooleanField(default=False)),
                ("second_because", models.CharField(blank=True, max_length=500)),
                ("requested_at", models.DateTimeField()),
                ("approved_at", models.DateTimeField(null=True)),
                ("started_at", models.DateTimeField(null=True)),
                ("ended_at", models.DateTimeField(null=True)),
                ("paused_because", models.CharField(blank=True, max_length=500)),
                ("next_send_at", models.DateTimeField(null=True)),
                ("trouble", models.CharField(blank=True, max_length=500)),
                ("setbacks", models.PositiveSmallIntegerField(default=0)),
                ("resumed_at", models.DateTimeField(null=True)),
                ("lease_until", models.DateTimeField(null=True)),
                ("fence", models.PositiveBigIntegerField(default=0)),
                (
                    "approved_by",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "requested_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "source",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="redrives",
                        to="registry.deadlettersource",
                    ),
                ),
            ],
            options={
                "ordering": ("-requested_at", "-id"),
            },
        ),
        migrations.AddField(
            model_name="redriveitem",
            name="job",
            field=models.ForeignKey(
                on_delete=django.db.models.deletion.PROTECT, related_name="items", to="registry.redrivejob"
            ),
        ),
        migrations.CreateModel(
            name="Review",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("round", models.PositiveIntegerField()),
                ("version", models.CharField(max_length=20)),
                ("document", models.JSONField()),
                ("format", models.PositiveSmallIntegerField(default=1)),
                ("content_hash", models.CharField(max_length=64)),
                ("section_hashes", models.JSONField()),
                ("change_note", models.TextField()),
                ("findings", models.JSONField(default=list)),
                ("justifications", models.JSONField(default=dict)),
                ("changed_fields", models.PositiveIntegerField(null=True)),
                ("is_breaking", models.BooleanField(null=True)),
                ("requirement", models.JSONField(default=registry.models.review.reviews.build_default_requirement)),
                (
                    "state",
                    models.CharField(
                        choices=[
                            ("open", "Open"),
                            ("approved", "Approved"),
                            ("withdrawn", "Withdrawn"),
                            ("changes_requested", "Changes requested"),
                        ],
                        default="open",
                        max_length=20,
                    ),
                ),
                ("submitted_at", models.DateTimeField()),
                ("due_at", models.DateTimeField()),
                ("ended_at", models.DateTimeField(null=True)),
                ("outcome_note", models.TextField(blank=True)),
                (
                    "ended_by",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "integration",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="reviews", to="registry.integration"
                    ),
                ),
                (
                    "submitted_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
            options={
                "ordering": ("-submitted_at", "-id"),
            },
        ),
        migrations.CreateModel(
            name="Nudge",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "kind",
                    models.CharField(choices=[("reminder", "Reminder"), ("escalation", "Escalation")], max_length=10),
                ),
                ("turn", models.PositiveIntegerField()),
                ("at", models.DateTimeField()),
                (
                    "review",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="nudges", to="registry.review"
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="Revision",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("number", models.PositiveIntegerField()),
                ("major", models.PositiveIntegerField()),
                ("minor", models.PositiveIntegerField()),
                (
                    "state",
                    models.CharField(
                        choices=[
                            ("draft", "Draft"),
                            ("in_review", "In review"),
                            ("approved", "Approved"),
                            ("superseded", "Superseded"),
                        ],
                        default="draft",
                        max_length=10,
                    ),
                ),
                ("document", models.JSONField(default=dict)),
                ("format", models.PositiveSmallIntegerField(default=1)),
                ("content_hash", models.CharField(max_length=64)),
                ("section_hashes", models.JSONField(default=dict)),
                ("lock_version", models.PositiveIntegerField(default=1)),
                ("change_note", models.TextField(blank=True)),
                ("created_at", models.DateTimeField()),
                ("updated_at", models.DateTimeField()),
                ("approved_at", models.DateTimeField(null=True)),
                (
                    "based_on",
                    models.ForeignKey(
                        null=True, on_delete=django.db.models.deletion.PROTECT, related_name="+", to="registry.revision"
                    ),
                ),
                (
                    "created_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "integration",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="revisions", to="registry.integration"
                    ),
                ),
            ],
            options={
                "ordering": ("integration", "-number"),
                "permissions": (("approve_revision", "Can sign as approver and publish releases"),),
            },
        ),
        migrations.AddField(
            model_name="review",
            name="revision",
            field=models.ForeignKey(
                on_delete=django.db.models.deletion.PROTECT, related_name="reviews", to="registry.revision"
            ),
        ),
        migrations.CreateModel(
            name="Release",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("number", models.PositiveBigIntegerField()),
                ("body", models.BinaryField()),
                ("sha256", models.CharField(max_length=64)),
                ("content_hash", models.CharField(max_length=64)),
                ("epoch", models.PositiveIntegerField()),
                ("released_at", models.DateTimeField()),
                ("signature", models.CharField(max_length=88)),
                ("key_id", models.CharField(max_length=16)),
                (
                    "kind",
                    models.CharField(
                        choices=[
                            ("approval", "Approved"),
                            ("published", "Published"),
                            ("scheduled", "Released as scheduled"),
                            ("promoted", "Promoted"),
                            ("rolled_back", "Rolled back"),
                            ("overridden", "Override started"),
                            ("override_ended", "Override ended"),
                            ("restored", "Released again after a restore"),
                        ],
                        default="published",
                        max_length=15,
                    ),
                ),
                ("reason", models.CharField(blank=True, max_length=500)),
                (
                    "environment",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="releases", to="registry.environment"
                    ),
                ),
                (
                    "integration",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="releases", to="registry.integration"
                    ),
                ),
                (
                    "override",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="releases",
                        to="registry.override",
                    ),
                ),
                (
                    "released_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="releases", to="registry.revision"
                    ),
                ),
            ],
            options={
                "ordering": ("environment", "-number"),
            },
        ),
        migrations.AddField(
            model_name="integration",
            name="current",
            field=models.ForeignKey(
                null=True, on_delete=django.db.models.deletion.PROTECT, related_name="+", to="registry.revision"
            ),
        ),
        migrations.AddField(
            model_name="integration",
            name="in_force",
            field=models.ForeignKey(
                null=True, on_delete=django.db.models.deletion.PROTECT, related_name="+", to="registry.revision"
            ),
        ),
        migrations.CreateModel(
            name="IndexedTopic",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(blank=True, max_length=300)),
                ("kind", models.CharField(blank=True, max_length=10)),
                ("broker", models.CharField(blank=True, max_length=300)),
                ("partitions", models.PositiveIntegerField(null=True)),
                ("replication_factor", models.PositiveIntegerField(null=True)),
                ("retention", models.CharField(blank=True, max_length=40)),
                ("key", models.CharField(blank=True, max_length=300)),
                ("producer", models.CharField(blank=True, max_length=300)),
                (
                    "consumer_groups",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.CharField(max_length=300), default=list, size=None
                    ),
                ),
                ("dead_letter", models.CharField(blank=True, max_length=300)),
                ("ordering", models.CharField(blank=True, max_length=20)),
                ("ordering_scope", models.CharField(blank=True, max_length=300)),
                ("deduplication", models.CharField(blank=True, max_length=20)),
                ("deduplication_window", models.CharField(blank=True, max_length=40)),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="indexed_topics",
                        to="registry.revision",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="IndexedFinding",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("code", models.CharField(max_length=60)),
                ("severity", models.CharField(max_length=10)),
                ("count", models.PositiveIntegerField()),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="indexed_findings",
                        to="registry.revision",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="IndexedEvent",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(blank=True, max_length=300)),
                ("type", models.CharField(blank=True, max_length=300)),
                ("publisher_slug", models.CharField(blank=True, max_length=100)),
                (
                    "consumer_slugs",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.CharField(max_length=100), default=list, size=None
                    ),
                ),
                ("schema_hash", models.CharField(blank=True, max_length=64)),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="indexed_events",
                        to="registry.revision",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="IndexedContract",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(blank=True, max_length=100)),
                ("protocol", models.CharField(blank=True, max_length=20)),
                ("consumer_slug", models.CharField(blank=True, max_length=100)),
                ("provider_slug", models.CharField(blank=True, max_length=100)),
                ("criticality", models.CharField(blank=True, max_length=20)),
                ("attempts", models.PositiveIntegerField(null=True)),
                ("longest_ms", models.PositiveBigIntegerField(null=True)),
                ("total_ms", models.PositiveIntegerField(null=True)),
                ("requests_per_minute", models.PositiveIntegerField(null=True)),
                ("provider_requests_per_minute", models.PositiveIntegerField(null=True)),
                ("provider_limit_is_shared", models.BooleanField(null=True)),
                ("environments", models.JSONField(default=dict)),
                ("is_compared", models.BooleanField(default=False)),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="indexed_contracts",
                        to="registry.revision",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="Contribution",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("first_at", models.DateTimeField()),
                (
                    "person",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="contributions",
                        to="registry.revision",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="SavedView",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("page", models.CharField(max_length=20)),
                ("name", models.CharField(max_length=60)),
                ("query", models.CharField(max_length=2000)),
                ("is_shared", models.BooleanField(default=False)),
                (
                    "owner",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="views", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
            options={
                "ordering": ("name", "id"),
            },
        ),
        migrations.CreateModel(
            name="ListPreference",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("page", models.CharField(max_length=20)),
                (
                    "columns",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.CharField(max_length=40), default=list, size=None
                    ),
                ),
                (
                    "person",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="list_preferences",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "default_view",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.SET_NULL,
                        related_name="+",
                        to="registry.savedview",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="ScheduledRelease",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("due_at", models.DateTimeField()),
                ("reason", models.CharField(blank=True, max_length=500)),
                ("scheduled_at", models.DateTimeField()),
                (
                    "state",
                    models.CharField(
                        choices=[
                            ("waiting", "Waiting"),
                            ("released", "Released"),
                            ("cancelled", "Cancelled"),
                            ("refused", "Refused"),
                        ],
                        default="waiting",
                        max_length=10,
                    ),
                ),
                ("ended_at", models.DateTimeField(null=True)),
                ("outcome_note", models.CharField(blank=True, max_length=500)),
                (
                    "ended_by",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "environment",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="scheduled", to="registry.environment"
                    ),
                ),
                (
                    "integration",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="scheduled", to="registry.integration"
                    ),
                ),
                (
                    "release",
                    models.OneToOneField(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="scheduled",
                        to="registry.release",
                    ),
                ),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="scheduled", to="registry.revision"
                    ),
                ),
                (
                    "scheduled_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
            options={
                "ordering": ("due_at", "id"),
            },
        ),
        migrations.CreateModel(
            name="SearchEntry",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("kind", models.CharField(max_length=12)),
                ("pointer", models.TextField()),
                ("title", models.TextField()),
                ("anchor", models.CharField(blank=True, max_length=100)),
                ("lines", models.JSONField()),
                ("vector", django.contrib.postgres.search.SearchVectorField()),
                ("digest", models.CharField(max_length=16)),
                (
                    "integration",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="search_entries",
                        to="registry.integration",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="SearchWord",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("text", models.CharField(max_length=60)),
            ],
            options={
                "indexes": [
                    models.Index(fields=["text"], name="search_word_by_text"),
                    django.contrib.postgres.indexes.GinIndex(
                        fields=["text"], name="search_word_by_likeness", opclasses=("gin_trgm_ops",)
                    ),
                ],
            },
        ),
        migrations.CreateModel(
            name="SignOff",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "role",
                    models.CharField(
                        choices=[
                            ("author", "Author"),
                            ("consumer_lead", "Consumer team lead"),
                            ("provider_lead", "Provider team lead"),
                            ("platform", "Platform/infra"),
                            ("approver", "Approver"),
                        ],
                        max_length=20,
                    ),
                ),
                ("on_behalf_of", models.CharField(blank=True, max_length=400)),
                ("carried_signature", models.CharField(blank=True, max_length=88)),
                ("username", models.CharField(max_length=150)),
                ("printed_name", models.CharField(max_length=310)),
                ("meaning", models.TextField()),
                ("content_hash", models.CharField(max_length=64)),
                ("section_hashes", models.JSONField()),
                ("saw", models.JSONField()),
                ("signed_at", models.DateTimeField()),
                ("key_id", models.CharField(max_length=16)),
                ("signature", models.CharField(max_length=88)),
                ("voided_at", models.DateTimeField(null=True)),
                ("void_reason", models.TextField(null=True)),
                (
                    "authority",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "carried_from",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="carried_to",
                        to="registry.signoff",
                    ),
                ),
                (
                    "person",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="sign_offs",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "review",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="sign_offs", to="registry.review"
                    ),
                ),
            ],
            options={
                "ordering": ("signed_at", "id"),
            },
        ),
        migrations.CreateModel(
            name="SurveyFinding",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("version", models.CharField(max_length=20)),
                ("state", models.CharField(max_length=10)),
                ("code", models.CharField(max_length=60)),
                ("severity", models.CharField(max_length=10)),
                ("path", models.TextField()),
                ("message", models.TextField()),
                ("fix", models.TextField(db_column="mend")),
                ("elsewhere", models.JSONField(default=list)),
                (
                    "integration",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.integration"
                    ),
                ),
                (
                    "survey",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="findings", to="registry.survey"
                    ),
                ),
            ],
            options={
                "ordering": ("id",),
            },
        ),
        migrations.CreateModel(
            name="IndexedParty",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("role", models.CharField(blank=True, max_length=10)),
                ("system_slug", models.CharField(blank=True, max_length=100)),
                ("team_slug", models.CharField(blank=True, max_length=100)),
                ("contact", models.CharField(blank=True, max_length=300)),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="indexed_parties",
                        to="registry.revision",
                    ),
                ),
                (
                    "system",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.SET_NULL,
                        related_name="indexed_parties",
                        to="registry.system",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="Tag",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("slug", models.CharField(max_length=50, unique=True)),
            ],
            options={
                "ordering": ("slug",),
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("slug__regex", "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$")),
                        name="tag_slug_is_plain",
                    )
                ],
            },
        ),
        migrations.CreateModel(
            name="Tagging",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "integration",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="taggings",
                        to="registry.integration",
                    ),
                ),
                (
                    "tag",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="taggings",
                        to="registry.tag",
                    ),
                ),
            ],
        ),
        migrations.AddField(
            model_name="integration",
            name="tags",
            field=models.ManyToManyField(related_name="integrations", through="registry.Tagging", to="registry.tag"),
        ),
        migrations.CreateModel(
            name="Team",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("slug", models.CharField(max_length=100, unique=True)),
                ("name", models.CharField(max_length=200)),
                ("contact", models.CharField(blank=True, max_length=300)),
                ("is_platform", models.BooleanField(default=False)),
            ],
            options={
                "ordering": ("name", "id"),
                "constraints": [
                    models.CheckConstraint(
                        condition=models.Q(("slug__regex", "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$")),
                        name="team_slug_is_plain",
                    )
                ],
            },
        ),
        migrations.AddField(
            model_name="system",
            name="team",
            field=models.ForeignKey(
                blank=True,
                null=True,
                on_delete=django.db.models.deletion.PROTECT,
                related_name="systems",
                to="registry.team",
            ),
        ),
        migrations.CreateModel(
            name="Membership",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("is_lead", models.BooleanField(default=False)),
                (
                    "person",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="memberships",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "team",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="memberships", to="registry.team"
                    ),
                ),
            ],
            options={
                "ordering": ("-is_lead", "person__username"),
            },
        ),
        migrations.CreateModel(
            name="Thread",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("path", models.CharField(blank=True, max_length=500)),
                ("opened_at", models.DateTimeField()),
                ("updated_at", models.DateTimeField()),
                ("resolved_at", models.DateTimeField(null=True)),
                (
                    "opened_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "resolved_by",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "review",
                    models.ForeignKey(
                        null=True, on_delete=django.db.models.deletion.PROTECT, related_name="+", to="registry.review"
                    ),
                ),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="threads", to="registry.revision"
                    ),
                ),
            ],
            options={
                "ordering": ("opened_at", "id"),
            },
        ),
        migrations.CreateModel(
            name="PendingComment",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("path", models.CharField(blank=True, max_length=500)),
                ("text", models.TextField(blank=True)),
                ("proposes", models.BooleanField(default=False)),
                ("proposal", models.JSONField(null=True)),
                ("at", models.DateTimeField()),
                (
                    "person",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.revision"
                    ),
                ),
                (
                    "thread",
                    models.ForeignKey(
                        null=True, on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.thread"
                    ),
                ),
            ],
            options={
                "ordering": ("id",),
            },
        ),
        migrations.CreateModel(
            name="Comment",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("at", models.DateTimeField()),
                ("text", models.TextField(blank=True)),
                ("proposes", models.BooleanField(default=False)),
                ("proposal", models.JSONField(null=True)),
                (
                    "outcome",
                    models.CharField(
                        blank=True, choices=[("taken", "Accepted"), ("declined", "Declined")], max_length=10
                    ),
                ),
                ("decided_at", models.DateTimeField(null=True)),
                (
                    "by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "decided_by",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "thread",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="comments", to="registry.thread"
                    ),
                ),
            ],
            options={
                "ordering": ("at", "id"),
            },
        ),
        migrations.CreateModel(
            name="Token",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("kind", models.CharField(choices=[("service", "Service"), ("personal", "Personal")], max_length=10)),
                ("name", models.CharField(max_length=100)),
                ("prefix", models.CharField(max_length=12)),
                ("digest", models.CharField(max_length=64, unique=True)),
                ("created_at", models.DateTimeField()),
                ("expires_at", models.DateTimeField(null=True)),
                ("revoked_at", models.DateTimeField(null=True)),
                ("last_used_at", models.DateTimeField(null=True)),
                (
                    "created_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "environment",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="tokens",
                        to="registry.environment",
                    ),
                ),
                (
                    "person",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="tokens",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "system",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="tokens",
                        to="registry.system",
                    ),
                ),
            ],
            options={
                "ordering": ("-created_at", "-id"),
            },
        ),
        migrations.CreateModel(
            name="TrafficMinute",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("contract", models.CharField(max_length=300)),
                ("minute", models.DateTimeField()),
                ("calls", models.PositiveBigIntegerField(default=0)),
                ("failures", models.PositiveBigIntegerField(default=0)),
                ("retries", models.PositiveBigIntegerField(default=0)),
                ("rejected", models.PositiveBigIntegerField(default=0)),
                ("timeouts", models.PositiveBigIntegerField(default=0)),
                (
                    "environment",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.environment"
                    ),
                ),
                (
                    "integration",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="traffic", to="registry.integration"
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="Upload",
            fields=[
                ("key", models.UUIDField(default=uuid.uuid4, editable=False, primary_key=True, serialize=False)),
                ("filename", models.CharField(max_length=200)),
                ("format", models.CharField(max_length=40)),
                ("content", models.BinaryField()),
                ("sha256", models.CharField(max_length=64)),
                ("created_at", models.DateTimeField()),
                (
                    "person",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="uploads", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
            options={
                "ordering": ("-created_at", "key"),
            },
        ),
        migrations.CreateModel(
            name="ViewedSection",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("section", models.CharField(max_length=30)),
                ("section_hash", models.CharField(max_length=64)),
                (
                    "person",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.revision"
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="Visit",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("at", models.DateTimeField()),
                (
                    "person",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
                (
                    "review",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.review"
                    ),
                ),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.revision"
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="Webhook",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=200)),
                ("url", models.CharField(max_length=2000)),
                (
                    "kinds",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.CharField(max_length=60), default=list, size=None
                    ),
                ),
                ("sealed_secret", models.TextField()),
                ("replaced_secret", models.TextField(blank=True, db_default="", default="")),
                ("replaced_until", models.DateTimeField(null=True)),
                ("is_active", models.BooleanField(default=True)),
                ("created_at", models.DateTimeField()),
                (
                    "created_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
            options={
                "ordering": ("name", "id"),
            },
        ),
        migrations.AddField(
            model_name="delivery",
            name="webhook",
            field=models.ForeignKey(
                on_delete=django.db.models.deletion.CASCADE, related_name="deliveries", to="registry.webhook"
            ),
        ),
        migrations.CreateModel(
            name="LetterWords",
            fields=[
                (
                    "letter",
                    models.OneToOneField(
                        on_delete=django.db.models.deletion.PROTECT,
                        primary_key=True,
                        related_name="words",
                        serialize=False,
                        to="registry.deadletter",
                    ),
                ),
                ("words", models.TextField()),
                (
                    "source",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to="registry.deadlettersource",
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="Payload",
            fields=[
                (
                    "letter",
                    models.OneToOneField(
                        on_delete=django.db.models.deletion.PROTECT,
                        primary_key=True,
                        related_name="payload",
                        serialize=False,
                        to="registry.deadletter",
                    ),
                ),
                ("kept_since", models.DateTimeField()),
                ("body", models.BinaryField()),
                ("headers", models.BinaryField()),
                ("key", models.BinaryField(null=True)),
                ("sha256", models.CharField(max_length=64)),
                (
                    "source",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to="registry.deadlettersource",
                    ),
                ),
            ],
        ),
        migrations.AddIndex(
            model_name="deadlettergroup",
            index=models.Index(fields=["source", "-last_at", "-id"], name="group_of_source"),
        ),
        migrations.AddConstraint(
            model_name="deadlettergroup",
            constraint=models.UniqueConstraint(fields=("source", "key"), name="group_once_per_source"),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=models.Index(fields=["source", "-died_at", "-id"], name="letter_of_source"),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=models.Index(fields=["source", "state", "-died_at", "-id"], name="letter_by_state"),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=models.Index(fields=["group", "state", "-died_at", "-id"], name="letter_of_group"),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=models.Index(fields=["source", "ordering_key", "died_at", "id"], name="letter_by_key"),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=models.Index(
                condition=models.Q(("unsettled_count__isnull", False)), fields=["source"], name="letter_unsettled"
            ),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=models.Index(fields=["wire_id"], name="letter_by_wire_id"),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=models.Index(condition=models.Q(("root__isnull", False)), fields=["root"], name="letter_by_root"),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=models.Index(
                condition=models.Q(("parent__isnull", False)), fields=["parent"], name="letter_by_parent"
            ),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=models.Index(
                condition=models.Q(("state__in", ["publishing", "published"])),
                fields=["moved_at"],
                name="letter_on_its_way",
            ),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=models.Index(
                condition=models.Q(("state", "discarded")),
                fields=["source", "moved_by", "moved_at"],
                name="letter_discarded_by",
            ),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=models.Index(
                condition=models.Q(("assignee__isnull", False)),
                fields=["assignee", "source", "-died_at", "-id"],
                name="letter_of_assignee",
            ),
        ),
        migrations.AddIndex(
            model_name="deadletter",
            index=django.contrib.postgres.indexes.GinIndex(
                models.F("source"),
                models.F("error_class"),
                models.F("event_type"),
                django.contrib.postgres.indexes.OpClass("facts", name="jsonb_path_ops"),
                name="letter_found_by",
            ),
        ),
        migrations.AddConstraint(
            model_name="deadletter",
            constraint=models.UniqueConstraint(
                condition=models.Q(("id_kind", "weak"), _negated=True),
                fields=("source", "identity"),
                name="letter_once_per_identity",
            ),
        ),
        migrations.AddConstraint(
            model_name="deadletter",
            constraint=models.UniqueConstraint(
                condition=models.Q(("state", "publishing"), models.Q(("ordering_key", ""), _negated=True)),
                fields=("source", "ordering_key"),
                name="letter_one_in_flight_per_key",
            ),
        ),
        migrations.AddConstraint(
            model_name="deadletter",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("id_kind", "weak"), ("identity", "")),
                    models.Q(models.Q(("id_kind", "weak"), _negated=True), models.Q(("identity", ""), _negated=True)),
                    _connector="OR",
                ),
                name="letter_identity_unless_weak",
            ),
        ),
        migrations.AddConstraint(
            model_name="deadletter",
            constraint=models.CheckConstraint(
                condition=models.Q(("wire_id", ""), _negated=True), name="letter_has_wire_id"
            ),
        ),
        migrations.AddConstraint(
            model_name="deadletter",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("parent__isnull", True), ("redrive_count", 0), ("root__isnull", True)),
                    models.Q(("parent__isnull", False), ("redrive_count__gte", 1), ("root__isnull", False)),
                    _connector="OR",
                ),
                name="letter_lineage_whole",
            ),
        ),
        migrations.AddIndex(
            model_name="delegation",
            index=models.Index(fields=["delegate", "ends_at"], name="delegation_by_delegate"),
        ),
        migrations.AddConstraint(
            model_name="delegation",
            constraint=models.CheckConstraint(
                condition=models.Q(("ends_at__gt", models.F("starts_at"))), name="delegation_ends_after_it_starts"
            ),
        ),
        migrations.AddConstraint(
            model_name="delegation",
            constraint=models.CheckConstraint(
                condition=models.Q(("holder", models.F("delegate")), _negated=True), name="delegation_is_to_another"
            ),
        ),
        migrations.AddConstraint(
            model_name="delegation",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("revoked_at__isnull", True), ("revoked_by__isnull", True)),
                    models.Q(("revoked_at__isnull", False), ("revoked_by__isnull", False)),
                    _connector="OR",
                ),
                name="delegation_revoked_paired",
            ),
        ),
        migrations.AddIndex(
            model_name="depthreading",
            index=models.Index(fields=["minute"], name="depth_by_minute"),
        ),
        migrations.AddConstraint(
            model_name="depthreading",
            constraint=models.UniqueConstraint(fields=("source", "minute"), name="depth_once_per_minute"),
        ),
        migrations.AddConstraint(
            model_name="environment",
            constraint=models.CheckConstraint(
                condition=models.Q(("slug__regex", "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$")),
                name="environment_slug_is_plain",
            ),
        ),
        migrations.AddConstraint(
            model_name="environment",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("release_policy", "promote"), ("promoted_from__isnull", False)),
                    models.Q(models.Q(("release_policy", "promote"), _negated=True), ("promoted_from__isnull", True)),
                    _connector="OR",
                ),
                name="environment_promotes_from_one",
            ),
        ),
        migrations.AddConstraint(
            model_name="environment",
            constraint=models.CheckConstraint(
                condition=models.Q(("promoted_from", models.F("id")), _negated=True),
                name="environment_promotes_from_another",
            ),
        ),
        migrations.AddConstraint(
            model_name="broker",
            constraint=models.UniqueConstraint(fields=("slug", "environment"), name="broker_once_per_environment"),
        ),
        migrations.AddConstraint(
            model_name="broker",
            constraint=models.CheckConstraint(
                condition=models.Q(("slug__regex", "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$")), name="broker_slug_is_plain"
            ),
        ),
        migrations.AddConstraint(
            model_name="broker",
            constraint=models.CheckConstraint(
                condition=models.Q(("kind__in", ["rabbitmq", "redis-streams", "nats", "kafka", "sqs"])),
                name="broker_kind_known",
            ),
        ),
        migrations.AddConstraint(
            model_name="broker",
            constraint=models.CheckConstraint(condition=models.Q(("url", ""), _negated=True), name="broker_has_url"),
        ),
        migrations.AddConstraint(
            model_name="broker",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    ("credentials", ""),
                    ("credentials__regex", "^(env:[A-Za-z_][A-Za-z0-9_]*|file:/.+)$"),
                    _connector="OR",
                ),
                name="broker_credentials_are_referred_to",
            ),
        ),
        migrations.AddIndex(
            model_name="event",
            index=models.Index(fields=["subject", "id"], name="event_by_subject"),
        ),
        migrations.AddIndex(
            model_name="event",
            index=models.Index(fields=["kind", "id"], name="event_by_kind"),
        ),
        migrations.AddIndex(
            model_name="event",
            index=models.Index(fields=["at"], name="event_by_moment"),
        ),
        migrations.AddIndex(
            model_name="event",
            index=models.Index(fields=["actor", "id"], name="event_by_actor"),
        ),
        migrations.AddIndex(
            model_name="event",
            index=models.Index(
                condition=models.Q(("request_id", ""), _negated=True), fields=["request_id"], name="event_by_request"
            ),
        ),
        migrations.AddConstraint(
            model_name="event",
            constraint=models.UniqueConstraint(fields=("chain", "sequence"), name="event_sequence_once"),
        ),
        migrations.AddIndex(
            model_name="grouphour",
            index=models.Index(fields=["hour"], name="group_hour_by_hour"),
        ),
        migrations.AddConstraint(
            model_name="grouphour",
            constraint=models.UniqueConstraint(fields=("group", "hour"), name="group_hour_once"),
        ),
        migrations.AddIndex(
            model_name="instancereport",
            index=models.Index(fields=["integration", "environment", "reported_at"], name="report_of_integration"),
        ),
        migrations.AddConstraint(
            model_name="instancereport",
            constraint=models.UniqueConstraint(fields=("instance", "integration"), name="report_once_per_integration"),
        ),
        migrations.AddConstraint(
            model_name="instancereport",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("refused_number__isnull", True), ("refused_reason", "")),
                    ("refused_number__isnull", False),
                    _connector="OR",
                ),
                name="report_refusal_has_number",
            ),
        ),
        migrations.AddIndex(
            model_name="deadlettersource",
            index=models.Index(fields=["integration", "topic"], name="source_of_integration"),
        ),
        migrations.AddIndex(
            model_name="deadlettersource",
            index=models.Index(
                condition=models.Q(("open_since__isnull", False)), fields=["open_since", "id"], name="source_by_age"
            ),
        ),
        migrations.AddConstraint(
            model_name="deadlettersource",
            constraint=models.UniqueConstraint(fields=("broker", "place"), name="source_once_per_place"),
        ),
        migrations.AddConstraint(
            model_name="deadlettersource",
            constraint=models.CheckConstraint(
                condition=models.Q(("mode__in", ["counts", "cursor", "consume"])), name="source_mode_known"
            ),
        ),
        migrations.AddConstraint(
            model_name="deadlettersource",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("consented_at__isnull", True), ("consented_by__isnull", True)),
                    models.Q(("consented_at__isnull", False), ("consented_by__isnull", False)),
                    _connector="OR",
                ),
                name="source_consent",
            ),
        ),
        migrations.AddConstraint(
            model_name="deadlettersource",
            constraint=models.CheckConstraint(
                condition=models.Q(("mode", "counts"), ("consented_at__isnull", False), _connector="OR"),
                name="source_reads_with_consent",
            ),
        ),
        migrations.AddConstraint(
            model_name="deadlettersource",
            constraint=models.CheckConstraint(
                condition=models.Q(("unknown_policy__in", ["", "resend", "hold"])), name="source_unknown_policy_known"
            ),
        ),
        migrations.AddConstraint(
            model_name="deadlettersource",
            constraint=models.CheckConstraint(
                condition=models.Q(models.Q(("topic", ""), _negated=True), models.Q(("place", ""), _negated=True)),
                name="source_has_place",
            ),
        ),
        migrations.AddConstraint(
            model_name="lettermove",
            constraint=models.UniqueConstraint(fields=("letter", "version"), name="move_once_per_version"),
        ),
        migrations.AddConstraint(
            model_name="letternote",
            constraint=models.CheckConstraint(
                condition=models.Q(("text", ""), _negated=True), name="letter_note_has_text"
            ),
        ),
        migrations.AddIndex(
            model_name="notice",
            index=models.Index(fields=["person", "-id"], name="notice_by_person"),
        ),
        migrations.AddIndex(
            model_name="notice",
            index=models.Index(condition=models.Q(("read_at__isnull", True)), fields=["person"], name="notice_unread"),
        ),
        migrations.AddIndex(
            model_name="override",
            index=models.Index(
                condition=models.Q(("ended_at__isnull", True)), fields=["expires_at"], name="override_running"
            ),
        ),
        migrations.AddIndex(
            model_name="override",
            index=models.Index(
                condition=models.Q(("ended_at__isnull", False), ("reviewed_at__isnull", True)),
                fields=["ended_at"],
                name="override_to_review",
            ),
        ),
        migrations.AddIndex(
            model_name="override",
            index=models.Index(fields=["integration", "-begun_at"], name="override_of_integration"),
        ),
        migrations.AddConstraint(
            model_name="override",
            constraint=models.UniqueConstraint(
                condition=models.Q(("ended_at__isnull", True)),
                fields=("integration", "environment"),
                name="override_one_at_a_time",
            ),
        ),
        migrations.AddConstraint(
            model_name="override",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    ("expires_at__gt", models.F("begun_at")),
                    (
                        "expires_at__lte",
                        django.db.models.expressions.CombinedExpression(
                            models.F("begun_at"), "+", models.Value(datetime.timedelta(seconds=28800))
                        ),
                    ),
                ),
                name="override_ends_within_eight_hours",
            ),
        ),
        migrations.AddConstraint(
            model_name="override",
            constraint=models.CheckConstraint(
                condition=models.Q(("reason", ""), _negated=True), name="override_has_reason"
            ),
        ),
        migrations.AddConstraint(
            model_name="override",
            constraint=models.CheckConstraint(
                condition=models.Q(("ended_by__isnull", True), ("ended_at__isnull", False), _connector="OR"),
                name="override_ended_by_has_moment",
            ),
        ),
        migrations.AddConstraint(
            model_name="override",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("reviewed_at__isnull", True), ("reviewed_by__isnull", True)),
                    models.Q(("reviewed_at__isnull", False), ("reviewed_by__isnull", False)),
                    _connector="OR",
                ),
                name="override_reviewed_paired",
            ),
        ),
        migrations.AddConstraint(
            model_name="override",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    ("reviewed_by__isnull", True),
                    models.Q(
                        models.Q(("reviewed_by", models.F("begun_by")), _negated=True), ("ended_at__isnull", False)
                    ),
                    _connector="OR",
                ),
                name="override_reviewed_by_another_afterwards",
            ),
        ),
        migrations.AddConstraint(
            model_name="payloadedit",
            constraint=models.CheckConstraint(
                condition=models.Q(("reason", ""), _negated=True), name="edit_has_reason"
            ),
        ),
        migrations.AddIndex(
            model_name="redriveattempt",
            index=models.Index(
                condition=models.Q(("state", "claimed")), fields=["lease_until"], name="attempt_outstanding"
            ),
        ),
        migrations.AddConstraint(
            model_name="redriveattempt",
            constraint=models.UniqueConstraint(fields=("letter", "number"), name="attempt_number_once"),
        ),
        migrations.AddConstraint(
            model_name="redriveattempt",
            constraint=models.UniqueConstraint(
                condition=models.Q(("state", "claimed")), fields=("letter",), name="attempt_one_outstanding_per_letter"
            ),
        ),
        migrations.AddConstraint(
            model_name="redriveattempt",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(models.Q(("state", "claimed"), _negated=True), ("settled_at__isnull", False)),
                    models.Q(("state", "claimed"), ("settled_at__isnull", True)),
                    _connector="OR",
                ),
                name="attempt_settled_has_moment",
            ),
        ),
        migrations.AddIndex(
            model_name="redrivejob",
            index=models.Index(fields=["source", "-requested_at", "-id"], name="redrive_of_source"),
        ),
        migrations.AddIndex(
            model_name="redrivejob",
            index=models.Index(
                condition=models.Q(("state__in", ["selecting", "canary", "running"])),
                fields=["next_send_at"],
                name="redrive_moving",
            ),
        ),
        migrations.AddConstraint(
            model_name="redrivejob",
            constraint=models.CheckConstraint(
                condition=models.Q(("reason", ""), _negated=True), name="redrive_has_reason"
            ),
        ),
        migrations.AddConstraint(
            model_name="redrivejob",
            constraint=models.CheckConstraint(condition=models.Q(("rate_per_minute__gte", 1)), name="redrive_has_rate"),
        ),
        migrations.AddConstraint(
            model_name="redrivejob",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("approved_at__isnull", True), ("approved_by__isnull", True)),
                    models.Q(("approved_at__isnull", False), ("approved_by__isnull", False)),
                    _connector="OR",
                ),
                name="redrive_approved",
            ),
        ),
        migrations.AddConstraint(
            model_name="redrivejob",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    ("approved_by__isnull", True),
                    models.Q(("approved_by", models.F("requested_by")), _negated=True),
                    _connector="OR",
                ),
                name="redrive_approved_by_another",
            ),
        ),
        migrations.AddConstraint(
            model_name="redrivejob",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("state__in", ["canary", "running"]), _negated=True),
                    ("needs_second", False),
                    ("approved_by__isnull", False),
                    _connector="OR",
                ),
                name="redrive_runs_with_second",
            ),
        ),
        migrations.AddIndex(
            model_name="redriveitem",
            index=models.Index(fields=["job", "state", "position"], name="item_by_state"),
        ),
        migrations.AddIndex(
            model_name="redriveitem",
            index=models.Index(
                condition=models.Q(("is_unfit", False), ("state__in", ["sent", "refused"])),
                fields=["job", "-settled_at", "-id"],
                name="item_by_settling",
            ),
        ),
        migrations.AddIndex(
            model_name="redriveitem",
            index=models.Index(
                condition=models.Q(
                    ("is_unfit", False), models.Q(("came_back", True), ("state", "refused"), _connector="OR")
                ),
                fields=["job", "-settled_at"],
                name="item_that_failed",
            ),
        ),
        migrations.AddIndex(
            model_name="redriveitem",
            index=models.Index(
                condition=models.Q(("edit__isnull", False)), fields=["job", "position"], name="item_edited"
            ),
        ),
        migrations.AddConstraint(
            model_name="redriveitem",
            constraint=models.UniqueConstraint(fields=("job", "letter"), name="item_once_per_redrive"),
        ),
        migrations.AddConstraint(
            model_name="redriveitem",
            constraint=models.UniqueConstraint(fields=("job", "position"), name="item_position_once"),
        ),
        migrations.AddConstraint(
            model_name="redriveitem",
            constraint=models.UniqueConstraint(
                condition=models.Q(("state__in", ["waiting", "sending", "uncertain"])),
                fields=("letter",),
                name="item_one_redrive_at_a_time",
            ),
        ),
        migrations.AddConstraint(
            model_name="nudge",
            constraint=models.UniqueConstraint(fields=("review", "kind", "turn"), name="nudge_once"),
        ),
        migrations.AddIndex(
            model_name="revision",
            index=models.Index(fields=["content_hash"], name="revision_by_hash", opclasses=("varchar_pattern_ops",)),
        ),
        migrations.AddConstraint(
            model_name="revision",
            constraint=models.UniqueConstraint(fields=("integration", "number"), name="revision_number_once"),
        ),
        migrations.AddConstraint(
            model_name="revision",
            constraint=models.UniqueConstraint(fields=("integration", "major", "minor"), name="revision_version_once"),
        ),
        migrations.AddConstraint(
            model_name="revision",
            constraint=models.UniqueConstraint(fields=("id", "integration"), name="revision_belongs_to_integration"),
        ),
        migrations.AddConstraint(
            model_name="revision",
            constraint=models.UniqueConstraint(
                condition=models.Q(("state__in", ["draft", "in_review"])),
                fields=("integration",),
                name="revision_one_open",
            ),
        ),
        migrations.AddConstraint(
            model_name="revision",
            constraint=models.UniqueConstraint(
                condition=models.Q(("state", "approved")), fields=("integration",), name="revision_one_approved"
            ),
        ),
        migrations.AddConstraint(
            model_name="revision",
            constraint=models.CheckConstraint(
                condition=models.Q(("state__in", ["draft", "in_review", "approved", "superseded"])),
                name="revision_state_known",
            ),
        ),
        migrations.AddConstraint(
            model_name="revision",
            constraint=models.CheckConstraint(
                condition=models.Q(("content_hash__regex", "^[0-9a-f]{64}$")), name="revision_content_hash_is_sha256"
            ),
        ),
        migrations.AddConstraint(
            model_name="revision",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("state__in", ["approved", "superseded"]), ("approved_at__isnull", False)),
                    models.Q(
                        models.Q(("state__in", ["approved", "superseded"]), _negated=True),
                        ("approved_at__isnull", True),
                    ),
                    _connector="OR",
                ),
                name="revision_approved_at_paired",
            ),
        ),
        migrations.AddIndex(
            model_name="review",
            index=models.Index(
                condition=models.Q(("state", "open")), fields=["submitted_at", "id"], name="review_waiting"
            ),
        ),
        migrations.AddIndex(
            model_name="review",
            index=models.Index(
                condition=models.Q(("state", "approved")), fields=["ended_at", "id"], name="review_approved_lately"
            ),
        ),
        migrations.AddIndex(
            model_name="review",
            index=models.Index(fields=["content_hash"], name="review_by_hash"),
        ),
        migrations.AddConstraint(
            model_name="review",
            constraint=models.UniqueConstraint(fields=("revision", "round"), name="review_round_once"),
        ),
        migrations.AddConstraint(
            model_name="review",
            constraint=models.UniqueConstraint(
                condition=models.Q(("state", "open")), fields=("revision",), name="review_one_open_per_revision"
            ),
        ),
        migrations.AddConstraint(
            model_name="review",
            constraint=models.UniqueConstraint(
                condition=models.Q(("state", "open")), fields=("integration",), name="review_one_open_per_integration"
            ),
        ),
        migrations.AddConstraint(
            model_name="review",
            constraint=models.CheckConstraint(
                condition=models.Q(("state__in", ["open", "approved", "withdrawn", "changes_requested"])),
                name="review_state_known",
            ),
        ),
        migrations.AddConstraint(
            model_name="review",
            constraint=models.CheckConstraint(
                condition=models.Q(("content_hash__regex", "^[0-9a-f]{64}$")), name="review_content_hash_is_sha256"
            ),
        ),
        migrations.AddConstraint(
            model_name="review",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("ended_at__isnull", True), ("ended_by__isnull", True)),
                    models.Q(("ended_at__isnull", False), ("ended_by__isnull", False)),
                    _connector="OR",
                ),
                name="review_ended_paired",
            ),
        ),
        migrations.AddConstraint(
            model_name="review",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("changed_fields__isnull", True), ("is_breaking__isnull", True)),
                    models.Q(("changed_fields__isnull", False), ("is_breaking__isnull", False)),
                    _connector="OR",
                ),
                name="review_size_paired",
            ),
        ),
        migrations.AddConstraint(
            model_name="review",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(models.Q(("state", "open"), _negated=True), ("ended_at__isnull", False)),
                    models.Q(("state", "open"), ("ended_at__isnull", True)),
                    _connector="OR",
                ),
                name="review_ended_exactly_when_not_open",
            ),
        ),
        migrations.AddIndex(
            model_name="release",
            index=models.Index(fields=["integration", "environment", "-number"], name="release_newest_of_integration"),
        ),
        migrations.AddIndex(
            model_name="release",
            index=models.Index(fields=["sha256"], name="release_by_hash", opclasses=("varchar_pattern_ops",)),
        ),
        migrations.AddIndex(
            model_name="release",
            index=models.Index(fields=["content_hash"], name="release_by_content"),
        ),
        migrations.AddConstraint(
            model_name="release",
            constraint=models.UniqueConstraint(fields=("environment", "number"), name="release_number_once"),
        ),
        migrations.AddConstraint(
            model_name="release",
            constraint=models.CheckConstraint(
                condition=models.Q(("sha256", registry.models.live.releases.Sha256Hex(models.F("body")))),
                name="release_sha256_is_of_body",
            ),
        ),
        migrations.AddConstraint(
            model_name="release",
            constraint=models.CheckConstraint(
                condition=models.Q(("content_hash__regex", "^[0-9a-f]{64}$")), name="release_content_hash_is_sha256"
            ),
        ),
        migrations.AddConstraint(
            model_name="release",
            constraint=models.CheckConstraint(
                condition=models.Q(("number__gt", 0), ("epoch__gt", 0)), name="release_number_and_epoch_positive"
            ),
        ),
        migrations.AddIndex(
            model_name="indexedtopic",
            index=models.Index(fields=["name", "broker"], name="indexed_topic_by_name"),
        ),
        migrations.AddIndex(
            model_name="indexedtopic",
            index=models.Index(fields=["producer"], name="indexed_topic_by_producer"),
        ),
        migrations.AddIndex(
            model_name="indexedtopic",
            index=models.Index(fields=["dead_letter"], name="indexed_topic_by_dead_letter"),
        ),
        migrations.AddIndex(
            model_name="indexedtopic",
            index=django.contrib.postgres.indexes.GinIndex(
                django.contrib.postgres.indexes.OpClass(
                    django.db.models.functions.text.Upper("name"), name="gin_trgm_ops"
                ),
                name="indexed_topic_by_words",
            ),
        ),
        migrations.AddIndex(
            model_name="indexedfinding",
            index=models.Index(fields=["code", "revision"], name="indexed_finding_by_code"),
        ),
        migrations.AddConstraint(
            model_name="indexedfinding",
            constraint=models.UniqueConstraint(fields=("revision", "code", "severity"), name="indexed_finding_once"),
        ),
        migrations.AddConstraint(
            model_name="indexedfinding",
            constraint=models.CheckConstraint(
                condition=models.Q(("severity__in", ["error", "warning", "hint"])),
                name="indexed_finding_severity_known",
            ),
        ),
        migrations.AddIndex(
            model_name="indexedevent",
            index=models.Index(fields=["type"], name="indexed_event_by_type"),
        ),
        migrations.AddIndex(
            model_name="indexedevent",
            index=models.Index(fields=["publisher_slug"], name="indexed_event_by_publisher"),
        ),
        migrations.AddIndex(
            model_name="indexedevent",
            index=django.contrib.postgres.indexes.GinIndex(fields=["consumer_slugs"], name="indexed_event_by_consumer"),
        ),
        migrations.AddIndex(
            model_name="indexedevent",
            index=django.contrib.postgres.indexes.GinIndex(
                django.contrib.postgres.indexes.OpClass(
                    django.db.models.functions.text.Upper("type"), name="gin_trgm_ops"
                ),
                name="indexed_event_by_words",
            ),
        ),
        migrations.AddIndex(
            model_name="indexedcontract",
            index=models.Index(fields=["consumer_slug"], name="indexed_contract_by_consumer"),
        ),
        migrations.AddIndex(
            model_name="indexedcontract",
            index=models.Index(fields=["provider_slug"], name="indexed_contract_by_provider"),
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
        migrations.AddConstraint(
            model_name="contribution",
            constraint=models.UniqueConstraint(fields=("revision", "person"), name="contribution_once"),
        ),
        migrations.AddConstraint(
            model_name="savedview",
            constraint=models.UniqueConstraint(fields=("owner", "page", "name"), name="saved_view_name_once"),
        ),
        migrations.AddConstraint(
            model_name="savedview",
            constraint=models.CheckConstraint(
                condition=models.Q(("page__in", ("integrations", "systems", "teams", "topics", "events"))),
                name="saved_view_page_known",
            ),
        ),
        migrations.AddConstraint(
            model_name="listpreference",
            constraint=models.UniqueConstraint(fields=("person", "page"), name="list_preference_once"),
        ),
        migrations.AddConstraint(
            model_name="listpreference",
            constraint=models.CheckConstraint(
                condition=models.Q(("page__in", ("integrations", "systems", "teams", "topics", "events"))),
                name="list_preference_page_known",
            ),
        ),
        migrations.AddIndex(
            model_name="scheduledrelease",
            index=models.Index(
                condition=models.Q(("state", "waiting")), fields=["due_at", "id"], name="scheduled_waiting"
            ),
        ),
        migrations.AddConstraint(
            model_name="scheduledrelease",
            constraint=models.UniqueConstraint(
                condition=models.Q(("state", "waiting")),
                fields=("integration", "environment"),
                name="scheduled_one_at_a_time",
            ),
        ),
        migrations.AddConstraint(
            model_name="scheduledrelease",
            constraint=models.CheckConstraint(
                condition=models.Q(("state__in", ["waiting", "released", "cancelled", "refused"])),
                name="scheduled_state_known",
            ),
        ),
        migrations.AddConstraint(
            model_name="scheduledrelease",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(models.Q(("state", "waiting"), _negated=True), ("ended_at__isnull", False)),
                    models.Q(("state", "waiting"), ("ended_at__isnull", True)),
                    _connector="OR",
                ),
                name="scheduled_ended_has_moment",
            ),
        ),
        migrations.AddConstraint(
            model_name="scheduledrelease",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("state", "released"), ("release__isnull", False)),
                    models.Q(models.Q(("state", "released"), _negated=True), ("release__isnull", True)),
                    _connector="OR",
                ),
                name="scheduled_released_has_release",
            ),
        ),
        migrations.AddConstraint(
            model_name="scheduledrelease",
            constraint=models.CheckConstraint(
                condition=models.Q(("due_at__gt", models.F("scheduled_at"))), name="scheduled_for_later"
            ),
        ),
        migrations.AddIndex(
            model_name="searchentry",
            index=django.contrib.postgres.indexes.GinIndex(fields=["vector"], name="search_entry_by_words"),
        ),
        migrations.AddConstraint(
            model_name="searchentry",
            constraint=models.UniqueConstraint(fields=("integration", "pointer"), name="search_entry_once"),
        ),
        migrations.AddConstraint(
            model_name="searchentry",
            constraint=models.UniqueConstraint(
                condition=models.Q(("integration__isnull", True)),
                fields=("pointer",),
                name="search_entry_of_catalog_once",
            ),
        ),
        migrations.AddConstraint(
            model_name="signoff",
            constraint=models.UniqueConstraint(
                condition=models.Q(("voided_at__isnull", True)),
                fields=("review", "person"),
                name="sign_off_person_once",
            ),
        ),
        migrations.AddConstraint(
            model_name="signoff",
            constraint=models.UniqueConstraint(
                condition=models.Q(("voided_at__isnull", True)),
                fields=("review", "authority"),
                name="sign_off_authority_once",
            ),
        ),
        migrations.AddConstraint(
            model_name="signoff",
            constraint=models.CheckConstraint(
                condition=models.Q(("role__in", ["author", "consumer_lead", "provider_lead", "platform", "approver"])),
                name="sign_off_role_known",
            ),
        ),
        migrations.AddConstraint(
            model_name="signoff",
            constraint=models.CheckConstraint(
                condition=models.Q(("content_hash__regex", "^[0-9a-f]{64}$")), name="sign_off_content_hash_is_sha256"
            ),
        ),
        migrations.AddConstraint(
            model_name="signoff",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("void_reason__isnull", True), ("voided_at__isnull", True)),
                    models.Q(("void_reason__isnull", False), ("voided_at__isnull", False)),
                    _connector="OR",
                ),
                name="sign_off_voided_paired",
            ),
        ),
        migrations.AddIndex(
            model_name="surveyfinding",
            index=models.Index(fields=["code", "id"], name="survey_finding_by_rule"),
        ),
        migrations.AddIndex(
            model_name="surveyfinding",
            index=models.Index(fields=["severity", "id"], name="survey_finding_by_severity"),
        ),
        migrations.AddConstraint(
            model_name="surveyfinding",
            constraint=models.CheckConstraint(
                condition=models.Q(("severity__in", ["error", "warning", "hint"])), name="survey_finding_severity_known"
            ),
        ),
        migrations.AddIndex(
            model_name="instance",
            index=models.Index(fields=["seen_at"], name="instance_by_sight"),
        ),
        migrations.AddConstraint(
            model_name="instance",
            constraint=models.UniqueConstraint(
                fields=("system", "environment", "name"), name="instance_once_per_place"
            ),
        ),
        migrations.AddConstraint(
            model_name="instance",
            constraint=models.CheckConstraint(
                condition=models.Q(("name", ""), _negated=True), name="instance_has_name"
            ),
        ),
        migrations.AddIndex(
            model_name="indexedparty",
            index=models.Index(fields=["system_slug", "revision"], name="indexed_party_by_system"),
        ),
        migrations.AddIndex(
            model_name="indexedparty",
            index=models.Index(fields=["team_slug", "revision"], name="indexed_party_by_team"),
        ),
        migrations.AddIndex(
            model_name="tagging",
            index=models.Index(fields=["tag", "integration"], name="tagging_by_tag"),
        ),
        migrations.AddConstraint(
            model_name="tagging",
            constraint=models.UniqueConstraint(fields=("integration", "tag"), name="tag_once_per_integration"),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(fields=["name", "id"], name="integration_by_name"),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(fields=["updated_at", "id"], name="integration_by_change"),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(fields=["created_at", "id"], name="integration_by_beginning"),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(fields=["criticality_rank", "id"], name="integration_by_criticality"),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(fields=["findings_rank", "id"], name="integration_by_findings"),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(fields=["checked_at", "id"], name="integration_by_check"),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(fields=["state", "name", "id"], name="integration_of_state"),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(fields=["type", "name", "id"], name="integration_of_type"),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(fields=["criticality", "name", "id"], name="integration_of_criticality"),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(fields=["owner", "name", "id"], name="integration_of_owner"),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(
                condition=models.Q(("errors__gt", 0)), fields=["name", "id"], name="integration_with_errors"
            ),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(
                condition=models.Q(("warnings__gt", 0)), fields=["name", "id"], name="integration_with_warnings"
            ),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=models.Index(
                condition=models.Q(("retirement_requested_at__isnull", False)),
                fields=["retirement_requested_at"],
                name="integration_to_retire",
            ),
        ),
        migrations.AddIndex(
            model_name="integration",
            index=django.contrib.postgres.indexes.GinIndex(
                fields=["search_text"], name="integration_by_words", opclasses=("gin_trgm_ops",)
            ),
        ),
        migrations.AddConstraint(
            model_name="integration",
            constraint=models.CheckConstraint(
                condition=models.Q(("slug__regex", "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$")),
                name="integration_slug_is_plain",
            ),
        ),
        migrations.AddConstraint(
            model_name="integration",
            constraint=models.CheckConstraint(
                condition=models.Q(("state__in", ["proposed", "active", "deprecated", "retired"])),
                name="integration_state_known",
            ),
        ),
        migrations.AddConstraint(
            model_name="integration",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    ("state__in", ["proposed", "retired"]), ("in_force__isnull", False), _connector="OR"
                ),
                name="integration_active_has_revision_in_force",
            ),
        ),
        migrations.AddConstraint(
            model_name="integration",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("retirement_requested_at__isnull", True), ("retirement_requested_by__isnull", True)),
                    models.Q(("retirement_requested_at__isnull", False), ("retirement_requested_by__isnull", False)),
                    _connector="OR",
                ),
                name="integration_retirement_request_paired",
            ),
        ),
        migrations.AddConstraint(
            model_name="system",
            constraint=models.CheckConstraint(
                condition=models.Q(("slug__regex", "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$")), name="system_slug_is_plain"
            ),
        ),
        migrations.AddConstraint(
            model_name="membership",
            constraint=models.UniqueConstraint(fields=("team", "person"), name="membership_once_per_team"),
        ),
        migrations.AddIndex(
            model_name="thread",
            index=models.Index(
                condition=models.Q(("resolved_at__isnull", True)), fields=["revision"], name="thread_unresolved"
            ),
        ),
        migrations.AddConstraint(
            model_name="thread",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("resolved_at__isnull", True), ("resolved_by__isnull", True)),
                    models.Q(("resolved_at__isnull", False), ("resolved_by__isnull", False)),
                    _connector="OR",
                ),
                name="thread_resolved_paired",
            ),
        ),
        migrations.AddIndex(
            model_name="pendingcomment",
            index=models.Index(fields=["person", "revision"], name="pending_comment_of_person"),
        ),
        migrations.AddConstraint(
            model_name="pendingcomment",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    ("proposes", True),
                    models.Q(("proposal__isnull", True), models.Q(("text", ""), _negated=True)),
                    _connector="OR",
                ),
                name="pending_comment_says_something",
            ),
        ),
        migrations.AddConstraint(
            model_name="comment",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    ("proposes", True),
                    models.Q(("proposal__isnull", True), models.Q(("text", ""), _negated=True)),
                    _connector="OR",
                ),
                name="comment_says_something",
            ),
        ),
        migrations.AddConstraint(
            model_name="comment",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("decided_at__isnull", True), ("decided_by__isnull", True)),
                    models.Q(("decided_at__isnull", False), ("decided_by__isnull", False)),
                    _connector="OR",
                ),
                name="comment_decided_paired",
            ),
        ),
        migrations.AddConstraint(
            model_name="comment",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(models.Q(("outcome", ""), _negated=True), ("decided_at__isnull", False)),
                    models.Q(("outcome", ""), ("decided_at__isnull", True)),
                    _connector="OR",
                ),
                name="comment_outcome_exactly_when_decided",
            ),
        ),
        migrations.AddConstraint(
            model_name="comment",
            constraint=models.CheckConstraint(
                condition=models.Q(("outcome", ""), ("proposes", True), _connector="OR"),
                name="comment_outcome_of_a_proposal",
            ),
        ),
        migrations.AddConstraint(
            model_name="token",
            constraint=models.CheckConstraint(
                condition=models.Q(("digest__regex", "^[0-9a-f]{64}$")), name="token_digest_is_sha256"
            ),
        ),
        migrations.AddConstraint(
            model_name="token",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(
                        ("environment__isnull", False),
                        ("kind", "service"),
                        ("person__isnull", True),
                        ("system__isnull", False),
                    ),
                    models.Q(
                        ("environment__isnull", True),
                        ("kind", "personal"),
                        ("person__isnull", False),
                        ("system__isnull", True),
                    ),
                    _connector="OR",
                ),
                name="token_kind_has_its_fields",
            ),
        ),
        migrations.AddIndex(
            model_name="trafficminute",
            index=models.Index(fields=["minute"], name="traffic_by_minute"),
        ),
        migrations.AddConstraint(
            model_name="trafficminute",
            constraint=models.UniqueConstraint(
                fields=("integration", "environment", "contract", "minute"), name="traffic_once_per_minute"
            ),
        ),
        migrations.AddIndex(
            model_name="upload",
            index=models.Index(fields=["created_at"], name="upload_by_age"),
        ),
        migrations.AddConstraint(
            model_name="upload",
            constraint=models.CheckConstraint(
                condition=models.Q(("sha256__regex", "^[0-9a-f]{64}$")), name="upload_sha256_is_one"
            ),
        ),
        migrations.AddConstraint(
            model_name="viewedsection",
            constraint=models.UniqueConstraint(fields=("person", "revision", "section"), name="viewed_section_once"),
        ),
        migrations.AddConstraint(
            model_name="viewedsection",
            constraint=models.CheckConstraint(
                condition=models.Q(("section_hash__regex", "^[0-9a-f]{64}$")), name="viewed_section_hash_is_sha256"
            ),
        ),
        migrations.AddConstraint(
            model_name="visit",
            constraint=models.UniqueConstraint(fields=("person", "revision"), name="visit_once"),
        ),
        migrations.AddIndex(
            model_name="delivery",
            index=models.Index(
                condition=models.Q(("state", "waiting")), fields=["next_attempt_at"], name="delivery_waiting"
            ),
        ),
        migrations.AddIndex(
            model_name="delivery",
            index=models.Index(fields=["webhook", "-id"], name="delivery_by_webhook"),
        ),
        migrations.AddConstraint(
            model_name="delivery",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("state", "delivered"), ("delivered_at__isnull", False)),
                    models.Q(models.Q(("state", "delivered"), _negated=True), ("delivered_at__isnull", True)),
                    _connector="OR",
                ),
                name="delivery_delivered_paired",
            ),
        ),
        migrations.AddIndex(
            model_name="letterwords",
            index=django.contrib.postgres.indexes.GinIndex(
                models.F("source"),
                django.contrib.postgres.indexes.OpClass(
                    django.db.models.functions.text.Upper("words"), name="gin_trgm_ops"
                ),
                name="letter_by_words",
            ),
        ),
        migrations.AddIndex(
            model_name="payload",
            index=models.Index(fields=["source", "kept_since"], name="payload_by_age"),
        ),
    ]


class Migration(migrations.Migration):
    initial = True
    replaces = [
        ("registry", "0001_initial"),
        ("registry", "0002_what_always_holds"),
        ("registry", "0003_groups"),
        ("registry", "0004_lists"),
        ("registry", "0005_approvals"),
        ("registry", "0006_chain_by_owner"),
        ("registry", "0007_search"),
        ("registry", "0008_search_filled"),
        ("registry", "0009_notices"),
        ("registry", "0010_calls"),
        ("registry", "0011_words_of_topics"),
        ("registry", "0012_size_of_reviews"),
        ("registry", "0013_surveys"),
        ("registry", "0014_uploads"),
        ("registry", "0015_one_index_each"),
        ("registry", "0016_quick_lists"),
        ("registry", "0017_found_by_hash"),
        ("registry", "0018_live_settings"),
        ("registry", "0019_what_overrides_hold_to"),
        ("registry", "0020_token_changes"),
        ("registry", "0021_restored_releases"),
        ("registry", "0022_dead_letters"),
        ("registry", "0023_the_ledger"),
        ("registry", "0024_what_redrives_wait_for"),
        ("registry", "0025_trends"),
        ("registry", "0026_unfit_letters"),
        ("registry", "0027_what_letters_are_found_by"),
        ("registry", "0028_what_edits_change"),
        ("registry", "0029_what_burns"),
        ("registry", "0030_database_mark"),
        ("registry", "0031_readings_of_the_ledger"),
        ("registry", "0032_what_is_gone"),
        ("registry", "0033_what_stops_a_redrive"),
        ("registry", "0034_logs_made_anew"),
        ("registry", "0035_hidden_in_text"),
        ("registry", "0036_what_was_read_through"),
        ("registry", "0037_delegations_announced"),
        ("registry", "0038_retirement_requests"),
        ("registry", "0039_events_by_moment"),
        ("registry", "0040_marks_of_letters"),
        ("registry", "0041_webhook_secrets"),
        ("registry", "0042_plain_labels"),
        ("registry", "0043_fixes_of_findings"),
        ("registry", "0044_pending_comments"),
    ]
    dependencies = [
        ("auth", "0012_alter_user_first_name_max_length"),
        ("contenttypes", "0002_remove_content_type_name"),
    ]
    operations = [
        MakeTables(TABLES.read_text(encoding="utf-8"), state_operations=made_by_sql()),
        migrations.RunPython(make_groups, migrations.RunPython.noop),
    ]
