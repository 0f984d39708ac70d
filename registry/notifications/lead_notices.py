"""Notices to the leads of teams that a change affects, but that aren't asked to sign it.

A short review is one that only an approver signs besides the author. A reader is a system that reads its messages.
"""

from collections.abc import Collection

from registry.access import scoping, signing_teams
from registry.design.diff import Verdict, compare
from registry.design.record.field_names import rename_labels
from registry.models import IndexedSystem, Person, Review, System
from registry.notifications import briefings, kinds, sign_requests
from registry.notifications.notices import notify


def notify_readers(review: Review, verdict: Verdict) -> None:
    """Tell the readers that are no party of a breaking change, also those of a version that is still live."""
    if not verdict.breaking:
        return
    readers = IndexedSystem.objects.concerned_with(review.integration).filter(role__in=("reader", "group"))
    parties = [party.system or "" for party in review.record.parties]
    systems = System.objects.filter(slug__in=readers.values("system"), team__isnull=False).exclude(slug__in=parties)
    for name, team in systems.values_list("name", "team__slug"):
        text = briefings.join_paragraphs(
            f"{name} reads messages of {review.integration.name}. A breaking change to that integration is in review.",
            sign_requests.format_list("What breaks:", verdict.breaking, sign_requests.MAX_LINES),
            f"{name} is not a party. If the change affects it, tell {review.submitted_by.name} before it is approved.",
        )
        notify(_list_leads(review, [team]), kinds.CONSUMER_AFFECTED, f"A change can break {name}", text, review)


def notify_reworded(review: Review) -> None:
    """Send the parties' leads the words that a short review changes in their contracts, events or saga."""
    if not review.claims_same_meaning:
        return
    changes = sign_requests.list_changes(sign_requests.summarize_review(review))
    text = briefings.join_paragraphs(
        f"{review.submitted_by.name} says that the new wording means the same. So only an approver is asked to sign.",
        sign_requests.format_list("Changes:", changes, sign_requests.MAX_LINES),
        "If the meaning has changed, comment on the review. Its approver can ask for all signatures.",
    )
    title = f"New wording: {review.integration.name} {review.version}"
    notify(_list_party_leads(review), kinds.REVIEW_REWORDED, title, text, review)


def notify_new_address(review: Review) -> None:
    """Send the parties' leads a contact or a dashboard that a short review changes."""
    base = review.integration.in_force
    if base is None or not review.requirement.get("changes_address"):
        return
    lines = []
    for change in compare(base.record, review.record):
        if change.spec and change.spec.has_free_address:
            new, old = change.after or "not stated", change.before or "not stated"
            lines.append(f"{rename_labels(change.label)}: {new} (before: {old})")
    text = briefings.join_paragraphs(
        f"{review.submitted_by.name} changes a contact or a dashboard. Only an approver is asked to sign.",
        sign_requests.format_list("Changes:", lines, len(lines)),
        "If an address is wrong, comment on the review.",
    )
    title = f"New contact or dashboard: {review.integration.name} {review.version}"
    notify(_list_party_leads(review), kinds.REVIEW_NEW_ADDRESS, title, text, review)


def _list_party_leads(review: Review) -> list[Person]:
    ownership = signing_teams.load_ownership(None, review.record, review.integration_id)
    return _list_leads(review, ownership.find_responsible_teams(review.record.parties))


def _list_leads(review: Review, teams: Collection[str]) -> list[Person]:
    leads = Person.objects.filter(memberships__team__slug__in=teams, memberships__is_lead=True).distinct()
    return [lead for lead in leads.exclude(pk=review.submitted_by_id) if scoping.is_visible(review.integration, lead)]
