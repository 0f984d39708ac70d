"""Runs a search with limits for rows and time. The results are grouped by kind, ranked, and restricted to what the user
may see.
"""

import json
import logging
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby
from operator import itemgetter
from typing import Any

from django.db import OperationalError, connection, transaction
from django.db.models import CharField, Value
from django.db.models.functions import Concat
from psycopg.errors import QueryCanceled

from registry.access import permissions, scoping
from registry.access.scoping.statements import get_restricted_user
from registry.design.record import labels, pointers
from registry.models import DeadLetterSource, Event, Person, Release, Revision, Tag
from registry.models.authoring.search import SAMPLE_STEP
from registry.search import file_names, fragments, words
from registry.search.fragments import Marked
from registry.search.question import KINDS, SearchQuery, Term

log = logging.getLogger(__name__)

ENTRY_KINDS = tuple(list(KINDS)[: list(KINDS).index("tag")])
"""The kinds that are found by their words in the table of entries. The others have separate queries."""
MAX_RENAMED_PARTIES = 3
PER_KIND = 5
MAX_OF_ONE_KIND = 50
FETCH_LIMIT = MAX_OF_ONE_KIND + 1
MAX_RANKED = 100
"""The maximum number of matches of each kind that are ranked. Exact matches of the title come first, followed by titles
that contain every word.
"""
MAX_MS = 2_000
"""The time limit of a search in milliseconds."""
MAX_COMPLETIONS = 24
"""The maximum number of words for a typed beginning, shortest first. Longer ones are found by typing more."""
MAX_CORRECTIONS = 3
MIN_MISTYPED_LENGTH = 4
EXACT = 0
"""The rank of results whose name is exactly the query."""

HASH = re.compile(r"(?:\d{1,18}-)?([0-9a-f]{8,64})")
"""A content hash, the beginning of one, or the ETag of settings or a document."""
VERSION = re.compile(r"v?(\d{1,6})\.(\d{1,6})")
REQUEST_ID = re.compile(r"(?=.*\d)[A-Za-z0-9][A-Za-z0-9._:@/+=-]{7,99}")

SET_LIMITS = "SELECT set_config('statement_timeout', %s, true), set_config('enable_seqscan', 'off', true)"

# `tier` is 0 for an exact title, 1 for a title with all words, and 2 for any other match.
ENTRIES = """
SELECT asked.kind, best.fitting, best.tier, entry.pointer, entry.title, entry.anchor, entry.lines,
       integration.slug, integration.name, integration.state,
       (SELECT state FROM registry_revision WHERE id = integration.current_id AND asked.kind = 'integration')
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
WHERE asked.kind = '{kind}' AND kind = '{kind}' {outside_sample} {in_order}
    AND vector @@ CASE WHEN querytree(words) IN ('', 'T') THEN '@in={kind}'::tsquery && words ELSE words END
"""
# The sample is the entries whose ID is a multiple of SAMPLE_STEP.
# An index collects all matches before it returns the first. If the sample has enough, the others are never collected.
OF_SAMPLE = """
SELECT id, integration_id, title, vector FROM registry_searchentry
WHERE id %% {step} = 0 AND vector @@ (('@in=' || asked.kind)::tsquery && words) {in_order}
"""
# An external user sees few entries. Checking each of them is faster than reading everyone's matches from an index.
VISIBLE = """
WITH visible AS MATERIALIZED (
    SELECT id, integration_id, kind, title, vector, word_order FROM registry_searchentry
    WHERE integration_id = ANY (ARRAY(SELECT id FROM registry_integration)) OR integration_id IS NULL
)"""
OF_VISIBLE = "SELECT * FROM visible WHERE kind = asked.kind AND (numnode(words) = 0 OR vector @@ words) {in_order}"
# The index finds a long entry that has the words of a phrase in any order.
IN_ORDER = """
AND (word_order = '' OR NOT vector @@ '@long'::tsquery
    OR (word_order ~ ALL (%(phrases)s::text[]) AND NOT word_order ~ ANY (%(excluded_phrases)s::text[])))
"""

