"""A limit never reads as harmless, and reviewers see the verdict that `sync` reports."""

import copy
import io
import json
import subprocess
import sys
import zipfile
from html import unescape
from urllib.parse import quote

import pytest
from bs4 import BeautifulSoup
from django.utils.html import strip_tags
from integration_registry.records import plans

from registry.access import permissions
from registry.authoring import consumers, integrations, readiness, revisions, verdicts
from registry.design.diff import judge_records, sources
from registry.design.record import documents
from registry.document.reading.field_descriptions import render_descriptions
from registry.importers import Folder
from registry.importing import description_updates
from registry.models import Description, Event, Integration, Notice, Organisation, Review, Revision
from registry.review import approvals, evidence, reviews, verification
from tests import sample_data, states
from tests.api.conftest import client_for as client_for
from tests.console import browsing
from tests.console.document.blocks import parse
from tests.registry.authoring.described_api import API, MONEY, submit

pytestmark = pytest.mark.slow

PAGES = "/integrations/orders-to-payments"
POST = ("paths", "/payments", "post")
SCHEMAS = ("components", "schemas")
TENANT = {"name": "tenant", "in": "query", "required": True}
PARAMETERS = API["paths"]["/payments"]["post"]["parameters"]


def edit(document, path, value):
    edited = parent = copy.deepcopy(document)
    for step in path[:-1]:
        parent = parent[step]
    parent[path[-1]] = value
    return edited


def sync(content, author, filename="api.json", contract="payments-api"):
    integration = Integration.objects.get(slug="orders-to-payments")
    files = content if filename is None else {filename: json.dumps(content)}
    folder = Folder({path: text.encode() for path, text in files.items()}, main=next(iter(files)))
    descriptions = description_updates.read(integration, folder, description_updates.Selection(contract))
    return description_updates.apply(integration, descriptions, by=author)


@pytest.fixture
def judge_sync(integration, ann, sign, monkeypatch):
    """Return a function that approves one description, and judges the change to another."""

    def judge(old, new, **options):
        # The findings of an imported contract are not the subject here.
        monkeypatch.setattr("registry.review.obstacles.refuse_obstacles", lambda record, findings: None)
        states.approve(submit(sync(old, ann, **options), ann), sign)
        return readiness.assess(sync(new, ann, **options)).verdict

    return judge


def judge_bodies(old, new):
    """Judge a change to the schemas of responses, one for each operation."""
    records = []
    for schemas in (old, new):
        operations = [
            {"name": f"get-{number}", "responses": [{"status": 200, "body_schema": schema and json.dumps(schema)}]}
            for number, schema in enumerate(schemas)
        ]
        records.append(documents.parse({"contracts": [{"name": "api", "operations": operations}]}))
    return judge_records(*records)


def test_many_harmless_changes_do_not_hide_a_breaking_one():
    new_fields = {f"field{number}": {"type": "string"} for number in range(60)}
    old = {"properties": {"first": {}, "last": {"type": "integer"}}}
    new = {"properties": {"first": {"properties": new_fields}, "last": {"type": "string"}}}
    assert judge_bodies([old], [new]).name == "breaking"


def test_many_copies_of_a_reworded_schema_do_not_hide_a_breaking_change():
    shared = MONEY | {"description": "An amount. " * 800}
    reworded = MONEY | {"description": "A sum. " * 1_200}
    retyped = edit(MONEY, ("properties", "cents"), {"type": "string"})
    verdict = judge_bodies([shared] * 40 + [MONEY], [reworded] * 40 + [retyped])
    assert verdict.breaking == [
        "get-40: body of response 200 › cents is now a string instead of an integer. "
        "Callers that read it as before can fail."
    ]
    assert verdict.not_compared == []


def test_proto_change_is_breaking_after_many_new_fields_and_not_compared_beyond_the_limit(monkeypatch):
    new_fields = " ".join(f"string field{number} = {number};" for number in range(2, 60))
    old, new = (
        documents.parse({"contracts": [{"name": "api", "definition": {"proto": f'syntax = "proto3"; {message}'}}]})
        for message in ("message A { int32 id = 1; }", f"message A {{ {new_fields} string id = 1; }}")
    )
    assert judge_records(old, new).name == "breaking"
    monkeypatch.setattr(sources, "MAX_SOURCE_LENGTH", 100)
    assert judge_records(old, new).name == "not_compared"


