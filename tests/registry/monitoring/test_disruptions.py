"""What the owners hear is judged by the calls that the test's own services made, minute by minute."""

import json
from collections import Counter
from dataclasses import replace
from datetime import timedelta
from random import Random

import pytest
from django.utils import timezone
from model_bakery import baker

from registry import tasks
from registry.authoring import integrations, lifecycle
from registry.dead_letters.brokers import BrokerMessage
from registry.models import (
    Alertmanager,
    DeadLetterSource,
    Delivery,
    Disruption,
    DisruptionWatch,
    Environment,
    Event,
    Membership,
    Notice,
    Person,
    SyntheticCheck,
    System,
    Webhook,
)
from registry.monitoring import outages, synthetic_runs
from registry.monitoring.disruptions import announcing
from registry.monitoring.probes import Result
from registry.monitoring.rendering.routing_tree import parse_routes
from registry.notifications import outbox
from registry.releases import instances, overrides
from registry.releases.instances import Breaker, Counters, IntegrationReport
from tests import letters, sample_data, states
from tests.console.browsing import sign_in
from tests.monitoring.alerting import versions
from tests.queries import QueryLimit
from tests.reporting import SLUG
from tests.telemetry import Calls, observe

pytestmark = pytest.mark.slow
GOOD, BAD, IDLE = (100, 0), (100, 100), (0, 0)
BROKEN, RECOVERED = "Broken: Payment Service in Production", "Recovered: Payment Service in Production"


class Fleet:
    """Reports once a minute, moves the clock, and runs the task."""

    def __init__(self):
        self.now = self.started_at = timezone.now().replace(second=10) + timedelta(minutes=1)
        self.totals: Counter[tuple[str, str]] = Counter()

    def run(self, minutes, orders=None, environment="production", **others):
        """Let these minutes pass. Each integration that is given reports its (calls, failures) once a minute."""
        for _ in range(minutes):
            self.now += timedelta(minutes=1)
            for slug, (calls, failures) in (others | ({SLUG: orders} if orders else {})).items():
                self.totals.update({(slug, "calls"): calls, (slug, "failures"): failures})
                self.report(slug, environment)
            tasks.announce_disruptions()

    def report(self, slug, environment):
        counters = {"payments-api": Counters(self.totals[slug, "calls"], self.totals[slug, "failures"])}
        breakers = {"payments-api": Breaker("closed", self.started_at)}
        instances.report(
            system=System.objects.get(slug="order-service"),
            environment=Environment.objects.get(slug=environment),
            instance=slug,
            sdk="x",
            started_at=self.started_at,
            integrations={slug: IntegrationReport(release=1, counters=counters, breakers=breakers)},
            features=frozenset(),
            now=self.now,
        )

    def skip(self, minutes):
        self.now += timedelta(minutes=minutes)
        self.run(1)


@pytest.fixture
def fleet(approved, monkeypatch):
    fleet = Fleet()
    monkeypatch.setattr(timezone, "now", lambda: fleet.now)
    fleet.run(1)
    return fleet


@pytest.fixture
def approve(ann, sign):
    def approve(slug, owner=None):
        integration = integrations.create(name=slug.title(), slug=slug, document=sample_data.build_document(), by=ann)
        assert integration.current
        integration = states.approve(states.submit(integration.current, by=ann), sign)
        integration.owner = owner
        integration.save(update_fields=("owner",))

    return approve


def list_notices(person, field="title"):
    notices = Notice.objects.filter(person=person, kind__regex=r"^(contract|check|source)\.")
    return list(notices.order_by("pk").values_list(field, flat=True))


@pytest.mark.long("monitoring")
def test_the_teams_hear_of_an_outage_and_of_its_end(fleet, cora, paul, mia, ivy, mailoutbox):
    Person.objects.filter(pk=paul.pk).update(wants_mail=False)
    Person.objects.filter(pk=mia.pk).update(news_mail=Person.NewsMail.DAILY)
    fleet.run(2, GOOD)
    outbox.deliver()
    fleet.run(3, BAD)
    outbox.deliver()
    assert sign_in(cora).get("/problems/").context["cards"]
    mails = {mail.to[0]: mail.body for mail in mailoutbox if BROKEN in mail.subject}
    assert mails.keys() - {"ann@example.com"} == {cora.email, mia.email}
    assert "Orders to payments, payments-api: 100 of the latest 100 calls failed." in mails[cora.email]
    fleet.run(15, GOOD)
    assert list_notices(cora) == [BROKEN]
    fleet.run(1, GOOD)
    assert [list_notices(person) for person in (cora, paul, mia, ivy)] == [[BROKEN, RECOVERED]] * 3 + [[]]
    assert not Disruption.objects.exists()


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("seed", range(3))
def test_any_course_of_two_contracts_is_told_as_it_happened(fleet, approve, paul, seed):
    approve("refunds")
    random = Random(seed)
    expected: list[str] = []
    for _ in range(4):
        for _ in range(random.randint(1, 3)):
            orders, refunds = random.choice([(BAD, GOOD), (GOOD, BAD), (BAD, BAD)])
            fleet.run(1, orders, refunds=refunds)
        if expected[-1:] != [BROKEN]:
            expected.append(BROKEN)
        good_minutes = random.choice([2, 14, 17])
        fleet.run(good_minutes, GOOD, refunds=GOOD)
        if good_minutes > 15:
            expected.append(RECOVERED)
        assert list_notices(paul) == expected