COMPLETIONS = """
SELECT asked.text, near.text
FROM unnest(%s::text[]) AS asked (text)
CROSS JOIN LATERAL (
    SELECT DISTINCT length(text) AS length, text FROM registry_searchword WHERE text LIKE asked.text || '%%'
    ORDER BY length, text LIMIT %s
) AS near
"""

# Finds alternatives for words that no known word starts with: first words that contain them, then similar ones.
CORRECTIONS = """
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
    current_state: str = ""
    """The state of an integration's newest version."""
    pointer: str = ""
    anchor: str = ""
    label: str = ""
    """The label of the field that contains the fragment."""
    fragment: Marked = field(default_factory=list)
    row: Revision | Release | Event | DeadLetterSource | None = None
    """The revision, release or event, for results of these kinds. A topic may be a connected queue."""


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
class SearchResults:
    """The results of a search, and how the query was interpreted."""

    question: SearchQuery
    groups: list[Group] = field(default_factory=list)
    instead: Words = field(default_factory=dict)
    """Unknown words in the query, with the words that were searched for instead."""
    took_too_long: bool = False

    @property
    def hits(self) -> Iterator[Hit]:
        return (hit for group in self.groups for hit in group.hits)


def find(question: SearchQuery, *, by: Person, per_kind: int = PER_KIND) -> SearchResults:
    """Return the results that this user may see."""
    if question.asks_nothing or not permissions.may_read(by):
        return SearchResults(question)
    limit = MAX_OF_ONE_KIND if len(question.kinds) == 1 else per_kind
    try:
        with transaction.atomic():
            with connection.cursor() as cursor:
                cursor.execute(SET_LIMITS, [str(MAX_MS)])
            return _run_search(question, by, limit)
    except OperationalError as error:
        if not isinstance(error.__cause__, QueryCanceled):
            raise
        return SearchResults(question, took_too_long=True)


def _run_search(question: SearchQuery, by: Person, limit: int) -> SearchResults:
    groups = [*_search_entries(question, limit), *_search_other_kinds(question, by, limit)]
    if _asks_for(question, "integration"):
        groups = _add_hits(groups, list(_search_renamed_parties(question, groups, limit)), limit)
    if _asks_for(question, "contract"):
        groups = _add_hits(groups, list(_search_file_names(question)), limit)
    if _asks_for(question, "topic"):
        groups = _add_hits(groups, list(_search_queues(question)), limit)
    if groups or not question.terms:
        return SearchResults(question, groups)
    corrections = _find_corrections(question)
    groups = _search_entries(question.with_corrections(corrections), limit) if corrections else []
    return SearchResults(question, groups, corrections if groups else {})


# --- what is found by its words ----------------------------------------------------------------------------------


def _search_entries(question: SearchQuery, limit: int) -> list[Group]:
    kinds = [kind for kind in ENTRY_KINDS if not question.kinds or kind in question.kinds]
    if not question.terms and not question.kinds:
        kinds = ["integration"]
    if not kinds:
        return []
    params = {
        **_build_tsqueries(question, _find_completions(question)),
        "phrases": _build_phrase_patterns(question.terms, with_context=len(question.terms) > 1),
        "excluded_phrases": _build_phrase_patterns(question.without, with_context=True),
        "kinds": kinds,
        "most": MAX_RANKED,
        "shown": limit,
    }
    with connection.cursor() as cursor:
        cursor.execute(_build_sql(kinds, question), params)
        all_rows = cursor.fetchall()
    groups = []
    # A row of ENTRIES is the kind, its number of matches, the tier, and then the arguments of `_build_hit`.
    for (kind, count), rows in groupby(all_rows, key=itemgetter(0, 1)):
        entries = list(rows)
        hits = _build_hits(question.terms, kind, [entry[3:] for entry in entries])
        if hits:
            group = Group(kind, hits, count - (len(entries) - len(hits)), count >= MAX_RANKED)
            groups.append((entries[0][2] == EXACT, group))
    # Groups with an exact match of the name come first.
    return [group for _, group in sorted(groups, key=itemgetter(0), reverse=True)]


