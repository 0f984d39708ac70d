"""Runs a search with limits for rows and time. The results are grouped by kind, ranked, and restricted to what the user
may see.
"""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby
from operator import itemgetter
from typing import Any

from django.db import OperationalError, connection, transaction
from django.db.models import CharField, Value
from django.db.models.functions import Concat

from registry import permissions, scoping
from registry.models import Event, Person, Release, Revision, Tag
from registry.models.search import SAMPLE_STEP
from registry.record import labels, pointers
from registry.scoping.statements import restricted_user
from registry.search import fragments, words
from registry.search.fragments import Marked
from registry.search.question import KINDS, Question, Term

IN_ENTRIES = tuple(list(KINDS)[: list(KINDS).index("tag")])
"""The kinds that are found by their words in the table of entries. The others have separate queries."""
PER_KIND = 5
MAX_OF_ONE_KIND = 50
ENOUGH = MAX_OF_ONE_KIND + 1
MAX_WEIGHED = 100
"""The maximum number of matches of each kind that are ranked. Exact matches of the title come first, followed by titles
that contain every word.
"""
MAX_MS = 2_000
"""The time limit of a search in milliseconds."""
MAX_BEGUN = 24
"""The maximum number of words for a typed beginning, shortest first. Longer ones are found by typing more."""
MAX_READINGS = 3
MIN_MISTYPED_LENGTH = 4
EXACT = 0
"""The rank of results whose name is exactly the query."""

HASH = re.compile(r"(?:\d{1,18}-)?([0-9a-f]{8,64})")
"""A content hash, the beginning of one, or the ETag of settings or a document."""
VERSION = re.compile(r"v?(\d{1,6})\.(\d{1,6})")
REQUEST_ID = re.compile(r"(?=.*\d)[A-Za-z0-9][A-Za-z0-9._:@/+=-]{7,99}")

WITHIN = "SELECT set_config('statement_timeout', %s, true), set_config('enable_seqscan', 'off', true)"

ENTRIES = """
SELECT asked.kind, best.fitting, best.tier, entry.pointer, entry.title, entry.anchor, entry.lines,
       integration.slug, integration.name, integration.state
FROM unnest(%(kinds)s::text[]) WITH ORDINALITY AS asked (kind, place)
CROSS JOIN LATERAL (
    SELECT fitting.id, tier, rank, length, integration.state = 'retired' AS is_over, count(*) OVER () AS fitting
    FROM (
        SELECT id, integration_id, min(tier) AS tier, max(rank) AS rank, max(length) AS length
        FROM (
            SELECT found.id, found.integration_id, tier, length(found.title) AS length,
                   CASE tier WHEN 0 THEN 0 ELSE ts_rank(found.vector, %(rank)s::tsquery, 1) END AS rank
            FROM (VALUES (0, %(exact)s::tsquery), (1, %(titled)s::tsquery), (2, %(fitting)s::tsquery))
                AS wanted (tier, words)
            CROSS JOIN LATERAL ({of_each_kind} LIMIT %(most)s) AS found
            LIMIT %(most)s
        ) AS candidate
        GROUP BY id, integration_id
    ) AS fitting
    LEFT JOIN registry_integration AS integration ON integration.id = fitting.integration_id
    ORDER BY is_over NULLS FIRST, tier, rank DESC, length, fitting.id
    LIMIT %(shown)s
) AS best
JOIN registry_searchentry AS entry ON entry.id = best.id
LEFT JOIN registry_integration AS integration ON integration.id = entry.integration_id
ORDER BY asked.place, best.is_over NULLS FIRST, best.tier, best.rank DESC, best.length, best.id
"""
# PostgreSQL only uses the index of a kind if the statement names the kind. A query without words matches all its rows.
OF_KIND = """
SELECT id, integration_id, title, vector FROM registry_searchentry
WHERE asked.kind = '{kind}' AND kind = '{kind}' {outside_sample}
    AND vector @@ CASE WHEN querytree(words) IN ('', 'T') THEN '@in={kind}'::tsquery && words ELSE words END
"""
# An index collects all matches before it returns the first. If the sample has enough, the others are never collected.
OF_SAMPLE = """
SELECT id, integration_id, title, vector FROM registry_searchentry
WHERE id %% {step} = 0 AND vector @@ (('@in=' || asked.kind)::tsquery && words)
"""
# An external user sees few entries. Checking each of them is faster than reading everyone's matches from an index.
VISIBLE = """
WITH visible AS MATERIALIZED (
    SELECT id, integration_id, kind, title, vector FROM registry_searchentry
    WHERE integration_id = ANY (ARRAY(SELECT id FROM registry_integration)) OR integration_id IS NULL
)"""
OF_VISIBLE = "SELECT * FROM visible WHERE kind = asked.kind AND (numnode(words) = 0 OR vector @@ words)"