@pytest.mark.long("sweeps")
@pytest.mark.parametrize(("good_minutes", "then"), [(0, None), (13, None), (0, IDLE), (2, IDLE), (0, (100, 7))])
def test_no_recovery_is_told_without_good_calls(fleet, cora, good_minutes, then):
    fleet.run(2, BAD)
    fleet.run(good_minutes, GOOD)
    fleet.run(23, then)
    assert list_notices(cora) == [BROKEN]


@pytest.mark.long("monitoring")
def test_minutes_in_which_the_registry_was_down_are_not_calm(fleet, cora):
    fleet.run(2, BAD)
    fleet.run(2, GOOD)
    fleet.now += timedelta(minutes=20)
    fleet.run(2, GOOD)
    assert list_notices(cora) == [BROKEN]


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("stopped_minutes", [0, 3, 6, 90, 3_000])
@pytest.mark.parametrize("late_minutes", [0, 2])
def test_recovered_follows_however_long_the_worker_was_stopped(
    fleet, approve, cora, mailoutbox, stopped_minutes, late_minutes
):
    """`late_minutes` pass before the second caller calls again."""
    approve("refunds")
    fleet.run(2, BAD, refunds=BAD)
    outbox.deliver()
    fleet.now += timedelta(minutes=stopped_minutes)
    fleet.run(late_minutes, GOOD)
    fleet.run(22, GOOD, refunds=GOOD)
    outbox.deliver()
    assert list_notices(cora) == [BROKEN, RECOVERED]
    [recovery] = [mail for mail in mailoutbox if mail.to == [cora.email] and RECOVERED in mail.subject]
    assert "Refunds" in recovery.body and "Orders to payments" in recovery.body
    assert Event.objects.filter(kind="contract.recovered").count() == 2


@pytest.mark.long("monitoring")
def test_telemetry_is_enough_and_its_loss_is_no_recovery(fleet, cora):
    observe(Calls(failure_share=1), minutes_ago=(2, 1, 0))
    fleet.run(23)
    assert list_notices(cora) == [BROKEN]
    for _ in range(11):
        observe(Calls())
        fleet.run(2)
    assert list_notices(cora) == [BROKEN, RECOVERED]


@pytest.mark.long("monitoring")
def test_each_person_hears_of_their_own_part(fleet, approve, paul, mallory):
    approve("refunds", owner=mallory)
    fleet.run(2, BAD, refunds=GOOD)
    assert list_notices(mallory) == []
    fleet.run(1, BAD, refunds=BAD)
    fleet.run(16, BAD, refunds=GOOD)
    assert (list_notices(paul), list_notices(mallory)) == ([BROKEN], [BROKEN, RECOVERED])
    assert "Orders" not in str(list_notices(mallory, "text"))
    fleet.skip(60)
    assert list_notices(paul) == [BROKEN, "Partly recovered: Payment Service in Production"]
    assert "Orders to payments, payments-api: No recovery was seen." in list_notices(paul, "text")[1]
    fleet.run(2, BAD)
    assert list_notices(paul)[2:] == [BROKEN]


@pytest.mark.long("monitoring")
def test_a_contract_that_stays_broken_hides_no_later_outage(fleet, approve, paul):
    approve("refunds")
    fleet.run(2, BAD)
    fleet.now += timedelta(hours=7)
    fleet.run(2, BAD, refunds=GOOD)
    assert list_notices(paul) == [BROKEN]
    fleet.run(1, BAD, refunds=BAD)
    assert list_notices(paul) == [BROKEN, BROKEN]


