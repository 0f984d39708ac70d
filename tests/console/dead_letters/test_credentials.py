"""In a source without masks, no page, export or endpoint shows a credential, and a redrive still sends it."""

import json

import pytest
from django.test import Client
from django.urls import reverse

from registry.accounts import tokens
from registry.dead_letters import actions, edits, failure_headers
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import earlier_messages, refreshing
from registry.dead_letters.content import content_search, contents, credentials, payloads
from registry.dead_letters.content.masking import HIDDEN
from registry.design import card_numbers
from registry.models import DeadLetter, DeadLetterSource, Environment, Integration, Person
from tests import letters
from tests.console.browsing import sign_in, text
from tests.console.dead_letters.masks import list_clear_text, set_masks
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.conftest import design_document as design_document
from tests.registry.dead_letters.redrives.conftest import stream as stream
from tests.registry.dead_letters.redrives.redriving import Stream

pytestmark = [pytest.mark.usefixtures("ann_in_team"), pytest.mark.slow]

TOKEN, PASSWORD, DATABASE_PASSWORD, CARD = SECRETS = ("t0k3n9xq7zz1", "open-sesame", "pg7secret", "4111111111111111")
ORDER = "4111111111111112"
ERROR = f"No order {ORDER} in postgres://shop:{DATABASE_PASSWORD}@db/shop"
MESSAGE = BrokerMessage(
    "1-0",
    json.dumps({"order": ORDER, "password": PASSWORD, "greeting": f"Paid with {CARD} today"}).encode(),
    (
        ("kafka_dlt-exception-fqcn", b"LoginError"),
        ("kafka_dlt-exception-message", f"{ERROR} for {PASSWORD}".encode()),
        ("authorization", f"Bearer {TOKEN}"),
    ),
    CARD.encode(),
    f"pay-{CARD}",
)
HARMLESS = BrokerMessage("2-0", json.dumps({"order": ORDER}).encode(), (("error", "Too late"),), None, "pay-2")


def collect_like_0_11(source: DeadLetterSource, *messages: BrokerMessage) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(credentials, "list_values", lambda *_: ())
        patch.setattr(credentials.Credentials, "find_spans", lambda *_: ())
        letters.collect(source, *messages)
    source.letters.update(may_show_credentials=True)


def list_shown(content: str) -> list[str]:
    return [secret for secret in SECRETS if secret in content]


@pytest.fixture
def source(approved: Integration, stream: Stream, ann: Person) -> DeadLetterSource:
    return redriving.create_source(approved, stream.name, by=ann, searchable=["greeting", "password"])


@pytest.fixture(params=["after the upgrade", "before the upgrade"])
def letter(request: pytest.FixtureRequest, source: DeadLetterSource) -> DeadLetter:
    if request.param == "after the upgrade":
        letters.collect(source, MESSAGE)
    else:
        collect_like_0_11(source, MESSAGE)
        assert content_search.find_or_start(source, PASSWORD).matches
        earlier_messages.mask_all()
    return source.letters.get()


def test_no_page_export_endpoint_or_search_shows_a_credential(letter: DeadLetter, oncall: Person) -> None:
    source = [letter.source_id]
    actions.add_note(letter, text=f"They typed {PASSWORD}.", by=oncall)
    _, token = tokens.issue_personal(name="laptop", person=oncall, by=oncall)
    api, client = Client(headers={"authorization": f"Bearer {token}"}), sign_in(oncall)
    exports = [reverse("letters-export", args=[*source, extension]) for extension in ("csv", "json")]
    responses = [
        *(client.get(reverse(page, args=[letter.pk])) for page in ("letter", "letter-edit")),
        *(client.get(reverse(page, args=source), {"cards": 1}) for page in ("source", "redrive-new")),
        client.get(reverse("cause", args=[*source, letter.group_id])),
        *(client.get(export, {"content": 1}) for export in exports),
        api.get(f"/api/v1/dead-letters/{letter.source_id}/letters"),
        api.get(f"/api/v1/dead-letters/letters/{letter.pk}"),
    ]
    for response in responses:
        assert (response.status_code, list_shown(response.getvalue().decode())) == (200, []), response.request
    assert f"No order {ORDER} in postgres://{HIDDEN}@db/shop for {HIDDEN}" in text(responses[0])
    assert f"Paid with {HIDDEN} today" in text(responses[0])
    assert list_shown(list_clear_text()) == []
    assert [secret for secret in SECRETS if content_search.find_or_start(letter.source, secret).matches] == []
    assert content_search.find_or_start(letter.source, "paid with").matches == [letter.pk]


def test_a_discarded_message_keeps_no_credential(letter: DeadLetter, oncall: Person) -> None:
    Environment.objects.update(second_person="never")
    actions.discard(letter.source, [letter.pk], reason="Leaked", by=oncall)
    page = text(sign_in(oncall).get(reverse("letter", args=[letter.pk])))
    assert f"No order {ORDER}" in page
    assert list_shown(page + list_clear_text()) == []


def test_it_is_revealed_and_sent_as_it_was(letter: DeadLetter, stream: Stream, oncall: Person) -> None:
    assert contents.reveal(letter, "body/greeting", reason="Asked", by=oncall) == f"Paid with {CARD} today"
    assert contents.reveal(letter, "headers/authorization", reason="Asked", by=oncall) == f"Bearer {TOKEN}"
    redriving.drive(redriving.start_redrive(letter.source, by=oncall))
    [message] = stream.messages()
    assert message["body"].encode() == MESSAGE.body
    assert (message["message-id"], message["authorization"]) == (MESSAGE.message_id, f"Bearer {TOKEN}")


