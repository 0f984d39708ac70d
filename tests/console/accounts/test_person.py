"""A person's page shows all that they hold, and administrators end it there."""

import json
from datetime import timedelta

import pytest
from django.contrib.auth.models import Permission
from django.utils import timezone
from model_bakery import baker

from registry import tasks
from registry.access import permissions
from registry.accounts import delegations, holdings, machines, people, tokens
from registry.accounts.people import Access
from registry.dead_letters.redrives import reports
from registry.models import Event, Membership, Notice, OutboxMessage, Person, RedriveJob, Webhook
from registry.support.errors import Invalid
from server.launching.ports import find_free_port
from tests import letters, sample_data
from tests.api.conftest import make_token_client
from tests.change_sets.steps import deliver_mails
from tests.console.browsing import edit, sign_in, text
from tests.console.document.blocks import parse
from tests.queries import QueryLimit

pytestmark = pytest.mark.slow


def delegate(holder, deputy):
    now = timezone.now()
    delegations.delegate(to=deputy, starts_at=now, ends_at=now + timedelta(days=3), reason="Holiday", by=holder)


def pause_redrive(integration, catalog, by):
    broker = letters.create_broker(catalog.environments["production"])
    return letters.create_paused_redrive(letters.create_source(integration, broker), by=by)


@pytest.fixture
def secrets(review, catalog, ann, ada, cora):
    """Ann holds one thing of almost every kind."""
    people.change_access(ann, Access(frozenset({"administrators", "on-call"}), leads=frozenset({"payments"})), by=ada)
    Person.objects.filter(pk=ann.pk).update(is_superuser=True)
    ann.user_permissions.add(Permission.objects.get(codename="approve_revision"))
    machine = machines.create(username="pipeline", name="Pipeline", owner=ann, access=Access(), by=ada)
    delegate(ann, cora)
    delegate(cora, ann)
    baker.make(Webhook, name="Chat", url="https://chat.example.com/hidden-path", created_by=ann)
    pause_redrive(review.integration, catalog, ann)
    service = {"system": catalog.systems["order-service"], "environment": catalog.environments["production"]}
    return [
        tokens.issue_personal(name="=Laptop", person=ann, by=ann)[1],
        tokens.issue_personal(name="Main branch", person=machine, by=ada)[1],
        tokens.issue_service(name="Orders", **service, by=ann)[1],
        "hidden-path",
    ]


def list_shown_kinds(page):
    return {group["data-kind"] for group in parse(page.content).select("[data-kind]")}


def test_an_auditor_reads_and_exports_everything_without_secrets(secrets, ann):
    client = sign_in(sample_data.create_person("audrey", "Audrey Auditor", group="auditors"))
    page = client.get(f"/people/{ann.pk}/")
    expected = {kind.key for kind in (*holdings.RIGHTS, *holdings.POSSESSIONS)} | {"reviews", "redrives"}
    assert list_shown_kinds(page) == expected
    assert not parse(page.content).select("main form")
    export = client.get("/people/export.json").getvalue().decode()
    assert {row["kind"] for row in json.loads(export) if row["username"] == "ann"} == expected | {"account"}
    assert "'=Laptop" in client.get("/people/export.csv").getvalue().decode()
    listed = [client.get(f"/api/v1/{kind}-tokens").json()["items"] for kind in ("personal", "machine", "service")]
    assert [[token["name"] for token in kind] for kind in listed] == [["=Laptop"], ["Main branch"], ["Orders"]]
    account = client.get("/api/v1/people/ann").json()
    assert (account["is_superuser"], account["permissions"]) == (True, ["approve_revision"])
    assert [secret for secret in secrets if secret[-11:] in f"{page.text}{export}{listed}"] == []


def test_an_administrator_ends_everything_that_a_leaver_has(secrets, ann, ada):
    client, url = sign_in(ada), f"/people/{ann.pk}/"
    assert not parse(client.get(url).content).select("[data-kind=reviews] form, [data-kind=redrives] form")
    assert client.post(f"{url}end/", {"kind": "redrives", "key": RedriveJob.objects.get().pk}).status_code == 403
    page = client.post(f"{url}deactivate/", follow=True)
    for form in reversed(parse(page.content).select("[data-kind] form")):
        count = Event.objects.count()
        client.post(form["action"], {field["name"]: field["value"] for field in form.select("input")})
        assert Event.objects.count() > count, form
    page = client.post(f"{url}end/", {"kind": "tokens", "key": "9" * 30}, follow=True)
    assert "no longer has that" in page.text
    assert list_shown_kinds(page) == {"drafts"}


def test_the_hand_over_names_what_the_page_shows(secrets, ada):
    preview = text(sign_in(ada).get("/reorganise/?kind=leave&subject=ann&target=cora"))
    names = ("Laptop", "Main branch", "Orders (reg_", "Pipeline", "Chat", "for Ann Archer", "orders.events.dead")
    assert [name for name in names if name not in preview] == []


def test_a_lost_device_names_the_tokens_that_still_work(secrets, ann, ada):
    page = sign_in(ada).post(f"/people/{ann.pk}/lost-device/", follow=True)
    names = [entry.text.partition(" (")[0] for entry in parse(page.content).select(".notice li")]
    assert names == ["Orders", "Main branch"]
    assert [make_token_client(secret).get("/api/v1/about").status_code for secret in secrets[:3]] == [401, 200, 200]


