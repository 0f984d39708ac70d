from django.db import migrations, models

MARK_BACKLOG = """
INSERT INTO registry_inboxwatch (person_id, looked_at, known_tasks, is_backlog)
SELECT id, now(), '{}', true FROM registry_person WHERE is_active AND NOT is_machine
"""


class Migration(migrations.Migration):
    dependencies = [("registry", "0146_search_grammar")]

    operations = [
        migrations.CreateModel(
            "InboxWatch",
            [
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "person",
                    models.OneToOneField(
                        db_constraint=False, on_delete=models.CASCADE, related_name="+", to="registry.person"
                    ),
                ),
                ("looked_at", models.DateTimeField()),
                ("known_tasks", models.JSONField(default=dict)),
                ("is_backlog", models.BooleanField(default=False)),
            ],
        ),
        migrations.RunSQL([MARK_BACKLOG], migrations.RunSQL.noop),
        migrations.AlterField(
            "nudge",
            "kind",
            models.CharField(
                choices=[("reminder", "Reminder"), ("escalation", "Escalation"), ("manual", "Reminder by a person")],
                max_length=10,
            ),
        ),
    ]
