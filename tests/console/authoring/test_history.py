"""The time line of changes, and restoring an older version."""

import pytest
from django.test import Client

from console.authoring import timeline
from registry.authoring import revisions
from registry.models import Environment, Integration, Person, Review, Revision
from registry.releases import overrides, releases
from registry.review import submitting
from tests import sample_data
from tests.console.authoring.samples import Signs
from tests.console.authoring.samples import second as second
from tests.console.browsing import form, sign_in, text
from tests.console.document.blocks import DESIGN, parse, read_text
from tests.drafts import save_section
from tests.queries import QueryLimit
from tests.registry.releases.live_steps import PATCH

BASE = "/integrations/orders-to-payments"
HISTORY, RESTORE = f"{BASE}/changes/", f"{BASE}/restore/"


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


@pytest.mark.long("authoring")
def test_versions_reviews_and_releases_are_one_time_line(second: Integration, by_ann: Client) -> None:
    page = text(by_ann.get(HISTORY)).replace(" ,", ",")
    expected = (
        "1.2 went live in Local, Staging and Production just now on approval Live now in Local, Staging and Production",
        "1.2 was approved Review Compare with 1.0 just now Written by Ann Archer 1 change A longer RTO",
        "Signed by Ann Archer (author), Cora Cole (consumer team lead)",
        "1.1 was withdrawn Review Restore… just now by Ann Archer Too short Signed by Ann Archer (author, void)",
        "1.0 went live in Local, Staging and Production just now on approval 1.0 was approved Review Restore…",
    )
    positions = [page.index(sentence) for sentence in expected]
    assert positions == sorted(positions)


@pytest.mark.long("authoring")
def test_an_environment_shows_its_roll_backs_and_overrides(
    second: Integration, by_ann: Client, zoe: Person, oncall: Person
) -> None:
    staging = Environment.objects.get(slug="staging")
    releases.roll_back(second.releases.get(environment=staging, number=1), by=zoe, reason="Too slow")
    overrides.begin(second, staging, patch=PATCH, reason="The bank is down", by=oncall)
    page = text(by_ann.get(f"{BASE}/changes/?environment=staging"))
    assert page.index("An override started in Staging") < page.index("Rolled back to 1.0 in Staging just now by Zoe")
    assert page.count("Live now in Staging") == 1
    assert "was approved" not in page
    assert "Live now in Local and Production" in text(by_ann.get(f"{BASE}/changes/"))


@pytest.mark.slow
def test_a_newer_version_is_rolled_forward_to(second: Integration, client: Client, zoe: Person) -> None:
    releases.roll_back(second.releases.get(environment__slug="staging", number=1), by=zoe, reason="Too slow")
    client.force_login(zoe)
    page = text(client.get(HISTORY))
    assert "Roll Staging forward to 1.2…" in page
    assert "Roll Production back to 1.0…" in page
    assert "Roll forward to 1.2" in text(client.get(f"{BASE}/live/roll-back/?environment=staging&to=2"))


@pytest.mark.slow
@pytest.mark.parametrize("size", [1, 2])
def test_pages_have_each_entry_once(
    second: Integration, by_ann: Client, monkeypatch: pytest.MonkeyPatch, size: int
) -> None:
    all_entries = by_ann.get(HISTORY).context["entries"]
    monkeypatch.setattr(timeline, "MAX_MOMENTS", size)
    pages = [by_ann.get(HISTORY).context]
    while pages[-1]["older"]:
        pages.append(by_ann.get(HISTORY, {"before": pages[-1]["older"]}).context)
    assert len(pages) > 1
    assert [entry for page in pages for entry in page["entries"]] == all_entries


@pytest.mark.parametrize("before", ["x", "\x00", "0001-01-01T00:00+14:00"])
def test_a_page_that_is_no_time_is_refused(approved: Integration, by_ann: Client, before: str) -> None:
    assert by_ann.get(HISTORY, {"before": before}).status_code == 400


def test_the_open_review_is_on_top_with_who_still_has_to_sign(review: Review, by_ann: Client, sign: Signs) -> None:
    sign(review, "author", "consumer_lead")
    page = by_ann.get(HISTORY)
    assert "0.1 is in review Open the review" in text(page)
    assert "Waits for Provider team lead Paul" in text(page)
    assert "Cora" not in text(page)


def test_a_breaking_draft_is_marked(approved: Integration, ann: Person, by_ann: Client) -> None:
    draft = revisions.start_draft(approved, by=ann)
    revisions.save(draft, sample_data.build_document(contracts=[]), by=ann, if_match=draft.etag)
    page = text(by_ann.get(HISTORY))
    assert "1.1 is a draft Compare with 1.0 Started by Ann Archer Saved just now 1 change Breaking" in page


@pytest.mark.long("authoring")
def test_any_two_versions_are_compared_without_javascript(second: Integration, by_ann: Client) -> None:
    assert "From 1.2 1.1 1.0 to 1.2 1.1 1.0 Compare" in text(by_ann.get(HISTORY))
    assert by_ann.get(f"{BASE}/diff/?from=1.1&to=1.2").status_code == 200