def _build_sql(kinds: list[str], question: SearchQuery) -> str:
    has_phrase = any(term.is_phrase for term in (*question.terms, *question.without))
    in_order = IN_ORDER if has_phrase else ""
    if get_restricted_user():
        return VISIBLE + ENTRIES.format(of_each_kind=OF_VISIBLE.format(in_order=in_order))
    # Several words rarely have enough matches in the sample, so that it would only add to the cost.
    is_sampled = sum(len(term.words) for term in question.terms) <= 1
    parts = [OF_SAMPLE.format(step=SAMPLE_STEP, in_order=in_order)] if is_sampled else []
    outside_sample = f"AND id %% {SAMPLE_STEP} <> 0" if is_sampled else ""
    parts += [OF_KIND.format(kind=kind, outside_sample=outside_sample, in_order=in_order) for kind in kinds]
    return ENTRIES.format(of_each_kind="UNION ALL".join(parts))


def _build_phrase_patterns(terms: Sequence[Term], *, with_context: bool) -> list[str]:
    return [
        words.build_phrase_pattern(term.words, is_exact=term.is_exact, with_context=with_context)
        for term in terms
        if term.is_phrase
    ]


def _find_completions(question: SearchQuery) -> Words:
    """Return the known words that start with the words of the query.

    They are looked up once and then searched for as whole words. With prefixes, the index would collect all matching
    words again for each kind, while a search for whole words can stop early.
    """
    beginnings = {term.words[-1] for term in question.terms if not term.is_exact and term.words[-1].isalpha()}
    return _look_up_words(COMPLETIONS, sorted(beginnings), MAX_COMPLETIONS)


def _build_tsqueries(question: SearchQuery, completions: Words) -> dict[str, Any]:
    """Return the query in PostgreSQL's syntax. No escaping is needed, because words and marks contain only letters,
    digits and the characters `.`, `-` and `_`.
    """
    terms = question.terms
    filters = [_format_mark(mark) for mark in question.marks]
    filters += [f"!{_format_mark(mark)}" for mark in question.without_marks]
    filters += [f"!({_format_term(term, {})} | {_format_term(term, {}, '~')})" for term in question.without]
    all_terms = [_format_term_anywhere(term, completions) for term in terms] if len(terms) > 1 else []
    any_term = [f"({' | '.join(_format_term_in_piece(term, completions) for term in terms)})"] if terms else []
    full_title = " ".join(word for term in terms for word in term.words)[: words.MAX_TITLE_LENGTH]
    return {
        "exact": " & ".join([f"'={full_title}'", *filters]),
        "titled": " & ".join([*(_format_term(term, completions, "^") for term in terms), *filters]),
        "fitting": " & ".join([*all_terms, *any_term, *filters]),
        "rank": " | ".join(
            f"{_format_term(term, completions)} | {_format_term(term, completions, '^')}" for term in terms
        ),
    }


def _format_mark(mark: str) -> str:
    """A system needn't be a party: it can also be middleware, a reader or the service of a saga."""
    if mark.startswith("@system="):
        return f"('{mark}' | '@involves={mark.removeprefix('@system=')}')"
    return f"'{mark}'"


def _format_term_anywhere(term: Term, completions: Words) -> str:
    """Match a term in the piece itself or in the name of its integration."""
    return f"({_format_term_in_piece(term, completions)} | {_format_term(term, completions, '~')})"


def _format_term_in_piece(term: Term, completions: Words) -> str:
    phrase = _format_term(term, completions)
    if not term.is_phrase:
        return phrase
    in_any_order = phrase.replace("<->", "&")
    return f"({phrase} | {words.LONG_MARK} & {in_any_order})"


def _format_term(term: Term, completions: Words, prefix: str = "") -> str:
    return f"({' | '.join(_format_phrase(reading, prefix, completions, term.is_exact) for reading in term.readings)})"