def test_an_edit_beside_the_dots_keeps_the_credentials(letter: DeadLetter, oncall: Person) -> None:
    start = edits.start(letter, by=oncall)
    headers = [(header.name, header.value) for header in start.headers]
    body = start.payload.body.replace("today", "yesterday")
    edit = edits.edit(letter, body=body, headers=headers, reason=f"Not {PASSWORD}", by=oncall)
    edited = payloads.decrypt_edit(edit)
    assert (edited.body, edited.headers) == (MESSAGE.body.replace(b"today", b"yesterday"), MESSAGE.headers)
    for page in ("letter", "letter-edit"):
        assert list_shown(sign_in(oncall).get(reverse(page, args=[letter.pk])).text) == []


@pytest.mark.long("dead_letters")
def test_only_a_message_with_a_match_loses_its_raw_download(source: DeadLetterSource, oncall: Person) -> None:
    client = sign_in(oncall)
    for letter, status in zip(letters.collect(source, MESSAGE, HARMLESS), (409, 200), strict=True):
        address = reverse("letter-raw", args=[letter.pk])
        assert client.get(address).status_code == status
        assert (address in client.get(reverse("letter", args=[letter.pk])).text) == (status == 200)
    export = client.get(reverse("letters-export", args=[source.pk, "json"]), {"content": 1}).getvalue()
    assert (export.count(b'"body_base64"'), export.count(b'"body_base64": null')) == (2, 1)


@pytest.mark.parametrize("masks", [[], ["email"]])
def test_the_upgrade_erases_no_error_of_a_deleted_body(
    source: DeadLetterSource, paul: Person, masks: list[str]
) -> None:
    set_masks(source, masks, by=paul)
    collect_like_0_11(source, BrokerMessage("1-0", b"{}", (("error", ERROR),), None, f"pay-{CARD}"))
    payloads.delete([source.letters.get().pk])
    earlier_messages.mask_all()
    letter = source.letters.get(may_show_credentials=False)
    assert letter.message == letter.group.example == f"No order {ORDER} in postgres://{HIDDEN}@db/shop"
    assert list_shown(list_clear_text()) == []


@pytest.mark.long("dead_letters")
def test_a_masked_value_shows_in_no_reason_and_no_id(
    source: DeadLetterSource, stream: Stream, oncall: Person, paul: Person
) -> None:
    set_masks(source, ["email"], by=paul)
    body = b'{"email": "secret90210@example.org"}'
    [letter] = letters.collect(source, BrokerMessage("1-0", body, (("message-id", "m-90210"),), None, "m-90210"))
    actions.archive(source, [letter.pk], reason="Mail to secret90210@example.org bounced", by=oncall)
    actions.reopen(source, [letter.pk], reason="It works again", by=oncall)
    client = sign_in(oncall)
    page = text(client.get(reverse("letter", args=[letter.pk])))
    export = client.get(reverse("letters-export", args=[source.pk, "json"])).getvalue().decode()
    assert f"Mail to {HIDDEN} bounced" in page
    assert ("90210" in page, "90210" in export, "wire_id" in export) == (False, False, True)
    redriving.drive(redriving.start_redrive(source, by=oncall))
    assert [message["message-id"] for message in stream.messages()] == ["m-90210"]


@pytest.mark.parametrize(
    ("body", "path", "revealed"),
    [
        (b'{"url": "redis://:hunter22@db"}', "body/url", "redis://:hunter22@db"),
        (b"host=db\nurl=redis://:hunter22@db", "body", "host=db\nurl=redis://:hunter22@db"),
    ],
)
def test_a_partly_masked_text_is_revealed_after_its_line(
    source: DeadLetterSource, oncall: Person, body: bytes, path: str, revealed: str
) -> None:
    [letter] = letters.collect(source, BrokerMessage("1-0", body))
    form = {"act": "reveal", "path": path, "why": "Asked"}
    page = sign_in(oncall).post(reverse("letter", args=[letter.pk]), form).text
    assert f"redis://{HIDDEN}@db" in page.partition(f">{revealed}</mark>")[0]
    assert page.count("hunter22") == 1


def test_a_large_body_is_hidden_for_its_size_and_its_values_in_the_error(source, oncall, paul):
    set_masks(source, ["email"], by=paul)
    body = json.dumps({"pad": "x " * 600_000, "email": "pat@example.org", "password": PASSWORD}).encode()
    [letter] = letters.collect(source, BrokerMessage("1-0", body, (("error", f"No pat@example.org, {PASSWORD}"),)))
    page = text(sign_in(oncall).get(reverse("letter", args=[letter.pk])))
    assert "It is larger than 1 MB" in page and f"No {HIDDEN}, {HIDDEN}" in page


def test_the_worker_applies_the_rules_of_a_new_release_to_stored_messages(source):
    errors = ("KeyError: 'price'", "KeyError: 'currency'", "Card 6759649826438453 is closed")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(card_numbers, "find_spans", lambda _: ())
        patch.setattr(credentials, "_find_cached_matches", lambda _: ())
        patch.setattr(failure_headers, "compute_group_key", lambda *_, **__: "one")
        *_, deleted = letters.collect(source, *(BrokerMessage(error, b"{}", (("error", error),)) for error in errors))
    payloads.delete([deleted.pk])
    DeadLetterSource.objects.update(reading_version=0)
    assert "6759649826438453" in source.letters.get(pk=deleted.pk).message
    earlier_messages.mask_all()
    refreshing.refresh_all()
    assert source.letters.get(pk=deleted.pk).message == f"Card {HIDDEN} is closed"
    assert len(set(source.letters.values_list("group", flat=True))) == 3
    assert not source.letters.filter(may_show_credentials=True).exists()
