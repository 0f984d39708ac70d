"""Fills an empty registry with integrations, reviews, releases, search index and audit log, as the services
would have.
"""

import base64
import hashlib
import multiprocessing
import os
import random
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any

from django.contrib.auth.models import Group
from django.db import connection, transaction
from django.db.models import Model

from bench.pages import records, tables
from registry.authoring import indexing
from registry.delivery.document import compile_settings
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Finding, Severity
from registry.models import (
    FIVE_ROLES,
    Contribution,
    Environment,
    Event,
    Integration,
    Membership,
    Person,
    Release,
    ReleaseCounter,
    Review,
    Revision,
    SearchEntry,
    SearchWord,
    SignOff,
    System,
    Tag,
    Tagging,
    Team,
)
from registry.search import pieces, search_entries, words

BATCH = 500
START = datetime(2026, 1, 5, 9, tzinfo=UTC)
PEOPLE = 200
TAGS = 40
ANNS_INTEGRATIONS = 40
"""Ann is the author of the integrations below this number, in registries of every size. Likewise, Cora always leads the
first team.
"""
STATES = {16: ("approved", "draft"), 17: ("approved", "draft"), 18: ("in_review",), 19: ("draft",)}
"""The states of an integration's versions, by its number modulo 20. All others have one version, which is in force."""
CODES = ("retry-without-jitter", "breaker-without-alert", "sla-missing", "contact-missing")
SIGNATURE = base64.b64encode(bytes(64)).decode()
KEY = "0" * 16
Report = Callable[[str], None]


@dataclass(slots=True)
class Catalog:
    """The catalog entries that all integrations refer to."""

    people: list[Person]
    systems: dict[str, System]
    teams: int
    environments: list[Environment]
    tags: list[Tag]


def fill(count: int, report: Report) -> None:
    """Create this number of integrations with everything that belongs to them, using one process per core."""
    catalog = make_catalog(count)
    with tables.defer_indexes():
        vocabulary = _fill_all(catalog, count, report)
        tables.copy([SearchWord(text=word) for word in sorted(vocabulary)])
        report("making indexes")
    tables.reset_sequences((Integration, Revision, Review))
    report("making statistics")
    with connection.cursor() as cursor:
        cursor.execute("VACUUM ANALYZE")


