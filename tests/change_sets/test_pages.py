"""A change set in the console."""

import pytest
from model_bakery.utils import seq

from registry.authoring import revisions
from registry.background import acting
from registry.catalog import entries
from registry.change_sets import starting
from registry.models import (
    ChangeSet,
    ChangeSetRun,
    ChangeSetStep,
    Environment,
    HouseRule,
    Integration,
    Person,
    Review,
    SignOff,
    System,
)
from registry.releases import overrides
from registry.review import reviews
from registry.signing import obstacles
from tests import sample_data
from tests.change_sets import steps
from tests.change_sets.page_cells import list_cells
from tests.change_sets.sample_changes import FEW_RETRIES, move_url, reword
from tests.change_sets.steps import NEW_URL, list_boxes, open_page, post, send_preview, start
from tests.console.browsing import sign_in, text
from tests.queries import QueryLimit

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("three_records")]


@pytest.mark.slow
def test_each_signer_gets_one_task_and_one_mail(ann, cora, paul, ivy, zoe):
    start(ann)
    assert open_page(zoe).status_code == 404
    assert "submitted 3 of 3" in text(send_preview(ann, title="Payments moves"))
    mails = steps.deliver_mails()
    assert sorted(mail.to[0] for mail in mails) == sorted(person.email for person in (cora, paul, ivy, zoe))
    assert {mail.subject for mail in mails} == {"To sign: Payments moves"}
    assert f"https://payments.example.com/v1 → {NEW_URL} (3 records)" in mails[0].body
    assert [(task.title, task.detail[:9]) for task in sign_in(zoe).get("/").context["tasks"]] == [
        ("Payments moves", "3 records")
    ]
    page = open_page(zoe)
    assert "part of a change set" in text(sign_in(zoe).get("/integrations/refunds/review/"))
    assert "The same change in 3 records" in text(page)
    refused = post(zoe, "sign/", {"chosen": list_boxes(page)[:2], "password": "wrong"})
    assert (refused.status_code, len(list_boxes(refused))) == (403, 2)
    assert "1 record to sign" in text(post(zoe, "sign/", {"chosen": list_boxes(refused)}))


@pytest.mark.long("review")
def test_another_value_stands_out_and_is_not_ticked(ann, zoe):
    start(ann)
    assert "Nothing is sent yet" in text(send_preview(ann, **{max(list_cells(ann)): "https://pay.example.net/v2"}))
    assert not Review.objects.open().exists()
    send_preview(ann)
    assert "Different from the other records" in steps.deliver_mails()[0].body
    page = post(zoe, "sign/", {"chosen": list_boxes(open_page(zoe))})
    assert "signed 2 of 2" in text(page)
    assert "1 record differs from the most common change" in text(page) and "pay.example.net" in text(page)
    assert list_boxes(page) == []


def test_nothing_is_signed_that_the_page_did_not_show(ann, zoe, oncall, mallory, approved):
    start(ann)
    send_preview(ann)
    first, second, third = list_boxes(open_page(zoe))
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    overrides.begin(approved, Environment.objects.get(slug="staging"), patch=patch, minutes=9, reason="Down", by=oncall)
    assert "signed 0 of 1" in text(post(mallory, "sign/", {"chosen": [third]}))
    other_hash = second.replace(second.split(":")[2], "0" * 64)
    page = text(post(zoe, "sign/", {"chosen": [first, other_hash, third, "nonsense"]}))
    assert "signed 1 of 3" in page and "override in Staging stays until" in page


def test_a_run_that_was_altered_in_the_database_signs_nothing(ann, zoe, mallory, monkeypatch):
    start(ann)
    send_preview(ann)
    monkeypatch.setattr(acting, "MAX_IN_REQUEST", 0)
    assert "Being signed: 0 of 3" in text(post(mallory, "sign/", {"chosen": list_boxes(open_page(zoe))}))
    ChangeSetRun.objects.filter(by=mallory).update(by=zoe)
    steps.work()
    assert not SignOff.objects.filter(person=zoe, review__state="open").exists()
    assert ChangeSetStep.objects.exclude(refusal="").count() == 3


@pytest.mark.long("review")
def test_the_work_of_colleagues_is_never_submitted(ann, approved):
    colleague = sample_data.create_person("bob", "Bob Baker", group="lead-architects")
    draft = steps.edit(approved.slug, move_url, ann)
    start(ann, draft=approved.slug)
    steps.edit("refunds", reword, colleague)
    reword(draft.document)
    revisions.save(draft, draft.document, by=colleague, if_match=draft.etag)
    page = text(send_preview(ann))
    assert "It has a draft by Bob Baker" in page and "Its draft was edited after" in page
    assert Review.objects.open().get().integration.slug == "vouchers"
    assert "Bob Baker has edited this draft too" in text(
        sign_in(ann).post("/change-sets/new/", {"draft": approved.slug})
    )


