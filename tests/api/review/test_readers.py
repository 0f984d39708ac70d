"""Colleagues are asked to read a version. That gives no right, blocks nothing, and tells outsiders nothing."""

import io
import zipfile

import pytest
from django.db import IntegrityError, transaction
from django.utils import timezone

from registry.access import permissions
from registry.accounts import people
from registry.authoring import corrections, descriptions, revisions
from registry.importers.base import ImportOptions
from registry.importers.documents import design_document
from registry.inbox import announcing
from registry.inbox.tasks import load_tasks
from registry.models import Event, LooksGood, Membership, Notice, Person, Reader, Team
from registry.review import evidence, readers, reviews, threads
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import sample_data
from tests.change_sets.steps import deliver_mails
from tests.console.browsing import form, sign_in, text

API = "/api/v1/integrations/orders-to-payments/revisions/draft"
PAGE = "/integrations/orders-to-payments"
JSON = "application/json"


def agree(revision, person):
    revision.refresh_from_db()
    readers.agree(revision, seen_hash=readers.hash_text(revision), by=person)


def list_states(revision):
    revision.refresh_from_db()
    return [status.state for status in readers.list_statuses(revision)]


def change_purpose(draft, by):
    draft.refresh_from_db()
    document = draft.document | {"overview": draft.document["overview"] | {"purpose": "Charges each order once."}}
    revisions.save(draft, document, by=by, if_match=draft.etag)


def create_external(username, team, group=""):
    person = sample_data.create_person(username, f"{username.title()} Outsider", group=group)
    Membership.objects.create(person=person, team=Team.objects.get_or_create(slug=team, defaults={"name": team})[0])
    person.is_external = True
    person.save()
    return person


def export_markdown(person, query=""):
    return sign_in(person).get(f"{PAGE}/exports/markdown/{query}").text


def test_a_draft_is_read_in_the_console_without_scripts(draft, ann, mia):
    author, reader = sign_in(ann), sign_in(mia)
    assert f"{PAGE}/readers/" in author.get(f"{PAGE}/design/").text
    assert "Mia Marsh asked" in text(author.post(f"{PAGE}/readers/ask/", {"reader": "mia marsh"}, follow=True))
    page = reader.get(f"{PAGE}/design/")
    assert f"{ann.name} asked you to read this." in text(page)

    page = reader.post(f"{PAGE}/readers/looks-good/", form(page, "read-request"), follow=True)

    assert "asked you to read" not in text(page)
    assert "Mia Marsh looks good" in text(author.get(f"{PAGE}/readers/"))
    assert Notice.objects.get(kind="reader.agreed").person == ann
    kinds = Event.objects.filter(kind__startswith="reader.").order_by("pk").values_list("kind", flat=True)
    assert list(kinds) == ["reader.asked", "reader.agreed"]


def test_a_program_asks_answers_and_removes(review, ann, mia, client_for):
    asked = client_for(ann).post(f"{API}/readers", {"readers": ["mia", "MIA"]}, JSON).json()
    assert [(row["username"], row["asked_by"], row["state"]) for row in asked["items"]] == [("mia", "ann", "asked")]
    answered = client_for(mia).post(f"{API}/looks-good", {"text_hash": asked["text_hash"]}, JSON).json()
    assert answered["items"][0]["state"] == "looks_good"
    assert [client_for(mia).delete(f"{API}/readers/mia").status_code for _ in range(2)] == [200, 409]
    assert not LooksGood.objects.exists()