@pytest.mark.parametrize(("old", "verdict"), [({}, "harmless"), ({"channel": "/prices"}, "breaking")])
def test_channel_of_a_frame_can_be_stated_but_not_changed(old, verdict):
    before, after = (
        documents.parse({"contracts": [{"name": "feed", "definition": {"frames": [{"name": "tick", **fields}]}}]})
        for fields in (old, {"channel": "/quotes"})
    )
    assert judge_records(before, after).name == verdict


def test_required_header_that_is_added_in_the_editor_is_breaking():
    headers = ("contracts", 0, "operations", 0, "headers")
    old = documents.parse(sample_data.DOCUMENT)
    for is_required, verdict in ((True, "breaking"), (False, "harmless")):
        new_headers = [*documents.dump(old.contracts[0].operations[0].headers), {"name": "X", "required": is_required}]
        new = documents.parse(edit(sample_data.DOCUMENT, headers, new_headers))
        assert judge_records(old, new).name == verdict


def judge_operations(old, new):
    return judge_records(
        *(documents.parse({"contracts": [{"name": "api", "operations": [GET | fields]}]}) for fields in (old, new))
    )


GET = {"name": "get", "method": "GET", "path": "/parcels/{id}"}
PAGE = {"name": "page", "location": "query", "type": "integer"}
NOT_FOUND = {"status": 404, "body_schema": json.dumps(MONEY)}


@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        ({}, {"parameters": [PAGE]}, "harmless"),
        ({}, {"parameters": [PAGE | {"required": True}]}, "breaking"),
        ({"parameters": [PAGE]}, {}, "breaking"),
        ({"parameters": [PAGE]}, {"parameters": [PAGE | {"type": "number"}]}, "harmless"),
        ({"parameters": [PAGE]}, {"parameters": [PAGE | {"type": "boolean"}]}, "breaking"),
        ({}, {"parameters": [{"name": "id", "location": "path", "required": True}]}, "harmless"),
        ({}, {"path": "/parcels/{parcelId}"}, "harmless"),
        (
            {"headers": [{"name": "X-A", "required": True}]},
            {"headers": [{"name": "x-a", "required": True}]},
            "harmless",
        ),
        ({"error_responses": [NOT_FOUND]}, {"error_responses": [NOT_FOUND | {"body_schema": "{}"}]}, "breaking"),
        ({"responses": [NOT_FOUND]}, {"responses": [{"status": 404}]}, "breaking"),
        ({"responses": [NOT_FOUND]}, {"responses": [NOT_FOUND | {"body_schema": "[1]"}]}, "not_compared"),
        ({}, {"request_media_type": "application/xml"}, "breaking"),
        ({}, {"request_media_type": "application/json"}, "harmless"),
        (
            {"webhook": "paid", "request_schema": "{}"},
            {"webhook": "paid", "request_schema": '{"required": ["a"]}'},
            "harmless",
        ),
    ],
)
def test_hand_written_operation_is_judged(old, new, verdict):
    assert judge_operations(old, new).name == verdict


def test_shared_schema_is_listed_once_although_the_record_has_copies(judge_sync):
    verdict = judge_sync(API, edit(API, (*SCHEMAS, "Money", "properties", "cents", "type"), "string"))
    assert [(effect.subject, effect.what, effect.reaches) for effect in verdict.effects] == [
        ("Money", "cents is now a string instead of an integer", ("POST /payments",))
    ]


@pytest.mark.long("review")
def test_schema_that_is_too_long_for_the_record_is_compared(judge_sync):
    large = edit(API, (*SCHEMAS, "Money", "description"), "An amount. " * 20_000)
    assert judge_sync(large, edit(large, (*SCHEMAS, "Money", "required"), [])).breaking == [
        "Money: cents is no longer required. Callers that read it as before can fail."
    ]


@pytest.mark.long("review")
def test_description_overrules_the_record_but_not_a_later_edit(judge_sync, ann):
    created = {"type": "string", "readOnly": True}
    money = {"type": "object", "required": ["cents", "id"], "properties": MONEY["properties"] | {"id": created}}
    assert judge_sync(API, edit(API, (*SCHEMAS, "Money"), money)).name == "harmless"
    draft = Revision.objects.latest("number")
    edited = edit(draft.document, ("contracts", 0, "operations", 0, "method"), "PUT")
    [sentence] = readiness.assess(revisions.save(draft, edited, by=ann, if_match=draft.etag)).verdict.breaking
    assert "Method is now PUT instead of POST" in sentence


