"""Finds keys in the text attachments that a version adds or changes."""

from collections.abc import Collection
from functools import lru_cache

from registry.access import withholding
from registry.design import attached_files, secret_text
from registry.design.record import DesignRecord
from registry.models import AttachedFile


def locate(record: DesignRecord, signed_record: DesignRecord | None, stored_digests: Collection[str]) -> dict[str, str]:
    """Return where each file has secrets, by its hash. A file that is signed already stays as it is."""
    signed_digests = {attachment.sha256 for attachment in signed_record.attachments} if signed_record else set()
    places_by_digest = {}
    for attachment in record.attachments:
        digest = attachment.sha256 or ""
        if digest in stored_digests and digest not in signed_digests and (places := _locate_in_file(digest)):
            places_by_digest[digest] = places
    return places_by_digest


@lru_cache(maxsize=1_000)
def _locate_in_file(digest: str) -> str:
    """Each save of a draft asks again, and the content for a hash never changes."""
    files = AttachedFile.objects.filter(pk=digest).exclude(media_type__in=attached_files.PICTURE_TYPES.values())
    with withholding.read_originals(are_shown=False):
        content = bytes(files.values_list("content", flat=True).first() or b"")
    if not attached_files.is_text(content):
        return ""
    return secret_text.join_places([f"line {number}" for number in secret_text.list_secret_lines(content)])
