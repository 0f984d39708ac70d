"""Changing single values of a draft, and submitting it."""

import pytest

from registry.models import Review, Revision
from tests.console.browsing import sign_in, text
from tests.sample_data import build_document

JSON = "application/json"
INTEGRATION = "/api/v1/integrations/orders-to-payments"
DRAFT = f"{INTEGRATION}/revisions/draft"
CONNECT = "contracts[payments-api].policy.timeouts.connect_ms"
POLICY = "contracts[payments-api].policy"
UNKNOWN = [{"about": CONNECT, "kind": "not_known", "words": "ask the vendor"}]


@pytest.fixture
def client(draft, ann, client_for):
    return client_for(ann)


def send(client, method, body, path=DRAFT):
    return getattr(client, method)(path, body, JSON, headers={"If-Match": client.get(DRAFT)["ETag"]})


def patch(client, values):
    return send(client, "patch", {"values": values})


def test_only_the_named_values_change(client):
    expected = build_document(sla={"availability_percent": "99.9"})
    expected["contracts"][0]["policy"]["timeouts"]["connect_ms"] = 450
    del expected["parties"][0]
    response = patch(client, {CONNECT: 450, "sla.availability_percent": "99.9", "parties[order-service]": None})
    assert response.json() == Revision.objects.get().document == expected
    assert response["ETag"] == client.get(DRAFT)["ETag"]


@pytest.mark.parametrize("wrong", [0, "soon", 1.5, {}, [1]])
def test_a_value_is_refused_as_in_a_whole_document(client, wrong):
    document = build_document()
    document["contracts"][0]["policy"]["timeouts"]["connect_ms"] = wrong
    assert patch(client, {"overview.project": "Other", CONNECT: wrong}).json() == send(client, "put", document).json()
    assert Revision.objects.get().document == build_document()


@pytest.mark.parametrize(
    ("pointer", "fix"),
    [
        ("", "Write a path such as"),
        ("/contracts/0", "Write a path such as"),
        ("contracts[0].name", "The list has [payments-api]."),
        ("contracts[payments-api].timeouts", "policy"),
        (f"{CONNECT}.value", "End the path before value"),
        ("contracts[paymnets-api].policy.timeouts.read_ms", "end the path with its name, and send an object"),
        ("contracts[refunds-api]", "send an object"),
        ("contracts[*].name", "send the whole list"),
        ("contracts[#2].name", "send the whole list"),
        ("contracts.name", "send the whole list"),
        (f"{POLICY}.retry.delays_ms[first]", "send the whole list"),
        (f"{POLICY}.environments[stagign].timeouts.read_ms", "There is no such environment. Choose from: local"),
        (f"{POLICY}.operations[gone].timeouts.read_ms", "There is no such operation."),
        (f"{POLICY}.environments[staging].read_ms", "timeouts"),
    ],
)
def test_a_wrong_path_is_told_what_there_is(client, pointer, fix):
    assert fix in patch(client, {pointer: 1}).json()["errors"][0]["fix"]


def test_a_key_creates_its_item(client):
    expected = build_document()
    [contract] = expected["contracts"]
    operation = contract["operations"][0]
    contract["policy"]["environments"] = [{"environment": "staging", "timeouts": {"read_ms": 900, "connect_ms": 90}}]
    contract["policy"]["operations"] = [{"operation": operation["name"], "retry": {"max_retries": 0}}]
    contract["errors"].append({"status": "418", "code": "TEAPOT"})
    operation.setdefault("responses", []).append({"status": 206, "media_type": "text/csv"})
    expected["contracts"].append({"name": "refunds-api", "consumer": "order-service"})
    values = {
        f"{POLICY}.environments[staging].timeouts.read_ms": 900,
        f"{POLICY}.environments[staging].timeouts.connect_ms": 90,
        f"{POLICY}.operations[{operation['name']}].retry.max_retries": 0,
        "contracts[payments-api].errors[418].code": "TEAPOT",
        f"contracts[payments-api].operations[{operation['name']}].responses[206].media_type": "text/csv",
        "contracts[refunds-api]": {"consumer": "order-service"},
    }
    assert patch(client, values).json() == expected


