"""The command `migrate` afterwards writes the entries again that have no digest."""

from django.db import migrations, models

MARK_CUT_ENTRIES = r"""
UPDATE registry_searchentry SET digest = ''
WHERE (kind = 'contract' OR pointer LIKE 'notes[%') AND (
    pointer ~ '\]#\d+$'
    OR EXISTS (SELECT FROM unnest(vector) WHERE cardinality(positions) >= 20 OR 3900 < ANY (positions))
)
"""


class Migration(migrations.Migration):
    # The table must not stay locked while all entries are read.
    atomic = False

    dependencies = [("registry", "0159_drafts_aside")]

    operations = [
        migrations.RunSQL(MARK_CUT_ENTRIES, migrations.RunSQL.noop),
        migrations.AddField("searchentry", "word_order", models.TextField(blank=True, db_default="", default="")),
    ]
