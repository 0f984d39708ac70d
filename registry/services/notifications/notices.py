"""Notices to users about reviews and integrations, in the console and optionally by e-mail."""

from collections.abc import Iterable

from django.conf import settings
from django.db.models import Q, QuerySet
from django.urls import resolve, reverse
from django.utils import timezone

from registry import scoping
from registry.models import (
    Comment,
    Contribution,
    Delegation,
    FollowedSource,
    IndexedParty,
    Integration,
    Notice,
    Person,
    Release,
    Review,
    Revision,
    Rollout,
    SignOff,
    Thread,
    Webhook,
    granted,
)
from registry.services import outbox
from registry.services.signers import deputies, signed_names, signers


def review_opened(review: Review) -> None:
    """Notify all users who may sign the review."""
    _tell(
        [person for person in asked(review) if person.pk != review.submitted_by_id],
        *_asks_for(review),
    )


def _asks_for(review: Review) -> tuple[str, str, str, str]:
    return (
        "review.opened",
        f"To sign: {_name(review)}",
        f"{review.submitted_by.name} asks for sign-offs on {_name(review)}.\n\n{review.change_note}",
        _review_page(review.integration),
    )


def reminded(review: Review, people: Iterable[Person]) -> None:
    """Notify users whose signature is missing."""
    since = f"{review.submitted_at:%d %B}"
    _tell(
        people,
        "review.reminded",
        f"Still to sign: {_name(review)}",
        f"{_name(review)} has been waiting for your signature since {since}; it is due {review.due_at:%d %B}.",
        _review_page(review.integration),
    )


def escalated(review: Review, people: Iterable[Person], missing: str) -> None:
    """Notify all users who can help to get an overdue review signed."""
    _tell(
        people,
        "review.escalated",
        f"Overdue: {_name(review)}",
        f"{_name(review)} was due {review.due_at:%d %B} and still needs: {missing}.",
        _review_page(review.integration),
    )


def changes_requested(review: Review) -> None:
    """Notify all authors, and users whose signature became void."""
    assert review.ended_by is not None
    signed = {each.person for each in review.sign_offs.select_related("person")}
    _tell(
        {*_writers(review), *signed} - {review.ended_by},
        "review.changes_requested",
        f"Changes requested: {_name(review)}",
        f"{review.ended_by.name} requests changes to {_name(review)}:\n\n{review.outcome_note}",
        _review_page(review.integration),
    )


def approved(review: Review) -> None:
    """Notify all authors and signers."""
    signed = Person.objects.filter(pk__in=SignOff.objects.filter(review=review).values("person"))
    name = f"{review.integration.name} {review.revision.version}"
    _tell(
        _writers(review) | signed,
        "revision.approved",
        f"Approved: {name}",
        f"{name} is approved and its settings are served.",
        _review_page(review.integration),
    )


def review_withdrawn(review: Review) -> None:
    """Notify all users who were asked to sign or had signed."""
    assert review.ended_by is not None
    signed = {each.person for each in review.sign_offs.select_related("person")}
    _tell(
        {*asked(review), *signed} - {review.ended_by},
        "review.withdrawn",
        f"Withdrawn: {_name(review)}",
        f"{review.ended_by.name} withdrew {_name(review)} from review:\n\n{review.outcome_note}",
        _review_page(review.integration),
    )


def rolled_back(release: Release, before: Release, *, is_automatic: bool = False) -> None:
    """Notify all users responsible for the integration that an environment serves an older version again."""
    integration, environment = release.integration, release.environment.name
    was, now = before.revision.version, release.revision.version
    by = release.released_by
    whose = "The registry" if is_automatic else by.name
    _tell(
        concerned(integration) | {by} if is_automatic else concerned(integration) - {by},
        "release.rolled_back",
        f"Rolled back: {integration.name} in {environment} to {now}",
        f"{whose} rolled {environment} back from {was} to {now}: {release.reason}",
        reverse("live", args=[integration.slug]),
    )


def rollout_rolled_back(rollout: Rollout) -> None:
    """Notify the user who started a rollout, and those responsible for the integration."""
    integration, by = rollout.integration, rollout.ended_by
    what = f"the rollout of {rollout.revision.version} in {rollout.environment.name}"
    _tell(
        (concerned(integration) | {rollout.started_by}) - {by},
        "release.rolled_back",
        f"Rolled back: {integration.name}, {what}",
        f"{by.name if by else 'The registry'} rolled back {what}. {rollout.end_note}".strip(),
        reverse("rollout", args=[integration.slug, rollout.pk]),
    )