@pytest.mark.parametrize(
    "values",
    [
        {f"{POLICY}.environments[staging].timeouts.read_ms": None},
        {f"{POLICY}.environments[staging].timeouts.read_ms": "soon"},
        {"contracts[payments-api].errors[sometimes].code": "X"},
        {"contracts[refunds-api]": {"name": "other"}},
        {"contracts[]": {}},
    ],
)
def test_a_refused_value_creates_no_item(client, values):
    assert patch(client, values).status_code == 422
    assert Revision.objects.get().document == build_document()


@pytest.mark.long("authoring")
def test_the_etag_and_the_state_are_checked(client, draft):
    assert client.patch(DRAFT, {"values": {}}, JSON).status_code == 428
    patch(client, {CONNECT: 450})
    assert client.patch(DRAFT, {"values": {"gone": 1}}, JSON, headers={"If-Match": draft.etag}).status_code == 412
    send(client, "post", {"change_note": "First"}, f"{DRAFT}/submit")
    assert patch(client, {CONNECT: 400}).status_code == 409


@pytest.mark.parametrize("spelling", ['W/"{}"', '"{}-gzip"', 'W/"{}-yaml"', "{}"])
def test_a_changed_spelling_of_an_etag_names_the_same_state(next_draft, client, spelling):
    headers = {"If-Match": spelling.format(next_draft.etag.strip('"'))}
    assert client.patch(DRAFT, {"values": {CONNECT: 450}}, JSON, headers=headers).status_code == 200
    assert client.put(DRAFT, {}, JSON, headers=headers).status_code == 412
    assert client.delete(DRAFT, headers=headers).status_code == 412


@pytest.mark.long("authoring")
def test_an_answer_follows_a_new_name_and_ends_with_a_value(client):
    assert patch(client, {CONNECT: None, "answers": UNKNOWN}).json()["answers"] == UNKNOWN
    renamed = CONNECT.replace("payments-api", "pay")
    assert patch(client, {"contracts[payments-api].name": "pay"}).json()["answers"][0]["about"] == renamed
    assert "answers" not in patch(client, {renamed: 450}).json()


@pytest.mark.long("authoring")
@pytest.mark.parametrize("others", [[], [{"about": "contracts[gone].name", "kind": "none"}]])
def test_a_saved_answer_beside_its_value_is_not_shown(next_draft, client, ann, others):
    answers = UNKNOWN + others
    assert send(client, "put", build_document(answers=answers)).json()["answers"] == answers
    browser = sign_in(ann)
    for name in ("markdown", "html"):
        export = browser.get(f"{INTEGRATION}/exports/{name}?version=draft")
        assert "500" in export.text and "ask the vendor" not in export.text
    page = text(browser.get("/integrations/orders-to-payments/design/"))
    assert "500" in page and "ask the vendor" not in page


@pytest.mark.long("authoring")
def test_only_a_new_warning_needs_a_justification(client, sign):
    patch(client, {"contracts[payments-api].policy.retry.jitter": "none"})
    first = send(client, "post", {"change_note": "First", "justification": "One caller"}, f"{DRAFT}/submit").json()
    assert first["justifications"]
    sign(Review.objects.get())
    client.post(f"{INTEGRATION}/revisions")
    patch(client, {"contracts[payments-api].policy.circuit_breaker.failure_percent": 100})
    errors = send(client, "post", {"change_note": "Second"}, f"{DRAFT}/submit").json()["errors"]
    reasons = {error["pointer"]: "Agreed" for error in errors}
    assert reasons.keys().isdisjoint(first["justifications"])
    second = send(client, "post", {"change_note": "Second", "justifications": reasons}, f"{DRAFT}/submit").json()
    assert second["justifications"] == first["justifications"] | reasons