@pytest.mark.long("review")
def test_compatibility_mode_of_an_event_decides_on_an_imported_avro_schema(judge_sync, ann):
    old = {"type": "record", "name": "Paid", "fields": []}
    verdict = judge_sync(old, old | {"fields": [{"name": "note", "type": "string"}]}, filename="a.avsc", contract="")
    assert verdict.breaking == [
        "Paid: note, which has no default, is new. Consumers with the new schema can fail on old events."
    ]
    draft = Revision.objects.latest("number")
    edited = edit(draft.document, ("events", -1, "compatibility"), "forward")
    assert readiness.assess(revisions.save(draft, edited, by=ann, if_match=draft.etag)).verdict.name == "harmless"


@pytest.mark.long("review")
def test_change_to_an_imported_proto_package_is_compared(judge_sync):
    main = 'syntax = "proto3"; package pay; import "money.proto"; service Pay { rpc Get(m.Money) returns (m.Money); }'
    old, new = (
        {"pay.proto": main, "money.proto": f'syntax = "proto3"; package m; message Money {{ {fields} }}'}
        for fields in ("int64 cents = 1;", "string cents = 1;")
    )
    [effect] = judge_sync(old, new, filename=None, contract="pay").effects
    assert (effect.verdict, effect.subject, effect.reaches) == ("breaking", "m.Money", ("/pay.Pay/Get",))


REFUNDS = edit(API, ("paths", "/refunds/{id}"), {"get": {"responses": {"200": {}}}})


def create_consumer(slug, path, author):
    document = edit(
        sample_data.DOCUMENT, ("contracts", 0, "operations"), [{"name": "call", "method": "GET", "path": path}]
    )
    return integrations.create(name=slug.capitalize(), slug=slug, document=document, by=author)


@pytest.mark.long("review")
def test_change_that_only_another_integration_uses_fails_sync_and_notifies_its_team(
    judge_sync, ann, cora, client, client_for, monkeypatch
):
    create_consumer("returns", "/refunds/{refundId}", ann)
    create_consumer("reports", "/reports", ann)
    selection = description_updates.Selection("payments-api", ("/payments",))
    monkeypatch.setattr(description_updates, "Selection", lambda contract: selection)
    verdict = judge_sync(REFUNDS, API)
    assert (verdict.name, len(verdict.unused_effects)) == ("harmless", 1)
    answer = client_for(ann).get(f"/api/v1{PAGES}/descriptions").json()
    assert answer["breaking_changes"] == [
        "For returns: GET /refunds/{id}: the operation was removed. Its callers fail."
    ]
    [consumer] = answer["consumers"]
    assert (consumer["integration"], consumer["verdict"], consumer["uses"]) == (
        "returns",
        "breaking",
        ["GET /refunds/{id}"],
    )
    submit(Revision.objects.filter(integration__slug="orders-to-payments").latest("number"), ann)
    notice = Notice.objects.get(kind="consumer.affected", person=cora)
    assert notice.title == "A provider's change can break Returns"
    client.force_login(cora)
    page = client.get(notice.url)
    assert 'href="/integrations/returns/"' in page.text
    _, box = browsing.text(page).split("Effects on other integrations")
    assert "uses GET /refunds/{id} GET /refunds/{id}: the operation was removed. Its callers fail. Breaking" in box


@pytest.mark.long("review")
@pytest.mark.parametrize("lists_operations", [False, True])
def test_only_an_integration_that_lists_an_operation_is_said_to_use_it(
    judge_sync, ann, client, client_for, lists_operations
):
    operations = [{"name": "call", "method": "GET", "path": "/refunds/{id}"}] if lists_operations else []
    document = edit(sample_data.DOCUMENT, ("contracts", 0, "operations"), operations)
    integrations.create(name="Returns", slug="returns", document=document, by=ann)
    judge_sync(REFUNDS, API)
    [consumer] = client_for(ann).get(f"/api/v1{PAGES}/descriptions").json()["consumers"]
    assert (consumer["verdict"], consumer["uses"]) == ("breaking", ["GET /refunds/{id}"])
    submit(Revision.objects.filter(integration__slug="orders-to-payments").latest("number"), ann)
    client.force_login(ann)
    page = BeautifulSoup(client.get(f"{PAGES}/review/", follow=True).text, "lxml")
    box = " ".join(page.select("[aria-labelledby=elsewhere]")[0].text.split())
    assert ("uses GET /refunds/{id}" in box, "Its callers fail" in box) == (lists_operations, lists_operations)
    assert ("lists no operations, so it may be affected" in box) != lists_operations
    assert "Breaking" not in box