def _format_phrase(reading: Sequence[str], prefix: str, completions: Words, is_exact: bool) -> str:
    *first, last = reading
    ends = [last] if is_exact else list(dict.fromkeys([last, *completions.get(last, ())]))
    # Words with digits are rare, so that a search for their prefix is fast.
    wildcard = "" if is_exact or last.isalpha() else ":*"
    end = " | ".join([f"'{prefix}{word}'{wildcard}" for word in ends] + ([] if first else [f"'{prefix}+{last}'"]))
    return " <-> ".join([*(f"'{prefix}{word}'" for word in first), f"({end})"])


def _build_hits(terms: Sequence[Term], kind: str, entries: list[tuple[Any, ...]]) -> list[Hit]:
    hits = []
    for pointer, title, anchor, lines, slug, *columns in entries:
        try:
            hits.append(_build_hit(terms, kind, pointer, title, anchor, lines, slug, *columns))
        except Exception:
            log.exception("A search entry of %s can't be read, and was left out", slug or "the catalog")
    return hits


def _build_hit(
    terms: Sequence[Term],
    kind: str,
    pointer: str,
    title: str,
    default_anchor: str,
    lines: str,
    slug: str | None,
    name: str | None,
    state: str | None,
    current_state: str | None,
) -> Hit:
    plain_title = words.normalize(title)
    title_match = fragments.match(plain_title, terms)
    label, anchor, fragment = _find_best_line(json.loads(lines), default_anchor, terms, title_match)
    where: tuple[str, ...] = ()
    if slug is None:  # an entry of the catalog, which belongs to no integration
        slug = pointer.partition("/")[2]
        pointer = ""
    elif kind != "integration":
        where = (name or "", *_iter_parent_labels(pointer))
    if kind != "integration":
        state = ""
    return Hit(
        kind,
        fragments.highlight(plain_title, title_match.spans),
        slug=slug,
        where=where,
        state=state or "",
        current_state=current_state or "",
        pointer=pointer,
        anchor=anchor,
        label=label,
        fragment=fragment,
    )


def _find_best_line(
    lines: list[list[str]], default_anchor: str, terms: Sequence[Term], title_match: fragments.Match
) -> tuple[str, str, Marked]:
    """Return the line with the most terms that are missing in the title, or else a sentence that contains a term."""
    best_weight, best_line = (0, 0, False), ("", default_anchor, list[tuple[str, bool]]())
    for label, anchor, text in lines:
        plain_text = words.normalize(text)
        line_match = fragments.match(plain_text, terms)
        is_sentence = plain_text.count(" ") > 3
        weight = (len(line_match.terms - title_match.terms), len(line_match.terms) if is_sentence else 0, is_sentence)
        if weight > best_weight:
            line_anchor = anchor if line_match.spans else default_anchor
            best_weight, best_line = (
                weight,
                (label, line_anchor, fragments.highlight(plain_text, line_match.spans, width=fragments.WIDTH)),
            )
    return best_line


def _iter_parent_labels(pointer: str) -> Iterator[str]:
    """Yield the labels of the parts that contain a piece, such as Contracts and payments-api. Its own list and title
    are shown separately.
    """
    for step in pointers.split(pointer)[:-2]:
        yield step[1:-1].removeprefix("\\") if step.startswith("[") else labels.format_field(step)


def _find_corrections(question: SearchQuery) -> Words:
    """Return alternatives for words that no known word starts with."""
    single_words = (term.words[0] for term in question.terms if len(term.words) == 1)
    return _look_up_words(
        CORRECTIONS, [word for word in single_words if len(word) >= MIN_MISTYPED_LENGTH], MAX_CORRECTIONS
    )


def _look_up_words(query: str, query_words: Sequence[str], limit: int) -> Words:
    if not query_words:
        return {}
    with connection.cursor() as cursor:
        cursor.execute(query, [list(query_words), limit])
        alternatives: Words = {}
        for word, alternative in cursor.fetchall():
            alternatives[word] = (*alternatives.get(word, ()), alternative)
    return alternatives


