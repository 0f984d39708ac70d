"""An urgent change beside a draft, through the forms. The judge applies the edits of both sides to plain data."""

from copy import deepcopy
from io import StringIO
from random import Random
from typing import Any

import pytest
from django.core.management import call_command
from django.test import Client

from registry.access import permissions
from registry.authoring import attachments, corrections, descriptions, putting_aside, revisions, taking_up, uploads
from registry.models import (
    Description,
    DraftAside,
    Environment,
    Integration,
    Notice,
    PendingComment,
    Person,
    ReferenceEntry,
    Review,
    Revision,
    Team,
    to_version,
)
from registry.notifications import review_links
from registry.review import pending, reviews, submitting, threads
from registry.support.errors import Conflict, NotAllowed
from registry.withholding import acts
from tests.console.browsing import form, sign_in, text

BASE = "/integrations/orders-to-payments/"
CHANGE = f"{BASE}live/change/?environment=production"
POLICY = "contracts.0.policy."
TOTAL = f"{POLICY}timeouts.total_ms"
OTHER_ROLES = ("consumer_lead", "provider_lead", "platform", "approver")
LIVE_EDITS = {
    TOTAL: (14_000, 15_000, 16_000),
    f"{POLICY}timeouts.connect_ms": (300, 400, 450),
    f"{POLICY}retry.max_retries": (1,),
}
OTHER_EDITS: dict[str, tuple[Any, ...]] = {
    "overview.project": ("Tills", "Kiosks"),
    "overview.purpose": ("Takes the money for an order.", "Charges the customer's card."),
    "sla.rto": ("PT2H", "PT3H"),
}


@pytest.fixture
def bea(approved: Integration, ann: Person) -> Person:
    """A second architect of Ann's teams."""
    person = Person.objects.create(username="bea", first_name="Bea")
    person.groups.set(ann.groups.all())
    for membership in ann.memberships.all():
        person.memberships.create(team=membership.team)
    return person


def load_newest() -> Revision:
    return Revision.objects.latest("number")


def apply_edits(document: dict[str, Any], edits: dict[str, Any]) -> dict[str, Any]:
    document = deepcopy(document)
    for address, typed in edits.items():
        *steps, name = address.split(".")
        part: Any = document
        for step in steps:
            part = part[int(step)] if step.isdigit() else part.setdefault(step, {})
        part[name] = typed
    return document


def write_draft(edits: dict[str, Any], by: Person) -> Revision:
    draft = revisions.start_draft(Integration.objects.get(), by=by)
    return revisions.save(draft, apply_edits(draft.document, edits), by=by, if_match=draft.etag)


def submit(by: Person) -> Review:
    draft = load_newest()
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="Next", justification="It is a test.")


def fill_change(client: Client, edits: dict[str, Any]) -> dict[str, Any]:
    typed = {address.removeprefix(POLICY): str(number) for address, number in edits.items()}
    preview = client.post(CHANGE, form(client.get(CHANGE)) | typed | {"preview": "1"})
    return form(preview) | {"change_note": "The bank is slow", "password": "ann"}


def change_urgently(edits: dict[str, Any], ann: Person, sign: Any) -> None:
    client = sign_in(ann)
    response = client.post(CHANGE, fill_change(client, edits))
    assert response.status_code == 302, text(response)
    sign(Review.objects.get(state="open"), *OTHER_ROLES)


def find_page() -> str:
    return f"{BASE}put-aside/{DraftAside.objects.earliest('pk').pk}/"


def take_up(by: Person, side: str = "theirs") -> str:
    """Send the form once, and return what its page said."""
    client, address = sign_in(by), find_page()
    page = client.get(address)
    choices = {field.name: side for field in page.context["form"].visible_fields()}
    response = client.post(address, form(page) | choices)
    assert response.status_code == 302, text(response)
    return text(page)


def describe(draft: Revision, path: str, by: Person) -> None:
    source = f"openapi: 3.1.0\ninfo: {{title: Refunds}}\npaths: {{{path}: {{get: {{summary: Reads}}}}}}"
    descriptions.save(draft, uploads.read(source.encode(), "api.yaml").descriptions[0], by=by)


