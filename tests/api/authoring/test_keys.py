"""A key stops a record, and needs a justification in an API description. All keys here are made up."""

import json
import random
import string
from base64 import b64encode

import pytest

from registry.authoring import attachments, readiness, revisions
from registry.design.record import documents
from registry.design.record.findings import InvalidRecord
from registry.design.rules import check
from registry.importers.reading import archives
from registry.models import Integration, Review
from registry.review import reviews
from tests import sample_data
from tests.change_sets.steps import submit_alone
from tests.console.browsing import sign_in, text
from tests.console.importing.previews import IMPORT_INTO_DRAFT, resubmit, upload_file
from tests.record_fields import list_cases

SLUG = "orders-to-payments"
HOME = f"/api/v1/integrations/{SLUG}"
BASE62, HEX = string.ascii_letters + string.digits, "0123456789abcdef"
URL_SAFE, BASE32 = f"{BASE62}-_", string.ascii_uppercase + "234567"
SHAPES = [
    ("AKIA", BASE32, 16), ("ASIA", BASE32, 16), ("ghp_", BASE62, 36), ("github_pat_11", f"{BASE62}_", 80),
    ("glpat-", URL_SAFE, 20), ("glrt-", URL_SAFE, 20), ("gldt-", URL_SAFE, 20), ("xoxb-1234567890-", BASE62, 24),
    ("xapp-1-A0123456789-", HEX, 64), ("sk_live_", BASE62, 24), ("rk_live_", BASE62, 24), ("whsec_", BASE62, 32),
    ("whsec_", HEX, 64), ("sk-proj-", URL_SAFE, 100), ("sk-svcacct-", URL_SAFE, 100), ("sk-ant-api03-", URL_SAFE, 95),
    ("AIza", URL_SAFE, 35), ("GOCSPX-", URL_SAFE, 28), ("ya29.", URL_SAFE, 100), ("npm_", BASE62, 36),
    ("pypi-AgE", URL_SAFE, 100), ("hf_", string.ascii_letters, 34), ("SG.", URL_SAFE, 22), ("shpat_", HEX, 32),
    ("dop_v1_", HEX, 64), ("hvs.", URL_SAFE, 90), ("dckr_pat_", URL_SAFE, 27), ("ATATT3", URL_SAFE, 180),
    ("sq0csp-", URL_SAFE, 43), ("xkeysib-", HEX, 64), ("PMAK-", HEX, 24), ("glsa_", BASE62, 32),
    ("reg_4k7d02xq_", URL_SAFE, 43), ("glptt-", HEX, 40), ("gloas-", HEX, 64), ("glcbt-64_", URL_SAFE, 20),
    ("xoxe-1-", BASE62, 100), ("xoxe.xoxp-1-", BASE62, 100), ("https://files.example.com/a?sv=1&sig=", BASE62, 43),
    ("https://hooks.slack.com/services/T0A/B0A/", BASE62, 24), ("https://chat.example.com/hooks/", HEX, 26),
]  # fmt: skip
SENTENCES = ("{}", "Use {}.", "Authorization: Bearer {}", '{{"key":"{}"}}', "KEY={}", r'"line\n{}"', "`{}`")
ORDINARY = (
    "Sign with whsec_your_signing_secret_goes_here, or with whsec_<secret>.",
    "glpat-xxxxxxxxxxxxxxxxxxxx and github_pat_XXXXXXXXXXXXXXXXXXXXXXXX",
    "The table reg_customer_addresses_v2_by_country_code",
    "The service sk-proj-management-adapter-for-2027 and the task-ant-colonyOptimizationService",
    "npm_package_config_registryAddress and hf_transferSettingsForLargeFiles",
    "ASIAPACIFICOPERATIONS, MSG.paymentConfirmedByProvider and com.acme.hvs.paymentGatewayClientFactory",
    "POST https://hooks.slack.com/services/T00000000/B00000000/XXXXXXXXXXXXXXXXXXXXXXXX?sig=<signature>",
    "GET /webhooks/7f3c9a1e-5b2d-4c8f-9e6a-1d2b3c4d5e6f, /webhooks/paymentStatusChangedEvents and /hooks/v2/orders",
    "Order 7f3c9a1e-5b2d-4c8f-9e6a-1d2b3c4d5e6f has the hash 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b.",
)


