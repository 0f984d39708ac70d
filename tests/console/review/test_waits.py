"""The review, the inbox, the list, reminders, the API and a person's page agree on whom a review waits for."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry import tasks
from registry.accounts import people
from registry.authoring import integrations
from registry.background import queues
from registry.inbox.tasks import load_tasks
from registry.models import Environment, Membership, Notice, Organisation, Person, Review, ReviewMode, Thread
from registry.releases import releases
from registry.review import reminders, reviews, threads
from registry.signing import obstacles
from registry.support.errors import NotAllowed
from tests import sample_data, states
from tests.change_sets import steps
from tests.change_sets.sample_changes import move_url
from tests.console.browsing import form, sign_in, text
from tests.console.document.blocks import parse
from tests.console.review.rounds import REVIEW
from tests.queries import QueryLimit
from tests.registry.review.delegating import delegate

ALL_BUT_PLATFORM = ("author", "consumer_lead", "provider_lead", "approver")


def comment(review, person):
    return threads.open_thread(review.revision, path="sla", text="Why?", by=person)


def read_answer(person):
    sentence = parse(sign_in(person).get(REVIEW).content).select_one("#waits p")
    return " ".join(sentence.get_text().split())


def list_actions(person):
    return [task.action for task in load_tasks(person)]


def list_notified(kind):
    return sorted(Notice.objects.filter(kind=kind).values_list("person__username", flat=True))


@pytest.mark.long("review")
def test_a_comment_holds_the_last_signature_back_everywhere(review, sign, ann, paul, ivy, ada):
    thread = comment(review, paul)
    sign(review, *ALL_BUT_PLATFORM)
    assert read_answer(ann).startswith(f"Waits for {paul.name} to resolve a comment, and then for {ivy.name} to sign.")
    listed = text(sign_in(ann).get("/reviews/"))
    assert f"To resolve a comment: {paul.name} Then platform/infra: {ivy.name}" in listed
    assert (list_actions(paul), list_actions(ivy)) == (["Resolve"], [])
    assert sign_in(ivy).get("/api/v1/me").json()["to_sign"] == []
    assert sign_in(ann).get("/api/v1/me").json()["submitted"][0]["waits"] == [
        {"action": "resolve", "people": ["paul"], "role": None, "thread": thread.pk, "is_held": False},
        {"action": "sign", "people": ["ivy"], "role": "platform", "thread": None, "is_held": True},
    ]
    assert "Orders to payments 0.1 Open comment" in text(sign_in(ada).get(f"/people/{paul.pk}/"))
    assert reminders.remind_now(review, by=ann) == [paul]
    assert (list_notified("review.comments_reminded"), list_notified("review.reminded")) == (["paul"], [])
    threads.resolve(thread, by=paul)
    assert (list_actions(paul), list_actions(ivy)) == ([], ["Sign"])


@pytest.mark.long("review")
def test_a_question_waits_for_the_author_and_then_for_its_opener(review, sign, ann, mia):
    sign(review, "author")
    thread = comment(review, mia)
    assert read_answer(mia).startswith(f"Waits for {ann.name} to answer a comment, and for ")
    assert (list_actions(ann), list_actions(mia)) == (["Reply"], [])
    threads.reply(thread, text="Because.", by=ann)
    assert read_answer(mia).startswith("Waits for you to resolve a comment, and for ")
    assert (list_actions(ann), list_actions(mia)) == ([], ["Resolve"])


@pytest.mark.long("review")
@pytest.mark.parametrize("way", ["leaves", "is away", "is an auditor", "is an outsider"])
def test_a_comment_passes_to_the_approvers(review, sign, cora, zoe, mia, ada, way):
    comment(review, cora)
    sign(review, *ALL_BUT_PLATFORM)
    assert list_actions(zoe) == []
    if way == "leaves":
        people.set_active(cora, is_active=False, by=ada)
    elif way == "is away":
        delegate(cora, mia)
    elif way == "is an auditor":
        cora.groups.add(sample_data.get_group("auditors"))
    else:
        cora.memberships.all().delete()
        Person.objects.filter(pk=cora.pk).update(is_external=True)
    assert list_actions(zoe) == ["Resolve"]
    assert read_answer(zoe).startswith("Waits for you to resolve a comment")


def test_an_auditor_does_not_resolve_their_earlier_comment(review, cora):
    thread = comment(review, cora)
    cora.groups.add(sample_data.get_group("auditors"))
    with pytest.raises(NotAllowed):
        threads.resolve(thread, by=cora)


@pytest.mark.long("review")
def test_a_comment_that_nobody_can_resolve_is_a_task_for_administrators(review, sign, ann, cora, zoe, ada):
    comment(review, cora)
    sign(review, *ALL_BUT_PLATFORM)
    for person in (cora, zoe):
        people.set_active(person, is_active=False, by=ada)
    obstacles.check_due()
    [task] = load_tasks(ada)
    assert task.action == "Mend" and "Nobody is left who can resolve a comment" in task.text
    assert read_answer(ann).startswith("Waits for an administrator to add an approver who can resolve a comment")


@pytest.mark.long("review")
def test_a_review_that_may_no_longer_be_signed_alone_waits_for_a_new_submission(draft, ann):
    ann.groups.add(sample_data.get_group("approvers"))
    Organisation.objects.all().delete()
    Organisation.objects.create(review_mode=ReviewMode.ALONE)
    review = states.submit(draft, by=ann)
    assert read_answer(ann).startswith("Waits for you to sign.")
    Organisation.objects.update(review_mode=ReviewMode.ONE_APPROVER)
    assert read_answer(ann).startswith("Waits for you to withdraw it and submit it again.")
    assert obstacles.find(review) == obstacles.NOT_ALONE


@pytest.mark.long("review")
def test_a_delegate_who_is_needed_in_another_role_is_warned(review, cora, paul, zoe):
    delegate(cora, paul)
    assert "too few people are left for provider team lead" in text(sign_in(paul).get(REVIEW))


def test_an_external_reader_is_not_told_who_stands_in(review, ann, cora, paul, mia, zoe):
    delegate(cora, mia)
    Person.objects.filter(pk=paul.pk).update(is_external=True)
    rounds = "/api/v1/integrations/orders-to-payments/reviews"
    assert mia.name in read_answer(ann) and "mia" in sign_in(ann).get(rounds).text
    assert mia.name not in read_answer(paul) + text(sign_in(paul).get("/reviews/"))
    assert "mia" not in sign_in(paul).get(rounds).text


@pytest.mark.long("review")
def test_a_signer_has_to_choose_what_becomes_of_their_comment(review, cora, ann):
    comment(review, cora)
    browser, url = sign_in(cora), f"{REVIEW}sign/consumer_lead/"
    fields = form(browser.get(url)) | {"password": "cora"}
    refusal = browser.post(url, fields)
    assert refusal.status_code == 409 and "Choose what becomes of them" in text(refusal)
    assert not review.sign_offs.exists()
    browser.post(url, fields | {"resolve_own": "off"})
    assert review.sign_offs.exists() and not Thread.objects.get().is_resolved
    threads.reply(Thread.objects.get(), text="Because.", by=ann)
    assert list_actions(cora) == ["Resolve"]


@pytest.mark.long("review")
def test_the_first_screen_says_where_it_goes_live_and_that_it_is_late(review, ann, zoe):
    staging = Environment.objects.get(slug="staging")
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    page = text(sign_in(ann).get(REVIEW))
    assert "With the last signature, it goes live in Local and Staging." in page
    assert "It only goes live in Production when an approver promotes it." in page
    assert "Overdue" not in page
    Review.objects.update(due_at=timezone.now() - timedelta(days=1))
    assert read_answer(ann).endswith("Overdue Change")


@pytest.mark.long("review")
def test_the_news_of_an_approval_does_not_urge_to_promote_what_was_rolled_back(approved, sign, ann, zoe):
    def change_contact(document):
        document["parties"][0]["contact"] = "new@example.com"

    production = Environment.objects.get(slug="production")
    sign(steps.submit_alone(steps.edit(approved.slug, move_url, ann), ann))
    releases.roll_back(approved.releases.filter(environment=production).earliest("number"), by=zoe, reason="Errors.")
    staging = Environment.objects.get(slug="staging")
    Environment.objects.filter(pk=production.pk).update(release_policy="promote", promoted_from=staging)
    review = steps.submit_alone(steps.edit(approved.slug, change_contact, ann), ann)
    sign(review, *review.minimums)
    news = Notice.objects.filter(kind="revision.approved").latest("pk").text
    assert "rolled back: Production" in news and "has to promote" not in news


@pytest.mark.long("review")
def test_a_returned_draft_says_so_once(review, ann, paul):
    browser = sign_in(ann)
    browser.get(REVIEW)
    reviews.request_changes(review, by=paul, comment="Too slow.")
    assert [task.text for task in browser.get("/").context["tasks"]] == ["Changes were requested."]


@pytest.mark.long("review")
def test_queries_do_not_grow_with_reviews_comments_and_absences(review, catalog, ann, cora, zoe, ada):
    def add_review(number):
        slug = f"copy-{number}"
        integration = integrations.create(name=slug, slug=slug, document=sample_data.build_document(), by=ann)
        opener = sample_data.create_person(f"opener{number}", f"Olive Opener{number}")
        Membership.objects.create(team=catalog.teams["checkout"], person=opener, is_lead=True)
        comment(steps.submit_alone(integration.current, ann), opener)
        delegate(opener, cora)
        Person.objects.filter(pk=opener.pk).update(is_external=True)

    pages = [(zoe, "/"), (zoe, "/reviews/"), (zoe, "/api/v1/me"), (ada, f"/people/{zoe.pk}/")]
    visits = [(sign_in(person), url, QueryLimit(60, lookups=3)) for person, url in pages]
    for numbers in ([1], [2, 3, 4]):
        for number in numbers:
            add_review(number)
        Notice.objects.all().delete()
        for browser, url, limit in visits:
            with limit:
                assert browser.get(url).status_code == 200


@pytest.mark.long("review")
def test_a_signers_question_waits_for_the_author(review, sign, ann, cora):
    comment(review, cora)
    sign(review, "author", "consumer_lead")
    assert read_answer(cora).startswith(f"Waits for {ann.name} to answer a comment")
    assert (list_actions(ann), list_actions(cora)) == (["Reply"], [])


@pytest.mark.long("review")
def test_a_delegate_is_named_before_whoever_is_away(review, ann, cora, mia):
    delegate(cora, mia)
    assert f"{mia.name} (for {cora.name})" in read_answer(ann)
    assert f"{mia.name} (for {cora.name})" in text(sign_in(ann).get("/reviews/"))


@pytest.mark.long("review")
@pytest.mark.parametrize("last_step", ["leaving", "submitting"])
def test_a_review_that_gets_stuck_is_a_task_at_once(
    draft, ann, ivy, ada, monkeypatch, django_capture_on_commit_callbacks, last_step
):
    monkeypatch.setattr(queues, "wake_worker", lambda task: task == tasks.recheck.name and tasks.recheck())
    acts = [lambda: states.submit(draft, by=ann), lambda: people.set_active(ivy, is_active=False, by=ada)]
    first_act, last_act = acts if last_step == "leaving" else reversed(acts)
    first_act()
    with django_capture_on_commit_callbacks(execute=True):
        last_act()
    assert read_answer(ann).startswith("Waits for an administrator")
    assert "Mend" in list_actions(ada)
