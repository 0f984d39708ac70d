"""An auditor asks who could change production, and with which tokens."""

import json
from datetime import timedelta

import pytest
from django.utils import timezone
from model_bakery import baker

from registry.accounts import grants, machines, people, tokens
from registry.accounts.people import Access
from registry.audit import events, integrity
from registry.catalog import entries
from registry.models import ChainCheckpoint, Person
from tests import sample_data
from tests.api.conftest import make_token_client
from tests.console.browsing import sign_in, text

PAGE = "/people/production/"


@pytest.fixture
def auditor(ada):
    return sign_in(sample_data.create_person("audrey", "Audrey Auditor", group="auditors"))


def test_rights_that_have_ended_are_listed_with_their_tokens(auditor, ada):
    ann = sample_data.create_person("ann", "Ann Archer")
    tokens.revoke(tokens.issue_personal(name="Before", person=ann, by=ann)[0], by=ann)
    grants.change_group("night", added=["override_settings"], removed=[])
    people.change_access(ann, Access(frozenset({"night"})), by=ada)
    during, _ = tokens.issue_personal(name="During", person=ann, by=ann)
    tokens.revoke(during, by=ada)
    tokens.issue_personal(name="Reader", person=ann, by=ann, is_read_only=True)
    grants.change_username(ann, "baker", by=Person.objects.create_superuser("root"))
    grants.change_group("night", added=[], removed=["override_settings"], new_name="day")
    tokens.issue_personal(name="After", person=ann, by=ann)
    rows = json.loads(auditor.get(f"{PAGE}export.json").getvalue())
    assert [(row["username"], row["rights"], row["tokens"]) for row in rows] == [
        ("root", "Take over any account", ""),
        ("ada", "Give anyone a role", ""),
        ("baker", "Override settings", str(during)),
    ]
    assert [row["username"] for row in rows if row["ended_at"]] == ["baker"]
    assert "3 accounts and 1 token could" in text(auditor.get(PAGE))
    assert "0 accounts" in text(auditor.get(PAGE, {"last_day": timezone.now().date() - timedelta(days=3)}))


def test_the_page_says_what_the_log_cannot_tell(as_owner, auditor, ada):
    events.record("person.changed", by=ada, subject="person/ada", data={"fields": ["groups"], "after": {"groups": []}})
    baker.make(ChainCheckpoint, chain="registry", sequence=0)
    page = text(auditor.get(PAGE))
    assert "person/ada was changed in /admin/" in page and "are archived" in page


@pytest.mark.parametrize("day", ["last week", "2999-01-01"])
def test_an_impossible_day_is_refused(auditor, day):
    for page in (PAGE, f"{PAGE}export.csv"):
        assert list(auditor.get(page, {"first_day": day}).context["form"].errors) == ["first_day"]


def test_the_log_tells_a_token_from_its_owner(auditor, ada, ann):
    token, secret = tokens.issue_personal(name="Laptop", person=ada, by=ada)
    make_token_client(secret).delete("/api/v1/people/ann")
    sign_in(ada).post(f"/people/{ann.pk}/reactivate/")
    page = auditor.get("/trail/", {"token": f"reg_{token.prefix}"})
    assert [entry.event.kind for entry in page.context["entries"]] == ["person.deactivated", "token.issued"]
    history = [entry.event for entry in auditor.get("/trail/", {"about": "ann"}).context["entries"]]
    assert [event.token_prefix for event in history] == ["", token.prefix]
    assert integrity.verify().is_intact


def test_the_teams_of_an_external_person_and_the_owner_of_a_machine_are_named(auditor, ada, ann, catalog):
    on_call, eve = frozenset({"on-call"}), sample_data.create_person("eve", "Eve Evans")
    for teams in ({"checkout"}, set()):
        people.change_access(eve, Access(on_call, frozenset(teams), is_external=True), by=ada)
    entries.save_team(slug="payments", name="Payments", members=[eve], by=ada)
    machine = machines.create(username="pipeline", name="Pipeline", owner=ada, access=Access(on_call), by=ada)
    machines.change_owner(machine, ann, by=ada)
    people.set_active(ann, is_active=False, by=ada)

    rows = json.loads(auditor.get(f"{PAGE}export.json").getvalue())
    page = text(auditor.get(PAGE))

    assert [row["limited_to_teams"] for row in rows if row["username"] == "eve"] == ["checkout", "", "payments"]
    assert [row["owner"] for row in rows if row["is_machine"]] == ["ada", "ann"]
    for phrase in ("only the integrations of checkout", "in no team", "Owner: ann Deactivated"):
        assert phrase in page