def list_notices(person: Person) -> list[str]:
    notices = Notice.objects.filter(person=person, kind__startswith="draft.").order_by("pk")
    return list(notices.values_list("kind", flat=True))


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, 8))])
def test_seeded_edits_on_both_sides_lose_nothing(ann, bea, sign, seed):
    random = Random(seed)

    def draw(choices: dict[str, Any], count: int) -> dict[str, Any]:
        return {address: random.choice(choices[address]) for address in random.sample(list(choices), count)}

    first = load_newest().document
    drafted, urgent, later = draw(LIVE_EDITS | OTHER_EDITS, 4), draw(LIVE_EDITS, 2), draw(OTHER_EDITS, 1)
    drafted["notes"] = [{"title": "Peaks", "text": "Mondays are busy."}]
    if seed % 3 == 1:
        drafted["contracts.0.name"] = "charges-api"
    write_draft(drafted, bea)
    change_urgently(urgent, ann, sign)
    assert Revision.objects.get(state="approved").document == apply_edits(first, urgent)
    assert list_notices(bea) == ["draft.put_aside", "draft.can_return"]
    write_draft(later, ann)
    review = submit(ann)
    sign(review, *review.minimums)

    side = ("mine", "theirs")[seed % 2]
    page = take_up(bea, side)
    signed = urgent | later
    assert load_newest().document == apply_edits(first, signed | drafted if side == "mine" else drafted | signed)
    clashes = {address for address in signed if drafted.get(address, signed[address]) != signed[address]}
    assert page.count("The draft's value") == len(clashes)
    assert ("would lose" in page) == bool(clashes & set(urgent))
    call_command("verify", "--all", stdout=StringIO())
    call_command("verify_trail", stdout=StringIO())


@pytest.mark.long("authoring")
def test_an_own_value_that_hides_the_fix_is_named_to_the_author_and_the_signers(ann, bea, zoe, sign):
    write_draft({f"{POLICY}environments": [{"environment": "production", "timeouts": {"total_ms": 11_000}}]}, bea)
    change_urgently({TOTAL: 15_000}, ann, sign)
    own_page = take_up(bea)
    submit(bea)
    for page in (own_page, text(sign_in(zoe).get(f"{BASE}review/"))):
        assert "Production would lose" in page and "and Production would lose" not in page


@pytest.mark.long("authoring")
def test_a_review_returns_with_its_comments_and_signers_see_what_changed(ann, bea, cora, paul, sign):
    draft = write_draft({"overview.project": "Tills"}, bea)
    first_round = submit(ann)
    sign(first_round, "author", "consumer_lead")
    threads.open_thread(draft, path="contracts[payments-api].policy", text="Is this enough?", by=cora)
    pending.add(draft, path="sla", text="Not sent yet", by=paul)
    reviews.withdraw(first_round, by=ann, reason="Urgent change")
    change_urgently({TOTAL: 15_000}, ann, sign)
    take_up(bea)
    review = submit(ann)
    link = review_links.build_for_people(review, [cora])[cora]
    assert review_links.build_for_integrations([review.integration.slug], cora) == {review.integration.slug: link}
    for address in (link, f"{BASE}review/"):
        page = sign_in(cora).get(address)
        assert page.context["view"].before == first_round.record
        assert "Is this enough?" in text(page)
    assert "was submitted again" in text(sign_in(cora).get(f"{BASE}review/?version={first_round.version}"))
    assert PendingComment.objects.get().revision == review.revision
    assert not any(offer.carries for offer in permissions.list_role_offers(cora, review))


@pytest.mark.slow
@pytest.mark.parametrize("way", ["take up", "restore"])
def test_an_editor_can_approve_the_urgent_change_but_not_their_own_text(approved, ann, zoe, sign, way):
    draft = write_draft({"overview.project": "Tills"}, ann)
    revisions.note_contribution(draft, by=zoe, at=draft.created_at)
    assert not sign_in(ann).get(CHANGE).context["shortages"]
    change_urgently({TOTAL: 15_000}, ann, sign)
    if way == "restore":
        revisions.restore(approved, to_version(draft), by=ann)
    else:
        take_up(ann)
    with pytest.raises(NotAllowed):
        sign(submit(ann), "approver")


