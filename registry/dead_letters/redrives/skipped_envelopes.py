"""The envelopes that a redrive leaves open."""

from registry.models import RedriveJob

FIX = "Name the original message in the source's header mapping, or choose to send whole envelopes."
NOTE = f"It looks like an envelope, and the header mapping doesn't open it. {FIX}"


def record(job: RedriveJob, count: int) -> None:
    """Add to the redrive's count of skipped envelopes. `job` must be locked."""
    if count:
        job.skipped_envelopes += count
        job.save(update_fields=("skipped_envelopes",))


def describe(count: int) -> str:
    if not count:
        return ""
    if count == 1:
        return f"1 message is skipped, because it is an envelope that the header mapping doesn't open. {FIX}"
    return f"{count:,} messages are skipped, because they are envelopes that the header mapping doesn't open. {FIX}"
