"""Searches the bodies, headers and stacks of stored messages. They are encrypted, so each one has to be read.

A search starts in the request. If that takes more than a moment, the worker continues it.
"""

import time
from collections.abc import Collection, Iterable
from contextlib import suppress
from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import Count, Max, QuerySet
from django.db.models.expressions import RawSQL
from django.utils import timezone

from registry.access import permissions
from registry.background import queues
from registry.dead_letters import retention
from registry.dead_letters.collection import refreshing
from registry.dead_letters.content import payloads
from registry.dead_letters.content.content_matching import ContentMatcher
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.content.term_matching import GRAMMAR, TermMatcher
from registry.design.record.findings import Problem
from registry.models import DeadLetter, DeadLetterSource, LetterSearch, Payload, Person
from registry.support.errors import Invalid, NotAllowed
from registry.support.sealing import DecryptionError, SourceCipher

TASK = "registry.tasks.continue_searches"
BATCH = 500
FIRST_RUN_S = 0.5
WORKER_RUN_S = 10
MAX_MATCHES = 10_000
MAX_TERM_MATCHES = 100_000
"""As many as one redrive sends."""
MAX_EXCLUDED = 5_000
MAX_RUNNING = 10
"""The maximum number of running searches in one source. Another one stops the oldest."""
RETENTION = timedelta(days=1)
COLUMNS = ("error_class", "reason", "message", "wire_id", "ordering_key")
"""What is searched besides the payload. These columns contain no masked values, and outlive the payload."""
State = LetterSearch.State
Kind = LetterSearch.Kind
SKIPPED_STATES: dict[str, tuple[str, ...]] = {
    Kind.TEXT: (),
    Kind.TERMS: retention.ENDED,
    Kind.ALL_TERMS: (DeadLetter.State.RETURNED,),
}


def find_or_start(source: DeadLetterSource, text: str, kind: str = Kind.TEXT) -> LetterSearch:
    """Return the search for a text. One that was done continues with the messages collected since. Raises Invalid."""
    try:
        cipher = SourceCipher(source.sealed_key)
    except DecryptionError as error:
        raise Invalid([Problem("body", "can't be searched", str(error))]) from None
    _build_matcher(source, text, kind)  # Refuses a text that it doesn't understand, before that is stored.
    digest = cipher.digest(f"{kind} {GRAMMAR}\n{text}")
    now = timezone.now()
    defaults = {"sealed_text": cipher.close(text.encode(), "search"), "created_at": now, "advanced_at": now}
    search, _ = LetterSearch.objects.get_or_create(source=source, digest=digest, kind=kind, defaults=defaults)
    if search.state != State.DONE or not _include_new_messages(search):
        return search
    deadline = time.monotonic() + FIRST_RUN_S
    while search.state == State.RUNNING and (advanced_search := _advance(search.pk)):
        search = advanced_search
        if time.monotonic() > deadline:
            break
    if search.state == State.RUNNING:
        _hand_to_worker(source)
    return search


@transaction.atomic
def set_running(search: LetterSearch, is_running: bool, *, by: Person) -> None:
    """Stop a search, or continue a stopped one."""
    if not permissions.may_read_messages(by, search.source_id):
        raise NotAllowed("You can't read the messages of this source.", "Ask the person on call.")
    old_state, new_state = (State.STOPPED, State.RUNNING) if is_running else (State.RUNNING, State.STOPPED)
    if LetterSearch.objects.filter(pk=search.pk, state=old_state).update(state=new_state) and is_running:
        _hand_to_worker(search.source)


def continue_searches() -> None:
    """Advance the running searches in turns, for a few seconds."""
    deadline = time.monotonic() + WORKER_RUN_S
    running = LetterSearch.objects.filter(state=State.RUNNING).order_by("advanced_at").values_list("pk", flat=True)
    while time.monotonic() < deadline:
        advanced_searches = [_advance(key) for key in running[:MAX_RUNNING]]
        if not any(advanced_searches):
            return


def select_keys(keys: Iterable[int]) -> RawSQL:
    """Select the keys of matches as one parameter, because there may be very many."""
    return RawSQL("SELECT unnest(%s::bigint[])", ["{" + ",".join(map(str, keys)) + "}"])


def has_excluded_nothing(search: LetterSearch, position: int, letters: QuerySet[DeadLetter]) -> bool:
    """Whether it is certain that the exclusion at this position kept out none of these messages."""
    keys = search.excluded.get(str(position), [])
    return search.state == State.DONE and len(keys) < MAX_EXCLUDED and not letters.filter(pk__in=keys).exists()


def forget_content(source: DeadLetterSource, keys: Collection[int]) -> None:
    """Let no search find these messages by their content, which was deleted. Call it in that transaction."""
    for search in source.searches.select_for_update().order_by("pk"):
        _forget_excluded(search, set(keys))
        matched_keys = set(keys).intersection(search.matches)
        if not matched_keys:
            continue
        search.matches = [key for key in search.matches if key not in matched_keys]
        search.doubtful_matches = [key for key in search.doubtful_matches if key not in matched_keys]
        search.examined -= len(matched_keys)
        with suppress(DecryptionError):
            _examine(search, list(DeadLetter.objects.filter(pk__in=matched_keys)))
        search.save()


