"""Notices to users about reviews and integrations, in the console and optionally by e-mail."""

import json
from collections.abc import Iterable
from datetime import date

from django.conf import settings
from django.db.models import CharField, Func, Q, QuerySet, Value
from django.utils import timezone

from registry.access import scoping
from registry.design import secret_text
from registry.design.diff import Verdict
from registry.design.quantities.plurals import format_count
from registry.design.record.contracts import Deprecation
from registry.design.record.findings import Finding
from registry.design.record.labels import format_path
from registry.models import (
    ChangeSet,
    ChangeSetEntry,
    Comment,
    Contribution,
    Delegation,
    Environment,
    FollowedSource,
    IndexedParty,
    Integration,
    LivePeriod,
    Notice,
    PendingComment,
    PendingPromotion,
    Person,
    RedriveJob,
    Release,
    Reorganisation,
    Review,
    Revision,
    Role,
    Rollout,
    SignOff,
    Thread,
    Token,
    Webhook,
    filter_by_permission,
)
from registry.services import mail_batches, outbox
from registry.services.notifications import mentions, review_links, sign_requests
from registry.support.page_paths import build_path, find_integration_slug

MAX_LISTED_CHANGES = 10
CHANGE_SET_KINDS = ("review.opened", "review.reminded", "review.escalated", "review.withdrawn", "revision.approved")
"""For a review in a change set, these lead to the set, so that the inbox has one row for it."""
PAGE = Func("url", Value("^[^?#]*"), function="substring", output_field=CharField())
"""The address of a notice without its query and fragment."""


def notify_review_opened(review: Review, verdict: Verdict | None = None, *, asks_author: bool = False) -> None:
    """Ask all users who may sign the review. Its author is only asked if a machine account has submitted it."""
    roles = sign_requests.find_roles(review)
    if not asks_author:
        roles.pop(review.submitted_by, None)
    _request_signatures(review, roles, verdict)


def _request_signatures(review: Review, roles: dict[Person, Role], verdict: Verdict | None = None) -> None:
    summary = sign_requests.summarize_review(review, verdict)
    texts = {}
    for person, role in roles.items():
        lead_in = f"{review.submitted_by.name} asks you to sign {_format_name(review)}."
        if role == Role.AUTHOR:
            lead_in = f"{_format_name(review)} was submitted with you as its author."
        details = sign_requests.describe([sign_requests.Request(review, role, summary)])
        texts[person] = f"{lead_in}\n\n{review.change_note}\n\n{details}"
    _notify_each(texts, "review.opened", f"To sign: {_format_name(review)}", review)


def notify_change_set_opened(change_set: ChangeSet, person: Person, requests: list[sign_requests.Request]) -> None:
    """Ask a user once for all the signatures that they can give in a set."""
    requests = [
        request for request in requests if _may_open(person, build_path("review", request.review.integration.slug))
    ]
    if not requests:
        return
    lead_in = f"{change_set.created_by.name} asks you to sign {format_count(len(requests), 'record')}."
    text = f"{lead_in}\n\n{change_set.reason}\n\n{sign_requests.describe(requests)}"
    _notify([person], "review.opened", f"To sign: {change_set.title}", text, build_path("change-set", change_set.pk))


def notify_change_set_proposed(change_set: ChangeSet) -> None:
    text = f"{change_set.created_by.name} has prepared a change set, and asks you to submit it.\n\n{change_set.reason}"
    page = build_path("change-set", change_set.pk)
    _notify([change_set.author], "change_set.proposed", f"To submit: {change_set.title}", text.strip(), page)


def notify_operation_deprecated(
    members: Iterable[Person], operation: str, deprecation: Deprecation, integrations: list[Integration]
) -> None:
    """Tell one team, with its own records that use the operation."""
    lines = [f"{operation} is deprecated.", ""]
    if deprecation.sunset:
        lines.append(f"Last day: {deprecation.sunset}")
    if deprecation.successor:
        lines.append(f"Successor: {deprecation.successor}")
    page = build_path("design", integrations[0].slug) + "#contracts"
    texts = {}
    for person in members:
        names = [own.name for own in integrations if _may_open(person, build_path("design", own.slug))]
        texts[person] = "\n".join([*lines, f"Your team uses it in: {', '.join(names)}"])
    _notify_each(texts, "operation.deprecated", f"Deprecated: {operation}", page)