BEGUN = """
SELECT asked.text, near.text
FROM unnest(%s::text[]) AS asked (text)
CROSS JOIN LATERAL (
    SELECT DISTINCT length(text) AS length, text FROM registry_searchword WHERE text LIKE asked.text || '%%'
    ORDER BY length, text LIMIT %s
) AS near
"""

# Finds alternatives for words that no known word starts with: first words that contain them, then similar ones.
READINGS = """
SELECT asked.text, near.text
FROM unnest(%s::text[]) AS asked (text)
CROSS JOIN LATERAL (
    SELECT DISTINCT text, text LIKE '%%' || asked.text || '%%' AS holds, similarity(text, asked.text) AS likeness
    FROM registry_searchword
    WHERE (text %% asked.text OR text LIKE '%%' || asked.text || '%%') AND length(text) >= length(asked.text) - 1
    ORDER BY holds DESC, likeness DESC, text
    LIMIT %s
) AS near
WHERE NOT EXISTS (SELECT FROM registry_searchword WHERE text LIKE asked.text || '%%')
"""

Words = dict[str, tuple[str, ...]]
"""Several words for each key."""


@dataclass(frozen=True, slots=True)
class Hit:
    """A search result, and where it is."""

    kind: str
    title: Marked
    slug: str = ""
    """The slug of the integration that contains the result, or of the system, team, environment or tag. For a user, the
    username.
    """
    where: tuple[str, ...] = ()
    """The names of the integration, section and part that contain the result."""
    state: str = ""
    pointer: str = ""
    anchor: str = ""
    label: str = ""
    """The label of the field that contains the fragment."""
    fragment: Marked = field(default_factory=list)
    row: Revision | Release | Event | None = None
    """The revision, release or event, for results of these kinds."""


@dataclass(frozen=True, slots=True)
class Group:
    """The results of one kind, best first."""

    kind: str
    hits: list[Hit]
    count: int
    is_bounded: bool = False
    """Whether there may be more than `count` results."""

    @property
    def name(self) -> str:
        return KINDS[self.kind]


@dataclass(frozen=True, slots=True)
class Answer:
    """The results of a search, and how the query was interpreted."""

    question: Question
    groups: list[Group] = field(default_factory=list)
    instead: Words = field(default_factory=dict)
    """Unknown words in the query, with the words that were searched for instead."""
    took_too_long: bool = False

    @property
    def hits(self) -> Iterator[Hit]:
        return (hit for group in self.groups for hit in group.hits)


def find(question: Question, *, by: Person, per_kind: int = PER_KIND) -> Answer:
    """Return the results that this user may see."""
    if question.asks_nothing or not permissions.may_read(by):
        return Answer(question)
    shown = MAX_OF_ONE_KIND if len(question.kinds) == 1 else per_kind
    try:
        with transaction.atomic():
            _within_bounds()
            return _found(question, by, shown)
    except OperationalError as refused:
        if "statement timeout" not in str(refused):
            raise
        return Answer(question, took_too_long=True)