def test_an_external_user_hears_nothing_after_leaving(fleet, approve, mia, cora, mailoutbox):
    approve("refunds")
    Person.objects.filter(pk=mia.pk).update(is_external=True)
    fleet.run(1, BAD, refunds=BAD)
    assert (list_notices(mia, "url"), list_notices(cora, "url")) == ([f"/integrations/{SLUG}/"], ["/problems/"])
    assert "Refunds" not in list_notices(mia, "text")[0]
    Membership.objects.filter(person=mia).delete()
    fleet.run(16, GOOD, refunds=GOOD)
    outbox.deliver()
    assert (list_notices(mia), list_notices(cora)) == ([BROKEN], [BROKEN, RECOVERED])
    assert [mia.email] not in [mail.to for mail in mailoutbox]


@pytest.mark.parametrize(("is_external", "titles"), [(False, [BROKEN]), (True, [])])
def test_the_creator_stands_in_if_they_may_see_the_record(fleet, approved, ann, is_external, titles):
    Membership.objects.all().delete()
    approved.owner = None
    approved.save(update_fields=("owner",))
    Person.objects.filter(pk=ann.pk).update(is_external=is_external)
    fleet.run(2, BAD)
    assert list_notices(ann) == titles


def test_staging_tells_nobody(fleet, cora):
    fleet.run(2, BAD, environment="staging")
    assert outages.list_unhealthy_callers() and list_notices(cora) == []


def test_retiring_is_no_recovery(fleet, approved, ann, cora):
    fleet.run(2, BAD)
    lifecycle.deprecate(approved, by=ann)
    lifecycle.retire(approved, by=ann, reason="Replaced")
    fleet.run(1)
    assert list_notices(cora) == [BROKEN] and not Disruption.objects.exists()


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("good_minutes", "silent_minutes"), [(16, 0), (0, 61)])
def test_an_upgrade_tells_no_backlog(fleet, cora, good_minutes, silent_minutes):
    DisruptionWatch.objects.all().delete()
    fleet.run(3, BAD)
    fleet.run(good_minutes, GOOD)
    fleet.skip(silent_minutes)
    assert list_notices(cora) == [] and not Event.objects.filter(kind__startswith="contract.").exists()
    fleet.run(2, BAD)
    assert list_notices(cora) == [BROKEN]


@pytest.mark.long("monitoring")
def test_a_check_shares_the_outage_and_has_to_pass_again_later(fleet, approved, catalog, cora):
    place = {"integration": approved, "environment": catalog.environments["production"], "contract": "payments-api"}
    check = baker.make(SyntheticCheck, **place, due_at=fleet.now + timedelta(minutes=20), started_by=cora)
    synthetic_runs._store(check, Result(1, "It answered 503."))
    fleet.run(1, GOOD)
    fleet.run(1, BAD)
    synthetic_runs._store(check, Result(1, ""))
    fleet.run(17, GOOD)
    assert list_notices(cora) == ["Check failed: Payment Service in Production"]
    synthetic_runs._store(check, Result(1, ""))
    fleet.run(1, GOOD)
    assert list_notices(cora)[1:] == [RECOVERED]
    assert Event.objects.filter(kind__startswith="check.").count() == 2


@pytest.mark.long("monitoring")
def test_only_a_quiet_queue_tells_of_new_dead_letters(fleet, approved, catalog, cora):
    source = letters.create_source(approved, letters.create_broker(catalog.environments["production"]), by=cora)
    counts = []
    for number, quiet_minutes in enumerate((0, 0, 30, 50, 61), 1):
        if quiet_minutes:
            fleet.skip(quiet_minutes)
        letters.collect(source, BrokerMessage(f"{number}-0", b'{"card": %d}' % number))
        fleet.run(1)
        counts.append(len(list_notices(cora)))
    assert counts == [0, 1, 1, 1, 2]
    for notice, waiting in zip(list_notices(cora, "text"), (2, 5), strict=True):
        assert notice.startswith(f"Orders to payments, {source.place}: 1 dead letter arrived. {waiting} waiting.")


@pytest.mark.slow
def test_a_teams_counted_queue_tells_that_team_and_its_chat(fleet, catalog, cora, paul, mia, mailoutbox):
    Person.objects.filter(pk=mia.pk).update(is_external=True)
    chat = {"format": "slack", "sealed_url": "x", "kinds": ["source.letters_arrived"], "created_by": cora}
    for team in ("checkout", "payments"):
        baker.make(Webhook, team=team, **chat)
    broker = letters.create_broker(catalog.environments["production"])
    source = letters.create_source(None, broker, team=catalog.teams["checkout"], topic="", place="dead")
    for depth in (None, 40, 43, 45, *[0] * 17, 2):
        DeadLetterSource.objects.update(depth=depth, looked_at=fleet.now)
        fleet.run(1)
    assert list_notices(mia, "text") == [
        "Checkout, dead: 3 dead letters arrived. 43 waiting.",
        "Checkout, dead: 2 dead letters arrived. 2 waiting.",
    ]
    assert list_notices(paul) == []
    assert [delivery.webhook.team for delivery in Delivery.objects.all()] == ["checkout"] * 2
    body = Delivery.objects.latest("pk").body
    assert "waiting" not in body
    assert "2 dead letters arrived" in body and f"/dead-letters/{source.pk}/" in body
    Membership.objects.filter(person=mia).delete()
    fleet.run(1)
    outbox.deliver()
    assert {mail.to[0] for mail in mailoutbox if "dead letters arrived" in mail.body} == {cora.email}