def close_change_set_request(change_set: ChangeSet, by: Person) -> None:
    page = build_path("change-set", change_set.pk)
    Notice.objects.filter(person=by, url=page, read_at=None).update(read_at=timezone.now())


def send_reminder(review: Review, people: Iterable[Person]) -> None:
    """Notify users whose signature is missing."""
    since = f"{review.submitted_at:%d %B}"
    _notify(
        people,
        "review.reminded",
        f"Still to sign: {_format_name(review)}",
        f"{_format_name(review)} has been waiting for your signature since {since}; it is due {review.due_at:%d %B}.",
        review,
    )


def send_escalation(review: Review, people: Iterable[Person], missing: str) -> None:
    """Notify all users who can help to get an overdue review signed."""
    _notify(
        people,
        "review.escalated",
        f"Overdue: {_format_name(review)}",
        f"{_format_name(review)} was due {review.due_at:%d %B} and still needs: {missing}.",
        review,
    )


def notify_changes_requested(review: Review) -> None:
    action = f"requests changes to {_format_name(review)}:"
    _notify_round_ended(review, _select_authors(review), "review.changes_requested", "Changes requested", action)


def notify_approved(review: Review, *, held_environments: list[Environment]) -> None:
    """Notify all authors and signers. `held_environments` stay rolled back."""
    signed_people = Person.objects.filter(pk__in=SignOff.objects.filter(review=review).values("person"))
    name = f"{review.integration.name} {review.revision.version}"
    _notify(
        _select_authors(review) | signed_people,
        "revision.approved",
        f"Approved: {name}",
        f"{name} is approved. {_describe_reach(review.revision, held_environments)}",
        review,
    )


def _describe_reach(revision: Revision, held_environments: list[Environment]) -> str:
    periods = LivePeriod.objects.now().filter(revision=revision).order_by("environment")
    pending = PendingPromotion.objects.filter(revision=revision).exclude(environment__in=held_environments)
    sentences = ["It is not live yet."]
    if names := ", ".join(periods.values_list("environment__name", flat=True)):
        sentences = [f"It is live in {names}."]
    if names := ", ".join(pending.order_by("environment").values_list("environment__name", flat=True)):
        sentences.append(f"An approver has to promote it to {names}.")
    if names := ", ".join(map(str, held_environments)):
        sentences.append(f"Its settings are not served where they were rolled back: {names}.")
    return " ".join(sentences)


def notify_review_withdrawn(review: Review) -> None:
    action = f"withdrew {_format_name(review)} from review:"
    _notify_round_ended(review, list_requested_signers(review), "review.withdrawn", "Withdrawn", action)


def notify_review_restarted(old_round: Review) -> None:
    action = f"started a new round of {_format_name(old_round)}."
    _notify_round_ended(old_round, _select_authors(old_round), "review.restarted", "Restarted", action)


def _notify_round_ended(review: Review, people: Iterable[Person], kind: str, outcome: str, action: str) -> None:
    """Notify these people, and those whose signature became void."""
    assert review.ended_by is not None
    signed_people = {sign_off.person for sign_off in review.sign_offs.select_related("person")}
    _notify(
        {*people, *signed_people} - {review.ended_by},
        kind,
        f"{outcome}: {_format_name(review)}",
        f"{review.ended_by.name} {action}\n\n{review.outcome_note}",
        review,
    )


def notify_rolled_back(release: Release, before: Release, *, is_automatic: bool = False) -> None:
    """Notify all users responsible for the integration that an environment serves an older version again."""
    integration = release.integration
    environment = release.environment.name
    old_version, new_version = before.revision.version, release.revision.version
    by = release.released_by
    actor_name = "The registry" if is_automatic else by.name
    _notify(
        find_responsible_people(integration) | {by} if is_automatic else find_responsible_people(integration) - {by},
        "release.rolled_back",
        f"Rolled back: {integration.name} in {environment} to {new_version}",
        f"{actor_name} rolled {environment} back from {old_version} to {new_version}: {release.reason}",
        build_path("live", integration.slug),
    )


def notify_rollout_rolled_back(rollout: Rollout) -> None:
    """Notify the user who started a rollout, and those responsible for the integration."""
    integration = rollout.integration
    by = rollout.ended_by
    description = f"the rollout of {rollout.revision.version} in {rollout.environment.name}"
    _notify(
        (find_responsible_people(integration) | {rollout.started_by}) - {by},
        "release.rolled_back",
        f"Rolled back: {integration.name}, {description}",
        f"{by.name if by else 'The registry'} rolled back {description}. {rollout.end_note}".strip(),
        build_path("rollout", integration.slug, rollout.pk),
    )


