"""Possible duplicates get their twins, assignees follow their messages, and Watermill's entries are read again."""

from django.db import migrations, models

LINK_TWINS = """
UPDATE registry_deadletter letter
SET twin_id = coalesce(
    (SELECT min(twin.id) FROM registry_deadletter twin
     WHERE twin.source_id = letter.source_id AND twin.mark = letter.mark AND twin.mark <> '' AND twin.id < letter.id),
    letter.parent_id)
FROM registry_lettermove move
WHERE letter.state IN ('parked', 'archived') AND letter.version <= 2 AND move.letter_id = letter.id AND move.was = ''
    AND (starts_with(move.why, 'The broker delivered it again') OR starts_with(move.why, 'It was in the queue again'))
"""
KEEP_ASSIGNEES = """
UPDATE registry_deadletter letter SET assignee_id = earlier.assignee_id
FROM (SELECT DISTINCT ON (1) coalesce(root_id, id) AS first_id, assignee_id FROM registry_deadletter
      WHERE state = 'returned' AND assignee_id IS NOT NULL ORDER BY 1, id DESC) earlier
WHERE letter.root_id = earlier.first_id AND letter.assignee_id IS NULL AND letter.state IN ('open', 'parked')
"""
READ_AGAIN = """
UPDATE registry_deadletter letter SET is_stale = true
FROM registry_deadlettersource source JOIN registry_broker broker ON broker.id = source.broker_id
WHERE letter.source_id = source.id AND broker.kind = 'redis-streams' AND letter.state IN ('open', 'parked', 'archived')
    AND letter.message = '' AND (letter.has_unread_fields OR source.place_kind = 'payload')
"""
KINDS = [
    ("text", "One text, as the API takes it"),
    ("terms", "Terms, in messages that aren't closed"),
    ("all_terms", "Terms, in all messages"),
]


class Migration(migrations.Migration):
    dependencies = (("registry", "0130_lost_rights"),)

    operations = (
        migrations.AddField("deadletter", "twin_id", models.BigIntegerField(null=True)),
        migrations.AddField("deadlettersource", "unrecognized_at", models.DateTimeField(null=True)),
        migrations.AddField(
            "lettersearch", "kind", models.CharField(choices=KINDS, db_default="text", default="text", max_length=10)
        ),
        migrations.RunSQL([LINK_TWINS, KEEP_ASSIGNEES, READ_AGAIN], migrations.RunSQL.noop),
    )