def test_an_external_signer_learns_only_of_their_own_record(ann, ada, sign):
    erik = sample_data.create_person("erik", "Erik Ek", group="approvers")
    Person.objects.filter(pk=erik.pk).update(is_external=True)
    Integration.objects.filter(slug="refunds").update(owner=erik)
    change_set = start(ann)
    send_preview(ann, "check/", column=f"https://hidden.example.org\n{NEW_URL}\nhttps://hidden.example.org")
    send_preview(ann)
    client = sign_in(erik)
    path = f"/change-sets/{change_set.pk}"
    texts = [
        client.get(url).content.decode()
        for url in ("/", "/change-sets/", f"{path}/", f"{path}/withdraw/", f"/api/v1{path}")
    ]
    texts += [mail.body for mail in steps.deliver_mails() if mail.to == [erik.email]]
    assert "sign 1 record." in texts[-1] and "1 record to sign" in text(open_page(erik))
    for word in ("vouchers", "orders-to-payments", "hidden.example", "3 records", "3 in review"):
        assert word not in " ".join(texts)
    all_boxes = list_boxes(open_page(Person.objects.get(username="zoe")), only_ticked=False)
    assert "signed 1 of 1" in text(post(erik, "sign/", {"chosen": all_boxes}))
    Integration.objects.update(owner=None)
    assert open_page(erik).status_code == 404


@pytest.mark.long("review")
def test_a_new_environment_takes_one_url_for_each_api(ann, ada):
    entries.save_environment(slug="asia", name="Asia", position=9, by=ada)
    sign_in(ann).post("/change-sets/new/", {"environment": "asia"})
    send_preview(ann, "check/", **{min(list_cells(ann)): "https://{provider}.asia.example.com"})
    assert list(list_cells(ann).values()) == ["https://payment-service.asia.example.com"] * 3
    assert "has 2 lines, but the table has 3" in text(send_preview(ann, "check/", column="a\nb"))
    assert text(send_preview(ann, "check/", column="payment-service\tno URL")).count("is not a URL") == 3
    assert "No record needs" in text(sign_in(ann).post("/change-sets/new/", {"environment": "staging"}))


@pytest.mark.long("review")
def test_a_replaced_system_keeps_none_of_its_urls(ann, ada, catalog):
    entries.save_system(slug="bank", name="Bank", team=catalog.teams["payments"], contact="bank@example.com", by=ada)
    sign_in(ann).post("/change-sets/new/", {"system": "payment-service", "successor": "bank", "chosen": ["refunds"]})
    send_preview(ann, "check/", **{name: NEW_URL for name, value in list_cells(ann).items() if not value})
    send_preview(ann)
    contract = Review.objects.open().get().record.contracts[0]
    assert (contract.provider, {row.url for row in contract.base_urls}) == ("bank", {NEW_URL})


@pytest.mark.long("review")
def test_author_and_signers_learn_that_a_replaced_systems_url_stays(ann, ada, zoe, catalog):
    entries.save_system(slug="bank", name="Bank", team=catalog.teams["payments"], contact="bank@example.com", by=ada)
    old_url = sample_data.build_document()["contracts"][0]["base_urls"][0]["url"]
    sign_in(ann).post("/change-sets/new/", {"system": "payment-service", "successor": "bank", "chosen": ["refunds"]})
    cells = [name for name, value in list_cells(ann).items() if not value]
    assert "still go to" not in text(send_preview(ann, "check/", **dict.fromkeys(cells, NEW_URL)))
    warning = f"calls still go to the URL of payment-service: {old_url}"
    assert warning in text(send_preview(ann, "check/", **{cells[0]: old_url}))
    send_preview(ann)
    assert warning in text(open_page(zoe))


@pytest.mark.long("review")
def test_equal_warnings_take_one_justification_and_violators_one_value(ann, cora, paul, ivy, zoe):
    HouseRule.objects.create(slug="few-retries", definition=FEW_RETRIES | {"severity": "warning"})
    start(ann, values={"contracts[*].policy.retry.max_retries": 3})
    assert "needs a justification" in text(send_preview(ann, **{"why-house/few-retries": ""}))
    send_preview(ann)
    assert "(3 records) Justification: “Agreed”" in text(open_page(zoe))
    steps.sign_all(cora, paul, ivy, zoe)
    start(ann, rule="house/few-retries")
    assert "3 records are ready" in text(send_preview(ann, "check/", column="2"))