def notify_state_changed(integration: Integration, state: str, reason: str, *, by: Person) -> None:
    """Notify all users responsible for the integration that it was deprecated or retired."""
    text = f"{by.name} {state} {integration.name}" + (f":\n\n{reason}" if reason else ".")
    _notify(
        find_responsible_people(integration) - {by},
        f"integration.{state}",
        f"{state.capitalize()}: {integration.name}",
        text,
        build_path("integration", integration.slug),
    )


def notify_review_due(integration: Integration) -> None:
    """Ask the owner, or else the creator, to check the version in force."""
    _notify(
        [integration.owner or integration.created_by],
        "revision.review_due",
        f"To check by {integration.review_due_on:%d %B}: {integration.name}",
        f"Is the design of {integration.name} still correct? Confirm it, or start a draft.",
        build_path("confirm", integration.slug),
    )


def notify_keyless_writes(revision: Revision, findings: list[Finding]) -> None:
    """Warn the owner, or else the creator, and the leads of the consumers' teams."""
    integration = revision.integration
    teams = IndexedParty.objects.filter(revision=revision, role="consumer").values("team_slug")
    leads = Person.objects.filter(memberships__team__slug__in=teams, memberships__is_lead=True)
    lead_in = f"In {integration.name} {revision.version}, only some operations take an idempotency key."
    _notify(
        [integration.owner or integration.created_by, *leads],
        "integration.keyless_writes",
        f"Writes may be carried out twice: {integration.name}",
        "\n\n".join([lead_in, *(finding.message for finding in findings), findings[0].fix]),
        build_path("design", integration.slug),
    )


def notify_end_is_near(integration: Integration, today: date) -> None:
    """Remind all members of the consumers' teams, and the owner."""
    assert integration.ends_on is not None
    teams = (
        IndexedParty.objects.compared().filter(revision__integration=integration, role="consumer").values("team_slug")
    )
    verb = "ended" if integration.ends_on < today else "ends"
    _notify(
        Person.objects.filter(Q(memberships__team__slug__in=teams) | Q(pk=integration.owner_id)),
        "integration.ending",
        f"{verb.capitalize()} on {integration.ends_on:%d %B}: {integration.name}",
        f"{integration.name} is deprecated, and {verb} on {integration.ends_on:%d %B %Y}. Stop using it. "
        "Its settings are served until someone retires it.",
        build_path("integration", integration.slug),
    )


def notify_retirement_requested(integration: Integration) -> None:
    """Notify all users who can confirm the request, and those responsible for the integration."""
    by = integration.retirement_requested_by
    assert by is not None
    approvers = set(Person.objects.filter(filter_by_permission("approve_revision"), is_active=True))
    _notify(
        (approvers | find_responsible_people(integration)) - {by},
        "integration.retirement_requested",
        f"To approve: retire {integration.name}",
        f"{by.name} wants to retire {integration.name}. An approver has to approve"
        f" it.\n\n{integration.retirement_reason}",
        build_path("retire", integration.slug),
    )


def notify_retirement_declined(integration: Integration, requested_by: Person, *, by: Person) -> None:
    """Notify the users responsible for the integration, and the requester, that it isn't retired."""
    _notify(
        (find_responsible_people(integration) | {requested_by}) - {by},
        "integration.retirement_declined",
        f"Not retired: {integration.name}",
        f"{by.name} ended the request to retire {integration.name}. It stays in use.",
        build_path("integration", integration.slug),
    )


def find_responsible_people(integration: Integration) -> set[Person]:
    """Return the users responsible for an integration: team leads, signers of the version in force, and its owner."""
    teams = IndexedParty.objects.concerned_with(integration)
    is_lead = Q(memberships__is_lead=True, memberships__team__slug__in=teams.exclude(team_slug="").values("team_slug"))
    sign_offs = SignOff.objects.filter(review__revision=integration.in_force_id, voided_at__isnull=True)
    return set(
        Person.objects.filter(is_lead | Q(pk__in=sign_offs.values("person")) | Q(pk=integration.owner_id)).distinct()
    )


def notify_new_signers(people: Iterable[Person]) -> None:
    """Notify users who have just received the permission to sign about open reviews."""
    if not Review.objects.open().exists():
        return
    for person in people:
        for review in Review.objects.waiting_for(person):
            _request_signatures(review, {person: Role(vars(review)["role"])})


