"""Values are read as people type them, and text that can't be read gets a fix."""

from collections.abc import Iterator

import pytest

from registry.design.fields.specs import Spec, get_spec, get_specs
from registry.design.record import SECTIONS, DesignRecord, documents
from registry.document.blocks.listing import build_tree
from registry.document.document_view import DocumentView
from registry.document.inputs import typed_values
from registry.models import System
from tests import sample_data
from tests.console.browsing import sign_in
from tests.console.document.blocks import OpenBlock, PlainForm, load_revision, read_text, run_command
from tests.drafts import save_section

pytestmark = [pytest.mark.django_db, pytest.mark.quick]
CONTRACT = "contracts[payments-api]"
OPERATION = f"{CONTRACT}.operations[create-payment]"


def type_into(address, typed):
    record = documents.parse(
        sample_data.build_document(topics=[{"name": "a"}], monitoring={"metrics": [{"name": "a"}]})
    )
    node = build_tree(record).descend(address)
    typed_values.read_text(node, typed, DocumentView(record).names)
    return node


@pytest.mark.parametrize(
    ("name", "typed", "expected"),
    [
        ("sla.latency_p99_ms", "1,200", 1_200),
        ("sla.latency_p99_ms", "1.5 s", 1_500),
        ("sla.rto", "2 hours", "PT2H"),
        ("sla.rto", "2h", "PT2H"),
        ("sla.rto", "PT120M", "PT120M"),
        ("sla.rpo", "none", "PT0S"),
        ("sla.rpo", "0", "PT0S"),
        ("sla.availability_percent", "99,9", "99.9"),
        ("sla.availability_percent", "99.90", "99.90"),
        ("sla.error_rate_percent", "0,5 %", "0.5"),
        ("deduplication.window", "7 days", "P7D"),
        ("consistency.max_lag_seconds", "5 min", 300),
        ("consistency.max_lag_seconds", "\uff15", 5),
    ],
)
def test_a_quantity_may_be_typed_with_its_unit(name, typed, expected):
    node = type_into(name, typed)
    assert (node.stored, node.problem) == (expected, None)


@pytest.mark.parametrize(
    ("name", "typed", "readings"),
    [
        ("sla.latency_p99_ms", "1.500 ms", ("1.5 ms", "1500 ms")),
        ("sla.rto", "2-3 hours", ("2 hours", "3 hours")),
        ("sla.rto", "15", ("15 minutes", "15 hours")),
        ("monitoring.metrics.0.threshold", "1.500", ("1.5", "1500")),
        ("contracts.0.policy.retry.delays_ms", "200,400", ("200400 ms", "200, 400 ms")),
    ],
)
def test_ambiguous_quantity_is_refused_with_both_readings(name, typed, readings):
    problem = type_into(name, typed).problem
    assert all(reading in f"{problem.message} {problem.fix}" for reading in readings)


@pytest.mark.parametrize("typed", ["shop, pricing", "shop; pricing", "shop\r\npricing\n", "shop,\npricing"])
def test_names_are_split_on_lines_commas_and_semicolons(typed):
    assert type_into("topics.0.consumer_groups", typed).stored == ("shop", "pricing")


@pytest.mark.slow
def test_a_name_with_a_comma_survives_a_change_of_its_list(draft, ann):
    groups = ["a, b", "c;d", "e\\,f", "g\\"]
    save_section(draft, "topics", [{"name": "a", "consumer_groups": groups}], by=ann, if_match=draft.etag)
    block = OpenBlock(ann, "topics")
    block.save({"topics.0.consumer_groups": "new, " + block.fields["topics.0.consumer_groups"]})
    assert load_revision().record.topics[0].consumer_groups == ("new", *groups)


@pytest.mark.parametrize(
    ("name", "typed", "message", "fix"),
    [
        ("max_retries", "few", "is not a whole number", "Write digits only, such as 3."),
        ("max_retries", "11", "is more than 10", "Write 10 or less."),
        (
            "retry_on_statuses",
            "500, abc",
            "“abc” is not a whole number",
            "Write digits only, such as 3.",
        ),
        ("retry_on_statuses", "500 9", "“9” is less than 100", "Write 100 or more."),
        ("retry_on_network_errors", "perhaps", "“perhaps” is not one of the choices", "Choose one from the list."),
        ("multiplier", "double", "is not a number", "Write digits, such as 2 or 1.5."),
        ("jitter", "some", "“some” is not one of the choices", "Choose one from the list."),
        ("base_delay_ms", "\x00", "is not a whole number", "Write digits only, such as 3."),
    ],
)
def test_an_unreadable_retry_setting_gets_a_fix(name, typed, message, fix):
    problem = type_into(f"contracts.0.policy.retry.{name}", typed).problem
    assert (problem.message, problem.fix) == (message, fix)


