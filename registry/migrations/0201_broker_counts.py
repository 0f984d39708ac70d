"""A broker's run includes the counts of its consumers, and a redrive may ask about a full destination."""

from django.db import migrations, models

SQL = "ALTER TABLE registry_redriveattempt ALTER COLUMN broker_run TYPE text"
QUESTIONS = [
    ("paused", "It has paused itself. Is the cause fixed?"),
    ("not_taken", "Nothing shows that the messages are taken. Is the consumer running?"),
    ("not_known", "The broker can't tell what became of the messages. Did the consumer process them?"),
    ("uncertain", "Some deliveries are uncertain. Did these messages arrive?"),
    ("blocked", "The registry can't send or collect messages. Is the broker working?"),
    ("full", "The destination is full. Are its consumers running?"),
]


class Migration(migrations.Migration):
    dependencies = (("registry", "0200_notice_subjects"),)

    operations = (
        migrations.RunSQL(
            SQL,
            state_operations=[
                migrations.AlterField("redriveattempt", "broker_run", models.TextField(blank=True, db_default="")),
                migrations.AlterField(
                    "redrivejob",
                    "question",
                    models.CharField(blank=True, choices=QUESTIONS, db_default="", max_length=20),
                ),
            ],
        ),
    )