def close_sign_requests(review: Review) -> None:
    """Mark the requests to sign as read, since the review has ended."""
    _select_sign_requests(review).update(read_at=timezone.now())


def close_sign_request(review: Review, by: Person) -> None:
    """Mark the requests to one user as read, since they have signed."""
    _select_sign_requests(review).filter(person=by).update(read_at=timezone.now())


def _select_sign_requests(review: Review) -> QuerySet[Notice]:
    kinds = ("review.opened", "review.reminded", "review.escalated")
    return Notice.objects.filter(
        kind__in=kinds, url__startswith=build_path("review", review.integration.slug), read_at__isnull=True
    )


def notify_delegated(delegation: Delegation, *, has_started: bool) -> None:
    """Notify both users who signs for whom, and when."""
    holder, delegate = delegation.holder, delegation.delegate
    until = f"{delegation.last_moment:%d %B %Y}"
    period = f"until {until}" if has_started else f"from {delegation.starts_at:%d %B %Y} to {until}"
    page = build_path("account")
    text = f"{holder.name} lets you sign reviews on their behalf {period}: {delegation.reason}"
    _notify([delegate], "delegation.given", f"You sign for {holder.name} {period}", text, page)
    text = f"{delegate.name} can sign reviews on your behalf {period}: {delegation.reason}"
    _notify([holder], "delegation.given", f"{delegate.name} signs for you {period}", text, page)


def notify_delegation_used(review: Review, sign_off: SignOff) -> None:
    """Notify both users that a delegation was used."""
    holder = sign_off.authority
    role = sign_off.get_role_display().lower()
    text = f"{sign_off.printed_name} signed {_format_name(review)} as {role} on your behalf."
    _notify([holder], "delegation.used", f"Signed for you: {_format_name(review)}", text, review)
    text = f"You signed {_format_name(review)} as {role} on behalf of {holder.name}."
    _notify([sign_off.person], "delegation.used", f"Signed for {holder.name}: {_format_name(review)}", text, review)


def notify_signature_withdrawn(review: Review, sign_off: SignOff, reason: str) -> None:
    """Notify the authors, and the absent user for whom it was given."""
    role = sign_off.get_role_display().lower()
    _notify(
        {*_select_authors(review), sign_off.authority} - {sign_off.person},
        "review.signature_withdrawn",
        f"Signature withdrawn: {_format_name(review)}",
        f"{sign_off.person.name} withdrew their signature as {role}.\n\n{reason}".strip(),
        review,
    )


def notify_comment(thread: Thread, comment: Comment) -> None:
    comment_text = comment.text or "A value is proposed."
    place = format_path(thread.path) if thread.path else "the whole record"
    text = f"{comment.by.name} wrote about {place}:\n\n{comment_text}"
    _notify_participants(thread.revision, [comment], text, by=comment.by)


def notify_comments(revision: Revision, comments: list[Comment], *, by: Person) -> None:
    """Send one notice about comments that were sent together."""
    count_text = "a comment" if len(comments) == 1 else f"{len(comments)} comments"
    comment_text = "\n\n".join(
        f"{format_path(comment.thread.path)}: {comment.text or 'A value is proposed.'}" for comment in comments
    )
    _notify_participants(revision, comments, f"{by.name} sent {count_text}:\n\n{comment_text}", by=by)


def _notify_participants(revision: Revision, comments: list[Comment], text: str, *, by: Person) -> None:
    """Notify those who are mentioned, the participants of these threads and the authors, each once."""
    review = revision.reviews.open().defer("document").first()
    target = review or build_path("design", revision.integration.slug)
    version_name = f"{revision.integration.name} {revision.version}"
    informed_people = {by}
    for comment in comments:
        mentioned_people = mentions.find_people(comment.text) - informed_people
        title = f"{by.name} mentioned you on {version_name}"
        _notify(mentioned_people, "thread.mentioned", title, text, target, fragment=f"#thread-{comment.thread_id}")
        informed_people |= mentioned_people
    thread_ids = [comment.thread_id for comment in comments]
    is_participant = Q(pk__in=Comment.objects.filter(thread__in=thread_ids).values("by"))
    is_author = Q(pk__in=Contribution.objects.filter(revision=revision).values("person")) | Q(pk=revision.created_by_id)
    if review:
        is_author |= Q(pk=review.submitted_by_id)
    people = set(Person.objects.filter(is_participant | is_author)) - informed_people
    _notify(people, "thread.moved", f"{by.name} on {version_name}", text, target, fragment=f"#thread-{thread_ids[0]}")