@pytest.mark.long("document")
@pytest.mark.parametrize(
    ("name", "typed", "note"),
    [
        ("protocol", "pigeon", "“pigeon” is not one of the choices."),
        ("name", "!?", "Name is not a valid name. Use lower-case letters, digits, dots and hyphens"),
        ("idempotent", "maybe", "“maybe” is not one of the choices."),
        ("expected_requests_per_minute", "many", "Expected load is not a whole number."),
        ("policy.retry.retry_on_statuses", "500, 9", "“9” is less than 100. Write 100 or more."),
        ("policy.retry.multiplier", "1e5", "Delay multiplier is not a number."),
        ("authentication.rotation_period", "quarterly", "4 hours or 7 days"),
        (
            "authentication.scopes",
            "a, b\x07",
            "contains a character that cannot be displayed (U+0007). Remove that character.",
        ),
        (
            "operations.0.request_schema",
            "\x00",
            "Request schema contains a character that cannot be displayed (U+0000).",
        ),
        ("base_urls.0.url", "ftp://x", "URL is not a URL. Start with https://"),
    ],
)
def test_an_unreadable_value_is_shown_again_with_a_fix(draft, ann, name, typed, note):
    address = f"contracts.0.{name}"
    pointer = build_tree(draft.record).descend(address).find_block().pointer
    block = PlainForm(ann, pointer).save({address: typed})
    assert (block.status, block.fields[address]) == (400, typed)
    assert note in read_text(block.html.find(id=f"problem-{address}"))
    assert load_revision().etag == draft.etag


@pytest.mark.parametrize(
    ("typed", "method", "path"),
    [
        ("get /stock/{sku}", "GET", "/stock/{sku}"),
        ("DELETE https://payments.example.com/v1/payments", "DELETE", "/payments"),
        ("https://payments.staging.example.com/v1/payments", "", "/payments"),
        ("/get stock", "", "/get stock"),
    ],
)
def test_operation_path_accepts_a_method_and_full_url(draft, ann, typed, method, path):
    OpenBlock(ann, OPERATION).save({"contracts.0.operations.0.method": "", "contracts.0.operations.0.path": typed})
    operation = load_revision().record.contracts[0].operations[0]
    assert (operation.method or "", operation.path) == (method, path)


@pytest.mark.long("document")
def test_unknown_base_url_shows_a_fix(draft, ann):
    block = OpenBlock(ann, OPERATION).save({"contracts.0.operations.0.path": "https://wms.example.com/api/stock"})
    assert "Add https://wms.example.com under Base URLs, and write /api/stock here." in block.margin


def test_only_a_block_with_systems_offers_their_names(draft, ann):
    html = OpenBlock(ann, "parties").html
    assert html.find(id=html.find(id="field-parties.0.system")["list"]).find(value="Order Service")
    assert not OpenBlock(ann, "consistency").html.datalist


@pytest.mark.long("document")
@pytest.mark.parametrize("typed", ["Order Service, TILL", "order-service payment-service"])
def test_systems_of_an_event_are_typed_by_name(draft, ann, typed):
    System.objects.filter(slug="payment-service").update(name="Till")
    pointer = run_command(sign_in(ann), "add", "events", "paid")["opens"]
    OpenBlock(ann, pointer).save({"events.0.published_by": "Till", "events.0.consumed_by": typed})
    event = load_revision().record.events[0]
    assert (event.published_by, event.consumed_by) == ("payment-service", ("order-service", "payment-service"))


def test_every_field_has_an_example_and_at_most_a_short_help() -> None:
    wrong = [spec.name for spec in iter_specs() if len(spec.help) > 120 or spec.example in (None, "")]
    assert wrong == []


def iter_specs() -> Iterator[Spec]:
    """Yield the field of each control, by section."""
    pending = [get_spec(DesignRecord, section) for section in SECTIONS]
    while pending:
        spec = pending.pop()
        if spec.kind in ("group", "items"):
            pending += get_specs(spec.inner)
        else:
            yield spec
