"""Drafts that are chosen in the list are submitted as one change set."""

import pytest
from bs4 import BeautifulSoup

from registry.authoring import attachments, revisions
from registry.catalog import entries
from registry.change_sets import previews, starting
from registry.design.rules import RULES
from registry.models import ChangeSet, HouseRule, Integration, Organisation, Review, ReviewMode, Revision, SignOff, Team
from tests import sample_data
from tests.change_sets import steps
from tests.change_sets.chosen_drafts import add_draft, choose
from tests.change_sets.sample_changes import move_url
from tests.change_sets.steps import list_boxes, open_page, post, send_preview
from tests.console.browsing import form, sign_in, text
from tests.queries import QueryLimit

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("catalog")]
PARTIES = [
    {"role": "consumer", "system": "order-service", "team": "checkout"},
    {"role": "provider", "system": "payment-service", "team": "payments"},
]


def read_row(page, name):
    links = BeautifulSoup(page.content, "lxml").select("tr a")
    return next(link for link in links if link.text == name).find_parent("tr")


def use_checklist():
    Organisation.objects.update_or_create(pk=1, defaults={"requires_completeness": False, "requires_details": False})


@pytest.mark.long("review")
def test_each_signer_confirms_once_and_no_first_version_is_ticked(ann, cora, paul, ivy, zoe):
    for slug in ("one", "two", "three"):
        add_draft(slug, ann)
    assert "2 drafts are ready" in text(choose(ann, "one", "two"))
    assert "submitted 2 of 2" in text(send_preview(ann))
    assert sorted(mail.to[0] for mail in steps.deliver_mails()) == sorted(p.email for p in (cora, paul, ivy, zoe))
    page = open_page(zoe)
    assert (list_boxes(page), len(list_boxes(page, only_ticked=False))) == ([], 2)
    assert len(list_boxes(open_page(zoe, "?ticks=all"))) == 2
    steps.sign_all(cora, paul, ivy)
    assert not Integration.objects.exclude(in_force=None).exists()
    steps.sign_all(zoe)
    assert sorted(Integration.objects.exclude(in_force=None).values_list("slug", flat=True)) == ["one", "two"]


@pytest.mark.long("review")
@pytest.mark.parametrize("mode", ReviewMode.values)
def test_a_set_asks_for_what_a_single_submission_asks_for(ann, mode):
    Organisation.objects.update_or_create(pk=1, defaults={"review_mode": mode})
    ann.groups.add(sample_data.get_group("approvers"))
    single = steps.submit_alone(add_draft("single", ann), ann)
    add_draft("one", ann)
    choose(ann, "one")
    send_preview(ann)
    in_set = Review.objects.get(integration__slug="one")
    assert (in_set.minimums, in_set.content_hash) == (single.minimums, single.content_hash)
    assert in_set.is_open == (mode != ReviewMode.ALONE)


@pytest.mark.long("review")
def test_what_cannot_be_submitted_is_left_out_with_its_reason(approved, ann):
    document = sample_data.build_document()
    del document["contracts"][0]["consumer"]
    add_draft("broken", ann, document)
    steps.submit_alone(add_draft("waiting", ann), ann)
    add_draft("good", ann)
    page = choose(ann, "broken", "waiting", "good", approved.slug)
    assert "1 must fix" in read_row(page, "broken").text
    assert read_row(page, "broken").select("td a")[0]["href"].startswith("/integrations/broken/design/?edit=contracts")
    assert "is in review" in read_row(page, "waiting").text
    assert "It has no draft" in read_row(page, approved.name).text
    page = send_preview(ann)
    assert "submitted 1 of 1" in text(page)
    assert "New set for the remaining 2" in text(page)


@pytest.mark.long("review")
def test_one_justification_serves_the_same_warning_in_all_drafts(ann, zoe):
    rule = {"each": "contracts", "require": {"policy.retry.max_retries": {"max": 1}}, "severity": "warning"}
    HouseRule.objects.create(slug="few-retries", definition=rule)
    for slug in ("one", "two"):
        add_draft(slug, ann)
    names = [name for name in form(choose(ann, "one", "two"), "preview") if name.startswith("why-")]
    assert names == ["why-house/few-retries"]
    assert "Justification for the house rule few-retries" in text(open_page(ann))
    refused = send_preview(ann, **dict.fromkeys(names, ""), title="Our drafts")
    assert (refused.status_code, form(refused, "preview")["title"], Review.objects.count()) == (400, "Our drafts", 0)
    send_preview(ann, **dict.fromkeys(names, "Measured"))
    assert [set(review.justifications.values()) for review in Review.objects.all()] == [{"Measured"}] * 2
    assert "Justification: “Measured”" in text(open_page(zoe))


@pytest.mark.long("review")
def test_a_draft_that_is_edited_after_the_preview_is_not_signed(ann):
    draft = add_draft("one", ann)
    add_draft("two", ann)
    choose(ann, "one", "two")
    move_url(draft.document)
    revisions.save(draft, draft.document, by=ann, if_match=draft.etag)
    page = send_preview(ann)
    assert "one : Its draft was edited after the preview." in text(page)
    assert list(SignOff.objects.values_list("review__integration__slug", flat=True)) == ["two"]
    assert "1 draft is ready" in text(post(ann, "remaining/", {}))