def notify_comments_unsent(revision: Revision, comments: list[PendingComment], *, writer: Person) -> None:
    """Give a user the comments that they hadn't sent when someone else approved the version."""
    version_name = f"{revision.integration.name} {revision.version}"
    paragraphs = [f"{version_name} was approved before you sent these comments. Nobody else has read them."]
    for comment in comments:
        proposal = f" (proposed: {json.dumps(comment.proposal, ensure_ascii=False)})" if comment.proposes else ""
        paragraphs.append(f"{format_path(comment.path)}: {comment.text}{proposal}")
    title = f"Not sent: your comments on {version_name}"
    _notify([writer], "thread.moved", title, "\n\n".join(paragraphs), revision.reviews.latest("round"))


def mark_read(person: Person, keys: Iterable[int] | None = None) -> int:
    """Mark a user's notices as read, either all, or these and the others about the same pages. Return how many were
    unread.
    """
    unread = Notice.objects.filter(person=person, read_at__isnull=True)
    if keys is not None:
        pages = Notice.objects.filter(person=person, pk__in=list(keys)).values(page=PAGE)
        unread = unread.alias(page=PAGE).filter(page__in=pages)
    return unread.update(read_at=timezone.now())


def mark_seen(person: Person, newest: Notice) -> None:
    """Mark a user's notices as read, except those that arrived after their inbox was loaded."""
    Notice.objects.filter(person=person, read_at=None, pk__lte=newest.pk).update(read_at=timezone.now())


def list_requested_signers(review: Review) -> list[Person]:
    """Return all users who may sign a role with missing signatures, and their delegates."""
    return list(sign_requests.find_roles(review))


def _format_name(review: Review) -> str:
    return f"{review.integration.name} {review.version}"


def _select_authors(review: Review) -> QuerySet[Person]:
    contributions = Contribution.objects.filter(revision=review.revision)
    return Person.objects.filter(Q(pk__in=contributions.values("person")) | Q(pk=review.submitted_by_id))


def notify_consumer_affected(review: Review, slug: str, teams: Iterable[str], sentences: list[str]) -> None:
    """Notify the teams and the owner of another integration that a change under review can break it."""
    with scoping.lift_limits():
        integration = Integration.objects.get(slug=slug)
        members = Q(memberships__team__slug__in=list(teams)) | Q(pk=integration.owner_id)
        people = set(Person.objects.filter(members).exclude(pk=review.submitted_by_id))
        title = f"A provider's change can break {integration.name}"
        more = [f"And {len(sentences) - MAX_LISTED_CHANGES:,} more."] if sentences[MAX_LISTED_CHANGES:] else []
        text = "\n".join([f"{integration.name} uses what changes:\n", *sentences[:MAX_LISTED_CHANGES], *more])
        external = {person for person in people if person.is_restricted}
        _notify(people - external, "consumer.affected", title, text, review)
        _notify(external, "consumer.affected", title, text, build_path("integration", slug))


def notify_source_read(source: FollowedSource) -> None:
    """Notify the follower of a source and the integration's owner that it changed, or can't be read."""
    integration = source.integration
    _notify(
        filter(None, (source.followed_by, integration.owner)),
        f"description.{source.outcome}",
        f"API description {source.outcome}: {integration.name}",
        f"{source.url}\n\n{source.detail}",
        build_path("design", integration.slug) + "#descriptions",
    )


def notify_differences(integration: Integration, lines: list[str]) -> None:
    """Notify all users responsible for the integration that what runs contradicts its design."""
    _notify(
        find_responsible_people(integration),
        "observation.started",
        f"Differs from what runs: {integration.name}",
        "\n\n".join(lines),
        build_path("integration", integration.slug) + "?show=observed#observed",
    )


def notify_outage(integration: Integration, environment: Environment, text: str) -> None:
    title = f"Outage in {environment.name}: {integration.name}"
    page = build_path("integration", integration.slug) + f"?environment={environment.slug}"
    _notify(find_responsible_people(integration), "observation.started", title, text, page)


def notify_review_stuck(review: Review, obstacle: str) -> None:
    """Notify the administrators, the author and the integration's owner."""
    is_concerned = Q(pk__in=(review.submitted_by_id, review.integration.owner_id))
    people = Person.objects.filter(filter_by_permission("manage_catalog") | is_concerned)
    _notify(people, "review.stuck", f"Can't finish: {_format_name(review)}", obstacle, review)