def integration_changed(integration: Integration, state: str, reason: str, *, by: Person) -> None:
    """Notify all users responsible for the integration that it was deprecated or retired."""
    text = f"{by.name} {state} {integration.name}" + (f":\n\n{reason}" if reason else ".")
    _tell(
        concerned(integration) - {by},
        f"integration.{state}",
        f"{state.capitalize()}: {integration.name}",
        text,
        reverse("integration", args=[integration.slug]),
    )


def retirement_requested(integration: Integration) -> None:
    """Notify all users who can confirm the request, and those responsible for the integration."""
    by = integration.retirement_requested_by
    assert by is not None
    approvers = set(Person.objects.filter(granted("approve_revision"), is_active=True))
    _tell(
        (approvers | concerned(integration)) - {by},
        "integration.retirement_requested",
        f"To approve: retire {integration.name}",
        f"{by.name} wants to retire {integration.name}. An approver has to approve"
        f" it.\n\n{integration.retirement_reason}",
        reverse("retire", args=[integration.slug]),
    )


def retirement_declined(integration: Integration, requested_by: Person, *, by: Person) -> None:
    """Notify the users responsible for the integration, and the requester, that it isn't retired."""
    _tell(
        (concerned(integration) | {requested_by}) - {by},
        "integration.retirement_declined",
        f"Not retired: {integration.name}",
        f"{by.name} ended the request to retire {integration.name}. It stays in use.",
        reverse("integration", args=[integration.slug]),
    )


def concerned(integration: Integration) -> set[Person]:
    """Return the users responsible for an integration: team leads, signers of the version in force, and its owner."""
    teams = IndexedParty.objects.filter(revision__in=[integration.in_force_id, integration.current_id])
    led = Q(memberships__is_lead=True, memberships__team__slug__in=teams.exclude(team_slug="").values("team_slug"))
    signed = SignOff.objects.filter(review__revision=integration.in_force_id, voided_at__isnull=True)
    return set(Person.objects.filter(led | Q(pk__in=signed.values("person")) | Q(pk=integration.owner_id)).distinct())


def now_asked(people: Iterable[Person]) -> None:
    """Notify users who have just received the permission to sign about open reviews."""
    if not Review.objects.open().exists():
        return
    for person in people:
        for review in Review.objects.waiting_for(person):
            _tell([person], *_asks_for(review))


def review_ended(review: Review) -> None:
    """Mark the requests to sign as read, since the review has ended."""
    _asking(review).update(read_at=timezone.now())


def signed(review: Review, by: Person) -> None:
    """Mark the requests to one user as read, since they have signed."""
    _asking(review).filter(person=by).update(read_at=timezone.now())


def _asking(review: Review) -> QuerySet[Notice]:
    kinds = ("review.opened", "review.reminded", "review.escalated")
    return Notice.objects.filter(kind__in=kinds, url=_review_page(review.integration), read_at__isnull=True)


def delegated(delegation: Delegation, *, has_begun: bool) -> None:
    """Notify both users who signs for whom, and when."""
    holder, delegate = delegation.holder, delegation.delegate
    until = f"{delegation.last_moment:%d %B %Y}"
    days = f"until {until}" if has_begun else f"from {delegation.starts_at:%d %B %Y} to {until}"
    page = reverse("account")
    text = f"{holder.name} lets you sign reviews on their behalf {days}: {delegation.reason}"
    _tell([delegate], "delegation.given", f"You sign for {holder.name} {days}", text, page)
    text = f"{delegate.name} can sign reviews on your behalf {days}: {delegation.reason}"
    _tell([holder], "delegation.given", f"{delegate.name} signs for you {days}", text, page)


def signed_for(review: Review, signed: SignOff) -> None:
    """Notify both users that a delegation was used."""
    holder, role, page = signed.authority, signed.get_role_display().lower(), _review_page(review.integration)
    text = f"{signed.printed_name} signed {_name(review)} as {role} on your behalf."
    _tell([holder], "delegation.used", f"Signed for you: {_name(review)}", text, page)
    text = f"You signed {_name(review)} as {role} on behalf of {holder.name}."
    _tell([signed.person], "delegation.used", f"Signed for {holder.name}: {_name(review)}", text, page)


