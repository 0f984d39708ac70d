"""Two users act at the same time, on real connections: there is exactly one result, and nobody approves a text they
didn't see.
"""

import html
import os
import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

import pytest
from django.test import Client

from console.authoring import saving
from registry.audit import integrity
from registry.catalog import entries as catalogs
from registry.models import (
    FIVE_ROLES,
    Contribution,
    Event,
    IndexedParty,
    Integration,
    Membership,
    Person,
    Release,
    Review,
    Revision,
    Role,
    SignOff,
    Team,
)
from registry.review import reviews, submitting, threads
from registry.support.errors import Conflict, NotAllowed
from tests import sample_data
from tests.console.browsing import sign_in
from tests.drafts import save_section
from tests.faults.racing import Action, Race, make_signing, name_outcomes
from tests.faults.racing import race as race

pytestmark = [pytest.mark.faults, pytest.mark.long("kills")]

ROUNDS = int(os.environ.get("RACES", "40"))
"""The number of rounds per test, which is enough to find the bugs in `tests/planted`. Set RACES=1000 for a
longer test.
"""
PAGE_ROUNDS = ROUNDS // 2
"""The number of rounds per test of pages. They only show the results of the rules tested above, so it is enough that
both orders occur.
"""


@pytest.fixture
def in_review(draft: Revision, ann: Person) -> Review:
    """The open review that is copied for every round."""
    return submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First version")


def test_concurrent_final_signatures_approve_once(
    race: Race, in_review: Review, sign: Callable[..., None], ivy: Person, zoe: Person
) -> None:
    sign(in_review, "author", "consumer_lead", "provider_lead")
    rounds = copy_review(in_review, ROUNDS)
    outcomes = Counter(
        name_outcomes(race(make_signing(review, "platform", ivy), make_signing(review, "approver", zoe)))
        for review in rounds
    )
    assert outcomes == {("SignOff", "SignOff"): ROUNDS}
    assert list_violations(rounds) == []
    assert Integration.objects.filter(state="active", in_force__major=1, in_force__minor=0).count() == ROUNDS
    assert Event.objects.filter(kind="revision.approved").count() == ROUNDS
    assert_releases_are_numbered_without_gaps(ROUNDS)


def test_two_leads_signing_the_same_role_leave_a_single_signature(
    race: Race, in_review: Review, catalog: sample_data.Catalog, cora: Person, mallory: Person
) -> None:
    Membership.objects.create(team=catalog.teams["checkout"], person=mallory, is_lead=True)
    rounds = copy_review(in_review, ROUNDS)
    outcomes = Counter(
        name_outcomes(race(make_signing(review, "consumer_lead", cora), make_signing(review, "consumer_lead", mallory)))
        for review in rounds
    )
    assert sum(outcomes.values()) == ROUNDS
    assert set(outcomes) <= {("SignOff", "Conflict"), ("Conflict", "SignOff")}
    assert SignOff.objects.count() == ROUNDS
    assert list_violations(rounds) == []


def test_duplicate_concurrent_signature_is_stored_once(race: Race, in_review: Review, cora: Person) -> None:
    rounds = copy_review(in_review, ROUNDS)
    outcomes = Counter(
        name_outcomes(race(make_signing(review, "consumer_lead", cora), make_signing(review, "consumer_lead", cora)))
        for review in rounds
    )
    assert set(outcomes) <= {("SignOff", "Conflict"), ("Conflict", "SignOff")}
    assert SignOff.objects.count() == ROUNDS


