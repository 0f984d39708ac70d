"""A copied change among records with values of their own, from the preview to the last record."""

import pytest

from registry.accounts import tokens
from registry.authoring import revisions
from registry.change_sets import starting
from registry.design.diff.kept_values import list_kept_values
from registry.design.record import documents
from registry.models import ChangeSet, Integration, Review, SignOff
from registry.review import reviews
from tests import sample_data
from tests.api.conftest import make_token_client
from tests.change_sets import steps
from tests.change_sets.page_cells import list_cells
from tests.change_sets.sample_changes import get_contract, reword
from tests.change_sets.steps import list_boxes, open_page, post, send_preview, start
from tests.console.browsing import form, sign_in, text

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("three_records")]
SOURCE = "orders-to-payments"


def set_read(read_ms):
    return lambda document: get_contract(document)["policy"]["timeouts"].update(read_ms=read_ms)


def add_status(status):
    return lambda document: get_contract(document)["policy"]["retry"]["retry_on_statuses"].append(status)


@pytest.fixture
def approve(ann, sign):
    return lambda slug, change: sign(steps.submit_alone(steps.edit(slug, change, ann), ann))


def copy(change, by):
    steps.edit(SOURCE, change, by)
    return start(by, draft=SOURCE)


def load_policy(slug):
    return Review.objects.open().get(integration__slug=slug).record.contracts[0].policy


@pytest.mark.long("review")
def test_pages_and_programs_get_a_title_with_the_name_of_the_field(ann):
    steps.edit(SOURCE, set_read(1_500), ann)
    sign_in(ann).post("/change-sets/new/", {"draft": SOURCE})
    assert ChangeSet.objects.get().title == "Change “Read timeout”"
    assert starting.start_from(starting.Source(draft=SOURCE), by=ann).title == "Change “Read timeout”"


@pytest.mark.long("review")
def test_an_own_value_is_unticked_until_a_person_decides(ann, zoe, approve):
    approve("refunds", set_read(900))
    change_set = copy(set_read(1_500), ann)
    page = send_preview(ann, "check/")
    assert len(list_boxes(page)) == 2 and "It has its own value: payments-api › Read timeout." in text(page)
    records = sign_in(ann).get(f"/api/v1/change-sets/{change_set.pk}").json()["records"]
    assert [(row["integration"], row["state"]) for row in records if row["has_own_value"]] == [("refunds", "pending")]
    cells = list_cells(ann)
    assert set(cells.values()) == {"1.5 s"}
    assert len(list_boxes(send_preview(ann, "check/", ticks_all="1", **{list(cells)[1]: "0,8 s"}))) == 3
    send_preview(ann)
    assert load_policy("refunds").timeouts.read_ms == 800
    assert len(list_boxes(open_page(zoe))) == 2
    assert len(list_boxes(open_page(zoe, "?ticks=all"))) == 3


@pytest.mark.long("review")
@pytest.mark.parametrize(("named", "state"), [({}, "left_out"), ({"integrations": ["refunds"]}, "open")])
def test_a_program_only_replaces_an_own_value_if_it_names_the_record(ann, approve, named, state):
    approve("refunds", set_read(900))
    url = f"/api/v1/change-sets/{copy(set_read(1_500), ann).pk}"
    client = make_token_client(tokens.issue_personal(name="script", person=ann, by=ann)[1])
    body = {"title": "Wait", "reason": "Slow", "state": client.get(url).json()["state"]} | named
    records = client.post(f"{url}/submit", body, "application/json").json()["records"]
    [record] = [record for record in records if record["integration"] == "refunds"]
    assert (record["state"], len(record["warnings"])) == (state, 1)
    assert "open" in [record["state"] for record in records]


@pytest.mark.long("review")
def test_an_approval_after_the_preview_is_merged_and_asked_about(ann, approve):
    copy(add_status(504), ann)
    page = open_page(ann)
    old_form = form(page, "preview") | {"chosen": list_boxes(page)}
    approve("refunds", add_status(408))
    for _ in range(2):
        assert len(list_boxes(post(ann, "check/", old_form))) == 2
    send_preview(ann, ticks_all="1")
    assert load_policy("refunds").retry.retry_on_statuses[-2:] == (408, 504)