@pytest.mark.parametrize(("page", "max_queries"), [("{}/", 52), ("export.csv", 32), ("production/", 15)])
def test_the_queries_do_not_grow_with_what_people_hold(ann, ada, page, max_queries):
    client, limit = sign_in(ada), QueryLimit(max_queries)
    for count in (1, 5):
        for _ in range(count):
            tokens.issue_personal(name="Laptop", person=ann, by=ann)
        with limit:
            assert client.get(f"/people/{page.format(ann.pk)}").getvalue()


def test_a_delegation_says_that_its_delegate_has_left_the_team(catalog, ada, cora, mia):
    delegate(cora, mia)
    people.change_access(mia, Access(), by=ada)
    assert f"Mia Marsh can't sign for {cora.name}" in text(sign_in(cora).get("/account/"))
    for _ in range(2):
        tasks.recheck.run()
    assert Notice.objects.filter(person=cora, kind="delegation.lapsed").count() == 1


def test_a_delegate_who_becomes_an_auditor_cannot_sign(review, ada, cora, mia):
    delegate(cora, mia)
    people.change_access(mia, Access(frozenset({"auditors"}), teams=frozenset({"checkout"})), by=ada)
    assert "Mia Marsh is an auditor" in text(sign_in(cora).get("/account/"))
    assert {offer.reason for offer in permissions.list_role_offers(mia, review)} == {"Auditors can't sign."}


@pytest.mark.parametrize("side", ["holder", "delegate"])
def test_someone_who_returns_is_told_that_their_delegation_has_no_effect(catalog, ada, cora, mia, side):
    person = cora if side == "holder" else mia
    delegate(cora, mia)
    people.change_access(mia, Access(), by=ada)
    for is_active in (False, True):
        people.set_active(person, is_active=is_active, by=ada)
        tasks.recheck.run()
    assert Notice.objects.filter(person=person, kind="delegation.lapsed").count() == 1


def test_a_machine_is_told_that_its_owner_is_deactivated(ann, ada):
    machine = machines.create(username="pipeline", name="Pipeline", owner=ann, access=Access(), by=ada)
    people.set_active(ann, is_active=False, by=ada)
    machine.refresh_from_db()
    with pytest.raises(Invalid, match="the account of ann is deactivated"):
        machines.choose_author(None, by=machine)


@pytest.mark.parametrize("pauses_later", [False, True])
def test_a_leavers_paused_redrive_passes_to_those_on_call(approved, catalog, ada, zoe, oncall, pauses_later):
    leaver = sample_data.create_person("lea", "Lea Leaver", group="on-call")
    job = pause_redrive(approved, catalog, leaver)
    RedriveJob.objects.update(approved_by=zoe, approved_at=timezone.now(), is_question_new=pauses_later)
    people.set_active(leaver, is_active=False, by=ada)
    for _ in range(2):
        reports.send_due()
        tasks.recheck.run()
    told = Notice.objects.filter(kind__startswith="redrive.").values_list("person__username", flat=True)
    assert sorted(told) == ["otto", "zoe"]
    [task] = sign_in(oncall).get("/").context["tasks"]
    assert (task.action, task.url) == ("Decide", f"/dead-letters/redrives/{job.pk}/")
    assert "Lea Leaver no longer has permission to redrive" in text(sign_in(oncall).get(task.url))


def test_a_review_whose_only_lead_becomes_an_auditor_is_a_task_for_administrators(review, ada, paul):
    client = sign_in(ada)
    edit(client, f"/people/{paul.pk}/", {"roles": "auditors", "leads": "payments"})
    tasks.recheck.run()
    [task] = client.get("/").context["tasks"]
    assert "Too few people can sign as provider team lead" in task.text
    assert "can't finish" in text(client.get(task.url))
    assert [paul.email] not in [message.to for message in deliver_mails()]


def test_a_retried_mail_loses_only_what_its_reader_may_no_longer_get(review, ada, cora, paul, settings):
    delegate(cora, paul)
    mailers = settings.MAILERS
    settings.MAILERS = {"default": {"OPTIONS": {"host": "127.0.0.1", "port": find_free_port()}}}
    OutboxMessage.objects.exclude(payload__to=cora.email).delete()
    assert deliver_mails() == []
    settings.MAILERS = mailers
    people.change_access(cora, Access(), by=ada)
    [message] = deliver_mails()
    assert ("signs for you" in message.subject, "Orders to payments" in message.body) == (True, False)


def test_queued_mail_does_not_reach_a_deactivated_person(review, ada, cora, paul):
    people.set_active(cora, is_active=False, by=ada)
    addresses = {message.to[0] for message in deliver_mails()}
    assert (cora.email in addresses, paul.email in addresses) == (False, True)


def test_the_page_names_the_reviews_that_wait_for_the_person(review, ada, cora, sign):
    def read_waiting():
        page = parse(sign_in(ada).get(f"/people/{cora.pk}/").content)
        rows = page.select("[aria-labelledby=signatures] li > div:first-child")
        return [row.get_text(" ", strip=True) for row in rows]

    assert read_waiting() == ["Orders to payments 0.1 No one can sign instead"]
    deputy = Person.objects.create(username="deputy")
    Membership.objects.create(person=deputy, team=cora.memberships.get().team, is_lead=True)
    assert read_waiting() == ["Orders to payments 0.1"]
    sign(review)
    assert read_waiting() == []
