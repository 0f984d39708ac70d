"""A masked value is also hidden where an error, a header, an id or another field repeats it."""

import base64
import gzip
import json
from datetime import date
from typing import Any

import pytest
from django.test import Client
from django.urls import reverse

from registry.accounts import tokens
from registry.dead_letters import actions, causes, edits
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import refreshing
from registry.dead_letters.content import masking, payloads
from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.content.payloads import PlainPayload
from registry.models import DeadLetter, DeadLetterSource, Integration, Person
from tests import letters
from tests.console.browsing import sign_in, text
from tests.console.dead_letters.masks import list_clear_text, set_masks
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.conftest import design_document as design_document
from tests.registry.dead_letters.redrives.conftest import stream as stream
from tests.registry.dead_letters.redrives.redriving import Stream

pytestmark = [pytest.mark.usefixtures("ann_in_team"), pytest.mark.slow]

MASKED = ["name", "customer.email"]
FEIGN = "[503 Service Unavailable] during [POST] to [http://tax/quote]"
ERROR = "dead-letter-reason"


def build_message(number: int, name: str = "Pat Example", error: str = "Not a customer: {}") -> BrokerMessage:
    email = f"{name.split()[0].lower()}@example.org"
    body = {"name": name, "customer": {"email": email}, "greeting": f"Dear {name}", "status": "NEW"}
    headers = (
        ("kafka_dlt-exception-fqcn", b"CustomerError"),
        ("kafka_dlt-exception-message", error.format(name).encode()),
        ("kafka_dlt-exception-stacktrace", f"Key (email)=({email}) already exists.\n\tat Shop.save".encode()),
        ("reply-to", email),
    )
    return BrokerMessage(f"{number}-0", json.dumps(body).encode(), headers, email.encode(), f"signup-{email}")


@pytest.fixture
def source(approved: Integration, stream: Stream, ann: Person) -> DeadLetterSource:
    return redriving.create_source(approved, stream.name, by=ann, searchable=["greeting"])


@pytest.fixture(params=["before collection", "after collection"])
def letter(request: pytest.FixtureRequest, source: DeadLetterSource, paul: Person) -> DeadLetter:
    if request.param == "before collection":
        set_masks(source, MASKED, by=paul)
    letters.collect(source, build_message(1))
    set_masks(source, MASKED, by=paul)
    return source.letters.get()


def test_no_page_export_or_endpoint_shows_the_value(letter: DeadLetter, oncall: Person, mallory: Person) -> None:
    source = [letter.source_id]
    actions.add_note(letter, text="I called Pat Example.", by=oncall)
    _, token = tokens.issue_personal(name="laptop", person=oncall, by=oncall)
    api, client = Client(headers={"authorization": f"Bearer {token}"}), sign_in(oncall)
    responses = [
        sign_in(mallory).get(reverse("source", args=source)),
        *(client.get(reverse(page, args=source), {"cards": 1}) for page in ("source", "redrive-new")),
        *(client.get(reverse(page, args=[letter.pk])) for page in ("letter", "letter-edit")),
        client.get(reverse("cause", args=[*source, letter.group_id])),
        *(client.get(reverse("letters-export", args=[*source, extension])) for extension in ("csv", "json")),
        api.get(f"/api/v1/dead-letters/{letter.source_id}/letters"),
        api.get(f"/api/v1/dead-letters/letters/{letter.pk}"),
    ]
    for response in responses:
        content = response.getvalue().decode()
        assert (response.status_code, "Pat Example" in content, "pat@" in content) == (200, False, False)
    assert f"Key (email)=({HIDDEN}) already exists." in text(responses[4])
    assert letter.message == letter.group.message == f"Not a customer: {HIDDEN}"
    assert "pat e" not in list_clear_text()
    assert "pat@" not in list_clear_text()


def test_the_message_is_sent_with_its_values_and_its_id(letter: DeadLetter, stream: Stream, oncall: Person) -> None:
    redriving.drive(redriving.start_redrive(letter.source, by=oncall))
    [message] = stream.messages()
    assert message["body"].encode() == build_message(1).body
    assert (message["message-id"], message["reply-to"]) == ("signup-pat@example.org", "pat@example.org")


def test_an_edit_restores_copies_and_does_not_reveal_the_old_value(letter: DeadLetter, oncall: Person) -> None:
    start = edits.start(letter, by=oncall)
    body = start.payload.body.replace(f'"name": "{HIDDEN}"', '"name": "Sam Other"')
    headers = [(header.name, header.value) for header in start.headers]
    edit = edits.edit(letter, body=body, headers=headers, reason="Wrong name", by=oncall)
    original, edited = build_message(1), payloads.decrypt_edit(edit)
    assert edited.body == original.body.replace(b"Pat Example", b"Sam Other", 1)
    assert (edited.headers, edit.wire_id) == (original.headers, original.message_id)
    for page in ("letter", "letter-edit"):
        content = sign_in(oncall).get(reverse(page, args=[letter.pk])).text
        assert ("Pat Example" in content, "Sam Other" in content, "A new event" in content) == (False, False, False)


