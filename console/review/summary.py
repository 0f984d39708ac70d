"""The document of a review, and what stands above it for one person.

The base is the approved version that the review follows. The document is compared with it, or with an earlier round. An
address is here a URL that services call.
"""

from typing import Any

from django.urls import reverse

from console.document.description_changes import list_description_changes
from console.document.version_view import DiscussedView
from console.requests import PageRequest
from console.review import opening, shown_findings
from console.review.earlier_rounds import EarlierRound
from registry.authoring import taking_up
from registry.design.diff import Verdict
from registry.document.comparing import change_list
from registry.document.document_view import DocumentView
from registry.document.pictures import message_picture, policy_picture
from registry.document.reading.assembling import draw_document
from registry.models import Review, Version, Visit
from registry.releases import own_urls


def build_context(
    request: PageRequest,
    review: Review,
    rounds: list[Review],
    earlier: EarlierRound | None,
    verdict: Verdict,
    visit: Visit | None,
) -> dict[str, Any]:
    """`rounds` are all of the integration, the newest first."""
    base = review.revision.based_on
    compared_round = earlier.review if earlier and earlier.is_compared else None
    compared = compared_round or base
    version = Version(review.version, review.revision, review)
    view = DiscussedView(request, review.integration, version, compared.record if compared else None, verdict)
    query = {"version": review.version, "round": str(review.round)}
    round_url = reverse("review", args=[review.integration.slug], query=query)
    view.own_url = f"{round_url}&since={compared_round.round if compared_round else 0}"
    view.visit = visit
    view.changed_at = review.submitted_at if compared_round else None
    if review != rounds[0]:
        view.may_comment = False
    own_rounds = [other for other in rounds if other.revision.work_number == review.revision.work_number]
    earlier_rounds = [other for other in own_rounds if other.round < review.round]
    approval = next((other for other in rounds if base and other.revision_id == base.pk), None)
    document: dict[str, Any] = draw_document(view)
    if compared_round:
        base_view = _compare_with_base(view, review)
        document["listed_changes"] = _list_changes_since_round(base_view, review, compared_round)
    return {
        **document,
        "change_count": sum(not change.since for change in document["listed_changes"]),
        "connections": opening.list_connections(view) if view.before is None else [],
        "attempt_pictures": [
            *policy_picture.draw_changes(view.before, view.record),
            *message_picture.draw_changes(view.before, view.record),
        ],
        "findings": shown_findings.group_findings(
            view, review, compared_round or approval, is_author=view.user == review.submitted_by
        ),
        "description_changes": list_description_changes(base, version, verdict),
        "lost_values": taking_up.group_losses(taking_up.list_review_losses(review)) if review.is_open else [],
        "left_behind": own_urls.list_left_behind(review.integration, base.record, review.record)
        if base and review.is_open
        else [],
        "round_url": round_url,
        "newer_round": own_rounds[0] if own_rounds[0] != review else None,
        "returned_rounds": _list_returned_rounds(earlier_rounds, view.user.pk),
        "unlisted_address_changes": _list_other_address_changes(view, review, own_rounds, compared_round),
        "changed_sections": [node.spec for node in view.root if (node.change if compared else node.is_stated)],
    }


def _compare_with_base(view: DocumentView, review: Review) -> DocumentView:
    base = review.revision.based_on
    before = base.record if base else None
    return view if view.before == before else DocumentView(view.record, before, view.verdict, slug=view.slug)


def _list_changes_since_round(
    base_view: DocumentView, review: Review, compared_round: Review
) -> list[change_list.ListedChange]:
    """Return the changes since the compared round, and the older ones since the base.

    The verdict is about all that a signature covers, so it belongs to the changes since the approved version.
    """
    changes = change_list.list_changes(DocumentView(base_view.record, compared_round.record, slug=base_view.slug))
    base = review.revision.based_on
    if base is None:
        return changes
    older = change_list.list_changes(base_view)
    return change_list.add_older_changes(changes, older, base.version)


def _list_returned_rounds(earlier_rounds: list[Review], person_id: int) -> list[Review]:
    """Return this person's last request for changes, and the last one of anybody."""
    returned = [other for other in earlier_rounds if other.state == Review.State.CHANGES_REQUESTED]
    own = [other for other in returned if other.ended_by_id == person_id]
    return list(dict.fromkeys(own[:1] + returned[:1]))


def _list_other_address_changes(
    view: DocumentView, review: Review, rounds: list[Review], compared_round: Review | None
) -> list[tuple[str, change_list.ListedChange]]:
    """Return the changed addresses that the page's own comparison doesn't show.

    A changed address for calls is always listed first, whichever two versions are compared.
    """
    base = review.revision.based_on
    if rounds[0] != review:
        label, other = "Submitted later", DocumentView(rounds[0].record, review.record)
    elif base and compared_round:
        label, other = f"Since {base.version}", DocumentView(review.record, base.record)
    elif len(rounds) > 1 and view.before is None:
        label, other = "Since it was first submitted", DocumentView(review.record, rounds[-1].record)
    else:
        return []
    listed = change_list.list_address_changes(view)
    return [(label, change) for change in change_list.list_address_changes(other) if change not in listed]