# --- what is found by other means --------------------------------------------------------------------------------


def _search_other_kinds(question: SearchQuery, by: Person, limit: int) -> Iterator[Group]:
    searches: dict[str, Callable[[], Iterable[Hit]]] = {
        "tag": lambda: _search_tags(question),
        "person": lambda: _search_people(question),
        "revision": lambda: _search_revisions(question),
        "release": lambda: _search_releases(question),
        "act": lambda: _search_events(question, by),
    }
    for kind, search in searches.items():
        if _asks_for(question, kind):
            hits = list(search())
            if hits:
                yield Group(kind, hits[:limit], len(hits), len(hits) > MAX_OF_ONE_KIND)


def _asks_for(question: SearchQuery, kind: str) -> bool:
    return bool(question.terms) and not question.marks and (not question.kinds or kind in question.kinds)


def _add_hits(groups: list[Group], hits: list[Hit], limit: int) -> list[Group]:
    """Put hits of one kind after those that their group already has."""
    if not hits:
        return groups
    by_kind = {group.kind: group for group in groups}
    group = by_kind.get(hits[0].kind, Group(hits[0].kind, [], 0))
    places = {(hit.slug, hit.pointer) for hit in group.hits}
    new_hits = [hit for hit in hits if (hit.slug, hit.pointer) not in places]
    is_bounded = group.is_bounded or len(hits) > MAX_OF_ONE_KIND
    by_kind[group.kind] = Group(group.kind, [*group.hits, *new_hits][:limit], group.count + len(new_hits), is_bounded)
    return list(by_kind.values())


def _search_renamed_parties(question: SearchQuery, groups: list[Group], limit: int) -> Iterator[Hit]:
    """Find the integrations of systems and teams by names that records don't have, because they only hold slugs."""
    if question.kinds:
        groups = _search_entries(replace(question, kinds=("system", "team")), limit)
    hits = [hit for group in groups if group.kind in ("system", "team") for hit in group.hits]
    texts = [term.text.lower() for term in question.terms]
    for hit in hits[:MAX_RENAMED_PARTIES]:
        name = "".join(part for part, _ in hit.title).lower()
        if all(text in name for text in texts) and not all(text in hit.slug for text in texts):
            of_party = replace(question, terms=(), kinds=("integration",), marks=(f"@{hit.kind}={hit.slug}",))
            for group in _search_entries(of_party, MAX_OF_ONE_KIND):
                yield from group.hits


def _search_file_names(question: SearchQuery) -> Iterator[Hit]:
    if question.without:
        return
    for entry, label, anchor, pattern in file_names.find_patterns(" ".join(term.text for term in question.terms)):
        assert entry.integration is not None
        yield Hit(
            "contract",
            [(entry.title, False)],
            slug=entry.integration.slug,
            where=(entry.integration.name,),
            pointer=entry.pointer,
            anchor=anchor,
            label=label,
            fragment=[(pattern, True)],
        )


def _search_queues(question: SearchQuery) -> Iterator[Hit]:
    sources = DeadLetterSource.objects.annotate(names=Concat("place", Value(" "), "topic", output_field=CharField()))
    for term in question.terms:
        sources = sources.filter(names__icontains=term.text)
    for term in question.without:
        sources = sources.exclude(names__icontains=term.text)
    for source in sources.select_related("broker__environment").order_by("place", "pk")[:FETCH_LIMIT]:
        name = words.normalize(source.place)
        title = fragments.highlight(name, fragments.match(name, question.terms).spans)
        yield Hit(
            "topic", title, where=("Dead letters", source.broker.environment.name, source.broker.slug), row=source
        )