@pytest.mark.slow
def test_a_withdrawn_set_can_be_made_again(ann, zoe):
    start(ann)
    send_preview(ann, chosen=list_boxes(open_page(ann))[:1])
    client, limit = sign_in(zoe), QueryLimit(25)
    with limit:
        client.get(f"/change-sets/{ChangeSet.objects.get().pk}/")
    fields = {"chosen": list_boxes(open_page(ann, "withdraw/")), "reason": "Later", "discards": "on"}
    assert post(zoe, "withdraw/", fields).status_code == 403
    assert "withdrawn 1 of 1" in text(post(ann, "withdraw/", fields))
    url = f"/change-sets/{start(ann).pk}/"
    assert "submitted 3 of 3" in text(send_preview(ann))
    with limit:
        client.get(url)


@pytest.mark.long("review")
def test_too_many_records_are_refused_at_once(ann):
    sample_data.create_integrations(starting.MAX_RECORDS, by=ann, slug=seq("r"))
    steps.edit("refunds", move_url, ann)
    assert "more than 1,000" in text(sign_in(ann).post("/change-sets/new/", {"draft": "refunds", "all": ""}))
    assert not ChangeSet.objects.exists()


@pytest.mark.long("review")
def test_an_approved_set_is_one_task_to_promote(catalog, ann, cora, paul, ivy, zoe):
    staging = catalog.environments["staging"]
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    start(ann)
    send_preview(ann)
    steps.sign_all(cora, paul, ivy, zoe)
    [task] = sign_in(zoe).get("/").context["tasks"]
    assert len(list_boxes(sign_in(zoe).get(task.url))) == 3


@pytest.mark.long("review")
def test_a_set_follows_a_new_round_only_with_the_same_content(ada, ann, cora, paul, ivy, zoe, sign):
    start(ann)
    send_preview(ann)
    restarted, repeated, edited = Review.objects.open()
    reviews.restart(restarted, by=ada, reason="The teams were merged.")
    steps.submit_alone(reviews.request_changes(repeated, by=zoe, comment="Why?").revision, ann)
    draft = reviews.request_changes(edited, by=zoe, comment="Reword it.").revision
    reword(draft.document)
    separate = steps.submit_alone(revisions.save(draft, draft.document, by=ann, if_match=draft.etag), ann)
    page = text(open_page(ann))
    assert "2 in review" in page and "In review outside this set" in page and "Withdrawn" not in page
    steps.sign_all(ann, cora, paul, ivy, zoe)
    assert list(Review.objects.open()) == [separate]
    sign(separate)
    assert "Approved outside this set" in text(open_page(ann))
    assert sign_in(ann).get(f"/integrations/{draft.integration.slug}/review/?version=1.1").status_code == 200


@pytest.mark.long("review")
def test_a_system_is_replaced_by_name_and_in_one_line(ann, ada, catalog):
    for slug, name in (("bank", "The Bank"), ("one", "Twin"), ("two", "Second")):
        entries.save_system(slug=slug, name=name, team=catalog.teams["platform"], contact="bank@example.com", by=ada)
    # Earlier releases allowed this.
    System.objects.filter(slug="two").update(name="Twin")
    sample_data.create_person("bob", "Bob Baker", group="lead-architects")
    fields = {"system": "payment-service", "chosen": ["refunds"]}
    assert "several systems" in text(sign_in(ann).post("/change-sets/new/", fields | {"successor": "Twin"}))
    sign_in(ann).post("/change-sets/new/", fields | {"successor": "the bank"})
    preview = text(
        send_preview(ann, "check/", **{name: NEW_URL for name, value in list_cells(ann).items() if not value})
    )
    assert "another author" in preview and "Ask an architect" not in preview
    page = text(send_preview(ann))
    assert page.count("Parties ›") == 1 and NEW_URL in page
    assert "payments@example.com → bank, team platform, contact bank@example.com" in page


@pytest.mark.long("review")
def test_a_set_says_which_reviews_cannot_finish(ann, cora, paul, ivy, zoe):
    start(ann)
    send_preview(ann)
    assert "can't finish" not in text(open_page(ann))
    Person.objects.filter(pk=paul.pk).update(is_active=False)
    obstacles.check_due()
    assert "3 reviews can't finish. Too few people can sign as provider" in text(open_page(ann))
