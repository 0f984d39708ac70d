"""Notices about reviews and their signatures."""

from collections.abc import Iterable

from django.db.models import Q, QuerySet
from django.utils import timezone

from registry.access import scoping, signers
from registry.design.diff import Verdict
from registry.design.phrases import join_words, keep_first
from registry.models import (
    Contribution,
    Environment,
    Integration,
    LivePeriod,
    Notice,
    PendingPromotion,
    Person,
    Review,
    Revision,
    Role,
    SignOff,
    filter_by_permission,
)
from registry.models.review.reviews import ReviewQuerySet
from registry.notifications import briefings, kinds, round_changes, sign_requests
from registry.notifications.kinds import NoticeKind
from registry.notifications.notices import notify, notify_each
from registry.support.page_paths import build_path

MAX_LISTED_CHANGES = 10
HOW_TO_SIGN = "Open the page, and read the design. Then sign it there, or request changes."
HOW_TO_REVISE = "Open the page, change the draft, and submit it again."


def notify_review_opened(review: Review, verdict: Verdict | None = None, *, asks_author: bool = False) -> None:
    """Ask all users who may sign the review. Its author is only asked if a machine account has submitted it."""
    roles = signers.find_first_roles(review)
    if not asks_author:
        roles.pop(review.submitted_by, None)
    _request_signatures(review, roles, verdict)


def notify_new_signers(people: Iterable[Person]) -> None:
    """Notify users who have just received the permission to sign about open reviews."""
    if not Review.objects.open().exists():
        return
    for person in people:
        ask_for_signatures(person, Review.objects.all())


def ask_for_signatures(person: Person, reviews: ReviewQuerySet) -> None:
    for review in reviews.waiting_for(person):
        _request_signatures(review, {person: Role(vars(review)["role"])})


def _request_signatures(review: Review, roles: dict[Person, Role], verdict: Verdict | None = None) -> None:
    texts = {}
    for person, briefing in _brief_signers(review, roles, verdict).items():
        lead_in = f"{review.submitted_by.name} asks you to sign {_format_name(review)}."
        if roles[person] == Role.AUTHOR:
            lead_in = f"{_format_name(review)} needs your signature as its author."
        texts[person] = f"{lead_in}\n\n{briefing}"
    notify_each(texts, kinds.REVIEW_OPENED, f"To sign: {_format_name(review)}", review)


def _brief_signers(review: Review, roles: dict[Person, Role], verdict: Verdict | None = None) -> dict[Person, str]:
    if not roles:
        return {}
    summary = sign_requests.summarize_review(review, verdict)
    subject = briefings.describe_record(review.record)
    note = review.change_note and f"Note from the author: {review.change_note}"
    news = round_changes.describe_for_people(review, roles)
    points = briefings.describe_open_points(review.revision_id)
    texts = {}
    for person, role in roles.items():
        details = sign_requests.describe([sign_requests.Request(review, role, summary)])
        texts[person] = briefings.join_paragraphs(subject, note, news.get(person, ""), details, points, HOW_TO_SIGN)
    return texts


def send_reminder(review: Review, roles: dict[Person, Role], *, by: Person | None = None) -> None:
    """Repeat the whole request, so that nobody has to look for the first e-mail."""
    lead_in = f"{_format_name(review)} has been waiting for your signature since {review.submitted_at:%d %B}."
    if by:
        lead_in += f" {by.name} sends you this reminder."
    texts = {person: f"{lead_in}\n\n{briefing}" for person, briefing in _brief_signers(review, roles).items()}
    notify_each(texts, kinds.REVIEW_REMINDED, f"Still to sign: {_format_name(review)}", review)


def send_comment_reminder(review: Review, people: Iterable[Person], *, by: Person | None = None) -> None:
    lead_in = f"{_format_name(review)} can't be approved until its comments are resolved."
    if by:
        lead_in += f" {by.name} sends you this reminder."
    instruction = "Open the page to answer or resolve those that wait for you."
    text = briefings.join_paragraphs(lead_in, briefings.describe_open_points(review.revision_id), instruction)
    notify(people, kinds.COMMENTS_REMINDED, f"Still to resolve: {_format_name(review)}", text, review)


def send_escalation(review: Review, people: Iterable[Person], missing: str) -> None:
    """Notify all users who can help to get an overdue review signed."""
    notify(
        people,
        kinds.REVIEW_ESCALATED,
        f"Overdue: {_format_name(review)}",
        briefings.join_paragraphs(
            f"The review of {_format_name(review)} was due on {review.due_at:%d %B}. Missing signatures: {missing}.",
            briefings.describe_open_points(review.revision_id),
            briefings.describe_record(review.record),
            "The page shows whom it waits for. Help if you can, or ask them to.",
        ),
        review,
    )


def notify_review_stuck(review: Review, obstacle: str) -> None:
    """Notify the administrators, the author and the integration's owner."""
    is_concerned = Q(pk__in=(review.submitted_by_id, review.integration.owner_id))
    people = Person.objects.filter(filter_by_permission("manage_catalog") | is_concerned)
    text = briefings.join_paragraphs(obstacle, briefings.describe_record(review.record))
    notify(people, kinds.REVIEW_STUCK, f"Can't finish: {_format_name(review)}", text, review)


