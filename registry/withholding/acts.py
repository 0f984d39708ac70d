"""Withholds a text, shows it again, or opens it for an auditor. The events name it only by its number."""

from django.contrib.postgres.search import SearchQuery
from django.db import transaction
from django.utils import timezone

from registry.access import permissions, withholding
from registry.audit import events
from registry.design.withheld_text import WithheldText
from registry.models import Person, SearchEntry, SearchWord, Withholding
from registry.search import search_entries, words
from registry.support.errors import Conflict
from registry.support.validation import Validator, clean_remark
from registry.withholding import places

MIN_CHARACTERS = 5
MAX_TEXT_LENGTH = 5_000
MAX_REASON_LENGTH = 100


def preview(text: str, *, by: Person) -> places.Occurrences:
    permissions.require_withholder(by)
    text = _clean_text(text)
    for withheld in withholding.list_texts():
        if not withheld.replace(text, ""):
            raise Conflict(f"This is already withheld, as text {withheld.number}.", "No action is needed.")
    return places.search(WithheldText(text))


@transaction.atomic
def withhold(text: str, *, reason: str, by: Person) -> Withholding:
    occurrences = preview(text, by=by)
    text = _clean_text(text)
    validator = Validator()
    reason = validator.clean_line("reason", reason, max_length=MAX_REASON_LENGTH)
    if any(withheld.is_in(reason) for withheld in (WithheldText(text), *withholding.list_texts())):
        validator.add_error("reason", "repeats withheld text", "Describe it instead.")
    validator.raise_if_invalid()
    if occurrences.obstacles:
        raise Conflict("Nothing was withheld.", occurrences.obstacles[0])
    if not occurrences.places:
        raise Conflict("The registry doesn't have this text.", "Check its spelling.")
    row = Withholding.objects.create(text=text, reason=reason, by=by, at=timezone.now())
    for key in places.list_indexed_integrations(WithheldText(text)):
        search_entries.renew(key)
    _forget_words(text)
    data = {"reason": reason, "places": {place.label: place.count for place in occurrences.places}}
    events.record("withholding.started", by=by, subject=f"withholding/{row.pk}", data=data)
    return row


@transaction.atomic
def reverse(row: Withholding, *, reason: str, by: Person) -> None:
    permissions.require_withholder(by)
    reason = clean_remark("reason", reason, required=True)
    if not Withholding.objects.filter(pk=row.pk, reversed_at=None).update(reversed_at=timezone.now(), reversed_by=by):
        raise Conflict("This text is already shown again.", "No action is needed.")
    for key in places.list_indexed_integrations(WithheldText(WithheldText(row.text, row.pk).short_marker)):
        search_entries.renew(key)
    events.record("withholding.reversed", by=by, subject=f"withholding/{row.pk}", data={"reason": reason})


@transaction.atomic
def record_opening(row: Withholding, *, by: Person) -> None:
    permissions.require_original_reader(by)
    events.record("withholding.opened", by=by, subject=f"withholding/{row.pk}")


def _clean_text(text: str) -> str:
    validator = Validator(verbatim=True)
    text = validator.clean_text("text", text, max_length=MAX_TEXT_LENGTH, required=False)
    # Bytes, because two Chinese characters are a whole name.
    if len("".join(filter(str.isalnum, text)).encode()) < MIN_CHARACTERS:
        validator.add_error(
            "text", f"has fewer than {MIN_CHARACTERS} letters or digits", "Include the words beside it."
        )
    validator.raise_if_invalid()
    return text


def _forget_words(text: str) -> None:
    """Stop the search from suggesting the text's words, and the half-typed ones that an autosave indexed."""
    beginnings = set[str]()
    for word in words.extract_dictionary_words(words.build_vector("", [text])):
        beginnings.update(word[:length] for length in range(1, len(word) + 1))
    for known_word in SearchWord.objects.filter(text__in=beginnings):
        if not SearchEntry.objects.filter(vector=SearchQuery(known_word.text, config="simple")).exists():
            known_word.delete()
