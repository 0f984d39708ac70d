"""A GraphQL contract in the editor, the review and on paper."""

import pytest

from registry.design.record import DesignRecord
from registry.design.rules import check
from registry.document import safety
from registry.document.pickers import Names
from registry.document.pictures import policy_picture
from registry.document.printing.chapters import write_chapters
from registry.models import Review
from tests.console.browsing import form
from tests.console.document.blocks import (
    DESIGN,
    SLUG,
    PlainForm,
    Window,
    insert_usual,
    load_revision,
    parse,
    read_text,
    run_command,
    start,
    store,
)
from tests.registry.importers.documents.sample_documents import import_file

RETRY = {
    "max_retries": 2,
    "strategy": "explicit",
    "delays_ms": [100, 200],
    "jitter": "full",
    "retry_on_statuses": [503],
    "retry_on_network_errors": False,
    "attempt_timeout_ms": 1_000,
}
CONTRACT = {
    "name": "api",
    "protocol": "graphql",
    "definition": {"graphql": "type Query { findCard: ID report: ID } type Mutation { chargePayPal: ID }"},
    "policy": {"retry": RETRY},
}
SAFE_QUERY = {"operation": "find-card", "path": "/graphql", "idempotent": True}
SAFE_PATH = {"idempotent": False, "policy": {"retry": RETRY, "operations": [SAFE_QUERY]}}


def build_record(**fields):
    return DesignRecord.model_validate({"contracts": [CONTRACT | fields]})


def start_with(person, **fields):
    client = start(person, "graphql")
    document = load_revision().document
    store(document | {"contracts": [document["contracts"][0] | CONTRACT | fields]}, person)
    return client


def load_contract():
    return load_revision().record.contracts[0]


def read_page(client, url=DESIGN):
    return read_text(parse(client.get(url).content))


def submit(client):
    url = f"/integrations/{SLUG}/submit/"
    client.post(url, form(client.get(url), "submit") | {"change_note": "Retries."})
    return read_page(client, f"/integrations/{SLUG}/review/")


def list_worst_cases(**fields):
    picture = policy_picture.draw(build_record(**fields).contracts[0])
    assert picture
    return {timeline.label: timeline.sentence.split()[2] for timeline in picture.timelines}


@pytest.mark.long("document")
def test_a_signed_path_is_removed_with_one_button(catalog, ann, sign):
    client = start_with(ann, **SAFE_PATH)
    assert "The SDKs send each write once." in submit(client)
    sign(Review.objects.get())
    Window(client).type("contracts.0.expected_requests_per_minute", "60")
    [finding] = [finding for finding in check(load_revision().record) if finding.code == "graphql-requests-unread"]
    assert run_command(client, "repair", finding.path, "Remove the paths")["state"] == "saved"
    assert not load_contract().retries_only_queries and not load_contract().policy.operations
    assert "Mutations. Worst case: 1 attempt" in read_page(client)


@pytest.mark.slow
def test_the_editor_only_asks_whether_mutations_have_a_key(catalog, ann):
    client = start_with(ann, idempotent=None)
    choices = safety.list_choices(Window(client).root.descend("contracts.0.idempotent"))
    assert [answer for answer, _ in choices] == ["no", "yes, with the header Idempotency-Key"]
    assert "Queries. Worst case: 3 attempts" in read_page(client)


@pytest.mark.long("document")
@pytest.mark.parametrize("idempotent", [False, None])
def test_a_signed_never_stays_until_a_key_is_chosen(catalog, ann, idempotent):
    client = start_with(ann, retries_only_queries=True, idempotent=idempotent)
    PlainForm(ann, "contracts[api]").save(act="done")
    Window(client).type("contracts.0.idempotent", "no")
    assert load_contract().retries_only_queries
    Window(client).type("contracts.0.idempotent", "yes, with the header X-Once")
    assert (load_contract().retries_only_queries, load_contract().idempotency_header) == (None, "X-Once")
    assert "Mutations. Worst case: 3 attempts" in read_page(client)