def test_concurrent_approvals_get_release_numbers_without_gaps(
    race: Race, in_review: Review, sign: Callable[..., None], zoe: Person, mallory: Person
) -> None:
    """Needs two approvers, because simultaneous actions of one user wait for each other."""
    mallory.groups.add(sample_data.get_group("approvers"))
    sign(in_review, "author", "consumer_lead", "provider_lead", "platform")
    rounds = copy_review(in_review, ROUNDS)
    pairs = zip(rounds[::2], rounds[1::2], strict=True)
    outcomes = Counter(
        name_outcomes(race(make_signing(first, "approver", zoe), make_signing(other, "approver", mallory)))
        for first, other in pairs
    )
    assert outcomes == {("SignOff", "SignOff"): ROUNDS // 2}
    assert list_violations(rounds) == []
    assert_releases_are_numbered_without_gaps(ROUNDS)


@pytest.mark.parametrize("fifth", [False, True], ids=["a lead in between", "the fifth signer"])
def test_concurrent_rewrite_never_gets_an_unseen_text_signed(
    race: Race, in_review: Review, sign: Callable[..., None], ann: Person, cora: Person, fifth: bool
) -> None:
    """The author withdraws, edits and submits again. Meanwhile, the lead signs the open review after reading the first
    text.
    """
    if fifth:
        sign(in_review, "author", "provider_lead", "platform", "approver")
    rounds = copy_review(in_review, ROUNDS)
    delays = (-0.2, -0.05, -0.02, -0.01, -0.005, 0, 0.02, 0.05, 0.1, 0.3)
    outcomes = Counter(
        name_outcomes(
            race(
                make_rewrite(review, ann),
                make_open_review_signing(review, "consumer_lead", cora),
                late_seconds=delays[turn % 10],
            )
        )
        for turn, review in enumerate(rounds)
    )
    signed_before = ("Conflict", "SignOff") if fifth else ("Review", "SignOff")
    assert sum(outcomes.values()) == ROUNDS
    assert set(outcomes) <= {signed_before, ("Review", "Conflict"), ("Review", "Stale")}
    assert len(outcomes) > 1, f"only one order was ever tried: {outcomes}"
    assert list_violations(rounds) == []
    approved = outcomes[signed_before] if fifth else 0
    assert Integration.objects.filter(in_force__isnull=False).count() == approved
    assert_releases_are_numbered_without_gaps(approved)


def test_lead_of_all_teams_signs_only_a_single_role_concurrently(
    race: Race, in_review: Review, catalog: sample_data.Catalog, mallory: Person
) -> None:
    for team in catalog.teams.values():
        Membership.objects.create(team=team, person=mallory, is_lead=True)
    rounds = copy_review(in_review, ROUNDS)
    roles = ("consumer_lead", "provider_lead", "platform")
    for review in rounds:
        outcomes = race.run_all(*(make_signing(review, role, mallory) for role in roles))
        assert sorted(type(outcome).__name__ for outcome in outcomes) == ["NotAllowed", "NotAllowed", "SignOff"]
    assert SignOff.objects.filter(review__in=rounds).count() == ROUNDS
    assert list_violations(rounds) == []


def test_signature_racing_role_removal_comes_first_or_is_refused(
    race: Race, in_review: Review, sign: Callable[..., None], catalog: sample_data.Catalog, cora: Person, ada: Person
) -> None:
    """This is the last signature, so an invalid one would approve the version. The audit log shows which action came
    first.
    """
    sign(in_review, "author", "provider_lead", "platform", "approver")
    team = catalog.teams["checkout"]
    rounds, came_first = copy_review(in_review, ROUNDS), Counter[str]()
    for turn, review in enumerate(rounds):
        Membership.objects.update_or_create(team=team, person=cora, defaults={"is_lead": True})
        signed, revoked = race(
            make_signing(review, "consumer_lead", cora),
            make_lead_removal(team, ada),
            late_seconds=choose_delay(turn, came_first),
        )
        assert not isinstance(revoked, Exception), revoked
        assert isinstance(signed, SignOff | NotAllowed)
        came_first[type(signed).__name__] += 1
        if isinstance(signed, SignOff):
            assert is_signed_before_removal(review, team)
    assert len(came_first) == 2, f"only one order was ever tried: {came_first}"
    assert list_violations(rounds) == []
    assert Integration.objects.filter(in_force__isnull=False).count() == came_first["SignOff"]


def test_approver_editing_concurrently_cannot_approve_own_edit(
    race: Race, in_review: Review, sign: Callable[..., None], ann: Person, zoe: Person
) -> None:
    """zoe approves the version under review, while ann withdraws it and zoe herself edits it."""
    zoe.groups.add(sample_data.get_group("lead-architects"))
    sign(in_review, "author", "consumer_lead", "provider_lead", "platform")
    rounds = copy_review(in_review, ROUNDS)
    outcomes = Counter(
        name_outcomes(
            race(
                make_edit_by_other(review, ann, zoe),
                make_open_review_signing(review, "approver", zoe),
                late_seconds=DELAYS[turn % len(DELAYS)],
            )
        )
        for turn, review in enumerate(rounds)
    )
    assert set(outcomes) <= {
        ("Conflict", "SignOff"),
        ("Review", "Conflict"),
        ("Review", "Stale"),
        ("Review", "NotAllowed"),
    }
    assert len(outcomes) > 1, f"only one order was ever tried: {outcomes}"
    assert list_violations(rounds) == []


DELAYS = (-0.05, -0.02, -0.01, -0.005, 0, 0, 0.005, 0.01, 0.02, 0.05)


def choose_delay(turn: int, outcomes: Mapping[Any, int], tried: Sequence[float] = DELAYS) -> float:
    """Return the delay for this round. If only one of the two actions ever came first, as on a busy machine, the delays
    grow.
    """
    return tried[turn % len(tried)] * (1 if len(outcomes) > 1 else 1 + turn // len(tried) * 10)


def make_lead_removal(team: Team, by: Person) -> Action:
    return lambda: catalogs.save_team(slug=team.slug, name=team.name, leads=[], by=by)


def is_signed_before_removal(review: Review, team: Team) -> bool:
    """Compare the times of both events, which are set by the database's clock."""
    approved = Event.objects.filter(chain=review.integration.slug, kind="revision.approved").get()
    removal = Event.objects.filter(kind="team.changed", subject=f"team/{team.slug}").latest("id")
    return approved.at < removal.at


def make_edit_by_other(review: Review, by: Person, other: Person) -> Action:
    def act() -> Review:
        reviews.withdraw(review, by=by, reason="A better text")
        draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
        overview = draft.document["overview"] | {"impact_if_down": "Nobody can pay."}
        draft = save_section(draft, "overview", overview, by=other, if_match=draft.etag)
        return submitting.submit(draft, by=by, if_match=draft.etag, change_note="A better text")

    return act


def make_open_review_signing(seen: Review, role: str, by: Person) -> Action:
    """Sign as the page does: it knows the integration and the text that was read, and finds the open review itself."""

    def act() -> SignOff:
        review = Review.objects.open().filter(integration=seen.integration_id).first()
        if review is None:
            raise Conflict("No review is open.")
        return reviews.sign(review, role=role, by=by, password=by.username, seen_hash=seen.content_hash)

    return act


def make_rewrite(review: Review, by: Person) -> Action:
    def act() -> Review:
        reviews.withdraw(review, by=by, reason="A better text")
        draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
        overview = draft.document["overview"] | {"impact_if_down": "Nobody can pay."}
        draft = save_section(draft, "overview", overview, by=by, if_match=draft.etag)
        return submitting.submit(draft, by=by, if_match=draft.etag, change_note="A better text")

    return act


def list_violations(rounds: list[Review]) -> list[str]:
    """Return all violated invariants of these integrations."""
    integration_ids = {round_review.integration_id for round_review in rounds}
    problems = []
    for sign_off in SignOff.objects.select_related("review").filter(review__integration__in=integration_ids):
        if sign_off.content_hash != sign_off.review.content_hash:
            problems.append(f"{sign_off} is on a text that was not under review")
        if sign_off.voided_at is None and sign_off.review.state in {"withdrawn", "changes_requested"}:
            problems.append(f"{sign_off} stands although its review ended")
    for review in Review.objects.select_related("revision").filter(integration__in=integration_ids, state="approved"):
        problems += _find_approval_problems(review)
    for revision in Revision.objects.filter(integration__in=integration_ids, state="approved"):
        if revision.reviews.filter(state="approved").count() != 1:
            problems.append(f"{revision} was not approved by exactly one review")
    return problems + [f"{fault.chain}: {fault.message}" for fault in integrity.verify().faults]


def _find_approval_problems(review: Review) -> Iterator[str]:
    valid_sign_offs = review.sign_offs.filter(voided_at=None, content_hash=review.content_hash)
    if set(valid_sign_offs.values_list("role", flat=True)) != set(FIVE_ROLES):
        yield f"{review} was approved without its five signatures"
    if len(set(valid_sign_offs.values_list("person", flat=True))) != len(FIVE_ROLES):
        yield f"{review} was approved by fewer than five people"
    if review.revision.content_hash != review.content_hash or review.revision.state != "approved":
        yield f"{review} approved another text than its own"
    if set(review.revision.releases.values_list("content_hash", flat=True)) != {review.content_hash}:
        yield f"{review} released another text than its own"


def assert_releases_are_numbered_without_gaps(approvals: int) -> None:
    numbers = Release.objects.order_by("environment__slug", "number").values_list("environment__slug", "number")
    expected = [(slug, n) for slug in ("local", "production", "staging") for n in range(1, approvals + 1)]
    assert list(numbers) == expected


def copy_review(review: Review, count: int) -> list[Review]:
    """Copy the integration under review `count` times, with all rows that belong to it. Uses bulk inserts for speed."""
    template = Integration.objects.get(pk=review.integration_id)
    revision = Revision.objects.get(pk=review.revision_id)
    owners = Integration.objects.bulk_create(
        _copy(template, slug=f"copy-{place}", current=None, in_force=None) for place in range(count)
    )
    drafts = Revision.objects.bulk_create(_copy(revision, integration=owner) for owner in owners)
    for owner, draft in zip(owners, drafts, strict=True):
        owner.current = draft
    Integration.objects.bulk_update(owners, ["current"])
    for model in (IndexedParty, Contribution):
        rows = list(model._default_manager.filter(revision=revision))
        model._default_manager.bulk_create(_copy(row, revision=draft) for draft in drafts for row in rows)
    rounds = Review.objects.bulk_create(
        _copy(review, integration=owner, revision=draft) for owner, draft in zip(owners, drafts, strict=True)
    )
    signed = list(review.sign_offs.all())
    SignOff.objects.bulk_create(_copy(row, review=round_review) for round_review in rounds for row in signed)
    SignOff.objects.filter(review=review).update(voided_at=review.submitted_at, void_reason="only a template")
    return rounds


def _copy(row: Any, **fields: Any) -> Any:
    values = {
        field.attname: getattr(row, field.attname) for field in row._meta.concrete_fields if not field.primary_key
    }
    for name in fields:
        values.pop(f"{name}_id", None)
    return type(row)(**(values | fields))


@pytest.mark.parametrize("together", [False, True], ids=["different fields", "one field"])
def test_concurrent_saves_are_merged_or_raise_a_conflict(
    race: Race, integration: Integration, ann: Person, zoe: Person, together: bool
) -> None:
    """Both users edit the same version. Each change is either saved, or its author is asked to resolve a conflict."""
    zoe.groups.add(sample_data.get_group("lead-architects"))
    fields = ("purpose", "purpose" if together else "impact_if_down")
    for turn in range(ROUNDS):
        draft = Revision.objects.select_related("integration").get(integration=integration)
        base = saving.Base.from_draft(draft)
        first_save, second_save = (
            make_save(draft, base, name, f"{by} {turn}", by) for name, by in zip(fields, (ann, zoe), strict=True)
        )
        outcomes = race(first_save, second_save, late_seconds=(turn % 5 - 2) / 500)
        overview = Revision.objects.get(pk=draft.pk).document["overview"]
        conflicts = [outcome for outcome in outcomes if isinstance(outcome, saving.EditConflict)]
        assert len(conflicts) == together, outcomes
        for by, name in zip((ann, zoe), fields, strict=True):
            text = f"{by} {turn}"
            assert overview[name] == text or [conflict.merged.conflicts[0].mine for conflict in conflicts] == [text]
    saves = Event.objects.filter(kind="revision.saved").count()
    assert saves == (ROUNDS if together else 2 * ROUNDS)
    assert integrity.verify().is_intact


def make_save(draft: Revision, base: saving.Base, name: str, text: str, by: Person) -> Action:
    document = base.document | {"overview": base.document["overview"] | {name: text}}

    def act() -> object:
        try:
            return saving.save(saving.SaveRequest(draft, base, document, by))
        except saving.EditConflict as error:
            return error

    return act


# --- through the pages: whoever is late reads why ---------------------------------------------------------------------


def make_page_signing(client: Client, review: Review, role: str, by: Person) -> Action:
    """Return an action that signs on the page of this review round."""
    typed = {"review": review.pk, "seen": review.content_hash, "password": by.username}
    typed["meaning"] = review.get_meaning(Role(role))
    return lambda: client.post(f"/integrations/{review.integration.slug}/review/sign/{role}/", typed)


def read_page(response: Any) -> tuple[int, str]:
    """Return the status and text of a page. The slower user gets an explanation, never an internal error."""
    assert response.status_code in {302, 403, 409}, response
    return response.status_code, html.unescape(response.content.decode())


def make_proposal_acceptance(client: Client, review: Review, by: Person) -> Action:
    path = "contracts[payments-api].policy.retry.max_retries"
    thread = threads.open_thread(review.revision, path=path, text="", proposal=1, by=by)
    address = f"/integrations/{review.integration.slug}/proposals/{thread.comments.get().pk}/"
    return lambda: client.post(address, {"take": "1"})


def test_sign_page_shows_changes_after_a_concurrent_edit(
    race: Race, in_review: Review, ann: Person, cora: Person
) -> None:
    writer, signer = sign_in(ann), sign_in(cora)
    rounds, statuses = copy_review(in_review, PAGE_ROUNDS), Counter[int]()
    for turn, review in enumerate(rounds):
        accepted, signed = race(
            make_proposal_acceptance(writer, review, cora),
            make_page_signing(signer, review, "consumer_lead", cora),
            late_seconds=choose_delay(turn, statuses),
        )
        assert read_page(accepted)[0] == 302
        status, page = read_page(signed)
        statuses[status] += 1
        if status == 409:
            assert "Nothing was signed" in page
            assert "Max retries" in page
        assert SignOff.objects.filter(review=review).count() == (status == 302)
    assert set(statuses) == {302, 409}, f"only one order was ever tried: {statuses}"
    assert not SignOff.objects.filter(
        review__integration__in=[round_review.integration_id for round_review in rounds], voided_at=None
    )
    assert list_violations(rounds) == []


def test_slower_signer_of_a_role_sees_the_first_signer(
    race: Race, in_review: Review, catalog: sample_data.Catalog, cora: Person, mallory: Person
) -> None:
    Membership.objects.create(team=catalog.teams["checkout"], person=mallory, is_lead=True)
    pages = {person: sign_in(person) for person in (cora, mallory)}
    rounds = copy_review(in_review, PAGE_ROUNDS)
    for review in rounds:
        responses = race(*(make_page_signing(page, review, "consumer_lead", by) for by, page in pages.items()))
        (_, _), (status, page) = sorted(map(read_page, responses))
        assert status in {403, 409}
        assert re.search(r"signed as consumer team lead already|Signed by (Cora Cole|Mallory Moss)", page)
    assert SignOff.objects.filter(voided_at=None).count() == PAGE_ROUNDS
    assert list_violations(rounds) == []


def test_signing_three_roles_concurrently_refuses_two_with_a_reason(
    race: Race, in_review: Review, catalog: sample_data.Catalog, mallory: Person
) -> None:
    for team in catalog.teams.values():
        Membership.objects.create(team=team, person=mallory, is_lead=True)
    pages = {role: sign_in(mallory) for role in ("consumer_lead", "provider_lead", "platform")}
    rounds = copy_review(in_review, PAGE_ROUNDS)
    for review in rounds:
        responses = race.run_all(*(make_page_signing(page, review, role, mallory) for role, page in pages.items()))
        first, *late = sorted(map(read_page, responses))
        assert (first[0], [status for status, _ in late]) == (302, [403, 403])
        assert all("No one can sign for two roles" in page for _, page in late)
    assert SignOff.objects.filter(review__in=rounds).count() == PAGE_ROUNDS


def test_sign_page_explains_a_concurrent_role_removal(
    race: Race, in_review: Review, catalog: sample_data.Catalog, cora: Person, ada: Person
) -> None:
    team, page = catalog.teams["checkout"], sign_in(cora)
    rounds, statuses = copy_review(in_review, PAGE_ROUNDS), Counter[int]()
    for turn, review in enumerate(rounds):
        Membership.objects.update_or_create(team=team, person=cora, defaults={"is_lead": True})
        signed, _ = race(
            make_page_signing(page, review, "consumer_lead", cora),
            make_lead_removal(team, ada),
            late_seconds=choose_delay(turn, statuses, PAGE_DELAYS),
        )
        status, page_text = read_page(signed)
        statuses[status] += 1
        assert status == 302 or "Only a lead of the consumer's team signs this" in page_text
        assert SignOff.objects.filter(review=review).count() == (status == 302)
    assert set(statuses) == {302, 403}, f"only one order was ever tried: {statuses}"


def test_sign_page_explains_refusal_after_a_concurrent_own_edit(
    race: Race, in_review: Review, sign: Callable[..., None], ann: Person, zoe: Person
) -> None:
    zoe.groups.add(sample_data.get_group("lead-architects"))
    sign(in_review, "author", "consumer_lead", "provider_lead", "platform")
    page = sign_in(zoe)
    rounds, statuses = copy_review(in_review, PAGE_ROUNDS), Counter[int]()
    for turn, review in enumerate(rounds):
        wrote, signed = race(
            make_edit_by_other(review, ann, zoe),
            make_page_signing(page, review, "approver", zoe),
            late_seconds=choose_delay(turn, statuses),
        )
        status, page_text = read_page(signed)
        statuses[status] += 1
        assert isinstance(wrote, Conflict) == (status == 302), wrote
        assert status == 302 or "Nothing was signed" in page_text or "You edited this record" in page_text
    assert len(statuses) > 1, f"only one order was ever tried: {statuses}"
    assert list_violations(rounds) == []


PAGE_DELAYS = (-0.05, -0.01, 0, 0.02, 0.05, 0.08, 0.12, 0.2)