def notify_consumer_affected(review: Review, slug: str, teams: Iterable[str], sentences: list[str]) -> None:
    """Notify the teams and the owner of another integration that a change under review can break it."""
    with scoping.lift_limits():
        integration = Integration.objects.get(slug=slug)
        members = Q(memberships__team__slug__in=list(teams)) | Q(pk=integration.owner_id)
        people = set(Person.objects.filter(members).exclude(pk=review.submitted_by_id))
        title = f"A provider's change can break {integration.name}"
        lines = keep_first(sentences, MAX_LISTED_CHANGES, "And {} more.")
        text = "\n".join([f"{integration.name} uses what changes:\n", *lines])
        external = {person for person in people if person.is_restricted}
        notify(people - external, kinds.CONSUMER_AFFECTED, title, text, review)
        notify(external, kinds.CONSUMER_AFFECTED, title, text, build_path("integration", slug))


def notify_delegation_used(review: Review, sign_off: SignOff) -> None:
    """Notify both users that a delegation was used."""
    holder = sign_off.authority
    role = sign_off.get_role_display().lower()
    text = f"{sign_off.printed_name} signed {_format_name(review)} as {role} on your behalf."
    notify([holder], kinds.DELEGATION_USED, f"Signed for you: {_format_name(review)}", text, review)
    text = f"You signed {_format_name(review)} as {role} on behalf of {holder.name}."
    notify([sign_off.person], kinds.DELEGATION_USED, f"Signed for {holder.name}: {_format_name(review)}", text, review)


def notify_signature_withdrawn(review: Review, sign_off: SignOff, reason: str) -> None:
    """Notify the authors, and the absent user for whom it was given."""
    role = sign_off.get_role_display().lower()
    notify(
        {*_select_authors(review), sign_off.authority} - {sign_off.person},
        kinds.SIGNATURE_WITHDRAWN,
        f"Signature withdrawn: {_format_name(review)}",
        f"{sign_off.person.name} withdrew their signature as {role}.\n\n{reason}".strip(),
        review,
    )


def notify_approved(review: Review, *, held_environments: list[Environment]) -> None:
    """Notify all authors and signers. `held_environments` stay rolled back."""
    signed_people = Person.objects.filter(pk__in=SignOff.objects.filter(review=review).values("person"))
    name = f"{review.integration.name} {review.revision.version}"
    notify(
        _select_authors(review) | signed_people,
        kinds.REVISION_APPROVED,
        f"Approved: {name}",
        f"{name} is approved. {_describe_reach(review.revision, held_environments)}",
        review,
    )


def _describe_reach(revision: Revision, held_environments: list[Environment]) -> str:
    periods = LivePeriod.objects.now().filter(revision=revision).order_by("environment")
    pending = PendingPromotion.objects.filter(revision=revision).exclude(environment__in=held_environments)
    sentences = ["It is not live yet."]
    if names := join_words(periods.values_list("environment__name", flat=True)):
        sentences = [f"It is live in {names}."]
    if names := join_words(pending.order_by("environment").values_list("environment__name", flat=True)):
        sentences.append(f"An approver has to promote it to {names}.")
    if names := join_words(map(str, held_environments)):
        sentences.append(f"Its settings are not live where they were rolled back: {names}.")
    return " ".join(sentences)


def notify_changes_requested(review: Review) -> None:
    action = f"requests changes to {_format_name(review)}:"
    authors = set(_select_authors(review))
    paragraphs = (
        briefings.describe_open_points(review.revision_id),
        briefings.describe_record(review.record),
        HOW_TO_REVISE,
    )
    _notify_round_ended(
        review, authors, kinds.CHANGES_REQUESTED, "Changes requested", action, briefings.join_paragraphs(*paragraphs)
    )


def notify_review_withdrawn(review: Review, asked: Iterable[Person]) -> None:
    action = f"withdrew {_format_name(review)} from review:"
    _notify_round_ended(review, asked, kinds.REVIEW_WITHDRAWN, "Withdrawn", action)


def notify_review_restarted(old_round: Review) -> None:
    action = f"started a new round of {old_round.integration.name}."
    _notify_round_ended(old_round, _select_authors(old_round), kinds.REVIEW_RESTARTED, "Restarted", action)


def _notify_round_ended(
    review: Review, people: Iterable[Person], kind: NoticeKind, outcome: str, action: str, next_steps: str = ""
) -> None:
    """Notify these people. Those whose signature became void are told too, but without the next steps."""
    assert review.ended_by is not None
    text = f"{review.ended_by.name} {action}\n\n{review.outcome_note}"
    texts = {sign_off.person: text for sign_off in review.sign_offs.select_related("person")}
    texts |= dict.fromkeys(people, briefings.join_paragraphs(text, next_steps))
    texts.pop(review.ended_by, None)
    notify_each(texts, kind, f"{outcome}: {_format_name(review)}", review)


def close_sign_requests(review: Review) -> None:
    """Mark the requests to sign as read, since the review has ended."""
    _select_sign_requests(review).update(read_at=timezone.now())


def close_sign_request(review: Review, by: Person) -> None:
    """Mark the requests to one user as read, since they have signed."""
    _select_sign_requests(review).filter(person=by).update(read_at=timezone.now())


def _select_sign_requests(review: Review) -> QuerySet[Notice]:
    names = (kinds.REVIEW_OPENED.name, kinds.REVIEW_REMINDED.name, kinds.REVIEW_ESCALATED.name)
    return Notice.objects.filter(
        kind__in=names, url__startswith=build_path("review", review.integration.slug), read_at__isnull=True
    )


def _format_name(review: Review) -> str:
    return f"{review.integration.name} {review.version}"


def _select_authors(review: Review) -> QuerySet[Person]:
    contributions = Contribution.objects.filter(revision=review.revision)
    return Person.objects.filter(Q(pk__in=contributions.values("person")) | Q(pk=review.submitted_by_id))
