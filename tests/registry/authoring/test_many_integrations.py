"""Creating many integrations at once is only faster. The judge creates them one by one, and compares every table."""

from datetime import datetime

import pytest
from django.apps import apps
from django.db import transaction
from django.db.models import F

from registry.authoring import integrations, many_integrations, uploads
from registry.models import IndexedFinding, Integration, System
from registry.support.errors import Conflict, NotAllowed
from tests import sample_data

SOURCE = uploads.Source("a.csv", "0" * 64, "landscape")
KEYS = ("id", "hash", "head", "previous_hash")


def build_documents():
    """Each names other systems, so that a catalog that is shared by mistake shows."""
    return {
        "whole": sample_data.build_document(),
        "empty": {},
        "unknown": {"parties": [{"role": "consumer", "system": "nobody", "team": "no-team"}]},
        "free-text": {"topics": [{"name": "stock.changed", "producer": "Stock Room"}]},
    }


def load_tables():
    """Return all rows without their keys and times."""
    tables = {}
    for model in apps.get_app_config("registry").get_models():
        fields = [field for field in model._meta.concrete_fields if field.name not in KEYS]
        rows = []
        for row in model._base_manager.values_list(*(field.attname for field in fields)).order_by():
            cells = zip(fields, row, strict=True)
            rows.append(
                [bool(cell) if field.is_relation or isinstance(cell, datetime) else cell for field, cell in cells]
            )
        tables[model.__name__] = sorted(map(repr, rows))
    # A word may be stored twice.
    return tables | {"SearchWord": sorted(set(tables["SearchWord"]))}


def create_many(documents, by):
    new_drafts = [
        integrations.validate(name=slug, slug=slug, document=document) for slug, document in documents.items()
    ]
    many_integrations.create(new_drafts, by=by, source=SOURCE)


@pytest.mark.long("authoring")
def test_many_integrations_get_the_rows_that_each_would_get_alone(catalog, ann):
    System.objects.create(slug="stock", name="Stock Room")
    with transaction.atomic():
        for slug, document in build_documents().items():
            integrations.create(name=slug, slug=slug, document=document, by=ann, source=SOURCE)
        expected = load_tables()
        transaction.set_rollback(True)

    create_many(build_documents(), ann)

    assert load_tables() == expected
    assert Integration.objects.filter(current__integration=F("pk")).count() == len(build_documents())


@pytest.mark.slow
def test_integrations_that_are_created_together_are_checked_against_each_other(catalog, ann):
    create_many(
        {slug: {"topics": [{"name": "paid", "partitions": count}]} for slug, count in (("a", 3), ("b", 6))}, ann
    )
    findings = IndexedFinding.objects.filter(code="topic-differs")
    assert sorted(findings.values_list("revision__integration__slug", flat=True)) == ["a", "b"]


def test_a_taken_slug_and_a_missing_right_are_refused(ann, zoe):
    integrations.create(name="Taken", slug="taken", by=ann)
    with pytest.raises(Conflict, match="Someone has just created"):
        create_many({"free": {}, "taken": {}}, ann)
    with pytest.raises(NotAllowed):
        create_many({"free": {}}, zoe)
    assert Integration.objects.count() == 1