@pytest.mark.long("review")
def test_a_draft_that_is_submitted_alone_after_the_preview_keeps_its_review(ann):
    draft = add_draft("one", ann)
    add_draft("two", ann)
    choose(ann, "one", "two")
    own_review = steps.submit_alone(draft, ann)
    assert f"one : Version {own_review.version} is in review." in text(send_preview(ann))
    assert list(Review.objects.filter(integration__slug="one")) == [own_review]
    assert Review.objects.open().count() == 2


@pytest.mark.long("review")
def test_a_later_version_shows_its_changes_and_keeps_its_note(approved, ann):
    draft = steps.edit(approved.slug, move_url, ann)
    Revision.objects.filter(pk=draft.pk).update(change_note="From the first round.")
    assert "https://payments.example.com/v1 →" in text(choose(ann, approved.slug))
    send_preview(ann)
    assert Review.objects.open().get().change_note.endswith("It moves.\n\nFrom the first round.")


@pytest.mark.long("review")
def test_all_results_are_the_drafts_and_those_of_others_are_not_ticked(approved, ann):
    add_draft("mine", ann)
    add_draft("theirs", sample_data.create_person("bo", "Bo Berg", group="lead-architects"))
    page = choose(ann, all="on")
    assert ChangeSet.objects.get().entries.count() == 2
    assert "Edited by Bo Berg." in read_row(page, "theirs").text
    send_preview(ann)
    assert Review.objects.open().get().integration.slug == "mine"


@pytest.mark.long("review")
def test_a_record_with_files_is_submitted_but_signed_singly(ann, zoe):
    attachments.attach(add_draft("pictured", ann), {"notes.txt": b"Notes"}, by=ann)
    add_draft("plain", ann)
    assert "sign it on its own page" in read_row(choose(ann, "pictured", "plain"), "pictured").text
    assert "pictured has attachments or API descriptions. Sign it on its own page." in text(send_preview(ann))
    assert list(SignOff.objects.values_list("review__integration__slug", flat=True)) == ["plain"]
    assert len(list_boxes(open_page(zoe), only_ticked=False)) == 1


@pytest.mark.long("review")
def test_blanks_are_filled_for_all_drafts_and_replace_nothing(ann, ada):
    use_checklist()
    entries.save_system(slug="archive", name="Archive", by=ada)
    add_draft("bare", ann, {"parties": PARTIES})
    add_draft("own", ann, {"parties": [PARTIES[0], {"role": "provider", "system": "archive"}]})
    add_draft("stated", ann, {"parties": PARTIES, "overview": {"criticality": "high", "type": "file_based"}})
    assert "0 drafts are ready" in text(choose(ann, "bare", "own", "stated"))
    keys = dict(ChangeSet.objects.get().entries.values_list("integration__slug", "pk"))
    typed = {"protocol-all": "rest", "criticality-all": "low", f"protocol-{keys['own']}": "events"}
    refused = send_preview(ann, "check/", **typed, team="Nobody")
    assert "is not in the catalog" in text(refused)
    assert form(refused, "preview").items() >= (typed | {"team": "Nobody"}).items()
    assert "Nothing is sent yet" in text(send_preview(ann, **typed, team=Team.objects.get(slug="payments").name))
    page = send_preview(ann, "check/", **{f"topic-{keys['own']}": "archive.done", f"protocol-{keys['stated']}": "file"})
    assert "3 drafts are ready" in text(page)
    bare, own, stated = (draft.record for draft in Revision.objects.order_by("pk"))
    assert (bare.overview.criticality, bare.overview.type, bare.contracts[0].protocol) == ("low", "synchronous", "rest")
    assert (own.contracts, own.topics[0].name, own.parties[1].team) == ((), "archive.done", "payments")
    assert (stated.overview.criticality, stated.contracts[0].protocol) == ("high", "file")


def test_refusals(ann, zoe, monkeypatch):
    add_draft("one", ann)
    add_draft("two", ann)
    assert choose(zoe, "one").status_code == 403
    assert "No draft is selected" in text(choose(ann, query="order=-created"))
    choose(ann, "one")
    assert send_preview(ann, password="wrong").status_code == 403
    ann.groups.clear()
    assert send_preview(ann).status_code == 403
    assert "Only architects" in read_row(send_preview(ann, "check/"), "one").text
    assert not Review.objects.exists()
    ann.groups.add(sample_data.get_group("lead-architects"))
    monkeypatch.setattr(starting, "MAX_RECORDS", 1)
    assert "A change set can have at most 1 records. Make several sets" in text(choose(ann, "one", "two"))


@pytest.mark.long("review")
def test_the_pages_need_no_query_for_each_draft(ann, zoe):
    preview_limit, signing_limit = QueryLimit(25), QueryLimit(45)
    for slugs in (["a", "b"], ["c", "d", "e", "f", "g"]):
        for slug in slugs:
            add_draft(slug, ann)
        choose(ann, *slugs)
        author, signer, url = sign_in(ann), sign_in(zoe), f"/change-sets/{ChangeSet.objects.latest('pk').pk}/"
        with preview_limit:
            author.get(url)
        send_preview(ann)
        with signing_limit:
            signer.get(url)


def test_a_justification_is_asked_for_by_the_title_of_its_rule(ann, monkeypatch):
    add_draft("one", ann)
    monkeypatch.setattr(previews, "collect_new_warnings", lambda entries: {"file-name-fixed": ["It has no date."]})
    page = text(choose(ann, "one"))
    assert f"Justification for “{RULES['file-name-fixed'].title}”" in page
    assert "file-name-fixed" not in page
