"""What the compatibility switches decided stays, and administrators hear once what changes."""

from importlib import import_module

import pytest
from django.core.management import call_command
from django.db import IntegrityError
from model_bakery import baker

from registry.authoring import house_rules, verdicts
from registry.models import Broker, DeadLetterSource, Notice, OutboxMessage, Review, Revision, to_version
from registry.operations import upgrade_notices
from tests import database, sample_data
from tests.console.browsing import sign_in, text
from tests.monitoring.alerting import versions

MIGRATION = import_module("registry.migrations.0171_without_switches")
FEW_RETRIES = {"each": "contracts", "require": {"policy.retry.max_retries": {"max": 3}}}
NO_BETA = {"each": "contracts", "require": {"provider": {"none_of": ["beta"]}}}


def run_migration(*, follows_0_4=False, follows_0_6=False, are_rules_binding=False, removing_source_id=0):
    with database.with_dropped_column("registry_deadlettersource", "removes_mapped_fields", "bool") as cursor:
        cursor.execute("UPDATE registry_deadlettersource SET removes_mapped_fields = (id = %s)", [removing_source_id])
        cursor.execute(
            "CREATE TABLE registry_compatibility (follows_0_4 bool, follows_0_6 bool, has_binding_wider_checks bool)"
        )
        switches = [follows_0_4, follows_0_6, are_rules_binding]
        cursor.execute("INSERT INTO registry_compatibility VALUES (%s, %s, %s)", switches)
        for operation in MIGRATION.Migration.operations:
            cursor.execute(operation.sql)


def read_notice(**switches):
    run_migration(**switches)
    upgrade_notices.announce_removed_switches()
    return "".join(Notice.objects.filter(kind=upgrade_notices.KIND).values_list("text", flat=True))


def build_document(*conditions):
    document = versions.Design(error_team="").build_document()
    routes = [{"condition": condition, "channel": "slack", "target": "#shop"} for condition in conditions]
    document["monitoring"]["alert_routes"] = routes
    return document


@pytest.mark.slow
def test_migrate_tells_administrators_once_which_routes_cover_less(approved, ada, ann, sign):
    versions.approve(build_document("Breaker", "Consumer lag"), ann, sign)
    versions.require_promotion()
    document = build_document("Breaker", "DLQ depth > 0", "Anything")
    listed_route = {"condition": "Latency", "channel": "slack", "target": "#shop", "alerts": ["no alerts"]}
    document["monitoring"]["alert_routes"].append(listed_route)
    versions.approve(document, ann, sign)
    run_migration(follows_0_4=True)

    for _ in range(2):
        call_command("migrate", verbosity=0)

    notice = Notice.objects.get(kind=upgrade_notices.KIND)
    route_lines = [line for line in notice.text.splitlines() if line.startswith("- ")]
    assert notice.person == ada
    assert route_lines == [
        "- orders-to-payments: “DLQ depth > 0” to Slack #shop",
        "- orders-to-payments: “Consumer lag” to Slack #shop",
    ]
    assert OutboxMessage.objects.filter(payload__kind=upgrade_notices.KIND, payload__to=ada.email).count() == 1
    browser = sign_in(ada)
    assert "“Consumer lag” to Slack #shop" in text(browser.get("/"))
    assert browser.get(notice.url).status_code == 200


@pytest.mark.parametrize(
    ("switches", "releases"), [({}, []), ({"follows_0_4": True}, ["0.4.0"]), ({"follows_0_6": True}, ["0.6.0"])]
)
def test_the_notice_names_the_switches_that_were_on(ada, switches, releases):
    notice_text = read_notice(**switches)
    assert [release for release in ("0.4.0", "0.6.0") if release in notice_text] == releases
    assert Notice.objects.filter(kind=upgrade_notices.KIND).count() == len(releases)


@pytest.mark.parametrize(
    ("rule", "were_binding", "is_named"),
    [
        (FEW_RETRIES, False, True),
        (FEW_RETRIES, True, False),
        (FEW_RETRIES | {"severity": "suggestion"}, False, False),
        (NO_BETA, False, False),
    ],
)
def test_the_notice_names_the_house_rules_that_bind_more(ada, rule, were_binding, is_named):
    house_rules.save("ours", rule, by=ada)
    assert ("“ours”" in read_notice(are_rules_binding=were_binding)) == is_named


@pytest.mark.parametrize(
    ("mapping", "removed_names"),
    [
        ({"stack_header": "$.stack", "failed_at_header": "at"}, ["tries", "$.at", "$.stack"]),
        ({"attempts_header": "$.tries", "error_class_header": "e", "error_message_header": "$.e"}, ["tries", "$.e"]),
        ({"origin_header": "$.origin", "consumer_header": "group", "id_header": "failed_id"}, ["tries"]),
        ({"origin_header": "Original_topic", "consumer_header": "dlq"}, ["tries", "$.Original_topic", "$.dlq"]),
        ({"stack_header": "s" * 200}, ["tries", "s" * 200]),
    ],
)
def test_mapped_fields_move_to_the_removed_headers(ada, catalog, mapping, removed_names):
    fields = {"team": catalog.teams["payments"], "removed_headers": ["tries"], **mapping}
    broker = baker.make(Broker, slug="streams", kind="redis-streams", environment=catalog.environments["production"])
    old_source, other_source = (
        baker.make(DeadLetterSource, broker=broker, place=place, **fields) for place in ("old.dead", "other.dead")
    )

    notice_text = read_notice(removing_source_id=old_source.pk)

    old_source.refresh_from_db()
    other_source.refresh_from_db()
    assert (sorted(old_source.removed_headers), other_source.removed_headers) == (sorted(removed_names), ["tries"])
    assert "old.dead" in notice_text and "other.dead" not in notice_text


@pytest.mark.slow
@pytest.mark.parametrize(("was_on", "verdict"), [(True, "harmless"), (False, "not_compared")])
def test_an_old_review_keeps_its_verdict_and_its_signatures(approved, ann, sign, was_on, verdict):
    revisions = []
    for example in ('{"id": 1}', '{"id": 1, "fee": 2}'):
        document = sample_data.build_document()
        document["contracts"][0]["operations"][0]["responses"][0]["body_example"] = example
        revisions.append(versions.approve(document, ann, sign))

    run_migration(follows_0_4=was_on)

    old, new = (to_version(Revision.objects.get(pk=revision.pk)) for revision in revisions)
    assert verdicts.judge(old, new).name == verdict
    call_command("verify", "--all")
    with pytest.raises(IntegrityError, match="review_is_frozen"):
        Review.objects.update(accepts_extended_examples=False)