@pytest.mark.long("authoring")
def test_files_return_and_the_urgent_change_has_none_of_them(ann, bea, sign):
    draft = write_draft({}, bea)
    attachments.attach(draft, {"plan.txt": b"The plan"}, by=bea)
    describe(draft, "/refunds", bea)

    def load_rows() -> list[dict[str, Any]]:
        keys = dict.fromkeys(("id", "revision_id", "description_id"))
        entries = ReferenceEntry.objects.order_by("pk").values()
        return [{**row, **keys} for row in (*Description.objects.values(), *entries)]

    rows = load_rows()
    change_urgently({TOTAL: 15_000}, ann, sign)
    assert (descriptions.load_hashes(load_newest()), load_newest().record.attachments) == ({}, ())
    take_up(bea)
    assert load_rows() == rows
    assert ReferenceEntry.objects.filter(description__revision=load_newest()).exists()
    assert [attachment.name for attachment in load_newest().record.attachments] == ["plan.txt"]


@pytest.mark.long("authoring")
@pytest.mark.parametrize(("side", "path"), [("mine", b"/drafted"), ("theirs", b"/signed")])
def test_a_description_that_both_changed_is_a_conflict(ann, bea, sign, side, path):
    describe(write_draft({}, bea), "/drafted", bea)
    putting_aside.put_aside(load_newest(), by=bea)
    describe(write_draft({}, ann), "/signed", ann)
    sign(submit(ann))
    take_up(bea, side)
    assert path in bytes(Description.objects.for_revision(load_newest()).get().content)


@pytest.mark.long("authoring")
def test_two_drafts_take_turns_and_double_clicks_do_nothing(ann, bea, sign):
    client = sign_in(ann)
    for edits in ({"overview.project": "Tills"}, {"sla.rto": "PT3H"}):
        write_draft(edits, bea)
        posted = form(client.get(f"{BASE}put-aside/"))
        assert [client.post(f"{BASE}put-aside/", posted).status_code for _ in range(2)] == [302, 302]
    assert text(client.get(f"{BASE}changes/")).count("Take up…") == 2
    address = find_page()
    posted = form(client.get(address))
    assert [client.post(address, posted).status_code for _ in range(2)] == [302, 302]
    assert "is open" in text(client.post(find_page(), posted))
    sign(submit(ann))
    assert "was approved since" in text(client.post(find_page(), posted))
    take_up(bea)
    assert (load_newest().record.overview.project, load_newest().document["sla"]["rto"]) == ("Tills", "PT3H")


@pytest.mark.long("authoring")
def test_the_form_puts_aside_only_the_draft_that_it_named_and_only_if_it_succeeds(ann, bea):
    client, draft = sign_in(ann), write_draft({"overview.project": "Tills"}, bea)
    stale = fill_change(client, {TOTAL: 15_000})
    corrections.discard_draft(draft, by=bea)
    draft = write_draft({"overview.project": "Tills"}, bea)
    posted = fill_change(client, {TOTAL: 15_000})
    for refused in (stale, posted | {"password": "wrong"}, posted | {"forecast": "outdated"}):
        assert client.post(CHANGE, refused).status_code >= 400
    assert (load_newest().state, list_notices(bea)) == ("draft", [])
    revisions.save(draft, apply_edits(draft.document, {"overview.project": "Kiosks"}), by=bea, if_match=draft.etag)
    assert "is signed and in review" in text(client.post(CHANGE, posted, follow=True))
    assert "has this change already" in text(client.post(CHANGE, posted, follow=True))
    assert DraftAside.objects.get().revision.record.overview.project == "Kiosks"


@pytest.mark.slow
def test_editors_are_told_when_someone_else_discards(ann, bea):
    putting_aside.put_aside(write_draft({"overview.project": "Tills"}, bea), by=bea)
    corrections.discard_draft(write_draft({"sla.rto": "PT3H"}, bea), by=ann)
    assert sign_in(ann).post(f"{find_page()}discard/", {}).status_code == 302
    assert list_notices(bea) == ["draft.discarded", "draft.can_return", "draft.discarded"]
    assert (DraftAside.objects.count(), list_notices(ann)) == (0, [])


