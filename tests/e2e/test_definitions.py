"""Sources and examples are checked while typing, and the document shows them as accessible tables."""

import re
from collections.abc import Callable
from typing import Any

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from registry.authoring import revisions
from registry.models import Integration, Person, Revision
from tests.console.authoring.samples import PROTO, SCHEMA
from tests.e2e.code_fields import read_selected_code, set_code
from tests.e2e.conftest import NARROW
from tests.e2e.sessions import open_as
from tests.e2e.writing import Author

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]


@pytest.fixture
def with_definitions(draft: Revision, integration: Integration, ann: Person) -> Integration:
    """A draft with a gRPC contract and an event without an example."""
    operation = {"name": "a", "request_schema": SCHEMA, "request_example": '{"id": 3}'}
    contract = {"name": "api", "protocol": "grpc", "definition": {"proto": PROTO}, "operations": [operation]}
    document = {"contracts": [contract], "events": [{"name": "order.PLACED", "data_schema": SCHEMA}]}
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    return integration


def leave(page: Page) -> None:
    """Wait until everything is saved, and leave the page, so that no request is pending when the test's tables are
    emptied.
    """
    Author(page).finish()
    page.goto("about:blank")


@pytest.mark.django_db(transaction=True)
def test_syntax_problem_appears_while_typing_and_link_selects_its_text(
    live_server: Any, context: BrowserContext, with_definitions: Integration, ann: Person
) -> None:
    page = context.new_page()
    page.on("dialog", lambda dialog: dialog.accept())
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}/integrations/orders-to-payments/design/?edit=contracts[api].definition")
    source = page.locator("[name='contracts.0.definition.proto']")
    set_code(source, PROTO.replace("uint32 count", "Uint count"))
    notes = page.locator(".is-open .block-remarks")
    expect(notes).to_contain_text("“Uint” is not declared.")
    notes.get_by_role("link", name="Line 9, column 70").click()
    Author(page).wait()
    assert read_selected_code(page) == "Uint"
    set_code(source, PROTO)
    expect(notes).not_to_contain_text("is not declared")
    leave(page)


@pytest.mark.django_db(transaction=True)
def test_only_fields_of_the_selected_protocol_are_shown(
    live_server: Any, context: BrowserContext, with_definitions: Integration, ann: Person
) -> None:
    page = context.new_page()
    page.on("dialog", lambda dialog: dialog.accept())
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}/integrations/orders-to-payments/design/?edit=contracts[api].definition")
    key, pattern = (page.locator(f"[name='contracts.0.definition.{name}']") for name in ("routing_key", "file_pattern"))
    expect(key).to_have_count(0)
    Author(page).write("contracts.0.protocol", "amqp")
    Author(page).save()
    expect(key).to_be_visible()
    expect(pattern).to_have_count(0)
    # Fields with a value are never hidden.
    expect(page.locator("[name='contracts.0.definition.proto']")).to_be_visible()
    Author(page).write("contracts.0.protocol", "")
    Author(page).open("contracts.0.definition.file_pattern")
    expect(pattern).to_be_visible()
    leave(page)


@pytest.mark.django_db(transaction=True)
def test_example_is_generated_and_validated_against_its_schema(
    live_server: Any,
    context: BrowserContext,
    with_definitions: Integration,
    ann: Person,
    violations: Callable[[Page], list[str]],
) -> None:
    page = context.new_page()
    page.on("dialog", lambda dialog: dialog.accept())
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}/integrations/orders-to-payments/design/?edit=events[order.PLACED]")
    page.get_by_role("button", name="Derive an example").click()
    example, notes = page.locator("[name='events.0.example']"), page.locator(".is-open")
    expect(notes).to_contain_text("Valid against its schema.")
    assert '"id": 3' in example.input_value()
    assert violations(page) == []
    schema = page.locator("[name='events.0.data_schema']")
    set_code(schema, SCHEMA.replace("3", "4"))
    expect(notes).to_contain_text("$.data.id: 3 is less than the minimum of 4")
    leave(page)


@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_definition_tables_are_accessible(
    live_server: Any, context: BrowserContext, with_definitions: Integration, ann: Person, scheme: Any,
    violations: Callable[[Page], list[str]], picture: Callable[[Page, str], None],
) -> None:  # fmt: skip
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.emulate_media(color_scheme=scheme)
    page.goto(f"{live_server.url}/integrations/orders-to-payments/design/")
    page.get_by_role("link", name="ReserveRequest").first.click()
    expect(page).to_have_url(re.compile("#contract-1-type-ReserveRequest$"))
    assert violations(page) == []
    page.set_viewport_size(NARROW)  # type: ignore[arg-type]
    expect(page.locator(".table-wrap[tabindex='0']:visible")).to_have_count(0)
    assert violations(page) == []
    overflow = "document.documentElement.scrollWidth - document.documentElement.clientWidth"
    assert page.evaluate(overflow) == 0
    picture(page, f"definition-{scheme}")


@pytest.mark.django_db(transaction=True)
def test_next_runs_follow_typing_and_answers(live_server, context, draft, ann, violations) -> None:
    definition = {"file_pattern": "PAY_YYMMDD_HHMMSS.csv", "schedule": "daily", "deadline": "20:00 Europe/London"}
    document = {"contracts": [{"name": "payments", "protocol": "file", "definition": definition}]}
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}/integrations/orders-to-payments/design/?show=all")
    author, runs = Author(page), page.locator(".next-runs")
    author.write("contracts.0.definition.schedule", "last business day of the month at 18:00")
    author.save()
    expect(runs).to_contain_text("business days are Monday to Friday")
    author.write("contracts.0.definition.schedule", "Mon-Fri 18:00 except bank holidays")
    author.save()
    page.get_by_role("button", name="GB-ENG").click()
    expect(runs).to_contain_text("United Kingdom, ENG")
    expect(runs.get_by_role("cell", name="20:00")).to_have_count(5)
    assert violations(page) == []
    leave(page)