@pytest.mark.long("review")
def test_signers_read_who_keeps_a_value_and_sign_only_what_they_saw(ann, zoe, approve):
    def add_own_values(document):
        own = {"timeouts": {"read_ms": 1_900}}
        get_contract(document)["policy"]["environments"] = [{"environment": "production"} | own]
        get_contract(document)["policy"]["operations"] = [{"operation": "create-payment"} | own]

    approve("refunds", add_own_values)
    change_set = copy(set_read(1_000), ann)
    send_preview(ann)
    page = text(open_page(zoe))
    assert "The same change in 3 records" in page and "No calls were counted" in page
    for owner in ("environment production", "operation create-payment"):
        sentence = f"The {owner} keeps its own value (read timeout): 1.9 s."
        assert f"refunds: {sentence}" in page
        assert sentence in text(sign_in(zoe).get("/integrations/refunds/review/"))
    steps.sign_all(zoe)
    signature = SignOff.objects.filter(person=zoe).latest("pk")
    shown = [finding["key"] for finding in signature.review.findings if finding["message"] in page]
    assert (signature.saw["change_set"], signature.saw["findings"]) == (change_set.pk, shown)
    assert len(shown) < len(signature.review.findings)


@pytest.mark.long("review")
def test_one_mail_ends_a_set_and_one_button_continues_it(ann, cora, paul, ivy, zoe):
    copy(set_read(1_500), ann)
    send_preview(ann, chosen=list_boxes(open_page(ann))[:2], title="Faster")
    steps.sign_all(cora, paul, ivy)
    steps.deliver_mails()
    post(zoe, "sign/", {"chosen": list_boxes(open_page(zoe))[:1]})
    assert steps.deliver_mails() == []
    reviews.request_changes(Review.objects.open().get(), by=zoe, comment="Not today.")
    [mail] = [mail for mail in steps.deliver_mails() if mail.to == [ann.email]]
    assert "Left out or sent back: 2 records" in mail.body
    assert "1 sent back" in text(open_page(ann))
    assert "2 records are ready" in text(post(ann, "remaining/", {}))
    send_preview(ann)
    steps.deliver_mails()
    steps.sign_all(cora, paul, ivy, zoe)
    assert [mail.subject for mail in steps.deliver_mails()] == ["Finished: Faster"] * 5
    in_force = Integration.objects.values_list("in_force__document__contracts__0__policy__timeouts__read_ms", flat=True)
    assert list(in_force) == [1_500] * 3
    assert "This change set has no unfinished records" in text(post(ann, "remaining/", {}))


def test_only_the_author_continues_and_never_with_a_colleagues_work(ann, zoe):
    bob = sample_data.create_person("bob", "Bob Baker", group="lead-architects")
    start(ann)
    send_preview(ann)
    draft = reviews.request_changes(Review.objects.open()[0], by=zoe, comment="Reword it.").revision
    reword(draft.document)
    revisions.save(draft, draft.document, by=bob, if_match=draft.etag)
    assert "Only its author can continue" in text(post(bob, "remaining/", {}))
    assert ChangeSet.objects.count() == 1
    assert "0 records are ready" in text(post(ann, "remaining/", {}))


@pytest.mark.long("review")
def test_a_record_that_has_the_value_does_not_remain(ann, approve):
    approve("refunds", set_read(1_500))
    copy(set_read(1_500), ann)
    page = text(send_preview(ann))
    assert "It has these values already" in page and "New set for the remaining" not in page


def set_policy(statuses, read_ms=2_000):
    def change(document):
        get_contract(document)["policy"]["retry"]["retry_on_statuses"] = statuses
        set_read(read_ms)(document)

    return change


def test_an_own_value_that_changes_too_is_not_called_kept():
    def build(shared, own):
        production = {"environment": "production", "retry": {"retry_on_statuses": own}}
        policy = {"retry": {"retry_on_statuses": shared}, "environments": [production]}
        return documents.parse({"contracts": [{"name": "api", "policy": policy}]})

    [sentence] = list_kept_values(build([429, 500], [500]), build([429, 503], [503]))
    assert sentence == "The environment production gets its own value (statuses to retry): 503."


