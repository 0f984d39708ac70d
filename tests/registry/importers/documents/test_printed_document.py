"""The exported record judges the import of its Word file."""

import pytest

from registry.authoring import uploads
from registry.design.record import documents
from registry.design.record.topics import MessageRetry
from registry.importers import ImportOptions
from registry.models import Environment, System, Team
from tests.full_record import FULL
from tests.registry.exporting.samples import export, load_demo

pytestmark = [pytest.mark.django_db, pytest.mark.long("importing")]
MISLEADING_TEXT = """Max retries: 9

**Criticality:** Critical

| Name | Partitions |
|---|---|
| imagined | 99 |

| Setting | Value |
|---|---|
| Max retries | 9 |

# Timeouts
Read timeout: **99 s**
"""


def iter_values(part, path=()):
    if isinstance(part, dict):
        for name, inner in part.items():
            yield from iter_values(inner, (*path, name))
    elif isinstance(part, list):
        yield from iter_values(dict(enumerate(part)), path)
    elif path[0] not in ("notes", "attachments"):
        yield path, part


def check_import(record):
    """Return the import with every tick. With or without ticks, it has no value that the record lacks."""
    content = export("docx", record)
    stated = set(iter_values(documents.dump(record)))
    for ticked_lines in (range(0), range(100_000)):
        imported = uploads.read(content, "a.docx", options=ImportOptions(ticked_lines=ticked_lines))
        assert set(iter_values(imported.document)) - stated == set()
    return imported


def fill_catalog(record):
    """The export shows these names, which say nothing of their slugs."""
    for number, party in enumerate(record.parties):
        System.objects.get_or_create(slug=party.system, defaults={"name": f"Product {number}"})
        Team.objects.get_or_create(slug=party.team, defaults={"name": f"Crew {number}"})
    Environment.objects.create(slug="staging", name="Rehearsal", position=1)


def test_a_name_that_two_systems_have_is_left_out():
    record = load_demo()["orders-to-loyalty"]
    fill_catalog(record)
    System.objects.update(name="Shop")
    assert "Several systems are called Shop." in str(check_import(record).left_out)


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("slug", ["every field", *load_demo()])
def test_the_word_export_imports_with_no_wrong_value(slug):
    record = load_demo().get(slug, FULL)
    fill_catalog(record)
    imported = check_import(record)
    copy = documents.parse(imported.document)
    # Retries stand in a sentence, so they are reported, and kept as a note.
    topics = tuple(topic.model_copy(update={"retry": MessageRetry()}) for topic in record.topics)
    assert (copy.parties, copy.topics, copy.saga.steps) == (record.parties, topics, record.saga.steps)
    assert copy.monitoring.metrics == record.monitoring.metrics
    assert copy.monitoring.alert_routes == record.monitoring.alert_routes
    assert copy.testing.scenarios == record.testing.scenarios
    report = str(imported.left_out)
    assert all(f"Retries of {topic.name}" in report for topic in record.topics if topic.retry.max_retries)
    assert all(event.name in report for event in record.events)
    for contract in record.contracts:
        assert all(operation.path in report for operation in contract.operations if operation.path)
        assert not contract.policy.timeouts.read_ms or "to read" in report


def test_names_notes_and_answers_are_not_taken_for_values():
    document = documents.dump(load_demo()["orders-to-loyalty"])
    [contract] = document["contracts"]
    for name in ("alerts-api", "timeouts", "topics"):
        document["contracts"].append(contract | {"name": name, "errors": contract["errors"][2:]})
    del document["overview"]["impact_if_down"], document["topics"][0]["key"], document["deduplication"]["store"]
    unknown = ("overview.impact_if_down", "topics[orders.delivered].key", "deduplication.store")
    document["answers"] = [{"about": about, "kind": "not_known"} for about in unknown]
    document["monitoring"]["metrics"][1] |= {"threshold": "1.125", "unit": "M"}
    document["monitoring"]["metrics"][2] |= {"threshold": "1250000"}
    titles = {"contracts": "Retry policy", "events": "Topics and queues", "overview": "Overview", "testing": "Metrics"}
    notes = [{"section": section, "title": title} for section, title in titles.items()]
    notes += [{"about": about} for about in ("contracts[order-points].policy.retry", "topics", "sla")]
    document["notes"] = [note | {"text": MISLEADING_TEXT} for note in notes]
    imported = check_import(documents.parse(document)).document
    assert len(imported["contracts"]) == 4
    assert imported["monitoring"]["metrics"] == document["monitoring"]["metrics"]
