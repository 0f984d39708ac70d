"""The limits of external users, at the level of queries."""

from contextlib import contextmanager
from dataclasses import asdict, replace

import pytest
from django.db import connection, transaction
from django.db.models import Count

from registry.access import scoping
from registry.access.scoping import findings, tables
from registry.authoring import integrations, labels
from registry.design.record.findings import Finding, RelatedPlace, Severity
from registry.models import Integration, Membership, Notice, Person, Revision
from registry.review import threads
from tests import sample_data
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, SCRIPT, OpenBlock, PlainForm


@pytest.fixture
def erik(catalog, integration):
    """An external architect in the consumer team."""
    person = sample_data.create_person("erik", "Erik Extern", group="architects")
    person.is_external = True
    person.save()
    Membership.objects.create(person=person, team=catalog.teams["checkout"])
    return person


@pytest.fixture
def foreign(integration, ann):
    return integrations.create(name="Payroll", slug="payroll", by=ann)


@contextmanager
def request_of(person):
    with scoping.Scope().activate():
        scoping.admit(person)
        yield


def list_slugs():
    return list(Integration.objects.values_list("slug", flat=True))


def test_every_table_has_a_rule():
    """Give a new table a foreign key that leads to an integration, or a line in registry/access/scoping/tables.py."""
    ruled = tables.CONDITIONS | tables.QUERIES
    assert [
        model
        for model in tables.list_limited_models()
        if not (model._meta.db_table in ruled or tables.build_condition(model))
    ] == []


@pytest.mark.slow
def test_an_external_user_without_a_team_sees_only_the_platform_team_and_environments(approved, erik):
    erik.memberships.all().delete()
    with request_of(erik):
        filled = {model.__name__ for model in tables.list_limited_models() if model._default_manager.first()}
    assert filled == {"Team", "Membership", "SearchEntry", "SearchWord"}


def test_joins_totals_and_handwritten_sql_are_limited(erik, foreign, ann):
    with request_of(erik), connection.cursor() as cursor:
        assert list_slugs() == ["orders-to-payments"]
        assert Revision.objects.count() == 1
        assert [vars(row)["n"] for row in Integration.objects.annotate(n=Count("revisions"))] == [1]
        assert not Person.objects.filter(pk__in=Revision.objects.filter(integration=foreign).values("created_by"))
        cursor.execute("WITH RECURSIVE every AS (SELECT slug FROM registry_integration) SELECT * FROM every")
        assert cursor.fetchall() == [("orders-to-payments",)]
    assert list_slugs() == ["orders-to-payments", "payroll"]


def test_a_transaction_sees_all_rows_from_its_first_lock_to_its_end(erik, foreign, integration):
    with request_of(erik):
        with transaction.atomic():
            assert "payroll" not in list_slugs()
            Integration.objects.select_for_update().get(pk=integration.pk)
            assert "payroll" in list_slugs()
        with transaction.atomic():
            assert "payroll" not in list_slugs()
        Person.objects.filter(pk=erik.pk).update(wants_mail=False)
        assert "payroll" not in list_slugs()


def test_an_auditor_from_another_company_sees_everything(erik, foreign):
    erik.groups.add(sample_data.get_group("auditors"))
    with request_of(erik):
        assert "payroll" in list_slugs()


def test_external_architect_sees_integrations_they_create(erik, foreign):
    with request_of(erik):
        integrations.create(name="Mine", slug="mine", by=erik)
        assert list_slugs() == ["mine", "orders-to-payments"]


def test_a_bulk_change_neither_changes_nor_names_foreign_integrations(erik, foreign, integration):
    with request_of(erik):
        outcome = labels.set_owner([foreign.pk, integration.pk], erik, by=erik)
        assert (outcome.changed, outcome.refused, list_slugs()) == (1, [], ["orders-to-payments"])


def test_findings_about_foreign_integrations_are_redacted(erik, foreign):
    own_finding, other = (
        Finding("chain-retries", Severity.WARNING, "contracts", slug, slug, (RelatedPlace(slug, "0.1", "draft", ""),))
        for slug in ("orders-to-payments", "payroll")
    )
    stored = {"message": "payroll", "mend": "payroll", "others": [asdict(other.others[0])]}
    assert scoping.redact([own_finding, other]) == [own_finding, other]
    with request_of(erik):
        hidden = Finding("chain-retries", Severity.WARNING, "contracts", findings.MESSAGE, findings.FIX)
        assert scoping.redact([own_finding, other]) == [own_finding, hidden]
        assert scoping.redact([replace(own_finding, others=own_finding.others * 8)]) == [hidden]
        assert scoping.redact_stored([stored]) == [{"message": findings.MESSAGE, "mend": findings.FIX, "others": []}]


def test_cached_results_are_kept_apart(erik, ann):
    with request_of(ann):
        shared = scoping.build_cache_key("map")
    with request_of(erik):
        assert scoping.build_cache_key("map") != shared == "map"


@pytest.mark.slow
def test_an_external_lead_gives_the_last_signature(review, sign, cora, client):
    sign(review, "author", "provider_lead", "platform", "approver")
    Person.objects.filter(pk=cora.pk).update(is_external=True)
    client.force_login(cora)
    assert client.get("/integrations/orders-to-payments/review/").status_code == 200
    form = {"password": "cora", "review": review.pk, "seen": review.content_hash}
    form["meaning"] = review.get_meaning("consumer_lead")
    assert client.post("/integrations/orders-to-payments/review/sign/consumer_lead/", form).status_code == 302
    assert Integration.objects.get().releases.count() == 3


def test_after_leaving_the_team_an_external_user_gets_no_notices(review, erik, ann):
    thread = threads.open_thread(review.revision, path="", text="Why?", by=erik)
    threads.reply(thread, text="Because.", by=ann)
    erik.memberships.all().delete()
    threads.reply(thread, text="And another thing.", by=ann)
    assert [notice.text.splitlines()[-1] for notice in Notice.objects.filter(person=erik)] == ["Because."]


@pytest.mark.slow
@pytest.mark.parametrize("open_block", [OpenBlock, PlainForm])
def test_external_architect_removing_own_team_saves_edit_and_loses_access(erik, open_block):
    block = open_block(erik, "parties")
    block.save({"parties.0.team": block.fields["parties.1.team"]})
    assert block.status == 200
    assert [party.team for party in Revision.objects.get().record.parties] == ["payments", "payments"]
    assert block.client.get(DESIGN).status_code == 404


@pytest.mark.slow
def test_a_script_of_an_external_architect_reaches_no_foreign_block(erik, foreign):
    client, url = sign_in(erik), "/integrations/payroll/design/"
    for action in ("comment", "names", "history"):
        assert client.get(f"{url}{action}/", headers=SCRIPT).status_code == 404
    for action in (
        "save",
        "add",
        "insert",
        "repair",
        "take",
        "tick",
        "metric",
        "undo",
        "redo",
        "edits",
        "restore",
    ):
        assert client.post(f"{url}{action}/", headers=SCRIPT).status_code == 404


@pytest.mark.slow
def test_an_external_architect_cannot_copy_a_foreign_record(erik, foreign):
    client, copy = sign_in(erik), {"name": "Copy", "start": "copy"}
    assert client.post("/integrations/new/", copy | {"copy": "payroll"}).status_code != 302
    assert client.post("/integrations/new/", copy | {"copy": "orders-to-payments"}).status_code == 302
