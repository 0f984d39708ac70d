"""When stored messages can't be read, changed or edited."""

from functools import partial

import pytest
from cryptography.fernet import Fernet

from registry.dead_letters import actions, edits, sources
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.content import content_export, content_search, payloads
from registry.models import DeadLetter, DeadLetterSource, Event
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import letters
from tests.on_call import ops_on_call as ops_on_call
from tests.states import shared_fixture


@pytest.fixture
def design_document():
    return letters.build_document()


@shared_fixture
def source(catalog, approved, ops_on_call):
    return letters.create_source(approved, letters.create_broker(catalog.environments["production"]), by=ops_on_call)


@shared_fixture
def letter(source):
    return letters.create_letter(source)


@pytest.mark.parametrize(
    "action",
    [partial(actions.reopen, reason="Fixed"), partial(actions.discard, reason="Old"), partial(actions.assign, to=None)],
    ids=["reopen", "discard", "assign"],
)
def test_only_people_on_call_change_messages(source, letter, paul, action):
    with pytest.raises(NotAllowed, match="Only people on call can change dead letters"):
        action(source, [letter.pk], by=paul)


@pytest.mark.parametrize("action", [partial(actions.add_note, text="Seen"), edits.start], ids=["note", "edit"])
def test_only_people_on_call_write_notes_and_edits(letter, paul, action):
    with pytest.raises(NotAllowed, match="Only people on call can change dead letters"):
        action(letter, by=paul)


def test_unknown_results_are_not_decided_after_their_number_has_changed(letter, ops_on_call):
    job = letters.create_redrive_attempt(letter, by=ops_on_call).item.job
    with pytest.raises(Conflict, match="The number of unknown results has changed to 0"):
        actions.decide_unknown_results(job, is_done=True, seen=1, reason="In the log", by=ops_on_call)


def test_a_disabled_account_gets_no_messages(source, letter, ops_on_call, paul):
    paul.is_active = False
    with pytest.raises(Conflict, match="account is disabled"):
        actions.assign(source, [letter.pk], to=paul, by=ops_on_call)


def test_outsiders_do_not_see_edits(letter, mallory):
    with pytest.raises(NotAllowed, match="can read its messages"):
        edits.diff_edits(letter, [], by=mallory)


def test_outsiders_do_not_export_content(source, mallory):
    with pytest.raises(NotAllowed, match="can read its messages"):
        content_export.export(source, source.letters.all(), ["id", "size"], by=mallory)


def test_outsiders_do_not_stop_a_search(source, mallory):
    search = content_search.find_or_start(source, "order")
    with pytest.raises(NotAllowed, match="You can't read the messages of this source"):
        content_search.set_running(search, False, by=mallory)


@pytest.mark.parametrize(
    ("body", "header_count", "problem"),
    [("é" * 500_001, 0, "body: is longer than 1,000,000 bytes"), (None, 201, "headers: are more than 200")],
    ids=["body", "headers"],
)
def test_the_size_of_an_edit_is_limited(letter, ops_on_call, body, header_count, problem):
    headers = [(f"header-{number}", "1") for number in range(header_count)]
    with pytest.raises(Invalid, match=problem):
        edits.edit(letter, body=body, headers=headers, reason="Fixed", by=ops_on_call)


def test_xml_does_not_fit_a_json_schema(source):
    [letter] = letters.collect(source, BrokerMessage("1-0", b"<order>1</order>", (("ce_type", letters.TYPE),)))
    assert letter.schema_problem == "The body is XML, not JSON."


@pytest.fixture
def unreadable_source(letter):
    """A source that was restored into an installation with another SECRET_KEY."""
    DeadLetterSource.objects.update(sealed_key=Fernet(Fernet.generate_key()).encrypt(bytes(32)))
    return DeadLetterSource.objects.get()


@pytest.mark.usefixtures("unreadable_source")
def test_another_secret_key_opens_no_body():
    with pytest.raises(Conflict, match="The message body can't be decrypted"):
        payloads.decrypt(DeadLetter.objects.get())


def test_another_secret_key_exports_no_content(unreadable_source, ops_on_call):
    with pytest.raises(Conflict, match="a different SECRET_KEY"):
        content_export.export(unreadable_source, DeadLetter.objects.all(), ["id", "size"], by=ops_on_call)
    assert not Event.objects.filter(kind="letter.exported").exists()


def test_another_secret_key_searches_no_content(unreadable_source):
    with pytest.raises(Invalid, match="body: can't be searched"):
        content_search.find_or_start(unreadable_source, "order")


def test_another_secret_key_hides_no_ordering_keys(unreadable_source):
    with pytest.raises(Conflict, match="Its keys cannot be hidden"):
        sources.add_masks(unreadable_source, ["tenant"])
    assert DeadLetterSource.objects.get().masked == []
