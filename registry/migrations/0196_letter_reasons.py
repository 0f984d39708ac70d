"""Stores the reasons about dead letters beside the audit log, and takes them out of notices, mails and deliveries.

The worker compares the earlier reasons with their messages. That is impossible if a source has masks, and the content
of one of the messages is gone.
"""

import django.contrib.postgres.fields
import django.db.models.deletion
from django.db import migrations, models

CREATE_TABLE = """
CREATE TABLE registry_letterreason (
    sha256 varchar(64) PRIMARY KEY,
    salt varchar(32) NOT NULL,
    text varchar(500) NOT NULL,
    at timestamptz NOT NULL,
    letter_ids bigint[] NOT NULL,
    redrive_id bigint,
    state varchar(20) NOT NULL,
    compared_up_to bigint NOT NULL,
    masked_spans jsonb NOT NULL,
    source_id bigint NOT NULL REFERENCES registry_deadlettersource DEFERRABLE INITIALLY DEFERRED
);
CREATE INDEX reason_by_text ON registry_letterreason (source_id, text);
CREATE INDEX reason_of_redrive ON registry_letterreason (redrive_id) WHERE redrive_id IS NOT NULL;
CREATE INDEX reason_waiting ON registry_letterreason (source_id) WHERE state = 'waiting';
ALTER TABLE registry_lettersearch ADD doubtful_matches bigint[] NOT NULL DEFAULT '{}';
"""
# An event's data is read with patterns, because PostgreSQL's JSON refuses some escapes in the names of headers.
LOGGED_TEXTS = r"""
SELECT hash, kind, at, data, found[1] AS json_text,
    substring(subject FROM '/source/(\d+)(?:/[a-z]+/\d+)?$')::bigint AS source_id,
    substring(data FROM '[{,]"redrive":(\d+)')::bigint AS redrive_id
FROM registry_event, regexp_matches(data, '[{,]"(?:why|reason|note|override_reason)":("(?:[^"\\]|\\.)+")', 'g') found
WHERE actor_id IS NOT NULL AND (kind LIKE 'letter.%' OR kind LIKE 'redrive.%')
"""
STORE_EARLIER_REASONS = rf"""
WITH uses AS (
    SELECT source_id, redrive_id, json_text::jsonb #>> '{{}}' AS text, at, letter_id::bigint
    FROM ({LOGGED_TEXTS}) logged
    LEFT JOIN string_to_table(substring(data FROM '[{{,]"letters?":\[?([\d,]*\d)'), ',') letter_id ON redrive_id IS NULL
    UNION ALL
    SELECT source_id, NULL, move.why, move.at, letter_id
    FROM registry_lettermove move JOIN registry_deadletter letter ON letter.id = letter_id
    WHERE by_id IS NOT NULL AND move.why <> '' AND 'queued' NOT IN (was, became)
), reasons AS MATERIALIZED (
    SELECT source_id, redrive_id, text, min(at) AS at, md5(gen_random_uuid()::text) AS salt,
        array_remove(array_agg(DISTINCT uses.letter_id), NULL) AS letter_ids,
        bool_or(uses.letter_id IS NOT NULL
            AND NOT EXISTS (SELECT FROM registry_payload payload WHERE payload.letter_id = uses.letter_id)) AS has_lost
    FROM uses WHERE length(text) <= 500 GROUP BY source_id, redrive_id, text
)
INSERT INTO registry_letterreason
    (sha256, salt, text, at, letter_ids, redrive_id, state, compared_up_to, masked_spans, source_id)
SELECT encode(sha256(convert_to(salt || text, 'UTF8')), 'hex'), salt, text, at, letter_ids, redrive_id,
    CASE WHEN cardinality(source.masked) > 0 AND (has_lost OR redrive_id IS NOT NULL AND (
        NOT EXISTS (SELECT FROM registry_redrivejob WHERE id = redrive_id)
        OR EXISTS (SELECT FROM registry_redriveitem item WHERE job_id = redrive_id
            AND NOT EXISTS (SELECT FROM registry_payload payload WHERE payload.letter_id = item.letter_id))
    )) THEN 'incomparable' ELSE 'waiting' END,
    0, '[]', source_id
FROM reasons JOIN registry_deadlettersource source ON source.id = source_id;
"""  # noqa: S608
QUOTATION = r"'Reason for sending: [^\n]*\n|\n\n[^\n]* wrote: [^\n]*'"
REMOVE_QUOTATIONS = rf"""
UPDATE registry_redriveitem item SET note = 'Decided by ' || split_part(note, ': ', 1) || '.'
FROM registry_lettermove move
WHERE move.letter_id = item.letter_id AND was = 'uncertain' AND by_id IS NOT NULL AND why <> ''
    AND strpos(note, ': ' || left(why, 150)) > 0;
UPDATE registry_notice SET text = regexp_replace(text, {QUOTATION}, '')
WHERE kind IN ('redrive.needs_approval', 'redrive.approved', 'redrive.cancelled');
UPDATE registry_outboxmessage
SET payload = jsonb_set(payload, '{{text}}', to_jsonb(regexp_replace(payload ->> 'text', {QUOTATION}, '', 'g')))
WHERE kind = 'mail' AND payload ->> 'text' LIKE '%/dead-letters/redrives/%';
UPDATE registry_delivery SET body = regexp_replace(
    -- A chat message quotes the first 399 characters.
    replace(body, '"text":' || left(to_json(left(json_text::jsonb #>> '{{}}', 399))::text, -1), '"text":"…'),
    ',"(why|reason|note|override_reason)":"([^"\\]|\\.)*"', '', 'g')
FROM (SELECT DISTINCT ON (hash) * FROM ({LOGGED_TEXTS}) texts
    ORDER BY hash, strpos(data, '"override_reason":' || json_text) > 0) logged
WHERE event_id = hash;
"""  # noqa: S608
MODELS = [
    migrations.CreateModel(
        name="LetterReason",
        fields=[
            ("sha256", models.CharField(max_length=64, primary_key=True, serialize=False)),
            ("salt", models.CharField(max_length=32)),
            ("text", models.CharField(max_length=500)),
            ("at", models.DateTimeField()),
            ("letter_ids", django.contrib.postgres.fields.ArrayField(models.BigIntegerField(), default=list)),
            ("redrive_id", models.BigIntegerField(null=True)),
            (
                "state",
                models.CharField(
                    choices=[
                        ("waiting", "Not yet compared with all of its messages"),
                        ("compared", "Compared with all of its messages"),
                        ("incomparable", "One of its messages couldn't be read"),
                    ],
                    default="waiting",
                    max_length=20,
                ),
            ),
            ("compared_up_to", models.BigIntegerField(default=0)),
            ("masked_spans", models.JSONField(default=list)),
            (
                "source",
                models.ForeignKey(
                    db_index=False,
                    on_delete=django.db.models.deletion.PROTECT,
                    related_name="reasons",
                    to="registry.deadlettersource",
                ),
            ),
        ],
        options={
            "indexes": [
                models.Index(fields=["source", "text"], name="reason_by_text"),
                models.Index(
                    condition=models.Q(redrive_id__isnull=False), fields=["redrive_id"], name="reason_of_redrive"
                ),
                models.Index(condition=models.Q(state="waiting"), fields=["source"], name="reason_waiting"),
            ]
        },
    ),
    migrations.AddField(
        model_name="lettersearch",
        name="doubtful_matches",
        field=django.contrib.postgres.fields.ArrayField(models.BigIntegerField(), db_default=[], default=list),
    ),
]


class Migration(migrations.Migration):
    dependencies = (("registry", "0195_retirements_are_counted"),)

    operations = (
        migrations.RunSQL(CREATE_TABLE, state_operations=MODELS),
        migrations.RunSQL([STORE_EARLIER_REASONS, REMOVE_QUOTATIONS]),
    )