def with_states(*names):
    return edit(API, (*SCHEMAS, "Problem", "properties", "title"), {"enum": list(names)})


@pytest.mark.long("review")
@pytest.mark.parametrize(("is_open", "verdict", "version"), [(True, "harmless", "1.1"), (False, "breaking", "2.0")])
def test_review_keeps_the_rule_for_enums_under_which_it_was_submitted(judge_sync, ann, sign, is_open, verdict, version):
    assert judge_sync(with_states("late"), with_states("late", "lost")).name == "breaking"
    Organisation.objects.update_or_create(pk=1, defaults={"has_open_enums": is_open})
    draft = Revision.objects.latest("number")
    assert readiness.assess(draft).verdict.name == verdict
    review = submit(draft, ann)
    Organisation.objects.update(has_open_enums=not is_open)
    assert verdicts.judge_draft(draft.based_on, Revision.objects.latest("number")).name == verdict
    assert states.approve(review, sign).revisions.latest("number").version == version


@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        ({"enum": ["a"]}, {"enum": ["a", "b"]}, "harmless"),
        ({"enum": ["a"]}, {"enum": ["b"]}, "breaking"),
        ({"const": "a"}, {"enum": ["a", "b"]}, "breaking"),
        ({"enum": ["a"]}, {"type": "string"}, "breaking"),
    ],
)
def test_open_enums_only_allow_further_values(old, new, verdict):
    assert judge_bodies([old], [new]).open_enums().name == verdict


@pytest.mark.slow
def test_administrator_marks_an_extension_as_documentation_from_the_verdict(judge_sync, ann, ada, client):
    changed = edit(edit(API, (*POST, "x-owner"), "Checkout"), (*POST, "x-quota"), 5)
    assert len(judge_sync(API, changed).not_compared) == 2
    draft, page = Revision.objects.latest("number"), f"{PAGES}/design/"
    link = f"/organisation/keywords/?keyword=x-owner&amp;next={quote(page, safe='')}"
    client.force_login(ann)
    assert link not in client.get(page).text
    assert client.post("/organisation/keywords/", {"keyword": "x-owner"}).status_code == 403
    client.force_login(ada)
    assert link in client.get(page).text
    assert "only documentation?" in client.get(link.replace("&amp;", "&")).text
    marked = client.post("/organisation/keywords/", {"keyword": "x-owner", "next": page}, follow=True)
    assert "Marked as documentation: x-owner." in marked.text
    event = Event.objects.get(kind="organisation.rules_changed")
    assert json.loads(event.data)["after"] == {"documentation_keywords": ["x-owner"]}
    [remaining] = readiness.assess(draft).verdict.not_compared
    assert "x-quota" in remaining

    submit(draft, ann)
    client.post("/organisation/keywords/remove/", {"keyword": "x-owner"})
    client.post("/organisation/keywords/", {"keyword": "x-quota"})
    assert Organisation.objects.get().documentation_keywords == ["x-quota"]
    assert verdicts.judge_draft(draft.based_on, Revision.objects.latest("number")).not_compared == [remaining]


def test_keyword_of_the_format_cannot_be_marked_as_documentation():
    verdict = judge_bodies([{"type": "string", "pattern": "a"}], [{"type": "string", "pattern": "b"}])
    assert verdict.accept_documentation(["pattern", ""]).name == "not_compared"


