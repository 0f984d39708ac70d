"""Notices and unsent mails link to the sections that replaced three pages of an integration."""

from django.db import migrations

NEW_ENDINGS = {
    "descriptions/": "design/#descriptions",
    "monitoring/": "?show=checks#checks",
    "observations/": "?show=observed#observed",
}
# A link is the whole of a notice's URL, and ends a line of a mail.
TEMPLATE = r"""
UPDATE registry_notice SET url = regexp_replace(url, '{old}', '{new}') WHERE url ~ '{old}';
UPDATE registry_outboxmessage
SET payload = jsonb_set(payload, ARRAY['text'], to_jsonb(regexp_replace(payload ->> 'text', '{old}', '{new}', 'gn')))
WHERE kind = 'mail' AND delivered_at IS NULL AND payload ->> 'text' ~ '(?n){old}';
"""
REWRITE = "".join(
    TEMPLATE.format(old=f"(/integrations/[^/ ]+/){old}$", new=rf"\1{new}") for old, new in NEW_ENDINGS.items()
)


class Migration(migrations.Migration):
    dependencies = (("registry", "0166_work_of_old_processes"),)

    operations = (migrations.RunSQL(REWRITE, migrations.RunSQL.noop),)
