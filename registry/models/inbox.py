"""The queries that every view of the inbox runs. They return named tuples, which cost less than models."""

from typing import Any

from django.contrib.postgres.expressions import ArraySubquery
from django.db.models import CharField, Exists, F, Func, IntegerField, OuterRef, Q, QuerySet, Subquery, Value
from django.db.models.functions import Concat

from .accounts.people import Membership, Person
from .authoring.index import IndexedParty
from .authoring.integrations import Integration
from .authoring.revisions import Contribution, Revision
from .authoring.stages import Stage
from .change_sets import ChangeSet
from .dead_letters.sources import DeadLetterSource
from .notifications.notices import Notice
from .releases.promotions import PendingPromotion
from .releases.releases import Release
from .releases.schedules import ScheduledRelease
from .reorganising import Reorganisation
from .review.obstacles import ReviewCheck
from .review.readers import Reader
from .review.reviews import Review, SignOff
from .review.threads import Thread, Visit
from .set_up import Organisation, ReviewMode
from .sql import Sql, build_condition

_OF_INTEGRATION = {"name": F("integration__name"), "slug": F("integration__slug")}
_REQUIRED_SIGNATURES = "SELECT sum(value::integer) FROM jsonb_each_text({} -> 'minimums')"


def select_led_teams(person: Person) -> QuerySet[Any, str]:
    return Membership.objects.filter(person=person, is_lead=True).values_list("team__slug", flat=True)


def count_unsigned(person: Person) -> int:
    """Count what the teams that the person leads provide, and that runs without a review."""
    teams = list(select_led_teams(person))
    return Integration.objects.listing(stage=Stage.UNSIGNED, provided_by=teams).count() if teams else 0


def check_presence(person: Person) -> Any:
    """Return whether the user has threads, visits and notices, and whether there are any dead-letter queues and
    integrations. `set_up_name` is the organisation's name while its set-up list is shown.

    This is much cheaper than building and planning queries that find nothing.
    """
    open_threads = Thread.objects.filter(resolved_at=None)
    on_own_drafts = open_threads.filter(revision__in=Contribution.objects.filter(person=person).values("revision"))
    visits = Visit.objects.filter(person=person, revision__state__in=(Revision.State.DRAFT, Revision.State.IN_REVIEW))
    marked = Integration.objects.filter(is_marked_running=True)
    row = Person.objects.filter(pk=person.pk).annotate(
        has_threads=Q(Exists(open_threads.filter(Q(opened_by=person) | Q(revision__created_by=person))))
        | Q(Exists(on_own_drafts)),
        has_blocking_threads=Exists(Thread.objects.blocking()),
        has_read_requests=Exists(Reader.objects.filter(person=person)),
        has_promotions=Exists(PendingPromotion.objects.all()),
        has_stuck_reviews=Exists(ReviewCheck.objects.exclude(obstacle="")),
        has_reorganisations=Exists(Reorganisation.objects.filter(state=Reorganisation.State.WAITING)),
        has_roll_backs=Exists(_select_roll_backs(person)),
        has_visits=Exists(visits),
        has_notices=Exists(Notice.objects.filter(person=person)),
        has_unread=Exists(Notice.objects.filter(person=person, read_at=None)),
        has_queues=Exists(DeadLetterSource.objects.all()),
        lacks_destinations=Exists(DeadLetterSource.objects.awaiting_destination(person)),
        has_due_reviews=Exists(Integration.objects.awaiting_confirmation(person)),
        may_have_unsigned=Q(Exists(select_led_teams(person))) & Q(Exists(marked)),
        has_change_sets=Exists(ChangeSet.objects.all()),
        has_integrations=Exists(Integration.objects.all()),
        is_alone=Exists(Organisation.objects.filter(review_mode=ReviewMode.ALONE, requires_second_person=False)),
        set_up_name=Subquery(Organisation.objects.filter(shows_set_up_list=True).values("name")),
    )
    flags = ("has_threads", "has_visits", "has_notices", "has_queues", "has_due_reviews", "has_integrations")
    upkeep = ("has_promotions", "has_stuck_reviews", "has_reorganisations", "has_roll_backs", "has_change_sets")
    others = ("has_blocking_threads", "may_have_unsigned", "lacks_destinations", "has_unread", "is_alone")
    return row.values_list(*flags, *upkeep, *others, "has_read_requests", "set_up_name", named=True).get()


