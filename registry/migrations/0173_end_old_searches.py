"""Cancels the unsent redrives whose search has the grammar of release 0.9.0 or earlier, and deletes such searches.

Today's grammar could read the same words as other messages. Messages that are on their way keep their results.
"""

import json
from typing import Any

from django.db import migrations
from django.db.models import F, Q
from django.utils import timezone

REASON = (
    "Cancelled by the upgrade to 0.12.0, because its search was written for an earlier release and may mean other "
    "messages now. The messages that it hadn't sent are open again. Search again, and start a new redrive."
)
HAS_OLD_SEARCH = Q(selector__grammar__in=(1, 2)) | (
    Q(selector__has_key="sealed_search") & ~Q(selector__has_key="grammar")
)
END_OLD_SEARCHES = """
DELETE FROM registry_lettersearch WHERE kind <> 'text' AND grammar < 3;
SET CONSTRAINTS ALL IMMEDIATE;
ALTER TABLE registry_lettersearch ALTER COLUMN grammar SET DEFAULT 3;
"""
"""Release 0.11.0 reads the column, also in the rows that are written without it from now on."""


def cancel_redrives(apps: Any, schema_editor: Any) -> None:
    jobs = apps.get_model("registry", "RedriveJob").objects.filter(HAS_OLD_SEARCH)
    # A worker holds this lock while it adds or claims messages, and stops when it finds the redrive cancelled.
    for job in jobs.exclude(state__in=("finished", "cancelled")).order_by("pk").select_for_update(no_key=True):
        is_selecting = not job.total
        if is_selecting or job.items.filter(state="waiting").exists():
            cancel(apps, job)


def cancel(apps: Any, job: Any) -> None:
    now = timezone.now()
    waiting = job.items.filter(state="waiting")
    apps.get_model("registry", "DeadLetter").objects.filter(pk__in=waiting.values("letter"), state="queued").update(
        state="open",
        version=F("version") + 1,
        moved_at=now,
        moved_by=None,
        why=f"Redrive {job.pk} was cancelled.",
        is_result_unknown=False,
    )
    count = waiting.update(state="cancelled", settled_at=now)
    job.state, job.ended_at = "cancelled", now
    job.version += 1
    job.trouble = REASON
    job.paused_because = job.question = ""
    job.save(update_fields=("state", "ended_at", "version", "trouble", "paused_because", "question"))
    record_cancellation(apps, job, count)


def record_cancellation(apps: Any, job: Any, count: int) -> None:
    source = job.source
    owner = f"integration/{source.integration.slug}" if source.integration else f"team/{source.team.slug}"
    details = {
        "redrive": job.pk,
        "source": source.place,
        "topic": job.destination or source.topic,
        "why": REASON,
        "given_back": count,
    }
    apps.get_model("registry", "Event").objects.create(
        chain=source.integration.slug if source.integration else "registry",
        actor_name="the registry",
        kind="redrive.cancelled",
        subject=f"{owner}/{source.broker.environment.slug}/source/{source.pk}/redrive/{job.pk}"[:300],
        data=json.dumps(details, sort_keys=True, separators=(",", ":"), ensure_ascii=False),
    )


class Migration(migrations.Migration):
    dependencies = [("registry", "0172_unused_columns")]

    operations = [
        migrations.RunPython(cancel_redrives),
        migrations.SeparateDatabaseAndState(
            database_operations=[migrations.RunSQL(END_OLD_SEARCHES)],
            state_operations=[migrations.RemoveField("lettersearch", "grammar")],
        ),
    ]
