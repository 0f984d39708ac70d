"""Exports a version with its authors, history and signatures. Read-only."""

from dataclasses import dataclass
from datetime import UTC

from registry.errors import Conflict
from registry.exporters import CannotExport, Exporter, File
from registry.exporters.markdown import Cover, HistoryRow, SignatureRow
from registry.models import Review, Revision, Role, SignOff, Version


@dataclass(frozen=True, slots=True)
class Download:
    """An exported file."""

    content: bytes
    headers: dict[str, str]


def download(version: Version, exporter: Exporter, contract: str = "") -> Download | None:
    """Write a file. Return None if the version has no content for it."""
    file, about = File(exporter, contract if exporter.protocol else ""), cover(version.revision, version.review)
    try:
        content = file.write(version.record, about)
    except CannotExport as refusal:
        raise Conflict(refusal.message, refusal.fix) from None
    media_type = exporter.media_type
    if isinstance(content, str):
        content, media_type = content.encode(), f"{media_type}; charset=utf-8"
    headers = {"Content-Type": media_type, "Content-Disposition": f'attachment; filename="{file.name(about)}"'}
    return Download(content, headers) if content else None


def cover(revision: Revision, earlier: Review | None = None) -> Cover:
    """Return the title block, the history, and the signatures of the latest round or of an earlier one."""
    integration = revision.integration
    past = integration.revisions.filter(number__lte=revision.number).select_related("created_by").order_by("number")
    review = earlier or Review.objects.filter(revision=revision).order_by("-round").first()
    day = earlier.submitted_at if earlier else revision.approved_at or revision.updated_at
    signed = [each for each in review.sign_offs.all() if each.voided_at is None] if review else []
    return Cover(
        name=integration.name,
        slug=integration.slug,
        version=(earlier or revision).version,
        date=f"{day:%Y-%m-%d}",
        author=revision.created_by.name,
        status=(earlier or revision).get_state_display(),
        reviewers=tuple(each.full_name for each in signed if each.role != Role.AUTHOR),
        history=tuple(
            HistoryRow(each.version, f"{each.created_at:%Y-%m-%d}", each.created_by.name, each.change_note)
            for each in past
        ),
        signatures=tuple(row for role in Role for row in _rows(role, signed)),
    )


def _rows(role: Role, signed: list[SignOff]) -> list[SignatureRow]:
    """Return the signatures of one role, or an empty row if there are none."""
    found = [
        SignatureRow(
            role.label,
            f"{each.full_name} (carried over from an earlier round)" if each.carried_signature else each.full_name,
            f"{each.signed_at.astimezone(UTC):%Y-%m-%d %H:%M:%S} UTC",
            f"{each.meaning} Ed25519 {each.signature}",
        )
        for each in signed
        if each.role == role
    ]
    return found or [SignatureRow(role.label)]