def test_exactly_those_who_may_read_and_comment_can_be_asked(draft, ann, mia, zoe, mallory, ada):
    create_external("erin", "checkout")
    create_external("oscar", "partner", group="architects")
    for username, fields in {"gone": {"is_active": False}, "robot": {"is_machine": True, "owner": ann}}.items():
        person = sample_data.create_person(username, username, group="architects")
        person.set_unusable_password()
        Person.objects.filter(pk=person.pk).update(password=person.password, **fields)
    auditor = sample_data.create_person("audrey", "Audrey Audit", group="auditors")
    Membership.objects.create(person=auditor, team=Team.objects.get(slug="checkout"))

    offered = permissions.list_possible_readers(draft.integration, by=ann)

    others = Person.objects.filter(is_machine=False).exclude(pk=ann.pk)
    assert set(offered) == {
        person
        for person in others
        if permissions.may_comment(person) and sign_in(person).get(f"{PAGE}/readers/").status_code == 200
    }
    assert {"erin", "mia", "zoe"} <= {person.username for person in offered}
    for name in ("oscar", "gone", "robot", "audrey", "mallory", "ann", "nobody", "", "a\x00"):
        page = sign_in(ann).post(f"{PAGE}/readers/ask/", {"reader": name})
        assert (page.status_code, "can't be asked to read this" in text(page)) == (400, True)
    assert not Reader.objects.exists()


def test_an_external_author_learns_of_no_hidden_person(draft, zoe, cora):
    erin = create_external("erin", "checkout", group="architects")
    client = sign_in(erin)

    offered = client.get(f"{PAGE}/readers/").text
    hidden, unknown = (text(client.post(f"{PAGE}/readers/ask/", {"reader": name})) for name in ("zoe", "zed"))

    assert cora.name in offered and zoe.name not in offered
    assert hidden.replace("zoe", "zed") == unknown
    assert not Reader.objects.exists()


def test_a_request_gives_no_right(review, ann, client_for):
    erin = create_external("erin", "checkout")
    readers.ask(review.revision, ["erin"], by=ann)
    assert not any(offer.allowed for offer in permissions.list_role_offers(erin, review))
    for act in (
        lambda: readers.ask(review.revision, ["cora"], by=erin),
        lambda: readers.remove(review.revision, "cora", by=erin),
        lambda: reviews.request_changes(review, by=erin, comment="No"),
    ):
        with pytest.raises(NotAllowed):
            act()

    erin.memberships.update(team=Team.objects.create(slug="partner", name="Partner"))

    assert [sign_in(erin).get(f"{PAGE}/{page}/").status_code for page in ("design", "review", "readers")] == [404] * 3
    assert client_for(erin).get(f"{API}/readers").status_code == 404
    with pytest.raises(NotAllowed):
        agree(review.revision, erin)


def test_only_a_reader_who_may_still_comment_says_looks_good(draft, ann, mia, cora, ada):
    readers.ask(draft, ["mia"], by=ann)
    people.change_access(mia, people.Access(), by=ada)
    for person in (cora, mia):
        with pytest.raises(NotAllowed, match="Only a reader who was asked"):
            agree(draft, person)


def test_looks_good_counts_for_one_exact_text(draft, ann, mia, monkeypatch):
    readers.ask(draft, ["mia"], by=ann)
    seen_hash = readers.hash_text(draft)
    agree(draft, mia)
    assert readers.ask(draft, ["mia"], by=ann) == []
    assert "**Also read by:** Mia Marsh" in export_markdown(ann)

    change_purpose(draft, ann)

    assert list_states(draft) == ["outdated"]
    assert "Also read by" not in export_markdown(ann)
    with pytest.raises(Conflict, match="has changed"):
        readers.agree(draft, seen_hash=seen_hash, by=mia)
    assert readers.ask(draft, ["mia"], by=ann) == [mia]
    assert Reader.objects.waiting().count() == 1
    agree(draft, mia)
    monkeypatch.setattr(descriptions, "load_hashes", lambda revision: {"openapi.yaml": "0" * 64})
    assert list_states(draft) == ["outdated"]


def test_a_comment_or_a_signature_answers_the_request(review, sign, ann, mia):
    threads.open_thread(review.revision, path="", text="Before the request.", by=mia)
    readers.ask(review.revision, ["mia", "cora", "paul"], by=ann)
    assert list_states(review.revision) == ["asked"] * 3

    threads.open_thread(review.revision, path="", text="Why?", by=mia)
    sign(review, "consumer_lead")

    assert list_states(review.revision) == ["replied", "replied", "asked"]
    assert Reader.objects.waiting().get().person.username == "paul"