def make_keys(seed=0):
    chance = random.Random(seed)
    return [prefix + "".join(chance.choices(alphabet, k=length)) for prefix, alphabet, length in SHAPES]


def is_refused(document):
    findings = check(documents.parse(document))
    return any((finding.code, finding.severity) == ("secret-in-record", "error") for finding in findings)


def describe_api(remark):
    """The import leaves the remark out of the record."""
    paths = {"/pets": {"get": {"responses": {"200": {"description": "Found"}}}}}
    return json.dumps({"openapi": "3.1.0", "info": {"title": "Pets"}, "paths": paths, "x-setup": remark}, indent=1)


def sync(client, content, filename="pets.json"):
    url = f"{HOME}/descriptions?filename={filename}&contract=pets"
    response = client.post(url, content, content_type="application/octet-stream")
    assert response.status_code == 200, response.content


def plan(client, document, description=None):
    request = {"files": {f"{SLUG}.json": json.dumps(document)}, "force": True}
    if description:
        content = b64encode(description.encode()).decode()
        request["descriptions"] = [{"integration": SLUG, "filename": "pets.json", "content": content}]
    [step] = client.post("/api/v1/plan", request, content_type="application/json").json()["items"]
    return [(finding["code"], finding["severity"]) for finding in step["findings"] if "secret" in finding["code"]]


def load_newest():
    return Integration.objects.get().current


def list_warnings(revision=None):
    findings = revisions.list_findings(revision or load_newest())
    return [finding for finding in findings if finding.code == "secret-in-description"]


@pytest.mark.long("authoring")
def test_the_key_of_each_issuer_is_an_error_in_any_sentence():
    texts = [sentence.format(key) for seed, sentence in enumerate(SENTENCES) for key in make_keys(seed)]
    accepted = [purpose for purpose in texts if not is_refused({"overview": {"purpose": purpose}})]
    assert not accepted, f"{len(accepted)} of {len(texts)}"


@pytest.mark.slow
def test_a_key_is_an_error_in_each_field_that_takes_it():
    keys, results = make_keys(), {}
    for number, case in enumerate(list_cases()):
        key = keys[number % len(keys)]
        try:
            results[case.address] = is_refused(case.build_document([key] if isinstance(case.old, list) else key))
        except InvalidRecord:
            continue
    accepted = [address for address, was_refused in results.items() if not was_refused]
    assert len(results) > 100
    assert not accepted, f"{len(accepted)} of {len(results)}"


@pytest.mark.parametrize("purpose", ORDINARY)
def test_ordinary_text_is_no_key(purpose):
    assert not is_refused({"overview": {"purpose": purpose}})


@pytest.mark.slow
def test_a_record_with_a_key_is_refused_everywhere(draft, ann, client_for):
    document = sample_data.build_document()
    document["overview"]["purpose"] = f"Signed with {make_keys()[11]}."
    assert plan(client_for(ann), document) == [("secret-in-record", "error")]
    draft = revisions.save(draft, document, by=ann, if_match=draft.etag)
    assert "looks like a real key" in text(sign_in(ann).get(f"/integrations/{SLUG}/submit/"))
    body = {"change_note": "First", "justification": "Fine"}
    headers = {"If-Match": draft.etag}
    response = client_for(ann).post(
        f"{HOME}/revisions/{draft.version}/submit", body, content_type="application/json", headers=headers
    )
    assert "looks like a real key" in response.text
    assert not Review.objects.exists()


@pytest.mark.long("authoring")
def test_lint_finds_the_key_of_each_issuer_in_a_description(draft, ann, client_for):
    client, keys = client_for(ann), make_keys()
    warning = [("secret-in-description", "warning")]
    missed = [key for key in keys if plan(client, draft.document, describe_api(f"Use {key}.")) != warning]
    assert not missed, f"{len(missed)} of {len(keys)}"
    assert plan(client, draft.document, describe_api(" ".join(ORDINARY))) == []