@pytest.mark.long("authoring")
def test_change_shows_what_the_environment_serves_and_all_that_it_gets(ann, bea, sign):
    Environment.objects.filter(slug="production").update(
        release_policy=Environment.ReleasePolicy.PROMOTE, promoted_from=Environment.objects.get(slug="staging")
    )
    change_urgently({f"{POLICY}timeouts.connect_ms": 300}, ann, sign)
    write_draft({f"{POLICY}timeouts.connect_ms": 400}, bea)
    client = sign_in(ann)
    page = text(client.post(CHANGE, fill_change(client, {TOTAL: 15_000}) | {"preview": "1"}))
    assert "Now 500" in page and "The draft has 400" in page
    above_button = page.partition("Production gets")[2].partition("Put the draft aside, and submit this")[0]
    assert "500 ms → 300 ms" in above_button and "→ 15 s" in above_button


@pytest.mark.long("authoring")
def test_text_that_was_withheld_meanwhile_does_not_return(ann, ada, bea):
    putting_aside.put_aside(write_draft({"overview.purpose": "Charges Quillfeather.", TOTAL: 15_000}, bea), by=ann)
    acts.withhold("Quillfeather", reason="A customer", by=ada)
    page = take_up(bea)
    assert "Withheld text is replaced" in page and "Quillfeather" not in page
    record = load_newest().record
    assert (record.overview.purpose, record.contracts[0].policy.timeouts.total_ms) == ("Charges removed.", 15_000)


@pytest.mark.slow
def test_an_external_architect_makes_room_and_takes_up(ann, bea, sign):
    describe(write_draft({"overview.project": "Tills"}, bea), "/refunds", bea)
    Person.objects.filter(pk=ann.pk).update(is_external=True)
    ann.memberships.get_or_create(team=Team.objects.get(systems__slug=load_newest().record.parties[0].system))
    change_urgently({TOTAL: 15_000}, ann, sign)
    assert list_notices(bea) == ["draft.put_aside", "draft.can_return"]
    take_up(ann)
    assert {row.person for row in load_newest().contributions.all()} == {ann, bea}
    assert len(descriptions.load_hashes(load_newest())) == 1


def test_the_only_version_is_not_put_aside(draft, ann):
    with pytest.raises(Conflict, match="only version"):
        putting_aside.put_aside(draft, by=ann)


@pytest.mark.slow
def test_refusals(approved, ann, mallory, sign, monkeypatch):
    draft = write_draft({TOTAL: 14_000}, ann)
    with pytest.raises(NotAllowed):
        putting_aside.put_aside(draft, by=mallory)
    draft_aside = putting_aside.put_aside(draft, by=ann)
    with pytest.raises(Conflict, match="no longer open"):
        putting_aside.put_aside(draft, by=ann)
    second = write_draft({TOTAL: 15_000}, ann)
    monkeypatch.setattr(putting_aside, "MAX_DRAFTS_ASIDE", 1)
    with pytest.raises(Conflict, match="too many"):
        putting_aside.put_aside(second, by=ann)
    review = submit(ann)
    with pytest.raises(Conflict, match="in review"):
        putting_aside.put_aside(second, by=ann)

    def refuse(message: str, seen_version: str = "1.2") -> None:
        with pytest.raises(Conflict, match=message):
            taking_up.take_up(draft_aside, by=ann, seen_version=seen_version, sides={})

    refuse("is open")
    sign(review)
    refuse("was approved since", "1.0")
    refuse("Both versions")
    with pytest.raises(NotAllowed):
        taking_up.take_up(draft_aside, by=mallory, seen_version="1.2", sides={})
    with pytest.raises(NotAllowed):
        putting_aside.discard(draft_aside, by=mallory)
    Integration.objects.update(state="retired")
    refuse("retired")
    putting_aside.discard(draft_aside, by=ann)
    refuse("no longer put aside")
