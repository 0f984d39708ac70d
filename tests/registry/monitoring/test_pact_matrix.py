"""Pacts in both directions, in a stand-in that selects rows as the Pact Broker's Matrix::Repository does."""

import json
from datetime import datetime, timedelta
from ipaddress import ip_network
from itertools import product
from urllib.parse import parse_qs, urlsplit

import pytest
from django.utils import timezone

from registry.monitoring import scenario_results
from tests import background, sample_data
from tests.registry.monitoring.pipeline import Pipeline, add_operation, fix_typo, hold_production, serve

pytestmark = pytest.mark.slow
PAIR = ("order-service", "payment-service")
TITLE = "Pact of order-service with payment-service"


class Broker:
    """Selectors have no direction. Rows are limited in the order of their last action, newest first."""

    def __init__(self):
        self.rows = {}
        self.status = 200

    def publish(self, pair, success, days_ago=0):
        at = timezone.now() - timedelta(days=days_ago)
        consumer, provider = ({"name": name, "version": {"number": "7", "branch": "main"}} for name in pair)
        verification: dict[str, object] | None = {"success": success, "verifiedAt": at.isoformat()}
        if success is None:
            provider["version"] = verification = None
        self.rows[pair] = {
            "consumer": consumer,
            "provider": provider,
            "pact": {"createdAt": at.isoformat()},
            "verificationResult": verification,
        }
        return at

    def respond(self, path):
        query = parse_qs(urlsplit(path).query)
        rows = [row for pair, row in self.rows.items() if set(pair) <= set(query["q[][pacticipant]"])]
        rows.sort(key=lambda row: row["pact"]["createdAt"], reverse=True)
        return self.status, json.dumps({"matrix": rows[: int(query.get("limit", ["100"])[0])]})


@pytest.fixture
def broker(settings, empty_cache):
    settings.CHECK_NETWORKS = [ip_network("127.0.0.1/32")]
    return Broker()


@pytest.fixture
def design_document(broker):
    with serve(broker.respond) as url:
        yield sample_data.build_document(testing={"pact": {"broker_url": url}})


@pytest.fixture
def pipeline(approved, ann, sign):
    return Pipeline(ann, sign, ann)


def read_gates(pipeline):
    background.read_pact_brokers()
    return pipeline.read_gate("tests"), pipeline.read_gate("tests", require_results="true")


@pytest.mark.long("monitoring")
def test_each_direction_gets_its_own_result(pipeline, broker):
    outcomes = {None: "not_checked", True: "passed", False: "failed"}
    for own, opposite, days_ago in product(outcomes, outcomes, (0, 1)):
        broker.publish(PAIR, own)
        broker.publish(PAIR[::-1], opposite, days_ago)
        background.read_pact_brokers()
        assert pipeline.read_results() == {TITLE: outcomes[own]}


@pytest.mark.long("monitoring")
def test_failed_unverified_and_unreachable(pipeline, broker):
    broker.publish(PAIR, False)
    assert read_gates(pipeline) == ("failed", "failed")
    pipeline.approve(fix_typo)
    broker.publish(PAIR, None)
    assert read_gates(pipeline) == ("failed", "failed")
    broker.publish(PAIR, True)
    assert read_gates(pipeline) == ("passed", "passed")
    broker.status = 503
    assert read_gates(pipeline) == ("not_checked", "failed")
    broker.status = 200
    broker.publish(PAIR, None)
    assert read_gates(pipeline) == ("not_checked", "failed")


@pytest.mark.long("monitoring")
def test_an_old_verification_keeps_its_date_and_covers_no_new_operation(pipeline, broker):
    verified_at = broker.publish(PAIR, True, days_ago=300)
    background.read_pact_brokers()
    assert scenario_results.prune() == 0
    assert datetime.fromisoformat(pipeline.read_results("tested_at")[TITLE]) == verified_at
    pipeline.approve(add_operation)
    assert read_gates(pipeline) == ("not_checked", "failed")
    broker.publish(PAIR, True, days_ago=200)
    assert read_gates(pipeline) == ("not_checked", "failed")
    broker.publish(PAIR, True)
    assert read_gates(pipeline) == ("passed", "passed")
    assert background.read_pact_brokers() == 0


@pytest.mark.long("monitoring")
def test_only_a_newer_verification_clears_a_failure_from_ci(pipeline, broker):
    broker.publish(PAIR, True, days_ago=1)
    pipeline.report(TITLE, "failed")
    assert read_gates(pipeline) == ("failed", "failed")
    broker.publish(PAIR, True)
    assert read_gates(pipeline) == ("passed", "passed")


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("change", "outcome"), [(fix_typo, "failed"), (add_operation, "not_checked")])
def test_an_older_served_version_shares_the_result_of_the_same_pact(pipeline, broker, change, outcome):
    hold_production()
    pipeline.approve(change)
    broker.publish(PAIR, False)
    assert read_gates(pipeline) == ("failed", "failed")
    assert pipeline.read_results(version="1.0") == {TITLE: outcome}
