"""The words for an outage. Its card, the inbox and its mail all use them."""

from registry.design.phrases import format_count, keep_first
from registry.models import Release
from registry.monitoring.outages import Caller, Outage

MAX_MAILED_CHANGES = 3


def name_outage(outage: Outage) -> str:
    if outage.lacks_credentials:
        verb = "couldn't" if outage.is_recovering else "can't"
        return f"{outage.system.name} {verb} get its credentials"
    if outage.is_refusal:
        return f"{outage.system.name} refuses calls"
    return f"Calls to {outage.system.name} {'failed' if outage.is_recovering else 'fail'}"


def describe_start(outage: Outage) -> str:
    start = f"{outage.since:%H:%M} UTC"
    return start if outage.is_start_known else f"{start} or earlier"


def name_change(release: Release) -> str:
    return f"{release.integration.name} {release.revision.version}"


def describe_change(release: Release) -> str:
    """Say how and when a release was made.

    It follows the version's name, which after a rollback is the one that returned.
    """
    event = "returned by a rollback" if release.kind == Release.Kind.ROLLED_BACK else release.get_kind_display().lower()
    return f"{event} at {release.released_at:%H:%M} UTC"


def name_contact(outage: Outage) -> str:
    system = outage.system
    if system.team:
        return system.team.name
    return system.vendor or system.name


def describe_failures(caller: Caller) -> str:
    """Prefer the latest calls: the last five minutes understate an outage that has just begun."""
    return caller.latest.sentence or caller.reading.sentence


def describe_unsent_calls(caller: Caller) -> str:
    """Tell the failures that never reached the provider from the others. Empty if there are none."""
    reading, reasons = caller.reading, []
    if reading.rejected:
        reasons.append(f"{reading.rejected:,} blocked by the caller")
    # Without the latest calls, `describe_failures` says it.
    if reading.credential_failures and caller.latest.sentence:
        reasons.append(f"{reading.credential_failures:,} for lack of credentials")
    if not reasons:
        return ""
    return f"{format_count(reading.failed, 'recent failure')}: {', '.join(reasons)}"


def describe_breaker(caller: Caller) -> str:
    """Empty if no instance reports a breaker."""
    reading = caller.reading
    if reading.open_breakers:
        return f"Open in {reading.open_breakers:,} of {format_count(reading.breakers, 'instance')}"
    return "Closed" if reading.breakers else ""


def describe_caller(caller: Caller) -> str:
    text = f"{describe_failures(caller)}."
    if unsent_calls := describe_unsent_calls(caller):
        text += f" {unsent_calls}."
    if caller.reading.open_breakers:
        text += f" Breaker: {describe_breaker(caller).lower()}."
    return text


def list_facts(outage: Outage) -> list[str]:
    """Return the card's facts as lines of a mail. They name other records, so they aren't for external people."""
    lines = [f"{name_outage(outage)} since {describe_start(outage)}. {' '.join(outage.causes)}"]
    changes = [f"{name_change(release)}, {describe_change(release)}" for release in reversed(outage.changes)]
    changes = keep_first(changes, MAX_MAILED_CHANGES, "and {} more")
    lines.append(f"What changed: {'; '.join(changes) or 'nothing was released'}.")
    lines.append(f"Who to call: {', '.join(filter(None, [name_contact(outage), outage.contact]))}")
    return lines
