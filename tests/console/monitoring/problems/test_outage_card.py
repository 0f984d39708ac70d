"""An outage's card and its mail say the same, and the callers' other problems stay in sight."""

import json
from datetime import timedelta

import pytest
from django.utils import timezone
from model_bakery import baker

from registry import tasks
from registry.authoring import integrations
from registry.catalog import entries
from registry.models import Alert, Delivery, Notice, Organisation, Person, ReviewMode, Webhook
from registry.notifications import outbox
from registry.releases import overrides
from registry.releases.instances import Breaker, Counters
from tests import sample_data, states
from tests.console.browsing import sign_in, text
from tests.console.marks import read, read_rows
from tests.console.monitoring.problems.firing import create_alert
from tests.registry.releases.live_steps import approve_next
from tests.reporting import SLUG, report_minutes, send_report

pytestmark = pytest.mark.slow
PAGES = ("/problems/", f"/integrations/{SLUG}/", f"/integrations/{SLUG}/live/")


@pytest.fixture
def break_provider(approved, monkeypatch):
    """Two good minutes, and then one in which 60 calls fail and 40 are blocked. Returns the last minute."""
    times = [timezone.now() + timedelta(seconds=1)]
    monkeypatch.setattr(timezone, "now", lambda: times[-1])

    def run():
        for calls, failures, rejected in ((0, 0, 0), (100, 0, 0), (200, 0, 0), (260, 60, 40)):
            times.append(times[-1] + timedelta(minutes=1))
            send_report(
                started_at=times[0],
                counters={"payments-api": Counters(calls, failures, rejected=rejected)},
                breakers={"payments-api": Breaker("open" if failures else "closed", times[-1])},
            )
            tasks.announce_disruptions()
        return times[-1]

    return run


@pytest.mark.long("monitoring")
def test_the_card_names_only_the_alerts_of_its_outage(approved, catalog, oncall):
    report_minutes((100, 100, "open"))
    browser = sign_in(oncall)
    assert read(browser.get("/problems/"), ".outage-alerts") == ["None is reported"]
    breaker_alert = create_alert(approved, "IntegrationCircuitOpen", hours=0)
    create_alert(approved, "IntegrationErrorRate", hours=1, ended=True)
    lag_alert = create_alert(approved, "IntegrationConsumerLag", hours=0)
    of_staging = create_alert(approved, "IntegrationErrorBudget1h", hours=0)
    Alert.objects.filter(pk=of_staging.pk).update(environment=catalog.environments["staging"])
    for path in PAGES:
        page = browser.get(path)
        assert read(page, ".outage-alerts") == ["1 fires"], "no server has confirmed a receiver"
        [card] = read(page, ".outage")
        assert [alert.title in card for alert in (breaker_alert, lag_alert, of_staging)] == [True, False, False]


@pytest.mark.long("monitoring")
def test_the_other_problems_of_a_caller_keep_a_row(approved, catalog, oncall):
    report_minutes((100, 100, "open"))
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
    overrides.begin(approved, catalog.environments["production"], patch=patch, reason="Outage", by=oncall)
    for path in PAGES[:2]:
        page = sign_in(oncall).get(path)
        assert len(read(page, ".outage")) == 1 and read_rows(page, "broken") == []
        assert "An override stops retries" in read_rows(page, "attention")[0]


@pytest.mark.long("monitoring")
def test_the_mail_has_the_words_of_the_card(approved, ann, cora, sign, break_provider, mailoutbox, monkeypatch):
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))
    outbox.deliver()
    started_at = break_provider()
    [card] = read(sign_in(cora).get("/problems/"), ".outage")
    monkeypatch.setattr(timezone, "now", lambda: started_at + timedelta(minutes=5))
    outbox.deliver()
    [mail] = [mail.body for mail in mailoutbox if mail.to == [cora.email] and "Broken" in mail.subject]
    for words in (
        "Calls to Payment Service fail",
        f"{started_at:%H:%M} UTC",
        f"{approved.name} 1.1",
        "payments@example.com",
        "100 of the latest 100 calls failed",
        "40 blocked",
        "pen in 1 of 1 instance",
    ):
        assert words in card and words in mail


@pytest.mark.long("monitoring")
def test_the_webhook_keeps_the_figure_of_five_minutes(cora, break_provider):
    baker.make(Webhook, kinds=["contract.broken"], created_by=cora)
    break_provider()
    event = json.loads(Delivery.objects.get().body)
    assert "Orders to payments, payments-api: 33 % of 300 calls failed. The breaker is open." in event["data"].values()
    assert "Who to call" not in str(event) and "latest" not in str(event)


@pytest.fixture
def onward_release(approved, catalog, ada, ann, paul, sign):
    """The provider has just changed its own calls to a bank, in a record that the caller's team has no part in."""
    entries.save_system(slug="bank", name="Bank", team=catalog.teams["payments"], by=ada)
    document = sample_data.build_document()
    document["contracts"][0] |= {"consumer": "payment-service", "provider": "bank"}
    for party, system in zip(document["parties"], ("payment-service", "bank"), strict=True):
        party |= {"system": system, "team": "payments"}
    Organisation.objects.update_or_create(pk=1, defaults={"review_mode": ReviewMode.ONE_APPROVER})
    onward = integrations.create(name="Secret settlement", slug="settlement", document=document, by=ann)

    def sign_both(review):
        sign(review, "author", "approver")

    onward = states.approve(states.submit(onward.revisions.get(), by=ann), sign_both)
    approve_next(onward, ann, sign_both, lambda policy: policy["timeouts"].update(total_ms=9_000))


def test_external_people_are_not_told_of_other_records(onward_release, cora, paul, break_provider):
    Person.objects.filter(pk=cora.pk).update(is_external=True)
    break_provider()
    for person, is_told in ((paul, True), (cora, False)):
        notice = Notice.objects.get(person=person, kind="contract.broken")
        page = text(sign_in(person).get("/problems/"))
        assert "100 of the latest 100 calls failed" in notice.text and "Nothing was released" not in page
        assert ("Secret settlement" in notice.text) == ("Secret settlement" in page) == is_told
