"""What strict mode changes for employees, and the page that switches it."""

import pytest

from registry.access import permissions
from registry.accounts import access
from registry.authoring import integrations, labels, revisions
from registry.dead_letters.content import contents
from registry.models import Event, Membership, RedriveJob
from registry.review import proposals, threads
from registry.support.errors import NotAllowed
from tests import letters, sample_data
from tests.drafts import save_section
from tests.queries import QueryLimit


@pytest.fixture
def ben(approved):
    """An architect without a team."""
    return sample_data.create_person("ben", "Ben Brown", group="architects")


@pytest.fixture
def letter(approved, catalog, ada):
    return letters.create_letter(
        letters.create_source(approved, letters.create_broker(catalog.environments["production"]), by=ada)
    )


def test_an_architect_edits_the_records_of_their_own_teams(approved, ben, catalog):
    with pytest.raises(NotAllowed):
        revisions.start_draft(approved, by=ben)
    assert labels.set_owner([approved.pk], ben, by=ben).refused == [(approved, labels.FOREIGN)]
    Membership.objects.create(person=ben, team=catalog.teams["payments"])
    assert revisions.start_draft(approved, by=ben).version == "1.1"


def test_architect_edits_owned_and_newly_created_integrations(approved, ben, ann):
    assert permissions.may_edit(ben, integrations.create(name="New", slug="fresh", by=ben))
    labels.set_owner([approved.pk], ben, by=ann)
    assert permissions.may_edit(ben, approved)


def test_only_team_members_and_on_call_read_messages(letter, mia, paul, oncall, ada, ann, zoe, mallory):
    everyone = (mia, paul, oncall, ada, ann, zoe, mallory)
    assert [person for person in everyone if permissions.may_read_messages(person, letter.source_id)] == [
        mia,
        paul,
        oncall,
    ]
    for read in (contents.get_masked_content, contents.get_stored_content, contents.download_unmasked):
        with pytest.raises(NotAllowed):
            read(letter, by=mallory)


def test_a_letter_selected_for_one_reader_is_checked_again_for_another(letter, mia, mallory):
    selected = permissions.select_readable_letters(mia).get()
    with QueryLimit(0):
        permissions.require_message_reader(mia, selected)
    with pytest.raises(NotAllowed):
        permissions.require_message_reader(mallory, selected)
    assert not permissions.select_readable_letters(mallory).exists()


def test_an_approver_reads_messages_while_a_redrive_waits_for_approval(letter, oncall, zoe):
    letters.create_redrive_attempt(letter, by=oncall)
    assert not permissions.may_read_messages(zoe, letter.source_id)
    RedriveJob.objects.update(state="awaiting_approval", needs_second=True)
    assert permissions.may_read_messages(zoe, letter.source_id)


def test_a_raw_download_leaves_an_event(letter, mia, client):
    client.force_login(mia)
    assert client.get(f"/dead-letters/letters/{letter.pk}/raw/").content == b'{"order": 1}'
    event = Event.objects.get(kind="letter.downloaded")
    assert (event.actor, event.details["letter"], event.details["size"]) == (mia, letter.pk, 12)


def test_without_strict_mode_only_external_users_are_limited(approved, letter, ben, ada):
    access.set_mode(is_strict=False, by=ada)
    assert permissions.may_edit(ben, approved) and permissions.may_read_messages(ben, letter.source_id)
    ben.is_external = True
    assert not permissions.may_edit(ben, approved) and not permissions.may_read_messages(ben, letter.source_id)


def test_an_administrator_switches_the_mode(ben, ada, client):
    client.force_login(ada)
    with QueryLimit(15):
        page = client.get("/people/")
    assert 'data-mode="strict"' in page.text
    assert list(page.context["without_team"]) == [ben]
    assert client.post("/access/", {"mode": "?"}).status_code == 400
    for _ in range(2):
        assert 'data-mode="open"' in client.post("/access/", {"mode": "open"}, follow=True).text
    assert Event.objects.get(kind="access.changed").details == {"before": {"mode": "strict"}, "after": {"mode": "open"}}
    client.force_login(ben)
    assert client.post("/access/", {"mode": "strict"}).status_code == 403
    assert not access.is_strict()


def test_an_architect_of_another_team_answers_no_suggestion(approved, ann, ben):
    draft = revisions.start_draft(approved, by=ann)
    thread = threads.open_thread(draft, path="overview.project", text="", proposal="Mine", by=ben)
    with pytest.raises(NotAllowed, match="belongs to other teams"):
        proposals.accept(thread.comments.get(), by=ben)


def test_a_disabled_account_reads_no_message_that_it_had_opened(letter, oncall):
    opened_letter = permissions.select_readable_letters(oncall).get()
    oncall.is_active = False
    with pytest.raises(NotAllowed, match="account is disabled"):
        permissions.require_message_reader(oncall, opened_letter)


def test_a_team_that_only_a_draft_names_reads_no_messages(approved, letter, ann, ivy):
    consumer, provider = sample_data.DOCUMENT["parties"]
    draft = revisions.start_draft(approved, by=ann)
    save_section(draft, "parties", [consumer | {"team": "platform"}, provider], by=ann, if_match=draft.etag)
    assert not permissions.may_read_messages(ivy, letter.source_id)
    assert not permissions.select_readable_integrations(ivy)


def test_an_external_lead_manages_no_sources(approved, paul):
    assert permissions.may_manage_sources(paul, approved)
    paul.is_external = True
    assert not permissions.may_manage_sources(paul, approved)
