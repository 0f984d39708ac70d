"""What a redrive has selected, for the person who is asked to approve it."""

from dataclasses import dataclass

from console.dead_letters.queue_errors import group_by_cause
from registry.dead_letters.content.excerpts import load_excerpts
from registry.models import RedriveItem, RedriveJob

SAMPLE_SIZE = 500
MAX_ERRORS = 5


@dataclass(frozen=True, slots=True)
class SelectedError:
    title: str
    count: int
    example: RedriveItem | None
    excerpt: str


@dataclass(frozen=True, slots=True)
class Summary:
    errors: list[SelectedError]
    sample_size: int


def build(job: RedriveJob, *, may_read: bool) -> Summary:
    """Summarize the waiting messages by cause. Examples need the right to read messages."""
    waiting = RedriveItem.objects.filter(job=job, state=RedriveItem.State.WAITING).order_by("position")
    sample = waiting.select_related("letter__group").defer("letter__facts")[:SAMPLE_SIZE]
    items_by_letter = {item.letter_id: item for item in sample}
    causes = group_by_cause((item.letter for item in sample), MAX_ERRORS).values()
    excerpts = load_excerpts(job.source, [letters[0] for letters in causes]) if may_read else {}
    errors = []
    for letters in causes:
        first = letters[0]
        example = items_by_letter[first.pk] if may_read else None
        errors.append(SelectedError(first.group.title, len(letters), example, excerpts.get(first.pk, "")))
    return Summary(errors, len(sample))