@pytest.mark.long("review")
def test_example_of_a_breaking_change_is_in_the_review_the_api_and_the_command_line(
    judge_sync, ann, client, client_for
):
    judge_sync(API, edit(API, (*SCHEMAS, "Money", "properties", "cents", "maximum"), 500))
    answer = client_for(ann).get("/api/v1/integrations/orders-to-payments/descriptions").json()
    example = {"place": "request body of POST /payments", "text": '{"cents": 501}', "accepted_by": "old"}
    assert [effect["example"] for effect in answer["effects"]] == [example]
    sentence = 'Valid before, refused now (request body of POST /payments): {"cents": 501}'
    assert f"  {sentence}" in plans.format_examples(answer)
    submit(Revision.objects.latest("number"), ann)
    client.force_login(ann)
    assert sentence in unescape(strip_tags(client.get(f"{PAGES}/review/", follow=True).text))


@pytest.mark.long("review")
def test_page_says_when_no_other_consumer_uses_what_changed(judge_sync, ann, client):
    verdict = judge_sync(REFUNDS, API)
    draft = Revision.objects.latest("number")
    assert consumers.find(draft, draft.record, verdict) == consumers.Consumers([])
    client.force_login(ann)
    assert "No other recorded consumer uses" in browsing.text(client.get(f"{PAGES}/design/"))


@pytest.mark.long("review")
def test_dispute_is_shown_and_signed_and_keeps_the_major_version(judge_sync, ann, zoe, sign, client):
    judge_sync(REFUNDS, API)
    review = submit(Revision.objects.latest("number"), ann, dispute="No one has called it since May.")
    client.force_login(zoe)
    assert ", breaking (disputed)" in client.get("/").text
    for page in ("review/", "review/sign/approver/"):
        assert "No one has called it since May." in client.get(f"{PAGES}/{page}").text
    assert states.approve(review, sign).revisions.latest("number").version == "1.1"
    assert {sign_off.saw["dispute"] for sign_off in review.sign_offs.all()} == {"No one has called it since May."}


@pytest.mark.long("review")
def test_signatures_and_evidence_cover_the_descriptions(judge_sync, tmp_path):
    judge_sync(API, REFUNDS)
    review = Review.objects.get()
    digest = Description.objects.get(revision=review.revision).sha256
    assert [sign_off.saw["descriptions"] for sign_off in review.sign_offs.all()] == [{"payments-api": digest}] * 5
    [verified] = verification.verify(review.content_hash).reviews
    assert verification.Check("The stored API descriptions are the signed ones.", holds=True) in verified.checks
    zipfile.ZipFile(io.BytesIO(evidence.build_bundle(review))).extractall(tmp_path)
    [script] = tmp_path.glob("*/check.py")
    assert subprocess.run([sys.executable, script], capture_output=True, check=False).returncode == 0
    script.with_name("descriptions").joinpath("payments-api").write_text("{}")
    output = subprocess.run([sys.executable, script], capture_output=True, text=True, check=False).stdout
    assert "signed another API description payments-api" in output


@pytest.mark.long("review")
@pytest.mark.parametrize(
    ("path", "value", "in_inbox", "on_pages", "version"),
    [
        (
            (*POST, "parameters"),
            [*PARAMETERS, TENANT],
            ", breaking.",
            "query parameter tenant is new and required.",
            "2.0",
        ),
        ((*SCHEMAS, "Money", "xml"), {"name": "sum"}, ", not fully compared.", "the value changed in xml.", "1.1"),
    ],
    ids=["breaking", "not compared"],
)
def test_reviewers_see_the_verdict_of_sync(
    judge_sync, ann, zoe, sign, client, client_for, path, value, in_inbox, on_pages, version
):
    judge_sync(API, edit(API, path, value))
    draft = Revision.objects.latest("number")
    assert not readiness.assess(draft).is_ready
    [sentence] = client_for(ann).get(f"/api/v1{PAGES}/descriptions").json()["breaking_changes"]
    assert on_pages in sentence
    review = submit(draft, ann)
    client.force_login(zoe)
    assert in_inbox in client.get("/").text
    for page in ("review/", "review/sign/approver/", "diff/?to=1.1"):
        text = client.get(f"{PAGES}/{page}").text
        assert on_pages in text
        assert "No differences" not in text
    assert states.approve(review, sign).revisions.latest("number").version == version


@pytest.mark.long("review")
def test_description_that_an_earlier_release_saved_is_compared(judge_sync):
    expected = judge_sync(REFUNDS, API).breaking
    draft = Revision.objects.latest("number")
    description = Description.objects.get(revision=draft)
    description.delete()
    description.comparison = None
    description.save()
    assert readiness.assess(draft).verdict.breaking == expected != []