def _within_bounds() -> None:
    with connection.cursor() as cursor:
        cursor.execute(WITHIN, [str(MAX_MS)])


def _found(question: Question, by: Person, shown: int) -> Answer:
    groups = [*_entries(question, shown), *_others(question, by, shown)]
    if groups or not question.terms:
        return Answer(question, groups)
    instead = _readings(question)
    groups = _entries(question.reread(instead), shown) if instead else []
    return Answer(question, groups, instead if groups else {})


# --- what is found by its words ----------------------------------------------------------------------------------


def _entries(question: Question, shown: int) -> list[Group]:
    kinds = [each for each in IN_ENTRIES if not question.kinds or each in question.kinds]
    if not question.terms and not question.kinds:
        kinds = ["integration"]
    if not kinds:
        return []
    asked = {**_asked(question, _begun(question)), "kinds": kinds, "most": MAX_WEIGHED, "shown": shown}
    with connection.cursor() as cursor:
        cursor.execute(_statement(kinds, question), asked)
        found = cursor.fetchall()
    groups = []
    for (kind, count), rows in groupby(found, key=itemgetter(0, 1)):
        best, *others = rows
        hits = [_hit(question.terms, kind, *row) for _, _, _, *row in (best, *others)]
        groups.append((best[2] == EXACT, Group(kind, hits, count, count >= MAX_WEIGHED)))
    # Groups with an exact match of the name come first.
    return [group for _, group in sorted(groups, key=itemgetter(0), reverse=True)]


def _statement(kinds: list[str], question: Question) -> str:
    if restricted_user():
        return VISIBLE + ENTRIES.format(of_each_kind=OF_VISIBLE)
    # Several words rarely have enough matches in the sample, so that it would only add to the cost.
    is_sampled = sum(len(each.words) for each in question.terms) <= 1
    parts = [OF_SAMPLE.format(step=SAMPLE_STEP)] if is_sampled else []
    outside_sample = f"AND id %% {SAMPLE_STEP} <> 0" if is_sampled else ""
    parts += [OF_KIND.format(kind=each, outside_sample=outside_sample) for each in kinds]
    return ENTRIES.format(of_each_kind="UNION ALL".join(parts))


def _begun(question: Question) -> Words:
    """Return the known words that start with the words of the query.

    They are looked up once and then searched for as whole words. With prefixes, the index would collect all matching
    words again for each kind, while a search for whole words can stop early.
    """
    beginnings = {each.words[-1] for each in question.terms if not each.is_whole and each.words[-1].isalpha()}
    return _looked_up(BEGUN, sorted(beginnings), MAX_BEGUN)


def _asked(question: Question, begun: Words) -> dict[str, Any]:
    """Return the query in PostgreSQL's syntax. No escaping is needed, because words and marks contain only letters,
    digits and the characters `.`, `-` and `_`.
    """
    terms = question.terms
    narrow = [f"'{each}'" for each in question.marks] + [f"!'{each}'" for each in question.without_marks]
    narrow += [f"!{_anywhere(each, {})}" for each in question.without]
    fitting = [_anywhere(each, begun) for each in terms] if len(terms) > 1 else []
    own = [f"({' | '.join(_written(each, begun) for each in terms)})"] if terms else []
    whole = " ".join(word for each in terms for word in each.words)[: words.MAX_TITLE_LENGTH]
    return {
        "exact": " & ".join([f"'={whole}'", *narrow]),
        "titled": " & ".join([*(_written(each, begun, "^") for each in terms), *narrow]),
        "fitting": " & ".join([*fitting, *own, *narrow]),
        "rank": " | ".join(f"{_written(each, begun)} | {_written(each, begun, '^')}" for each in terms),
    }


def _anywhere(term: Term, begun: Words) -> str:
    """Match a term in the piece itself or in the name of its integration."""
    return f"({_written(term, begun)} | {_written(term, begun, '~')})"


