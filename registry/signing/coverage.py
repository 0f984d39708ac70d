"""Checks that different people can give all signatures that a review still needs."""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from registry.access.permissions import RoleOffer
from registry.access.signers import Signers, get_signed_ids
from registry.models import FIVE_ROLES, SIDES, TEAM_ROLES, Person, Review, Role

PRIORITY = (Role.AUTHOR, Role.APPROVER, Role.CONSUMER_LEAD, Role.PROVIDER_LEAD, *TEAM_ROLES)
"""The order in which roles are filled. An approval rule always needs the first two."""


@dataclass(frozen=True, slots=True)
class Seat:
    """A place for one person, and who can take it. The lead of a team on both sides takes one seat with two roles."""

    roles: tuple[Role, ...]
    people: tuple[Person, ...]
    teams: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class Shortage:
    """Seats that have fewer people between them than they need."""

    seats: tuple[Seat, ...]

    @property
    def roles(self) -> list[Role]:
        return [role for role in Role if any(role in seat.roles for seat in self.seats)]

    @property
    def team_roles(self) -> list[Role]:
        return [role for role in self.roles if role in TEAM_ROLES]

    @property
    def names(self) -> list[str]:
        people = {person for seat in self.seats for person in seat.people}
        return sorted(person.name for person in people)

    @property
    def teams(self) -> list[str]:
        return sorted({team for seat in self.seats for team in seat.teams})


@dataclass(frozen=True, slots=True)
class Coverage:
    """The open seats of a review."""

    seats: tuple[Seat, ...]

    @property
    def shortages(self) -> list[Shortage]:
        """The reasons why the review can't finish. Empty if it can."""
        seat_of_person, unfilled = _assign(self.seats)
        groups: list[set[int]] = []
        for index in unfilled:
            group = _find_competing_seats(self.seats, index, seat_of_person)
            overlapping = [other for other in groups if other & group]
            groups = [other for other in groups if not other & group] + [group.union(*overlapping)]
        return [Shortage(tuple(self.seats[index] for index in sorted(group))) for group in groups]

    @property
    def possible_minimums(self) -> dict[str, int]:
        """The most signatures per role that these people can give."""
        filled_seats = [self.seats[index] for index in _assign(self.seats)[0].values()]
        counts = Counter(role for seat in filled_seats for role in seat.roles)
        return {role.value: counts[role] for role in Role if role in FIVE_ROLES or counts[role]}

    def find_roles_left_empty(self, person: Person, offer: RoleOffer) -> list[Role]:
        """Return the roles for which too few people are left if this user signs, perhaps for someone who is away."""
        authority = offer.authority or person
        own_seat = next((seat for seat in self.seats if offer.role in seat.roles and authority in seat.people), None)
        if own_seat is None or self.shortages:
            return []
        other_seats = [_without(seat, {person.pk, authority.pk}) for seat in self.seats if seat is not own_seat]
        return [role for shortage in Coverage(tuple(other_seats)).shortages for role in shortage.roles]


def assess(review: Review, signers: Iterable[Signers]) -> Coverage:
    """Return the open seats of a review, which may be an unsaved preview. Delegates add no people, because each signs
    in place of someone.
    """
    missing = review.count_missing_signatures() if review.pk else review.minimums
    signed_ids = get_signed_ids(review) if review.pk else frozenset()
    seats: list[Seat] = []
    for role_signers in sorted(signers, key=lambda candidate: PRIORITY.index(candidate.role)):
        seats += _build_seats(review, role_signers, missing.get(role_signers.role, 0))
    seats = _join_sides(seats, review.find_teams_on_both_sides())
    return Coverage(tuple(_without(seat, signed_ids) for seat in seats))


def _build_seats(review: Review, signers: Signers, count: int) -> list[Seat]:
    role = signers.role
    if role not in SIDES:
        return [Seat((role,), signers.people) for _ in range(count)]
    groups = review.list_unsigned_groups(role)[:count]
    groups += [review.find_teams_to_sign(role)] * (count - len(groups))
    return [Seat((role,), signers.list_leads(teams), frozenset(teams)) for teams in groups]


def _join_sides(seats: list[Seat], shared_teams: set[str]) -> list[Seat]:
    """Replace the consumer's and the provider's seat of the same team by one."""
    joined: list[Seat] = []
    for seat in seats:
        consumer_seat = replace(seat, roles=(Role.CONSUMER_LEAD,))
        is_shared = seat.roles == (Role.PROVIDER_LEAD,) and len(seat.teams) == 1 and seat.teams <= shared_teams
        if is_shared and consumer_seat in joined:
            joined[joined.index(consumer_seat)] = replace(seat, roles=tuple(SIDES))
        else:
            joined.append(seat)
    return joined


def _without(seat: Seat, person_ids: Iterable[int]) -> Seat:
    excluded = set(person_ids)
    return replace(seat, people=tuple(person for person in seat.people if person.pk not in excluded))


def _assign(seats: Sequence[Seat]) -> tuple[dict[Person, int], list[int]]:
    """Fill as many seats as possible (bipartite matching). Return each person's seat, and the seats left empty."""
    seat_of_person: dict[Person, int] = {}

    def fill(index: int, tried: set[Person]) -> bool:
        for person in seats[index].people:
            if person in tried:
                continue
            tried.add(person)
            if person not in seat_of_person or fill(seat_of_person[person], tried):
                seat_of_person[person] = index
                return True
        return False

    unfilled = [index for index in range(len(seats)) if not fill(index, set())]
    return seat_of_person, unfilled


def _find_competing_seats(seats: Sequence[Seat], empty_seat: int, seat_of_person: dict[Person, int]) -> set[int]:
    """Return an empty seat, and the seats that took the people who could fill it."""
    competing, pending = {empty_seat}, [empty_seat]
    while pending:
        taken_seats = {seat_of_person[person] for person in seats[pending.pop()].people} - competing
        competing |= taken_seats
        pending += taken_seats
    return competing