@pytest.mark.long("authoring")
@pytest.mark.parametrize("way", ["console", "api", "utf-16", "archive"])
def test_a_key_in_a_description_needs_a_justification(draft, ann, client_for, monkeypatch, way):
    # The errors of an imported contract are not the subject here.
    monkeypatch.setattr("registry.review.obstacles.refuse_obstacles", lambda record, findings: None)
    key = make_keys()[9]
    content = describe_api(key)
    if way == "console":
        browser = sign_in(ann)
        page = upload_file(browser, content, "pets.json", IMPORT_INTO_DRAFT)
        assert resubmit(browser, page, create="1", contract="pets").status_code == 302
    elif way == "archive":
        sync(client_for(ann), archives.pack([("pets.json", content.encode())]), "pets.zip")
    else:
        sync(client_for(ann), content.encode("utf-16" if way == "utf-16" else "utf-8"))
    [warning] = list_warnings()
    line = content[: content.index(key)].count("\n") + 1
    assert f"line {line} of pets.json" in warning.message
    draft = load_newest()
    assert draft.indexed_findings.filter(code=warning.code).exists()
    page = text(sign_in(ann).get(f"/integrations/{SLUG}/submit/"))
    assert warning.message in page
    assert key not in page
    headers = {"If-Match": draft.etag}
    response = client_for(ann).post(
        f"{HOME}/revisions/{draft.version}/submit", {"change_note": "First"}, "application/json", headers=headers
    )
    assert f"needs a justification: {warning.message}" in response.text


@pytest.mark.long("authoring")
def test_only_a_new_or_changed_description_is_asked_about(draft, ann, sign, client_for, monkeypatch):
    monkeypatch.setattr("registry.review.obstacles.refuse_obstacles", lambda record, findings: None)
    client, keys = client_for(ann), make_keys()
    sync(client, describe_api(keys[0]))
    review = submit_alone(load_newest(), ann)
    assert list_warnings()[0].key in review.justifications
    sign(review)
    approved = load_newest()
    assert list_warnings(approved) == []
    revisions.start_draft(approved.integration, by=ann)
    assert list_warnings() == []

    sync(client, describe_api(keys[1]))
    warnings = list_warnings()
    assert (len(warnings), list_warnings(approved)) == (1, [])
    assert readiness.load_last_justifications(approved.integration, approved.record, warnings) == {}
    assert plan(client, load_newest().document, describe_api("Use <token>.")) == []
    sync(client, describe_api("Use <token>."))
    assert list_warnings() == []


def list_attachment_warnings(revision):
    return [finding for finding in revisions.list_findings(revision) if finding.code == "secret-in-attachment"]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16", "utf-16-le", "utf-32-be", "cp1252"])
def test_a_key_in_a_text_attachment_needs_a_justification(draft, ann, client_for, encoding):
    key = make_keys()[9]
    files = {"settings.txt": f"# Réglages\nKEY={key}\n".encode(encoding), "notes.txt": " ".join(ORDINARY).encode()}
    attachments.attach(draft, files, by=ann)
    draft = load_newest()
    [warning] = list_attachment_warnings(draft)
    assert warning.message == "settings.txt has what looks like a real key, token or password in line 2."
    assert draft.indexed_findings.filter(code=warning.code).exists()
    assert warning.message in text(sign_in(ann).get(f"/integrations/{SLUG}/submit/"))
    url, headers = f"{HOME}/revisions/{draft.version}/submit", {"If-Match": draft.etag}
    response = client_for(ann).post(url, {"change_note": "First"}, "application/json", headers=headers)
    assert f"needs a justification: {warning.message}" in response.text


@pytest.mark.long("authoring")
def test_only_a_new_or_changed_attachment_is_asked_about(draft, ann, sign):
    first_key, second_key, *_ = make_keys()
    attachments.attach(draft, {"settings.txt": first_key.encode()}, by=ann)
    sign(submit_alone(load_newest(), ann))
    approved = load_newest()
    draft = revisions.start_draft(approved.integration, by=ann)
    assert list_attachment_warnings(approved) == list_attachment_warnings(draft) == []
    attachments.attach(draft, {"settings.txt": second_key.encode()}, by=ann)
    assert [finding.code for finding in readiness.assess(load_newest()).open_findings] == ["secret-in-attachment"]


@pytest.mark.long("authoring")
def test_a_justification_only_holds_for_the_file_that_it_was_written_for(draft, ann):
    def list_open_codes():
        return [finding.code for finding in readiness.assess(load_newest()).open_findings]

    first_key, second_key, *_ = make_keys()
    attachments.attach(draft, {"guide.md": first_key.encode()}, by=ann)
    reviews.withdraw(submit_alone(load_newest(), ann), by=ann, reason="Not yet.")
    assert list_open_codes() == []
    attachments.attach(load_newest(), {"guide.md": second_key.encode()}, by=ann)
    assert list_open_codes() == ["secret-in-attachment"]
