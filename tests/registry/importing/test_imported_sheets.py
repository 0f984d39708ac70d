"""Databases hold what earlier releases made of a sheet. Sending that sheet again must not create duplicates.

`imported_sheets.json.xz` lists sheets, each with what the API or the console of a release up to 0.11.0 created from it.
"""

import hashlib
import json
import lzma
from pathlib import Path

import pytest
from django.db import transaction

from registry.accounts import tokens
from registry.authoring import integrations, uploads
from registry.models import System, Team
from tests.sample_data import get_group
from tests.sheets import plan_sheet

IMPORTS = Path(__file__).with_name("imported_sheets.json.xz")


def restore(created, text, *, by):
    """Store what a release created from a sheet."""
    for slug, team in created["teams"].items():
        Team.objects.create(slug=slug, name=team["name"])
    for slug, system in created["systems"].items():
        System.objects.create(slug=slug, name=system["name"])
    source = uploads.Source("file", hashlib.sha256(text.encode()).hexdigest(), "landscape")
    for slug, new in created["integrations"].items():
        parties = [{"system": system, "role": role or None} for system, role in new["roles"].items()]
        document = new["document"] | {"parties": parties}
        integrations.create(name=new["name"], slug=slug, document=document, source=source, by=by)


@pytest.mark.long("released")
def test_a_sheet_that_a_release_imported_creates_nothing_again(ann, client):
    ann.groups.add(get_group("administrators"))
    headers = {"Authorization": f"Bearer {tokens.issue_personal(name='nightly', person=ann, by=ann)[1]}"}
    duplicates = []
    for earlier_import in json.loads(lzma.decompress(IMPORTS.read_bytes())):
        text = earlier_import["text"]
        heading = text.strip().splitlines()[0]
        with transaction.atomic():
            restore(earlier_import["created"], text, by=ann)
            for answers in ("", "&answer=caller=source", "&answer=column:Via=protocol&answer=column:Channel=protocol"):
                url = f"/api/v1/import/landscape?filename=file{answers}"
                answer = client.post(url, text, "text/plain", headers=headers).json()
                for row in (*answer["teams"], *answer["systems"], *answer["integrations"]):
                    if row["action"] != "exists":
                        duplicates.append(f"{heading}: the API creates {row['slug']}")
            preview = plan_sheet(text, ann, name="file")
            for row in (*preview.teams, *preview.systems, *preview.integrations):
                if row.action != "exists":
                    duplicates.append(f"{heading}: the console creates {row.slug}")
            transaction.set_rollback(True)
    assert duplicates == []
