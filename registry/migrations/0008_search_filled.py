"""Entries for what is there already, in batches; `manage.py reindex` does the same at any time."""

from typing import Any

from django.db import migrations

from registry.design.record import documents
from registry.design.record.upgrades import upgrade
from registry.search import pieces, words

BATCH = 500


def fill(apps: Any, schema_editor: Any) -> None:
    entry_model, word_model = (apps.get_model("registry", name) for name in ("SearchEntry", "SearchWord"))
    dictionary_words: set[str] = set()

    def store(new_rows: list[tuple[pieces.Row, int | None]]) -> None:
        entries = [
            entry_model(
                integration_id=integration,
                **{
                    name: getattr(row, name)
                    for name in ("kind", "pointer", "title", "anchor", "lines", "vector", "digest")
                },
            )
            for row, integration in new_rows
        ]
        entry_model.objects.bulk_create(entries, batch_size=BATCH, ignore_conflicts=True)
        dictionary_words.update(word for row, _ in new_rows for word in words.extract_dictionary_words(row.vector))

    store([(row, None) for row in catalog(apps)])
    last = 0
    integrations = apps.get_model("registry", "Integration").objects.select_related("current").order_by("pk")
    while batch := list(integrations.filter(pk__gt=last, current__isnull=False)[:BATCH]):
        store([(row, integration.pk) for integration in batch for row in rows(integration)])
        last = batch[-1].pk
    word_model.objects.bulk_create((word_model(text=word) for word in sorted(dictionary_words)), batch_size=5_000)


def rows(integration: Any) -> list[pieces.Row]:
    newest = integration.current
    record = documents.parse(upgrade(newest.document, stored_format=newest.format))
    return pieces.build_rows(integration.name, integration.slug, record)


def catalog(apps: Any) -> list[pieces.Row]:
    systems, teams, environments = (apps.get_model("registry", name) for name in ("System", "Team", "Environment"))
    entries = []
    for system in systems.objects.select_related("team"):
        team = system.team.slug if system.team else ""
        entries.append(("system", system, {"Description": system.description, "Team": team}, team))
    entries += [("team", owner, {"Contact": owner.contact}, owner.slug) for owner in teams.objects.all()]
    entries += [
        ("environment", environment, {"Purpose": environment.purpose}, "") for environment in environments.objects.all()
    ]
    return [
        pieces.build_catalog_row(noun, slug=entry.slug, name=entry.name, texts=texts, team=team)
        for noun, entry, texts, team in entries
    ]


class Migration(migrations.Migration):
    atomic = False
    dependencies = (("registry", "0007_search"),)

    operations = (migrations.RunPython(fill, migrations.RunPython.noop),)