@pytest.mark.long("review")
def test_an_unclear_list_is_typed_and_equal_edits_of_lists_are_one_change(ann, zoe, approve):
    for slug, statuses in ((SOURCE, [500, 408]), ("refunds", [504, 500]), ("vouchers", [408])):
        approve(slug, set_policy(statuses))
    copy(set_policy([408, 503], 1_500), ann)
    assert "it has no 500 to replace" in text(open_page(ann))
    [asked] = [name for name, typed in list_cells(ann).items() if not typed]
    send_preview(ann, "check/", **{asked: "(none)"})
    assert ChangeSet.objects.get().entries.latest("pk").summary["lines"][0][1:3] == ["408", ""]
    page = text(send_preview(ann, "check/", column="1.2 s", **{asked: "408 503"}))
    assert "3 records are ready" in page
    send_preview(ann, ticks_all="1")
    policy = load_policy("vouchers")
    assert (policy.retry.retry_on_statuses, policy.timeouts.read_ms) == ((408, 503), 1_200)
    page = text(open_page(zoe))
    assert "The same change in 2 records" in page and "(changed items) 500 → 503" in page
    assert "504, 500 → 504, 503" in page


def test_a_value_is_shown_once_beside_a_change_without_a_cell(ann):
    start(ann, values={"contracts[*].policy.timeouts.read_ms": 1_500, "overview.purpose": "Two\nlines"})
    page = text(open_page(ann))
    assert (page.count("Read timeout"), page.count("› Purpose")) == (3, 3)


@pytest.mark.long("review")
def test_a_time_without_a_clear_unit_is_refused(ann):
    copy(set_read(1_500), ann)
    cell = min(list_cells(ann))
    for typed, advice in (("3,5", "Write 3,5 s"), ("4", "Write 4 s"), ("soon", "with its unit")):
        page = send_preview(ann, "check/", **{cell: typed})
        assert advice in text(page) and form(page, "preview")[cell] == typed
    assert list_cells(ann)[cell] == "1.5 s"


@pytest.mark.long("review")
def test_without_a_common_change_every_value_is_listed_and_none_is_called_different(ann, zoe):
    paths = [steps.URL, "overview.purpose", "overview.project", "overview.impact_if_down"]
    start(ann, values=dict.fromkeys(paths, ""))
    urls = [f"https://pay{number}.example.org" for number in range(12)]
    send_preview(ann, "check/", column="\n".join(urls))
    page = text(send_preview(ann))
    assert [url for url in urls if url not in page] == []
    assert "no way is the most common" in text(open_page(zoe))


@pytest.mark.long("review")
def test_the_next_set_keeps_typed_values_and_offers_own_drafts(ann):
    first = copy(set_read(1_500), ann)
    send_preview(ann, "check/", column="1.5 s\n1.2 s\n1.5 s")
    send_preview(ann, chosen=list_boxes(open_page(ann))[:1])
    steps.edit("vouchers", set_read(900), ann)
    page = post(ann, "remaining/", {})
    assert "It comes with its draft" in text(page) and len(list_boxes(page)) == 1
    send_preview(ann, ticks_all="1")
    assert [load_policy(slug).timeouts.read_ms for slug in ("refunds", "vouchers")] == [1_200, 900]
    page = text(sign_in(ann).get(f"/change-sets/{first.pk}/"))
    assert page.count("Continued in a later set") == 2 and "New set for" not in page


@pytest.mark.long("review")
def test_a_record_remains_until_an_approved_version_has_the_change(ann, sign, approve):
    draft = steps.edit("refunds", reword, ann)
    copy(set_read(1_500), ann)
    assert "It has a draft" in text(send_preview(ann))
    sign(steps.submit_alone(draft, ann))
    page = text(open_page(ann))
    assert "It has a draft" not in page and "New set for the remaining 1" in page
    approve("refunds", set_read(1_500))
    assert "New set for" not in text(open_page(ann))