def _select_roll_backs(person: Person) -> QuerySet[Release]:
    """Select the rollbacks of the user's integrations. One without an owner belongs to its creator."""
    is_own = Q(integration__owner=person) | Q(integration__owner=None, integration__created_by=person)
    return Release.objects.filter(is_own, kind=Release.Kind.ROLLED_BACK)


def select_returned_parties(person: Person) -> QuerySet[Any, Any]:
    """Return the systems that a rollback has made live again, and whose teams have no rights to the record."""
    roll_backs = _select_roll_backs(person)
    with_rights = IndexedParty.objects.filter(
        Q(revision=OuterRef("revision__integration__current"))
        | Q(revision=OuterRef("revision__integration__in_force")),
        team_slug=OuterRef("team_slug"),
    )
    parties = IndexedParty.objects.live().filter(~Exists(with_rights), revision__in=roll_backs.values("revision"))
    parties = (
        parties.exclude(team_slug="")
        .order_by("pk")
        .annotate(
            name=F("revision__integration__name"),
            slug=F("revision__integration__slug"),
            at=Subquery(roll_backs.filter(revision=OuterRef("revision")).order_by("-pk").values("released_at")[:1]),
        )
    )
    return _select_fields(parties, "name", "slug", "at", "system_slug", "system__name")


def select_drafts(person: Person) -> QuerySet[Any, Any]:
    """Return the drafts that the user created or edited, the latest first.

    Those of retired integrations are left out, and so are the rows of sheets that nobody has edited or submitted.
    """
    all_drafts = Revision.objects.filter(state=Revision.State.DRAFT).order_by().values("pk")
    edited = all_drafts.filter(_is_among("pk", Contribution.objects.filter(person=person).values("revision")))
    own = all_drafts.filter(created_by=person).union(edited, all=True).order_by()
    rounds = Review.objects.filter(revision=OuterRef("current")).order_by("-round")
    integrations = Integration.objects.filter(_is_among("current", own)).order_by("-updated_at", "-id")
    integrations = integrations.exclude(state=Integration.State.RETIRED).annotate(
        version=_format_version("current"), last_review=Subquery(rounds.values("state")[:1])
    )
    is_worked_on = ~Q(current__sheet_hash=F("current__content_hash")) | Q(last_review__isnull=False)
    return _select_fields(integrations.filter(is_worked_on), "name", "slug", "updated_at", "version", "last_review")


def select_submitted(person: Person) -> QuerySet[Any, Any]:
    """Return the open reviews that the user requested, the oldest first."""
    signatures = SignOff.objects.filter(review=OuterRef("pk"), voided_at=None).order_by().values("pk")
    reviews = Review.objects.open().filter(submitted_by=person).order_by("submitted_at", "id")
    reviews = reviews.annotate(
        **_OF_INTEGRATION,
        signed=Func(ArraySubquery(signatures), function="cardinality", output_field=IntegerField()),
        required=Sql(_REQUIRED_SIGNATURES, "requirement", output_field=IntegerField()),
    )
    return _select_fields(reviews, "name", "slug", "version", "due_at", "signed", "required")


def select_recently_approved() -> QuerySet[Any, Any]:
    reviews = Review.objects.filter(state=Review.State.APPROVED).order_by("-ended_at", "-id")
    reviews = reviews.annotate(**_OF_INTEGRATION, approved_version=_format_version("revision"))
    return _select_fields(reviews, "name", "slug", "approved_version")


def select_scheduled() -> QuerySet[Any, Any]:
    releases = ScheduledRelease.objects.waiting().annotate(**_OF_INTEGRATION)
    return _select_fields(releases, "name", "slug", "due_at", "environment__name", "environment__slug")


def _is_among(field: str, ids: QuerySet[Any]) -> Q:
    """Unlike `IN`, this makes PostgreSQL start with the few IDs instead of reading a large table in order."""
    return build_condition("{} = ANY({})", field, ArraySubquery(ids))


def _format_version(revision: str) -> Concat:
    return Concat(f"{revision}__major", Value("."), f"{revision}__minor", output_field=CharField())


def _select_fields(rows: QuerySet[Any], *fields: str) -> QuerySet[Any, Any]:
    return rows.values_list(*fields, named=True)