@pytest.mark.long("document")
def test_operations_and_their_settings_are_typed_by_their_real_names(catalog, ann):
    client = start_with(ann)
    run_command(client, "add", "contracts[api].operations", "chargePayPal\nsubscription onRefund")
    run_command(client, "add", "contracts[api].policy.operations", "findCard")
    for refused in ("mutation chargePayPal", "unknownField", "POST /graphql"):
        assert run_command(client, "add", "contracts[api].operations", refused)["state"] == "refused"
    titles = [operation.graphql_title for operation in load_contract().operations]
    assert titles == ["mutation chargePayPal", "subscription onRefund"]
    assert "query findCard. Worst case: 3 attempts" in submit(client)


@pytest.mark.parametrize("listed", [{"name": "charge-pay-pal"}, {"name": "pay", "operation_id": "chargePayPal"}])
def test_paper_takes_missing_types_and_names_from_the_definition(db, listed):
    printed = repr(list(write_chapters(build_record(operations=[listed, {"name": "gone"}]), {}, {}, SLUG)))
    assert "text='mutation chargePayPal'" in printed and "text='gone'" in printed


def test_pictures_give_mutations_no_retry_for_a_path():
    assert list_worst_cases(**SAFE_PATH) == {
        "Other queries": "3",
        "Other mutations": "1",
        "Queries to /graphql": "3",
        "Mutations to /graphql": "1",
    }
    policy = {"retry": RETRY, "operations": [SAFE_QUERY | {"operation": "charge-pay-pal"}, {"operation": "report"}]}
    assert list_worst_cases(retries_only_queries=True, idempotency_header="X-Once", policy=policy) == {
        "Other queries": "3",
        "Other mutations": "1",
        "mutation chargePayPal": "1",
        "query report": "3",
    }


@pytest.mark.parametrize("is_chosen", [True, None])
def test_no_finding_advises_a_path_or_a_retry_of_200(is_chosen):
    settings = [SAFE_QUERY, {"operation": "report", "path": "/graphql"}, {"operation": "unknown"}]
    record = build_record(
        retries_only_queries=is_chosen,
        base_urls=[{"environment": "production", "url": "https://cards.example.com/graphql"}],
        errors=[{"status": "200", "code": "INTERNAL", "action": "retry_with_backoff"}],
        policy={"retry": RETRY, "operations": settings},
    )
    findings = [finding for finding in check(record) if finding.path.startswith("contracts")]
    assert {"operation-policy-unmatched", "retry-promised"} <= {finding.code for finding in findings}
    assert [finding.fix for finding in findings if "state the path" in finding.fix or "Add 200" in finding.fix] == []


@pytest.mark.long("document")
def test_each_code_of_a_status_is_pasted_and_filled_in_by_itself(catalog, ann):
    client = start_with(ann, errors=[{"status": "409", "code": code} for code in ("LOCKED", "GONE", "TAKEN")])
    table = "Status\tCode\tAction\n409\tLOCKED\tRetry with back-off\n409\tLATE\tEscalate"
    Window(client).press_and_keep_rows("paste", "contracts.0.errors.0.status", text=table)
    insert_usual(client, "contracts[api].errors")
    locked, gone, taken, late = load_contract().errors
    assert (locked.code, locked.action, late.code) == ("LOCKED", "retry_with_backoff", "LATE")
    assert gone.action and taken.action
    assert "services get the row that repeats least" in submit(client)


@pytest.mark.long("document")
def test_the_plain_forms_of_an_operation_and_its_settings_ask_for_no_path(catalog, ann):
    policy = {"retry": RETRY, "operations": [{"operation": "find-card"}]}
    start_with(ann, operations=[{"name": "find-card"}], policy=policy)
    before = load_contract()
    for pointer in ("operations[find-card]", "policy.operations[find-card]"):
        block = PlainForm(ann, f"contracts[api].{pointer}")
        assert block.status == 200 and not [name for name in block.fields if name.endswith(".path")]
        block.save(act="done")
    assert load_contract() == before