def notify_reorganisation_requested(row: Reorganisation, people: Iterable[Person]) -> None:
    text = f"{row.requested_by.name} asks for this, and would gain the right to read messages."
    _notify(people, "reorganisation.requested", f"To approve: {row.title}", text, build_path("reorganisation", row.pk))


def notify_reorganisation_declined(row: Reorganisation, *, by: Person) -> None:
    text = f"{by.name} declined your request. Nothing has changed."
    page = build_path("reorganisation", row.pk)
    _notify({row.requested_by} - {by}, "reorganisation.declined", f"Declined: {row.title}", text, page)


def notify_reorganised(row: Reorganisation, person: Person, lines: list[str], page: str) -> None:
    text = "\n\n".join([f"{row.requested_by.name} made this change. Approved versions stay valid.", *lines])
    _notify([person], "reorganisation.done", f"Done: {row.title}", text, page)


def notify_redrive(job: RedriveJob, kind: str, title: str, summary: str) -> None:
    source = job.source
    text = f"{summary}\n\nFrom {source.place} to {', '.join(job.topics)}, in {source.broker.environment.name}."
    _notify([job.requested_by], kind, f"{title}: {source.place}", text, build_path("redrive", job.pk))


def notify_webhook_disabled(webhook: Webhook) -> None:
    """Notify the creator of a webhook that it was disabled."""
    _notify(
        [webhook.created_by],
        "webhook.gone",
        f"Switched off: webhook {webhook.name}",
        f"The receiver of {webhook.name} answered 410 Gone. No more events are sent to it.",
        build_path("webhook", webhook.pk),
    )


def notify_token_expires(token: Token, owners: Iterable[Person]) -> None:
    """Notify the owners of a token that is in use that it expires soon."""
    user = f"{token.system} in {token.environment}" if token.person is None else token.person.name
    is_own = token.person is not None and not token.person.is_machine
    _notify(
        owners,
        "token.expiring",
        f"Expires on {token.expires_at:%d %B}: token {token.name} of {user}",
        f"The token {token} of {user} is in use, and stops working on {token.expires_at:%d %B %Y at %H:%M} UTC. "
        f"{'You' if is_own else 'An administrator'} can rotate it under Account.",
        f"{build_path('account')}#tokens",
    )


def _notify(
    people: Iterable[Person], kind: str, title: str, text: str, target: str | Review, *, fragment: str = ""
) -> None:
    """`target` is the address of a page, or a round, to which each recipient has a link of their own."""
    _notify_each(dict.fromkeys(people, text), kind, title, target, fragment=fragment)


def _notify_each(texts: dict[Person, str], kind: str, title: str, target: str | Review, *, fragment: str = "") -> None:
    candidates = sorted(texts, key=lambda person: person.pk)
    if not candidates:
        return
    if isinstance(target, Review):
        urls = review_links.build_for_people(target, candidates)
    else:
        urls = dict.fromkeys(candidates, target)
    urls = {person: url + fragment for person, url in urls.items() if _may_open(person, url)}
    if isinstance(target, Review) and kind in CHANGE_SET_KINDS:
        for key in ChangeSetEntry.objects.filter(review=target).values_list("change_set", flat=True):
            urls = dict.fromkeys(urls, build_path("change-set", key))
    title = secret_text.mask(title)
    texts = {person: secret_text.mask(text) for person, text in texts.items()}
    now = timezone.now()
    Notice.objects.bulk_create(
        Notice(person=person, kind=kind, title=title[:300], text=texts[person], url=url, at=now)
        for person, url in urls.items()
    )
    mails = {}
    for person, url in urls.items():
        if batch := mail_batches.choose_batch(person, kind):
            text = f"{texts[person]}\n\n{settings.PUBLIC_URL.rstrip('/')}{url}"
            mails[person.email, text] = {
                "to": person.email,
                "subject": title,
                "text": text,
                "kind": kind,
                "batch": batch,
            }
    if mails:
        outbox.put("mail", *(mails[key] for key in sorted(mails)))


def _may_open(person: Person, url: str) -> bool:
    """Whether the user can open the page of a notice. External users hear nothing more of a team that they left."""
    if person.is_active and person.is_restricted and (slug := find_integration_slug(url)):
        return Integration.objects.filter(slug=slug, pk__in=scoping.select_own_integrations(person)).exists()
    return person.is_active and not person.is_machine