def thread_moved(thread: Thread, comment: Comment) -> None:
    """Notify all participants of a thread and all authors of the record, except the writer of the comment."""
    revision = thread.revision
    spoke = Q(pk__in=thread.comments.values("by"))
    wrote = Q(pk__in=Contribution.objects.filter(revision=revision).values("person"))
    about = f"{revision.integration.name} {revision.version}"
    said = comment.text or "A value is proposed."
    _tell(
        Person.objects.filter(spoke | wrote).exclude(pk=comment.by_id),
        "thread.moved",
        f"{comment.by.name} on {about}",
        f"{comment.by.name} wrote about {thread.path or 'the whole record'}:\n\n{said}",
        f"{_review_page(revision.integration)}#thread-{thread.pk}",
    )


def comments_sent(revision: Revision, comments: list[Comment], *, by: Person) -> None:
    """Notify them about comments that were sent together, with one notice per user about the relevant comments."""
    if not comments:
        return
    threads = [each.thread_id for each in comments]
    spoke = Q(pk__in=Comment.objects.filter(thread__in=threads).values("by"))
    wrote = Q(pk__in=Contribution.objects.filter(revision=revision).values("person"))
    about = f"{revision.integration.name} {revision.version}"
    many = "a comment" if len(comments) == 1 else f"{len(comments)} comments"
    said = "\n\n".join(
        f"{each.thread.path or 'The whole record'}: {each.text or 'A value is proposed.'}" for each in comments
    )
    _tell(
        Person.objects.filter(spoke | wrote).exclude(pk=by.pk),
        "thread.moved",
        f"{by.name} on {about}",
        f"{by.name} sent {many}:\n\n{said}",
        f"{_review_page(revision.integration)}#thread-{threads[0]}",
    )


def mark_read(person: Person, keys: Iterable[int] | None = None) -> int:
    """Mark a user's notices as read, either these or all. Return how many were unread."""
    unread = Notice.objects.filter(person=person, read_at__isnull=True)
    if keys is not None:
        unread = unread.filter(pk__in=list(keys))
    return unread.update(read_at=timezone.now())


def asked(review: Review) -> list[Person]:
    """Return all users who may sign a role with missing signatures, and their delegates."""
    lacking = review.lacking()
    found = signers(review, lacking)
    used = signed_names(review)
    people = [person for each in found for person in each.people if person.pk not in used]
    return list({person.pk: person for person in [*people, *deputies(people).values()]}.values())


def _name(review: Review) -> str:
    return f"{review.integration.name} {review.version}"


def _writers(review: Review) -> QuerySet[Person]:
    wrote = Contribution.objects.filter(revision=review.revision)
    return Person.objects.filter(Q(pk__in=wrote.values("person")) | Q(pk=review.submitted_by_id))


def source_read(source: FollowedSource) -> None:
    """Notify the follower of a source and the integration's owner that it changed, or can't be read."""
    integration = source.integration
    _tell(
        filter(None, (source.followed_by, integration.owner)),
        f"description.{source.outcome}",
        f"Source {source.outcome}: {integration.name}",
        f"{source.url}\n\n{source.detail}",
        reverse("descriptions", args=[integration.slug]),
    )


def webhook_gone(webhook: Webhook) -> None:
    """Notify the creator of a webhook that it was disabled."""
    _tell(
        [webhook.created_by],
        "webhook.gone",
        f"Switched off: webhook {webhook.name}",
        f"The receiver of {webhook.name} answered 410 Gone. No more events are sent to it.",
        reverse("webhook", args=[webhook.pk]),
    )


def _tell(people: Iterable[Person], kind: str, title: str, text: str, url: str) -> None:
    told = sorted({person for person in people if _may_open(person, url)}, key=lambda person: person.pk)
    now = timezone.now()
    Notice.objects.bulk_create(
        Notice(person=person, kind=kind, title=title[:300], text=text, url=url, at=now) for person in told
    )
    addresses = sorted({person.email for person in told if person.email and person.wants_mail})
    if addresses:
        letter = f"{text}\n\n{settings.PUBLIC_URL.rstrip('/')}{url}"
        outbox.put("mail", *({"to": address, "subject": title, "text": letter} for address in addresses))


def _may_open(person: Person, url: str) -> bool:
    """Whether the user can open the page of a notice. External users hear nothing more of a team that they left."""
    if person.is_active and person.is_restricted and (slug := resolve(url.partition("#")[0]).kwargs.get("slug")):
        return Integration.objects.filter(slug=slug, pk__in=scoping.own_integrations(person)).exists()
    return person.is_active


def _review_page(integration: Integration) -> str:
    return reverse("review", args=[integration.slug])