def test_errors_differing_only_in_masked_values_share_a_cause(source: DeadLetterSource, paul: Person) -> None:
    set_masks(source, MASKED, by=paul)
    pat, sam, feign = letters.collect(
        source, build_message(1), build_message(2, "Sam Other"), build_message(3, error=FEIGN)
    )
    assert pat.group_id == sam.group_id != feign.group_id
    assert feign.message == FEIGN


def test_errors_stay_hidden_until_a_worker_has_searched_them(
    source: DeadLetterSource, paul: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(refreshing, "BATCH", 1)
    deleted, *_ = letters.collect(source, build_message(1, error="Who is {}"), build_message(2), build_message(3))
    payloads.delete([deleted.pk])
    set_masks(source, MASKED, by=paul)
    errors = source.letters.order_by("pk").values_list("message", flat=True)
    assert list(errors) == [HIDDEN, HIDDEN, f"Not a customer: {HIDDEN}"]
    assert "pat e" not in list_clear_text()
    assert refreshing.refresh_all() == 2
    assert list(errors.all()) == [HIDDEN, *[f"Not a customer: {HIDDEN}"] * 2]


def test_a_mask_can_be_added_after_an_edit_failed_its_schema(
    source: DeadLetterSource, oncall: Person, paul: Person
) -> None:
    [letter] = letters.collect(source, build_message(1))
    edit = {"reason": "Tried", "wire_id": letter.wire_id, "schema_problem": "'Pat Example' is not a number"}
    letter.edits.create(by=oncall, at=letter.died_at, **edit, **payloads.encrypt_edit(letter, b"{}", ()))
    set_masks(source, MASKED, by=paul)
    assert f"'{HIDDEN}' is not a number" in text(sign_in(oncall).get(reverse("letter", args=[letter.pk])))


@pytest.mark.parametrize(
    ("body", "error", "displayed"),
    [
        ('{"name": "Zoë O\'Hara"}', "ZOË O'HARA, Zo\\u00eb O'Hara, Zo%C3%AB+O%27Hara", f"{HIDDEN}, {HIDDEN}, {HIDDEN}"),
        ('{"name": "Ann"}', "Annotation for Ann_1", f"Annotation for {HIDDEN}_1"),
        ('{"name": {"first": ["Pat"], "pin": 19.90, "ok": true}}', "Pat 19.9 true", f"{HIDDEN} {HIDDEN} true"),
        ('{"payload": "{\\"name\\": \\"Pat\\"}"}', "No Pat", f"No {HIDDEN}"),
        ("<order><name>Pat &amp; Co</name></order>", "No Pat & Co", f"No {HIDDEN}"),
        ('<order name="Pat"/>', "No Pat", f"No {HIDDEN}"),
        ('{"name": "Pat", "name": "Sam", ', "Pat or Sam", f"{HIDDEN} or {HIDDEN}"),
        ('{"name": "Zoë"}'.encode("utf-16"), "No Zoë", f"No {HIDDEN}"),
        ('{"name": "Zoë"}'.encode("latin-1"), "No Zoë", f"No {HIDDEN}"),
        ('{"pad": "' + "x" * 1_100_000 + '", "name": "Pat"}', "No Pat", f"No {HIDDEN}"),
        (json.dumps([{"name": f"user{number}"} for number in range(3_000)]), "No user2999.", f"No {HIDDEN}."),
        ("{}", '[400] during [POST]: [{"name":"Sam"}]', f'[400] during [POST]: [{{"name":"{HIDDEN}"}}]'),
        ("{}", '{"name": "Sam Oth', f'{{"name": "{HIDDEN}'),
        ("{}", '{"name": "Ann", "code": 7}', f'{{"name": "{HIDDEN}", "code": 7}}'),
        *(("{}", error, error) for error in (FEIGN, '"x" is missing', "<null> is not allowed", "{id} is unknown")),
        ('{"name": "Pat"}', base64.b64encode(b"No Pat").decode(), HIDDEN),
        ('{"name": "Pat"}', b"\xac\xed\0\5No Pat", HIDDEN),
    ],
    ids=lambda value: ascii(value)[:30],
)
def test_an_error_keeps_everything_but_the_masked_values(body: str | bytes, error: str | bytes, displayed: str) -> None:
    payload = PlainPayload(body if isinstance(body, bytes) else body.encode(), ((ERROR, error),))
    assert masking.mask_payload(payload, ["name"]).headers[0].value == displayed


def encode(content: str | bytes) -> str:
    return base64.b64encode(content.encode() if isinstance(content, str) else content).decode()


CARD = "4111111111111111"
BORN = (date(1989, 3, 2) - date(1970, 1, 1)).days
BIRTHDAYS = (
    *("1989-03-02", "1989/3/2", "19890302", "02.03.1989", "3/2/89", "2 March 1989", "March 2nd, 1989", "02-MAR-89"),
    *("1989, 3, 2", "Mar 02 00:00:00 UTC 1989", "1989-03-02T00:00:00Z", "1989-03-01T19:00:00-05:00"),
)
PAT = json.dumps({"name": "Pat"})


@pytest.mark.parametrize(
    ("body", "quoted"),
    [
        *(({"name": encode(CARD)}, card) for card in (CARD, CARD.encode().hex(), "4111 1111 1111 1111")),
        ({"name": encode("123")}, "123"),
        *(({"name": encode(b"\xff\0ab")}, raw) for raw in ("FF006162", "-1, 0, 97, 98", "\\xff\\x00ab")),
        *(({"name": BORN}, birthday) for birthday in BIRTHDAYS),
        *(({"name": born}, "2 Mar 1989") for born in ("1989-03-02", [1989, 3, 2], BORN * 86_400_000)),
        ({"name": {"year": 1989, "month": 3, "day": 2}}, "1989-03-02"),
        ({"name": (BORN * 86_400 + 83_045) * 10**6}, "1989-03-03 04:34:05.000+05:30"),
        ({"name": "1234.50"}, "1,234.50"),
        ({"name": "pat@example.org"}, encode("pat@example.org")),
        *(({"name": "Zoë & Co"}, name) for name in ("Zo\\\\u00eb & Co", "Zoë \\u0026 Co", "Zo\\xc3\\xab & Co")),
        ({"name": json.dumps({"first": "Pat"})}, "Pat"),
        ({"data": encode(PAT)}, "Pat"),
        ({"data": encode(gzip.compress(PAT.encode(), mtime=0))}, "Pat"),
        ({"data": encode("<name>Pat</name>")}, "Pat"),
        ({"Message": json.dumps({"data": encode(PAT)})}, "Pat"),
        ({"a": json.dumps({"b": json.dumps({"c": json.dumps({"d": PAT})})})}, "Pat"),
    ],
    ids=lambda value: ascii(value)[:30],
)
def test_a_value_is_hidden_however_it_is_stored_and_quoted(body: dict[str, Any], quoted: str) -> None:
    rest = "in order 4711 of 2024-05-06T07:08:09Z"
    payload = PlainPayload(json.dumps(body | {"order": 4711}).encode(), ((ERROR, f"No ({quoted}) {rest}"),))
    displayed = masking.mask_payload(payload, ["name"])
    assert displayed.headers[0].value == f"No ({HIDDEN}) {rest}"
    shown = json.loads(displayed.body)
    assert {name: unnest(shown[name]) for name in shown} == dict.fromkeys(body, HIDDEN) | {"order": 4711}


def unnest(value: Any) -> Any:
    """Return the innermost value of JSON in strings, whose objects each have one field."""
    while isinstance(value, str) and value.startswith("{"):
        [value] = json.loads(value).values()
    return value


@pytest.mark.parametrize("prefix", ["", "a", "ab"])
def test_a_value_is_hidden_within_longer_base64(prefix: str) -> None:
    encoded = encode(f"{prefix}to pat@example.org, with thanks")
    payload = PlainPayload(b'{"name": "pat@example.org"}', ((ERROR, f"Bad data: {encoded}"),))
    before, after = masking.mask_payload(payload, ["name"]).headers[0].value.removeprefix("Bad data: ").split(HIDDEN)
    assert len(encoded) - len(before + after) >= 19


def test_the_value_of_a_masked_header_is_hidden_in_errors_and_the_body() -> None:
    payload = PlainPayload(
        b'{"by": "pat.example", "seen": {"pat.example": 1}}', (("x-user", b"pat.example"), (ERROR, "No pat.example"))
    )
    displayed = masking.mask_payload(payload, ["x-user"])
    assert (json.loads(displayed.body), displayed.headers[1].value) == ({"by": HIDDEN, "seen": HIDDEN}, f"No {HIDDEN}")


@pytest.mark.long("dead_letters")
def test_regrouping_merges_errors_that_quote_parts_of_values(source: DeadLetterSource, paul: Person) -> None:
    for name in ("pat.example", "sam", "kim.other42", "robin"):
        body = json.dumps({"customer": {"email": f"{name}@example.org"}}).encode()
        letters.collect(source, BrokerMessage(name, body, (("error", f"ValueError: no mailbox {name} for label"),)))
    assert len({letter.group_id for letter in source.letters.all()}) == 4
    set_masks(source, MASKED, by=paul)
    causes.regroup(source, by=paul)
    refreshing.refresh_all()
    [group] = {letter.group for letter in source.letters.all()}
    assert group.message == f"ValueError: no mailbox {HIDDEN} for label"