def _forget_excluded(search: LetterSearch, keys: set[int]) -> None:
    """Replace these keys by zeros in `search.excluded`. A list must keep its length, which shows if it is complete."""
    for position, excluded_keys in search.excluded.items():
        if not keys.isdisjoint(excluded_keys):
            search.excluded[position] = [0 if key in keys else key for key in excluded_keys]
            search.save(update_fields=("excluded",))


def _build_matcher(source: DeadLetterSource, text: str, kind: str) -> ContentMatcher | TermMatcher:
    mask = Mask(source.masked)
    return ContentMatcher(text, mask) if kind == Kind.TEXT else TermMatcher(text, mask)


def _select_searched(search: LetterSearch) -> QuerySet[DeadLetter]:
    letters = DeadLetter.objects.filter(source=search.source_id)
    return letters.of_state(*(state for state in DeadLetter.State if state not in SKIPPED_STATES[search.kind]))


def prune(at: datetime) -> None:
    LetterSearch.objects.filter(advanced_at__lt=at - RETENTION).delete()


def _include_new_messages(search: LetterSearch) -> bool:
    """The messages of a source are numbered in the order of their commits, so no later one has a lower ID."""
    new_letters = _select_searched(search).filter(pk__gt=search.newest_id)
    totals = new_letters.aggregate(count=Count("pk"), newest=Max("pk"))
    if not totals["count"]:
        return False
    LetterSearch.objects.filter(pk=search.pk, state=State.DONE, newest_id=search.newest_id).update(
        state=State.RUNNING,
        after_id=search.newest_id,
        before_id=totals["newest"] + 1,
        newest_id=totals["newest"],
        remaining=totals["count"],
    )
    search.state, search.remaining = State.RUNNING, totals["count"]
    search.after_id = search.newest_id
    return True


def _hand_to_worker(source: DeadLetterSource) -> None:
    running = source.searches.filter(state=State.RUNNING)
    running.filter(pk__in=running.order_by("-pk").values("pk")[MAX_RUNNING:]).update(state=State.STOPPED)
    transaction.on_commit(lambda: queues.wake_worker(TASK))


@transaction.atomic
def _advance(key: int) -> LetterSearch | None:
    """Read one batch. Return None if the search isn't running, or if another process is reading a batch."""
    rows = LetterSearch.objects.select_for_update(skip_locked=True, of=("self",)).select_related("source__broker")
    search = rows.filter(pk=key, state=State.RUNNING).first()
    if search is None:
        return None
    unread = _select_searched(search).filter(pk__gt=search.after_id, pk__lt=search.before_id)
    letters = refreshing.limit_size(list(unread.order_by("-pk").only("size", *COLUMNS)[:BATCH]))
    try:
        _examine(search, letters)
    except DecryptionError:
        search.unreadable += len(letters)
    search.remaining = max(search.remaining - len(letters), 0)
    search.before_id = letters[-1].pk if letters else search.after_id
    if not letters or not search.remaining:
        search.state, search.remaining = State.DONE, 0
    elif len(search.matches) >= (MAX_MATCHES if search.kind == Kind.TEXT else MAX_TERM_MATCHES):
        search.state = State.FULL
    search.advanced_at = timezone.now()
    search.save()
    return search


def _examine(search: LetterSearch, letters: list[DeadLetter]) -> None:
    cipher = SourceCipher(search.source.sealed_key)
    schemas = SourceSchemas(search.source)
    text = cipher.open(search.sealed_text, "search").decode()
    matcher = _build_matcher(search.source, text, search.kind)
    if isinstance(matcher, TermMatcher):
        matcher.seen_fields.update(search.seen_fields)
    stored_payloads = Payload.objects.only("body", "headers", "key").in_bulk([letter.pk for letter in letters])
    for letter in letters:
        plain_payload = payloads.try_decrypt(stored_payloads.get(letter.pk), cipher)
        payload = schemas.decode(plain_payload) if plain_payload else None
        column_text = "\n".join(getattr(letter, name) for name in COLUMNS)
        if isinstance(matcher, TermMatcher):
            is_match, positions = matcher.explain(column_text, payload)
            _record_exclusions(search, letter, positions)
            if is_match and matcher.is_doubtful(column_text, payload):
                search.doubtful_matches.append(letter.pk)
            search.seen_fields = sorted(matcher.seen_fields)
        else:
            is_match = matcher.examine(column_text, payload)
        if is_match:
            search.matches.append(letter.pk)
        if is_match is None and (payload or search.kind == Kind.TEXT):
            search.unreadable += 1
        else:
            search.examined += 1


def _record_exclusions(search: LetterSearch, letter: DeadLetter, positions: list[int]) -> None:
    for position in positions:
        keys = search.excluded.setdefault(str(position), [])
        if len(keys) < MAX_EXCLUDED:
            keys.append(letter.pk)