def _written(term: Term, begun: Words, sign: str = "") -> str:
    return f"({' | '.join(_in_a_row(each, sign, begun, term.is_whole) for each in term.readings)})"


def _in_a_row(reading: Sequence[str], sign: str, begun: Words, is_whole: bool) -> str:
    *first, last = reading
    ends = [last] if is_whole else list(dict.fromkeys([last, *begun.get(last, ())]))
    # Words with digits are rare, so that a search for their prefix is fast.
    beginning = "" if is_whole or last.isalpha() else ":*"
    end = " | ".join([f"'{sign}{each}'{beginning}" for each in ends] + ([] if first else [f"'{sign}+{last}'"]))
    return " <-> ".join([*(f"'{sign}{each}'" for each in first), f"({end})"])


def _hit(
    terms: Sequence[Term],
    kind: str,
    pointer: str,
    title: str,
    home: str,
    lines: str,
    slug: str | None,
    name: str | None,
    state: str | None,
) -> Hit:
    plain = words.plain(title)
    found = fragments.match(plain, terms)
    label, anchor, fragment = _best_line(json.loads(lines), home, terms, found)
    of_catalog = slug is None
    return Hit(
        kind,
        fragments.marked(plain, found.spans),
        slug=pointer.partition("/")[2] if of_catalog else slug or "",
        where=() if of_catalog or kind == "integration" else (name or "", *_steps(pointer)),
        state=(state or "") if kind == "integration" else "",
        pointer="" if of_catalog else pointer,
        anchor=anchor,
        label=label,
        fragment=fragment,
    )


def _best_line(
    lines: list[list[str]], home: str, terms: Sequence[Term], titled: fragments.Match
) -> tuple[str, str, Marked]:
    """Return the line with the most terms that are missing in the title, or else a sentence that contains a term."""
    best, chosen = (0, 0, False), ("", home, list[tuple[str, bool]]())
    for label, anchor, text in lines:
        plain = words.plain(text)
        found = fragments.match(plain, terms)
        is_sentence = plain.count(" ") > 3
        weight = (len(found.terms - titled.terms), len(found.terms) if is_sentence else 0, is_sentence)
        if weight > best:
            where = anchor if found.spans else home
            best, chosen = weight, (label, where, fragments.marked(plain, found.spans, width=fragments.WIDTH))
    return chosen


def _steps(pointer: str) -> Iterator[str]:
    """Yield the labels of the parts that contain a piece, such as Contracts and payments-api. Its own list and title
    are shown separately.
    """
    for step in pointers.split(pointer)[:-2]:
        yield step[1:-1].removeprefix("\\") if step.startswith("[") else labels.format_field(step)


def _readings(question: Question) -> Words:
    """Return alternatives for words that no known word starts with."""
    single = (each.words[0] for each in question.terms if len(each.words) == 1)
    return _looked_up(READINGS, [each for each in single if len(each) >= MIN_MISTYPED_LENGTH], MAX_READINGS)


def _looked_up(query: str, asked: Sequence[str], limit: int) -> Words:
    if not asked:
        return {}
    with connection.cursor() as cursor:
        cursor.execute(query, [list(asked), limit])
        found: Words = {}
        for word, near in cursor.fetchall():
            found[word] = (*found.get(word, ()), near)
    return found


# --- what is found by other means --------------------------------------------------------------------------------


def _others(question: Question, by: Person, shown: int) -> Iterator[Group]:
    if question.marks or not question.terms:
        return
    ways: dict[str, Callable[[], Iterable[Hit]]] = {
        "tag": lambda: _tags(question),
        "person": lambda: _people(question),
        "revision": lambda: _revisions(question),
        "release": lambda: _releases(question),
        "act": lambda: _acts(question, by),
    }
    for kind, look in ways.items():
        if not question.kinds or kind in question.kinds:
            hits = list(look())
            if hits:
                yield Group(kind, hits[:shown], len(hits), len(hits) > MAX_OF_ONE_KIND)


