"""The import files of each release still give what they gave, and a sheet that it imported creates nothing again."""

import hashlib
import json
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import pytest
import yaml
from django.db import transaction

from registry.models import Compatibility, Integration, System, Team
from registry.services.accounts import tokens
from registry.services.authoring import integrations, landscape_imports, uploads
from server.places import PROJECT
from tests.landscape import get_group
from tests.released.behaviour.corrections import Correction, list_problems
from tests.released.behaviour.differences import list_differences
from tests.released.imports.recordings import load_recording

pytestmark = pytest.mark.slow
RECORDING = load_recording()
CORRECTIONS = [
    Correction(**entry) for entry in yaml.safe_load(Path(__file__).with_name("corrections.yaml").read_text()) or ()
]


@pytest.fixture
def send(ann, client):
    """`send(route, text)` posts a file as an architect who is an administrator too."""
    ann.groups.add(get_group("administrators"))
    _, secret = tokens.issue_personal(name="nightly", person=ann, by=ann)

    def post(route, text):
        response = client.post(f"/api/v1/{route}", text, "text/plain", headers={"Authorization": f"Bearer {secret}"})
        return response.json()

    return post


@contextmanager
def roll_back():
    with transaction.atomic():
        yield
        transaction.set_rollback(True)


def simplify(content):
    """Leave out what is for people. Name parts by position, and parse schemas, so that both may gain fields."""
    if isinstance(content, dict):
        return {name: simplify(inner) for name, inner in content.items() if name not in ("notes", "$comment")}
    if isinstance(content, list) and content and isinstance(content[0], dict):
        return simplify({str(position): part for position, part in enumerate(content)})
    if isinstance(content, str) and content.startswith("{"):
        with suppress(ValueError):
            return simplify(json.loads(content))
    return content


def name_sheet(text):
    return f"sheet {text.strip().splitlines()[0][:40]} {hashlib.sha256(text.encode()).hexdigest()[:4]}"


def read_registry():
    """Return what was created, in the shape of the recording."""
    created: dict[str, Any] = {"teams": {}, "systems": {}, "integrations": {}}
    for team in Team.objects.all():
        created["teams"][team.slug] = {"name": team.name, "contact": team.contact}
    for system in System.objects.select_related("team"):
        owner = system.team and system.team.slug
        created["systems"][system.slug] = {"name": system.name, "description": system.description, "team": owner}
    for integration in Integration.objects.select_related("current"):
        assert integration.current
        document = integration.current.document
        roles = {party["system"]: party.get("role", "") for party in document["parties"]}
        created["integrations"][integration.slug] = {"name": integration.name, "roles": roles, "document": document}
    return created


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


def test_files_and_sheets_give_what_each_release_made_of_them(send):
    answers_by_text = {}
    registries = {}
    problems = []
    for release, recording in RECORDING.items():
        follows_0_6 = release == "0.6.0"
        Compatibility.objects.update_or_create(pk=1, defaults={"follows_0_6": follows_0_6})
        recorded, current = {}, {}
        for name, file in recording["files"].items():
            if file["text"] not in answers_by_text:
                answers_by_text[file["text"]] = send(f"import?filename={name}", file["text"]).get("document")
            recorded[name], current[name] = file["document"], answers_by_text[file["text"]]
        for sheet in recording["sheets"]:
            name = name_sheet(sheet["text"])
            if (name, follows_0_6) not in registries:
                with roll_back():
                    send("import/landscape?apply=true&filename=file", sheet["text"])
                    registries[name, follows_0_6] = read_registry()
            recorded[name], current[name] = sheet["api"], registries[name, follows_0_6]
        differences = list_differences(simplify(recorded), simplify(current))
        problems += [f"{release}: {line[:400]}" for line in list_problems(differences, CORRECTIONS, release)]
    if problems:
        pytest.fail("\n".join(problems), pytrace=False)


@pytest.mark.long("released")
def test_a_sheet_that_a_release_imported_creates_nothing_again(send, ann):
    imports = []
    for recording in RECORDING.values():
        for sheet in recording["sheets"]:
            for created in filter(None, (sheet["api"], sheet["console"])):
                if (sheet["text"], created) not in imports:
                    imports.append((sheet["text"], created))
    twins = []
    for text, created in imports:
        with roll_back():
            restore(created, text, by=ann)
            answers = [send(f"import/landscape?filename=file&guess_sides={flag}", text) for flag in ("false", "true")]
            preview = landscape_imports.build_plan(text.encode(), "file", by=ann, answers={})
        for answer in answers:
            for row in (*answer["teams"], *answer["systems"], *answer["integrations"]):
                if row["action"] != "exists":
                    twins.append(f"{name_sheet(text)}: the API creates {row['slug']}")
        for row in (*preview.teams, *preview.systems, *preview.integrations):
            if row.action != "exists":
                twins.append(f"{name_sheet(text)}: the console creates {row.slug}")
    assert not twins, "\n".join(twins)


def test_each_correction_names_a_release_and_a_test():
    for correction in CORRECTIONS:
        file, _, name = correction.test.partition("::")
        assert f"def {name}(" in (PROJECT / file).read_text(), correction.test
        assert correction.wrong_until in RECORDING
