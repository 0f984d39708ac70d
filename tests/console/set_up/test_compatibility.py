"""The switch for the behaviour of 0.4.0. `tests/released/behaviour` compares what programs get with that release."""

import json

import pytest
from django.utils import timezone

from registry.delivery.document import compile_settings
from registry.design.diff.examples import has_only_gained_fields
from registry.design.record.documents import parse_stored
from registry.formats import dialects
from registry.formats.dialects.p_retry import P_RETRY
from registry.models import Compatibility, Event
from registry.services.set_up import compatibility
from tests import database
from tests.console.browsing import sign_in
from tests.released.behaviour.scripts.records import BASE, INPUTS, build_variant
from tests.released.behaviour.scripts.session import Session

PAGE = "/organisation/compatibility/"
NO_RETRIES = {"retry": {"max_retries": 0}}


def test_an_administrator_turns_it_on_and_off_and_each_change_is_logged(client, ada):
    client.force_login(ada)
    assert "It is off." in client.get(PAGE).text
    client.post(f"{PAGE}on/")
    assert "Turning it off changes" in client.post(f"{PAGE}on/", follow=True).text
    assert "It is off." in client.post(f"{PAGE}off/", follow=True).text
    events = Event.objects.filter(kind="organisation.compatibility_changed").order_by("pk")
    assert [json.loads(event.data)["after"] for event in events] == [{"follows_0_4": True}, {"follows_0_4": False}]


def test_other_people_only_read_it(client, ann):
    client.force_login(ann)
    assert "An administrator can change this." in client.get(PAGE).text
    assert client.post(f"{PAGE}on/").status_code == 403
    assert not Compatibility.is_on()


@pytest.mark.parametrize(
    ("policy", "contract_changes", "retries"),
    [
        ({"operation": "export", **NO_RETRIES}, {}, 2),
        ({"operation": "export", "idempotent": False}, {}, 2),
        ({"operation": "pay", **NO_RETRIES}, {}, 2),
        ({"operation": "pay", "idempotent": False}, {}, 0),
        ({"operation": "pay", **NO_RETRIES}, {"contracts.0.idempotency_header": None}, 0),
        ({"operation": "export", **NO_RETRIES}, {"contracts.0.idempotent": False}, 0),
    ],
)
def test_the_contracts_name_retries_unless_a_write_has_no_key(policy, contract_changes, retries):
    record = parse_stored(build_variant({"contracts.0.policy.operations": [policy], **contract_changes}))
    settings = dialects.add_compatibility(compile_settings(record, "production"), follows_0_4=True)
    policies = json.loads(P_RETRY.write(settings).text)
    assert (policies["api"]["retries"], policies["api_repeatable"]["retries"]) == (retries, 2)


@pytest.mark.parametrize(
    ("new_example", "is_extended"),
    [
        ('{"id": 2, "fee": {"cents": 1}, "lines": [{"sku": "a"}, {"sku": "b", "count": 1}]}', True),
        ('{"id": "1", "fee": 1, "lines": [{"sku": "a"}]}', False),
        ('{"key": 1, "lines": [{"sku": "a"}]}', False),
        ('{"id": 1, "lines": [{"sku": "a"}, {"count": 1}]}', False),
        ("not JSON", False),
        (None, False),
    ],
)
def test_an_example_is_only_extended_if_it_loses_nothing(new_example, is_extended):
    assert has_only_gained_fields('{"id": 1, "lines": [{"sku": "a"}]}', new_example) == is_extended


@pytest.mark.slow
@pytest.mark.parametrize(("was_on", "verdict"), [(True, "harmless"), (False, "not_compared")])
def test_a_submitted_version_keeps_its_verdict(db, tmp_path, was_on, verdict):
    session = Session("", tmp_path)
    session.approve("base", BASE)
    compatibility.switch(follows_0_4=was_on, by=session.author)
    files = {"base.json": json.dumps(build_variant(INPUTS["changed"]["response-example-gains-field"]))}
    session.post("apply", files=files, submit=True, change_note="Fees")

    compatibility.switch(follows_0_4=not was_on, by=session.author)

    assert session.post("plan", files=files)["items"][0]["verdict"] == verdict


@pytest.mark.slow
def test_cached_files_and_the_consoles_files_follow_the_switch(db, client, tmp_path):
    session = Session("", tmp_path)
    session.approve("base", build_variant(INPUTS["served"]["read-without-retries"]))
    readers = {"/api/v1/monitoring/alertmanager": session.person, "/api/v1/settings/base/as/p-retry": session.service}
    etags = {url: reader.get(url)["ETag"] for url, reader in readers.items()}

    compatibility.switch(follows_0_4=True, by=session.author)

    for url, reader in readers.items():
        assert reader.get(url, headers={"If-None-Match": etags[url]}).status_code == 200
    client.force_login(session.author)
    assert "for compatibility with 0.4.0" in client.get("/integrations/base/libraries/p-retry/").text
    assert "if the differences say “for compatibility with 0.4.0”" in client.get(PAGE).text


def test_only_an_administrator_switches_the_defaults_of_0_6(client, ada, ann):
    page = "/organisation/earlier-defaults/"
    client.force_login(ann)
    assert client.post(f"{page}on/").status_code == 403
    client.force_login(ada)
    assert "These defaults are on." in client.post(f"{page}on/", follow=True).text
    assert "These defaults are off." in client.post(f"{page}off/", follow=True).text
    events = Event.objects.filter(kind="organisation.compatibility_changed").order_by("pk")
    assert [json.loads(event.data)["after"] for event in events] == [{"follows_0_6": True}, {"follows_0_6": False}]


def list_offered_pages(person):
    browser = sign_in(person)
    settings_page = browser.get("/organisation/").text
    palette = browser.get("/search/", {"q": "older"}, headers={"HX-Request": "true", "HX-Target": "jump-found"}).text
    pages = [name for name in ("compatibility", "earlier-defaults") if f"/organisation/{name}/" in settings_page]
    assert pages == [name for name in ("compatibility", "earlier-defaults") if f"/organisation/{name}/" in palette]
    return pages


@pytest.mark.parametrize(
    ("first_later_migration", "expected"),
    [("0091", ["compatibility", "earlier-defaults"]), ("0105", ["earlier-defaults"]), ("0127", []), ("9999", [])],
)
def test_switches_are_offered_to_installations_that_ran_their_release(approved, ada, first_later_migration, expected):
    with database.as_owner() as cursor:
        cursor.execute(
            "UPDATE django_migrations SET applied = %s WHERE name >= %s", [timezone.now(), first_later_migration]
        )
    assert list_offered_pages(ada) == expected


def test_a_new_installation_shows_a_switch_only_while_it_is_on(approved, ada):
    browser = sign_in(ada)
    assert browser.get("/organisation/earlier-defaults/").status_code == 200
    browser.post("/organisation/earlier-defaults/on/")
    assert list_offered_pages(ada) == ["earlier-defaults"]
    browser.post("/organisation/earlier-defaults/off/")
    browser.post("/organisation/compatibility/on/")
    assert list_offered_pages(ada) == ["compatibility"]