@pytest.mark.long("review")
def test_changed_description_does_not_match_a_rule_for_other_sections(judge_sync, ann, ada):
    judge_sync(API, edit(API, (*POST, "parameters"), [*PARAMETERS, TENANT]))
    approvals.save_rule(name="Alerts", weight=1, within=["monitoring"], minimums={"author": 1, "approver": 1}, by=ada)
    assert submit(Revision.objects.latest("number"), ann).requirement["rule"] == ""


@pytest.mark.long("review")
def test_signature_is_not_carried_over_a_changed_description(judge_sync, ann, cora, sign):
    judge_sync(API, edit(API, ("info", "version"), "2"))
    review = submit(Revision.objects.latest("number"), ann)
    sign(review, "consumer_lead")
    reviews.withdraw(review, by=ann, reason="One more change")
    submit(sync(edit(API, (*POST, "parameters"), [*PARAMETERS, TENANT]), ann), ann)
    [offer] = [offer for offer in permissions.list_role_offers(cora, Review.objects.open().get()) if offer.allowed]
    assert offer.carries is None


def test_preview_of_an_import_compares_the_descriptions(integration, ann):
    draft = sync(API, ann)
    folder = Folder({"api.json": json.dumps(edit(API, (*SCHEMAS, "Problem", "properties"), {})).encode()})
    incoming = description_updates.read(
        Integration.objects.get(), folder, description_updates.Selection("payments-api")
    )
    assert verdicts.judge_import(draft, draft.record, incoming).breaking == [
        "Problem: title was removed. Callers that read it as before can fail."
    ]


def test_external_users_do_not_learn_the_names_of_other_consumers(judge_sync, ann, catalog, client):
    document = edit(
        sample_data.DOCUMENT,
        ("contracts", 0, "operations"),
        [{"name": "call", "method": "GET", "path": "/refunds/{id}"}],
    )
    document["parties"][0] |= {"system": "returns-desk", "team": "platform"}
    document["contracts"][0]["consumer"] = "returns-desk"
    integrations.create(name="Returns", slug="returns", document=document, by=ann)
    judge_sync(REFUNDS, API)
    erik = sample_data.create_person("erik", "Erik Extern")
    erik.is_external = True
    erik.save()
    catalog.teams["checkout"].memberships.create(person=erik)
    page = browsing.sign_in(erik).get(f"{PAGES}/design/")
    assert "Another integration" in browsing.text(page)
    # The help texts of the fields are the same for everyone, and use the verb.
    assert "returns" not in page.text.replace(render_descriptions(), "").lower()


@pytest.mark.long("review")
@pytest.mark.parametrize(("dispute", "is_carried"), [("", True), ("No one has called it since May.", False)])
def test_signature_is_not_carried_over_to_a_new_dispute(judge_sync, ann, cora, sign, dispute, is_carried):
    judge_sync(REFUNDS, API)
    review = submit(Revision.objects.latest("number"), ann)
    sign(review, "consumer_lead")
    reviews.withdraw(review, by=ann, reason="It breaks nobody")
    review = submit(Revision.objects.latest("number"), ann, dispute=dispute)
    [offer] = [offer for offer in permissions.list_role_offers(cora, review) if offer.allowed]
    assert bool(offer.carries) == is_carried


@pytest.mark.long("review")
def test_a_break_in_a_description_and_its_copy_in_the_record_are_one_change(judge_sync, ann, zoe, client):
    def describe(*parameters):
        operation = {"parameters": parameters, "responses": {"204": {"description": ""}}}
        return API | {"paths": {"/ping": {"get": operation}}}

    optional = {"name": "X-Trace", "in": "header", "schema": {"type": "string"}}
    judge_sync(describe(), describe(optional, optional | {"name": "X-Tenant", "required": True}))
    submit(Revision.objects.latest("number"), ann)
    client.force_login(zoe)
    rows = [str(row) for row in parse(client.get(f"{PAGES}/review/").content).select(".listed-change")]
    assert [('data-rating="breaking"' in row, "X-Tenant" in row, "X-Trace" in row) for row in rows] == [
        (True, True, False),
        (False, False, True),
    ]