def add_large() -> None:
    """Add the integration with 42 contracts, unless it exists."""
    if Integration.objects.filter(slug=records.LARGE).exists():
        return
    people, systems = list(Person.objects.order_by("pk")), {system.slug: system for system in System.objects.all()}
    catalog = Catalog(people, systems, Team.objects.count(), list(Environment.objects.all()), list(Tag.objects.all()))
    # A multiple of twenty has one version, which is in force.
    write(catalog, [(Integration.objects.latest("pk").pk // 20 + 1) * 20], records.make_large_design)


def _fill_all(catalog: Catalog, count: int, report: Report) -> set[str]:
    """Write all batches. Return the words in them."""
    vocabulary: set[str] = set()
    batches = [range(first, min(first + BATCH, count + 1)) for first in range(1, count + 1, BATCH)]
    # Close the connection before forking. Each child inherits the catalog in memory and opens its own connection.
    connection.close()
    context = multiprocessing.get_context("fork")
    with ProcessPoolExecutor(len(os.sched_getaffinity(0)), mp_context=context) as pool:
        for batch, batch_words in zip(batches, pool.map(partial(write, catalog), batches), strict=True):
            vocabulary |= batch_words
            report(f"{batch[-1]:,} of {count:,}")
    return vocabulary


def write(
    catalog: Catalog, numbers: Iterable[int], make: Callable[..., records.Design] = records.make_design
) -> set[str]:
    """Write the integrations with these numbers. Return the words in them."""
    rows: dict[type[Model], list[Any]] = {}
    for number in numbers:
        for row in _build_integration_rows(make(number, systems=len(catalog.systems), teams=catalog.teams), catalog):
            rows.setdefault(type(row), []).append(row)
    # Integrations and revisions refer to each other, which is checked at the end of the transaction.
    with transaction.atomic():
        for table_rows in rows.values():
            tables.copy(table_rows)
    return {word for entry in rows[SearchEntry] for word in words.extract_dictionary_words(entry.vector)}


def make_catalog(count: int) -> Catalog:
    """Create users, teams, systems and environments. The number of systems and teams grows with the number of
    integrations.
    """
    systems, teams = max(20, count // 10), max(10, count // 50)
    people = [
        Person(username=f"person-{n}", first_name=records.make_codename(n * 4), last_name=f"Number {n}")
        for n in range(PEOPLE)
    ]
    people[0].username, people[1].username = "ann", "cora"
    for person in people:
        person.set_unusable_password()
    Person.objects.bulk_create(people)
    people[0].groups.add(Group.objects.get(name="lead-architects"))
    team_rows = Team.objects.bulk_create(
        Team(slug=records.make_team_slug(n), name=records.make_team_slug(n).replace("-", " ").capitalize())
        for n in range(teams)
    )
    Membership.objects.bulk_create(
        Membership(
            team=team, person=people[1 if n == seat == 0 else 2 + (n * 3 + seat) % (PEOPLE - 2)], is_lead=not seat
        )
        for n, team in enumerate(team_rows)
        for seat in range(3)
    )
    system_rows = System.objects.bulk_create(
        System(
            slug=records.make_system_slug(n),
            name=records.make_system_slug(n).replace("-", " ").capitalize(),
            description="Made up.",
            team=team_rows[n % teams],
        )
        for n in range(systems)
    )
    environments = [
        Environment(slug=slug, name=slug.capitalize(), position=n, is_production=slug == "production")
        for n, slug in enumerate(("staging", "production"))
    ]
    Environment.objects.bulk_create(environments)
    ReleaseCounter.objects.bulk_create(
        ReleaseCounter(environment=environment, number=count) for environment in environments
    )
    search_rows = [
        *map(search_entries.build_system_row, system_rows),
        *map(search_entries.build_team_row, team_rows),
        *map(search_entries.build_environment_row, environments),
    ]
    tables.copy([search_entries.build_entry(row) for row in search_rows])
    tags = Tag.objects.bulk_create(Tag(slug=f"tag-{n}") for n in range(TAGS))
    return Catalog(people, {system.slug: system for system in system_rows}, teams, environments, tags)


def _build_integration_rows(design: records.Design, catalog: Catalog) -> Iterator[Model]:
    """Yield the rows of one integration, each after the rows it refers to."""
    number = design.number
    turn, at = number % 20, START + timedelta(minutes=number)
    author = catalog.people[0 if number < ANNS_INTEGRATIONS else 1 + number % (PEOPLE - 1)]
    integration = Integration(
        pk=number, name=design.name, slug=design.slug, created_by=author, created_at=at, updated_at=at
    )
    findings = _make_findings(number)
    chain = list(_build_revisions(integration, design.document, STATES.get(turn, ("approved",)), author, at))
    (oldest, _), (newest, record) = chain[0], chain[-1]
    indexing.copy_record_fields(integration, record)
    indexing.set_finding_counts(integration, findings, at=at)
    integration.current_id = newest.pk
    integration.in_force_id = oldest.pk if oldest.approved_at else None
    integration.state = "active" if oldest.approved_at else "proposed"
    yield integration
    for revision, revision_record in chain:
        yield revision
        yield Contribution(revision=revision, person=author, first_at=at)
        yield from (
            row
            for index_rows in indexing.build_rows(revision, revision_record, findings).values()
            for row in index_rows
        )
        if revision.state != Revision.State.DRAFT:
            yield from _build_review_rows(revision, catalog, author, at)
        if revision.approved_at:
            yield from _build_releases(revision, revision_record, catalog, at)
    yield from (
        search_entries.build_entry(row, integration) for row in pieces.build_rows(design.name, design.slug, record)
    )
    yield from (Tagging(integration=integration, tag=catalog.tags[index]) for index in {number % TAGS, number % 7})
    for kind in ("integration.created", "revision.saved"):
        subject = f"integration/{design.slug}"
        yield Event(
            chain=design.slug,
            actor=author,
            actor_name=author.name,
            kind=kind,
            subject=subject,
            request_id=f"bench-{number}",
        )


def _build_revisions(
    integration: Integration, document: dict[str, Any], states: tuple[str, ...], author: Person, at: datetime
) -> Iterator[tuple[Revision, DesignRecord]]:
    for number, state in enumerate(states, start=1):
        record = documents.parse(document if number == 1 else records.amend(document))
        dumped, approved = documents.dump(record), state == "approved"
        revision = Revision(
            pk=integration.pk * 2 + number,
            integration=integration,
            number=number,
            major=1 if approved or number > 1 else 0,
            minor=0 if approved else 1,
            state=state,
            document=dumped,
            content_hash=_hash_value(dumped),
            section_hashes={name: _hash_value(section) for name, section in dumped.items()},
            change_note="As generated.",
            created_by=author,
            created_at=at,
            updated_at=at,
            approved_at=at if approved else None,
        )
        yield revision, record


def _build_review_rows(revision: Revision, catalog: Catalog, author: Person, at: datetime) -> Iterator[Model]:
    approved = revision.approved_at is not None
    review = Review(
        pk=revision.pk,
        integration=revision.integration,
        revision=revision,
        round=1,
        version=revision.version,
        document=revision.document,
        content_hash=revision.content_hash,
        section_hashes=revision.section_hashes,
        change_note="As generated.",
        state="approved" if approved else "open",
        submitted_by=author,
        submitted_at=at,
        due_at=at + timedelta(days=7),
        ended_at=at if approved else None,
        ended_by=author if approved else None,
    )
    yield review
    first = author.pk - catalog.people[0].pk
    for seat, role in enumerate(FIVE_ROLES if approved else FIVE_ROLES[:2]):
        signer = catalog.people[(first + seat) % PEOPLE]
        yield SignOff(
            review=review,
            role=role,
            person=signer,
            authority=signer,
            username=signer.username,
            printed_name=signer.name,
            meaning="As generated.",
            content_hash=revision.content_hash,
            section_hashes=revision.section_hashes,
            saw={},
            signed_at=at,
            key_id=KEY,
            signature=SIGNATURE,
        )


def _build_releases(revision: Revision, record: DesignRecord, catalog: Catalog, at: datetime) -> Iterator[Release]:
    body = documents.to_canonical_bytes(compile_settings(record, "production"))
    sha256 = hashlib.sha256(body).hexdigest()
    for environment in catalog.environments:
        yield Release(
            integration=revision.integration,
            environment=environment,
            number=revision.integration_id,
            body=body,
            sha256=sha256,
            revision=revision,
            content_hash=revision.content_hash,
            epoch=1,
            released_by=catalog.people[2],
            released_at=at,
            signature=SIGNATURE,
            key_id=KEY,
        )


def _hash_value(value: Any) -> str:
    return hashlib.sha256(documents.to_canonical_bytes(value)).hexdigest()


def _make_findings(number: int) -> list[Finding]:
    """Return plausible findings, because running all rules on each integration would take longer than
    everything else.
    """
    rng = random.Random(-number)  # noqa: S311 - nothing secret
    return [
        Finding(code, rng.choice((Severity.WARNING, Severity.HINT)), "sla", "Made up.", "Nothing.")
        for code in CODES
        if rng.random() < 0.3
    ]