def test_readers_block_nothing_and_stay_out_of_the_evidence(review, sign, ann, mia):
    ben = sample_data.create_person("ben", "Ben Osei", group="architects")
    readers.ask(review.revision, ["mia", "ben"], by=ann)
    agree(review.revision, mia)

    sign(review)

    review.refresh_from_db()
    assert review.state == "approved"
    assert not Reader.objects.waiting().exists()
    lines = dict(line.split(":** ") for line in export_markdown(ann).splitlines()[:12] if ":** " in line)
    assert lines["**Also read by"].strip() == "Mia Marsh" and "Mia" not in lines["**Reviewers"]
    bundle = zipfile.ZipFile(io.BytesIO(evidence.build_bundle(review)))
    assert not any(b"Mia Marsh" in bundle.read(name) for name in bundle.namelist() if "trail" not in name)
    for act in (lambda: agree(review.revision, ben), lambda: readers.ask(review.revision, ["cora"], by=ann)):
        with pytest.raises(Conflict, match="no longer open"):
            act()
    with pytest.raises(Conflict, match="no longer open"):
        readers.remove(review.revision, "mia", by=ann)


@pytest.mark.long("review")
def test_word_names_the_readers(draft, ann, mia):
    readers.ask(draft, ["mia"], by=ann)
    agree(draft, mia)
    archive = zipfile.ZipFile(io.BytesIO(sign_in(ann).get(f"{PAGE}/exports/docx/").content))
    assert b"Also read by: Mia Marsh" in archive.read("word/document.xml")


def test_a_version_has_a_limited_number_of_readers(draft, ann, mia, monkeypatch):
    monkeypatch.setattr(readers, "MAX_READERS", 1)
    readers.ask(draft, ["mia"], by=ann)
    with pytest.raises(Invalid, match="at most 1"):
        readers.ask(draft, ["cora"], by=ann)


def test_the_database_keeps_one_request_for_another_person_and_deletes_it_with_the_draft(draft, ann, mia):
    readers.ask(draft, ["mia"], by=ann)
    agree(draft, mia)
    for person, constraint in ((mia, "reader_once"), (ann, "reader_is_another_person")):
        with pytest.raises(IntegrityError, match=constraint), transaction.atomic():
            draft.readers.create(person=person, asked_by=ann, asked_at=timezone.now())

    corrections.delete(draft.integration, by=ann)

    assert not Reader.objects.exists()


def test_a_review_is_asked_for_and_read_on_its_page(review, ann, mia):
    author, reader = sign_in(ann), sign_in(mia)
    assert '<option value="mia">' in author.get(f"{PAGE}/review/").text
    assert "Also asked to read Waiting: Mia Marsh asked" in text(
        author.post(f"{PAGE}/readers/ask/", {"reader": "mia"}, follow=True)
    )
    [task] = load_tasks(mia)
    assert (task.action, task.url) == ("Read", f"{PAGE}/review/")
    assert f"{ann.name} asks you to read it." in text(reader.get("/"))

    reader.post(f"{PAGE}/readers/looks-good/", form(reader.get(task.url), "read-request"))

    assert load_tasks(mia) == []
    assert "Mia Marsh looks good" in text(author.get(task.url))


@pytest.mark.parametrize("is_announced", [False, True])
def test_a_reader_who_lost_access_gets_neither_task_nor_mail(draft, ann, client_for, is_announced):
    erin = create_external("erin", "checkout")
    readers.ask(draft, ["erin"], by=ann)
    if is_announced:
        announcing.announce()
        assert Notice.objects.filter(person=erin, kind="task.read").exists()

    erin.memberships.update(team=Team.objects.create(slug="partner", name="Partner"))
    announcing.announce()

    assert load_tasks(erin) == []
    assert [mail for mail in deliver_mails() if erin.email in mail.to] == []
    for page in (sign_in(erin).get("/"), sign_in(erin).get("/?show=earlier"), client_for(erin).get("/api/v1/me")):
        assert draft.integration.name not in page.text


@pytest.mark.long("review")
def test_the_line_of_readers_is_no_part_of_an_imported_record(draft, ann, mia):
    readers.ask(draft, ["mia"], by=ann)
    agree(draft, mia)
    assert "Mia Marsh" not in repr(design_document.read(export_markdown(ann), ImportOptions()))
