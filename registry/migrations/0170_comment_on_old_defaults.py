"""Lists the values that release 0.6.0 put into a draft by itself, in a comment thread on that draft.

A note in the record would change its hashes outside its history, and would be signed with it. A thread changes nothing
that is signed, and an open one holds the last signature back, unless an approval rule says otherwise.
"""

import json
from collections import defaultdict
from collections.abc import Collection, Iterator
from typing import Any

from django.db import migrations
from django.db.models import Q
from django.utils import timezone

INTRODUCTION = (
    "Added by the upgrade to 0.12.0: release 0.6.0 filled in these values by itself, and nobody has confirmed them. "
    "Change or remove those that aren't true, and then resolve this thread."
)
ROW_NAMES = ("name", "title", "operation", "status", "code", "environment", "system", "topic")
"""The fields that can name a row of a list."""
SELECT_DRAFTS = """
SELECT id, defaults::text FROM registry_revision
WHERE (state IN ('draft', 'in_review') OR id IN (SELECT revision_id FROM registry_shelveddraft)) AND defaults <> '[]'
ORDER BY id FOR NO KEY UPDATE
"""


def open_threads(apps: Any, schema_editor: Any) -> None:
    with schema_editor.connection.cursor() as cursor:
        cursor.execute(SELECT_DRAFTS)
        rows = cursor.fetchall()
    for key, addresses in rows:
        draft = apps.get_model("registry", "Revision").objects.get(pk=key)
        if lines := describe_defaults(draft.document, set(json.loads(addresses))):
            open_thread(apps, draft, "\n".join([INTRODUCTION, "", *lines]))


def describe_defaults(document: dict[str, Any], addresses: Collection[str]) -> list[str]:
    """Return a line for each row or group with defaults. Contracts come first, because their values go live."""
    groups = defaultdict(list)
    for address, labels, plain in iter_values(document, (), ()):
        if address in addresses:
            groups[" > ".join(labels[:-1])].append(f"{labels[-1]} = {json.dumps(plain, ensure_ascii=False)}")
    lines = [f"{group}: {', '.join(statements)}" for group, statements in groups.items()]
    return sorted(lines, key=lambda line: not line.startswith("contracts"))


def iter_values(
    content: Any, steps: tuple[str, ...], labels: tuple[str, ...]
) -> Iterator[tuple[str, tuple[str, ...], Any]]:
    """Yield the address of each value, the labels that lead to it, and the value."""
    if isinstance(content, dict):
        for name, inner in content.items():
            yield from iter_values(inner, (*steps, name), (*labels, name.replace("_", " ")))
    elif isinstance(content, list) and content and isinstance(content[0], dict):
        for index, row in enumerate(content):
            label = next((str(row[name]) for name in ROW_NAMES if name in row), f"row {index + 1}")
            yield from iter_values(row, (*steps, str(index)), (*labels, label))
    else:
        yield ".".join(steps), labels, content


def choose_opener(apps: Any, draft: Any) -> int:
    """A thread needs a person. No other author can resolve it, so prefer one who is still here."""
    editors = apps.get_model("registry", "Contribution").objects.filter(revision=draft)
    is_author = Q(pk=draft.created_by_id) | Q(pk__in=editors.values("person"))
    authors = apps.get_model("registry", "Person").objects.filter(is_author)
    return int(authors.order_by("-is_active", "is_machine", "pk")[0].pk)


def open_thread(apps: Any, draft: Any, text: str) -> None:
    opener_id, now = choose_opener(apps, draft), timezone.now()
    thread = apps.get_model("registry", "Thread").objects.create(
        revision=draft, opened_by_id=opener_id, opened_at=now, updated_at=now
    )
    comment = apps.get_model("registry", "Comment").objects.create(
        thread=thread, by_id=opener_id, at=now, text=text, is_markdown=False
    )
    details = {"comment": comment.pk, "path": "", "text": INTRODUCTION, "thread": thread.pk}
    apps.get_model("registry", "Event").objects.create(
        chain=draft.integration.slug,
        actor_name="the registry",
        kind="thread.opened",
        subject=f"integration/{draft.integration.slug}/{draft.major}.{draft.minor}",
        data=json.dumps(details, sort_keys=True, separators=(",", ":")),
    )


class Migration(migrations.Migration):
    dependencies = [("registry", "0169_renew_lost_identities")]

    operations = [
        migrations.RunPython(open_threads),
        # Release 0.11.0 selects the column, which has a default in the database.
        migrations.SeparateDatabaseAndState(state_operations=[migrations.RemoveField("revision", "defaults")]),
    ]