def _search_tags(question: SearchQuery) -> Iterator[Hit]:
    tags = Tag.objects.in_use()
    for term in question.terms:
        tags = tags.filter(slug__contains=term.text.lower())
    for tag in tags.order_by("slug")[:FETCH_LIMIT]:
        yield Hit("tag", fragments.highlight(tag.slug, fragments.match(tag.slug, question.terms).spans), slug=tag.slug)


def _search_people(question: SearchQuery) -> Iterator[Hit]:
    full_name = Concat("first_name", Value(" "), "last_name", Value(" "), "username", output_field=CharField())
    people = scoping.select_people().filter(is_active=True).annotate(called=full_name)
    for term in question.terms:
        people = people.filter(called__unaccent__icontains=term.text)
    for term in question.without:
        people = people.exclude(called__unaccent__icontains=term.text)
    for person in people.order_by("first_name", "last_name", "username")[:FETCH_LIMIT]:
        name = words.normalize(person.name)
        yield Hit(
            "person", fragments.highlight(name, fragments.match(name, question.terms).spans), slug=person.username
        )


def _search_revisions(question: SearchQuery) -> Iterator[Hit]:
    """Find revisions by the beginning of their content hash, or by their version together with words of the
    integration's name.
    """
    revisions = Revision.objects.select_related("integration").defer("document").order_by("-id")
    for _, start in _match_terms(HASH, question):
        for revision in revisions.filter(content_hash__startswith=start[1])[:FETCH_LIMIT]:
            yield _build_hash_hit("revision", revision, revision.version, revision.content_hash, start[1])
    for term, version in _match_terms(VERSION, question):
        others = replace(question, terms=tuple(other for other in question.terms if other is not term))
        numbers = {"major": int(version[1]), "minor": int(version[2])}
        for revision in revisions.filter(integration__slug__in=_find_integration_slugs(others), **numbers)[
            :FETCH_LIMIT
        ]:
            yield _build_hash_hit("revision", revision, revision.version, revision.content_hash)


def _find_integration_slugs(question: SearchQuery) -> list[str]:
    """Return the best matching integrations."""
    if not question.terms:
        return []
    return [
        hit.slug for group in _search_entries(replace(question, kinds=("integration",)), PER_KIND) for hit in group.hits
    ]


def _search_releases(question: SearchQuery) -> Iterator[Hit]:
    """Find releases by the beginning of the hash in their ETag, or of the content hash of their revision."""
    releases = Release.objects.select_related("integration", "environment", "revision").order_by("-id")
    releases = releases.defer("body", "revision__document")
    for _, start in _match_terms(HASH, question):
        by_etag = releases.filter(sha256__startswith=start[1])[:FETCH_LIMIT]
        by_content = releases.filter(revision__content_hash__startswith=start[1])[:FETCH_LIMIT]
        for release in dict.fromkeys([*by_etag, *by_content]):
            yield _build_hash_hit(
                "release", release, f"{release.number} in {release.environment.name}", release.sha256, start[1]
            )


def _search_events(question: SearchQuery, by: Person) -> Iterator[Hit]:
    """Find events by the id of their request."""
    if permissions.may_read_audit_log(by):
        for term, _ in _match_terms(REQUEST_ID, question):
            for event in Event.objects.filter(request_id=term.text)[:FETCH_LIMIT]:
                yield Hit("act", [(event.subject, False)], slug=term.text, where=(event.kind,), row=event)


def _match_terms(pattern: re.Pattern[str], question: SearchQuery) -> Iterator[tuple[Term, re.Match[str]]]:
    for term in question.terms:
        if match := pattern.fullmatch(term.text):
            yield term, match


def _build_hash_hit(kind: str, row: Revision | Release, number: str, digest: str, start: str = "") -> Hit:
    """Return a revision or release, with the matching part of its hash highlighted."""
    match_length = len(start) if digest.startswith(start) else 0
    fragment = [
        (part, is_match) for part, is_match in ((digest[:match_length], True), (digest[match_length:], False)) if part
    ]
    name = row.integration.name
    return Hit(kind, [(f"{name} {number}", False)], slug=row.integration.slug, label="Hash", fragment=fragment, row=row)