@pytest.mark.long("monitoring")
def test_only_webhooks_that_ask_get_the_events(fleet, cora):
    baker.make(Webhook, kinds=["check.failed", "check.recovered", "override.begun"], created_by=cora)
    baker.make(Webhook, kinds=["contract.broken", "contract.recovered"], team="payments", created_by=cora)
    fleet.run(3, BAD)
    fleet.run(17, GOOD)
    broken, recovered = (json.loads(delivery.body) for delivery in Delivery.objects.order_by("pk"))
    assert (broken["type"], recovered["type"]) == ("registry.contract.broken", "registry.contract.recovered")
    assert (broken["data"]["provider"], broken["data"]["environment"]) == ("payment-service", "production")


@pytest.mark.long("monitoring")
def test_a_run_that_fails_is_made_up_for_once(fleet, cora, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(outbox, "put", lambda *_: 1 / 0)
        with pytest.raises(ZeroDivisionError):
            fleet.run(1, BAD)
    fleet.run(2, BAD)
    assert list_notices(cora) == [BROKEN] and Event.objects.filter(kind="contract.broken").count() == 1


@pytest.mark.long("monitoring")
def test_more_failures_than_a_page_lists_need_no_more_queries(fleet, approve, monkeypatch):
    monkeypatch.setattr(outages, "MAX_INTEGRATIONS", 1)
    limit = QueryLimit(20 + 6 * len(announcing.KINDS), lookups=len(announcing.KINDS))
    for slugs in ((), ("refunds", "cards", "payouts")):
        for slug in slugs:
            approve(slug)
        fleet.run(1, BAD, **dict.fromkeys(slugs, BAD))
        with limit:
            announcing.announce()
    assert Disruption.objects.count() == 4


@pytest.mark.long("monitoring")
def test_calls_above_the_signed_level_are_only_better(fleet, cora, ann, sign):
    versions.approve(sample_data.build_document(sla={"error_rate_percent": "0.1"}), ann, sign)
    fleet.run(2, BAD)
    fleet.run(16, (100, 4))
    assert list_notices(cora) == [BROKEN, "Better, but above the signed level: Payment Service in Production"]
    assert "calls failed. At most 0.1 % are signed." in list_notices(cora, "text")[1]
    assert Event.objects.filter(kind="contract.recovered").count() == 1


def test_only_colleagues_hear_why_a_breaker_is_forced_open(fleet, approved, catalog, oncall, cora, mia):
    Person.objects.filter(pk=mia.pk).update(is_external=True)
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    overrides.begin(approved, catalog.environments["production"], patch=patch, reason="Planned", minutes=30, by=oncall)
    fleet.run(1, BAD)
    assert ["Planned" in list_notices(person, "text")[0] for person in (cora, mia)] == [True, False]
    assert "Planned" not in str(Event.objects.get(kind="contract.broken").details)


def test_an_error_in_one_kind_stops_no_other_and_forgets_nothing(fleet, cora, monkeypatch):
    kinds = announcing.KINDS
    for name in ("files", "calls", ""):
        damaged = [replace(kind, read=lambda *_: [][0]) if kind.name == name else kind for kind in kinds]
        monkeypatch.setattr(announcing, "KINDS", damaged)
        fleet.run(1, BAD)
        assert list_notices(cora) == [BROKEN]


@pytest.mark.parametrize(("silenced", "is_named"), [(SLUG, True), ("another", False)])
def test_a_silence_of_the_integration_is_named(fleet, catalog, cora, silenced, is_named):
    silences = [[[["integration", "=", silenced]], (fleet.now + timedelta(hours=1)).isoformat()]]
    baker.make(
        Alertmanager,
        environment=catalog.environments["production"],
        read_at=fleet.now,
        silences=silences,
        common_routes=parse_routes({"route": {"receiver": "none"}, "receivers": [{"name": "none"}]})[""],
    )
    fleet.run(1, BAD)
    assert ("A silence mutes" in list_notices(cora, "text")[0]) == is_named
