"""Shows the content of a dead letter: masked, with one value revealed, or as a download."""

from django.db import transaction

from registry.access import permissions
from registry.dead_letters.actions import record_letter_event
from registry.dead_letters.content import masking, payloads
from registry.dead_letters.content.masking import MaskedPayload
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.decoding import DecodedPayload
from registry.models import DeadLetter, Person
from registry.services.validation import MAX_REMARK_LENGTH, Validator, normalize_like_browser, truncate
from registry.support.errors import Conflict, NotAllowed

MAX_PATH_LENGTH = 500
"""The maximum length of the path to a hidden value in the audit log. A longer path is cut, and its hash is added."""


def decode(letter: DeadLetter) -> DecodedPayload:
    """Raises Conflict if the payload was deleted."""
    return SourceSchemas(letter.source).decode(payloads.decrypt(letter))


def get_masked_content(letter: DeadLetter, *, by: Person) -> MaskedPayload:
    """Return the content of the message, without the values its source hides."""
    permissions.require_message_reader(by, letter)
    try:
        return masking.mask_payload(decode(letter), letter.source.masked)
    except Conflict as error:
        return MaskedPayload(error.message, "gone")


@transaction.atomic
def reveal(letter: DeadLetter, path: str, *, reason: str, by: Person) -> str:
    """Return one hidden value in clear text. The user and the reason are logged first, without the value."""
    reason = _validate_reveal(reason, by)
    payload = decode(letter)
    hidden_paths = masking.mask_payload(payload, letter.source.masked).hidden
    # Browsers normalize line breaks, so the submitted path may differ from the header's name.
    matches = (
        [path]
        if path in hidden_paths
        else [
            hidden_path
            for hidden_path in hidden_paths
            if normalize_like_browser(hidden_path) == normalize_like_browser(path)
        ]
    )
    value = masking.get_value_at(payload, matches[0]) if len(matches) == 1 else None
    if value is None:
        raise Conflict("Nothing is hidden there.", "Choose one of the hidden values.")
    event_data = {"letter": letter.pk, "path": truncate(matches[0], MAX_PATH_LENGTH), "reason": reason}
    if len(matches[0]) > MAX_PATH_LENGTH:
        event_data["path_sha256"] = payloads.hash_body(matches[0].encode(errors="replace"))
    record_letter_event(letter, "letter.revealed", event_data, by=by)
    return value


@transaction.atomic
def download(letter: DeadLetter, *, reason: str, by: Person) -> bytes:
    """Return the original body, including hidden values. The user and the reason are logged first."""
    return _download(letter, _validate_reveal(reason, by), by=by)


def _download(letter: DeadLetter, reason: str, *, by: Person) -> bytes:
    body = payloads.decrypt(letter).body
    event_data = {"letter": letter.pk, "reason": reason, "sha256": payloads.hash_body(body), "size": len(body)}
    record_letter_event(letter, "letter.downloaded", event_data, by=by)
    return body


@transaction.atomic
def download_unmasked(letter: DeadLetter, *, by: Person) -> bytes:
    """Return the original body, if the source hides nothing. The user is logged first."""
    permissions.require_message_reader(by, letter)
    if not letter.source.masked:
        return _download(letter, "", by=by)
    if permissions.may_reveal(by):
        raise Conflict("Values of these messages are hidden.", "Download it from its page, with a reason.")
    raise NotAllowed("Values of these messages are hidden.", "Ask the person on call.")


def _validate_reveal(reason: str, by: Person) -> str:
    permissions.require_revealer(by)
    validator = Validator()
    reason = validator.clean_line("reason", reason, max_length=MAX_REMARK_LENGTH)
    validator.raise_if_invalid()
    return reason