@pytest.mark.long("authoring")
def test_history_query_count_is_constant(second: Integration, ann: Person, by_ann: Client, sign: Signs) -> None:
    limit = QueryLimit(20)
    with limit:
        by_ann.get(HISTORY)
    for number in range(3):
        draft = revisions.start_draft(Integration.objects.get(pk=second.pk), by=ann)
        document = sample_data.build_document(sla={"rto": f"PT{number + 5}H"})
        draft = revisions.save(draft, document, by=ann, if_match=draft.etag)
        sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note=f"{number}"))
    with limit:
        by_ann.get(HISTORY)


# --- an older version taken up again ----------------------------------------------------------------------------------


def test_restore_shows_a_preview_first(second: Integration, by_ann: Client) -> None:
    page = by_ann.get(f"{RESTORE}?from=1.0")
    assert "A new draft is created from the approved version 1.2" in text(page)
    assert {read_text(mark) for mark in parse(page.content).select("del")} == {"4 h"}
    assert Revision.objects.filter(integration=second).count() == 2


@pytest.mark.long("authoring")
def test_restore_creates_a_draft_and_opens_it(second: Integration, by_ann: Client) -> None:
    page = by_ann.get(f"{RESTORE}?from=1.0")
    response = by_ann.post(f"{RESTORE}?from=1.0", form(page), follow=True)
    assert response.redirect_chain == [(DESIGN, 302)]
    assert "Restored from 1.0: service levels. This is draft 1.3." in text(response)
    assert Integration.objects.get(pk=second.pk).current.document == sample_data.build_document()  # type: ignore[union-attr]


@pytest.mark.long("authoring")
def test_restore_does_not_overwrite_concurrent_edits(second: Integration, ann: Person, by_ann: Client) -> None:
    draft = revisions.start_draft(second, by=ann)
    draft = save_section(draft, "overview", {"purpose": "Other."}, by=ann, if_match=draft.etag)
    page = by_ann.get(f"{RESTORE}?from=1.0")
    assert "The draft 1.3 is open." in text(page)
    seen = {"etag": form(page)["etag"], "section": ["overview", "sla"]}
    draft = save_section(draft, "overview", {"purpose": "Written meanwhile."}, by=ann, if_match=draft.etag)
    conflict = by_ann.post(f"{RESTORE}?from=1.0", seen)
    assert conflict.status_code == 409
    assert "The draft was saved again since you opened this page" in text(conflict)
    assert "Written meanwhile" in text(conflict)
    assert Revision.objects.get(pk=draft.pk).document["overview"] == {"purpose": "Written meanwhile."}
    response = by_ann.post(f"{RESTORE}?from=1.0", form(conflict) | {"section": ["sla"]})
    assert response.status_code == 302
    assert Revision.objects.get(pk=draft.pk).document == sample_data.build_document(
        overview={"purpose": "Written meanwhile."}
    )


@pytest.mark.long("authoring")
def test_restore_without_valid_sections_is_refused(second: Integration, by_ann: Client) -> None:
    response = by_ann.post(f"{RESTORE}?from=1.0", {})
    assert (response.status_code, "Choose at least one section." in text(response)) == (400, True)
    odd = by_ann.post(f"{RESTORE}?from=1.0", {"section": ["\x00", "sla"]})
    assert (odd.status_code, "is not a section" in text(odd)) == (400, True)
    assert "Nothing to restore" in text(by_ann.get(f"{RESTORE}?from=1.2"))


def test_restore_is_refused_during_review(review: Review, by_ann: Client) -> None:
    for response in (by_ann.get(f"{RESTORE}?from=0.1"), by_ann.post(f"{RESTORE}?from=0.1", {"section": ["sla"]})):
        assert response.status_code == 409
        assert "Version 0.1 is in review" in text(response)
    assert "Restore…" not in text(by_ann.get(HISTORY))


def test_user_without_edit_rights_cannot_restore(second: Integration, client: Client, mallory: Person) -> None:
    client.force_login(mallory)
    assert "Restore…" not in text(client.get(HISTORY))
    assert client.get(f"{RESTORE}?from=1.0").status_code == 403
    assert client.post(f"{RESTORE}?from=1.0", {"section": ["sla"]}).status_code == 403
    assert Revision.objects.filter(integration=second).count() == 2


# --- the document of an old revision ----------------------------------------------------------------------------------


def test_old_revision_is_marked_as_not_in_force(second: Integration, by_ann: Client) -> None:
    page = by_ann.get(f"{BASE}/?revision=1.0")
    assert "1.0 is superseded. 1.2 is the approved version." in text(page)
    assert f'href="{BASE}/diff/?from=1.0&amp;to=1.2"' in page.content.decode()
    assert f'href="{BASE}/restore/?from=1.0"' in page.content.decode()
    assert "is the approved version" not in text(by_ann.get(f"{BASE}/design/"))


@pytest.mark.long("authoring")
def test_draft_page_names_the_version_in_force(second: Integration, ann: Person, cora: Person, by_ann: Client) -> None:
    revisions.start_draft(second, by=ann)
    assert "Your edits go into draft 1.3. Version 1.2 stays live in Production." in text(by_ann.get(DESIGN))
    assert "1.3 is a draft. 1.2 is the approved version." in text(sign_in(cora).get(DESIGN))
    assert "1.2 is the approved version. 1.3 is a draft: what it would change" in text(
        by_ann.get(f"{BASE}/?revision=1.2")
    )
