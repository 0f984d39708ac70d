"""An edit changes only what was edited. The judge compares the served settings before and after it."""

import json

import pytest
from django.db import transaction

from registry.authoring import revisions
from registry.delivery.document import compile_settings
from tests import sample_data
from tests.console.browsing import sign_in
from tests.console.document.blocks import OpenBlock, Window, load_revision, load_root, store

pytestmark = pytest.mark.slow
RETRY = "contracts.0.policy.retry"
EVENT = {"specversion": "1.0", "type": "com.example.bike.damaged", "source": "/fleet", "subject": "B-1042", "id": "7"}
CURL = "curl -X PUT -m 9 --retry 8 -H 'Idempotency-Key: 7' https://other.example/bikes -d '{}'"
SERVED_NAMES = {
    "protocol": {"protocol", "streams"},
    "guarantee": {"ordering"},
    "idempotent": {"idempotent", "idempotency_header"},
}
"""A choice's names in the settings, where they differ. *Idempotent* is one control for two settings."""


@pytest.fixture
def design_document():
    topic = {"name": "bikes", "kind": "topic", "key": "id", "dead_letter": "bikes.dlq"}
    document = sample_data.build_document(topics=[topic], ordering=[{"topic": "bikes", "guarantee": "strict"}])
    contract = document["contracts"][0]
    contract["policy"]["retry"] = {"max_retries": 3, "strategy": "explicit", "delays_ms": [1_000, 5_000, 25_000]}
    contract["policy"]["environments"] = [{"environment": "staging", "retry": {"max_retries": 2}}]
    contract["operations"] = [{"name": "pay", "method": "POST", "path": "/pay"}]
    contract["errors"] = [{"status": "500", "action": "escalate"}]
    return document | {"events": [{"name": "bike.returned", "topic": "bikes"}]}


def flatten(settings, path=()):
    if isinstance(settings, list) and settings and isinstance(settings[0], dict):
        settings = dict(enumerate(settings))
    if not isinstance(settings, dict):
        return {(path, str(settings))}
    return set().union(*(flatten(inner, (*path, name)) for name, inner in settings.items()))


def read_served():
    record = load_revision().record
    return flatten({slug: compile_settings(record, slug) for slug in ("staging", "production")})


def list_changed_settings(edit, *arguments, **options):
    before = read_served()
    with transaction.atomic():
        assert not edit(*arguments, **options)["refusal"]
        changed = before ^ read_served()
        transaction.set_rollback(True)
    return {path[-1] for path, _ in changed}


def iter_choices(node):
    if node.spec.kind in ("choice", "yesno") and node.is_typed:
        yield from ((node, choice) for choice in ["", *(dict(node.spec.choices) or ("yes", "no"))])
    for child in node:
        yield from iter_choices(child)


@pytest.mark.long("editing")
def test_each_choice_changes_only_its_own_setting(draft, ann):
    window = Window(sign_in(ann))
    faults, count = [], 0
    for node, choice in iter_choices(load_root()):
        changed = list_changed_settings(window.type, node.address, choice)
        count += bool(changed)
        own_names = SERVED_NAMES.get(node.spec.name, {node.spec.name})
        if changed - own_names:
            faults.append((node.address, choice, changed))
    assert faults == []
    assert count > 50


@pytest.mark.long("document")
@pytest.mark.parametrize(
    "retry",
    [
        {"strategy": "explicit", "delays_ms": [1_000, 5_000, 25_000]},
        {"strategy": "explicit", "delays_ms": [100, 500, 700], "base_delay_ms": 9, "multiplier": "3"},
        {"strategy": "explicit", "delays_ms": [500, 500, 500]},
        {"strategy": "exponential", "delays_ms": [100, 500, 700]},
        {"strategy": "exponential", "base_delay_ms": 100, "multiplier": "3"},
    ],
)
def test_no_strategy_changes_listed_delays_and_a_list_begins_with_those_of_the_formula(retry, draft, ann):
    document = draft.document
    document["contracts"][0]["policy"]["retry"] = retry | {"max_retries": 3}
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    window = Window(sign_in(ann))
    for strategy in ("explicit", "exponential", "fixed", "", "not known") if "delays_ms" in retry else ["explicit"]:
        assert "delays_ms" not in list_changed_settings(window.type, f"{RETRY}.strategy", strategy), strategy


@pytest.mark.long("document")
def test_each_paste_changes_only_the_settings_that_it_names(draft, ann):
    window = Window(sign_in(ann))
    for verb, address, text, expected in [
        ("add", "events", json.dumps(EVENT), set()),
        ("add", "contracts.0.operations", CURL, set()),
        ("paste", "contracts.0.errors", "Status\tCode\n500\tBROKEN", {"code"}),
        ("paste", "topics", "Name\tPartitions\nbikes\t12", set()),
        ("paste", "ordering", "Topic\tScope\nbikes\tbikeId", {"ordering_scope"}),
        ("paste", "contracts.0.base_urls", "Environment\tURL\nproduction\thttps://a.example", {"endpoint"}),
        (
            "paste",
            "monitoring.metrics",
            "Metric\tType\tAlert Condition\tSeverity\nerrors\tGauge\t> 2% for 5m\tHIGH",
            set(),
        ),
    ]:
        assert list_changed_settings(window.press_and_keep_rows, verb, address, text=text) == expected, address
    for address, text in [("events.0.example", json.dumps(EVENT)), ("contracts.0.operations.0.path", CURL)]:
        assert list_changed_settings(window.type, address, text) == set(), address


@pytest.mark.long("document")
def test_a_pasted_event_keeps_its_letter_case_and_its_samples_stay_in_the_example(draft, ann):
    window = Window(sign_in(ann))
    window.press("add", "events", text=json.dumps(EVENT))
    window.type("events.0.example", json.dumps(EVENT))
    events = load_revision().record.events
    assert [(event.name, event.subject) for event in events] == [("bike.returned", None), ("bike.damaged", None)]
    assert all(json.loads(event.example) == EVENT for event in events)
    assert "event-name-form" not in [finding.code for finding in revisions.list_findings(load_revision())]


def test_the_form_of_oauth_asks_for_scopes_in_its_first_sentence(draft, ann):
    store({"contracts": [{"name": "api", "authentication": {"type": "oauth2_client_credentials"}}]}, ann)
    sentence = OpenBlock(ann, "contracts[api].authentication").html.p
    assert sentence.find(class_="slot", attrs={"data-address": "contracts.0.authentication.scopes"})


def test_scopes_split_at_spaces(draft, ann):
    Window(sign_in(ann)).type("contracts.0.authentication.scopes", "fleet.read  Fleet:Reserve, a/b")
    assert load_revision().record.contracts[0].authentication.scopes == ("fleet.read", "Fleet:Reserve", "a/b")
