"""What a redrive has selected, for the person who is asked to approve it."""

from dataclasses import dataclass

from registry.dead_letters.content.excerpts import load_sent_excerpts
from registry.models import RedriveItem, RedriveJob
from registry.support.shortening import shorten

SAMPLE_SIZE = 500
MAX_ERRORS = 5


@dataclass(frozen=True, slots=True)
class SelectedError:
    title: str
    count: int
    """How many messages of the sample have this cause."""
    example: RedriveItem | None
    excerpt: str


@dataclass(frozen=True, slots=True)
class Summary:
    errors: list[SelectedError]
    sample_size: int


def build(job: RedriveJob, *, may_read: bool) -> Summary:
    """Summarize the waiting messages by cause. Examples and the texts of errors need the right to read messages."""
    waiting = RedriveItem.objects.filter(job=job, state=RedriveItem.State.WAITING).order_by("position")
    sample = waiting.select_related("letter__group").defer("letter__facts")[:SAMPLE_SIZE]
    items_by_cause: dict[int, list[RedriveItem]] = {}
    for item in sample:
        items_by_cause.setdefault(item.letter.group_id, []).append(item)
    causes = shorten(sorted(items_by_cause.values(), key=len, reverse=True), MAX_ERRORS, "errors")
    excerpts = load_sent_excerpts(job.source, [items[0] for items in causes]) if may_read else {}
    errors = []
    for items in causes:
        first = items[0]
        example = first if may_read else None
        title = first.letter.group.title if may_read else first.letter.group.public_title
        errors.append(SelectedError(title, len(items), example, excerpts.get(first.letter_id, "")))
    return Summary(errors, len(sample))
