"""Every preview begins with what services will follow, and invents none of it."""

import pytest

from tests.console.browsing import sign_in, text
from tests.console.document.blocks import Window, load_revision, parse, read_text
from tests.console.importing.previews import IMPORT_INTO_DRAFT, resubmit, upload_file

pytestmark = pytest.mark.slow
DOCKS = """openapi: 3.1.0
info: {title: Docks, version: '1'}
x-speakeasy-retries: {strategy: backoff, backoff: {initialInterval: 250, maxElapsedTime: 1800000}}
paths:
  /docks: {get: {responses: {'200': {description: All}}}}
  /locks: {get: {responses: {'200': {description: All}}}}
"""
EVENTS = """asyncapi: 3.0.0
info: {title: Dock Service, version: '1'}
channels:
  freed: {address: freedV1, messages: {FreedV1: {name: FreedV1, payload: {type: object}}}}
operations:
  tell: {action: send, channel: {$ref: '#/channels/freed'}}
"""
LIMITED = """# Integration Design Document

## 3. Service Contracts

### 3.1 Integration: Docks

Idempotency: YES

The depot ignores this until March.

#### Retry Policy

Max retries: 3

#### Timeout Configuration

Read timeout: 2s

#### Rate Limiting

Daily quota: 70

On the trial plan.
"""


@pytest.fixture
def browser(ann, catalog):
    return sign_in(ann)


@pytest.mark.parametrize(
    "content", [DOCKS, "schema_version: 1\ncontracts: [{policy: {timeouts: {total_ms: 1800000}}}]"]
)
def test_a_description_or_a_record_folds_its_live_settings(browser, content):
    fold = parse(upload_file(browser, content).content).select_one("#taken-settings:not([open])")
    assert "Total timeout: 30 min" in read_text(fold)


def test_a_remark_is_quoted_once_and_its_values_take_one_tick(browser):
    page = upload_file(browser, LIMITED, "a.md")
    assert text(page).partition("All fields of the new draft")[0].count("until March") == 1
    assert "Without a tick, they stay text" in text(page)
    [box] = parse(page.content).select("[data-ticks-all]")
    [contract] = resubmit(browser, page, setting=box["value"]).context["preview"].document["contracts"]
    assert contract["idempotent"]
    assert contract["policy"] == {"retry": {"max_retries": 3}, "timeouts": {"read_ms": 2_000}}


@pytest.mark.parametrize(
    ("action", "producer", "groups"),
    [("send", "dock-service", ()), ("receive", "booking", ()), ("receive", "booking", ("docks",))],
)
def test_a_topic_has_only_the_consumer_group_that_the_file_states(browser, action, producer, groups):
    binding = "".join(f", bindings: {{kafka: {{groupId: {{const: {group}}}}}}}" for group in groups)
    page = upload_file(browser, EVENTS.replace("send", action + binding))
    described, other = ("provider", "consumer") if action == "send" else ("consumer", "provider")
    [topic] = resubmit(browser, page, **{described: "dock-service", other: "booking"}).context["preview"].record.topics
    assert (topic.consumer_groups, topic.producer) == (groups, producer)


@pytest.mark.long("importing")
@pytest.mark.parametrize(
    ("content", "old", "new", "offers"),
    [(EVENTS, "V1", "V2", ["Event FreedV1", "Topic freedV1"]), (DOCKS, "/locks", "/keys", ["GET /locks"])],
    ids=["events", "operations"],
)
def test_a_newer_file_offers_to_remove_only_what_it_dropped(browser, draft, content, old, new, offers):
    resubmit(browser, upload_file(browser, content, url=IMPORT_INTO_DRAFT), create="1")
    Window(browser).press("add", "events", text="own.event")
    page = upload_file(browser, content.replace(old, new), url=IMPORT_INTO_DRAFT)
    boxes = parse(page.content).select("[name=remove]")
    assert [read_text(box.parent) for box in boxes] == [f"Remove {name}" for name in offers]
    assert old in str(page.context["preview"].document)
    changes = text(page).partition("Changes to the draft")[2]
    assert "the record keeps it, although the API description says that" in changes
    assert "keeps it" not in text(resubmit(browser, page, remove=[box["value"] for box in boxes]))
    resubmit(browser, page, create="1", remove=["events[own.event]", *(box["value"] for box in boxes)])
    assert [name for name in (old, new, "own.event") if name in str(load_revision().document)] == [new, "own.event"]