def _tags(question: Question) -> Iterator[Hit]:
    found = Tag.objects.in_use()
    for each in question.terms:
        found = found.filter(slug__contains=each.text.lower())
    for tag in found.order_by("slug")[:ENOUGH]:
        yield Hit("tag", fragments.marked(tag.slug, fragments.match(tag.slug, question.terms).spans), slug=tag.slug)


def _people(question: Question) -> Iterator[Hit]:
    called = Concat("first_name", Value(" "), "last_name", Value(" "), "username", output_field=CharField())
    found = scoping.people().filter(is_active=True).annotate(called=called)
    for each in question.terms:
        found = found.filter(called__unaccent__icontains=each.text)
    for each in question.without:
        found = found.exclude(called__unaccent__icontains=each.text)
    for person in found.order_by("first_name", "last_name", "username")[:ENOUGH]:
        name = words.plain(person.name)
        yield Hit("person", fragments.marked(name, fragments.match(name, question.terms).spans), slug=person.username)


def _revisions(question: Question) -> Iterator[Hit]:
    """Find revisions by the beginning of their content hash, or by their version together with words of the
    integration's name.
    """
    found = Revision.objects.select_related("integration").defer("document").order_by("-id")
    for _, start in _asked_as(HASH, question):
        for each in found.filter(content_hash__startswith=start[1])[:ENOUGH]:
            yield _hashed("revision", each, each.version, each.content_hash, start[1])
    for term, version in _asked_as(VERSION, question):
        others = replace(question, terms=tuple(each for each in question.terms if each is not term))
        numbers = {"major": int(version[1]), "minor": int(version[2])}
        for each in found.filter(integration__slug__in=_named(others), **numbers)[:ENOUGH]:
            yield _hashed("revision", each, each.version, each.content_hash)


def _named(question: Question) -> list[str]:
    """Return the best matching integrations."""
    if not question.terms:
        return []
    return [hit.slug for group in _entries(replace(question, kinds=("integration",)), PER_KIND) for hit in group.hits]


def _releases(question: Question) -> Iterator[Hit]:
    """Find releases by the beginning of the hash in their ETag, or of the content hash of their revision."""
    found = Release.objects.select_related("integration", "environment", "revision").order_by("-id")
    found = found.defer("body", "revision__document")
    for _, start in _asked_as(HASH, question):
        tagged = found.filter(sha256__startswith=start[1])[:ENOUGH]
        served = found.filter(revision__content_hash__startswith=start[1])[:ENOUGH]
        for each in dict.fromkeys([*tagged, *served]):
            yield _hashed("release", each, f"{each.number} in {each.environment.name}", each.sha256, start[1])


def _acts(question: Question, by: Person) -> Iterator[Hit]:
    """Find events by the id of their request."""
    if permissions.may_read_audit_log(by):
        for term, _ in _asked_as(REQUEST_ID, question):
            for each in Event.objects.filter(request_id=term.text)[:ENOUGH]:
                yield Hit("act", [(each.subject, False)], slug=term.text, where=(each.kind,), row=each)


def _asked_as(pattern: re.Pattern[str], question: Question) -> Iterator[tuple[Term, re.Match[str]]]:
    for term in question.terms:
        if found := pattern.fullmatch(term.text):
            yield term, found


def _hashed(kind: str, row: Revision | Release, number: str, hashed: str, start: str = "") -> Hit:
    """Return a revision or release, with the matching part of its hash highlighted."""
    begins = len(start) if hashed.startswith(start) else 0
    fragment = [(part, found) for part, found in ((hashed[:begins], True), (hashed[begins:], False)) if part]
    name = row.integration.name
    return Hit(kind, [(f"{name} {number}", False)], slug=row.integration.slug, label="Hash", fragment=fragment, row=row)
