"""A redrive's page says what the group that failed has in its table, whatever another group does."""

from contextlib import ExitStack, closing
from urllib.parse import urlsplit
from uuid import uuid4

import pytest
from integration_registry import Registry

from registry.accounts import tokens
from registry.authoring import integrations
from registry.dead_letters.redrives.route import load_route
from registry.models import DeadLetter, Environment
from tests import letters
from tests.console.browsing import sign_in, text
from tests.registry.dead_letters.brokers import on_call, servers
from tests.registry.dead_letters.brokers.two_groups import Exchange, Group, Stream
from tests.registry.dead_letters.redrives import redriving

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]


@pytest.fixture
def broker(kind, urls):
    topic = f"pay{uuid4().hex[:8]}"
    url = urls[None] if kind == "redis" else urls[servers.run_managed_rabbitmq][0]
    with closing(Stream(url, topic) if kind == "redis" else Exchange(url, topic, kind)) as broker:
        yield broker


@pytest.fixture
def integration(transactional_db, catalog, ann, broker):
    document = redriving.build_document(broker.topic)
    retry = {"max_retries": 1, "strategy": "explicit", "delays_ms": [20]}
    document["topics"][0] |= {"retry": retry, "consumer_groups": ["billing", "mailer"]}
    return integrations.create(name="Orders to payments", slug="orders-to-payments", document=document, by=ann)


@pytest.fixture
def source(approved, kind, urls, broker, oncall, monkeypatch):
    Environment.objects.update(second_person="never")
    production = Environment.objects.get(slug="production")
    options = {"topic": broker.topic, "place": f"{broker.topic}.dead"}
    if kind == "redis":
        return letters.create_source(approved, letters.create_broker(production, url=urls[None]), by=oncall, **options)
    url, management_url = urls[servers.run_managed_rabbitmq]
    login = urlsplit(url).netloc.rpartition("@")[0]
    monkeypatch.setenv("BROKER_TESTS", login)
    access = {"url": url.replace(f"{login}@", ""), "management_url": management_url, "credentials": "env:BROKER_TESTS"}
    options |= {"mode": "consume", "place_kind": "classic", "topic_kind": "exchange"}
    return letters.create_source(
        approved, letters.create_broker(production, kind="rabbitmq", **access), by=oncall, **options
    )


@pytest.fixture
def groups(source, broker, catalog, ada, live_server, tmp_path):
    """Billing has failed at the events a and b, and can now process a. Mailer has processed both."""
    system, environment = catalog.systems["payment-service"], source.broker.environment
    _, token = tokens.issue_service(name="shop", system=system, environment=environment, by=ada)
    with ExitStack() as stack:
        groups = []
        for name in ("billing", "mailer"):
            registry = stack.enter_context(Registry(live_server.url, token, instance=name, cache_dir=tmp_path / name))
            group = Group(name, broker, registry.integration("orders-to-payments", wait_s=30))
            groups.append(stack.enter_context(closing(group)))
        billing, mailer = groups
        billing.failing_ids, mailer.reports_everything = {"a", "b"}, True
        broker.publish("a")
        broker.publish("b")
        work_until(lambda: DeadLetter.objects.count() == 2 and mailer.list_effects() == ["a", "b"], *groups)
        billing.failing_ids = {"b"}
        yield groups


def work_until(is_done, *groups):
    def work_and_ask():
        for group in groups:
            group.work()
        return is_done()

    on_call.work_until(work_and_ask, list_states)


def list_states():
    return sorted(DeadLetter.objects.values_list("wire_id", "state"))


def check_result(browser, billing, mailer):
    work_until(lambda: list_states() == [("a", "resolved"), ("b", "open"), ("b", "returned")], billing, mailer)
    assert (billing.list_effects(), mailer.list_effects()) == (["a"], ["a", "b"])
    counts = {part.state: part.count for part in on_call.open_retry(browser).context["parts"] if part.count}
    assert counts == {"processed": 1, "came_back": 1}


@pytest.mark.parametrize("kind", ["topic", "fanout", "redis"])
def test_sent_to_the_topic_only_the_failed_group_settles_it(groups, oncall):
    (billing, mailer), browser = groups, sign_in(oncall)
    dialog = on_call.retry(browser)
    work_until(lambda: mailer.redriven_ids == {"a", "b"}, mailer)
    mailer.integration.registry.close()  # Sends its reports.
    assert (billing.list_effects(), list_states()) == ([], [("a", "published"), ("b", "published")])
    check_result(browser, billing, mailer)
    assert dialog.count("gets 2 messages again") == 1
    assert "can't be redriven" not in dialog and "may not reach" not in dialog


@pytest.mark.parametrize("kind", ["topic", "redis"])
def test_a_group_that_has_forgotten_the_event_skips_the_redrive_of_another(groups, oncall):
    (billing, mailer), browser = groups, sign_in(oncall)
    mailer.database.executescript("DELETE FROM processed_events")
    on_call.retry(browser)
    work_until(lambda: mailer.redriven_ids == {"a", "b"}, mailer)
    check_result(browser, billing, mailer)


@pytest.mark.parametrize(("kind", "topic_kind"), [("topic", "exchange"), ("fanout", "exchange"), ("topic", "classic")])
def test_a_lead_is_proposed_the_recorded_queue(groups, broker, source, topic_kind, paul, oncall):
    source.topic_kind = topic_kind
    source.save(update_fields=["topic_kind"])
    source.letters.update(is_stale=True)
    paul.groups.add(*oncall.groups.all())
    (billing, mailer), browser, queue = groups, sign_in(paul), broker.queues["billing"]
    dialog = on_call.retry(browser)
    assert f"Sends 2 to {queue}" in dialog and "Only the consumer of this queue gets them" in dialog
    check_result(browser, billing, mailer)

    billing.failing_ids = set()
    assert "routing key payment.paid" in on_call.retry(sign_in(oncall))
    work_until(lambda: ("b", "resolved") in list_states(), billing, mailer)
    assert (billing.list_effects(), mailer.redriven_ids) == (["a", "b"], set())
    assert load_route(type(source).objects.get(), queue).window, "The design applies to the group's queue."


@pytest.mark.parametrize("kind", ["topic"])
def test_the_dialog_says_when_the_bindings_leave_the_group_out(groups, broker, oncall):
    broker.channel.queue_unbind(broker.queues["billing"], broker.topic, "payment.*")
    assert "2 messages may not reach the consumer that failed" in text(on_call.open_dialog(sign_in(oncall)))
    broker.channel.queue_unbind(broker.queues["mailer"], broker.topic, "#")
    dialog = text(on_call.open_dialog(sign_in(oncall)))
    assert "names no consumer that would get them" in dialog and "Only the consumer that failed gets" not in dialog