DECLINED = {"status": "200", "code": "DECLINED", "action": "escalate"}
MARK = "Counts as failed"


@pytest.mark.slow
def test_the_marks_of_error_rows_follow_each_edit(catalog, ann):
    client = start_with(ann, errors=[DECLINED])

    def redraw_errors(address, text):
        window = Window(client)
        node = window.root.descend(address)
        typed = {"place": node.id, "text": text, "seen": Names(window.root.stored).write(node)}
        return window.post([{"texts": [typed]}]).json()["blocks"][window.root.descend("contracts.0.errors").id]

    assert MARK in redraw_errors("contracts.0.errors.0.action", "alert_and_stop")
    assert MARK not in redraw_errors("contracts.0.errors.0.action", "fix_request")
    assert MARK in redraw_errors("contracts.0.errors.0.code", "")


@pytest.mark.long("document")
def test_a_marked_row_keeps_its_action_when_the_word_file_is_imported(catalog, ann):
    client = start_with(ann, errors=[DECLINED])
    assert MARK in repr(list(write_chapters(load_revision().record, {}, {}, SLUG)))
    word_file = client.get(f"/integrations/{SLUG}/exports/docx/").content
    assert import_file(word_file, "record.docx", ticked_lines=range(1_000)).document["contracts"][0]["errors"] == [
        DECLINED
    ]


@pytest.mark.slow
def test_markdown_and_the_web_page_mark_the_same_rows_as_the_document(catalog, ann):
    errors = [DECLINED, {"status": "200", "code": "NO_SUCH_CARD", "action": "check_resource"}]
    client = start_with(ann, errors=errors)
    markdown, web_page = (client.get(f"/integrations/{SLUG}/exports/{name}/") for name in ("markdown", "html"))

    table = parse(web_page.content).find("th", string=MARK).find_parent("table")
    assert [row.select("td")[-1].text == "yes" for row in table.select("tbody tr")] == [True, False]
    assert f"| Consumer Action | {MARK} |" in markdown.text
    imported = import_file(markdown.content, "record.md")
    assert imported.document["contracts"][0]["errors"] == errors
    assert MARK.lower() not in repr(imported.left_out).lower()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("query", "titles"),
    [
        ("query Continents { continents { code name } }", ["query Continents"]),
        ("{ continents { code } }", ["query continents"]),
        (
            "# Both\nquery Find($id: ID!) {\n  card(id: $id) { ...Card }\n}\n\nmutation Pay { pay }\n"
            "fragment Card on Card { id }",
            ["query Find", "mutation Pay"],
        ),
    ],
)
def test_a_pasted_query_is_listed_and_kept(catalog, ann, query, titles):
    client = start_with(ann, definition={}, operations=[])

    assert run_command(client, "add", "contracts[api].operations", query)["state"] == "saved"

    assert [operation.graphql_title for operation in load_contract().operations] == titles
    assert load_contract().definition.graphql.strip() == query


@pytest.mark.slow
@pytest.mark.parametrize(
    ("query", "state", "message"),
    [
        ("query Other { missing }", "saved", "Only the name was taken, because the query doesn't fit the definition"),
        ("query Find { findCard", "refused", "The query can't be read: line 1"),
        ("{ findCard report }", "refused", "The query needs a name"),
        ("fragment Card on Card { id }", "refused", "The text has no query"),
    ],
)
def test_a_query_that_does_not_fit_leaves_the_definition_alone(catalog, ann, query, state, message):
    client = start_with(ann)
    definition = load_contract().definition

    outcome = run_command(client, "add", "contracts[api].operations", query)

    assert outcome["state"] == state and outcome["message"].startswith(message)
    assert load_contract().definition == definition
